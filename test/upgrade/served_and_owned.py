"""Beside a member of 0.2.0, served addresses stay unique. New keys, fields and kinds wait."""
import json
import subprocess

from checks import await_program_schema, await_refusal
from cluster import CURRENT, running_cluster, step, wait_for
from programs import LAST_0_2_0, build_release

ROUTES = {"ipv4.routes": "198.18.0.0/24"}
NETWORKS = [
    {"name": "a", "type": "lan", "config": ROUTES},
    {"name": "b", "type": "lan", "config": ROUTES},
    {"name": "up", "type": "physical", "config": {"parent": "eth0", **ROUTES}},
    {"name": "ovn", "type": "ovn", "config": {"network": "up", "traffic.serve": "true"}}]
FREE = {"listen_address": "0.0.0.0"}
OWNED = [("/2.0/networks/a/forwards?owner=web", FREE),
         ("/2.0/transactions", {"operations": [
             {"op": "create", "kind": "forward", "network": "a", "owner": "web", "record": FREE}]})]
NODE = {"config": {"traffic.source": "node"}}
WITH_ADDITIONS = [
    ("POST", "/1.0/networks", {"name": "c", "type": "lan", **NODE}),
    ("PATCH", "/1.0/networks/ovn", NODE),
    ("PATCH", "/2.0/networks/a", NODE),
    ("PATCH", "/2.0/networks/a", {"config": {"traffic.targets": "10.0.0.0/8"}}),
    ("PATCH", "/2.0/networks/a", {"config": {"traffic.announce": "arp"}}),
    ("POST", "/2.0/networks/a/load-balancers", {**FREE, "config": {"traffic.mode": "direct"}}),
    ("PATCH", "/1.0", {"config": {"core.remote_token_expiry": "1d"}}),
    ("GET", "/1.0/certificates", None),
    ("POST", "/1.0/networks/a/forwards", {"listen_address": "198.18.0.200", **NODE}),
    ("POST", "/2.0/networks/a/load-balancers", {**FREE, **NODE}),
    ("POST", "/2.0/networks/a/forwards", {**FREE, "config": {"traffic.allow": "10.0.0.0/8"}}),
    ("POST", "/1.0/networks/a/load-balancers",
     {"listen_address": "198.18.0.210", "config": {"healthcheck.type": "https"}}),
    ("POST", "/2.0/networks/a/load-balancers",
     {**FREE, "config": {"traffic.close_offline": "true"}}),
    ("POST", "/2.0/networks/a/load-balancers",
     {**FREE, "backends": [{"name": "b", "target_address": "10.0.0.1", "backup": True}]}),
    ("POST", "/2.0/networks/a/addresses", FREE),
    ("POST", "/1.0/networks/a/addresses", {"listen_address": "198.18.0.201"}),
    ("POST", "/2.0/transactions", {"operations": [
        {"op": "create", "kind": "address", "network": "a", "record": FREE}]}),
    ("POST", "/2.0/transactions", {"operations": [
        {"op": "create", "kind": "forward", "network": "a", "record": {**FREE, **NODE}}]})]
taken = []


def post(member, target, body):
    def attempt():
        status, answer = member.request("POST", target, body)
        return status != 503 and (status, answer)
    return wait_for(target, attempt)


def check_addresses(member):
    for collection in "a/load-balancers", "a/forwards", "ovn/load-balancers":
        status, record = post(member, f"/2.0/networks/{collection}", FREE)
        assert (status, record["listen_address"]) == (201, f"198.18.0.{len(taken) + 1}"), record
        taken.append(record["listen_address"])
    for address in taken:
        status, problem = post(member, "/2.0/networks/b/forwards", {"listen_address": address})
        assert status == 409, problem


def test_additions_wait_for_the_last_old_member(keep_for_test):
    released = build_release(LAST_0_2_0)
    cluster = keep_for_test(running_cluster(released, released))
    old, new = cluster.members
    for network in NETWORKS:
        assert post(old, "/2.0/networks", network)[0] == 201
    assert post(old, "/2.0/networks/b/forwards", {"listen_address": "198.18.0.0"})[0] == 201
    new.restart(CURRENT)
    for leader in old, new:
        step(f"{leader.name} leads")
        leader.take_lead()
        check_addresses(new)
        for request in OWNED:
            await_refusal(new, f"{old.name} (older version)", "POST", *request)
        for request in WITH_ADDITIONS:
            await_refusal(new, f"{old.name} (older version)", *request)

    await_refusal(new, f"{old.name} (older version)", "GET", "/2.0/history", None)
    early = wait_for("an update",
                     lambda: new.call("PATCH", "/2.0/networks/b", {"description": "x"}))

    step("An inquiry names the old release")
    wait_for("the old member's response", lambda: "release 0.2.0" in new.call(
        "POST", f"/internal/traffic/members/{old.name}/addresses/{taken[0]}/check")["unanswered"])

    step("After the update")
    old.restart(CURRENT)
    await_program_schema(old)
    check_addresses(new)
    for request in OWNED:
        assert post(new, *request)[0] in (200, 201)
    assert len(new.request("GET", "/2.0/owners/web")[1]["items"]) == 2
    for request in WITH_ADDITIONS:
        status, answer = new.request(*request)
        assert status in (200, 201), answer

    step("The history from before the update has no former values")
    updated, _, created = new.get("/2.0/history?network=b")["items"]
    assert (updated["revision"], "fields" in updated) == (early["revision"], False), updated
    assert {"field": "type", "after": "lan"} in created["fields"] and created["requestor"], created
    wait_for("an update", lambda: new.call("PATCH", "/2.0/networks/b", {"description": "y"}))
    new.lbctl("revert", str(old.get("/2.0/history?network=b")["items"][0]["revision"]))
    assert old.get("/2.0/networks/b")["description"] == "x"

    step("The released lbctl and library beside floating addresses")
    client = [released.lbctl, "--socket", new.socket]
    with subprocess.Popen([*client, "watch", "--since", "0"], stdout=subprocess.PIPE,
                          text=True) as watch:
        try:
            watch.stdout.readline()
            floating = post(new, "/2.0/networks/a/addresses", FREE)[1]["listen_address"]
            last = post(new, "/2.0/networks/a/forwards", FREE)[1]["listen_address"]
            while not (line := watch.stdout.readline()).endswith(f"/{last}\n"):
                assert line and not line.endswith(f"/{floating}\n"), line
        finally:
            watch.terminate()
    for record in new.request("GET", "/2.0/networks/a/addresses")[1]["items"]:
        new.lbctl("address", "delete", "a", record["listen_address"])
    assert set(json.loads(new.lbctl("export"))) == {"projects", "networks", "load_balancers",
                                                    "forwards"}
