"""Which writes update the schema, with the additions of lbstated-next (next_additions.c)."""
import json
import os
import subprocess

import pytest

from checks import SCHEMA, await_day, await_refusal
from cluster import CURRENT, running_cluster, step, wait_for
from damage import lbctl
from leases import LEASE, LEVEL, Node
from other_programs import NEXT
from remote_common import Remote, enable_https, make_certificate, trust
from ui import command as ui_command, running_proxy

KEY = "traffic.failover_ms"
LAN = {"name": "lan", "type": "lan", "config": {"ipv4.routes": "198.18.0.0/24",
                                                "traffic.targets": "10.0.0.0/24"}}
LONG = {"config": {KEY: "801"}}
BALANCERS = "/2.0/networks/lan/load-balancers"
SWITCHED = {"listen_address": "198.18.0.1", "config": {"healthcheck.second_try": "false"}}
CREATE = {"op": "create", "kind": "load-balancer", "network": "lan", "record": SWITCHED}
WITH_ADDITIONS = [
    ("POST", "/1.0/networks", {"name": "a", "type": "lan", **LONG}),
    ("POST", "/2.0/networks", {"name": "b", "type": "lan", **LONG}),
    ("PATCH", "/1.0/networks/lan", LONG),
    ("PATCH", "/2.0/networks/lan", {"config": {"traffic.withdraw": "true"}}),
    ("PUT", "/1.0/networks/lan", {"config": LAN["config"] | LONG["config"]}),
    *(("POST", "/2.0/transactions", {"operations": [
        {"op": op, "kind": "network", "record": {"name": op, "type": "lan", **LONG}}]})
      for op in ("create", "apply", "restore")),
    ("POST", BALANCERS, SWITCHED),
    ("POST", "/2.0/networks/lan/forwards", {"listen_address": "198.18.0.2", "description": "next"})]
WARNING = "This change updates the schema"


def levels(member):
    """Returns the level of the cluster as an lbtrafficd learns it, with a leader and without."""
    lease = {"phase": "starting", "level": LEVEL}
    return {wait_for("a lease", lambda: member.call("POST", LEASE, lease))["level"],
            member.get("/internal/traffic/member")["level"]}


def send(member, *request):
    """Returns the first status that no election explains."""
    return wait_for(request[1], lambda: (status := member.request(*request)[0]) < 500 and status)


def upgraded(keep_for_test, n_members):
    """Returns a cluster that waits for its day, and its last member, which leads only if alone."""
    cluster = keep_for_test(running_cluster(*[CURRENT] * n_members))
    assert send(cluster.members[0], "POST", "/2.0/networks", LAN) == 201
    for member in cluster.members:
        member.restart(NEXT)
    if n_members > 1:
        cluster.members[0].take_lead()
    await_day(cluster.members[-1])
    return cluster, cluster.members[-1]


def is_updated(member):
    return not member.get(SCHEMA)["can_downgrade"]


def write_file(cluster, content):
    path = cluster.folder / "file.json"
    path.write_text(json.dumps(content))
    return path


def test_additions_wait_for_the_last_old_member(keep_for_test):
    old, new = keep_for_test(running_cluster(CURRENT, NEXT)).members
    assert send(old, "POST", "/2.0/networks", LAN) == 201
    for leader, known in (old, "120"), (new, "800"):
        step(f"{leader.name} leads")
        leader.take_lead()
        for request in *WITH_ADDITIONS, ("POST", "/2.0/transactions",
                                         {"dry_run": True, "operations": [CREATE]}):
            await_refusal(new, f"{old.name} (older version)", *request)
        new.lbctl("network", "set", "lan", f"{KEY}={known}")
        assert old.get("/2.0/networks/lan")["config"][KEY] == known

    step("The new leader also refuses what the old member relays")
    await_refusal(old, f"{old.name} (older version)", "PATCH", "/1.0/networks/lan", LONG)

    step("The first write after the last upgrade updates the schema")
    old.restart(NEXT)
    assert levels(new) == {LEVEL - 1}
    for request in WITH_ADDITIONS:
        assert send(old, *request) in (200, 201), request
    assert is_updated(new) and levels(new) == {LEVEL}
    networks = json.loads(old.lbctl("network", "list", "--format", "json"))
    assert [network["config"][KEY] for network in networks] == ["801"] * 6, networks


