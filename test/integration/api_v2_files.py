"""The operations for files, their plans, and owners: through a member that doesn't lead."""
import itertools
import json
import pathlib
import re

import pytest

from api_v2_common import (LBS, equal, expect, get, lb_op, load_balancer, make_networks, op, ovn,
                           pages, refused, revision, transact)
from cluster import CURRENT, running_cluster

TRANSACTIONS = "/2.0/transactions"
FORWARDS = "/2.0/networks/ovn0/forwards"
# For each kind: the URL of a record, the record, and where it is.
KINDS = {
    "server": ("/1.0", {}, {}),
    "cluster-group": ("/1.0/cluster/groups/every", {"name": "every"}, {}),
    "project": ("/2.0/projects/every", {"name": "every"}, {}),
    "network": ("/2.0/networks/every", ovn("every"), {}),
    "load-balancer": (f"{LBS}/198.18.6.1", load_balancer("198.18.6.1"), {"network": "ovn0"}),
    "forward": (f"{FORWARDS}/198.18.6.2", {"listen_address": "198.18.6.2"}, {"network": "ovn0"}),
    "address": ("/2.0/networks/floats/addresses/100.64.6.3", {"listen_address": "100.64.6.3"},
                {"network": "floats"})}


def explain(member, operations):
    before = revision(member)
    plan = transact(member, operations, dry_run=True, explain=True)
    equal((plan["revision"], revision(member)), (before, before))
    return plan["results"]


def changes(member, operations):
    return [result["changed"] for result in transact(member, operations)["results"]]


def converge(member, operations):
    """Checks and commits as lbctl does. A second run must change nothing. Returns the plan."""
    plan = explain(member, operations)
    equal([result["error"] for result in plan if "error" in result], [])
    guarded = [{**o, "if_revision": result["revision"]} for o, result in zip(operations, plan)]
    equal(changes(member, guarded), [result["changed"] for result in plan])
    before = revision(member)
    equal(changes(member, operations), [False] * len(operations))
    equal(revision(member), before)
    for result in explain(member, operations):
        equal((result["changed"], result.keys() & {"before", "after", "error"}), (False, set()))
    return plan


def refuse(member, status, field, operation):
    """The real run and the plan have the same problem."""
    problem = refused(status, f"operations[0].{field}", member, "POST", TRANSACTIONS,
                      {"operations": [operation]})
    equal(explain(member, [operation])[0]["error"], problem)
    return problem["detail"]


def apply(kind, record, **fields):
    return op("apply", kind, record=record, **fields)


def apply_lb(record, **fields):
    return lb_op("apply", record=record, **fields)


def sql(member, query):
    member.lbctl("sql", query)


@pytest.fixture(scope="module")
def member(keep):
    leader, follower = keep(running_cluster(CURRENT, CURRENT)).members
    leader.take_lead()
    make_networks(follower)
    return follower


def test_load_balancers_converge(member):
    path = f"{LBS}/2001:db8:5::a"
    record = {"listen_address": "2001:DB8:5:0::A", "description": " web ",
              "config": {"user.a": "1", "user.empty": "", "user.null": None},
              "backends": [{"name": "b0", "target_address": " FD00::0:10", "target_port": "08080"},
                           {"name": "b1", "target_address": "fd00::11", "weight": 5}],
              "ports": [{"protocol": "tcp", "listen_port": "80, 443", "target_backend": ["b0"]}]}
    [created] = converge(member, [apply_lb(record)])
    stored = get(member, path)
    equal(created, {"kind": "load-balancer", "project": "default", "network": "ovn0",
                    "name": "2001:db8:5::a", "changed": True, "revision": 0, "after": stored})

    stored["backends"][0].update(state="drain", weight=7)
    stored["backends"][1].update(state="off")
    stored = expect(200, member, "PUT", path, stored).body
    record["backends"].reverse()
    record["backends"][0]["state"] = "active"
    record["config"] = {"user.b": "2"}
    [updated] = converge(member, [apply_lb(record)])
    equal((updated["before"], updated["revision"], updated["after"]),
          (stored, stored["revision"], get(member, path)))
    equal([(b["name"], b["state"], b["weight"]) for b in updated["after"]["backends"]],
          [("b1", "active", 5), ("b0", "drain", 1)])
    equal(updated["after"]["config"], {"user.b": "2"})

    refuse(member, 412, "if_revision", apply_lb(record, if_revision=0))
    refuse(member, 412, "if_revision", apply_lb(record, if_revision=stored["revision"]))
    [deleted] = explain(member, [lb_op("delete", "2001:db8:5::a")])
    equal((deleted["before"], "after" in deleted), (updated["after"], False))
    expect(204, member, "DELETE", path)
    refuse(member, 412, "if_revision", apply_lb(record, if_revision=deleted["revision"]))
    for address in "0.0.0.0", "::", "0::0":
        detail = refuse(member, 400, "record.listen_address", apply_lb({"listen_address": address}))
        assert "name the address" in detail, detail
    refuse(member, 400, "record.listen_address", apply_lb({}))
    refuse(member, 404, "network", apply_lb(record, network="none"))


