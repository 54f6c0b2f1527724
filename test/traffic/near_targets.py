"""Three nodes that are backends, too: published ports, chains of listen addresses, conntrackd."""
import contextlib
import itertools
import json
import types

import pytest

from conntrackd import start_conntrackd
from fixture import CHECKED, FAMILIES, await_text, backend, health, running_site
from lab import Failure, wait_for
from needs import require
from peers import TCP, UDP, Connections, Server, ask, await_outcomes, connect, exchange, outcome

STATEFUL = """table inet firewall {
    chain input { type filter hook input priority 0; meta l4proto tcp ct state invalid drop; }
}"""


@pytest.fixture(scope="module")
def shared_site(keep):
    require("conntrackd")
    site = keep(running_site(3))
    for node in site.nodes:
        node.set_forwarding(True)  # As a container runtime does.
    site.add_network()
    return site


@contextlib.contextmanager
def table(node, name, text):
    node.run("nft", "-f", "-", stdin=text)
    yield
    node.run("nft", "delete", "table", "inet", name)


def published(node, container, everywhere=False):
    """Publishes port 8080 of CONTAINER as port 30080 of NODE, as a container runtime does."""
    rules = "".join(f"""meta l4proto {{ tcp, udp }} th dport 30080 fib daddr type local\
                        {word} daddr {f'!= {loopback}' if everywhere else own}\
                        dnat {word} to {target}:8080\n"""
                    for word, own, loopback, target in (
                        ("ip", node.ipv4, "127.0.0.0/8", container.ipv4),
                        ("ip6", node.ipv6, "::1", f"[{container.ipv6}]")))
    return table(node, "runtime", f"""table inet runtime {{
        chain prerouting {{ type nat hook prerouting priority -100; {rules} }}
        chain output {{ type nat hook output priority -100; {rules} }}
        chain postrouting {{ type nat hook postrouting priority 100; ct status dnat masquerade; }}
    }}""")


@contextlib.contextmanager
def only_on(site, node):
    others = [other.name for other in site.nodes if other is not node]
    for name in others:
        node.lbctl("cluster", "evacuate", name)
    yield
    for name in others:
        node.lbctl("cluster", "restore", name)


def test_published_port_is_offline_on_its_holder(site):
    n1, n2, _ = site.nodes
    b1, b2, _ = site.backends
    with published(n1, b1), published(n2, b2), only_on(site, n1):
        for family, source in (("ipv4", "listen"), ("ipv6", "node")):
            address = site.create([n1, n2], family, target_port="30080",
                                  config={**CHECKED, "traffic.source": source})
            targets = site.await_health(n1, address, health([n2], [n1], family))
            for protocol in ("tcp", "udp"):
                assert "a second time" in targets[getattr(n1, family), protocol]["reason"], targets
            for kind in (TCP, UDP):
                await_outcomes(site.client, address, 80, {"b2"}, kind)


def test_standby_is_fit_if_its_check_would_take_its_published_port_out(site):
    """The check by TCP also judges the UDP port. One round examines both load balancers."""
    def find_problems():
        problems = json.loads(n1.lbctl("status", "-f", "json"))["problems"]
        return str([each for each in problems if each["code"] == "backend_is_published_port"])

    n1, n2, _ = site.nodes
    b1, b2, _ = site.backends
    with published(n1, b1), published(n2, b2):
        with only_on(site, n1):
            address = site.create([n1, n2], target_port="30080",
                                  config={**CHECKED, "healthcheck.type": "tcp"})
            site.await_health(n2, address, health([n2], [n1]))
        unchecked = site.create([n2], target_port="30080")
        assert address not in await_text("the problems", find_problems, unchecked)
        with only_on(site, n2):
            for kind in (TCP, UDP):
                await_outcomes(site.client, address, 80, {"b1"}, kind)


