#!/usr/bin/python3
"""The lists of lbctl: their columns, on narrow terminals, and without a majority."""
import contextlib
import fcntl
import json
import os
import signal
import struct
import subprocess
import termios

from records import CURRENT, UPLINK, expect, running_cluster, step, wait_for

SUBNET_V6 = "fd42:1234:5678:9abc::1/64"
LISTEN_V6 = "2001:db8:5:1234:5678:9abc:def0:10"
TARGET_V6 = "fd42:1234:5678:9abc::11"


def lbctl(line):
    return member.lbctl(*line.split())


def on_terminal(width, line):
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


def add_records():
    member.call("POST", "/1.0/networks", {
        **UPLINK, "config": {**UPLINK["config"], "ipv6.routes": "2001:db8:5::/48"}})
    lbctl("network create ovn0 --type ovn network=up ipv4.address=10.100.100.1/24 ipv4.nat=true "
          f"ipv6.address={SUBNET_V6} ipv6.nat=true --description production")
    lbctl("lb create ovn0 198.18.100.100 --description web --port tcp:80,443 --port udp:53 "
          "--backend 10.100.100.11:8080 --backend 10.100.100.12")
    lbctl(f"lb create ovn0 {LISTEN_V6} --port tcp:80 --backend [{TARGET_V6}]:8080")
    lbctl("forward create ovn0 198.18.100.200 target_address=10.100.100.13")
    lbctl("forward port add ovn0 198.18.100.200 tcp 25 10.100.100.14 2525")


def tables_have_ports_and_targets():
    expect(rows(lbctl("lb list ovn0")), [
        ["LISTEN ADDRESS", "DESCRIPTION", "PORTS", "LISTEN PORTS", "BACKENDS"],
        ["198.18.100.100", "web", "2", "tcp:80,443 udp:53", "10.100.100.11:8080 10.100.100.12"],
        [LISTEN_V6, "", "1", "tcp:80", f"[{TARGET_V6}]:8080"]])
    expect(rows(lbctl("forward list"))[1],
           ["ovn0", "198.18.100.200", "", "10.100.100.13", "1", "tcp:25", "10.100.100.14:2525"])

    targets = [f"10.100.100.{i}" for i in range(20, 30)]
    lbctl("lb create ovn0 198.18.0.1 --port tcp:80 --backend " + " --backend ".join(targets))
    expect(rows(lbctl("lb list ovn0 -c b"))[1], [" ".join(targets[:8]) + " and 2 more"])
    lbctl("lb delete ovn0 198.18.0.1")


def other_formats_keep_their_columns():
    expect(lbctl("lb list ovn0 -f csv"), f"198.18.100.100,web,2\n{LISTEN_V6},,1\n")
    expect(lbctl("forward list ovn0 -f csv"), "198.18.100.200,,10.100.100.13,1\n")
    expect(lbctl("lb list ovn0 -f compact").split()[:5],
           ["LISTEN", "ADDRESS", "DESCRIPTION", "PORTS", "198.18.100.100"])
    expect(json.loads(lbctl("lb list ovn0 -f json")),
           member.get("/1.0/networks/ovn0/load-balancers?recursion=1"))


def no_address_is_split():
    for line, addresses in [
            ("network list", ["10.100.100.1/24", SUBNET_V6]),
            ("network list --all-projects", ["10.100.100.1/24", SUBNET_V6]),
            ("lb list ovn0", ["198.18.100.100", LISTEN_V6, f"[{TARGET_V6}]:8080"]),
            ("forward list ovn0", ["198.18.100.200", "10.100.100.13", "10.100.100.14:2525"]),
            ("cluster list", [m.address for m in cluster.members])]:
        for width in 80, 60, 10:
            table = on_terminal(width, line)
            assert all(address in table for address in addresses), table
            widths = {len(row) for row in table.splitlines() if row[:1] in ("+", "|")}
            assert len(widths) == 1 and (width < 80 or max(widths) <= width), table
    expect(rows(on_terminal(80, "network list"))[1][:2], ["ovn0", "ovn"])


def local_reads_need_no_majority():
    lines = ["lb list ovn0", "lb list", "lb list --all-projects", "lb show ovn0 198.18.100.100",
             "forward list", "forward get ovn0 198.18.100.200 target_address",
             "network list type=ovn", "network show ovn0", "project list", "project show default"]
    before = [lbctl(line) for line in lines]
    wait_for("the copy", lambda: member.request("GET", "/1.0/networks/ovn0?consistency=local")[1]
             == member.request("GET", "/1.0/networks/ovn0")[1])
    cluster.members[1].stop(signal.SIGKILL)
    for line, output in zip(lines, before):
        words = [CURRENT.lbctl, "--socket", member.socket, *line.split(), "--local"]
        result = subprocess.run(words, capture_output=True, text=True)
        expect(result.stdout, output, f"{line}: {result.stderr}")
    member.stop(signal.SIGKILL)


with running_cluster(CURRENT, CURRENT) as cluster:
    cluster.await_voters(2)
    member = cluster.members[0]
    add_records()
    for case in (tables_have_ports_and_targets, other_formats_keep_their_columns,
                 no_address_is_split, local_reads_need_no_majority):
        step(case.__name__)
        case()
