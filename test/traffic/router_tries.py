"""The tries through the router, on a pair whose clients are behind it."""
import contextlib
import json
import re
import socket
import time

import pytest

import direct_lab
from fixture import CHECKED, COMMAND_PAUSE_S, backend, dropping, running_site
from holders import await_only, gather
from lab import Failure, wait_for
from peers import UDP, await_answer, knocking

CODE = "router_misses_address"
EXPECTING = CHECKED | {"healthcheck.send": r"?\n", "healthcheck.expect": "b1"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    outside = site.lab.add_link("outside")
    site.router = site.lab.add_router("router", 1, site.front, outside)
    site.remote = site.lab.add_host("remote", 102, outside)
    site.remote.route(site.router.on(outside))
    for node in site.nodes:
        node.route(site.router.on(site.front))
    site.add_network()
    return site


def targets(site, listen_port, protocol="tcp"):
    body = direct_lab.targets([backend(site.backends[0], "ipv4")], listen_port)
    body["ports"][0]["protocol"] = protocol
    return body


def create(site, address, config=None, listen_port="80", protocol="tcp"):
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": config or {}, **targets(site, listen_port, protocol)})
    if protocol == "tcp":
        await_answer(site.client, address, 80)


def between(site, node, match):
    """Matches the frames between the router and NODE, in both directions."""
    ports = (site.router.on(site.front).port, node.on(site.front).port)
    return [f'iifname "{a}" oifname "{b}" {match}' for a, b in (ports, ports[::-1])]


def ended_try(site, node, address):
    return (f"ether saddr {node.mac} ether daddr {site.router.mac} ip daddr {address}"
            " tcp flags == rst")


def report(node, address):
    """Matches a router report that names a port. One without says only that clients have come."""
    number = int.from_bytes(socket.inet_aton(address), "big")
    return (f"ether saddr {node.mac} ether type 0x88b5 @ll,144,8 9 @ll,208,32 {number}"
            " @ll,624,8 != 0")


@contextlib.contextmanager
def counting(site, *matches):
    """Gives a function that returns how many frames the switch has seen of the rarest match."""
    def read():
        text = site.lab.switch.run("nft", "list table bridge counting")
        return min(map(int, re.findall(r"packets (\d+)", text)))

    rules = "".join(f"{match} counter;" for match in matches)
    site.lab.switch.run("nft", "-f", "-", stdin="table bridge counting { chain c {"
                        f" type filter hook prerouting priority 0; {rules} }}; }}")
    try:
        yield read
    finally:
        site.lab.switch.run("nft", "delete table bridge counting")


def await_frames(site, n, *matches):
    """Waits until the switch has seen N further frames for each of MATCHES."""
    with counting(site, *matches) as read:
        wait_for(f"{n} frames of each of {matches}", lambda: read() >= n, COMMAND_PAUSE_S)


def await_problem(node, severity, among):
    """Returns an address of AMONG with the router's problem, and the members that this names."""
    def attempt():
        result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status",
                              "--check", "--format", "json")
        for problem in json.loads(result.stdout or '{"problems": []}')["problems"]:
            for place in problem["places"]:
                if (problem["code"], problem["severity"]) == (CODE, severity) and (
                        place["listen_address"] in among):
                    assert result.returncode == 1 or severity == "warning", result
                    return place["listen_address"], problem["members"]
        raise Failure(result.stdout + result.stderr)
    return wait_for(f"the router's {severity} for one of {among}", attempt, COMMAND_PAUSE_S)


def had_finding(node, address):
    return any(CODE in line and f'"{address}"' in line
               for line in node.traffic.log.read_text().splitlines())


