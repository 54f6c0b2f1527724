"""A network in namespaces: links, hosts, and nodes that run lbstated and lbtrafficd.

    with running_lab(build) as lab:
        nodes = lab.add_cluster(3)
        client = lab.add_host("client", 100)
        nodes[0].lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.80/28")
        client.run("ping", "-c", "1", "192.0.2.11")

The calling process leaves the machine's network for good. The namespaces have no names, and every
process ends with the thread that started it, so even `kill -9` leaves only a folder in /tmp.
"""
import contextlib
import ctypes
import functools
import ipaddress
import json
import os
import pathlib
import resource
import shlex
import signal
import socket
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from typing import IO, Any

import processes
from cluster import Cluster
from member import Member, Release, without_envelope
from processes import Argument, Process
from waiting import LIMIT_S, Failure, wait_for

__all__ = ["LIMIT_S", "SKIPPED", "TWO_CAPABILITIES", "Argument", "Daemon", "Failure", "Host",
           "Interface", "Lab", "Link", "Namespace", "Node", "Process", "has_bridge_netfilter",
           "leave_network", "running_lab", "wait_for"]

SKIPPED = 77
CLUSTER_PORT = 8443
CLONE_NEWUSER = 0x10000000
CLONE_NEWNET = 0x40000000
TWO_CAPABILITIES = ("setpriv", "--inh-caps=-all", "--bounding-set=-all,+net_admin,+net_raw")
OWN_FORWARDING = "--forwarding=own"
START_PAUSE_S = 0.01  # It is short, because bench/ measures the time from a start.

libc = ctypes.CDLL(None, use_errno=True)


def check_call(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


@functools.cache
def leave_network() -> None:
    """Moves this process to an empty network namespace. It must have no other thread yet."""
    user, group = os.geteuid(), os.getegid()
    if libc.unshare(CLONE_NEWNET) != 0:
        check_call(libc.unshare(CLONE_NEWUSER | CLONE_NEWNET))
        pathlib.Path("/proc/self/setgroups").write_text("deny")
        pathlib.Path("/proc/self/uid_map").write_text(f"0 {user} 1")
        pathlib.Path("/proc/self/gid_map").write_text(f"0 {group} 1")
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.environ["no_proxy"] = "*"
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))


def has_bridge_netfilter() -> bool:
    """Whether the module br_netfilter is loaded. The lab doesn't load it."""
    return os.path.exists("/proc/sys/net/bridge/bridge-nf-call-iptables")


@functools.cache
def has_force_forwarding() -> bool:
    """True from Linux 6.17 on, where single interfaces can forward IPv6."""
    return os.path.exists("/proc/sys/net/ipv6/conf/all/force_forwarding")


def read_usage(program: pathlib.Path) -> str:
    """Returns "" for a build without PROGRAM."""
    return subprocess.check_output([program, "--help"], text=True) if program.exists() else ""


def open_namespace() -> int:
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextlib.contextmanager
def returning() -> Iterator[None]:
    """Puts the thread back into its network namespace afterwards."""
    home = open_namespace()
    try:
        yield
    finally:
        check_call(libc.setns(home, CLONE_NEWNET))
        os.close(home)


