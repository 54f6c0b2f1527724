"""One node with the flows of connections that one end has lost."""
import contextlib
import json
import resource
import socket
import struct
import time

import pytest

import direct_lab
from carried_lab import is_reset
from fixture import CHECKED, COMMAND_PAUSE_S, backend, health, running_site
from lab import LIMIT_S, Failure, wait_for
from peers import (TCP_REPAIR, Connections, Server, await_answer, await_outcomes, connect,
                   connect_from_port, exchange, forget, outcome)
from second_try import ruled

SAME_PORT = 871


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def connect_from_same_port(host, address, port=80):
    return connect_from_port(host, SAME_PORT, address, port)


def listen(host):
    listener = host.make_socket("::")
    listener.settimeout(LIMIT_S)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.bind(("::", 9000))
    listener.listen()
    return listener


def serve_listener(site, host, family="ipv4", listen_port="80", config=None):
    """Returns an address that leads to the port of listen(). No client has reached that."""
    address = site.create([host], family, listen_port=listen_port, target_port="9000",
                          config=config)
    site.serve([host], family)  # The node applies records in their order.
    wait_for("the address", lambda: address in site.node.run(
        "nft", "list", "set", "inet", "lbstate", "held_ip" if family == "ipv4" else "held_ip6"))
    return address


def is_from_same_port(accepted):
    """The server's thread may just have closed an earlier connection."""
    try:
        return accepted.getpeername()[1] == SAME_PORT
    except OSError:
        return False


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


def test_same_port_leaves_an_offline_backend(site):
    b1, b2, _ = site.backends
    first = Server(b1, 9001)
    with Server(b2, 9001):
        address = site.serve([b1], target_port="9001", config=CHECKED)
        with connect_from_same_port(site.client, address) as old:
            for _ in range(50):  # Then the rules no longer follow it, and skip its segments.
                assert exchange(old).backend == "b1"
            site.set_backends(address, *(backend(host, target_port="9001") for host in (b1, b2)))
            first.close()
            site.await_health(site.node, address, health(online=[b2], offline=[b1]))
            site.await_backends(address, b2)
            assert exchange(old).backend == "b1"
            b1.pull_cable()
            forget(old)
        try:
            with connect_from_same_port(site.client, address) as new:
                assert exchange(new).backend == "b2"
        finally:
            b1.plug_in()


@pytest.mark.parametrize("family, listen_port, is_own_client, is_removed", [
    ("ipv4", "80", False, False), ("ipv6", "80-90", False, False), ("ipv4", "80", True, True)])
def test_same_port_leaves_a_backend_that_has_reset(site, family, listen_port, is_own_client,
                                                   is_removed):
    """The backend is drained or removed, but would still accept the client."""
    b1, b2, _ = site.backends
    host = site.node if is_own_client else site.client
    with listen(b1) as listener:
        address = serve_listener(site, b1, family, listen_port)
        with connect_from_same_port(host, address) as old:
            accepted = listener.accept()[0]
            former = [] if is_removed else [backend(b1, family, "9000", state="drain")]
            site.write("PATCH", f"networks/lan/load-balancers/{address}",
                       site.targets([*former, backend(b2, family)], listen_port))
            await_outcomes(site.client, address, 80, {"b2"})
            reset(accepted)
            with pytest.raises(ConnectionResetError):
                old.recv(1)
        with connect_from_same_port(host, address) as new:
            assert outcome(exchange, new) == "b2"


