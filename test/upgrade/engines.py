#!/usr/bin/env -S python3 -B
"""engines.py COWSQL_DAEMON: the scenarios of engines.sh."""
import itertools
import signal
import subprocess
import sys

from checks import Workload, write
from cluster import CURRENT, running_cluster, step

COWSQL = CURRENT._replace(lbstated=sys.argv[1])
DQLITE = CURRENT


def snapshots(member):
    return set(member.state.rglob("snapshot-*.meta"))


def write_until(member, condition):
    """Fills the log with large entries, so that snapshots come soon."""
    for n in range(20000):
        if condition():
            return
        write(itertools.repeat(member), "PATCH", "/1.0/networks/ovn0",
              {"config": {"user.filler": f"{n:05}" * 40000}})
    raise AssertionError(f"{member.name} made no snapshot")


def make_snapshot(member):
    before = snapshots(member)
    write_until(member, lambda: snapshots(member) - before)


def catch_up_by_snapshot(workload, member, leader):
    """Keeps MEMBER down until LEADER has dropped the entries that it lacks."""
    def first_indexes(of):
        return [int(path.name.split("-")[0]) for path in of.state.rglob("0*-0*")]

    leader.take_lead()
    member.stop()
    make_snapshot(leader)
    lacking = max(first_indexes(leader))
    write_until(leader, lambda: min(first_indexes(leader)) > lacking)
    member.start(member.release)
    workload.check()


for release, engine in (COWSQL, "cowsql"), (DQLITE, "dqlite"):
    version = subprocess.check_output([release.lbstated, "--version"], text=True)
    assert engine in version, f"{release.lbstated} must have {engine}, but is {version}"

for how in signal.SIGTERM, signal.SIGKILL:
    step(f"A state directory after {how.name}")
    with running_cluster(COWSQL) as cluster, Workload(cluster) as workload:
        (server,) = cluster.members
        for _ in range(2):  # The second start finds snapshots of both engines.
            make_snapshot(server)
            workload.await_writes()
            server.restart(DQLITE, how)
            workload.check()

step("A running cluster")
with running_cluster(COWSQL, COWSQL, COWSQL) as cluster, Workload(cluster) as workload:
    n1, n2, n3 = cluster.members
    make_snapshot(n1)
    n1.restart(DQLITE)
    workload.check_with_each_leader()
    catch_up_by_snapshot(workload, n1, leader=n2)
    workload.kill_as_leader(n2, DQLITE)
    catch_up_by_snapshot(workload, n3, leader=n1)
    workload.check_with_each_leader()
    n3.restart(DQLITE)
    workload.check_with_each_leader()
