"""Three nodes: direct connections through changes of backends, and deaths and returns of nodes."""
import collections
import contextlib
import json
import re
import signal
import socket
import threading
import time

import pytest

import direct_lab
from direct_lab import PORT, direct_backend
from fixture import CHECKED, FAMILIES, running_site
from lab import Failure, wait_for
from needs import is_root
from peers import (ATTEMPT_S, Connections, Server, ask, await_answer, connect, exchange, outcome,
                   read_answer, start_thread)
from stalls import Stopwatch

PAUSE_S = 0.2
PATIENCE_S = 2.5
RESTORING_S = 10  # The lifetime of the element in the set `restoring`.
BALANCE_AFTER_MOVE_S = 3  # For so long an old holder that is a backend goes on balancing.
COMMIT_S = 0.3  # An old holder that doesn't go on balancing has changed its rules by then.
LAST_COMMIT_S = 2  # For so long a stop waits for the kernel.
TCP_REPAIR = 19  # Such a socket closes without a packet.
ROUTED = {"ipv4": "203.0.113.80", "ipv6": "2001:db8:113::80"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, default_failover=True))
    outside = site.outside = site.lab.add_link("outside")
    site.router = site.lab.add_router("router", 254, site.front, outside)
    site.remote = site.lab.add_host("remote", 100, outside)
    site.remote.route(site.router.on(outside))
    for family in FAMILIES:
        site.router.sysctl(f"net.{family}.fib_multipath_hash_policy", 1)
    for name in ("all", "eth0"):
        site.router.sysctl(f"net.ipv4.conf.{name}.rp_filter", 0)
    for host in (*site.nodes, *site.backends):
        host.route(site.router.on(site.front))
    site.add_network()
    return site


def list_kept(node):
    """Returns the keys. The kernel may have one twice (dataplane/sync/maps.c)."""
    def list_elements(name):
        listed = json.loads(node.run("nft", "-j", "list", "map", "netdev", "lbstate", name))
        return listed["nftables"][1]["map"].get("elem", [])

    return {(name, *key["elem"]["val"]["concat"])
            for name in ("kept_ip", "kept_ip6") for key, _ in list_elements(name)}


def await_shared(nodes, n):
    """A connection survives a node only once the others have heard of it."""
    def attempt():
        kept = [list_kept(node) for node in nodes]
        counts = [len(keys) for keys in kept]
        if set(counts) != {n}:
            odd = sorted(set.union(*kept) - set.intersection(*kept))
            raise Failure(f"{counts}; some nodes lack {odd[:3]}")
        return True
    wait_for(f"{n} connections on {nodes}", attempt, PAUSE_S)


class Crowd(contextlib.ExitStack):
    """Connections of HOST to both ADDRESSES. The first 500 send nothing until check_all()."""

    def __init__(self, site, host, addresses):
        super().__init__()
        self.site, self.host, self.addresses = site, host, addresses
        self.batches = []
        self.add(500)
        self.add(500)

    def add(self, n):
        """Once the nodes have heard of these, they have also heard of all earlier ends."""
        self.batches.append(self.enter_context(Connections(self.host, self.addresses, PORT, n)))
        await_shared(self.site.nodes, sum(len(batch.clients) for batch in self.batches))

    def check_busy(self):
        for batch in self.batches[1:]:
            batch.check()

    def check_all(self):
        self.batches[0].check()
        self.check_busy()

    def first_answers(self):
        """Returns those of the first address."""
        return [answer for batch in self.batches for answer in batch.answers[::2]]


def await_open(site, address, answers, network="lan"):
    expected = collections.Counter(answer.backend for answer in answers)

    def attempt():
        info = json.loads(site.node.lbctl("lb", "info", network, address, "-f", "json"))
        found = {row["name"]: row["open_connections"] for row in info["backends"]}
        if found != {name: expected[name] for name in found}:
            raise Failure(str(found))
        return True
    wait_for(f"the open connections {expected}", attempt, PAUSE_S)


def drained(site, address):
    return wait_for("the health", lambda: [site.node.records("health")])[0].get(
        address, {}).get("drained", [])


def kill(node):
    """As a loss of power."""
    node.pull_cable()
    node.traffic.stop(signal.SIGKILL)
    node.store.stop(signal.SIGKILL)
    node.run("nft", "flush", "ruleset")
    for name in ("lbstate0", "lbstate1"):
        node.attempt("ip", "link", "delete", name)