@pytest.mark.parametrize("kind", ["port", "range", "default target"])
def test_same_port_keeps_its_flow_to_a_usable_backend(site, kind):
    b1 = site.backends[0]
    if kind == "default target":
        address = site.free_address()
        site.write("POST", "networks/lan/forwards",
                   {"listen_address": address, "config": {"target_address": b1.ipv4}})
    else:
        address = site.create([b1], listen_port="8080" if kind == "port" else "8080-8090")
    await_answer(site.client, address, 8080)

    def connect_and_name_flow():
        with connect_from_same_port(site.client, address, 8080) as client:
            assert exchange(client).backend == "b1"
            for accepted in list(site.servers[0].connections):
                if is_from_same_port(accepted):
                    accepted.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
                    accepted.shutdown(socket.SHUT_RD)  # Its thread closes it.
                    wait_for("its end", lambda: accepted.fileno() < 0)
            forget(client)
        return site.node.run("conntrack", "-L", "-o", "id", "-p", "tcp", "-d", address,
                             "--sport", str(SAME_PORT)).split("id=")[1]

    assert connect_and_name_flow() == connect_and_name_flow()


@pytest.mark.parametrize("family, source", [("ipv4", "listen"), ("ipv6", "node")])
def test_drain_waits_only_for_connections_that_both_ends_have(site, family, source):
    b1 = site.backends[0]

    def list_open():
        return site.node.run("conntrack", "-L", "-f", family, "-p", "tcp", "-d", address,
                             "--state", "ESTABLISHED").splitlines()

    with listen(b1) as listener, contextlib.ExitStack() as stack:
        address = serve_listener(site, b1, family, config={"traffic.source": source})
        clients, accepted = [], []
        for _ in range(3):
            clients.append(stack.enter_context(connect(site.client, address, 80)))
            accepted.append(stack.enter_context(listener.accept()[0]))
            accepted[-1].settimeout(LIMIT_S)
        forget(accepted[0])
        forget(clients[1])
        assert len(list_open()) == 3

        site.node.lbctl("host", "drain", getattr(b1, family))
        for survivor in clients[0], accepted[1]:
            with pytest.raises(ConnectionResetError):
                survivor.recv(1)
        assert len(list_open()) == 1
        clients[2].send(b"?")
        assert accepted[2].recv(1) == b"?"
        clients[2].close()
        accepted[2].close()
        site.node.lbctl("host", "wait", getattr(b1, family), "--timeout", str(LIMIT_S))


def test_drain_stops_waiting_for_a_vanished_client_and_ends_no_connection(site):
    """With a probe each second, a client has vanished after 10 s."""
    b1 = site.backends[0]
    vanished, edited, idle = site.serve([b1], "ipv6"), site.serve([b1]), site.serve([b1])

    def wait(address, timeout_s):
        site.node.lbctl("lb", "backend", "wait", "lan", address, "b1", "--timeout", str(timeout_s))

    site.node.sysctl("net.ipv4.tcp_keepalive_intvl", 1)
    with Connections(site.client, [vanished, edited, idle], 80, 3) as kept:
        ports = [client.getsockname()[1] for client in kept.clients]
        with ruled(site.client, f"tcp dport {{ {ports[0]}, {ports[1]} }} drop"):
            start = time.monotonic()
            site.node.lbctl("host", "drain", b1.ipv4)
            site.node.lbctl("host", "drain", b1.ipv6)
            site.node.lbctl("lb", "set", "lan", edited, "traffic.idle_timeout=60")
            wait(vanished, LIMIT_S)
            assert time.monotonic() - start >= 10
            wait(edited, LIMIT_S)
            with pytest.raises(Failure, match="still"):
                wait(idle, 3)
        kept.check()
    wait(idle, LIMIT_S)
    site.node.sysctl("net.ipv4.tcp_keepalive_intvl", 75)


def read_open(site, address):
    info = json.loads(site.node.lbctl("lb", "info", "lan", address, "--format", "json"))
    return {each["name"]: each["open_connections"] for each in info["backends"]}


def list_connections(site, address, *options):
    """Returns the backend's name for each TCP connection."""
    rows = json.loads(site.node.lbctl("lb", "connections", "lan", address, "-f", "json", *options))
    return [each["backend"] for each in rows if each["protocol"] == "tcp"]


