"""A rolling upgrade from the previous release, with kills and steps back, up to the update of the
schema. previous_way_back.py has the steps back after the last member's upgrade."""
from checks import SCHEMA, WEIGHTED, Workload, apply_weighted, await_listed, update_schema
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, set_aside
from programs import PREVIOUS_SCHEMA, build_release
from rolling import (add_tenants, check_join_is_refused, check_rights, exchange_snapshots,
                     lead_with_each_release, step_back_and_forth, upgrade_last_member)

HAND_OVER = "can't serve the schema"


def test_rolling_upgrade(keep_for_test):
    old = build_release()
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, _, n3 = cluster.members
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    tenants = add_tenants(cluster)

    exchange_snapshots(workload)
    lead_with_each_release(workload, tenants)
    step_back_and_forth(workload, old)
    upgrade_last_member(workload, PREVIOUS_SCHEMA, history)

    step("The spare passes the operator's order on")
    update_schema(cluster.members[3])
    assert (n1.get(SCHEMA)["version"], n1.get("/2.0")["history"]) == (PREVIOUS_SCHEMA + 1, history)
    await_listed(n1, "No node can return to the previous release: the schema was updated")
    check_rights(tenants)
    await_verdicts(n1, "equal", "equal", "equal", "none")
    assert not any(set_aside(member) for member in cluster.members)

    step("An old program can't join any more")
    check_join_is_refused(cluster, old, PREVIOUS_SCHEMA + 1)

    step("A member that steps back after the update isn't ready, relays, and doesn't stay leader")
    n1.take_lead()
    n3.stop()
    workload.await_writes()
    n3.start(old, ready=False)
    wait_for("n3 not to be ready",
             lambda: "install a newer one" in n3.request("GET", "/internal/ready")[1]["error"])
    assert "BLOCKED" in await_listed(n1, "Needs updating")
    wait_for("the warning", lambda: "Warning: n3: lbstated on n3 is too old" in n1.lbctl("status"))
    apply_weighted(n3, 1)
    assert n3.get(WEIGHTED)["backends"][0]["weight"] == 1
    n_hand_overs = n3.log.read_text().count(HAND_OVER)
    wait_for("n3 to hand over",
             lambda: n3.log.read_text().count(HAND_OVER) > n_hand_overs or n3.ask_to_lead())
    workload.await_writes()
    n3.restart(CURRENT)
    workload.check()
