"""The stages of a rolling upgrade of three members under a Workload, in their order."""
import itertools
import signal

from checks import (SCHEMA, WEIGHTED, apply_weighted, await_listed, await_refusal, await_way_back,
                    check_watch)
from cluster import CURRENT, LIMIT_S, step, wait_for
from other_programs import HAS_NEW_SCHEMA
from remote_common import Remote, enable_https, make_certificate, trust
from snapshots import catch_up_by_snapshot, snapshots

weights = itertools.count(2)


def check_version_2(cluster):
    """Each member takes a write of /2.0, and the next one shows it."""
    members = cluster.running()
    for writer, reader, weight in zip(members, members[1:] + members[:1], weights):
        apply_weighted(writer, weight)
        record = reader.get(WEIGHTED)
        assert (record["owner"], record["backends"][0]["weight"]) == ("web", weight), record


def add_tenants(cluster):
    """Returns a client of n1 and one of n2, which have the rights of a tenant."""
    n1, n2, _ = cluster.members
    certificate = make_certificate(cluster.folder, "tenant")
    trust(n1, certificate, restricted=True)
    for member in n1, n2:
        enable_https(member)
    return [Remote(member, certificate) for member in (n1, n2)]


def check_rights(tenants):
    """Each member relays the request with the tenant's rights, or judges it as the leader."""
    for tenant in tenants:
        assert tenant.get("/1.0")["auth"] == "trusted"
        status, body = wait_for("a verdict", lambda: (answer := tenant.request(
            "POST", "/1.0/networks", {"name": "gained", "type": "lan"}))[0] < 500 and answer)
        assert status == 403, body


def exchange_snapshots(workload):
    """Upgrades n1, and adds n4 as a new spare."""
    cluster = workload.cluster
    n1, n2, n3 = cluster.members
    step("One new member, whose snapshot an old one installs")
    n1.restart(CURRENT)
    catch_up_by_snapshot(workload, n3, leader=n1)

    step("A new member joins an old leader, installs its snapshot, and becomes a spare")
    n2.take_lead()
    n4 = cluster.add(CURRENT)
    workload.check()
    assert snapshots(n4)
    cluster.make_spare(n4)


def lead_with_each_release(workload, tenants):
    """n2 has the old release, and n1 this tree."""
    cluster = workload.cluster
    n1, n2, _, _ = cluster.members
    for leader in n2, n1:
        leader.take_lead()
        workload.check()
        check_version_2(cluster)
        check_rights(tenants)
        if HAS_NEW_SCHEMA:
            await_listed(n1, "are removed: n2 (older version), n3 (older version).")
    await_listed(n1, "VERSION")
    assert "(schema" not in n1.lbctl("cluster", "list", "--format", "csv")


def step_back_and_forth(workload, old):
    """Leaves n3 with OLD, and the others with this tree."""
    n1, n2, _, _ = workload.cluster.members
    step("Two new members; steps back after a kill and after a clean stop")
    workload.kill_as_leader(n2, CURRENT)
    workload.kill_as_leader(n1, old)
    n2.restart(old)
    workload.check_with_each_leader()

    step("One old member is left. It holds an update back, also against an order")
    n2.restart(CURRENT, signal.SIGKILL)
    n1.restart(CURRENT)
    workload.check()
    if HAS_NEW_SCHEMA:
        await_refusal(n1, "n3 (older version)", "POST", SCHEMA)


def upgrade_last_member(workload, history):
    """Upgrades n3. The cluster must still have its schema and HISTORY."""
    cluster = workload.cluster
    n1, _, n3, _ = cluster.members
    step("All members are new. Watchers resume from before the last upgrade")
    since = n3.get("/2.0")["revision"]
    n_before = n3.count("SELECT COUNT(*) FROM networks_load_balancers"
                        f" WHERE revision <= {since} AND listen_address LIKE '198.18.%'")
    n3.restart(CURRENT)
    await_way_back(n3)
    assert n1.get("/2.0")["history"] == history
    addresses = workload.await_writes()
    for member in cluster.members:
        check_watch(member, since, addresses[n_before:])
    workload.check_with_each_leader()
    check_version_2(cluster)
    assert "VERSION" not in n1.lbctl("cluster", "list")


def check_join_is_refused(cluster, old, schema):
    """The program OLD doesn't know SCHEMA, which the cluster has."""
    member = cluster.add(old, ready=False)
    assert member.process.wait(LIMIT_S) != 0
    member.process = None
    assert f"The cluster has schema version {schema}" in member.log.read_text()
