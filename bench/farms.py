"""LANs whose backends are hosts of their own on the nodes' link, as direct return needs them.

Each host answers as the backend of the same position in balancers.py would. So the same clients can
verify the answers.
"""
import pathlib
from typing import Any

from balancers import LISTEN, PORT, Balancer, Lbtraffic, backends, listen_address
from lab import Host, Lab, wait_for

STREAM_PORT = 81  # Of bench/stream.
GROUP = 3  # Backends of a load balancer.


class Farm(Balancer):
    """A client and two groups of servers."""

    def add_servers(self) -> list[Host]:
        self.pids: list[int] = []  # Of the servers and proxies.
        servers = [self.lab.add_host(f"b{i}", 101 + i) for i in range(2 * GROUP)]
        for server, name in zip(servers, backends(0) + backends(0, 1)):
            server.sysctl("net.ipv4.conf.eth0.arp_ignore", 1)
            server.sysctl("net.ipv4.conf.eth0.arp_announce", 2)
            self.pids += [
                server.spawn("backend", self.lab.build / "bench" / "backend", PORT, name).pid,
                server.spawn("stream", self.lab.build / "bench" / "stream", "serve",
                             STREAM_PORT).pid]
        for server in servers:
            wait_for("a server", lambda: server.run("ss", "-Hltn").count("\n") == 2)
        return servers

    def prepare(self, host: Host) -> None:
        host.sysctl("net.ipv4.tcp_max_tw_buckets", 0)
        for device in ("all", "eth0"):
            host.sysctl(f"net.ipv4.conf.{device}.send_redirects", 0)
            host.sysctl(f"net.ipv4.conf.{device}.rp_filter", 0)

    @staticmethod
    def count_received(host: Host) -> int:
        """The packets that eth0 has received."""
        with host.entered():
            lines = pathlib.Path("/proc/thread-self/net/dev").read_text()
        return int(lines.split("eth0:")[1].split()[1])

    def route_backends(self) -> None:
        """Gives each server its addresses, for nodes that replace the destination."""
        for server, name in zip(self.servers, backends(0)):
            server.ip(f"route add local {name}/16 dev lo")
            for node in self.nodes:
                node.ip(f"route add {name}/16 via {server.ipv4}")

    def accept_listen_addresses(self) -> None:
        for server in self.servers:
            server.ip(f"route add local {LISTEN} dev lo")


class Cluster(Farm, Lbtraffic):
    """Nodes with lbstated. serve() starts their lbtrafficd."""

    ports = [PORT, STREAM_PORT]

    def record_with(self, number: int, mode: str, targets: list[str]) -> dict[str, Any]:
        return {"listen_address": listen_address(number), "config": {"traffic.mode": mode},
                "backends": [{"name": target, "target_address": target} for target in targets],
                "ports": [{"protocol": "tcp", "listen_port": str(port), "target_backend": targets}
                          for port in self.ports]}

    def serve(self, size: int) -> None:
        for node in self.nodes:
            node.traffic.start()
        self.lab.await_serving()
        self.fill_up(size)


class Nat(Cluster):
    def __init__(self, lab: Lab, n_nodes: int) -> None:
        super().__init__(lab, n_nodes)
        self.route_backends()

    def record(self, number: int, group: int = 0, is_checked: bool = False) -> dict[str, Any]:
        return self.record_with(number, "nat", backends(number, group))


class Direct(Cluster):
    """Its load balancers have health checks, which is the default of this mode."""

    def __init__(self, lab: Lab, n_nodes: int) -> None:
        super().__init__(lab, n_nodes)
        self.accept_listen_addresses()

    def record(self, number: int, group: int = 0, is_checked: bool = False) -> dict[str, Any]:
        return self.record_with(number, "direct",
                                [server.ipv4 for server in self.servers[GROUP * group:][:GROUP]])


class Routed(Farm):
    """A node without rules routes both directions, between the client and GROUP servers."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.accept_listen_addresses()
        node = lab.add_router("n1", 11)
        self.nodes = [node]
        self.prepare(node)
        self.client.ip(f"route add {LISTEN} via {node.ipv4}")
        for i, server in enumerate(self.servers[:GROUP]):
            node.ip(f"route add {listen_address(i + 1)} via {server.ipv4}")
            server.ip(f"route add {self.client.ipv4} via {node.ipv4}")


class Bare(Farm):
    """The same without a node."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.accept_listen_addresses()
        for i, server in enumerate(self.servers[:GROUP]):
            self.client.ip(f"route add {listen_address(i + 1)} via {server.ipv4}")


class Proxy(Farm):
    """One HAProxy has the first GROUP addresses."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        node = lab.add_host("n1", 11)
        self.nodes = [node]
        self.prepare(node)
        self.route_backends()
        lines = ["global", "maxconn 4096", "defaults", "mode tcp", "balance roundrobin",
                 "timeout connect 5s", "timeout client 50s", "timeout server 50s"]
        for number in range(1, GROUP + 1):
            address = listen_address(number)
            node.ip(f"address add {address} dev eth0")
            lines += [f"listen {address}", f"bind {address}:{PORT}-{STREAM_PORT}",
                      *(f"server {target} {target}" for target in backends(number))]
        configuration = lab.folder / "haproxy.cfg"
        configuration.write_text("\n".join(lines) + "\n")
        self.pids.append(node.spawn("haproxy", "haproxy", "-db", "-f", configuration).pid)
