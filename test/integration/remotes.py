"""lbctl trust, lbctl remote and --remote, with a single server."""
import base64
import contextlib
import json
import os
import pathlib
import re
import socket
import ssl
import stat
import subprocess
import textwrap
import time

import pytest

from cluster import CURRENT, LIMIT_S, wait_for
from records import add_networks, expect
from remote_common import (SERVER_NAME, Certificate, enable_https, fingerprint_of, https_address,
                           https_cluster, make_certificate, server_certificate, set_address)

LBCTL = pathlib.Path(CURRENT.lbctl).resolve()


class User:
    """Somebody with a folder of settings, and maybe with the server's socket."""

    def __init__(self, member, name, **variables):
        self.home = member.state.parent / name
        self.home.mkdir()
        self.folder = self.home / ".config/lbctl"
        self.environment = {key: value for key, value in os.environ.items()
                            if not key.startswith("LBSTATE_") and key != "XDG_CONFIG_HOME"}
        self.environment.update(HOME=str(self.home), **variables)

    def run(self, *words, text="", **variables):
        return subprocess.run([LBCTL, *words], input=text, text=True, capture_output=True,
                              cwd=self.home, env={**self.environment, **variables}, timeout=LIMIT_S)

    def __call__(self, *words, **options):
        result = self.run(*words, **options)
        assert result.returncode == 0, result
        return result.stdout

    def fails(self, status, message, *words, **options):
        result = self.run(*words, **options)
        assert result.returncode == status and message in result.stderr, result

    def fails_soon(self, status, message, *words):
        """After a change of rights, the member first closes the client's connections."""
        def fails():
            result = self.run(*words)
            assert result.returncode != 0, result
            return result.returncode == status and message in result.stderr
        wait_for(f"the error of {words}", fails)

    def files(self):
        return {path: path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}


def invite(root, name, *options):
    return root("trust", "add", name, "--quiet", *options).strip()


def enrol(member, root, name, *options):
    user = User(member, name)
    user("remote", "add", "r", invite(root, name, *options))
    user("remote", "switch", "r")
    return user


def unused_address():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return f"127.0.0.1:{free.getsockname()[1]}"


@pytest.fixture(scope="module")
def member(keep):
    return keep(https_cluster(1)).members[0]


@pytest.fixture(scope="module")
def root(member):
    root = User(member, "root", LBSTATE_SOCKET=member.socket)
    add_networks(member)
    root("project", "create", "web")
    return root


@pytest.fixture(scope="module")
def alice(member):
    """The first test gives her a remote."""
    return User(member, "alice")


