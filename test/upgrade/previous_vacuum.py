"""The free pages stay while a member has the previous release, which can't shrink its database."""
from cluster import CURRENT, running_cluster
from damage import await_verdicts, metric
from programs import PREVIOUS_SCHEMA, build_release

MIB = 2**20


def sql(member, query):
    member.call("POST", "/internal/sql", {"database": "global", "query": query})


def test_no_step_reaches_the_previous_release():
    with running_cluster(build_release(), CURRENT, CURRENT) as cluster:
        new = cluster.members[1]
        new.take_lead()
        sql(new, "CREATE TABLE ballast (data BLOB)")
        for _ in range(12):
            sql(new, f"INSERT INTO ballast VALUES (randomblob({MIB}))")
        for row in range(12):
            sql(new, f"DELETE FROM ballast WHERE rowid = {row + 1}")
        new.lbctl("project", "create", "later")  # A step would come before it.
        assert new.schema() == PREVIOUS_SCHEMA
        assert metric(new, "lbstate_database_free_bytes") > 11 * MIB
        await_verdicts(new, "equal", "equal", "equal")
