"""The lists of lbctl: their columns, on narrow terminals, and without a majority."""
import contextlib
import fcntl
import json
import os
import signal
import struct
import subprocess
import termios

import pytest
import yaml

from cluster import CURRENT, running_cluster, wait_for
from records import UPLINK, expect

SUBNET_V6 = "fd42:1234:5678:9abc::1/64"
LISTEN_V6 = "2001:db8:5:1234:5678:9abc:def0:10"
TARGET_V6 = "fd42:1234:5678:9abc::11"
DEFAULTS = {"weight": 1, "state": "active", "backup": False}


def lbctl(member, line):
    return member.lbctl(*line.split())


def on_terminal(member, width, line):
    screen, terminal = os.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 24, width, 0, 0))
    text = b""
    with subprocess.Popen([CURRENT.lbctl, "--socket", member.socket, *line.split()],
                          stdin=subprocess.DEVNULL, stdout=terminal) as process:
        os.close(terminal)
        with contextlib.suppress(OSError):  # EIO at the end.
            while part := os.read(screen, 4096):
                text += part
    os.close(screen)
    expect(process.returncode, 0, line)
    return text.decode().replace("\r", "")


def rows(table):
    return [[cell.strip() for cell in line.split("|")[1:-1]]
            for line in table.splitlines() if line.startswith("|")]


def add_records(member):
    member.call("POST", "/1.0/networks", {
        **UPLINK, "config": {**UPLINK["config"], "ipv6.routes": "2001:db8:5::/48"}})
    lbctl(member, "network create ovn0 --type ovn network=up ipv4.address=10.100.100.1/24 "
          f"ipv4.nat=true ipv6.address={SUBNET_V6} ipv6.nat=true --description production")
    lbctl(member, "lb create ovn0 198.18.100.100 --description web --port tcp:80,443 --port udp:53 "
          "--backend 10.100.100.11:8080 --backend 10.100.100.12")
    lbctl(member, f"lb create ovn0 {LISTEN_V6} --port tcp:80 --backend [{TARGET_V6}]:8080")
    lbctl(member, "forward create ovn0 198.18.100.200 target_address=10.100.100.13")
    lbctl(member, "forward port add ovn0 198.18.100.200 tcp 25 10.100.100.14 2525")


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT))
    cluster.await_voters(2)
    add_records(cluster.members[0])
    return cluster


@pytest.fixture(scope="module")
def member(cluster):
    return cluster.members[0]


def test_tables_have_ports_and_targets(member):
    expect(rows(lbctl(member, "lb list ovn0")), [
        ["LISTEN ADDRESS", "DESCRIPTION", "PORTS", "LISTEN PORTS", "BACKENDS"],
        ["198.18.100.100", "web", "2", "tcp:80,443 udp:53", "10.100.100.11:8080 10.100.100.12"],
        [LISTEN_V6, "", "1", "tcp:80", f"[{TARGET_V6}]:8080"]])
    expect(rows(lbctl(member, "forward list"))[1],
           ["ovn0", "198.18.100.200", "", "10.100.100.13", "1", "tcp:25", "10.100.100.14:2525"])

    targets = [f"10.100.100.{i}" for i in range(20, 30)]
    lbctl(member,
          "lb create ovn0 198.18.0.1 --port tcp:80 --backend " + " --backend ".join(targets))
    expect(rows(lbctl(member, "lb list ovn0 -c b"))[1], [" ".join(targets[:8]) + " and 2 more"])
    lbctl(member, "lb delete ovn0 198.18.0.1")


def test_other_formats_keep_their_columns(member):
    expect(lbctl(member, "lb list ovn0 -f csv"), f"198.18.100.100,web,2\n{LISTEN_V6},,1\n")
    expect(lbctl(member, "forward list ovn0 -f csv"), "198.18.100.200,,10.100.100.13,1\n")
    expect(lbctl(member, "lb list ovn0 -f compact").split()[:5],
           ["LISTEN", "ADDRESS", "DESCRIPTION", "PORTS", "198.18.100.100"])
    expect(json.loads(lbctl(member, "lb list ovn0 -f json")), [
        {**record, "backends": [backend | DEFAULTS for backend in record["backends"]]}
        for record in member.get("/1.0/networks/ovn0/load-balancers?recursion=1")])