def boot(site, node):
    node.plug_in()
    node.route(site.router.on(site.front))
    node.store.start()
    node.traffic.start()


def set_backends(site, addresses, client, hosts, network="lan", **states):
    for family, address in addresses.items():
        direct_lab.set_backends(site, address, *(
            direct_backend(host, family, state=states.get(host.name, "active")) for host in hosts),
            network=network)
    for address in addresses.values():
        direct_lab.await_backends(client, address,
                                  *(host for host in hosts if host.name not in states))


def holds(node, address):
    name = "held_ip6" if ":" in address else "held_ip"
    return address in node.attempt("nft", "list", "map", "netdev", "lbstate", name).stdout.split()


def test_moving_holder(site):
    b1, b2, b3 = site.backends
    first = direct_lab.serve(site, [b1, b2])
    addresses = {"ipv4": first,
                 "ipv6": direct_lab.serve(site, [b1, b2], "ipv6", config={"traffic.with": first})}
    both = list(addresses.values())
    with Crowd(site, site.client, both) as crowd:
        # The change comes after the death, and the node that returns has never had b1.
        dead = site.holder(first)
        others = [node for node in site.nodes if node is not dead]
        kill(dead)
        set_backends(site, addresses, site.client, [b2, b3])
        crowd.check_busy()
        boot(site, dead)
        dead.await_ready()
        for node in others:
            wait_for("the evacuation", lambda: [node.lbctl("cluster", "evacuate", node.name)])
        wait_for("the move", lambda: all(holds(dead, each) and not any(
            holds(node, each) for node in others) for each in both), PAUSE_S)
        crowd.check_busy()
        for node in others:
            wait_for("the return", lambda: [node.lbctl("cluster", "restore", node.name)])

        # The death comes after the change.
        set_backends(site, addresses, site.client, [b1, b2, b3], b2="drain")
        crowd.add(20)
        kill(dead)
        direct_lab.await_backends(site.client, first, b1, b3)
        crowd.check_all()
        boot(site, dead)
        dead.await_ready()
        await_open(site, first, crowd.first_answers())
    await_shared(site.nodes, 0)


def offers(node):
    listed = node.attempt("ip", "address", "show", "dev", "lbstate0").stdout
    return all(f" {address}/" in listed for address in ROUTED.values())


def spread(site, nodes):
    """Does what a routing daemon would."""
    for node in nodes:
        wait_for(f"the offers of {node}", lambda: offers(node), 0.01)
    site.router.ip(*(f"route replace {address} " + " ".join(
        f"nexthop via {getattr(node, family)}" for node in nodes)
        for family, address in ROUTED.items()))


def test_all_nodes(site):
    b1, b2, b3 = site.backends
    n1, n2, n3 = site.nodes
    both = list(ROUTED.values())
    site.write("POST", "networks", {"name": "routed", "type": "lan", "config": {
        "traffic.announce": "bgp", "ipv4.routes": "203.0.113.0/24",
        "ipv6.routes": "2001:db8:113::/64"}})
    for family, address in ROUTED.items():
        direct_lab.create(site, [b1, b2], family, address=address, network="routed")
    spread(site, site.nodes)
    set_backends(site, ROUTED, site.remote, [b1, b2], "routed")
    with Crowd(site, site.remote, both) as crowd:
        kill(n3)
        spread(site, [n1, n2])
        set_backends(site, ROUTED, site.remote, [b2, b3], "routed")
        crowd.check_busy()

        # It gets packets from the moment of its offer.
        boot(site, n3)
        spread(site, [n3])
        crowd.check_busy()

        set_backends(site, ROUTED, site.remote, [b1, b2, b3], "routed", b2="drain")
        crowd.add(20)
        n3.traffic.stop()
        n3.traffic.start()
        kill(n2)
        spread(site, [n1, n3])
        crowd.check_all()
        boot(site, n2)
        spread(site, site.nodes)
        await_open(site, both[0], crowd.first_answers(), "routed")
        assert drained(site, both[0]) == []

    # Most connections end on another node than they began.
    await_shared(site.nodes, 0)
    for address in both:
        wait_for("the drain", lambda: drained(site, address) == ["b2"], PAUSE_S)

    # A node that starts waits for the others' connections, but not for ever.
    for node in site.nodes:
        node.traffic.stop()
    n3.run("nft", "flush", "ruleset")
    n3.ip("link delete lbstate0")
    start = time.monotonic()
    n3.traffic.start()
    spread(site, [n3])
    assert time.monotonic() - start >= PATIENCE_S
    for node in (n1, n2):
        node.traffic.start()
    for address in both:
        site.write("DELETE", f"networks/routed/load-balancers/{address}")


