"""A rolling upgrade from the previous release, with kills and steps back."""
from checks import Workload, apply_weighted
from cluster import CURRENT, running_cluster, step
from damage import await_verdicts, set_aside
from programs import PREVIOUS_SCHEMA, build_release
from rolling import (add_tenants, check_rights, check_version_2, exchange_snapshots,
                     lead_with_each_release, step_back_and_forth, upgrade_last_member)


def test_rolling_upgrade(keep_for_test):
    """Both have the same schema. older_rolling.py has an upgrade that updates it."""
    old = build_release()
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, _, n3 = cluster.members
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    tenants = add_tenants(cluster)

    exchange_snapshots(workload)
    lead_with_each_release(workload, tenants)
    assert "are removed" not in n1.lbctl("cluster", "list")
    step_back_and_forth(workload, old)
    n1.restart(CURRENT)
    upgrade_last_member(workload, PREVIOUS_SCHEMA, history)
    check_rights(tenants)

    step("A member steps back after the last upgrade, and leads")
    n3.restart(old)
    n3.take_lead()
    workload.check()
    check_version_2(cluster)
    await_verdicts(n1, "equal", "equal", "equal", "none")
    assert not any(set_aside(member) for member in cluster.members)

    step("An old program can still join")
    cluster.add_spare(old)
    workload.await_writes()
