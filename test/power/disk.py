"""A disk in memory: what it has flushed, and what a power cut can leave of the rest.

It promises what POSIX does, which is less than ext4 or XFS do. A flush of a file covers its content
but not its name. A flush of a folder covers the names in it. A rename is atomic.

A tree is a dictionary from each path to a Content, or to None for a folder.
"""
import contextlib
import itertools
import os
import re
from typing import NamedTuple

SECTOR = 512
ALL_SUBSETS_MAX = 3  # Of more unflushed changes, each one is lost alone and kept alone.


class Operation(NamedTuple):
    """A record of recorder.c. NUMBER is the offset of a write, or the size after a resize."""
    machine: str
    kind: str
    inode: int = 0
    number: int = 0
    path: str = ""
    new_path: str = ""
    data: bytes = b""

    def __str__(self):
        return " ".join(filter(None, (self.kind, self.path, self.new_path)))


def read_journal(path):
    with open(path, "rb") as journal:
        while line := journal.readline().decode():
            machine, kind, inode, number, size, name, new_name = line[:-1].split("\t")
            yield Operation(machine, kind, int(inode), int(number), name, new_name,
                            journal.read(int(size)))


class Content(NamedTuple):
    """DATA is without the zeros at its end, of which a segment has 8 MiB."""
    size: int = 0
    data: bytes = b""

    def resized(self, size):
        return Content(size, self.data[:size].rstrip(b"\0"))

    def written(self, offset, data):
        end = offset + len(data)
        whole = self.data[:offset].ljust(offset, b"\0") + data + self.data[end:]
        return Content(max(self.size, end), whole.rstrip(b"\0"))

    def torn(self, offset, data):
        """What a part of this write leaves: without its last, or its first changed sector."""
        after = self.written(offset, data)
        before = self.resized(after.size)
        sectors = range(offset - offset % SECTOR, offset + len(data), SECTOR)
        changed = [at for at in sectors
                   if before.data[at:at + SECTOR].rstrip(b"\0")
                   != after.data[at:at + SECTOR].rstrip(b"\0")]
        if len(changed) < 2:
            return []
        return [after.written(at, before.data[at:at + SECTOR].ljust(SECTOR, b"\0"))
                .resized(after.size) for at in (changed[0], changed[-1])]


def read_content(path):
    """Spares the reading of a hole at the end."""
    with open(path, "rb", buffering=0) as file, contextlib.suppress(OSError):
        end = 0
        while True:
            end = file.seek(file.seek(end, os.SEEK_DATA), os.SEEK_HOLE)
    with open(path, "rb") as file:
        return Content(path.stat().st_size, file.read(end).rstrip(b"\0"))


def read_tree(root):
    return {f"/{path.relative_to(root)}": None if path.is_dir() else read_content(path)
            for path in root.rglob("*")}


