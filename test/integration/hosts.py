"""lbctl host, the holder and the health in `lb list`, and the warnings about ports. The tests take
the place of lbtrafficd."""
import concurrent.futures
import contextlib
import itertools
import json
import select
import shlex
import socket
import socketserver
import subprocess
import tempfile
import threading

import pytest

from api_v2_common import equal, expect, get, lb_op, make_networks, op, pages, revision, transact
from cluster import CURRENT, LIMIT_S, running_cluster, wait_for
from remote_common import enable_https
from remotes import User, enrol

LBS = "/2.0/networks/lan/load-balancers"
ROUTES = {"ipv4.routes": "203.0.113.0/24", "ipv6.routes": "2001:db8:6::/64"}
H4, H5, H6 = "10.0.0.4", "10.0.0.5", "fd00::4"


def command(server, line, path=None):
    return [CURRENT.lbctl, "--socket", path or server.socket, *shlex.split(line)]


def lbctl(server, line, code=0, path=None):
    """Returns the output and the errors."""
    result = subprocess.run(command(server, line, path), capture_output=True, text=True, input="")
    assert result.returncode == code, (line, result)
    return result.stdout, result.stderr


def check_timeout(server, line, message, path=None):
    errors = lbctl(server, f"{line} --timeout 1", 4, path)[1]
    assert f"Error: {message}" in errors, errors


def backend(name, address, port="8080", **fields):
    return {"name": name, "target_address": address, "target_port": port, **fields}


def balancer(address, *backends, listen_port="80", network="lan", project="default", **fields):
    ports = [{"protocol": "tcp", "listen_port": listen_port,
              "target_backend": [each["name"] for each in backends]}]
    return lb_op("create", network=network, project=project, record={
        "listen_address": address, "backends": backends, "ports": ports, **fields})


def records(server, target=LBS + "?project=default"):
    return [item for page in pages(server, target) for item in page]


def states(server, target=LBS + "?project=default"):
    return {record["listen_address"]: [each["state"] for each in record["backends"]]
            for record in records(server, target)}


def target(address, status, port=8080, **fields):
    return {"address": address, "protocol": "tcp", "port": port, "last_port": port,
            "status": status, "reason": "", "since": 1, **fields}


@contextlib.contextmanager
def holding(server, routes=tuple(ROUTES.values())):
    """Meanwhile SERVER holds the addresses of `lan`."""
    def renew():
        while not end.wait(0.2):
            server.call("POST", "/internal/traffic/lease",
                        {"phase": "serving", "level": 5, "routes": routes})

    end = threading.Event()
    thread = threading.Thread(target=renew)
    thread.start()
    try:
        yield
    finally:
        end.set()
        thread.join()
        server.call("POST", "/internal/traffic/lease", {"phase": "leaving"})


def report(server, address, targets=(), drained=(), record_revision=None):
    def is_stored():
        server.call("POST", "/internal/traffic/health", {"reports": [{
            "project": "default", "network": "lan", "name": address, "record": record}]})
        stored = server.get(f"/internal/traffic/networks/lan/load-balancers/{address}")["health"]
        return stored and all(stored[key] == record[key] for key in ("drained", "record_revision"))

    record = {"targets": list(targets), "drained": list(drained),
              "record_revision": record_revision or get(server, f"{LBS}/{address}")["revision"]}
    wait_for("the report to be stored", is_stored)


@contextlib.contextmanager
def interrupted(server, before_transaction=None, answers=()):
    """Yields a socket that leads to SERVER. BEFORE_TRANSACTION gets the number of each, from 1.
    ANSWERS maps parts of request lines to the answer, or to the status of a refusal."""
    def respond(answer):
        status = answer if isinstance(answer, int) else 200
        body = json.dumps({"type": "sync", "status_code": 200, "metadata": answer} if status == 200
                          else {"type": "error", "error_code": status, "error": "Refused"})
        return (f"HTTP/1.1 {status} X\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(body)}\r\n\r\n{body}").encode()

    count = []

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.socket(socket.AF_UNIX) as daemon, contextlib.suppress(ConnectionError):
                daemon.connect(server.socket)
                others = {daemon: self.request, self.request: daemon}
                while data := (ready := select.select(others, [], [])[0][0]).recv(1 << 16):
                    if data.startswith(b"POST /2.0/transactions"):
                        count.append(None)
                        before_transaction(len(count))
                    line = data.partition(b"\r\n")[0] if ready is self.request else b""
                    if parts := [part for part in answers if part.encode() in line]:
                        ready.sendall(respond(answers[parts[0]]))
                    else:
                        others[ready].sendall(data)

    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        with socketserver.ThreadingUnixStreamServer(f"{folder}/socket", Handler) as proxy:
            thread = threading.Thread(target=proxy.serve_forever, args=(0.01,))
            thread.start()
            try:
                yield proxy.server_address
            finally:
                proxy.shutdown()
                thread.join()


