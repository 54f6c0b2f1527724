"""A rolling upgrade from the previous release, with kills and steps back."""
from checks import WEIGHTED, Workload, apply_weighted, await_listed
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, set_aside
from programs import PREVIOUS_SCHEMA, build_release
from remote_common import Remote, enable_https, make_certificate, trust
from rolling import (check_join_is_refused, check_version_2, exchange_snapshots,
                     step_back_and_forth, upgrade_last_member)

HAND_OVER = "can't serve the schema"


def check_rights(tenants):
    """Each member relays the request with the tenant's rights, or judges it as the leader."""
    for tenant in tenants:
        assert tenant.get("/1.0")["auth"] == "trusted"
        status, body = wait_for("a verdict", lambda: (answer := tenant.request(
            "POST", "/1.0/networks", {"name": "gained", "type": "lan"}))[0] < 500 and answer)
        assert status == 403, body


def test_rolling_upgrade(keep_for_test):
    old = build_release()
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    certificate = make_certificate(cluster.folder, "tenant")
    trust(n1, certificate, restricted=True)
    for member in n1, n2:
        enable_https(member)
    tenants = [Remote(member, certificate) for member in (n1, n2)]

    exchange_snapshots(workload)
    for leader in n2, n1:
        leader.take_lead()
        workload.check()
        check_version_2(cluster)
        check_rights(tenants)
    await_listed(n1, "VERSION")
    await_listed(n1, "are removed: n2 (older version), n3 (older version).")
    assert "(schema" not in n1.lbctl("cluster", "list", "--format", "csv")

    step_back_and_forth(workload, old)

    step("The last old member holds the update back")
    n1.restart(CURRENT)
    n1.take_lead()
    workload.check()
    await_listed(n1, "are removed: n3 (older version).")
    assert n1.schema() == PREVIOUS_SCHEMA

    upgrade_last_member(workload, PREVIOUS_SCHEMA + 1, history)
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
    apply_weighted(n3, 1)
    assert n3.get(WEIGHTED)["backends"][0]["weight"] == 1
    n_hand_overs = n3.log.read_text().count(HAND_OVER)
    wait_for("n3 to hand over",
             lambda: n3.log.read_text().count(HAND_OVER) > n_hand_overs or n3.ask_to_lead())
    workload.await_writes()
    n3.restart(CURRENT)
    n3.take_lead()
    workload.check()
