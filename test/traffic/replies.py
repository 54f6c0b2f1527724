"""A pair behind a router: the status fails when real clients aren't served.

A fault takes over ten seconds to be certain. So each case has many addresses, with one fault each.
"""
import collections
import contextlib
import itertools
import json
import random
import re
import socket
import struct
import threading
import time

import pytest

import direct_lab
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, dropping, running_site
from holders import await_cluster, gather
from lab import LIMIT_S, Failure, wait_for
from passage import knock, repeating
from peers import TCP, UDP, Server, ask, exchange, knocking, outcome, send_segment, start_thread
from stalls import Stopwatch

PORT = direct_lab.PORT
SYN = 2
UNFINISHED = "no longer finish their handshakes"
NO_REACTIONS = {"traffic.react": "false"}  # Otherwise a backend is diverted, and its error ends.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    far = site.lab.add_link("far")
    site.router = site.lab.add_router("router", 254, site.front, far)
    site.remote = site.lab.add_host("remote", 200, far)
    site.kept = [site.lab.add_host(f"kept{i}", 201 + i, far) for i in range(2)]
    site.many = site.lab.add_host("many", 203, far)
    site.sources = [str(far.ipv4[i]) for i in range(10, 40)]
    site.many.ip(*(f"address add {each}/32 dev eth0" for each in site.sources))
    for host in (site.remote, site.many, *site.kept):
        host.route(site.router.on(far))
    for host in site.kept:  # As behind a firewall that keeps the TTL.
        host.sysctl("net.ipv4.ip_default_ttl", 65)
    for host in (*site.nodes, *site.backends):
        host.route(site.router.on(site.front))
    site.add_network()
    return site


def create_floating(site, family="ipv4", config=None):
    address = site.free_address(family)
    site.write("POST", "networks/lan/addresses", {"listen_address": address,
                                                  "config": config or {}})
    return address


def create_nat(site, family="ipv4", config=None, target_port=PORT):
    return site.create(site.backends[:1], family, str(PORT), str(target_port), config)


def word(address):
    return "ip6" if ":" in address else "ip"


def await_reply(host, address, kind):
    wait_for(f"an answer at {address}", lambda: outcome(
        ask, host, address, PORT, kind, timeout_s=0.5) not in ("refused", "reset", "silent"))


def serve(host, addresses, kind=TCP):
    """HOST becomes a known client. UDP takes four answers.

    The rules sample a flow of a client every 0.3 s, so a refused try may hide the first answer.
    """
    for pause_s in [0.35] * (2 if kind == TCP else 5):
        for address in addresses:
            await_reply(host, address, kind)
        time.sleep(pause_s)


def serve_each(site, sources, addresses):
    """As serve(), for several addresses of the host `many`."""
    for source in sources:
        for address in addresses:
            with site.many.make_socket(address, TCP) as client:
                client.settimeout(LIMIT_S)
                client.bind((source, 0))
                client.connect((address, PORT))
                exchange(client)
        time.sleep(0.15)


def keep_connecting(stack, host, address, source=None):
    """Begins a connection, whose SYN the kernel repeats until STACK ends."""
    client = stack.enter_context(host.make_socket(address, TCP))
    client.setblocking(False)
    if source:
        client.bind((source, 0))
    client.connect_ex((address, PORT))


def check_as_haproxy(host, address):
    """The request is in the third segment, and a reset follows the answer."""
    with host.make_socket(address, TCP) as client:
        client.settimeout(0.5)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.connect((address, PORT))
        return exchange(client)


@contextlib.contextmanager
def filtering(hosts, hook, *rules, kind="filter", priority=0):
    for host in hosts:
        host.run("nft", "-f", "-", stdin=f"table inet {hook}_wall {{ chain c {{ type {kind} hook "
                 f"{hook} priority {priority}; {'; '.join(rules)}; }}; }}")
    try:
        yield
    finally:
        for host in hosts:
            host.run("nft", f"delete table inet {hook}_wall")


def attempt_lbctl(node, *arguments):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)


