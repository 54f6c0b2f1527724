"""What the Ansible role decides and edits, without Ansible and without daemons."""
import contextlib
import json
import pathlib
import subprocess
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "contrib/ansible"))

from plugins.filter.plan import departure, origin, plan  # noqa: E402
from plugins.module_utils import address, checks, health, records, settings  # noqa: E402
from plugins.module_utils.commands import Refusal  # noqa: E402


def other(kind, **fields):
    return {"kind": kind, "addresses": [], "error": "why", "unserved": {}, "vips": [], **fields}


def member(name, names, kind="member", history="a", vips=(), **changes):
    """CHANGES has the fields of the members that differ from a healthy one."""
    return other(kind, name=name, history=history, vips=vips, members={
        each: {"address": f"{each}:8443", "is_joining": False, "is_online": True, "n_held": 1,
               "is_evacuated": False, "can_serve": True, **changes.get(each, {})}
        for each in names.split()})


def plan_for(run, **answers):
    return plan([{"item": host, "answer": answer} for host, answer in answers.items()], run.split())


ABSENT = other("absent")
OFFLINE = {"is_online": False}


@pytest.mark.parametrize("run, answers, contact, refusal", [
    ("n2 n1", {"n1": ABSENT, "n2": ABSENT}, "n1", ""),
    ("n2", {"n1": ABSENT, "n2": ABSENT}, "n1", "first host, n1, forms it"),
    ("n1", {"n1": ABSENT, "n2": other("single")}, "n2", "n2 has records"),
    ("n1 n2", {"n1": other("single"), "n2": other("single")}, "n1", "n1 and n2 have records"),
    ("n1", {"n1": ABSENT, "n2": other("stopped")}, "n1", "may belong to one"),
    ("n1", {"n1": ABSENT, "n2": None}, "n1", "may belong to one"),
    # n2 has joined between the two answers.
    ("n2", {"n1": member("n1", "n1"), "n2": member("n2", "n1 n2")}, "n2", ""),
    # Clones of one machine have the same history.
    ("n1", {"n1": member("n1", "n1"), "n2": member("n2", "n2")}, "n1", "lbstate_replace=n2"),
    # n1 was reinstalled, and the larger cluster stays.
    ("n1", {"n1": member("n1", "n1", history="b"), "n2": member("n2", "n1 n2 n3"),
            "n3": member("n3", "n1 n2 n3")}, "n2", "with `-e lbstate_replace=n1`.")])
def test_deployment(run, answers, contact, refusal):
    result = plan_for(run, **answers)
    assert result["contact"] == contact
    assert refusal in result["refusal"] and bool(result["refusal"]) == bool(refusal)


def pair(own, kind="member", **changes):
    return {"n1": member("n1", "n1 n2", kind, **changes), "n2": own}


@pytest.mark.parametrize("answers, replaces, outcome", [
    (pair(member("n2", "n1 n2")), False, "remove"),
    (pair(member("n2", "n1 n2")), True, "`-e lbstate_replace_online=true`"),
    (pair(member("n2", "n1 n2"), n2={"is_joining": True}), True, "remove"),
    (pair(member("n2", "n1 n2"), n1={"can_serve": False}), False, "No other node could serve"),
    (pair(member("n2", "n1 n2"), n1={"is_evacuated": True}), True, "No other node could serve"),
    ({"n1": member("n1", "n1 n2 n3", n3=OFFLINE), "n2": member("n2", "n1 n2 n3")}, False,
     "these members are down: n3"),
    ({"n2": member("n2", "n2")}, False, "n2 is the last member"),
    (pair(other("unreachable")), False, "The member n2 is online"),
    (pair(ABSENT), True, "The member n2 is online"),
    (pair(ABSENT, n2=OFFLINE), True, "remove"),
    (pair(other("unreachable"), "no_quorum", n2=OFFLINE), False, "recover"),
    (pair(member("n2", "n1 n2", "no_quorum"), "no_quorum", n2=OFFLINE), True, "still runs on n2"),
    (pair(ABSENT, "no_quorum", n1={"is_evacuated": True}, n2=OFFLINE), True, "may lack changes"),
    ({"n1": member("n1", "n1 n2 n3", "no_quorum"), "n2": ABSENT}, True, "recovery.md"),
    ({"n1": member("n1", "n1"), "n2": other("stopped")}, False, "none"),
    ({"n1": member("n1", "n1 b c", b=OFFLINE), "n2": ABSENT}, True, "set lbstate_name"),
    ({"n1": member("n1", "n1"), "n2": other("single")}, False, "records of its own"),
    ({"n1": member("n1", "n1", vips=["::1"]), "n2": member("n2", "n2", vips=["::1", "::2"])}, True,
     "VIPs that the cluster lacks: ::2.")])
