"""One node: each type of health check against real servers, and the keys of single ports."""
import contextlib
import json
import socket
import ssl
import threading

import pytest

from fixture import CHECKED, await_text, backend, running_site
from lab import LIMIT_S, Failure, wait_for
from needs import require
from peers import UDP, Server, ask, await_outcomes
from recipe_files import await_roles
from servers import dnsmasq, haproxy, make_certificate


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "dnsmasq", "openssl")
    site = keep(running_site(1))
    site.add_network()
    return site


class TlsServer(Server):
    """RESUMED says of each handshake whether it was resumed; None: it was ended for its ticket."""

    def __init__(self, host, port, certificate, version, takes_tickets=True):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.maximum_version = version
        self.lock = threading.Lock()
        self.present(certificate)
        self.takes_tickets = takes_tickets
        self.first_hello = None
        self.resumed = []
        super().__init__(host, port)

    def present(self, certificate):
        """The tickets stay valid."""
        with self.lock:
            self.context.load_cert_chain(certificate, f"{certificate}.key")

    def serve(self, connection, peer):
        with contextlib.suppress(OSError), connection:
            hello = connection.recv(4096, socket.MSG_PEEK)
            self.first_hello = self.first_hello or hello
            if not self.takes_tickets and len(hello) != len(self.first_hello):
                self.resumed.append(None)
                return
            with self.lock:
                secured = self.context.wrap_socket(connection, server_side=True,
                                                   do_handshake_on_connect=False)
            with secured:
                secured.do_handshake()
                self.resumed.append(secured.session_reused)
                super().serve(secured, peer)


def create(site, hosts, ports, target_port, family="ipv4", **config):
    """PORTS is like "tcp:80 udp:53". CONFIG has the keys after "healthcheck."."""
    address = site.free_address(family)
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address,
        "config": CHECKED | {f"healthcheck.{key}": value for key, value in config.items()},
        "backends": [backend(host, family, target_port) for host in hosts],
        "ports": [{"protocol": port[:3], "listen_port": port[4:],
                   "target_backend": [host.name for host in hosts]} for port in ports.split()]})
    return address


def set_keys(site, address, *pairs, stdin=""):
    site.node.lbctl("lb", "set", "lan", address, *pairs, stdin=stdin)


def await_reasons(site, address, *expected):
    """EXPECTED has the beginning of each target's reason, or "online". They are ordered by address,
    protocol and the listen port of their keys."""
    def attempt():
        seen = [target["reason"] or target["status"]
                for target in site.node.records("health").get(address, {}).get("targets", [])]
        if len(seen) != len(expected) or not all(map(str.startswith, seen, expected)):
            raise Failure(str(seen))
        return True
    wait_for(f"{expected} at {address}", attempt)


def backend_steps(site, address):
    """Returns the result and the detail of `lb check` for each subject."""
    report = json.loads(site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                          "lb", "check", "lan", address, "--format", "json").stdout)
    return {step["subject"]: (step["result"], step["detail"]) for step in report["steps"]
            if step["step"] == "backend"}


