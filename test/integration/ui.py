"""The files of the web page, and what `lbctl ui` passes on. test/traffic/page.py has a browser."""
import contextlib
import http.client
import json
import pathlib
import re
import signal
import socket
import subprocess

import pytest

from api_v2_common import LBS, equal, expect, get, load_balancer, make_networks
from cluster import CURRENT, LIMIT_S, running_cluster, wait_for
from remote_common import https_cluster

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "src/ui"
TYPES = {".html": "text/html", ".js": "text/javascript", ".css": "text/css",
         ".svg": "image/svg+xml"}
RECORD = f"{LBS}/198.18.0.1"
SESSIONS_MAX = 64


class Proxy:
    def __init__(self, link):
        port, self.token = re.fullmatch(r"http://127\.0\.0\.1:(\d+)/ui/\?token=([0-9a-f]{32})\n",
                                        link).groups()
        self.port = int(port)
        self.origin = f"http://127.0.0.1:{port}"
        self.cookie = f"lbstate_{port}={self.token}"

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), LIMIT_S)

    def open(self, method, target, body=None, **headers):
        """Sends what the page would. A header that is None is left out."""
        headers = {"Cookie": self.cookie, "Origin": self.origin, **headers}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, LIMIT_S)
        connection.request(method, target, body and json.dumps(body), {
            name.replace("_", "-"): value for name, value in headers.items() if value is not None})
        return connection.getresponse()

    def expect(self, status, *request, **headers):
        with self.open(*request, **headers) as response:
            response.body = response.read()
        assert response.status == status, f"{request!r:.200} {headers!r:.200}: {response.body}"
        return response


def command(member, *words):
    return [CURRENT.lbctl, "--socket", member.socket, "ui", *words]


@contextlib.contextmanager
def reserved_port():
    with socket.socket() as reserved:  # No other test gets the port while this is bound.
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@contextlib.contextmanager
def running_proxy(words, how=signal.SIGTERM):
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Proxy(process.stdout.readline())
            process.send_signal(how)
            equal(process.wait(LIMIT_S), 0)
        finally:
            process.kill()


@pytest.fixture(scope="module")
def member(keep):
    member = keep(running_cluster(CURRENT)).members[0]
    make_networks(member)
    expect(201, member, "POST", LBS, load_balancer("198.18.0.1"))
    return member


@pytest.fixture(scope="module")
def proxy(keep, member):
    return keep(running_proxy(command(member), signal.SIGINT))


def test_files_are_those_of_the_source(member, proxy):
    files = {f"/ui/{file.name}": file for file in SOURCES.iterdir() if file.suffix in TYPES}
    files["/ui/"] = files["/ui/index.html"]
    for target, file in files.items():
        response = proxy.expect(200, "GET", target)
        equal(response.body, file.read_bytes())
        equal(response.headers.get_content_type(), TYPES[file.suffix])
        equal(response.headers["X-Content-Type-Options"], "nosniff")
        policy = dict(each.split(" ", 1)
                      for each in response.headers["Content-Security-Policy"].split("; "))
        equal((policy["default-src"], policy["frame-ancestors"]), ("'none'", "'none'"))
        equal(set(policy.values()), {"'none'", "'self'", "'script'"})
    for name in ("README.md", "missing.js", "..%2fapi%2fui.c", "main.js/"):
        expect(404, member, "GET", f"/ui/{name}")


def test_link_sets_the_cookie(proxy):
    response = proxy.expect(200, "GET", f"/ui/?token={proxy.token}", Cookie=None, Origin=None,
                            Sec_Fetch_Site="cross-site")
    equal(response.headers["Set-Cookie"], f"{proxy.cookie}; Path=/; HttpOnly; SameSite=Strict")
    equal(response.headers["Refresh"], "0; url=/ui/")
    proxy.expect(200, "GET", "/2.0", Cookie=f"a=b; lbstate_{proxy.port}=old; {proxy.cookie}; c=d")


def test_wrong_token_is_refused(member, proxy):
    before = get(member, RECORD)
    other = proxy.token[:-1] + ("1" if proxy.token[-1] == "0" else "0")
    for token in ("", other, proxy.token[:-1], proxy.token + "0"):
        for cookie in (None, proxy.cookie):
            response = proxy.expect(403, "GET", f"/ui/?token={token}", Cookie=cookie)
            equal(response.headers["Set-Cookie"], None)
        proxy.expect(403, "GET", "/2.0", Cookie=f"lbstate_{proxy.port}={token}")
    for cookie in (None, f"lbstate_1={proxy.token}", f"x{proxy.cookie}", "lbstate_"):
        proxy.expect(403, "GET", "/ui/", Cookie=cookie)
        proxy.expect(403, "PATCH", RECORD, {"description": "no"}, Cookie=cookie)
    equal(get(member, RECORD), before)


