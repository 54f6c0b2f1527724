"""The lbtrafficd of the previous release and this one take over from each other."""
import pytest

import direct_lab
from fixture import CHECKED, FAMILIES, running_site
from holders import await_recorded, gather
from lab import wait_for
from peers import Connections, Server, await_answer
from releases import build_release, restart, takes_over_table_and_flows


@pytest.fixture(scope="module")
def released():
    return build_release()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_takes_over_table_and_flows(site, released):
    takes_over_table_and_flows(site, released)


def test_takes_over_direct_connections(site, released):
    """The backends have changed, so only the node's flows lead to the first."""
    b1, b2, _ = site.backends
    addresses = [direct_lab.serve(site, [b1], family) for family in FAMILIES]
    with Connections(site.client, addresses, direct_lab.PORT, 20) as connections:
        for folder, host in ((released, b2), (site.lab.build, site.backends[2])):
            restart(site.node, folder)
            for family, address in zip(FAMILIES, addresses):
                direct_lab.set_backends(site, address, direct_lab.direct_backend(host, family))
                direct_lab.await_backends(site.client, address, host)
            connections.check()


def test_takes_over_floating_addresses(site, released):
    """The rules that silence the kernel must not outlast the release that vouches."""
    def are_known():
        return [address in node.run("nft", "list", "set", family, "lbstate", "placed")
                for family, address in zip(("arp", "inet"), addresses)]

    node = site.node
    addresses = [site.free_address(family) for family in FAMILIES]
    restart(node, released)
    with Server(node, 80):
        for address in addresses:
            site.write("POST", "networks/lan/addresses", {"listen_address": address})
            await_answer(site.client, address, 80)
        with Connections(site.client, addresses, 80, 2) as connections:
            restart(node, site.lab.build)
            wait_for("the rules to know the addresses", lambda: all(are_known()))
            connections.check()
            restart(node, released)
            connections.check()
            assert not any(are_known())


def test_each_stands_in_for_the_other(site, released):
    """Two nodes have no majority without the holder, so only their frames move the address."""
    restart(site.node, released)
    site.nodes += site.lab.add_cluster(1)
    addresses = [site.serve(site.backends, config=CHECKED)]
    for holder in site.nodes:
        gather(site, addresses, holder)
        holder.pull_cable()
        site.await_backends(addresses[0], *site.backends)
        holder.plug_in()
        await_recorded(site, addresses)
