"""A cluster of the previous release is upgraded node by node, while it serves clients."""
import pathlib
import time

import pytest

from cluster import Release, step
from fixture import CHECKED, FAMILIES, Site, await_text
from holders import translates
from lab import LIMIT_S, running_lab, wait_for
from other_programs import build_whole
from peers import Connections, connect
from releases import restart


@pytest.fixture(scope="module")
def released():
    return build_whole()


def test_connections_outlive_an_upgrade_the_way_back_and_another_upgrade(keep_for_test, released):
    """Each stage opens connections, and ends with moves of all addresses."""
    def install(folder):
        holders = [site.holder(address) for address in addresses]
        for node in site.nodes:
            restart(node, folder, lambda: node.member.restart(Release.in_folder(folder)))
            node.run(folder / "lbctl", "--socket", node.socket, "status", "--ready", "--check",
                     "--wait", "--timeout", LIMIT_S)
            open_and_check()
        assert [site.holder(address) for address in addresses] == holders

    def open_and_check():
        opened.append(keep_for_test(Connections(site.client, addresses, 80, 6)))
        for connections in opened:
            connections.check()

    def move_all():
        site.lab.await_serving()
        for giver in {site.holder(address) for address in addresses}:
            giver.lbctl("cluster", "evacuate", giver.name)
            assert not any(translates(giver, address) for address in addresses)
            open_and_check()
            giver.lbctl("cluster", "restore", giver.name)

    site, current = Site(keep_for_test(running_lab(released)), 3), pathlib.Path.cwd()
    site.add_network()
    addresses = [site.serve(site.backends, family, config=CHECKED) for family in FAMILIES]
    opened = []
    open_and_check()
    for name, folder in ("upgrade", current), ("way back", released), ("upgrade", current):
        step(name)
        install(folder)
        addresses.append(site.serve(site.backends, config=CHECKED))
        move_all()

    step("the new schema")
    site.node.lbctl("cluster", "update-schema")
    site.node.lbctl("lb", "set", "lan", addresses[0], "traffic.port_reuse=false")
    move_all()


def test_upgrade_at_2000_connections_a_second(keep_for_test, released):
    """No client fails. The reuse of ports begins with the new schema."""
    site, current = Site(keep_for_test(running_lab(released)), 2), pathlib.Path.cwd()
    site.add_network()
    for host in site.backends:
        host.spawn("backend", current / "bench/backend", 9080)
        wait_for("the backend", lambda: ":9080" in host.run("ss", "-Hltn"))
    address = site.create(site.backends, target_port="9080")
    connect(site.client, address, 80).close()
    site.client.ip(*(f"address add 192.0.2.{i} dev eth0" for i in range(101, 120)))
    clients = site.client.spawn("arrivals", current / "bench/arrivals", "tcp", address, 80,
                                site.client.ipv4, 20, 2000, int(time.monotonic() * 1e6), LIMIT_S)
    for node in site.nodes:
        restart(node, current, lambda: node.member.restart(Release.in_folder(current)))
        site.lab.await_serving()
        time.sleep(2)
    holder = site.holder(address)
    assert "reusing_ip" not in holder.run("nft", "--terse", "list table inet lbstate")
    holder.lbctl("cluster", "update-schema")
    await_text("the set", lambda: holder.attempt("nft", "list set inet lbstate reusing_ip").stdout,
               address)
    time.sleep(2)
    clients.terminate()
    assert clients.wait() == 0
    seconds = [line.split() for line in site.client.log("arrivals").read_text().splitlines()]
    assert sum(int(each[1]) for each in seconds) > 10000
    assert [each for each in seconds if each[3] != "0"] == []
