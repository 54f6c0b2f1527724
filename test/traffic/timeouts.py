"""One node: how long the kernel keeps flows."""
import contextlib
import re
import socket
import time

import pytest

from fixture import FAMILIES, ROUTES, await_text, running_site
from lab import LIMIT_S, wait_for
from peers import TCP, UDP, Server, await_answer, connect, exchange, outcome, read_answer

DAYS_5 = 432000
SYSCTL = "net.netfilter.nf_conntrack_"


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def serve(site, family="ipv4", config=None):
    address = site.create(site.backends[:1], family, listen_port="53,80", config=config)
    await_answer(site.client, address, 80)
    return address


def name_flow(client):
    address, port = client.getpeername()[:2]
    return ("-f", "ipv6" if ":" in address else "ipv4", "-d", address,
            "-p", "tcp" if client.type == TCP else "udp",
            "--dport", str(port), "--sport", str(client.getsockname()[1]))


def read_left(site, flow, *options):
    """Returns the seconds that FLOW has left, in a list. That is empty if there is no such flow."""
    text = site.node.run("conntrack", "-L", *flow, *options)
    return [int(left) for left in re.findall(r"(?m)^\w+ +\d+ (\d+) ", text)]


def has_timeout(site, client, expected_s, closes=False):
    """The client sends. What its flow then has left must fit the time that has passed since."""
    flow, start = name_flow(client), time.monotonic()
    exchange(client)
    if closes:
        client.close()
        (left_s,) = wait_for("TIME_WAIT", lambda: read_left(site, flow, "--state", "TIME_WAIT"))
    else:
        if client.type == TCP:  # The flow has less left until the answer is acknowledged.
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        (left_s,) = read_left(site, flow)
    print(f"{flow} has {left_s} s left")
    return expected_s - (time.monotonic() - start) - 1 <= left_s <= expected_s


def gets_timeout(site, address, port, kind, expected_s, closes=False):
    with connect(site.client, address, port, kind) as client:
        return has_timeout(site, client, expected_s, closes)


@contextlib.contextmanager
def sysctls(site, **values):
    before = {name: site.node.run("sysctl", "-n", SYSCTL + name).strip() for name in values}
    for name, value in values.items():
        site.node.sysctl(SYSCTL + name, value)
    try:
        yield
    finally:
        for name, value in before.items():
            site.node.sysctl(SYSCTL + name, value)


def restart_traffic(site):
    site.node.traffic.stop()
    site.node.traffic.start()
    serve(site)


@pytest.mark.parametrize("family", FAMILIES)
def test_closed_connections_and_dns_end_soon(site, family):
    address = serve(site, family)
    assert gets_timeout(site, address, 80, TCP, 63, closes=True)
    assert gets_timeout(site, address, 53, UDP, 6)
    assert gets_timeout(site, address, 53, TCP, DAYS_5)
    assert gets_timeout(site, address, 80, UDP, 30)


def test_other_flows_of_the_host_keep_their_timeouts(site):
    serve(site)
    with Server(site.node, 53):
        assert gets_timeout(site, site.node.ipv4, 53, TCP, 120, closes=True)
        assert gets_timeout(site, site.node.ipv4, 53, UDP, 30)


def test_only_sessions_on_other_ports_than_53_get_longer(site):
    address = serve(site)
    with connect(site.client, address, 53, UDP) as dns, \
            connect(site.client, address, 80, UDP) as session:
        exchange(dns)
        wait_for("a stream", lambda: has_timeout(site, session, 120), pause_s=0.5)
        assert has_timeout(site, dns, 6)


def test_timeouts_outlast_a_restart_and_connections_a_flush(site):
    address = serve(site)
    with connect(site.client, address, 80) as first, connect(site.client, address, 80) as second:
        restart_traffic(site)
        assert has_timeout(site, first, 63, closes=True)
        site.node.run("nft", "flush ruleset")
        await_answer(site.client, address, 80)
        assert exchange(second).backend == "b1"
        assert gets_timeout(site, address, 80, TCP, 63, closes=True)


def test_new_flows_follow_the_sysctls(site):
    address = serve(site)
    with sysctls(site, tcp_timeout_time_wait=20, udp_timeout=4, tcp_timeout_established=7200):
        wait_for("the new timeouts", lambda: gets_timeout(site, address, 80, TCP, 7200))
        assert gets_timeout(site, address, 80, TCP, 20, closes=True)
        assert gets_timeout(site, address, 53, UDP, 4)
    wait_for("the old timeouts", lambda: gets_timeout(site, address, 80, TCP, DAYS_5))
    assert gets_timeout(site, address, 80, TCP, 63, closes=True)


def idle(seconds):
    return {"traffic.idle_timeout": str(seconds)}


