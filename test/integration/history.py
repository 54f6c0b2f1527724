"""/2.0/history, lbctl history and lbctl revert."""
import csv
import datetime
import getpass
import io
import json
import os
import pty
import re
import subprocess
import time

import pytest

from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, ROUTES, Node
from records import NETWORK, UPLINK, expect
from remote_common import Remote, enable_https, make_certificate, trust

LAN = {"name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES[0], "ipv6.routes": ROUTES[1]}}
BALANCERS = "/2.0/networks/lan/load-balancers"
WEB = "198.18.200.1"
KINDS = {"lan": ["load-balancers", "forwards", "addresses"], "ovn": ["load-balancers", "forwards"]}
HOSTILE = "a\x1b[2J\r\n\u202eb"


def balancer(address, **fields):
    return {"listen_address": address, "description": "web",
            "backends": [{"name": "b1", "target_address": "10.0.0.4", "target_port": "8080"}],
            "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1"]}], **fields}


def write(member, method, target, body=None):
    """Returns the revision."""
    with member.send(method, target, body, {"Lbstate-Timeout-Ms": "120000"}) as response:
        assert response.status < 300, (target, response.read())
        return int(response.getheader("Lbstate-Revision"))


def transact(member, *operations):
    return write(member, "POST", "/2.0/transactions", {"operations": operations})


def lbctl(member, *arguments, code=0, **options):
    result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, "--timeout", "120",
                             *map(str, arguments)], capture_output=True, text=True, **options)
    expect(result.returncode, code, f"{arguments}: {result.stderr}")
    return result


def history(member, *arguments):
    return json.loads(lbctl(member, "history", "--format", "json", *arguments).stdout)


def pages(member, query):
    cursor = ""
    while True:
        page = member.get(f"/2.0/history?{query}&cursor={cursor}")
        yield page["items"]
        if not (cursor := page["next"]):
            return


def records(member):
    """Returns all that is stored, without revisions."""
    stored = member.get("/2.0/projects")["items"]
    for network in member.get("/2.0/networks?all-projects=true")["items"]:
        stored.append(network)
        for kind in KINDS.get(network["type"], []):
            stored += member.get(f"/2.0/networks/{network['name']}/{kind}"
                                 f"?project={network['project']}&limit=10000")["items"]
    return [{**record, "revision": 0} for record in stored]


def check_round_trip(member, change):
    """CHANGE returns its revision. A revert undoes it exactly, and a revert of that repeats it."""
    before = records(member)
    revision = change()
    after = records(member)
    assert before != after
    for expected in before, after:
        lbctl(member, "revert", revision)
        expect(records(member), expected)
        revision = member.get("/2.0/history?by=user&limit=1")["items"][0]["revision"]


def check_refused(member, revision, text):
    before = records(member)
    errors = lbctl(member, "revert", revision, code=1).stderr
    assert text in errors, errors
    expect(records(member), before)


@pytest.fixture(scope="module")
def member(keep):
    return keep(running_cluster(CURRENT)).members[0]


