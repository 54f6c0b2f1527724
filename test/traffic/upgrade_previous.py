"""The lbtrafficd of the previous release and this one take over from each other."""
import json
import pathlib
import re

import pytest

import takeovers
from cluster import Release, step
from fixture import CHECKED, FAMILIES, Site, await_text, backend, running_site
from holders import translates
from lab import Failure, running_lab, wait_for
from leases import LEVEL
from other_programs import build_whole
from peers import Connections, LateServer
from releases import restart


@pytest.fixture(scope="module")
def released():
    return build_whole()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_a_node_returns_with_both_daemons(keep_for_test, released):
    """The previous release reads what this lbtrafficd has reported. This test and the next
    six come first, so that the shared site doesn't run beside theirs."""
    def install(folder):
        restart(node, folder, lambda: node.member.restart(Release.in_folder(folder)))

    site = Site(keep_for_test(running_lab(released)), 1)
    node, (b1, b2, _) = site.node, site.backends
    site.add_network()
    install(pathlib.Path.cwd())
    working = site.serve([b1, b2], config=CHECKED)
    failing = site.create([b1], config=CHECKED | {"healthcheck.port": "1"})
    await_text("the health", lambda: node.lbctl("lb", "info", "lan", failing).lower(), "offline")
    with Connections(site.client, [working], 80, 10) as connections:
        install(released)
        connections.check()
    site.await_backends(working, b1, b2)
    assert node.records("health").keys() == {working, failing}
    site.serve([b2], config=CHECKED)


def test_a_late_target_keeps_its_connections(keep_for_test, released):
    """The stored health tells it from a quick one."""
    def await_health(text):
        await_text("the health", lambda: str(
            [(each["status"], each.get("late")) for each in
             node.records("health").get(address, {}).get("targets", [])]), text)

    site = Site(keep_for_test(running_lab(released)), 1)
    node, (b1, b2, _), current = site.node, site.backends, pathlib.Path.cwd()
    site.add_network()
    keep_for_test(LateServer(b1, 8008)).delay_s = 10
    keep_for_test(LateServer(b2, 8008))
    address = site.serve([b1])
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {
        "config": {"healthcheck": "true", "healthcheck.type": "http", "healthcheck.port": "8008",
                   "traffic.close_offline": "true"},
        "backends": [backend(b1), backend(b2, backup=True)],
        "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1", "b2"]}]})
    await_health("('online', True), ('online', None)")
    with Connections(site.client, [address], 80, 1) as connections:
        restart(node, current, lambda: node.member.restart(Release.in_folder(current)))
        wait_for("an answer of each target", lambda: node.member.lbctl(
            "lb", "info", "lan", address, "--format", "json").count('"passed"') == 2, pause_s=0.5)
        connections.check()
    await_health("('online', True), ('online', None)")


def test_findings_pass_between_the_releases(keep_for_test, released):
    """Each release takes the leases of the other, and reads them at other members."""
    def install(node, folder):
        node.member.restart(Release.in_folder(folder))

    def await_codes(asked, query, *levels):
        """Each node has a finding, and leases of its level. It serves once a leader takes one."""
        def attempt():
            status = asked.request("GET", f"/internal/traffic/status{query}")
            leases = [member.get("lease") or {}
                      for member in sorted(status["members"], key=lambda each: each["name"])]
            found = [(lease.get("fresh") and lease["phase"] == "serving", lease.get("level"),
                      [each.get("code", "") for each in lease.get("findings", [])])
                     for lease in leases]
            if found != [(True, level, [code]) for level in levels] or not any(
                    problem["cause"] == "The last call of the program of --notify has failed" and
                    problem.get("code", "") == code and len(problem["members"]) == 2
                    for problem in status["problems"]):
                raise Failure(str(status))
            return True
        wait_for(f"the codes on {asked.name}", attempt)

    def check_listing():
        for node in site.nodes:
            node.run(current / "lbctl", "--socket", node.socket, "lb", "connections", address)

    def check_ending(node, *causes):
        with Connections(site.client, [address], 80, 1) as connections:
            result = node.attempt(current / "lbctl", "--socket", node.socket, "lb", "connections",
                                  address, "--end", "--all")
            assert result.returncode == 1 and all(each in result.stderr for each in causes), result
            connections.check()

    code, current, local = "notify_failed", pathlib.Path.cwd(), "?consistency=local"
    site = Site(keep_for_test(running_lab(released)), 2)
    n1, n2 = site.nodes
    site.add_network()
    address = site.serve(site.backends)
    for node in site.nodes:
        node.traffic.command = [*node.traffic.command, f"--notify={site.lab.folder / 'missing'}"]
        restart(node, released)

    step("a new leader takes the leases of old nodes")
    install(n1, current)
    n1.member.take_lead()
    await_codes(n1, "", LEVEL - 1, LEVEL - 1)
    check_listing()
    check_ending(n1, "n1: Its lbtrafficd is too old", "n2: Its release can't end connections")
    check_ending(n2, "upgrade all members to lbstate 0.7.0")

    step("a new lbtrafficd sends through an old lbstated")
    restart(n2, current)
    await_codes(n1, "", LEVEL - 1, LEVEL)
    for node in site.nodes:
        await_codes(node, local, LEVEL - 1, LEVEL)

    step("an old leader takes the leases of new nodes")
    n2.member.take_lead()
    restart(n1, current)
    await_codes(n1, "", LEVEL, LEVEL)
    site.serve(site.backends)


