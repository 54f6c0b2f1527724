"""lbctl apply, diff and export --format yaml, with a single server and with a cluster."""
import contextlib
import http.server
import json
import os
import pathlib
import re
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest.mock

import pytest

from api_v2_common import equal, expect, get, names, ovn, revision, send
from cluster import CURRENT, running_cluster

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
LBCTL = os.path.abspath(CURRENT.lbctl)
DIFFERS = 5
LBS = "/2.0/networks/lan/load-balancers"
WEB = f"{LBS}/192.0.2.80"


def lbctl(status, member, *words, text="", socket=None):
    """Returns what lbctl prints: its output, and then its errors."""
    result = subprocess.run([LBCTL, "--socket", socket or member.socket, *words], input=text,
                            capture_output=True, text=True, cwd=member.state.parent)
    assert result.returncode == status, f"{words}: {result!r:.2000}"
    return result.stdout + result.stderr


def apply(member, records, *words, status=0, verb="apply", **options):
    """Each record is on its own line, so record I is at line I + 1."""
    text = "[" + ",\n".join(map(json.dumps, records)) + "]"
    return lbctl(status, member, verb, "-", *words, text=text, **options)


def changed_fields(member, records):
    lines = apply(member, records, verb="diff", status=DIFFERS).splitlines()
    return [line for line in lines if line.startswith("    ")]


def converges(member, records, *words):
    """Applies RECORDS, and checks that a second run is idle. Returns the first one's output."""
    output = apply(member, records, *words)
    before = revision(member)
    equal(apply(member, records, *words),
          f"0 created, 0 updated, 0 deleted, {len(records)} unchanged\n")
    equal(revision(member), before)
    return output


@contextlib.contextmanager
def unchanged(member):
    before = revision(member)
    yield
    equal(revision(member), before)


def has(output, *parts):
    for part in parts:
        assert part in output, f"{part!r} isn't in {output!r:.2000}"


def write(member, name, text):
    path = member.state.parent / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text if isinstance(text, str) else json.dumps(text))
    return path


def lan(name, routes, **fields):
    return {"kind": "network", "name": name, "type": "lan", "config": {"ipv4.routes": routes},
            **fields}


def uplink(name, routes):
    return {"kind": "network", "name": name, "type": "physical", "config": {
        "parent": name, "ipv4.gateway": "192.0.2.1/24",
        "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200",
        "ipv4.routes": routes, "ipv6.routes": "2001:db8:5::/48"}}


def ovn_network(name, up, **fields):
    return {"kind": "network", **ovn(name, up), **fields}


def lb(network, address, **fields):
    return {"kind": "load-balancer", "network": network, "listen_address": address, **fields}


def many(network, prefix, n, **fields):
    return [lb(network, f"{prefix}.{i // 250}.{i % 250 + 1}", **fields) for i in range(n)]


@contextlib.contextmanager
def proxy(member, before_commit=lambda: None, loses=lambda: False, on_path=lambda path: None):
    """Yields a socket that leads to MEMBER, and a list of the transactions that pass it. If LOSES
    returns true, the response to a commit is dropped. ON_PATH gets the path of each request."""
    transactions = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
            key = self.headers.get("Idempotency-Key")
            on_path(self.path)
            if body:
                transactions.append(body)
                equal(key is None, body.get("dry_run", False))
            if key:
                before_commit()
            response = send(member, self.command, self.path, body,
                            **({"Idempotency_Key": key} if key else {}))
            if not (key and loses()):
                self.send_response_only(response.status)
                self.end_headers()
                self.wfile.write(json.dumps(response.body).encode())

        do_POST = do_GET

    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        with socketserver.UnixStreamServer(f"{folder}/socket", Handler) as server:
            thread = threading.Thread(target=server.serve_forever, args=(0.01,))
            thread.start()
            try:
                yield server.server_address, transactions
            finally:
                server.shutdown()
                thread.join()


@pytest.fixture(scope="module", autouse=True)
def default_project(keep):
    """The user's settings mustn't choose another project."""
    os.environ.pop("LBSTATE_PROJECT", None)
    os.environ["XDG_CONFIG_HOME"] = keep(tempfile.TemporaryDirectory())


@pytest.fixture(scope="module")
def server(keep):
    return keep(running_cluster(CURRENT)).members[0]