def test_filled_keys_stay(member):
    auto = {"ipv4.address": "auto", "ipv6.address": "auto"}
    for name, kind, config in [("o1", "ovn", {}), ("o2", "ovn", auto),
                               ("o3", "ovn", {"ipv4.address": "", "bridge.mtu": None}),
                               ("br1", "bridge", {}), ("br2", "bridge", auto)]:
        path = f"/2.0/networks/{name}"
        converge(member, [apply("network", {"name": name, "type": kind,
                                            "config": {**config, "dns.domain": "a"}})])
        created = get(member, path)["config"]
        equal((created["ipv4.nat"], created["ipv6.address"][:5]), ("true", "fd42:"))
        converge(member, [apply("network", {"name": name, "config": config})])
        del created["dns.domain"]
        equal(get(member, path)["config"], created)
    # With three uplinks the daemon couldn't choose this one again.
    equal(changes(member, [apply("network", {"name": "o1"})]), [False])
    key = "volatile.network.ipv4.address"
    moved = {"network": "up2", key: get(member, "/2.0/networks/o1")["config"][key]}
    converge(member, [apply("network", {"name": "up2", "type": "physical", "config": {
        "parent": "eth1", "ipv4.gateway": "100.64.0.1/24",
        "ipv4.ovn.ranges": "100.64.0.9-100.64.0.20"}})])
    refuse(member, 400, f"record.config.{key}", apply("network", {"name": "o1", "config": moved}))
    [result] = converge(member, [apply("network", {"name": "o1", "config": {"network": "up2"}})])
    equal(result["after"]["config"][key], "100.64.0.9")
    for wanted, found in ("none", "none"), ("auto", "fd42"):
        converge(member, [apply("network", {"name": "br1", "config": {"ipv6.address": wanted}})])
        equal(get(member, "/2.0/networks/br1")["config"]["ipv6.address"][:4], found)
    detail = refuse(member, 400, "record.type", apply("network", {"name": "br1", "type": "ovn"}))
    assert "delete the network" in detail, detail

    converge(member, [apply("project", {"name": "p", "config": {
        "features.images": "", "features.profiles": "false", "features.networks": "true"}})])
    converge(member, [apply("project", {"name": "p"})])
    equal(get(member, "/2.0/projects/p")["config"],
          {"features.images": "true", "features.profiles": "false",
           "features.storage.buckets": "true", "features.storage.volumes": "true"})
    default = get(member, "/2.0/projects/default")
    [result] = converge(member, [apply("project", {"name": "default", "description": "ours"})])
    equal((result["revision"], result["after"]["config"]), (0, default["config"]))


def test_plans_go_on_after_errors(member):
    wrong = load_balancer("198.18.1.2")
    wrong["backends"][1]["target_address"] = "10.10.10.311"
    # This network is written before its address is found to be taken.
    taken = ovn("late", **{"ipv4.nat.address": "198.18.1.1"})
    plan = explain(member, [
        apply_lb(load_balancer("198.18.1.1")),
        apply_lb(wrong),
        apply_lb({"listen_address": "198.18.1.3", "port": []}),
        apply("network", taken),
        apply_lb(load_balancer("198.18.1.4"), network="late"),
        lb_op("create", record={**wrong, "listen_address": "0.0.0.0"}),
        lb_op("create", record={"listen_address": "0.0.0.0"}),
        lb_op("patch", "198.18.1.1", {"description": "seen"}),
        apply("network", 5)])
    equal([(r["name"], r["changed"], r.get("error", {}).get("field")) for r in plan], [
        ("198.18.1.1", True, None),
        ("198.18.1.2", False, "operations[1].record.backends[1].target_address"),
        ("198.18.1.3", False, "operations[2].record.port"),
        ("late", False, "operations[3].record.config"),
        ("198.18.1.4", False, "operations[4].network"),
        ("0.0.0.0", False, "operations[5].record.backends[1].target_address"),
        ("198.18.0.1", True, None),
        ("198.18.1.1", True, None),
        ("", False, "operations[8].record")])
    equal((plan[3]["error"]["status"], plan[7]["before"]), (409, plan[0]["after"]))
    refused(400, "explain", member, "POST", TRANSACTIONS, {"explain": True, "operations": []})