def test_add(member, root, alice):
    mallory = User(member, "mallory")
    token = invite(root, "alice", "--description", "on call")
    expect(root("trust", "list-tokens", "-f", "csv"), "alice,\n")
    mailed = "\r\n".join(["Client alice certificate add token:", *textwrap.wrap(token, 76), ""])
    expect(alice("remote", "add", "r", "-", text=mailed),
           "Client certificate created\nRemote r added\n")
    expect(root("trust", "list-tokens", "-f", "csv"), "")
    for path in (alice.folder, *alice.folder.rglob("*")):
        expect(stat.S_IMODE(path.stat().st_mode), 0o700 if path.is_dir() else 0o600, path)
    fingerprint = Certificate(alice.folder, "client").fingerprint
    assert re.fullmatch(rf"alice,client,on call,{fingerprint[:12]},2\d+/\d\d/\d\d \d\d:\d\d UTC\n",
                        root("trust", "list", "-f", "csv"))
    server = root("trust", "get-fingerprint").strip()
    expect(server, fingerprint_of(server_certificate(member)))
    expect(alice("remote", "list", "-f", "csv"),
           f"local (current),unix://,,\nr,{https_address(member)},,{server[:12]}\n")

    mallory.fails(1, "Ask an administrator for a new one", "remote", "add", "r", token)
    mallory.fails(1, "doesn't trust this client", "remote", "add", "r", https_address(member),
                  "--fingerprint", server)
    token = invite(root, "mallory")
    mallory.fails(3, "Connection refused", "remote", "add", "r", unused_address(), "--token", token)
    assert "The token wasn't used" in alice.run("remote", "add", "again", token).stderr
    root("trust", "revoke-token", "mallory")
    root.fails(1, "No active certificate add token", "trust", "revoke-token", "mallory")
    mallory.fails(1, "Ask an administrator", "remote", "add", "r", token)
    expect(mallory("remote", "list", "-f", "csv", "-c", "n"), "local (current)\n")

    # The key in the file mustn't reach the server.
    own = Certificate(mallory.folder, "client")
    expect(mallory("remote", "generate-certificate"), f"{own.crt}\n")
    root("trust", "add-certificate", "-", "--name", "alice", text=own.key.read_text() + own.pem)
    mallory("remote", "add", "r", "https://" + https_address(member), "--fingerprint",
            ":".join(textwrap.wrap(server.upper(), 2)))
    expect(mallory("remote", "list", "-f", "csv", "-c", "f").split(), [server[:12]])
    root.fails(1, "Several certificates have", "trust", "remove", "alice")
    root.fails(1, "No certificate has", "trust", "remove", own.fingerprint[:5])
    root("trust", "remove", own.fingerprint[:6])
    for command in ("network", "list"), ("watch",):
        mallory.fails_soon(1, "`lbctl trust list`", "--remote", "r", *command)


def test_wrong_words(member, root, alice):
    before = alice.files()
    address, digits = https_address(member), "0" * 64
    for message, *words in (
            ("exists already", "add", "r", "x"), ("exists already", "rename", "r", "local"),
            ("The name of a remote", "add", "../r", "x"), ("The name of a remote", "switch", ""),
            ("The name of a remote", "rename", "r", "a" * 65),
            ("isn't a token for a client", "add", "new", address),
            ("isn't a token for a client", "add", "new", "e30="),
            ("is given as @FILE", "add", "new", "token.txt"),
            ("damaged or incomplete", "add", "new", "eyJjbGllbnRfbm"),
            ("for a new member", "add", "new", base64.b64encode(b'{"server_name":"n2"}')),
            ("64 hexadecimal", "set-fingerprint", "r", digits + "00"),
            ("either --token or", "add", "new", address, "--token=x", "--fingerprint", digits),
            ("64 hexadecimal", "set-fingerprint", "r", digits[1:]),
            ("An address must be", "set-url", "r", address + ","),
            ("1 to 64 addresses", "set-url", "r", ",".join([address] * 65)),
            ("doesn't exist", "switch", "nope"), ("is the socket", "remove", "local")):
        alice.fails(2, message, "remote", *words)
    alice.fails(3, "isn't the pinned one", "remote", "set-fingerprint", "r", digits)
    expect(alice.files(), before)
    for option in ("--projects", "--project"):
        root.fails(2, "give --restricted and --projects", "trust", "add", "x", option, "web")
    root.fails(2, "The keys are", "trust", "set", "alice", "fingerprint=0")
    root.fails(2, "has no certificate", "trust", "add-certificate", alice.folder / "client.key")
    expect(root("trust", "list-tokens", "-f", "csv"), "")


