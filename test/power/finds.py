"""The states in which the search has found faults."""
from cluster import CURRENT
from search import Finding, search_in

WITHOUT_REMOVAL = CURRENT._replace(lbstated="test/power/lbstated-without-removal")


def first_finding(search, release):
    for state in search.states:
        try:
            search.judge(state, release, release)
        except Finding as finding:
            return state, str(finding)
    raise AssertionError(f"{release.lbstated} survives all {len(search.states)} states")


def has_replaced_log(state):
    paths = [path.rpartition("/")[2] for path in state.trees["n2"]]
    return sum(path.startswith("snapshot-") for path in paths) == 2 \
        and any(path.startswith("0") for path in paths)


def test_the_search_finds_a_replaced_log_that_stays():
    with search_in("installation") as search:
        state, finding = first_finding(search, WITHOUT_REMOVAL)
        print(finding)
        assert has_replaced_log(state)
        search.judge(state)


def test_an_undo_survives_the_lost_move_of_its_log():
    with search_in("undo") as search:
        states = [state for state in search.states
                  if "rename /state/recovery/engine " in state.label.partition("lost:")[2]]
        assert states
        for state in states:
            search.judge(state)
