"""What a measured stall can explain. Each function returns that stall, or None.

All times are those of the wall clock.
"""
import collections

from stalls import ENOUGH_S, WINDOW_S, Stall

CAUSE_S = 3  # A stall moves an address within this time.
RECORDED_S = 1  # The store has the time of a move in whole seconds.

Move = collections.namedtuple("Move", "address time")


class Total(Stall):
    """The sum of the stalls of one daemon, or of the machine."""

    def __str__(self):
        return f"{self.who} was held up for {self.seconds:.2f} s in all"


class Excuses:
    """LIST_MOVES returns each Move so far."""

    def __init__(self, stalls, list_moves):
        self.stalls = stalls
        self.list_moves = list_moves

    def total(self, start, end=float("inf")):
        """Returns the largest Total of that time, which may have no seconds."""
        sums = collections.Counter({"nothing": 0})
        for sample in self.stalls.between(start, end):
            sums[sample.who] += sample.seconds
        who, seconds = sums.most_common(1)[0]
        return Total(seconds, who, end)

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
