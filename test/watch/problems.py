"""The problems in the status and the metrics, and moves in the log. It plays the lbtrafficds."""
import json
import signal
import subprocess
import time

import pytest

from cluster import CURRENT, Failure, running_cluster, step, wait_for
from leases import HEALTH, LEVEL, ROUTES, Node, await_verdict, check
from watching import address, write

LBS = "/2.0/networks/lan/load-balancers"
LAN = {"name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES[0]}}
FIRST = address(0)
N_ADDRESSES = 300


@pytest.fixture(scope="module")
def cluster(keep):
    return keep(running_cluster(CURRENT))


@pytest.fixture(scope="module")
def member(cluster):
    return cluster.members[0]


@pytest.fixture(scope="module")
def node(member):
    """The first member's lease. It begins with the first test that asks for it."""
    return Node(member, failure="No nftables")


def finding(severity, where=FIRST, cause="It is broken"):
    return {"address": where, "topic": "passage", "severity": severity, "cause": cause,
            "remedy": "Mend it"}


def problems(status, severity):
    return [problem for problem in status["problems"] if problem["severity"] == severity]


def metrics(member, family):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return [line[len(family):] for line in lines if line.startswith(family + "{")]


def logged(member, message):
    lines = member.log.read_text().splitlines(keepends=True)
    return [json.loads(line) for line in lines if message in line and line.endswith("\n")]


def holder(member):
    return member.get(f"/internal/traffic/networks/lan/load-balancers/{FIRST}")["holder"]["member"]


def find_port_problems_of_lost_holder(cluster, n_held, reports=()):
    """n1 holds the addresses, and dies. Without a majority they stay, and n2 has no lease of n1."""
    n1, n2 = cluster.members
    node = Node(n1)
    wait_for("the holder", lambda: n1.count(
        "SELECT COUNT(*) FROM traffic_holders WHERE NOT stranded") == n_held)
    if reports:
        wait_for("the reports", lambda: [n1.call("POST", HEALTH, {"reports": reports})])
    revision = n1.get("/2.0")["revision"]
    wait_for("the copy", lambda: n2.get("/2.0?consistency=local")["revision"] >= revision)
    n1.stop(signal.SIGKILL)
    node.stop()
    status = n2.get("/internal/traffic/status?consistency=local")
    n1.start(CURRENT)
    return [problem for problem in status["problems"] if problem["topic"] == "port"]


def test_only_so_many_records_are_decoded_for_a_holder_without_a_lease(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT))
    member = cluster.members[0]
    record = {"backends": [{"name": "a", "target_address": "10.0.0.1", "state": "drain"}]}
    write(member, "POST", "/1.0/networks", LAN)
    for start in range(0, 5000, 500):
        write(member, "POST", "/2.0/transactions", {"operations": [
            {"op": "create", "kind": "load-balancer", "network": "lan",
             "record": {"listen_address": address(i), **record}}
            for i in range(start, start + 500)]})
    assert find_port_problems_of_lost_holder(cluster, 5000) == []
    write(member, "POST", LBS, {"listen_address": address(5000), **record})
    problem, = find_port_problems_of_lost_holder(cluster, 5001)
    assert problem["severity"] == "unknown" and "Over 5000 load" in problem["cause"], problem
    assert problem["code"] == "too_many_ports_to_judge", problem