def test_departure(answers, replaces, outcome):
    result = departure(answers, "n2", "n2", replaces)
    if " " in outcome or "." in outcome:
        assert outcome in result["refusal"]
    else:
        assert (result["refusal"], result["method"]) == ("", outcome)


def test_an_online_member_is_replaced_on_demand():
    result = departure(pair(member("n2", "n1 n2")), "n2", "n2", True, True)
    assert (result["refusal"], result["method"]) == ("", "remove")


@pytest.mark.parametrize("line, start", [
    (1, "standard input:1: network lan: "), (2, "standard input:2: forward ::1: "),
    (3, "standard input:3: "), (4, "standard input:4: ")])
def test_an_error_names_its_record(line, start):
    text = ('- {"kind": "network", "name": "lan"}\n'
            '- {"kind": "forward", "listen_address": "::1"}\n- {}\n')
    assert records.explain(f"standard input:{line}: Why\n", text, "db") == f"{start}Why"


@pytest.mark.parametrize("set_name, inventory, expected", [
    ("", {"lbstate_records": ["a"]}, "unnamed"),
    ("", {"lbstate_records": ["{{ of_the_play }}"]}, "unnamed"),
    ("web", {"lbstate_records": ["a"], "lbstate_set": "web"}, "owner"),
    ("", {}, "unnamed"),
    ("web", {"lbstate_set": "web"}, "playbook"),
    ("", {"lbstate_records": ["b"], "lbstate_prune": False}, "unnamed"),
    ("", {"lbstate_records": ["b"]}, "second"),
    ("web", {"lbstate_records": ["b"], "lbstate_set": "web"}, "second"),
    ("db", {"lbstate_records": ["b"], "lbstate_set": "web"}, "owner")])
def test_the_origin_of_a_list(set_name, inventory, expected):
    assert origin(["a"], set_name, inventory) == expected


@pytest.mark.parametrize("origin_of_list, actions, refusal", [
    ("unnamed", ["delete"], ""), ("unnamed", ["delete", "create"], "all VIPs"),
    ("owner", ["delete"], "all VIPs"), ("playbook", ["delete"], "another playbook may manage")])
def test_the_last_vip(monkeypatch, origin_of_list, actions, refusal):
    monkeypatch.setattr(records, "count_vips", lambda name: 1)
    monkeypatch.setattr(records, "run", lambda *words: "{}")
    changes = [{"kind": "forward", "action": action, "project": "default", "network": "lan",
                "name": "::1"} for action in actions]
    with pytest.raises(Refusal, match=refusal) if refusal else contextlib.nullcontext():
        records.check_plan(changes, "", "ansible", origin_of_list, False)


def test_a_repeated_cause_is_told_once(monkeypatch):
    steps = [{"subject": subject, "detail": "refused", "result": result} for subject, result in (
        ("a", "failed"), ("tcp/80", "failed"), ("b", "ok"), ("tcp/80", "warning"))]
    monkeypatch.setattr(records, "attempt", lambda *words: subprocess.CompletedProcess(
        words, 1, json.dumps({"steps": steps}), ""))
    vip = {"kind": "lb", "project": "default", "network": "lan", "name": "::1"}
    assert records.try_vip(vip) == "a: refused; tcp/80: refused"


@pytest.mark.parametrize("n_vips, code, refusal", [
    (64, 0, ""), (65, 0, "more than 64 VIPs"), (1, 1, ""), (1, 2, ""),
    (1, 3, "may have clients"), (1, 4, "may have clients")])
