"""A member gets damaged entries from a leader of release 0.3.0."""
from cluster import CURRENT, running_cluster, wait_for
from damage import LOCAL, RIGHT, await_verdicts, create_records, metric, set_aside, target
from memory import FLIPPED, TEXT, change_text, find_places
from other_programs import LAST_0_3_0, build_release

FAILURES = "lbstate_link_connect_failures_total"


def test_a_repair_that_doesnt_help_stops():
    """Release 0.3.0 doesn't check the entries that it sends."""
    def count_leads_of_n2():
        return n2.log.read_text().count("This member leads")

    def await_under_n1(what, condition):
        """If n2 leads, n3 may get a good copy from it."""
        wait_for(what, lambda: count_leads_of_n2() > n_leads or condition())
        assert count_leads_of_n2() == n_leads, "n1 has lost the lead"

    with running_cluster(*[build_release(LAST_0_3_0)] * 3) as cluster:
        n1, n2, n3 = cluster.members
        n1.take_lead()
        n2.restart(CURRENT)
        n_leads = count_leads_of_n2()
        n3.stop()
        create_records(n1)
        await_verdicts(n2, "equal", "equal", "silent")
        change_text(n1, list(find_places(n1)), TEXT, FLIPPED)
        # A link that waits for n3 may hold the entry from before the damage. A failure closes it.
        n_failures = metric(n1, FAILURES)
        wait_for("a failed link to n3", lambda: metric(n1, FAILURES) > n_failures)
        n3.start(CURRENT, ready=False)
        await_under_n1("n3 to suspect n1", lambda: '"suspect":"n1"' in n3.log.read_text())
        assert len(set_aside(n3)) == 1
        await_under_n1("n3 to be blocked",
                       lambda: n2.get("/1.0/cluster/members/n3")["status"] == "Blocked")

        n1.restart(CURRENT)
        n2.take_lead()
        await_verdicts(n2, "equal", "equal", "equal")
        assert (target(n3, LOCAL), len(set_aside(n3))) == (RIGHT, 2)