def test_no_address_is_split(cluster, member):
    for line, addresses in [
            ("network list", ["10.100.100.1/24", SUBNET_V6]),
            ("network list --all-projects", ["10.100.100.1/24", SUBNET_V6]),
            ("lb list ovn0", ["198.18.100.100", LISTEN_V6, f"[{TARGET_V6}]:8080"]),
            ("forward list ovn0", ["198.18.100.200", "10.100.100.13", "10.100.100.14:2525"]),
            ("cluster list", [m.address for m in cluster.members])]:
        for width in 80, 60, 10:
            table = on_terminal(member, width, line)
            assert all(address in table for address in addresses), table
            widths = {len(row) for row in table.splitlines() if row[:1] in ("+", "|")}
            assert len(widths) == 1 and (width < 80 or max(widths) <= width), table
    expect(rows(on_terminal(member, 80, "network list"))[1][:2], ["ovn0", "ovn"])


def test_wide_records_are_turned(member):
    target = "[fd42:1234:5678:9abc:1111:2222:3333:4444]:8000-8010"
    lbctl(member, "lb create ovn0 2001:db8:5::1 --description shop --port udp:9000-9010 "
          f"--backend {target}")
    table = on_terminal(member, 80, "lb list")
    expect(rows(table)[6:12], [
        ["NETWORK", "ovn0"], ["LISTEN ADDRESS", "2001:db8:5::1"], ["DESCRIPTION", "shop"],
        ["PORTS", "1"], ["LISTEN PORTS", "udp:9000-9010"], ["BACKENDS", target]], table)
    assert max(map(len, table.splitlines())) <= 80, table
    lbctl(member, "lb delete ovn0 2001:db8:5::1")
    for width in range(40, 130, 7):
        cells = " ".join(sum(rows(on_terminal(member, width, "lb list ovn0 -c ldP")), [])).split()
        assert {"LISTEN", "DESCRIPTION", "udp:53", "tcp:80"} <= set(cells) or width < 51, cells


def test_a_lan_shows_its_routes(member):
    lbctl(member,
          "network create lan --type lan ipv4.routes=203.0.113.80/28 ipv6.routes=2001:db8:6::/64")
    expect(rows(on_terminal(member, 80, "network list lan"))[1][:4],
           ["lan", "lan", "203.0.113.80/28", "2001:db8:6::/64"])
    expect(lbctl(member, "network list lan -f csv"), "lan,lan,YES,,,,0,CREATED\n")


