"""Says which states are so much alike that one of them stands for the others.

Most states differ only in files that a start deletes or overwrites without reading them. Each of
these is tried empty and with content, but not in every combination with the others.
"""
import re

COMMITTED = "/state/engine/committed"
UNREAD = r".*/(lock|\.probe|tmp-[^/]*|[^/]*\.(json|pem)\.new|(started|ready)\.new)$"
STAMP = r"/state/stamp"


def unread_folders(tree):
    """Copies that aren't committed yet (src/node/recovery.c, set_aside.c)."""
    return ("/state/engine.dropped/",
            *(["/state/recovery/"] if "/state/recovery/ready" not in tree else []),
            *(["/state/engine.new/"] if "/state/engine" in tree else []))


def traits_of(tree, flushed_tree):
    """A state is tried if it is the last one with any of its traits.

    So the rest of the files is tried with the newest engine/committed and with the flushed one, and
    with and without unused segments. The stamp is read, but says nothing about the other files.
    """
    folders = unread_folders(tree)
    rest, stamp, unused, traits = {}, {}, False, []
    for path, content in tree.items():
        is_unused = "/open-" in path and not content.data
        if is_unused or path.startswith(folders) or re.match(UNREAD, path):
            traits.append((path, content and (content.size > 0, bool(content.data))))
            unused = unused or is_unused and not path.startswith(folders)
        elif path.startswith(STAMP):
            stamp[path] = content
        elif path != COMMITTED:
            rest[path] = content
    is_newer = tree.get(COMMITTED) != flushed_tree.get(COMMITTED)
    return [*traits, frozenset(stamp.items()), (frozenset(rest.items()), unused, is_newer)]
