"""What the short connections of clients meet while a node of a pair shuts down."""
import concurrent.futures
import contextlib
import re
import signal
import socket
import struct
import threading
import time

import pytest

from fixture import FAMILIES, await_text, running_site
from peers import Server, await_answer, connect, exchange, outcome
from stalls import Stopwatch

CONNECTION_S = 0.05
N_FLOODED = 30000  # The daemon keeps 16,384 SYNs.
# Without a leader, the next holder begins up to 0.7 s after the first paused SYN: the failover time
# and the gap between two pings, less SILENT_BEFORE_PAUSE_MS. A client repeats its SYN after 1 s.
SPARE_S = 0.25
# A node expects a peer to fetch its flows for so long after the last fetch (ASKING_MS).
ASKING_S = 1.5


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, default_failover=True))
    site.add_network()
    for node in site.nodes:
        keep(Server(node, 80))
    return site


@pytest.fixture
def addresses(site):
    """A load balancer and a floating address of each family, with one holder."""
    site.lab.await_serving()
    first = site.serve(site.backends)
    tie = {"traffic.with": first}
    floating = [site.free_address(family) for family in FAMILIES]
    for address in floating:
        site.write("POST", "networks/lan/addresses", {"listen_address": address, "config": tie})
    return [first, site.serve(site.backends, "ipv6", config=tie), *floating]


def count_retransmissions(connection):
    """Returns tcpi_total_retrans."""
    info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104)
    return struct.unpack("100xI", info)[0]


def flood(host, address):
    """Sends SYNs to the IPv6 ADDRESS."""
    with host.entered():
        sender = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_TCP)
    with sender:
        sender.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_CHECKSUM, 16)
        for port in range(1, N_FLOODED + 1):
            sender.sendto(struct.pack("!HH8xBB6x", port, 81, 5 << 4, 2), (address, 0))
            if port % 1000 == 0:
                time.sleep(0.01)


@contextlib.contextmanager
def clients(site, addresses):
    """Each address always has a short connection. Yields the list of the failures."""
    def talk(address):
        with connect(site.client, address, 80, timeout_s=10) as connection:
            if count_retransmissions(connection) > 0:
                failures.append((address, "repeated its SYN"))
            time.sleep(CONNECTION_S)
            return exchange(connection)

    def run(address):
        while not must_stop.is_set():
            if (result := outcome(talk, address)) in ("refused", "reset", "silent"):
                failures.append((address, result))
                return

    failures, must_stop = [], threading.Event()
    for address in addresses:
        await_answer(site.client, address, 80)
    with concurrent.futures.ThreadPoolExecutor(len(addresses)) as pool:
        results = pool.map(run, addresses)
        try:
            yield failures
        finally:
            must_stop.set()
        list(results)


@pytest.mark.parametrize("has_leader", [True, False], ids=["leader", "no-leader"])
def test_no_short_connection_fails_or_waits_a_second(site, addresses, has_leader):
    def shut_down(stalls):
        old = site.holder(addresses[0])
        new, = set(site.nodes) - {old}
        start = time.time()
        with clients(site, addresses) as failures:
            if not has_leader:
                new.store.stop()
                await_text("the status", lambda: old.lbctl("status"), "No leader answered")
                time.sleep(ASKING_S)
            with Stopwatch(stalls, usual_s=2.2, limit_s=4) as watch:
                old.traffic.send(signal.SIGUSR1)
                old.traffic.reap()
                old.pull_cable()
                for address in addresses:
                    await_answer(site.client, address, 80)
        old.run("nft", "flush", "ruleset")
        old.plug_in()
        old.traffic.start()
        if not has_leader:
            new.store.start()
        site.lab.await_serving()
        watch.check("the move")
        if failures:
            stalls.fail(f"connections have failed: {failures}", start, SPARE_S)

    site.with_stalls(shut_down)


def test_a_shutdown_ends_under_a_flood_and_without_a_next_holder(site):
    def shut_down(stalls):
        site.lab.await_serving()
        await_answer(site.client, address, 80)
        start = time.time()
        old = site.holder(address)
        new, = set(site.nodes) - {old}
        n_logged = len(old.traffic.log.read_text())
        new.traffic.send(signal.SIGSTOP)
        old.traffic.send(signal.SIGUSR1)
        flood(site.client, address)
        old.traffic.reap()
        log = old.traffic.log.read_text()[n_logged:]
        new.traffic.send(signal.SIGCONT)
        old.traffic.start()
        site.lab.await_serving()
        if not re.search(r'"paused":[1-9]\d*,"passed":0', log):
            stalls.fail(f"the log is {log}", start, SPARE_S)

    address = site.serve(site.backends, "ipv6")
    site.with_stalls(shut_down)


@pytest.mark.parametrize("family", FAMILIES)
@pytest.mark.parametrize("way", ["loop", "dead-end"])
def test_a_former_holder_lets_clients_wait_for_the_next(site, family, way):
    """An ICMP error would end the attempt. Routes stand for the outdated neighbour entries."""
    def connect_through_standby():
        standby, = set(site.nodes) - {site.holder(address)}
        next_hop = getattr(router, family) if way == "loop" else site.free_address(family)
        standby.sysctl(f"net.{family}.neigh.eth0.retrans_time_ms", 100)
        standby.ip(f"route replace {address} via {next_hop}")
        # With an odd TTL, the loop ends at the standby.
        for host in (site.client, router):
            host.ip(f"route replace {address} via {getattr(standby, family)} hoplimit 9")
        try:
            with site.client.make_socket(address) as client:
                client.settimeout(0.6)
                with pytest.raises(TimeoutError):
                    client.connect((address, 80))
                assert client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0
        finally:
            standby.sysctl(f"net.{family}.neigh.eth0.retrans_time_ms", 1000)
            standby.ip(f"route delete {address}")

    router = site.backends[2]
    router.set_forwarding(True)
    for host in (router, *site.nodes):  # Redirects would use up the rate of errors.
        host.sysctl("net.ipv6.icmp.ratelimit", 0)
        for device in ("all", "eth0"):
            host.sysctl(f"net.ipv4.conf.{device}.send_redirects", 0)
    site.lab.await_serving()
    address = site.serve(site.backends[:1], family)
    for node in site.nodes:
        await_text("the rules", lambda: node.run("nft", "list", "ruleset"), address)
    site.unless_moved(connect_through_standby)
