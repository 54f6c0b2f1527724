"""The OpenAPI document describes what a real daemon does, by the judgement of python3-jsonschema.
"""
import copy
import itertools
import json
import pathlib
import re
import subprocess
import tempfile

import jsonschema
import pytest

from cluster import CURRENT, running_cluster, wait_for
from leases import Node
from listing_mock import answering, row, serves
from records import NETWORK, UPLINK, expect

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
METHODS = ["get", "post", "put", "patch", "delete"]
KEEP_SCHEMA = {"Lbstate-Keep-Schema": "1"}
BALANCERS = "/2.0/networks/ovn0/load-balancers"
BALANCER = {
    "listen_address": "198.18.0.1", "config": {"healthcheck": "true"},
    "backends": [{"name": "b1", "target_address": "10.0.0.5", "weight": 1000, "state": "drain"}],
    "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1"]}]}
FORWARD = {"listen_address": "198.18.0.2", "ports": [
    {"protocol": "udp", "listen_port": "53", "target_address": "10.0.0.6"}]}
LAN = {"name": "lan", "type": "lan", "config": {"ipv4.routes": "100.64.0.0/24"}}
RECORDS = [("/2.0/projects", {"name": "p1"}), ("/2.0/networks", UPLINK), ("/2.0/networks", NETWORK),
           (BALANCERS, BALANCER), ("/2.0/networks/ovn0/forwards", FORWARD), ("/2.0/networks", LAN),
           ("/2.0/networks/lan/addresses", {"listen_address": "100.64.0.1"})]