def await_told(site, node, addresses, n_clients, n_served=0, key="answered"):
    """Waits until NODE would tell the other one that so many clients were answered at ADDRESSES."""
    other = next(each for each in site.nodes if each is not node)
    partner, = other.request("GET", "/internal/traffic/partners")
    missing = set(addresses)

    def has_told_all():
        answer = other.request("GET", f"/internal/traffic/partners/{partner}/flows/0")
        missing.difference_update(
            each["address"] for each in answer.get(key, [])
            if len(each["clients"]) >= n_clients and each["served"] >= n_served)
        return not missing
    wait_for(f"the answered ports on {node.name}", has_told_all, COMMAND_PAUSE_S)


def await_errors(node, expected):
    """EXPECTED maps each address with an error to words of it. Any other error fails at once."""
    def attempt():
        result = attempt_lbctl(node, "status", "--check", "--format", "json")
        found = collections.defaultdict(str)
        for problem in json.loads(result.stdout)["problems"]:
            for place in problem["places"] if problem["severity"] == "error" else ():
                found[place["listen_address"]] += f"{problem['cause']}. {problem['remedy']}. "
        assert found.keys() <= expected.keys() or not expected, found
        if result.returncode != bool(expected) or not all(
                words in found.get(address, "") for address, words in expected.items()):
            raise Failure(json.dumps(found, indent=1))
        return True
    wait_for(f"the errors {expected}", attempt, 2 * COMMAND_PAUSE_S)


def await_warnings(node, code, addresses):
    """Waits until exactly ADDRESSES have the warning CODE."""
    def list_warned():
        return {place["listen_address"] for each in node.request(
            "GET", "/internal/traffic/status")["problems"] for place in each["places"]
                if (each["code"], each["severity"]) == (code, "warning")}
    wait_for(f"{code} at {addresses}", lambda: list_warned() == addresses, COMMAND_PAUSE_S)


def test_lost_replies_fail_the_status(site):
    """The router drops the replies of some addresses, while clients on the link are served."""
    def use():
        for address in (*lost, *working):
            for host in routed:
                knock(host, address, port=PORT)
            outcome(ask, site.client, address, PORT, timeout_s=0.5)

    def scenario(stalls):
        for host in routed:
            serve(host, (*lost, *working))
        with repeating(use):
            with filtering([site.router], "forward", *(
                    f"{word(each)} saddr {each} drop" for each in lost)):
                with Stopwatch(stalls, usual_s=15, limit_s=20) as watch:
                    await_errors(site.node, lost)
                nat = next(iter(lost))
                result = attempt_lbctl(site.node, "lb", "check", "lan", nat)
                assert result.returncode == 1 and UNFINISHED in result.stdout, result
                assert any(f"such as {host.ipv4}," in result.stdout for host in routed)
            await_errors(site.node, {})
        watch.check("the errors")

    routed = site.remote, site.many
    staying = CHECKED | {"traffic.react": "false"}
    with Server(site.nodes[0], PORT), Server(site.nodes[1], PORT):
        lost, working = {}, []
        for family in FAMILIES:
            for _ in range(2):
                created = {create_nat(site, family, staying): "on the node leads to eth0",
                           create_floating(site, family): UNFINISHED,
                           direct_lab.create(site, site.backends[:2], family): "the backends admit"}
                working += created
            lost |= created
        working = [address for address in working if address not in lost]
        serve(site.client, (*lost, *working))
        with site.without_moves():
            site.with_stalls(scenario)


