"""A member gets damaged entries from a leader of release 0.3.0."""
from cluster import CURRENT, running_cluster, wait_for
from damage import LOCAL, RIGHT, await_verdicts, create_records, set_aside, target
from memory import FLIPPED, TEXT, change_text, find_places
from programs import LAST_0_3_0, build_release


def repairs_from_a_damaged_leader(old):
    """False: a slow machine has cost n1 the lead, so n3 may have got a good copy from n2."""
    def count_leads_of_n2():
        return n2.log.read_text().count("This member leads")

    with running_cluster(old, CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        n1.take_lead()
        n_leads = count_leads_of_n2()
        n3.stop()
        create_records(n1)
        await_verdicts(n2, "equal", "equal", "silent")
        if count_leads_of_n2() > n_leads:
            return False
        change_text(n1, list(find_places(n1)), TEXT, FLIPPED)
        n3.start(CURRENT, ready=False)
        wait_for("n3 to suspect n1", lambda: '"suspect":"n1"' in n3.log.read_text() or
                 count_leads_of_n2() > n_leads)
        n_set_aside = len(set_aside(n3))
        wait_for("n3 to be blocked", lambda: count_leads_of_n2() > n_leads or
                 n2.get("/1.0/cluster/members/n3")["status"] == "Blocked")
        if count_leads_of_n2() > n_leads:
            return False
        assert n_set_aside == 1

        n1.restart(CURRENT)
        n2.take_lead()
        await_verdicts(n2, "equal", "equal", "equal")
        assert (target(n3, LOCAL), len(set_aside(n3))) == (RIGHT, 2)
    return True


def test_a_repair_that_doesnt_help_stops():
    """Release 0.3.0 doesn't check the entries that it sends."""
    old = build_release(LAST_0_3_0)
    wait_for("a run in which n1 keeps the lead", lambda: repairs_from_a_damaged_leader(old))