def test_https(site):
    b1 = site.backends[0]
    ca, stranger = make_certificate(b1, "ca"), make_certificate(b1, "stranger")
    by_address = make_certificate(b1, "by-address", f"IP:{b1.ipv6}", ca)
    by_name = make_certificate(b1, "by-name", "DNS:api.example", ca)
    (site.lab.folder / "page").write_text("x" * 12000 + "ready")
    server = (f"bind :::443 v4v6 ssl crt {by_address} crt {by_name}",
              f"bind :::444 v4v6 ssl crt {by_address} ssl-max-ver TLSv1.2",
              f"bind :::445 v4v6 ssl crt {by_address} verify required ca-file {ca}",
              "http-request return status 403 unless { src 192.0.2.128/25 2001:db8::100/120 }",
              "http-request return status 204 if { hdr(host) api.example:8443 }",
              f"http-request return content-type text/plain file {site.lab.folder}/page")
    with haproxy(b1, 445, *server):
        address = create(site, [b1], "tcp:443", "443", type="https")
        others = [create(site, [b1], "tcp:443", port, "ipv6", type="https", expect="ready",
                         tls_ca=anchor.read_text())
                  for port, anchor in (("443", ca), ("444", by_address), ("443", stranger),
                                       ("445", ca), ("8080", ca))]
        await_reasons(site, address, "online")
        set_keys(site, address, "healthcheck.tls_ca=-", stdin=stranger.read_text() + ca.read_text())
        await_reasons(site, address, f"The certificate isn't for {b1.ipv4};")
        set_keys(site, address, "healthcheck.http_host=www.example")
        await_reasons(site, address, "The certificate isn't for www.example;")
        set_keys(site, address, "healthcheck.http_host=api.example:8443",
                 "healthcheck.http_status=200,300-399")
        await_reasons(site, address, "HTTP status 204 instead of 200,300-399")
        # The node reports the port a second after its last backend.
        steps = wait_for("the port", lambda: "" in (seen := backend_steps(site, address)) and seen)
        assert steps == {
            "": ("failed", "No backend of port tcp/443 passes the node's health checks"),
            f"b1 at {b1.ipv4} tcp/443": ("warning", "It is offline, and gets no connections: "
                                                    "HTTP status 204 instead of 200,300-399")}
        set_keys(site, address, "healthcheck.http_status=204")
        await_reasons(site, address, "online")

        await_reasons(site, others[0], "online")
        await_reasons(site, others[1], "online")
        await_reasons(site, others[2], "The certificate fails healthcheck.tls_ca: unable to get")
        await_reasons(site, others[3], "TLS has failed: tlsv13 alert certificate required")
        await_reasons(site, others[4], 'Not TLS: "b1 8080 2001:db8::')


def test_resumption_hides_no_certificate_and_fails_no_server(site):
    b1, b2, b3 = site.backends
    good, bad = (make_certificate(b1, name, "DNS:api.example") for name in ("good", "bad"))
    with TlsServer(b1, 443, good, ssl.TLSVersion.TLSv1_3) as new, \
            TlsServer(b2, 443, good, ssl.TLSVersion.TLSv1_2) as old, \
            TlsServer(b3, 443, good, ssl.TLSVersion.TLSv1_3, takes_tickets=False) as broken:
        address = create(site, site.backends, "tcp:443", "443", type="https",
                         http_host="api.example", tls_ca=good.read_text())
        wait_for("resumed sessions", lambda: True in new.resumed and True in old.resumed)
        for server in (new, old):
            server.present(bad)
        refused = "The certificate fails healthcheck.tls_ca"
        assert refused in backend_steps(site, address)[f"b1 at {b1.ipv4} tcp/443"][1]
        await_reasons(site, address, refused, refused, "online")
        wait_for("probes after the refused ticket", lambda: broken.resumed[-2:] == [False] * 2
                 and None in broken.resumed)
        assert broken.resumed.count(None) == 1, broken.resumed
        assert f'"A target is offline","address":"{address}","target":"{b3.ipv4}"' not in (
            log := site.node.traffic.log.read_text())
        assert f'"A target is offline","address":"{address}","target":"{b1.ipv4}"' in log


def test_dns(site):
    b1, b2, b3 = site.backends
    with dnsmasq(b1, "--host-record=www.example,192.0.2.7"), dnsmasq(b2, "--local=/example/"):
        for family in ("ipv4", "ipv6"):
            address = create(site, [b1, b2, b3], "tcp:53 udp:53", "53", family, type="dns",
                             dns_name="www.example", expect=r"\xc0\x00\x02\x07")
            await_reasons(site, address, *["online"] * 2,
                          *['DNS status NXDOMAIN instead of NOERROR for "www.example"'] * 2,
                          *["Connection refused"] * 2)


