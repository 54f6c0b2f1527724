"""The lbtrafficd in the folder RELEASED and this one take over from each other."""
import re

import direct_lab
from fixture import CHECKED, FAMILIES
from holders import await_recorded, gather
from lab import wait_for
from peers import TCP, UDP, Connections, Server, ask, await_answer, connect, exchange
from releases import restart, table_handle


def check_table_and_flows(site, released):
    """The table is never replaced, so its elements translate all the time."""
    def list_sets():
        return set(re.findall(r"^\t(?:set|map) (\w+)", node.run(
            "nft", "--terse", "list", "table", "inet", "lbstate"), re.M))

    node = site.node
    node.on(site.front).put_on_bridge()
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    own_sets = list_sets()
    restart(node, released)
    node.run("nft", "delete", "table", "inet", "lbstate")
    site.serve(site.backends)
    for address in addresses:
        site.await_backends(address, *site.backends)
    handle = table_handle(node)
    with Connections(site.client, addresses, 80, 20) as connections, \
            connect(site.client, addresses[0], 80, UDP) as flow:
        answer = exchange(flow)
        for folder in (site.lab.build, released, site.lab.build):
            restart(node, folder)
            assert table_handle(node) == handle
            connections.check()
            assert exchange(flow) == answer
            for address in addresses:
                for kind in (TCP, UDP):
                    assert ask(site.client, address, 80, kind).source == address
    assert list_sets() == own_sets


def check_direct_connections(site, released):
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


def check_floating_addresses(site, released):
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
            wait_for("the rules to know the addresses", lambda: all(are_known()))


def check_stand_ins(site, released):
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
