"""/2.0 on a single server: records, lists, conditions, free addresses and transactions."""
import ipaddress
import json
import socket

import pytest

from api_v2_common import (LBS, equal, expect, get, lb_op, load_balancer, make_networks, names, op,
                           ovn, pages, refused, revision, transact)
from cluster import CURRENT, running_cluster, wait_for
from subscriber import Subscriber

TRANSACTIONS = "/2.0/transactions"

# The kind, its list, the field with the name, and a record.
KINDS = [
    ("project", "/2.0/projects", "name", {"name": "p1"}),
    ("network", "/2.0/networks", "name", ovn("n1")),
    ("load-balancer", LBS, "listen_address", load_balancer("198.19.0.1")),
    ("forward", "/2.0/networks/ovn0/forwards", "listen_address", {"listen_address": "198.19.0.2"}),
]


def refused_ops(status, field, server, operations, index=None):
    problem = refused(status, field, server, "POST", TRANSACTIONS, {"operations": operations})
    equal(problem.get("operation"), len(operations) - 1 if index is None else index)
    assert problem["detail"].startswith(f"{field}: "), problem
    return problem


def check_kind(server, kind, collection, name_field, body):
    name = body[name_field]
    path = f"{collection}/{name}"
    created = expect(201, server, "POST", collection, body)
    record = created.body
    etag = f'"{record["revision"]}"'
    equal((created.headers["Location"], created.headers["ETag"]), (path, etag))
    equal(int(created.headers["Lbstate-Revision"]), revision(server))
    equal((record[name_field], record["revision"]), (name, revision(server)))
    refused(409, name_field, server, "POST", collection, body)
    refused(400, "colour", server, "POST", collection, {**body, "colour": "red"})
    refused(400, name_field, server, "POST", collection, {"description": "no name"})

    # Each version gets its own form, in any order and from the caches.
    for _ in range(2):
        old = server.get(path.replace("/2.0", "/1.0"))
        assert "revision" not in old and old[name_field] == name, old
        assert old in server.get(collection.replace("/2.0", "/1.0") + "?recursion=1")
        equal(get(server, path), record)
        assert record in get(server, collection)["items"]
    expect(304, server, "GET", path, If_None_Match=etag)
    equal(expect(200, server, "GET", path, If_None_Match='"1"').headers["ETag"], etag)
    refused(412, None, server, "GET", path, If_Match='"1"')

    equal(expect(200, server, "PUT", path, record, If_Match=etag).body, record)
    equal(revision(server), record["revision"])
    for method in "PUT", "PATCH", "DELETE":
        refused(412, None, server, method, path, None if method == "DELETE" else record,
                If_Match='"1"')
    refused(400, name_field, server, "PUT", path, {**record, name_field: "198.19.9.9"})
    patched = expect(200, server, "PATCH", path, {"description": "new", "config": {"user.a": "1"}},
                     If_Match=etag, Content_Type="application/merge-patch+json").body
    equal(patched, {**record, "description": "new", "config": {**record["config"], "user.a": "1"},
                    "revision": record["revision"] + 1})
    equal(expect(200, server, "PATCH", path, {"config": {"user.a": None}}).body["config"],
          record["config"])
    replaced = expect(200, server, "PUT", path, {"config": record["config"]}).body
    equal((replaced["description"], replaced.get("ports", [])), ("", []))
    equal(get(server, path), replaced)

    equal(expect(405, server, "POST", path, {"name": "x"}).headers["Allow"],
          "GET, HEAD, PUT, PATCH, DELETE, OPTIONS")
    equal(expect(405, server, "DELETE", collection).headers["Allow"], "GET, HEAD, POST, OPTIONS")
    refused(400, "recursion", server, "GET", f"{collection}?recursion=1")
    refused(400, "target", server, "DELETE", f"{path}?target=n1")
    deleted = expect(204, server, "DELETE", path, If_Match=f'"{replaced["revision"]}"')
    equal((deleted.body, int(deleted.headers["Lbstate-Revision"])),
          (None, replaced["revision"] + 1))
    for method in "GET", "PUT", "PATCH", "DELETE":
        refused(404, None, server, method, path, record if method[0] == "P" else None)

    # The same life in one transaction.
    where = {"network": "ovn0"} if name_field == "listen_address" else {}
    before = revision(server)
    result = transact(server, [
        op("check", kind, name, if_revision=0, **where), op("create", kind, None, body, **where),
        op("check", kind, name, if_revision=before + 1, **where),
        op("update", kind, name, body, **where),
        op("patch", kind, name, {"description": "x"}, **where), op("delete", kind, name, **where)])
    ref = {"kind": kind, "project": name if kind == "project" else "default", "name": name,
           "network": {"project": "", "network": name}.get(kind, "ovn0")}
    assert all(item == {**ref, "changed": item["changed"]} for item in result["results"]), result
    equal([result["results"][i]["changed"] for i in (0, 1, 2, 4, 5)],
          [False, True, False, True, True])
    equal((result["revision"], revision(server)), (before + 1, before + 1))
    expect(404, server, "GET", path)


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    make_networks(server)
    return server


