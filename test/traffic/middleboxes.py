"""A pair: what the firewalls and NATs at both ends make of the segments that lbstate sends.

A node probes the connections that it has got from another node, and those of a draining backend.
It resets those that must end. Each cell of the table has one connection: a box before the client,
a box before the backend, and the end whose answers come later.
"""
import collections
import contextlib
import itertools
import re
import signal
import time

import pytest

from carried_lab import (COPIED_S, PORT, TARGET_PORT, Sessions, await_no_flows, crash, evacuate,
                         find_unreset, prepare, revived, shut_down)
from fixture import COMMAND_PAUSE_S, FAMILIES, await_text, running_site
from lab import wait_for
from peers import Server, forget

# The probe comes 5 s after a move, and again 3 s later. A flow that a reset has closed lasts 10 s.
PROBED_S = 5 + 3 + 10 + 2
METRICS_AT = "127.0.0.1:9101"

STATEFUL = "iif lo accept; meta l4proto ipv6-icmp accept; ct state established,related accept"
SERVICE = f"ct state new tcp dport {{ 8080, {TARGET_PORT} }}"
FIREWALLS = {
    "none": "",
    "drop": f"{STATEFUL}; ct state invalid drop; {SERVICE} accept; drop",
    "reject": f"{STATEFUL}; {SERVICE} accept; meta l4proto tcp reject with tcp reset",
    "reject-without-syn": f"{STATEFUL}; {SERVICE} tcp flags syn accept; reject with tcp reset",
}
# As a firewall that checks sequence numbers. It makes the node probe the backend.
DROPS_PROBES = "tcp flags syn,ack / syn,ack tcp ackseq 2 drop"
# With "nat", the end is a container: its host publishes its ports, or masquerades it, as Docker.
BOXES = (*FIREWALLS, "nat")


def add_end(site, box, number, is_backend):
    """Returns the host with the sockets, and the one with the address on the LAN."""
    lab, name = site.lab, f"{'backend' if is_backend else 'client'}-{box}"
    if box != "nat":
        host = lab.add_host(name, number)
        host.run("nft", "-f", "-", stdin="table inet box { chain in {"
                 f" type filter hook input priority 0; {FIREWALLS[box]}\n }}; }}")
        return host, host
    bridge = lab.add_link(f"docker{number}")
    outer = lab.add_router(f"{name}-host", number, lab.lan, bridge)
    inner = lab.add_host(name, number + 1, bridge)
    inner.route(outer.on(bridge))
    published = f"tcp dport {{ 8080, {TARGET_PORT} }}"
    outer.run("nft", "-f", "-", stdin=f"""table inet box {{
        chain in {{ type nat hook prerouting priority dstnat; iifname eth0 jump publish; }}
        chain publish {{ {published} dnat ip to {inner.ipv4}; {published} dnat ip6 to {inner.ipv6}
        }}
        chain out {{ type nat hook postrouting priority srcnat; oifname eth0 masquerade; }}\n}}""")
    return inner, outer


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, default_failover=True))
    for node in site.nodes:
        node.traffic.stop()
        node.traffic.command = [*node.traffic.command, "--metrics-address", METRICS_AT]
        node.traffic.start()
    site.add_network()
    site.client_ends = [add_end(site, box, 40 + 2 * i, False) for i, box in enumerate(BOXES)]
    site.backend_ends = [add_end(site, box, 60 + 2 * i, True) for i, box in enumerate(BOXES)]
    site.silent_client = site.lab.add_host("silent", 58)
    site.silent_client.run("nft", "table inet box { chain in { type filter hook input priority 0;"
                           f" {DROPS_PROBES}; }}; }}")
    for inner, _ in site.backend_ends:
        keep(Server(inner, 8080))
    return site


@pytest.fixture
def site(shared_site):
    yield from revived(shared_site)