def test_send_and_expect_have_the_source_of_the_traffic(site):
    b1 = site.backends[0]
    address = create(site, [b1], "tcp:80 udp:80", "8080", send=r"?\n", timeout="1")
    set_keys(site, address, rf"healthcheck.expect= {address}\n")
    site.await_backends(address, b1)
    await_reasons(site, address, "online", "online")
    set_keys(site, address, "traffic.source=node")
    got = rf'expected " {address}\n", got "b1 8080 {site.node.ipv4}\n"'
    await_reasons(site, address, f"Timed out: {got}", f"Wrong response: {got}")

    set_keys(site, address, "traffic.source=listen", f"healthcheck.expect={site.node.ipv4}\\n",
             "tcp.80.healthcheck=false")
    await_text("the health", lambda: site.node.lbctl("lb", "info", "lan", address),
               "only from the listen address")


def test_two_ports_check_one_target_differently(site):
    b1, b2, _ = site.backends
    with Server(b1, 8008) as first, Server(b2, 8008) as second:
        first.statuses, second.statuses = {"/primary": 200}, {"/replica": 200}
        address = create(site, [b1, b2], "tcp:80 tcp:81 tcp:82 udp:80", "8080", port="8008",
                         http_path="/primary", type="http")
        set_keys(site, address, "tcp.81.healthcheck.http_path=/replica", "tcp.82.healthcheck=false")

        def await_roles(primary, replica):
            await_outcomes(site.client, address, 80, {primary.name})
            await_outcomes(site.client, address, 80, {primary.name}, UDP)
            await_outcomes(site.client, address, 81, {replica.name})
            await_outcomes(site.client, address, 82, {"b1", "b2"})
        await_roles(b1, b2)
        refused = "Port 8008: HTTP status 404 instead of 200-399"
        await_reasons(site, address, "online", refused, "online", refused, "online", refused)
        info = site.node.lbctl("lb", "info", "lan", address)
        assert "tcp/8080 for port 81: offline since" in info and refused in info, info
        assert f"{b1.ipv4} tcp/8080 for port 81 since" in site.node.lbctl("status")
        assert 'listen_port="81"' in site.node.lbctl("query", "--raw", "/1.0/metrics")
        steps = backend_steps(site, address)
        assert steps[f"b1 at {b1.ipv4} tcp/8080, check"][0] == "ok", steps
        assert steps[f"b1 at {b1.ipv4} tcp/8080, check for port 81"][1].endswith(refused), steps

        # Both states are stored, so a new process begins with them.
        before = site.node.records("health")[address]
        site.node.traffic.stop()
        site.node.traffic.start()
        site.lab.await_serving()
        await_roles(b1, b2)
        assert site.node.records("health")[address] == before

        first.statuses, second.statuses = second.statuses, first.statuses
        await_roles(b2, b1)

        site.servers[1].close()
        steps = backend_steps(site, address)
        site.servers[1] = Server(b2, 8080)
        assert steps[f"b2 at {b2.ipv4} tcp/8080"] == (
            "failed", "It gets connections, but fails: Connection refused"), steps


def test_a_new_target_waits_for_its_first_success(site):
    b1, b2, _ = site.backends
    with Server(b1, 8008), b2.make_socket(b2.ipv4) as slow:
        slow.bind((b2.ipv4, 8008))
        slow.listen()
        slow.settimeout(LIMIT_S)
        eager, waiting = (create(site, [b1, b2], "tcp:80", "8080", type="http", port="8008",
                                 timeout="600", initial=initial)
                          for initial in ("online", "offline"))
        probes = [slow.accept()[0] for _ in range(2)]
        await_reasons(site, waiting, "online")
        site.await_backends(eager, b1, b2)
        site.await_backends(waiting, b1)

        # The first key of a port leaves its targets as they are, although no probe can pass now.
        b1.run("nft", "table inet t { chain c { type filter hook input priority 0; "
               "tcp dport 8008 drop; }; }")
        set_keys(site, waiting, "tcp.80.healthcheck.success_count=5")
        probes.append(slow.accept()[0])
        assert {ask(site.client, waiting, 80).backend for _ in range(20)} == {"b1"}
        b1.run("nft", "delete table inet t")

        probes[-1].send(b"HTTP/1.0 200 OK\r\n\r\n")
        site.await_backends(waiting, b1, b2)
        for probe in probes:
            probe.close()


