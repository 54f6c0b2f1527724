"""A node of 0.2.0 to 0.5.0 is upgraded with a stop. Its lbtrafficd alone gets no address."""
import pathlib

import pytest

from cluster import Release
from fixture import FAMILIES, Site, await_text, running_site
from lab import running_lab, wait_for
from other_programs import LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0, build_whole
from peers import UDP, Connections, connect, exchange
from releases import restart, table_handle


@pytest.fixture(scope="module", params=[LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0])
def released(request):
    return build_whole(request.param)


def test_takes_over_table_and_flows(keep_for_test, released):
    build = pathlib.Path.cwd()
    site = Site(keep_for_test(running_lab(released)), 1)
    node = site.node
    site.add_network()
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    handle = table_handle(node)
    with Connections(site.client, addresses, 80, 20) as connections, \
            connect(site.client, addresses[0], 80, UDP) as flow:
        answer = exchange(flow)
        restart(node, build, lambda: node.member.restart(Release.in_folder(build)))
        assert table_handle(node) == handle
        connections.check()
        assert exchange(flow) == answer
        for address in addresses:
            site.await_backends(address, *site.backends)


def test_old_daemon_holds_nothing(keep_for_test, released):
    site = keep_for_test(running_site(1))
    node = site.node
    site.add_network()
    address = site.serve(site.backends)
    restart(node, released)
    wait_for("no holder", lambda: address not in node.records("holder"))
    await_text("the status", lambda: " ".join(node.lbctl("status").split()),
               "is too old for this lbstated")
    restart(node, site.lab.build)
    site.await_backends(address, *site.backends)
