"""Clients get the same from keepalived with HAProxy, and from the result of `lbctl convert`.

All cases run side by side on a pair, each with a VIP of its own. Both systems go through the same
faults, and must give the same table of outcomes. kernels/converted.sh has the cases with IPVS.
"""
import dataclasses
import ssl
import time

import pytest

from lab import LIMIT_S, Failure, running_lab, wait_for
from needs import require
from peers import ATTEMPT_S, LateServer, Server, ask, connect, exchange
from waiting import step

DEFAULTS = """defaults
    timeout connect 4s; timeout client 1h; timeout server 1h; timeout check 4s
    default-server check inter 1s fall 2 rise 1"""
B1, B2, B3 = (f"server b{i} 192.0.2.{3 + i}:8080" for i in (1, 2, 3))
ALL = f"{B1}; {B2}; {B3}"
HTTP = "option httpchk GET /up"
LATE = f"{HTTP}; default-server port 8081; {B1}; {B3}"
STICKY = f"{HTTP}; stick on src; {B1} weight 256; {B3}; stick-table type ip size 1k"
SLOW = f"{HTTP}; {B3} weight 100; {B1} weight 100"
ONE_OF = "?"  # Before backends: a client keeps any one of them.


@dataclasses.dataclass
class Case:
    """OUTCOMES has the backends that serve at first, while b1 fails its checks of HTTP and Redis,
    after b1's death, and after b2's, too. With "-", the client gets no answer. While b1 fails its
    checks, its port 8081 answers after 4 s."""
    lines: str
    outcomes: str
    bind: str = "{vip}:{port}"
    defaults: str = ""
    family: str = "ipv4"
    admits_stranger: bool = True
    converted: str = ""  # The outcomes with lbstate, if a note says that they differ.
    n_attempts: int = 20
    vip: str = ""
    port: int = 0


