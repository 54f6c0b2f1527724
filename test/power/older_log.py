"""Release 0.4.0 starts beside a log that the leader's snapshot has replaced.

The other members run 0.5.0, because this tree can't lead with the schema of 0.4.0."""
import pytest

import segments
from cluster import CURRENT
from finds import has_replaced_log
from other_programs import LAST_0_4_0, LAST_0_5_0, build_release
from search import Finding, search_in


@pytest.fixture(scope="module")
def released():
    return build_release(LAST_0_4_0)


@pytest.fixture(scope="module")
def search(released, keep):
    return keep(search_in("installation", schema_of=released, release=build_release(LAST_0_5_0)))


@pytest.fixture(scope="module")
def state(search):
    return next(filter(has_replaced_log, search.states))


def test_the_search_sees_the_fault_at_the_second_start(search, state, released):
    with pytest.raises(Finding, match="^second start"):
        search.judge(state, released, released)


def test_the_release_goes_on_after_the_repair(search, state, released):
    search.judge(state, CURRENT, released)


def test_entries_with_an_index_are_kept(search, state, released):
    search.judge(state, released, CURRENT)


def restore_with_leader_of(search, state, release):
    search.restore(state)
    search.procedure.n1.install(release)


def test_entries_without_an_index_are_kept_after_a_kill(search, state, released):
    restore_with_leader_of(search, state, released)
    index = search.start_and_write(state, released)
    search.victim.halt()
    assert segments.closed_segments(search.victim.engine)
    search.start_again(state, CURRENT, index)


def test_they_are_refused_if_a_power_cut_has_lost_their_place(search, state, released):
    restore_with_leader_of(search, state, released)
    with search.victim.until_power_cut():
        search.start_and_write(state, released)
    search.victim.install(CURRENT)
    search.victim.boot()
    search.victim.daemon.reap(1)
    assert "the indexes of its entries are unknown" in search.victim.log.read_text()