def test_errors_about_the_mtu_reach_the_node_with_the_flow(site):
    """With NAT. The router sends its own packets to another node than those of the client."""
    def download(address, is_clamped):
        """Waits for a connection that has, or lacks, an MSS for the smallest MTU."""
        def attempt():
            earlier = set(server.connections)
            with connect(site.remote, address, 80) as client:
                exchange(client)
                peer, = set(server.connections) - earlier
                if (peer.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG) <= 1240) != is_clamped:
                    return False
                peer.sendall(bytes(8000))
                assert len(client.makefile("rb").read(8000)) == 8000
                return True

        await_answer(site.remote, address, 80)
        site.backends[0].ip("route flush cache")
        site.backends[0].run("ip", "-6", "route", "flush", "cache")
        wait_for(f"a download that is {'' if is_clamped else 'not '}clamped", attempt, PAUSE_S)

    n1, n2, n3 = site.nodes
    router, server = site.router, site.servers[0]
    addresses = "198.18.0.80", "2001:db8:18::80"
    site.write("POST", "networks", {"name": "whole", "type": "lan", "config": {
        "traffic.announce": "bgp-routes", "ipv4.routes": "198.18.0.0/24",
        "ipv6.routes": "2001:db8:18::/64"}})
    for family, address in zip(FAMILIES, addresses):
        site.create(site.backends[:1], family, address=address, network="whole")
        remote = getattr(site.remote, family)
        router.ip(f"route add {address} via {getattr(n1, family)}",
                  f"route add {address} via {getattr(n2, family)} table 100",
                  f"route add {remote} dev {router.on(site.outside).name} mtu lock 1280")
        router.run("ip", f"-{family[-1]}", *f"rule add iif lo to {address} table 100".split())
        download(address, False)
    if is_root():  # In a user namespace, nft can't send so many rules.
        saved = n2.run("nft", "list", "table", "inet", "lbstate")
        n2.run("nft", "--check", "-f", "-", stdin="flush ruleset\n" + saved)

    # The errors stay on n2. A member without lbtrafficd gets none.
    n2.store.stop()
    n3.traffic.stop()
    for address in addresses:
        download(address, True)
    n2.store.start()
    n2.await_ready()
    download(addresses[0], False)
    n3.traffic.start()
    for family, address in zip(FAMILIES, addresses):
        router.ip(f"route delete {getattr(site.remote, family)}")
        site.write("DELETE", f"networks/whole/load-balancers/{address}")


def test_a_gateway_is_named_although_it_holds_nothing(site):
    def get_errors():
        outcome(ask, site.remote, address, PORT, timeout_s=ATTEMPT_S)
        return [(each["topic"], each["member"], each["code"]) for each in site.node.request(
            "GET", "/internal/traffic/status")["problems"] if each["severity"] == "error"]

    b1 = site.backends[0]
    address = direct_lab.serve(site, [b1])
    gateway = next(node for node in site.nodes if node is not site.holder(address))
    b1.ip(f"route add {site.remote.ipv4} via {gateway.ipv4}")
    wait_for("the error", lambda: (
        "gateway", gateway.name, "dsr_gateway_forwarding_off") in get_errors())
    b1.ip(f"route delete {site.remote.ipv4}")


