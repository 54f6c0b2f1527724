"""A pair: traffic.other_ports=node with HAProxy beside balanced ports; traffic.prefix_length."""
import contextlib
import functools
import itertools
import json
import signal
import socket
import time

import pytest

from carried_lab import (COPIED_S, Datagrams, Idle, Sessions, Subscribed, Talking, await_held,
                         crash, create, evacuate, prepare, revived, short_requests)
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, ROUTES, await_text, running_site
from lab import LIMIT_S, Failure, wait_for
from needs import require
from peers import (ATTEMPT_S, TCP, UDP, Connections, Server, ask, await_outcomes, connect, outcome,
                   start_thread)
from servers import frozen, haproxy

NODE = {"traffic.other_ports": "node"}
WEB = 8000
IP_FREEBIND = 15


@pytest.fixture(scope="module")
def shared_site(keep):
    """HAProxy also listens on port 80, which the load balancers have."""
    require("haproxy", "conntrack", "ping")
    site = keep(running_site(2))
    site.add_network()
    for node in site.nodes:
        keep(Server(node, 8080))
        keep(haproxy(node, WEB, f"bind :::{WEB},:::80 v4v6", "http-request return content-type "
                     f'text/plain lf-string "{node} %[src]"'))
    site.lab.await_serving()
    return site


@pytest.fixture
def site(shared_site):
    yield from revived(shared_site)


def fetch(host, address, client=None):
    """Returns the node whose HAProxy has answered, and the source that it has seen."""
    with client or connect(host, address, WEB, timeout_s=ATTEMPT_S) as connection:
        connection.settimeout(LIMIT_S)
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        name, source = connection.makefile().read().rpartition("\n")[2].split()
    return name, source.removeprefix("::ffff:")


def await_web(site, addresses, expected):
    """EXPECTED is a node, or the name of an error."""
    def attempt():
        for address in addresses:
            try:
                seen = fetch(site.client, address)[0]
            except OSError as error:
                seen = type(error).__name__
            if seen != str(expected):
                raise Failure(f"{address}: {seen}")
        return True
    wait_for(f"{expected} at port {WEB}", attempt, COMMAND_PAUSE_S)


@contextlib.contextmanager
def echoing(node, address, port):
    """A UDP service that is bound to ADDRESS."""
    def run():
        while (received := server.recvfrom(100))[0]:
            server.sendto(f"{node} {port} {received[1][0]}".encode(), received[1])

    with node.make_socket(address, UDP) as server:
        server.setsockopt(socket.SOL_IP, IP_FREEBIND, 1)
        server.bind((address, port))
        thread = start_thread(run)
        try:
            yield
        finally:
            with contextlib.suppress(OSError):  # It wakes the thread, even if it fails.
                server.shutdown(socket.SHUT_RDWR)
            thread.join()


def lbctl(node, *arguments):
    result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)
    return " ".join([f"exit={result.returncode}", *(result.stdout + result.stderr).split()])


def configure(site, addresses, config, kind="load-balancers", network="lan"):
    for address in addresses:
        site.write("PATCH", f"networks/{network}/{kind}/{address}", {"config": config})


def has_address(node, address):
    return f" {address}/" in node.run("ip", "address")


def test_balances_some_ports_and_leaves_the_others_to_the_holder(site):
    b1 = site.backends[0]
    addresses = [site.create([b1], family, config=NODE | CHECKED) for family in FAMILIES]
    holder, standby = prepare(site, addresses)
    for family, address in zip(FAMILIES, addresses):
        assert has_address(holder, address) and not has_address(standby, address)
        for host in site.client, b1, standby, holder:
            source = address if host is holder else getattr(host, family)
            assert fetch(host, address) == (holder.name, source)
            host.run("ping", "-c1", f"-W{LIMIT_S}", address)
            for kind in TCP, UDP:
                assert ask(host, address, 80, kind) == ("b1", 8080, address)
            for port in 53, 5353:
                with echoing(holder, address, port):
                    await_outcomes(host, address, port, {holder.name}, UDP)
            assert outcome(ask, host, address, 9) == "refused"
    for address in addresses:
        check = functools.partial(lbctl, standby, "lb", "check", "lan", address)
        await_text("the check", check, "exit=0", "ok connection tcp/80")
    wait_for("no problem", lambda: "Problems" not in lbctl(holder, "status"), COMMAND_PAUSE_S)
    site.delete_all()
    wait_for("no address", lambda: not any(has_address(holder, each) for each in addresses))