def test_every_kind_through_all_routes(server):
    equal(server.get("/"), ["/1.0"])
    root = expect(200, server, "GET", "/2.0")
    equal(root.body, {"revision": int(root.headers["Lbstate-Revision"]),
                      "history": root.headers["Lbstate-History"]})
    for kind in KINDS:
        check_kind(server, *kind)


def test_errors_name_their_field(server):
    refused(400, "listen_address", server, "POST", LBS, {"listen_address": "203.0.113.1"})
    refused(400, "config.network", server, "POST", "/2.0/networks", ovn("n2", uplink="missing"))
    refused(400, "type", server, "PATCH", "/2.0/networks/ovn0", {"type": "bridge"})
    refused(404, "project", server, "GET", "/2.0/networks?project=missing")
    refused(404, "network", server, "GET", "/2.0/networks/missing/forwards")
    refused(404, None, server, "GET", "/2.0/missing")
    refused(400, "project", server, "GET", "/2.0/networks?project=a&project=b")
    refused(400, None, server, "GET", "/2.0/networks?project=%zz")
    for query in ("limit=0", "limit=10001", "limit=1x", "limit=-1", "cursor=zz", "cursor=.00",
                  "all-projects=1"):
        refused(400, query.split("=")[0], server, "GET", f"/2.0/networks?{query}")
    # /1.0 chooses no address.
    assert server.request("POST", LBS.replace("/2.0", "/1.0"),
                          {"listen_address": "0.0.0.0"})[0] == 400


def test_http_server_answers_in_the_form_of_the_path(server):
    for root, content_type, field in ("/2.0", "problem+json", "status"), ("/1.0", "json",
                                                                          "error_code"):
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(server.socket)
            client.sendall(f"POST {root}/projects HTTP/1.1\r\nHost: x\r\n"
                           f"Content-Length: {2**20 + 1}\r\n\r\n".encode())
            client.shutdown(socket.SHUT_WR)
            head, body = client.makefile(newline="").read().split("\r\n\r\n")
        assert f"Content-Type: application/{content_type}\r\n" in head, head
        equal(json.loads(body)[field], 413)