def test_the_ports_of_a_holder_without_a_lease_are_judged_by_the_records(keep_for_test):
    def add(cause, backends, offline=(), names=("a", "b"), is_checked=True):
        name = address(len(reports))
        write(cluster.members[0], "POST", LBS, {
            "listen_address": name, "config": {"healthcheck": str(is_checked).lower()},
            "backends": [{"name": name, "target_address": f"10.0.0.{i + 1}", **fields}
                         for i, (name, fields) in enumerate(zip("ab", backends))],
            "ports": [{"protocol": "udp", "listen_port": "80-81,90", "target_backend": names}]})
        reports.append({"project": "default", "network": "lan", "name": name, "record": {
            "targets": [{"address": f"10.0.0.{host}", "protocol": "udp", "port": first,
                         "last_port": last, "status": "offline"}
                        for host, first, last in offline]}})
        if cause:
            expected[name] = cause

    cluster = keep_for_test(running_cluster(CURRENT, CURRENT))
    write(cluster.members[0], "POST", "/1.0/networks", LAN)
    reports, expected = [], {}
    mapped = [{"target_port": "7,8-9"}, {}]
    add(None, mapped, [(1, 7, 7), (2, 90, 90)])
    add("udp/90 has no usable backend: all are offline", mapped, [(1, 8, 9), (2, 90, 90)])
    add(None, mapped, [(1, 8, 9), (2, 90, 90)], is_checked=False)
    add("udp/80 has no usable backend: all are offline, drained",
        [{"target_port": "7"}, {"state": "off"}], [(1, 7, 7)])
    add("udp/80 has no usable backend: all are drained", [{"state": "drain"}, {}], names=["a"])
    add("udp/80 has no usable backend: it has none", [], names=[])
    add(None, [{}, {}])
    found = {place["listen_address"]: problem
             for problem in find_port_problems_of_lost_holder(cluster, len(reports), reports)
             for place in problem["places"]}
    assert found.keys() == expected.keys(), found
    for name, cause in expected.items():
        assert cause in found[name]["cause"], found
        # An offline backend may have returned since the last leader.
        assert found[name]["severity"] == ("unknown" if "offline" in cause else "error"), found


def test_the_page_is_told_the_closed_ports(keep_for_test):
    def ask(*names, query=""):
        code, answer = member.request(
            "GET", f"/ui/ports?network=lan&addresses={','.join(names)}{query}")
        return code if code != 200 else [[port["listen_port"] for port in ports]
                                         for ports in answer["metadata"]]

    def create(name, backends, names):
        write(member, "POST", LBS, {
            "listen_address": name,
            "backends": [{"name": f"b{i}", "target_address": f"10.0.{i >> 8}.{i & 255}"}
                         for i in range(1, backends + 1)],
            "ports": [{"protocol": "tcp", "listen_port": str(i), "target_backend": each}
                      for i, each in enumerate(names, 1)]})

    member, = keep_for_test(running_cluster(CURRENT)).members
    large, missing = address(1), address(2)
    write(member, "POST", "/1.0/networks", LAN)
    create(FIRST, 2, [[], ["b1"], ["b1", "b2"], ["b2"]])
    create(large, 256, [["b1"]] * 256)
    assert ask(missing, FIRST, large, FIRST) == [[], ["1"], []]
    assert ask(FIRST, query="&drain_backend=b1") == [["2"]]
    assert ask(FIRST, query="&drain_host=10.0.0.2") == [["4"]]
    assert ask(*[FIRST] * 200) == [["1"]] * 200
    assert [ask(*[FIRST] * 201), ask(), ask("x"), ask(FIRST, query="&drain_host=x")] == [400] * 4
    assert ask(FIRST, query="&project=missing") == 404


def test_an_empty_server_names_the_failure_of_its_lbtrafficd(keep_for_test):
    member, = keep_for_test(running_cluster(CURRENT)).members
    node = Node(member, failure="Its member has become an empty server")
    await_verdict(member, "unserved", "Its member has become an empty server")
    wait_for("the text", lambda: "has become an empty server.\n" in check(member).stdout)
    wait_for("the metric", lambda: '{severity="error"} 1' in metrics(
        member, "lbstate_traffic_problems"))
    node.set(failure="")
    assert await_verdict(member, "served")["problems"] == []
    node.stop()