class Namespace:
    def __init__(self, lab: "Lab", name: str) -> None:
        self.lab = lab
        self.name = name
        with returning():
            check_call(libc.unshare(CLONE_NEWNET))
            self.descriptor = open_namespace()
        lab.cleanup.callback(os.close, self.descriptor)
        self.path = f"/proc/{os.getpid()}/fd/{self.descriptor}"  # For nsenter --net and ip.

    def __repr__(self) -> str:
        return self.name

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Sockets, threads and processes that this thread makes meanwhile belong here."""
        with returning():
            check_call(libc.setns(self.descriptor, CLONE_NEWNET))
            yield

    def make_socket(self, address: str, kind: int = socket.SOCK_STREAM) -> socket.socket:
        """Returns a socket for the family of ADDRESS."""
        with self.entered():
            return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)

    def sysctl(self, name: str, value: int | str) -> None:
        assert name.startswith("net."), "other settings belong to the machine"
        with self.entered():
            pathlib.Path("/proc/sys", *name.split(".")).write_text(str(value))

    def set_bridge_netfilter(self, is_on: bool) -> None:
        """Says whether frames that pass a bridge of this namespace meet the rules for IP."""
        if is_on or has_bridge_netfilter():
            for table in ("iptables", "ip6tables", "arptables"):
                self.sysctl(f"net.bridge.bridge-nf-call-{table}", int(is_on))

    def attempt(self, *command: Argument, stdin: str = "",
                env: Mapping[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a command to its end. ENV is added to the environment."""
        with self.entered():
            return subprocess.run([str(word) for word in command], input=stdin, text=True,
                                  capture_output=True, timeout=LIMIT_S,
                                  env={**os.environ, **(env or {})})

    def run(self, *command: Argument, stdin: str = "", env: Mapping[str, str] | None = None) -> str:
        """Returns the output of a command. Raises Failure unless its exit code is 0."""
        result = self.attempt(*command, stdin=stdin, env=env)
        if result.returncode != 0:
            raise Failure(f"{self.name}: {shlex.join(result.args)}: exit code {result.returncode}: "
                          f"{result.stdout}{result.stderr}")
        return result.stdout

    def ip(self, *commands: str) -> None:
        self.run("ip", "-batch", "-", stdin="\n".join(commands) + "\n")

    def log(self, label: str) -> pathlib.Path:
        return self.lab.folder / f"{self.name}-{label}.log"

    def spawn(self, label: str, *command: Argument) -> Process:
        """Starts a process that the lab ends at the latest. Its output goes to log(LABEL)."""
        with self.entered(), self.log(label).open("a") as log:
            process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *map(str, command)],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.lab.cleanup.callback(process.wait)
        self.lab.cleanup.callback(process.kill)
        return process


class Link:
    """An Ethernet link with a subnet of each family: a bridge in the namespace of the switch."""

    def __init__(self, lab: "Lab", name: str, ipv4: str, ipv6: str) -> None:
        self.name = name
        self.index = len(lab.links)
        self.ipv4 = ipaddress.IPv4Network(ipv4)
        self.ipv6 = ipaddress.IPv6Network(ipv6)
        lab.switch.ip(f"link add name {name} up type bridge")
        lab.links.append(self)

    def __repr__(self) -> str:
        return self.name


class Interface:
    """A host's cable to a link. DEVICE has the host's addresses there: NAME, or its bridge."""

    def __init__(self, host: "Host", link: Link) -> None:
        self.host = host
        self.link = link
        self.name = self.device = f"eth{len(host.interfaces)}"
        self.ipv4 = str(link.ipv4[host.number])
        self.ipv6 = str(link.ipv6[host.number])
        self.mac = f"02:00:00:{link.index:02x}:{host.number >> 8:02x}:{host.number & 255:02x}"
        self.port = f"port{link.index}-{host.number}"  # Of the switch.
        host.lab.switch.ip(f"link add {self.port} type veth peer name {self.name} "
                           f"netns {host.path}")
        host.ip(f"link set {self.name} address {self.mac} up", *self.address_commands("add"))
        self.plug_in()

    def __repr__(self) -> str:
        return f"{self.host} on {self.link}"

    def address_commands(self, verb: str) -> list[str]:
        return [f"address {verb} {self.ipv4}/{self.link.ipv4.prefixlen} dev {self.device}",
                f"address {verb} {self.ipv6}/{self.link.ipv6.prefixlen} dev {self.device}"]

    def put_on_bridge(self, netfilter: bool = False) -> None:
        """Moves the addresses to a bridge, as on a host of containers. Routes over NAME get lost.

        A guest keeps the bridge's carrier up when the cable is pulled. NETFILTER concerns all
        bridges of the host, and needs has_bridge_netfilter().
        """
        assert self.device == self.name
        removals = self.address_commands("delete")
        self.device = bridge = self.name.replace("eth", "br")
        self.host.set_bridge_netfilter(netfilter)
        self.host.ip(*removals, f"link add {bridge} address {self.mac} up type bridge",
                     f"link add {bridge}-guest up type veth peer name {bridge}-peer",
                     f"link set {bridge}-peer arp off up",  # It would answer for the host.
                     f"link set {bridge}-guest master {bridge}",
                     f"link set {self.name} master {bridge}", *self.address_commands("add"))

    def pull_cable(self) -> None:
        self.host.lab.switch.ip(f"link set {self.port} down")

    def cut_off(self) -> None:
        """The switch's port loses all frames. Unlike pull_cable(), it keeps the carrier up."""
        self.host.lab.switch.ip(f"link set {self.port} nomaster")

    def plug_in(self) -> None:
        self.host.lab.switch.ip(f"link set {self.port} master {self.link.name} up")


