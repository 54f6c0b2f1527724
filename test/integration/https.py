"""The port for clients: when it is open, its certificate, and its limits. No client is trusted."""
import contextlib
import hashlib
import json
import resource
import socket
import ssl
import subprocess

import pytest

from cluster import CURRENT, Failure, running_cluster, wait_for
from records import expect
from remote_common import (Remote, await_https, enable_https, fingerprint_of, https_address,
                           make_certificate, server_certificate, set_address)

KEY = "core.https_address"
CERTIFICATE = "/1.0/cluster/certificate"
NAMED = ("-addext", "subjectAltName=DNS:lbstate")
HANDSHAKES_MAX = 256
REQUEST = b"GET /1.0/projects HTTP/1.1\r\nHost: lbstate\r\n\r\n"


def environment(member):
    return member.get("/1.0")["environment"]


def setting(member, query=""):
    return member.get("/1.0" + query)["config"].get(KEY)


def is_open(address):
    host, port = address.rsplit(":", 1)
    with socket.socket() as client:
        return client.connect_ex((host, int(port))) == 0


def shown_fingerprint(member):
    client = Remote(member)
    client.context.check_hostname = False
    client.context.verify_mode = ssl.CERT_NONE
    with client.connect() as connection:
        return hashlib.sha256(connection.getpeercert(True)).hexdigest()


def is_served(member):
    return Remote(member).request("GET", "/1.0/projects")[0] == 403


def is_closed(connection):
    """Reads up to the end."""
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        while connection.recv(4096):
            pass
    return True


def metric(member, name):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(name + " "))


def lbctl(member, *words):
    return subprocess.run([CURRENT.lbctl, "--socket", member.socket, *words], text=True,
                          capture_output=True, stdin=subprocess.DEVNULL)


@pytest.fixture(scope="module")
def cluster(keep):
    return keep(running_cluster(CURRENT))


@pytest.fixture(scope="module")
def member(cluster):
    return cluster.members[0]


@pytest.fixture(scope="module")
def members(cluster):
    """The single server grows to a cluster with a spare."""
    first, second, spare = cluster.members[0], cluster.add(CURRENT), cluster.add(CURRENT)
    cluster.await_voters(3)
    # It keeps a copy that no longer changes.
    first.lbctl("cluster", "role", "add", spare.name, "database-client")
    wait_for("a spare", lambda: first.statuses()[spare.name]["raft_role"] == "spare")
    return first, second, spare


def test_shared_value_opens_nothing(member):
    """Release 0.2.0 stored the key in the table config, and so do files."""
    address = https_address(member)
    member.call("POST", "/2.0/transactions", {"operations": [
        {"op": "restore", "kind": "server", "record": {"config": {KEY: address}}}]})
    expect(member.count(f"SELECT count(*) FROM config WHERE key = '{KEY}'"), 1)
    member.call("PUT", "/1.0", {"config": {KEY: address, "user.a": "1"}})
    member.restart(CURRENT)
    member.call("PATCH", "/1.0", {"config": {"user.a": ""}})
    expect(setting(member), address)
    expect(environment(member)["addresses"], [])
    assert "certificate" not in environment(member) and not is_open(address)
    result = lbctl(member, "config", "set", f"{KEY}={address}")
    assert result.returncode == 0 and "unset it and set it again" in result.stderr, result
    member.lbctl("config", "unset", KEY)
    expect(member.get("/1.0")["config"], {})
    expect(lbctl(member, "config", "set", f"{KEY}={address}").stderr, "")
    expect(environment(member)["addresses"], [address])
    assert is_served(member)