def test_new_clients_show_lost_replies_after_the_first_move(site):
    """The standby has had a wrong route all along. Clients on the link are served."""
    def scan():
        """One scanner never repeats a SYN. The other does each second, but it offers no MSS."""
        for address in (scanned, idle):
            knock(site.remote, address, port=PORT)
        port = next(ports)
        for address in (scanned, idle):
            send_segment(site.remote, (site.remote.ipv4, port), (address, PORT), 1, 0, SYN)

    ports = itertools.cycle(range(2000, 2004))
    first, second = site.nodes
    routed = site.remote, site.many
    routes = [f"{each} dev eth0" for host in routed for each in (host.ipv4, host.ipv6)]
    with Server(first, PORT), Server(second, PORT), contextlib.ExitStack() as sockets:
        scanned, idle = create_nat(site), create_nat(site)
        lost = {create(site, family): UNFINISHED
                for create in (create_nat, create_floating) for family in FAMILIES}
        gather(site, moved := [site.serve(site.backends[:1])], first)
        second.ip(*(f"route add {each}" for each in routes))
        sockets.callback(second.ip, *(f"route delete {each}" for each in routes))
        serve(site.client, [scanned, idle])
        serve(site.remote, lost)
        serve(site.many, lost)
        await_told(site, second, lost, len(routed))
        gather(site, moved, second)
        with site.without_moves(), contextlib.ExitStack() as stack:
            for address in (*lost, scanned):
                stack.enter_context(repeating(lambda address=address: outcome(
                    ask, site.client, address, PORT, timeout_s=0.5)))
            stack.enter_context(repeating(scan))
            stack.enter_context(repeating(lambda: [
                keep_connecting(sockets, host, address) for address in lost for host in routed]))
            await_errors(site.node, lost)
            time.sleep(2)
            await_errors(site.node, lost)


def test_a_udp_hang_is_noticed_on_a_holder_that_has_passed_no_answer(site):
    """The last address has answered only once, as a server of syslog may."""
    b1, client, (first, second) = site.backends[0], site.client, site.nodes

    def use():
        for address in addresses:
            knock(client, address, UDP, port=PORT)

    def scenario(stalls):
        with filtering([b1], "input", "udp dport 9001 drop"), repeating(use):
            await_errors(site.node, dict.fromkeys(hung, f"answered at UDP port {PORT}"))
            second.store.stop()
            await_text("the holder's word", lambda: attempt_lbctl(first, "status").stdout,
                       "says on the link that clients")
            second.store.start()
            await_cluster(site)
        with Stopwatch(stalls, usual_s=3, limit_s=15) as watch:
            serve(client, hung, UDP)
            await_errors(site.node, {})
        watch.check("the end of the errors")

    with Server(b1, 9001):
        addresses = [create_nat(site, family, target_port=9001) for family in (*FAMILIES, "ipv4")]
        *hung, one_way = addresses
        gather(site, moved := [site.serve([b1])], first)
        await_reply(client, one_way, UDP)
        serve(client, hung, UDP)
        await_told(site, first, hung, 1, n_served=4, key="answered_udp")
        gather(site, moved, second)
        site.with_stalls(scenario)


def test_no_rule_stands_behind_an_unconditional_verdict(site):
    """The rules of both families share chains, and those of IPv6 come last."""
    create_floating(site)
    holder = site.holder(direct_lab.serve(site, site.backends[:1]))
    lines = [line.strip() for line in holder.run("nft", "--terse", "list ruleset").splitlines()]
    assert {"table inet lbstate {", "table netdev lbstate {"} <= set(lines)
    assert [later for line, later in itertools.pairwise(lines)
            if re.fullmatch(r"goto \w+|return|accept|drop", line)
            and later not in (line, "}")] == []


