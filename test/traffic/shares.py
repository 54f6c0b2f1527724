"""Least connections and slow start, on a pair."""
import collections
import contextlib
import itertools
import re
import socket
import time

import pytest

from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, backend, health, running_site
from holders import await_recorded, gather
from lab import LIMIT_S, Failure, wait_for
from peers import TCP, UDP, Server, ask, await_answer, connect, exchange
from replies import word

LEAST = {"traffic.balance": "least-connections"}
SLOW = {"traffic.slow_start": "3600"}
ALL = (0.9, 1)
THIRD = (0.33, 0.34)
LITTLE = (0.001, 0.07)
ROUND_S = 0.25
NETLINK_NETFILTER, NFNLGRP_NFTABLES = 12, 7


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network()
    return site


def read_slots(node, address, protocol="tcp"):
    """Returns the target of each slot in the kernel."""
    listed = node.run("nft", "list", "map", "inet", "lbstate",
                      f"{protocol}_targets_{'ip6' if ':' in address else 'ip'}")
    return re.findall(rf"{re.escape(address)} \. \S+ \. \S+ : (\S+)", listed)


def await_share(site, address, host, bounds, protocol="tcp"):
    def attempt():
        slots = read_slots(site.holder(address), address, protocol)
        n_own = slots.count(host.ipv4) + slots.count(host.ipv6)
        if not slots or not bounds[0] <= n_own / len(slots) <= bounds[1]:
            raise Failure(str(collections.Counter(slots)))
        return True
    wait_for(f"a share of {bounds} for {host}", attempt, COMMAND_PAUSE_S)


@contextlib.contextmanager
def awaiting_new_slots(node):
    """Ends when the kernel reports a changed slot. A listing would take too long."""
    with node.entered():
        events = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    with events:
        events.bind((0, 1 << NFNLGRP_NFTABLES - 1))
        events.settimeout(LIMIT_S)
        yield
        while b"tcp_targets" not in events.recv(65536):
            pass


class Pool(contextlib.ExitStack):
    """Open connections, by the names of their backends."""

    def __init__(self, site, address):
        super().__init__()
        self.site = site
        self.address = address
        self.clients = collections.defaultdict(list)

    def grow(self, n, kind=TCP):
        for _ in range(n):
            client = self.enter_context(connect(self.site.client, self.address, 80, kind))
            self.clients[exchange(client).backend].append(client)

    def lose(self, name):
        for client in self.clients.pop(name):
            client.close()


def set_config(site, address, config):
    site.node.lbctl("lb", "set", "lan", address, *map("=".join, config.items()))


@pytest.mark.parametrize("family, protocol, kind", [("ipv4", "tcp", TCP), ("ipv6", "udp", UDP)])
def test_a_new_backend_catches_up(site, family, protocol, kind):
    b1, b2, b3 = site.backends
    key = f"{protocol}.80.traffic.balance"
    address = site.serve([b1, b2], family)
    site.set_backends(address, *(backend(host, family) for host in (b1, b2)))
    set_config(site, address, {key: "random"})
    await_share(site, address, b3, (0, 0), protocol)
    with Pool(site, address) as pool:
        pool.grow(200, kind)
        site.set_backends(address, *(backend(host, family) for host in site.backends))
        set_config(site, address, {key: "least-connections"})
        await_share(site, address, b3, ALL, protocol)
        pool.grow(40, kind)
        assert len(pool.clients["b3"]) >= 28
        await_share(site, address, b3, THIRD, "udp" if kind == TCP else "tcp")


def test_connections_that_the_server_has_closed_do_not_count(site):
    b1, b2, b3 = site.backends
    with Server(b1, 9000), Server(b2, 9000), Server(b3, 9000):
        address = site.serve(site.backends, target_port="9000")
    set_config(site, address, {"traffic.balance": "random"})
    await_share(site, address, b3, THIRD)
    with Server(b1, 9000), Server(b2, 9000), Server(b3, 9000) as server:
        with Pool(site, address) as pool:
            pool.grow(150)
            for connection in list(server.connections):
                connection.shutdown(socket.SHUT_RDWR)
            pool.lose("b2")
            set_config(site, address, LEAST)
            await_share(site, address, b3, (0.45, 0.55))
            flows = site.holder(address).run("conntrack", "-L", "-d", address, "-r", b3.ipv4)
            assert flows.count("CLOSE_WAIT") >= len(pool.clients["b3"]), "they have expired"


