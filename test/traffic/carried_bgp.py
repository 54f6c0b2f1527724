"""Three nodes behind a router with BGP: the connections of a source pool survive moves."""
import time

from bgp_lab import RoutedSite
from carried_lab import (COPIED_S, STYLES, Download, Idle, Sessions, Talking, await_no_flows,
                         create, find_unreset, list_targets, revive, set_evacuated, set_targets)
from fixture import FAMILIES
from lab import Failure, running_lab, wait_for
from peers import Server, ask, await_answer
from routing import Bird


def test_the_connections_of_a_source_pool_survive_evacuations_and_a_crash():
    def await_holder(node):
        for address, source in sources.items():
            for each in (address, source):
                site.router.await_next_hops(each, node)
            await_answer(site.client, address, 80)

    def open_from(sessions, address, style, is_pooled=True):
        """Without the pool, a connection has the node's address as its source, and can't move."""
        def attempt():
            session = sessions.open(address, style)
            if (session.source == sources[address]) != is_pooled:
                session.close()
                raise Failure(f"its source is {session.source}")
            return session
        return wait_for(f"a connection to {address}", attempt)  # A pool is used after its probes.

    def scenario(stalls):
        revive(site)
        for node in (new, third):
            set_evacuated(node, True)
        await_holder(old)
        with Sessions(site) as sessions:
            pooled = [open_from(sessions, address, style) for address in sources
                      for style in (*STYLES, Download)]
            others = [open_from(sessions, address, Idle, False) for address in sources]
            start = time.time()
            for former, following in ((old, new), (new, old), (old, new)):
                pooled += [open_from(sessions, address, Talking) for address in [*sources] * 4]
                set_evacuated(following, False)
                set_evacuated(former, True)
                await_holder(following)
                sessions.check_unless_stalled(stalls, start, pooled)
            if left := find_unreset(others, "client", "server"):
                stalls.fail(f"these ends still wait: {left}", start)
            await_no_flows(old, pooled)

            others = [open_from(sessions, address, Idle, False) for address in sources]
            set_evacuated(old, False)
            start = time.time()
            time.sleep(COPIED_S)
            new.cut_power()
            await_holder(old)
            sessions.check_unless_stalled(stalls, start, pooled)
            if left := find_unreset(others, "client"):
                stalls.fail(f"these clients still wait: {left}", start)

    with running_lab() as lab:
        site = RoutedSite(lab, 3, [Bird] * 3, default_failover=True)
        old, new, third = site.nodes
        sources = {}
        for family in FAMILIES:
            source = site.free_address(family)
            address = create(site, site.backends[:1], family, {"traffic.source_pool": source})
            sources[address] = source
        site.with_stalls(scenario)


def test_a_standby_resets_nothing_while_a_pool_address_is_local():
    """The kernel makes a new IPv6 offer local for a moment, and the rules may list it later.

    If the address stays local, it is the node's own, and its services must go on."""
    with running_lab() as lab:
        site = RoutedSite(lab, 2, [Bird] * 2, default_failover=True)
        old, new = site.nodes
        backend = site.backends[0]
        source = site.free_address("ipv6")
        set_evacuated(new, True)
        address = create(site, [backend], "ipv6", {"traffic.source_pool": source})
        site.router.await_next_hops(source, old)
        await_answer(site.client, address, 80)
        set_evacuated(new, False)
        with Sessions(site) as sessions:
            while (session := sessions.open(address, Download)).source != source:
                session.close()
            wait_for("the standby", lambda: source in new.run(
                "nft", "list set inet lbstate expected_ip6"))
            new.ip(f"route add local {source} dev lo")
            backend.ip(f"route add {source} via {new.on(lab.lan).ipv6}")
            time.sleep(0.5)
            with Server(new, 8090):
                assert ask(backend, source, 8090)[0] == new.name
            backend.ip(f"route delete {source}")
            sessions.check([session])


def test_a_drain_waits_for_the_connections_that_a_standby_gets():
    """Each standby sweeps the address, and finds no flow of the draining backend."""
    def list_drained():
        return new.records("health").get(address, {}).get("drained")

    with running_lab() as lab:
        site = RoutedSite(lab, 2, [Bird] * 2, default_failover=True)
        old, new = site.nodes
        b1, b2, *_ = site.backends
        source = site.free_address()
        set_evacuated(new, True)
        address = create(site, [b1], config={"traffic.source_pool": source})
        site.router.await_next_hops(source, old)
        await_answer(site.client, address, 80)
        set_evacuated(new, False)
        with Sessions(site) as sessions:
            while (session := sessions.open(address)).source != source:
                session.close()
            set_targets(site, address, list_targets([b1], state="drain") + list_targets([b2]))
            time.sleep(COPIED_S)
            set_evacuated(old, True)
            site.router.await_next_hops(source, new)
            time.sleep(COPIED_S)  # The new holder reports its health meanwhile.
            sessions.check([session])
            assert not list_drained()
        wait_for("the end of the drain", lambda: list_drained() == ["b1"])