def test_repeated_writes_get_their_first_response(server):
    def twice(status, key, *request, between=lambda: None):
        first = expect(status, server, *request, Idempotency_Key=key)
        between()
        before = revision(server)
        second = expect(status, server, *request, Idempotency_Key=key)
        equal(second.body, first.body)
        for header in "Location", "ETag", "Lbstate-Revision":
            equal(second.headers[header], first.headers[header])
        equal(revision(server), before)
        return first

    def change():
        expect(200, server, "PATCH", path, {"description": f"at {revision(server)}"})

    path = twice(201, "create", "POST", LBS, load_balancer("0.0.0.0")).headers["Location"]
    refused(422, None, server, "POST", LBS, load_balancer("::"), Idempotency_Key="create")
    twice(200, "change", "PATCH", path, {"description": "other"}, between=change)
    record = get(server, path)
    equal(twice(200, "no-change", "PUT", path, record, between=change).body, record)
    twice(200, "check", "POST", TRANSACTIONS,
          {"operations": [lb_op("check", record["listen_address"], if_revision=revision(server))]},
          between=change)

    # The record is too large to be stored with the key.
    large = expect(200, server, "PATCH", path, {"description": "x" * 70000}).body
    request = "PATCH", path, {"config": {}}
    equal(expect(200, server, *request, Idempotency_Key="large").body, large)
    equal(expect(200, server, *request, Idempotency_Key="large").body,
          {"listen_address": large["listen_address"], "revision": large["revision"]})
    twice(204, "delete", "DELETE", path)


def test_free_addresses_respect_the_uplink(server):
    def allocate(n, network, address="0.0.0.0", **fields):
        creates = [lb_op("create", None, {"listen_address": address}, network, **fields)] * n
        return [result["name"] for result in transact(server, creates)["results"]]

    transact(server, [
        op("create", "network", record={"name": "small", "type": "physical", "config": {
            "parent": "eth1", "ipv4.gateway": "203.0.113.1/24",
            "ipv4.ovn.ranges": "203.0.113.2-203.0.113.5",
            "ipv4.routes": "127.0.0.0/8,203.0.113.0/28,100.64.0.0/24",
            "ipv6.routes": "2001:db8:6::/126"}}),
        op("create", "project", record={"name": "narrow", "config": {
            "features.networks": "true", "restricted": "true",
            "restricted.networks.uplinks": "small",
            "restricted.networks.subnets": "up:198.18.0.0/24,small:100.64.0.128/30"}}),
        op("create", "network", record=ovn("s0", "small")),
        op("create", "network",
           record=ovn("s1", "small", **{"ipv4.address": "203.0.113.9/30", "ipv4.nat": "false"})),
        op("create", "network", record=ovn("s2", "small"), project="narrow"),
        op("create", "forward", record={"listen_address": "203.0.113.7"}, network="s1")])
    equal(allocate(5, "s0"),
          ["203.0.113.6", "203.0.113.12", "203.0.113.13", "203.0.113.14", "100.64.0.1"])
    equal(allocate(3, "s0", "::"), ["2001:db8:6::1", "2001:db8:6::2", "2001:db8:6::3"])
    refused(409, "listen_address", server, "POST", "/2.0/networks/s0/forwards",
            {"listen_address": "::"})
    equal(allocate(2, "s2", project="narrow"), ["100.64.0.129", "100.64.0.130"])
    refused(409, "listen_address", server, "POST", "/2.0/networks/s2/forwards?project=narrow",
            {"listen_address": "0.0.0.0"})

    # A search sees what earlier operations of its transaction took and freed.
    results = transact(server, [
        lb_op("create", None, {"listen_address": address}, "s0")
        for address in ("0.0.0.0", "100.64.0.3", "0.0.0.0")
    ] + [lb_op("delete", "2001:DB8:6:0::2", None, "s0"),
         lb_op("create", None, {"listen_address": "::"}, "s0")])["results"]
    equal([result["name"] for result in results],
          ["100.64.0.2", "100.64.0.3", "100.64.0.4", "2001:db8:6::2", "2001:db8:6::2"])


