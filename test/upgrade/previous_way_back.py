"""After the last upgrade, each node and a single server can return to the previous release with
their state directories, until the schema is updated. The update comes by itself after a day."""
import json
import signal

import pytest

from checks import SCHEMA, WEIGHTED, apply_weighted, await_day, update_schema
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, lbctl, make_snapshots, set_aside
from programs import PREVIOUS_SCHEMA, build_release
from remote_common import Remote, enable_https, make_certificate, trust
from state_directories import LISTS, REAL

DAY_S = 86400
HOUR_S = 3600
TARGETS = [*LISTS, f"{WEIGHTED}?project=default", "/2.0/networks/lan/addresses?limit=10",
           "/2.0/history?by=user&network=lan", "/1.0/certificates?recursion=1"]
OPEN = "Each node can still return to the previous release. The update to schema version"
CLOSED = "No node can return to the previous release: the schema was updated to version"


def upgraded_cluster(keep_for_test, n_members):
    cluster = keep_for_test(running_cluster(*[build_release()] * n_members))
    for member in cluster.members:
        member.restart(CURRENT)
    return cluster


def listed(member):
    """A single server has no list, so the command fails there as in each release."""
    def attempt():
        result = lbctl(member, "cluster", "list")
        is_single = "Server is not clustered" in result.stderr
        assert not is_single or result.returncode == 1, result
        return (is_single or result.returncode == 0) and [result.stdout]
    return wait_for("the list", attempt)[0]


def use_released_features(cluster):
    """None of these writes needs the new schema."""
    first, last = cluster.members[0], cluster.members[-1]
    last.lbctl("import", *(REAL / f"{name}.json"
                           for name in ("projects", "networks", "load-balancers")))
    apply_weighted(first, 7)
    last.lbctl("address", "create", "lan", "10.9.0.130")
    last.lbctl("network", "set", "lan", "traffic.failover_ms=3000", "traffic.self_test=false")
    last.lbctl("lb", "set", "lan", "10.9.0.129", "healthcheck=true", "healthcheck.second_try=false")
    first.lbctl("sql", "UPDATE networks SET description = 'by SQL' WHERE name = 'lan'")
    backup = cluster.folder / "backup.json"
    backup.write_text(first.lbctl("export"))
    last.lbctl("import", backup)

    enable_https(first)
    certificate = make_certificate(cluster.folder, "tenant")
    trust(first, certificate, restricted=True, projects=["web"])
    tenant = Remote(first, certificate)
    wait_for("a tenant's write", lambda: [tenant.call(
        "PATCH", "/2.0/networks/ovnweb?project=web", {"description": "by a tenant"})])


def read_all(member):
    return {target: member.get(target) for target in TARGETS} | json.loads(member.lbctl("export"))


@pytest.mark.parametrize("n_members", [1, 3])
def test_each_node_can_return(keep_for_test, n_members):
    old = build_release()
    cluster = upgraded_cluster(keep_for_test, n_members)
    first = cluster.members[0]
    await_day(first)

    step("Writes, snapshots, kills and restarts with this tree")
    use_released_features(cluster)
    make_snapshots(first, cluster.members)
    for weight, member in enumerate(cluster.members, 2):
        member.restart(CURRENT, signal.SIGKILL)
        apply_weighted(member, weight)
    await_day(first)
    assert OPEN in listed(first) and "follows in 2" in listed(first)
    assert "schema" not in lbctl(first, "cluster", "list", "--format", "csv").stdout

    for weight, (member, how) in enumerate(
            zip(cluster.members, (signal.SIGKILL, signal.SIGTERM, signal.SIGTERM)), 10):
        step(f"{member.name} returns, leads, and has all records")
        answers = read_all(member)
        member.restart(old, how)
        if n_members > 1:
            member.take_lead()
            await_verdicts(member, "equal", "equal", "equal")
        assert read_all(member) == answers
        apply_weighted(member, weight)
        assert first.get(WEIGHTED)["backends"][0]["weight"] == weight
        assert not set_aside(member)

    step("A second upgrade, which the operator completes")
    answers = read_all(first)
    for member in cluster.members:
        member.restart(CURRENT)
    assert first.schema() == PREVIOUS_SCHEMA
    update_schema(cluster.members[-1])
    assert first.get(SCHEMA)["version"] == PREVIOUS_SCHEMA + 1
    assert read_all(first) == answers
    wait_for("the list to say so", lambda: CLOSED in listed(first))


def test_the_previous_release_can_join_until_the_update(keep_for_test):
    """A single server keeps its schema when it becomes a cluster."""
    cluster = upgraded_cluster(keep_for_test, 1)
    n1, n2 = cluster.members[0], cluster.add(build_release())
    apply_weighted(n2, 5)
    result = lbctl(n1, "cluster", "update-schema")
    assert result.returncode != 0 and "are removed: n2 (older version)" in result.stderr, result
    assert n1.schema() == PREVIOUS_SCHEMA


def restart_with_age(member, age_s):
    """Restarts MEMBER as if it had run this tree for AGE_S."""
    path = member.state / "upgrade-age"
    wait_for(f"{member.name} to store its age", lambda: path.exists() and path.read_text().endswith(
        (member.state / "stamp").read_text()))
    member.stop(signal.SIGKILL)
    schema, _, stamp = path.read_text().split(" ", 2)
    path.write_text(f"{schema} {age_s} {stamp}")
    member.start(CURRENT)


@pytest.mark.parametrize("n_members", [1, 3])
def test_the_update_comes_after_a_day(keep_for_test, n_members):
    cluster = upgraded_cluster(keep_for_test, n_members)
    first, last = cluster.members[0], cluster.members[-1]

    step("The last node's day counts, and survives restarts and elections")
    for member in cluster.members[:-1]:
        restart_with_age(member, DAY_S)
    assert await_day(first) > DAY_S - HOUR_S
    restart_with_age(last, DAY_S - HOUR_S)
    for member, how in (last, signal.SIGKILL), (first, signal.SIGTERM):
        member.restart(CURRENT, how)
        if n_members > 1:
            member.take_lead()
        assert 0 < await_day(first) <= HOUR_S

    step("It begins anew after a downgrade that no other node has seen")
    for member in cluster.members:
        member.stop(signal.SIGKILL)
    last.start(build_release(), ready=False)
    wait_for("the old program to answer", lambda: last.request("GET", "/internal/ready"))
    last.stop(signal.SIGKILL)
    for member in cluster.members:
        member.start(CURRENT, ready=False)
    last.await_ready()
    assert await_day(first) > DAY_S - HOUR_S
    assert first.schema() == PREVIOUS_SCHEMA

    step("It ends")
    restart_with_age(last, DAY_S - 2)
    wait_for("the update", lambda: first.schema() == PREVIOUS_SCHEMA + 1)
    wait_for("the files to be deleted", lambda: not list(cluster.folder.glob("*/upgrade-age")))
    assert not first.get(SCHEMA)["can_downgrade"]
