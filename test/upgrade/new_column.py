"""Adds columns to a copy of this tree as doc/development/add-a-field.md says, builds it, and
upgrades a cluster of the previous release to it: under writes, with the way back."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

from checks import SCHEMA, WEIGHTED, Workload, apply_weighted, await_day, await_refusal
from cluster import Release, running_cluster, step, wait_for
from other_programs import PREVIOUS_SCHEMA, build_release

TOP = pathlib.Path(__file__).resolve().parents[2]
PAGE = (TOP / "doc/development/add-a-field.md").read_text()
VERSION = PREVIOUS_SCHEMA + 1
LINE = re.search(r"int64_t priority; //db: .*", PAGE)[0]
LINES = {
    ("network_frontend.h", "network_load_balancer"):
        re.sub(r"schema=\d+", f"schema={VERSION}", LINE),
    ("network_frontend.h", "network_load_balancer_backend"): f"bool spare; //db: schema={VERSION}",
    ("network_frontend.h", "network_load_balancer_port"): f"int64_t mark; //db: schema={VERSION}",
    ("network_frontend.h", "network_forward"):
        f"enum backend_state mode; //db: schema={VERSION} values=a,b,c default=b\n"
        f"bool is_open; //db: schema={VERSION}\n"
        f"const char **tags; //db: schema={VERSION} marshal=json\nsize_t n_tags;",
    ("network.h", "network"): f"const char *site; //db: schema={VERSION} max=8",
    ("project.h", "project"): f"int64_t rank; //db: schema={VERSION} range=1..9 default=5"}
NETWORK = "/2.0/networks/lan"
PROJECT = "/2.0/projects/default"
BACKEND = {"name": "b", "target_address": "10.9.0.2", "spare": True}
FORWARD = {"listen_address": "10.9.0.131", "mode": "a", "is_open": True, "tags": ["x", "y"]}
PORTS = [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b"], "mark": 5},
         {"protocol": "tcp", "listen_port": "443", "target_backend": ["b"]}]
WITH_NEW_FIELDS = [(WEIGHTED, {"priority": 7}), (WEIGHTED, {"backends": [BACKEND]}),
                   (NETWORK, {"site": "north"}), (PROJECT, {"rank": 2})]


def run(folder, *command):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("M")}
    result = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    return result.returncode, result.stdout[-2000:] + result.stderr[-4000:]


def succeed(folder, *command):
    status, output = run(folder, *command)
    assert status == 0, output


def copy_tree(tree):
    """The tree may be a build folder, too."""
    built = shutil.ignore_patterns("*.o", "*.lo", "*.stamp", ".deps", ".libs", ".dirstamp")
    tree.mkdir()
    for name in ("autogen.sh", "configure.ac", "Makefile.am", "README.md", "LICENSE"):
        shutil.copy(TOP / name, tree)
    for name in ("bench", "contrib", "doc", "include", "m4", "src", "test"):
        shutil.copytree(TOP / name, tree / name, ignore=built, symlinks=True)
    succeed(tree, "chmod", "-R", "u+w", ".")


def unfreeze(folder):
    """A release has frozen its own schema, and the next one hasn't begun."""
    (folder / f"released/schema-{VERSION}.sql").unlink(missing_ok=True)
    lines = (folder / "checksums").read_text().splitlines(keepends=True)
    (folder / "checksums").write_text(
        "".join(line for line in lines if not line.endswith(f"-{VERSION}.sql\n")))


@pytest.fixture(scope="module")
def new(tmp_path_factory):
    """The programs with the new columns."""
    tree = tmp_path_factory.mktemp("new_column") / "tree"
    copy_tree(tree)
    unfreeze(tree / "src/schema")
    for (name, struct), line in LINES.items():
        header = tree / "src/entity" / name
        text, n = re.subn(rf"(?s)(\nstruct {struct} {{.*?)\n}};", rf"\1\n    {line}\n}};",
                          header.read_text())
        assert n == 1, struct
        header.write_text(text)
    engine = re.search(r"^ENGINE_PREFIX = (.*)", pathlib.Path("Makefile").read_text(), re.M)[1]
    succeed(tree, "./autogen.sh")
    succeed(tree, "./configure", "--disable-dependency-tracking", f"--with-engine={engine}",
            "CFLAGS=-O0")
    jobs = f"-j{os.cpu_count()}"

    status, output = run(tree, "make", jobs, "src/entity/mappers.stamp")
    assert status != 0 and "run `make update-schema`" in output, output
    succeed(tree, "make", "update-schema")
    assert (tree / f"src/schema/update-{VERSION}.sql").read_text().count("ADD COLUMN") >= 3
    succeed(tree, "make", "src/entity/mappers.stamp")
    succeed(tree, "make", jobs, "lbstated", "lbctl")
    return Release.in_folder(tree)