def test_lists_of_networks_agree_with_the_old_api(server):
    transact(server, [
        op("create", "project", record={"name": "plain"}),
        op("create", "project", record={"name": "few", "config": {
            "restricted": "true", "restricted.networks.access": "s1,ovn0,missing,s1"}}),
        op("patch", "project", "narrow", {"config": {"restricted.networks.access": "s0,ovn0"}}),
        op("create", "network", record=ovn("s1", "small"), project="narrow")])
    for query in ("project=default", "project=plain", "project=few", "project=narrow",
                  "all-projects=true"):
        old = [(n["project"], n["name"]) for n in server.get(f"/1.0/networks?recursion=1&{query}")]
        assert len(old) > 1, old
        for limit in 1, 2, 1000:
            found = [(n["project"], n["name"])
                     for page in pages(server, f"/2.0/networks?{query}&limit={limit}")
                     for n in page]
            equal(found, old if query.startswith("all") else sorted(old, key=lambda pair: pair[1]))
    equal(names(server, "/2.0/projects?limit=2"), ["default", "few", "narrow", "plain"])
    # A project without networks of its own uses those of the default project.
    result = transact(server,
                      [lb_op("create", None, {"listen_address": "0.0.0.0"}, "s0", project="plain")])
    equal(result["results"][0]["project"], "default")


def test_transactions_apply_all_or_nothing(server):
    operations = [op("create", "project",
                     record={"name": "t", "config": {"features.networks": "true"}}),
                  op("create", "network", record=ovn("net"), project="t"),
                  lb_op("create", None, load_balancer("0.0.0.0"), "net", project="t")]
    lb = {"network": "net", "project": "t"}
    failures = [
        (404, ".name", lb_op("delete", "198.19.0.9")),
        (404, ".network", lb_op("delete", "198.19.0.9", network="missing")),
        (404, ".project", lb_op("delete", "198.19.0.9", project="missing")),
        (412, ".if_revision", op("patch", "network", "ovn0", {}, if_revision=10**9)),
        (412, ".if_revision", op("check", "network", "ovn0", if_revision=0)),
        (412, ".if_revision", op("check", "network", "missing", if_revision=1)),
        (412, ".name", op("check", "network", "missing")),
        (409, ".record.listen_address",
         lb_op("create", None, {"listen_address": "198.18.0.1"})),
        (400, "", op("delete", "network", "net", project="t")),
        (400, ".record.backends[0].weight",
         lb_op("patch", "198.18.0.1", {"backends": [{"name": "b", "weight": 0}]}, **lb)),
        (400, ".op", op("rename", "network", "ovn0")),
        (400, ".kind", op("check", "group", "a")),
        (400, ".name", op("delete", "network")), (400, ".name", op("delete", "network", 5)),
        (400, ".record", op("patch", "network", "ovn0")),
        (400, ".record", op("delete", "network", "a", {})),
        (400, ".network", op("delete", "forward", "198.18.0.1")),
        (400, ".network", op("delete", "network", "a", network="b")),
        (412, ".if_revision", op("delete", "network", "ovn0", if_revision=0)),
        (400, ".if_revision", op("create", "project", None, {"name": "a"}, if_revision=1)),
        (400, ".if_revision", op("delete", "network", "a", if_revision="1")),
        (400, ".colour", op("delete", "network", "a", colour=1)), (400, "", [])]
    for status, field, last in failures:
        refused_ops(status, f"operations[3]{field}", server, operations + [last])
    refused(400, "dry_run", server, "POST", TRANSACTIONS, {"dry_run": 1, "operations": []})
    refused(400, "operations", server, "POST", TRANSACTIONS, {"dry_run": True})
    expect(404, server, "GET", "/2.0/projects/t")

    before = revision(server)
    subscriber = Subscriber(server, "&all-projects=true")
    equal(transact(server, []), {"revision": before, "dry_run": False, "results": []})
    dry = expect(200, server, "POST", TRANSACTIONS, {"dry_run": True, "operations": operations},
                 Idempotency_Key="try").body
    equal((dry["revision"], dry["dry_run"], revision(server)), (before, True, before))
    expect(404, server, "GET", "/2.0/projects/t")
    real = expect(200, server, "POST", TRANSACTIONS, {"operations": operations},
                  Idempotency_Key="try").body
    equal(real, {"revision": before + 1, "dry_run": False, "results": dry["results"]})
    equal(get(server, "/2.0/networks/net/load-balancers/198.18.0.1?project=t")["revision"],
          before + 1)
    wait_for("the events", lambda: subscriber.names("network-load-balancer-created"))
    equal([(event["action"], event["source"]) for event in subscriber.events][:3],
          [("project-created", "/1.0/projects/t"),
           ("network-created", "/1.0/networks/net?project=t"),
           ("network-load-balancer-created",
            "/1.0/networks/net/load-balancers/198.18.0.1?project=t")])