def test_both_ends_of_an_idle_connection_are_reset(site):
    address = serve(site, config=idle(2))
    with site.backends[0].make_socket("::") as listener:
        listener.settimeout(LIMIT_S)
        listener.bind(("::", 9000))
        listener.listen()
        forward = site.free_address("ipv6")
        site.write("POST", "networks/lan/forwards", {
            "listen_address": forward,
            "config": {"target_address": site.backends[0].ipv6, **idle(2)}})
        await_answer(site.client, forward, 8080)
        with connect(site.client, address, 80) as client, \
                connect(site.client, forward, 9000) as waiting, listener.accept()[0] as accepted:
            flows = [name_flow(each) for each in (client, waiting)]
            for end in client, waiting, accepted:
                end.settimeout(LIMIT_S)
                assert outcome(read_answer, end) == "reset"
            assert [read_left(site, flow, "--dst-nat") for flow in flows] == [[], []]
            wait_for("the end of the flows that carried the resets",
                     lambda: not any(read_left(site, flow) for flow in flows), pause_s=1)


@pytest.mark.parametrize("family, key_s, tcp_s, udp_s", [
    ("ipv4", 5, 5, 5), ("ipv6", 3601, 7200, 30), ("ipv4", 1000000, 1000000, 30)])
def test_idle_timeout_only_shortens_single_exchanges(site, family, key_s, tcp_s, udp_s):
    """Port 53 is like the others then, so that a VPN on it can pause after its handshake."""
    address = serve(site, family, idle(key_s))
    rounded = f", rounded up from {key_s} s" if key_s != tcp_s else ""
    assert f"Idle timeout: {tcp_s} s{rounded}\n" in site.node.lbctl("lb", "info", "lan", address)
    assert gets_timeout(site, address, 80, TCP, tcp_s)
    assert gets_timeout(site, address, 80, TCP, 63, closes=True)
    assert gets_timeout(site, address, 80, UDP, udp_s)
    assert gets_timeout(site, address, 53, UDP, udp_s)


def test_idle_timeout_prolongs_sessions(site):
    address = serve(site, config=idle(900))
    with connect(site.client, address, 53, UDP) as dns, \
            connect(site.client, address, 80, UDP) as session:
        exchange(dns)
        for client in session, dns:
            wait_for("a stream", lambda: has_timeout(site, client, 900), pause_s=0.5)


@pytest.mark.parametrize("key_s, expected_s", [("", 60), (10, 10), (3600, 3600)])
def test_idle_timeout_holds_for_half_closed_connections(site, key_s, expected_s):
    address = site.free_address("ipv4")
    site.write("POST", "networks/lan/forwards", {
        "listen_address": address,
        "config": {"target_address": site.backends[0].ipv4, **idle(key_s)}})
    await_answer(site.client, address, 8080)
    with site.backends[0].make_socket("::") as listener:
        listener.settimeout(LIMIT_S)
        listener.bind(("::", 0))
        listener.listen()
        with connect(site.client, address, listener.getsockname()[1]) as client, \
                listener.accept()[0]:
            start = time.monotonic()
            client.shutdown(socket.SHUT_WR)
            (left_s,) = wait_for("the acknowledged FIN", lambda: read_left(
                site, name_flow(client), "--state", "CLOSE_WAIT"))
            assert expected_s - (time.monotonic() - start) - 1 <= left_s <= expected_s


def udp_timeout(seconds, port=None):
    return {(f"udp.{port}." if port else "") + "traffic.udp_timeout": str(seconds)}


def serve_entries(site, family, config):
    """UDP's port 80 shares an entry with a range. All lead to one port of the backend."""
    address = site.free_address(family)
    ports = ("tcp", "80"), ("udp", "53"), ("udp", "80,5000-5600"), ("udp", "81")
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": config,
        "backends": [{"name": "b", "target_address": getattr(site.backends[0], family),
                      "target_port": "8080"}],
        "ports": [{"protocol": protocol, "listen_port": listen_port, "target_backend": ["b"]}
                  for protocol, listen_port in ports]})
    await_answer(site.client, address, 80)
    return address


@pytest.mark.parametrize("family", FAMILIES)
@pytest.mark.parametrize("config, tcp_s, udp_s", [
    (udp_timeout(3000, 80), DAYS_5, {80: 3600, 5300: 3600, 81: 30, 53: 6}),
    (udp_timeout(120), DAYS_5, {80: 120, 53: 120}),
    (udp_timeout(600, 53) | idle(20), 20, {53: 600, 80: 20}),
    (udp_timeout(5, 81) | udp_timeout(900) | idle(20), 20, {81: 5, 53: 900, 5600: 900})])
