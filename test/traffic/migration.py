"""A pair with keepalived, HAProxy and Redis follows doc/how-to/migrate.md under traffic.

HAProxy balances a web service at one VIP. Another VIP leads to Redis on keepalived's master, which
is n2. So that VIP isn't where lbstate would put it by itself, and a write to n1 fails.
"""
import collections
import concurrent.futures
import contextlib
import json
import os
import shlex
import shutil
import signal
import threading
import time

import pytest

from fixture import await_text, blocks, running_site
from lab import LIMIT_S, running_lab, wait_for
from needs import require
from peers import Server, connect, exchange
from waiting import step

GUIDE = "doc/how-to/migrate.md"
WEB, DATABASE = "192.0.2.80", "192.0.2.81"
INTERVAL_S = 0.05
KEEPALIVED = f"""
global_defs {{
    script_user root
}}
vrrp_script redis {{
    script "/usr/bin/redis-cli ping"
    interval 2
    timeout 20
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 1
    priority %(priority)d
    virtual_ipaddress {{
        {WEB}/24
    }}
}}
vrrp_instance database {{
    interface eth0
    virtual_router_id 2
    priority %(priority)d
    nopreempt
    notify_master "%(record)s notify_master"
    notify_backup "%(record)s notify_backup"
    notify_fault "%(record)s notify_fault"
    notify_stop "%(record)s notify_stop"
    notify "%(record)s notify"
    track_script {{
        redis
    }}
    virtual_ipaddress {{
        {DATABASE}/32
    }}
}}
"""
HAPROXY = f"""
defaults
    mode tcp
    timeout connect 20s
    timeout client 1h
    timeout server 1h
    timeout check 20s
listen web
    bind {WEB}:80
    option httpchk GET /up
    server b1 192.0.2.4:8080 check
    server b2 192.0.2.5:8080 check
"""

Visit = collections.namedtuple("Visit", "address opened ended answer")