def test_published_port_with_a_proxy_follows_its_container(site):
    """Like Docker's proxy, the node's sockets take connections and datagrams in any case."""
    def await_all(*hosts):
        return [target for family, address in addresses.items() for target in
                site.await_health(n1, address, health(*hosts, family)).values()]

    n1, b1 = site.node, site.backends[0]
    with published(n1, b1), only_on(site, n1), n1.make_socket("::", TCP) as tcp_proxy, \
            n1.make_socket("::", UDP) as udp_proxy:
        tcp_proxy.bind(("::", 30080))
        tcp_proxy.listen()
        udp_proxy.bind(("::", 30080))
        addresses = {family: site.create([n1], family, target_port="30080",
                                         config={**CHECKED, "healthcheck.timeout": "2",
                                                 "traffic.source": source})
                     for family, source in (("ipv4", "listen"), ("ipv6", "node"))}
        await_all([n1], [])
        site.servers[0].close()
        try:
            assert {target["reason"] for target in await_all([], [n1])} == {"Connection refused"}
        finally:
            site.servers[0] = Server(b1, 8080)
        await_all([n1], [])


@pytest.mark.parametrize("family", FAMILIES)
def test_floating_address_leaves_a_dead_container_behind_a_proxy(site, family):
    n1, n2, _ = site.nodes
    address = site.free_address(family)
    of_bridge = "172.17.0.1/32" if family == "ipv4" else "fd00:17::1/128"
    with contextlib.ExitStack() as stack:
        for node, container in zip((n1, n2), site.backends):
            node.ip(f"address add {of_bridge} dev lo")
            stack.callback(node.ip, f"address delete {of_bridge} dev lo")
            stack.enter_context(published(node, container, everywhere=True))
            stack.enter_context(Server(node, 30080))
        site.write("POST", "networks/lan/addresses", {
            "listen_address": address,
            "config": CHECKED | {"healthcheck.port": "30080", "traffic.prefer": "n1"}})
        await_outcomes(site.client, address, 30080, {"b1"})
        site.servers[0].close()
        try:
            await_outcomes(site.client, address, 30080, {"b2"})
        finally:
            site.servers[0] = Server(site.backends[0], 8080)
        await_outcomes(site.client, address, 30080, {"b1"})


@pytest.mark.parametrize("family, place", [("ipv4", "floating"), ("ipv6", "floating"),
                                           ("ipv4", "own")])
def test_floating_address_probes_the_container_in_dockers_rule(site, family, place):
    """No packet meets the rule, so the clients reach the servers that stand for the proxies."""
    n1, n2, _ = site.nodes
    b1 = site.backends[0]
    address = site.free_address(family)
    program, word, target = (("iptables-nft", "ip", b1.ipv4) if family == "ipv4" else
                             ("ip6tables-nft", "ip6", f"[{b1.ipv6}]"))
    with Server(n1, 30080), Server(n2, 30080), contextlib.ExitStack() as stack:
        site.write("POST", "networks/lan/addresses", {
            "listen_address": address,
            "config": CHECKED | {"healthcheck.port": "30080", "traffic.prefer": "n1"}})
        await_outcomes(site.client, address, 30080, {"n1"})
        n1.run(program, "-t", "nat", "-N", "DOCKER")
        stack.callback(n1.run, "nft", "delete", "table", word, "nat")
        n1.run(program, "-t", "nat", "-A", "DOCKER", "-d", n1.ipv4 if place == "own" else address,
               "-p", "tcp", "--dport", "30080", "-j", "DNAT", "--to", f"{target}:8081")
        await_outcomes(site.client, address, 30080, {"n2"})
        with Server(b1, 8081):
            await_outcomes(site.client, address, 30080, {"n1"})


def test_floating_address_ignores_a_port_published_at_the_own_address(site):
    """Its clients reach the node's own server, so the dead container doesn't concern them."""
    n1, n2, _ = site.nodes
    address = site.free_address()
    with published(n1, n2), Server(n1, 30080):
        site.write("POST", "networks/lan/addresses", {
            "listen_address": address, "config": CHECKED | {"healthcheck.port": "30080"}})
        await_outcomes(site.client, address, 30080, {"n1"})


