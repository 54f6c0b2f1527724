"""Three nodes: who holds an address, and what clients see when parts of the cluster fail."""
import contextlib
import signal
import subprocess
import time

import pytest

from fixture import CHECKED, await_text, health, running_site
from holders import await_cluster, await_move, await_neighbour, gather
from lab import wait_for
from needs import require
from peers import Connections, Server, await_outcomes


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    return site


def test_every_member_shows_health_to_incus(site):
    require("incus")
    b1, b2, _ = site.backends
    with Server(b1, 9000):
        address = site.create([b1, b2], target_port="9000", config=CHECKED)
        for node in site.nodes:
            site.await_health(node, address, health([b1], [b2]))
            await_text("incus' info", lambda: site.incus(
                node, "network", "load-balancer", "info", "lan", address), "online", "offline")


def test_frozen_or_killed_daemon_loses_its_address(site):
    address = site.serve(site.backends)
    for how in (signal.SIGSTOP, signal.SIGKILL):
        old = site.holder(address)
        old.traffic.send(how)
        await_move(site, address, old)
        await_neighbour(site, address)
        site.await_backends(address, *site.backends)
        if how == signal.SIGSTOP:
            old.traffic.send(signal.SIGCONT)
        else:
            old.traffic.reap(-how)
            old.traffic.start()
        await_cluster(site)
        await_neighbour(site, address)
        await_outcomes(old, address, 80, {"b1", "b2", "b3"})


def test_evacuation_moves_addresses_first(site):
    addresses = [site.serve(site.backends) for _ in range(6)]
    old = site.holder(addresses[0])
    wait_for("the evacuation", lambda: [old.lbctl("cluster", "evacuate", old.name)])
    status = wait_for("the leader's view", lambda: not (
        view := old.request("GET", "/internal/traffic/status"))["own_view"] and view)
    assert len(status["addresses"]) == len(addresses), status
    assert old.name not in [each["member"] for each in status["addresses"]], status
    old.traffic.stop()
    old.pull_cable()
    for address in addresses:
        site.await_backends(address, *site.backends)
    old.plug_in()
    old.traffic.start()
    wait_for("the return", lambda: [old.lbctl("cluster", "restore", old.name)])
    await_cluster(site)


def test_restarts_move_no_address(site):
    address = site.serve(site.backends)

    def restart(name, how):
        site.await_backends(address, *site.backends)
        with Connections(site.client, [address], 80, 100) as connections:
            daemon = getattr(site.holder(address), name)
            daemon.stop(how)
            daemon.start()
            await_cluster(site)
            site.delete(site.serve(site.backends))
            connections.check()

    for name in ("traffic", "store"):
        for how in (signal.SIGTERM, signal.SIGKILL):
            site.unless_moved(lambda: restart(name, how))


@pytest.mark.parametrize("order", [("traffic", "store"), ("store", "traffic")], ids="-".join)
def test_leader_keeps_its_address_while_both_daemons_are_stopped(site, order):
    """The next leader gets no lease that says "stopping"."""
    def scenario():
        wait_for("the holder to lead", lambda: holder.members()[holder.name]["leads"] or
                 not holder.lbctl("cluster", "transfer", holder.name))
        await_cluster(site)
        with Connections(site.client, [address], 80, 10) as connections:
            for name in order:
                getattr(holder, name).stop()
            time.sleep(2)
            holder.store.start()
            holder.traffic.start()
            await_cluster(site)
            connections.check()

    address = site.serve(site.backends)
    holder, *_ = gather(site, [address])
    site.unless_moved(scenario)


def test_node_whose_rules_are_refused_holds_nothing(site):
    address = site.serve(site.backends)
    old = site.holder(address)
    table = old.run("nft", "list", "tables").strip()
    # The kernel lets only its owner change such a table, and deletes it with the owner.
    with old.entered(), subprocess.Popen(["nft", "-i"], stdin=subprocess.PIPE, text=True) as owner:
        print(f"delete {table}; add {table} {{ flags owner; }}", file=owner.stdin, flush=True)
        await_move(site, address, old)
        site.await_backends(address, *site.backends)
        await_text("the status", lambda: old.lbctl("status"), "not permitted")
    await_cluster(site)
    assert address in old.run("nft", "list", *table.split())


def test_traffic_outlives_the_store(site):
    b1, b2, _ = site.backends
    with contextlib.ExitStack() as stack:
        stack.enter_context(Server(b1, 9001))
        second = stack.enter_context(Server(b2, 9001))
        address = site.serve([b1, b2], target_port="9001", config=CHECKED)
        survivor, *lost = site.nodes
        for node in lost:
            node.store.stop(signal.SIGKILL)
        await_text("the status", lambda: survivor.attempt(
            site.lab.build / "lbctl", "--socket", survivor.socket, "status").stdout, "n2", "n3")
        site.await_backends(address, b1, b2)
        connections = stack.enter_context(Connections(site.client, [address], 80, 10))

        survivor.store.stop(signal.SIGKILL)
        second.close()
        site.await_backends(address, b1)

        for node in site.nodes:
            node.traffic.stop(signal.SIGKILL)
            node.traffic.start()
        site.client.ip("neighbour flush all")
        site.await_backends(address, b1)
        connections.check()

        for node in site.nodes:
            node.store.start()
        await_cluster(site)
        site.await_health(survivor, address, health([b1], [b2]))