def test_ends(site):
    b1, b2, _ = site.backends
    address = direct_lab.serve(site, [b1, b2])
    with Connections(site.client, [address], PORT, 60) as held:
        await_shared(site.nodes, 60)
        await_open(site, address, held.answers)
        of_b1 = [client for client, answer in zip(held.clients, held.answers)
                 if answer.backend == "b1"]
        of_b2 = [client for client in held.clients if client not in of_b1]

        # A table that another program removes comes back with its connections.
        for node in site.nodes:
            node.run("nft", "delete", "table", "netdev", "lbstate")
        await_shared(site.nodes, 60)

        # Silent clients learn that their backend is disabled.
        set_backends(site, {"ipv4": address}, site.client, [b1, b2], b1="off")
        assert {outcome(read_answer, client) for client in of_b1} == {"reset"}
        assert {exchange(client).backend for client in of_b2} == {"b2"}
        await_shared(site.nodes, len(of_b2))
        wait_for("the drain", lambda: drained(site, address) == ["b1"], PAUSE_S)

        # No node sees the end of a connection that its client only forgets.
        for client in of_b2[1:]:
            client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
            client.close()
        set_backends(site, {"ipv4": address}, site.client, [b1, b2], b2="drain")
        await_shared(site.nodes, 1)
        assert drained(site, address) == []
        said = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "lb",
                                 "backend", "wait", "lan", address, "b2", "--timeout", "1").stderr
        assert said.count("--timeout") == 1, said
        assert exchange(of_b2[0]).backend == "b2"
    site.node.lbctl("lb", "backend", "wait", "lan", address, "b2")
    await_shared(site.nodes, 0)


def test_a_node_that_missed_a_deletion_drops_its_connections(site):
    b1 = site.backends[0]
    staying, deleted = (direct_lab.serve(site, [b1]) for _ in range(2))
    absent = site.nodes[2]
    with Connections(site.client, [staying, deleted], PORT, 6):
        await_shared(site.nodes, 6)
        absent.traffic.stop()
        site.delete(deleted)
        await_shared(site.nodes[:2], 3)
        absent.traffic.start()
        await_shared(site.nodes, 3)


def chatter(clients, is_over):
    """Sends parts of a line, which get no answer."""
    for client in clients:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while not is_over.is_set():
        for client in clients:
            with contextlib.suppress(ConnectionError):
                client.send(b" ")


def test_busy_connections_end_too(site):
    """Packets of the connections pass while lbtrafficd adds and deletes their elements."""
    b1 = site.backends[0]
    address = direct_lab.serve(site, [b1])
    is_over = threading.Event()
    with Connections(site.client, [address], PORT, 400) as held:
        thread = start_thread(chatter, held.clients, is_over)
        try:
            await_shared(site.nodes, 400)
            # A second backend would reset the clients, and no node sees such an end.
            direct_lab.set_backends(site, address, direct_backend(b1, state="off"))
            await_shared(site.nodes, 0)
        finally:
            is_over.set()
            thread.join()


def end_restoring_early(node, stalls):
    """lbtrafficd must delete the element before it expires."""
    with Stopwatch(stalls, usual_s=2, limit_s=RESTORING_S - 1) as watch:
        node.run("nft", "flush", "ruleset")
        wait_for("an empty set", lambda: "elements" not in node.run(
            "nft", "list", "set", "netdev", "lbstate", "restoring"))
    watch.check("the end of the restoring")


def test_busy_connections_outlive_a_flush(site):
    """The hash would move half of them, and the rules know the removed b1 only from lbtrafficd."""
    b1, b2, b3 = site.backends
    addresses = {family: direct_lab.serve(site, [b1, b2], family) for family in FAMILIES}
    is_over = threading.Event()
    with Connections(site.client, list(addresses.values()), PORT, 40) as held:
        await_shared(site.nodes, 40)
        set_backends(site, addresses, site.client, [b2, b3])
        # The flush would lose an end that lbtrafficd hasn't read yet. Those come before these.
        held.enter_context(Connections(site.client, list(addresses.values()), PORT, 2))
        await_shared(site.nodes, 42)
        thread = start_thread(chatter, held.clients, is_over)
        try:
            for node in site.nodes:
                node.run("nft", "flush", "ruleset")
            await_shared(site.nodes, 42)
        finally:
            is_over.set()
            thread.join()
        held.check()
        site.with_stalls(lambda stalls: end_restoring_early(site.node, stalls))
    await_shared(site.nodes, 0)


@pytest.fixture
def serving_nodes(site):
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.enter_context(Server(node, PORT))
        yield site.nodes


def serve_pair(site, nodes):
    """Returns an address of each family. They move together."""
    first = direct_lab.serve(site, nodes)
    return [first, direct_lab.serve(site, nodes, "ipv6", config={"traffic.with": first})]


def await_holder(site, addresses, old=None):
    return wait_for("the holder's rules", lambda: (node := site.holder(addresses[0])) is not old and
                    all(holds(node, each) for each in addresses) and node)