def test_udp_probe_forgets_that_it_was_translated(site):
    """The early table translates probes, as the runtime's does before lbtrafficd has its rules."""
    n1, b1 = site.node, site.backends[0]
    early = f"""table inet early {{ chain output {{ type nat hook output priority -120
        ip daddr {n1.ipv4} meta l4proto {{ tcp, udp }} th dport 30080 dnat ip to {b1.ipv4}:8080; }}
    }}"""
    with published(n1, b1), only_on(site, n1):
        with table(n1, "early", early):
            address = site.create([n1], target_port="30080",
                                  config={**CHECKED, "traffic.source": "node"})
            site.await_health(n1, address, health([n1]))
        site.await_health(n1, address, health([], [n1]))


def test_published_port_is_no_problem_while_another_port_keeps_it_offline(site):
    n1, n2, _ = site.nodes
    b1, b2, _ = site.backends
    problem = f"The backend {n1.ipv4} is a port"  # n2 keeps its own, as a warning.
    with published(n1, b1), published(n2, b2), Server(n2, 30081), only_on(site, n1):
        with Server(n1, 30081):
            address = site.create([n1, n2], target_port="30080",
                                  config={**CHECKED, "healthcheck.type": "tcp",
                                          "healthcheck.port": "30081"})
            await_text("the status", lambda: n1.lbctl("status"), problem)
        await_outcomes(site.client, address, 80, {"b2"})
        wait_for("the problem to end", lambda: problem not in n1.lbctl("status"))


def test_published_port_only_warns_while_the_second_try_avoids_it(site):
    """As with the NodePorts of Kubernetes, whose check asks another port."""
    n1, n2, _ = site.nodes
    b1, b2, _ = site.backends
    with published(n1, b1), published(n2, b2), Server(n1, 30081), Server(n2, 30081), \
            only_on(site, n1):
        address = site.free_address()
        record = site.targets([backend(node, target_port="30080") for node in (n1, n2)])
        site.write("POST", "networks/lan/load-balancers", {
            "listen_address": address, "config": {**CHECKED, "healthcheck.port": "30081"},
            "backends": record["backends"], "ports": record["ports"][:1]})
        await_text("the status", lambda: n1.lbctl("status", "--check"),
                   f"The backend {n1.ipv4} is a port", "Its clients get another backend",
                   "let the health check use that very port")
        assert {outcome(ask, site.client, address, 80) for _ in range(20)} == {"b2"}
        assert "healthcheck=true" not in n1.lbctl("status", "--check")


def test_unchecked_address_leaves_the_node_that_publishes_its_backend(site):
    n1 = site.node
    with published(n1, site.backends[0]):
        with only_on(site, n1):
            addresses = [site.create([n1], family, target_port="30080") for family in FAMILIES]
            await_text("the status", lambda: n1.lbctl("status"), n1.ipv4, n1.ipv6, "twice")
            with Server(n1, 30080):  # As Docker's proxy.
                wait_for("the problem to end", lambda: "twice" not in n1.lbctl("status"))
                for address in addresses:
                    site.await_backends(address, n1)
        for address in addresses:
            site.await_backends(address, site.backends[0])
            assert site.holder(address) is not n1


def test_chain_of_listen_addresses_gets_two_holders(site):
    with only_on(site, site.node):
        inner = site.serve(site.backends[:1])
        outer = site.free_address()
        site.write("POST", "networks/lan/forwards",
                   {"listen_address": outer, "config": {"target_address": inner}})
        await_text("the status", lambda: site.node.lbctl("status"), inner, "twice")
    site.await_backends(outer, site.backends[0])