@pytest.fixture(scope="module")
def shared_server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    server.stop()
    server.start(CURRENT, "--read-socket", server.socket + ".read")
    make_networks(server)
    return server


@pytest.fixture
def server(shared_server):
    """Each test has its own network `lan`, whose addresses have no holder yet."""
    transact(shared_server, [op("create", "network",
                                record={"name": "lan", "type": "lan", "config": ROUTES})])
    yield shared_server
    transact(shared_server, [
        *(op("delete", kind, item["listen_address"], network="lan")
          for kind in ("load-balancer", "forward")
          for item in records(shared_server, f"/2.0/networks/lan/{kind}s?project=default")),
        op("delete", "network", "lan")])


def test_a_host_changes_in_one_transaction(server):
    transact(server, [
        balancer("203.0.113.1", backend("a", H4, weight=3, description="é"),
                 backend("b", H4, "8081", backup=True), backend("c", H5)),
        balancer("203.0.113.2", backend("a", H4, state="off"), backend("c", H5)),
        balancer("203.0.113.3", backend("c", H5), backend("a", H4)),
        balancer("203.0.113.4", backend("c", H5))])
    before = records(server)
    start = revision(server)

    equal(lbctl(server, f"host drain {H4}"),
          (f"Host {H4}: 3 backends set to drain in 2 load balancers\n", ""))
    equal(revision(server), start + 1)
    equal(list(states(server).values()),
          [["drain", "drain", "active"], ["off", "active"], ["active", "drain"], ["active"]])
    equal(lbctl(server, f"host drain {H4}"), (f"Host {H4}: nothing to change\n", ""))
    equal(revision(server), start + 1)

    equal(lbctl(server, f"host enable {H4}"), (
        f"Host {H4}: 3 backends enabled in 2 load balancers\n",
        "Warning: These backends stay disabled: lan 203.0.113.2 -> a. --all enables them, too\n"))
    equal([{**record, "revision": 0} for record in records(server)],
          [{**record, "revision": 0} for record in before])
    equal(lbctl(server, f"host disable {H4} --quiet"), ("", ""))
    equal(list(states(server).values()),
          [["off", "off", "active"], ["off", "active"], ["active", "off"], ["active"]])
    equal(lbctl(server, f"host enable {H4} --all"),
          (f"Host {H4}: 4 backends enabled in 3 load balancers\n", ""))
    equal(set(sum(states(server).values(), [])), {"active"})
    equal(revision(server), start + 4)


def test_addresses_are_compared_by_value(server):
    transact(server, [balancer("2001:db8:6::1", backend("a", "FD00:0::4"), backend("b", "fd00::5")),
                      balancer("2001:db8:6::2", backend("a", H6), backend("b", "fd00::40"))])
    equal(lbctl(server, "host list -f csv -c al")[0],
          f"{H6},2001:db8:6::1 2001:db8:6::2\nfd00::5,2001:db8:6::1\nfd00::40,2001:db8:6::2\n")
    lbctl(server, "host drain fd00:0:0::04")
    equal(list(states(server).values()), [["drain", "active"]] * 2)
    lbctl(server, f"host enable [{H6}]")
    equal(list(states(server).values()), [["active", "active"]] * 2)
    start = revision(server)
    for verb in "list", "drain", "wait", "enable", "disable":
        assert "No backend of this project has" in lbctl(server, f"host {verb} fd00::9", 1)[1]
        for wrong in "web1", f"{H4}:8080", f"[{H6}]:8080", "[", "''":
            assert "isn't an IP address" in lbctl(server, f"host {verb} {wrong}", 2)[1]
        lbctl(server, f"host {verb} {H6} --all-projects --project default", 2)
    equal(revision(server), start)


def test_forwards_are_listed_and_never_drained(server):
    transact(server, [
        balancer("203.0.113.1", backend("a", H4), backend("b", H5)),
        op("create", "forward", network="lan", record={
            "listen_address": "203.0.113.9", "config": {"target_address": H4},
            "ports": [{"protocol": "tcp", "listen_port": "22", "target_address": "10.0.0.9"}]})])
    equal(lbctl(server, "host list -f csv")[0],
          f"{H4},203.0.113.1,203.0.113.9,active,unchecked,unknown,unknown\n"
          f"{H5},203.0.113.1,,active,unchecked,unknown,unknown\n"
          "10.0.0.9,,203.0.113.9,,,unknown,unknown\n")
    assert ("can't be drained, so the host still gets the clients of lan 203.0.113.9."
            in lbctl(server, f"host drain {H4}")[1])
    equal(lbctl(server, f"host list {H4} -f csv -c nlbs")[0],
          "lan,203.0.113.1,a,drained\nlan,203.0.113.9,(forward),\n")
    assert "Only forwards lead to 10.0.0.9" in lbctl(server, "host drain 10.0.0.9", 1)[1]


