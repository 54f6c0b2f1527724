"""Clusters of three nodes on this machine's loopback network: lbstate and etcd.

Each node is a child process, with its files in a folder of its own. Nobody else starts it
again, and Cluster.close() ends it.
"""
import abc
import os
import pathlib
import shutil
import socket
import statistics
import subprocess
import time
import urllib.request
from typing import Any

import cluster
from member import Member, Release
from processes import Daemon
from waiting import LIMIT_S, wait_for

NODES = range(3)
PATIENCE = LIMIT_S  # Seconds for anything that a cluster should do by itself.
MORE = 1000  # Number of the first record that isn't in the set "base": RECORD_LISTED of record.h.


class BenchError(Exception):
    """Something that bench/run can't go on after, with a message for its user."""


def command(*words: str) -> str:
    """Runs a command and returns what it prints."""
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise BenchError(f"{' '.join(words)}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [s.getsockname()[1] for s in sockets]
    for s in sockets:
        s.close()
    return ports


class Detached(Daemon):
    has_own_session = True  # An interrupt of the terminal is for bench/run alone.


class Cluster(abc.ABC):
    """What the systems have in common."""

    name: str

    def __init__(self, directory: str, build: str) -> None:
        self.directory = os.path.join(directory, self.name)
        self.build = build
        self.daemons = [Detached(pathlib.Path(self.path(node, "log"))) for node in NODES]
        self.next_record = MORE
        for node in NODES:
            os.makedirs(self.path(node), mode=0o700)
        self.addresses = [f"127.0.0.1:{port}" for port in free_ports(len(NODES))]

    def __enter__(self) -> "Cluster":
        try:
            self.form()
            for node in NODES:
                self.first_write(node)
            self.fill(0, MORE)
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        for daemon in self.daemons:
            daemon.kill()
        shutil.rmtree(self.directory)

    def path(self, node: int, *names: str) -> str:
        return os.path.join(self.directory, str(node), *names)

    @abc.abstractmethod
    def servers(self) -> list[str]:
        """Where clients connect to, one a node."""

    @abc.abstractmethod
    def form(self) -> None:
        """Starts the nodes."""

    @abc.abstractmethod
    def leader(self) -> int | None:
        """The node that leads, if there is one."""

    def check(self) -> None:
        for node, daemon in enumerate(self.daemons):
            if daemon.process and daemon.process.poll() is not None:
                raise BenchError("\n".join([f"node {node + 1} of {self.name} ended by itself:",
                                            *daemon.last_lines(5)]))

    def leader_server(self) -> str:
        """Waits for a leader, and returns where clients connect to it."""
        def find() -> str | None:
            node = self.leader()
            return None if node is None else self.servers()[node]

        return wait_for(f"a leader of {self.name}", find)

    # -- Load ------------------------------------------------------------------

    def protocol(self) -> str:
        """The system's name for bench/load."""
        return self.name

    def load(self, operation: str, servers: list[str] | None = None,
             **options: int) -> "subprocess.Popen[str]":
        """Starts the load generator; figures() waits for what it tells."""
        arguments = [f"--{name}={value}" for name, value in options.items()]
        return subprocess.Popen(
            [os.path.join(self.build, "bench", "load"), *arguments, self.protocol(), operation,
             *(servers or self.servers())],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def figures(self, load: "subprocess.Popen[str]") -> dict[str, Any]:
        out, errors = load.communicate()
        self.check()
        if not out:
            raise BenchError(f"{self.name}: {errors.strip()}")
        lines = (line.split(" ", 1) for line in out.splitlines())
        return {name: value if name == "problem" else float(value) for name, value in lines}

    def fill(self, first: int, count: int) -> None:
        """Creates records by way of the leader, which is the fastest for all."""
        leader = self.leader_server()
        figures = self.figures(
            self.load("create", [leader], first=first, count=count, clients=64, seconds=86400))
        if figures["bad"]:
            raise BenchError(f"{self.name} refuses records: {figures['problem']}")

    def create(self, **options: int) -> dict[str, Any]:
        """Creates records that aren't there yet."""
        figures = self.figures(
            self.load("create", self.servers(), first=self.next_record, **options))
        self.next_record += int(figures["asked"])
        return figures

    def first_write(self, node: int) -> None:
        """Waits until a create by way of this node is acknowledged.

        A new client tries every 50 ms, because some systems hold a request for seconds that
        came at a bad moment.
        """
        begin = time.monotonic()
        tries: list["subprocess.Popen[str]"] = []
        try:
            while not any(load.poll() == 0 for load in tries):
                now = time.monotonic()
                if now > begin + PATIENCE:
                    self.check()
                    said = next(("".join(load.communicate()) for load in tries if load.poll()), "")
                    raise BenchError(f"{self.name} takes no write within {PATIENCE} s. {said}")
                if now >= begin + 0.05 * len(tries):
                    tries.append(self.load("create", [self.servers()[node]], clients=1, count=1,
                                           first=self.next_record))
                    self.next_record += 1
                time.sleep(0.001)
        finally:
            for load in tries:
                load.kill()
                load.communicate()

    # -- What the nodes use ----------------------------------------------------

    def _read_of_processes(self, file: str) -> list[str]:
        return [pathlib.Path(f"/proc/{daemon.running_process().pid}/{file}").read_text()
                for daemon in self.daemons if daemon.process]

    def cpu(self) -> float:
        """Seconds of processor time that the running nodes have used, all together."""
        ticks = sum(int(field) for stat in self._read_of_processes("stat")
                    for field in stat.rsplit(")", 1)[1].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK")

    def written(self) -> float:
        """Bytes that a node has had written to its disk, on the average."""
        return statistics.mean(int(io.split("\nwrite_bytes:")[1].split()[0])
                               for io in self._read_of_processes("io"))


class Lbstate(Cluster):
    name = "lbstate"

    def __init__(self, directory: str, build: str) -> None:
        super().__init__(directory, build)
        self.members = [
            Member(f"node{node + 1}", pathlib.Path(self.path(node)), self.addresses[node],
                   self.daemons[node]) for node in NODES]
        self.install(build)

    def install(self, programs: str) -> None:
        """PROGRAMS is the folder of lbstated and lbctl."""
        for member in self.members:
            member.install(Release.in_folder(programs))

    def servers(self) -> list[str]:
        return [member.socket for member in self.members]

    def lbctl(self, *words: str) -> str:
        first = self.members[0]
        return command(first.release.lbctl, "--socket", first.socket, *words)

    def status(self) -> Any:
        return self.members[0].get("/internal/cluster/status")

    def form(self) -> None:
        formed = cluster.Cluster()
        for member in self.members:
            member.daemon.start(*formed.invite(member))
            member.await_ready()
        wait_for("three voters of lbstate",
                 lambda: int(self.status()["health"]["voters_online"]) == len(NODES))
        self.lbctl("network", "create", "uplink", "--type", "physical", "parent=bench",
                   "ipv4.gateway=192.0.2.1/24", "ipv4.ovn.ranges=192.0.2.100-192.0.2.254",
                   "ipv4.routes=10.0.0.0/8")
        for name in ("base", "more"):
            self.lbctl("network", "create", name, "--type", "ovn", "network=uplink",
                       "ipv4.address=172.16.0.1/24", "ipv4.nat=true", "ipv6.address=none")

    def leader(self) -> int | None:
        return next((node for node, member in enumerate(self.status()["members"])
                     if member["leads"]), None)


class Baseline(Lbstate):
    """lbstate of an earlier commit."""

    name = "baseline"

    def __init__(self, directory: str, build: str, programs: str) -> None:
        super().__init__(directory, build)
        self.install(programs)

    def protocol(self) -> str:
        return Lbstate.name


class Etcd(Cluster):
    name = "etcd"

    def __init__(self, directory: str, build: str) -> None:
        super().__init__(directory, build)
        self.clients = [f"127.0.0.1:{port}" for port in free_ports(len(NODES))]

    def servers(self) -> list[str]:
        return self.clients

    def command_of(self, node: int) -> list[str]:
        members = ",".join(f"node{n + 1}=http://{self.addresses[n]}" for n in NODES)
        return ["etcd", "--name", f"node{node + 1}", "--data-dir", self.path(node, "data"),
                "--listen-client-urls", f"http://{self.clients[node]}",
                "--advertise-client-urls", f"http://{self.clients[node]}",
                "--listen-peer-urls", f"http://{self.addresses[node]}",
                "--initial-advertise-peer-urls", f"http://{self.addresses[node]}",
                "--initial-cluster", members, "--log-level", "warn"]

    def form(self) -> None:
        for node, daemon in enumerate(self.daemons):
            daemon.command = self.command_of(node)
            daemon.start()

    def metrics(self, node: int) -> bytes:
        with urllib.request.urlopen(f"http://{self.clients[node]}/metrics", timeout=10) as text:
            return bytes(text.read())

    def leader(self) -> int | None:
        return next((node for node in NODES
                     if b"\netcd_server_is_leader 1\n" in self.metrics(node)), None)
