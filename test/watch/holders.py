"""Holders and health in lbstated. The test plays the lbtrafficds."""
import collections
import json
import signal
import threading
import time

import pytest

from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, LEASE, ROUTES, Node
from watching import Watch, add_network, address, write

LBS = "/1.0/networks/lan/load-balancers"
FIRST = address(0)
TARGET = {"address": "10.0.0.1", "protocol": "tcp", "port": 8080, "last_port": 8081,
          "status": "offline", "reason": 'Refused "\x1b', "since": 1798222646}


@pytest.fixture(scope="module")
def cluster(keep):
    return keep(running_cluster(CURRENT))


@pytest.fixture(scope="module")
def member(cluster):
    return cluster.members[0]


@pytest.fixture(scope="module")
def node(member):
    """The first member's lease. It begins with the first test that asks for it."""
    return Node(member)


def rows(member, query):
    body = {"database": "global", "query": query}
    response = wait_for(query, lambda: member.call("POST", "/internal/sql", body))
    return response["Results"][0]["rows"] or []


def holders(member):
    return dict(rows(member, "SELECT listen_address, member FROM traffic_holders"))


def counts(member):
    return collections.Counter(holders(member).values())


def traffic(member):
    return member.get(f"/internal/traffic/networks/lan/load-balancers/{FIRST}")


def metrics(member):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))


def report(member, *targets, name=FIRST):
    body = {"reports": [{"project": "default", "network": "lan", "name": name,
                         "record": {"targets": targets, "drained": [], "record_revision": 1}}]}
    wait_for("a report", lambda: [member.call("POST", HEALTH, body)])


def statuses(member):
    state = member.get(f"{LBS}/{FIRST}/state")["backend_health"]
    return [port["status"] for backend in state.values() for port in backend["ports"]]


def add_lan(member, n):
    """Creates N addresses. The first has backends."""
    write(member, "POST", "/1.0/networks", {"name": "lan", "type": "lan", "config": {
        "ipv4.routes": ROUTES[0], "ipv6.routes": ROUTES[1]}})
    write(member, "POST", LBS, {
        "listen_address": FIRST, "config": {"healthcheck": "true"},
        "backends": [{"name": f"b{i}", "target_address": f"10.0.0.{i}", "target_port": "8080-8081"}
                     for i in (1, 2, 3)],
        "ports": [{"protocol": "tcp", "listen_port": "80-81",
                   "target_backend": ["b1", "b2", "b3"]}]})
    for start in range(1, n, 200):
        write(member, "POST", "/2.0/transactions", {"operations": [
            {"op": "create", "kind": "forward" if i % 2 else "load-balancer", "network": "lan",
             "record": {"listen_address": address(i)}} for i in range(start, min(start + 200, n))]})


def test_addresses_have_no_holder_without_a_lease(member):
    add_lan(member, 600)
    assert metrics(member)["lbstate_traffic_unheld_addresses"] == "600"
    assert "Holder: none" in member.lbctl("lb", "info", "lan", FIRST)


def test_bad_leases_and_reports_are_refused(member):
    def target(**fields):
        return {"reports": [{"project": "default", "network": "lan", "name": FIRST,
                             "record": {"targets": [{**TARGET, **fields}]}}]}

    for path, body, text in [
            (LEASE, {"phase": "idle"}, "phase"),
            (LEASE, {"routes": ["x"]}, "routes[0]"),
            (LEASE, {"routes": ROUTES[:1] * 1025}, "1024"),
            (LEASE, {"failure": "x" * 1025}, "1024"),
            (LEASE, {"refused": [{"address": FIRST}] * 257}, "256"),
            (LEASE, {"refused": [{"address": "x"}]}, "refused[0]"),
            (LEASE, {"heard": [{"member_id": 1}] * 65}, "64"),
            (LEASE, {"heard": [{"member_id": 1, "silent_ms": -1}]}, "heard[0]"),
            (HEALTH, {"reports": target()["reports"] * 1001}, "1000"),
            (HEALTH, {"reports": [{"name": FIRST}]}, "reports[0]"),
            (HEALTH, target(reason="x" * 257), "256"),
            (HEALTH, target(address="x"), "IP address"),
            (HEALTH, target(protocol="ip"), "tcp or udp"),
            (HEALTH, target(last_port=65536), "65535"),
            (HEALTH, target(last_port=1), "range")]:
        status, response = member.request("POST", path, body)
        assert status == 400 and text in response["error"], (path, text, response)


