"""The LAN that the tests of a file share."""
import contextlib
import ipaddress
import itertools
import os
import pathlib
import re
import time

from holders import TAKEN, translates
from lab import LIMIT_S, Failure, running_lab, wait_for
from peers import Server, await_outcomes
from scenarios import Void, repeat_if_void
from stalls import ENOUGH_S, WINDOW_S, Stalls

TOP = pathlib.Path(__file__).resolve().parents[2]
FAMILIES = ("ipv4", "ipv6")
ROUTES = {"ipv4.routes": "192.0.2.128/25", "ipv6.routes": "2001:db8::100/120"}
CHECKED = {"healthcheck": "true", "healthcheck.interval": "1", "healthcheck.timeout": "30",
           "healthcheck.failure_count": "1", "healthcheck.success_count": "1"}
COMMAND_PAUSE_S = 0.2  # Between attempts that start a process.
RECORDING_S = 0.5  # A move whose stall came before the first sample is in the store after this.
LEASE_EXPIRY_S = 15  # The latest move after a stall.
FAILOVER_KEY = "traffic.failover_ms"
DEFAULT_FAILOVER_MS = 800
LONG_FAILOVER_MS = 10000  # The most that the key allows.


class NeedlessMove(Exception):
    """An address has moved, and no stall of the machine explains that."""


def set_multipath_as_package(node):
    text = (TOP / "contrib/debian/50-lbstate-traffic.conf").read_text()
    for name, value in re.findall(r"^-?(\S+multipath\S+) = (\S+)$", text, re.MULTILINE):
        node.sysctl(name, value)


def backend(host, family="ipv4", target_port="8080", **fields):
    return {"name": host.name, "target_address": getattr(host, family),
            "target_port": target_port, **fields}