@pytest.mark.parametrize("source", ["listen", "node", "client"])
def test_backends_may_be_on_the_nodes(site, source):
    """Their sockets are bound to all addresses. Only the holder can see the client's address."""
    hosts = site.nodes[:1] if source == "client" else site.nodes
    addresses = [site.create(hosts, family, config=NODE | CHECKED | {"traffic.source": source})
                 for family in FAMILIES]
    holder, _ = prepare(site, addresses)
    await_web(site, addresses, holder)
    for address, kind, client in itertools.product(addresses, (TCP, UDP), (site.client, holder)):
        await_outcomes(client, address, 80, {host.name for host in hosts}, kind)
    wait_for("no problem", lambda: "Problems" not in lbctl(holder, "status"), COMMAND_PAUSE_S)


def test_a_balanced_port_never_reaches_a_local_service(site):
    """A rule stands in for Docker, which publishes the ports 80 and 90 of each local address."""
    b1, b2, stranger = site.backends
    addresses = [create(site, [b1], family, NODE) for family in FAMILIES]
    holder, standby = prepare(site, addresses)
    allowed = ",".join(getattr(host, family) for host in (site.client, *site.nodes)
                       for family in FAMILIES)
    configure(site, addresses, {"traffic.allow": allowed})
    holder.run("nft", "-f", "-", stdin="""table inet docker { chain c {
        type nat hook prerouting priority dstnat
        fib daddr type local tcp dport { 80, 90 } redirect to 8080
    }; }""")
    try:
        for family, address in zip(FAMILIES, addresses):
            await_outcomes(stranger, address, 80, {"refused"})
            assert fetch(stranger, address)[0] == holder.name
            assert ask(stranger, address, 90) == (holder.name, 8080, getattr(stranger, family))
            for host in site.client, holder, standby:
                await_outcomes(host, address, 80, {"b1"})

            print("A port, and a range of ports, without backends.")
            site.write("PATCH", f"networks/lan/load-balancers/{address}", {
                "backends": [{"name": "b2", "target_address": getattr(b2, family), "state": "off"}],
                "ports": [{"protocol": "tcp", "listen_port": "80,7900-8200",
                           "target_backend": ["b2"]}]})
            for host in site.client, holder, standby:
                for port in 80, WEB:
                    await_outcomes(host, address, port, {"refused"})
    finally:
        holder.run("nft", "delete table inet docker")


def test_balanced_connections_survive_moves_restarts_and_the_key(site):
    def scenario(stalls):
        configure(site, addresses, {"traffic.other_ports": "closed"})
        old, new = prepare(site, addresses)
        await_web(site, addresses, "ConnectionRefusedError")
        with Sessions(site) as sessions:
            for address in addresses:
                for style in Idle, Subscribed, Talking, Datagrams:
                    sessions.open(address, style)
            start = time.time()
            with short_requests(site, addresses[:2]) as outcomes:
                for value, expected in (("node", old), ("closed", "ConnectionRefusedError"),
                                        ("node", old)):
                    configure(site, addresses, {"traffic.other_ports": value})
                    await_web(site, addresses, expected)
                    sessions.check_unless_stalled(stalls, start)
                assert not has_address(new, addresses[0])

                print("A restart also keeps the connections to the node's own services.")
                with Connections(site.client, addresses, 8080, len(addresses)) as local:
                    old.traffic.stop()
                    old.traffic.start()
                    site.lab.await_serving()
                    if site.holder(addresses[0]) is not old:
                        stalls.fail("the restart has moved the addresses", start)
                    local.check()
                time.sleep(COPIED_S)
                evacuate(site, addresses, old, new)
                await_web(site, addresses, new)
                sessions.check_unless_stalled(stalls, start)
                assert not any(has_address(old, address) for address in addresses)
                evacuate(site, addresses, new, old)
                sessions.check_unless_stalled(stalls, start)
            if set(outcomes) != {"b1"}:
                stalls.fail(f"new connections had {set(outcomes)}", start)

            prepare(site, addresses)
            time.sleep(COPIED_S)
            crash(site, addresses[:2], old, new)
            await_web(site, addresses[:2], new)
            sessions.check_unless_stalled(
                stalls, start, [each for each in sessions.all.values() if each.host is not old])

    site.use_default_failover()
    addresses = [create(site, [host], family)
                 for host in (site.backends[0], *site.nodes) for family in FAMILIES]
    site.with_stalls(scenario)


