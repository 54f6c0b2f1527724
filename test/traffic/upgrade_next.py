"""lbtrafficd and the additions of test/upgrade/next_additions.c."""
import json
import pathlib

import pytest

from fixture import CHECKED, await_text, running_site
from lab import wait_for
from other_programs import NEXT, build_whole
from releases import restart


@pytest.fixture(scope="module")
def shared_site(keep, tmp_path_factory):
    """Its schema is the previous one for its programs."""
    folder = tmp_path_factory.mktemp("next")
    (folder / "lbtrafficd").symlink_to(pathlib.Path("test/upgrade/lbtrafficd-next").resolve())
    site = keep(running_site(1))
    site.add_network()
    site.next_folder = folder
    site.node.member.restart(NEXT._replace(lbstated=str(pathlib.Path(NEXT.lbstated).resolve())))
    return site


def test_a_behaviour_begins_with_its_switch(site):
    def await_second_try(address, wanted):
        def attempt():
            info = json.loads(node.lbctl("lb", "info", "lan", address, "--format", "json"))
            return {check["second_try"] for check in info.get("checks", [])} == {wanted}
        wait_for(f"second_try of {address} to be {wanted}", attempt)

    node = site.node
    addresses = [site.serve(site.backends, config=CHECKED)]
    await_second_try(addresses[0], True)
    restart(node, site.next_folder)
    addresses.append(site.serve(site.backends, config=CHECKED))
    for address in addresses:
        await_second_try(address, False)

    node.lbctl("lb", "set", "lan", addresses[1], "healthcheck.second_try=false")
    for _ in "the running daemon", "a new one":
        await_second_try(addresses[0], True)
        await_second_try(addresses[1], False)
        site.await_backends(addresses[0], *site.backends)
        restart(node, site.next_folder)


def test_old_daemon_holds_nothing_that_it_misreads(site):
    def set_failover(value):
        site.write("PATCH", "networks/lan", {"config": {"traffic.failover_ms": value}})

    def await_release():
        wait_for("no holder", lambda: address not in node.records("holder"))
        wait_for("the kernel to release the address", lambda: address not in node.run(
            "nft", "list", "set", "inet", "lbstate", "held_ip"))
        await_text("the status", lambda: " ".join(node.lbctl("status").split()),
                   "is too old for traffic.failover_ms")

    node = site.node
    address = site.serve(site.backends)
    set_failover("3000")
    restart(node, build_whole())
    await_release()
    set_failover("800")
    site.await_backends(address, *site.backends)
    set_failover("801")
    await_release()
    restart(node, site.next_folder)
    site.await_backends(address, *site.backends)