@pytest.mark.parametrize("n_members", [1, 2])
def test_only_an_administrators_change_updates(keep_for_test, n_members):
    cluster, member = upgraded(keep_for_test, n_members)
    revision = member.get("/2.0")["revision"]
    path = write_file(cluster, {"kind": "load-balancer", "network": "lan", **SWITCHED})

    step("Plans work, and warn")
    plan = member.call("POST", "/2.0/transactions",
                       {"dry_run": True, "explain": True, "operations": [CREATE]})["results"][0]
    assert plan["changed"] and WARNING in plan["warnings"][0], plan
    for command in ["diff"], ["apply", "--dry-run"]:
        result = lbctl(member, *command, path)
        assert "198.18.0.1" in result.stdout and WARNING in result.stderr, result

    step("Writes that fail, or change nothing")
    missing = {"op": "delete", "kind": "network", "name": "none"}
    for status, *request in (
            (400, "PATCH", "/2.0/networks/lan", {"config": {KEY: "10001"}}),
            (404, "PATCH", "/1.0/networks/none", LONG),
            (412, "PATCH", "/2.0/networks/lan", LONG, {"If-Match": '"1000"'}),
            (404, "POST", "/2.0/transactions", {"operations": [CREATE, missing]}),
            (200, "PATCH", "/2.0/networks/lan", {"config": {"traffic.withdraw": ""}}),
            (400, "POST", SCHEMA, {"dry_run": True}),
            (400, "POST", f"{SCHEMA}?dry_run=1")):
        assert send(member, *request) == status, request
    assert member.request("POST", "/internal/next-notes")[0] == 503
    assert member.get("/2.0")["revision"] == revision

    step("Clients with fewer rights")
    enable_https(member)
    clients = {}
    for name, fields in (("tenant", {"restricted": True, "projects": ["default"]}),
                         ("reader", {"type": "read-only"}), ("admin", {})):
        certificate = make_certificate(cluster.folder, name)
        trust(member, certificate, **fields)
        clients[name] = Remote(member, certificate)
    for request in ((BALANCERS, SWITCHED), ("/1.0/next-notes",),
                    ("/2.0/transactions", {"dry_run": True, "operations": [CREATE]})):
        status, body = clients["tenant"].request("POST", *request)
        assert status == 503 and "lbctl cluster update-schema" in str(body), body
    assert send(clients["tenant"], "POST", BALANCERS, {"listen_address": "198.18.0.9"}) == 201
    assert [send(clients[name], "POST", SCHEMA) for name in ("tenant", "reader")] == [403, 403]

    step("A move stores nothing new")
    nodes = [Node(each) for each in cluster.members]
    wait_for("a holder", lambda: member.get("/2.0/history?kind=holder")["items"])
    move = "POST", f"{BALANCERS}/198.18.0.9/move", {}
    assert [send(clients[name], *move) for name in ("tenant", "reader")] == [403, 403]
    wait_for("a move", lambda: send(clients["admin"], *move) == (200 if n_members > 1 else 409))
    for node in nodes:
        node.stop()
    assert not is_updated(clients["reader"]) and levels(member) == {LEVEL - 1}

    step("An administrator's write is applied once, and then the tenant's works")
    assert clients["admin"].request("POST", BALANCERS, SWITCHED)[0] == 201
    assert is_updated(member)
    assert len(member.get("/2.0/history?name=198.18.0.1&by=user")["items"]) == 1
    assert send(clients["tenant"], "POST", BALANCERS,
                SWITCHED | {"listen_address": "198.18.0.2"}) == 201