CASES = {
    "round-robin": Case(f"balance roundrobin; {ALL}", "b1 b2 b3, b1 b2 b3, b2 b3, b3", ":{port}"),
    "weights": Case(f"{B1} weight 10; {B2} weight 30; {B3} weight 0", "b1 b2, b1 b2, b2, -"),
    "least": Case(f"balance leastconn; {B1}; {B2} disabled; {B3}", "b1 b3, b1 b3, b3, b3"),
    "hash": Case(f"balance source; {ALL}", "? b1 b2 b3, ? b1 b2 b3, ? b2 b3, b3"),
    "stick": Case(f"stick-table type ip size 1k expire 1h; stick on src; {ALL}",
                  "? b1 b2 b3, ? b1 b2 b3, ? b2 b3, b3"),
    "first": Case(f"balance first; {ALL}", "b1, b1, b2, b3"),
    "backups": Case(f"{HTTP}; {B1}; {B2} backup; {B3} backup", "b1, b2, b2, b3"),
    "all-backups": Case(f"option allbackups; {HTTP}; {B1}; {B2} backup; {B3} backup",
                        "b1, b2 b3, b2 b3, b3"),
    "drained": Case(f"{B2} weight 0; {B3} backup", "b3, b3, b3, b3"),
    "status": Case("default_backend web; backend web; option httpchk;"
                   f"http-check send meth GET uri /up; http-check expect status 200; {ALL}",
                   "b1 b2 b3, b2 b3, b2 b3, b3"),
    "body": Case(f"{HTTP}; http-check expect string b1; {ALL}", "b1, b1, -, -"),
    "own-option": Case(f"{HTTP}; {ALL}", "b1 b2 b3, b2 b3, b2 b3, b3",
                       defaults="option httpchk GET /; http-check expect string b1"),
    "own-rule": Case(f"http-check send meth GET; {ALL}", "b1 b2 b3, b1 b2 b3, b2 b3, b3",
                     defaults=HTTP),
    "dialogue": Case(rf"option tcp-check; tcp-check send ?\n; tcp-check expect string b2; {ALL}",
                     "b2, b2, b2, -"),
    "redis": Case(r"option tcp-check; tcp-check connect port 6379; tcp-check send PING\r\n;"
                  r"tcp-check expect string +PONG; tcp-check send info\ replication\r\n;"
                  r"tcp-check expect string role:master; tcp-check send QUIT\r\n;"
                  f"tcp-check expect string +OK; {B1}; {B3}", "b1, b3, b3, b3"),
    "no-5xx": Case(f"{HTTP}; http-check expect ! rstatus ^5; {ALL}", "b1 b2 b3, b2 b3, b2 b3, b3"),
    "tls-hello": Case(f"{HTTP}; option ssl-hello-chk; {ALL}", "b2, b2, b2, -"),
    "plain-connect": Case(f"{HTTP}; http-check connect; default-server check-ssl verify none;"
                          f"{ALL}", "b1 b2 b3, b2 b3, b2 b3, b3"),
    "ignored": Case("balance uri; tcp-check expect string b2; stick-table type ip size 1k;"
                    f"stick match src; {ALL}", "b1 b2 b3, b1 b2 b3, b2 b3, b3"),
    "allow": Case(f"acl own src 192.0.2.0/25; tcp-request connection reject if !own; {B3}",
                  "b3, b3, b3, b3", admits_stranger=False),
    "deny": Case("tcp-request content accept if { src 192.0.2.100 };"
                 f"tcp-request content reject if {{ src 192.0.2.96/27 192.0.2.200 }}; {B3}",
                 "b3, b3, b3, b3", admits_stranger=False),
    "idle": Case(f"timeout server 2s; {B3}", "b3, b3, b3, b3"),
    "idle-client": Case(f"timeout client 2s; {B3}", "b3, b3, b3, b3"),
    "idle-tunnel": Case(f"timeout tunnel 2s; {B3}", "b3, b3, b3, b3"),
    "long-tunnel": Case(f"timeout client 2s; timeout tunnel 1h; {B3}", "b3, b3, b3, b3"),
    "short-check": Case(f"timeout check 2s; {LATE}", "b1 b3, b3, b3, b3"),
    "long-check": Case(f"timeout check 10s; {LATE}", "b1 b3, b1 b3, b3, b3"),
    "redispatch": Case("option redispatch; retries 1; timeout connect 200ms;"
                       f"default-server inter 1h; {B1}; {B3}", "b1 b3, b1 b3, b3, b3"),
    "unchecked": Case(f"retries 0; timeout connect 200ms; {B1} no-check", "b1, b1, -, -",
                      converted="b1, b1, silent, silent", n_attempts=2),
    "short-stick": Case(f"{STICKY} expire 5s", "? b1 b3, b3, b3, b3"),
    "long-stick": Case(f"{STICKY} expire 1h", "? b1 b3, b3, b3, b3"),
    "short-start": Case(f"{SLOW} slowstart 5s", "b1 b3, b3, b3, b3"),
    "long-start": Case(f"{SLOW} slowstart 1h", "b1 b3, b3, b3, b3"),
    "shutdown": Case(f"{HTTP}; {B1} on-marked-down shutdown-sessions", "b1, -, -, -"),
    "ipv6": Case("server b1 [2001:db8::4]:8080; server b2 [2001:db8::5]:8080",
                 "b1 b2, b1 b2, b2, -", ":::{port} v6only", family="ipv6"),
    "on-nodes": Case("server n1 192.0.2.11:8080; server n2 192.0.2.12:8080",
                     "n1 n2, n1 n2, n1 n2, n2"),
    "stays": Case(f"use_backend rest if TRUE; backend rest; {ALL}",
                  "b1 b2 b3, b1 b2 b3, b2 b3, b3"),
}
for number, each in enumerate(CASES.values(), 129):
    each.vip = f"192.0.2.{number}" if each.family == "ipv4" else f"2001:db8::{number}"
    each.port = 7000 + number


