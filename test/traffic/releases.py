"""The lbtrafficd of an earlier release on a node, and what holds for each release."""
import pathlib

import programs
from fixture import FAMILIES
from lab import wait_for
from peers import TCP, UDP, Connections, ask, connect, exchange


def build_release(*commit):
    """Returns the folder of the programs of COMMIT, or else of the previous release."""
    return pathlib.Path(programs.build_release(*commit).lbstated).parent


def restart(node, folder):
    """Returns when the lbtrafficd in FOLDER has loaded its rules."""
    def rules():
        return node.run("nft", "--handle", "--terse", "list", "chain", "inet", "lbstate", "screen")

    before = wait_for("the first rules", rules)
    node.traffic.stop()
    node.traffic.command = [folder / "lbtrafficd" if str(word).endswith("/lbtrafficd") else word
                            for word in node.traffic.command]
    node.traffic.start()
    wait_for("other rules", lambda: rules() != before)


def table_handle(node):
    return node.run("nft", "--handle", "--terse", "list", "table", "inet", "lbstate").split("\n")[0]


def takes_over_table_and_flows(site, released):
    """The table is never replaced, so its elements translate all the time."""
    node = site.node
    node.on(site.front).put_on_bridge()
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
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
