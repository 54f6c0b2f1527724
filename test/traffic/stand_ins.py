"""Two nodes, and then three: addresses move without a majority, and end with one holder."""
import contextlib
import shutil
import signal
import time

import pytest

from fixture import CHECKED, FAMILIES, await_text, dropping, running_site
from holders import PAUSE_S, PROOF_S, TAKEN, await_only, await_recorded, events, gather, translates
from lab import LIMIT_S, Failure, Node, wait_for
from peers import Connections, Server, ask, outcome
from stalls import PAUSED_ENOUGH_S


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, default_failover=True))
    site.add_network()
    return site


def set_failover(site, value):
    site.write("PATCH", "networks/lan", {"config": {"traffic.failover_ms": value}})


def check(node):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status", "--check")


def await_check(node, passes, *words):
    def attempt():
        result = check(node)
        text = " ".join(result.stdout.split())
        if (result.returncode == 0) != passes or not all(word in text for word in words):
            raise Failure(text)
        return True
    wait_for(f"a check that {'passes' if passes else 'fails'} with {words}", attempt, PAUSE_S)


def serve_both_families(site, **options):
    return [site.serve(site.backends[:1], family, **options) for family in FAMILIES]


def test_values_are_checked(site):
    for value in ("99", "10001", "fast"):
        result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                   "network", "set", "lan", f"traffic.failover_ms={value}")
        assert result.returncode != 0 and "traffic.failover_ms" in result.stderr, result
    for value in ("100", "10000", "120"):
        set_failover(site, value)


def test_no_client_is_refused_after_the_switch_was_off(site):
    """The nodes keep their carriers, so their probes fail. A backend that has died meanwhile is
    found after the return."""
    def find_offline():
        return [line for line in holder.traffic.log.read_text()[logged:].splitlines()
                if "A target is offline" in line and '"tcp"' in line]

    b1, b2, b3 = site.backends
    addresses = [site.serve([host], config={"healthcheck": "true", "traffic.source": source})
                 for host, source in ((b1, "listen"), (b2, "node"))]
    dying = site.serve([b3], config={"healthcheck": "true"})
    holder, _ = gather(site, [*addresses, dying])
    logged = len(holder.traffic.log.read_text())
    with contextlib.ExitStack() as stack:
        with dropping(site, ""):
            b3.cut_off()
            stack.callback(b3.plug_in)
            wait_for("offline targets", lambda: len(find_offline()) >= 3, PAUSE_S)
        outcomes, end = set(), time.monotonic() + 5
        while time.monotonic() < end or not outcomes >= {"b1", "b2"}:
            outcomes |= {outcome(ask, site.client, each, 80, timeout_s=0.05) for each in addresses}
            assert outcomes <= {"b1", "b2", "silent"} and time.monotonic() < end + LIMIT_S
            time.sleep(0.01)
        assert not any("traffic.source=node" in line for line in find_offline())
        wait_for("a refusal", lambda: outcome(ask, site.client, dying, 80, timeout_s=0.2) ==
                 "refused")
    site.lab.await_serving()


def test_another_cluster_on_the_link_holds_up_nothing(site):
    """Its records have a higher revision, and its member's id is one of ours."""
    def revision(node):
        return node.request("GET", "/2.0")["revision"]

    addresses = [site.serve(site.backends[:1])]
    old, new = gather(site, addresses)
    stranger = Node(site.lab, "stranger", 50)
    stranger.store.start()
    stranger.await_ready()
    stranger.traffic.start()
    stranger.lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.64/28")
    while (number := revision(stranger)) < revision(new) + 10:
        stranger.request("PATCH", "/2.0/networks/lan", {"description": str(number)})
    wait_for("the nodes to hear it", lambda: stranger.mac in str(
        new.request("GET", "/internal/traffic/lease")), PAUSE_S)
    old.pull_cable()
    await_only(site, addresses, [new])
    old.plug_in()
    for daemon in (stranger.traffic, stranger.store):
        daemon.stop()
    stranger.pull_cable()
    await_recorded(site, addresses)


