#!/usr/bin/env -S python3 -B
"""What direct return needs of a backend, and what is said when it lacks that."""
import contextlib
import json
import socket
import sys
import types

from direct_lab import DIRECT, PORT, await_backends, direct_backend, prepare, targets
from fixture import CHECKED, FAMILIES, await_text, case, run_cases, running_site
from lab import LIMIT_S, Failure, wait_for
from peers import Server, await_answer, await_outcomes
from servers import haproxy, make_certificate, require

# A backend without the address is silent, so a probe takes all its time.
HASTY = {"timeout": "1"}
LACKS_ADDRESS = "the backend lacks the listen address"
TAKES_ADDRESS = "It takes the listen address on the link; it needs arp_ignore"

REDIRECT = """table inet direct {{
    chain prerouting {{
        type nat hook prerouting priority dstnat;
        {match} daddr {address} redirect
    }}
}}"""

# The first SYN, the first segment of a request, and the first answer to it.
LOSSY = """table inet lossy {
    chain input {
        type filter hook input priority 0;
        tcp dport 8080 tcp flags syn numgen inc mod 2 0 drop
        tcp dport 8080 meta length > 580 numgen inc mod 2 0 drop
    }
    chain output {
        type filter hook output priority 0;
        tcp sport 8080 tcp flags & psh != 0 numgen inc mod 2 0 drop
    }
}"""

CLOSED = """table inet closed {
    chain input {
        type filter hook input priority 0;
        iifname "eth0" meta l4proto tcp drop
    }
    chain forward { type filter hook forward priority 0; policy drop; }
}"""


def targets_of(hosts, family="ipv4", port=PORT):
    return targets([direct_backend(host, family) for host in hosts], str(port))


def create(site, hosts, address, listen_port=PORT, **config):
    """CONFIG has the keys after "healthcheck."."""
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address,
        "config": CHECKED | DIRECT | {
            f"healthcheck.{key}": value for key, value in config.items()},
        **targets_of(hosts, FAMILIES[":" in address], listen_port)})
    return address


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


def await_all_well(site, address):
    def attempt():
        steps = check(site, address)
        if faults := get_problems(site) + [
                step for step in steps.values()
                if step["result"] != "ok" and step["step"] != "connection"]:
            raise Failure(str(faults))
        return any(step["detail"] == "It answers at the listen address" for step in steps.values())
    wait_for(f"all to be well with {address}", attempt)


def get_reasons(site, address):
    return [target["reason"] or target["status"]
            for target in site.node.records("health").get(address, {}).get("targets", [])]


def await_reasons(site, address, *expected):
    """EXPECTED has a part of each target's reason, or "online", in the order of their addresses."""
    def attempt():
        seen = get_reasons(site, address)
        if len(seen) != len(expected) or not all(map(str.__contains__, seen, expected)):
            raise Failure(str(seen))
        return True
    wait_for(f"{expected} at {address}", attempt)


@contextlib.contextmanager
def listening(host, address, port):
    with host.make_socket(address) as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind((address, port))
        server.listen()
        yield server


@case
def each_type_of_check_reaches_a_server_at_the_listen_address(site):
    b1 = site.backends[0]
    certificate = make_certificate(b1, "api", "DNS:api.example")
    (site.lab.folder / "page").write_text("x" * 12000 + "ready")
    tls = {"type": "https", "http_host": "api.example", "tls_ca": certificate.read_text()}
    checks = [(80, {}, "online"),
              (81, {}, "Connection refused"),
              (80, {"type": "http", "expect": "ready"}, "online"),
              (80, {"type": "http", "http_status": "204"}, "HTTP status 200 instead of 204"),
              (443, {**tls, "expect": "ready"}, "online"),
              (443, {**tls, "http_host": "www.example"}, "The certificate isn't for www.example"),
              (80, {"send": f"GET /{'a' * 900} HTTP/1.0\\r\\n\\r\\n", "expect": " 200 "}, "online"),
              (80, {"send": "nonsense\\r\\n\\r\\n", "expect": "ready"}, "Closed")]
    addresses = [(site.free_address(family), *check) for family in FAMILIES for check in checks]
    prepare(b1, *(address for address, *_ in addresses))
    binds = [f"bind {address}:{port} {f'ssl crt {certificate}' * (port == 443)}"
             for address, port, *_ in addresses if port != 81]
    with haproxy(b1, 443, *binds,
                 f"http-request return content-type text/plain file {site.lab.folder}/page"):
        for address, port, config, _ in addresses:
            create(site, [b1], address, port, **config)
        for address, _, _, expected in addresses:
            await_reasons(site, address, expected)


