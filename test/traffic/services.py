"""The recipes of doc/how-to/recipes.md, with Debian's servers. Each server fails, and hangs."""
import contextlib
import ftplib
import http.server
import pathlib
import re
import ssl
import struct
import threading

import pytest

from fixture import TOP, running_site
from lab import LIMIT_S, wait_for
from needs import require
from peers import TCP, UDP, connect
from recipe_files import ATTEMPT_S, apply, await_answers, await_roles, recipe
from servers import dnsmasq, frozen, haproxy, make_certificate, running, unprivileged_folder

POSTGRES_LOGIN = "PostgreSQL: check by a login"


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "dnsmasq", "openssl", "pg_ctlcluster", "redis-server", "vsftpd")
    site = keep(running_site(1))
    apply(site, recipe("Recipes"))
    return site


def expect_reset(connection):
    connection.settimeout(LIMIT_S)
    with contextlib.suppress(ConnectionResetError):
        raise AssertionError(f"got {connection.recv(100)} instead of a reset")


class Postgres:
    """A server, and an HTTP port that tells its role. PostgreSQL refuses to run as root."""

    def __init__(self, stack, host, primary=None):
        self.host = host
        self.programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        data, user = unprivileged_folder(stack)
        if primary:
            host.run(*user, self.programs / "pg_basebackup", "-h", primary.host.ipv4, "-U", "lab",
                     "-D", data, "--write-recovery-conf", "--no-sync", "--checkpoint=fast",
                     "--no-manifest")
        else:
            host.run(*user, self.programs / "initdb", "-U", "lab", "--no-sync", "--no-locale", data)
            (data / "pg_hba.conf").write_text(
                recipe(POSTGRES_LOGIN) + "host all,replication lab all trust\n")
        self.server = stack.enter_context(running(
            host, "postgres", 5432, *user, self.programs / "postgres", "-D", data, "-h", "*",
            "-k", "", "-F", "-c", "shared_buffers=1MB", "-c", f"cluster_name={host}"))
        stack.callback(self.server.send_signal, 2)  # It doesn't wait for clients.
        self.role = None
        self.answering = threading.Lock()
        self.update_role()
        with host.entered():
            self.health = http.server.ThreadingHTTPServer(("", 8008), self.make_handler(), False)
        self.health.socket.bind(("", 8008))  # server_bind() would ask a name server.
        self.health.server_activate()
        stack.callback(self.health.server_close)
        stack.callback(self.health.shutdown)
        threading.Thread(target=self.health.serve_forever, args=(0.05,), daemon=True).start()

    def make_handler(self):
        postgres = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                with postgres.answering, contextlib.suppress(OSError):
                    self.send_response_only(200 if self.path == postgres.role else 503)
                    self.end_headers()
        return Handler

    def query(self, client, address, port, sql):
        return client.run(self.programs / "psql", "-XAtc", sql, "-h", address, "-p", port,
                          "-U", "lab", "postgres", env={"PGCONNECT_TIMEOUT": "5"}).strip()

    def update_role(self, sql="SELECT pg_is_in_recovery()"):
        answer = wait_for("PostgreSQL", lambda: self.query(self.host, "127.0.0.1", 5432, sql))
        self.role = "/replica" if answer == "t" else "/primary"


def expect_clean_status(site):
    status = site.node.request("GET", "/internal/traffic/status")
    assert (status["offline_targets"], status["offline"]) == (0, []), status
    wait_for("no problem",
             lambda: not site.node.request("GET", "/internal/traffic/status")["problems"])


def test_each_check_sets_a_short_timeout():
    """The other tests wait so long for a server that hangs that any timeout would pass."""
    records = [text for text in (TOP / "doc/how-to/recipes.md").read_text().split("    kind: ")
               if "      healthcheck: true\n" in text]
    assert records
    for text in records:
        assert re.search("\n      healthcheck.timeout: [1-5]\n", text), text


