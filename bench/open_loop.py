"""Holds one load on a new LAN, whose hosts keep the kernel's default settings.

The clients are those of bench/arrivals. The load balancer is one node of lbstate, or HAProxy.
"""
import dataclasses
import os
import pathlib
import resource
import time
from collections.abc import Iterable

from balancers import PORT, PROCESSORS, RECORDS, TARGET_PORT, new_lab
from direct_costs import stopwatch
from lab import Host, Lab, Node, Process, wait_for
from systems import BenchError

SIDES = OURS, HAPROXY = "lbstate", "haproxy"
SUBNET = "192.0.2.0/24"
ROUTES = "192.0.2.64/27"
FIRST_BACKEND = 20  # Numbers of addresses in the subnet.
LISTEN = 70  # The source pool follows it.
FIRST_CLIENT = 100
N_CLIENTS = 100
DNS_PORT = 53
# The kernel forwards a packet in the thread that has sent it. Each host of clients has half.
GENERATORS = 2 if PROCESSORS < 4 else 4
WINDOW_MAX_S = 60
POLL_S = 0.5
START_S = 0.5  # For the generators' processes.
DROP_ALL = "table inet off { chain in { type filter hook input priority 0; policy drop; }; }"
CONNTRACK = pathlib.Path("/proc/sys/net/netfilter")


@dataclasses.dataclass(frozen=True)
class Load:
    rate: int
    backends: int = 1
    pool: int = 0  # Addresses of traffic.source_pool.
    reuses_ports: bool = True  # traffic.port_reuse.
    is_dns: bool = False
    silent: int = 0  # Backends that drop all packets from the beginning of the window on.


@dataclasses.dataclass
class Clients:
    """Those that were due in a period."""

    due: int = 0
    begun: int = 0
    punctual: int = 0
    failed: int = 0
    waited: int = 0  # Those that have got their answer, after 0.9 s or more.
    longest_lag_s: float = 0
    first_failure: tuple[float, str] | None = None  # When that client began, and the cause.

    @staticmethod
    def parse(line: str) -> "Clients":
        words = line.split()
        due, begun, punctual, failed, waited, lag_us, failure_us = map(int, words[:7])
        return Clients(due, begun, punctual, failed, waited, lag_us / 1e6,
                       (failure_us / 1e6, " ".join(words[7:])) if failed else None)

    @staticmethod
    def total(periods: Iterable["Clients"]) -> "Clients":
        each = list(periods)
        return Clients(
            sum(one.due for one in each), sum(one.begun for one in each),
            sum(one.punctual for one in each), sum(one.failed for one in each),
            sum(one.waited for one in each), max(one.longest_lag_s for one in each),
            min((one.first_failure for one in each if one.first_failure), default=None))


@dataclasses.dataclass
class Outcome:
    """Times are seconds since the first client. Shares of processors are those of the window."""

    whole: Clients = dataclasses.field(default_factory=Clients)
    window: Clients = dataclasses.field(default_factory=Clients)
    findings: dict[str, float] = dataclasses.field(default_factory=dict)  # When each first showed.
    repeated: int = 0  # The SYNs that clients have sent again, in the whole run.
    flows_before: int = 0  # At the beginning of the window.
    flows_peak: int = 0
    busy: float = 0  # Processors of the machine.
    busy_lan: float = 0  # Of those, for the processes of this LAN.
    busy_daemons: float = 0  # Of those, for lbstated and lbtrafficd, or HAProxy.


