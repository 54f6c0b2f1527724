"""What release 0.3.0 doesn't know waits for its last member (src/rules/additions.c)."""
import json

from checks import await_program_schema, await_refusal
from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, LEASE, LEVEL
from programs import LAST_0_3_0, build_release

KEY = "traffic.failover_ms"
LAN = {"name": "lan", "type": "lan", "config": {"ipv4.routes": "198.18.0.0/24"}}
LONG = {"config": {KEY: "801"}}
WITH_ADDITIONS = [
    ("POST", "/1.0/networks", {"name": "a", "type": "lan", **LONG}),
    ("POST", "/2.0/networks", {"name": "b", "type": "lan", **LONG}),
    ("PATCH", "/1.0/networks/lan", LONG),
    ("PATCH", "/2.0/networks/lan", LONG),
    ("PATCH", "/2.0/networks/lan", {"config": {"traffic.withdraw": "true"}}),
    ("PATCH", "/2.0/networks/lan", {"config": {"traffic.self_test": "false"}}),
    ("PUT", "/1.0/networks/lan", {"config": LAN["config"] | LONG["config"]}),
    *(("POST", "/2.0/transactions", {"operations": [
        {"op": op, "kind": "network", "record": {"name": op, "type": "lan", **LONG}}]})
      for op in ("create", "apply", "restore")),
    *(("POST", "/2.0/networks/lan/load-balancers",
       {"listen_address": f"198.18.0.{number}", "config": {key: "false"}})
      for number, key in enumerate(("healthcheck.role", "healthcheck.second_try"), 1))]
TARGET = {"address": "10.0.0.1", "protocol": "tcp", "port": 80, "last_port": 80,
          "status": "offline", "reason": "", "since": 1}


def report(**fields):
    place = {"project": "default", "network": "lan", "name": "198.18.0.1"}
    return "POST", HEALTH, {"reports": [place | {"record": {"targets": [TARGET | fields]}}]}


def level(member):
    """Returns the level of the cluster, as an lbtrafficd learns it."""
    lease = {"phase": "starting", "level": LEVEL}
    return wait_for("a lease", lambda: member.call("POST", LEASE, lease))["level"]


def send(member, *request):
    """Returns the first status that no election explains."""
    return wait_for(request[1], lambda: (status := member.request(*request)[0]) < 500 and status)


def test_additions_wait_for_the_last_old_member(keep_for_test):
    released = build_release(LAST_0_3_0)
    old, new = keep_for_test(running_cluster(released, released)).members
    assert send(old, "POST", "/2.0/networks", LAN) == 201
    new.restart(CURRENT)
    for leader, known in (old, "120"), (new, "800"):
        step(f"{leader.name} leads")
        leader.take_lead()
        for request in *WITH_ADDITIONS, report(cause="answer"), report(other_role=True):
            await_refusal(new, f"{old.name} (older version)", *request)
        assert (level(new), send(new, *report())) == (LEVEL - 1, 200)
        new.lbctl("network", "set", "lan", f"{KEY}={known}")
        assert send(new, "PATCH", "/2.0/networks/lan", {"config": {KEY: "10001"}}) == 400
        assert old.get("/2.0/networks/lan")["config"][KEY] == known

    step("The new leader also refuses what the old member relays")
    await_refusal(old, f"{old.name} (older version)", "PATCH", "/1.0/networks/lan", LONG)

    step("After the update")
    old.restart(CURRENT)
    await_program_schema(old)
    for request in WITH_ADDITIONS:
        assert send(new, *request) in (200, 201), request
    assert (level(new), send(new, *report(cause="answer", other_role=True))) == (LEVEL, 200)
    networks = json.loads(old.lbctl("network", "list", "--format", "json"))
    assert [network["config"][KEY] for network in networks] == ["801"] * 6, networks
