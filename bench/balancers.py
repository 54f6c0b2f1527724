"""Load balancers on a LAN of network namespaces, with a client and a server.

Load balancer N listens on LISTEN + N. Its three backends have addresses that end in N, too, and
all belong to the one server, where bench/backend answers with the address that was reached.
"""
import contextlib
import ipaddress
import json
import os
import pathlib
import re
import select
import socket
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

from lab import Host, Lab, Node, Process, leave_network, wait_for
from systems import NODES, PATIENCE, BenchError

SUBNET = "10.0.0.0/15"
LISTEN = ipaddress.IPv4Network("10.1.0.0/17")
BACKENDS = ipaddress.IPv4Network("10.8.0.0/13")
PORT = 80
TARGET_PORT = 8080
FEW = 10
PROCESSORS = len(os.sched_getaffinity(0))
OPERATIONS_MAX = 1000  # Of a transaction.
ATTEMPTS_MAX = 100  # Connections that wait at the same time.
RECORDS = "/1.0/networks/lan/load-balancers"


def listen_address(number: int) -> str:
    return str(LISTEN[number])


def backends(number: int, group: int = 0) -> list[str]:
    """A load balancer has the backends of GROUP 0, or after a change those of GROUP 1."""
    return [str(BACKENDS[(3 * group + i << 16) + number]) for i in range(3)]


@contextlib.contextmanager
def new_lab(directory: str, build: str, subnet: str = SUBNET) -> Iterator[Lab]:
    """Unlike running_lab(), it keeps the nodes' files in DIRECTORY, and ends them by `kill -9`."""
    try:
        leave_network()
    except OSError as error:
        raise BenchError(f"network namespaces can't be made: {error.strerror}") from error
    with contextlib.ExitStack() as cleanup:
        folder = cleanup.enter_context(tempfile.TemporaryDirectory(dir=directory))
        lab = Lab(pathlib.Path(build), pathlib.Path(folder), cleanup, subnet, "2001:db8::/64")
        try:
            yield lab
        except Exception:
            lab.print_logs()
            raise


class Lan:
    """The client and the server. Without a subclass, the client connects to backends directly."""

    keeps_time_wait = False  # True: closed connections last as long as with default settings.

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.nodes: Sequence[Host] = []
        self.client = self.add_client()
        self.servers = self.add_servers()
        self.server = self.servers[0]
        for host in (self.client, *self.servers):
            self.prepare(host)

    def add_client(self) -> Host:
        return self.lab.add_host("client", 100)

    def add_servers(self) -> list[Host]:
        server = self.lab.add_host("server", 101)
        server.ip(f"route add local {BACKENDS} dev lo")
        server.sysctl("net.ipv4.conf.eth0.arp_announce", 2)
        for _ in range(PROCESSORS):
            server.spawn("backend", self.lab.build / "bench" / "backend", TARGET_PORT)
        wait_for("the server", lambda: server.run("ss", "-Hltn").count("\n") == PROCESSORS)
        return [server]

    def prepare(self, host: Host) -> None:
        if host is not self.server:
            host.ip(f"route add {BACKENDS} via {self.server.ipv4}")
        if not self.keeps_time_wait:  # One client would use up its ports within a second.
            host.sysctl("net.ipv4.tcp_max_tw_buckets", 0)

    def target(self) -> tuple[str, int]:
        """The first address and the port for bench/connect."""
        return backends(1)[0], TARGET_PORT

    def rate(self, addresses: int, seconds: int) -> float:
        """New connections a second to the first ADDRESSES. Each gets one, even if SECONDS is 0."""
        first, port = self.target()
        log = self.client.log("connect")
        log.write_text("")
        clients = [self.client.spawn("connect", self.lab.build / "bench" / "connect", first,
                                     addresses, port, 1000 * seconds) for _ in range(PROCESSORS)]
        if any([client.wait() != 0 for client in clients]):
            raise BenchError(f"connections failed: {' '.join(log.read_text().split())}")
        lines = (line.split() for line in log.read_text().splitlines())
        return sum(float(value) for name, value in lines if name == "rate")


