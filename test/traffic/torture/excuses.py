"""What a measured stall can explain. Each function returns that stall, or None.

All times are those of the wall clock.
"""
import collections

from stalls import ENOUGH_S, WINDOW_S

CAUSE_S = 3  # A stall moves an address within this time.
RECORDED_S = 1  # The store has the time of a move in whole seconds.

Move = collections.namedtuple("Move", "address time")


class Excuses:
    """LIST_MOVES returns each Move so far."""

    def __init__(self, stalls, list_moves):
        self.stalls = stalls
        self.list_moves = list_moves

    def long_stall(self, start, end=float("inf")):
        """One that is long enough to cost a holder its addresses."""
        stall = self.stalls.longest(start, end)
        return stall if stall.counted_s >= ENOUGH_S else None

    def for_move(self, start, end, address=None):
        """The long stall just before the last move between START and END that has had one."""
        for move in sorted(self.list_moves(), key=lambda each: -each.time):
            if address in (None, move.address) and start - RECORDED_S <= move.time <= end:
                # The kernel counts a wait only when it ends.
                if stall := self.long_stall(move.time - CAUSE_S, move.time + RECORDED_S + WINDOW_S):
                    return stall
        return None
