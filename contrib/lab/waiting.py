"""Waits for conditions, so that nothing fails because a machine is slow."""
import time
from collections.abc import Callable
from typing import TypeVar

LIMIT_S = 120  # For something that hangs, not for something slow.
SHORTEST_PAUSE_S = 0.05
LONGEST_PAUSE_S = 0.25

T = TypeVar("T")


class Failure(Exception):
    """A command or request has failed, as it can during an election. wait_for() tries again."""


def step(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


def wait_for(what: object, attempt: Callable[[], T | None], pause_s: float | None = None) -> T:
    """Repeats ATTEMPT until it returns a true value, and returns that.

    Without PAUSE_S the pause is a tenth of the time so far, so that a long wait costs little.
    """
    begin = time.monotonic()
    while True:
        try:
            if result := attempt():
                return result
            last = repr(result)
        except Failure as failure:
            last = str(failure)
        waited_s = time.monotonic() - begin
        if waited_s > LIMIT_S:
            raise AssertionError(f"waited in vain for {what}: {last}")
        time.sleep(min(max(waited_s / 10, SHORTEST_PAUSE_S), LONGEST_PAUSE_S)
                   if pause_s is None else pause_s)