def test_choice(member, alice):
    def user(*words, **variables):
        return json.loads(alice("query", "/1.0", *words, **variables))["auth_user_method"]

    alice.fails(3, "`lbctl remote switch NAME`", "lb", "list", "--socket", alice.home / "none")
    expect(user("--remote", "r"), "tls")
    expect(user(LBSTATE_REMOTE="r"), "tls")
    expect(user("--socket", member.socket, LBSTATE_REMOTE="r"), "unix")
    expect(user("--remote", "r", LBSTATE_SOCKET=member.socket), "tls")
    alice.fails(2, "either --remote or --socket", "version", "--remote=r", "--socket=/x")
    alice.fails(2, "are set", "version", LBSTATE_REMOTE="r", LBSTATE_SOCKET=member.socket)
    alice("remote", "switch", "again")
    alice.fails(2, "The default remote can't", "remote", "remove", "again")
    alice("remote", "rename", "again", "other")
    expect(alice("remote", "get-default"), "other\n")
    expect(user(), "tls")
    expect(user(LBSTATE_SOCKET=member.socket), "unix")

    # Each remote has its own project.
    alice("project", "switch", "web")
    expect(alice("project", "get-current"), "web\n")
    expect(alice("project", "get-current", "--remote", "r"), "default\n")
    expect(alice("project", "get-current", "--remote", "local"), "default\n")

    # A damaged default never leads to the socket, and doesn't prevent its own repair.
    (alice.folder / "remotes/other.json").write_text("{}")
    alice.fails(2, "remotes/other.json is damaged", "version")
    assert "Warning" in alice.run("remote", "list").stderr
    alice("remote", "switch", "r")
    alice("remote", "remove", "other")

    first, second = unused_address(), unused_address()
    alice("remote", "set-url", "r", f"{first},{second}")
    alice.fails(3, f"{second}: Connection refused. Also tried: {first} (Connection refused)",
                "project", "create", "never")
    alice("remote", "set-url", "r", f"{first},{https_address(member)}")
    expect(user(), "tls")
    alice("remote", "set-url", "r", https_address(member))


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True


@pytest.mark.parametrize("name, host", [("by-name", "localhost"), ("by-ipv6", "[::1]")])
def test_kinds_of_addresses(member, root, name, host):
    if host == "[::1]" and not has_ipv6():
        pytest.skip("the loopback interface has no IPv6 address")
    address = f"{host}:{unused_address().split(':')[1]}"
    set_address(member, address)
    wait_for(address, lambda: member.get("/1.0")["environment"]["addresses"] == [address])
    user = enrol(member, root, name)
    expect(json.loads(user("remote", "list", "-f", "json"))[1]["addresses"], [address])
    user("remote", "set-url", "r", f"{host}:1,{address}")
    since = str(member.get("/2.0")["revision"])
    user("project", "set", "web", f"user.host={host}")
    with subprocess.Popen([LBCTL, "watch", "--all-projects", "--since", since], text=True,
                          env=user.environment, stdout=subprocess.PIPE) as watch:
        line = watch.stdout.readline()
        watch.terminate()
    assert "update project web" in line, line
    root("trust", "remove", name)
    enable_https(member)
    wait_for("the port", lambda: member.get("/1.0")["environment"]["addresses"] == [
        https_address(member)])


def test_own_certificate(member, root):
    user = User(member, "dave")
    user.folder.mkdir(parents=True)
    words = ("remote", "add", "r", https_address(member), "--fingerprint",
             root("trust", "get-fingerprint").strip())
    own = make_certificate(user.folder, "client")
    # `openssl req` makes no certificate for the past. The client doesn't check its own signature.
    der = ssl.PEM_cert_to_DER_cert(own.pem)
    own.crt.write_text(ssl.DER_cert_to_PEM_cert(re.sub(rb"\d{12}Z", b"200101000000Z", der)))
    user.fails(2, "lbctl's certificate has expired. For a new one", *words)
    own.key.unlink()
    user.fails(2, "lacks one of its two files", "remote", "generate-certificate")
    make_certificate(user.folder, "client", key=("rsa:512",))
    user.fails(3, "too weak for TLS. For a new one", *words)


