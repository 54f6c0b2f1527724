"""State directories and clusters move from cowsql to dqlite, and from dqlite to cowsql.

The build folder has dqlite, and $LBSTATE_COWSQL_DAEMON is an lbstated with cowsql.
"""
import os
import signal
import subprocess

import pytest

from checks import Workload
from cluster import CURRENT, running_cluster
from damage import await_verdicts, set_aside
from snapshots import catch_up_by_snapshot, make_snapshot

DQLITE = CURRENT
ENDS = [signal.SIGTERM, signal.SIGKILL]
DIRECTIONS = ["to cowsql", "to dqlite"]


@pytest.fixture(scope="module", params=DIRECTIONS)
def engines(request):
    """Returns the old release and the new one."""
    cowsql = CURRENT._replace(lbstated=os.environ["LBSTATE_COWSQL_DAEMON"])
    for release, engine in (cowsql, "cowsql"), (DQLITE, "dqlite"):
        version = subprocess.check_output([release.lbstated, "--version"], text=True)
        assert engine in version, f"{release.lbstated} must have {engine}, but is {version}"
    return (cowsql, DQLITE) if request.param == "to dqlite" else (DQLITE, cowsql)


@pytest.mark.parametrize("how", ENDS, ids=lambda how: how.name)
def test_a_state_directory(engines, how):
    old, new = engines
    with running_cluster(old) as cluster, Workload(cluster) as workload:
        (server,) = cluster.members
        for _ in range(2):  # The second start finds snapshots of both engines.
            make_snapshot(server)
            workload.await_writes()
            server.restart(new, how)
            workload.check()


def test_a_running_cluster(engines, keep_for_test):
    """In either direction, each engine leads and sends a snapshot to the other."""
    old, new = engines
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    make_snapshot(n1)
    n1.restart(new)
    workload.check_with_each_leader()
    catch_up_by_snapshot(workload, n1, leader=n2)
    workload.kill_as_leader(n2, new)
    catch_up_by_snapshot(workload, n3, leader=n1)
    workload.check_with_each_leader()
    await_verdicts(n3, "equal", "equal", "equal")
    n3.restart(new)
    workload.check_with_each_leader()
    assert not any(set_aside(member) for member in cluster.members)
