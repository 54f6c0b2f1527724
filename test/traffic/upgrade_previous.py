"""The lbtrafficd of the previous release and this one take over from each other."""
import pathlib

import pytest

import takeovers
from cluster import Release
from fixture import CHECKED, Site, await_text, running_site
from lab import running_lab
from peers import Connections
from releases import build_release, restart


@pytest.fixture(scope="module")
def released():
    return build_release()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_a_node_returns_with_both_daemons(keep_for_test, released):
    """The previous release reads what this lbtrafficd has reported. It comes first, so that the
    shared site doesn't run beside its own."""
    def install(folder):
        restart(node, folder, lambda: node.member.restart(Release.in_folder(folder)))

    site = Site(keep_for_test(running_lab(released)), 1)
    node, (b1, b2, _) = site.node, site.backends
    site.add_network()
    install(pathlib.Path.cwd())
    working = site.serve([b1, b2], config=CHECKED)
    failing = site.create([b1], config=CHECKED | {"healthcheck.port": "1"})
    await_text("the health", lambda: node.lbctl("lb", "info", "lan", failing).lower(), "offline")
    with Connections(site.client, [working], 80, 10) as connections:
        install(released)
        connections.check()
    site.await_backends(working, b1, b2)
    assert node.records("health").keys() == {working, failing}
    site.serve([b2], config=CHECKED)


def test_takes_over_table_and_flows(site, released):
    takeovers.check_table_and_flows(site, released)


def test_takes_over_direct_connections(site, released):
    takeovers.check_direct_connections(site, released)


def test_takes_over_floating_addresses(site, released):
    takeovers.check_floating_addresses(site, released)


def test_each_stands_in_for_the_other(site, released):
    """It comes last, because it adds a node to the shared site."""
    takeovers.check_stand_ins(site, released)