def test_other_hosts_and_pages_are_refused(member, proxy):
    before = get(member, RECORD)
    for host in (f"example.org:{proxy.port}", f"localhost.example.org:{proxy.port}", "127.0.0.1",
                 f"127.0.0.1:{proxy.port}0"):
        proxy.expect(403, "GET", "/2.0", Host=host, Origin=None)
        proxy.expect(403, "GET", f"/ui/?token={proxy.token}", Host=host, Origin=None)
    proxy.expect(200, "GET", "/2.0", Host=f"localhost:{proxy.port}", Origin=None)
    for origin in (None, "null", "http://127.0.0.1:1", proxy.origin + "0", "https://example.org"):
        proxy.expect(403, "PATCH", RECORD, {"description": "no"}, Origin=origin)
    proxy.expect(403, "GET", "/2.0", Origin="http://127.0.0.1:1")
    for site in ("same-site", "cross-site"):
        proxy.expect(403, "GET", "/2.0", Origin=None, Sec_Fetch_Site=site)
    equal(get(member, RECORD), before)


def test_only_the_requests_of_the_page_pass(member, proxy):
    before = get(member, "/2.0")
    for request in (("GET", "/internal/export"), ("GET", "/1.0"), ("GET", "/ui/../internal/export"),
                    ("DELETE", RECORD), ("POST", "/2.0/transactions", {"operations": []}),
                    ("PATCH", "/2.0/networks/ovn0", {"description": "no"})):
        assert b"lbctl ui serves only" in proxy.expect(404, *request).body
    equal(get(member, "/2.0"), before)


def test_transactions_only_patch_load_balancers(member, proxy):
    patch = {"op": "patch", "kind": "load-balancer", "network": "ovn0", "name": "198.18.0.1",
             "record": {"description": "together"}}
    network = {"op": "patch", "kind": "network", "name": "ovn0", "record": {"description": "no"}}
    before = get(member, "/2.0")
    for body in (None, [patch], {"operations": [patch, network]}, {"operations": [patch, "patch"]},
                 {"operations": [patch, {**patch, "op": "delete"}]},
                 {"operations": [patch], "dry_run": True}):
        assert b"lbctl ui serves only" in proxy.expect(404, "POST", "/2.0/transactions", body).body
    proxy.expect(400, "POST", "/2.0/transactions", {"operations": [{**patch, "Op": "delete"}]})
    equal(get(member, "/2.0"), before)
    proxy.expect(200, "POST", "/2.0/transactions", {"operations": [patch]})
    equal(get(member, RECORD)["description"], "together")


def test_write_keeps_its_condition_and_comes_in_the_watch(member, proxy):
    etag = f'"{get(member, RECORD)["revision"]}"'
    config = {f"user.k{i}": "x" * 1000 for i in range(500)}  # More than the sockets hold.
    with proxy.open("GET", "/2.0/watch") as watch:
        response = proxy.expect(200, "PATCH", RECORD, {"config": config}, If_Match=etag)
        proxy.expect(412, "PATCH", RECORD, {"description": "late"}, If_Match=etag)
        line = next(line for line in map(json.loads, watch) if line["type"] == "update")
    record = get(member, RECORD)
    equal(record["config"], {"user.team": "a", **config})
    equal((json.loads(response.body), line["record"]), (record, record))


def test_limits_hold(proxy):
    proxy.expect(431, "GET", "/2.0", Long="x" * 70_000)
    proxy.expect(413, "PATCH", RECORD, {"description": "x" * 1024 * 1024})
    with proxy.connect() as client:
        client.sendall(b"GET /2.0 HTTP/1.1\nHost: x\n\n")
        equal(client.makefile("rb").readline(), b"HTTP/1.1 400 Bad Request\r\n")
    with contextlib.ExitStack() as stack:
        watch = stack.enter_context(proxy.open("GET", "/2.0/watch"))
        idle = [stack.enter_context(proxy.connect()) for _ in range(SESSIONS_MAX)]
        response = proxy.expect(200, "PATCH", RECORD, {"description": "room"})
        equal(idle[0].recv(1), b"")
        equal(next(line["record"] for line in map(json.loads, watch) if "record" in line),
              json.loads(response.body))


