#!/usr/bin/env -S python3 -B
"""A rolling upgrade from the previous release, with kills and steps back."""
import itertools
import pathlib
import signal
import sys

from checks import (WEIGHTED, Workload, apply_weighted, await_listed, await_program_schema,
                    await_refusal, check_watch)
from cluster import CURRENT, LIMIT_S, NEXT, build_release, running_cluster, step, wait_for
from snapshots import catch_up_by_snapshot, snapshots

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
from remote_common import (Remote, enable_https, https_address, make_certificate,  # noqa: E402
                           set_address, trust)

PREVIOUS = build_release()
HAND_OVER = "can't serve the schema"
weights = itertools.count(2)


def check_version_2(cluster):
    """Each member takes a write of /2.0, and the next one shows it."""
    members = cluster.running()
    for writer, reader, weight in zip(members, members[1:] + members[:1], weights):
        apply_weighted(writer, weight)
        record = reader.get(WEIGHTED)
        assert (record["owner"], record["backends"][0]["weight"]) == ("web", weight), record


def check_no_rights(client):
    """The old program would take a relayed request for an administrator's."""
    for request in (("GET", "/1.0/networks/ovn0/state"),
                    ("POST", "/1.0/networks", {"name": "gained", "type": "lan"})):
        status, body = client.request(*request)
        assert status in (403, 500, 503), (request, status, body)


def check_old_address_stays(member, address):
    """The value that 0.2.0 has stored opens no port, and is no obstacle to other settings."""
    member.lbctl("config", "set", f"user.round={next(weights)}")
    server = member.get("/1.0")
    assert server["config"]["core.https_address"] == address, server["config"]
    assert server["environment"]["addresses"] == [], server["environment"]


with running_cluster(PREVIOUS, PREVIOUS, PREVIOUS) as cluster, Workload(cluster) as workload:
    n1, n2, n3 = cluster.members
    schema = n1.schema()
    history = n1.get("/2.0")["history"]
    apply_weighted(n1, 1)
    set_address(n2, https_address(n2))

    step("One new member, whose snapshot an old one installs")
    n1.restart(CURRENT)
    catch_up_by_snapshot(workload, n3, leader=n1)

    step("A new member joins an old leader, installs its snapshot, and becomes a spare")
    n2.take_lead()
    n4 = cluster.add(CURRENT)
    workload.check()
    assert snapshots(n4)
    cluster.make_spare(n4)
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

    step("Two new members; steps back after a kill and after a clean stop")
    workload.kill_as_leader(n2, CURRENT)
    workload.kill_as_leader(n1, PREVIOUS)
    n2.restart(PREVIOUS)
    workload.check_with_each_leader()

    step("Three versions")
    n2.restart(CURRENT, signal.SIGKILL)
    n1.restart(NEXT)
    workload.check()
    await_refusal(n1, "n2 (older version), n3 (older version), n4 (older version)")

    step("The last old member holds the update back")
    n1.restart(CURRENT)
    n1.take_lead()
    workload.check()
    await_listed(n1, "are removed: n3 (older version).")
    assert n1.schema() == schema

    step("All members are new. Watchers resume from before the update")
    since = n3.get("/2.0")["revision"]
    n_before = n3.count("SELECT COUNT(*) FROM networks_load_balancers"
                        f" WHERE revision <= {since} AND listen_address LIKE '198.18.%'")
    n3.restart(CURRENT)
    await_program_schema(n3)
    assert n1.schema() == schema + 1
    assert n1.get("/2.0")["history"] == history
    addresses = workload.await_writes()
    for member in cluster.members:
        check_watch(member, since, addresses[n_before:])
    workload.check_with_each_leader()
    check_version_2(cluster)
    assert "VERSION" not in n1.lbctl("cluster", "list")
    check_old_address_stays(n2, https_address(n2))

    step("An old program can't join any more")
    n5 = cluster.add(PREVIOUS, ready=False)
    assert n5.process.wait(LIMIT_S) != 0
    n5.process = None
    assert f"The cluster has schema version {schema + 1}" in n5.log.read_text()

    step("A member that steps back after the update isn't ready, relays, and doesn't stay leader")
    n1.take_lead()
    enable_https(n2)
    certificate = make_certificate(cluster.folder, "tenant")
    trust(n1, certificate, restricted=True)
    tenant = Remote(n2, certificate)
    n3.stop()
    workload.await_writes()
    n3.start(PREVIOUS, ready=False)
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
