"""BGP in a lab: a router that runs BIRD, and the examples of contrib/bgp on the nodes.

    router = Router(lab, nodes, outside)
    client.route(router.host.on(outside))
    speakers = [Bird(nodes[0]), Frr(nodes[1])]
    router.await_next_hops("203.0.113.1", *nodes)

The router and the nodes share the lab's LAN, which must have its default subnets.
"""
import json
import pathlib
import re
import shlex
from collections.abc import Sequence

from lab import Failure, Host, Lab, Link, Process, wait_for

EXAMPLES = pathlib.Path(__file__).resolve().parents[1] / "bgp"
EXAMPLE_BFD_MS = 50
PATIENT_BFD_MS = 1000  # On a busy machine, the examples' interval ends sessions without a reason.

ROUTER_CONFIG = """
log stderr all;
router id {id};
protocol device {{}}
protocol kernel {{ merge paths on; ipv4 {{ export all; }}; }}
protocol kernel {{ merge paths on; ipv6 {{ export all; }}; }}
protocol bfd {{ interface "eth0" {{ interval {bfd_ms} ms; multiplier 3; }}; }}
template bgp node {{
    local as 65000; bfd on; error wait time 1, 2; connect delay time 1; connect retry time 2;
}}
"""

ROUTER_SESSION = """
protocol bgp {name}_{family} from node {{
    neighbor {address} as 65001; {family} {{ import all; export none; }};
}}
"""

# FRR has fixed paths and changes its ids, so it gets namespaces for mounts and processes.
FRR_SCRIPT = """
exec 3<{config}
for folder in /run /var/tmp /var/lib /etc/frr; do mount -t tmpfs tmpfs $folder; done
mkdir /run/frr /var/lib/frr
printf 'root:x:0:\\nfrrvty:x:0:\\n' >/run/group
mount --bind /run/group /etc/group
touch /etc/frr/vtysh.conf
cat <&3 >/etc/frr/frr.conf
for daemon in mgmtd zebra bfdd bgpd; do
    [ -x /usr/lib/frr/$daemon ] || continue
    /usr/lib/frr/$daemon -u root -g root -P 0 --log stdout --log-level warn --limit-fds 1024 &
    until [ -S /run/frr/$daemon.vty ]; do sleep 0.05; done
done
vtysh -b
wait
"""


class Speaker:
    """A routing daemon on HOST. It runs from the start."""

    def __init__(self, host: Host, label: str, config: str) -> None:
        self.host = host
        self.label = label
        self.config = host.lab.folder / f"{host.name}-{label}.conf"
        self.config.write_text(config)
        self.process: Process | None = None
        self.start()

    def command(self) -> list[str]:
        raise NotImplementedError

    def start(self) -> None:
        assert not self.process
        self.process = self.host.spawn(self.label, *self.command())

    def kill(self) -> None:
        assert self.process and self.process.poll() is None, f"{self.label} has ended"
        self.process.kill()
        self.process.wait()
        self.process = None


def read_example(name: str, bfd_ms: int) -> str:
    text, n = re.subn(rf"interval {EXAMPLE_BFD_MS}\b", f"interval {bfd_ms}",
                      (EXAMPLES / name).read_text())
    assert n > 0
    return text


class Bird(Speaker):
    """Without CONFIG, it has the example for a node."""

    def __init__(self, host: Host, bfd_ms: int = PATIENT_BFD_MS, config: str = "") -> None:
        self.socket = host.lab.folder / f"{host.name}-bird.socket"
        super().__init__(host, "bird",
                         config or "log stderr all;\n" + read_example("bird.conf", bfd_ms))

    def command(self) -> list[str]:
        return ["bird", "-f", "-c", str(self.config), "-s", str(self.socket)]

    def ask(self, *words: str) -> str:
        return self.host.run("birdc", "-s", self.socket, *words)


class Frr(Speaker):
    """Without CONFIG, it has the example for a node."""

    def __init__(self, host: Host, bfd_ms: int = PATIENT_BFD_MS, config: str = "") -> None:
        super().__init__(host, "frr", config or read_example("frr.conf", bfd_ms))

    def command(self) -> list[str]:
        return ["unshare", "--mount", "--pid", "--kill-child", "sh", "-ec",
                FRR_SCRIPT.format(config=shlex.quote(str(self.config)))]

    def ask(self, *words: str) -> str:
        assert self.process
        return self.host.run("nsenter", f"--mount=/proc/{self.process.pid}/ns/mnt", "vtysh", "-c",
                             " ".join(words))


class Router:
    """The neighbour that the examples name, and the default gateway of NODES.

    HOST is on the LAN and on LINKS. It spreads connections over equal routes by their ports.
    """

    def __init__(self, lab: Lab, nodes: Sequence[Host], *links: Link,
                 bfd_ms: int = PATIENT_BFD_MS) -> None:
        self.nodes = nodes
        self.host = lab.add_router("router", 254, lab.lan, *links)
        for family in ("ipv4", "ipv6"):
            self.host.sysctl(f"net.{family}.fib_multipath_hash_policy", 1)
        for name in ("all", "eth0"):
            self.host.sysctl(f"net.ipv4.conf.{name}.send_redirects", 0)
            self.host.sysctl(f"net.ipv4.conf.{name}.rp_filter", 0)
        for node in nodes:
            node.route(self.host.on(lab.lan))
        sessions = [ROUTER_SESSION.format(name=node.name, family=family,
                                          address=getattr(node, family))
                    for node in nodes for family in ("ipv4", "ipv6")]
        self.bird = Bird(self.host, config=ROUTER_CONFIG.format(id=self.host.ipv4, bfd_ms=bfd_ms) +
                         "".join(sessions))

    def next_hops(self, address: str) -> set[Host]:
        """Returns the nodes to which the router's kernel sends the packets of ADDRESS."""
        routes = json.loads(self.host.run("ip", "-j", "-6" if ":" in address else "-4", "route",
                                          "show", "exact", address))
        gateways = {hop.get("gateway") for route in routes
                    for hop in route.get("nexthops", [route])}
        return {node for node in self.nodes if gateways & {node.ipv4, node.ipv6}}

    def announcers(self, address: str) -> dict[Host, int]:
        """Returns the MED of each node that announces ADDRESS."""
        prefix = f"{address}/{128 if ':' in address else 32}"
        text = self.host.attempt("birdc", "-s", self.bird.socket, "show", "route", "all", prefix)
        meds = dict(re.findall(r"\[(\w+)_ipv[46] .*?BGP.med: (\d+)", text.stdout, re.DOTALL))
        return {node: int(meds[node.name]) for node in self.nodes if node.name in meds}

    def await_next_hops(self, address: str, *nodes: Host) -> None:
        def attempt() -> bool:
            found = self.next_hops(address)
            if found != set(nodes):
                raise Failure(str(found))
            return True
        wait_for(f"the route to {address} over {nodes}", attempt)

    def await_bfd(self, *nodes: Host) -> None:
        """Waits until BFD watches both sessions of each of NODES. Only then is a loss noticed."""
        def attempt() -> bool:
            text = self.bird.ask("show", "bfd", "sessions")
            up = set(re.findall(r"^(\S+) +\S+ +Up ", text, re.MULTILINE))
            if not all({node.ipv4, node.ipv6} <= up for node in nodes):
                raise Failure(text)
            return True
        wait_for(f"BFD with {nodes}", attempt)
