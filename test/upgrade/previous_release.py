"""A rolling upgrade from the previous release, with kills and steps back, up to the order that
completes it. previous_way_back.py has the steps back after the last member's upgrade."""
from checks import SCHEMA, Workload, apply_weighted, update_schema
from cluster import running_cluster, step
from damage import await_verdicts, set_aside
from other_programs import CURRENT_SCHEMA, HAS_NEW_SCHEMA, build_release
from rolling import (add_tenants, check_join_is_refused, check_rights, exchange_snapshots,
                     lead_with_each_release, step_back_and_forth, upgrade_last_member)


def test_rolling_upgrade(keep_for_test):
    old = build_release()
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1 = cluster.members[0]
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    tenants = add_tenants(cluster)

    exchange_snapshots(workload)
    lead_with_each_release(workload, tenants)
    step_back_and_forth(workload, old)
    upgrade_last_member(workload, history)

    step("The spare passes the operator's order on")
    update_schema(cluster.members[3])
    assert (n1.get(SCHEMA)["version"], n1.get("/2.0")["history"]) == (CURRENT_SCHEMA, history)
    check_rights(tenants)
    await_verdicts(n1, "equal", "equal", "equal", "none")
    assert not any(set_aside(member) for member in cluster.members)

    if HAS_NEW_SCHEMA:
        step("An old program can't join any more")
        check_join_is_refused(cluster, old, CURRENT_SCHEMA)
    else:
        step("The order has changed nothing, so all members return under writes")
        for member in cluster.members:
            member.restart(old)
            workload.check()
