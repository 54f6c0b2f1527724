"""What direct return needs of a backend, and what is said when it lacks that."""
import contextlib
import json
import os
import re
import shutil
import signal
import types

import pytest

from direct_health import HASTY, LACKS_ADDRESS, await_reasons, create, get_reasons, targets_of
from direct_lab import PORT, await_backends, prepare
from fixture import COMMAND_PAUSE_S, FAMILIES, await_text, blocks, running_site
from holders import translates
from lab import Failure, wait_for
from peers import UDP, Server, await_answer, await_outcomes
from stalls import Stopwatch

TAKES_ADDRESS = "It takes the listen address on the link; it needs arp_ignore"
REMINDER_S = 30  # A holder announces its address so often without a cause.
N_FIRST_ANNOUNCEMENTS = 4  # Of a new holder.

CLOSED = """table inet closed {
    chain input {
        type filter hook input priority 0;
        iifname "eth0" meta l4proto tcp drop
    }
    chain forward { type filter hook forward priority 0; policy drop; }
}"""


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def run_unit(host, unit, key):
    for command in re.findall(rf"^{key}=-?(/.*)", unit.read_text(), re.M):
        host.run(*command.split())


def write_by_the_manual(host, address, folder):
    """FOLDER takes the place of /etc. Returns the unit."""
    script, = map("\n".join, blocks("doc/how-to/dsr.md", "Backends without the VIP on lo"))
    if ":" in address:
        script = script.replace(" ip ", " ip6 ").replace("192.0.2.4", host.ipv6)
    script = re.sub(r"192\.0\.2\.(80|4)\b",
                    lambda found: address if found[1] == "80" else host.ipv4, script)
    unit = folder / "systemd/system/lbstate-direct.service"
    unit.parent.mkdir(parents=True, exist_ok=True)
    said = host.run("sh", "-e", stdin='systemctl() { echo "$@"; }\n' +
                    script.replace("/etc/", f"{folder}/"))
    assert said == f"enable --now {unit.name}\n"
    return unit


def translate_by_the_manual(host, address, folder):
    """Does what systemd would do with the unit."""
    unit = write_by_the_manual(host, address, folder)
    host.run("nft", "add", "table", "ip", "docker")
    for key in "ExecStart", "ExecStop", "ExecStart", "ExecReload":
        run_unit(host, unit, key)
    assert "table ip docker" in host.run("nft", "list", "tables")
    assert host.run("nft", "list", "table", "inet", "direct").count("dnat") == 2


def forget_settings(*hosts):
    for host in hosts:
        host.sysctl("net.ipv4.conf.all.arp_ignore", 0)


def get_problems(site):
    return site.node.request("GET", "/internal/traffic/status")["problems"]


def await_problem(site, severity, *words):
    await_text("the problems", lambda: str([problem for problem in get_problems(site)
                                            if problem["severity"] == severity]), *words)


def check(site, address):
    """Returns the steps of `lb check` by their subjects, or else by their names and details."""
    result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                               "lb", "check", "lan", address, "--format", "json")
    if not result.stdout:
        raise Failure(result.stderr)
    return {step["subject"] or f"{step['step']}: {step['detail']}": step
            for step in json.loads(result.stdout)["steps"]}


def await_step(site, address, subject, *words):
    await_text("lb check", lambda: str(check(site, address).get(subject)), *words)


def await_all_well(site, address):
    def attempt():
        steps = check(site, address)
        if faults := get_problems(site) + [
                step for step in steps.values()
                if step["result"] in ("warning", "failed")]:
            raise Failure(str(faults))
        return any(step["detail"] == "It answers at the listen address" for step in steps.values())
    wait_for(f"all to be well with {address}", attempt, COMMAND_PAUSE_S)


