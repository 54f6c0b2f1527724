"""--watch of `lbctl status` and the commands `info`."""
import contextlib
import fcntl
import json
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
import time

import pytest

from cluster import CURRENT, LIMIT_S
from remote_common import https_cluster
from remotes import LBCTL, User, enrol

VIP = "203.0.113.1"
CLEAR = "\033[H\033[J"


class Watch(contextlib.AbstractContextManager):
    """A running command. With SCREEN, which has rows and columns, it is on a terminal."""

    def __init__(self, user, *words, screen=None):
        self.reader, writer = pty.openpty() if screen else os.pipe()
        if screen:
            fcntl.ioctl(writer, termios.TIOCSWINSZ, struct.pack("4H", *screen, 0, 0))
        self.process = subprocess.Popen([LBCTL, *words, "--watch"], stdout=writer, stderr=writer,
                                        env={**user.environment, "TERM": "xterm"})
        os.close(writer)
        self.unread = ""

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def read_until(self, pattern):
        """Returns the output up to the end of the next match."""
        while not (match := re.search(pattern, self.unread)):
            assert select.select([self.reader], [], [], LIMIT_S)[0], self.unread
            data = os.read(self.reader, 65536)
            assert data, self.unread
            self.unread += data.decode()
        text, self.unread = self.unread[:match.end()], self.unread[match.end():]
        return text

    def interrupt(self):
        self.process.send_signal(signal.SIGINT)
        assert self.process.wait(LIMIT_S) == 0


@pytest.fixture(scope="module")
def members(keep):
    return keep(https_cluster(3)).members


@pytest.fixture(scope="module")
def root(members):
    root = User(members[0], "root", LBSTATE_SOCKET=members[0].socket)
    root("network", "create", "lan", "--type", "lan", "ipv4.routes=203.0.113.0/24")
    root("lb", "create", VIP, "--port", "tcp:80", "--backend", "10.0.0.4")
    return root


def test_wrong_commands_fail_at_once(root):
    root.fails(2, "--watch can't be combined", "status", "--watch", "--check")
    root.fails(2, "--format must be", "status", "--watch", "-f", "csv")
    root.fails(1, "not found", "lb", "info", "lan", "203.0.113.9", "--watch")
    root.fails(3, "Is the daemon running", "status", "--watch", "--socket", "missing")


def test_a_pipe_gets_changes_until_the_record_is_gone(root):
    root("forward", "create", "203.0.113.2")
    with Watch(root, "forward", "info", "203.0.113.2") as watch:
        assert re.match(r"--- \d{4}-.* UTC\nHolder", watch.read_until("Holder"))
        assert not select.select([watch.reader], [], [], 3)[0], "nothing has changed"
        root("forward", "set", "203.0.113.2", "traffic.udp_timeout=60")
        assert watch.read_until("UDP").count("--- ") == 1
        root("forward", "delete", "203.0.113.2")
        watch.read_until("Error: .*not found")
        assert watch.process.wait(LIMIT_S) == 1


def test_formats_for_programs(root):
    with Watch(root, "status", "-f", "json") as watch:
        assert len(json.loads(watch.read_until("\n"))["members"]) == 3
        watch.interrupt()
    with Watch(root, "lb", "info", VIP, "-f", "yaml") as watch:
        assert watch.read_until("served: true").startswith("---\n")
        os.close(watch.reader)
        assert watch.process.wait(LIMIT_S) == 0


def test_a_terminal_is_redrawn_within_its_size(root):
    root("lb", "backend", "add", VIP, "a\033[31m", "10.0.0.5", "--weight", "2")
    for rows, columns in (10, 30), (200, 200):
        with Watch(root, "status", screen=(rows, columns)) as watch:
            watch.read_until(re.escape(CLEAR))
            frame = watch.read_until(re.escape(CLEAR)).removesuffix(CLEAR)
            watch.interrupt()
        assert sum(max(-(-len(line) // columns), 1) for line in frame.split("\r\n")) <= rows, frame
        assert ("more lines)" if rows == 10 else r"a\x1b[31m") in frame and "\033" not in frame


def test_a_table_is_folded_for_the_terminal(root):
    with Watch(root, "lb", "info", VIP, screen=(200, 50)) as watch:
        watch.read_until(re.escape(CLEAR))
        frame = watch.read_until(re.escape(CLEAR))
        watch.interrupt()
    assert "10.0.0.4" in frame and not re.search(r"^[+|].{51}", frame, re.MULTILINE), frame


def test_it_outlasts_a_restart_and_a_failover(members, root):
    n1 = members[0]
    n1.take_lead()
    with (Watch(root, "status") as local,
          Watch(enrol(n1, root, "alice"), "lb", "info", VIP) as remote):
        local.read_until("n1 +online, leader")
        remote.read_until("Holder")
        n1.stop(signal.SIGKILL)
        local.read_until("Error: .*Is the daemon running")
        members[1].lbctl("lb", "backend", "weight", VIP, "10.0.0.4", "7")
        remote.read_until("weight 7")
        n1.start(CURRENT)
        local.read_until("weight 7")
        local.interrupt()
        remote.interrupt()


def test_an_interruption_does_not_wait_for_a_frozen_daemon(members, root):
    with Watch(root, "status", "--timeout", "86400") as watch:
        watch.read_until("MEMBER")
        members[0].process.send_signal(signal.SIGSTOP)
        try:
            time.sleep(3)  # The next request begins meanwhile.
            watch.interrupt()
        finally:
            members[0].process.send_signal(signal.SIGCONT)