def test_info_has_the_settings_in_effect(site):
    address = create(site, site.backends[:1], "tcp:443,80-82 tcp:5432 udp:53", "8080")
    site.node.lbctl("lb", "unset", "lan", address, *(key for key in CHECKED if "." in key))
    pairs = ("failure_count=2", "port=8008", "http_path=/primary", "role=true", "second_try=false")
    set_keys(site, address, "udp.53.healthcheck=false",
             *(f"tcp.5432.healthcheck.{pair}" for pair in pairs))
    info = ("lb", "info", "lan", address)
    expected = [
        {"protocol": "tcp", "listen_port": "443", "type": "tcp", "port": 0, "interval_ms": 2000,
         "timeout_ms": 3000, "failure_count": 3, "success_count": 3, "role": False,
         "second_try": True, "probe_timeout_ms": 10000, "offline_within_ms": 32000,
         "replaced_within_ms": 10000, "connect_timeout_ms": 10000},
        {"protocol": "tcp", "listen_port": "5432", "type": "http", "port": 8008,
         "interval_ms": 10000, "timeout_ms": 30000, "failure_count": 2, "success_count": 3,
         "role": True, "second_try": False, "probe_timeout_ms": 30000, "offline_within_ms": 70000,
         "replaced_within_ms": 0, "connect_timeout_ms": 9000}]
    wait_for("the checks", lambda: json.loads(
        site.node.lbctl(*info, "-f", "json")).get("checks") == expected)
    wait_for("their lines", lambda: (
        "Check of tcp/443: tcp every 2 s, timeout 10 s, failure count 3, success count 3\n"
        "  A target that falls silent is taken out within 32 s, "
        "or within 10 s if another one answers\n"
        "Check of tcp/5432: http on port 8008 every 10 s, timeout 30 s (9 s for connecting), "
        "failure count 2, success count 3, asks for a role, no second try\n"
    ) in site.node.lbctl(*info))


def test_roles(site):
    def server(host, status):
        return haproxy(host, 8099, "bind :8099", f"http-request return status {status}")

    def lbctl(*arguments):
        result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                   *arguments)
        return " ".join([f"exit={result.returncode}", *result.stdout.split()])

    def state():
        return site.node.request("GET", f"/1.0/networks/lan/load-balancers/{address}/state")[
            "backend_health"]["b2"]["ports"]

    b1, b2, _ = site.backends
    with server(b1, 200):
        with server(b2, 503):
            address = create(site, [b1, b2], "tcp:80", "8099", http_path="/")
            await_roles(site, address, "online", "answer")
            set_keys(site, address, "tcp.80.healthcheck.role=true")
            await_roles(site, address, "online", "other role")
            assert state() == [{"protocol": "tcp", "port": 8099, "status": "offline",
                                "other_role": True, "listen_port": 80}]
            info = lbctl("lb", "info", "lan", address)
            assert "other role since" in info and "offline" not in info, info
            assert "degraded" not in info, info
            assert backend_steps(site, address)[f"b2 at {b2.ipv4} tcp/8099, check for port 80"] == (
                "ok", "It has another role, and gets no connections: "
                      "HTTP status 503 instead of 200-399")
            await_text("the status", lambda: lbctl("status", "--check"), "exit=0",
                       "Offline backends: 0")
        await_roles(site, address, "online", "refused")
        await_text("the status", lambda: lbctl("status"), "Offline backends: 1", "refused")
    with server(b1, 503), server(b2, 503):
        await_roles(site, address, "other role", "other role")
        await_text("the status", lambda: lbctl("status", "--check"), "exit=1",
                   "Port tcp/80 has no usable backend: all have another role")
        assert "No backend has the role of this port" in lbctl("lb", "check", "lan", address)