class Pair:
    def __init__(self, lab):
        self.lab = lab
        self.nodes = self.backup, self.master = lab.add_cluster(2)
        self.client = lab.add_host("client", 100)
        self.client.sysctl("net.ipv4.neigh.eth0.mcast_solicit", LIMIT_S)
        self.servers = [Server(lab.add_host(f"b{i}", 3 + i), 8080) for i in (1, 2)]
        self.keepaliveds = {}
        self.haproxies = {}
        self.enabled = {node: {"haproxy", "keepalived"} for node in self.nodes}
        self.changes = []  # From when to when a VIP changed hands.
        for server in self.servers:
            server.statuses["/up"] = 200
        (lab.folder / "haproxy.cfg").write_text(HAPROXY)
        for node, priority in zip(self.nodes, (100, 200)):
            record = lab.folder / f"{node}-record"
            record.write_text('#!/bin/sh\necho "$1" >>"$0.calls"\n')
            record.chmod(0o755)
            self.file(node).write_text(KEEPALIVED % {"priority": priority, "record": record})
            node.sysctl("net.ipv4.ip_nonlocal_bind", 1)
            self.start_haproxy(node)
            node.spawn("redis", "redis-server", "--save", "", "--protected-mode", "no", "--dir",
                       lab.folder, "--dbfilename", f"{node}.rdb")
            wait_for("Redis", lambda: node.run("redis-cli", "ping"))
        self.backup.run("redis-cli", "replicaof", self.master.ipv4, 6379)
        lab.cleanup.callback(lambda: [self.stop(node) for node in list(self.keepaliveds)])

    def file(self, node):
        return self.lab.folder / f"{node}.conf"

    def calls(self, node):
        """Returns the keywords of the notify scripts that keepalived has run."""
        return (self.lab.folder / f"{node}-record.calls").read_text().split()

    def start_haproxy(self, node):
        self.haproxies[node] = node.spawn("haproxy", "haproxy", "-db", "-n", 1000, "-f",
                                          self.lab.folder / "haproxy.cfg")
        await_text("the listeners", lambda: node.run("ss", "-ltn"), f"{WEB}:80")

    def start(self, node):
        file = self.file(node)
        self.keepaliveds[node] = node.spawn(
            "keepalived", "keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog",
            f"--use-file={file}", f"--pid={file}.pid", f"--vrrp_pid={file}.vrrp")

    def stop(self, node):
        process = self.keepaliveds.pop(node)
        process.terminate()
        process.wait(LIMIT_S)

    def reload(self, node):
        def count():
            return node.log("keepalived").read_text().count("Reload complete")

        n = count()
        self.keepaliveds[node].send_signal(signal.SIGHUP)
        wait_for("the reload", lambda: count() > n)

    def systemctl(self, node, verb, *words):
        """Stands in for systemd."""
        units = set(words) - {"--now"}
        if verb == "enable":
            self.enabled[node] |= units
        elif verb == "disable":
            self.enabled[node] -= units
        for unit in sorted(units) if "--now" in words or "reload" in verb else ():
            running = {"haproxy": self.haproxies, "keepalived": self.keepaliveds}[unit]
            if verb == "disable":
                process = running.pop(node)
                process.terminate()
                process.wait(LIMIT_S)
            elif node not in running:
                assert verb != "reload"
                {"haproxy": self.start_haproxy, "keepalived": self.start}[unit](node)
            elif "reload" in verb:
                self.reload(node)

    def follow(self, block, *nodes):
        """Runs a block of the guide on each of NODES."""
        for node in nodes:
            for line in block:
                if line.startswith("systemctl "):
                    self.systemctl(node, *line.split()[1:])
                else:
                    node.run("sh", "-ec", line.replace("/etc/keepalived/keepalived.conf",
                                                       str(self.file(node))))

    def describe(self):
        """Returns what a way back must restore."""
        return [(self.file(node).read_text(), set(self.enabled[node]), node in self.haproxies,
                 node in self.keepaliveds) for node in self.nodes]

    def run_checks(self, node, folder):
        """Stands in for lbtrafficd-check.socket."""
        socket = self.lab.folder / f"{node}.checks"
        node.spawn("runner", "systemd-socket-activate", "--seqpacket", "--accept", "--inetd",
                   "--listen", socket, self.lab.build.resolve() / "lbtrafficd-check", "--serve",
                   f"--folder={folder}")
        wait_for("the runner", socket.exists)
        node.traffic.stop()
        node.traffic.start(f"--local-checks-socket={socket}")

    def await_keepalived(self, node):
        """Unlike lbstate's addresses, those of keepalived never expire."""
        await_text(f"the addresses of {node}", lambda: node.run("ip", "address", "show",
                                                                "permanent"), WEB, DATABASE)

    def await_owners(self, node):
        def attempt():
            staged = self.master.request("GET", "/internal/traffic/status")["staged"]
            owners = [(each["holder"], each.get("member")) for each in staged]
            return owners == [(node.name, node.name)] * 2
        wait_for(f"the staged VIPs on {node}", attempt)

    @contextlib.contextmanager
    def changing(self):
        start = time.monotonic()
        yield
        self.changes.append((start, time.monotonic()))

    def type(self, line):
        return self.backup.run("bash", "-ec", f"cd {self.lab.folder}; {line}", env={
            "PATH": f"{self.lab.build}:{os.environ['PATH']}",
            "LBSTATE_SOCKET": str(self.backup.socket)})

    @contextlib.contextmanager
    def waiting(self, line):
        """Yields when the command LINE waits. It must succeed afterwards."""
        verb = shlex.split(line)[1:]
        log = self.backup.log(verb[0])
        log.write_text("")
        process = self.backup.spawn(verb[0], self.lab.build / "lbctl", "--socket",
                                    self.backup.socket, *verb)
        await_text("the output", log.read_text, "Waiting until", f"{WEB} (n2)", f"{DATABASE} (n2)")
        yield log
        assert process.wait(LIMIT_S) == 0, log.read_text()

    def visit(self, address):
        """Raises OSError if the handshake fails."""
        with connect(self.client, address, 80 if address == WEB else 6379) as connection:
            opened = time.monotonic()
            try:
                if address == WEB:
                    answer = exchange(connection).backend
                else:
                    connection.sendall(b"INCR writes\r\n")
                    answer = connection.recv(200).decode()
            except OSError:
                answer = ""
            return Visit(address, opened, time.monotonic(), answer)

    @contextlib.contextmanager
    def under_traffic(self):
        """Each client must connect, and none waits for another. A connection may only break if it
        is open while its VIP changes hands."""
        def arrive():
            while not must_stop.wait(INTERVAL_S):
                futures.extend(pool.submit(self.visit, address) for address in (WEB, DATABASE))

        futures, must_stop = [], threading.Event()
        with concurrent.futures.ThreadPoolExecutor(400) as pool:
            arrivals = pool.submit(arrive)
            try:
                yield
            finally:
                must_stop.set()
            arrivals.result()
        visits = [each.result() for each in futures]
        broken = [each for each in visits if not each.answer]
        step(f"{len(broken)} of {len(visits)} connections broke")
        for each in broken:
            assert any(start < each.ended and each.opened < end
                       for start, end in self.changes), each
        assert len(broken) <= 4 * len(self.changes)
        assert {each.answer for each in visits if each.address == WEB} - {""} == {"b1", "b2"}
        writes = [each.answer for each in visits if each.address == DATABASE and each.answer]
        assert writes and [answer for answer in writes if answer[0] != ":"] == []