def test_operations_see_a_changed_uplink(member):
    routes = {"config": {"ipv4.routes": "198.18.0.0/15,203.0.113.0/24"}}
    beyond = apply_lb(load_balancer("203.0.113.1"))
    plan = explain(member, [beyond, op("patch", "network", "up", routes), beyond,
                            {**beyond, "network": "missing"}, {**beyond, "project": "missing"}])
    equal([result.get("error", {}).get("status") for result in plan], [400, None, None, 404, 404])


def test_plans_have_a_limit(member):
    large = {"listen_address": "198.18.2.1", "description": "x" * 900000}
    transact(member, [apply_lb(large)])
    patch = lb_op("patch", "198.18.2.1", {"config": {"user.n": "1"}})
    equal(explain(member, [patch])[0]["before"]["description"], large["description"])
    # The limits of the real run end a plan, too. A record's own limit refuses only its operation.
    patches = [lb_op("patch", "198.18.2.1", {"config": {"user.n": str(i)}}) for i in range(9)]
    expect(413, member, "POST", TRANSACTIONS,
           {"dry_run": True, "explain": True, "operations": patches})
    [result] = explain(member, [lb_op("patch", "198.18.2.1", {"config": {"user.n": "x" * 200000}})])
    equal(result["error"]["status"], 413)
    # A deletion logs no record, so only the plan is large.
    addresses = [f"198.18.2.{i}" for i in range(1, 20)]
    for address in addresses:
        transact(member, [apply_lb({**large, "listen_address": address})])
    deletions = [lb_op("delete", address) for address in addresses]
    problem = refused(413, "operations[18]", member, "POST", TRANSACTIONS,
                      {"dry_run": True, "explain": True, "operations": deletions})
    assert "The plan has more than 16 MiB" in problem["detail"], problem
    transact(member, deletions)


def owned(member, owner, limit=1000):
    return [(item["kind"], item["project"], item["network"], item["name"])
            for page in pages(member, f"/2.0/owners/{owner}?limit={limit}") for item in page]


def watch(member, since, n):
    """Returns the first N lines of a watch that have a record."""
    with member.send("GET", f"/2.0/watch?since={since}") as response:
        lines = (json.loads(line) for line in response)
        return list(itertools.islice((line for line in lines if "record" in line), n))


def watched_owners(member, since, n):
    return {line["name"]: line["record"].get("owner") for line in watch(member, since, n)}


def test_owners_are_kept(member):
    forward = {"listen_address": "198.18.3.2"}
    records = {"/2.0/projects/mine": apply("project", {"name": "mine"}, owner="web"),
               "/2.0/networks/net": apply("network", ovn("net"), owner="web"),
               f"{LBS}/198.18.3.1": apply_lb(load_balancer("198.18.3.1"), owner="web"),
               f"{FORWARDS}/198.18.3.2": apply("forward", forward, network="ovn0", owner="web")}
    everything = [("project", "mine", "", "mine"), ("network", "default", "net", "net"),
                  ("load-balancer", "default", "ovn0", "198.18.3.1"),
                  ("forward", "default", "ovn0", "198.18.3.2")]
    owners = {name: "web" for *_, name in everything}
    since = revision(member)
    converge(member, list(records.values()))
    equal(watched_owners(member, since, 4), owners)
    for limit in 1, 3, 4:
        equal(owned(member, "web", limit), everything)
    equal({item["revision"] for item in get(member, "/2.0/owners/web")["items"]}, {since + 1})
    equal(owned(member, "Web"), [])

    since = revision(member)
    for path, operation in records.items():
        old = path.replace("/2.0", "/1.0")
        member.call("PATCH", old, {"description": "1.0"})
        assert "owner" not in member.call("GET", old), old
        equal(expect(200, member, "PATCH", path, {"owner": "other"}).body["owner"], "web")
        assert get(member, path) in get(member, path.rpartition("/")[0])["items"]
        refuse(member, 409, "owner", {**operation, "owner": "other"})
        [result] = converge(member, [{k: v for k, v in operation.items() if k != "owner"}])
        equal((result["before"]["owner"], result["after"]["owner"]), ("web", "web"))
    equal(watched_owners(member, since, 8), owners)
    n_records = sum(len(get(member, path.rpartition("/")[0])["items"]) for path in records)
    equal({name: o for name, o in watched_owners(member, 0, n_records).items() if o}, owners)

    since = revision(member)
    member.call("POST", "/1.0/projects/mine", {"name": "mine2"})
    member.call("POST", "/1.0/networks/net", {"name": "net2"})
    equal(watched_owners(member, since, 2), {"mine2": "web", "net2": "web"})

    copy = {**get(member, f"{LBS}/198.18.3.1"), "listen_address": "198.18.3.3"}
    assert "owner" not in expect(201, member, "POST", LBS, copy).body
    [result] = converge(member, [apply_lb({**copy, "description": "new"}, owner="web")])
    assert result["changed"] and "owner" not in result["after"], result
    equal([name for *_, name in owned(member, "web")],
          ["mine2", "net2", "198.18.3.1", "198.18.3.2"])

    sql(member, "UPDATE networks_load_balancers_owners SET owner = 'sql'")
    equal([item.get("owner") for item in get(member, LBS)["items"]], ["sql", None])


