"""Backups and traffic.close_offline, on one node."""
import contextlib
import errno
import json
import re
import select
import socket

import pytest

from fixture import CHECKED, await_text, backend, running_site
from lab import LIMIT_S, wait_for
from peers import TCP, UDP, Server, await_flow, await_outcomes, connect, exchange

CLOSING = CHECKED | {"traffic.close_offline": "true"}
METRICS_PORT = 9181


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.node.traffic.stop()
    site.node.traffic.start("--metrics-address", f"127.0.0.1:{METRICS_PORT}")
    site.add_network()
    return site


def squeezed(node, *arguments):
    """The output of an lbctl that must succeed, without its layout."""
    return " ".join(node.lbctl(*arguments).replace("|", " ").split())


def serve(site, hosts, backups, family="ipv4", config=None):
    address = site.create([], family, config=config)
    site.set_backends(address, *(backend(host, family) for host in hosts),
                      *(backend(host, family, backup=True) for host in backups))
    site.await_backends(address, *hosts)
    return address


def await_reset(client):
    """CLIENT sends nothing."""
    assert select.select([client], [], [], LIMIT_S)[0]
    assert client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET


def test_backups_serve_while_no_other_backend_is_usable(site):
    node = site.node
    b1, b2, b3 = site.backends
    address = serve(site, [b1, b2], [])

    def change(*words):
        node.lbctl("lb", "backend", words[0], "lan", address, *words[1:])

    change("add", "b3", b3.ipv4, "8080", "--backup", "--port", "tcp:80", "--port", "udp:80")
    change("drain", "b1")
    site.await_backends(address, b2)
    assert "served by its backups" not in squeezed(node, "status", "--check")
    assert f"Backup backends: 1 lan {address} -> b3: backup" in squeezed(node, "status")
    await_text("lb info", lambda: squeezed(node, "lb", "info", "lan", address),
               f"b3 {b3.ipv4} active backup 1 unchecked 0 0")
    change("disable", "b2")
    for kind in (TCP, UDP):
        await_outcomes(site.client, address, 80, {"b3"}, kind)
    for command in (["status", "--check"], ["lb", "check", "lan", address]):
        await_text(command[0], lambda: squeezed(node, *command),
                   "Port tcp/80 is served by its backups")
    change("enable", "b1")
    site.await_backends(address, b1)
    wait_for("the end of the warning",
             lambda: "served by its backups" not in squeezed(node, "status"))
    change("backup", "b3", "false")
    site.await_backends(address, b1, b3)
    change("backup", "b1", "true")
    site.await_backends(address, b3)
    with connect(node, "127.0.0.1", METRICS_PORT) as client:
        client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        found = re.findall(r'^lbtraffic_backend_backup\{.*backend="(.*)"\} (.*)$',
                           client.makefile().read(), re.MULTILINE)
    assert found == [("b1", "1"), ("b2", "0"), ("b3", "0")], found


def test_a_broken_backup_fails_no_client(site):
    """The node has no route to the first backup, and nothing listens at the second."""
    node = site.node
    b1, b2, b3 = site.backends
    address = site.create([])
    site.set_backends(address, backend(b1), backend(b2, target_port="9", backup=True),
                      backend(b3, backup=True),
                      {"name": "far", "target_address": "203.0.113.1", "backup": True})
    site.await_backends(address, b1)
    report = json.loads(node.lbctl("lb", "check", "lan", address, "-f", "json"))
    results = {step["subject"].split()[0]: step["result"] for step in report["steps"]
               if step["subject"].endswith(("tcp/8080", "tcp/9", "tcp/80"))}
    assert results == {"b1": "ok", "b2,": "warning", "b3,": "ok", "far,": "warning"}, report
    node.lbctl("status", "--check")


def test_only_close_offline_ends_connections(site):
    b1, b2, b3 = site.backends
    keeping = serve(site, [b1], [b2], config=CHECKED)
    closing = serve(site, [b1], [b2], config=CLOSING)
    spread = serve(site, [b1], [b2, b3], "ipv6", config=CLOSING)

    with connect(site.client, keeping, 80) as kept, connect(site.client, closing, 80) as closed, \
            connect(site.client, spread, 80) as closed_too:
        for client in (kept, closed, closed_too):
            assert exchange(client).backend == "b1"
        site.servers[0].close()
        await_reset(closed)
        await_reset(closed_too)
        wait_for("the resets of the backend", lambda: len(site.servers[0].connections) == 1)
        site.await_backends(keeping, b2)
        assert exchange(kept).backend == "b1"

    site.await_backends(spread, b2, b3)
    for address in (keeping, closing):
        await_outcomes(site.client, address, 80, {"b2"}, UDP)
    with connect(site.client, keeping, 80) as kept, connect(site.client, closing, 80) as closed, \
            connect(site.client, keeping, 80, UDP) as kept_flow, \
            connect(site.client, closing, 80, UDP) as closed_flow:
        for client in (kept, closed, kept_flow, closed_flow):
            assert exchange(client).backend == "b2"
        site.servers[0] = Server(b1, 8080)
        await_reset(closed)
        await_flow(closed_flow, {"b1"})
        for kind in (TCP, UDP):
            await_outcomes(site.client, keeping, 80, {"b1"}, kind)
        assert exchange(kept).backend == exchange(kept_flow).backend == "b2"
        site.node.lbctl("lb", "set", "lan", keeping, "traffic.close_offline=true")
        await_reset(kept)