def test_second_machine_takes_over_and_keeps_the_addresses(site):
    b1 = site.backends[0]

    def scenario(stalls):
        with contextlib.ExitStack() as stack:
            server = stack.enter_context(Server(b1, 9000))
            old, new = gather(site, addresses)
            n_before = len(events(new, TAKEN))
            start = time.time()
            old.pull_cable()
            await_only(site, addresses, [new])
            taken = events(new, TAKEN)[n_before:]
            if not all("That machine has been silent" in each["reason"] for each in taken):
                old.plug_in()
                stalls.fail(f"the move wasn't the quick one: {taken}", start - PROOF_S)
            assert {(each["address"], each["from"]) for each in taken} == {
                (address, old.name) for address in addresses}, taken
            await_check(new, True, f"{new.name} stands in for the holder, {old.name}",
                        f"{new.name} online running")
            await_text("lb check", lambda: new.lbctl("lb", "check", "lan", addresses[0]),
                       f"holder ({new.name}): It stands in", f"tcp/9000 ({new.name}): It answers")

            print("The stand-in checks the backends, and outlives a restart.")
            server.close()
            await_check(new, False, "all are offline")
            stack.enter_context(Server(b1, 9000))
            await_check(new, True)
            connections = stack.enter_context(Connections(site.client, addresses, 80, 10))
            new.traffic.stop()
            new.traffic.start()
            await_check(new, True, "stands in")
            connections.check()

            start = time.time()
            old.plug_in()
            if await_recorded(site, addresses) is old:
                # It may get its lease before it has asked the link.
                stalls.fail(f"the addresses have returned to {old}", start)
            connections.check()
            await_check(old, True)

    set_failover(site, "120")
    with Server(b1, 9000):
        addresses = serve_both_families(site, target_port="9000", config=CHECKED)
    site.with_stalls(scenario)


def test_holder_that_starts_with_its_old_rules_takes_nothing_back(site):
    """The quorum returns at once, so the holder gets its records together with its first lease."""
    def scenario(stalls):
        old, new = gather(site, addresses)
        old.traffic.stop()
        old.store.stop()
        await_only(site, addresses, [new])
        with Connections(site.client, addresses, 80, 10) as connections:
            start = time.time()
            old.store.start()
            old.traffic.start()
            old.await_ready()
            if await_recorded(site, addresses) is old:
                stalls.fail(f"the addresses have returned to {old}", start)
            connections.check()

    addresses = serve_both_families(site)
    site.with_stalls(scenario)


def test_holder_without_lbstated_tells_of_a_recovery_on_the_link(site):
    """The store keeps the backend as offline. A new lbstated has no lease of the holder."""
    b1 = site.backends[0]
    with Server(b1, 9000):
        address = site.serve([b1], target_port="9000", config=CHECKED)
        holder, other = gather(site, [address])
    await_text("the stored health", lambda: str(other.records("health")), "offline")
    holder.store.stop(signal.SIGKILL)
    try:
        other.store.stop()
        other.store.start()
        await_check(other, False, "all are offline")
        with Server(b1, 9000):
            await_check(other, True, "heard on the link, but sends no report")
    finally:
        holder.store.start()
    site.lab.await_serving()