class Site:
    """Nodes, a client, and the backends b1 to b3, which listen on port 8080.

    FRONT is the link of the client and the listen addresses, BACK that of the backends, and
    CLUSTER_LINK that of the members. The last two are FRONT, unless the options of their names ask
    for further links; CLUSTER_LINK may also be "back". The nodes are on all, and the backends have
    no gateway.

    With the default failover time, a holder that a busy machine holds up loses its addresses. So
    the networks of a site with several nodes get a long one, unless DEFAULT_FAILOVER is set.
    """

    def __init__(self, lab, n_nodes, back=False, cluster_link=False, default_failover=False):
        self.lab = lab
        self.keeps_default_failover = default_failover
        self.has_long_failover = n_nodes > 1 and not default_failover
        self.front = lab.lan
        self.back = lab.add_link("back") if back else self.front
        if cluster_link == "back":
            self.cluster_link = self.back
        else:
            self.cluster_link = lab.add_link("cluster") if cluster_link else self.front
        self.nodes = lab.add_cluster(n_nodes, links=lab.links, cluster_link=self.cluster_link)
        self.node = self.nodes[0]
        self.client = lab.add_host("client", 100)
        self.backends = [lab.add_host(f"b{i}", 3 + i, self.back) for i in (1, 2, 3)]
        self.servers = [Server(host, 8080) for host in self.backends]
        for host in (self.client, *self.backends):
            for family in FAMILIES:  # They would give up on a slow daemon after three seconds.
                host.sysctl(f"net.{family}.neigh.eth0.mcast_solicit", LIMIT_S)
        self.numbers = itertools.count(1)
        self.keys = itertools.count()

    def write(self, method, target, body=None):
        """As request(). After the creation of an address, it waits for its holder."""
        result = self.request(method, target, body)
        created = re.fullmatch("networks/[^/]+/(load-balancers|forwards|addresses)", target)
        if method == "POST" and created:
            self.await_holder(result["listen_address"], is_floating=created[1] == "addresses")
        return result

    def request(self, method, target, body=None):
        """Repeats a request to /2.0 while there is no leader, or its outcome is unknown."""
        headers = {"Idempotency-Key": f"write-{next(self.keys)}"}

        def attempt():
            node = next(node for node in self.nodes if node.store.process)
            try:
                return [node.request(method, f"/2.0/{target}", body, headers)]
            except Failure as failure:
                assert re.search(": 50[34] |couldn.*t be determined|before its commit",
                                 str(failure)), failure
                raise
        return wait_for(f"{method} {target}", attempt)[0]

    def read_leases(self):
        """Returns the last lease of each node whose two daemons run. None: it has sent none.

        The lbstated of 0.2.0 doesn't show the lease, so its node is left out.
        """
        leases = {}
        for node in self.nodes:
            if node.store.process and node.traffic.process:
                status, body = node.member.request("GET", "/internal/traffic/lease")
                if status == 200:
                    leases[node] = body["metadata"].get("lease")
                elif status != 501:
                    raise Failure(f"{node}: {body}")
        return leases

    def await_leases(self, what, is_good):
        def attempt():
            leases = self.read_leases().values()
            if not all(lease and lease["phase"] == "serving" and is_good(lease)
                       for lease in leases):
                raise Failure(str(leases))
            return True
        wait_for(what, attempt)

    def await_holder(self, address, is_floating=False):
        """Waits until the stored holder has loaded the rules of ADDRESS, or says why it can't.

        An answer to a client doesn't show that, because it may come from a stand-in. A floating
        address has no such rules, so its holder only must know of it.
        """
        def attempt():
            leases = {node: lease for node, lease in self.read_leases().items() if lease}
            if not any(can_take(lease, address) for lease in leases.values()):
                return True
            record = next(iter(leases)).records("holder").get(address)
            for node, lease in leases.items():
                if record and (node.name == record["member"] or len(self.lab.nodes) == 1):
                    if "revision" not in lease:  # An old release doesn't tell.
                        return True
                    if lease["revision"] >= record["revision"] and not lease.get("taking") and (
                            is_floating or withholds(lease, address) or translates(node, address)):
                        return True
            raise Failure(f"{record}, {leases}")
        wait_for(f"the holder of {address} to serve it", attempt)

    def add_network(self, name="lan", config=ROUTES):
        """Returns when each lbtrafficd knows the network, and the leader can choose any node."""
        failover = {FAILOVER_KEY: str(LONG_FAILOVER_MS)} if self.has_long_failover else {}
        revision = self.write("POST", "networks", {
            "name": name, "type": "lan", "config": config | failover})["revision"]
        self.await_leases(f"the nodes to know the network {name}",
                          lambda lease: lease.get("revision", revision) >= revision)
        if len(self.nodes) > 1:
            self.lab.await_serving()

    def set_long_failover(self, is_long):
        """Edits all networks, and returns when each running lbtrafficd uses the new time."""
        if is_long == self.has_long_failover:
            return
        self.has_long_failover = is_long
        for network in self.write("GET", "networks")["items"]:
            self.write("PATCH", f"networks/{network['name']}",
                       {"config": {FAILOVER_KEY: str(LONG_FAILOVER_MS) if is_long else ""}})
        extra_ms = LONG_FAILOVER_MS - DEFAULT_FAILOVER_MS if is_long else 0
        self.await_leases("the nodes to know the failover time",
                          lambda lease: lease.get("patience_ms", 0) == extra_ms)

    def use_default_failover(self):
        """For a test about failover in a file of other tests. It lasts until reset()."""
        self.set_long_failover(False)

    def reset(self):
        """Prepares the site for the next test."""
        self.delete_all()
        self.set_long_failover(len(self.nodes) > 1 and not self.keeps_default_failover)

    def grow(self, n_nodes, **options):
        """Adds nodes until there are N_NODES. OPTIONS are those of Lab.add_cluster()."""
        if len(self.nodes) < n_nodes:
            self.set_long_failover(not self.keeps_default_failover)
            self.nodes += self.lab.add_cluster(n_nodes - len(self.nodes), **options)
            if n_nodes >= 3:
                self.lab.cluster.await_voters(3)
        self.lab.await_serving()

    def free_address(self, family="ipv4"):
        number = next(self.numbers)
        return f"192.0.2.{128 + number}" if family == "ipv4" else f"2001:db8::{256 + number:x}"

    def create(self, hosts, family="ipv4", listen_port="80", target_port="8080", config=None,
               address=None, network="lan"):
        """Creates a load balancer for TCP and UDP. Returns its address."""
        address = address or self.free_address(family)
        self.write("POST", f"networks/{network}/load-balancers", {
            "listen_address": address, "config": config or {},
            **self.targets([backend(host, family, target_port) for host in hosts], listen_port)})
        return address

    def serve(self, hosts, family="ipv4", **options):
        """As create(), and waits until the client reaches all HOSTS."""
        address = self.create(hosts, family, **options)
        self.await_backends(address, *hosts)
        return address

    @staticmethod
    def targets(backends, listen_port="80"):
        names = [each["name"] for each in backends]
        return {"backends": backends,
                "ports": [{"protocol": protocol, "listen_port": listen_port,
                           "target_backend": names} for protocol in ("tcp", "udp") if names]}

    def set_backends(self, address, *backends):
        self.write("PATCH", f"networks/lan/load-balancers/{address}", self.targets(backends))

    def delete(self, address):
        self.write("DELETE", f"networks/lan/load-balancers/{address}")

    def delete_all(self):
        for kind in ("load-balancers", "forwards", "addresses"):
            for record in self.write("GET", f"networks/lan/{kind}")["items"]:
                self.write("DELETE", f"networks/lan/{kind}/{record['listen_address']}")

    def await_backends(self, address, *hosts):
        await_outcomes(self.client, address, 80, {host.name for host in hosts})

    def holder(self, address):
        return self.lab.holder(address, next(node for node in self.nodes if node.store.process))

    def await_health(self, node, address, expected):
        """EXPECTED maps (address, protocol) to a status. Returns the targets in the same way."""
        def attempt():
            targets = {(target["address"], target["protocol"]): target for target in
                       node.records("health").get(address, {}).get("targets", [])}
            if {key: target["status"] for key, target in targets.items()} != expected:
                raise Failure(str(targets))
            return [targets]
        return wait_for(f"the health {expected} of {address} on {node}", attempt)[0]

    def incus(self, node, *arguments):
        return node.run("incus", *arguments, env={"INCUS_SOCKET": str(node.socket),
                                                  "INCUS_CONF": str(self.lab.folder / "incus")})

    def shell(self, host, script, node=None):
        """Runs lines as a user types them, with the programs of this build."""
        return host.run("bash", "-ec", script, env={
            "PATH": f"{self.lab.build}:{os.environ['PATH']}",
            "LBSTATE_SOCKET": str((node or host).socket)})

    def with_stalls(self, scenario):
        """Returns the result of SCENARIO(stalls), which raises Void through these stalls."""
        name = os.environ["PYTEST_CURRENT_TEST"].rpartition(" ")[0]
        with Stalls(self.lab) as stalls:
            return repeat_if_void(name, lambda: scenario(stalls))

    def read_holders(self):
        return wait_for("the holders", lambda: [self.node.records("holder")])[0]

    @contextlib.contextmanager
    def without_moves(self):
        """Raises NeedlessMove if the holder of an address changes during the block."""
        assert self.has_long_failover, "a stall may move an address, so use unless_moved()"
        before = self.read_holders()
        yield
        if moves := list_moves(before, self.read_holders()):
            raise NeedlessMove(f"the holders {before} have changed: {moves}")

    def unless_moved(self, scenario, enough_s=ENOUGH_S):
        """Returns the result of SCENARIO, which needs every address to stay with its holder.

        It is for scenarios in which a stall rightly moves an address, as with the default failover
        time. A run is void if a stall of ENOUGH_S was measured before each move. Any other move
        raises NeedlessMove.
        """
        def count_takeovers():
            return sum(node.traffic.log.read_text().count(TAKEN) for node in self.nodes
                       if node.traffic.log.exists())

        def run(stalls):
            start = time.time()  # A stall explains only one run.
            time.sleep(RECORDING_S)
            before, n_before, result, error = self.read_holders(), count_takeovers(), None, None
            try:
                result = scenario()
            except (AssertionError, Failure, OSError) as caught:
                error = caught
            moves = list_moves(before, self.read_holders())
            if moves or (error and count_takeovers() > n_before):
                time.sleep(WINDOW_S)  # The kernel counts a wait only when it ends.
                for address, new in moves.items():
                    text = f"{address} has moved from {before[address]} to {new}"
                    stall = find_stall(stalls, start, before[address], new)
                    if stall.counted_s < enough_s:
                        raise NeedlessMove(f"{text} without a reason: {stall}") from error
                if moves:
                    raise Void(text, stall)
                # The store doesn't record a brief stand-in.
                if (stall := stalls.longest(start)).counted_s >= enough_s:
                    raise Void("a node has stood in", stall)
            if error:
                raise error
            return result

        return self.with_stalls(run)


