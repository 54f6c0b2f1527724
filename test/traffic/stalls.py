"""Measures how long the machine holds up the daemons of a lab. It doesn't ask the daemons.

A daemon is held up while one of its threads waits for a processor, or in the kernel for a lock or
a disk. The machine is held up while a thread of this process wakes late, as in a paused virtual
machine. The servers of the tests are such threads. A daemon that sleeps, computes or is stopped
isn't held up.
"""
import bisect
import collections
import contextlib
import os
import threading
import time

from peers import start_thread
from scenarios import Void

MACHINE = "the machine"
INTERVAL_S = 0.1
WINDOW_S = 1
SAMPLING_S = 3 * INTERVAL_S  # A stall is in the samples so long after its end.
# A holder loses its addresses after 0.8 s of silence. The rest of that is the gap between two
# pings, the daemon's own work, and what the samples miss.
ENOUGH_S = 0.4
PAUSED_ENOUGH_S = 0.2  # For a test that stops a daemon for half of that silence.


class Stall(collections.namedtuple("Stall", "seconds who end")):
    """END is a time of the wall clock, as the records and the logs have it."""

    @property
    def counted_s(self):
        """An lbstated must be held up for all of the 0.8 s in which a lease is fresh."""
        return self.seconds / 2 if self.who.endswith("lbstated") else self.seconds

    def __str__(self):
        return (f"{self.who} was held up for {self.seconds:.2f} s in the second before "
                f"{time.strftime('%T', time.localtime(self.end))}")


class Total(collections.namedtuple("Total", "seconds who")):
    def __str__(self):
        return f"{self.who} was held up for {self.seconds:.2f} s in all"


def read(path):
    with open(path, "rb", buffering=0) as file:
        return file.read(1000)


def read_threads(pid):
    """Maps each thread to its seconds in the run queue, and to whether it is blocked now."""
    threads = {}
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It may end meanwhile.
        for name in os.listdir(f"/proc/{pid}/task"):
            folder = f"/proc/{pid}/task/{name}"
            threads[name] = (int(read(f"{folder}/schedstat").split()[1]) / 1e9,
                             read(f"{folder}/stat").rpartition(b") ")[2].startswith(b"D"))
    return threads


class Stalls:
    """Takes samples while it is entered."""

    def __init__(self, lab):
        self.lab = lab
        self.samples = []  # Of Stall.
        self.queued_s = {}  # For each thread, at its last sample.
        self.is_over = threading.Event()

    def __enter__(self):
        self.measure_daemons()
        self.threads = [start_thread(self.watch_daemons), start_thread(self.watch_machine)]
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def measure_daemons(self):
        """Returns the seconds for which each daemon was held up since the last call."""
        found = {}
        for daemon in list(self.lab.daemons):
            if (process := daemon.process) and daemon.label in ("lbstated", "lbtrafficd"):
                held_s = 0
                for name, (queued_s, is_blocked) in read_threads(process.pid).items():
                    held_s = max(held_s, queued_s - self.queued_s.get(name, 0),
                                 INTERVAL_S * is_blocked)
                    self.queued_s[name] = queued_s
                found[daemon.log.stem] = held_s
        return found

    def note(self, who, seconds):
        if seconds > 0:
            self.samples.append(Stall(seconds, who, time.time()))

    def watch_daemons(self):
        while not self.is_over.wait(INTERVAL_S):
            for who, seconds in self.measure_daemons().items():
                self.note(who, seconds)

    def watch_machine(self):
        """It has a thread of its own, so that the time for reading /proc doesn't count."""
        last = time.monotonic()
        while not self.is_over.wait(INTERVAL_S):
            now = time.monotonic()
            self.note(MACHINE, now - last - INTERVAL_S)
            last = now

    def between(self, start, end):
        first = bisect.bisect_left(self.samples, start, key=lambda each: each.end)
        return [each for each in self.samples[first:] if each.end <= end]

    def longest(self, start=0, end=float("inf")):
        """Returns the stall within WINDOW_S, of one daemon or the machine, that counts most."""
        longest = Stall(0, "nothing", time.time())
        windows = collections.defaultdict(list)
        for sample in self.between(start, end):
            window = windows[sample.who] = [
                each for each in windows[sample.who] if each.end > sample.end - WINDOW_S] + [sample]
            longest = max(longest, sample._replace(seconds=sum(each.seconds for each in window)),
                          key=lambda each: each.counted_s)
        return longest

    def total(self, start, end=float("inf"), who=None):
        """Returns the most that one of them was held up in all from START to END.

        With WHO, only the daemon of that name and the machine count.
        """
        totals = collections.Counter()
        for sample in self.between(start, end):
            if who is None or sample.who in (who, MACHINE):
                totals[sample.who] += sample.seconds
        return max((Total(seconds, name) for name, seconds in totals.items()),
                   default=Total(0, "nothing"))

    def total_s(self, start):
        return self.total(start).seconds

    def fail(self, what, start, enough_s=ENOUGH_S):
        """WHAT has just gone wrong. The run is void if a stall of ENOUGH_S came since START."""
        end = time.time() + SAMPLING_S
        time.sleep(SAMPLING_S)
        stall = self.longest(start, end)
        if stall.counted_s >= enough_s:
            raise Void(what, stall)
        raise AssertionError(f"{what} without a reason: {stall}")


class Stopwatch:
    """Times a block that needs at most USUAL_S on an idle machine, and is late after LIMIT_S.

    Stalls explain a late block only if they cover all its time beyond USUAL_S. A daemon that waits
    for its timeout is only just late, and the shortest stall would otherwise excuse that.
    If the block depends on one daemon alone, WHO names it, such as n1-lbtrafficd.
    """

    def __init__(self, stalls, usual_s, limit_s, who=None):
        assert usual_s < limit_s
        self.stalls, self.usual_s, self.limit_s, self.who = stalls, usual_s, limit_s, who

    def __enter__(self):
        self.start = time.time()
        return self

    def __exit__(self, *_):
        self.seconds = time.time() - self.start

    def check(self, what):
        """The block must not be late. WHAT names it."""
        if self.seconds >= self.limit_s:
            self.fail(f"{what} was late")

    def fail(self, what):
        """WHAT went wrong, as it may in a late block. The run is void if stalls made it late."""
        end = self.start + self.seconds + SAMPLING_S
        time.sleep(max(end - time.time(), 0))
        total = self.stalls.total(self.start, end, self.who)
        what = f"{what} after {self.seconds:.2f} s, with a limit of {self.limit_s} s"
        if self.seconds >= self.limit_s and total.seconds >= self.seconds - self.usual_s:
            raise Void(what, total)
        raise AssertionError(f"{what}, and no stall explains it: {total}")
