"""Site.unless_moved() fails for a move, unless the machine has held up a daemon."""
import contextlib
import ctypes
import json

import pytest

from fixture import NeedlessMove, running_site
from holders import TAKEN
from lab import wait_for


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network()
    return site


def move(site, address):
    site.lab.await_serving()
    old = site.holder(address)
    wait_for("the evacuation", lambda: [old.lbctl("cluster", "evacuate", old.name)])
    wait_for("the move", lambda: site.holder(address) is not old)
    wait_for("the return", lambda: [old.lbctl("cluster", "restore", old.name)])


@pytest.mark.parametrize("holds", [True, False])
def test_an_ordered_move_fails(site, holds):
    def scenario():
        move(site, address)
        assert holds

    address = site.serve(site.backends)
    with pytest.raises(NeedlessMove, match=address):
        site.unless_moved(scenario, enough_s=60)  # A busy machine may have shorter stalls.


def test_a_failure_without_a_move_counts(site):
    def scenario():
        raise AssertionError("its own")

    with pytest.raises(AssertionError, match="its own"):
        site.unless_moved(scenario)


@pytest.mark.parametrize("enough_s, counts", [(0.4, False), (60, True)])
def test_a_failure_under_a_stand_in_counts_without_a_stall(site, capsys, enough_s, counts):
    def scenario():
        runs.append(len(runs))
        if runs == [0]:
            ctypes.PyDLL(None).sleep(1)
            with site.node.traffic.log.open("a") as log:
                print(json.dumps({"message": TAKEN}), file=log)
            raise AssertionError("its own")

    runs = []
    with pytest.raises(AssertionError, match="its own") if counts else contextlib.nullcontext():
        site.unless_moved(scenario, enough_s)
    assert len(runs) == (1 if counts else 2)
    assert capsys.readouterr().out.count("SCENARIO void: ") == len(runs) - 1


def test_a_move_after_a_stall_is_repeated(site, capsys):
    def scenario():
        runs.append(len(runs))
        if runs == [0]:
            ctypes.PyDLL(None).sleep(1)  # No thread of Python runs, as in a paused machine.
            move(site, address)
            raise AssertionError("the move has cut a connection")
        return "passed"

    runs = []
    address = site.serve(site.backends)
    assert site.unless_moved(scenario) == "passed" and len(runs) >= 2
    said = capsys.readouterr().out
    assert address in said and "was held up for" in said, said
