"""A pair, whose majority needs both nodes: connections through crashes, pauses and splits."""
import contextlib
import itertools
import signal
import time

import pytest

from capacity import OWN_SIZE
from carried_lab import (COPIED_S, STYLES, Datagrams, Download, Idle, Sessions, Subscribed,
                         await_held, await_no_flows, crash, create, find_flows, find_unreset,
                         is_reset, prepare, revived, shut_down)
from fixture import COMMAND_PAUSE_S, FAMILIES, await_text, dropping, running_site
from holders import await_cluster, await_recorded, translates
from lab import wait_for
from peers import forget
from stalls import Stopwatch

USUAL_SIZE = "262144"
SMALL_SIZE = 400
RESET_S = 0.3  # A node sends an undelayed reset within this time.


@pytest.fixture(scope="module")
def shared_site(keep):
    """The second node's lbtrafficd reads the size of the conntrack table from the file SIZE."""
    site = keep(running_site(2, default_failover=True))
    site.size = site.lab.folder / "size"
    site.size.write_text(USUAL_SIZE)
    traffic = site.nodes[1].traffic
    traffic.stop()
    traffic.command = ("unshare", "--mount", "sh", "-c", OWN_SIZE, site.size, *traffic.command)
    traffic.start()
    site.add_network()
    return site


@pytest.fixture
def site(shared_site):
    yield from revived(shared_site)


@pytest.fixture
def addresses(site):
    return [create(site, site.backends[:1], family) for family in FAMILIES]


def open_all(sessions, addresses, styles=(*STYLES, Download), **options):
    return [sessions.open(address, style, **options) for address in addresses for style in styles]


def restart(site, node):
    for daemon in (node.traffic, node.store):
        daemon.stop()
    for daemon in (node.store, node.traffic):
        daemon.start()
    await_cluster(site)


def test_power_cuts_and_restarts_lose_no_lasting_connection(site, addresses):
    """Only the power cuts need copies. The second one also needs those of a node that is back."""
    def scenario(stalls):
        prepare(site, addresses)
        with Sessions(site) as sessions:
            for restarts_holder in (True, False):
                open_all(sessions, addresses)
                old = await_recorded(site, addresses)
                standby, = set(site.nodes) - {old}
                restart(site, old if restarts_holder else standby)
                old = await_recorded(site, addresses)
                new, = set(site.nodes) - {old}
                open_all(sessions, addresses, label="after the restart")
                start = time.time()
                time.sleep(COPIED_S)
                crash(site, addresses, old, new)
                sessions.check_unless_stalled(stalls, start)
                old.boot()
                await_recorded(site, addresses)
                sessions.check_unless_stalled(stalls, start)
    site.with_stalls(scenario)


def test_connections_follow_an_address_that_leaves_a_dead_lbtrafficd(site, addresses):
    """The former holder's kernel keeps its rules and flows."""
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            open_all(sessions, addresses)
            start = time.time()
            time.sleep(COPIED_S)
            old.traffic.stop(signal.SIGKILL)
            await_held(site, addresses, new)
            sessions.check_unless_stalled(stalls, start)
            old.traffic.start()
            await_recorded(site, addresses)
            sessions.check_unless_stalled(stalls, start)
    site.with_stalls(scenario)


def test_a_connection_that_closes_during_a_crash_leaves_no_flow(site, addresses):
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            by_client, by_backend, kept = (open_all(sessions, addresses, [Idle]) for _ in range(3))
            start = time.time()
            time.sleep(COPIED_S)
            old.traffic.send(signal.SIGSTOP)  # It publishes no end.
            for first, second in ([(each.client, each.server) for each in by_client] +
                                  [(each.server, each.client) for each in by_backend]):
                first.close()
                assert second.recv(1) == b""
                second.close()
            crash(site, addresses, old, new)
            await_no_flows(new, by_client + by_backend)
            sessions.check_unless_stalled(stalls, start, kept)
    site.with_stalls(scenario)


def test_connections_outlast_pauses_of_the_holder(site, addresses):
    """The address may stay, move, or move and return."""
    def scenario(stalls):
        prepare(site, addresses)
        with Sessions(site) as sessions:
            for pause_s in (2, 1.2):
                holder = await_recorded(site, addresses)
                start = time.time()
                open_all(sessions, addresses)
                time.sleep(COPIED_S)
                holder.cut_off()
                for daemon in (holder.traffic, holder.store):
                    daemon.send(signal.SIGSTOP)
                time.sleep(pause_s)
                for daemon in (holder.traffic, holder.store):
                    daemon.send(signal.SIGCONT)
                holder.plug_in()
                await_recorded(site, addresses)
                sessions.check_unless_stalled(stalls, start)
    site.with_stalls(scenario)