@pytest.fixture(scope="module")
def followers(keep):
    leader, *followers = keep(running_cluster(CURRENT, CURRENT, CURRENT)).members
    leader.take_lead()
    return followers


def test_the_manual_is_true(server):
    manual = (TOP / "doc/how-to/files.md").read_text()
    records = re.sub("(?m)^    ", "", re.search("(?m)(?:^    .*\n)+", manual)[0])
    applied, difference = re.findall("(?ms)^```\n(.*?)^```$", manual)
    write(server, "web.yaml", records)
    with unchanged(server):
        plan = lbctl(DIFFERS, server, "diff", "web.yaml")
        equal(lbctl(0, server, "apply", "--dry-run", "web.yaml"), plan)
        equal(lbctl(DIFFERS, server, "diff", "--quiet", "web.yaml"), "")
    has(plan, "+ network default/lan\n", '    + ports[tcp:80].target_backend: ["a", "b"]\n')
    assert "weight" not in plan, plan
    equal(lbctl(0, server, "apply", "web.yaml"), applied)
    equal(revision(server), 1)
    lbctl(0, server, "diff", "web.yaml")

    write(server, "web.yaml", records.replace("name: b,", "name: b, weight: 3,"))
    lbctl(0, server, "lb", "backend", "drain", "lan", "192.0.2.80", "a")
    equal(lbctl(DIFFERS, server, "diff", "web.yaml"), difference)
    equal(lbctl(DIFFERS, server, "diff", "--format", "yaml", "web.yaml"),
          "dry_run: true\ncreated: 0\nupdated: 1\ndeleted: 0\nunchanged: 1\nchanges:\n"
          "- action: update\n  kind: load-balancer\n  project: default\n  network: lan\n"
          "  name: 192.0.2.80\n  fields:\n  - field: backends[b].weight\n    before: 1\n"
          "    after: 3\nwarnings: []\nerrors: []\n")
    equal(json.loads(lbctl(0, server, "apply", "--format", "json", "web.yaml")), {
        "dry_run": False, "created": 0, "updated": 1, "deleted": 0, "unchanged": 1, "warnings": [],
        "errors": [], "revisions": [3], "changes": [{
            "action": "update", "kind": "load-balancer", "project": "default", "network": "lan",
            "name": "192.0.2.80",
            "fields": [{"field": "backends[b].weight", "before": 1, "after": 3}]}]})
    equal([(b["state"], b["weight"]) for b in get(server, WEB)["backends"]],
          [("drain", 1), ("active", 3)])
    has(lbctl(0, server, "diff", "--format", "yaml", "web.yaml"), "\nchanges: []\nwarnings")
    has(lbctl(0, server, "diff", "--format", "json", "web.yaml"), ',"changes":[],"warnings"')


def test_aliases_share_parts(server):
    manual = (TOP / "doc/reference/files.md").read_text()
    text = re.search("(?m)^    - &web\n(    .*\n)+", manual)[0]
    has(lbctl(0, server, "apply", "-", text=text), "2 created")
    for address in "192.0.2.81", "192.0.2.82":
        equal([b["target_address"] for b in get(server, f"{LBS}/{address}")["backends"]],
              ["192.0.2.4"])
        expect(200, server, "DELETE", f"/1.0/networks/lan/load-balancers/{address}")


def test_plans_show_order_and_escape_text(server):
    stored = get(server, WEB)
    record = {**stored, **lb("lan", "192.0.2.80"), "backends": stored["backends"][::-1],
              "ports": [], "description": "a\x1b[2J\u202e\nb", "config": {"user.\x9b": "1"}}
    equal(changed_fields(server, [record]), [
        r'    + description: "a\u001B[2J\u202e\nb"', r'    + config.user.\x9b: "1"',
        '    ~ backends: ["a", "b"] -> ["b", "a"]',
        '    - ports[tcp:80].target_backend: ["a", "b"]'])


def test_plans_show_every_difference(server):
    def plan(ports):
        return changed_fields(server, [lb("lan", "192.0.2.81", ports=ports)])

    port = {"protocol": "tcp", "listen_port": "443"}
    converges(server, [lb("lan", "192.0.2.81", ports=[port])])
    equal(plan([port, {**port, "protocol": "udp"}]), ["    + ports[udp:443]: {}"])
    equal(plan([{**port, "listen_port": "444"}]),
          ["    - ports[tcp:443]: {}", "    + ports[tcp:444]: {}"])
    lbctl(0, server, "sql", "UPDATE networks_load_balancers SET config = "
          """'{"user.a": ""}' WHERE listen_address = '192.0.2.81'""")
    equal(plan([port]), ['    ~ config: {"user.a": ""} -> {}'])
    lbctl(0, server, "lb", "delete", "lan", "192.0.2.81")


