#!/usr/bin/env -S python3 -B
"""A rolling upgrade from the previous release, with kills and steps back."""
from checks import Workload, await_listed, await_program_schema, await_refusal
from cluster import CURRENT, NEXT, build_release, running_cluster, step

PREVIOUS = build_release()

with running_cluster(PREVIOUS, PREVIOUS, PREVIOUS) as cluster, Workload(cluster) as workload:
    n1, n2, n3 = cluster.members
    schema = n1.schema()

    step("One new member")
    n1.restart(CURRENT)
    workload.check_with_each_leader()
    await_listed(n1, "VERSION")
    assert "(schema" not in n1.lbctl("cluster", "list", "--format", "csv")

    step("Two new members")
    workload.kill_as_leader(n2, CURRENT)
    workload.check_with_each_leader()

    step("Steps back, after a kill and after a clean stop")
    workload.kill_as_leader(n1, PREVIOUS)
    n2.restart(PREVIOUS)
    workload.check_with_each_leader()

    step("Three versions")
    n1.restart(NEXT)
    workload.check()
    n2.restart(CURRENT)
    # NEXT can lead only if this tree has the schema of the previous release.
    for member in cluster.members:
        member.ask_to_lead()
        workload.check()
        await_refusal(n1, "n2 (older version), n3 (older version)")
    assert n1.schema() == schema

    step("All members are new")
    n1.restart(CURRENT)
    workload.check()
    n3.restart(CURRENT)
    await_program_schema(n3)
    workload.check_with_each_leader()
    assert "VERSION" not in n1.lbctl("cluster", "list")
