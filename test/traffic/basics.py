"""Three nodes lose a backend, and then a node. It needs no tool but `ip`."""
import time

import pytest

from carried_lab import COPIED_S
from fixture import CHECKED, FAMILIES, await_text, health, running_site
from holders import await_cluster, await_move, await_neighbour
from lab import wait_for
from peers import TCP, UDP, Connections, Server, ask, await_outcomes


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    return site


def take_lead(node):
    if not node.members()[node.name]["leads"]:
        node.request("POST", "/internal/cluster/transfer", {"server_name": node.name})
    return node.members()[node.name]["leads"]


def test_every_node_is_a_client(site):
    for family in FAMILIES:
        address = site.serve(site.backends, family)
        for node in site.nodes:
            await_outcomes(node, address, 80, {"b1", "b2", "b3"})


def test_dead_backend_gets_no_clients_and_every_member_shows_it(site):
    b1, b2, _ = site.backends
    with Server(b1, 9000):
        with Server(b2, 9000):
            address = site.serve([b1, b2], target_port="9000", config=CHECKED)
        for node in site.nodes:
            site.await_health(node, address, health([b1], [b2]))
            await_text("lb info", lambda: node.lbctl("lb", "info", "lan", address),
                       "online", "offline", "refused")
            await_text("the status", lambda: node.lbctl("status"), b2.ipv4, address)
        for kind in (TCP, UDP):
            await_outcomes(site.client, address, 80, {"b1"}, kind)


def test_holder_loses_its_cable(site):
    def connect_through_leader():
        site.await_backends(address, *site.backends)
        holder = site.holder(address)
        wait_for(f"{holder} to lead", lambda: take_lead(holder))
        opened = Connections(site.client, [address], 80, 10)
        time.sleep(COPIED_S)
        return holder, opened

    for family in FAMILIES:
        address = site.serve(site.backends, family)
        old, connections = site.unless_moved(connect_through_leader)
        with connections:
            old.pull_cable()
            new = await_move(site, address, old)
            site.await_backends(address, *site.backends)
            await_outcomes(site.client, address, 80, {"b1", "b2", "b3"}, UDP)
            connections.check()
        own = getattr(new, family)
        assert ask(new, getattr(site.backends[0], family), 8080).source == own
        old.plug_in()
        await_cluster(site)
        await_neighbour(site, address)