def test_an_export_has_no_drain(server):
    def states():
        return [backend["state"] for backend in get(server, WEB)["backends"]]

    equal(states(), ["drain", "active"])
    lbctl(0, server, "export", "--format", "yaml", "drained.yaml")
    lbctl(0, server, "diff", "drained.yaml")
    lbctl(0, server, "lb", "backend", "enable", "lan", "192.0.2.80", "a")
    lbctl(0, server, "apply", "drained.yaml")
    equal(states(), ["active", "active"])


def test_stray_keys_are_refused(server):
    """A missing space or missing quotes make a key without a value."""
    records = [
        ("kind: network\nname: lan\ntype: lan\n", ["network"], ["lan"], ["new", "--type", "lan"]),
        ("kind: project\nname: default\n", ["project"], ["default"], ["new"]),
        ("kind: load-balancer\nnetwork: lan\nlisten_address: 192.0.2.80\n", ["lb"],
         ["lan", "192.0.2.80"], ["lan", "192.0.2.81"])]
    with unchanged(server):
        for config, key in [("{user.a: x,y}", '"y"'), ("{user.a:x}", '"user.a:x"'),
                            ('{"user.a:x": null}', "config.user.a:x"), ('{"y": null}', "config.y"),
                            ("{y: ''}", "config.y")]:
            text = f"config: {config}\n"
            for head, noun, old, new in records:
                has(lbctl(1, server, "apply", "-", text=head + text), key, "in quotes")
                status, message = (1, '"y"') if (noun, key) == (["lb"], "config.y") else (2, key)
                has(lbctl(status, server, *noun, "edit", *old, text=text), message)
                has(lbctl(status, server, *noun, "create", *new, text=text), message)
            has(lbctl(1, server, "import", "-", text=f"projects:\n- name: new\n  {text}"), key)
        for record in ({"kind": "server"}, {"kind": "cluster-group", "name": "new"},
                       lan("new", ""), {"kind": "project", "name": "new"}, lb("lan", "192.0.2.81"),
                       {**lb("lan", "192.0.2.81"), "kind": "forward"}):
            has(apply(server, [{**record, "config": {"y": None}}], status=1), "config.y",
                "in quotes")
        # An unknown field in the output of Incus is only a warning.
        has(lbctl(1, server, "import", "-", text="default/lan: [{listen_address: 192.0.2.81, "
                  "location: none, ports: [{protocol: tcp, listen_port: 80,443}]}]"), '"443"')
        network = lan("lan", "192.0.2.80/28")
        network["config"].update({"ipv6.routes": None, "user.a": ""})
        converges(server, [network])
        lbctl(0, server, "network", "edit", "lan", text=json.dumps({"config": network["config"]}))
    converges(server, [{"kind": "project", "name": "new",
                        "config": {"images.compression_algorithm": ""}}])


def test_filled_values_stay(server):
    records = [{"kind": "network", "name": "auto", "type": "ovn",
                "config": {"ipv4.address": "auto"}},
               uplink("up", "198.18.0.0/15")]
    has(apply(server, records, "--dry-run"), "+ config.ipv4.address: (set by the daemon)\n")
    converges(server, records)
    config = get(server, "/2.0/networks/auto")["config"]
    converges(server, [{**records[0], "description": "new"}])
    equal(get(server, "/2.0/networks/auto")["config"], config)