@pytest.mark.parametrize("family", FAMILIES)
def test_a_pools_loss_is_counted_at_once(site, family):
    """Without that, two changes of the shares are never closer than a round.

    Where a count is slow, the limit of its CPU time allows two early ones only late in a round.
    """
    pauses_s = itertools.cycle((0, 0.1, 0.2, 0.3, 0.4))

    def changes_twice_in_a_round():
        holder = site.holder(address)
        with Pool(site, address) as pool:
            while min(len(pool.clients[host.name]) for host in site.backends) < 30:
                pool.grow(1)
            wait_for("an idle pool", lambda: f"{address} . 80" in holder.run(
                "nft", f"list set inet lbstate idle_pools_{word(address)}"), COMMAND_PAUSE_S)
            time.sleep(next(pauses_s))
            start = time.monotonic()
            for name in ("b3", "b2"):
                with awaiting_new_slots(holder):
                    pool.lose(name)
            return time.monotonic() - start < 0.8 * ROUND_S

    address = site.serve(site.backends, family, config=LEAST)
    wait_for("an early count", changes_twice_in_a_round)
    site.client.run("nft", "--check", "-f", "-",
                    stdin=site.holder(address).run("nft", "list table inet lbstate"))


def test_a_restart_keeps_the_counts(site):
    b3 = site.backends[2]
    address = site.serve(site.backends)
    with site.without_moves():
        set_config(site, address, {"traffic.balance": "random"})
        await_share(site, address, b3, THIRD)
        with Pool(site, address) as pool:
            pool.grow(300)
            set_config(site, address, LEAST)
            holder = site.holder(address)
            holder.traffic.stop()
            holder.traffic.start()
            pool.lose("b3")
            await_share(site, address, b3, ALL)
        await_share(site, address, b3, (0.25, 0.42))


def test_shares_change_without_a_sweep_a_log_line_or_a_write(site):
    """With UDP, any other change causes a sweep, which deletes untranslated flows."""
    def plant(holder):
        holder.run("conntrack", "-I", *flow, "--timeout", "600")

    def is_planted(holder):
        return holder.attempt("conntrack", "-G", *flow).returncode == 0

    def read_traces(holder):
        """The revision won't do: the problem of an earlier test may end at any time."""
        return (holder.request("GET", "/2.0/history?limit=1")["items"],
                [line for line in holder.traffic.log.read_text().splitlines()
                 if address in line or '"forwarding"' in line])

    b3 = site.backends[2]
    address = site.serve(site.backends)
    flow = ("-p", "udp", "-s", site.client.ipv4, "-d", address, "--sport", "9", "--dport", "9")
    holder = site.holder(address)
    set_config(site, address, {"traffic.balance": "random"})
    await_share(site, address, b3, THIRD)
    with Pool(site, address) as pool:
        pool.grow(300)
        pool.lose("b3")
        plant(holder)
        set_config(site, address, LEAST)
        wait_for("the sweep", lambda: not is_planted(holder), COMMAND_PAUSE_S)
        await_share(site, address, b3, ALL)
        plant(holder)
        before = read_traces(holder)
        pool.lose("b2")
        await_share(site, address, b3, (0.4, 0.6))
    await_share(site, address, b3, (0.25, 0.39))
    holder.run("conntrack", "-D", *flow)  # It fails without the flow.
    assert read_traces(holder) == before


def test_added_and_enabled_backends_start_slowly(site):
    b1, b2, b3 = site.backends
    address = site.serve([b1, b2], config=SLOW)
    site.set_backends(address, *map(backend, site.backends))
    await_share(site, address, b3, LITTLE)
    answers = [ask(site.client, address, 80).backend for _ in range(200)]
    assert answers.count("b3") < 30

    set_config(site, address, {"traffic.slow_start": "4"})
    await_share(site, address, b3, THIRD)
    set_config(site, address, SLOW)
    site.node.lbctl("lb", "backend", "disable", "lan", address, "b1")
    await_share(site, address, b1, (0, 0))
    site.node.lbctl("lb", "backend", "enable", "lan", address, "b1")
    await_share(site, address, b1, LITTLE)


def test_a_return_starts_slowly_but_no_move_or_restart(site):
    def await_health(*groups):
        for node in site.nodes:
            site.await_health(node, address, health(*groups))

    def move():
        old = await_recorded(site, [address])
        return gather(site, [address], next(node for node in site.nodes if node is not old))[0]

    def await_plain_slots(node):
        """Even the slow starts of all targets at once would have more slots."""
        await_answer(site.client, address, 80)
        wait_for("one slot for each", lambda: len(read_slots(node, address)) == 3, COMMAND_PAUSE_S)

    b1, b2, b3 = site.backends
    with Server(b1, 9000), Server(b2, 9000):
        with Server(b3, 9000):
            address = site.serve(site.backends, target_port="9000",
                                 config=CHECKED | SLOW | {"healthcheck.initial": "offline"})
            await_health(site.backends)
            await_plain_slots(move())
        await_health([b1, b2], [b3])
        with Server(b3, 9000):
            await_share(site, address, b3, LITTLE)
            await_health(site.backends)
            holder = move()
            await_share(site, address, b3, LITTLE)
            holder.traffic.stop()
            holder.traffic.start()
            await_plain_slots(holder)