class Host(Namespace):
    """A machine with eth0, eth1 and so on for its LINKS, or with eth0 on the lab's LAN.

    Its addresses are the NUMBERth of each subnet. IPV4, IPV6, MAC and PORT are those of eth0.
    """

    def __init__(self, lab: "Lab", name: str, number: int, *links: Link) -> None:
        super().__init__(lab, name)
        self.number = number
        self.interfaces: dict[Link, Interface] = {}
        self.sysctl("net.ipv6.conf.default.accept_dad", 0)
        self.sysctl("net.ipv6.conf.default.keep_addr_on_down", 1)
        self.ip("link set lo up")
        first, *_ = [self.attach(link) for link in links or [lab.lan]]
        self.ipv4, self.ipv6, self.mac, self.port = first.ipv4, first.ipv6, first.mac, first.port

    def attach(self, link: Link) -> Interface:
        assert link not in self.interfaces
        self.interfaces[link] = Interface(self, link)
        return self.interfaces[link]

    def on(self, link: Link) -> Interface:
        return self.interfaces[link]

    def set_forwarding(self, is_on: bool) -> None:
        self.sysctl("net.ipv4.ip_forward", int(is_on))
        self.sysctl("net.ipv6.conf.all.forwarding", int(is_on))

    def route(self, gateway: Interface, to: Link | None = None) -> None:
        """Sets the routes of both families to the subnets of TO, or the default routes."""
        device = self.on(gateway.link).device
        self.ip(f"route replace {to.ipv4 if to else '0.0.0.0/0'} via {gateway.ipv4} dev {device}",
                f"route replace {to.ipv6 if to else '::/0'} via {gateway.ipv6} dev {device}")

    def pull_cable(self) -> None:
        """Like cut_off() and plug_in(), it concerns all interfaces."""
        for interface in self.interfaces.values():
            interface.pull_cable()

    def cut_off(self) -> None:
        for interface in self.interfaces.values():
            interface.cut_off()

    def plug_in(self) -> None:
        for interface in self.interfaces.values():
            interface.plug_in()


class Daemon(processes.Daemon):
    """A daemon on HOST. It must stop cleanly when the lab ends."""

    def __init__(self, host: Host, label: str, *command: Argument) -> None:
        super().__init__(host.log(label), *command)
        self.host = host
        self.label = label
        host.lab.daemons.append(self)

    def spawn(self, *command: Argument) -> Process:
        return self.host.spawn(self.label, *command)


class TrafficDaemon(Daemon):
    def start(self, *options: Argument) -> None:
        """Returns when lbtrafficd is ready, as `systemctl start` does, or when it has ended.

        A signal would kill it before that. It needs no lbstated to get ready.
        """
        def is_ready() -> bool:
            assert self.process
            with self.log.open("rb") as log:
                log.seek(n_logged)
                return b"Serving" in log.read() or self.process.poll() is not None

        n_logged = self.log.stat().st_size if self.log.exists() else 0
        super().start(*options)
        wait_for(f"the start of {self.log.stem}", is_ready, START_PAUSE_S)


