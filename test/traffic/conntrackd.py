"""conntrackd on a node, with the configuration in conntrackd.conf."""
import re

from fixture import TOP, await_text
from lab import TWO_CAPABILITIES, Daemon
from needs import is_root


def start_conntrackd(node):
    text = (TOP / "test/traffic/conntrackd.conf").read_text()
    for old, new in (("192.0.2.11", node.ipv4), ("2001:db8::b", node.ipv6),
                     ("/run/", f"{node.lab.folder}/{node}-"), ("Syslog yes", "Syslog no")):
        assert old in text
        text = text.replace(old, new)
    if not is_root():
        text = re.sub(r".*SocketBuffer.*", "", text)  # A user namespace can't force their sizes.
    path = node.lab.folder / f"{node}-conntrackd.conf"
    path.write_text(text)
    # Without CAP_SYS_NICE it can't take a real-time priority.
    daemon = Daemon(node, "conntrackd", *TWO_CAPABILITIES, "conntrackd", "-C", path)
    daemon.start()
    await_text("conntrackd's log", daemon.log.read_text, "starting in console mode")
    return daemon
