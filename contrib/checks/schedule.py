"""The queue of a run: which jobs may begin now. It starts no process and reads no clock."""
from collections.abc import Iterable, Sequence

from jobs import Job, Kind
from times import Time, Times

# A program that mostly waits works in bursts, so such programs fill only this part of a core.
FILL = 0.9
MIN_SHARE = 0.12  # Programs that begin together all compute at first.
CONFLICTS = {
    Kind.COMPILING: {Kind.TIMED, Kind.ALONE},
    Kind.TIMED: {Kind.COMPILING, Kind.ALONE},
    Kind.UNTIMED: {Kind.ALONE},
    Kind.ALONE: set(Kind),
}


class Queue:
    """SLOWDOWN says how many times as slow as that of TIMES this machine is."""

    def __init__(self, times: Times, n_cores: int, slowdown: float = 1) -> None:
        self.times = times
        self.n_cores = n_cores
        self.slowdown = slowdown
        self.waiting: list[Job] = []
        self.blocked: list[Job] = []  # One of their needs has failed, or was skipped.
        self.running: dict[Job, float] = {}  # With their shares.
        self.ended: dict[Job, bool] = {}  # Whether they have passed.

    def time(self, job: Job) -> Time:
        return self.times.of(job).slowed(self.slowdown)

    def share(self, job: Job) -> float:
        """Returns the cores that JOB takes. One that computes without a pause has no bursts."""
        time = self.time(job)
        used = time.cpu_s / max(time.wall_s, 0.01)
        if used <= 1.1:
            return max(min(used / FILL, 1), MIN_SHARE)
        if job.kind is Kind.COMPILING:  # It starts a compiler for each core.
            used *= self.n_cores / 2
        return min(used, self.n_cores)

    def add(self, jobs: Iterable[Job], last: Iterable[Job] = ()) -> None:
        """Adds those JOBS that are new. Those of LAST begin after the others of their kind.

        Compilers come first, because the tests need them. Long tests come before short ones, so
        that none of them runs alone at the end.
        """
        known = {*self.waiting, *self.running, *self.ended}
        late = set(last)

        def rank(job: Job) -> tuple[int, bool, float]:
            if not job.is_check:
                return 0, False, 0
            place = {Kind.COMPILING: 1, Kind.ALONE: 3}.get(job.kind, 2)
            return place, job in late, -self.time(job).wall_s
        self.waiting += sorted((job for job in jobs if job not in known), key=rank)

    def admit(self) -> list[Job]:
        """Returns the jobs that begin now. They count as running until end()."""
        admitted = []
        # A waiting job keeps later ones back that it conflicts with, or it might never begin.
        kinds = {job.kind for job in self.running}
        has_timers = Kind.TIMED in kinds
        free = self.n_cores - sum(self.running.values())
        for job in list(self.waiting):
            if free < MIN_SHARE:
                break
            if any(self.ended.get(need) is False for need in job.needs):
                self.waiting.remove(job)
                self.blocked.append(job)
                self.ended[job] = False
                continue
            if (all(need in self.ended for need in job.needs) and
                    not kinds & CONFLICTS[job.kind] and not self.is_locked(job)):
                cores = self.share(job)
                # Without timers, a little overload does no harm, and leaves no core idle.
                if cores <= free or (free >= 0.5 and not has_timers and job.kind is not Kind.TIMED):
                    self.waiting.remove(job)
                    self.running[job] = cores
                    admitted.append(job)
                    free -= cores
                    has_timers |= job.kind is Kind.TIMED
            kinds.add(job.kind)
        return admitted

    def is_locked(self, job: Job) -> bool:
        return bool(job.lock) and any(other.lock == job.lock for other in self.running)

    def end(self, job: Job, has_passed: bool) -> None:
        del self.running[job]
        self.ended[job] = has_passed


def estimate_s(times: Times, jobs: Sequence[Job], last: Iterable[Job] = ()) -> float:
    """Returns the time that JOBS take on two cores of 2 GHz."""
    queue = Queue(times, 2, times.speed)
    queue.add(jobs, last)
    left_s: dict[Job, float] = {}
    cores: dict[Job, float] = {}
    now_s = 0.0
    while queue.waiting or left_s:
        for job in queue.admit():
            time = queue.time(job)
            left_s[job], cores[job] = time.wall_s, time.cpu_s / max(time.wall_s, 0.01)
        step_s = min(left_s.values())
        now_s += step_s * max(sum(cores[job] for job in left_s) / queue.n_cores, 1)
        for job in list(left_s):
            left_s[job] -= step_s
            if left_s[job] <= 0:
                del left_s[job]
                queue.end(job, True)
    return now_s