def test_nodes_that_are_backends_need_the_setup_too(keep_for_test):
    """It comes first, so that the shared site doesn't run beside its own."""
    site = keep_for_test(running_site(3))
    site.add_network()
    address = create(site, site.nodes, site.free_address(), **HASTY)
    await_reasons(site, address, *[LACKS_ADDRESS] * 3)
    await_problem(site, "error", "isn't ready for direct return")

    def count_online():
        reasons = get_reasons(site, address)
        return reasons.count("online"), sum(TAKES_ADDRESS in reason for reason in reasons)

    with contextlib.ExitStack() as servers:
        for node in site.nodes:
            servers.enter_context(Server(node, PORT))
            node.ip(f"address add {address} dev lo")
        wait_for("only the holder to be online", lambda: count_online() == (1, 2))
        for node in site.nodes:
            node.run("sh", stdin=wait_for("the script", lambda: site.node.lbctl(
                "lb", "setup", "lan", address)))
        await_reasons(site, address, *["online"] * 3)
        await_backends(site.client, address, *site.nodes)
        await_all_well(site, address)


def test_a_backend_that_answers_arp_loses_without_a_majority_too(keep_for_test):
    """It has a site of its own, too."""
    def get_neighbour():
        return site.client.run("ip", "neighbour", "show", address)

    def has_learnt_b2():
        """b2 answers first, but the announcement may come before the test looks.

        The client then asks again, which hides no fault: a try is repeated only if the client isn't
        left with b2. Without an announcement it is, and the next wait doesn't ask again.
        """
        site.client.ip("neighbour flush all")
        with site.client.make_socket(address, UDP) as client:
            client.sendto(b"?", (address, 9))
        return b2.mac in get_neighbour()

    def win_the_client_back(stalls):
        """Neither the first announcements nor the reminders suffice for so many requests."""
        with Stopwatch(stalls, usual_s=7, limit_s=REMINDER_S / 2) as watch:
            for _ in range(N_FIRST_ANNOUNCEMENTS + 1):
                wait_for("the answer of b2", has_learnt_b2)
                wait_for("an announcement", lambda: any(
                    node.mac in get_neighbour() for node in site.nodes), COMMAND_PAUSE_S)
        watch.check("the announcement after each request")

    def await_winner(among):
        winner = wait_for("a holder", lambda: next(
            (node for node in among if translates(node, address)), None), COMMAND_PAUSE_S)
        site.with_stalls(win_the_client_back)
        await_backends(site.client, address, b1)
        return winner

    site = keep_for_test(running_site(2, default_failover=True))
    site.add_network()
    site.lab.await_serving()
    b1, b2, _ = site.backends
    address = site.free_address()
    prepare(b1, address)
    prepare(b2, address)
    forget_settings(b2)
    create(site, [b1, b2], address)
    await_reasons(site, address, "online", TAKES_ADDRESS)
    wait_for("each copy to name a holder", lambda: all(
        each["member"] for node in site.nodes for each in node.request(
            "GET", "/internal/traffic/status?consistency=local")["addresses"]))
    for node in site.nodes:
        node.store.stop(signal.SIGKILL)
    holder = await_winner(site.nodes)

    print("A stand-in wins, too.")
    holder.traffic.stop(signal.SIGKILL)
    await_winner([node for node in site.nodes if node is not holder])