def window_of(seconds: int) -> int:
    """The last seconds of a load, which are reported."""
    return min(max(seconds // 5, 1), WINDOW_MAX_S)


def table_size() -> int:
    try:
        return int((CONNTRACK / "nf_conntrack_max").read_text())
    except FileNotFoundError:
        raise BenchError("the kernel has no connection tracking: modprobe nf_conntrack") from None


def idle_seconds() -> float:
    with open("/proc/stat") as stat:
        return sum(map(int, stat.readline().split()[4:6])) / os.sysconf("SC_CLK_TCK")


class Site:
    def __init__(self, lab: Lab, side: str, load: Load) -> None:
        self.lab = lab
        self.load = load
        self.address = str(lab.ipv4[LISTEN])
        self.protocol = "udp" if load.is_dns else "tcp"
        self.port, self.target_port = (DNS_PORT, DNS_PORT) if load.is_dns else (PORT, TARGET_PORT)
        self.clients = [self.add_clients("client", FIRST_CLIENT),
                        self.add_clients("plain", FIRST_CLIENT + N_CLIENTS // 2)]
        self.clients[1].sysctl("net.ipv4.tcp_timestamps", 0)  # As Windows has it.
        self.backends = [lab.add_host(f"b{i + 1}", FIRST_BACKEND + i) for i in range(load.backends)]
        self.servers = [self.start_server(host) for host in self.backends]
        self.node: Node | None = None
        self.daemons = self.start_lbstate() if side == OURS else self.start_haproxy()
        wait_for("a second without a waiting client", self.is_serving)

    def add_clients(self, name: str, first: int) -> Host:
        host = self.lab.add_host(name, first)
        host.ip(*(f"address add {self.lab.ipv4[first + i]} dev eth0"
                  for i in range(1, N_CLIENTS // 2)))
        return host

    def start_server(self, host: Host) -> Process:
        program = "echo" if self.load.is_dns else "backend"
        server = host.spawn(program, self.lab.build / "bench" / program, self.target_port)
        wait_for("the server", lambda: host.run("ss", "-Hln", f"--{self.protocol}"))
        return server

    def start_lbstate(self) -> list[Process]:
        node = self.node = self.lab.add_cluster(1)[0]
        config = {"healthcheck": "true"}
        if not self.load.reuses_ports:
            config["traffic.port_reuse"] = "false"
        if self.load.pool:
            config["traffic.source_pool"] = ",".join(
                str(self.lab.ipv4[LISTEN + 1 + i]) for i in range(self.load.pool))
        wait_for("the network", lambda: not node.request(
            "POST", "/1.0/networks",
            {"name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES}}))
        node.request("POST", RECORDS, {
            "listen_address": self.address, "config": config,
            "backends": [{"name": host.name, "target_address": host.ipv4,
                          "target_port": str(self.target_port)} for host in self.backends],
            "ports": [{"protocol": self.protocol, "listen_port": str(self.port),
                       "target_backend": [host.name for host in self.backends]}]})
        wait_for("a holder", lambda: node.records("holder"))
        return [daemon.process for daemon in self.lab.daemons if daemon.process]

    def start_haproxy(self) -> list[Process]:
        assert not self.load.is_dns
        proxy = self.lab.add_host("proxy", 11)
        proxy.ip(f"address add {self.address} dev eth0")
        files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        config = self.lab.folder / "haproxy.cfg"
        config.write_text("\n".join([
            "global", f"maxconn {min(files_max * 9 // 20, 50000)}", "defaults", "mode tcp",
            "balance roundrobin", "option redispatch", "timeout connect 1s", "timeout client 50s",
            "timeout server 50s", "listen lb", f"bind {self.address}:{self.port}",
            *(f"server {host} {host.ipv4}:{self.target_port} check" for host in self.backends),
            ""]))
        return [proxy.spawn("haproxy", "haproxy", "-db", "-f", config)]

    def start_clients(self, rate: int, seconds: int) -> tuple[float, list[Process]]:
        """Returns the time of the first client, and the generators."""
        start = time.monotonic() + START_S
        generators = []
        for i in range(GENERATORS):
            host = self.clients[i % 2]
            host.log(f"arrivals{i}").write_text("")
            generators.append(host.spawn(
                f"arrivals{i}", self.lab.build / "bench" / "arrivals", self.protocol, self.address,
                self.port, host.ipv4, N_CLIENTS // 2, (rate + i) // GENERATORS, int(start * 1e6),
                seconds))
        return start, generators

    def await_clients(self, generators: list[Process]) -> list[Clients]:
        """Returns those of each second."""
        reports = []
        for i, generator in enumerate(generators):
            code, text = generator.wait(), self.clients[i % 2].log(f"arrivals{i}").read_text()
            if code != 0:
                raise BenchError(f"a generator has ended with {code}: {text.strip()}")
            reports.append(map(Clients.parse, text.splitlines()))
        if any(process.poll() is not None for process in (*self.servers, *self.daemons)):
            raise BenchError("a backend or the load balancer has ended")
        return [Clients.total(second) for second in zip(*reports)]

    def is_serving(self) -> bool:
        (clients,) = self.await_clients(self.start_clients(20, 1)[1])
        return clients.begun > 0 and clients.failed + clients.waited == 0

    def count_repeated(self) -> int:
        """A Linux client repeats a refused SYN so soon that it doesn't count as waiting."""
        tables = [host.run("cat", "/proc/net/netstat").splitlines()[:2] for host in self.clients]
        return sum(int(dict(zip(names.split(), values.split()))["TCPSynRetrans"])
                   for names, values in tables)

    def count_flows(self) -> int:
        if not self.node:
            return 0
        with self.node.entered():
            return int((CONNTRACK / "nf_conntrack_count").read_text())

    def observe(self, outcome: Outcome, start: float, until_s: float) -> None:
        while (left_s := start + until_s - time.monotonic()) > 0:
            time.sleep(min(left_s, POLL_S))
            outcome.flows_peak = max(outcome.flows_peak, self.count_flows())
            if self.node:
                for problem in self.node.request("GET", "/internal/traffic/status")["problems"]:
                    outcome.findings.setdefault(problem["code"], time.monotonic() - start)

    def hold(self, seconds: int) -> Outcome:
        outcome, window_s = Outcome(), window_of(seconds)
        repeated = self.count_repeated()
        start, generators = self.start_clients(self.load.rate, seconds)
        self.observe(outcome, start, seconds - window_s)
        outcome.flows_before = self.count_flows()
        begin, idle = time.monotonic(), idle_seconds()
        daemons = stopwatch([process.pid for process in self.daemons])
        lan = stopwatch([process.pid for process in (*generators, *self.servers, *self.daemons)])
        for host in self.backends[:self.load.silent]:
            host.run("nft", DROP_ALL)
        self.observe(outcome, start, seconds)
        passed_s = time.monotonic() - begin
        outcome.busy = (os.cpu_count() or 1) - (idle_seconds() - idle) / passed_s
        outcome.busy_lan, outcome.busy_daemons = lan() / passed_s, daemons() / passed_s
        clients = self.await_clients(generators)
        outcome.repeated = self.count_repeated() - repeated
        outcome.whole, outcome.window = Clients.total(clients), Clients.total(clients[-window_s:])
        return outcome


def hold(directory: str, build: str, side: str, load: Load, seconds: int) -> Outcome:
    with new_lab(directory, build, SUBNET) as lab:
        return Site(lab, side, load).hold(seconds)
