"""One node: a tenant exceeds one of its quotas, beside others that must not notice."""
import re
import select
import socket
import struct
import time

import pytest

import direct_lab
from fixture import CHECKED, COMMAND_PAUSE_S, await_text, backend, running_site
from lab import wait_for
from peers import (UDP, Connections, ask, await_answer, await_outcomes, exchange, outcome,
                   send_segment)
from second_try import HOURLY, burst, ruled

ADDRESSES = {"loud": "192.0.2.208/28", "quiet": "192.0.2.224/28"}
LOUD, LOUD_TOO, LOUD_DIRECT, QUIET, QUIET_DIRECT = (
    f"192.0.2.{n}" for n in (209, 210, 211, 225, 226))
FLOWS = "quota of the node's connections"
SYN, ACK = 2, 16

# nf_conntrack_max is one setting for the whole machine, so lbtrafficd gets a file in its place.
# With so few descriptors it has 256 places for slow probes.
SMALL = 'mount --bind "$0" /proc/sys/net/netfilter/nf_conntrack_max && ulimit -n 1024 && exec "$@"'


def write(site, method, project, path, body=None):
    """Each tenant's project has one network, with the project's name."""
    return site.write(method, f"networks/{project}/{path}?project={project}", body)


def serve(site, project, address):
    b1 = site.backends[0]
    write(site, "POST", project, "load-balancers", {
        "listen_address": address, **site.targets([backend(b1)])})
    site.await_backends(address, b1)


def serve_direct(site, project, address):
    b1 = site.backends[0]
    direct_lab.prepare(b1, address)
    write(site, "POST", project, "load-balancers", {
        "listen_address": address, "config": direct_lab.DIRECT,
        **direct_lab.targets([direct_lab.direct_backend(b1, "ipv4")])})
    direct_lab.await_backends(site.client, address, b1)


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.size = site.lab.folder / "size"
    site.size.write_text("1000000")
    traffic = site.node.traffic
    traffic.stop()
    traffic.command = ("unshare", "--mount", "sh", "-c", SMALL, site.size, *traffic.command)
    traffic.start()
    site.write("POST", "networks", {"name": "lan", "type": "lan",
                                    "config": {"ipv4.routes": "192.0.2.128/26"}})
    for name, route in ADDRESSES.items():
        site.node.lbctl("project", "create", name, "features.networks=true", "restricted=true")
        site.write("POST", f"networks?project={name}", {"name": name, "type": "lan", "config": {
            "ipv4.routes": route, "traffic.targets": "192.0.2.4/30"}})
    serve(site, "loud", LOUD)
    serve(site, "quiet", QUIET)
    return site


def problems(site):
    return site.node.lbctl("status").partition("MEMBER")[0]


def await_problem(site, words, address):
    text = await_text("the status", lambda: problems(site), words, address)
    assert QUIET not in text and QUIET_DIRECT not in text, text


def await_no_problem(site, words):
    wait_for(f"the end of {words}", lambda: words not in problems(site), COMMAND_PAUSE_S)


def list_flows(site, address, *options):
    return site.node.run("conntrack", "-L", "-p", "tcp", "-d", address, *options)