def test_all_errors_are_listed(server):
    write(server, "bad/a.yaml", "kind: load-balancer\nnetwrok: lan\nlisten_address: 192.0.2.81\n"
          "port: []\n---\nkind: forward\nnetwork: lan\nlisten_address: '::'\n")
    write(server, "bad/b.yml", "kind: load-balancer\nnetwork: lan\nlisten_address: 192.0.2.82\n"
          "backends:\n- name: a\n  target_address: 10.10.10.311\n")
    write(server, "bad/c/d.json", lb("lan", "192.0.2.83"))
    write(server, "bad/e.json", lb("lan", "::ffff:192.0.2.83"))
    with unchanged(server):
        has(lbctl(1, server, "apply", "bad"), "bad/a.yaml:2: netwrok: ", 'mean "network"?',
            "bad/a.yaml:4: port: ", "bad/a.yaml:8: listen_address: A file must name",
            "bad/b.yml:6: backends[0].target_address: ",
            "bad/e.json:1: load-balancer default/lan/192.0.2.83 is also at bad/c/d.json:1",
            "5 errors were found. Nothing was changed")
        for record, message in [
                ({"kind": "loadbalancer"}, ":1: kind: Unknown kind \"loadbalancer\". Did you mean"),
                ({"name": "x"}, ":1: kind: Missing"), ("text", ":1: Expected a mapping"),
                ({"kind": "forward", "listen_address": "::1"}, ":1: network: Missing"),
                (lb("no", "192.0.2.81"), ":1: network: "), (lb("lan", "x"), ":1: listen_address: "),
                ({"kind": "project", "name": "p", "project": "q"}, ":1: project: ")]:
            has(apply(server, [record], status=1), message)
        has(apply(server, [lan("l", "x"), lb("l", "10.0.0.1")], status=1),
            ":1: config.ipv4.routes: ", "1 error was")
        has(apply(server, [lb("lan", "192.0.2.81", project="q")], "--project", "default", status=1),
            "the value of --project")
        has(apply(server, [lb("auto", "2001:db8:5::1"), lb("auto", "2001:DB8:5:0::01")], status=1),
            "is also at standard input:1")
        has(apply(server, [lb("lan", "192.0.2.81"), lb("lan", "192.0.2.82")], "--set", "a b",
                  status=2), "--set")
        for text in lbctl(0, server, "export"), "config: {}\nnetworks:\n- name: n\n":
            has(lbctl(1, server, "apply", "-", text=text), "use `lbctl import`")
        has(lbctl(1, server, "import", "web.yaml"), "lbctl apply")
    lbctl(3, server, "diff", "web.yaml", socket=f"{server.socket}.none")


def test_changes_find_their_order(server):
    def records(routes, network, address, kind="load-balancer"):
        return [{**lb(network, address, project="t"), "kind": kind},
                ovn_network(network, "up2", project="t"),
                {"kind": "project", "name": "t", "config": {
                    "features.networks": "true", "restricted": "true",
                    "restricted.networks.uplinks": "up2",
                    "restricted.networks.subnets": f"up2:{routes}"}},
                uplink("up2", routes)]

    options = "--set", "order", "--prune"
    converges(server, records("100.64.0.0/16", "a", "100.64.9.1"), *options)
    has(converges(server, records("100.64.0.0/24", "a", "100.64.0.1"), *options), "2 updated")
    has(converges(server, records("100.64.0.0/24", "b", "100.64.0.1"), *options), "2 deleted")
    converges(server, records("100.64.0.0/24", "b", "100.64.0.1", "forward"), *options)
    has(converges(server, [{"kind": "project", "name": "last"}], *options), "4 deleted")


def test_prune_deletes_only_its_own(server):
    options = "--set", "mine", "--prune"
    records = [{"kind": "project", "name": "plain"}, lan("own", "10.1.0.0/24", project="plain"),
               lb("own", "10.1.0.1", project="plain"), lb("auto", "2001:DB8:5:0::7"),
               lb("lan", "192.0.2.84")]
    has(converges(server, records, *options), "load-balancer default/own/10.1.0.1 created")
    converges(server, [lb("own", "10.1.0.2")], "--set", "other")
    (server.state.parent / "empty").mkdir()
    write(server, "set/all.json", records[:-1])
    for name in ".hidden.yaml", "a.yaml~", "#a.yaml#", "a.yaml.bak", "README", ".git/a.json":
        write(server, f"set/{name}", "[")
    with unchanged(server):
        has(apply(server, records, "--prune", status=2), "--prune needs --set")
        has(apply(server, records + [lb("own", "10.1.0.1")], status=1), "is also at")
        has(apply(server, [lb("own", "10.1.0.2")], "--set", "mine", status=1), '"other"')
        has(apply(server, records[:1], *options, status=1), "network default/own: ", "in use")
        has(apply(server, records[2:], *options, status=1),
            "--prune would delete project plain", "--prune would delete network default/own")
        for words in ["-"], ["empty"], ["set", "empty"], ["set", "missing"]:
            lbctl(1, server, "apply", *words, *options)
        apply(server, [], *options, status=1)
        extra = server.state.parent / "set/extra.yaml"
        for make in (extra.touch, lambda: extra.symlink_to("gone"), lambda: extra.symlink_to("."),
                     lambda: os.mkfifo(extra)):
            make()
            has(lbctl(1, server, "apply", "set", *options), "set/extra.yaml")
            extra.unlink()
        has(lbctl(DIFFERS, server, "diff", "set", *options),
            "- load-balancer default/lan/192.0.2.84")
    has(lbctl(0, server, "apply", "set", *options), "1 deleted, 4 unchanged")
    equal(names(server, f"{LBS}?limit=9", "listen_address"), ["192.0.2.80"])

    converges(server, [{"kind": "project", "name": "q", "config": {"features.networks": "true"}}])
    for name, summary in ("q1", "0 deleted"), ("q2", "1 deleted"):
        has(converges(server, [lan(name, "10.2.0.0/24")], "--project", "q", *options), summary)
    equal(names(server, "/2.0/networks?project=q"), ["q2"])