def test_address(member):
    address = https_address(member)
    host, port = address.rsplit(":", 1)
    pem = server_certificate(member)
    expect(environment(member)["certificate_fingerprint"], fingerprint_of(pem))
    expect(shown_fingerprint(member), fingerprint_of(pem))
    assert KEY not in member.lbctl("export")

    with Remote(member).connect() as connection:
        set_address(member, "")
        assert not is_open(address) and is_closed(connection)

    with socket.create_server((host, int(port))):
        set_address(member, address)
        assert "Address already in use" in environment(member)["https_problem"]
    await_https(member)
    assert "https_problem" not in environment(member)

    with socket.create_server(("127.0.0.1", 0)) as free:
        named_port = free.getsockname()[1]
    set_address(member, f"localhost:{named_port}")
    wait_for("the name", lambda: environment(member)["addresses"] == [f"localhost:{named_port}"])
    assert not is_open(address)
    set_address(member, address)
    expect(server_certificate(member), pem)


def test_handshakes(member):
    client = Remote(member)
    client.context.maximum_version = ssl.TLSVersion.TLSv1_2
    try:
        client.connect().close()
        raise AssertionError("TLS 1.2 was accepted")
    except ssl.SSLError as error:
        expect(error.reason, "TLSV1_ALERT_PROTOCOL_VERSION")
    client = Remote(member)
    client.context.set_alpn_protocols(["lbstate-raft/1", "h2", "http/1.1"])
    with client.connect() as connection:
        expect(connection.selected_alpn_protocol(), None)
        connection.sendall(REQUEST)
        expect(connection.recv(12), b"HTTP/1.1 403")

    large = make_certificate(member.state.parent, "large", "-addext", "nsComment=" + "x" * 16384)
    with contextlib.suppress(Failure):
        raise AssertionError(Remote(member, large).request("GET", "/"))

    refused = metric(member, "lbstate_https_refused_total")
    with contextlib.ExitStack() as stack:
        silent = [stack.enter_context(client.connect_tcp()) for _ in range(HANDSHAKES_MAX + 20)]
        silent[-1].sendall(b"\x16\x03\x01\x02\x00\x01")  # The beginning of a ClientHello.
        assert is_served(member)
        assert all(is_closed(connection) for connection in silent)
    assert metric(member, "lbstate_https_refused_total") - refused >= len(silent)
    assert member.log.read_text().count("Refused a connection") < len(silent) / 2


def test_cluster_comes_first(member):
    """Scripts for Incus set one address for both."""
    set_address(member, member.address)
    assert is_open(member.address)
    member.call("PUT", "/1.0/cluster", {"server_name": member.name, "enabled": True})
    expect(member.get("/1.0/cluster/members/n1")["url"], f"https://{member.address}")
    wait_for("the warning", lambda: "The members of the cluster use this port" in
             environment(member).get("https_problem", ""))
    expect(environment(member)["addresses"], [])

    enable_https(member)
    member.lbctl("cluster", "move", https_address(member))
    expect(environment(member)["addresses"], [])
    member.lbctl("cluster", "move", member.address)
    await_https(member)


def test_each_member_has_its_address(members):
    first, second, spare = members
    expect(setting(second), None)
    assert not is_open(https_address(second))
    second.call("PUT", "/1.0", {"config": {**second.get("/1.0")["config"], "user.b": "1"}})
    expect(setting(first), https_address(first))

    enable_https(spare)
    spare.lbctl("config", "set", "--target", second.name, f"{KEY}={https_address(second)}")
    await_https(second)
    for member in (first, second, spare):
        expect(setting(member), https_address(member))
        expect(setting(second, f"?target={member.name}"), https_address(member))
        expect(shown_fingerprint(member), fingerprint_of(server_certificate(first)))