def test_tracked_flows(site):
    b1 = site.backends[0]
    ordinary = site.serve([b1])
    write(site, "POST", "loud", "forwards", {
        "listen_address": LOUD_TOO, "config": {"target_address": b1.ipv4}})
    await_answer(site.client, LOUD_TOO, 8080)

    def count_ends():
        """Returns how many of CONNECTIONS the client and the backend still have."""
        return (len(connections.clients) - len(select.select(connections.clients, [], [], 0)[0]),
                len(site.servers[0].connections) - len(few.clients) - len(others.clients))

    print("Half-open connections don't count.")
    for port in range(300):
        send_segment(site.client, ("192.0.2.99", 2000 + port), (QUIET, 80), 1, 0, SYN)
    with Connections(site.client, [LOUD], 80, 340) as connections, \
            Connections(site.client, [LOUD_TOO], 8080, 16) as few:
        site.size.write_text("640")
        await_outcomes(site.client, LOUD, 80, {"refused"})
        await_problem(site, FLOWS, LOUD)
        assert outcome(ask, site.client, LOUD_TOO, 8080) == "refused"
        await_outcomes(site.client, LOUD, 80, {"refused"}, UDP)
        for address in ordinary, QUIET:
            assert ask(site.client, address, 80).backend == "b1"

        print("Open connections go on, also through a restart.")
        connections.check()
        site.node.traffic.stop()
        site.node.traffic.start()
        await_problem(site, FLOWS, LOUD)
        await_outcomes(site.client, LOUD, 80, {"refused"})
        connections.check()

        print("An administrator's network has no quota, although it has traffic.targets.")
        site.node.lbctl("project", "set", "loud", "restricted=false")
        site.await_backends(LOUD, b1)
        await_no_problem(site, FLOWS)
        for _ in range(300):
            assert ask(site.client, LOUD, 80).backend == "b1"

        with Connections(site.client, [ordinary, QUIET], 80, 4) as others:
            print("In a table that is almost full, a tenant loses its closed flows.")
            site.node.lbctl("project", "set", "loud", "restricted=true")
            wait_for("hundreds of deleted flows", lambda: re.search(
                r'beyond its quota","deleted":\d{3}', site.node.traffic.log.read_text()))
            assert "ASSURED" not in list_flows(site, LOUD, "--state", "TIME_WAIT")
            connections.check()

            print("If that isn't enough, its busy address loses open ones.")
            site.size.write_text("300")
            wait_for("room in the table", lambda: list_flows(site, LOUD).count("ASSURED") < 280)
            wait_for("the resets of both ends", lambda: count_ends() == (
                list_flows(site, LOUD, "--state", "ESTABLISHED").count("ASSURED"),) * 2)
            n_kept = sum(outcome(exchange, each) == "b1" for each in connections.clients)
            assert 0 < n_kept < 280
            few.check()
            others.check()

    site.size.write_text("1000000")
    await_no_problem(site, FLOWS)
    site.await_backends(LOUD, b1)


def forge(site, address, n):
    """Opens N direct connections, as far as the node can tell. Checksums don't matter to it.

    The second ACK stands for the request. Without it, the node takes a connection for a stray
    segment while its map of handshakes is full. That happens here whenever transactions keep the
    kernel from collecting that map's deleted elements."""
    with site.client.entered():
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    with raw:
        for i in range(n):
            header = struct.pack("!BxHxxxxBBxxI4s", 0x45, 40, 64, socket.IPPROTO_TCP,
                                 0xc6120000 + i, socket.inet_aton(address))
            for flags in SYN, ACK, ACK:
                raw.sendto(header + struct.pack("!HHIIBBHxxxx", 2000, direct_lab.PORT, 1, 1, 5 << 4,
                                                flags, 512), (address, 0))


def use_connection(site, address):
    """A new connection must be served. Returns the key of its entry."""
    with Connections(site.client, [address], direct_lab.PORT, 1) as connection:
        connection.check()
        port = connection.clients[0].getsockname()[1]
    return f" . {port:#x} . 0x{socket.inet_aton(address).hex()} . "


def has_entry(site, key):
    """The entry is read after the connection's end, in a map that is small."""
    return key in site.node.run("nft", "list", "map", "netdev", "lbstate", "closing_ip")


def gets_entry(site, address):
    return has_entry(site, use_connection(site, address))


def test_direct_connections(site):
    serve_direct(site, "loud", LOUD_DIRECT)
    serve_direct(site, "quiet", QUIET_DIRECT)
    with Connections(site.client, [LOUD_DIRECT], direct_lab.PORT, 2) as connections:
        forge(site, LOUD_DIRECT, 120000)
        await_problem(site, FLOWS, LOUD_DIRECT)
        assert re.search(f"Warning.*{FLOWS}", problems(site)), problems(site)

        print("New clients are served without an entry.")
        wait_for("a connection without an entry", lambda: not gets_entry(site, LOUD_DIRECT))
        assert ask(site.node, LOUD_DIRECT, direct_lab.PORT).backend == "b1"
        connections.check()
        key = use_connection(site, QUIET_DIRECT)
        wait_for("the entry of the other tenant", lambda: has_entry(site, key))
        assert ask(site.client, LOUD, 80).backend == "b1"
    write(site, "DELETE", "loud", f"load-balancers/{LOUD_DIRECT}")
    serve_direct(site, "loud", "192.0.2.212")
    wait_for("an entry", lambda: gets_entry(site, "192.0.2.212"))