def test_existing_records_join_a_set_on_request(server):
    records = [{"kind": "project", "name": "default", **get(server, "/2.0/projects/default")},
               {"kind": "project", "name": "old"}, lan("old", "10.6.0.0/16"),
               {**lb("old", "10.6.1.1"), "kind": "forward"}, *many("old", "10.6", 4)]
    options = "--set", "late", "--prune"
    converges(server, records)
    with unchanged(server):
        has(apply(server, records, *options),
            "Warning: network default/old, project old, forward default/old/10.6.1.1, ",
            " and 2 more existed before and aren't in the set \"late\"", "--adopt")
        report, _ = json.JSONDecoder().raw_decode(
            apply(server, records[-1:], *options, "--format", "json", verb="diff"))
        has(report["warnings"][0], "load-balancer default/old/10.6.0.4 existed before and isn't")
        has(apply(server, records, "--adopt", status=2), "--adopt needs --set")
        plan = apply(server, records, *options, "--adopt", verb="diff", status=DIFFERS)
        equal(plan.count('\n    + owner: "late"\n'), 7)
    records[-1]["description"] = "changed"
    has(converges(server, records, *options, "--adopt"), "7 updated")
    equal(get(server, "/2.0/networks/old/load-balancers/10.6.0.4")["description"], "changed")
    has(apply(server, records[-1:], "--set", "other", "--adopt", status=1), 'the set "late"')
    has(converges(server, records[:1], *options), "7 deleted")


def test_a_set_of_one_project_adopts_no_shared_uplink(server):
    converges(server, [uplink("shared", "100.90.0.0/16"),
                       {"kind": "project", "name": "one", "config": {"features.networks": "true"}},
                       {**ovn_network("own", "shared"), "project": "one"}])
    text = lbctl(0, server, "export", "--format", "yaml", "--project", "one")
    has(text, "name: shared")
    words = "apply", "-", "--project", "one", "--set", "one"
    output = lbctl(0, server, *words, text=text)
    assert "network one/own" in output and "shared" not in output, output
    has(lbctl(0, server, *words, "--adopt", text=text), "2 updated")
    assert "Warning" not in lbctl(0, server, *words, text=text)
    has(apply(server, [uplink("shared", "100.90.0.0/16")], "--set", "uplinks", "--adopt"),
        "1 updated")


def test_an_import_warns_of_unknown_keys_without_a_value(server):
    def record(key, config=(), **fields):
        return {"config": {**dict(config), key: None, "user.a": ""}, "exact": True, **fields}

    default = get(server, "/2.0/projects/default")
    backup = {"projects": [{**default, "exact": True,
                            "server": {"config": {},
                                       "cluster_groups": [record("a1", name="restored")]}},
                           record("a2", name="restored")],
              "networks": [record("a3", {"ipv4.routes": "10.57.0.0/24"}, name="restored",
                                  type="lan")],
              "load_balancers": {"default/restored": [record("a4", listen_address="10.57.0.1")]},
              "forwards": {"default/restored": [record("a5", listen_address="10.57.0.2")]}}
    output = lbctl(0, server, "import", "-", text=json.dumps(backup))
    has(output, *(f'"a{i}"' for i in range(1, 6)))
    equal(output.count("Warning"), 5)
    equal(get(server, "/2.0/networks/restored/forwards/10.57.0.2")["config"], {})