def patch(member, target, record):
    return wait_for(f"a write to {target}", lambda: [member.call("PATCH", target, record)])[0]


def new_values(member):
    record = member.get(WEIGHTED)
    return (record.get("priority"), record["backends"][0].get("spare"),
            member.get(NETWORK).get("site"), member.get(PROJECT).get("rank"))


def test_a_rolling_upgrade_and_the_way_back(new, keep_for_test):
    old = build_release()
    cluster = keep_for_test(running_cluster(old, old, old))
    workload = keep_for_test(Workload(cluster))
    n1, n2, n3 = cluster.members
    apply_weighted(n1, 1)

    step("Each program leads a mixed cluster, which refuses the new fields")
    n1.restart(new)
    n2.restart(new, signal.SIGKILL)
    for leader in n1, n3:
        leader.take_lead()
        workload.check()
        for target, record in WITH_NEW_FIELDS:
            await_refusal(n2, "n3 (older version)", "PATCH", target, record)

    step("All are new. Writes without the fields, and dry runs, keep the way back")
    n3.restart(new)
    await_day(n3)
    n1.take_lead()
    patch(n2, WEIGHTED, {"description": "new", "priority": 1})
    n2.lbctl("project", "create", "web")
    dry_run = {"dry_run": True, "operations": [{
        "op": "patch", "kind": "load-balancer", "network": "lan", "name": "10.9.0.129",
        "record": {"priority": 7}}]}
    answer = wait_for("a dry run", lambda: n2.call("POST", "/2.0/transactions", dry_run))
    assert answer["results"][0]["changed"]
    workload.check()
    assert n1.schema() == PREVIOUS_SCHEMA
    assert new_values(n3) == (None, None, None, None)

    step("All return")
    for member in cluster.members:
        member.restart(old)
        workload.check()
    assert n1.get(WEIGHTED)["description"] == "new"

    step("After a second upgrade, a write with a new field updates the schema")
    for member in cluster.members:
        member.restart(new)
    await_day(n3)
    n1.take_lead()
    for target, record in WITH_NEW_FIELDS:
        patch(n2, target, record)
    assert n1.get(SCHEMA)["version"] == VERSION
    workload.check_with_each_leader()
    assert [new_values(member) for member in cluster.members] == [(7, True, "north", 2)] * 3
    assert "rank" not in n1.get("/2.0/projects/web")


@pytest.fixture
def server(new, keep_for_test):
    """A follower, which passes writes on. The records have the new fields."""
    leader, member, _ = keep_for_test(running_cluster(new, new, new)).members
    leader.take_lead()
    apply_weighted(member, 1)
    for target, record in [*WITH_NEW_FIELDS, (WEIGHTED, {"ports": PORTS})]:
        patch(member, target, record)
    member.call("POST", f"{NETWORK}/forwards", FORWARD)
    return member


def marks(member):
    return [port.get("mark") for port in member.get(WEIGHTED)["ports"]]


def test_the_api_follows(server):
    assert server.request("PATCH", WEIGHTED, {"priority": 101})[0] == 400
    assert server.request("PATCH", NETWORK, {"site": "far in the north"})[0] == 400
    assert server.count("SELECT priority FROM networks_load_balancers") == 7
    assert "priority" in json.dumps(server.get("/2.0/history?kind=load-balancer"))

    step("/1.0 neither shows nor changes the fields, and gives a new record their defaults")
    for target in WEIGHTED, NETWORK, PROJECT:
        record = server.get(target.replace("/2.0", "/1.0"))
        assert not re.search('"(priority|spare|site|rank)"', json.dumps(record))
        server.call("PUT", target.replace("/2.0", "/1.0"), record | {"description": "by /1.0"})
    assert new_values(server) == (7, True, "north", 2)
    assert marks(server) == [5, None]
    server.call("POST", "/1.0/projects", {"name": "web"})
    server.call("POST", "/1.0/networks/lan/load-balancers", {"listen_address": "10.9.0.130"})
    assert server.count("SELECT rank FROM projects WHERE name = 'web'") == 5
    assert server.count("SELECT min(priority) FROM networks_load_balancers") == 1