class Node(Host):
    """A host with lbstate. STORE is its lbstated, and TRAFFIC its lbtrafficd.

    As with the packages, the host doesn't route, and lbtrafficd forwards only its own connections.
    On a kernel without force_forwarding, the host routes IPv6.

    MEMBER is STORE as cluster.py knows it. Its lbctl() and get() repeat what fails. The methods of
    a node try once, because the caller may have cut the node off.
    """

    def __init__(self, lab: "Lab", name: str, number: int, *links: Link) -> None:
        super().__init__(lab, name, number, *links)
        self.reset_forwarding()
        self.store = Daemon(self, "lbstated")
        self.member = Member(name, lab.folder, f"{self.ipv4}:{CLUSTER_PORT}", self.store)
        self.member.install(Release.in_folder(lab.build))
        self.socket = pathlib.Path(self.member.socket)
        self.traffic = TrafficDaemon(self, "lbtrafficd", *TWO_CAPABILITIES,
                                     lab.build / "lbtrafficd", "--socket", self.socket)
        self.install_traffic(lab.build)

    def reset_forwarding(self) -> None:
        self.sysctl("net.ipv4.ip_forward", 0)
        self.sysctl("net.ipv6.conf.all.forwarding", int(not has_force_forwarding()))

    def install_traffic(self, folder: pathlib.Path) -> None:
        """The next start uses the lbtrafficd in FOLDER.

        The host routes IPv6 for a release before 0.6.0, and also IPv4 for one before 0.5.0. An
        upgrade keeps these settings.
        """
        program = folder / "lbtrafficd"
        command = [program if str(word).endswith("/lbtrafficd") else word
                   for word in self.traffic.command if word != OWN_FORWARDING]
        usage = read_usage(program)
        if "--forwarding" in usage:
            command.append(OWN_FORWARDING)
        else:
            self.sysctl("net.ipv4.ip_forward", 1)
        if "own-ipv6" not in usage:
            self.sysctl("net.ipv6.conf.all.forwarding", 1)
        self.traffic.command = command

    def shut_down(self) -> None:
        """As systemd does with the units of the packages."""
        self.traffic.send(signal.SIGUSR1)
        self.traffic.reap()
        self.store.stop()
        self.pull_cable()

    def cut_power(self) -> None:
        self.pull_cable()
        self.traffic.stop(signal.SIGKILL)
        self.store.stop(signal.SIGKILL)

    def clear_kernel(self) -> None:
        """Takes what a reboot takes: rules, barriers, neighbours and flows."""
        self.run("nft", "flush", "ruleset")
        self.ip("neighbour flush all", "xfrm policy flush")
        netlink_netfilter, delete_flows, request_with_ack = 12, 0x102, 5
        with self.entered(), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW,
                                           netlink_netfilter) as netlink:
            netlink.send(struct.pack("=IHH12x", 20, delete_flows, request_with_ack))
            error, = struct.unpack_from("=i", netlink.recv(100), 16)
        assert error == 0, f"{self.name} can't delete its flows: {error}"

    def boot(self) -> None:
        """Follows shut_down() or cut_power(). It doesn't wait for lbtrafficd's first lease."""
        self.clear_kernel()
        self.plug_in()
        self.store.start()
        self.traffic.start()
        self.await_ready()

    def await_ready(self) -> None:
        self.store.send(signal.SIGCONT)  # A frozen daemon would never answer.
        self.member.await_ready()

    def lbctl(self, *arguments: Argument, stdin: str = "") -> str:
        return self.run(self.lab.build / "lbctl", "--socket", self.socket, *arguments, stdin=stdin)

    @contextlib.contextmanager
    def send(self, method: str, target: str, body: object = None,
             headers: Mapping[str, str] | None = None) -> Iterator[IO[bytes]]:
        """Yields the body of lbstated's response. Raises Failure for an error."""
        with self.member.send(method, target, body, headers) as response:
            if response.status >= 300:
                raise Failure(f"{self.name}: {method} {target}: {response.status} "
                              f"{response.read(1000)!r}")
            yield response

    def request(self, method: str, target: str, body: object = None,
                headers: Mapping[str, str] | None = None) -> Any:
        """Returns the decoded response, without the envelope that all but /2.0 have."""
        with self.send(method, target, body, headers) as response:
            return without_envelope(target, json.loads(response.read() or "null"))

    def records(self, kind: str) -> dict[str, Any]:
        """Returns the records of a kind of the watch, such as `holder`, by their names."""
        records: dict[str, Any] = {}
        with self.send("GET", f"/2.0/watch?since=0&kind={kind}") as response:
            for line in map(json.loads, response):
                if line["type"] == "progress":
                    return records
                if line["type"] == "delete":
                    del records[line["name"]]
                elif line["type"] == "reset":
                    records.clear()
                else:
                    records[line["name"]] = line["record"]
        raise Failure(f"{self.name} has ended the watch")

    def members(self) -> dict[str, Any]:
        """Returns the status of each member by its name: `leads`, `raft_role` and more."""
        members = self.request("GET", "/internal/cluster/status")["members"]
        return {member["server_name"]: member for member in members}