def test_a_concurrent_edit_stays(server):
    def edit(number):
        if number == 1:
            lbctl(server, "lb backend add lan 203.0.113.2 10.0.0.6:8080")
        elif number == 2:
            lbctl(server, "lb delete lan 203.0.113.3")

    transact(server, [balancer(f"203.0.113.{i}", backend("a", H4), backend("b", H5))
                      for i in (1, 2, 3)])
    with interrupted(server, edit) as path:
        equal(lbctl(server, f"host drain {H4}", path=path),
              (f"Host {H4}: 2 backends set to drain in 2 load balancers\n", ""))
    equal(states(server), {"203.0.113.1": ["drain", "active"],
                           "203.0.113.2": ["drain", "active", "active"]})
    equal({record["revision"] for record in records(server)}, {revision(server)})


def test_large_changes_take_several_transactions(server):
    def count(state):
        found = states(server, "/2.0/networks/ovn0/load-balancers?project=default")
        return sum(found.values(), []).count(state)

    def create(first, n, host, **fields):
        transact(server, [
            balancer(f"198.19.{i // 200}.{i % 200 + 1}", backend("a", host, **fields),
                     network="ovn0") for i in range(first, first + n)])

    def stop(number):
        if number == 2:
            server.stop()

    create(0, 1000, "10.10.10.4")
    create(1000, 3, "10.10.10.4")
    with interrupted(server, stop) as path:
        result = subprocess.run(command(server, "host drain 10.10.10.4", path), text=True,
                                capture_output=True)
    server.start(CURRENT, "--read-socket", server.socket + ".read")
    assert result.returncode in (3, 4), result
    assert "Error: 1000 of 1003 load balancers were changed; repeat" in result.stderr, result
    equal(count("drain"), 1000)
    output, errors = lbctl(server, "host drain 10.10.10.4 --wait")
    equal(output, "Host 10.10.10.4: 3 backends set to drain in 3 load balancers\n"
                  "Host 10.10.10.4 is drained\n")
    assert "tcp:80 and 995 more. New clients are refused" in errors, errors
    assert "doesn't carry the traffic of ovn0 198.19.0.1, " in errors, errors
    equal(lbctl(server, "host list -f csv -c s")[0], "drain\n")

    # These exceed the size of a body, and those the size of what a transaction writes.
    for i in range(3):
        create(1100 + i, 1, "10.10.10.5", description="x" * 400_000)
    for i in range(7):
        transact(server, [balancer(f"198.18.9.{i + 1}", backend("a", "10.10.10.6"), network="ovn0",
                                   description="x" * 900_000)])
    for host, n in ("10.10.10.5", 3), ("10.10.10.6", 7):
        start = revision(server)
        assert f"{n} backends disabled" in lbctl(server, f"host disable {host}")[0]
        assert 1 < revision(server) - start < n
    equal(count("off"), 10)
    addresses = list(states(server, "/2.0/networks/ovn0/load-balancers?project=default"))
    for first in range(0, len(addresses), 1000):
        transact(server, [lb_op("delete", each) for each in addresses[first:first + 1000]])