def can_take(lease, address):
    return (not lease["failure"] and
            not any(each["address"] == address for each in lease["refused"]) and
            any(ipaddress.ip_address(address) in ipaddress.ip_network(route)
                for route in lease["routes"]))


def withholds(lease, address):
    """True: the node has a reason not to serve ADDRESS."""
    return (not can_take(lease, address) or
            any(each["address"] == address for each in lease.get("staged", [])) or
            any(each["address"] in (address, "") and each["severity"] != "warning"
                for each in lease["findings"]))


def list_moves(before, after):
    return {address: after.get(address) for address in before
            if after.get(address) != before[address]}


def find_stall(stalls, start, old, new):
    """OLD and NEW are records of a holder. Only a new holder has a new time, in whole seconds."""
    if not new or new["since"] == old["since"]:
        return stalls.longest(start)
    return stalls.longest(max(start, new["since"] - LEASE_EXPIRY_S), new["since"] + 1 + WINDOW_S)


def health(online=(), offline=(), family="ipv4"):
    """The argument of await_health() for a load balancer of create()."""
    return {(getattr(host, family), protocol): status for protocol in ("tcp", "udp")
            for status, hosts in (("online", online), ("offline", offline)) for host in hosts}


def blocks(document, heading):
    """Returns the lines of each indented block below a heading. A fenced block is output."""
    text = re.sub(r"(?ms)^```.*?^```$", "", (TOP / document).read_text())
    section = re.split(r"(?m)^#+ ", text.split(f"# {heading}\n")[1])[0]
    return [[line[4:] for line in block.splitlines()]
            for block in re.findall(r"(?:^    .*\n)+", section, re.MULTILINE)]


def await_text(what, read, *words):
    """Waits until READ returns a text with all WORDS, and returns it."""
    def attempt():
        text = read()
        if not all(word in text for word in words):
            raise Failure(text)
        return text
    return wait_for(f"{words} in {what}", attempt, COMMAND_PAUSE_S)


@contextlib.contextmanager
def dropping(site, *matches):
    """The switch drops the frames that fit one of MATCHES. No node can see such a rule."""
    rules = "".join(f"{match} drop;" for match in matches)
    site.lab.switch.run("nft", "-f", "-", stdin="table bridge dropping { chain c {"
                        f" type filter hook forward priority 0; {rules} }}; }}")
    try:
        yield
    finally:
        site.lab.switch.run("nft", "delete table bridge dropping")


@contextlib.contextmanager
def running_site(n_nodes, **options):
    with running_lab() as lab:
        yield Site(lab, n_nodes, **options)