def write_tree(tree, root):
    """ROOT must be empty."""
    for path, content in sorted(tree.items()):
        if content is None:
            os.mkdir(f"{root}{path}", 0o700)
            continue
        with open(os.open(f"{root}{path}", os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
            file.write(content.data)
            file.truncate(content.size)
    for path, content in tree.items():
        if path.endswith("/stamp"):
            renew_stamp(root / path[1:], content.data.decode())


def renew_stamp(path, record):
    """lbstated would take the new inodes for a restored copy (src/node/state_stamp.h)."""
    if (match := re.match(r"stamp\.\d", record)) and path.with_name(match[0]).exists():
        status = path.with_name(match[0]).stat()
        seconds, nanoseconds = divmod(status.st_ctime_ns, 10**9)
        path.write_text(f"{match[0]} {status.st_ino} {seconds}.{nanoseconds:09}\n")


class Inode:
    """A file or a folder. A folder's contents are None."""

    def __init__(self, content):
        self.flushed = self.current = content
        self.label = ""


class NameChange(NamedTuple):
    """NAMES has the new Inode for each (folder, name), or None for one that is deleted."""
    label: str
    names: dict


class Disk:
    """Begins with the files below ROOT, all flushed."""

    def __init__(self, root):
        self.root = Inode(None)
        self.inodes = {root.stat().st_ino: self.root}
        self.flushed_names = {}
        self.name_changes = []  # Those that aren't flushed, in their order.
        self.last_write = None
        for path, content in sorted(read_tree(root).items()):
            inode = self.inodes.setdefault(os.stat(f"{root}{path}").st_ino, Inode(content))
            self.flushed_names[self.find(path)] = inode

    def names(self, changes):
        names = dict(self.flushed_names)
        for change in changes:
            names.update(change.names)
        return names

    def find(self, path):
        """Returns the folder and the last name of PATH."""
        *folders, name = path.strip("/").split("/")
        names = self.names(self.name_changes)
        folder = self.root
        for step in folders:
            folder = names[folder, step]
        return folder, name

    # -- Operations --------------------------------------------------------------

    def apply(self, operation):
        self.last_write = None
        if operation.kind in ("create", "create-unnamed", "mkdir"):
            self.inodes[operation.inode] = Inode(None if operation.kind == "mkdir" else Content())
        inode = self.inodes[operation.inode]
        if operation.kind in ("create", "mkdir", "link"):
            self.change_names(operation, {operation.path: inode})
        elif operation.kind == "rename":
            self.change_names(operation, {operation.path: None, operation.new_path: inode})
        elif operation.kind == "unlink":
            self.change_names(operation, {operation.path: None})
        elif operation.kind == "write":
            self.last_write = inode, inode.current, operation
            inode.current = inode.current.written(operation.number, operation.data)
            inode.label = f"content of {operation.path}"
        elif operation.kind == "resize":
            inode.current = inode.current.resized(operation.number)
            inode.label = f"content of {operation.path}"
        elif operation.kind == "flush":
            self.flush(inode)
        else:
            assert operation.kind == "create-unnamed", operation

    def change_names(self, operation, paths):
        names = {self.find(path): inode for path, inode in paths.items()}
        self.name_changes.append(NameChange(str(operation), names))

    def flush(self, inode):
        inode.flushed = inode.current
        kept = self.with_earlier([change for change in self.name_changes
                                  if any(folder is inode for folder, _ in change.names)])
        self.flushed_names = {key: value for key, value in self.names(kept).items() if value}
        self.name_changes = [change for change in self.name_changes if change not in kept]

    def with_earlier(self, changes):
        """Adds the changes that CHANGES build on: the earlier ones of the same names."""
        kept, names = [], set()
        for change in reversed(self.name_changes):
            if change in changes or names & change.names.keys():
                kept.insert(0, change)
                names |= change.names.keys()
        return kept

    # -- What a power cut leaves ---------------------------------------------------

    def tree(self, changes, content_of):
        tree, folders = {}, [("", self.root)]
        names = self.names(changes)
        for path, folder in folders:
            for (parent, name), inode in names.items():
                if parent is folder and inode:
                    tree[f"{path}/{name}"] = content_of(inode)
                    if inode.current is None:
                        folders.append((f"{path}/{name}", inode))
        return tree

    def current_tree(self):
        return self.tree(self.name_changes, lambda inode: inode.current)

    def flushed_tree(self):
        return self.tree([], lambda inode: inode.flushed)

    def trees_after_cut(self):
        """Yields each tree with a text that says what was lost. Some are equal."""
        named = dict.fromkeys(self.names(self.name_changes).values())
        named.update(dict.fromkeys(self.flushed_names.values()))
        unflushed = [*self.name_changes,
                     *(inode for inode in named if inode and inode.current != inode.flushed)]
        for kept in choose(unflushed):
            kept = [*self.with_earlier(kept), *(one for one in kept if isinstance(one, Inode))]
            lost = "; ".join(one.label for one in unflushed if one not in kept)
            yield (self.tree(self.with_earlier(kept),
                             lambda inode: inode.current if inode in kept else inode.flushed),
                   f"lost: {lost or 'nothing'}")
        if self.last_write:
            written, before, operation = self.last_write
            for content in before.torn(operation.number, operation.data):
                yield (self.tree(self.name_changes,
                                 lambda inode: content if inode is written else inode.current),
                       "lost: a sector of this write")


def choose(changes):
    """Yields the sets of CHANGES that survive."""
    n = len(changes)
    for size in range(n, -1, -1) if n <= ALL_SUBSETS_MAX else (n, n - 1, 1, 0):
        yield from map(list, itertools.combinations(changes, size))
