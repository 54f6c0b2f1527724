"""A pair: the clients that traffic.affinity_timeout remembers go along with their address."""
import ipaddress
import json
import signal
import time

import pytest

from fixture import COMMAND_PAUSE_S, FAMILIES, backend, running_site
from holders import await_cluster, await_only, await_recorded, gather
from lab import wait_for
from peers import ask, await_answer, connect

KEY = "traffic.affinity_timeout"
TIMEOUT_S = 600
COPIED_S = 2  # A crash loses no entry that is older.
N_CROWD = 16384
# The hash gives some of them to each backend.
SOURCES = {"ipv4": [f"192.0.2.{n}" for n in range(30, 60)],
           "ipv6": [f"2001:db8::{n:x}" for n in range(30, 60)]}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, default_failover=True))
    site.add_network()
    site.client.ip(*(f"address add {source}/24 dev eth0" for source in SOURCES["ipv4"]),
                   *(f"address add {source}/64 dev eth0 nodad" for source in SOURCES["ipv6"]))
    return site


@pytest.fixture
def site(shared_site):
    for node in shared_site.nodes:
        if not node.traffic.process:
            node.store.stop(signal.SIGKILL)
            node.boot()
    await_cluster(shared_site)
    shared_site.delete_all()
    for node in shared_site.nodes:
        await_no_entries(node)
    return shared_site


def family_of(address):
    return FAMILIES[":" in address]


def reached(site, addresses):
    return {ask(site.client, address, 80, source=source).backend
            for address in addresses for source in SOURCES[family_of(address)]}


def set_states(site, addresses, **states):
    """STATES has the backends by their names. Returns when the holder has the rules."""
    for address in addresses:
        site.set_backends(address, *(backend(host, family_of(address), state=states[host.name])
                                     for host in site.backends if host.name in states))
    later = site.create(site.backends[2:], config={"traffic.with": addresses[0]})
    await_answer(site.client, later, 80)


def serve(site, config=None):
    """Returns an address of each family, whose only backend is b1, their holder and its partner."""
    addresses = [site.serve(site.backends[:1], family,
                            config={KEY: str(TIMEOUT_S), **(config or {})}) for family in FAMILIES]
    return addresses, *gather(site, addresses)


def remember(site, addresses):
    """Makes all clients stay with b1, although the hash would now give some to b2."""
    assert reached(site, addresses) == {"b1"}
    set_states(site, addresses, b1="active", b2="active")


def evacuate(site, addresses, old, new):
    for verb, node in ("restore", new), ("evacuate", old), ("restore", old):
        wait_for(f"to {verb} {node}", lambda: [node.lbctl("cluster", verb, node.name)])
        if verb == "evacuate":
            await_only(site, addresses, [new])


def list_left_s(node, family="ipv4"):
    """Returns the seconds that each entry has left."""
    name = "affinity_clients_ip6" if family == "ipv6" else "affinity_clients_ip"
    if name not in node.run("nft", "--terse", "list maps inet"):
        return []
    listed = json.loads(node.run("nft", "-j", f"list map inet lbstate {name}"))["nftables"][1]
    return sorted(key["elem"]["expires"] for key, _ in listed["map"].get("elem", []))


def await_no_entries(node):
    wait_for(f"the entries to leave {node}",
             lambda: not any(list_left_s(node, family) for family in FAMILIES), COMMAND_PAUSE_S)


@pytest.mark.parametrize("source", ["listen", "node"])
def test_clients_stay_through_an_evacuation_and_the_way_back(site, source):
    addresses, old, new = serve(site, {"traffic.source": source})
    remember(site, addresses)
    assert list_left_s(new) == []
    evacuate(site, addresses, old, new)
    assert reached(site, addresses) == {"b1"}
    await_no_entries(old)

    set_states(site, addresses, b2="active")
    assert reached(site, addresses) == {"b2"}
    set_states(site, addresses, b1="active", b2="active")
    evacuate(site, addresses, new, old)
    assert reached(site, addresses) == {"b2"}