def test_items(member):
    step("who, when and which fields")
    write(member, "POST", "/2.0/networks", LAN)
    created = write(member, "POST", BALANCERS + "?owner=set", balancer(WEB))
    backends = [{"name": "b1", "target_address": "10.0.0.4", "target_port": "8080", "weight": 5}]
    updated = write(member, "PATCH", f"{BALANCERS}/{WEB}",
                    {"description": HOSTILE, "config": {"user.a": "1"}, "backends": backends})
    newest, oldest = history(member, "lan", WEB)
    when = datetime.datetime.fromisoformat(newest.pop("time").replace("Z", "+00:00"))
    assert abs(when.timestamp() - time.time()) < 600, when
    expect(newest, {
        "revision": updated, "by": "user", "location": "none", "type": "update",
        "requestor": {"username": getpass.getuser(), "protocol": "unix", "address": "@"},
        "kind": "load-balancer", "project": "default", "network": "lan", "name": WEB,
        "fields": [{"field": "description", "before": "web", "after": HOSTILE},
                   {"field": "config.user.a", "after": "1"},
                   {"field": "backends[b1].weight", "before": 1, "after": 5}]})
    expect((oldest["revision"], oldest["type"]), (created, "create"))
    [item] = member.get(f"/2.0/history?revision={updated}&records=true")["items"]
    expect(item["after"], member.get(f"{BALANCERS}/{WEB}"))
    expect(item["before"],
           member.get(f"/2.0/history?revision={created}&records=true")["items"][0]["after"])

    step("text and tables")
    expect(lbctl(member, "history", "-n", 1).stdout.splitlines(), [
        f"Revision {updated}, {when:%Y-%m-%d %H:%M:%S} UTC, {getpass.getuser()}",
        f"~ load-balancer default/lan/{WEB}",
        r'    ~ description: "web" -> "a\u001B[2J\r\n\u202eb"',
        '    + config.user.a: "1"',
        "    ~ backends[b1].weight: 1 -> 5"])
    rows = list(csv.reader(io.StringIO(lbctl(member, "history", "-n", 1, "--format=csv").stdout)))
    expect(rows[-1][4:],
           ["update", "load-balancer", f"default/lan/{WEB}", "backends[b1].weight", "1", "5"])

    step("settings and SQL")
    write(member, "PATCH", "/1.0", {"config": {"user.x": "1"}})
    lbctl(member, "sql", "UPDATE projects SET description = 'sql'")
    sql, setting = history(member, "-n", 2)
    expect((sql["action"], sql["requestor"]["username"]), ("sql-executed", getpass.getuser()))
    expect((setting["action"], setting["fields"]),
           ("config-updated", [{"field": "config.user.x", "after": "1"}]))
    check_refused(member, sql["revision"], "sql-executed")

    step("filters and their refusals")
    write(member, "POST", BALANCERS, {"listen_address": "2001:db8::1"})
    for words in ["lan", "2001:DB8:0::1"], ["2001:DB8:0::1"]:
        expect([item["name"] for item in history(member, *words)], ["2001:db8::1"])
    expect([item["name"] for item in history(member, "--kind", "network")], ["lan"])
    expect(history(member, "--project", "other"), [])
    for query in ("by=x", "records=1", "revision=0", "revision=x", "limit=0", "limit=10001",
                  "cursor=1", "cursor=1.x", "cursor=2.0&revision=1", "kind=x", "name=" + "x" * 256):
        status, problem = member.request("GET", "/2.0/history?" + query)
        expect((status, problem["field"]), (400, query.partition("=")[0]), query)
    for arguments in ["history", "--by", "x"], ["history", "--kind", "x"], ["revert", "1x"]:
        lbctl(member, *arguments, code=2)
    assert "the newest is" in lbctl(member, "revert", 9999, code=1).stderr