def test_no_local_service_answers_while_the_rules_are_flushed(site):
    def scenario(stalls):
        holder, standby = prepare(site, addresses)
        await_web(site, addresses, holder)
        start = time.time()
        with (Connections(site.client, addresses, 80, 2) as balanced,
              Connections(site.client, addresses, 8080, 2) as local):
            with frozen(standby.traffic.process.pid), frozen(holder.traffic.process.pid):
                holder.run("nft", "flush", "ruleset")
                for client in balanced.clients + local.clients:
                    client.send(b"?\n")
                seen = [outcome(ask, site.client, each, 80, timeout_s=0.1) for each in addresses]
            if seen != ["silent"] * 2:
                stalls.fail(f"new clients had {seen}", start)
            for each in balanced, local:
                each.check_pushed()

    addresses = [create(site, site.backends[:1], family, NODE) for family in FAMILIES]
    site.with_stalls(scenario)


def test_leaves_a_dead_daemon_whose_successor_finds_the_key_unset(site):
    site.use_default_failover()
    addresses = [create(site, site.backends[:1], family, NODE) for family in FAMILIES]
    old, new = prepare(site, addresses)
    await_web(site, addresses, old)
    old.traffic.stop(signal.SIGKILL)
    await_web(site, addresses, new)
    wait_for("no address", lambda: not any(has_address(old, each) for each in addresses))
    new.traffic.stop()
    configure(site, addresses, {"traffic.other_ports": ""})
    new.traffic.start()
    await_web(site, addresses, "ConnectionRefusedError")
    await_held(site, addresses, new)
    assert not any(has_address(new, each) for each in addresses)
    assert "other_port" not in new.run("nft", "list", "ruleset")
    assert new.run("ip", "xfrm", "policy") == ""


SUBNETS = {"ipv4": ("203.0.113.0/29", "203.0.113.{}"),
           "ipv6": ("2001:db8:9::/64", "2001:db8:9::{}")}


def list_routes(node, family, subnet=None):
    """Returns the source of each route to the subnet, or None. The best route comes first."""
    return [route.get("prefsrc") for route in json.loads(
        node.run("ip", f"-{family[-1]}", "-json", "route", "show", subnet or SUBNETS[family][0]))]


def await_routes(node, family, expected):
    def attempt():
        if (seen := list_routes(node, family)) != expected:
            raise Failure(str(seen))
        return True
    wait_for(f"the routes {expected} on {node}", attempt, COMMAND_PAUSE_S)


@pytest.fixture
def subnets(site):
    """Only the client has an address in the SUBNETS, which ends in 5. There is no gateway."""
    site.write("PATCH", "networks/lan", {"config": {"parent": "eth0"} | {
        f"{family}.routes": f"{ROUTES[f'{family}.routes']},{subnet}"
        for family, (subnet, _) in SUBNETS.items()}})
    own = [f"{form.format(5)}/{subnet.partition('/')[2]} dev eth0"
           for subnet, form in SUBNETS.values()]
    site.client.ip(*(f"address add {each}" for each in own))
    yield
    site.client.ip(*(f"address delete {each}" for each in own))


def get_length(family):
    return {"traffic.prefix_length": SUBNETS[family][0].partition("/")[2]}