def test_postgresql(site):
    with contextlib.ExitStack() as stack:
        first = Postgres(stack, site.backends[0])
        second = Postgres(stack, site.backends[1], first)
        address = apply(site, recipe("PostgreSQL: the primary and the replicas"))

        def await_server(port, expected):
            await_answers(lambda: first.query(
                site.client, address, port,
                "SELECT current_setting('cluster_name'), pg_is_in_recovery()"), expected, n=6)
        await_server(5000, "b1|f")
        await_server(5001, "b2|t")
        await_roles(site, address, "online", "other role", "online",
                    "other role", "online", "online")
        expect_clean_status(site)

        # The former primary goes on running, because its manager hangs.
        with connect(site.client, address, 5000) as session, first.answering:
            session.send(struct.pack("!II", 8, 80877103))  # It asks for TLS.
            assert session.recv(1) == b"N"
            second.update_role("SELECT NOT pg_promote()")
            expect_reset(session)
            await_server(5000, "b2|f")
            await_roles(site, address, "timeout", "timeout", "online",
                        "online", "other role", "online")
            assert "tcp/5001 has no usable backend" in wait_for("a problem", lambda: (
                text := site.node.lbctl("status")).count("no usable backend") == 1 and text)


def test_postgresql_login(site):
    address = "192.0.2.92"
    with contextlib.ExitStack() as stack:
        first = Postgres(stack, site.backends[0])
        second = Postgres(stack, site.backends[1], first)
        log = first.host.log("postgres")
        start = len(log.read_text())
        site.shell(site.node, recipe(POSTGRES_LOGIN, 1))
        await_roles(site, address, "online", "online")

        # A server that shuts down accepts connections until its last session has ended.
        with connect(site.client, second.host.ipv4, 5432) as session:
            login = b"user\0lab\0database\0postgres\0\0"
            session.send(struct.pack("!IHH", 8 + len(login), 3, 0) + login)
            assert session.recv(1) == b"R"
            second.server.terminate()
            await_roles(site, address, "online", "answer")
        assert "FATAL" not in log.read_text()[start:]


def test_redis(site):
    b1, b2, _ = site.backends

    def start(host, *options):
        return running(host, "redis", 6379, "redis-server", "--protected-mode", "no", "--save", "",
                       "--dir", site.lab.folder, "--dbfilename", f"{host}.rdb",
                       "--repl-diskless-sync-delay", "0", *options)

    def command(connection, line):
        connection.send(f"{line}\r\n".encode())
        return connection.recv(1000).decode()

    def ask(target, line="CONFIG GET dbfilename"):
        with connect(site.client, target, 6379, timeout_s=ATTEMPT_S) as connection:
            return command(connection, line).split()[-1]

    with start(b1), start(b2, "--replicaof", b1.ipv4, 6379) as second:
        address = apply(site, recipe("Redis: the master"))
        await_answers(lambda: ask(address), "b1.rdb")
        wait_for("the reason", lambda: r'expected "role:master", got "$' in site.node.lbctl(
            "lb", "info", "lan", address))
        await_roles(site, address, "online", "other role")
        expect_clean_status(site)
        with connect(site.client, address, 6379) as session:
            assert command(session, "SET a 1") == "+OK\r\n"
            for host, master in ((b2, "NO ONE"), (b1, f"{b2.ipv4} 6379")):
                with connect(site.client, host.ipv4, 6379) as direct:
                    assert command(direct, f"REPLICAOF {master}") == "+OK\r\n"
            expect_reset(session)
        await_answers(lambda: ask(address), "b2.rdb")
        await_answers(lambda: ask(address, "SET a 2"), "+OK", n=1)
        with frozen(second.pid):
            await_answers(lambda: ask(b1.ipv4, "REPLICAOF NO ONE"), "+OK", n=1)
            await_roles(site, address, "online", "timeout")
            await_answers(lambda: ask(address), "b1.rdb")


def test_api_on_the_nodes(site):
    ca = make_certificate(site.node, "ca")
    certificate = make_certificate(site.node, "api", "DNS:api.example", ca)
    context = ssl.create_default_context(cafile=ca)

    def start(host, readiness):
        return haproxy(host, 6443, f"bind :6443 ssl crt {certificate}",
                       f"http-request return status {readiness} if {{ path /readyz }}",
                       f"http-request return hdr server {host} content-type text/plain string up")

    def ask(client):
        with context.wrap_socket(connect(client, address, 6443, timeout_s=ATTEMPT_S),
                                 server_hostname="api.example") as connection:
            connection.send(b"GET / HTTP/1.0\r\n\r\n")
            return re.search("server: (n.)|$", connection.recv(1000).decode())[1]

    # Only the first is a member, so that the address can't move.
    n2, n3 = site.lab.add_host("n2", 12), site.lab.add_host("n3", 13)
    with start(n2, 200), start(n3, 200) as third:
        with start(site.node, 200):
            address = apply(site, re.sub(
                r"    -----BEGIN.*-----\n", re.sub("(?m)^(?=.)", "    ", ca.read_text()),
                recipe("An API on the nodes"), flags=re.DOTALL))
            for client in (site.client, site.node):
                await_answers(lambda: ask(client), "n1", "n2", "n3")
        with start(site.node, 500):
            wait_for("the reason",
                     lambda: "offline" in site.node.lbctl("lb", "info", "lan", address))
            for client in (site.client, site.node):
                await_answers(lambda: ask(client), "n2", "n3")
            assert "HTTP status 500 instead of 200" in wait_for(
                "a check", lambda: site.node.lbctl("lb", "check", "lan", address))
            with frozen(third.pid):
                await_roles(site, address, "answer", "online", "timeout")
                await_answers(lambda: ask(site.client), "n2")