def test_commands(root, alice):
    alice("lb", "create", "ovn0", "198.18.0.1", "--port", "tcp:80", "--backend", "10.0.0.5:80",
          "healthcheck=true")
    alice("lb", "backend", "weight", "ovn0", "198.18.0.1", "10.0.0.5", "3")
    alice("config", "set", "user.a=b")
    alice("export", "backup.json")
    alice("export", "--format", "yaml", "all.yaml")
    for command in (("import", "backup.json"), ("apply", "all.yaml")):
        alice("lb", "delete", "ovn0", "198.18.0.1")
        alice(*command)
    alice("diff", "all.yaml")
    for command in ("lb list", "lb info ovn0 198.18.0.1", "network info ovn0", "project list",
                    "config show", "version", "sql .tables", "trust list", "trust show alice"):
        expect(alice(*command.split()), root(*command.split()), command)
    assert "Offline backends: 0" in alice("status")
    last = json.loads(alice("history", "--format", "json"))[0]
    expect((last["type"], last["requestor"]["name"]), ("create", "alice"))
    alice("revert", str(last["revision"]))
    alice("apply", "all.yaml")
    for command in ("enable", "join x", "meet a", "move a", "replace-copy", "rotate-key"):
        alice.fails(2, "Run it on that member's machine", "cluster", *command.split())


def test_rights(member, root):
    bob = enrol(member, root, "bob", "--restricted", "--projects", "web")
    expect(bob("project", "list", "-f", "csv", "-c", "n"), "web (current)\n")
    bob.fails(1, "`lbctl project list`", "network", "list", "--project", "default")
    bob.fails(1, "Error: ", "trust", "list")
    invite(root, "bob", "--restricted", "--projects", "web")
    for verb in "list", "list-tokens":
        for form in "compact", "markdown":
            listed = root("trust", verb, "-f", form)
            assert re.search(r"bob\b.*\bclient\b.*\byes\W+web\b", listed), listed
    assert re.search(r"^bob,client,,\w+,[^,]+$", root("trust", "list", "-f", "csv"), re.M)
    assert "bob,client,yes,web\n" in root("trust", "list", "-f", "csv", "-c", "ntrp")
    expect(root("trust", "list-tokens", "-f", "csv"), "bob,\n")
    root("trust", "revoke-token", "bob")
    root("trust", "set", "bob", "restricted=false", "projects=", "type=read-only")
    assert "198.18.0.1" in bob("lb", "list", "--project", "default")
    bob.fails_soon(1, "Error: ", "project", "create", "more")
    root("trust", "edit", "bob", text=root("trust", "show", "bob").replace("read-only", "client"))
    bob("project", "create", "more")
    root("trust", "set", "bob", "name=aaron")
    expect(root("trust", "list", "-f", "csv", "-c", "n"), "aaron\nalice\n")
    root("trust", "remove", "aaron")


def test_the_manual_makes_a_safe_tenant(member, root):
    manual = (pathlib.Path(__file__).parents[2] / "doc/how-to/tenants.md").read_text()
    commands = re.findall(r"^    lbctl (.*)", manual.split("## Create the tenant")[1], re.M)[:3]
    results = [root.run(*command.replace("web", "shop").split()) for command in commands]
    expect([(result.returncode, result.stderr) for result in results], [(0, "")] * 3)
    tenant = User(member, "shop", LBSTATE_REMOTE="r")
    tenant("remote", "add", "r", results[2].stdout.split()[-1])
    tenant("lb", "create", "lan", "192.0.2.65", "--port", "tcp:80", "--backend", "10.1.0.5")
    tenant.fails(1, "No allowed uplink", "network", "create", "mine", "--type", "ovn")
    root("trust", "remove", "bob")

    rights = "--restricted", "--projects", "shop,web"
    warned = [re.findall(r"The project (\w+) isn't restricted", root.run("trust", *words).stderr)
              for words in (("add", "open", *rights), ("add", "open", *rights, "--type=read-only"),
                            ("add-certificate", Certificate(tenant.folder, "client").crt, *rights))]
    expect(warned, [["web"], [], ["web"]])
    root("trust", "revoke-token", "open")
    root("trust", "remove", "client.crt")


def test_new_key(member, root, alice):
    carol = enrol(member, root, "carol")
    result = alice.run("cluster", "update-certificate")
    assert (result.returncode, result.stderr) == (0, ""), result
    carol.fails(3, "`lbctl remote set-fingerprint`", "project", "create", "never")
    carol("remote", "set-fingerprint", "r", alice("trust", "get-fingerprint").strip())
    assert "never" not in carol("project", "list")