class Balancer(Lan):
    """A LAN whose nodes serve load balancers."""

    def target(self) -> tuple[str, int]:
        return listen_address(1), PORT

    def connect(self, number: int) -> socket.socket:
        """Begins a connection to a load balancer."""
        connection = self.client.make_socket(listen_address(number))
        connection.setblocking(False)
        connection.connect_ex((listen_address(number), PORT))
        return connection

    @staticmethod
    def is_answered(connection: socket.socket, expected: list[str]) -> bool:
        try:
            return connection.recv(5) in map(socket.inet_aton, expected)
        except OSError:
            return False

    def await_answer(self, number: int, group: int = 0, period: float = 0.01) -> float:
        """Seconds until a backend of GROUP answers. A new connection begins every PERIOD."""
        begin = due = time.monotonic()
        expected = backends(number, group)
        attempts: list[socket.socket] = []
        try:
            while time.monotonic() < begin + PATIENCE:
                if time.monotonic() >= due:
                    due = time.monotonic() + period
                    attempts.append(self.connect(number))
                if len(attempts) > ATTEMPTS_MAX:
                    attempts.pop(0).close()
                for ready in select.select(attempts, [], [], max(0, due - time.monotonic()))[0]:
                    attempts.remove(ready)
                    with ready:
                        if self.is_answered(ready, expected):
                            return time.monotonic() - begin
        finally:
            for attempt in attempts:
                attempt.close()
        raise BenchError(f"{listen_address(number)} doesn't answer within {PATIENCE} s")

    def holder(self, number: int) -> Host | None:
        """The node to which the client sends its connections."""
        self.await_answer(number)
        neighbour = self.client.run("ip", "neighbour", "show", listen_address(number)).split()
        return next((node for node in self.nodes if node.mac in neighbour), None)

    def forget_neighbours(self) -> None:
        """ip gives up if health checks make a new entry in each of its ten rounds."""
        for host in (self.client, *self.servers):
            wait_for("an empty table of neighbours", lambda: host.attempt(
                "ip", "neighbour", "flush", "dev", "eth0").returncode == 0)


class Keepalived(Balancer):
    """Nodes with keepalived and HAProxy. The first one holds all addresses while it can."""

    def __init__(self, lab: Lab, is_tuned: bool = False, n_nodes: int = len(NODES)) -> None:
        super().__init__(lab)
        self.nodes = [lab.add_host(f"n{node + 1}", node + 11) for node in range(n_nodes)]
        self.parents: dict[Host, Process] = {}
        (lab.folder / "haproxy.cfg").write_text(self.haproxy_configuration())
        for node, priority in zip(self.nodes, (200, 150, 100)):
            self.prepare(node)
            node.sysctl("net.ipv4.ip_nonlocal_bind", 1)
            self.start_haproxy(node)
            (lab.folder / f"{node}.conf").write_text(self.vrrp_configuration(priority, is_tuned))
            self.start_keepalived(node)
        self.settle()

    def start_haproxy(self, node: Host) -> Process:
        return node.spawn("haproxy", "haproxy", "-db", "-f", self.lab.folder / "haproxy.cfg")

    def start_keepalived(self, node: Host) -> None:
        base = self.lab.folder / node.name
        keepalived = self.parents[node] = node.spawn(
            "keepalived", "keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog",
            f"--use-file={base}.conf", f"--pid={base}.pid", f"--vrrp_pid={base}-vrrp.pid")
        self.lab.cleanup.callback(keepalived.wait)  # It waits for its child.
        self.lab.cleanup.callback(keepalived.terminate)

    def haproxy_configuration(self) -> str:
        lines = ["global", "maxconn 4096", "defaults", "mode tcp", "balance roundrobin",
                 "timeout connect 5s", "timeout client 50s", "timeout server 50s"]
        for number in range(1, FEW + 1):
            lines += [f"listen lb{number}", f"bind {listen_address(number)}:{PORT}"]
            lines += [f"server b{i} {address}:{TARGET_PORT}"
                      for i, address in enumerate(backends(number))]
        return "\n".join(lines) + "\n"

    @staticmethod
    def vrrp_configuration(priority: int, is_tuned: bool) -> str:
        return "\n".join([
            *(["global_defs {", "max_auto_priority 99", "}"] if is_tuned else []),
            "vrrp_instance lan {", "interface eth0", "virtual_router_id 1", f"priority {priority}",
            *(["version 3", "advert_int 0.1"] if is_tuned else []),
            "virtual_ipaddress {", *map(listen_address, range(1, FEW + 1)), "}", "}\n"])

    def settle(self) -> None:
        wait_for("the first node to hold the addresses", lambda: self.holder(1) is self.nodes[0])

    def daemons(self, node: Host) -> list[int]:
        return [self.parents[node].pid, int((self.lab.folder / f"{node}-vrrp.pid").read_text())]