@pytest.mark.parametrize("command, content", [
    ("apply", {"kind": "load-balancer", "network": "lan", **SWITCHED}),
    ("import", {"load_balancers": {"default/lan": [SWITCHED]}})])
def test_files_update(keep_for_test, command, content):
    cluster, member = upgraded(keep_for_test, 1)
    path = write_file(cluster, content)
    member.lbctl(command, "--dry-run", path)
    assert not is_updated(member)
    result = lbctl(member, command, path)
    assert result.returncode == 0 and f"Warning: {WARNING}" in result.stderr, result
    assert is_updated(member)
    assert member.get(f"{BALANCERS}/198.18.0.1")["config"] == SWITCHED["config"]


def answer_on_terminal(member, answer, *arguments):
    """Returns the exit code of lbctl, and what the terminal shows."""
    screen, terminal = os.openpty()
    with open(screen, "r+b", buffering=0) as user:
        user.write(answer)
        with open(terminal, "r+b", buffering=0) as stream:
            code = subprocess.call([member.release.lbctl, "--socket", member.socket, *arguments],
                                   stdin=stream, stdout=stream, stderr=stream)
            stream.write(b"\0")
            shown = b""
            while b"\0" not in shown:
                shown += user.read(4096)
    return code, shown.decode()


@pytest.mark.parametrize("n_members", [1, 2])
def test_lbctl_asks_on_a_terminal(keep_for_test, n_members):
    cluster, member = upgraded(keep_for_test, n_members)
    path = write_file(cluster, {"load_balancers": {"default/lan": [SWITCHED]}})
    change = "network", "set", "lan", f"{KEY}=801"

    code, shown = answer_on_terminal(member, b"", "network", "set", "lan", "user.a=1")
    assert code == 0 and WARNING not in shown, shown
    for answer, command in (b"no\n", change), (b"\x04", change), (b"\n", ("import", path)):
        code, shown = answer_on_terminal(member, answer, *command)
        assert code == 1 and shown.count("Continue (yes/no)?") == 1 and WARNING in shown, shown
        assert not is_updated(member)
    assert KEY not in member.get("/2.0/networks/lan")["config"]

    code, shown = answer_on_terminal(member, b"yes\n", *change)
    assert code == 0 and is_updated(member), shown
    assert member.get("/2.0/networks/lan")["config"][KEY] == "801"


def test_the_web_page_can_keep_the_schema(keep_for_test):
    _, member = upgraded(keep_for_test, 1)
    backend = {"name": "a", "target_address": "10.0.0.1"}
    assert send(member, "POST", BALANCERS, {"listen_address": "198.18.0.1"}) == 201
    patch = "PATCH", f"{BALANCERS}/198.18.0.1"
    with running_proxy(ui_command(member)) as proxy:
        proxy.expect(200, *patch, {"backends": [backend | {"state": "drain", "weight": 2}]},
                     Lbstate_Keep_Schema="1")
        proxy.expect(428, *patch, {"config": SWITCHED["config"]}, Lbstate_Keep_Schema="1")
        assert not is_updated(member)
        proxy.expect(200, *patch, {"config": SWITCHED["config"]})
        assert is_updated(member)


def test_an_order_needs_no_answer(keep_for_test):
    _, member = upgraded(keep_for_test, 1)
    code, shown = answer_on_terminal(member, b"no\n", "cluster", "update-schema")
    assert code == 0 and WARNING not in shown and is_updated(member), shown


def test_a_script_gets_a_warning_once(keep_for_test):
    _, member = upgraded(keep_for_test, 2)
    first, second = (lbctl(member, "network", "set", "lan", f"{KEY}={ms}") for ms in (801, 802))
    assert first.returncode == 0 and WARNING in first.stderr and is_updated(member), first
    assert (second.returncode, second.stdout, second.stderr) == (0, first.stdout, ""), second
