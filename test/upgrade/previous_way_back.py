"""After the last upgrade, each node and a single server can return to the previous release with
their state directories, until the schema is updated. next_day.py has the day until then."""
import json
import signal

import pytest

from checks import SCHEMA, WEIGHTED, apply_weighted, await_way_back, update_schema
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, make_snapshots, set_aside
from other_programs import CURRENT_SCHEMA, PREVIOUS_SCHEMA, build_release
from remote_common import Remote, enable_https, make_certificate, trust
from state_directories import LISTS, REAL

TARGETS = [*LISTS, f"{WEIGHTED}?project=default", "/2.0/networks/lan/addresses?limit=10",
           "/1.0/certificates?recursion=1"]


def use_released_features(cluster):
    """None of these writes needs a new schema."""
    first, last = cluster.members[0], cluster.members[-1]
    last.lbctl("import", *(REAL / f"{name}.json"
                           for name in ("projects", "networks", "load-balancers")))
    apply_weighted(first, 7)
    last.lbctl("address", "create", "lan", "10.9.0.130")
    last.lbctl("network", "set", "lan", "traffic.failover_ms=3000", "traffic.self_test=false")
    last.lbctl("lb", "set", "lan", "10.9.0.129", "healthcheck=true", "healthcheck.second_try=false",
               "traffic.close_offline=dead", "traffic.keep_connections=false")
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
    """Of the history only the newest changes, because the daemon prunes the oldest at any time."""
    return {"changes": member.get("/2.0/history?by=user&network=lan&limit=2")["items"],
            **{target: member.get(target) for target in TARGETS},
            **json.loads(member.lbctl("export"))}


@pytest.mark.parametrize("n_members", [1, 3])
def test_each_node_can_return(keep_for_test, n_members):
    old = build_release()
    cluster = keep_for_test(running_cluster(*[old] * n_members))
    for member in cluster.members:
        member.restart(CURRENT)
    first = cluster.members[0]
    await_way_back(first)

    step("Writes, snapshots, kills and restarts with this tree")
    use_released_features(cluster)
    make_snapshots(first, cluster.members)
    for weight, member in enumerate(cluster.members, 2):
        member.restart(CURRENT, signal.SIGKILL)
        apply_weighted(member, weight)
    await_way_back(first)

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
    assert first.get(SCHEMA)["version"] == CURRENT_SCHEMA
    assert read_all(first) == answers