def command(heading, start):
    lines = [line for block in blocks(GUIDE, heading) for line in block]
    return next(line for line in lines if line.startswith(start))


@pytest.fixture(scope="module")
def pair():
    require("keepalived", "haproxy", "redis-server", "systemd-socket-activate")
    with running_lab() as lab:
        pair = Pair(lab)
        pair.start(pair.master)
        pair.await_keepalived(pair.master)
        pair.start(pair.backup)
        pair.type(command("Convert", "lbctl convert"))
        for node in pair.nodes:
            pair.run_checks(node, shutil.copytree(lab.folder / "local/etc/lbstate/checks",
                                                  lab.folder / f"{node}-checks"))
        wait_for("the records", lambda: pair.type(command("Rehearse", "lbctl apply")))
        pair.await_owners(pair.master)
        yield pair


def test_a_node_reports_at_most_1024_staged_vips():
    def count_answers():
        staged = site.node.request("GET", "/internal/traffic/status")["staged"]
        return str(collections.Counter(each["answered_by"] for each in staged).most_common())

    with running_site(1) as site:
        records = site.lab.folder / "records.json"
        site.node.lbctl("network", "create", "many", "--type", "lan", "parent=eth0",
                        "ipv6.routes=2001:db8:1::/112")
        records.write_text(json.dumps([
            {"kind": "forward", "network": "many", "listen_address": f"2001:db8:1::{i + 1:x}",
             "config": {"traffic.staged": "true"}} for i in range(1025)]))
        site.node.lbctl("apply", records)
        await_text("the status", count_answers, "[('nobody', 1024), ('unknown', 1)]")


def test_failing_check_refuses(pair):
    def refuses():
        result = pair.backup.attempt(pair.lab.build / "lbctl", "--socket", pair.backup.socket,
                                     "take-over", "--timeout", 1)
        assert result.returncode == 1, result.stderr
        return result.stderr

    def stages():
        status = pair.master.request("GET", "/internal/traffic/status")
        return {each["stage"] for each in status["staged"]}

    step("the standby lacks the file of a local check")
    file, = (pair.lab.folder / "n1-checks").iterdir()
    away = file.rename(pair.lab.folder / "away")
    await_text("the status", lambda: pair.backup.lbctl("status"), "can't run")
    assert "service (n1): Its local check" in refuses()
    away.rename(file)

    pair.servers[0].statuses["/up"] = 404
    await_text("the refusal", refuses, "192.0.2.4", "404", "--force")
    assert stages() == {"true"}

    forced = pair.backup.attempt(pair.lab.build / "lbctl", "--socket", pair.backup.socket,
                                 "take-over", "--force", "--timeout", 1)
    assert (forced.returncode, stages()) == (4, {"yield"}), forced.stderr
    assert "`lbctl give-back` ends that" in forced.stderr
    pair.backup.lbctl("give-back", "lan", WEB, DATABASE)
    assert stages() == {"true"}
    pair.servers[0].statuses["/up"] = 200


