"""A rolling upgrade from the previous release, with kills and steps back.

It has the schema of this tree. older_release.py and next_schema.py have updates of the schema.
"""
from checks import Workload, apply_weighted, await_listed
from cluster import CURRENT, running_cluster, step, wait_for
from damage import await_verdicts, set_aside
from programs import PREVIOUS_SCHEMA, build_release
from remote_common import Remote, enable_https, make_certificate, trust
from rolling import check_version_2, exchange_snapshots, step_back_and_forth, upgrade_last_member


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
    listed = await_listed(n1, "VERSION")
    assert "are removed" not in listed, listed

    step_back_and_forth(workload, old)
    n1.restart(CURRENT)
    n1.take_lead()
    upgrade_last_member(workload, PREVIOUS_SCHEMA, history)

    step("Without an update of the schema, a member can still step back and lead")
    n3.restart(old)
    n3.take_lead()
    workload.check()
    check_version_2(cluster)
    check_rights(tenants)
    await_verdicts(n1, "equal", "equal", "equal", "none")
    assert not any(set_aside(member) for member in cluster.members)