def await_remedies(cluster, *expected):
    """Waits until all members have problems with these remedies, in the status and the metrics."""
    def attempt():
        problems = member.call("GET", "/internal/traffic/status")["problems"]
        counts = metrics(member, "lbstate_traffic_problems")
        if ([each["remedy"].split(",")[0] for each in problems] != list(expected) or
                f'{{severity="warning"}} {len(expected)}' not in counts):
            raise Failure(f"{problems} {counts}")
        return True
    for member in cluster.members:
        wait_for(f"{expected} on {member.name}", attempt)


def test_a_member_may_only_vote(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    mark = n3.state / "has-lbtrafficd"
    write(n1, "POST", "/1.0/networks", LAN)
    write(n1, "POST", LBS, {"listen_address": FIRST})

    step("one lbtrafficd can't fail over")
    nodes = [Node(n1)]
    await_remedies(cluster, "Install lbstate-traffic on n2", "Install lbstate-traffic on n3")
    nodes.append(Node(n2))
    await_remedies(cluster)

    step("an lbtrafficd that has run is missed, also when no member remembers its lease")
    Node(n3, phase="leaving").stop()
    wait_for("the mark", mark.exists)
    n3.restart(CURRENT)
    n3.take_lead()
    await_remedies(cluster, "Run `systemctl restart lbtrafficd` on n3")

    step("without the mark it isn't, although the leader remembers its lease")
    n1.take_lead()
    Node(n3, phase="leaving").stop()
    mark.unlink()
    n3.restart(CURRENT)
    await_remedies(cluster)

    step("members that don't answer may have one")
    wait_for("the copy", lambda: FIRST in str(n3.get("/internal/traffic/status?consistency=local")))
    for node in nodes:
        node.stop()
        node.member.stop(signal.SIGKILL)

    def attempt():
        status = n3.get("/internal/traffic/status?consistency=local")
        return "lease" in status["members"][2] and status
    status = wait_for("the end of the start", attempt)
    assert [each for each in status["problems"] if each["member"] == "n3"] == [], status


def evacuate(member, name):
    """Returns what the command says on standard error."""
    def attempt():
        result = subprocess.run([member.release.lbctl, "--socket", member.socket, "cluster",
                                 "evacuate", name], capture_output=True, text=True)
        if result.returncode != 0:
            raise Failure(result.stderr)
        assert result.stdout == f"Member {name} evacuated\n"
        return result.stderr
    return wait_for("the evacuation", attempt)


def await_warning(member, cause):
    """Waits for a status that passes the check, and returns its problem with CAUSE."""
    problem, = (each for each in await_verdict(member, "served", cause)["problems"]
                if cause in each["cause"])
    return problem


def places(problem):
    return [place["listen_address"] for place in problem["places"]]


def test_an_evacuated_member_that_serves(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT))
    n1, n2 = cluster.members
    refusal = [{"address": FIRST, "reason": "Its service fails", "by_check": True}]
    write(n1, "POST", "/1.0/networks", LAN)
    for each in FIRST, address(1):
        write(n1, "POST", LBS, {"listen_address": each})
    first = Node(n1)

    step("a single node needs no member that only votes")
    remedy = await_warning(n1, "lbtrafficd doesn't run on n2")["remedy"]
    assert "Install lbstate-traffic on n2" in remedy and "lbctl cluster remove n2" in remedy

    step("the command and the status name the address that stays")
    second = Node(n2, refused=refusal, findings=[finding("unfit")])
    said = f"lan {FIRST} on n1: n1 is evacuated, but keeps the address. On n2: Its service fails.\n"
    warnings = evacuate(n1, "n1")
    assert f"Warning: {said}" in warnings, warnings
    wait_for("one address", lambda: places(await_warning(n2, "keeps the address")) == [FIRST])

    step("the finding of a holder isn't an error while a stand-in has that address")
    first.set(phase="leaving", routes=[])
    wait_for("the move", lambda: holder(n2) == "n2")
    second.set(answered=1)
    await_verdict(n2, "unserved", "It is broken")
    first.set(phase="serving",
              stand_ins=[{"holder_id": second.id, "member_id": first.id, "addresses": 1}])
    problem = await_warning(n2, "n1 stands in for the holder, n2")
    assert "`lbctl cluster restore n1`" in problem["remedy"], problem
    wait_for("its address", lambda: places(await_warning(n2, "n1 stands in")) == [FIRST])
    wait_for("the stand-in", lambda: n2.lbctl("lb", "info", "lan", FIRST).startswith(
        "Holder: n2, which doesn't serve it; n1 stands in\n"))

    step("its finding about an address that it serves is one")
    second.set(findings=[finding("unfit"), finding("unserved", address(1), "The other fails")])
    wait_for("the error", lambda: [each["cause"] for each in problems(
        await_verdict(n2, "unserved"), "error")] == ["The other fails"])
    for node in first, second:
        node.stop()


