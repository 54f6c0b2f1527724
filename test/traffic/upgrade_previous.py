"""The lbtrafficd of the previous release and this one take over from each other."""
import pytest

import takeovers
from fixture import running_site
from releases import build_release


@pytest.fixture(scope="module")
def released():
    return build_release()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_takes_over_table_and_flows(site, released):
    takeovers.check_table_and_flows(site, released)


def test_takes_over_direct_connections(site, released):
    takeovers.check_direct_connections(site, released)


def test_takes_over_floating_addresses(site, released):
    takeovers.check_floating_addresses(site, released, vouches=True)


def test_each_stands_in_for_the_other(site, released):
    """It comes last, because it adds a node to the shared site."""
    takeovers.check_stand_ins(site, released)
