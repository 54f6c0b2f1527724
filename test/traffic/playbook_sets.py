"""Two teams' lists on one node. Each test continues from the one before."""
import copy

import pytest
import yaml

from fixture import blocks
from playbook_lab import GUIDE, VIP, running_control

TEAM = yaml.safe_load("\n".join(blocks(GUIDE, "Use the role in your own playbook")[0]))
TEAM_VIP = "192.0.2.81"
SHARED_VIP = "192.0.2.82"
LAST_VIP = "192.0.2.83"


@pytest.fixture(scope="module")
def control(keep):
    control = keep(running_control(1))
    control.records += [balancer(control, SHARED_VIP), balancer(control, LAST_VIP)]
    control.form_cluster(*control.machines)
    control.variables["lbstate_check_clients"] = False
    del control.variables["lbstate_set"]
    return control


@pytest.fixture
def n1(control):
    return control.machines[0]


def balancer(control, address):
    return {**control.records[1], "listen_address": address}


def own_playbook(**variables):
    return [{"hosts": "lbstate", "gather_facts": False, "vars": variables,
             "roles": ["lbstate.cluster.lbstate"]}]


def other_list(control):
    """It has the network, a VIP and the targets in common with the inventory's list."""
    return [control.records[0], balancer(control, TEAM_VIP), balancer(control, SHARED_VIP)]


@pytest.mark.parametrize("variable, words", [
    ("lbstate_set", "the set ansible that its list lacks. If another playbook manages those, give "
                    "this one its own lbstate_set."),
    ("lbstate_records", f"standard input:2: load-balancer {VIP}: ")], ids=["set", "records"])
def test_a_forgotten_variable_is_named(control, n1, variable, words):
    plays = copy.deepcopy(TEAM)
    del plays[0]["roles"][0]["vars"][variable]
    message = control.play(plays, code=2).split("FAILED!")[1]
    assert words in message and variable in message and n1.vips() == [VIP, SHARED_VIP, LAST_VIP]


def test_a_playbook_adds_nothing_that_the_inventory_would_delete(control, n1):
    records = [*control.records, balancer(control, TEAM_VIP)]
    output = control.play(own_playbook(lbstate_records=records), code=2)
    assert "the inventory has another list for the set ansible" in output
    assert n1.vips() == [VIP, SHARED_VIP, LAST_VIP]


def test_a_playbook_deletes_nothing_from_the_set_of_the_inventory(control, n1, monkeypatch):
    monkeypatch.delitem(control.variables, "lbstate_records")
    monkeypatch.setitem(control.variables, "lbstate_set", "ansible")
    output = control.play(own_playbook(lbstate_records=control.records[:3]), code=2)
    assert f"would delete load-balancer default/lan/{LAST_VIP}. Set lbstate_set" in output
    assert n1.vips() == [VIP, SHARED_VIP, LAST_VIP]


def test_deploy_with_an_unrelated_list(control, n1, monkeypatch):
    monkeypatch.setitem(control.variables, "lbstate_records", [
        control.records[0], *TEAM[0]["roles"][0]["vars"]["lbstate_records"]])
    output = control.play("deploy", code=2)
    assert f"all VIPs of the set ansible: load-balancer default/lan/{VIP}," in output
    assert n1.vips() == [VIP, SHARED_VIP, LAST_VIP]


def test_a_playbook_deletes_what_leaves_the_inventory(control, n1):
    """The list needs a variable of the play."""
    control.records.pop()
    control.records[2]["description"] = "{{ team }}"
    control.play(own_playbook(team="web"))
    control.records[2]["description"] = "web"
    assert n1.vips() == [VIP, SHARED_VIP]


def test_a_playbook_that_names_the_set_deletes(control, n1, monkeypatch):
    monkeypatch.delitem(control.variables, "lbstate_records")
    control.play(own_playbook(lbstate_records=other_list(control), lbstate_set="ansible"))
    assert n1.vips() == [TEAM_VIP, SHARED_VIP]


def test_a_playbook_without_a_set_deletes_and_says_so(control, n1, monkeypatch):
    """As in release 0.5.0, it may also drop its last VIP."""
    monkeypatch.delitem(control.variables, "lbstate_records")
    output = control.play(own_playbook(lbstate_records=control.records[:1]))
    assert "[WARNING]: The run deletes load-balancer" in output and n1.vips() == []