def test_a_single_server(member, node):
    step("a lease brings holders, also for later records, and is no request in the metrics")
    wait_for("holders", lambda: counts(member) == {"none": 600})
    watch = Watch(member, "kind=holder,health")
    write(member, "POST", LBS, {"listen_address": "2001:DB8::0:1"})
    while (line := watch.read())["type"] == "progress":
        pass
    assert (line["type"], line["kind"], line["name"]) == ("create", "holder", "2001:db8::1"), line
    assert line["record"]["member_id"] == node.id
    before = int(metrics(member)["lbstate_http_requests_total"])
    member.call("POST", LEASE, node.lease)
    assert int(metrics(member)["lbstate_http_requests_total"]) == before + 1

    step("health is shown, and changes neither the record nor the revision without a difference")
    record = member.request("GET", f"/2.0/networks/lan/load-balancers/{FIRST}")
    targets = [TARGET, {**TARGET, "address": "10.0.0.2", "status": "online", "reason": ""}]
    report(member, *targets)
    report(member, *targets, name=address(1))  # A forward has no health.
    report(member, *targets)
    assert statuses(member) == ["offline"] * 2 + ["online"] * 2 + ["unknown"] * 2
    assert member.request("GET", f"/2.0/networks/lan/load-balancers/{FIRST}") == record
    revision = member.request("GET", "/2.0")[1]["revision"]
    assert [(line["kind"], line["record"]["targets"]) for line in watch.until(revision)] == [
        ("health", targets)]
    since = 'since 2026-12-25 18:17:26 UTC: Refused "\\x1b\n'
    info = member.lbctl("lb", "info", "lan", FIRST)
    assert info.startswith("Holder: this server since"), info
    assert f"tcp/8081: offline {since}" in info, info
    status = member.lbctl("status", "--timeout", "100")
    assert f"lan {FIRST} -> 10.0.0.1 tcp/8080-8081 {since}" in status, status
    assert "and 595 more" in status and len(status.splitlines()) < 24, status
    found = metrics(member)
    assert found["lbstate_traffic_offline_targets"] == "1"
    assert found['lbstate_traffic_held_addresses{member="none"}'] == "601"
    assert [v for k, v in found.items() if "target_offline{" in k] == [str(TARGET["since"])]
    kinds = [line["kind"] for line in Watch(member, "since=0").until(revision)]
    assert kinds[-602:] == ["holder"] * 601 + ["health"]

    step("another role is no offline target")
    report(member, {**TARGET, "other_role": True, "cause": "answer"}, targets[1])
    assert statuses(member) == ["offline"] * 2 + ["online"] * 2 + ["unknown"] * 2
    assert f"tcp/8081: other role {since}" in member.lbctl("lb", "info", "lan", FIRST)
    found = metrics(member)
    assert found["lbstate_traffic_offline_targets"] == "0"
    assert not any("target_offline{" in key for key in found)

    step("the metrics list a limited number of targets")
    report(member, *[{**TARGET, "port": port, "last_port": port} for port in range(1, 151)])
    found = metrics(member)
    assert found["lbstate_traffic_offline_targets"] == "150"
    assert sum("target_offline{" in key for key in found) == 100

    step("an address that nobody can serve stays, but loses its health")
    node.set(refused=[{"address": FIRST, "reason": "No such chain"}])
    wait_for("the refusal", lambda: traffic(member)["holder"]["stranded"])
    assert statuses(member) == ["unknown"] * 6
    assert metrics(member)["lbstate_traffic_unheld_addresses"] == "1"
    assert f"refuses {FIRST}: No such chain" in member.lbctl("status", "--timeout", "100")
    report(member, TARGET)
    node.set(failure="No nftables")
    wait_for("the end of the late report", lambda: traffic(member)["health"] is None)
    node.set(refused=[], failure="")
    wait_for("the return", lambda: not traffic(member)["holder"]["stranded"])

    step("holders go with their records, also after SQL, and when a network is no longer served")
    write(member, "DELETE", f"{LBS}/2001:db8::1")
    assert "2001:db8::1" not in holders(member)
    rows(member, "DELETE FROM networks_forwards")
    wait_for("the deletion", lambda: counts(member) == {"none": 300})
    rows(member, "UPDATE traffic_holders SET member_id = 9, member = 'gone'")
    wait_for("the repair", lambda: counts(member) == {"none": 300})
    member.lbctl("network", "create", "UPLINK", "--type", "physical", "parent=eth0",
                 "ipv4.gateway=192.0.2.1/24", "ipv4.ovn.ranges=192.0.2.100-192.0.2.200",
                 "ipv4.routes=198.19.0.0/24")
    add_network(member)
    member.lbctl("lb", "create", "ovn0", "198.19.0.1")
    node.set(routes=ROUTES + ["198.19.0.0/24"])
    member.lbctl("network", "set", "ovn0", "traffic.serve=true")
    wait_for("the holder", lambda: "198.19.0.1" in holders(member))
    member.lbctl("network", "unset", "ovn0", "traffic.serve")
    wait_for("no holder", lambda: "198.19.0.1" not in holders(member))


