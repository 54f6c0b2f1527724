"""lbtrafficd as a process, and what it sends to a stand-in for lbstated."""
import http.server
import json
import os
import pathlib
import queue
import re
import signal
import socket
import socketserver
import sys
import threading

import pytest

from lab import LIMIT_S, Daemon, running_lab, wait_for

TOP = pathlib.Path(__file__).resolve().parents[2]

ADDRESS = "192.0.2.80"
RECORDS = [
    ("network", "lan", {"type": "lan", "config": {"ipv4.routes": "192.0.2.80/28"}}),
    ("load-balancer", ADDRESS, {
        "listen_address": ADDRESS, "revision": 1, "config": {"healthcheck": "true"},
        "backends": [{"name": "b", "target_address": "192.0.2.209", "target_port": "8080"}],
        "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b"]}]}),
    ("holder", ADDRESS, {"member_id": 1}),
]


class Store(socketserver.ThreadingUnixStreamServer):
    """Refuses watches unless IS_OPEN is set, and refuses the first report of health."""
    daemon_threads = True

    def __init__(self, path):
        super().__init__(str(path), Handler)
        self.is_open = threading.Event()
        self.leases = queue.Queue()
        self.reports = []
        self.needed_ms = 0  # Requests with a shorter time limit fail.
        self.has_answered_slowly = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)

    def await_lease(self, phase):
        def take():
            lease = self.leases.get(timeout=LIMIT_S)
            return lease if lease["phase"] == phase else None
        return wait_for(f"the phase {phase}", take, 0)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def respond(self, status, body):
        self.send_response(status)
        self.send_header("Lbstate-History", "0" * 32)
        if self.command != "GET":
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        if not self.server.is_open.is_set():
            self.respond(503, "{}")
            return
        self.respond(200, "".join(
            json.dumps({"revision": 1, "type": "create", "kind": kind, "project": "default",
                        "network": "lan", "name": name, "record": record}) + "\n"
            for kind, name, record in RECORDS if "since=0" in self.path))
        while self.server.is_open.is_set():
            self.wfile.write(b'{"revision":1,"type":"progress"}\n')
            threading.Event().wait(0.05)

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/internal/traffic/inquiries":  # As release 0.2.0 does.
            self.respond(404, "{}")
            return
        timeout_ms = int(self.headers.get("Lbstate-Timeout-Ms", 0))
        if timeout_ms < self.server.needed_ms:
            self.respond(504, "{}")
            return
        if "phase" in body:
            self.server.has_answered_slowly |= 0 < self.server.needed_ms <= timeout_ms
            self.server.leases.put(body)
        else:
            self.server.reports.append(body)
        self.respond(503 if "phase" not in body and len(self.server.reports) == 1 else 200,
                     json.dumps({"type": "sync", "status_code": 200,
                                 "metadata": {"member_id": 1, "member": "n1", "revision": 1}}))

    do_PUT = do_POST


@pytest.fixture(scope="module")
def host(keep):
    lab = keep(running_lab())
    host = lab.add_host("node", 201)
    host.sysctl("net.ipv4.ip_forward", 1)
    lab.add_host("backend", 209)
    return host


@pytest.fixture(scope="module")
def program(host):
    return [host.lab.build / "lbtrafficd", "--socket", host.lab.folder / "socket"]


@pytest.fixture(scope="module")
def store(host):
    return Store(host.lab.folder / "socket")


@pytest.fixture(scope="module")
def systemd(host):
    systemd = host.lab.cleanup.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    systemd.bind(str(host.lab.folder / "notify"))
    systemd.settimeout(LIMIT_S)
    return systemd


@pytest.fixture(scope="module")
def daemon(host, program, store, systemd):
    daemon = Daemon(host, "lbtrafficd", "env", f"NOTIFY_SOCKET={systemd.getsockname()}",
                    "WATCHDOG_USEC=600000000", *program, "--metrics-address=127.0.0.1:9181")
    daemon.start()
    return daemon


def test_refusals(host, program):
    for arguments, text in [
            (["--nonsense"], "Unknown option --nonsense"), (["--socket"], "needs a value"),
            (["word"], "Unexpected argument"), (["--socket", "x" * 108], "1 to 107 bytes"),
            (["--log-level=loud"], "--log-level must"), (["--log-target=x"], "--log-target must"),
            (["--log-format=x"], "--log-format must"), (["--metrics-address=80"], "HOST:PORT"),
            (["--notify=program"], "absolute path"), (["--notify-repeat=1"], "needs --notify"),
            *((["--notify=/p", f"--notify-repeat={n}"], "1 to 3600") for n in (0, 3601, "1s", "")),
            (["--check", "--cleanup"], "Only one of")]:
        result = host.attempt(*program, *arguments)
        assert result.returncode == 2 and text in result.stderr, result
    result = host.attempt("setpriv", "--bounding-set=-all", "--inh-caps=-all", *program)
    assert result.returncode == 1 and "CAP_NET_" in result.stderr, result


