"""Clusters of three nodes on this machine's loopback network: lbstate, etcd and ovsdb-server.

Each node is a child process, with its files in a folder of its own. Nobody else starts it
again, and Cluster.close() ends it.
"""
import json
import os
import pathlib
import shutil
import socket
import statistics
import subprocess
import time
import urllib.request
from collections.abc import Iterable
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


class Cluster:
    """What the systems have in common. A subclass has name, command_of(), form() and leader()."""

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

    def close(self):
        self.kill(NODES)
        shutil.rmtree(self.directory)

    def path(self, node: int, *names: str) -> str:
        return os.path.join(self.directory, str(node), *names)

    def servers(self) -> list[str]:
        """Where clients connect to, one a node."""
        return [self.path(node, "socket") for node in NODES]

    # -- Processes -------------------------------------------------------------

    @property
    def processes(self):
        return [daemon.process for daemon in self.daemons]

    def start(self, node: int, *more: str) -> None:
        self.daemons[node].command = self.command_of(node)
        self.daemons[node].start(*more)

    def kill(self, nodes: Iterable[int]) -> None:
        """kill -9 for all at once, as a power failure would end them."""
        running = [self.daemons[node] for node in nodes if self.daemons[node].process]
        for daemon in running:
            daemon.process.kill()
        for daemon in running:
            daemon.kill()

    def check(self) -> None:
        for node, daemon in enumerate(self.daemons):
            if daemon.process and daemon.process.poll() is not None:
                raise BenchError("\n".join([f"node {node + 1} of {self.name} ended by itself:",
                                            *daemon.last_lines(5)]))

    def wait_leader(self) -> int:
        """The node that leads."""
        wait_for(f"a leader of {self.name}", lambda: self.leader() is not None)
        return self.leader()

    # -- Load ------------------------------------------------------------------

    def protocol(self) -> str:
        """The system's name for bench/load and bench/watch."""
        return self.name

    def run(self, program: str, *words: str, **options: int) -> "subprocess.Popen[str]":
        """Starts a program of bench/; figures() waits for what it tells."""
        arguments = [f"--{name}={value}" for name, value in options.items()]
        return subprocess.Popen(
            [os.path.join(self.build, "bench", program), *arguments, self.protocol(), *words],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def load(self, operation: str, servers: list[str] | None = None,
             **options: int) -> "subprocess.Popen[str]":
        """Starts the load generator."""
        return self.run("load", operation, *(servers or self.servers()), **options)

    def figures(self, load: "subprocess.Popen[str]") -> dict[str, Any]:
        out, errors = load.communicate()
        self.check()
        if not out:
            raise BenchError(f"{self.name}: {errors.strip()}")
        lines = (line.split(" ", 1) for line in out.splitlines())
        return {name: value if name == "problem" else float(value) for name, value in lines}

    def fill(self, first, count):
        """Creates records by way of the leader, which is the fastest for all."""
        leader = self.servers()[self.wait_leader()]
        figures = self.figures(
            self.load("create", [leader], first=first, count=count, clients=64, seconds=86400))
        if figures["bad"]:
            raise BenchError(f"{self.name} refuses records: {figures['problem']}")

    def fill_up(self, size: int) -> None:
        """Creates records until there are SIZE."""
        missing = size - self.next_record
        if missing > 0:
            self.fill(self.next_record, missing)
            self.next_record = size

    def create(self, **options: int) -> dict[str, Any]:
        """Creates records that aren't there yet."""
        figures = self.figures(self.load("create", first=self.next_record, **options))
        self.next_record += int(figures["asked"])
        return figures

    def first_write(self, node: int) -> float:
        """Seconds until a create by way of this node is acknowledged.

        A new client tries every 50 ms, because some systems hold a request for seconds that
        came at a bad moment.
        """
        begin = time.monotonic()
        tries = []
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
            return time.monotonic() - begin
        finally:
            for load in tries:
                load.kill()
                load.communicate()

    # -- What the nodes use ----------------------------------------------------

    def _of_processes(self, file, field):
        """The number behind FIELD in /proc/PID/FILE, of each node."""
        values = []
        for process in self.processes:
            with open(f"/proc/{process.pid}/{file}") as lines:
                values.append(next(int(line.split()[1]) for line in lines if line.startswith(field)))
        return values

    def cpu(self) -> float:
        """Seconds of processor time that the nodes have used, all together."""
        ticks = 0
        for process in self.processes:
            with open(f"/proc/{process.pid}/stat") as stat:
                ticks += sum(map(int, stat.read().rsplit(")", 1)[1].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def idle(self, seconds):
        """Percent of a processor that the busiest node uses in the next SECONDS."""
        def used():  # Linux derives the id of a process's clock from its pid: clock_getcpuclockid().
            return [time.clock_gettime(~process.pid << 3 | 2) for process in self.processes]

        before = used()
        time.sleep(seconds)
        return max(end - begin for begin, end in zip(before, used())) / seconds * 100

    def written(self) -> float:
        """Bytes that a node has had written to its disk, on the average."""
        return statistics.mean(self._of_processes("io", "write_bytes:"))

    def memories(self) -> list[float]:
        """MB of each node."""
        return [size / 1024 for size in self._of_processes("status", "VmRSS:")]

    def memory(self) -> float:
        """MB of a node."""
        return statistics.median(self.memories())

    def disk(self):
        """MB of a node."""
        return statistics.median(
            int(command("du", "-sk", self.path(node)).split()[0]) / 1024 for node in NODES)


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
        """Tries once, because a measurement must not include a repetition."""
        first = self.members[0]
        return command(first.release.lbctl, "--socket", first.socket, *words)

    def status(self) -> Any:
        return self.members[0].get("/internal/cluster/status")

    def command_of(self, node):
        return self.daemons[node].command

    def form(self) -> None:
        formed = cluster.Cluster()
        for member in self.members:
            member.daemon.start(*formed.invite(member))
            member.await_ready()
        wait_for("three voters of lbstate",
                 lambda: self.status()["health"]["voters_online"] == len(NODES))
        self.lbctl("network", "create", "uplink", "--type", "physical", "parent=bench",
                   "ipv4.gateway=192.0.2.1/24", "ipv4.ovn.ranges=192.0.2.100-192.0.2.254",
                   "ipv4.routes=10.0.0.0/8")
        for name in ("base", "more"):
            self.lbctl("network", "create", name, "--type", "ovn", "network=uplink",
                       "ipv4.address=172.16.0.1/24", "ipv4.nat=true", "ipv6.address=none")

    def leader(self):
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

    def servers(self):
        return self.clients

    def command_of(self, node: int) -> list[str]:
        members = ",".join(f"node{n + 1}=http://{self.addresses[n]}" for n in NODES)
        return ["etcd", "--name", f"node{node + 1}", "--data-dir", self.path(node, "data"),
                "--listen-client-urls", f"http://{self.clients[node]}",
                "--advertise-client-urls", f"http://{self.clients[node]}",
                "--listen-peer-urls", f"http://{self.addresses[node]}",
                "--initial-advertise-peer-urls", f"http://{self.addresses[node]}",
                "--initial-cluster", members, "--log-level", "warn"]

    def form(self):
        for node in NODES:
            self.start(node)

    def metrics(self, node: int) -> bytes:
        with urllib.request.urlopen(f"http://{self.clients[node]}/metrics", timeout=10) as text:
            return bytes(text.read())

    def leader(self):
        return next((node for node in NODES
                     if b"\netcd_server_is_leader 1\n" in self.metrics(node)), None)


class Ovsdb(Cluster):
    name = "ovsdb"

    TABLE = {
        "columns": {
            "listen_address": {"type": "string"},
            "description": {"type": "string"},
            **{column: {"type": {"key": "string", "value": "string", "min": 0, "max": "unlimited"}}
               for column in ("config", "backends", "ports")},
        },
        "indexes": [["listen_address"]],
        "isRoot": True,
    }
    SCHEMA = {"name": "bench", "version": "1.0.0", "tables": {"base": TABLE, "more": TABLE}}

    def command_of(self, node):
        return ["ovsdb-server", "--no-chdir", f"--unixctl={self.path(node, 'control')}",
                f"--remote=punix:{self.servers()[node]}", self.path(node, "database")]

    def form(self):
        schema = self.path(0, "schema")
        with open(schema, "w") as file:
            json.dump(self.SCHEMA, file)
        first, *others = [f"tcp:{address}" for address in self.addresses]
        command("ovsdb-tool", "create-cluster", self.path(0, "database"), schema, first)
        self.start(0)
        for node, address in enumerate(others, 1):
            command("ovsdb-tool", "join-cluster", self.path(node, "database"), "bench", address, first)
            self.start(node)

    def leader(self):
        return next((node for node in NODES if "Role: leader" in command(
            "ovs-appctl", "-t", self.path(node, "control"), "cluster/status", "bench")), None)


SYSTEMS: dict[str, type[Cluster]] = {system.name: system for system in (Lbstate, Etcd, Ovsdb)}
