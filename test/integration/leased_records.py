"""lbctl's verbs and files beside backends with a lease. test/traffic/register.py has their life."""
import concurrent.futures
import contextlib
import http.server
import itertools
import json
import socketserver
import subprocess
import tempfile
import threading

import pytest
import yaml

from cluster import CURRENT, running_cluster, wait_for
from first_mistakes import balancer, check

VIP = "192.0.2.80"
LB = f"lan {VIP}"
PATH = f"/2.0/networks/lan/load-balancers/{VIP}"
STATIC = {"name": "static", "target_address": "192.0.2.4", "target_port": "8080"}
UNDONE = "has a lease, so its next renewal undoes this"


def tcp(listen_port, *names):
    return {"protocol": "tcp", "listen_port": listen_port, "target_backend": list(names)}


FILE = balancer(VIP, backends=[STATIC], ports=[tcp("80", "static"), tcp("8080", "static")])


@pytest.fixture(scope="module")
def member(keep):
    member = keep(running_cluster(CURRENT)).members[0]
    check(member, "network create lan --type lan ipv4.routes=192.0.2.80/28", 0)
    return member


@pytest.fixture
def lb(member):
    """Runs a verb on a load balancer with the backends static, and web, which has a lease."""
    def run(verb, words="", *messages, code=0, records=None):
        return check(member, f"lb {verb} {LB} {words}", code, *messages, records=records)

    check(member, "apply --set s -", 0, records=FILE)
    run("backend register", "web 192.0.2.5:8080 --once --ttl 600 --port tcp:80 --weight 3")
    yield run
    with member.send("DELETE", PATH):
        pass


def layout(member):
    return {port["listen_port"]: sorted(port["target_backend"])
            for port in member.get(PATH)["ports"]}


def web(member):
    backend = member.get(f"{PATH}/backends/web")
    return backend.get("ttl"), backend["weight"], backend["state"]


def last_revision(member):
    return member.get(PATH)["revision"]


@contextlib.contextmanager
def registrations(member):
    """Backends come and go all the time."""
    is_done = threading.Event()

    def churn():
        for i in itertools.count():
            member.request("PUT", f"{PATH}/backends/job-{i}", {
                "target_address": "192.0.2.9", "target_port": "8080", "ttl": 600})
            is_done.wait(0.01)
            with member.send("DELETE", f"{PATH}/backends/job-{i}"):
                if is_done.wait(0.01):
                    return

    with concurrent.futures.ThreadPoolExecutor() as pool:
        future = pool.submit(churn)
        try:
            yield
        finally:
            is_done.set()
        future.result()


@pytest.mark.parametrize("words, code, message", [
    ("192.0.2.6 --ttl 0", 2, "--ttl must be a whole number from 1 to 86400"),
    ("192.0.2.6 --ttl 86401", 2, "--ttl must be"),
    ("192.0.2.6 --drain-timeout 3601", 2, "--drain-timeout must be a whole number from 1 to 3600"),
    ("192.0.2.6 --weight 1001", 2, "--weight must be"),
    ("192.0.2.6 --port 80", 2, "80"),
    ("192.0.2.6 --", 2, "A command is missing after --"),
    ("-- 192.0.2.6", 2, "Arguments are missing"),
    ("192.0.2.6 --once -- true", 2, "--once takes no command"),
    ("example.org:80 --once", 2, "example.org"),
    ("192.0.2.6 --port tcp:81 --no-probe -- true", 1, "81"),
    ("2001:db8::6 --no-probe", 1, ""),
])
def test_bad_input_changes_nothing(member, lb, words, code, message):
    before = last_revision(member)
    lb("backend register", words, message, code=code)
    assert last_revision(member) == before


@pytest.mark.parametrize("words", [
    f"{VIP} 192.0.2.6:8080 server", f"{VIP} 192.0.2.6:8080 python3 app.py",
    f"{VIP} 192.0.2.6:8080 server 0.0.0.0:8080", f"{VIP} a 192.0.2.6 server",
    f"{LB} 192.0.2.6:8080 server", f"{LB} a 192.0.2.6 server",
    f"{LB} 192.0.2.6:8080 python3 -m http.server", f"{LB} 192.0.2.6:8080 server --listen-at 8080"])
def test_a_command_needs_its_dashes(member, lb, words):
    check(member, f"lb backend register {words}", 2, "A command needs `--` before it")