def test_setup_is_enough_for_a_backend(site, tmp_path):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = create(site, [b1, b2], site.free_address(family), **HASTY)
        site.node.lbctl("lb", "set", "lan", address, "--property", "description=\nfalse")
        await_problem(site, "error", "isn't ready for direct return", "lbctl lb setup",
                      "once its next checks have passed")
        if family == "ipv4":  # It takes seconds.
            await_step(site, address, f"b1 at {b1.ipv4} tcp/8080",
                       LACKS_ADDRESS, "Run on the backend what `lbctl lb setup` prints")

        forget_settings(b1)
        for _ in range(2):
            b1.run("sh", stdin=site.node.lbctl("lb", "setup", "lan", address))
        await_reasons(site, address, "online", LACKS_ADDRESS)
        await_backends(site.client, address, b1)
        await_problem(site, "warning", f"The backend {getattr(b2, family)} isn't ready")

        translate_by_the_manual(b2, address, tmp_path)
        await_reasons(site, address, "online", "online")
        await_backends(site.client, address, b1, b2)
        await_backends(b2, address, b2)
        await_all_well(site, address)
        site.delete(address)
    b2.run("nft", "flush", "ruleset")

    address = site.create([b1])
    refusal = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                "lb", "setup", "lan", address)
    assert (refusal.returncode, refusal.stdout) == (1, "") and "uses NAT" in refusal.stderr, refusal
    site.node.lbctl("lb", "set", "lan", address, "traffic.source=node")
    script = site.node.lbctl("lb", "setup", "lan", address)
    assert "only after traffic.mode=direct" in site.node.attempt("sh", stdin=script).stderr
    assert address not in site.node.run("ip", "address")

    b1.sysctl("net.ipv4.conf.eth0.rp_filter", 1)
    b1.ip(f"address add {address}/30 dev lo")
    warnings = b1.attempt("sh", stdin=script).stderr
    b1.run("sh", stdin=warnings.splitlines()[0].removeprefix("Warning: run: "))
    assert f"{address}/30" not in b1.run("ip", "address")
    assert "no default route" in warnings and "behind eth0, set its rp_filter" in warnings, warnings
    b1.route(site.client.on(site.front))
    result = b1.attempt("sh", stdin=script)
    assert (result.returncode, result.stderr) == (0, "") and address in b1.run("ip", "address")
    b1.ip("route delete default", "route delete ::/0")
    b1.sysctl("net.ipv4.conf.eth0.rp_filter", 0)


def set_up_permanently(site, host, address, folder):
    """FOLDER takes the place of that for units, and has a mock of systemctl. Returns the unit."""
    (folder / "systemctl").write_text(f'#!/bin/sh\necho "$@" >{folder}/said\n')
    (folder / "systemctl").chmod(0o755)
    host.run("unshare", "--mount", "sh", "-c",
             f"mount --bind {folder} /etc/systemd/system && "
             f"PATH='{folder}:{os.environ['PATH']}' sh",
             stdin=site.node.lbctl("lb", "setup", "lan", address, "--permanent"))
    unit = folder / f"lbstate-direct-{address}.service"
    assert (folder / "said").read_text() == f"--quiet enable --now {unit.name}\n"
    return unit


def test_systemd_accepts_the_units(site, tmp_path):
    if not shutil.which("systemd-analyze"):
        pytest.skip("systemd-analyze is missing")
    b1 = site.backends[0]
    units = [set_up_permanently(site, b1, create(site, [b1], site.free_address(family)), tmp_path)
             for family in FAMILIES]
    units.append(write_by_the_manual(b1, site.free_address(), tmp_path))
    for unit in units:  # A colon in the argument would begin an alias.
        result = b1.attempt("systemd-analyze", "verify", "--man=no",
                            shutil.copy(unit, tmp_path / "lbstate-direct-copy.service"))
        assert result.returncode == 0 and "lbstate-direct" not in result.stderr, result.stderr


def test_a_permanent_setup_outlasts_a_reboot(site, tmp_path):
    b1 = site.backends[0]
    for family in FAMILIES:
        address = create(site, [b1], site.free_address(family), **HASTY)
        unit = set_up_permanently(site, b1, address, tmp_path)
        await_backends(site.client, address, b1)

        run_unit(b1, unit, "ExecStop")
        forget_settings(b1)
        assert f" {address}/" not in b1.run("ip", "address")
        run_unit(b1, unit, "ExecStart")
        await_backends(site.client, address, b1)
        if family == "ipv4":
            assert b1.run("cat", "/proc/sys/net/ipv4/conf/all/arp_ignore").strip() == "1"