def test_states_and_weights_are_shown(member):
    lb = "lan 203.0.113.80"
    lbctl(member, f'lb create {lb} --port tcp:80 --description "state": --backend '
          + " --backend ".join(f"203.0.113.{i}" for i in range(1, 11)))
    cells = lbctl(member, "lb list lan -f csv -c lb")
    plain = member.get("/1.0/networks/lan/load-balancers/203.0.113.80")
    expect(yaml.safe_load(lbctl(member, f"lb show {lb}")), plain)
    assert "Weighted" not in lbctl(member, "status") and "#" not in lbctl(member, f"lb show {lb}")
    for change in ("drain {} 203.0.113.1", "disable {} 203.0.113.2", "weight {} 203.0.113.2 5",
                   "weight {} 203.0.113.3 777", "drain {} 203.0.113.10"):
        lbctl(member, "lb backend " + change.format(lb))
    marks = {1: "drained", 2: "disabled, weight 5", 3: "weight 777", 10: "drained"}

    fields = {1: {"state": "drain"}, 2: {"weight": 5, "state": "off"}, 3: {"weight": 777},
              10: {"state": "drain"}}

    def record(defaults):
        return {**plain, "backends": [backend | defaults | fields.get(i, {})
                                      for i, backend in enumerate(plain["backends"], 1)]}

    expect(lbctl(member, "lb list lan -f csv -c lb"), cells)
    expect(yaml.safe_load(lbctl(member, f"lb show {lb} -f yaml")), record({}))
    expect(json.loads(lbctl(member, f"lb show {lb} -f json")), record({}))
    for options in "-f json", "-f yaml", "-f json --problems":
        expect(yaml.safe_load(lbctl(member, f"lb list lan {options}")), [record(DEFAULTS)])
    info = json.loads(lbctl(member, f"lb info {lb} -f json --timeout 60"))
    expect([(row["state"], row["weight"]) for row in info.pop("backends")
            if row["name"] == "203.0.113.2"], [("off", 5)])
    expect(sorted(info.pop("connections_at_move")), ["code", "survive", "text"])
    expect(info, {"backend_health": None, "served": True, "holder": None, "health": None,
                  "connections_unknown": "The address has no holder"})
    shown = lbctl(member, f"lb show {lb}")
    expect(shown, lbctl(member, f"lb show {lb} -f yaml") +
           "".join(f"# Backend 203.0.113.{i}: {marks[i]}\n" for i in marks))
    subprocess.run([CURRENT.lbctl, "--socket", member.socket, "lb", "edit", *lb.split()],
                   input=shown, text=True, check=True)
    expect(lbctl(member, f"lb show {lb}"), shown)
    for line in "lb list lan", "lb list --all-projects":
        assert ("203.0.113.1 (drained) 203.0.113.2 (disabled, weight 5) 203.0.113.3 (weight 777) "
                "203.0.113.4 203.0.113.5 203.0.113.6 203.0.113.7 203.0.113.8 and 2 more "
                "(1 drained, disabled or weighted)") in lbctl(member, line)
    for checks in "false", "true":
        lbctl(member, f"lb set {lb} healthcheck={checks}")
        info = lbctl(member, f"lb info {lb}")
        for i, mark in marks.items():
            expect(info.count(f"  203.0.113.{i} (203.0.113.{i}): {mark}\n"), 1, info)
    lines = {i: f"  {lb} -> 203.0.113.{i}: {marks[i]}\n" for i in marks}
    status = lbctl(member, "status --timeout 60")
    assert (f"Drained or disabled backends: 3\n{lines[1]}{lines[2]}{lines[10]}\n"
            f"Weighted backends: 2\n{lines[2]}{lines[3]}") in status, status


def test_states_are_shown_beyond_the_first_page(member):
    def create(i):
        backend = {"name": "b", "target_address": "10.100.100.11", "state": "drain"}
        return {"op": "create", "kind": "load-balancer", "network": "ovn0",
                "record": {"listen_address": f"198.19.{i // 200}.{i % 200 + 1}",
                           "backends": [backend]}}

    for first in 0, 550:
        operations = [create(first + i) for i in range(550)]
        expect(member.request("POST", "/2.0/transactions", {"operations": operations})[0], 200)
    expect(lbctl(member, "lb list ovn0").count("10.100.100.11 (drained)"), 1100)
    expect(lbctl(member, "lb list ovn0 -f json").count('"state":"drain"'), 1100)
    status = json.loads(lbctl(member, "status -f json --timeout 60"))
    expect((status["inactive_backends"], len(status["inactive"])), (1103, 100))


def test_local_reads_need_no_majority(cluster, member):
    lines = ["lb list ovn0", "lb list", "lb list --all-projects", "lb show ovn0 198.18.100.100",
             "forward list", "forward get ovn0 198.18.100.200 target_address",
             "network list type=ovn", "network show ovn0", "project list", "project show default",
             "lb list -c lhH", "lb list --problems", "host list"]
    before = [lbctl(member, line) for line in lines]
    wait_for("the copy", lambda: member.request("GET", "/1.0/networks/ovn0?consistency=local")[1]
             == member.request("GET", "/1.0/networks/ovn0")[1])
    cluster.members[1].stop(signal.SIGKILL)
    for line, output in zip(lines, before):
        words = [CURRENT.lbctl, "--socket", member.socket, *line.split(), "--local"]
        result = subprocess.run(words, capture_output=True, text=True)
        expect(result.stdout, output, f"{line}: {result.stderr}")
    for line in "lb list", "history":
        words = [CURRENT.lbctl, "--socket", member.socket, *line.split(), "--timeout", "5"]
        note, error = subprocess.run(words, capture_output=True, text=True).stderr.splitlines()
        assert note.startswith("Still waiting") and "--local" in note and "--local" in error, error
    member.stop(signal.SIGKILL)