def serve_range(site, project, address):
    """All ports lead to the same two servers. The checks probe only once."""
    backends = [backend(host) for host in site.backends[:2]]
    write(site, "POST", project, "load-balancers", {
        "listen_address": address, "config": HOURLY, **direct_lab.targets(backends, "1-65535")})
    await_text("the health",
               lambda: site.node.lbctl("lb", "info", project, address, f"--project={project}"),
               "online")
    await_answer(site.client, address, 80)


def scan(site, address, ports):
    """Sends a SYN to each port, slowly enough for the servers to answer."""
    with site.client.entered():
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)
    ends = socket.inet_aton(str(site.client.ipv4)) + socket.inet_aton(address)
    with raw:
        for port in ports:
            segment = struct.pack("!HHIIBBHHH", 2000, port, 1, 0, 5 << 4, SYN, 512, 0, 0)
            checksum = -int.from_bytes(ends + struct.pack("!HH", 6, 20) + segment, "big") % 0xffff
            raw.sendto(segment[:16] + struct.pack("!H", checksum) + segment[18:], (address, 0))
            if port % 200 == 0:
                time.sleep(0.01)


def has_element(site, name, key):
    """`nft get element` would read all sets, and start again at each of the daemon's commits."""
    return re.search(rf"\s{re.escape(key)}[\s,]",
                     site.node.run("nft", f"list set inet lbstate {name}")) is not None


def test_second_tries(site):
    """A scan makes the node remember each port of a range for an hour."""
    loud, loud_too, quiet = "192.0.2.213", "192.0.2.214", "192.0.2.227"
    for project, address in ("loud", loud), ("loud", loud_too), ("quiet", quiet):
        serve_range(site, project, address)
    scan(site, loud, range(1, 39000))
    await_problem(site, "memory for second tries", loud)
    assert quiet not in problems(site)
    wait_for("the rules", lambda: has_element(site, "unretried_ip", loud_too))
    scan(site, loud_too, range(1, 39000))
    assert not has_element(site, "open_ip", f"{loud_too} . 1")

    print("The tenant's clients are served, and the other tenant's get their second try.")
    await_answer(site.client, loud, 40000)
    await_answer(site.client, quiet, 40000)
    with ruled(site.backends[0], "tcp dport 8080 reject with tcp reset"):
        assert burst(site.client, [quiet], 40000) == {"b2"}

    print("Nor does the node remember the tenant's unanswered SYNs.")
    with ruled(site.backends[0], "tcp dport 8080 drop"), \
            ruled(site.backends[1], "tcp dport 8080 drop"):
        def is_remembered(address):
            scan(site, address, [50000])
            return has_element(site, "unanswered_ip",
                               f"{address} . 50000 . {site.client.ipv4} . 2000")
        wait_for("the other tenant's SYN", lambda: is_remembered(quiet))
        assert not is_remembered(loud)

    write(site, "DELETE", "loud", f"load-balancers/{loud}")
    await_no_problem(site, "memory for second tries")
    write(site, "DELETE", "loud", f"load-balancers/{loud_too}")
    write(site, "DELETE", "quiet", f"load-balancers/{quiet}")


def test_probes(site):
    """A lone tenant gets half of the places for targets that don't answer."""
    b1, b2, _ = site.backends
    b2.run("nft", "add table ip t; add chain ip t c { type filter hook input priority 0; };"
           " add rule ip t c tcp dport 9000-9999 drop")
    backends = [backend(b2, target_port=str(9000 + i), name=f"s{i}") for i in range(140)]
    write(site, "PATCH", "loud", f"load-balancers/{LOUD}", {
        "config": {**CHECKED, "healthcheck.timeout": "300"}, "backends": backends,
        "ports": [{"protocol": "tcp", "listen_port": "80",
                   "target_backend": [each["name"] for each in backends]}]})
    await_problem(site, "quota of the node's probes", LOUD)
    write(site, "PATCH", "quiet", f"load-balancers/{QUIET}", {
        "config": {**CHECKED, "healthcheck.timeout": "1"},
        **site.targets([backend(b1), backend(b2, target_port="9000")])})
    await_text("the health",
               lambda: site.node.lbctl("lb", "info", "quiet", QUIET, "--project=quiet"),
               "Timed out")
    write(site, "DELETE", "loud", f"load-balancers/{LOUD}")
    await_no_problem(site, "quota of the node's probes")