@contextlib.contextmanager
def registering(socket, words):
    with subprocess.Popen([CURRENT.lbctl, "--socket", socket, "lb", "backend", "register",
                           *f"{LB} --quiet --no-probe {words}".split()],
                          stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def test_two_servers_with_one_name_get_one_warning(member, lb):
    def await_target(address):
        wait_for(address, lambda: any(
            (each["name"], each["target_address"]) == ("clone", address)
            for each in member.get(PATH)["backends"]))

    with registering(member.socket, "--ttl 1 clone 192.0.2.6") as first:
        await_target("192.0.2.6")
        with (registering(member.socket, "--ttl 2 clone 192.0.2.7") as second,
              registering(member.socket, "--ttl 1 single 192.0.2.8") as single):
            for address in ["192.0.2.7", "192.0.2.6"] * 4:
                await_target(address)
            for process in first, second, single:
                process.kill()
            said = second.stderr.read()
            assert said.count("Give each server its own NAME") == 1, said
            assert "NAME" not in single.stderr.read()


def test_an_inherited_backend_in_no_port_goes_with_its_command(member, lb):
    lb("port set", "tcp:80 target_backend=static --quiet")
    with registering(member.socket, "--ttl 600 web 192.0.2.5:8080 -- true") as process:
        assert process.stderr.read() == ""
    assert [each["name"] for each in member.get(PATH)["backends"]] == ["static"]


def test_no_removal_follows_a_failed_check_for_a_successor():
    own = {"name": "web", "target_address": "192.0.2.6", "target_port": "", "state": "active"}
    answers = {"PUT": [(201, own)], "DELETE": [(404, {"status": 404, "detail": "Gone"})],
               "GET": [(500, {"status": 500, "detail": "It has failed"}),
                       (200, own | {"target_address": "192.0.2.7"})]}
    methods = []

    class Daemon(http.server.BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            methods.append(self.command)
            status, body = answers[self.command].pop(0)
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        do_PUT = do_GET = do_DELETE = answer

    with (tempfile.TemporaryDirectory(dir="/tmp") as folder,
          socketserver.UnixStreamServer(f"{folder}/socket", Daemon) as daemon):
        threading.Thread(target=daemon.serve_forever, args=(0.01,)).start()
        try:
            with registering(daemon.server_address, "--ttl 600 web 192.0.2.6 -- true") as process:
                said = process.stderr.read()
        finally:
            daemon.shutdown()
    assert methods == ["PUT", "GET", "GET"] and "is left to that server" in said, said


def test_lists_show_the_lease(member, lb):
    assert "LEASE" in lb("backend list")
    assert lb("backend list", "-f csv -c nl").split() == ["static,", "web,600"]
    assert lb("backend list", "-f csv").splitlines()[1] == "web,192.0.2.5:8080,tcp:80,active,3,NO,"
    assert "web (192.0.2.5): weight 3, lease of 600 s" in lb("info")
    lb("backend remove", "web --detach", UNDONE)
    assert "LEASE" not in lb("backend list")


def test_verbs_do_what_they_say(member, lb):
    lb("port add", "udp:8080 web --quiet")
    lb("port remove", "udp:8080", "removes udp:8080")
    lb("port set", "tcp:8080 target_backend=w* --quiet")
    lb("port set", "tcp:8080 target_backend=x*", 'No backend matches "x*"', code=1)
    lb("set", "user.a=b")
    lb("backend add", "spare 192.0.2.6", "belongs to no port")
    lb("backend remove", "spare")
    check(member, "host drain 192.0.2.5 --quiet", 0)
    assert web(member) == (600, 3, "drain")
    assert layout(member) == {"80": ["static", "web"], "8080": ["web"]}
    lb("backend set", "web target_port=81", UNDONE)
    lb("backend remove", "web", "add --detach", code=1)
    lb("backend remove", "web --detach --quiet")
    assert layout(member) == {"80": ["static"], "8080": []}


@pytest.mark.parametrize("fields", [{}, {"weight": 2}])
def test_an_edit_keeps_what_its_input_lacks(member, lb, fields):
    lb("edit", "", "at its port 8080",
       'These backends stay, because they have a lease: "web"', records={
        "backends": [{**STATIC, **fields}], "ports": [tcp("80,81"), tcp("8080", "static")]})
    assert layout(member) == {"80,81": ["web"], "8080": ["static"]}
    shown = yaml.safe_load(lb("show"))
    del shown["backends"][1]["ttl"]
    shown["ports"] = [tcp("80,81", "static"), tcp("8080", "web")]
    lb("edit", "--quiet", records=shown)
    assert layout(member) == {"80,81": ["static"], "8080": ["web"]}
    assert web(member) == (600, 3, "active")


def test_if_needed(member, lb):
    lb("backend add", "192.0.2.6:8080 --if-needed --quiet")
    lb("backend drain", "192.0.2.6")
    before = last_revision(member)
    lb("backend add", "192.0.2.6:08080 --if-needed --weight 2")
    lb("backend add", "192.0.2.6:8080", "192.0.2.6:8080", code=1)
    lb("backend add", "static 192.0.2.7:8080 --if-needed", "", code=1)
    lb("backend remove", "absent --if-needed")
    lb("backend remove", "absent", "No matching backend", code=1)
    assert last_revision(member) == before
    check(member, "lb backend remove lan 192.0.2.81 a --if-needed", 1, "not found")

    lb("port add", "tcp:443 192.0.2.4:8443")
    for _ in range(2):
        lb("backend add", "192.0.2.7:8080,8443 --port tcp:80 --port tcp:443 --if-needed")
    assert layout(member)["443"] == ["192.0.2.4:8443", "192.0.2.7:8443"]


def test_concurrent_verbs_all_succeed(member, lb):
    def job(i):
        target = f"192.0.2.{100 + i}:8080"
        lb("backend add", f"{target} --quiet")
        lb("backend weight", f"{target} 7")
        if i % 2:
            lb("backend drain", target)
        else:
            lb("backend remove", f"{target} --detach")

    with registrations(member), concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(job, range(20)))
    assert lb("backend list", "-f csv -c sw").split().count("drained,7") == 10
    assert len(member.get(PATH)["backends"]) == 12


def test_files_beside_registrations(member, lb):
    other = balancer("192.0.2.81")
    with registrations(member):
        for i in range(5):
            changed = {**FILE, "description": str(i)}
            assert "web" not in check(member, "diff --set s --prune -", 5, records=changed)
            check(member, "apply --set s --prune -", 0, records=changed)
            check(member, "diff --quiet --set s --prune -", 0, records=changed)
        assert web(member) == (600, 3, "active")
        check(member, "apply -", 0, records={**FILE, "ports": [tcp("80"), tcp("8080", "static")]})
        assert "web" in layout(member)["80"]
        for _ in range(10):
            check(member, "apply --set s --prune -", 0, records=other)
            assert member.request("GET", PATH)[0] == 404
            check(member, "apply --set s --prune -", 0, records=FILE)


def test_exports(member, lb, tmp_path):
    stored = member.get(PATH)
    stored["backends"][1].update(state="drain", registered_by="ab" * 32)
    member.call("PUT", PATH, stored)
    stored = member.get(PATH)
    assert "registered_by" in stored["backends"][1]
    for name in "backup.json", "backup.yaml":
        member.lbctl("export", tmp_path / name)
        lb("delete")
        member.lbctl("import", tmp_path / name)
        assert {**member.get(PATH), "revision": 0} == {**stored, "revision": 0}
    assert "web" not in member.lbctl("export", "--format", "yaml")
    result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, "diff",
                             tmp_path / "backup.yaml"], capture_output=True, text=True)
    assert result.returncode == 0 and "web" in result.stderr, result