class Lbtraffic(Balancer):
    """Nodes with lbstated. The caller starts their lbtrafficd."""

    def __init__(self, lab: Lab, n_nodes: int) -> None:
        super().__init__(lab)
        self.nodes: list[Node] = lab.add_cluster(n_nodes, traffic=False)
        self.size = 0
        for node in self.nodes:
            self.prepare(node)
            if not self.keeps_time_wait:  # The table of flows would be full within seconds.
                node.sysctl("net.netfilter.nf_conntrack_tcp_timeout_time_wait", 1)
        wait_for("the network", lambda: not self.nodes[0].request(
            "POST", "/1.0/networks",
            {"name": "lan", "type": "lan", "config": {"ipv4.routes": str(LISTEN)}}))

    def record(self, number: int, group: int = 0, is_checked: bool = False) -> dict[str, Any]:
        targets = [{"name": f"b{i}", "target_address": address, "target_port": str(TARGET_PORT)}
                   for i, address in enumerate(backends(number, group))]
        return {"listen_address": listen_address(number),
                "config": {"healthcheck": "true"} if is_checked else {},
                "backends": targets,
                "ports": [{"protocol": "tcp", "listen_port": str(PORT),
                           "target_backend": [target["name"] for target in targets]}]}

    def transact(self, operations: list[dict[str, Any]]) -> None:
        for first in range(0, len(operations), OPERATIONS_MAX):
            body = {"operations": [{"kind": "load-balancer", "network": "lan", **operation}
                                   for operation in operations[first:first + OPERATIONS_MAX]]}
            self.nodes[0].lbctl("query", "--raw", "-X", "POST", "--data-file", "-",
                                "/2.0/transactions", stdin=json.dumps(body))

    def fill_up(self, size: int, is_checked: bool = False) -> None:
        self.transact([{"op": "create", "record": self.record(number, is_checked=is_checked)}
                       for number in range(self.size + 1, size + 1)])
        self.size = size

    def daemons(self, node: Host) -> list[int]:
        return [daemon.process.pid for daemon in self.lab.daemons
                if daemon.host is node and daemon.process]

    def leader(self) -> Node:
        def find() -> Node | None:
            members = self.nodes[0].members()
            return next((node for node in self.nodes if members[node.name]["leads"]), None)
        return wait_for("a leader", find)

    def spread(self, is_checked: bool = False) -> dict[Host | None, int]:
        """Creates FEW load balancers until every node holds one. Returns one for each node.

        A node that has returned takes no address back, so they are deleted first.
        """
        def attempt() -> dict[Host | None, int] | None:
            self.transact([{"op": "delete", "name": listen_address(number)}
                           for number in range(1, self.size + 1)])
            self.size = 0
            time.sleep(0.5)  # Until the former holders are silent.
            self.forget_neighbours()
            self.fill_up(FEW, is_checked)
            held = {self.holder(number): number for number in range(1, FEW + 1)}
            return held if set(held) == set(self.nodes) else None

        def is_healthy() -> bool:
            health = self.nodes[0].request("GET", "/internal/cluster/status")["health"]
            return bool(health["voters_online"] == len(self.nodes))

        wait_for("all voters", is_healthy)
        return wait_for("addresses on all nodes", attempt)


def count_held(node: Node) -> int:
    """The addresses for which lbtrafficd answers, according to its log."""
    counts = re.findall(r'"Holding addresses","addresses":(\d+),', node.traffic.log.read_text())
    return int(counts[-1]) if counts else 0


def start_cluster(lab: Lab, n_nodes: int = len(NODES), failover_ms: int | None = None,
                  is_checked: bool = False) -> Lbtraffic:
    """Nodes that serve FEW load balancers."""
    cluster = Lbtraffic(lab, n_nodes)
    if failover_ms:
        wait_for("the key", lambda: [cluster.nodes[0].lbctl(
            "network", "set", "lan", f"traffic.failover_ms={failover_ms}")])
    for node in cluster.nodes:
        node.traffic.start()
    cluster.spread(is_checked)
    return cluster