def test_name_servers(site):
    b1, b2, _ = site.backends

    def ask(kind):
        """Returns the last byte of the address, or of the question."""
        query = b"id\1\0\0\1\0\0\0\0\0\0\3www\7example\0\0\1\0\1"
        with connect(site.client, address, 53, kind, timeout_s=ATTEMPT_S) as connection:
            connection.send(query if kind == UDP else struct.pack("!H", len(query)) + query)
            return connection.recv(1000)[-1]

    with dnsmasq(b1, "--host-record=www.example,192.0.2.101"):
        with dnsmasq(b2, "--host-record=www.example,192.0.2.102") as second:
            address = apply(site, recipe("Name servers"))
            for kind in (UDP, TCP):
                await_answers(lambda: ask(kind), 101, 102)
            with frozen(second.pid):
                await_roles(site, address, "online", "online", "timeout", "timeout")
        with dnsmasq(b2):  # It has lost its forwarders.
            await_roles(site, address, "online", "online", "answer", "answer")
            for kind in (UDP, TCP):
                await_answers(lambda: ask(kind), 101)
            assert "DNS status REFUSED" in wait_for(
                "a check", lambda: site.node.lbctl("lb", "check", "lan", address))


def test_passive_ftp(site):
    def start(host):
        folder = site.lab.folder / f"{host}-ftp"
        folder.mkdir()
        (folder / "name").write_text(host.name)
        (folder / "conf").write_text(
            f"listen=YES\nrun_as_launching_user=YES\nanonymous_enable=YES\nftp_username=root\n"
            f"anon_root={folder}\nseccomp_sandbox=NO\nisolate=NO\nisolate_network=NO\n"
            f"{recipe('Passive FTP', 1)}")
        return running(host, "vsftpd", 21, "vsftpd", folder / "conf")

    def log_in(source, timeout_s=LIMIT_S):
        with site.client.entered():
            return ftplib.FTP(address, "anonymous", timeout=timeout_s, source_address=(source, 0))

    def transfer(ftp):
        lines = []
        ftp.trust_server_pasv_ipv4_address = True
        with site.client.entered():
            ftp.retrlines("RETR name", lines.append)
        return "".join(lines)

    def download(source, timeout_s=ATTEMPT_S):
        with log_in(source, timeout_s) as ftp:
            return transfer(ftp)

    def check_drain():
        """One session outlasts the drain of its server, and one the return of that server."""
        first, *others = [source for source in sources if download(source, LIMIT_S) == "b1"]
        with log_in(first) as ftp:
            site.node.lbctl("host", "drain", site.backends[0].ipv4)
            await_answers(lambda: frozenset(map(download, others)), frozenset({"b2"}), n=1)
            assert transfer(ftp) == "b1"
        site.node.lbctl("lb", "backend", "wait", "lan", address, "ftp1")
        with log_in(first) as ftp:
            site.node.lbctl("host", "enable", "--wait", site.backends[0].ipv4)
            assert [transfer(ftp) for _ in range(5)] == ["b2"] * 5

    sources = [f"192.0.2.{number}" for number in range(101, 121)]
    site.client.ip(*(f"address add {source}/24 dev eth0" for source in sources))
    with start(site.backends[0]):
        with start(site.backends[1]) as second:
            address = apply(site, recipe("Passive FTP"))
            await_answers(lambda: frozenset(map(download, sources)), frozenset({"b1", "b2"}), n=1)
            check_drain()
            with frozen(second.pid):
                await_answers(lambda: frozenset(map(download, sources)), frozenset({"b1"}), n=1)
        await_answers(lambda: frozenset(map(download, sources)), frozenset({"b1"}), n=1)