def test_the_verdict_depends_on_how_many_clients_fail(site):
    """The backend drops all routed clients of direct return, and the nodes those of NAT."""
    b1 = site.backends[0]
    known, new = site.sources[:20], itertools.cycle(site.sources[20:])
    order = random.Random(1)

    def use(sockets):
        source = next(new)
        for address in (public, private):
            keep_connecting(sockets, site.many, address, source)
        keep_connecting(sockets, site.many, unused, known[0])
        for address in (banned, single, alone, banned_here, alone_banned_here):
            knock(site.many, address, source=known[0], port=PORT)
        knock(site.many, banned, source=known[1], port=PORT)
        # In a fixed order, the first clients of each round would use up the port's sample.
        for source in order.sample(known, len(known)):
            knock(site.many, blocked, source=source, port=PORT)
        for source in known[:3]:
            knock(site.many, all_blocked, source=source, port=PORT)
        for address in (blocked, banned_here):
            outcome(ask, site.client, address, PORT, timeout_s=0.5)

    public, private, banned, single, alone = (direct_lab.create(site, [b1]) for _ in range(5))
    blocked, all_blocked, banned_here, alone_banned_here, scanned, unused = (
        create_nat(site) for _ in range(6))
    errors = {public: UNFINISHED, alone: UNFINISHED, blocked: "aren't accepted",
              all_blocked: "aren't accepted"}
    serve(site.client, (public, private, banned, single, blocked, all_blocked, banned_here,
                        alone_banned_here, scanned, unused))
    serve_each(site, known[:1], [single, alone, alone_banned_here])
    serve_each(site, known[:3], [private, all_blocked])
    serve_each(site, known, [public, banned, blocked, banned_here])
    with site.without_moves():
        subnet = f"{known[0]}/24"
        with filtering([b1], "input", f"ip saddr {subnet} drop"), filtering(
                site.nodes, "prerouting",
                f"ip daddr {{ {blocked}, {all_blocked} }} ip saddr {subnet} drop",
                f"ip daddr {{ {banned_here}, {alone_banned_here} }} ip saddr {known[0]} drop",
                priority=-150), \
                filtering([site.router], "forward", f"ip saddr {{ {scanned}, {unused} }} drop"), \
                contextlib.ExitStack() as sockets, repeating(lambda: use(sockets)):
            for source in site.sources[-3:]:  # Three scanners offer an MSS, and repeat their SYNs.
                keep_connecting(sockets, site.many, scanned, source)
                time.sleep(2.5)
            await_errors(site.node, errors)
            await_warnings(site.node, "few_clients_fail", {banned, single, scanned, unused})
            time.sleep(2)
            await_errors(site.node, errors)