def test_dead_resets_only_clients_that_have_somewhere_to_go(site):
    def await_status(*expected):
        wait_for(f"the targets to be {expected}", lambda: expected == tuple(
            each.get("cause", each["status"]) for each in
            site.node.records("health").get(address, {}).get("targets", [])))

    def open_to(name):
        while exchange(client := stack.enter_context(connect(site.client, address, 80))
                       ).backend != name:
            client.close()
        return client

    b1, b2, _ = site.backends
    address = site.free_address()
    with contextlib.ExitStack() as stack, Server(b2, 8008) as second:
        with Server(b1, 8008) as first:
            first.statuses = second.statuses = {"/": 200}
            site.write("POST", "networks/lan/load-balancers", {
                "listen_address": address, "backends": [backend(b1), backend(b2)],
                "config": CHECKED | {"traffic.close_offline": "dead", "healthcheck.type": "http",
                                     "healthcheck.port": "8008"},
                "ports": [{"protocol": "tcp", "listen_port": "80",
                           "target_backend": ["b1", "b2"]}]})
            await_outcomes(site.client, address, 80, {"b1", "b2"})
            clients = [open_to("b1"), open_to("b2")]
            first.statuses = {}
            await_status("answer", "online")
            second.statuses = {}
            await_status("answer", "answer")
        await_status("refused", "answer")
        assert [exchange(client).backend for client in clients] == ["b1", "b2"]
        second.statuses = {"/": 200}
        await_reset(clients[0])
        assert exchange(clients[1]).backend == "b2"


def test_close_offline_needs_no_udp_port(site):
    """With one, each change of the service makes the daemon look at its flows anyway."""
    b1, b2, _ = site.backends
    address = site.free_address()

    def change(*words):
        site.node.lbctl("lb", "backend", words[0], "lan", address, *words[1:])

    site.node.lbctl("lb", "create", "lan", address, "--port", "tcp:80",
                    "traffic.close_offline=true")
    change("add", f"{b2.ipv4}:8080", "--backup")
    site.await_backends(address, b2)
    with connect(site.client, address, 80) as client:
        exchange(client)
        change("add", f"{b1.ipv4}:8080")
        await_reset(client)


def test_a_backup_serves_until_a_new_backend_has_passed(site):
    """A target without a result is neither usable nor offline, so close_offline ends nothing."""
    node = site.node
    b1, b2, _ = site.backends
    with Server(b2, 8008), b1.make_socket(b1.ipv4) as slow:
        slow.bind((b1.ipv4, 8008))
        slow.listen()
        slow.settimeout(LIMIT_S)
        address = site.serve([b1])
        with connect(site.client, address, 80) as earlier:
            assert exchange(earlier).backend == "b1"
            site.write("PATCH", f"networks/lan/load-balancers/{address}", {
                **site.targets([backend(b1), backend(b2, backup=True)]),
                "config": CLOSING | {"healthcheck.type": "http", "healthcheck.port": "8008",
                                     "healthcheck.timeout": "600", "healthcheck.interval": "600",
                                     "healthcheck.initial": "offline"}})
            with slow.accept()[0] as probe:
                await_outcomes(site.client, address, 80, {"b2"})
                await_text("the status", lambda: squeezed(node, "status", "--check"),
                           "Port tcp/80 is served by its backups")
                with connect(site.client, address, 80) as spare:
                    assert (exchange(earlier).backend, exchange(spare).backend) == ("b1", "b2")
                    probe.send(b"HTTP/1.0 200 OK\r\n\r\n")
                    await_reset(spare)
            await_outcomes(site.client, address, 80, {"b1"})
            assert exchange(earlier).backend == "b1"


def test_each_port_falls_back_by_its_own_check(site):
    """b1 is a database's primary, and the backup of the port of its replica b2."""
    node = site.node
    b1, b2, _ = site.backends
    address = site.free_address()
    with Server(b1, 8008) as primary, Server(b2, 8008) as replica:
        primary.statuses = {"/write": 200, "/read": 200}
        replica.statuses = {"/read": 200}
        site.write("POST", "networks/lan/load-balancers", {
            "listen_address": address,
            "config": CLOSING | {"healthcheck.port": "8008", "healthcheck.initial": "offline",
                                 "tcp.80.healthcheck.http_path": "/write",
                                 "tcp.81.healthcheck.http_path": "/read"},
            "backends": [backend(b1), backend(b2), backend(b1, name="spare", backup=True)],
            "ports": [{"protocol": "tcp", "listen_port": port, "target_backend": ["b2", other]}
                      for port, other in (("80", "b1"), ("81", "spare"))]})
        await_outcomes(site.client, address, 80, {"b1"})
        await_outcomes(site.client, address, 81, {"b2"})
        with connect(site.client, address, 80) as writer, \
                connect(site.client, address, 81) as reader:
            assert (exchange(writer).backend, exchange(reader).backend) == ("b1", "b2")
            replica.statuses = {}
            await_reset(reader)
            await_outcomes(site.client, address, 81, {"b1"})
            for command in (["status", "--check"], ["lb", "check", "lan", address]):
                await_text(command[0], lambda: squeezed(node, *command),
                           "Port tcp/81 is served by its backups")
            with connect(site.client, address, 81) as spare:
                assert exchange(spare).backend == "b1"
                replica.statuses = {"/read": 200}
                await_reset(spare)
            assert exchange(writer).backend == "b1"