def test_port_can_be_chosen(member, proxy):
    def failure(*words):
        result = subprocess.run(command(member, *words), capture_output=True, text=True,
                                timeout=LIMIT_S)
        equal(result.stdout, "")
        return result.returncode, result.stderr

    equal(failure(str(proxy.port)),
          (1, f"Error: Can't listen on 127.0.0.1:{proxy.port}: Address already in use\n"))
    for port in ("0", "65536", "http"):
        equal(failure(port)[0], 2)
    equal(failure("--keep-token")[0], 2)
    with reserved_port() as port, running_proxy(command(member, str(port))) as second:
        equal(second.port, port)
        second.expect(200, "GET", "/2.0")
        second.expect(403, "GET", f"/ui/?token={proxy.token}")


def test_token_is_kept_on_request(member, tmp_path):
    def words(*more):
        return ["env", f"LBSTATE_CONF={tmp_path}", *command(member, str(port), *more)]

    def failure():
        result = subprocess.run(words("--keep-token"), capture_output=True, text=True,
                                timeout=LIMIT_S)
        equal((result.returncode, result.stdout), (1, ""))
        return result.stderr

    with reserved_port() as port:
        with running_proxy(words("--keep-token")) as first:
            file, = tmp_path.glob(f"ui/local-*-{port}.token")
            equal((file.read_text(), file.stat().st_mode & 0o777), (f"{first.token}\n", 0o600))
            equal(first.expect(200, "GET", f"/ui/?token={first.token}").headers["Set-Cookie"],
                  f"{first.cookie}; Path=/; HttpOnly; SameSite=Strict; Max-Age=34560000")
        with running_proxy(words()):
            first.expect(403, "GET", "/2.0")
        with running_proxy(words("--keep-token")):
            first.expect(200, "GET", "/2.0")
        other = pathlib.Path(member.socket).with_name("other.socket")
        other.hardlink_to(member.socket)
        with running_proxy([other if word == member.socket else word
                            for word in words("--keep-token")]):
            first.expect(403, "GET", "/2.0")

        for text in ("", first.token[:-1], first.token + "0", first.token + " x"):
            file.write_text(text)
            assert f"{file} has no token. Delete it" in failure()
        file.write_text(first.token)
        file.chmod(0o640)
        assert f"Other users have access to {file}" in failure()
        file.unlink()
        with running_proxy(words("--keep-token")):
            first.expect(403, "GET", "/2.0")


def test_proxy_outlives_the_daemon(member, proxy):
    with proxy.open("GET", "/2.0/watch") as watch:
        member.stop()
        watch.read()
    assert b"Can't reach lbstated" in proxy.expect(503, "GET", "/2.0").body
    equal(subprocess.run(command(member), capture_output=True, timeout=LIMIT_S).returncode, 3)
    member.start(CURRENT)
    proxy.expect(200, "GET", "/2.0")


def test_remote_goes_on_at_another_member():
    def in_use():
        with proxy.open("GET", "/internal/traffic/status?consistency=local") as response:
            name = response.status == 200 and json.load(response)["metadata"]["member"]
        return next((member for member in cluster.members if member.name == name), None)

    def is_refused():
        with proxy.open("GET", "/2.0", Lbstate_Timeout_Ms="200") as response:
            return response.status == 503

    with https_cluster(3) as cluster:
        lbctl = ["env", f"LBSTATE_CONF={cluster.folder / 'alice'}", CURRENT.lbctl]
        token = cluster.members[0].lbctl("trust", "add", "--quiet", "alice").strip()
        subprocess.run([*lbctl, "remote", "add", "r", token], check=True, timeout=LIMIT_S)
        with running_proxy([*lbctl, "--remote", "r", "ui"]) as proxy:
            equal(proxy.expect(200, "GET", "/ui/remote").body, b"r\n")
            proxy.expect(403, "GET", "/ui/remote", Cookie=None)
            dead = wait_for("a member", in_use)
            dead.stop(signal.SIGKILL)
            alone = wait_for("a living member", in_use)
            last, = set(cluster.members) - {dead, alone}
            last.process.send_signal(signal.SIGSTOP)
            wait_for("the loss of the majority", is_refused)
            last.process.send_signal(signal.SIGCONT)
            assert wait_for("a member", in_use) is last