def test_large_plans_are_split(server):
    options = "--set", "large", "--prune", "--quiet"
    parents = [uplink("up3", "100.80.0.0/16"), ovn_network("big", "up3"), ovn_network("to", "up3")]
    records = parents + many("big", "100.80", 1100)
    with unchanged(server):
        has(apply(server, records + [lb("to", "100.80.0.1")], *options, status=1),
            ":1104: listen_address: ", "1 error was")
    has(apply(server, records, *options), "Note: 1103 changes exceed")

    before = revision(server)
    records[3]["description"] = records[-1]["description"] = "changed"
    equal(apply(server, records, *options), "")
    equal(revision(server), before + 1)

    # The addresses move, the emptied network goes, and a stored network needs a new route.
    records = ([uplink("up3", "100.80.0.0/15"), parents[2]] + many("to", "100.80", 1100) +
               [lb("to", "100.81.0.1")])
    apply(server, records, *options)
    expect(404, server, "GET", "/2.0/networks/big")
    apply(server, records, *options, verb="diff")


def test_dry_runs_repeat_only_what_they_need(server):
    records = [lan(f"n{i}", f"10.{100 + i // 250}.{i % 250}.0/24") for i in range(1100)]
    records += [lb(f"n{i}", f"10.{100 + i // 250}.{i % 250}.1") for i in range(1100)]
    with proxy(server) as (socket, transactions):
        apply(server, records, "--dry-run", "--quiet", socket=socket)
    sizes = [len(transaction["operations"]) for transaction in transactions]
    assert max(sizes) <= 1000 and sum(sizes) <= 3300, sizes
    for omit_after in False, True:
        body = {**transactions[-1], "omit_after": omit_after}
        results = expect(200, server, "POST", "/2.0/transactions", body).body["results"]
        equal({(result["kind"], "after" in result) for result in results},
              {("network", True), ("load-balancer", not omit_after)})


def test_large_records_pass(server):
    # A request can't have the project and the network whole beside the load balancer.
    text = "x" * (2**20 - 250)
    records = [{"kind": "project", "name": "wide", "description": text[:-200],
                "config": {"features.networks": "true"}},
               lan("wide", "10.3.0.0/24", project="wide", description=text),
               lb("wide", "10.3.0.1", project="wide", description=text + "x" * 120)]
    has(converges(server, records, "--set", "s" * 60), "Note: 3 changes exceed")
    with unchanged(server):
        for extra in 200, 100000:
            has(apply(server, [{**records[2], "description": text + "x" * extra}], status=1),
                "standard input:1: ", " bytes")
    # Each deletion is a few bytes, but all together exceed the limit of config keys.
    config = {f"user.{i}": "1" for i in range(4000)}
    apply(server, [{"kind": "project", "name": f"k{i}", "config": config} for i in range(13)],
          "--set", "keys")
    has(apply(server, [{"kind": "project", "name": "k"}], "--set", "keys", "--prune"),
        "Note: 14 changes exceed", "13 deleted")