def test_a_small_share_of_served_clients_is_an_error_and_a_quiet_port_is_not(site):
    """The nodes' firewall admits one SYN or SYN-ACK a second for the first address.

    The others are quiet: only strangers come and vanish, or two of the four regular clients, which
    have lost their uplink.
    """
    known, strangers = site.sources[:4], itertools.cycle(site.sources[4:])

    def use(sockets):
        keep_connecting(sockets, site.many, visited, next(strangers))
        for source in known[:2]:
            knock(site.many, deserted, source=source, port=PORT)
        for source in known:
            answers.append(outcome(ask, site.many, limited, PORT, source=source, timeout_s=0.1))

    limited = site.create(site.backends[:2], "ipv4", str(PORT), str(PORT))
    visited, deserted = (create_nat(site) for _ in range(2))
    errors, answers = {limited: "aren't accepted"}, []
    serve(site.client, [limited, visited, deserted])
    serve_each(site, known, [limited, visited, deserted])
    with site.without_moves():
        with filtering(site.nodes, "forward", f"ct original ip daddr {limited} tcp flags syn "
                       "limit rate over 1/second drop"), \
                filtering([site.router], "forward", f"ip saddr {{ {visited}, {deserted} }} drop"), \
                contextlib.ExitStack() as sockets, repeating(lambda: use(sockets)):
            await_warnings(site.node, "few_clients_fail", {visited, deserted})
            await_errors(site.node, errors)
            time.sleep(5)
            await_errors(site.node, errors)
        assert answers.count("silent") in range(len(answers) // 2, len(answers))


def test_ended_answers_fail_the_status_and_strangers_do_not(site):
    """The errors of the first addresses show that the others have had the time for one."""
    b1, scanner, client = site.backends[0], site.backends[2], site.client
    ports = itertools.cycle(range(2000, 60000))

    def use():
        for address in (silent_udp, mute_udp, denied_udp):
            knock(client, address, UDP, port=PORT)
        for address in (redirected, dropped, banned, unnamed):
            knock(client, address, port=PORT)
        knock(scanner, scanned_udp, UDP, port=PORT)
        for address in scanned:
            send_segment(scanner, (scanner.ipv4, next(ports)), (address, PORT), 1, 0, SYN)
            # A known client that only checks the port, and resets the SYN-ACK.
            send_segment(client, (client.ipv4, next(ports)), (address, PORT), 1, 0, SYN)

    with Server(site.nodes[0], PORT), Server(site.nodes[1], PORT), Server(b1, 9001):
        silent_udp, mute_udp, denied_udp, scanned_udp = (
            create_nat(site, target_port=9001) for _ in range(4))
        redirected, dropped, banned, unnamed = (create_floating(site) for _ in range(4))
        scanned = [create_nat(site), create_floating(site), direct_lab.create(site, [b1])]
        errors = {silent_udp: f"answered at UDP port {PORT}, such as {client.ipv4}, get no more",
                  redirected: "are now refused or get no answer", dropped: "next served client"}
        serve(client, [silent_udp, denied_udp, scanned_udp], UDP)
        serve(client, [mute_udp, redirected, dropped, banned, unnamed, *scanned])
        site.node.lbctl("lb", "set", "lan", denied_udp, f"traffic.allow={scanner.ipv4}")
        site.node.lbctl("address", "set", "lan", unnamed, "traffic.ports=udp/53")
        with site.without_moves():
            with contextlib.ExitStack() as stack:
                for hosts, hook, *rules in (
                        ([b1], "input", "udp dport 9001 drop"),
                        ([scanner], "input", f"tcp sport {PORT} drop"),
                        (site.nodes, "input",
                         f"ip daddr {{ {dropped}, {unnamed} }} tcp dport {PORT} drop",
                         f"ip daddr {banned} ip saddr {client.ipv4} drop")):
                    stack.enter_context(filtering(hosts, hook, *rules))
                stack.enter_context(filtering(site.nodes, "prerouting", f"ip daddr {redirected} "
                                              f"tcp dport {PORT} redirect to 1", kind="nat"))
                with repeating(use):
                    await_errors(site.node, errors)
                    time.sleep(2)
                    await_errors(site.node, errors)
            serve(client, [silent_udp], UDP)
            serve(client, [redirected, dropped])
            await_errors(site.node, {})


def test_one_backend_that_fails_its_clients_is_named(site):
    """It drops routed clients, or hangs for UDP. The ban of one client is no fault."""
    b1, b2 = hosts = site.backends[:2]
    known = site.sources[:4]

    def use(banned_sources):
        for address, kind, sources in ((direct, TCP, known), (hung, UDP, known),
                                       (banned, TCP, banned_sources)):
            for source in sources:
                knock(site.many, address, kind, source, PORT)
        knock(site.client, direct, port=PORT)

    with Server(b1, 9001), Server(b2, 9001):
        direct, banned = (direct_lab.serve(site, hosts, config=NO_REACTIONS) for _ in range(2))
        hung = site.create(hosts, "ipv4", str(PORT), "9001")
        errors = {direct: f"backend {b1.ipv4} port {PORT}, while other backends serve. "
                          "That concerns routed",
                  hung: f"no more answers from the backend {b1.ipv4} port 9001,"}
        with site.without_moves():
            with repeating(lambda: use(known)):
                await_told(site, site.holder(hung), [hung], len(known), 16, "answered_udp")
            with repeating(lambda: use(known[:1])):
                with filtering([b1], "input", "udp dport 9001 drop",
                               f"ip daddr {direct} ip saddr {known[0]}/24 drop",
                               f"ip daddr {banned} ip saddr {known[0]} drop"):
                    await_errors(site.node, errors)
                    time.sleep(2)
                    await_errors(site.node, errors)
                await_errors(site.node, {})


def test_a_client_is_sampled_right_after_it_has_reset_a_handshake(site):
    """A client does that if it has given up before a late SYN-ACK."""
    address = create_nat(site)
    serve(site.remote, [address])
    holder = site.holder(address)
    send_segment(site.client, (site.client.ipv4, 2000), (address, PORT), 1, 0, SYN)
    time.sleep(0.1)
    wait_for("the reset", lambda: f" {site.client.ipv4} " not in holder.run(
        "nft", "list set inet lbstate attempt_arrived_ip"))
    ask(site.client, address, PORT)
    await_told(site, holder, [address], 2)


def test_a_crowd_of_strangers_keeps_no_known_client_from_the_sample(site):
    """Most of the crowd skips the rules of the sample."""
    def list_set(name):
        return holder.run("nft", f"list set inet lbstate {name}_ip")

    def crowd():
        while not done.wait(0.05):
            for source in site.sources:
                knock(site.many, address, port=PORT, source=source)

    address, done = create_nat(site), threading.Event()
    serve(site.remote, [address])
    holder = site.holder(address)
    with filtering([site.many], "input", f"tcp sport {PORT} drop"):  # A reset would void a sample.
        thread = start_thread(crowd)
        try:
            wait_for("the shortcut", lambda: address in list_set("unsampled_stranger"))
            for port in range(20000, 20010):
                time.sleep(0.35)
                with site.remote.make_socket(address, TCP) as client:
                    client.settimeout(LIMIT_S)
                    client.bind(("", port))
                    client.connect((address, PORT))
                    assert f"{site.remote.ipv4} . {port} " in list_set("attempt_arrived")
        finally:
            done.set()
            thread.join()


def test_backends_that_see_the_clients_may_ban_one(site):
    """Only the banned client comes. The error follows when all known clients are banned."""
    b1, known = site.backends[0], site.sources[:4]

    def knock_from(sources):
        for source in sources:
            knock(site.many, address, source=source, port=PORT)

    address = create_nat(site, config={**CHECKED, **NO_REACTIONS, "traffic.source": "client"})
    try:
        with site.without_moves():
            holder = site.holder(address)
            b1.ip(*(f"route replace {each} via {holder.on(site.front).ipv4}" for each in known))
            serve_each(site, known, [address])
            await_told(site, holder, [address], len(known), 0)
            with filtering([b1], "input", f"ip saddr {{ {', '.join(known)} }} drop"):
                with repeating(lambda: knock_from(known[:1])):
                    await_warnings(site.node, "few_clients_fail", {address})
                    assert attempt_lbctl(site.node, "status", "--check").returncode == 0
                with repeating(lambda: knock_from(known)):
                    await_errors(site.node, {address: "aren't accepted"})
    finally:
        b1.ip(*(f"route flush {each}" for each in known))


def test_a_backend_is_blamed_only_on_evidence(site):
    """The router drops the replies to all clients that affinity gives to one backend.

    That is a fault of the port's routed clients, and not of their backend.
    """
    b1, b2 = hosts = site.backends[:2]
    order = random.Random(1)

    def ask_from(source):
        return outcome(ask, site.many, sticky, PORT, source=source, timeout_s=0.5)

    def use():
        ask_from(at_b2[0])
        # In a fixed order, the first clients of each round would use up the port's sample.
        for source in order.sample(at_b1, len(at_b1)):
            knock(site.many, sticky, source=source, port=PORT)

    sticky = site.create(hosts, "ipv4", str(PORT), str(PORT), {"traffic.affinity": "true"})
    await_reply(site.client, sticky, TCP)
    at_b1 = [each for each in site.sources if ask_from(each) == b1.name][:8]
    at_b2 = [each for each in site.sources if ask_from(each) == b2.name]
    assert len(at_b1) == 8 and at_b2
    with site.without_moves():
        # The error needs eight known clients. The rules miss some of those that came in a burst.
        serve_each(site, at_b1, [sticky])
        with repeating(use), filtering(
                [site.router], "forward",
                f"ip saddr {sticky} ip daddr {{ {', '.join(at_b1)} }} drop"):
            await_errors(site.node, {sticky: UNFINISHED + ", although the node sends the replies"})


def test_unusual_clients_that_are_served_do_not_fail_the_status(site):
    """The error of the address `lost` shows that the others have had the time for one."""
    b1, client, (served, gone) = site.backends[0], site.client, site.kept
    checks = []

    def use():
        for address in (lost, switched_off):
            knock(gone, address, port=PORT)
        for address in (once_udp, mixed_udp):
            knock(client, address, UDP, port=PORT)
        checks.extend(outcome(check_as_haproxy, client, address) for address in checked)
        for address in shared:
            outcome(ask, served, address, PORT, timeout_s=0.5)
            knock(gone, address, port=PORT)

    with Server(site.nodes[0], PORT), Server(site.nodes[1], PORT), Server(b1, 9001):
        lost = create_nat(site)
        switched_off = create_nat(site, config={"traffic.self_test": "false"})
        once_udp, mixed_udp = (create_nat(site, target_port=9001) for _ in range(2))
        checked, shared = ([create_nat(site), create_floating(site), direct_lab.create(site, [b1])]
                           for _ in range(2))
        await_reply(client, once_udp, UDP)
        serve(client, checked)
        for _ in range(4):  # Every other datagram gets no answer.
            await_reply(client, mixed_udp, UDP)
            time.sleep(0.35)
            with filtering([b1], "input", "udp dport 9001 drop"):
                knock(client, mixed_udp, UDP, port=PORT)
                time.sleep(0.35)
        serve(gone, [*shared, switched_off, lost])
        with site.without_moves():
            # Whether a kernel acknowledges the answer before the reset depends on its timing.
            no_bare_ack = f"ip daddr {{ {', '.join(checked)} }} tcp flags == ack drop"
            with filtering([b1], "input", "udp dport 9001 drop"), filtering(
                    [site.router], "forward", f"ip daddr {gone.ipv4} drop"), filtering(
                    [client], "output", no_bare_ack), repeating(use):
                await_errors(site.node, {lost: UNFINISHED})
                time.sleep(2)
                await_errors(site.node, {lost: UNFINISHED})
                site.node.lbctl("lb", "set", "lan", lost, "traffic.self_test=false")
                await_errors(site.node, {})
            assert set(checks) > {b1.name}


def test_a_static_arp_entry_is_noticed_after_a_move(site):
    """The router never sends packets for the last address back to their link, which is no fault.
    A client on the link is served all along, which excuses nothing."""
    def count_tries():
        return map(int, re.findall(r"packets (\d+)", site.router.run("nft", "list ruleset")))

    def let_the_standby_try(addresses):
        """The router counts a failed try, too. So the tries begin only when the holder serves."""
        for address in addresses:
            site.create(site.backends[:1], "ipv6" if ":" in address else "ipv4", str(PORT),
                        config=config, address=address)
        wait_for("the holder", lambda: all(site.holder(each) is first for each in addresses))
        for address in addresses:
            await_reply(site.client, address, TCP)
            site.write("PATCH", f"networks/lan/load-balancers/{address}",
                       {"config": {"traffic.self_test": "true"}})
        wait_for("the tries of the standby", lambda: min(count_tries()) > 0, COMMAND_PAUSE_S)

    def move(stalls, pinned, filtered):
        with Stopwatch(stalls, usual_s=12, limit_s=20) as watch:
            first.cut_off()
            try:
                await_text("the status", lambda: attempt_lbctl(second, "status").stdout,
                           "no longer brings packets for the address")
                result = attempt_lbctl(second, "status", "--check")
                assert outcome(ask, site.remote, pinned[0], PORT, timeout_s=0.3) == "silent"
            finally:
                first.plug_in()
        assert result.returncode == 1 and filtered not in "".join(
            line for line in result.stdout.splitlines() if "Error: " in line), result
        site.lab.await_serving()
        await_errors(second, {})
        watch.check("the error")

    def scenario(stalls):
        site.delete_all()  # After a void run, the standby has held the addresses.
        start, n_logged = time.time(), len(second.traffic.log.read_text())
        pinned, filtered = [site.free_address(family) for family in FAMILIES], site.free_address()
        site.router.ip(*(f"neighbour replace {each} lladdr {first.mac} dev eth0 nud permanent"
                         for each in pinned))
        with filtering([site.router], "forward", f"iif eth0 ip daddr {filtered} counter drop", *(
                f"ether saddr {second.mac} {word(each)} daddr {each} tcp flags == rst counter"
                for each in pinned)):
            let_the_standby_try([*pinned, filtered])
            if re.search('"Holding addresses".*"before":0',
                         second.traffic.log.read_text()[n_logged:]):
                stalls.fail("the standby has held the addresses before the move", start)
            with knocking(site.client, pinned[0], PORT), knocking(site.client, pinned[1], PORT):
                move(stalls, pinned, filtered)

    site.use_default_failover()
    first, second = site.nodes
    config = CHECKED | {"traffic.prefer": first.name, "traffic.self_test": "false"}
    site.with_stalls(scenario)


def test_a_filter_that_drops_only_routed_clients_is_named(site):
    """The route to them moves to another interface, while clients on the link are served."""
    def use(address):
        knock(site.remote, address, port=PORT)
        outcome(ask, site.client, address, PORT, timeout_s=0.5)

    unused, used = create_nat(site), create_nat(site)
    serve(site.client, [unused])
    serve(site.remote, [used])
    for node in site.nodes:
        node.sysctl("net.ipv4.conf.eth0.rp_filter", 1)
        node.ip("link add other up type bridge", "address add 198.18.0.1/24 dev other",
                f"route add {site.remote.ipv4} via 198.18.0.2")
    try:
        with site.without_moves():
            with repeating(lambda: use(unused)):
                await_text("the warning", lambda: site.node.lbctl("status", "--check"),
                           "Warning", "The strict rp_filter of eth0 drops the clients' packets")
            with repeating(lambda: use(used)):
                await_text("the error", lambda: "".join(re.findall(
                    "Error: .*", attempt_lbctl(site.node, "status").stdout)), "rp_filter of eth0")
    finally:
        for node in site.nodes:
            node.sysctl("net.ipv4.conf.eth0.rp_filter", 0)
            node.ip("link delete other")
    await_errors(site.node, {})


def test_working_backends_are_not_blamed_for_the_way_to_them(site):
    """The switch drops frames from one listen address, and the nodes drop neighbour discovery."""
    b1 = site.backends[0]
    spoofed = create_nat(site, config=CHECKED | {"healthcheck.timeout": "1"})
    create_nat(site, "ipv6", CHECKED | {"healthcheck.timeout": "1"})
    serve(site.client, [spoofed])
    with dropping(site, f"ip saddr {spoofed}"), filtering(
            site.nodes, "input", "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } drop"):
        for node in site.nodes:
            node.ip(f"neighbour flush to {b1.ipv6} nud all")
        status = await_text(
            "the status", lambda: site.node.lbctl("status"), "has no usable backend",
            'drops the neighbour discovery of IPv6 on eth0, in the chain "inet input_wall c"',
            "A switch or hypervisor must let the holder send from that address")
        assert "Repair the backends" not in status
    await_errors(site.node, {})


def test_a_sample_is_followed_behind_an_early_filter(site):
    """Its SYN is chosen before it has a flow. All but the first go to a target that has just
    accepted a connection, so only their label gets them traced."""
    def list_clients(stage):
        listing = holder.run("nft", f"list set inet lbstate attempt_{stage}_ip")
        return set(re.findall(rf"{address} \. tcp \. {PORT} \. (\S+)", listing))

    address, sources = create_nat(site), site.sources[:6]
    serve(site.remote, [address])
    with site.without_moves(), filtering(site.nodes, "prerouting", "ip saddr 203.0.113.9 drop",
                                         priority="raw"):
        holder = site.holder(address)
        await_text("the chain", lambda: holder.run("nft", "list chains"), "trace_entry")
        for source in sources:
            ask(site.many, address, PORT, source=source)
        assert list_clients("served") >= list_clients("arrived") >= set(sources)