def test_members_share_the_problem_of_one_cause(keep_for_test):
    def await_problems(*expected):
        def attempt():
            found = [(each["severity"], each["cause"], each["member"], each["members"],
                      each["addresses"])
                     for each in n1.call("GET", "/internal/traffic/status")["problems"]]
            if found != list(expected):
                raise Failure(str(found))
            return True
        wait_for(f"the problems {expected}", attempt)

    n1, n2 = keep_for_test(running_cluster(CURRENT, CURRENT)).members
    addresses = [address(i) for i in range(15)]
    write(n1, "POST", "/1.0/networks", LAN)
    write(n1, "POST", "/2.0/transactions", {"operations": [
        {"op": "create", "kind": "forward", "network": "lan", "record": {"listen_address": each}}
        for each in addresses]})
    second = Node(n2)
    await_verdict(n1, "served")
    first = Node(n1, phase="stopping")  # So it takes no address.

    step("an address counts once")
    for node in first, second:
        node.set(findings=[finding("warning", each) for each in addresses])
    await_problems(("warning", "It is broken", "n1", ["n1", "n2"], 15))
    wait_for("the text", lambda: "and 12 more on n1, n2: It is broken.\n" in check(n1).stdout)
    wait_for("the metric", lambda: any(line.endswith(',members="n1,n2"} 15')
                                       for line in metrics(n1, "lbstate_traffic_problem")))

    step("another member joins the holder's error, but only for the same address")
    second.set(findings=[finding("unfit")])
    first.set(findings=[finding("unfit"), finding("unfit", address(1))])
    await_problems(("error", "It is broken", "n2", ["n2", "n1"], 1),
                   ("warning", "It is broken", "n1", ["n1"], 1))

    step("failing checks are a problem of their own only while no port is closed")
    unreached = "No backend of port tcp/80 passes the node's health checks"
    failing = finding("unfit", cause=unreached) | {"topic": "backends",
                                                   "code": "backends_fail_checks"}
    first.set(findings=[failing])
    second.set(findings=[failing])
    await_problems(("error", unreached, "n2", ["n2", "n1"], 1))
    first.set(findings=[failing | {"cause": "No route", "code": "backend_without_route"}])
    second.set(findings=[failing, finding("unserved", cause="Closed") | {
        "topic": "port", "code": "port_backends_offline"}])
    await_problems(("error", "Closed", "n2", ["n2"], 1), ("warning", "No route", "n1", ["n1"], 1))
    for node in first, second:
        node.stop()


