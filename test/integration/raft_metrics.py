"""The metrics of elections and flushes, on three members."""
import os
import re
import signal

import pytest

from cluster import CURRENT, running_cluster, wait_for

CHANGES = "lbstate_leader_changes_total"
TERM = "lbstate_raft_term"
FLUSHES = "lbstate_log_flush_duration_seconds"
FAST = f'{FLUSHES}_bucket{{le="0.262144"}}'
DELAY_S = 0.3  # That of test/lib/slow_disk.c.
PATIENT = "--latency", "1000"  # A busy machine causes no election.


def scrape(member):
    with member.send("GET", "/1.0/metrics") as response:
        samples = re.findall(r"(?m)^(\w\S*) (\S+)$", response.read().decode())
    return {name: float(value) for name, value in samples}


def growth(member, before, name):
    return scrape(member)[name] - before[name]


def await_leader(members):
    """Returns the leader once all MEMBERS have written through it, and are in its term."""
    for member in members:
        member.lbctl("config", "set", f"user.{member.name}", os.urandom(8).hex())
        member.get("/1.0")
    [leader] = [member for member in members if member.leads()]
    # A member that has just started forwards requests before Raft has reached it.
    wait_for("a flush", lambda: all(scrape(member)[f"{FLUSHES}_count"] for member in members))
    wait_for("one term", lambda: len({scrape(member)[TERM] for member in members}) == 1)
    return leader


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT, CURRENT))
    for member in cluster.members:
        member.stop()
        member.start(CURRENT, *PATIENT)
    return cluster


def test_each_member_counts_a_handover_once(cluster):
    leader = await_leader(cluster.members)
    before = {member: scrape(member) for member in cluster.members}
    next(member for member in cluster.members if member is not leader).take_lead()
    await_leader(cluster.members)
    for member in cluster.members:
        assert growth(member, before[member], CHANGES) == 1
        assert growth(member, before[member], TERM) >= 1


def test_the_death_of_the_leader_counts_and_its_return_does_not(cluster):
    dead = await_leader(cluster.members)
    before = {member: scrape(member) for member in cluster.members if member is not dead}
    dead.stop(signal.SIGKILL)
    leader = await_leader(before)
    dead.start(CURRENT, *PATIENT)
    await_leader(cluster.members)
    assert [growth(member, before[member], CHANGES) for member in before] == [1, 1]
    assert scrape(dead)[CHANGES] == 0
    assert scrape(dead)[TERM] > before[leader][TERM]


def test_flushes_are_counted_and_timed(cluster, monkeypatch):
    leader = await_leader(cluster.members)
    slow = next(member for member in cluster.members if member is not leader)
    slow.stop()
    with monkeypatch.context() as patch:
        patch.setenv("LD_PRELOAD", os.path.abspath("test/lib/.libs/slow_disk.so"))
        patch.setenv("ASAN_OPTIONS", "verify_asan_link_order=0", prepend=":")
        slow.start(CURRENT, *PATIENT)
    before = scrape(leader)
    for number in range(20):
        leader.call("PATCH", "/1.0", {"config": {"user.number": str(number)}})
    assert growth(leader, before, f"{FLUSHES}_count") >= 20
    assert growth(leader, before, FAST) > 0
    wait_for("two flushes", lambda: scrape(slow)[f"{FLUSHES}_count"] >= 2)
    found = scrape(slow)
    assert found[FAST] == 0
    assert DELAY_S * found[f"{FLUSHES}_count"] <= found[f"{FLUSHES}_sum"]
    assert found[f"{FLUSHES}_sum"] < found["lbstate_uptime_seconds"]
