"""Reads and writes the files in the engine's folder, without the daemon's code for that."""
import re
import struct
from typing import NamedTuple

BARRIER = 2  # The type of Raft's empty entries.


class Entry(NamedTuple):
    term: int
    type: int
    data: bytes

    def own_index(self):
        """That of src/engine/extensions/entry_index.h; 0: it has none."""
        return int.from_bytes(self.data[16:24], "little") if self.data[8:11] == b"db\0" else 0


def numbers_of(folder, pattern):
    """Returns the numbers in the name and the path of each file that matches, in order."""
    return sorted((*map(int, match.groups()), path) for path in folder.iterdir()
                  if (match := re.fullmatch(pattern, path.name)))


def closed_segments(folder):
    return numbers_of(folder, r"(\d+)-(\d+)")


def snapshots(folder):
    return numbers_of(folder, r"snapshot-\d+-(\d+)-\d+")


def closed_end(folder):
    """The last entry that isn't in an open segment. A start closes all of those."""
    return max((file[-2] for file in closed_segments(folder) + snapshots(folder)), default=0)


def applied_index(folder):
    """The last transaction that the node has applied, and so a committed entry."""
    return int.from_bytes((folder / "committed").read_bytes()[8:16], "little")


def read_segment(path):
    with open(path, "rb") as file:
        file.seek(8)
        while len(head := file.read(16)) == 16 and (n := struct.unpack("<8xQ", head)[0]):
            for term, kind, size in struct.iter_unpack("<QB3xI", file.read(16 * n)):
                yield Entry(term, kind, file.read(size))


def read_closed(folder):
    """Returns the entries by the indexes that the engine has given them."""
    return {index: entry for first, _, path in closed_segments(folder)
            for index, entry in enumerate(read_segment(path), first)}


def read_log(folder):
    """As read_closed(), and with the open segments. The node must not run."""
    later = [entry for _, path in numbers_of(folder, r"open-(\d+)") for entry in read_segment(path)]
    return read_closed(folder) | dict(enumerate(later, closed_end(folder) + 1))


def checksum(data):
    crc = 0
    for byte in data:
        crc ^= byte << 24
        for _ in range(8):
            crc = crc << 1 ^ (0x104C11DB7 if crc >> 31 else 0)
    return crc


def write_segment(folder, first, entries):
    content = struct.pack("<Q", 1)
    for entry in entries:
        header = struct.pack("<QQB3xI", 1, entry.term, entry.type, len(entry.data))
        content += struct.pack("<II", checksum(header), checksum(entry.data)) + header + entry.data
    (folder / f"{first:016}-{first + len(entries) - 1:016}").write_bytes(content)