def test_pages_list_each_record_once(server):
    addresses = []
    for _ in range(3):
        creates = [lb_op("create", None, {"listen_address": "0.0.0.0"})] * 1000
        addresses += [result["name"] for result in transact(server, creates)["results"]]
    first = ipaddress.ip_address(addresses[0])
    equal(addresses, [str(first + i) for i in range(3000)])
    equal([len(page) for page in pages(server, f"{LBS}?consistency=local")], [1000] * 3)
    equal(names(server, f"{LBS}?limit=10000", "listen_address"), sorted(addresses))
    found = []
    for page in pages(server, f"{LBS}?limit=700"):
        found += [item["listen_address"] for item in page]
        expect(204, server, "DELETE", f"{LBS}/{found[-1]}")
    equal(found, sorted(addresses))


def test_limits_change_nothing(server):
    refused(413, "operations", server, "POST", TRANSACTIONS,
            {"operations": [op("check", "project", "default")] * 1001})
    forwards = "/2.0/networks/ovn0/forwards"
    large = [expect(201, server, "POST", forwards,
                    {"listen_address": "::", "description": "x" * 900000})
             .body["listen_address"] for _ in range(11)]
    equal([len(page) for page in pages(server, f"{forwards}?limit=100")], [10, 1])

    def too_large(operations, words):
        before = revision(server)
        problem = expect(413, server, "POST", TRANSACTIONS, {"operations": operations}).body
        assert words in problem["detail"], problem
        equal(revision(server), before)

    too_large([op("patch", "forward", large[0], {"config": {"user.n": str(i)}}, network="ovn0")
               for i in range(1000)], "writes more than 4 MiB")
    equal(get(server, f"{forwards}/{large[0]}")["config"], {})

    config = {f"user.{i}": "1" for i in range(4000)}
    for i in range(13):
        expect(201, server, "POST", "/2.0/projects", {"name": f"large{i}", "config": config})
    too_large([op("delete", "project", f"large{i}") for i in range(13)],
              "more than 50000 config keys")

    # Each of these patches checks all 3,000 listen addresses against 200 routes.
    routes = ",".join(["198.18.0.0/15"] + [f"100.65.{i}.0/24" for i in range(200)])
    expect(200, server, "PATCH", "/2.0/networks/up", {"config": {"ipv4.routes": routes}})
    too_large([op("patch", "network", "up", {"config": {"user.n": str(i)}}) for i in range(1000)],
              "CPU time")


def test_repeated_writes_outlive_the_change_log(server):
    server.stop()
    server.start(CURRENT, "--change-log-size", "1")
    create = "POST", LBS, load_balancer("0.0.0.0")
    transaction = "POST", TRANSACTIONS, {"operations": [lb_op("create", None,
                                                              {"listen_address": "::"})]}
    created = expect(201, server, *create, Idempotency_Key="old-create")
    results = expect(200, server, *transaction, Idempotency_Key="old-transaction").body
    for letter in "abc":
        expect(200, server, "PATCH", created.headers["Location"], {"description": letter * 900000})
    wait_for("the log to be pruned",
             lambda: server.count("SELECT min(revision) FROM store_changes") > results["revision"])
    again = expect(201, server, *create, Idempotency_Key="old-create")
    equal(again.body, {field: created.body[field] for field in ("listen_address", "revision")})
    equal(again.headers["Location"], created.headers["Location"])
    equal(expect(200, server, *transaction, Idempotency_Key="old-transaction").body, results)