def evacuate(site, old, addresses):
    """Returns when the old and the new holder have both acted on the move."""
    old.lbctl("cluster", "evacuate", old.name)
    wait_for("the move", lambda: re.findall(r'"Holding addresses","addresses":(\d+)',
                                            old.traffic.log.read_text())[-1] == "0")
    await_holder(site, addresses, old)
    time.sleep(COMMIT_S)


def test_connections_outlive_a_move_between_backends(site, serving_nodes):
    """The client goes on sending to the old holder, which has the addresses on lo."""
    def scenario(stalls):
        addresses = serve_pair(site, serving_nodes)
        old = await_holder(site, addresses)
        site.client.ip(*(f"neighbour replace {each} lladdr {old.mac} dev eth0 nud permanent"
                         for each in addresses))
        with Connections(site.client, addresses, PORT, 24) as held:
            await_shared(site.nodes, 24)
            with Stopwatch(stalls, usual_s=1.5, limit_s=BALANCE_AFTER_MOVE_S) as watch:
                evacuate(site, old, addresses)
                for client in held.clients:
                    client.send(b" ")
                dropped = [each for each in addresses if not holds(old, each)]
            wait_for("the end of the balancing", lambda: not any(
                holds(old, each) for each in addresses), PAUSE_S)
            if not dropped:
                assert {each.backend for each in held.answers} > {old.name}
                held.check()
            site.client.ip(*(f"neighbour delete {each} dev eth0" for each in addresses))
            old.lbctl("cluster", "restore", old.name)
            if not dropped:
                held.check()
        for address in reversed(addresses):
            site.delete(address)  # No node has seen the end of a connection that was reset.
        if dropped:
            watch.fail(f"{old} doesn't go on balancing for {dropped}")

    site.with_stalls(scenario)


def test_a_stop_ends_the_balancing_after_a_move(site, serving_nodes):
    """Otherwise the next run of lbtrafficd would adopt the addresses."""
    def scenario(stalls):
        old = await_holder(site, addresses)
        with Stopwatch(stalls, usual_s=1.5, limit_s=BALANCE_AFTER_MOVE_S) as move:
            evacuate(site, old, addresses)
            dropped = [each for each in addresses if not holds(old, each)]
        with Stopwatch(stalls, usual_s=1, limit_s=LAST_COMMIT_S, who=old.traffic.log.stem) as stop:
            old.traffic.stop()
        left = [each for each in addresses if holds(old, each)]
        old.traffic.start()
        old.lbctl("cluster", "restore", old.name)
        site.lab.await_serving()
        if left:
            stop.fail(f"{old} has left the rules of {left}")
        if dropped:
            move.fail(f"{old} doesn't go on balancing for {dropped}")
        stop.check("the stop")

    addresses = serve_pair(site, serving_nodes)
    site.with_stalls(scenario)
    await_shared(site.nodes, 0)


@pytest.mark.parametrize("value", ["true", "dead"])
def test_offline(site, value):
    b1, b2, _ = site.backends
    address = direct_lab.serve(site, [b1, b2], config={**CHECKED, "traffic.close_offline": value})
    with Connections(site.client, [address], PORT, 40) as held:
        await_shared(site.nodes, 40)
        site.servers[0].close()
        await_shared(site.nodes, sum(answer.backend == "b2" for answer in held.answers))
        for client, answer in zip(held.clients, held.answers):
            assert outcome(exchange, client) == ("reset" if answer.backend == "b1" else "b2")
    site.servers[0] = Server(b1, PORT)
    await_shared(site.nodes, 0)


def test_bad_questions(site):
    partner = site.node.request("GET", "/internal/traffic/partners")[0]
    path = "/internal/traffic/partners"
    for tail in ("x/flows/0", f"{partner}/flows/-1", f"{partner}/flows/{2**63}"):
        try:
            site.node.request("GET", f"{path}/{tail}")
        except Failure as failure:
            assert ": 400 " in str(failure), failure
        else:
            raise AssertionError(tail)
    assert "unanswered" in site.node.request("GET", f"{path}/99/flows/0")
    wait_for("an empty list", lambda: site.node.request(
        "GET", f"{path}/{partner}/flows/{2**63 - 1}").get("flows") == "")