class Pair:
    def __init__(self, lab, nodes):
        self.lab = lab
        self.nodes = nodes
        self.client = lab.add_host("client", 100)
        self.stranger = lab.add_host("stranger", 200)
        self.b1, self.b2, self.b3 = (lab.add_host(f"b{i}", 3 + i) for i in (1, 2, 3))
        self.servers = {host: Server(host, 8080) for host in (self.b1, self.b2, self.b3, *nodes)}
        self.servers[self.b2].tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)  # It sends an alert.
        self.late = LateServer(self.b1, 8081)
        for server in (*self.servers.values(), self.late, Server(self.b3, 8081)):
            server.statuses["/up"] = 200
        for host in (self.b1, self.b3):
            host.spawn("redis", "redis-server", "--save", "", "--protected-mode", "no",
                       "--dir", lab.folder)
        self.set_primary(self.b1, self.b3)

    def set_primary(self, primary, replica):
        """Only the roles matter, so the replica follows a closed port."""
        wait_for("Redis", lambda: replica.run("redis-cli", "replicaof", primary.ipv4, 1))
        wait_for("Redis", lambda: primary.run("redis-cli", "replicaof", "no", "one"))

    def write(self, name, parts):
        path = self.lab.folder / name
        path.write_text(";".join([*parts, ""]).replace(";", "\n"))
        return path

    def haproxy_file(self, label, cases):
        return self.write(f"{label}.cfg", (
            f"{DEFAULTS}; {case.defaults}; listen {name};"
            f"bind {case.bind.format(vip=case.vip, port=case.port)}; {case.lines}"
            for name, case in cases.items()))

    def keepalived_file(self, label, cases, priority):
        return self.write(f"{label}.conf", (
            f"vrrp_instance {name} {{; interface eth0; virtual_router_id {case.port - 7000};"
            f"priority {priority}; virtual_ipaddress {{; {case.vip}; }}; }}"
            for name, case in cases.items()))

    def start_haproxy(self, cases):
        for node in self.nodes:
            node.sysctl("net.ipv4.ip_nonlocal_bind", 1)
            node.spawn("haproxy", "haproxy", "-db", "-n", 1000, "-f",
                       self.haproxy_file(node.name, cases))

    def await_outcomes(self, stage, dead_node=""):
        for name, case in CASES.items():
            outcomes = case.converted if case.converted and self.lab.nodes else case.outcomes
            expected = set(outcomes.split(",")[stage].split()) - {dead_node}
            step(f"{name}: {expected}")
            wait_for(f"{expected} of {name}", lambda: gets(self.client, case, expected))
            if not case.admits_stranger:
                wait_for(f"the refusal of {name}", lambda: gets(self.stranger, case, {"-"}))

    def connect_to(self, name, backend):
        """Waits for the preferred node, because a move of the VIP would end the connection."""
        def attempt():
            connection = self.lab.cleanup.enter_context(
                connect(self.client, CASES[name].vip, CASES[name].port))
            answer = exchange(connection)
            return (answer.backend, answer.source) == (backend, self.nodes[0].ipv4) and connection
        return wait_for(f"{backend} of {name}", lambda: try_once(attempt))

    def await_answer(self, name):
        return wait_for(f"an answer of {name}", lambda: try_once(
            ask, self.client, CASES[name].vip, CASES[name].port, timeout_s=ATTEMPT_S))

    def count_b1(self, name, n):
        return [self.await_answer(name).backend for _ in range(n)].count("b1")

    def see_b1_return(self):
        """Each bound is over six standard deviations from the share: a twentieth, or a half."""
        wait_for("b1 in its slow start", lambda: self.count_b1("long-start", 20) > 0)
        assert self.count_b1("long-start", 200) <= 40
        wait_for("the end of a slow start", lambda: self.count_b1("short-start", 200) >= 57)

        def is_forgotten():
            time.sleep(8)  # Each connection restarts the expiry.
            return self.await_answer("short-stick").backend == "b1"
        wait_for("the expiry of a sticky client", is_forgotten)
        assert self.count_b1("long-stick", 20) == 0