def test_there_and_back(pair):
    master, backup = pair.master, pair.backup
    scripts_off, stop, (take_over,), stop_haproxy = blocks(GUIDE, "Take over")
    start_haproxy, (give_back,), start, restore = blocks(GUIDE, "Give back")
    await_text("the check", lambda: pair.type(command("Rehearse", "lbctl lb check")), "b1")
    wait_for("a clean status", lambda: "Problems" not in pair.type("lbctl status"))
    wait_for("a clean check", lambda: "offline" not in pair.type(f"lbctl lb check lan {WEB}"))
    with pair.under_traffic():
        step("keepalived restarts, and nobody has the VIPs meanwhile")
        pair.stop(backup)
        with pair.changing():
            pair.stop(master)
        pair.start(master)
        pair.await_keepalived(master)
        pair.await_owners(master)
        pair.start(backup)
        wait_for("the scripts", lambda: pair.calls(master).count("notify_master") == 2)
        wait_for("the scripts", lambda: pair.calls(backup).count("notify_backup") == 2)
        before = pair.describe()

        step("the take-over")
        pair.follow(scripts_off, backup, master)
        n_calls = len(pair.calls(master))
        pair.follow(stop, backup)
        with pair.waiting(take_over) as log, pair.changing():
            pair.follow(stop, master)
        assert log.read_text().count("is served by lbstate on n2") == 2
        pair.follow(stop_haproxy, *pair.nodes)
        pair.type(command("Rehearse", "lbctl apply"))
        assert master.request("GET", "/internal/traffic/status").get("staged", []) == []
        wait_for("a clean status", lambda: pair.type("lbctl status --check"))

        step("the way back")
        pair.follow(start_haproxy, *pair.nodes)
        with pair.changing(), pair.waiting(give_back) as log:
            pair.follow(start, master)
        assert log.read_text().count("the other program has it on n2") == 2
        assert "notify_backup" in log.read_text()
        pair.await_keepalived(master)
        pair.follow(restore, master, backup)
        wait_for("the scripts", lambda: pair.calls(backup).count("notify_backup") == 3)
    assert pair.calls(master)[n_calls:] == ["notify_master"]
    assert pair.describe() == before


def test_way_back_without_quorum(pair):
    master, backup = pair.master, pair.backup
    scripts_off, stop, (take_over,), stop_haproxy = blocks(GUIDE, "Take over")
    start_haproxy, _, start, restore = blocks(GUIDE, "Give back")
    (_, cleanup), = blocks(GUIDE, "Go back without a quorum")
    before = pair.describe()
    pair.follow(scripts_off, backup, master)
    n_calls = len(pair.calls(master))
    pair.follow(stop, backup)
    with pair.waiting(take_over):
        pair.follow(stop, master)
    pair.follow(stop_haproxy, *pair.nodes)
    backup.store.stop()
    for node in backup, master:
        node.traffic.stop()
        node.run(pair.lab.build / "lbtrafficd", *cleanup.split()[1:])
    pair.follow(start_haproxy, *pair.nodes)
    pair.follow(start, master)
    pair.await_keepalived(master)
    pair.follow(restore, master, backup)
    assert pair.calls(master)[n_calls:] == ["notify_master"]
    assert pair.visit(WEB).answer in ("b1", "b2")
    assert pair.visit(DATABASE).answer[0] == ":"
    assert "lbstate" not in master.run("nft", "list", "ruleset")
    assert pair.describe() == before
