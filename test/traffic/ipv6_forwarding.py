"""A node that gets its IPv6 default route from router advertisements, and has a second network."""
import contextlib
import os
import re
import signal
import socket
import struct
import threading

import pytest

from fixture import CHECKED, await_text, blocks, running_site
from lab import wait_for
from peers import UDP, Connections, ask, outcome

SILENCE_S = 0.5
GUIDE = "doc/how-to/firewalls.md"
PER_INTERFACE = "/proc/sys/net/ipv6/conf/all/force_forwarding"

# lbtrafficd takes a kernel for an old one if it can't write that setting.
HIDDEN = {"new kernel": "", "old kernel": PER_INTERFACE, "container": "/proc/sys"}
HIDE = '{ [ ! -e "$0" ] || mount --rbind -o ro "$0" "$0"; } && exec "$@"'


def advertise(router, must_stop):
    with router.entered():
        raw = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
        all_nodes = ("ff02::1", 0, 0, socket.if_nametoindex("eth0"))
    with raw:
        raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        while not must_stop.wait(0.3):
            with contextlib.suppress(OSError):  # Its link-local address is tentative at first.
                raw.sendto(struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 1800, 0, 0), all_nodes)


@contextlib.contextmanager
def advertising(site):
    """Stops lbtrafficd and all forwarding. The client and b1 get the node as their gateway."""
    node, must_stop = site.node, threading.Event()
    site.add_network()
    site.lab.await_serving()
    node.traffic.stop()
    node.set_forwarding(False)
    node.sysctl("net.ipv6.conf.eth0.accept_ra", 1)
    node.ip("link set eth0 down", "link set eth0 up",
            *node.on(site.front).address_commands("replace"))
    site.client.route(node.on(site.front))
    site.backends[0].route(node.on(site.back))
    router = site.lab.add_router("router", 254, site.front)
    thread = threading.Thread(target=advertise, args=(router, must_stop))
    thread.start()
    try:
        wait_for("the default route", lambda: has_default_route(site))
        yield site
    finally:
        must_stop.set()
        thread.join()


@pytest.fixture
def site(keep_for_test):
    return keep_for_test(advertising(keep_for_test(running_site(1, back=True))))


def start(site, host, *options):
    if host == "new kernel" and not os.path.exists(PER_INTERFACE):
        pytest.skip("This kernel is older than 6.17")
    traffic = site.node.traffic
    traffic.command = ("unshare", "--mount", "sh", "-c", HIDE, HIDDEN[host], *traffic.command,
                       *options)
    traffic.start()


def has_default_route(site):
    return "proto ra" in site.node.run("ip", "-6", "route", "show", "default")


def routes(site):
    return outcome(ask, site.client, site.backends[0].ipv6, 8080, timeout_s=SILENCE_S) == "b1"


def switches(site):
    """Returns the settings that let IPv6 packets through, and the tags."""
    return re.findall(r"(?m)^net\.ipv(?:6\.conf\.(?:all\.|\w+\.force_)forwarding|4\.conf\.\w+\.tag)"
                      r" = [^0].*", site.node.run("sysctl", "-a", "-r", "forwarding$|tag$"))


def problems(site):
    return site.node.lbctl("status").partition("MEMBER")[0]


OWN = pytest.mark.parametrize("host, options", [
    ("new kernel", []), ("old kernel", ["--forwarding=own-ipv6"])])


@OWN
def test_forwards_only_its_own_connections(site, host, options):
    node, b1 = site.node, site.backends[0]
    start(site, host, *options)
    ipv4 = site.serve([b1], config=CHECKED)
    assert not any("ipv6" in each for each in switches(site))

    addresses = [site.serve([b1], "ipv6", config={**CHECKED, "traffic.source": source})
                 for source in ("node", "client", "listen")]
    assert ask(site.client, addresses[1], 80, UDP).source == site.client.ipv6
    assert has_default_route(site) and problems(site).strip() == ""
    assert not routes(site)
    node.ip("route delete ::/0")
    wait_for("the route of the next advertisement", lambda: has_default_route(site))

    with Connections(site.client, addresses, 80, 3) as connections:
        for how in signal.SIGTERM, signal.SIGKILL:
            node.traffic.stop(how)
            connections.check()
            assert not routes(site)
            node.traffic.start()
            addresses.append(site.serve([b1], "ipv6"))
            connections.check()
    node.run("nft", "flush ruleset")
    site.await_backends(addresses[0], b1)
    node.sysctl("net.ipv6.conf.all.forwarding", 0)  # It also clears each force_forwarding.
    site.await_backends(addresses[0], b1)
    assert has_default_route(site) and not routes(site)

    for address in addresses:
        site.delete(address)
    wait_for("the end for IPv6", lambda: not any("ipv6" in each for each in switches(site)))
    site.await_backends(ipv4, b1)