class Lab:
    def __init__(self, build: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack,
                 ipv4: str, ipv6: str) -> None:
        self.build = build
        self.folder = folder
        self.cleanup = cleanup
        self.links: list[Link] = []
        self.nodes: list[Node] = []
        self.cluster = Cluster()
        self.daemons: list[Daemon] = []
        self.switch = Namespace(self, "switch")
        self.switch.sysctl("net.ipv6.conf.default.disable_ipv6", 1)
        self.switch.set_bridge_netfilter(False)
        self.lan = Link(self, "switch", ipv4, ipv6)
        self.ipv4, self.ipv6 = self.lan.ipv4, self.lan.ipv6

    def add_link(self, name: str) -> Link:
        """The first further link has 10.0.1.0/24 and 2001:db8:1::/64, and so on."""
        index = len(self.links)
        return Link(self, name, f"10.0.{index}.0/24", f"2001:db8:{index}::/64")

    def add_host(self, name: str, number: int, *links: Link) -> Host:
        return Host(self, name, number, *links)

    def add_router(self, name: str, number: int, *links: Link) -> Host:
        router = Host(self, name, number, *links)
        router.set_forwarding(True)
        return router

    def add_node(self, links: Sequence[Link] = (), cluster_link: Link | None = None) -> Node:
        """Starts lbstated as a single server, or as a member beside the other nodes.

        The nodes are n1, n2 and so on, with the numbers from 11. The members talk over
        CLUSTER_LINK, which is one of LINKS, or else over eth0.
        """
        node = Node(self, f"n{len(self.nodes) + 1}", len(self.nodes) + 11, *links)
        if cluster_link:
            node.member.address = f"{node.on(cluster_link).ipv4}:{CLUSTER_PORT}"
        node.store.start(*self.cluster.invite(node.member))
        self.nodes.append(node)
        node.await_ready()
        return node

    def add_cluster(self, n: int, traffic: bool = True, links: Sequence[Link] = (),
                    cluster_link: Link | None = None) -> list[Node]:
        """Adds N nodes. With TRAFFIC, it starts their lbtrafficd."""
        nodes = [self.add_node(links, cluster_link) for _ in range(n)]
        if n >= 3:
            self.cluster.await_voters(3)
        if traffic:
            for node in nodes:
                node.traffic.start()
        return nodes

    def await_serving(self) -> None:
        """Waits until the leader knows that each node's lbtrafficd can take addresses."""
        def is_serving(lease: Any) -> bool:
            return bool(lease and lease["fresh"] and lease["phase"] == "serving" and
                        lease["routes"] and not lease["failure"])

        def attempt() -> bool:
            members = self.nodes[0].request("GET", "/internal/traffic/status")["members"]
            if not all(is_serving(member.get("lease")) for member in members):
                raise Failure(str(members))
            return True
        wait_for("all nodes to serve", attempt)

    def holder(self, address: str, asked: Node) -> Node:
        """Waits until ASKED knows a holder of ADDRESS."""
        record: Any = wait_for(f"a holder of {address}",
                               lambda: asked.records("holder").get(address))
        if len(self.nodes) == 1:
            return asked
        return next(node for node in self.nodes if node.name == record["member"])

    def count_voters(self) -> int:
        return self.cluster.count_voters()

    def print_logs(self) -> None:
        for log in sorted(self.folder.glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            print(f"-- {log.stem}", *lines[-40:], sep="\n", file=sys.stderr)


@contextlib.contextmanager
def running_lab(build: str | pathlib.Path = ".", ipv4: str = "192.0.2.0/24",
                ipv6: str = "2001:db8::/64") -> Iterator[Lab]:
    """Yields a lab that uses the programs in the folder BUILD. Prints the logs after a failure.

    Exits with 77 if this user can't make namespaces. At the end, each daemon must stop cleanly.
    """
    try:
        leave_network()
    except OSError as error:
        print(f"skipped, because network namespaces can't be made: {error.strerror}")
        sys.exit(SKIPPED)
    for how in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(how, lambda number, _: sys.exit(128 + number))
    with contextlib.ExitStack() as cleanup:
        folder = cleanup.enter_context(tempfile.TemporaryDirectory("", "lbstate-lab-", "/tmp"))
        lab = Lab(pathlib.Path(build).resolve(), pathlib.Path(folder), cleanup, ipv4, ipv6)
        try:
            yield lab
            lab.cluster.stop(beside=lab.daemons)
        except BaseException:
            lab.print_logs()
            raise