def test_waiting_ends_with_the_last_report(server):
    def start(line):
        waiter = subprocess.Popen(command(server, f"host {line} --timeout {LIMIT_S}"), text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert "No lbtrafficd holds 2 of the addresses" in waiter.stderr.readline()
        return waiter

    transact(server, [
        balancer("203.0.113.1", backend("a", H4), backend("b", H4, "8081"), backend("c", H5)),
        balancer("203.0.113.2", backend("a", H4, state="off"), backend("c", H5))])
    assert '"a" of lan 203.0.113.1 is active' in lbctl(server, f"host wait {H4}", 1)[1]
    with start(f"drain {H4} --wait") as waiter:
        lbctl(server, "lb backend enable lan 203.0.113.1 b")
        assert '"b" of lan 203.0.113.1 is active' in waiter.stderr.read()
        equal(waiter.wait(), 1)

    earlier = revision(server)
    lbctl(server, f"host drain {H4}")
    with start(f"wait {H4}") as waiter, holding(server):
        report(server, "203.0.113.2", drained=["a"])
        report(server, "203.0.113.1", drained=["a", "b"], record_revision=earlier)
        report(server, "203.0.113.1", drained=["a"])
        lbctl(server, f"host wait {H4} --timeout 1", 4)
        equal(waiter.poll(), None)
        listed = " ".join(lbctl(server, "lb list lan -c b")[0].split())
        assert f"{H4}:8080 (drained) {H4}:8081 (draining) " in listed, listed
        report(server, "203.0.113.1", drained=["a", "b"])
        equal((waiter.stdout.read(), waiter.wait()), (f"Host {H4} is drained\n", 0))


def test_a_record_that_gets_the_host_later_comes_with_its_holder(server):
    checked = {"healthcheck": "true"}
    transact(server, [balancer("203.0.113.1", backend("a", H4), config=checked),
                      balancer("203.0.113.2", backend("a", H5), config=checked)])
    with holding(server):
        report(server, "203.0.113.1", [target(H4, "offline")])
        report(server, "203.0.113.2", [target(H5, "online")])
        lbctl(server, f"host drain {H4}")
        with subprocess.Popen(command(server, f"host drain {H4} --wait --timeout {LIMIT_S}"),
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiter:
            equal(waiter.stdout.readline(), f"Host {H4}: nothing to change\n")
            transact(server, [lb_op("patch", "203.0.113.2", network="lan", record={
                "backends": [backend("a", H5), backend("b", H4, state="drain")]})])
            report(server, "203.0.113.1", [target(H4, "offline")], drained=["a"])
            lbctl(server, f"host wait {H4} --timeout 1", 4)
            equal(waiter.poll(), None)
            report(server, "203.0.113.2", [target(H5, "online")], drained=["b"])
            output, errors = waiter.communicate()
    equal((output, waiter.returncode), (f"Host {H4} is drained\n", 0))
    assert "No lbtrafficd holds" not in errors, errors


def test_only_targets_lead_to_a_host(server):
    def watched(query):
        with server.send("GET", f"/2.0/watch?since=0&network=lan&{query}") as stream:
            lines = itertools.takewhile(lambda line: line["type"] != "progress",
                                        map(json.loads, stream))
            return [(line["kind"], line["name"]) for line in lines]

    text = f'"target_address":"{H4}"'
    transact(server, [
        balancer("203.0.113.1", backend("a", H5), backend("b", H4)),
        balancer("203.0.113.2", backend("target_address", H4 + "0", description=text)),
        balancer("203.0.113.3", backend("a", H5)),
        op("create", "forward", network="lan", record={
            "listen_address": "203.0.113.8",
            "config": {'user."target_address': H4, "user.a": text}}),
        op("create", "forward", network="lan", record={
            "listen_address": "203.0.113.9", "config": {"target_address": H4}})])
    server.lbctl("sql", "UPDATE networks_load_balancers SET backends = replace(backends,"
                 f""" ':"{H5}"', ' : "::FFFF:a00:4"') WHERE listen_address = '203.0.113.3'""")
    with holding(server):
        report(server, "203.0.113.1", [target(H4, "online")])
        report(server, "203.0.113.2", [target(H4 + "0", "online")])
        wait_for("the holders", lambda: len(watched("kind=holder")) == 5)
        equal(watched(f"target_address={H4}"), [
            ("network", "lan"),
            ("load-balancer", "203.0.113.1"), ("holder", "203.0.113.1"), ("health", "203.0.113.1"),
            ("load-balancer", "203.0.113.3"), ("holder", "203.0.113.3"),
            ("forward", "203.0.113.9"), ("holder", "203.0.113.9")])
        equal(watched(f"target_address=::ffff:{H4}&kind=health"), [("health", "203.0.113.1")])


def test_a_disabled_host_is_not_called_drained(server):
    transact(server, [balancer("203.0.113.1", backend("a", H4, state="off"), backend("b", H5))])
    check_timeout(server, f"host disable {H4} --wait",
                  "Disabled, but not confirmed after 1 s. No lbtrafficd holds")
    with holding(server):
        report(server, "203.0.113.1", drained=["a"])
        equal(lbctl(server, f"host disable {H4} --wait --timeout {LIMIT_S}")[0],
              f"Host {H4}: nothing to change\nHost {H4} has no connection left\n")


def test_enabling_waits_for_the_checks(server):
    checked = {"healthcheck": "true"}
    transact(server, [
        balancer("203.0.113.1", backend("a", H4, state="drain"), backend("b", H4, "8081"),
                 backend("c", H4, "8082", state="off"), backend("d", H5), config=checked),
        balancer("203.0.113.2", backend("a", H4), backend("b", "10.0.0.6", state="off"))])
    others = target(H4, "offline", 8082), target(H5, "offline")
    probe = {"backend": "a", "failed_checks": 0, "last_probe": "passed", "last_probe_age_ms": 0}
    answers = {"/addresses/": {"targets": [probe, {"backend": "c", "failed_checks": 1}]}}
    line = f"host enable {H4} --wait"
    with holding(server), interrupted(server, answers=answers) as path:
        report(server, "203.0.113.1", [target(H4, "offline"), *others])
        assert ("2 of the host's targets are still offline or unknown. To wait for the checks, "
                "add --wait\n") in lbctl(server, f"host enable {H4}")[1]
        with subprocess.Popen(command(server, f"{line} --timeout {LIMIT_S}", path),
                              text=True, stdout=subprocess.PIPE) as waiter:
            equal(waiter.stdout.readline(), f"Host {H4}: nothing to change\n")
            report(server, "203.0.113.1", [target(H4, "online"), *others], drained=["c"])
            check_timeout(server, f"host enable {H4} --wait",
                          "After 1 s, 1 of the host's targets is still")
            equal(waiter.poll(), None)
            report(server, "203.0.113.1", [
                target(H4, "online"), target(H4, "offline", 8081, other_role=True), *others])
            equal((waiter.stdout.read(), waiter.wait()), (f"Host {H4} has no offline target\n", 0))
        assert "--wait" not in lbctl(server, f"host enable {H4}")[1]
        for answer, obstacle in (
                ({"targets": [{**probe, "last_probe_age_ms": 1000 * LIMIT_S}]}, "A target of"),
                ({"targets": [probe], "backends": {"a": {"diverted": True}}}, "A target of"),
                ({"unanswered": "It is busy"}, "The holder of")):
            answers["/addresses/"] = answer
            check_timeout(server, line, f"Not ready after 1 s. {obstacle} 203.0.113.1", path)
    assert "No backend of the host is active" in lbctl(server, "host enable 10.0.0.6 --wait", 1)[1]


def test_info_tells_roles_and_omits_a_count_of_0(server):
    transact(server, [balancer("203.0.113.1", backend("a", H4, state="drain"), backend("b", H5),
                               config={"healthcheck": "true"})])
    figures = {"health": "online", "open_connections": 0, "total_connections": 0}
    with holding(server), interrupted(server, answers={
            "/addresses/": {"backends": {"a": figures, "b": figures}}}) as path:
        report(server, "203.0.113.1",
               [target(H4, "online"), target(H5, "offline", other_role=True)])
        line = f"lb info lan 203.0.113.1 --timeout {LIMIT_S}"
        info = " ".join(lbctl(server, line, path=path)[0].split())
        assert "drain | 1 | online |" in info and "active | 1 | other role |" in info, info
        assert f"a ({H4}): draining - tcp" in info, info
        rows = json.loads(lbctl(server, f"{line} -f json", path=path)[0])
        equal([row["health"] for row in rows["backends"]], ["online"] * 2)


def test_health_is_listed(server, keep_for_test):
    def listed(line):
        return lbctl(server, f"{line} -f csv")[0].splitlines()

    checked = {"healthcheck": "true"}
    pair = backend("a", H4), backend("b", H5)
    lists = backend("a", H4, ""), backend("b", H5, "")
    transact(server, [
        *(balancer(f"203.0.113.{i}", *pair, config=checked) for i in (1, 2, 3)),
        balancer("203.0.113.4", pair[0], {**pair[1], "state": "off"}, config=checked),
        balancer("203.0.113.5", *lists, listen_port="80,443",
                 config=checked | {"tcp.80.traffic.balance": "random"}),
        balancer("203.0.113.6", *pair, config={"tcp.80.healthcheck": "true"}),
        balancer("203.0.113.7", *pair)])
    equal(listed("lb list lan --problems -c h"), ["none"] * 7)
    for_programs = lbctl(server, "lb list lan -f json"), listed("lb list lan")
    keep_for_test(holding(server))
    for i, targets in enumerate([
            [target(H4, "online"), target(H5, "offline")],
            [target(H4, "online"), target(H5, "offline", other_role=True)],
            [target(host, "offline", other_role=True) for host in (H4, H5)],
            [target(H4, "online"), target(H5, "offline")],
            [target(H4, "online", 80), target(H4, "offline", 443),
             target(H5, "offline", 80), target(H5, "online", 443)],
            [target(H4, "online", listen_port=80)]], 1):
        report(server, f"203.0.113.{i}", targets)

    equal(listed("lb list lan -c H"), [
        '"1 online, 1 offline"', '"1 online, 1 other role"',
        "no usable backend for tcp:80; other role", "online", "degraded",
        '"1 online, 1 unknown"', "unchecked"])
    wait_for("the holders", lambda: listed("lb list lan -c h") == ["this server"] * 7)
    equal((lbctl(server, "lb list lan -f json"), listed("lb list lan")), for_programs)
    equal(json.loads(lbctl(server, "lb list lan --problems -f json")[0]),
          [json.loads(for_programs[0][0])[i] for i in (0, 2, 4)])

    output, _ = lbctl(server, f"host list {H5} -f json", path=server.socket + ".read")
    equal(json.loads(output)[3], {
        "address": H5, "project": "default", "network": "lan", "listen_address": "203.0.113.4",
        "kind": "load-balancer", "states": {"disabled": 1}, "health": {"offline": 1},
        "backends": [
            {"name": "b", "target_port": "8080", "state": "disabled", "health": "offline"}],
        "open_connections": None, "new_per_second": None})
    equal(listed("host list -c aH")[1],
          f'{H5},"2 offline, 2 other role, 1 degraded, 1 unknown, 1 unchecked"')
    assert "can only be used to read" in lbctl(server, f"host drain {H4}", 1,
                                               server.socket + ".read")[1]

    # The other backend is offline, has another role, is disabled, or serves only one of the ports.
    warning = "Warning: No usable backend is left for {}. New clients are refused there\n"
    equal(lbctl(server, "lb backend drain lan 203.0.113.1 b"), ("", ""))
    equal(lbctl(server, "lb backend disable lan 203.0.113.2 a"),
          ("", warning.format("lan 203.0.113.2 tcp:80")))
    equal(lbctl(server, f"host drain {H4}")[1], warning.format(", ".join(
        f"lan 203.0.113.{i} tcp:80{',443' * (i == 5)}" for i in range(1, 6))))
    equal(lbctl(server, "lb backend drain lan 203.0.113.7 b"),
          ("", warning.format("lan 203.0.113.7 tcp:80")))
    equal(lbctl(server, "lb backend drain lan 203.0.113.6 b --quiet"), ("", ""))


def test_a_diversion_is_listed(server):
    def listed(line):
        return lbctl(server, line, path=path)[0]

    def health(line):
        return [row.strip() for row in listed(f"{line} -f compact,noheader -c H").splitlines()]

    def problem(address, **fields):
        return {"severity": "warning", **fields,
                "places": [{"project": "default", "network": "lan", "listen_address": address}]}

    addresses = "203.0.113.1", "203.0.113.2"
    transact(server, [balancer(address, backend("a", H4), backend("b", H5),
                               config={"healthcheck": "true"}) for address in addresses])
    answers = {
        "/connections/": {"connections": [], "diverted": {addresses[0]: ["a"]}},
        "/traffic/status": {"problems": [problem(addresses[0], backend=H4), problem(addresses[1])]}}
    with holding(server), interrupted(server, answers=answers) as path:
        for address in addresses:
            report(server, address, [target(H4, "online"), target(H5, "online")])
        equal(health("host list"), ["online, 1 diverted", "online"])
        equal(health(f"host list {H4}"), ["online, diverted", "online"])
        equal([(use["health"], use.get("diverted"), use["backends"][0].get("diverted"))
               for use in json.loads(listed(f"host list {H4} -f json"))],
              [({"online": 1}, 1, True), ({"online": 1}, None, None)])
        equal(health("lb list lan"), ["online; warning in `lbctl status`", "online"])
        for line in "host list", f"host list {H4}", "lb list lan":
            equal(listed(f"{line} -f csv -c H"), "online\nonline\n")


def test_each_live_member_behind_bgp_counts(server):
    def counted(n):
        return {"revision": 1 << 40, "read_ms": 1, "next": "",
                "connections": [["203.0.113.1", H4, n, n]]}

    def offered(n, revision=1 << 40):
        return {"offer": "standby", "revision": revision,
                "backends": {"a": {"open_connections": n}}}

    transact(server, [balancer("203.0.113.1", backend("a", H4, state="drain"), backend("b", H5))])
    # The codes decide, whatever the sentences say. Release 0.5.0 sends none.
    busy = {"unanswered": "It has no time", "code": "busy", "remedy": "Wait"}
    dead = {"unanswered": "Its lbstated doesn't answer", "code": "other", "remedy": "Try again"}
    old_busy = {"unanswered": "Its lbstated is starting, stopping or busy", "remedy": "Try again"}
    old_dead = {"unanswered": "Its lbstated doesn't answer", "remedy": "See `lbctl status`"}
    unknown = "draining,unknown\n"
    at_n2 = "The connections are unknown at n2 ({}). ".format
    host_wait, lb_wait = f"host wait {H4}", "lb backend wait lan 203.0.113.1 a"

    def wait(line, cause, path):
        if cause:
            check_timeout(server, line, f"Not drained after 1 s. {cause}", path)
        else:
            lbctl(server, f"{line} --timeout {LIMIT_S}", path=path)

    with holding(server):
        wait_for("the holder", lambda: lbctl(server, "lb list lan -f csv -c h")[0] != "none\n")
        with interrupted(server, answers={"/members/": dead}) as path:
            wait(host_wait, f"The connections are unknown at this server ({dead['unanswered']})",
                 path)
            wait(lb_wait, f"The holder wasn't heard. {dead['unanswered']}", path)
        report(server, "203.0.113.1", drained=["a"])
        server.call("PATCH", "/1.0/networks/lan", {"config": {"traffic.announce": "bgp"}})
        for connections, cause, listed in [
                (counted(0), None, "drained,0\n"), (dead, None, unknown),
                (503, at_n2("Refused"), unknown), (busy, at_n2(busy["unanswered"]), unknown),
                (old_dead, None, unknown), (old_busy, at_n2(old_busy["unanswered"]), unknown),
                (counted(2), "2 connections are still open", "draining,2\n"),
                ({**counted(0), "revision": 1}, "The members haven't confirmed", "drained,0\n")]:
            with interrupted(server, answers={
                    "/traffic/networks/": {"bgp_members": ["n1", "n2"]},
                    "/n1/connections/": counted(0), "/n2/connections/": connections}) as path:
                wait(host_wait, cause, path)
                equal(lbctl(server, f"host list {H4} -f csv -c so", path=path)[0], listed)
        for backends, cause in [(offered(0), None), (dead, None), (503, at_n2("Refused")),
                                (busy, at_n2(busy["unanswered"])),
                                (offered(0, 1), "The members haven't confirmed")]:
            with interrupted(server, answers={
                    "/traffic/networks/": {"bgp_members": ["n2"]},
                    "/n2/addresses/": backends}) as path:
                wait(lb_wait, cause, path)


def test_a_check_judges_steps_by_their_codes(server):
    def check(step, **answer):
        answer = {"revision": 1 << 40, "ready": True, "steps": [step], **answer}
        with interrupted(server, answers={"/check ": answer}) as path:
            return lbctl(server, "lb check lan 203.0.113.1", path=path)[0]

    transact(server, [balancer("203.0.113.1", backend("a", H4))])
    session = {"step": "link", "result": "warning", "subject": "session"}
    port = {"step": "connection", "result": "warning", "subject": "203.0.113.1 tcp/80"}
    proven, doubted = "one BGP session carries both", "Real clients may differ"
    with holding(server):
        wait_for("the holder", lambda: lbctl(server, "lb list lan -f csv -c h")[0] != "none\n")
        assert proven in check({**session, "code": "no_session"}, sessions="proven")
        assert proven not in check({**session, "code": "other"}, sessions="proven")
        tried = {**port, "code": "tried_port", "port": "tcp/80", "subject": "the web"}
        assert doubted in check(tried, served=["tcp/443"])
        assert doubted not in check(tried, served=["tcp/80"])
        assert doubted not in check({**port, "code": "other"})


def test_lists_without_a_majority_show_what_the_members_know(server):
    def listed(line, status, option="--local"):
        with interrupted(server, answers={
                "GET /1.0/projects": 503, "/state HTTP": 503, "/traffic/status": status,
                "/n2/connections/": {"connections": [["203.0.113.1", H5, 7, 7]]},
                "/n2/addresses/": {"backends": {
                    "c": {"health": "degraded", "open_connections": 3}}}}) as path:
            return lbctl(server, f"{line} {option} --timeout {LIMIT_S}", path=path)

    transact(server, [balancer("203.0.113.1", backend("a", H4), backend("b", H5),
                               backend("c", "10.0.0.6", state="drain"),
                               config={"healthcheck": "true"})])
    stand_in = {"name": "n2", "online": True, "lease": {"fresh": True}}
    members = [{"name": "none", "online": False, "stand_in": "n2"}, stand_in]
    status = {"members": members, "offline_hosts": 1, "offline_targets": 1, "offline": [{
        "project": "default", "network": "lan", "listen_address": "203.0.113.1",
        "target": target(H5, "offline")}]}
    with holding(server):
        report(server, "203.0.113.1", [target(H4, "online"), target(H5, "online")])
        equal(listed("lb list lan --problems -f csv -c hH", status),
              ('n2 (for none),"1 online, 1 offline"\n', ""))
        equal(listed(f"host list {H5} -f csv -c Ho", status), ("offline,7\n", ""))
        assert "draining (3 open)" in listed("lb list lan -c b", status)[0]
        info = " ".join(listed("lb info lan 203.0.113.1", status, "")[0].split())
        assert "; n2 stands in" in info and "drain | 1 | degraded | 3 |" in info, info
        untold = [members[0], {**stand_in, "health_unknown": True}]
        for partial in {**status, "offline_targets": 101}, {**status, "members": untold}, 403:
            output, errors = listed(f"host list {H4} -f csv -c H", partial)
            equal(output, "unknown\n")
            assert "the health is unknown for lan 203.0.113.1" in errors, errors


def test_a_drain_whose_count_cannot_be_read_is_draining(server):
    transact(server, [balancer("203.0.113.1", backend("a", H4, state="drain"), backend("b", H5))])
    for answer in 503, "no object":
        with interrupted(server, answers={"/traffic/networks/": answer}) as path:
            for line in "status", "lb show lan 203.0.113.1":
                output = "".join(lbctl(server, line, path=path))
                assert "draining" in output, output


def test_slow_and_unreported_targets_are_usable(server):
    late = {"healthcheck": "true", "healthcheck.initial": "offline"}
    pair = backend("a", H4), backend("b", H5)
    ports = ",".join(str(port) for port in range(1000, 1064))
    many = [backend(f"m{i}", f"10.0.1.{i}", "") for i in range(1, 18)]
    transact(server, [
        balancer("203.0.113.1", *pair, config={"healthcheck": "true"}),
        *(balancer(f"203.0.113.{i}", *pair, config=late) for i in (2, 3)),
        balancer("203.0.113.4", backend("a", H4, ""), *many, listen_port=ports, config=late),
        balancer("198.19.0.1", backend("a", "10.10.10.4"), backend("b", "10.10.10.5"),
                 network="ovn0", config=late)])
    equal(lbctl(server, "lb list ovn0 --problems -f csv"), ("", ""))
    equal(lbctl(server, "lb backend drain ovn0 198.19.0.1 a"), ("", ""))
    transact(server, [lb_op("delete", "198.19.0.1")])
    with holding(server):
        for i in 1, 2:
            report(server, f"203.0.113.{i}",
                   [target(H4, "online"), target(H5, "offline", cause="slow")])
        equal(lbctl(server, f"host drain {H4}")[1], "Warning: No usable backend is left for "
              "lan 203.0.113.3 tcp:80. New clients are refused there\n")


def test_crossed_ports_get_the_right_form(server):
    def create(options):
        errors = lbctl(server, f"lb create lan 203.0.113.1 {options}")[1]
        return [line.strip() for line in errors.splitlines() if line.startswith(" ")]

    def delete():
        expect(204, server, "DELETE", f"{LBS}/203.0.113.1")

    right = f"--port tcp:80,443 --backend {H4}:8080,8443"
    for options, advice in [
            (f"--port tcp:80 --backend {H4}:8080 --port tcp:443 --backend {H4}:8443", [right]),
            (f"--backend {H4}:8080 --port tcp:80 --backend {H4}:8443 --port tcp:443", [right]),
            (f"--port tcp:80 --port tcp:443 --backend {H4}:8080 --backend {H4}:8443", [right]),
            (f"--port tcp:80 --backend {H4}:8080 --backend {H5}:81 --port tcp:443 --backend {H4} "
             f"--backend {H5}:444",
             [f"--port tcp:80,443 --backend {H4}:8080,443 --backend {H5}:81,444"]),
            (right, []),
            (f"--port tcp:80 --port tcp:443 --backend {H4} --backend {H5}", []),
            (f"--port tcp:80 --backend {H4} --backend {H5} --port tcp:443", []),
            (f"--port tcp:53 --port udp:53 --backend {H4}:5353 --backend {H4}:5354", [])]:
        equal((options, create(options)), (options, advice))
        delete()
    for line in create(f"--port tcp:80 --backend {H4}:8080 --port udp:53 --backend {H5}"):
        lbctl(server, line.removeprefix("lbctl "))
    equal([(port["listen_port"], port["target_backend"]) for port in records(server)[0]["ports"]],
          [("80", [f"{H4}:8080"]), ("53", [H5])])


def test_projects_and_tenants(server):
    def drained():
        return [project for project in projects
                if list(states(server, f"{LBS}?project={project}").values()) == [["drain"]]]

    projects = "default", "p1", "p2", "p3"
    transact(server, [balancer("203.0.113.1", backend("a", H4)),
                      op("create", "project", record={"name": "guest"})])
    for n, project in enumerate(projects[1:], 1):
        transact(server, [
            op("create", "project",
               record={"name": project, "config": {"features.networks": "true"}}),
            op("create", "network", project=project, record={
                "name": "lan", "type": "lan",
                "config": {"ipv4.routes": f"203.0.{n}.0/24", "traffic.targets": "10.0.0.0/24"}}),
            balancer(f"203.0.{n}.1", backend("a", H4), project=project)])
    enable_https(server)
    root = User(server, "root", LBSTATE_SOCKET=server.socket)
    tenant = enrol(server, root, "tenant", "--restricted", "--projects", "p1,p2")

    root("host", "drain", H4, "--project", "guest")  # It has the networks of default.
    equal(drained(), ["default"])
    root("host", "drain", H4, "--all-projects")
    equal(drained(), list(projects))
    tenant("host", "enable", H4, "--project", "p2")
    equal(drained(), ["default", "p1", "p3"])
    equal(tenant("host", "list", H4, "--all-projects", "-f", "csv", "-c", "els"),
          "p1,203.0.1.1,drained\np2,203.0.2.1,active\n")
    tenant("host", "enable", H4, "--all-projects")
    equal(drained(), ["default", "p3"])
    tenant.fails(1, 'permission for project "p3"', "host", "enable", H4, "--project", "p3")

    def count():
        """A tenant's lbctl asks for each project. Each answer has two pages."""
        listing = pool.submit(tenant, "host", "list", "--all-projects", "-f", "csv", "-c", "ao")
        while not listing.done():
            if not polls:
                polls.append(pool.submit(server.call, "POST", "/internal/traffic/inquiries", {}))
            concurrent.futures.wait([listing, *polls], return_when="FIRST_COMPLETED")
            for inquiry in polls.pop().result() if polls[0].done() else ():
                n, is_first = int(inquiry["project"][1]), inquiry["address"] == "0.0.0.0"
                server.call("POST", "/internal/traffic/answers", {
                    "id": inquiry["id"], "revision": 1, "read_ms": 1,
                    "connections": [] if is_first else [[inquiry["address"], H4, 10 ** n, 0]],
                    "next": f"203.0.{n}.1" if is_first else ""})
        return listing.result()

    polls = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        with holding(server, [f"203.0.{n}.0/24" for n in (1, 2, 3)]):
            wait_for("the holders", lambda: all(server.get(
                f"/internal/traffic/networks/lan/load-balancers/203.0.{n}.1?project=p{n}")["holder"]
                for n in (1, 2)))
            equal(count(), f"{H4},110\n")
        server.stop()  # Ends the poll.
    server.start(CURRENT)
