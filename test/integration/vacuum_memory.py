"""The memory of deleted records comes back: at once, after a restart, and on a new member."""
import pytest

from api_v2_common import LBS, expect, make_networks
from cluster import CURRENT, running_cluster, wait_for
from vacuum_common import (FREE, FREE_MIN, MIB, OPTIONS, SIZE, STEPS, await_shrunk,
                           await_small_snapshot, create, metric)

RESIDENT = "lbstate_process_resident_memory_bytes"
RECORD_SIZE = 400000
N_RECORDS = 150
# For the free pages that stay, twice, and Raft's log. Without a vacuum, 120 MB more are needed.
MARGIN = 60 * MIB


def delete(member, addresses):
    for address in addresses:
        expect(204, member, "DELETE", f"{LBS}/{address}")


def await_small(member, resident_before):
    await_shrunk(member, FREE_MIN + 4 * MIB)
    wait_for(f"{member.name} to release its memory",
             lambda: metric(member, RESIDENT) < resident_before + MARGIN)


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT))
    [server] = cluster.members
    server.stop()
    server.start(CURRENT, *OPTIONS)
    make_networks(server)
    return cluster


@pytest.fixture(scope="module")
def resident_before(cluster):
    return metric(cluster.members[0], RESIDENT)


def test_few_free_pages_stay_and_are_shown(cluster, resident_before):
    [server] = cluster.members
    records = create(server, "198.18.1", 10, RECORD_SIZE)
    size = metric(server, SIZE)
    delete(server, records)
    assert 3 * MIB < metric(server, FREE) < FREE_MIN
    assert metric(server, SIZE) + metric(server, FREE) >= size
    assert metric(server, STEPS) == 0


def test_a_running_server_shrinks(cluster, resident_before):
    [server] = cluster.members
    records = create(server, "198.18.0", N_RECORDS, RECORD_SIZE)
    assert metric(server, RESIDENT) > resident_before + 2 * N_RECORDS * RECORD_SIZE
    delete(server, records)
    await_small(server, resident_before)
    await_small_snapshot(server, 2 * FREE_MIN + 4 * MIB)


def test_it_stays_small_after_a_restart(cluster, resident_before):
    [server] = cluster.members
    server.restart(CURRENT)
    await_small(server, resident_before)


def test_a_new_member_is_small(cluster, resident_before):
    await_small(cluster.add(CURRENT), resident_before)
