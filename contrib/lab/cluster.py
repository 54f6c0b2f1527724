"""Forms a cluster of lbstated. Its members can run different programs.

    with running_cluster(CURRENT, CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        n1.stop(signal.SIGKILL)
        n2.lbctl("project", "create", "web")

running_cluster() puts the members on loopback addresses. lab.py puts them into namespaces.
"""
import contextlib
import errno
import pathlib
import random
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

from member import CURRENT, Member, Release
from processes import Daemon, stop_together
from waiting import LIMIT_S, Failure, step, wait_for

__all__ = ["CURRENT", "LIMIT_S", "Cluster", "Failure", "LoopbackCluster", "Member", "Release",
           "running_cluster", "step", "wait_for"]

# They lie below the ports that the kernel chooses. Tests use the next ones for HTTPS and the like.
PORTS = range(20000, 30000, 5)
STEP_DOWN_S = 2  # A leader without a majority needs about half of that.


class Cluster:
    """Members, wherever they run."""

    def __init__(self) -> None:
        self.members: list[Member] = []

    def running(self) -> list[Member]:
        return [member for member in self.members if member.process]

    def replicas(self) -> list[Member]:
        return [member for member in self.running() if not member.is_spare]

    def invite(self, member: Member) -> list[str]:
        """Returns the options for the first start of MEMBER. The first one is a single server."""
        options = []
        if self.members:
            first = self.running()[0]
            if len(self.members) == 1 and not first.get("/1.0/cluster")["enabled"]:
                first.lbctl("cluster", "enable", first.name, first.address)
            token = first.lbctl("cluster", "add", member.name).split()[-1]
            options = ["--join", token, "--cluster-address", member.address]
        self.members.append(member)
        return options

    def count_voters(self) -> int:
        statuses = self.running()[0].statuses().values()
        return [status["raft_role"] for status in statuses].count("voter")

    def await_voters(self, n: int) -> None:
        wait_for(f"{n} voters", lambda: self.count_voters() == n)

    def forbid_standbys(self) -> None:
        wait_for("no stand-bys", lambda: [self.running()[0].call(
            "PATCH", "/1.0", {"config": {"cluster.max_standby": "0"}})])

    def make_spare(self, member: Member) -> None:
        self.forbid_standbys()
        member.is_spare = True
        wait_for("the role", lambda: [self.running()[0].call(
            "PATCH", f"/1.0/cluster/members/{member.name}", {"roles": ["database-client"]})])

    def stop(self, beside: Sequence[Daemon] = ()) -> None:
        """Stops all members, and the daemons BESIDE them. Each must end cleanly.

        A leader that stops with the other voters looks for a successor for five seconds. So it
        first gets the time to step down. A cluster of fewer than three has no other voter.
        """
        daemons = list(dict.fromkeys([*beside, *(member.daemon for member in self.members)]))
        leaders = [member for member in self.running()
                   if len(self.members) >= 3 and member.leads_by_its_log()]
        last = [leader.daemon for leader in leaders]
        stop_together([daemon for daemon in daemons if daemon not in last])
        end = time.monotonic() + STEP_DOWN_S
        wait_for("the leader to step down", lambda: time.monotonic() > end or not any(
            leader.leads_by_its_log() for leader in leaders))
        stop_together(last)


class LoopbackCluster(Cluster):
    """Member number N is named nN, and has the address PREFIX.N:PORT."""

    def __init__(self, folder: pathlib.Path, port: int) -> None:
        super().__init__()
        self.folder = folder
        self.prefix = f"127.{port >> 8}.{port & 255}"
        self.port = port

    def add(self, release: Release, ready: bool = True) -> Member:
        """Starts a single server, or a node that joins the running ones."""
        number = len(self.members) + 1
        member = Member(f"n{number}", self.folder, f"{self.prefix}.{number}:{self.port}")
        member.start(release, *self.invite(member), ready=ready)
        return member

    def add_spare(self, release: Release) -> Member:
        """Adds a member that never has a copy of the database."""
        self.forbid_standbys()
        member = self.add(release)
        self.make_spare(member)
        return member

    def print_logs(self) -> None:
        """A member that has ended by itself comes last, because a reader may see only the end."""
        statuses = {member: member.process and member.process.poll() for member in self.members}
        for member in sorted(self.members, key=lambda member: statuses[member] is not None):
            status = statuses[member]
            lines = member.daemon.last_lines(25 if status is None else 100)
            print(f"-- {member.name}", *lines, sep="\n", flush=True)
            if status is not None:
                print(f"-- {member.name} has ended with the status {status}", flush=True)


@contextlib.contextmanager
def reserved_port() -> Iterator[int]:
    """Yields one of PORTS that no other cluster in this network namespace has.

    The lock is an abstract socket, so that it ends with its process.
    """
    with socket.socket(socket.AF_UNIX) as lock:
        for port in random.SystemRandom().sample(PORTS, len(PORTS)):
            try:
                lock.bind(f"\0lbstate-cluster-{port}")
                break
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
        else:
            raise AssertionError("all ports are reserved")
        yield port


@contextlib.contextmanager
def running_cluster(*releases: Release) -> Iterator[LoopbackCluster]:
    """Yields a cluster with a member for each of RELEASES. Prints the logs after a failure.

    At the end, each running member must stop cleanly.
    """
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory("", "lbstate-cluster-", "/tmp") as folder, \
            reserved_port() as port:
        cluster = LoopbackCluster(pathlib.Path(folder), port)
        try:
            for release in releases:
                cluster.add(release)
            if len(releases) >= 3:
                cluster.await_voters(3)
            yield cluster
            cluster.stop()
        except BaseException:
            cluster.print_logs()
            raise
        finally:
            for member in cluster.members:
                member.daemon.kill()
