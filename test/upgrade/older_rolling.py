"""A rolling upgrade from 0.3.0, which updates the schema."""
from checks import WEIGHTED, Workload, apply_weighted, await_listed
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, set_aside
from programs import LAST_0_3_0, build_release
from rolling import (add_tenants, check_join_is_refused, check_rights, exchange_snapshots,
                     lead_with_each_release, upgrade_last_member)
from spares import check_watch_on_spare

OLD_SCHEMA = 5
HAND_OVER = "can't serve the schema"


def test_a_watcher_of_the_spare_gets_all_records():
    check_watch_on_spare(build_release(LAST_0_3_0))


def test_rolling_upgrade(keep_for_test):
    old = build_release(LAST_0_3_0)
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    tenants = add_tenants(cluster)

    exchange_snapshots(workload)
    lead_with_each_release(workload, tenants)
    await_listed(n1, "are removed: n2 (older version), n3 (older version).")

    step("A member steps back before the update")
    workload.kill_as_leader(n1, old)

    step("The last old member holds the update back")
    n2.restart(CURRENT)
    n1.restart(CURRENT)
    n1.take_lead()
    workload.check()
    await_listed(n1, "are removed: n3 (older version).")
    assert n1.schema() == OLD_SCHEMA

    upgrade_last_member(workload, OLD_SCHEMA + 1, history)
    check_rights(tenants)
    await_verdicts(n1, "equal", "equal", "equal", "none")
    assert not any(set_aside(member) for member in cluster.members)

    step("An old program can't join any more")
    check_join_is_refused(cluster, old, OLD_SCHEMA + 1)

    step("A member that steps back after the update isn't ready, relays, and doesn't stay leader")
    n1.take_lead()
    n3.stop()
    workload.await_writes()
    n3.start(old, ready=False)
    wait_for("n3 not to be ready",
             lambda: "install a newer one" in n3.request("GET", "/internal/ready")[1]["error"])
    assert "BLOCKED" in await_listed(n1, "Needs updating")
    apply_weighted(n3, 1)
    assert n3.get(WEIGHTED)["backends"][0]["weight"] == 1
    n_hand_overs = n3.log.read_text().count(HAND_OVER)
    wait_for("n3 to hand over",
             lambda: n3.log.read_text().count(HAND_OVER) > n_hand_overs or n3.ask_to_lead())
    workload.await_writes()
    n3.restart(CURRENT)
    n3.take_lead()
    workload.check()