def test_owners_go_with_their_records(member):
    """The next records get the ids of the deleted ones."""
    expect(204, member, "DELETE", "/2.0/projects/mine2")
    sql(member, "DELETE FROM networks WHERE name = 'net2'")
    sql(member, "DELETE FROM networks_load_balancers")
    sql(member, "INSERT OR REPLACE INTO networks_forwards SELECT id + 1, network_id,"
                " listen_address, description, config, ports, revision FROM networks_forwards")
    sql(member, "DELETE FROM networks_forwards")
    for path, address in (LBS, "198.18.4.1"), (FORWARDS, "198.18.4.2"):
        expect(201, member, "POST", path, {"listen_address": address})
        assert "owner" not in get(member, f"{path}/{address}")
    equal(owned(member, "web") + owned(member, "sql"), [])


def test_a_create_takes_an_owner(member):
    since = revision(member)
    names = {"posted": [], "sent": []}
    for path, kind, record, where in [
            ("/2.0/projects", "project", lambda name: {"name": name}, {}),
            ("/2.0/networks", "network", lambda name: {"name": f"{name}0", "type": "lan"}, {}),
            (LBS, "load-balancer", lambda _: {"listen_address": "0.0.0.0"}, {"network": "ovn0"}),
            (FORWARDS, "forward", lambda _: {"listen_address": "0.0.0.0"}, {"network": "ovn0"})]:
        body = {**record("posted"), "owner": "ignored"}
        created = expect(201, member, "POST", f"{path}?owner=posted", body).body
        equal(created["owner"], "posted")
        names["posted"].append(created.get("name") or created["listen_address"])
        operation = op("create", kind, record=record("sent"), owner="sent", **where)
        equal(explain(member, [operation])[0]["after"]["owner"], "sent")
        names["sent"].append(transact(member, [operation])["results"][0]["name"])
    for owner, expected in names.items():
        equal([name for *_, name in owned(member, owner)], expected)
    owners = {name: owner for owner in names for name in names[owner]}
    equal((len(owners), watched_owners(member, since, 8)), (8, owners))
    transact(member, [op("delete", kind, project=project, network=network, name=name)
                      for owner in names for kind, project, network, name in owned(member, owner)])


def test_an_apply_can_adopt(member):
    operations = [apply("project", {"name": "found"}), apply("network", ovn("found")),
                  apply_lb(load_balancer("198.18.7.1")),
                  apply("forward", {"listen_address": "198.18.7.2"}, network="ovn0")]
    converge(member, operations)
    for operation in operations:
        refuse(member, 400, "adopt", {**operation, "adopt": True})
        refuse(member, 400, "adopt", {**operation, "owner": "new", "adopt": "yes"})
        refuse(member, 400, "adopt", {**operation, "owner": "new", "adopt": True, "op": "create"})
    equal(changes(member, [{**o, "owner": "new", "adopt": False} for o in operations]), [False] * 4)
    since = revision(member)
    plan = converge(member, [{**o, "owner": "new", "adopt": True} for o in operations])
    equal([result["after"]["owner"] for result in plan], ["new"] * 4)
    equal([line["record"]["owner"] for line in watch(member, since, 4)], ["new"] * 4)
    for operation in operations:
        refuse(member, 409, "owner", {**operation, "owner": "other", "adopt": True})
    equal(changes(member, [op("delete", kind, project=project, network=network, name=name)
                           for kind, project, network, name in owned(member, "new")]), [True] * 4)