def try_once(function, *arguments, **options):
    try:
        return function(*arguments, **options)
    except OSError as error:
        raise Failure(repr(error)) from error


def outcome(function, *arguments, **options):
    try:
        return function(*arguments, **options).backend
    except ConnectionError:  # HAProxy accepts and closes, whereas lbstate refuses.
        return "-"
    except OSError:
        return "silent"


def gets(host, case, expected):
    seen = set()
    for _ in range(case.n_attempts):
        seen.add(outcome(ask, host, case.vip, case.port, timeout_s=ATTEMPT_S))
        if not seen <= expected:
            raise Failure(f"saw {seen}")
    return len(seen) == 1 if ONE_OF in expected else seen == expected


def with_keepalived(lab):
    pair = Pair(lab, [lab.add_host(f"n{i}", 10 + i) for i in (1, 2)])
    pair.start_haproxy(CASES)
    for node, priority in zip(pair.nodes, (250, 100)):
        file = pair.keepalived_file(node.name, CASES, priority)
        process = node.spawn("keepalived", "keepalived", "--vrrp", "--dont-fork", "--log-console",
                             "--no-syslog", f"--use-file={file}", f"--pid={file}.pid",
                             f"--vrrp_pid={file}.vrrp")
        lab.cleanup.callback(process.wait, LIMIT_S)  # It waits for its child.
        lab.cleanup.callback(process.terminate)
    return pair


def with_lbstate(lab):
    pair = Pair(lab, lab.add_cluster(2))
    pair.start_haproxy({"stays": CASES["stays"]})
    node = pair.nodes[0]
    records = "---\n".join(
        node.lbctl("convert", "--network", name, "--prefer", "n1,n2",
                   pair.keepalived_file(name, {name: case}, 250),
                   pair.haproxy_file(name, {name: case})) for name, case in CASES.items())
    wait_for("the records", lambda: node.lbctl("apply", "-", stdin=records))
    lab.await_serving()
    return pair


@pytest.mark.parametrize("start", (with_keepalived, with_lbstate))
def test_clients_get_the_same(start):
    require("keepalived", "haproxy", "redis-server")
    with running_lab() as lab:
        pair = start(lab)
        pair.await_outcomes(0)
        idle = {name: pair.connect_to(name, "b3")
                for name in ("idle", "idle-client", "idle-tunnel", "long-tunnel")}
        idle_since = time.monotonic()
        closed = pair.connect_to("shutdown", "b1")
        assert 86 <= pair.count_b1("weights", 600) <= 214  # A quarter, within six deviations.

        pair.servers[pair.b1].statuses["/up"] = 503
        pair.late.delay_s = 4
        pair.set_primary(pair.b3, pair.b1)
        pair.await_outcomes(1)
        wait_for("the end of a connection to b1", lambda: outcome(exchange, closed) == "-")
        pair.servers[pair.b1].statuses["/up"] = 200
        pair.see_b1_return()

        pair.b1.pull_cable()
        pair.await_outcomes(2)
        time.sleep(max(0, idle_since + 6 - time.monotonic()))
        assert {name: outcome(exchange, each) for name, each in idle.items()} == {
            "idle": "-", "idle-client": "-", "idle-tunnel": "-", "long-tunnel": "b3"}

        for name in ("round-robin", "first", "stays"):
            wait_for(f"{name} on n1", lambda: pair.await_answer(name).source == pair.nodes[0].ipv4)
        pair.nodes[0].pull_cable()
        pair.await_outcomes(2, dead_node="n1")

        pair.servers[pair.b2].close()
        pair.await_outcomes(3)
        pair.nodes[0].plug_in()