def test_a_cluster(cluster, node):
    step("holders follow the member's name, and new members take nothing")
    n1, n2, n3 = cluster.members[0], cluster.add(CURRENT), cluster.add(CURRENT)
    cluster.await_voters(3)
    nodes = [node, Node(n2), Node(n3)]
    assert [node.id for node in nodes] == [1, 2, 3]
    wait_for("the name", lambda: counts(n3) == {"n1": 300})

    def await_phases(*phases):
        wait_for(f"the phases {phases}", lambda: phases == tuple(
            (m["lease"] or {}).get("phase") for m in n1.get("/internal/traffic/status")["members"]))

    def rebalance():
        await_phases("serving", "serving", "serving")  # Only such a member takes addresses.
        said = n2.lbctl("cluster", "rebalance")
        wait_for("equal counts", lambda: counts(n1) == {"n1": 100, "n2": 100, "n3": 100})
        return said
    assert rebalance() == "Addresses rebalanced: 200 moved\n"

    step("only the holder reports health, and every member shows it")
    holder = next(member for member in cluster.members if member.name == holders(n1)[FIRST])
    for member in cluster.members:
        report(member, {**TARGET, "status": "offline" if member is holder else "online"})
    for member in cluster.members:
        assert statuses(member)[0] == "offline"

    step("an evacuated leader has no address when the command returns")
    n2.take_lead()
    n1.lbctl("cluster", "evacuate", "n2")
    assert counts(n1)["n2"] == 0
    assert statuses(n1)[0] == "offline"
    n1.lbctl("cluster", "restore", "n2")
    rebalance()

    step("an evacuation waits for a member that is late")
    n1.take_lead()
    for node in nodes[:2]:
        node.set(phase="starting")
    await_phases("starting", "starting", "serving")
    left = []
    evacuation = threading.Thread(
        target=lambda: left.append(n1.lbctl("cluster", "evacuate", "n3") and counts(n1)["n3"]))
    began = time.monotonic()
    evacuation.start()
    wait_for("the record", lambda: n1.get("/internal/traffic/status")["members"][2]["evacuated"])
    evacuation.join(0.5)
    for node in nodes[:2]:
        node.set(phase="serving")
    evacuation.join()
    assert left == [0], f"{left} after {time.monotonic() - began:.1f} s"
    n1.lbctl("cluster", "restore", "n3")
    rebalance()

    step("an evacuation waits until the new holders have seen the move, and serve")
    nodes[0].set(revision=1)
    wait_for("the lease", lambda: n1.get("/internal/traffic/status")["members"][0]["lease"].get(
        "revision"))
    evacuation = threading.Thread(target=lambda: n1.lbctl("cluster", "evacuate", "n3"))
    evacuation.start()
    wait_for("the moves", lambda: counts(n1)["n3"] == 0)
    for lease in {}, {"revision": n1.get("/2.0")["revision"], "taking": True}:
        nodes[0].set(**lease)
        evacuation.join(0.6)
        assert evacuation.is_alive(), lease
    nodes[0].set(revision=None, taking=None)
    evacuation.join()
    n1.lbctl("cluster", "restore", "n3")

    step("a holder that never serves delays a move, but doesn't fail it")
    nodes[0].set(taking=True)
    wait_for("the lease", lambda: n1.get("/internal/traffic/status")["members"][0]["lease"].get(
        "taking"))
    began = time.monotonic()
    n1.call("POST", "/internal/traffic/rebalance", None, {"Lbstate-Timeout-Ms": "2000"})
    assert time.monotonic() - began > 1
    nodes[0].set(taking=None)
    rebalance()

    step("a dead leader loses its addresses, and no other one moves")
    n1.take_lead()
    before = holders(n2)
    nodes[0].stop()
    n1.stop(signal.SIGKILL)
    for node in nodes[1:]:
        node.set(heard=[{"member_id": 1, "silent_ms": 900}])
    wait_for("the moves", lambda: counts(n2)["n1"] == 0)
    after = holders(n2)
    assert all(after[key] == name for key, name in before.items() if name != "n1")

    step("the status needs no majority")
    n3.process.send_signal(signal.SIGSTOP)
    try:
        status = json.loads(n2.lbctl("status", "--format", "json"))
        assert status["own_view"] and status["served_addresses"] == 300, status
        assert "this member's own view" in n2.lbctl("status")
    finally:
        n3.process.send_signal(signal.SIGCONT)

    step("a removed member's addresses move, and a leaving node gives its addresses up")
    n1.start(CURRENT)
    nodes[2].stop()
    n3.stop()
    n2.lbctl("cluster", "remove", "n3", "--force")
    wait_for("the moves", lambda: counts(n2) == {"n2": 300})
    nodes[1].set(phase="leaving")
    wait_for("stranded addresses", lambda: traffic(n2)["holder"]["stranded"])
    assert counts(n2) == {"n2": 300}
    nodes[1].set(routes=[])  # As `lbtrafficd --cleanup`.
    wait_for("no holders", lambda: not holders(n2))
    assert statuses(n1)[0] == "unknown"
    nodes[1].stop()


