"""`lbctl lb connections` and its API on three members. The tests take the place of lbtrafficd."""
import concurrent.futures
import contextlib
import json
import re
import shlex
import signal
import subprocess

import pytest

from api_v2_common import equal, expect, get, lb_op, make_networks, op, refused, send, transact
from cluster import CURRENT, wait_for
from listing_mock import answering, row, send_answer, serves
from remote_common import Certificate, Remote, https_cluster, make_certificate, trust

VIP, ROUTED = "203.0.113.1", "198.51.100.1"
STANDBY = {"serves": False}


def url(network="lan", address=VIP):
    return f"/2.0/networks/{network}/load-balancers/{address}/connections"


@pytest.fixture(scope="module")
def members(keep):
    members = keep(https_cluster(3)).members
    make_networks(members[0])
    transact(members[0], [
        op("create", "project", record={"name": "p1", "config": {"features.networks": "true"}}),
        lb_op("create", record={"listen_address": "0.0.0.0"})])
    for project, name, address, config in (
            ("default", "lan", VIP, {}), ("default", "bgp", ROUTED, {"traffic.announce": "bgp"}),
            ("p1", "lan", "100.64.0.1", {})):
        transact(members[0], [
            op("create", "network", project=project, record={
                "name": name, "type": "lan",
                "config": {"ipv4.routes": f"{address[:-1]}0/24", **config}}),
            lb_op("create", record={"listen_address": address}, network=name, project=project)])
    return members


@contextlib.contextmanager
def all_answering(members, *answers):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(answering(*pair)) for pair in zip(members, answers)]


def lbctl(member, line, code=0):
    result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, "lb", "connections",
                             *shlex.split(line)], capture_output=True, text=True)
    assert result.returncode == code, result
    return result.stdout, result.stderr


def test_formats_and_filters(members):
    n1, n2, n3 = members
    answer = serves(row("192.0.2.10", 5), row("192.0.2.9", 7, "fin_wait"), translated=9)
    with all_answering(members, STANDBY, answer, STANDBY) as questions:
        equal(lbctl(n3, f"lan {VIP} -f csv -q --client 192.0.2.0/24 --backend 'b &1' -n 2"), (
            f"192.0.2.9:7,tcp:80,b1,10.0.0.4:8080,{VIP}:8,fin_wait,{n2.name}\n"
            f"192.0.2.10:5,tcp:80,b1,10.0.0.4:8080,{VIP}:6,established,{n2.name}\n",
            "Warning: 7 more connections are left out. Use --client, --backend, or a --limit of up "
            "to 4000\n"))
        equal({**questions[1][0], "id": 0}, {
            "id": 0, "question": "listing", "project": "default", "network": "lan", "address": VIP,
            "client": "192.0.2.0/24", "backend": "b &1", "limit": 2, "wait_ms": 2000})
        equal(json.loads(lbctl(n1, f"lan {VIP} -f json")[0])[0], {
            "protocol": "tcp", "client_address": "192.0.2.9", "client_port": 7, "listen_port": 80,
            "backend": "b1", "target_address": "10.0.0.4", "target_port": 8080,
            "source_address": VIP, "source_port": 8, "state": "fin_wait", "member": n2.name})
        equal(questions[1][1]["limit"], 200)
        equal(lbctl(n2, f"lan {VIP} -f compact -c sn --limit 4000")[0].split(),
              ["STATE", "NODE", "fin_wait", n2.name, "established", n2.name])


def test_ages(members):
    ages = [0, 59, 307, 11100, 2**32 - 1]
    rows = [[*row("192.0.2.1", port), age] for port, age in enumerate(ages)]
    n1 = members[0]
    with answering(n1, serves(*rows, row("192.0.2.2", 1))):
        equal([item.get("age") for item in json.loads(lbctl(n1, f"{VIP} -f json")[0])],
              [*ages, None])
        equal(lbctl(n1, f"{VIP} -f compact -c a")[0].split(),
              ["AGE", "0s", "59s", "5m07s", "3h05m", "49710d06h"])
        assert "AGE" in lbctl(n1, VIP)[0]
        assert lbctl(n1, f"{VIP} -f csv,header")[0].partition("\n")[0].endswith(",NODE")
    with answering(n1, serves(row("192.0.2.2", 1))):
        assert "AGE" not in lbctl(n1, VIP)[0]
    with answering(n1, serves([*row("192.0.2.2", 1), -1])):
        assert "malformed connection" in lbctl(n1, VIP, 1)[1]


def endings(*questions):
    """A member that an earlier test didn't answer may still have that test's listings."""
    return [each for part in questions for each in part if each["question"] == "ending"]


def test_ending(members):
    n1, n2, n3 = members
    answer = serves(row("192.0.2.1", 5), translated=300)
    with all_answering(members, STANDBY, answer, STANDBY) as questions:
        for options in "--end", "--all", "--end --all --backend b1", "--end --all -n 1":
            lbctl(n3, f"{VIP} {options}", 2)
        lbctl(n3, f"{VIP} --end --backend ''", 1)
        for query in "limit=1", "consistency=local", "client=", "clients=192.0.2.1":
            expect(400, n3, "DELETE", f"{url()}?{query}")
        equal(endings(*questions), [])
        equal(lbctl(n3, f"{VIP} --end --client 192.0.2.0/24"), ("300 connections ended\n", ""))
        equal([each["client"] for each in endings(questions[1])], ["192.0.2.0/24"])
        equal(lbctl(n1, f"{VIP} --end --all -f csv -c c"),
              ("192.0.2.1:5\n", "Warning: 299 more connections are ended, but not listed\n"))
    with all_answering(members, STANDBY, serves(row("192.0.2.1", 5))):
        out, err = lbctl(n1, f"{ROUTED} --end --all", 1)
        assert out == "1 connection ended\n" and "Some connections may still be open" in err
    with all_answering(members, STANDBY, STANDBY):
        equal(lbctl(n1, f"{VIP} --end --all", 1)[1],
              f"Error: The connections may still be open. {n3.name}: Its lbtrafficd doesn't run\n")