def send_text(member, text, *words, lbctl=None):
    subprocess.run([lbctl or member.release.lbctl, "--socket", member.socket, *words], input=text,
                   text=True, check=True)


def test_the_previous_lbctl_keeps_the_fields(server, tmp_path):
    lbctl = build_release().lbctl
    send_text(server, "", "lb", "backend", "drain", "lan", "10.9.0.129", "b", lbctl=lbctl)
    send_text(server, json.dumps({"kind": "network", "name": "lan", "type": "lan", "config": {
        "ipv4.routes": "10.9.0.128/27"}}), "apply", "--set", "web", "-", lbctl=lbctl)
    send_text(server, json.dumps({
        "kind": "load-balancer", "network": "lan", "listen_address": "10.9.0.129",
        "backends": [{"name": "b", "target_address": "10.9.0.3"}]}), "apply", "--set", "web", "-",
        lbctl=lbctl)
    assert server.get(WEIGHTED)["backends"][0]["target_address"] == "10.9.0.3"
    assert new_values(server) == (7, True, "north", 2)

    step("Its import of a backup without the fields")
    backup = json.loads(server.lbctl("export"))
    del backup["projects"][0]["rank"], backup["networks"][0]["site"]
    backup["load_balancers"]["default/lan"] = [{"listen_address": "10.9.0.130"}]
    backup["forwards"] = {}
    (tmp_path / "backup.json").write_text(json.dumps(backup))
    send_text(server, "", "import", "--update", tmp_path / "backup.json", lbctl=lbctl)
    assert new_values(server) == (7, True, "north", 2)
    assert server.count("SELECT min(priority) FROM networks_load_balancers") == 1

    step("A client that knows them resets what a PUT lacks")
    server.call("PUT", WEIGHTED, {"backends": [{"name": "b", "target_address": "10.9.0.3"}]})
    assert new_values(server)[:2] == (None, None)


def test_lbctl_and_exports_follow(server, new, keep_for_test, tmp_path):
    shown = server.lbctl("lb", "show", "lan", "10.9.0.129")
    assert "priority: 7" in shown and "spare: true" in shown
    assert "site: north" in server.lbctl("network", "show", "lan")
    assert "rank: 2" in server.lbctl("project", "show", "default")
    server.lbctl("lb", "set", "lan", "10.9.0.129", "user.a=b")
    server.lbctl("network", "set", "lan", "user.a=b")
    server.lbctl("project", "set", "default", "user.a=b")
    server.lbctl("lb", "backend", "drain", "lan", "10.9.0.129", "b")
    send_text(server, "priority: 9", "lb", "create", "lan", "10.9.0.130")
    assert server.get("/2.0/networks/lan/load-balancers/10.9.0.130")["priority"] == 9
    send_text(server, server.lbctl("network", "show", "lan").replace("north", "south"),
              "network", "edit", "lan")
    assert new_values(server) == (7, True, "south", 2)
    patch(server, NETWORK, {"site": "north"})

    text = server.lbctl("export", "--format", "yaml")
    assert "rank: 2" in text

    dump, backup = tmp_path / "dump.sql", tmp_path / "backup.json"
    dump.write_text(server.lbctl("sql", ".dump"))
    backup.write_text(server.lbctl("export"))
    for source in ("--incus-dump", dump), (backup,):
        other = keep_for_test(running_cluster(new)).members[0]
        other.lbctl("import", *source)
        assert (new_values(other), marks(other)) == ((7, True, "north", 2), [5, None])
        assert FORWARD.items() <= other.get(f"{NETWORK}/forwards/10.9.0.131").items()

    step("A port's value stays with that port")
    record = json.loads(server.lbctl("lb", "show", "lan", "10.9.0.129", "--format", "json"))
    del record["ports"][0]["mark"]
    record["ports"].reverse()
    send_text(server, json.dumps(record), "lb", "edit", "lan", "10.9.0.129")
    assert marks(server) == [None, 5]

    changed = tmp_path / "changed.yaml"
    changed.write_text(text.replace("priority: 7", "priority: 8"))
    other.lbctl("apply", "--set", "web", changed)
    assert new_values(other) == (8, True, "north", 2)
