"""The queue of contrib/check doesn't overload the machine, and its times can be renewed."""
import random

import pytest

from check_parts import shell
from jobs import Kind, with_needs
from schedule import Queue, estimate_s
from times import Time, Times


def make_jobs(*rows):
    """A row has a kind, a processor time and a duration."""
    jobs = [shell(f"j{i}", kind=kind) for i, (kind, _, _) in enumerate(rows)]
    return jobs, Times({job.name: Time(*row[1:]) for job, row in zip(jobs, rows)})


@pytest.mark.parametrize("cpu_s, slowdown, n_admitted", [
    (10, 1, 2), (4, 1, 4), (2.5, 1, 7), (2, 2, 5), (0, 1, 16), (19, 1, 1), (50, 1, 1)])
def test_programs_are_admitted_by_their_share(cpu_s, slowdown, n_admitted):
    jobs, times = make_jobs(*[(Kind.TIMED, cpu_s, 10)] * 30)
    queue = Queue(times, 2, slowdown)
    queue.add(jobs)
    assert len(queue.admit()) == n_admitted
    assert queue.admit() == []


def test_one_build_fills_a_large_machine():
    jobs, times = make_jobs(*[(Kind.COMPILING, 20, 10)] * 3)
    queue = Queue(times, 64)
    queue.add(jobs)
    assert queue.admit() == jobs[:1]


@pytest.mark.parametrize("seed", range(50))
def test_no_timer_meets_a_compiler_or_an_overload(seed):
    rng = random.Random(seed)
    jobs, times = make_jobs(*((rng.choice(list(Kind)), rng.uniform(0, 1.5) ** 3, 1)
                              for _ in range(60)))
    for i, job in enumerate(jobs):
        job.is_check = i >= 10
        job.needs = rng.sample(jobs[:min(i, 10)], min(i, rng.randrange(3)))
    queue = Queue(times, 2)
    queue.add(with_needs(jobs))
    while queue.waiting or queue.running:
        for job in queue.admit():
            assert all(need in queue.ended for need in job.needs)
        kinds = [job.kind for job in queue.running]
        assert Kind.ALONE not in kinds or len(kinds) == 1
        if Kind.TIMED in kinds and len(kinds) > 1:
            assert Kind.COMPILING not in kinds
            assert sum(times.of(job).cpu_s for job in queue.running) <= 2.2
        queue.end(rng.choice(list(queue.running)), True)
    assert set(queue.ended) == set(jobs)


def test_jobs_with_one_lock_run_in_turn():
    jobs, times = make_jobs(*[(Kind.COMPILING, 0, 1)] * 3)
    jobs[0].lock = jobs[1].lock = "gcc"
    queue = Queue(times, 2)
    queue.add(jobs)
    assert queue.admit() == [jobs[0], jobs[2]]
    queue.end(jobs[0], True)
    assert queue.admit() == [jobs[1]]


def test_long_tests_begin_first_and_optional_ones_last():
    (short, long, optional), times = make_jobs(
        (Kind.TIMED, 0, 1), (Kind.TIMED, 0, 2), (Kind.TIMED, 0, 3))
    queue = Queue(times, 2)
    queue.add([optional, short, long], last=[optional])
    assert queue.admit() == [long, short, optional]


def test_the_estimate_is_for_a_core_of_2_ghz():
    jobs, times = make_jobs((Kind.COMPILING, 20, 10), (Kind.TIMED, 1, 30), (Kind.TIMED, 1, 20))
    assert estimate_s(times, jobs) == 10 + 30
    times.speed = 2
    assert estimate_s(times, jobs) == 20 + 31


def test_renewed_times_keep_the_speed_and_show_what_has_grown(tmp_path):
    old = Times({name: Time(4, 10) for name in ("a", "b", "grown", "unmeasured", "gone")}, speed=3)
    measured = Times({"a": Time(8, 14), "b": Time(8, 15), "grown": Time(40, 50), "new": Time(1, 2)})
    old.renewed(measured, {*measured.entries, "unmeasured"}).write(tmp_path / "times")
    assert Times.read(tmp_path / "times") == Times(
        {**measured.entries, "unmeasured": Time(8, 14)}, speed=1.5)
