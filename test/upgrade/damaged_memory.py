"""A bit flips in the memory of a member. No other member gets the wrong record."""
import pytest
from cluster import CURRENT, running_cluster, step, wait_for
from damage import (LOAD_BALANCERS, LOCAL, RIGHT, TEMPORARY, WRONG, await_log, await_verdicts,
                    change_neighbour, create_records, lbctl, make_snapshots, neighbour,
                    newest_snapshot, patch, set_aside, supervise, target, verify, write_large_entry)
from memory import FLIPPED, TEXT, change_text, find_places


def replica_is_wrong(member):
    return WRONG in member.lbctl("sql", "SELECT backends FROM networks_load_balancers")


def flip(member, in_replica):
    """Damages the replica, or else each other copy: the engine's, entries, and cached responses."""
    step(f"A bit flips in the memory of {member.name}")
    places = []
    for place in list(find_places(member)):
        change_text(member, [place], TEXT, FLIPPED)
        if replica_is_wrong(member) == in_replica:
            places.append(place)
        change_text(member, [place], FLIPPED, TEXT)
    assert places
    change_text(member, places, TEXT, FLIPPED)


def assert_all_are_right(cluster):
    await_verdicts(cluster.members[1], "equal", "equal", "equal")
    assert [target(member, LOCAL) for member in cluster.members] == [RIGHT] * 3
    assert not any(set_aside(member) for member in cluster.members)


@pytest.fixture(name="cluster")
def make_cluster(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    cluster.members[0].take_lead()
    return cluster


def test_the_leader_writes_no_damaged_page(cluster):
    n1, n2, _ = cluster.members
    create_records(n1)

    step("The engine rewrites the page for another record")
    flip(n1, in_replica=False)
    change_neighbour(n2, "beside")
    supervise(n1, "a page of the engine")
    assert_all_are_right(cluster)

    step("A PATCH reads the damaged record, and writes all of it")
    n1.take_lead()
    flip(n1, in_replica=True)
    patch(n2, f"{LOAD_BALANCERS}/192.0.2.1", {"description": "into"})
    supervise(n1, "a page of the replica")
    assert_all_are_right(cluster)
    assert neighbour(n1) == "beside"


def test_the_leader_sends_no_damaged_entry(cluster):
    n1, _, n3 = cluster.members
    n3.stop()
    create_records(n1)
    change_text(n1, list(find_places(n1)), TEXT, FLIPPED)
    n3.start(CURRENT, ready=False)
    supervise(n1, "an entry of the log")
    assert_all_are_right(cluster)


def test_a_member_stores_no_damaged_snapshot(cluster):
    n1, n2, n3 = cluster.members
    create_records(n1)
    make_snapshots(n1, cluster.members)
    n3.restart(CURRENT)  # Its pages now come from the snapshot, without a write-ahead log.
    await_verdicts(n1, "equal", "equal", "equal")
    flip(n3, in_replica=False)
    before = newest_snapshot(n3)
    while n3.process.poll() is None and newest_snapshot(n3) == before:
        write_large_entry(n1)
    assert FLIPPED not in newest_snapshot(n3).read_bytes()
    supervise(n3, "the engine's database")
    assert_all_are_right(cluster)

    step("A follower's page doesn't fit an entry")
    flip(n2, in_replica=True)
    change_neighbour(n1, "beside")
    supervise(n2, "a page of the replica")
    assert_all_are_right(cluster)


def test_a_check_ends_wrong_answers(cluster):
    n1, n2, _ = cluster.members
    create_records(n1)
    wait_for("the record", lambda: target(n2) == RIGHT)
    flip(n2, in_replica=True)
    assert "has changed in memory" in verify(n1)["n2"]["damage"]
    await_log(n2, "loading it again")
    assert_all_are_right(cluster)

    step("A cached response has no checksum")
    flip(n2, in_replica=False)
    assert target(n2, LOCAL) == WRONG
    assert_all_are_right(cluster)


def test_a_damaged_buffer_overwrites_no_acknowledged_entry(keep_for_test):
    """The engine writes the log's last block again with each entry."""
    (server,) = keep_for_test(running_cluster(CURRENT)).members
    create_records(server)
    for n in range(1000):
        change_neighbour(server, str(n))
        segment = max(server.state.glob("engine/open-*"), key=lambda path: path.stat().st_mtime_ns)
        end = segment.read_bytes()[:1 << 20].rstrip(b"\0")
        if len(end) % 512 > 200:  # In the last block, whatever its size.
            break
    before = end[-150:]
    for i, place in enumerate(list(find_places(server, before))):  # Each copy gets another flip.
        change_text(server, [place], before, bytes([before[0] ^ (i + 1)]) + before[1:])
    lbctl(server, "project", "create", "next")
    server.daemon.reap(TEMPORARY)
    server.start(CURRENT)
    assert (target(server), neighbour(server)) == (RIGHT, str(n))
