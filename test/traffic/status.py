"""Three nodes: `lbctl status --check` fails while clients do, also without a majority."""
import json
import signal
import time

import pytest

from fixture import CHECKED, COMMAND_PAUSE_S, await_text, backend, running_site
from lab import Failure, wait_for
from peers import Server, await_outcomes


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3))
    site.add_network()
    return site


def check(node, *options):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status", "--check",
                        *options)


def await_verdict(node, verdict, *causes):
    """Waits until the causes of the problems have all CAUSES. Returns the status."""
    def attempt():
        result = check(node, "--format", "json")
        if not result.stdout:
            raise Failure(result.stderr)
        status = json.loads(result.stdout)
        assert result.returncode == (0 if status["verdict"] == "served" else 1), result
        found = "\n".join(problem["cause"] for problem in status["problems"])
        if status["verdict"] != verdict or not all(cause in found for cause in causes):
            raise Failure(result.stdout)
        return status
    return wait_for(f"the verdict {verdict} with {causes} on {node}", attempt, COMMAND_PAUSE_S)


def await_error(node, topic, address, cause):
    """Waits until that is the only error; a slow machine causes others for a moment."""
    def attempt():
        status = await_verdict(node, "unserved", cause)
        errors = [(each["topic"], [place["listen_address"] for place in each["places"]])
                  for each in status["problems"] if each["severity"] == "error"]
        if errors != [(topic, [address])]:
            raise Failure(str(status))
        return status
    return wait_for(f"only an error of the topic {topic}", attempt)


def test_port_needs_a_usable_backend(site):
    b1 = site.backends[0]
    address = site.serve([b1], "ipv6")
    for node in site.nodes:
        await_verdict(node, "served")

    site.set_backends(address, backend(b1, "ipv6", state="drain"))
    await_outcomes(site.client, address, 80, {"refused"})
    await_error(site.node, "port", address, "tcp/80 has no usable backend: all are drained")

    site.write("PATCH", f"networks/lan/load-balancers/{address}", {
        "backends": [backend(b1, "ipv6")],
        "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1"]},
                  {"protocol": "udp", "listen_port": "53"}]})
    await_verdict(site.node, "unserved", "udp/53 has no usable backend: it has none")
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {
        "ports": [{"protocol": "tcp", "listen_port": str(port)} for port in range(10, 30, 2)]})
    await_verdict(site.node, "unserved", "tcp/10 has no", "one: tcp/12, tcp/14", "tcp/26 and more")

    site.set_backends(address, backend(b1, "ipv6"))
    await_verdict(site.node, "served")


def test_load_balancer_without_ports_gets_a_warning(site):
    address = site.serve(site.backends[:1])
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {"ports": []})
    await_outcomes(site.client, address, 80, {"refused"})
    problem, = await_verdict(site.node, "served", "has no ports")["problems"]
    assert (problem["code"], problem["places"][0]["listen_address"]) == (
        "load_balancer_without_ports", address), problem
    await_text("the list", lambda: site.node.lbctl("lb", "list", "--problems"), address)
    site.set_backends(address, backend(site.backends[0]))
    wait_for("no problem", lambda: await_verdict(site.node, "served")["problems"] == [])


def test_wrong_port_is_one_problem(site):
    addresses = [site.create(site.backends[:2], target_port="9002", config=CHECKED)
                 for _ in site.nodes]

    def attempt():
        status = await_verdict(site.node, "unserved")
        unfit = [finding for member in status["members"]
                 for finding in (member.get("lease") or {}).get("findings", [])
                 if finding["severity"] == "unfit"]
        found = [(each["cause"], each["addresses"]) for each in status["problems"]]
        if len(unfit) != len(site.nodes) * len(addresses) or found != [
                ("Port tcp/80 has no usable backend: all are offline. Other ports without one: "
                 "udp/80", len(addresses))]:
            raise Failure(str(status))
        return True
    wait_for("one problem, although each node is unfit for each address", attempt, COMMAND_PAUSE_S)


def await_offline(node, count, *words):
    await_text(f"the status of {node}", lambda: check(node).stdout,
               f"\nOffline backends: {count}\n", *words)


def lose_majority(site, address):
    """Leaves only the lbstated of the holder of ADDRESS, and returns that node."""
    def own_holder(node):
        status = node.request("GET", "/internal/traffic/status?consistency=local")
        return {each["listen_address"]: each["member"] for each in status["addresses"]}.get(address)

    def find_known_holder():
        holder = site.holder(address)
        return all(own_holder(node) == holder.name for node in site.nodes) and holder

    def scenario(stalls):
        start = time.time()
        holder = wait_for("each copy to name the holder", find_known_holder)
        for node in site.nodes:
            if node is not holder:
                node.store.stop(signal.SIGKILL)
        if own_holder(holder) != holder.name:
            restore(site)
            stalls.fail(f"{address} has left {holder}", start)
        return holder
    return site.with_stalls(scenario)


def restore(site):
    for node in site.nodes:
        for daemon in (node.store, node.traffic):
            if not daemon.process:
                daemon.start()
    for node in site.nodes:
        node.await_ready()
    site.lab.await_serving()


def test_verdict_needs_no_majority(site):
    site.use_default_failover()
    b1 = site.backends[0]
    with Server(b1, 9001):
        address = site.serve([b1], target_port="9001", config=CHECKED)
        holder = lose_majority(site, address)
        status = await_verdict(holder, "served", "reaches 1 of 3 members")
        assert status["own_view"] and status["unheld_addresses"] == 0, status
    await_error(holder, "port", address, "has no usable backend: all are offline")
    dead = f"lan {address} -> {b1.ipv4} "
    await_offline(holder, "2 on 1 host", dead, "/9001 and 1 more port since")
    await_text("the metrics", lambda: holder.lbctl("query", "--raw", "/1.0/metrics"),
               f'lbstate_traffic_host_offline{{target_address="{b1.ipv4}"}} 1')
    with Server(b1, 9001):
        await_verdict(holder, "served")
        await_offline(holder, 0)

        # Another member knows the holder only from the link.
        holder.store.stop(signal.SIGKILL)
        witness, other = (node for node in site.nodes if node is not holder)
        witness.store.start()
        await_verdict(witness, "served", f"{holder.name} was just heard on the link")
        await_offline(witness, "unknown", f"what the checks of {holder.name} find now")
        holder.traffic.stop(signal.SIGKILL)
        status = await_verdict(witness, "served", f"stands in for the holder, {holder.name}")
        assert status["unheld_addresses"] == 0, status
        # Either may stand in: a write between the two kills leaves one with older records.
        if f"{other.name} stands in" in str(status["problems"]):
            witness.store.stop(signal.SIGKILL)
            witness = other
            witness.store.start()
        await_offline(witness, 0, f"UTC; {witness.name} stands in\n")
    await_offline(witness, "2 on 1 host", dead)
    with Server(b1, 9001):
        witness.traffic.stop(signal.SIGKILL)
        status = await_verdict(witness, "unknown", "It is unknown whether the holder")
        assert (status["unheld_addresses"], status["unknown_addresses"]) == (0, 1), status

        restore(site)
        await_verdict(witness, "served")
