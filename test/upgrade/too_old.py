"""A member that starts beside members with 0.1.0 names them, and serves when they are gone."""
import itertools
import signal

from checks import await_listed, await_program_schema, await_refusal, write
from cluster import CURRENT, running_cluster, step, wait_for
from programs import LAST_0_1_0, build_release

PROJECT = "/1.0/projects/default"
ADVICE = "can't serve beside version 0.1.0: stop the members that run it, upgrade them"


def test_a_new_member_names_the_old_ones(keep_for_test):
    old = build_release(LAST_0_1_0)
    cluster = keep_for_test(running_cluster(old, old, old))
    n1, n2, n3 = cluster.members
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "old"})

    step("One new member")
    n1.stop()
    n1.start(CURRENT, ready=False)
    for target in "/2.0/projects", "/1.0/events?project=p":
        await_refusal(n1, "n2 (version 0.1.0), n3 (version 0.1.0)", "GET", target)
    assert ADVICE in n1.log.read_text()

    step("The last old member dies. Records can be read, but not changed")
    n2.stop()
    n2.start(CURRENT, ready=False)
    n3.stop(signal.SIGKILL)
    await_listed(n1, "are removed: n3 (no answer).")
    assert n1.get(PROJECT)["description"] == "old"
    status, body = n1.request("PATCH", PROJECT, {"description": "early"},
                              {"Lbstate-Timeout-Ms": "1000"})
    assert status in (503, 504), body

    step("It is removed")
    wait_for("the removal",
             lambda: n1.request("DELETE", "/1.0/cluster/members/n3?force=1")[0] in (200, 404))
    await_program_schema(n1)
    assert n2.get(PROJECT)["description"] == "old"
    write(itertools.repeat(n2), "PATCH", PROJECT, {"description": "new"})
    assert n1.get(PROJECT)["description"] == "new"