def test_the_reason_is_the_present_one(site):
    b1 = site.backends[0]

    def server(answer):
        return haproxy(b1, 8099, "bind :8099", f"http-request return {answer}")

    address = create(site, [b1], "tcp:80", "8099", http_path="/", expect="ready")
    await_reasons(site, address, "Connection refused")
    for status in 500, 503:
        with server(f"status {status}"):
            await_reasons(site, address, f"HTTP status {status}")


def test_warns_of_a_role_that_no_check_can_tell(site):
    address = create(site, site.backends[:1], "tcp:80 tcp:81", "8080")
    for pair, key in (("healthcheck.role=true", "healthcheck.role"),
                      ("healthcheck.second_try=false", None),  # It has warned already.
                      ("tcp.80.healthcheck.expect=master", None),
                      ("tcp.81.healthcheck.role=true", "tcp.81.healthcheck.role"),
                      ("healthcheck.http_path=/", None),
                      ("healthcheck.type=tcp", "tcp.81.healthcheck.role")):
        result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                   "lb", "set", "lan", address, pair)
        assert (result.returncode, result.stderr) == (0, "" if key is None else (
            f'Warning: The key "{key}" has no effect on a check that reads no answer. '
            "Set healthcheck.http_path or healthcheck.expect\n")), pair


def test_clients_set_the_keys(site):
    require("incus")
    address = create(site, site.backends[:1], "tcp:80", "8080")

    def lbctl(*pairs):
        return site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                 "lb", "set", "lan", address, *pairs).stderr
    assert 'Option "tcp.80.healthcheck.port": Expected a port' in lbctl(
        "tcp.80.healthcheck.port=0")
    assert "has no effect on a check of this type. Set healthcheck.type=dns" in lbctl(
        "healthcheck.dns_name=a")
    assert lbctl("healthcheck.dns_name=b", "tcp.80.healthcheck.type=dns", "healthcheck=",
                 "tcp.80.healthcheck=true") == ""
    assert "no effect without healthcheck=true" in lbctl("tcp.80.healthcheck=",
                                                         "tcp.80.healthcheck.port=1")
    command = ("network", "load-balancer")
    site.incus(site.node, *command, "set", "lan", address, "tcp.80.healthcheck=true")
    await_reasons(site, address, "Port 1: Connection refused")
    assert "tcp/8080: offline" in site.incus(site.node, *command, "info", "lan", address)
    site.incus(site.node, *command, "unset", "lan", address, "tcp.80.healthcheck")
    await_reasons(site, address)


def test_every_key_survives_every_client(site):
    require("incus")
    general = {"healthcheck": "true", **{f"healthcheck.{key}": value for key, value in {
        "type": "https", "port": "8443", "initial": "offline", "http_path": "/a?b=c",
        "http_host": "[2001:db8::1]:443", "http_status": "200,301-302", "send": r"a: 'b'\r\n\x00",
        "expect": "220 ", "dns_name": "www.example.", "interval": "600", "timeout": "5",
        "failure_count": "2", "success_count": "2",
        "tls_ca": make_certificate(site.node, "anchor").read_text()}.items()}}
    config = {**general, **{f"tcp.80.{key}": value for key, value in general.items()},
              "traffic.close_offline": "true", "traffic.allow": "192.0.2.0/24,198.51.100.7"}
    pairs = [f"{key}={value}" for key, value in config.items()]
    address = site.create([])
    path = f"networks/lan/load-balancers/{address}"

    def expect_all():
        record = site.write("GET", path)
        assert record["config"] == config, record
        assert [each.get("backup") for each in record["backends"]] == [None, True], record

    site.set_backends(address, backend(site.backends[0]), backend(site.backends[1], backup=True))
    set_keys(site, address, *pairs)
    expect_all()
    file = site.lab.folder / "export.yaml"
    site.node.lbctl("export", "--format", "yaml", file)
    site.delete(address)
    site.node.lbctl("apply", file)
    expect_all()
    site.write("PATCH", path, {"config": dict.fromkeys(config, "")})
    assert site.write("GET", path)["config"] == {}
    site.incus(site.node, "network", "load-balancer", "set", "lan", address, *pairs)
    expect_all()