@pytest.mark.parametrize("copies_come", ["after_the_contest", "before_the_contest"])
def test_both_sides_of_a_split_go_on_and_a_collision_resets_only_one_client(site, addresses,
                                                                            copies_come):
    """The backend has only the later of two connections with one source port. Either node may win,
    so each has the later connection of one collision."""
    @contextlib.contextmanager
    def through(node, client=None):
        """Yields a client that sees only NODE. So does the backend."""
        hosts = (client or clients[node], site.backends[0])
        for host in hosts:
            host.ip(*(f"neighbour replace {each} lladdr {node.mac} dev eth0" for each in addresses))
        try:
            yield hosts[0]
        finally:
            for host in hosts:
                host.ip(*(f"neighbour replace {each} lladdr {node.mac} dev eth0 nud stale"
                          for each in addresses))

    def pass_copies(sessions, old, new):
        """NEW gets OLD's flows while it still has the addresses, and attracts OLD's client."""
        with through(old) as client:
            newest = open_all(sessions, addresses, [Idle], host=client)
        with through(new, client):
            site.lab.switch.run("nft", "insert rule bridge dropping c meta l4proto tcp accept")
            # The same exchange tells NEW of the split, so it may give way first.
            wait_for("the copies", lambda: len(find_flows(new, newest)) == len(newest) or not all(
                translates(new, each) for each in addresses))
            time.sleep(RESET_S)

    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            silent = (Idle, Subscribed, Datagrams)
            lasting, earlier, later = open_all(sessions, addresses, silent), {}, {}
            start = time.time()
            time.sleep(COPIED_S)
            with dropping(site, *(f"iifname {a.port} oifname {b.port}"
                                  for a, b in ((old, new), (new, old)))):
                wait_for("two holders", lambda: all(translates(node, each) for node in site.nodes
                                                    for each in addresses), COMMAND_PAUSE_S)
                for first, second in ((old, new), (new, old)):
                    port = next(ports)
                    with through(first) as client:
                        lasting += open_all(sessions, addresses, silent, host=client, label=first)
                        earlier[second] = open_all(sessions, addresses, [Idle], host=client,
                                                   own_port=port)
                    for each in earlier[second]:
                        forget(each.server)
                    with through(second) as client:
                        later[second] = open_all(sessions, addresses, [Idle], host=client,
                                                 own_port=port)
                        assert {each.server.getpeername()[1] for each in later[second]} == {port}
                if copies_come == "before_the_contest":
                    pass_copies(sessions, old, new)
                else:
                    time.sleep(COPIED_S)
            winner = await_recorded(site, addresses)
            loser, = set(site.nodes) - {winner}
            assert find_unreset(earlier[winner] + later[loser], "client") == []
            sessions.check_unless_stalled(stalls, start, lasting + later[winner])
            assert not any(is_reset(each.client, 0) for each in earlier[loser])
            await_no_flows(loser, lasting)

    clients = dict(zip(site.nodes, (site.client, site.backends[2])))
    ports = itertools.count(20000)
    site.with_stalls(scenario)


def test_a_shutdown_without_a_leader_resets_the_connections_without_a_copy(site, addresses):
    """Without its lbstated, the next holder can't fetch flows."""
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            copied = open_all(sessions, addresses)
            start = time.time()
            time.sleep(COPIED_S)
            new.store.stop()
            await_text("the status", lambda: old.lbctl("status"), "No leader answered")
            others = open_all(sessions, addresses, [Idle])
            shut_down(site, addresses, old, new)
            sessions.check_unless_stalled(stalls, start, copied)
            if left := find_unreset(others, "client", "server"):
                stalls.fail(f"these ends still wait: {left}", start)
    site.with_stalls(scenario)


@pytest.mark.parametrize("peer", ["frozen", "dead"])
def test_a_peer_that_fetches_nothing_delays_a_shutdown_little(site, addresses, peer):
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            open_all(sessions, addresses, [Idle, Datagrams])
            start = time.time()
            time.sleep(COPIED_S)
            if peer == "frozen":
                new.traffic.send(signal.SIGSTOP)
            else:
                new.cut_power()
            with Stopwatch(stalls, usual_s=2.3, limit_s=4, who=old.traffic.log.stem) as watch:
                old.traffic.send(signal.SIGUSR1)
                old.traffic.reap()
            print(f"the shutdown took {watch.seconds:.2f} s")
            old.store.stop()
            old.pull_cable()
            watch.check("the shutdown")
            if peer == "frozen":
                new.traffic.send(signal.SIGCONT)
                await_held(site, addresses, new)
                sessions.check_unless_stalled(stalls, start)
    site.with_stalls(scenario)


def test_copies_leave_room_in_a_small_table_and_the_smaller_address_comes_first(site, addresses):
    def scenario(stalls):
        old, new = prepare(site, addresses)
        with Sessions(site) as sessions:
            many, few = ([sessions.open(address) for _ in range(n)]
                         for address, n in zip(addresses, (SMALL_SIZE, 50)))
            start = time.time()
            time.sleep(COPIED_S)
            new.run("conntrack", "--flush")
            site.size.write_text(str(SMALL_SIZE))
            crash(site, addresses, old, new)
            sessions.check_unless_stalled(stalls, start, few)
            carried = find_flows(new, many)
            assert SMALL_SIZE // 2 <= len(carried) + len(few) <= SMALL_SIZE * 7 // 8
            assert find_unreset([each for each in many if each not in carried],
                                "client", "server") == []
            sessions.check(carried)

    try:
        site.with_stalls(scenario)
    finally:
        site.size.write_text(USUAL_SIZE)