def test_an_entry_keeps_its_remaining_time(site):
    addresses, old, new = serve(site)
    start = time.monotonic()
    remember(site, addresses)
    time.sleep(6)
    before = list_left_s(old)
    evacuate(site, addresses, old, new)
    after = list_left_s(new)
    assert len(after) == len(before) > len(SOURCES["ipv4"])
    # The requests of the wait for the move renew one entry, which is the last.
    assert TIMEOUT_S - (time.monotonic() - start) - 2 <= after[0]
    assert after[-2] <= TIMEOUT_S - 4


def test_clients_stay_through_a_power_cut(site):
    def scenario(stalls):
        start = time.time()
        addresses, old, new = serve(site)
        remember(site, addresses)
        time.sleep(COPIED_S)
        old.cut_power()
        await_only(site, addresses, [new])
        names = reached(site, addresses)
        old.boot()
        await_cluster(site)
        if names != {"b1"}:
            stalls.fail(f"the clients have reached {names}", start)

    site.with_stalls(scenario)


@pytest.mark.parametrize("source", ["listen", "node"])
def test_a_shutdown_carries_even_the_newest_entries(site, source):
    def scenario(stalls):
        addresses, old, new = serve(site, {"traffic.source": source})
        start = time.time()
        assert reached(site, addresses) == {"b1"}
        old.shut_down()
        await_only(site, addresses, [new])
        counts = [len(list_left_s(new, family)) for family in FAMILIES]
        old.boot()
        await_cluster(site)
        site.delete_all()
        await_no_entries(new)
        # The waits use the client's default source, which for IPv6 is one of SOURCES.
        if counts != [len(SOURCES["ipv4"]) + 1, len(SOURCES["ipv6"])]:
            stalls.fail(f"{new} has got {counts} entries", start)

    site.with_stalls(scenario)


def test_the_holder_gets_the_entries_of_a_stand_in(site):
    addresses, old, new = serve(site)
    old.cut_off()
    try:
        await_only(site, addresses, [new])
        assert reached(site, addresses) == {"b1"}
    finally:
        old.plug_in()
    holder = await_recorded(site, addresses)
    set_states(site, addresses, b1="active", b2="active")
    wait_for("the entries", lambda: all(len(list_left_s(holder, family)) >= len(SOURCES[family])
                                        for family in FAMILIES), COMMAND_PAUSE_S)
    assert reached(site, addresses) == {"b1"}


def test_no_entry_moves_without_keep_connections(site):
    addresses, old, new = serve(site, {"traffic.keep_connections": "false"})
    remember(site, addresses)
    time.sleep(COPIED_S)
    evacuate(site, addresses, old, new)
    assert reached(site, addresses) == {"b1", "b2"}
    await_no_entries(old)


def test_a_drain_goes_on_after_a_move(site):
    addresses, old, new = serve(site)
    remember(site, addresses)
    address, source = addresses[0], SOURCES["ipv4"][0]
    with connect(site.client, address, 80, source=source):
        set_states(site, addresses, b1="drain", b2="active")
        evacuate(site, addresses, old, new)
        for each in SOURCES["ipv4"][1:]:
            wait_for(f"the move of {each}",
                     lambda: ask(site.client, address, 80, source=each).backend == "b2")
        assert ask(site.client, address, 80, source=source).backend == "b1"
    new.lbctl("lb", "backend", "wait", "lan", address, "b1")
    assert reached(site, addresses) == {"b2"}


def test_a_crowded_table_moves(site):
    """Its entries need several answers and transactions, and name a target that doesn't exist."""
    addresses, old, new = serve(site)
    remember(site, addresses)
    for node in new, old:
        node.traffic.stop(signal.SIGKILL)  # It would rebuild the rules after each command.
    first = ipaddress.ip_address("198.18.0.0")
    for start in range(0, N_CROWD, 2048):
        entries = ",".join(f"0:0 . {addresses[0]} . {first + n} expires 9m : 0:1"
                           for n in range(start, start + 2048))
        old.run("nft", "-f", "-",
                stdin=f"add element inet lbstate affinity_clients_ip {{ {entries} }}")
    for node in old, new:
        node.traffic.start()
    gather(site, addresses, old)
    evacuate(site, addresses, old, new)
    wait_for("all entries", lambda: len(list_left_s(new)) == N_CROWD + len(SOURCES["ipv4"]) + 1,
             COMMAND_PAUSE_S)
    assert reached(site, addresses) == {"b1"}
    await_no_entries(old)