def test_ports_stay_if_their_clients_are_unknown(monkeypatch, n_vips, code, refusal):
    monkeypatch.setattr(records, "COUNTING_S", 0)
    monkeypatch.setattr(records, "attempt",
                        lambda *words: subprocess.CompletedProcess(words, code, "[]", ""))
    vips = [{"kind": "forward", "action": "update", "project": "default", "network": "lan",
             "name": f"192.0.2.{i}"} for i in range(n_vips)]
    with pytest.raises(Refusal, match=refusal) if refusal else contextlib.nullcontext():
        records.check_ports(vips, [f"{records.describe(vip)}: tcp:80" for vip in vips])


def test_a_running_member_knows_its_name():
    answers = {"n1": member("a", "a b"), "n2": member("b", "a b")}
    assert departure(answers, "n2", "a", False)["name"] == "b"


def test_unserved_vips():
    def problem(severity, n, *addresses):
        return {"severity": severity, "addresses": n, "cause": severity,
                "places": [{"listen_address": each} for each in addresses]}
    assert health.find_unserved({"problems": [
        problem("warning", 1, "::1"), problem("error", 3, "0::2"), problem("unknown", 0)]}) == {
            "causes": {"::2": "error"}, "unnamed": 3}


@pytest.mark.parametrize("text, host, port", [
    ("a", "a", 8443), ("a:1", "a", 1), ("::1", "::1", 8443), ("[::1]:65535", "::1", 65535)])
def test_addresses(text, host, port):
    assert address.split(text) == (host, port)


def test_edited_settings():
    assert settings.edit_settings(
        "#latency = 1\n latency=2\nlog-level = info\ngroup = a",
        {"latency": 3, "log-level": None, "read-socket": '/a "#b'}) == (
            "#latency = 1\nlatency = 3\ngroup = a\nread-socket = '/a \"#b'\n")


def test_edited_options():
    text = "# Mine\nLBTRAFFICD_OPTIONS='--log-level debug --notify=/a'\nA=b"
    assert settings.edit_options(text, {"log-level": "debug"}) == text
    assert settings.edit_options(text, {"log-level": None, "notify": "/$b"}) == (
        "# Mine\nA=b\nLBTRAFFICD_OPTIONS='--notify=/$b'\n")


def check(**fields):
    return checks.render("a", {"program": "true", "user": "root", **fields})


def test_the_limits_of_a_check():
    assert check(interval=86400, timeout=0.001, fall=2**31 - 1) == (
        "PROGRAM=true\nUSER=root\nINTERVAL=86400\nTIMEOUT=0.001\nFALL=2147483647\n")
    assert check(failure="role").endswith("\nFAILURE=role\n")
    assert len(check(program="a" * 8173)) == 8192
    checks.check_name("a" * 64)


@pytest.mark.parametrize("edit, words", [
    (lambda: address.split("a:65536"), "from 1 to 65535"),
    (lambda: settings.edit_settings("", {"latency": "1\njoin = a"}), "one line"),
    (lambda: settings.edit_settings("", {"latency": False}), "in quotes"),
    (lambda: settings.edit_settings("", {"group": "'\""}), "both kinds of quotes"),
    (lambda: settings.edit_settings("", {"state-dir": "/a"}), "needs its default"),
    (lambda: settings.edit_options("", {"--notify": "/a"}), "Omit the dashes"),
    (lambda: settings.edit_options("", {"notify": "/a --cleanup"}), "blanks"),
    (lambda: settings.edit_options("LBTRAFFICD_OPTIONS=--a \\\n --b", {"c": 1}), "backslashes"),
    (lambda: checks.check_name("../a"), "begin with"),
    (lambda: checks.check_name("a" * 65), "1 to 64"),
    (lambda: check(program="true\nUSER=root"), "one line"),
    (lambda: check(program="a" * 8174), "longer than 8192"),
    (lambda: check(user=""), "needs a program and a user"),
    (lambda: check(user="no such user"), "lacks the user"),
    (lambda: check(weight=1), "unknown key weight"),
    (lambda: check(interval=86401), "up to 86400"),
    (lambda: check(failure="weight"), "one of fault, rank, role"),
    (lambda: check(fall=0), "above 0")])
def test_bad_input(edit, words):
    with pytest.raises(Refusal, match=words):
        edit()