@pytest.fixture(params=["far-clients", "far-backends"])
def addresses(request, site):
    """One for each backend and family. A small bucket delays the frames to the far ends."""
    far = site.client_ends if request.param == "far-clients" else site.backend_ends
    for _, outer in far:
        site.lab.switch.run("tc", "qdisc", "add", "dev", outer.port, "root",
                            *"tbf rate 200kbit burst 200 latency 3s".split())
    yield [site.create([outer], family, f"80,{PORT}", f"8080,{TARGET_PORT}")
           for (_, outer), family in itertools.product(site.backend_ends, FAMILIES)]
    for _, outer in far:
        site.lab.switch.run("tc", "qdisc", "delete", "dev", outer.port, "root")


@contextlib.contextmanager
def table(site, addresses, n=1):
    """Yields the sessions, and N lists with a connection for each cell."""
    with Sessions(site, [inner for inner, _ in site.backend_ends]) as sessions:
        yield sessions, *([sessions.open(address, host=inner) for address in addresses
                           for inner, _ in site.client_ends] for _ in range(n))


def set_backends(site, verb):
    for (_, outer), family in itertools.product(site.backend_ends, FAMILIES):
        site.node.lbctl("host", verb, getattr(outer, family))


def read_counts(node):
    """Returns the carried connections, and by the cause those that have ended soon."""
    text = node.run("curl", "-sf", f"{METRICS_AT}/metrics")
    return collections.Counter({cause or "carried": int(n) for cause, n in re.findall(
        r'(?m)^lbtraffic_carried(?:_ended)?_total(?:{cause="(\w+)"})? (\d+)$', text)})


def shut_down_without_leader(site, addresses, old, new):
    """The next holder can't fetch the last flows, so the former one probes them, too."""
    new.store.stop()
    await_text("the status", lambda: old.lbctl("status"), "No leader answered")
    shut_down(site, addresses, old, new)


@pytest.mark.parametrize("move", [evacuate, shut_down_without_leader])
def test_no_probe_ends_a_living_connection(site, addresses, move):
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with table(site, addresses) as (sessions, _):
            for address in addresses:
                sessions.open(address, host=site.silent_client)
            start = time.time()
            time.sleep(COPIED_S)
            move(site, addresses, old, new)
            if move is evacuate:
                set_backends(site, "drain")
            time.sleep(PROBED_S)
            sessions.check_unless_stalled(stalls, start)
    site.with_stalls(scenario)


def test_a_probe_ends_a_connection_that_one_end_has_lost(site, addresses):
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with table(site, addresses, 2) as (_, without_client, without_backend):
            start = time.time()
            time.sleep(COPIED_S)
            before = read_counts(new)
            old.traffic.send(signal.SIGSTOP)
            for each in without_client:
                forget(each.client)
            for each in without_backend:
                forget(each.server)
            crash(site, addresses, old, new)
            if left := (find_unreset(without_client, "server") +
                        find_unreset(without_backend, "client")):
                stalls.fail(f"these ends still wait: {left}", start)
            await_no_flows(new, without_client + without_backend)
            n = len(without_client + without_backend)
            wait_for("the counts", lambda: read_counts(new) - before == {"carried": n, "reset": n},
                     COMMAND_PAUSE_S)
            assert f'"Took over open connections","carried":{n}}}' in new.traffic.log.read_text()
    site.with_stalls(scenario)


@pytest.mark.parametrize("cause", ["disable", "delete"])
def test_a_reset_reaches_both_ends_through_a_nodes_firewall(site, addresses, cause):
    """The nodes have the output chain of the usual guides for hardening."""
    with contextlib.ExitStack() as stack:
        for node in prepare(site, addresses):
            node.run("nft", "table inet wall { chain out { type filter hook output priority 0;"
                     " meta l4proto tcp ct state invalid,untracked drop; }; }")
            stack.callback(node.run, "nft", "delete table inet wall")
        _, opened = stack.enter_context(table(site, addresses))
        if cause == "disable":
            set_backends(site, "disable")
        else:
            site.delete_all()
        assert find_unreset(opened, "client", "server") == []
