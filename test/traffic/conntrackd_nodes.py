"""Three nodes that still run conntrackd keep their connections."""
import contextlib
import signal
import time

import pytest

from conntrackd import start_conntrackd
from fixture import COMMAND_PAUSE_S, FAMILIES, running_site
from lab import wait_for
from needs import require
from peers import Connections, await_answer, connect, exchange

NOT_COPIED = {"traffic.keep_connections": "false"}


@pytest.fixture(scope="module")
def shared_site(keep):
    require("conntrackd")
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    site.lab.await_serving()
    return site


def test_conntrackds_copy_of_a_used_connection_lasts_for_days(site):
    """An event during an exchange would leave the copy the 300 s of unacknowledged data."""
    address = site.serve(site.backends)

    def await_copy(node, client):
        return wait_for("the copy", lambda: node.run(
            "conntrack", "-L", "-p", "tcp", "--state", "ESTABLISHED", "-d", address,
            "--sport", str(client.getsockname()[1])), COMMAND_PAUSE_S)

    def scenario():
        other = next(node for node in site.nodes if node is not site.holder(address))
        with connect(site.client, address, 80) as used:
            await_copy(other, used)
            for _ in range(50):  # Then the rules no longer follow it, and give it their label.
                exchange(used)
            with connect(site.client, address, 80) as later:
                await_copy(other, later)  # The events come in order.
            assert int(await_copy(other, used).split()[2]) > 86400

    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.callback(start_conntrackd(node).stop)
        site.unless_moved(scenario)


def test_conntrackd_does_not_end_the_connections_that_lbstate_carries(site):
    """It would pass on the deletion of the former holder's flows."""
    address = site.serve(site.backends)
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.callback(start_conntrackd(node).stop)
        connections = stack.enter_context(Connections(site.client, [address], 80, 12))
        for _ in range(2):
            holder = site.holder(address)
            holder.lbctl("cluster", "evacuate", holder.name)
            holder.lbctl("cluster", "restore", holder.name)
            for _ in range(10):
                time.sleep(0.1)  # Nothing shows that no deletion is under way.
                connections.check()


def test_connections_survive_with_conntrackd(site):
    # Each node holds some of these, so all send and receive flows.
    addresses = [site.serve(site.backends, family, config=config)
                 for config in ({}, NOT_COPIED) for family in FAMILIES * 3]
    daemons = {node: start_conntrackd(node) for node in site.nodes}

    def open_connections():
        for address in addresses:
            await_answer(site.client, address, 80)
        return Connections(site.client, addresses, 80, 240)

    def has_flows(node):
        text = "".join(node.run("conntrack", "-L", "-f", family, "-p", "tcp", "--state",
                                "ESTABLISHED") for family in FAMILIES)
        return all(f"dst={client.getpeername()[0]} sport={client.getsockname()[1]} " in text
                   for client in connections.clients)

    with site.unless_moved(open_connections) as connections:
        for node in site.nodes:
            wait_for(f"all flows on {node}", lambda: has_flows(node))
        holder = site.holder(addresses[0])
        holder.pull_cable()
        for daemon in (holder.traffic, holder.store, daemons[holder]):
            daemon.stop(signal.SIGKILL)
        for server in site.servers:
            server.push()
        connections.check_pushed()
        connections.check()