def test_each_dead_host_is_named_once(keep_for_test):
    def target(host, port=8080, since=1798222646, **fields):
        return {"address": f"10.0.0.{host}", "protocol": "tcp", "port": port, "last_port": port,
                "status": "offline", "reason": "Timeout", "since": since} | fields

    member, = keep_for_test(running_cluster(CURRENT)).members
    write(member, "POST", "/1.0/networks", LAN)
    node = Node(member)
    for part in range(510), range(510, 1020):
        write(member, "POST", "/2.0/transactions", {"operations": [
            {"op": "create", "kind": "load-balancer", "network": "lan",
             "record": {"listen_address": address(i)}} for i in part]})
    await_verdict(member, "served")
    reports = [{"project": "default", "network": "lan", "name": address(i), "record": {
        "targets": [target(6, status="online", reason='"},{\\'),
                    target(8, other_role=True, listen_port=80, cause="},"),
                    target(4 if i < 900 else 5)]}} for i in range(1020)]
    reports[1000]["record"]["targets"] += [target(5, 53, 1798222600), target(7)]
    for part in reports[:510], reports[510:]:
        wait_for("the reports", lambda: [member.call("POST", HEALTH, {"reports": part})])
    expected = f"""
Offline backends: 1022 on 3 hosts
  900 load balancers -> 10.0.0.4 tcp/8080 since 2026-12-25 18:17:26 UTC: Timeout
  120 load balancers -> 10.0.0.5 tcp/53 and 1 more port since 2026-12-25 18:16:40 UTC: Timeout
  lan {address(1000)} -> 10.0.0.7 tcp/8080 since 2026-12-25 18:17:26 UTC: Timeout
"""
    wait_for("the hosts", lambda: member.lbctl("status", "--timeout", "100").endswith(expected))
    status = member.get("/internal/traffic/status")
    assert [each["targets"] for each in status["offline_by_host"]] == [900, 121, 1], status
    assert len(status["offline"]) == 100
    wait_for("the metrics", lambda: metrics(member, "lbstate_traffic_host_offline") == [
        f'{{target_address="10.0.0.{host}"}} {n}' for host, n in ((4, 900), (5, 120), (7, 1))])
    node.stop()


def test_a_server_without_served_records_needs_no_lbtrafficd(member):
    assert await_verdict(member, "served")["problems"] == []


def test_addresses_without_a_holder_share_one_problem(member):
    write(member, "POST", "/1.0/networks", LAN)
    write(member, "POST", "/2.0/transactions", {"operations": [
        {"op": "create", "kind": "forward" if i % 2 else "load-balancer", "network": "lan",
         "record": {"listen_address": address(i)}} for i in range(N_ADDRESSES)]})
    problem, = problems(await_verdict(member, "unserved", "no lbtrafficd runs"), "error")
    assert (problem["addresses"], len(problem["places"])) == (N_ADDRESSES, 10), problem
    result = check(member, "--timeout", "100")
    assert result.stdout.startswith(f"Problems:\n  Error: lan {FIRST}, "), result
    assert "and 297 more: No member holds" in result.stdout, result
    assert result.stderr == "Error: Not all addresses and ports are served\n", result
    assert member.lbctl("status", "--timeout", "100") == result.stdout


def test_the_failure_of_the_only_node_is_named(member, node):
    await_verdict(member, "unserved", "No member can take the address. On this server: No nftables")
    node.set(failure="")
    await_verdict(member, "served")


def test_an_older_lbtrafficd_is_named(keep_for_test):
    """test/traffic/upgrade_next.py has a record with a key that it doesn't know."""
    member, = keep_for_test(running_cluster(CURRENT)).members
    write(member, "POST", "/1.0/networks", LAN)
    write(member, "POST", LBS, {"listen_address": FIRST})
    node = Node(member, level=LEVEL - 1)
    await_verdict(member, "served", "isn't upgraded yet")
    node.set(level=0)
    await_verdict(member, "unserved", "is too old for this lbstated")
    node.set(level=LEVEL)
    wait_for("no problem", lambda: await_verdict(member, "served")["problems"] == [])
    node.stop()


