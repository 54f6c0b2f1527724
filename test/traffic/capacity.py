"""One node: the warnings before the source ports or the table of flows run out."""
import itertools
import re
import socket
import struct
import time

import pytest

from fixture import COMMAND_PAUSE_S, running_site
from lab import wait_for
from peers import UDP

METRICS_AT = "127.0.0.1:9181"
SINK_PORT = 9000
PORTS_CODE, TABLE_CODE = "source_ports_running_out", "conntrack_filling_up"
RATE = 3000
STEP = 300

# nf_conntrack_max is one setting for the whole machine, so lbtrafficd gets a file in its place.
OWN_SIZE = 'mount --bind "$0" /proc/sys/net/netfilter/nf_conntrack_max && exec "$@"'


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.size = site.lab.folder / "size"
    site.size.write_text("1000000")
    traffic = site.node.traffic
    traffic.stop()
    traffic.command = ("unshare", "--mount", "sh", "-c", OWN_SIZE, site.size, *traffic.command)
    traffic.start("--metrics-address", METRICS_AT)
    site.add_network()
    keep(site.backends[0].make_socket("0.0.0.0", UDP)).bind(("", SINK_PORT))
    return site


def await_held(site, address):
    """Also deletes the flows of earlier tests. The client would drop datagrams during its ARP."""
    site.client.ip(f"neighbour replace {address} lladdr {site.node.mac} dev eth0")
    wait_for("the rules", lambda: address in site.node.attempt(
        "nft", "list set inet lbstate held_ip").stdout, COMMAND_PAUSE_S)
    site.node.sysctl("net.netfilter.nf_conntrack_udp_timeout", 900)
    site.node.run("conntrack", "--flush")
    return address


def serve(site, source):
    return await_held(site, site.create(site.backends[:1], listen_port=str(SINK_PORT),
                                        target_port=str(SINK_PORT),
                                        config={"traffic.source": source}))


def open_flows(site, address, ports):
    """Sends an empty datagram from each of PORTS."""
    with site.client.entered():
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
    with raw:
        for port in ports:
            raw.sendto(struct.pack("!HHHH", port, SINK_PORT, 8, 0), (address, 0))


def find_problems(site, code):
    return [each for each in site.node.request("GET", "/internal/traffic/status")["problems"]
            if each["code"] == code]


def read_metrics(site, name):
    """Maps the labels to the value."""
    text = site.node.run("curl", "-sf", f"{METRICS_AT}/metrics")
    return {labels: int(n) for labels, n in re.findall(rf"(?m)^{name}(?:{{(.*)}})? (\d+)$", text)}


def test_growth_warns_before_four_fifths_are_used(site):
    """A default target has no counter of its own."""
    b1 = site.backends[0]

    def scenario(stalls):
        address = site.free_address()
        site.write("POST", "networks/lan/forwards", {
            "listen_address": address,
            "config": {"target_address": b1.ipv4, "traffic.source": "listen"}})
        await_held(site, address)
        start = time.time()
        for n_sent in range(0, 50000, STEP):
            time.sleep(max(start + n_sent / RATE - time.time(), 0))
            open_flows(site, address, range(2000 + n_sent, 2000 + n_sent + STEP))
            if problems := find_problems(site, PORTS_CODE):
                break
        site.node.lbctl("status", "--check")
        site.delete_all()
        found = problems and re.fullmatch(
            rf"The source ports for the backend {b1.ipv4} UDP port {SINK_PORT} are running out: "
            r"(\d+) of 64512 are in use, and the backend gets (\d+) new connections a second",
            problems[0]["cause"])
        if not found or not RATE / 2 < int(found[2]) < RATE * 2:
            stalls.fail(f"the status had {problems}", start)
        assert 16000 <= int(found[1]) <= n_sent + STEP
        assert problems[0]["remedy"].endswith("Or set a short traffic.udp_timeout")
    site.with_stalls(scenario)


def test_vips_share_the_ports_of_the_node_and_clients_need_none(site):
    b1 = site.backends[0]
    kept, *shared = serve(site, "client"), serve(site, "node"), serve(site, "node")
    open_flows(site, kept, range(2000, 55000))
    for address in shared:
        open_flows(site, address, range(2000, 30500))

    def count_all():
        """A slow reading also serves later requests. The kernel gives up on a few flows."""
        used = read_metrics(site, "lbtraffic_source_ports_used")
        return max(used.values(), default=0) > 56000 and used

    ((labels, n_used),) = wait_for("the metric", count_all, COMMAND_PAUSE_S).items()
    assert labels == f'source_address="{site.node.ipv4}",target_address="{b1.ipv4}",protocol="udp"'
    assert n_used <= 57000
    (problem,) = wait_for("the warning", lambda: find_problems(site, PORTS_CODE), COMMAND_PAUSE_S)
    assert [each["listen_address"] for each in problem["places"]] == shared[:1]
    assert problem["cause"].endswith("all VIPs share these ports")


def test_a_table_that_fills_up_warns_until_it_is_enlarged(site):
    address = serve(site, "listen")
    # The daemon would still know the rate of the previous test's last seconds.
    site.node.traffic.stop()
    site.node.traffic.start("--metrics-address", METRICS_AT)
    await_held(site, address)
    ports = itertools.count(2000)
    open_flows(site, address, itertools.islice(ports, 1500))  # The rate isn't known yet.
    site.size.write_text("2000")

    def fill():
        open_flows(site, address, itertools.islice(ports, 40))
        return find_problems(site, TABLE_CODE)

    (problem,) = wait_for("the warning", fill, 0.1)
    figures = r"(\d+) of 2000 entries are in use, and the backends get (\d+)"
    n_used, rate = map(int, re.search(figures, problem["cause"]).groups())
    assert 1600 <= n_used <= read_metrics(site, "lbtraffic_flows")[""] and 0 < rate <= 500
    assert problem["severity"] == "warning" and "nf_conntrack_max" in problem["remedy"]
    assert read_metrics(site, "lbtraffic_flows_limit") == {"": 2000}
    site.size.write_text("1000000")
    wait_for("its end", lambda: not find_problems(site, TABLE_CODE), COMMAND_PAUSE_S)