def test_bad_certificates(cluster, members):
    member, folder = members[1], cluster.folder

    def refused(words, certificate, key):
        status, body = member.request("PUT", CERTIFICATE, {
            "cluster_certificate": certificate, "cluster_certificate_key": key})
        assert status == 400 and words in body["error"], (words, body)

    def refused_pair(words, *options, **key):
        made = make_certificate(folder, "bad", *options, **key)
        refused(words, made.pem, made.key.read_text())

    before = member.get("/2.0")["revision"]
    good = make_certificate(folder, "good", *NAMED)
    key = good.key.read_text()
    refused("certificate isn't in the format PEM", "", key)
    refused("certificate isn't in the format PEM", good.pem + good.pem[:200], key)
    refused("isn't a private key", good.pem, "")
    refused("doesn't belong", make_certificate(folder, "other", *NAMED).pem, key)
    refused("at most 16384 bytes", good.pem * 40, key)
    refused_pair("no subjectAltName")
    refused_pair("key usage", *NAMED, "-addext", "extendedKeyUsage=clientAuth")
    refused_pair("The key must be", *NAMED, key=("rsa:1024",))
    expect(member.get("/2.0")["revision"], before)


def check_replacement(members, folder):
    def await_shown(fingerprint):
        for member in members:
            wait_for("the new certificate", lambda: shown_fingerprint(member) == fingerprint)

    first, second, _ = members
    old = shown_fingerprint(first)
    second.lbctl("cluster", "update-certificate")
    new = shown_fingerprint(second)
    assert new != old
    await_shown(new)

    root = make_certificate(folder, "root")
    issuer = make_certificate(folder, "issuer", "-CA", root.crt, "-CAkey", root.key)
    own = make_certificate(folder, "own", *NAMED, "-CA", issuer.crt, "-CAkey", issuer.key)
    key = own.key.read_text()
    own.crt.write_text(own.pem + issuer.pem + key)
    second.lbctl("cluster", "update-certificate", own.crt, own.key)
    await_shown(own.fingerprint)
    expect(Remote(first, server_pem=root.pem).request("GET", "/1.0/projects")[0], 403)

    second.restart(CURRENT)
    await_https(second)
    expect(shown_fingerprint(second), own.fingerprint)
    return key


def check_key_is_secret(member, key):
    """KEY is PEM in the form in which the daemon stores it."""
    secret = key.splitlines()[2]
    texts = [member.lbctl("sql", ".dump"), member.lbctl("export"), member.log.read_text(),
             json.dumps(member.get("/1.0"))]
    assert "https_addresses" in texts[0]
    for text in texts:
        assert secret not in text and "PRIVATE KEY" not in text, text
    for query in ("SELECT * FROM store_https_key", "SELECT key FROM main.'STORE_HTTPS_KEY'",
                  "CREATE TABLE copy AS SELECT * FROM [store_https_key]",
                  "CREATE VIRTUAL TABLE copy USING fts5(key, content='store_https_key')",
                  "ALTER TABLE store_https_key RENAME TO copy", "SELECT data FROM sqlite_dbpage"):
        status, body = member.request("POST", "/internal/sql",
                                      {"database": "global", "query": query})
        assert status == 400 and "private key" in body["error"], (query, body)
    for client in (member, Remote(member)):
        expect(client.request("GET", "/internal/cluster/https/1")[0], 403)


def test_the_certificate_is_replaced_and_its_key_is_secret(cluster, members):
    check_key_is_secret(members[0], check_replacement(members, cluster.folder))


def test_a_removed_member_loses_its_address(members):
    first, _, spare = members
    spare.stop()
    first.lbctl("cluster", "remove", "--force", spare.name)
    expect(first.count("SELECT count(*) FROM https_addresses"), 2)


def test_room(members):
    """Remote clients ask for more connections than the daemon has descriptors."""
    member = members[1]
    n_files = 270
    resource.setrlimit(resource.RLIMIT_NOFILE, (n_files, n_files))
    member.restart(CURRENT)
    await_https(member)
    client = Remote(member)
    with contextlib.ExitStack() as stack:
        for _ in range(n_files // 2):
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                stack.enter_context(client.connect())
        assert 0 < metric(member, "lbstate_https_connections") <= n_files // 9
        member.call("POST", "/1.0/projects", {"name": "room"})
        with member.send("GET", "/2.0/watch") as response:
            expect(response.status, 200)
    wait_for("room", lambda: metric(member, "lbstate_https_connections") == 0)
    assert is_served(member)