def shape_of(value):
    """Keeps the members, texts, booleans and nulls. Numbers are mostly times and revisions."""
    if isinstance(value, dict):
        return {key: shape_of(each) for key, each in value.items()}
    if isinstance(value, list):
        return [shape_of(each) for each in value]
    return "number" if type(value) is int else value


def test_the_status_and_the_answers_are_equal(keep_for_test, released):
    """Each lbctl reads the daemons of each release."""
    def run(folder, *words):
        result = node.attempt(folder / "lbctl", "--socket", node.socket, *words)
        if "json" in words:
            return result.returncode, shape_of(json.loads(result.stdout))
        return result.returncode, re.sub(r"(\d+ +\| failed, )?\d+ s ago *|[\d.]+ ms|[\d:]+ UTC", "",
                                         result.stdout)

    def read(folder):
        commands = [["status"]] + [
            ["lb", verb, "lan", address] for verb in ("info", "check") for address in addresses]
        found = {" ".join(words + form): run(folder, *words, *form)
                 for words in commands for form in ([], ["-f", "json"])}
        found["lb list"] = run(folder, "lb", "list", "lan")
        path = f"/internal/traffic/members/{node.member.name}/addresses/{addresses[0]}"
        for method, question in ("GET", "backends"), ("POST", "check"), ("POST", "visit"):
            found[question] = shape_of(node.request(method, f"{path}/{question}"))
        return found

    def await_equal(expected, folder):
        def attempt():
            wanted, found = expected(), read(folder)
            differences = {key: (wanted[key], found[key]) for key in found
                           if wanted[key] != found[key]}
            if differences:
                raise Failure(str(differences))
            return found
        return wait_for("equal results", attempt)

    site = Site(keep_for_test(running_lab(released)), 1)
    node, (b1, b2, b3), current = site.node, site.backends, pathlib.Path.cwd()
    site.add_network()
    addresses = [site.serve([b1, b2, b3], config=CHECKED),
                 site.create([b1], config=CHECKED | {"healthcheck.port": "1"})]
    site.create([b1], config={"traffic.staged": "true"})
    site.write("PATCH", f"networks/lan/load-balancers/{addresses[0]}", {"backends": [
        backend(b1, weight=2), backend(b2, backup=True), backend(b3, state="drain")]})
    await_text("the status", lambda: node.lbctl("status"), "Offline backends: 2", "drained",
               "No machine answers")

    step("this lbctl reads the previous daemons")
    before = await_equal(lambda: read(released), current)
    status = before["status -f json"][1]
    assert [key for key, value in status.items() if value == []] == []

    step("both read these daemons")
    restart(node, current, lambda: node.member.restart(Release.in_folder(current)))
    await_equal(lambda: before, current)
    await_equal(lambda: before, released)


def test_connections_move_between_the_releases(keep_for_test, released):
    """No behaviour of the previous release waits for the end of the upgrade, whoever leads."""
    site = Site(keep_for_test(running_lab(released)), 2)
    (new, old), current = site.nodes, pathlib.Path.cwd()
    site.add_network()
    restart(new, current, lambda: new.member.restart(Release.in_folder(current)))
    site.lab.await_serving()
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    with Connections(site.client, addresses, 80, 8) as connections:
        for leader in old, new:
            leader.member.take_lead()
            site.lab.await_serving()
            for giver, taker in (old, new), (new, old):
                giver.lbctl("cluster", "evacuate", giver.name)
                assert all(translates(taker, address) for address in addresses)
                connections.check()
                giver.lbctl("cluster", "restore", giver.name)


def test_takes_over_table_and_flows(site, released):
    takeovers.check_table_and_flows(site, released)


def test_takes_over_direct_connections(site, released):
    takeovers.check_direct_connections(site, released)


def test_takes_over_floating_addresses(site, released):
    takeovers.check_floating_addresses(site, released)


def test_each_stands_in_for_the_other(site, released):
    """It comes last, because it adds a node to the shared site."""
    takeovers.check_stand_ins(site, released)