@OWN
@pytest.mark.parametrize("end", ["flush", "cleanup", "leave"])
def test_forwarding_ends_with_its_filter(site, host, options, end):
    node = site.node
    start(site, host, *options)
    site.serve(site.backends[:1], "ipv6")
    assert switches(site) != []
    node.traffic.send(signal.SIGUSR1 if end == "leave" else signal.SIGTERM)
    node.traffic.reap()
    if end == "flush":
        node.run("nft", "flush ruleset")
        node.run(site.lab.build / "lbtrafficd", "--end-forwarding")
    elif end == "cleanup":
        node.run(*node.traffic.command, "--cleanup")
    assert switches(site) == [] and has_default_route(site)


@pytest.mark.parametrize("host, options", [
    ("old kernel", []), ("container", ["--forwarding=own-ipv6"])])
def test_steps_of_the_guide(site, host, options):
    node = site.node
    start(site, host, *options)
    address = site.create(site.backends[:1], "ipv6", config=CHECKED)
    await_text("the status", lambda: problems(site), "--forwarding=own-ipv6", '"Forward IPv6"')
    assert switches(site) == []

    node.run("nft", "-f", "-",
             stdin="\n".join(blocks(GUIDE, "Forward only lbstate's connections")[0]))
    site.shell(node, "\n".join(blocks(GUIDE, "Forward IPv6")[1]))
    site.await_backends(address, site.backends[0])
    wait_for("a clean status", lambda: problems(site).strip() == "")
    assert has_default_route(site) and not routes(site)
    assert node.run(site.lab.build / "lbtrafficd", "--check") == "This host lacks nothing.\n"


@pytest.mark.parametrize("host", ["new kernel", "old kernel"])
def test_missing_steps_are_noticed(site, host):
    def follow(cause):
        said = await_text("the status", lambda: problems(site), cause)
        assert cause in node.run(site.lab.build / "lbtrafficd", "--check")
        site.shell(node, re.search(cause + r'.*\n *Run "(.*?)"', said)[1])

    node = site.node
    node.sysctl("net.ipv6.conf.all.forwarding", 1)
    start(site, host, "--forwarding=own-ipv6")
    address = site.serve(site.backends[:1], "ipv6", config=CHECKED)
    assert routes(site) and not has_default_route(site)

    follow("eth0 now ignores router advertisements")
    wait_for("the default route", lambda: has_default_route(site))
    follow("no firewall keeps the neighbours on eth0 from the network on eth1")
    site.await_backends(address, site.backends[0])
    wait_for("a clean status", lambda: problems(site).strip() == "")
    assert has_default_route(site) and not routes(site)


@OWN
def test_a_successor_that_cannot_end_the_forwarding_filters_it(site, host, options):
    node, b1 = site.node, site.backends[0]
    command = node.traffic.command
    start(site, host, *options)
    address = site.serve([b1], "ipv6")
    node.traffic.stop(signal.SIGKILL)
    site.delete(address)
    node.traffic.command = command
    start(site, "container")
    site.serve([b1])
    assert not routes(site)

    node.run("nft", "flush ruleset")
    site.serve([b1])
    assert not routes(site)

    node.traffic.stop(signal.SIGKILL)
    node.run("nft", "flush ruleset")
    node.attempt(*node.traffic.command, "--end-forwarding")
    assert node.run("sysctl", "-n", "net.ipv4.conf.eth0.forwarding",
                    "net.ipv4.conf.eth1.forwarding").split() == ["0", "0"]


def test_administrators_interfaces_forward(site):
    if not os.path.exists(PER_INTERFACE):
        pytest.skip("This kernel is older than 6.17")
    for name in "eth0", "eth1":
        site.node.sysctl(f"net.ipv6.conf.{name}.force_forwarding", 1)
    start(site, "container")
    site.serve(site.backends[:1], "ipv6")
    assert routes(site)