def test_a_router_that_has_never_passed_the_new_holder_is_an_error(site):
    """A node stays with one address that fails, so each is deleted after its error."""
    first, second = site.nodes
    checked, other_port, udp = failing = [site.free_address() for _ in range(3)]
    with dropping(site, *between(site, second, "ether type ip")):
        create(site, checked, CHECKED)
        create(site, other_port, listen_port="80,443")
        create(site, udp, EXPECTING, protocol="udp")
        gather(site, [checked, other_port], first)
        await_answer(site.remote, checked, 80)
        await_answer(site.remote, other_port, 443)
        with knocking(site.remote, udp, kind=UDP):
            await_frames(site, 1, *(report(first, each) for each in failing))
        first.lbctl("cluster", "evacuate", first.name)
        try:
            await_problem(second, "error", failing)
            print("The new holder learns the way again after a restart.")
            second.traffic.stop()
            second.traffic.start()
            site.lab.await_serving()
            while failing:
                address, members = await_problem(second, "error", failing)
                assert members == [second.name]
                failing.remove(address)
                site.delete(address)
        finally:
            first.lbctl("cluster", "restore", first.name)


def test_the_error_names_the_stand_in_of_a_dead_holder(site):
    site.use_default_failover()
    first, second = site.nodes
    address = site.free_address()
    with dropping(site, *between(site, second, "ether type ip")):
        create(site, address)
        gather(site, [address], first)
        await_answer(site.remote, address, 80)
        await_frames(site, 1, report(first, address))
        first.cut_off()
        try:
            with knocking(site.client, address):
                assert await_problem(second, "error", [address]) == (address, [second.name])
        finally:
            first.plug_in()
            site.lab.await_serving()


def test_a_move_that_fails_no_client_causes_no_problem(site):
    """The router never sends tries back, brings no clients, or stops only a node's own packets."""
    first, second = site.nodes
    never, local, singled_out = addresses = [site.free_address() for _ in range(3)]
    with contextlib.ExitStack() as stack:
        stack.enter_context(dropping(
            site, f"ether daddr {site.router.mac} ip daddr {never}",
            *between(site, second, f"ip daddr {local}"),
            *between(site, second, f"ip saddr {second.ipv4} ip daddr {singled_out}")))
        for address in addresses:
            create(site, address)
        gather(site, addresses, first)
        await_answer(site.remote, never, 80)
        stack.enter_context(knocking(site.remote, singled_out))
        await_frames(site, 2, report(first, singled_out), ended_try(site, first, local))
        first.lbctl("cluster", "evacuate", first.name)
        stack.callback(first.lbctl, "cluster", "restore", first.name)
        await_only(site, addresses, [second])
        await_frames(site, 1, *(ended_try(site, second, each) for each in addresses))
        await_frames(site, 1, *(ended_try(site, second, each) for each in (never, local)))
        second.lbctl("status", "--check")
    assert not any(had_finding(second, each) for each in addresses)


def test_a_warning_hides_no_error_of_another_address(site):
    """The second address has its routed clients at a port that isn't tried."""
    local, routed = addresses = [site.free_address() for _ in range(2)]
    create(site, local)
    create(site, routed, listen_port="80,443")
    holder, _ = gather(site, addresses)

    with site.without_moves():
        await_answer(site.remote, routed, 443)
        await_frames(site, 1, *(ended_try(site, holder, each) for each in addresses))
        with knocking(site.client, local), knocking(site.client, routed):
            with dropping(site, *between(site, holder, f"ip daddr {local}")):
                await_problem(holder, "warning", [local])
            with dropping(site, *between(site, holder, "ether type ip")):
                await_problem(holder, "error", [routed])


def test_a_new_first_port_may_be_closed_on_the_router(site):
    address = site.free_address()
    create(site, address, CHECKED)
    holder, _ = gather(site, [address])

    with site.without_moves():
        await_frames(site, 1, ended_try(site, holder, address))
        with dropping(site, *between(site, holder, "tcp dport 22")):
            site.write("PATCH", f"networks/lan/load-balancers/{address}", targets(site, "22,80"))
            await_frames(site, 3, f"{ended_try(site, holder, address)} tcp dport 22")
        assert not had_finding(holder, address)


def test_an_address_without_checks_gets_few_tries(site):
    """A node sends one every 15 s, and one more when it becomes the holder."""
    address = site.free_address()

    with counting(site, f"ether daddr {site.router.mac} ip daddr {address}"
                        " tcp flags == rst") as read:
        start = time.monotonic()
        create(site, address)
        wait_for("a try", read, COMMAND_PAUSE_S)
        time.sleep(10)
        assert read() <= len(site.nodes) * (2 + (time.monotonic() - start) // 15)