def test_a_finding_about_an_older_record_moves_nothing():
    def follow(node, findings):
        def has_arrived():
            members = n1.get("/internal/traffic/status")["members"]
            lease = next(each for each in members if each["name"] == node.member.name)["lease"]
            return lease and lease["fresh"] and lease["answered"] == revision

        revision = n1.get("/2.0")["revision"]
        node.follow(revision)
        node.set(findings=findings, answered=revision)  # The count marks this lease.
        wait_for("the lease", has_arrived)

    unfit = [{"address": FIRST, "topic": "backends", "severity": "unfit", "cause": "Down",
              "remedy": "Repair it"}]
    with running_cluster(CURRENT) as pair:
        n1, n2 = pair.members[0], pair.add(CURRENT)
        add_lan(n1, 1)
        first = Node(n1)
        wait_for("a holder", lambda: holders(n1) == {FIRST: "n1"})
        second = Node(n2, findings=unfit)
        follow(first, unfit)
        write(n1, "PATCH", f"{LBS}/{FIRST}", {"description": "repaired"})
        follow(second, [])
        n1.lbctl("cluster", "rebalance")  # It returns when the leader has judged each address.
        assert holders(n1) == {FIRST: "n1"}

        follow(first, unfit)
        wait_for("the move", lambda: holders(n1) == {FIRST: "n2"})
        for node in (first, second):
            node.stop()


def test_an_order_moves_an_address_once():
    def move(body, **headers):
        return wait_for("a move", lambda: (
            answer := n2.request("POST", path, body, headers))[0] < 500 and answer)

    def refusal(body):
        status, problem = move(body)
        return f"{status} {problem['detail']}"

    def await_refusal(body, text):
        """The count marks the last lease of n1, which the leader must have before the order."""
        wait_for("the lease", lambda: n1.get("/internal/traffic/status")["members"][0]["lease"][
            "answered"] == nodes[0].lease["answered"])
        assert text in refusal(body)

    tied = address(1)
    path = f"/2.0/networks/lan/load-balancers/{FIRST}/move"
    with running_cluster(CURRENT) as pair:
        n1, n2 = pair.members[0], pair.add(CURRENT)
        add_lan(n1, 1)
        nodes = [Node(n1)]
        wait_for("a holder", lambda: holders(n1) == {FIRST: "n1"})
        write(n1, "POST", "/2.0/networks/lan/addresses",
              {"listen_address": tied, "config": {"traffic.with": FIRST}})
        wait_for("the group", lambda: counts(n1) == {"n1": 2})
        assert refusal({}).startswith("409 No other member can take the address. n2 can't take")
        nodes.append(Node(n2))
        assert n1.lbctl("cluster", "rebalance").startswith("No address moved")

        step("a repetition moves nothing")
        for _ in range(2):
            assert move({}, **{"Idempotency-Key": "once"}) == (
                200, {"member": "n2", "previous_member": "n1", "moved": 2})
            assert holders(n1) == {FIRST: "n2", tied: "n2"}
        assert move({"member": "n2"}) == (
            200, {"member": "n2", "previous_member": "n2", "moved": 0})

        step("the history names the user")
        items = n1.get("/2.0/history?kind=holder&by=user")["items"]
        assert {(item["name"], item["location"], item["requestor"]["protocol"])
                for item in items} == {(FIRST, "n2", "unix"), (tied, "n2", "unix")}, items
        assert {item["reason"] for item in items} == {
            "The address has left n1. An administrator has ordered it"}

        step("refusals")
        for body in [], {"node": "n1"}, {"member": 1}, {"member": ""}, {"member": "n9"}:
            assert refusal(body).startswith("400 "), body
        nodes[0].set(answered=7, refused=[{"address": tied, "reason": "Its service fails"}])
        await_refusal({}, f"n1 can't take {tied}, which traffic.with ties to the address: Its ser")
        nodes[0].set(answered=8, refused=None)
        write(n1, "PATCH", f"/2.0/networks/lan/addresses/{tied}",
              {"config": {"traffic.prefer": "n2"}})
        await_refusal({"member": "n1"}, f"`lbctl address unset lan {tied} traffic.prefer`")
        assert n2.request("POST", f"/2.0/networks/lan/forwards/{FIRST}/move", {})[0] == 404
        assert counts(n1) == {"n2": 2}
        for node in nodes:
            node.stop()
