"""A rolling upgrade from 0.2.0, which has an older schema, with kills and steps back."""
import itertools

from checks import WEIGHTED, Workload, apply_weighted, await_listed
from cluster import CURRENT, running_cluster, step, wait_for
from programs import LAST_0_2_0, build_release
from remote_common import Remote, enable_https, https_address, make_certificate, set_address, trust
from rolling import (check_join_is_refused, check_version_2, exchange_snapshots,
                     step_back_and_forth, upgrade_last_member)

HAND_OVER = "can't serve the schema"
rounds = itertools.count(2)


def check_no_rights(client):
    """The old program would take a relayed request for an administrator's."""
    for request in (("GET", "/1.0/networks/ovn0/state"),
                    ("POST", "/1.0/networks", {"name": "gained", "type": "lan"})):
        status, body = client.request(*request)
        assert status in (403, 500, 503), (request, status, body)


def check_old_address_stays(member, address):
    """The value that 0.2.0 has stored opens no port, and is no obstacle to other settings."""
    member.lbctl("config", "set", f"user.round={next(rounds)}")
    server = member.get("/1.0")
    assert server["config"]["core.https_address"] == address, server["config"]
    assert server["environment"]["addresses"] == [], server["environment"]


def test_rolling_upgrade(keep_for_test):
    old = build_release(LAST_0_2_0)
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    schema = n1.schema()
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    set_address(n2, https_address(n2))

    exchange_snapshots(workload)
    for leader in n2, n1:
        leader.take_lead()
        workload.check()
        check_version_2(cluster)
        check_old_address_stays(n1, https_address(n2))
        status, body = n1.request("PATCH", "/1.0", {"config": {"core.https_address": "127.0.0.1"}})
        assert status == 503, body
    await_listed(n1, "VERSION")
    await_listed(n1, "are removed: n2 (older version), n3 (older version).")
    assert "(schema" not in n1.lbctl("cluster", "list", "--format", "csv")

    step_back_and_forth(workload, old)

    step("The last old member holds the update back")
    n1.restart(CURRENT)
    n1.take_lead()
    workload.check()
    await_listed(n1, "are removed: n3 (older version).")
    assert n1.schema() == schema

    upgrade_last_member(workload, schema + 1, history)
    check_old_address_stays(n2, https_address(n2))

    step("An old program can't join any more")
    check_join_is_refused(cluster, old, schema + 1)

    step("A member that steps back after the update isn't ready, relays, and doesn't stay leader")
    n1.take_lead()
    enable_https(n2)
    certificate = make_certificate(cluster.folder, "tenant")
    trust(n1, certificate, restricted=True)
    tenant = Remote(n2, certificate)
    n3.stop()
    workload.await_writes()
    n3.start(old, ready=False)
    wait_for("n3 not to be ready",
             lambda: "install a newer one" in n3.request("GET", "/internal/ready")[1]["error"])
    assert "BLOCKED" in await_listed(n1, "Needs updating")
    apply_weighted(n3, 1)
    assert n3.get(WEIGHTED)["backends"][0]["weight"] == 1
    n_hand_overs = n3.log.read_text().count(HAND_OVER)
    wait_for("n3 to hand over", lambda: n3.log.read_text().count(HAND_OVER) > n_hand_overs
             or n3.ask_to_lead() or check_no_rights(tenant))
    workload.await_writes()
    n3.restart(CURRENT)
    n3.take_lead()
    workload.check()