def take_name(host, user):
    """Binds the abstract name that is the lock of release 0.2.0. Others see USER as its owner."""
    with host.entered():
        name = socket.socket(socket.AF_UNIX)
    name.bind("\0lbtrafficd")
    own = os.geteuid()
    os.seteuid(user)
    name.listen()
    os.seteuid(own)
    return name


def test_a_daemon_of_release_0_2_0_is_noticed(host, program):
    with take_name(host, os.geteuid()):
        result = host.attempt(*program)
        assert result.returncode == 1 and f"process {os.getpid()}" in result.stderr, result


def test_another_user_cannot_take_the_lock(host, program):
    """The lock still excludes a second daemon."""
    if pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1":
        pytest.skip("this user namespace has no second user to take the name")
    daemon = Daemon(host, "locked", *program)
    with take_name(host, 65534):
        daemon.start()
        wait_for("the start", lambda: daemon.send(signal.SIGCONT) or
                 '"Serving"' in daemon.log.read_text())
        result = host.attempt(*program)
        assert result.returncode == 1 and "Another lbtrafficd" in result.stderr, result
        daemon.stop()


def test_it_starts_with_two_capabilities(systemd, daemon):
    assert [systemd.recv(100), systemd.recv(100)] == [b"READY=1", b"WATCHDOG=1"]
    for thread in pathlib.Path(f"/proc/{daemon.process.pid}/task").iterdir():
        sets = re.findall(r"Cap(?:Prm|Eff|Bnd):\t0*(\w+)", (thread / "status").read_text())
        assert sets == ["3000"] * 3, sets
    sockets = pathlib.Path(f"/proc/{daemon.process.pid}/net/packet").read_text()
    assert sockets.count(" 88b5 ") == 1, f"the lock gets private frames, too: {sockets}"


def scrape(host):
    with host.make_socket("127.0.0.1") as client:
        client.settimeout(LIMIT_S)
        client.connect(("127.0.0.1", 9181))
        client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        return client.makefile().read()


def await_metrics(host, **gauges):
    lines = {f"lbtraffic_{name} {value}" for name, value in gauges.items()}
    wait_for(f"{lines}", lambda: lines <= set(scrape(host).splitlines()))


def check_listed_metrics(text):
    served = {(name, kind, meaning) for name, meaning, kind
              in re.findall(r"^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$", text, re.MULTILINE)}
    listed = re.findall(r"^\| `(lbtraffic_\w+)` \| (\w+) \| (.*?) \|",
                        (TOP / "doc/reference/metrics.md").read_text(), re.MULTILINE)
    assert served == set(listed), served ^ set(listed)
    assert (f'lbtraffic_connections_total{{project="default",network="lan",address="{ADDRESS}"}} 0'
            in text), text


def test_a_lease_comes_before_the_records(host, store):
    assert store.await_lease("starting")["routes"] == []
    await_metrics(host, held_addresses=0, rules_applied=0, store_connected=0)
    store.is_open.set()
    assert store.await_lease("serving")["routes"] == ["192.0.2.80/28"]
    await_metrics(host, held_addresses=1, rules_applied=1, store_connected=1, refused_records=0)
    check_listed_metrics(scrape(host))


def test_a_report_is_sent_again_after_a_failure(store):
    wait_for("two reports", lambda: len(store.reports) >= 2)
    assert store.reports[0] == store.reports[1]
    assert store.reports[0]["reports"][0]["record"]["targets"][0]["status"] == "offline"


def test_a_second_daemon_and_a_cleanup_are_refused(host, program, daemon):
    for arguments in [], ["--cleanup"]:
        result = host.attempt(*program, *arguments)
        assert result.returncode == 1 and f"process {daemon.process.pid}" in result.stderr


def test_without_the_watch_it_keeps_its_addresses_and_takes_no_others(host, store):
    store.is_open.clear()
    store.await_lease("starting")
    await_metrics(host, held_addresses=1, rules_applied=1, store_connected=0)


def test_a_slow_leader_gets_more_time_for_a_lease(store):
    store.needed_ms = 1000
    wait_for("a lease with more time", lambda: store.has_answered_slowly)
    store.needed_ms = 0


def test_a_handover_ends_although_the_leader_moves_nothing(store, systemd, daemon):
    # A daemon whose last lease has failed leaves at once. The second lease shows that the first
    # has its response.
    store.is_open.set()
    store.await_lease("serving")
    store.await_lease("serving")
    daemon.send(signal.SIGUSR1)
    store.await_lease("leaving")
    daemon.reap()
    store.is_open.clear()
    assert "No leader has taken the addresses away" in daemon.log.read_text()
    assert systemd.recv(100) == b"STOPPING=1"
    daemon.start()
    assert [systemd.recv(100), systemd.recv(100)] == [b"READY=1", b"WATCHDOG=1"]


def test_the_rules_stay_until_the_cleanup(host, program, store, systemd, daemon):
    daemon.stop()
    store.await_lease("stopping")
    assert systemd.recv(100) == b"STOPPING=1"
    for n_held in 1, 0:
        daemon.start()
        while systemd.recv(100) != b"READY=1":
            pass
        await_metrics(host, held_addresses=n_held)
        daemon.stop()
        host.run(*program, "--cleanup")
        store.await_lease("leaving")