def objects_in(value):
    if isinstance(value, dict):
        yield value
    if isinstance(value, (dict, list)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from objects_in(inner)


class Api:
    """Sends requests, and validates them and their responses."""

    def __init__(self, server):
        self.server = server
        self.document = server.request("GET", "/2.0/openapi.json")[1]
        self.succeeded = set()
        self.failed = set()
        # The document allows later releases more fields, but this one must have no others.
        for schema in objects_in(self.document["components"]["schemas"]):
            if schema.get("type") == "object" and "properties" in schema:
                schema.setdefault("additionalProperties", False)

    def resolve(self, value):
        if "$ref" not in value:
            return value
        target = self.document
        for key in value["$ref"].split("/")[1:]:
            target = target[key]
        return target

    def validator(self, schema):
        components = self.document["components"]
        return jsonschema.Draft202012Validator({**schema, "components": components})

    def accepts(self, name, value):
        return self.validator({"$ref": f"#/components/schemas/{name}"}).is_valid(value)

    def operations(self):
        return {(path, method) for path, item in self.document["paths"].items()
                for method in METHODS if method in item}

    def parameters(self, path, method):
        item = self.document["paths"][path]
        return [self.resolve(p) for part in (item, item[method])
                for p in part.get("parameters", [])]

    def find_path(self, target):
        [path] = [p for p in self.document["paths"]
                  if re.fullmatch(re.sub(r"{\w+}", "[^/]+", p), target.partition("?")[0])]
        return path

    def check_request(self, path, method, target, body, headers):
        declared = {(p["in"], p["name"]) for p in self.parameters(path, method)}
        used = {("query", n) for n in re.findall(r"[?&]([^=]+)", target)}
        used |= {("header", n) for n in headers}
        expect(used - declared, set(), f"undeclared parameters of {target}")
        if body is not None:
            content = self.resolve(self.document["paths"][path][method]["requestBody"])["content"]
            self.validator(content["application/json"]["schema"]).validate(body)

    def check_head(self, method, target, response):
        """Returns the validator of the body; None: there must be no body."""
        path = self.find_path(target)
        responses = self.document["paths"][path][method]["responses"]
        is_success = response.status < 400
        key = str(response.status) if is_success else "4XX" if response.status < 500 else "default"
        described = self.resolve(responses[key])
        (self.succeeded if is_success else self.failed).add((path, method))
        for name, header in described.get("headers", {}).items():
            header = self.resolve(header)
            text = response.getheader(name)
            assert text is not None or not header.get("required"), f"{target} lacks {name}"
            if text is not None:
                is_number = self.resolve(header["schema"]).get("type") == "integer"
                self.validator(header["schema"]).validate(int(text) if is_number else text)
        if "content" in described:
            media = described["content"][response.getheader("Content-Type")]
            return self.validator(media["schema"])

    def call(self, status, method, target, body=None, headers=()):
        if status < 400:
            self.check_request(self.find_path(target), method, target, body, dict(headers))
        with self.server.send(method.upper(), target, body, headers) as response:
            text = response.read()
            expect(response.status, status, f"{method} {target}: {text[:300]}")
            validator = self.check_head(method, target, response)
            if status >= 400 and status != 431:
                expect(response.getheader("Content-Type"), "application/problem+json")
        if validator is None:
            return expect(text, b"")
        validator.validate(json.loads(text))
        return json.loads(text)


def create_and_change(api):
    """Returns the URLs of the records."""
    urls = []
    for collection, body in RECORDS:
        key = {"Idempotency-Key": f"key{len(urls)}", "Lbstate-Timeout-Ms": "120000"}
        record = api.call(201, "post", collection + "?owner=all", body, {**key, **KEEP_SCHEMA})
        expect(api.call(201, "post", collection + "?owner=all", body, key), record)
        api.call(409, "post", collection, body)
        url = f"{collection}/{record.get('name') or record['listen_address']}"
        etag = f'"{record["revision"]}"'
        expect(api.call(200, "get", url + "?consistency=linearizable"), record)
        api.call(304, "get", url, headers={"If-None-Match": etag})
        api.call(422, "delete", url, headers=key)
        api.call(200, "put", url, {**record, "description": "new"},
                 {"If-Match": etag, **KEEP_SCHEMA})
        api.call(412, "put", url, record, {"If-Match": etag})
        api.call(200, "patch", url, {"config": {"user.a": "1", "user.b": None}}, KEEP_SCHEMA)
        assert api.call(200, "get", collection + "?consistency=local")["items"]
        urls.append(url)
    page = api.call(200, "get", "/2.0/networks?project=default&all-projects=true&limit=1")
    api.call(200, "get", f"/2.0/networks?all-projects=true&cursor={page['next']}")
    return urls


@pytest.fixture(scope="module")
def api(keep):
    return Api(keep(running_cluster(CURRENT)).members[0])


@pytest.fixture(scope="module")
def urls(api):
    return create_and_change(api)


def test_generator(keep_for_test):
    """Types and tags that no record has yet, and wrong templates."""
    folder = pathlib.Path(keep_for_test(tempfile.TemporaryDirectory()))
    (folder / "a.h").write_text("""//generate-database:mapper target a.mapper
//generate-database:mapper json -e a versions=1.0,2.0 *
struct a {
    struct opt_double x;
    const char *text; //db: max=8
    bool gone; //db: until=2.0
};
""")

    target = "//generate-database:mapper target kinds.mapper\n"
    (folder / "kinds.h").write_text(target + "".join(f"""
//generate-database:mapper json -e {name} versions=1.0,2.0 *
//generate-database:mapper client -e {name} {name} kind={number}
struct {name} {{
    const char *name; //db: primary=yes
    int64_t revision;
}};
""" for number, name in enumerate(["lamp", "desk_lamp"], 1)))

    def generate(template, *headers):
        (folder / "in.json").write_text(template)
        return subprocess.run(
            ["src/generate/generate-database", "--schema", SOURCE / "src/schema/schema.sql",
             "--output-dir", folder, "--openapi-template", folder / "in.json",
             "--openapi", folder / "out.json", folder / "a.h", *headers],
            capture_output=True, text=True)

    frame = '{"info": {"version": "2.0"}, "x-rows": [{"v": "2"}], "components": {"schemas": {%s}}}'
    for template, message in [("{", "line 1: "), ("{}", "info.version or components.schemas"),
                              (frame % '"a": {}', "duplicate schema `a`"),
                              (frame % '"x-each": {"b": {}}', "duplicate member `b`"),
                              (frame % '"x-each": {"${b}": {}}', "`${b}` names no string")]:
        result = generate(template, folder / "kinds.h")
        assert result.returncode == 1 and message in result.stderr, result
        assert not list(folder.glob("*mapper*")) and not (folder / "out.json").exists()
    expect(generate(frame % "").stderr, "")
    expect(list(json.loads((folder / "out.json").read_text())["components"]["schemas"]), ["a"])
    expect(generate(frame % '"b": {"$ref": "#/components/schemas/a_input"}').stderr, "")
    expect(json.loads((folder / "out.json").read_text())["components"]["schemas"]["a_input"], {
        "type": "object", "additionalProperties": False,
        "properties": {"x": {"type": ["number", "null"]},
                       "text": {"type": "string", "maxLength": 8}}})
    expect(generate(frame % '"b": [{"x-each": "${v} ${kind} ${collection} ${id} ${key}"}]',
                    folder / "kinds.h").stderr, "")
    expect(json.loads((folder / "out.json").read_text())["components"]["schemas"]["b"],
           ["2 lamp lamps lamp name", "2 desk-lamp desk-lamps desk_lamp name"])


def test_document(api):
    expect(api.server.request("GET", "/2.0/openapi.json")[1],
           json.loads(pathlib.Path("src/api/openapi.json").read_text()), "the installed file")
    for value in objects_in(api.document):
        api.resolve(value)
        if "schema" in value:
            jsonschema.Draft202012Validator.check_schema(value["schema"])
    for schema in api.document["components"]["schemas"].values():
        jsonschema.Draft202012Validator.check_schema(schema)
    ids = [api.document["paths"][path][method]["operationId"] for path, method in api.operations()]
    expect(len(set(ids)), len(ids), "different ids of operations")
    for path, method in api.operations():
        expect({p["name"] for p in api.parameters(path, method) if p["in"] == "path"},
               set(re.findall(r"{(\w+)}", path)), path)


def test_document_suits_generators(api):
    """What linters and generated clients need. `make check-openapi` asks the real tools."""
    document = api.server.request("GET", "/2.0/openapi.json")[1]
    expect(document["security"], [])
    assert document["info"]["license"]["identifier"]
    references = {value["$ref"] for value in objects_in(document) if "$ref" in value}
    expect(references, {f"#/components/{part}/{name}"
                        for part, names in document["components"].items() for name in names})
    for schema in objects_in(document):
        if isinstance(schema.get("required"), list):
            expect(set(schema["required"]) - schema.get("properties", {}).keys(), set(), "untyped")
        for name, field in schema.get("properties", {}).items():
            assert "default" not in field, f"a generated client would require {name}"
    for path, method in api.operations():
        item = document["paths"][path]
        assert "4XX" in item[method]["responses"], (path, method)
        if method in ("post", "put", "patch") and not path.endswith(
                ("/2.0/schema", "/2.0/transactions", "/move")):
            response = api.resolve(item[method]["responses"]["201" if method == "post" else "200"])
            schema = api.resolve(response["content"]["application/json"]["schema"])
            assert {"description", "revision"} <= set(schema.get("required", [])), (path, method)


def test_routes(api):
    """The paths are those of the table of routes, and only their methods are allowed."""
    table = (SOURCE / "src/api/routes.c").read_text()
    routes = set(re.findall(r'\.pattern = "(/2\.0[^"]*)"', table))
    frontends = re.findall(r', "([^"]*)"\)', pathlib.Path("src/entity/kinds.mapper.h").read_text())
    for path in re.findall(r'ROUTES_BOTH\(api_\w+, "([^"]*)"', table) + [
            "/networks/{}/" + name for name in frontends]:
        routes |= {"/2.0" + path, "/2.0" + path + "/{}"}
    expect({re.sub(r"{\w+}", "{}", path) for path in api.document["paths"]}, routes)
    for path, method in itertools.product(api.document["paths"], METHODS):
        target = re.sub(r"{\w+}", "x", path) + "?unknown=1"
        if (path, method) in api.operations():
            expect(api.call(400, method, target)["field"], "unknown", target)
        else:
            expect(api.server.request(method.upper(), target)[0], 405, f"{method} {path}")


def test_root_and_document_are_served(api):
    api.call(200, "get", "/2.0")
    api.call(200, "get", "/2.0/openapi.json")


def test_transactions(api, urls):
    where = {"kind": "load-balancer", "network": "ovn0"}
    operations = [
        {"op": "create", **where, "owner": "all", "record": {"listen_address": "0.0.0.0"}},
        {"op": "patch", **where, "name": "198.18.0.1", "record": {"description": "old"}},
        {"op": "check", "kind": "network", "project": "default", "name": "none", "if_revision": 0},
        {"op": "update", "kind": "project", "name": "p1", "record": {"description": "other"}}]
    result = api.call(200, "post", "/2.0/transactions", {"dry_run": True, "operations": operations})
    api.call(200, "post", "/2.0/transactions?project=default", {"operations": operations[1:]})
    operations.append({"op": "delete", **where, "name": "198.18.0.1", "if_revision": 1})
    expect(api.call(412, "post", "/2.0/transactions", {"operations": operations})["operation"], 4)
    too_many = {"operations": [operations[2]] * 1001}
    api.call(413, "post", "/2.0/transactions", too_many)
    assert not api.accepts("transaction", too_many)
    assert not api.accepts("transaction_result", {**result, "results": [{"changed": True}]})


def test_backends(api, urls):
    url = BALANCERS + "/198.18.0.1/backends/b2"
    body = {"target_address": "10.0.0.7", "ttl": 3600, "ports": ["tcp:80"]}
    backend = api.call(201, "put", url + "?project=default", body, {"If-None-Match": "*"})
    etag = f'"{backend["revision"]}"'
    expect(api.call(200, "put", url, backend, {"Idempotency-Key": "b2", **KEEP_SCHEMA}), backend)
    expect(api.call(200, "get", url + "?consistency=local"), backend)
    api.call(304, "get", url, headers={"If-None-Match": etag})
    api.call(200, "patch", url, {"ports": []}, {"If-Match": etag})
    where = {"kind": "backend", "network": "ovn0", "load_balancer": "198.18.0.1", "name": "b2"}
    operations = [{"op": "check", **where}, {"op": "patch", **where, "record": {"weight": 2}},
                  {"op": "delete", **where}, {"op": "update", **where, "record": body}]
    api.call(200, "post", "/2.0/transactions",
             {"dry_run": True, "explain": True, "operations": operations})
    api.call(200, "post", "/2.0/transactions", {"operations": operations})
    api.call(204, "delete", url)


def test_plans(api):
    owned = {"op": "apply", "kind": "project", "owner": "web", "record": {"name": "p2"}}
    api.call(200, "post", "/2.0/transactions", {"operations": [owned]}, KEEP_SCHEMA)
    expect(len(api.call(200, "get", "/2.0/owners/web?limit=1")["items"]), 1)
    operations = [{**owned, "record": {"name": "p2", "description": "new"}},
                  {**owned, "owner": "other"}]
    results = api.call(200, "post", "/2.0/transactions",
                       {"dry_run": True, "explain": True, "operations": operations})["results"]
    expect([sorted(r.keys() & {"before", "after", "error"}) for r in results],
           [["after", "before"], ["error"]])
    assert not api.accepts("transaction", {"operations": [{**owned, "owner": "a b"}]})
    api.call(204, "delete", "/2.0/projects/p2")


def test_schema(api):
    state = api.call(200, "get", "/2.0/schema")
    expect(state, {"version": state["newest_version"], "newest_version": state["version"],
                   "can_downgrade": False, "message": ""})
    expect(api.call(200, "post", "/2.0/schema"), state)


def test_health_and_status(api, urls):
    api.call(200, "get", BALANCERS + "/198.18.0.1/health?project=default&consistency=local")
    wait_for("a problem", lambda: api.call(200, "get", "/2.0/status?consistency=local")["problems"])


def test_history(api, urls):
    api.server.call("PATCH", "/1.0", {"config": {"user.a": "1"}})
    items = api.call(200, "get", "/2.0/history?records=true&by=user")["items"]
    assert {item["type"] for item in items} == {"create", "update", "delete", "other"}
    page = api.call(200, "get", "/2.0/history?kind=project&project=p1&name=p1&limit=1")
    api.call(200, "get", f"/2.0/history?cursor={page['next']}&network=ovn0&consistency=local")
    api.call(200, "get", f"/2.0/history?revision={items[0]['revision']}")


def test_connections(api, urls):
    for collection in "load-balancers", "forwards":
        records = f"/2.0/networks/lan/{collection}"
        api.call(201, "post", records, {"listen_address": "100.64.0.2"})
        with answering(api.server, serves([*row("192.0.2.1", 5), 7])):
            found = api.call(200, "get", f"{records}/100.64.0.2/connections?project=default&limit=1"
                             "&client=192.0.2.1&backend=b1&consistency=local")
            ended = api.call(200, "delete", f"{records}/100.64.0.2/connections?project=default"
                             "&client=192.0.2.1&backend=b1")
        expect([item["age"] for item in found["items"] + ended["items"]], [7, 7])
        api.call(204, "delete", f"{records}/100.64.0.2")


def test_moves(api, urls):
    node = Node(api.server, routes=[LAN["config"]["ipv4.routes"]])
    for collection in "load-balancers", "forwards", "addresses":
        records = f"/2.0/networks/lan/{collection}"
        api.call(201, "post", records, {"listen_address": "100.64.0.2"})
        name = wait_for("a holder", lambda: api.server.get(
            f"/internal/traffic/networks/lan/{collection}/100.64.0.2")["holder"])["member"]
        expect(api.call(200, "post", f"{records}/100.64.0.2/move", {"member": name}),
               {"member": name, "previous_member": name, "moved": 0})
        expect(api.call(409, "post", f"{records}/100.64.0.2/move", {})["detail"],
               "There is no other member that could take the address")
        api.call(204, "delete", f"{records}/100.64.0.2")
    node.stop()


def test_refusals(api, urls):
    """The validator and the daemon refuse the same requests, and the validator wrong responses."""
    for change in {"weight": 0}, {"weight": 1001}, {"state": "on"}, {"name": 1}, {"wieght": 1}:
        body = {"backends": [{**BALANCER["backends"][0], **change}]}
        assert not api.accepts("network_load_balancer_input", body), change
        expect(api.call(400, "patch", BALANCERS + "/198.18.0.1", body)["field"],
               f"backends[0].{next(iter(change))}")
    record = api.call(200, "get", BALANCERS + "/198.18.0.1")
    for spoil in (lambda r: r.pop("revision"), lambda r: r.update(location=""),
                  lambda r: r.update(ports=None), lambda r: r["config"].update(a=1),
                  lambda r: r["backends"][0].update(state="on"),
                  lambda r: r["backends"][0].pop("weight")):
        wrong = copy.deepcopy(record)
        spoil(wrong)
        assert not api.accepts("network_load_balancer", wrong), wrong
    assert not api.accepts("problem", api.server.request("GET", "/1.0/projects/none")[1])
    api.call(404, "get", "/2.0/projects/none")
    api.call(410, "get", "/2.0/watch?since=1&history=other")
    api.call(431, "get", "/2.0", headers={f"X-{i}": "1" for i in range(101)})


def test_watch(api, urls):
    target = ("/2.0/watch?since=0&kind=project&kind=network&kind=load-balancer&kind=forward"
              "&kind=address")
    api.check_request("/2.0/watch", "get", target, None, {})
    seen = set()
    with api.server.send("GET", target) as response:
        validator = api.check_head("get", target, response)

        def read_until(wanted):
            while True:
                line = json.loads(response.readline())
                validator.validate(line)
                assert not validator.is_valid({**line, "record": {}}), line
                seen.add((line["type"], line.get("kind")))
                if wanted.items() <= line.items():
                    return

        read_until({"type": "progress"})
        for url in reversed(urls):
            api.call(200, "patch", url, {"description": "last"})
            api.call(204, "delete", url)
        read_until({"type": "delete", "kind": "project"})
        api.server.lbctl("sql", "UPDATE projects SET description = 'by SQL'")
        read_until({"type": "reset"})
    kinds = api.document["components"]["schemas"]["kind"]["enum"]
    expect(seen, {*itertools.product(["create", "update", "delete"], kinds),
                  ("progress", None), ("reset", None)})


def test_each_operation_was_validated(api):
    expect(api.succeeded, api.operations(), "operations with a validated success")
    expect(api.failed, api.operations(), "operations with a validated problem")