def test_a_backend_that_answers_arp_is_offline_and_no_rival(site):
    b1, b2, b3 = site.backends
    address, unchecked = site.free_address(), site.free_address()
    for host in site.backends:
        prepare(host, address, unchecked)
    forget_settings(b2, b3)
    site.node.ip("neigh flush all")
    create(site, site.backends, address)
    await_reasons(site, address, "online", TAKES_ADDRESS, TAKES_ADDRESS)

    # A backend answers faster than the node.
    site.client.ip("neigh flush all")
    await_answer(site.client, address, PORT)
    wait_for("an announcement", lambda: site.node.mac in site.client.run("ip", "neigh", "get",
                                                                         address, "dev", "eth0"))
    await_backends(site.client, address, b1)

    prepare(b3)
    create(site, site.backends, unchecked)
    site.node.lbctl("lb", "set", "lan", unchecked, "healthcheck=false")
    await_reasons(site, address, "online", TAKES_ADDRESS, "online")
    await_problem(site, "warning", f"The backend {b2.ipv4} takes the listen address")

    site.write("PATCH", f"networks/lan/load-balancers/{unchecked}", targets_of([b1]))
    await_problem(site, "error", f"The machine with the MAC address {b2.mac} claims")
    prepare(b2)
    await_reasons(site, address, "online", "online", "online")
    await_all_well(site, address)


def test_a_backend_must_be_on_a_link(site):
    b1 = site.backends[0]
    far = types.SimpleNamespace(name="far", ipv4="198.51.100.4")
    site.node.ip(f"route add {far.ipv4} via {b1.ipv4}")
    address = create(site, [far], site.free_address())
    await_reasons(site, address, "In no subnet of the node; direct return passes no router")
    site.node.lbctl("lb", "set", "lan", address, "healthcheck=false")
    await_problem(site, "error", "isn't in the subnet of an Ethernet interface", "traffic.mode=nat")
    await_step(site, address, f"far at {far.ipv4} tcp/8080",
               "'failed'", "In no subnet of the node", "Put the backend into a subnet")

    # A route without a gateway names a link as a subnet does.
    near = types.SimpleNamespace(name="near", ipv4="198.51.100.5")
    address = site.free_address()
    prepare(b1, address, near.ipv4)
    site.node.ip(f"route add {near.ipv4} dev eth0",
                 f"neigh add {near.ipv4} lladdr {b1.mac} dev eth0")
    create(site, [near], address)
    await_reasons(site, address, "online")
    await_backends(site.client, address, b1)


def test_check_warns_of_a_small_mtu(site):
    link = site.lab.add_link("small")
    site.node.ip(f"link set {site.node.attach(link).name} mtu 1400")
    b4, address = site.lab.add_host("b4", 7, link), site.free_address()
    prepare(b4, address)
    create(site, [b4], address)
    await_text("lb check", lambda: str(check(site, address)), "eth1 has the MTU 1400, but eth0 has")


def test_a_node_needs_neither_forwarding_nor_an_open_firewall(site):
    b1, node = site.backends[0], site.node
    node.set_forwarding(False)
    node.run("nft", "-f", "-", stdin=CLOSED)
    for family in FAMILIES:
        address = site.free_address(family)
        prepare(b1, address)
        create(site, [b1], address, type="http")
        await_reasons(site, address, "online")
        await_backends(site.client, address, b1)
        await_all_well(site, address)
    translated = site.create([b1], "ipv6")
    await_problem(site, "error", translated)
    await_backends(site.client, address, b1)
    node.run("nft", "delete", "table", "inet", "closed")
    node.reset_forwarding()
    await_outcomes(site.client, translated, 80, {"b1"})


def test_the_node_may_be_a_backend(site):
    node = site.node
    for family in FAMILIES:
        address = create(site, [node], site.free_address(family), type="http")
        await_reasons(site, address, LACKS_ADDRESS)
        node.run("sh", stdin=node.lbctl("lb", "setup", "lan", address))
        await_reasons(site, address, "Connection refused")
        with Server(node, PORT):
            await_reasons(site, address, "online")
            await_backends(site.client, address, node)
            await_all_well(site, address)
            node.run("nft", "-f", "-", stdin=CLOSED)
            await_problem(site, "error", "The firewall drops", "The node is a backend itself")
            node.run("nft", "delete", "table", "inet", "closed")
        site.delete(address)
