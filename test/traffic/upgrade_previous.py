"""The lbtrafficd of the previous release and this one take over from each other."""
import pathlib

import pytest

import takeovers
from cluster import Release, step
from fixture import CHECKED, FAMILIES, Site, await_text, backend, running_site
from lab import Failure, running_lab, wait_for
from peers import TCP, UDP, Connections, LateServer
from releases import build_release, restart
from timeouts import gets_timeout, serve as serve_dns


@pytest.fixture(scope="module")
def released():
    return build_release()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_a_node_returns_with_both_daemons(keep_for_test, released):
    """The previous release reads what this lbtrafficd has reported. This test and the next three
    come first, so that the shared site doesn't run beside theirs."""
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


def test_port_53_gets_its_short_timeout_with_the_schema(keep_for_test, released):
    """Until then no record can have the key that restores the longer one."""
    site = Site(keep_for_test(running_lab(released)), 1)
    node, current = site.node, pathlib.Path.cwd()
    site.add_network()
    restart(node, current, lambda: node.member.restart(Release.in_folder(current)))
    addresses = [serve_dns(site, family) for family in FAMILIES]
    for address in addresses:
        assert gets_timeout(site, address, 53, UDP, 30)
        assert gets_timeout(site, address, 80, TCP, 63, closes=True)
    node.member.lbctl("cluster", "update-schema")
    for address in addresses:
        wait_for("the short timeout", lambda: gets_timeout(site, address, 53, UDP, 6), pause_s=0.2)


def test_a_late_target_keeps_its_connections(keep_for_test, released):
    """The health of the previous release doesn't tell it from a quick one."""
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
    await_health("('online', None), ('online', None)")
    with Connections(site.client, [address], 80, 1) as connections:
        restart(node, current, lambda: node.member.restart(Release.in_folder(current)))
        wait_for("an answer of each target", lambda: node.member.lbctl(
            "lb", "info", "lan", address, "--format", "json").count('"passed"') == 2, pause_s=0.5)
        connections.check()
    await_health("('online', None), ('online', None)")
    node.member.lbctl("cluster", "update-schema")
    await_health("('online', True), ('online', None)")


def test_findings_pass_between_the_releases(keep_for_test, released):
    """The previous release refuses a lease with codes. It reads those of other members, too."""
    def install(node, folder):
        node.member.restart(Release.in_folder(folder))

    def await_codes(asked, query, level, *codes):
        """Each node has a finding, and sends leases of LEVEL. It serves once a leader takes one."""
        def attempt():
            status = asked.request("GET", f"/internal/traffic/status{query}")
            leases = [member.get("lease") or {}
                      for member in sorted(status["members"], key=lambda each: each["name"])]
            found = [(lease.get("fresh") and lease["phase"] == "serving", lease.get("level"),
                      [each.get("code", "") for each in lease.get("findings", [])])
                     for lease in leases]
            if found != [(True, level, [code]) for code in codes] or not any(
                    problem["cause"] == "The last call of the program of --notify has failed" and
                    problem.get("code", "") == max(codes) and len(problem["members"]) == 2
                    for problem in status["problems"]):
                raise Failure(str(status))
            return True
        wait_for(f"the codes {codes} on {asked.name}", attempt)

    code, current, local = "notify_failed", pathlib.Path.cwd(), "?consistency=local"
    site = Site(keep_for_test(running_lab(released)), 2)
    n1, n2 = site.nodes
    site.add_network()
    site.serve(site.backends)
    for node in site.nodes:
        node.traffic.command = [*node.traffic.command, f"--notify={site.lab.folder / 'missing'}"]
        restart(node, released)

    step("a new leader shows the sentences of old nodes")
    install(n1, current)
    n1.member.take_lead()
    await_codes(n1, "", 2, "", "")

    step("a new lbtrafficd sends codes only through a new lbstated")
    for node in site.nodes:
        restart(node, current)
    await_codes(n1, "", 3, code, "")
    await_codes(n2, local, 3, "", "")

    step("an old leader takes the leases of new nodes")
    n2.member.take_lead()
    await_codes(n1, "", 3, "", "")
    restart(n1, current)
    await_codes(n1, "", 3, "", "")

    step("the codes come with the last upgrade")
    install(n2, current)
    await_codes(n1, "", 3, code, code)

    step("an lbstated that has returned takes the leases, as a follower and as the leader")
    n1.member.take_lead()
    install(n2, released)
    n1.member.take_lead()
    await_codes(n1, "", 3, code, "")
    await_codes(n2, local, 3, "", "")
    install(n1, released)
    await_codes(n1, "", 3, "", "")
    site.serve(site.backends)


def test_takes_over_table_and_flows(site, released):
    takeovers.check_table_and_flows(site, released)


def test_takes_over_direct_connections(site, released):
    takeovers.check_direct_connections(site, released)


def test_takes_over_floating_addresses(site, released):
    takeovers.check_floating_addresses(site, released)


def test_each_stands_in_for_the_other(site, released):
    """It comes last, because it adds a node to the shared site."""
    takeovers.check_stand_ins(site, released)