def test_held_listen_address_is_no_backend_of_a_load_balancer(site):
    n1 = site.node
    with only_on(site, n1):
        for family in FAMILIES:
            inner = site.serve(site.backends[:1], family)
            host = types.SimpleNamespace(name="inner", **{family: inner})
            outer = site.create([host], family, target_port="80")
            await_text("the status", lambda: n1.lbctl("status"), f"{inner} is a listen address")
            site.write("PATCH", f"networks/lan/load-balancers/{outer}", {"config": CHECKED})
            for target in site.await_health(n1, outer, health([], [host], family)).values():
                assert "a second time" in target["reason"], target


def test_the_holder_is_the_backend_of_a_client_with_a_small_mtu(site):
    """A node learns such an MTU from its other connections. Its server sees another address."""
    node = site.node
    with only_on(site, node), Server(node, 8081):
        for family, source in itertools.product(FAMILIES, ("listen", "node")):
            route = f"{getattr(site.client, family)} dev eth0 mtu lock 1280"
            address = site.serve([node], family, target_port="8081",
                                 config={"traffic.source": source})
            node.ip(f"route add {route}")
            with connect(site.client, address, 80) as client:
                client.sendall(b"PAD 20000\n")
                assert client.makefile("rb").readline().startswith(b" " * 20000 + b"n1")
            node.ip(f"route delete {route}")


def test_connections_to_the_nodes_survive_with_conntrackd(site):
    def has_flows(node, clients):
        text = "".join(node.run("conntrack", "-L", "-f", family) for family in FAMILIES)
        lines = [line for line in text.splitlines() if "ASSURED" in line or "udp" in line]
        for client in clients:
            ends = f"dst={client.getpeername()[0]} sport={client.getsockname()[1]} dport=80 "
            if not any(ends in line for line in lines):
                raise Failure(f"{ends} is missing")
        return True

    with contextlib.ExitStack() as cleanup:
        for node in site.nodes:
            cleanup.enter_context(Server(node, 8080))
            cleanup.enter_context(table(node, "firewall", STATEFUL))
            cleanup.callback(start_conntrackd(node).stop)
        addresses = [site.serve(site.nodes, family) for family in FAMILIES]
        for node in site.nodes:
            for family, word in zip(FAMILIES, ("ip", "ip6")):
                await_text("the targets that are set apart", lambda: node.run(
                    "nft", "list", "set", "inet", "lbstate", f"apart_{word}"),
                    f"{getattr(node, family)} . tcp", f"{getattr(node, family)} . udp")
        for address in addresses:
            site.await_backends(address, *site.nodes)
        connections = cleanup.enter_context(Connections(site.client, addresses, 80, 60))
        sockets = [cleanup.enter_context(connect(site.client, address, 80, UDP))
                   for address in addresses * 10]
        flows = {flow: exchange(flow) for flow in sockets}
        for node in site.nodes:
            wait_for(f"the flows on {node}",
                     lambda: has_flows(node, [*connections.clients, *flows]))
        for node in site.nodes:
            with only_on(site, node):
                for address in addresses:
                    site.await_backends(address, *site.nodes)
                connections.check()
                assert {flow: exchange(flow) for flow in flows} == flows
            site.lab.await_serving()


def test_connections_with_the_source_node_are_reset_by_a_move(site):
    n1, n2, _ = site.nodes
    with contextlib.ExitStack() as cleanup:
        for node in (n1, n2):
            cleanup.callback(start_conntrackd(node).stop)
        with only_on(site, n1):
            address = site.serve(site.backends, config={"traffic.source": "node"})
            client = cleanup.enter_context(connect(site.client, address, 80))
            assert exchange(client).source == n1.ipv4
            await_text("the copied flows", lambda: n2.run("conntrack", "-L", "-d", address),
                       f"sport={client.getsockname()[1]} ")
        with only_on(site, n2):
            wait_for("the copy to go", lambda: f"sport={client.getsockname()[1]} " not in n2.run(
                "conntrack", "-L", "-p", "tcp", "-d", address))
            site.await_backends(address, *site.backends)
            assert outcome(exchange, client) == "reset"
