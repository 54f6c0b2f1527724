"""Three nodes: all kinds of connections survive the moves of their addresses."""
import time

import pytest

from carried_lab import (COPIED_S, STYLES, TARGET_PORT, Datagrams, Download, Idle, Sessions,
                         Subscribed, Talking, Upload, await_held, await_no_flows, crash, create,
                         evacuate, find_flows, prepare, revived, set_evacuated, short_requests,
                         shut_down)
from fixture import FAMILIES, running_site
from peers import LateServer, Server

FEW_STYLES = (Idle, Subscribed, Talking, Datagrams)


@pytest.fixture(scope="module")
def shared_site(keep):
    """The second node picks up no connection in its middle. b2 needs 30 ms for an answer."""
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    site.nodes[1].sysctl("net.netfilter.nf_conntrack_tcp_loose", 0)
    for node in site.nodes:
        keep(Server(node, 8080))
    site.servers[1].close()
    keep(LateServer(site.backends[1], 8080)).delay_s = 0.03
    site.lab.await_serving()
    return site


@pytest.fixture
def site(shared_site):
    yield from revived(shared_site)


class Records:
    """One record of each kind for a FAMILY."""

    def __init__(self, site, family):
        b1, b2, b3 = site.backends
        self.plain = create(site, [b1], family)
        self.slow = create(site, [b2], family)
        self.pool = [site.free_address(family) for _ in range(2)]
        self.pooled = create(site, [b1], family, {"traffic.source_pool": ",".join(self.pool)})
        self.transparent = create(site, [b3], family, {"traffic.source": "client"})
        self.on_nodes = {node: create(site, [node], family) for node in site.nodes}
        self.forward = site.free_address(family)
        site.write("POST", "networks/lan/forwards", {
            "listen_address": self.forward, "config": {"target_address": getattr(b1, family)},
            "ports": [{"protocol": protocol, "listen_port": "80,81",
                       "target_address": getattr(b2, family), "target_port": f"8080,{TARGET_PORT}"}
                      for protocol in ("tcp", "udp")]})
        self.all = [self.plain, self.slow, self.pooled, self.transparent, self.forward,
                    *self.on_nodes.values()]
        self.client = getattr(site.client, family)
        for device in ("all", "eth0"):
            b3.sysctl(f"net.{family}.conf.{device}.accept_redirects", 0)
        b3.ip(f"route replace {self.client} via {self.transparent}")

    def open(self, sessions, nodes):
        """Only NODES get backends and clients."""
        for style in (*STYLES, Download, Upload):
            assert sessions.open(self.plain, style).source == self.plain
        for style in FEW_STYLES:
            assert sessions.open(self.transparent, style, label="as itself").source == self.client
            assert sessions.open(self.forward, style, label="forward").host.name == "b2"
            assert sessions.open(self.forward, style, port=TARGET_PORT,
                                 label="default target").host.name == "b1"
            for node in nodes:
                sessions.open(self.on_nodes[node], style)
                sessions.open(self.plain, style, node)
                for client in nodes:
                    sessions.open(self.on_nodes[node], style, client)
        for style in (Subscribed, Datagrams):
            sources = set()
            while sources != {self.pooled, *self.pool}:
                sources.add(sessions.open(self.pooled, style, label="pool").source)
                assert len(sessions.all) < 1000, sources


@pytest.fixture
def records(site):
    return [Records(site, family) for family in FAMILIES]


def list_addresses(records, dead=None):
    """Leaves out those whose backend is the node DEAD."""
    return [address for each in records for address in each.all
            if address != each.on_nodes.get(dead)]


def test_an_evacuation_loses_nothing_and_neither_does_the_way_back(site, records):
    def scenario(stalls):
        old, new, third = prepare(site, addresses)
        with Sessions(site) as sessions:
            for each in records:
                each.open(sessions, site.nodes)
            everything = list(sessions.all.values())
            time.sleep(COPIED_S)
            assert len(find_flows(old, everything)) == len(everything)
            assert find_flows(new, everything) == find_flows(third, everything) == {}

            start = time.time()
            with short_requests(site, slow) as outcomes:
                evacuate(site, addresses, old, new)
                sessions.check_unless_stalled(stalls, start)
                await_no_flows(old, everything)

                print("There and straight back.")
                set_evacuated(old, False)
                set_evacuated(new, True)
                set_evacuated(new, False)
                set_evacuated(old, True)
                await_held(site, addresses, new)
                sessions.check_unless_stalled(stalls, start)
            if set(outcomes) != {"b2"}:
                stalls.fail(f"requests have failed: {set(outcomes)}", start)
            await_no_flows(old, everything)

    addresses, slow = list_addresses(records), [each.slow for each in records] * 2
    site.with_stalls(scenario)


def test_a_shutdown_loses_nothing_and_the_node_returns_in_time_for_a_crash(site, records):
    def scenario(stalls):
        old, new, third = prepare(site, addresses)
        with Sessions(site) as sessions:
            for each in records:
                each.open(sessions, [new, third])
            start = time.time()
            with short_requests(site, slow) as outcomes:
                sessions.open(slow[0], label="young")
                shut_down(site, list_addresses(records, old), old, new)
                sessions.check_unless_stalled(stalls, start)
            if set(outcomes) != {"b2"}:
                stalls.fail(f"requests have failed: {set(outcomes)}", start)
            assert find_flows(old, sessions.all.values()) == {}

            old.boot()
            site.lab.await_serving()
            surviving = [each for each in sessions.all.values()
                         if new not in (each.host, each.client_host)]
            for each in records:
                for style in FEW_STYLES:
                    surviving += [sessions.open(each.on_nodes[old], style),
                                  sessions.open(each.plain, style, old)]
            start = time.time()
            time.sleep(COPIED_S)
            crash(site, list_addresses(records, new), new, old)
            sessions.check_unless_stalled(stalls, start, surviving)

    addresses, slow = list_addresses(records), [each.slow for each in records] * 2
    site.with_stalls(scenario)
