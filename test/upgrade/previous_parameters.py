"""A member of the previous release takes the parameters of lbctl, the leases, and the history."""
import json
import subprocess

from cluster import CURRENT, running_cluster, wait_for
from leases import ROUTES, Node, await_verdict
from other_programs import build_release

HOST = "10.0.0.4"


def lbctl(member, *words, code=0, text=""):
    result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, *words], input=text,
                            capture_output=True, text=True)
    assert result.returncode == code, f"{result!r:.2000}"
    return result.stdout + result.stderr


def balancer(i, target=HOST):
    return {"kind": "load-balancer", "network": "lan",
            "listen_address": f"10.64.{i // 250}.{i % 250 + 1}",
            "backends": [{"name": "a", "target_address": target}]}


def test_dry_runs_and_hosts():
    lan = {"kind": "network", "name": "lan", "type": "lan",
           "config": {"ipv4.routes": "10.64.0.0/16"}}
    with running_cluster(build_release(), CURRENT) as cluster:
        # The second dry run repeats the network. One record is outside its routes.
        records = json.dumps([lan, *map(balancer, range(1001)),
                              {**balancer(0), "listen_address": "10.65.0.1"}])
        for member in cluster.members:
            wait_for("a leader", lambda: member.call("GET", "/2.0"))
            output = lbctl(member, "diff", "-", code=1, text=records)
            assert "10.65.0.1" in output and "1 error was found" in output, output

        lbctl(member, "apply", "-", text=json.dumps([lan, balancer(0), balancer(1, "10.0.0.5")]))
        for member, verb in zip(cluster.members, ["drain", "enable"]):
            assert " in 1 load balancer\n" in lbctl(member, "host", verb, HOST)
            assert lbctl(member, "host", "list", HOST, "-f", "csv", "-c", "l") == "10.64.0.1\n"


def test_each_leader_takes_a_finding_and_records_its_problem():
    lan = {"kind": "network", "name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES[0]}}
    finding = {"address": "198.18.0.1", "code": "backend_answers_ended", "topic": "replies",
               "severity": "unserved", "remedy": "Mend it", "backend": HOST}
    with running_cluster(build_release(), CURRENT) as cluster:
        old, new = cluster.members
        wait_for("a leader", lambda: new.call("GET", "/2.0"))
        lbctl(new, "apply", "-",
              text=json.dumps([lan, {**balancer(0), "listen_address": finding["address"]}]))
        node = Node(new)
        for leader, asked, code in (old, new, "backend_answers_ended"), (new, old, "of_the_future"):
            cause = f"It hangs while {leader.name} leads"
            leader.take_lead()
            node.set(findings=[finding | {"cause": cause, "code": code}])
            problems = await_verdict(asked, "unserved", cause)["problems"]
            assert [each["backend"] for each in problems if cause in each["cause"]] == [HOST]
            status = new.get("/2.0/status")
            assert (status["member"], status["verdict"]) == (leader.name, "unserved")
            assert any(cause in each["cause"] for each in status["problems"])
            health = new.get(f"/2.0/networks/lan/load-balancers/{finding['address']}/health")
            assert health["backends"] == [{"name": "a", "status": "unchecked"}]
            wait_for("the error", lambda: cause in lbctl(asked, "history", "--kind", "problem"))
        node.stop()


def test_an_error_of_the_previous_leader_has_the_form_of_its_route():
    with running_cluster(build_release(), CURRENT) as cluster:
        old, new = cluster.members
        wait_for("a leader", lambda: new.call("GET", "/2.0"))
        old.take_lead()
        health = "/2.0/networks/lan/load-balancers/198.18.0.1/health"
        status, body = new.request("GET", health)
        assert status in (404, 503) and body["status"] == status, body
        old.call("POST", "/internal/sql",
                 {"database": "global", "query": "DROP TABLE traffic_problems"})
        status, body = new.request("GET", "/internal/traffic/status")
        assert status >= 400 and "traffic_problems" in body["error"], body
        with new.send("GET", "/2.0/status") as response:
            problem = json.load(response)
        assert (response.status, response.getheader("Content-Type")) == (
            status, "application/problem+json")
        assert (problem["status"], problem["detail"]) == (status, body["error"])


def test_the_previous_release_passes_over_the_reason_of_a_move():
    lan = {"kind": "network", "name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES[0]}}
    with running_cluster(build_release(), CURRENT) as cluster:
        old, new = cluster.members
        wait_for("a leader", lambda: new.call("GET", "/2.0"))
        new.take_lead()
        lbctl(new, "apply", "-",
              text=json.dumps([lan, {**balancer(0), "listen_address": "198.18.0.1"}]))
        nodes = [Node(old)]
        wait_for("a holder", lambda: new.get("/2.0/history?kind=holder")["items"])
        nodes.append(Node(new))
        new.call("POST", "/2.0/networks/lan/load-balancers/198.18.0.1/move", {})
        move = new.get("/2.0/history?kind=holder&by=user")["items"][0]
        assert move.pop("reason") == "The address has left n1. An administrator has ordered it"
        assert old.get(f"/2.0/history?revision={move['revision']}&problems=true")["items"] == [move]
        for node in nodes:
            node.stop()