def test_the_findings_of_the_holder(member, node):
    step("the holder's findings decide, and are in the metrics")
    node.set(findings=[finding("warning")])
    await_verdict(member, "served", "It is broken")
    for each in finding("unserved"), finding("unfit"), finding("unfit", "", "All are broken"):
        node.set(findings=[each])
        problem, = problems(await_verdict(member, "unserved", each["cause"]), "error")
        assert problem["addresses"] == (1 if each["address"] else N_ADDRESSES), problem
    node.set(findings=[finding("unserved", cause='A "\x1b')])
    await_verdict(member, "unserved", "\x1b")
    assert f'{FIRST}: A "\\x1b.\n    Mend it.\n' in member.lbctl("status", "--timeout", "100")
    wait_for("the counts", lambda: metrics(member, "lbstate_traffic_problems") == [
        '{severity="error"} 1', '{severity="unknown"} 0', '{severity="warning"} 0'])
    wait_for("the problem", lambda: any(
        f'topic="passage",member="none",listen_address="{FIRST}"' in line
        for line in metrics(member, "lbstate_traffic_problem")))

    step("a code, a topic and a field of a later release are passed on or over")
    node.set(findings=[finding("unserved") | {"code": "later", "topic": "new", "more": 1}], more=[])
    problem, = problems(await_verdict(member, "unserved", "It is broken"), "error")
    assert (problem["code"], problem["topic"]) == ("later", "new"), problem
    wait_for("the label", lambda: 'code="later"' in str(metrics(member, "lbstate_traffic_problem")))
    node.set(more=None)

    step("the list of problems has each load balancer that the status has")
    for findings, expected in [
            ([finding("unserved", address(i)) for i in range(40)], range(0, 40, 2)),
            ([finding("unfit", "")], range(0, N_ADDRESSES, 2))]:
        node.set(findings=findings)
        wait_for("the list", lambda: sorted(
            member.lbctl("lb", "list", "--problems", "-f", "csv", "-c", "lH").splitlines()) ==
            sorted(f"{address(i)},error in `lbctl status`" for i in expected))
    node.set(findings=[finding("unserved", "") | {"topic": "gateway",
                                                  "code": "dsr_gateway_forwarding_off"}])
    wait_for("the warning", lambda: "Further load balancers may have problems" in subprocess.run(
        [member.release.lbctl, "--socket", member.socket, "lb", "list", "--problems"],
        capture_output=True, text=True, check=True).stderr)
    for places, code in ("10000", 200), ("10001", 400), ("x", 400):
        assert member.request("GET", f"/internal/traffic/status?places={places}")[0] == code

    step("the lists have limits")
    node.set(findings=[finding("unserved", address(i), f"Fault {i}") for i in range(130)])
    status = await_verdict(member, "unserved", "Fault 99")
    assert (len(problems(status, "error")), status["omitted_problems"]) == (100, 30), status
    assert "Error: 92 more" in member.lbctl("status", "--timeout", "100")

    step("a holder must answer for all its addresses")
    node.set(findings=[], answered=N_ADDRESSES - 2)
    assert await_verdict(member, "unserved", "2 of its 300 addresses")["unheld_addresses"] == 2
    node.set(answered=-1)
    await_verdict(member, "served")


def scrape_s(member):
    began = time.monotonic()
    has_samples = metrics(member, "lbstate_traffic_problems")
    return time.monotonic() - began if has_samples else float("inf")


def silent_member(leader, follower, silent):
    step("a silent member isn't online, although the leader still waits for its heartbeats")
    silent.process.send_signal(signal.SIGSTOP)
    wait_for("a missed heartbeat", lambda: (
        seen := leader.statuses()["n3"])["silent_ms"] >= 1500 or not seen["known"])
    status = leader.get("/internal/traffic/status")
    assert [each["cause"] for each in status["problems"] if each["member"] == "n3"] == [
        "lbstated on n3 doesn't answer"], status
    assert all("lost its state" in each["remedy"] for each in status["problems"]
               if each["member"] == "n3"), status

    step("scrapes don't wait for it again and again, and notice its return")
    for member in leader, follower:
        wait_for("a scrape without the wait of 0.6 s", lambda: scrape_s(member) < 0.5)
        seconds = [scrape_s(member) for _ in range(3)]
        assert max(seconds) < 0.5, (member.name, seconds)
    silent.process.send_signal(signal.SIGCONT)
    wait_for("its warning", lambda: "run on n3" in str(
        metrics(follower, "lbstate_traffic_problem")))
    await_verdict(leader, "served", "lbtrafficd doesn't run on n3")


