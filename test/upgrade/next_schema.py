"""A rolling upgrade from this tree to a program with a further schema version."""
import itertools
import signal

from checks import Workload, await_day, await_listed, await_refusal, use_next_feature, write
from cluster import CURRENT, running_cluster, step, wait_for
from other_programs import NEXT
from rolling import check_join_is_refused


def test_rolling_upgrade_to_the_next_schema(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, NEXT))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    schema = n1.schema()

    step("A new program has joined, and serves the previous schema")
    for member in cluster.members:
        member.take_lead()
        workload.check()
        await_refusal(n3, "n1 (older version), n2 (older version)")
    listed = await_listed(n1, f"(schema {schema + 1})")
    assert "Needs updating" not in listed, listed
    await_listed(n3, "Each node can still return to the previous release. The update to ")

    step("The report of a member that died, or stepped back, doesn't count")
    n2.restart(NEXT)
    await_refusal(n3, "n1 (older version)")
    n2.stop(signal.SIGKILL)
    n1.restart(NEXT)
    await_listed(n1, "are removed: n2 (no answer).")
    n2.start(CURRENT)
    await_refusal(n3, "n2 (older version)")
    workload.kill_as_leader(n3, NEXT)
    workload.check_with_each_leader()

    step("An old member that joins holds the update back, also when it is dead")
    n3.take_lead()
    n4 = cluster.add(CURRENT)
    for subscriber in workload.connected():
        subscriber.await_events("cluster-member-added", ["n4"])
    n2.restart(NEXT)
    await_refusal(n3, "n4 (older version)")
    n4.stop(signal.SIGKILL)
    await_listed(n2, "are removed: n4 (no answer).")
    assert n1.schema() == schema

    step("After its removal, a request that needs the new table has the schema updated")
    wait_for("the removal",
             lambda: n1.request("DELETE", "/1.0/cluster/members/n4?force=1")[0] in (200, 404))
    await_day(n1)
    assert n1.schema() == schema
    for member in cluster.running():
        wait_for("the new feature", lambda: use_next_feature(member)[0] == 200)
    assert n1.count("SELECT COUNT(*) FROM next_notes") >= 3
    workload.check_with_each_leader()
    await_listed(n1, f"the schema was updated to version {schema + 1} at ")

    step("An old program can't join any more")
    check_join_is_refused(cluster, CURRENT, schema + 1)

    step("A member that steps back too late isn't ready, relays, and doesn't stay leader")
    n2.take_lead()
    n1.stop()
    n1.start(CURRENT, ready=False)
    wait_for("n1 not to be ready",
             lambda: "install a newer one" in n1.request("GET", "/internal/ready")[1]["error"])
    assert "BLOCKED" in await_listed(n2, "Needs updating")
    wait_for("the warning", lambda: "Warning: n1: lbstated on n1 is too old" in n2.lbctl("status"))
    write(itertools.repeat(n1), "PATCH", "/1.0/projects/default", {"description": "relayed"})
    assert n1.get("/1.0/projects/default")["description"] == "relayed"
    wait_for("n1 to hand over",
             lambda: "can't serve the schema" in n1.log.read_text() or n1.ask_to_lead())
    workload.await_writes()
    wait_for("another leader", lambda: not n1.leads())
    n1.restart(NEXT)
    workload.check()
