"""Staged records beside keepalived with use_vmac, and beside one that starts or stops wrongly."""
import contextlib
import socket
import time

import pytest

from fixture import FAMILIES, running_site
from lab import LIMIT_S, wait_for
from needs import require
from peers import Server, await_outcomes
from staged import PAUSE_S, Keepalived, Pairs, await_lbctl, connecting, find_answering, lbctl
from waiting import step

ETH_P_LBSTATE = 0x88b5


@pytest.fixture(scope="module")
def shared_site(keep):
    require("keepalived")
    site = keep(running_site(2))
    for node in site.nodes:
        keep(Server(node, 80))
    site.add_network()
    return site


def find_senders(site):
    """Returns the source MAC addresses of the next private frames that the nodes get."""
    found = set()
    for node in site.nodes:
        with node.entered():
            raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_LBSTATE))
        with raw:
            raw.settimeout(10)
            n_broadcasts = 0
            while n_broadcasts < 4:
                frame = raw.recv(2000)
                found.add(frame[6:12].hex(":"))
                n_broadcasts += frame[:6] == b"\xff" * 6
    return found


@pytest.mark.parametrize("prefixes", [("/24", "/64"), ("/32", "/128")], ids=["subnet", "host"])
def test_no_frame_has_the_virtual_mac_address(site, prefixes):
    n1, n2 = site.nodes
    pairs = Pairs(site)
    with Keepalived(pairs.all, prefixes, "use_vmac") as old:
        old.start(n2)
        old.await_master(n2)
        old.start(n1, 100)
        wait_for("the backup's interfaces", lambda: n1.run("ip", "link").count("00:00:5e") == 2)
        pairs.create({"traffic.staged": "true"})
        pairs.await_left_to(n2)
        assert find_senders(site) == {n1.mac, n2.mac}
        await_lbctl(n1, "status --check", "exit=0")


def test_take_over_and_give_back_with_a_virtual_mac_address(site):
    n1, n2 = site.nodes
    pairs = Pairs(site)
    with Keepalived(pairs.all, options="use_vmac") as old:
        old.start(n2)
        old.await_master(n2)
        pairs.create({"traffic.staged": "true"})
        pairs.await_left_to(n2)
        for verb, change, await_end in (("take-over", old.stop, pairs.await_served),
                                        ("give-back", old.start, pairs.await_left_to)):
            with connecting(site, pairs.all) as seen:
                command = n1.spawn(verb, n1.lab.build / "lbctl", "--socket", n1.socket, verb)
                pairs.await_staged(stage="yield")
                change(n2)
                await_end(n2)
                assert command.wait(LIMIT_S) == 0
            assert all(each <= {"n2", "b1", "reset"} for each in seen.values()), seen
        assert {each[:8] for each in find_answering(site, pairs.all[0])} == {"00:00:5e"}


def test_a_backup_sees_that_a_foreign_master_has_its_virtual_mac_address(site):
    master = site.backends[2]
    pairs = Pairs(site)
    with Keepalived(pairs.all, options="use_vmac") as old:
        old.start(master)
        old.await_master(master)
        for node in site.nodes:
            old.start(node, 100)
            wait_for("its interfaces", lambda: node.run("ip", "link").count("00:00:5e") == 2)
        pairs.create({"traffic.staged": "yield"})
        pairs.await_staged(answered_by="other")
        assert {each[:8] for each in find_answering(site, pairs.all[0])} == {"00:00:5e"}
        for node in site.nodes:
            old.stop(node)


@pytest.mark.parametrize("is_holder", (True, False), ids=("holder", "standby"))
def test_keepalived_starts_after_the_take_over(site, is_holder):
    n1, n2 = site.nodes
    # An interface has an IPv6 address only once, so there keepalived can't add the holder's.
    pairs = Pairs(site, FAMILIES[:1] if is_holder else FAMILIES)
    holder = n2 if is_holder else n1
    pairs.create({"traffic.prefer": holder.name}, "node")
    for address in pairs.all:
        wait_for("the holder", lambda: site.holder(address) is holder, PAUSE_S)
        await_outcomes(site.client, address, 80,
                       {"b1" if address in pairs.balanced else holder.name})
    # keepalived's late announcements would correct the client's cache, too.
    with Keepalived(pairs.all, options="garp_master_delay 0") as old:
        old.start(n2, 1)  # The lower its priority, the longer it pauses after a disturbance.
        old.await_master(n2)
        await_lbctl(n1, "status --check", "exit=1", f"MAC address {n2.mac}")
        assert [find_answering(site, each) for each in (pairs.balanced[0], pairs.floating[0])] == [
            {n2.mac, holder.mac}] * 2
        effect = "so lbstate doesn't use it" if is_holder else "so clients may reach it instead"
        text = await_lbctl(n1, "status --check", "exit=1", f"{effect}. A program on n2 has it",
                           "Stop that program", "`lbctl give-back`")
        assert "lbtrafficd --check" not in text, text
        for address in pairs.all:
            site.client.ip(f"neighbour replace {address} lladdr {holder.mac} dev eth0 nud stale")
        await_lbctl(n1, "give-back", "exit=0")
        for address in pairs.all:
            assert n2.mac in site.client.run("ip", "neighbour", "show", address)
        pairs.await_left_to(n2)


def test_the_status_warns_if_nobody_answers_for_a_staged_address(site):
    n1, n2 = site.nodes
    pairs = Pairs(site, FAMILIES[:1])
    pairs.create({"traffic.staged": "true"})
    await_lbctl(n1, "status --check", "exit=0", "No machine answers for the staged address",
                "`lbctl take-over`", *pairs.all)
    with Keepalived(pairs.all) as old:
        old.start(n2)
        pairs.await_left_to(n2)
        assert "No machine answers" not in lbctl(n1, "status")
        stopped = time.monotonic()
    await_lbctl(n1, "status", "No machine answers")
    assert time.monotonic() - stopped >= 10


@pytest.mark.parametrize("own, prefix, other", [
    ("198.51.100.1", 24, "198.51.100.2"), ("2001:db8:7::1", 64, None)], ids=["ipv4", "ipv6"])
def test_a_machines_own_address_is_not_taken_over(site, own, prefix, other):
    """No program lets go of that address, so its clients would fail once HAProxy stops."""
    n1, n2 = site.nodes
    family = FAMILIES[":" in own]
    with contextlib.ExitStack() as undo:
        for each in filter(None, (own, other)):
            n1.ip(f"address add {each}/{prefix} dev eth0" + (" nodad" if ":" in each else ""))
            undo.callback(n1.ip, f"address delete {each}/{prefix} dev eth0")
        n2.lbctl("network", "create", "own", "--type", "lan",
                 f"{family}.routes={own}/{128 if ':' in own else 32}")
        undo.callback(n2.lbctl, "network", "delete", "own")
        n2.lbctl("address", "create", "own", own, "traffic.staged=true")
        undo.callback(n2.lbctl, "address", "delete", "own", own)
        for line in f"address check own {own}", "take-over own --timeout 1":
            await_lbctl(n2, line, "exit=1", "this node's own address", "Add a VIP")
        assert n2.lbctl("address", "get", "own", own, "traffic.staged") == "true\n"

        step("with a parent, keepalived's VIP may be the only address in its subnet")
        n2.lbctl("network", "set", "own", "parent=eth0")
        await_lbctl(n2, f"address check own {own}", "exit=0", "another program of this node")