@case
def a_probe_survives_losses_and_hears_a_greeting(site):
    b1 = site.backends[0]
    address, greeted = site.free_address("ipv6"), site.free_address()
    prepare(b1, address, greeted)
    b1.run("nft", "-f", "-", stdin=LOSSY)
    create(site, [b1], address, send="x" * 1000 + "\\n", expect="b1 8080")
    with listening(b1, greeted, 25) as server:
        create(site, [b1], greeted, 25, expect="220 ready", interval="100")
        server.settimeout(LIMIT_S)
        with server.accept()[0] as connection:
            connection.sendall(b"220 ready\r\n")
            await_reasons(site, greeted, "online")
    await_reasons(site, address, "online")
    b1.run("nft", "delete", "table", "inet", "lossy")


@case
def the_reason_names_what_is_missing(site):
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = create(site, site.backends, site.free_address(family), 81, **HASTY)
        prepare(b1, address)
        with listening(b1, address, 81), listening(b2, getattr(b2, family), 81):
            await_reasons(site, address, "online", LACKS_ADDRESS, LACKS_ADDRESS)
            prepare(b2, address)
            await_reasons(site, address, "online", "but only at the listen address", LACKS_ADDRESS)
            prepare(b3, address)
            await_reasons(site, address, "online", "but only at the listen address", "refused")


@case
def setup_is_enough_for_a_backend(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = create(site, [b1, b2], site.free_address(family), **HASTY)
        site.node.lbctl("lb", "set", "lan", address, "--property", "description=\nfalse")
        await_problem(site, "error", "isn't ready for direct return", "lbctl lb setup")
        if family == "ipv4":  # It takes seconds.
            await_text("lb check", lambda: str(check(site, address).get(f"b1 at {b1.ipv4} tcp/8080")),
                       LACKS_ADDRESS, "Run on the backend what `lbctl lb setup` prints")

        forget_settings(b1)
        for _ in range(2):
            b1.run("sh", stdin=site.node.lbctl("lb", "setup", "lan", address))
        await_reasons(site, address, "online", LACKS_ADDRESS)
        await_backends(site.client, address, b1)
        await_problem(site, "warning", f"The backend {getattr(b2, family)} isn't ready")

        b2.run("nft", "-f", "-", stdin=REDIRECT.format(match="ip6" if ":" in address else "ip",
                                                       address=address))
        await_reasons(site, address, "online", "online")
        await_backends(site.client, address, b1, b2)
        await_all_well(site, address)
        site.delete(address)
    b2.run("nft", "flush", "ruleset")

    address = site.create([b1])
    refusal = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                "lb", "setup", "lan", address)
    assert (refusal.returncode, refusal.stdout) == (1, "") and "uses NAT" in refusal.stderr, refusal
    site.node.lbctl("lb", "set", "lan", address, "traffic.source=node")
    assert f"replace {address}/32 dev lo" in site.node.lbctl("lb", "setup", "lan", address)


@case
def a_backend_that_answers_arp_is_offline_and_no_rival(site):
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


@case
def a_backend_must_be_on_a_link(site):
    b1 = site.backends[0]
    far = types.SimpleNamespace(name="far", ipv4="198.51.100.4")
    site.node.ip(f"route add {far.ipv4} via {b1.ipv4}")
    address = create(site, [far], site.free_address())
    await_reasons(site, address, "On no link of the node; direct return passes no router")
    site.node.lbctl("lb", "set", "lan", address, "healthcheck=false")
    await_problem(site, "error", "only through a router", "traffic.mode=nat")
    await_text("lb check", lambda: str(check(site, address).get(f"far at {far.ipv4} tcp/8080")),
               "'failed'", "On no link of the node", "Put the backend on a link")


@case
def a_backend_that_routes_the_probe_back_stays_offline(site):
    b1, b2, _ = site.backends
    address = site.free_address()
    prepare(b1, address)
    b2.set_forwarding(True)
    create(site, [b1], address, **HASTY)
    await_backends(site.client, address, b1)
    site.write("PATCH", f"networks/lan/load-balancers/{address}", targets_of([b1, b2]))
    await_reasons(site, address, "online", LACKS_ADDRESS)
    b2.set_forwarding(False)


@case
def another_port_may_be_at_either_address(site):
    b1, b2, b3 = site.backends
    address = site.free_address()
    prepare(b1, address)
    prepare(b2, address)
    with listening(b1, address, 82), listening(b2, b2.ipv4, 82), listening(b3, b3.ipv4, 82):
        create(site, site.backends, address, port="82", **HASTY)
        await_reasons(site, address, "online", "online", LACKS_ADDRESS)


@case
def a_node_needs_neither_forwarding_nor_an_open_firewall(site):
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
    translated = site.create([b1])
    await_problem(site, "error", "does not forward IPv4")
    await_backends(site.client, address, b1)
    node.run("nft", "delete", "table", "inet", "closed")
    node.set_forwarding(True)
    await_outcomes(site.client, translated, 80, {"b1"})


@case
def the_node_may_be_a_backend(site):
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


def nodes_that_are_backends_need_the_setup_too(site):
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


require("haproxy", "openssl")
with running_site(1) as shared:
    shared.add_network()
    run_cases(shared)

if not sys.argv[1:]:
    with running_site(3) as cluster:
        cluster.add_network()
        nodes_that_are_backends_need_the_setup_too(cluster)
