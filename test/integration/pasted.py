"""lbctl reads text as echo, mail and the editors of Windows leave it."""
import json
import os
import subprocess

import pytest

from cluster import CURRENT, running_cluster
from remote_common import enable_https

MARK = "\ufeff"


@pytest.fixture(scope="module")
def member(keep):
    return keep(running_cluster(CURRENT)).members[0]


def lbctl(member, *words, text="", code=0):
    """Returns the output, and then the errors."""
    environment = {key: value for key, value in os.environ.items() if "LBSTATE_" not in key}
    result = subprocess.run([CURRENT.lbctl, *words], input=text.encode(), capture_output=True,
                            env={**environment, "LBSTATE_CONF": str(member.state.parent / "conf")})
    assert result.returncode == code, result
    return (result.stdout + result.stderr).decode()


def local(member, *words, **options):
    return lbctl(member, "--socket", member.socket, *words, **options)


def test_values(member):
    for text, value in (("a b\n", "a b"), (f"{MARK}b\r\n", "b"), ("c\n\n", "c"), (" d ", " d "),
                        ("two\nlines\n", "two\nlines\n"), ("\n", None)):
        local(member, "config", "set", "user.a=-", text=text)
        assert member.get("/1.0")["config"].get("user.a") == value, text


def test_what_a_probe_sends_keeps_its_bytes(member):
    record = ("lan", "192.0.2.1")
    local(member, "network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.0/28")
    local(member, "lb", "create", *record, "--port", "tcp:80", "--backend", "10.0.0.1:6379",
          "healthcheck=true", "healthcheck.send=-", text="PING\r\n")
    local(member, "lb", "set", *record, "tcp.80.healthcheck.send", "-", text=f"{MARK}QUIT\n")
    for key in "healthcheck.expect", "user.healthcheck.send":
        local(member, "lb", "set", *record, f"{key}=-", text="PONG\n")
    assert member.get("/1.0/networks/lan/load-balancers/192.0.2.1")["config"] == {
        "healthcheck": "true", "healthcheck.send": "PING\r\n",
        "tcp.80.healthcheck.send": f"{MARK}QUIT\n", "healthcheck.expect": "PONG",
        "user.healthcheck.send": "PONG"}


def test_the_project_file(member):
    local(member, "project", "create", "web")
    local(member, "project", "switch", "web")
    file = member.state.parent / "conf/project"
    file.write_bytes(f"{MARK}web \r\n".encode())
    assert local(member, "project", "get-current") == "web\n"
    file.unlink()


def test_a_lan_is_imported_as_a_network(member):
    def export(name):
        return json.dumps({"networks": [{"name": name, "type": "lan", "config": {}}]})

    report = local(member, "import", "-", text=export("a"))
    assert "networks:       1 created" in report and "uplinks:        0 created" in report, report
    report = json.loads(local(member, "import", "-", "--format", "json", text=export("b")))
    assert (report["uplinks"]["created"], report["networks"]["created"]) == (1, 0), report


def test_tokens_and_remotes(member):
    enable_https(member)
    token = local(member, "trust", "add", "alice", "-q").strip()
    assert "character U+201C" in lbctl(member, "remote", "add", "r", f"\u201c{token}\u201d", code=2)
    lbctl(member, "remote", "add", "r", "-", text=f"{MARK}{token[:50]} {token[50:]}\r\n")
    default, remote = (member.state.parent / "conf" / name
                       for name in ("default-remote", "remotes/r.json"))
    default.write_bytes(f"{MARK}r \r\n".encode())
    remote.write_text(remote.read_text(), encoding="utf-8-sig", newline="\r\n")
    assert lbctl(member, "remote", "get-default") == "r\n"
    assert "alice" in lbctl(member, "trust", "list")
    default.write_text("r\r\n", encoding="utf-16")
    assert "default-remote is in UTF-16" in lbctl(member, "trust", "list", code=2)