def test_ending_needs_the_right_to_write(members):
    n1 = members[0]
    own = url(address="100.64.0.1") + "?project=p1"
    clients = {}
    for kind in "client", "read-only":
        certificate = make_certificate(n1.state.parent, kind)
        trust(n1, certificate, type=kind, restricted=True, projects=["p1"])
        clients[kind] = Remote(n1, certificate)
    with answering(n1, serves()) as questions:
        expect(403, clients["read-only"], "DELETE", own)
        expect(403, clients["client"], "DELETE", url())
        expect(404, clients["client"], "DELETE", url() + "?project=p1")
        equal(endings(questions), [])
        expect(200, clients["client"], "DELETE", own)
    assert re.search(f"Ending connections.*{Certificate(n1.state.parent, 'client').fingerprint}",
                     n1.daemon.log.read_text())


def test_wrong_requests(members):
    n1 = members[0]
    for query in "limit=0", "limit=4001", "client=192.0.2", "backend=", "backend=" + "b" * 1025:
        refused(400, query.partition("=")[0], n1, "GET", f"{url()}?{query}")
    for option in "--limit 4001", "--client 192.0.2", "-c x":
        lbctl(n1, f"lan {VIP} {option}", 2)
    assert "not found" in lbctl(n1, "lan 203.0.113.2", 1)[1]
    unserved = get(n1, "/2.0/networks/ovn0/load-balancers")["items"][0]["listen_address"]
    assert "lbtrafficd doesn't serve the network" in lbctl(n1, f"ovn0 {unserved}", 1)[1]
    with answering(n1, serves([6, "192.0.2.1"])):
        assert "malformed connection" in expect(500, n1, "GET", url()).body["detail"]


def test_each_connection_comes_once_behind_bgp(members):
    """Each node knows all direct connections, but only its own translated ones."""
    def direct(*silences):
        rows = [row("192.0.2.1", port, silence_s=silence) for port, silence in enumerate(silences)]
        return serves(*rows, translated=1, direct=10)

    with all_answering(members, direct(3, 9, 4), direct(0, 9, 4), direct(3, 2, 1)):
        found = get(members[0], url("bgp", ROUTED) + "?limit=2")
    equal([(item["client_port"], item["member"]) for item in found["items"]],
          [(0, members[1].name), (1, members[2].name)])
    equal((found["omitted"], found["unanswered"]), (11, []))


def test_no_empty_list_hides_a_silent_member(members):
    n1, n2, n3 = members
    with all_answering(members, STANDBY, STANDBY):
        assert (f"The connections are unknown. {n3.name}: Its lbtrafficd doesn't run"
                in lbctl(n1, f"lan {VIP}", 1)[1])
        with answering(n3, STANDBY):
            equal(lbctl(n1, f"lan {VIP} -f json"),
                  ("[]\n", "Warning: No node serves the address now. See `lbctl status`\n"))
    with all_answering(members, STANDBY, serves(row("192.0.2.1", 5))):
        equal(lbctl(n1, f"bgp {ROUTED} -f csv -c c"), (
            "192.0.2.1:5\n",
            f"Warning: The connections of {n3.name} are unknown. Its lbtrafficd doesn't run\n"))


def test_a_frozen_standby_delays_nothing(members):
    n1, n2, n3 = members
    n1.take_lead()
    with answering(n2, serves()):
        n3.daemon.process.send_signal(signal.SIGSTOP)
        try:
            equal(lbctl(n1, f"lan {VIP} -f csv --timeout 5"), ("", ""))
        finally:
            n3.daemon.process.send_signal(signal.SIGCONT)


def test_a_tenant_keeps_no_other_client_out(members):
    n1 = members[0]
    own = url(address="100.64.0.1") + "?project=p1"
    tenants = []
    for i in range(7):
        make_certificate(n1.state.parent, f"t{i}")
        certificate = Certificate(n1.state.parent, f"t{i}")
        trust(n1, certificate, restricted=True, projects=["p1"])
        tenants.append(Remote(n1, certificate))
    expect(403, tenants[0], "GET", url())
    expect(404, tenants[0], "GET", url() + "?project=p1")

    with answering(members[1], serves()) as questions:
        expect(200, tenants[0], "GET", own)
    equal(questions[0]["wait_ms"], 15000)

    def fill(clients):
        waiting.extend(pool.submit(send, client, "GET", own) for client in clients)
        wait_for("the questions", lambda: len(questions) == len(waiting))

    def check_full(client):
        assert "Too many lists" in expect(503, client, "GET", own).body["detail"]

    waiting = []
    with answering(n1, None) as questions, concurrent.futures.ThreadPoolExecutor(16) as pool:
        fill(tenants[:1] * 2)
        check_full(tenants[0])
        fill(tenants[1:6] * 2)
        check_full(tenants[6])
        fill([n1] * 4)
        check_full(n1)
        for question in questions:
            send_answer(n1, question, serves())
    equal({(question["project"], question["address"]) for question in questions},
          {("p1", "100.64.0.1")})
    equal([question["wait_ms"] for question in questions], [15000] * 12 + [2000] * 4)
    equal([each.result().status for each in waiting], [200] * 16)