def test_a_cluster(cluster, node):
    step("other members cause only warnings")
    n1, n2 = cluster.members[0], cluster.add(CURRENT)
    n3 = cluster.add(CURRENT)
    cluster.await_voters(3)
    n1.take_lead()
    Node(n3, phase="leaving").stop()
    other = Node(n2, findings=[finding("unfit", cause="n2 is unfit")])
    await_verdict(n3, "served", "n2 is unfit", "lbtrafficd doesn't run on n3")

    step("the log names a move, and a limited number of them")
    other.set(findings=[])
    node.set(findings=[finding("unfit")])
    wait_for("the move", lambda: holder(n3) == "n2")
    move, = wait_for("the log", lambda: [
        line for member in cluster.members for line in logged(member, "Moved an address")])
    assert [move[key] for key in ("address", "network", "from", "to", "reason")] == [
        FIRST, "lan", "n1", "n2", "It is broken"], move
    node.set(phase="leaving", routes=[])
    end, *_ = wait_for("the sum", lambda: [
        line for member in cluster.members for line in logged(member, "Moved addresses to")])
    assert end["addresses"] + end["stranded"] == N_ADDRESSES - 1 == 200 + end["unnamed"], end
    assert sum(len(logged(member, "given its addresses up")) for member in cluster.members) == 200
    node.stop()
    status = await_verdict(n3, "served", "lbtrafficd doesn't run on n1")
    assert [each["remedy"].split()[0] for each in status["problems"]] == ["Run", "Run"], status
    silent_member(n1, n2, n3)

    step("without a majority, a member asks the others for their leases")
    n4 = cluster.add(CURRENT)
    wait_for("a copy", lambda: n4.statuses()["n4"]["raft_role"] != "spare")
    await_verdict(n4, "served")
    wait_for("the records", lambda: n4.get(
        "/internal/traffic/status?consistency=local")["verdict"] == "served")
    for member in n1, n3:
        member.stop(signal.SIGKILL)
    status = await_verdict(n4, "served", "reaches 2 of 4 members", "lbstated on n3 doesn't answer")
    assert ["lease" in each for each in status["members"][:3]] == [False, True, False], status
    other.set(refused=[{"address": FIRST, "reason": "No carrier"}])
    assert await_verdict(n4, "unserved", f"n2 refuses {FIRST}")["unheld_addresses"] == 1
    wait_for("the metric", lambda: '{severity="error"} 1' in metrics(
        n4, "lbstate_traffic_problems"))

    step("a holder that is off its link wouldn't hear of a stand-in")
    no_link = finding("unfit", cause="No carrier") | {"topic": "link", "code": "link_silent"}
    no_backend = finding("unserved", address(1), "Port tcp/80 has no usable backend: it has none")
    other.set(refused=[], findings=[no_link])
    await_verdict(n4, "unknown", "No carrier. It is unknown whether n1")
    other.set(findings=[no_link, no_backend | {"topic": "port", "code": "port_without_backends"}])
    error, = problems(await_verdict(n4, "unserved", "it has none"), "error")
    assert error["cause"].endswith("it has none"), error
    other.set(findings=[], failure="No nftables")
    await_verdict(n4, "unknown", "No nftables. It is unknown whether n1")
    other.stop()
    status = await_verdict(n4, "unknown", "lbtrafficd is silent on the holder, n2. It is unknown "
                           "whether n1, which sends no report, stands in")
    assert (status["unheld_addresses"], status["unknown_addresses"]) == (0, N_ADDRESSES), status
    wait_for("the metric", lambda: '{severity="error"} 0' in metrics(
        n4, "lbstate_traffic_problems"))
    n2.stop(signal.SIGKILL)
    await_verdict(n4, "unknown")
    assert f"0 without a working holder, {N_ADDRESSES} unknown" in n4.lbctl("status")