@pytest.mark.parametrize("remedy", ["sysctl", "route"])
def test_second_interface_on_the_switch_keeps_no_address(site, remedy):
    """The routes stay on the first interface without its carrier, so the majority is gone, too."""
    addresses = serve_both_families(site)
    old, new = gather(site, addresses)
    site.lab.switch.ip(f"link add second master {site.front.name} up type veth "
                       f"peer name eth1 netns {old.path}")
    old.ip("link set eth1 up", "address add 192.0.2.21/24 dev eth1",
           "address add 2001:db8::21/64 dev eth1 nodad")
    try:
        old.pull_cable()
        await_only(site, addresses, [new])
        await_check(new, True, f"{new.name} stands in for the holder, {old.name}")
        await_check(old, False, "eth0 has no carrier")

        print("A node that routes around the dead interface serves on the other one.")
        if remedy == "route":
            old.ip("route prepend 192.0.2.0/24 dev eth1",
                   "route add 2001:db8::/64 dev eth1 metric 1")
        else:
            for family in FAMILIES:
                old.sysctl(f"net.{family}.conf.eth0.ignore_routes_with_linkdown", 1)
        new.ip("neighbour flush all")  # It knows former MAC addresses of the other node.
        site.lab.await_serving()
    finally:
        old.ip("link delete eth1")
        old.plug_in()
        for host in (new, site.client, *site.backends):  # They know the MAC address of eth1.
            host.ip(f"neighbour flush to {old.ipv4}")
        for family in FAMILIES:
            old.sysctl(f"net.{family}.conf.eth0.ignore_routes_with_linkdown", 0)
    site.lab.await_serving()


def test_evacuated_node_stands_in_and_hands_back(site):
    addresses = [site.serve(site.backends[:1])]
    holder, other = gather(site, addresses)
    wait_for("the evacuation", lambda: [holder.lbctl("cluster", "evacuate", other.name)])
    time.sleep(PROOF_S)
    holder.pull_cable()
    await_only(site, addresses, [other])
    holder.plug_in()
    wait_for("the hand-back", lambda: await_only(site, addresses, site.nodes) is holder)
    wait_for("the return", lambda: [holder.lbctl("cluster", "restore", other.name)])


def test_holder_with_an_empty_server_is_replaced(site):
    addresses = [site.serve(site.backends[:1])]
    old, new = gather(site, addresses)
    state, aside = old.member.state, old.member.state.with_name("aside")
    old.store.stop()
    state.rename(aside)
    old.store.start()
    assert await_only(site, addresses, [new]) and events(old, "All records are gone")
    await_check(old, False, "has become an empty server")
    old.store.stop()
    shutil.rmtree(state)
    aside.rename(state)
    old.store.start()
    await_recorded(site, addresses)


def test_pauses_and_restarts_move_nothing(site):
    def scenario(stalls):
        start = time.time()
        holder, other = gather(site, addresses)
        n_before = len(events(other, TAKEN))
        for paused in ([holder], [other], [holder, other]):
            daemons = [daemon for node in paused for daemon in (node.store, node.traffic)]
            for daemon in daemons:
                daemon.send(signal.SIGSTOP)
            time.sleep(0.4)
            for daemon in daemons:
                daemon.send(signal.SIGCONT)
            time.sleep(0.3)
        holder.traffic.stop()
        time.sleep(1.2)
        holder.traffic.start()
        site.lab.await_serving()
        taken = events(other, TAKEN)[n_before:]
        assert not any("machine" in each["reason"] for each in taken), taken
        if taken:
            stalls.fail(f"{other} has stood in: {taken}", start, PAUSED_ENOUGH_S)

    set_failover(site, "120")
    addresses = serve_both_families(site)
    site.with_stalls(scenario)


def test_three_nodes_take_turns_without_a_store(site):
    def lose(node):
        node.cut_off()
        running.remove(node)
        return await_only(site, addresses, running)

    set_failover(site, "")
    site.lab.add_node().traffic.start()
    site.nodes = site.lab.nodes
    wait_for("three voters", lambda: site.lab.count_voters() == 3)
    addresses = serve_both_families(site)
    first, *others = gather(site, addresses)
    running = list(site.nodes)
    for node in site.nodes:
        node.store.stop(signal.SIGKILL)
    second = lose(first)
    third = next(node for node in others if node is not second)
    third.store.start()
    await_check(third, True, f"{second.name} stands in for the holder, {first.name}")
    assert lose(second) is third

    print("Each of them has the addresses when the link heals.")
    assert all(translates(node, addresses[0]) for node in site.nodes)
    for node in (first, second):
        node.plug_in()
    await_only(site, addresses, site.nodes)
    await_check(third, True)
    for node in (first, second):
        node.store.start()
    await_recorded(site, addresses)
