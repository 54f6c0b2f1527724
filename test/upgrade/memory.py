"""Flips bits in the memory of a daemon that the test has started."""
import contextlib
import os
import re
import signal

from damage import RIGHT, WRONG

TEXT = b'"target_address":"%s"' % RIGHT.encode()
FLIPPED = b'"target_address":"%s"' % WRONG.encode()
REGION_SIZE_MAX = 1 << 28  # A sanitizer's own regions are larger.


def find_places(member, text=TEXT):
    """Yields where TEXT is in the daemon's memory."""
    with open(f"/proc/{member.process.pid}/maps") as maps, \
            open(f"/proc/{member.process.pid}/mem", "rb", 0) as memory:
        for region, rights, *rest in map(str.split, maps.readlines()):
            start, end = (int(number, 16) for number in region.split("-"))
            if rights.startswith("rw") and rest[3:] in ([], ["[heap]"]) \
                    and end - start <= REGION_SIZE_MAX:
                try:
                    data = os.pread(memory.fileno(), end - start, start)
                except OSError:  # The daemon has freed the region.
                    continue
                yield from (start + found.start() for found in re.finditer(re.escape(text), data))


def change_text(member, places, before, after):
    """Leaves a place alone if the daemon has used it for something else meanwhile."""
    member.daemon.send(signal.SIGSTOP)
    os.waitid(os.P_PID, member.process.pid, os.WSTOPPED)
    with open(f"/proc/{member.process.pid}/mem", "r+b", 0) as memory:
        for place in places:
            with contextlib.suppress(OSError):
                if os.pread(memory.fileno(), len(before), place) == before:
                    os.pwrite(memory.fileno(), after, place)
    member.daemon.send(signal.SIGCONT)