def test_renewal(member, root):
    erin, older = enrol(member, root, "erin"), enrol(member, root, "older")
    file = older.folder / "remotes/r.json"
    name = "-addext", f"subjectAltName=DNS:{SERVER_NAME}"
    own = make_certificate(root.home, "server", *name)

    def renew(user, days):
        subprocess.run(["openssl", "req", "-x509", "-subj", "/CN=server", "-key", own.key, "-out",
                        own.crt, "-days", str(days), *name], check=True, capture_output=True)
        user("cluster", "update-certificate", own.crt, own.key)
        wait_for("the certificate", lambda: ssl.get_server_certificate(
            tuple(https_address(member).rsplit(":", 1))) == own.pem)

    def warnings():
        return [problem["cause"] for problem in member.get("/internal/traffic/status")["problems"]
                if problem["topic"] == "certificate"]

    def days_left():
        with member.send("GET", "/1.0/metrics") as response:
            ends = re.findall(r'_expiry_timestamp_seconds{of="(\w+)"} (\d+)',
                              response.read().decode())
        return {of: round((int(end) - time.time()) / 86400) for of, end in ends}

    expect(warnings(), [])
    renew(root, 10)
    for user in erin, older:
        user.fails(3, "isn't the pinned one", "project", "list")
        user("remote", "set-fingerprint", "r", own.fingerprint)
    # Release 0.3.0 has saved no key.
    file.write_text(json.dumps({**json.loads(file.read_text()), "keys": None}))
    older("project", "list")
    root("trust", "add-certificate", make_certificate(root.home, "brief", "-days", "5").crt)
    expect(warnings(), [f"{subject} expires within 14 days" for subject in (
        "The server's certificate", "The certificate of a client")])
    expect(days_left(), {"server": 10, "client": 5})
    root("trust", "remove", "brief.crt")
    for user, days in (erin, 20), (root, 30):
        renew(user, days)
        expect(erin("project", "list"), older("project", "list"))
    expect((warnings(), days_left()["server"]), ([], 30))

    expired = Certificate(erin.folder, "client")
    der = ssl.PEM_cert_to_DER_cert(expired.pem)
    expired.crt.write_text(ssl.DER_cert_to_PEM_cert(re.sub(rb"\d{12}Z", b"200101000000Z", der)))
    erin.fails(1, "lbctl's certificate has expired. For a new one", "project", "list")
    root("trust", "remove", "erin", "older")


def test_examples(member, root):
    """examples.sh runs those of the other commands."""
    user = User(member, "examples", PATH=f"{LBCTL.parent}:{os.environ['PATH']}")
    make_certificate(user.home, "prometheus")
    (user.home / "token.txt").write_text(invite(root, "bob"))
    (user.home / "fingerprint.txt").write_text(root("trust", "get-fingerprint"))
    commands = {
        "remote": "generate-certificate add get-default list switch set-fingerprint",
        "trust": "add-certificate show edit add list-tokens revoke-token get-fingerprint list set"}
    order = [(group, name) for group, names in commands.items() for name in names.split()]
    order += [("trust", "remove"), *(("remote", name) for name in ("set-url", "rename", "remove"))]
    for group, name in order:
        if (group, name) == ("trust", "add-certificate"):
            user("remote", "switch", "local")
            user.environment["LBSTATE_SOCKET"] = member.socket
        if (group, name) == ("remote", "remove"):
            user("remote", "rename", "berlin", "prod")
        subprocess.run(["sh", "-ec", user(group, name, "--help").split("\nExample:\n")[1]],
                       cwd=user.home, env=user.environment, stdin=subprocess.DEVNULL,
                       stdout=subprocess.DEVNULL, check=True)
    for group in commands:
        listed = re.findall(r"^  ([a-z-]+)", user(group, "--help").split("\n\n")[2], re.M)
        expect(sorted(listed), sorted(name for of, name in order if of == group))
