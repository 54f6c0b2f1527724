"""The fixture keeps a stall from moving an address, and fails a test for a needless move."""
import contextlib
import ctypes
import json
import signal
import threading
import time

import pytest

from fixture import NeedlessMove, running_site
from holders import TAKEN, events, translates
from lab import wait_for
from peers import Connections

STALL_S = 3  # It outlasts the default failover time, and the wait for an election.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3))
    site.add_network()
    return site


def move(site, address):
    site.lab.await_serving()
    old = site.holder(address)
    wait_for("the evacuation", lambda: [old.lbctl("cluster", "evacuate", old.name)])
    wait_for("the move", lambda: site.holder(address) is not old)
    wait_for("the return", lambda: [old.lbctl("cluster", "restore", old.name)])


@contextlib.contextmanager
def stopped(*daemons):
    for daemon in daemons:
        daemon.send(signal.SIGSTOP)
    try:
        yield
    finally:
        for daemon in daemons:
            daemon.send(signal.SIGCONT)


def count_stand_ins(site):
    return sum(len(events(node, TAKEN)) for node in site.nodes)


@pytest.mark.parametrize("leads", [True, False])
def test_a_stalled_holder_keeps_its_address(site, leads):
    address = site.serve(site.backends)
    holder, n_before = site.holder(address), count_stand_ins(site)
    next(node for node in site.nodes if (node is holder) == leads).member.take_lead()
    site.lab.await_serving()
    with Connections(site.client, [address], 80, 10) as connections:
        with stopped(holder.traffic, holder.store):
            time.sleep(STALL_S)
        site.lab.await_serving()
        assert site.holder(address) is holder and count_stand_ins(site) == n_before
        connections.check()


def test_the_default_failover_time_lasts_for_one_test(site):
    def read_times():
        config = site.write("GET", "networks/lan")["config"]
        return config.get("traffic.failover_ms"), {
            lease.get("patience_ms", 0) for lease in site.read_leases().values()}

    site.use_default_failover()
    assert read_times() == (None, {0})
    site.reset()
    assert read_times() == ("10000", {9200})


def test_a_creation_waits_for_a_late_holder(site):
    def resume():
        for node in site.nodes:
            node.traffic.send(signal.SIGCONT)

    site.lab.await_serving()
    with stopped(*(node.traffic for node in site.nodes)):
        timer = threading.Timer(STALL_S, resume)
        timer.start()
        try:
            address = site.create(site.backends)
            assert translates(site.holder(address), address)
        finally:
            timer.cancel()


def test_a_started_daemon_catches_signals(site):
    """stop() fails unless the exit is clean. The log has the lines of earlier starts."""
    for _ in range(2):
        site.node.traffic.stop()
        site.node.traffic.start()
    site.lab.await_serving()


def test_a_block_without_moves_fails_for_a_move(site):
    address = site.serve(site.backends)
    with pytest.raises(NeedlessMove, match=address), site.without_moves():
        move(site, address)


@pytest.mark.parametrize("holds", [True, False])
def test_an_ordered_move_fails(site, holds):
    def scenario():
        move(site, address)
        assert holds

    address = site.serve(site.backends)
    with pytest.raises(NeedlessMove, match=address):
        site.unless_moved(scenario, enough_s=60)  # A busy machine may have shorter stalls.


def test_a_failure_without_a_move_counts(site):
    def scenario():
        raise AssertionError("its own")

    with pytest.raises(AssertionError, match="its own"):
        site.unless_moved(scenario)


@pytest.mark.parametrize("enough_s, counts", [(0.4, False), (60, True)])
def test_a_failure_under_a_stand_in_counts_without_a_stall(site, capsys, enough_s, counts):
    def scenario():
        runs.append(len(runs))
        if runs == [0]:
            ctypes.PyDLL(None).sleep(1)
            with site.node.traffic.log.open("a") as log:
                print(json.dumps({"message": TAKEN}), file=log)
            raise AssertionError("its own")

    runs = []
    with pytest.raises(AssertionError, match="its own") if counts else contextlib.nullcontext():
        site.unless_moved(scenario, enough_s)
    assert len(runs) == (1 if counts else 2)
    assert capsys.readouterr().out.count("SCENARIO void: ") == len(runs) - 1


def test_a_move_after_a_stall_is_repeated(site, capsys):
    def scenario():
        runs.append(len(runs))
        if runs == [0]:
            ctypes.PyDLL(None).sleep(1)  # No thread of Python runs, as in a paused machine.
            move(site, address)
            raise AssertionError("the move has cut a connection")
        return "passed"

    runs = []
    address = site.serve(site.backends)
    assert site.unless_moved(scenario) == "passed" and len(runs) >= 2
    said = capsys.readouterr().out
    assert address in said and "was held up for" in said, said