def read_source(node, address):
    with connect(node, address, 9, UDP) as client:
        return client.getsockname()[0]


@pytest.mark.parametrize("family", FAMILIES)
def test_the_holder_has_a_route_to_the_subnet(site, subnets, family):
    site.use_default_failover()
    first, second = site.nodes
    subnet, form = SUBNETS[family]
    balanced, forward, floating, neighbour = (form.format(i) for i in (2, 3, 4, 5))
    config = get_length(family) | {"traffic.source": "node"}
    prepare(site, [])
    first.lbctl("cluster", "evacuate", second.name)

    print("Each kind gets the route.")
    site.create(site.backends[:1], family, config=config, address=balanced)
    await_outcomes(site.client, balanced, 80, {"b1"})
    assert [list_routes(node, family) for node in site.nodes] == [[None], []]
    configure(site, [balanced], {"traffic.prefix_length": ""})
    await_routes(first, family, [])
    await_outcomes(site.client, balanced, 80, {"silent"})
    site.write("POST", "networks/lan/forwards", {
        "listen_address": forward,
        "config": config | {"target_address": getattr(site.backends[0], family)}})
    await_outcomes(site.client, forward, 8080, {"b1"})
    site.write("POST", "networks/lan/addresses",
               {"listen_address": floating, "config": get_length(family)})
    await_routes(first, family, [floating])
    assert ask(site.client, floating, 8080) == (first.name, 8080, neighbour)
    assert read_source(first, neighbour) == floating

    print("It moves with the addresses, comes back when it is deleted, and outlasts a restart.")
    evacuate(site, [balanced], first, second)
    await_routes(first, family, [])
    await_routes(second, family, [floating])
    second.ip(f"route delete {subnet}")
    await_routes(second, family, [floating])
    site.write("DELETE", f"networks/lan/addresses/{floating}")
    await_routes(second, family, [None])
    second.traffic.stop()
    assert list_routes(second, family) == [None]
    site.delete_all()
    second.traffic.start()
    await_routes(second, family, [])

    print("A node that leaves, and --cleanup, remove it.")
    site.create(site.backends[:1], family, config=config, address=balanced)
    holder, standby = prepare(site, [balanced])
    holder.traffic.send(signal.SIGUSR1)
    holder.traffic.reap()
    assert list_routes(holder, family) == []
    await_held(site, [balanced], standby)
    standby.traffic.stop()
    assert list_routes(standby, family) == [None]
    standby.run(site.lab.build / "lbtrafficd", "--cleanup", "--socket", standby.socket)
    assert list_routes(standby, family) == []


@pytest.mark.parametrize("family", FAMILIES)
def test_the_hosts_own_routes_and_source_addresses_stay(site, subnets, family):
    holder = site.node
    subnet, form = SUBNETS[family]
    address, neighbour, own, usual = form.format(2), form.format(5), form.format(6), getattr(
        holder, family)
    site.create(site.backends[:1], family, address=address,
                config=NODE | get_length(family) | {"traffic.source": "node"})
    prepare(site, [address])
    await_routes(holder, family, [address])

    print("A route of the host wins, and stays.")
    holder.ip(f"route add {subnet} dev eth0 src {usual} metric 30000")
    assert read_source(holder, neighbour) == usual
    configure(site, [address], {"traffic.prefix_length": ""})
    await_routes(holder, family, [usual])
    holder.ip(f"route delete {subnet} metric 30000")
    configure(site, [address], get_length(family))

    print("The node gets an address in the subnet, without a route, and then with a wider one.")
    host, wider = (32, 24) if family == "ipv4" else (128, 56)
    for length, expected in (host, [own]), (wider, []):
        holder.ip(f"address add {own}/{length} dev eth0 noprefixroute" if length == host else
                  f"address add {own}/{length} dev eth0")
        await_routes(holder, family, expected)
        assert read_source(holder, neighbour) == own
        holder.ip(f"address delete {own}/{length} dev eth0")
        await_routes(holder, family, [address])
