"""The free pages stay while a member has the previous release, which can't shrink its database."""
from cluster import CURRENT, running_cluster, wait_for
from damage import await_verdicts, metric
from programs import PREVIOUS_SCHEMA, build_release

MIB = 2**20


def sql(member, query):
    member.call("POST", "/internal/sql", {"database": "global", "query": query})


def leave_free_pages(member):
    sql(member, "CREATE TABLE ballast (data BLOB)")
    for _ in range(12):
        sql(member, f"INSERT INTO ballast VALUES (randomblob({MIB}))")
    for row in range(12):
        sql(member, f"DELETE FROM ballast WHERE rowid = {row + 1}")
    member.lbctl("project", "create", "later")  # A step would come before it.


def free_bytes(member):
    return metric(member, "lbstate_database_free_bytes")


def test_no_step_reaches_the_previous_release():
    with running_cluster(build_release(), CURRENT, CURRENT) as cluster:
        new = cluster.members[1]
        new.take_lead()
        leave_free_pages(new)
        assert new.schema() == PREVIOUS_SCHEMA
        assert free_bytes(new) > 11 * MIB
        await_verdicts(new, "equal", "equal", "equal")


def test_a_pair_outlives_a_downgrade_after_the_update():
    with running_cluster(CURRENT, CURRENT) as cluster:
        new, late = cluster.members
        new.take_lead()
        late.stop()
        late.start(build_release(), ready=False)
        wait_for("a blocked member",
                 lambda: new.get(f"/1.0/cluster/members/{late.name}")["status"] == "Blocked")
        leave_free_pages(new)
        new.restart(CURRENT)  # A new leader doesn't know the versions at first.
        wait_for("a write", lambda: [new.lbctl("project", "set", "later", "user.a=1")])
        assert free_bytes(new) > 11 * MIB
        late.daemon.running_process()

        late.restart(CURRENT)
        wait_for("the free pages to go", lambda: free_bytes(new) < MIB)