def on_terminal(member, *arguments):
    ours, theirs = pty.openpty()
    output = b""
    with subprocess.Popen([CURRENT.lbctl, "--socket", member.socket, *map(str, arguments)],
                          stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        try:
            while part := os.read(ours, 65536):
                output += part
        except OSError:  # The program has closed the terminal.
            pass
    os.close(ours)
    expect(process.returncode, 0, output)
    return output.decode().replace("\r\n", "\n")


def test_terminal(member):
    step("users' text doesn't act on a terminal")
    revision = write(member, "PATCH", f"{BALANCERS}/{WEB}", {"config": {"user.\u202e": HOSTILE}})
    commands = [["history", "-n", 1, "--format", name]
                for name in ("json", "yaml", "csv", "table", "compact")]
    for command in [*commands, ["history", "-n", 1], ["revert", "--dry-run", revision]]:
        output = on_terminal(member, *command)
        assert "[2J" in output and not set(output) & set("\x1b\r\u202e"), (command, output)


def test_reverts(member):
    step("each kind of change is taken back exactly")
    where = {"kind": "load-balancer", "network": "lan"}
    patch = {"op": "patch", **where, "name": WEB}
    floating = "/2.0/networks/lan/addresses"
    in_p1 = {"project": "p1", "network": "ovn0"}
    write(member, "POST", "/2.0/networks", {**UPLINK, "config": {
        **UPLINK["config"], "ipv4.routes": "198.19.0.0/16"}})
    for change in [
            lambda: write(member, "PATCH", f"{BALANCERS}/{WEB}", {"backends": [
                {"name": "b1", "target_address": "10.0.0.4", "state": "drain"}]}),
            lambda: transact(member, {**patch, "record": {"description": "1"}},
                             {"op": "create", **where, "record": balancer("198.18.200.2")},
                             {**patch, "record": {"description": "2"}},
                             {"op": "delete", **where, "name": "198.18.200.2"}),
            lambda: transact(member, {**patch, "record": {"description": "3"}},
                             {"op": "delete", **where, "name": WEB},
                             {"op": "create", **where, "record": balancer(WEB)}),
            lambda: transact(member, {"op": "apply", **where, "owner": "new", "adopt": True,
                                      "record": balancer(WEB)}),
            lambda: write(member, "DELETE", f"{BALANCERS}/{WEB}"),
            lambda: write(member, "POST", floating, {"listen_address": "198.18.200.9"}),
            lambda: write(member, "PATCH", f"{floating}/198.18.200.9",
                          {"config": {"healthcheck": "true", "healthcheck.port": "80"}}),
            lambda: write(member, "DELETE", f"{floating}/198.18.200.9"),
            lambda: transact(
                member,
                {"op": "create", "kind": "project", "owner": "team",
                 "record": {"name": "p1", "config": {"features.networks": "true"}}},
                {"op": "create", "kind": "network", "project": "p1", "record": NETWORK},
                {"op": "create", "kind": "forward", **in_p1, "owner": "team",
                 "record": {"listen_address": "0.0.0.0"}}),
            lambda: write(member, "POST", "/2.0/projects", {"name": "p2"}),
            lambda: write(member, "PATCH", "/2.0/projects/p2", {"config": {"features.images": ""}}),
            lambda: write(member, "POST", "/1.0/projects/p2", {"name": "p3"}),
            lambda: write(member, "DELETE", "/1.0/projects/p1?force=1"),
            lambda: write(member, "POST", "/2.0/networks", NETWORK),
            lambda: write(member, "PATCH", "/2.0/networks/ovn0", {"config": {"user.a": "1"}}),
            lambda: write(member, "POST", "/1.0/networks/ovn0", {"name": "ovn1"})]:
        check_round_trip(member, change)

    step("the plan comes first, and a dry run changes nothing")
    write(member, "POST", BALANCERS, balancer(WEB))
    revision = write(member, "PATCH", f"{BALANCERS}/{WEB}", {"description": "x"})
    plan = (f'~ load-balancer default/lan/{WEB}\n    ~ description: "x" -> "web"\n'
            "0 to create, 1 to update, 0 to delete, 0 unchanged\n")
    expect(lbctl(member, "revert", "--dry-run", revision).stdout, plan)
    expect(lbctl(member, "revert", revision).stdout, f"{plan}Revision {revision} reverted\n")
    check_refused(member, revision, f"was changed since, in revision {revision + 1}")


def test_later_changes(member):
    step("edits are taken back one by one")
    address = "198.18.200.4"
    target = f"{BALANCERS}/{address}"
    before = records(member)
    revisions = [
        write(member, "POST", BALANCERS, balancer(address)),
        transact(member, {"op": "apply", "kind": "load-balancer", "network": "lan", "owner": "set",
                          "adopt": True, "record": balancer(address)}),
        *(write(member, "PATCH", path, {"config": {key: "1"}})
          for path in (target, "/2.0/networks/lan", "/2.0/projects/default")
          for key in ("user.one", "user.two"))]
    check_refused(member, revisions[2], f"was changed since, in revision {revisions[3]}")
    for revision in reversed(revisions):
        lbctl(member, "revert", revision)
    expect(records(member), before)

    def set_state(verb):
        lbctl(member, "lb", "backend", verb, "lan", address, "b1")
        return history(member, "-n", 1)[0]["revision"]

    def check_revert(*arguments, state):
        lbctl(member, "revert", *arguments)
        record = member.get(target)
        expect((record["description"], record["backends"][0]["state"]), ("web", state))

    step("a revert neither ends a later drain, nor begins an earlier one again")
    created = write(member, "POST", BALANCERS, balancer(address))
    for options, verb, state in (((), "drain", "drain"), ((), "enable", "active"),
                                 (("--force",), "drain", "drain")):
        edit = write(member, "PATCH", target, {"description": "x"})
        set_state(verb)
        check_revert(*options, edit, state=state)

    step("a revision's own change of a state is compared like any other")
    _, drain, disable = map(set_state, ("enable", "drain", "disable"))
    check_refused(member, drain, f"was changed since, in revision {disable}")
    check_revert(disable, state="drain")
    check_revert(drain, state="active")
    set_state("drain")
    lbctl(member, "revert", created)
    expect(records(member), before)


def test_conflicts(member):
    step("one changed record stops the whole revert")
    where = {"kind": "load-balancer", "network": "lan"}
    other = "198.18.200.3"
    both = transact(member, {"op": "create", **where, "record": balancer(other)},
                    {"op": "patch", **where, "name": WEB, "record": {"description": "y"}})
    lbctl(member, "sql", "UPDATE networks_load_balancers SET description = 'sql'"
          f" WHERE listen_address = '{other}'")
    check_refused(member, both, f"{other} was changed since, by SQL")
    deleted = write(member, "DELETE", f"{BALANCERS}/{other}")
    check_refused(member, both, f"{other} was deleted since")
    forward = write(member, "POST", "/2.0/networks/lan/forwards", {"listen_address": other})
    check_refused(member, deleted, other)
    lbctl(member, "revert", forward)
    write(member, "POST", BALANCERS, balancer(other))
    check_refused(member, deleted, f"{other} was created again since")
    report = json.loads(lbctl(member, "revert", "--force", "--format", "json", both).stdout)
    expect((report["dry_run"], report["updated"], report["deleted"]), (False, 1, 1))
    expect(member.get(f"{BALANCERS}/{WEB}")["description"], "web")

    step("a setting in the revision stays")
    settings = {"config": {"user.x": "2"}}
    both = transact(member, {"op": "apply", "kind": "server", "record": settings},
                    {"op": "patch", **where, "name": WEB, "record": {"description": "z"}})
    expect([item["type"] for item in history(member, "--revision", both)], ["other", "update"])
    check_refused(member, both, "For only those, add --force")
    assert "config-updated stays" in lbctl(member, "revert", "--force", both).stderr
    expect(member.get(f"{BALANCERS}/{WEB}")["description"], "web")

    step("the rules hold")
    check_refused(member, history(member, "lan", "--kind", "network")[-1]["revision"], "in use")
    deleted = write(member, "DELETE", f"{BALANCERS}/2001:db8::1")
    write(member, "PATCH", "/2.0/networks/lan", {"config": {"ipv6.routes": "2001:db8:1::/64"}})
    check_refused(member, deleted, "2001:db8::1")
    assert "Warning" in lbctl(member, "revert", "--force", deleted).stderr
    write(member, "DELETE", f"{BALANCERS}/2001:db8::1")
    deleted = write(member, "DELETE", f"{BALANCERS}/{WEB}")
    write(member, "PATCH", "/2.0/networks/lan", {"config": {"traffic.targets": "10.1.0.0/16"}})
    errors = lbctl(member, "revert", "--force", deleted).stderr
    assert re.search("Warning.*traffic.targets", errors), errors
    write(member, "PATCH", "/2.0/networks/lan", {"config": {"traffic.targets": ""}})


def test_tenant(member):
    folder = member.state.parent
    step("a tenant sees its project, and not an earlier one of that name")
    project = {"name": "team", "config": {"features.networks": "true"}}
    lan = {"name": "lan", "type": "lan", "config": {"ipv4.routes": "203.0.113.0/24"}}
    forwards = "/2.0/networks/lan/forwards?project=team"
    for _ in "earlier", "now":
        member.request("DELETE", "/1.0/projects/team?force=1")
        write(member, "POST", "/2.0/projects", project)
        network = write(member, "POST", "/2.0/networks?project=team", lan)
    enable_https(member)
    token = lbctl(member, "trust", "add", "ci", "--restricted", "--projects", "team", "-q").stdout
    environment = {**os.environ, "LBSTATE_CONF": str(folder / "conf")}

    def as_tenant(*arguments, code=0):
        result = subprocess.run([CURRENT.lbctl, *map(str, arguments)], capture_output=True,
                                text=True, env=environment)
        expect(result.returncode, code, f"{arguments}: {result.stderr}")
        return result.stdout + result.stderr

    as_tenant("remote", "add", "r", token.split()[-1])
    environment["LBSTATE_REMOTE"] = "r"
    revision = write(member, "POST", forwards, {"listen_address": "203.0.113.1"})
    foreign = write(member, "PATCH", f"{BALANCERS}/{WEB}", {"description": "foreign"})
    items = json.loads(as_tenant("history", "--format", "json"))
    expect([(item["type"], item["kind"]) for item in items],
           [("create", "forward"), ("create", "network"), ("create", "project")])
    assert "permission" in as_tenant("history", "--project", "default", code=1)
    for hidden in foreign, network - 2, network - 3:
        assert "shows no change" in as_tenant("revert", hidden, code=1)
    refusal = as_tenant("revert", "--force", network, code=1)
    assert "Only an administrator" in refusal, refusal
    updated = write(member, "PATCH", forwards.replace("?", "/203.0.113.1?"), {"description": "x"})
    as_tenant("revert", updated)
    assert "changed since" in as_tenant("revert", updated, code=1)
    as_tenant("revert", "--force", revision)
    expect(member.get(forwards)["items"], [])
    heading = lbctl(member, "history", "-n", 1).stdout.splitlines()[0]
    assert re.search(r" UTC, ci \([0-9a-f]{12}\) from 127\.", heading), heading

    step("a read-only client sees all records, and nothing else")
    reader = make_certificate(folder, "reader")
    trust(member, reader, type="read-only")
    items = history(member, "-n", 10)
    expect(items[0]["action"], "certificate-created")
    expect(Remote(member, reader).get("/2.0/history?limit=3")["items"],
           [item for item in items if item["type"] != "other"][:3])


def test_many_changes(member):
    step("pages within a large transaction, and its revert in several")
    project = {"name": "big", "config": {"features.networks": "true"}}
    write(member, "POST", "/2.0/projects", project)
    write(member, "POST", "/2.0/networks?project=big", NETWORK)
    for _ in range(2):
        revision = transact(member, *[
            {"op": "create", "kind": "forward", "project": "big", "network": "ovn0",
             "record": {"listen_address": "0.0.0.0"}}] * 550)
    found = list(pages(member, f"revision={revision}&limit=200"))
    expect([len(page) for page in found], [200, 200, 150])
    expect(len({item["name"] for page in found for item in page}), 550)
    assert "the newest 50 changes" in on_terminal(member, "history")
    before = records(member)
    deleted = write(member, "DELETE", "/1.0/projects/big?force=1")
    errors = lbctl(member, "revert", deleted).stderr
    assert "1102 changes exceed the limits of one transaction" in errors, errors
    assert "Restricted clients don't get a project back" in errors, errors
    expect(records(member), before)
    check_refused(member, deleted, "was reverted already")

    step("a revert in several transactions goes on without overwriting others' changes")
    lbctl(member, "revert", history(member, "-n", 1)[0]["revision"])  # As if that one had failed.
    first = member.get("/2.0/networks/ovn0/forwards?project=big&limit=1")["items"][0]
    target = f"/2.0/networks/ovn0/forwards/{first['listen_address']}?project=big"
    write(member, "PATCH", target, {"description": "theirs"})
    check_refused(member, deleted, "1 error was found")
    write(member, "PATCH", target, {"description": ""})
    lbctl(member, "revert", deleted)
    expect(records(member), before)
    write(member, "DELETE", "/1.0/projects/big?force=1")


def test_large_changes(member):
    step("former values don't make a write too large, and a search is limited")
    where = {"kind": "forward", "network": "lan"}
    names = [f"198.18.201.{i}" for i in range(18)]
    for name in names:
        write(member, "POST", "/2.0/networks/lan/forwards",
              {"listen_address": name, "config": {"user.a": "x" * 1000000}})
    revision = transact(member, *[{"op": "delete", **where, "name": name} for name in names])
    expect([(item["name"], "fields" in item) for item in history(member, "--revision", revision)],
           [(name, False) for name in names])
    check_refused(member, revision, "weren't kept")
    first, second = pages(member, "kind=project&name=p1")
    expect((first, second[-1]["type"]), ([], "create"))


def report(member, status, n_targets=1):
    targets = [{"address": "10.0.0.4", "protocol": "tcp", "port": 8080 + i, "last_port": 8080 + i,
                "status": status, "reason": "r" * 200 * (n_targets > 1), "since": 1}
               for i in range(n_targets)]
    member.call("POST", HEALTH, {"reports": [{
        "project": "default", "network": "lan", "name": WEB,
        "record": {"targets": targets, "drained": [], "record_revision": 1}}]})


def test_changes_by_the_daemon(member):
    member.stop()
    member.start(CURRENT, "--change-log-size", "1")

    step("moves and health")
    node = Node(member)
    [held] = wait_for("a holder", lambda: history(member, "lan", WEB, "--kind", "holder"))
    expect((held["by"], held["fields"]), ("daemon", [{"field": "member", "after": "none"}]))
    assert "time" in held and "requestor" not in held, held
    revision = write(member, "PATCH", f"{BALANCERS}/{WEB}", {"config": {"healthcheck": "true"}})
    report(member, "online")
    report(member, "offline")
    [health] = history(member, "--by", "daemon", "--kind", "health", "-n", 1)
    expect(health["fields"], [{"field": "targets[tcp:10.0.0.4:8080].status", "before": "online",
                               "after": "offline"}])
    check_refused(member, health["revision"], "only holders or health")

    step("health doesn't displace a user's change")
    for i in range(40):
        report(member, ("online", "offline")[i % 2], 200)
    wait_for("pruning", lambda: member.count(
        f"SELECT count(*) FROM store_changes WHERE revision = {health['revision']}") == 0)
    expect(history(member, "--by", "user", "-n", 1)[0]["revision"], revision)
    expect(member.request("GET", f"/2.0/watch?since={health['revision'] - 1}")[0], 410)
    with member.send("GET", f"/2.0/watch?since={revision - 1}") as stream:
        lines = (line for line in map(json.loads, stream) if line["type"] != "progress")
        expect([next(lines)["type"], next(lines)["type"]], ["update", "reset"], "at the gap")
    lbctl(member, "revert", revision)
    node.stop()

    step("nor does a tenant displace that of an administrator or of another tenant")
    enable_https(member)
    tenants, made = {}, [write(member, "PATCH", f"{BALANCERS}/{WEB}", {"description": "kept"})]
    for n, name in enumerate(("quiet", "loud")):
        write(member, "POST", "/2.0/projects",
              {"name": name, "config": {"features.networks": "true"}})
        write(member, "POST", f"/2.0/networks?project={name}",
              {"name": "lan", "type": "lan", "config": {"ipv4.routes": f"203.0.{n}.0/24"}})
        certificate = make_certificate(member.state.parent, name)
        trust(member, certificate, restricted=True, projects=[name])
        tenants[name] = Remote(member, certificate)
        made.append(write(tenants[name], "POST", f"{BALANCERS}?project={name}",
                          {"listen_address": f"203.0.{n}.1"}))
    flood = [write(tenants["loud"], "PATCH", f"{BALANCERS}/203.0.1.1?project=loud",
                   {"config": {"user.a": str(i % 10) * 20000}}) for i in range(60)]
    made.append(write(tenants["quiet"], "DELETE", f"{BALANCERS}/203.0.0.1?project=quiet"))
    flood += [write(tenants["loud"], "PATCH", f"{BALANCERS}/203.0.1.1?project=loud",
                    {"config": {"user.a": str(i) * 300000}}) for i in range(4)]
    wait_for("pruning", lambda: not member.get(f"/2.0/history?revision={flood[59]}")["items"])
    expect([len(member.get(f"/2.0/history?revision={each}")["items"])
            for each in made + flood[-1:]], [1, 1, 0, 1, 1], "the third is the loud tenant's own")
    lbctl(member, "revert", made[-1])
    check_refused(member, flood[0], f"Revision {flood[0]} is no longer kept")

    step("administrators' changes do")
    for i in range(3):
        write(member, "PATCH", f"{BALANCERS}/{WEB}", {"config": {"user.a": str(i) * 500000}})
    wait_for("pruning", lambda: member.get("/2.0/history?limit=1")["oldest_revision"] > revision)
    check_refused(member, revision, f"no longer has revision {revision}")