def peak_kib(member, *words):
    """Returns the peak of lbctl's memory. A child inherits its parent's peak, so a small parent
    starts it."""
    parent = ("import resource, subprocess, sys\n"
              "print(subprocess.call(sys.argv[1:], stdout=subprocess.DEVNULL),"
              " resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
    asan = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
    status, peak = map(int, subprocess.check_output(
        [sys.executable, "-c", parent, LBCTL, "--socket", member.socket, *words],
        cwd=member.state.parent, env={**os.environ, "ASAN_OPTIONS": asan}).split())
    equal(status, DIFFERS if words[0] == "diff" else 0)
    return peak


def test_records_wait_outside_of_memory(server):
    converges(server, [lan("many", "10.4.0.0/16")])
    records = many("many", "10.4", 2000, description="x" * 10240)

    def measure(n):
        write(server, "many.json", records[:n])
        return [peak_kib(server, *words, "many.json")
                for words in (["diff"], ["diff", "--format", "json"], ["apply", "--quiet"])]

    small = measure(600)
    # Without a temporary file the result is the same.
    write(server, "many.json", records[600:1200])
    plan = lbctl(DIFFERS, server, "diff", "many.json")
    equal(plan.count(records[0]["description"]), 600)
    with unittest.mock.patch.dict(os.environ, TMPDIR="/dev/null"):
        equal(lbctl(DIFFERS, server, "diff", "many.json"), plan)
    write(server, "bad.json", json.dumps([{**records[0], "config": {"x": "1"}}, *records[1:600]],
                                         indent=0))
    has(lbctl(1, server, "diff", "bad.json"), "bad.json:8: config.x: ")

    # 1,400 further records have 14,000 KiB of text.
    large = measure(2000)
    assert all(b - a < 9000 for a, b in zip(small, large)), (small, large)
    equal(get(server, "/2.0/networks/many/load-balancers/10.4.7.250")["description"], "x" * 10240)


def test_lists_keep_records_as_text(server):
    """A backend has 90 bytes of text, and 700 as a tree of JSON."""
    backends = [{"name": f"b{i}", "target_address": f"10.5.0.{i + 1}"} for i in range(100)]
    converges(server, [lan("one", "10.7.0.0/16"), lan("long", "10.8.0.0/16")])
    apply(server, many("one", "10.7", 1, backends=backends) +
          many("long", "10.8", 600, backends=backends))
    for form in "csv", "json", "yaml":
        one, long = (peak_kib(server, "lb", "list", network, "--format", form)
                     for network in ("one", "long"))
        assert long - one < 600 * 100 * 500 / 1024, (form, one, long)
    defaults = {"weight": 1, "state": "active", "backup": False}
    equal(json.loads(lbctl(0, server, "lb", "list", "long", "--format", "json")), [
        {**record, "backends": [backend | defaults for backend in record["backends"]]}
        for record in server.call("GET", "/1.0/networks/long/load-balancers?recursion=1")])


def test_concurrent_changes_stay(followers):
    first, second = followers
    converges(first, [lan("lan", "192.0.0.0/16"), lb("lan", "192.0.2.80"), lb("lan", "192.0.2.81")],
              "--set", "s")
    records = [lan("lan", "192.0.0.0/16"), lb("lan", "192.0.2.80", description="mine"),
               lb("lan", "192.0.2.82"), {"kind": "server", "config": {"user.by": "me"}}]
    for name, *request in [
            ("default/lan/192.0.2.80", "PATCH", WEB, {"description": "theirs"}),
            ("default/lan/192.0.2.81", "PATCH", f"{LBS}/192.0.2.81", {"description": "theirs"}),
            ("default/lan/192.0.2.82", "POST", LBS, {"listen_address": "192.0.2.82"}),
            ("default/lan/192.0.2.81", "DELETE", f"{LBS}/192.0.2.81"),
            ("server", "PATCH", "/1.0", {"config": {"user.by": "them"}})]:
        before = revision(first)
        with proxy(first, lambda: send(second, *request)) as (socket, _):
            has(apply(first, records, "--set", "s", "--prune", status=1, socket=socket),
                f"{name} since it was checked. Nothing was changed")
        equal(revision(first), before + 1)
    equal(get(first, WEB)["description"], "theirs")

    before = revision(first)
    with proxy(first, loses=iter([True, False]).__next__) as (socket, _):
        has(apply(first, records, socket=socket), "2 updated")
    equal(revision(first), before + 1)

    records = many("lan", "192.0", 1001, description="all")[::-1]
    with proxy(first, lambda: send(second, "POST", LBS, {"listen_address": "192.0.0.1"})) as (
            socket, _):
        output = apply(first, records, status=1, socket=socket)
    has(output, "Note: 1001 changes", ". 1000 of 1001 changes were made")
    equal(len(re.findall("(?m) (created|updated)$", output)), 1000)
    has(apply(first, records), "1 updated, 0 deleted, 1000 unchanged")

    # The second transaction is already sent when the first fails.
    records = many("lan", "192.0", 1001, description="again")
    with proxy(first, lambda: send(second, "PATCH", f"{LBS}/192.0.0.1", {"description": "x"})) as (
            socket, _):
        has(apply(first, records, status=1, socket=socket), "192.0.4.1 updated", ". 1 of 1001")
    has(apply(first, records), "1000 updated, 0 deleted, 1 unchanged")


def test_a_large_record_passes_the_relay(followers):
    apply(followers[0], [lb("lan", "192.0.2.80", description="x" * (2**20 - 130))])


def test_every_kind_takes_every_path(keep_for_test):
    [server] = keep_for_test(running_cluster(CURRENT)).members
    records = [
        {"kind": "server", "config": {"user.note": "on: \u00e4\n"}},
        {"kind": "cluster-group", "name": "rack", "description": "null"},
        {"kind": "project", "name": "p", "config": {"features.networks": "true"}},
        ovn_network("net", "up", project="p"),
        lb("net", "198.18.0.1", project="p", config={"user.n": "010"},
           backends=[{"name": "a", "target_address": "10.10.10.2", "weight": 2, "state": "off"},
                     {"name": "b", "target_address": "10.10.10.3"}],
           ports=[{"protocol": "udp", "listen_port": "53", "target_backend": ["a"]}]),
        {**lb("net", "198.18.0.2", project="p"), "kind": "forward", "ports": [
            {"protocol": "tcp", "listen_port": "22", "target_address": "10.10.10.4"}]},
        {"kind": "address", "network": "floats", "listen_address": "100.64.0.1",
         "config": {"healthcheck": "true", "healthcheck.port": "443"}}]
    kinds = ["server", "cluster-group"] + [name.replace("_", "-") for name in re.findall(
        r" X\(\w+, (\w+)\)", pathlib.Path("src/entity/kinds.mapper.h").read_text())]
    equal([record["kind"] for record in records], kinds)
    equal(lbctl(0, server, "export", "--format", "yaml"), "")
    converges(server, [uplink("up", "198.18.0.0/15"), lan("floats", "100.64.0.0/24")])
    since = revision(server)
    plan = json.loads(apply(server, records, "-qf", "json", verb="diff", status=DIFFERS))
    equal([change["kind"] for change in plan["changes"]], kinds)
    converges(server, records, "--set", "all")

    with server.send("GET", f"/2.0/watch?since={since}") as response:
        lines = (json.loads(line) for line in response)
        changes = (line["kind"] for line in lines if "kind" in line)
        equal([next(changes) for _ in kinds[2:]], kinds[2:])

    def export(member):
        return lbctl(0, member, "export", "--format", "yaml")

    text = export(server)
    equal(list(dict.fromkeys(re.findall("(?m)^kind: (.*)", text))), kinds)
    for needless in '""', "{}", "[]", "owner", "revision", "active", "weight: 1", "default", "mtu":
        assert needless not in text, text
    equal(lbctl(0, server, "export", "--format", "yaml", "all.yaml"), "")
    equal((server.state.parent / "all.yaml").read_text(), text)
    lbctl(0, server, "diff", "all.yaml")
    part = lbctl(0, server, "export", "--format", "yaml", "--project", "p")
    assert "kind: server" not in part and "kind: forward" in part, part
    lbctl(0, server, "diff", "-", "--project", "p", text=part)

    for verb, source in ("apply", text), ("import", lbctl(0, server, "export")):
        with running_cluster(CURRENT) as empty:
            lbctl(0, empty.members[0], verb, "-", text=source)
            equal(export(empty.members[0]), text)
            apply(empty.members[0], records, verb="diff")
            equal(get(empty.members[0], "/2.0/networks/net?project=p")["config"],
                  get(server, "/2.0/networks/net?project=p")["config"])


def test_lists_read_states_only_if_needed(keep_for_test):
    [server] = keep_for_test(running_cluster(CURRENT)).members

    def listed(*words):
        paths = []
        with proxy(server, on_path=paths.append) as (socket, _):
            output = lbctl(0, server, "lb", "list", *words, socket=socket)
        return output, [path.split("/")[3] for path in paths if path.startswith("/2.0/")]

    backends = [{"name": "b", "target_address": "10.8.9.9"}]
    apply(server, [lan("long", "10.8.0.0/24"), lan("short", "10.8.1.0/24"),
                   lb("long", "10.8.0.1", description="x" * 2**17, backends=backends),
                   lb("short", "10.8.1.1", backends=backends)])
    equal(listed("short", "-c", "lp")[1], [])
    equal(listed("-c", "lb")[1], [])
    lbctl(0, server, "lb", "backend", "disable", "short", "10.8.1.1", "b")
    output, networks = listed("-c", "lb")
    equal((output.count("10.8.9.9 (disabled)"), networks), (1, ["short"]))
    lbctl(0, server, "lb", "backend", "weight", "long", "10.8.0.1", "b", "3")
    has(listed("long", "-c", "b")[0], "10.8.9.9 (weight 3)")