@pytest.mark.parametrize("mode", ["nat", "direct"])
def test_connections_count_for_a_backend_that_no_port_names(site, mode):
    """A blue/green release switches the port first."""
    def backend_command(verb, *arguments):
        return site.node.lbctl("lb", "backend", verb, "lan", address, *arguments)

    def count_open():
        hosts = json.loads(site.node.lbctl("host", "list", "--format", "json"))
        return [each["open_connections"] for each in hosts]

    blue, green, _ = site.backends
    port, address = ((80, site.create([blue, green])) if mode == "nat" else
                     (direct_lab.PORT, direct_lab.create(site, [blue, green])))

    def switch_to(host):
        site.node.lbctl("lb", "port", "set", "lan", address, f"tcp:{port}",
                        f"target_backend={host.name}")
        await_outcomes(site.client, address, port, {host.name})

    if mode == "nat":
        site.node.lbctl("lb", "port", "remove", "lan", address, "udp:80")
    switch_to(blue)
    with Connections(site.client, [address], port, 3) as kept:
        switch_to(green)
        wait_for("the count", lambda: count_open() == [3, 0], COMMAND_PAUSE_S)
        assert list_connections(site, address, "--backend", "b1") == ["b1"] * 3
        with pytest.raises(Failure, match="still"):
            backend_command("drain", "b1", "--wait", "--timeout", "3")
        kept.check()
        backend_command("disable", "b1")
        assert [is_reset(client) for client in kept.clients] == [True] * 3
    backend_command("wait", "b1", "--timeout", str(LIMIT_S))


def test_resets_are_repeated_for_a_backend_that_limits_its_answers(site):
    """Before 6.0, Linux has the limit 1,000 by default. The firewall passes only the SYN."""
    b1, n = site.backends[0], 2500
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    b1.sysctl("net.ipv4.tcp_challenge_ack_limit", 1000)
    with listen(b1) as listener, ruled(b1, "ct state invalid drop"), \
            contextlib.ExitStack() as stack:
        address = serve_listener(site, b1, config={"traffic.self_test": "false"})
        for _ in range(n):
            stack.enter_context(connect(site.client, address, 80))
            stack.enter_context(listener.accept()[0])
        site.node.lbctl("lb", "backend", "disable", "lan", address, "b1")
        wait_for("the last reset", lambda: not b1.run(
            "ss", "-Htn", "state", "established", "sport", "9000"), COMMAND_PAUSE_S)
    b1.sysctl("net.ipv4.tcp_challenge_ack_limit", 2**31 - 1)


def test_a_connection_counts_only_for_the_backend_of_its_protocol(site):
    b1, address = site.backends[0], site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address,
        "backends": [backend(b1) | {"name": protocol} for protocol in ("tcp", "udp")],
        "ports": [{"protocol": protocol, "listen_port": "80", "target_backend": [protocol]}
                  for protocol in ("tcp", "udp")]})
    await_answer(site.client, address, 80)
    with Connections(site.client, [address], 80, 3):
        wait_for("the count", lambda: read_open(site, address) == {"tcp": 3, "udp": 0},
                 COMMAND_PAUSE_S)


def test_connections_count_for_a_backend_whose_port_has_changed(site):
    def backend_command(verb, *arguments):
        return site.node.lbctl("lb", "backend", verb, "lan", address, "b1", *arguments)

    b1 = site.backends[0]
    address = site.serve([b1])
    site.node.lbctl("lb", "port", "remove", "lan", address, "udp:80")
    with Connections(site.client, [address], 80, 3) as kept, Server(b1, 9000):
        backend_command("set", f"{b1.ipv4}:9000")
        wait_for("the new port", lambda: "9000" in site.node.run(
            "nft", "list", "set", "inet", "lbstate", "sent_ports_ip"))
        wait_for("the count", lambda: read_open(site, address) == {"b1": 3}, COMMAND_PAUSE_S)
        assert list_connections(site, address, "--backend", "b1") == ["b1"] * 3
        with pytest.raises(Failure, match="still"):
            backend_command("drain", "--wait", "--timeout", "3")
        kept.check()
        backend_command("disable")
        assert [is_reset(client) for client in kept.clients] == [True] * 3