def test_owners_have_a_syntax(member):
    record = {"listen_address": "198.18.5.1"}
    for name in "-a", "a b", "a/b", "\u00e4", "a\n", "a" * 65, 5:
        refuse(member, 400, "owner", apply_lb(record, owner=name))
        refuse(member, 400, "owner", lb_op("create", record=record, owner=name))
    refuse(member, 400, "owner", lb_op("patch", name="198.18.5.1", record=record, owner="web"))
    for query in "owner=", "owner=a%20b", "owner=" + "a" * 65, "owner=a&owner=b":
        refused(400, "owner", member, "POST", f"{LBS}?{query}", record)
    refused(400, "owner", member, "PATCH", f"{LBS}/198.18.5.1?owner=web", record)
    refused(400, "owner", member, "GET", "/2.0/owners/a%20b")
    for query in "cursor=9.1", "cursor=0.", "cursor=0.1x", "cursor=0." + "9" * 20, "limit=0":
        refused(400, query.partition("=")[0], member, "GET", f"/2.0/owners/web?{query}")
    longest = "0aZ._-".ljust(64, "x")
    converge(member, [apply_lb(record, owner=longest)])
    equal(len(owned(member, longest)), 1)


def test_every_kind_works(member):
    names = re.findall(r" X\(\w+, (\w+)\)", pathlib.Path("src/entity/kinds.mapper.h").read_text())
    equal(list(KINDS), ["server", "cluster-group"] + [name.replace("_", "-") for name in names])
    expect(201, member, "POST", "/2.0/networks",
           {"name": "floats", "type": "lan", "config": {"ipv4.routes": "100.64.6.0/24"}})
    for kind, (path, record, where) in KINDS.items():
        for verb in "apply", "restore":
            mark = {"user.mark": f"{verb} of {kind}"}
            since = revision(member)
            marked = {**record, "config": {**record.get("config", {}), **mark}}
            [result] = converge(member, [op(verb, kind, record=marked, **where)])
            stored = get(member, path)
            equal(stored.get("metadata", stored)["config"], result["after"]["config"])
            assert mark.items() <= result["after"]["config"].items(), result
            equal(member.lbctl("export").count(mark["user.mark"]), 1)
            if path.startswith("/2.0"):
                equal([line["record"] for line in watch(member, since, 1)], [stored])


def test_owners_are_restored(member):
    for kind, (path, record, where) in KINDS.items():
        if not path.startswith("/2.0"):
            continue
        for owner in {"owner": "one"}, {"owner": "two"}, {}, {"owner": "one"}:
            [result] = converge(member, [op("restore", kind, record={**record, **owner}, **where)])
            equal((result["after"], result["after"].get("owner")),
                  (get(member, path), owner.get("owner")))
        refuse(member, 400, "record.owner",
               op("restore", kind, record={**record, "owner": "a b"}, **where))
    equal(member.lbctl("export").count('"owner":"one"'), 5)
    equal((len(owned(member, "one")), owned(member, "two")), (5, []))
    [result] = converge(member, [lb_op("restore", record={"listen_address": "203.0.113.1"})])
    assert "routes" in result["warnings"][0], result


def test_settings_and_groups_have_preconditions(member):
    """Their revision is a checksum."""
    stored = member.call("GET", "/1.0")["config"]
    for verb in "apply", "restore":
        for kind, path, record in [("server", "/1.0", {"config": {**stored, "user.a": verb}}),
                                   ("cluster-group", f"/1.0/cluster/groups/{verb}",
                                    {"name": verb, "config": {"user.a": verb},
                                     "members": ["n2", "n1"]})]:
            operation = op(verb, kind, record=record)
            [result] = converge(member, [operation])
            equal((result["project"], result["name"], result["after"]["config"]),
                  ("", record.get("name", ""), member.call("GET", path)["config"]))
            [seen] = explain(member, [operation])
            member.call("PATCH", path, {"config": {"user.b": "1"}})
            refuse(member, 412, "if_revision", {**operation, "if_revision": seen["revision"]})
            refuse(member, 412, "if_revision", {**operation, "if_revision": 0})
            [result] = converge(member, [operation])
            equal((result["before"]["config"]["user.b"], result["after"]["config"]),
                  ("1", record["config"]))
    [result] = converge(member, [apply("cluster-group", {"name": "default"}, owner="web")])
    equal(result["after"]["members"], ["n1", "n2"])
    plan = explain(member, [apply("cluster-group", {"name": "g", "members": ["n9"]}),
                            apply("cluster-group", {"name": "g"})])
    equal((plan[0]["error"]["status"], plan[1]["revision"], plan[1]["changed"]), (400, 0, True))
    refused(400, "operations[0].kind", member, "POST", TRANSACTIONS,
            {"operations": [op("delete", "cluster-group", "apply")]})