def test_a_revert_leaves_other_leases_alone(member, lb):
    with registrations(member):
        for _ in range(5):
            report = check(member, "apply -f json -", 0, records={**FILE, "description": "bad"})
            check(member, f"revert {json.loads(report)['revisions'][0]}", 0)
            assert member.get(PATH)["description"] == ""
    assert layout(member)["80"] == ["static", "web"]


def test_a_revert_takes_back_changes_of_leased_backends(member, lb):
    def register(name):
        lb("backend register", f"{name} 192.0.2.6:8080 --once --ttl 600 --port tcp:80")
        return last_revision(member)

    register("ended")
    lb("port set", "tcp:80 target_backend=static --quiet")
    switch = last_revision(member)
    lb("backend remove", "ended --quiet")
    late = register("late")
    check(member, f"revert {switch} --quiet", 0)
    assert layout(member)["80"] == ["late", "static", "web"]

    lb("backend remove", "web --detach --quiet")
    removal = last_revision(member)
    check(member, f"revert {late} --quiet", 0)
    check(member, f"revert {removal} --quiet", 0)
    assert layout(member)["80"] == ["static", "web"] and web(member) == (600, 3, "active")

    lb("backend weight", "web 4")
    weighted = last_revision(member)
    lb("backend weight", "web 5")
    check(member, f"revert {weighted}", 1, "was changed since", "add --force")
    lb("delete")
    deletion = check(member, "history --limit 1 --format csv", 0).split(",")[0]
    check(member, f"revert {deletion} --quiet", 0)
    assert web(member) == (600, 5, "active")