def test_udp_timeout_holds_for_single_exchanges(site, family, config, tcp_s, udp_s):
    address = serve_entries(site, family, config)
    for port, expected_s in udp_s.items():
        wait_for("the timeout", lambda: gets_timeout(site, address, port, UDP, expected_s))
    assert gets_timeout(site, address, 80, TCP, tcp_s)
    assert gets_timeout(site, address, 80, TCP, 63, closes=True)
    site.write("DELETE", f"networks/lan/load-balancers/{address}", None)


def test_udp_timeout_holds_for_sessions_and_outlasts_a_restart(site):
    address = serve_entries(site, "ipv4", udp_timeout(250, 80) | udp_timeout(30))
    info = site.node.lbctl("lb", "info", "lan", address)
    assert "UDP timeout: 30 s\nUDP timeout of port 80: 300 s, rounded up from 250 s\n" in info
    with connect(site.client, address, 80, UDP) as session:
        wait_for("a stream", lambda: exchange(session) and read_left(
            site, name_flow(session), "--status", "ASSURED"), pause_s=0.5)
        assert has_timeout(site, session, 300)
        restart_traffic(site)
        assert has_timeout(site, session, 300)
    assert gets_timeout(site, address, 80, UDP, 300)
    site.node.lbctl("lb", "unset", "lan", address, "udp.80.traffic.udp_timeout")
    wait_for("the general timeout", lambda: gets_timeout(site, address, 80, UDP, 30))


def test_udp_timeout_of_a_forward(site):
    address, (b1, b2) = site.free_address("ipv4"), site.backends[:2]
    site.write("POST", "networks/lan/forwards", {
        "listen_address": address,
        "config": {"target_address": b1.ipv4, **udp_timeout(60), **udp_timeout(1800, 5060)},
        "ports": [{"protocol": "udp", "listen_port": "5060", "target_address": b2.ipv4,
                   "target_port": "8080"}]})
    await_answer(site.client, address, 8080)
    wait_for("the timeout", lambda: gets_timeout(site, address, 5060, UDP, 1800))
    assert gets_timeout(site, address, 8080, UDP, 60)


def test_open_connection_keeps_its_idle_timeout(site):
    address = serve(site, config=idle(180))
    with connect(site.client, address, 80) as client:
        for value, expected_s in (250, 300), ("", DAYS_5):
            site.write("PATCH", f"networks/lan/load-balancers/{address}", {"config": idle(value)})
            wait_for("the new timeout", lambda: gets_timeout(site, address, 80, TCP, expected_s))
            assert has_timeout(site, client, 180)
        restart_traffic(site)
        assert has_timeout(site, client, 180)


def test_idle_timeouts_need_few_objects_and_a_saved_ruleset_loads(site):
    site.write("PATCH", "networks/lan",
               {"config": {"ipv6.routes": ROUTES["ipv6.routes"] + ",2001:db8:1::/64"}})
    for power in range(75):
        seconds = round(1.19**power)
        site.write("POST", "networks/lan/forwards", {
            "listen_address": f"2001:db8:1::{power}:1",
            "config": idle(seconds) | udp_timeout(seconds)})
    address = serve(site, config=idle(1000000) | udp_timeout(1000000, 80))
    assert gets_timeout(site, address, 80, TCP, 1000000)
    wait_for("the timeout", lambda: gets_timeout(site, address, 80, UDP, 1000000))
    saved = site.node.run("nft", "list ruleset")
    assert len(set(re.findall(r"ct timeout udp_(\d+)_", saved))) == 20
    assert len(set(re.findall(r"ct timeout session_(\d+)_", saved))) == 20
    site.node.run("unshare", "-n", "nft", "-f", "-", stdin=saved)


def test_node_serves_if_the_kernel_refuses_timeouts(site):
    """No rule may jump to a chain with a hook. So the kernel refuses just these rules."""
    def check():
        return site.node.run(site.lab.build / "lbtrafficd", "--check")

    assert "timeouts" not in check()
    site.node.traffic.stop()
    site.node.run("nft", "flush ruleset; add table inet lbstate;"
                  " add chain inet lbstate timeouts_ip { type filter hook input priority 0; }")
    report = check()  # The daemon deletes that chain when it loads the rules without timeouts.
    # So the records come first: a later timeout would load the rules again, and succeed.
    plain, asking = (site.create(site.backends[:1], config=config) for config in ({}, idle(60)))
    site.node.traffic.start()
    try:
        assert "at most 530 short connections" in report
        await_answer(site.client, plain, 80)
        assert gets_timeout(site, plain, 80, TCP, 120, closes=True)
        await_text("the log", site.node.traffic.log.read_text, "Can't set the timeouts of flows")
        status = await_text("the status", lambda: site.node.lbctl("status"),
                            f"Warning: lan {asking}", "traffic.idle_timeout has no effect")
        assert status.count("has no effect") == 1 and f"Warning: lan {plain}" not in status
    finally:
        site.node.run("nft", "flush ruleset")
