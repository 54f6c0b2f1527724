"""A cluster gives its free pages back under writes, and loses its leader in the middle."""
import concurrent.futures
import itertools
import json
import os
import signal
import threading

import pytest

from api_v2_common import LBS, equal, expect, lb_op, load_balancer, make_networks, pages, transact
from cluster import CURRENT, running_cluster, wait_for
from vacuum_common import (FREE, MIB, OPTIONS, SIZE, STEPS, await_shrunk, await_small_snapshot,
                           create, metric)

PATIENT = *OPTIONS, "--latency", "200"
# 24 MB, in parts that fit into a transaction.
BALLAST = [[f"198.19.{part}.{number + 1}" for number in range(10)] for part in range(6)]
records = {}  # The config of each load balancer whose create was acknowledged.


def sql(member, query):
    return expect(200, member, "POST", "/internal/sql", {"database": "global", "query": query})


def fill(member, prefix):
    """Stores the ballast, then a table and records. Returns a size that a vacuum reaches."""
    for address in itertools.chain(*BALLAST):
        expect(201, member, "POST", LBS,
               {"listen_address": address, "config": {"user.x": "x" * 400000}})
    sql(member, f'CREATE TABLE "{prefix}" (a INTEGER); INSERT INTO "{prefix}" VALUES (7)')
    records.update(create(member, prefix, 250, 32000))
    return metric(member, SIZE) - 10 * MIB


def delete_ballast(member):
    for part in BALLAST:
        transact(member, [lb_op("delete", address) for address in part])


def check_all(cluster, prefix, small_size):
    """Each member has all records in a smaller database, and a snapshot of that."""
    for member in cluster.members:
        await_shrunk(member, small_size)
        await_small_snapshot(member, small_size)
        assert member.count(f'SELECT a FROM "{prefix}"') == 7
        equal({item["listen_address"]: item["config"]
               for page in pages(member, f"{LBS}?limit=100") for item in page}, records)
    report = json.loads(cluster.members[0].lbctl("cluster", "verify", "--format", "json"))
    assert [(m["verdict"], m["damage"]) for m in report["members"]] == [
        ("equal", "")] * len(cluster.members)
    assert not any(metric(member, "lbstate_copy_set_aside") for member in cluster.members)


def write_until(member, is_done):
    for number in itertools.count():
        if is_done.wait(0.01):
            return
        record = load_balancer(f"198.19.{100 + number // 250}.{number % 250 + 1}")
        expect(201, member, "POST", LBS, record)
        records[record["listen_address"]] = record["config"]


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT, CURRENT))
    for member in cluster.members:
        member.stop()
        member.start(CURRENT, *PATIENT)
    make_networks(cluster.members[0])
    return cluster


def test_writes_go_on(cluster):
    n1, n2, _ = cluster.members
    n1.take_lead()
    small_size = fill(n1, "198.18.1")
    is_done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write_until, n2, is_done)
        try:
            delete_ballast(n1)
            await_shrunk(n1, small_size)
            wait_for("the last step", lambda: "Gave the free pages" in n1.log.read_text())
        finally:
            is_done.set()
        writer.result()
    assert sum(metric(member, STEPS) for member in cluster.members) >= 4
    check_all(cluster, "198.18.1", small_size)


def test_the_next_leader_goes_on_after_a_crash(cluster, monkeypatch):
    n1, n2, n3 = cluster.members
    small_size = fill(n1, "198.18.2")
    n2.stop()
    with monkeypatch.context() as patch:  # Each step then waits for 0.3 s.
        patch.setenv("LD_PRELOAD", os.path.abspath("test/lib/.libs/slow_disk.so"))
        patch.setenv("ASAN_OPTIONS", "verify_asan_link_order=0", prepend=":")
        n2.start(CURRENT, *PATIENT)
    n1.take_lead()
    n3.stop()
    n_steps = metric(n1, STEPS)
    delete_ballast(n1)
    wait_for("a step", lambda: metric(n1, STEPS) > n_steps)
    n1.stop(signal.SIGKILL)
    assert metric(n2, FREE) > 8 * MIB
    n2.stop(signal.SIGKILL)
    n3.start(CURRENT, *PATIENT, ready=False)
    n2.start(CURRENT, *PATIENT)
    await_shrunk(n3, small_size)
    n1.start(CURRENT, *PATIENT)
    check_all(cluster, "198.18.2", small_size)


def test_the_database_grows_and_shrinks_again_after_restarts(cluster):
    for member in cluster.members:
        member.stop(signal.SIGKILL)
    for member in cluster.members:
        member.start(CURRENT, *PATIENT, ready=member is cluster.members[-1])
    n3 = cluster.members[-1]
    n3.take_lead()
    small_size = fill(n3, "198.18.3")
    delete_ballast(n3)
    await_shrunk(n3, small_size)
    cluster.add(CURRENT)
    check_all(cluster, "198.18.3", small_size)
