"""Which failures a stall makes void, and how often a void scenario runs. It needs no daemons."""
import time

import pytest

from scenarios import Void, repeat_if_void
from stalls import Stall, Stalls, Stopwatch

STALL = Stall(1, "the machine", 0)


def measured(*samples):
    stalls = Stalls(None)
    stalls.samples = [Stall(*each) for each in samples]
    return stalls


def timed(seconds, *samples, who=None):
    """Returns the stopwatch of a block that began at the time 100."""
    watch = Stopwatch(measured(*samples), usual_s=1, limit_s=3, who=who)
    watch.start, watch.seconds = 100, seconds
    return watch


def run(capsys, *errors):
    """Each run raises the next of ERRORS. Returns the printed outcomes, and the final error."""
    def scenario():
        if error := next(remaining, None):
            raise error

    remaining, failure = iter(errors), None
    try:
        repeat_if_void("name", scenario)
    except AssertionError as error:
        failure = str(error)
    return [line.split()[1] for line in capsys.readouterr().out.splitlines() if line], failure


def test_only_a_void_run_is_repeated_and_at_most_twice(capsys):
    void = Void("it is late", STALL)
    assert run(capsys) == (["passed:"], None)
    assert run(capsys, AssertionError("wrong")) == ([], "wrong")
    assert run(capsys, void, AssertionError("wrong")) == (["void:"], "wrong")
    assert run(capsys, void, void) == (["void:", "void:", "passed:"], None)
    assert run(capsys, void, void, void) == (["void:"] * 3, "name was void 3 times")


def test_a_block_in_time_passes():
    with Stopwatch(measured(), usual_s=1, limit_s=600) as watch:
        time.sleep(0.01)
    assert watch.seconds >= 0.01
    watch.check("the block")


@pytest.mark.parametrize("samples, error", [
    ([], AssertionError),
    ([(3, "the machine", 103)], Void),
    ([(1.5, "n1", 102), (1.5, "n1", 104)], Void),
    ([(1.5, "n1", 102), (1.5, "n2", 102)], AssertionError),  # They may have been the same stall.
    ([(2, "the machine", 103)], AssertionError),  # It covers only the time beyond the limit.
    ([(3, "the machine", 99)], AssertionError),
    ([(3, "the machine", 108)], AssertionError)])
def test_a_late_block_is_void_if_its_own_stalls_cover_the_delay(samples, error):
    with pytest.raises(error, match="the block was late"):
        timed(4, *samples).check("the block")


@pytest.mark.parametrize("stalled, error", [
    ("n1-lbtrafficd", Void), ("the machine", Void), ("n2-lbstated", AssertionError)])
def test_no_other_daemon_excuses_the_named_one(stalled, error):
    with pytest.raises(error, match="the block was late"):
        timed(4, (3, stalled, 103), who="n1-lbtrafficd").check("the block")


def test_no_stall_explains_a_wrong_result_in_time():
    with pytest.raises(AssertionError, match="wrong"):
        timed(2.9, (2.9, "the machine", 102.9)).fail("wrong")


@pytest.mark.parametrize("seconds, who, age_s, error", [
    (0.4, "n1.lbtrafficd", 1, Void), (0.3, "n1.lbtrafficd", 1, AssertionError),
    (0.4, "n1.lbstated", 1, AssertionError), (0.4, "n1.lbtrafficd", 3, AssertionError)])
def test_a_move_is_void_after_a_long_stall_in_the_same_run(seconds, who, age_s, error):
    now = time.time()
    with pytest.raises(error, match="a move"):
        measured((seconds, who, now - age_s)).fail("a move", now - 2)
