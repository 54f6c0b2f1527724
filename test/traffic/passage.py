"""What lbtrafficd finds when its host or the backends lose the clients' packets.

A loss takes seconds to be certain. So each case has many addresses, with one fault each.
"""
import contextlib
import json
import signal
import threading
import time

import pytest

from fixture import running_site
from holders import await_move
from lab import Failure, wait_for
from peers import TCP, UDP, Server, ask, await_answer, send_segment, start_thread
from stalls import Stopwatch

NODE_SOURCE = {"traffic.source": "node"}
UNCLEAR = "meta length > 1"  # It is always true, and lbtrafficd doesn't know that.
SYN = 2


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1, back=True))
    site.add_network()
    return site


@pytest.fixture
def cluster(keep_for_test):
    """Its tests come first, so that the shared site doesn't run beside it."""
    site = keep_for_test(running_site(3))
    site.add_network()
    return site


def findings(node, topic="passage"):
    """Maps (member, address) to the severity and the texts of each finding of TOPIC."""
    return {(member, place["listen_address"]):
            f"{problem['severity']}: {problem['cause']}. {problem['remedy']}"
            for problem in node.request("GET", "/internal/traffic/status")["problems"]
            if problem["topic"] == topic for place in problem["places"]
            for member in problem["members"]}


def await_findings(node, expected):
    """EXPECTED maps the address of each finding on a single node to words of it."""
    def attempt():
        found = {address: text for (_, address), text in findings(node).items()}
        assert found.keys() <= expected.keys() or not expected, found
        if found.keys() != expected.keys() or not all(
                word in found[address] for address, words in expected.items() for word in words):
            raise Failure(json.dumps(found, indent=1))
        return True
    wait_for(f"the findings {expected}", attempt, pause_s=0.2)


def passes_check(node):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status",
                        "--check").returncode == 0


def knock(host, address, kind=TCP, source=None, port=80):
    """Sends the first packet of a new flow."""
    with host.make_socket(address, kind) as client, contextlib.suppress(OSError):
        client.setblocking(False)
        if source:
            client.bind((source, 0))
        client.connect((address, port))
        client.send(b"?\n")


@contextlib.contextmanager
def repeating(action):
    done = threading.Event()

    def repeat():
        while not done.wait(0.25):
            action()
    thread = start_thread(repeat)
    try:
        yield
    finally:
        done.set()
        thread.join()


def load(node, **chains):
    """Replaces the firewall. CHAINS maps hooks to rules; prerouting comes before tracking."""
    node.run("nft", "-f", "-", stdin="table inet wall {}\ndelete table inet wall\n"
             "table inet wall {\n" + "".join(
                 f"chain {hook} {{ type filter hook {hook} priority "
                 f"{'raw' if hook == 'prerouting' else 0}; {'; '.join(rules)}; }}\n"
                 for hook, rules in chains.items()) + "}\n")


def flows_of(address):
    return f"ct original {'ip6' if ':' in address else 'ip'} daddr {address}"


def test_closed_port_moves_nothing(cluster):
    site = cluster
    address = site.create(site.backends[:1], target_port="81")

    with site.without_moves():
        with repeating(lambda: knock(site.client, address)):
            wait_for("a finding", lambda: findings(site.node), pause_s=0.2)
        other = site.serve(site.backends[:1])  # Meanwhile the leader has assigned anew.
        site.delete(other)
        found = wait_for("the finding", lambda: findings(site.node))
        assert list(found) == [(site.holder(address).name, address)], found


@pytest.mark.parametrize("damage", [
    "flush ruleset", "flush chain inet lbstate translate_prerouting"], ids=["flush", "chain"])
def test_a_node_that_keeps_losing_its_rules_is_unfit(cluster, damage):
    site = cluster
    address = site.serve(site.backends[:1])
    old = site.holder(address)

    def has_rules():
        return "goto" in old.attempt("nft", "list chain inet lbstate translate_prerouting").stdout

    def fight():
        """Undoes each repair, twice a second at most."""
        if has_rules():
            old.attempt("nft", damage)
        time.sleep(0.25)

    with repeating(fight):
        new = await_move(site, address, old)
        await_answer(site.client, address, 80)
        assert "keeps deleting or changing" in findings(new, "translation")[old.name, address]
    wait_for("the end of the finding", lambda: not findings(new, "translation"), pause_s=0.5)


def test_new_holder_knows_the_open_ports_of_a_default_target(cluster):
    site = cluster
    site.use_default_failover()
    b1, address = site.backends[0], site.free_address()
    site.write("POST", "networks/lan/forwards", {
        "listen_address": address, "config": {"target_address": b1.ipv4}})

    def knock_all():
        for port in (80, 81, 8080):  # Port 81 is closed on purpose.
            knock(site.client, address, port=port)

    def has_told_all():
        answers = [node.request("GET", f"/internal/traffic/partners/{partner}/flows/0")
                   for node in site.nodes
                   for partner in node.request("GET", "/internal/traffic/partners")]
        return all({port[1] for port in answer.get("ports", {}).get(address, [])} == {80, 8080}
                   for answer in answers)

    with Server(b1, 80), repeating(knock_all):
        wait_for("the open ports on all nodes", has_told_all, pause_s=0.5)
    old = site.holder(address)
    old.traffic.stop(signal.SIGKILL)
    old.pull_cable()
    asked = next(node for node in site.nodes if node is not old)
    await_answer(site.client, address, 8080)
    with repeating(knock_all):
        found = wait_for("a finding", lambda: findings(asked), pause_s=0.2)
    for text in found.values():
        assert f"{b1.ipv4} has accepted none of its recent clients at its TCP port 80." in text
        assert "If the port is closed on purpose, edit the record" in text

    # After the edit, only a port that has served since then counts.
    old.store.stop()  # So the write goes to a member with a majority.
    site.write("PATCH", f"networks/lan/forwards/{address}", {"description": "without port 80"})
    await_findings(asked, {})
    with Server(b1, 81):
        await_answer(site.client, address, 81)
    with repeating(knock_all):
        found = wait_for("a finding", lambda: findings(asked), pause_s=0.2)
    for text in found.values():
        assert "its recent clients at its TCP port 81." in text


def test_address_leaves_a_firewall_and_stays_if_all_have_one(cluster):
    site = cluster

    def count_findings(listen_address):
        return [each for _, each in findings(site.node)].count(listen_address)

    nodes = site.nodes
    address = site.serve(site.backends[:1])
    first = site.holder(address)
    first.run("iptables-legacy", "-P", "FORWARD", "DROP", env={"XTABLES_LOCKFILE": "/dev/null"})
    await_answer(site.client, address, 80)
    assert site.holder(address) is not first
    assert "iptables-legacy filter FORWARD" in wait_for(
        "the finding", lambda: findings(site.node).get((first.name, address)))

    # The other two learn of their fault only as holders, and remember it afterwards.
    for node in nodes:
        if node is not first:
            load(node, forward=[f"{UNCLEAR} drop"])
    with repeating(lambda: knock(site.client, address)):
        wait_for("three unfit nodes", lambda: count_findings(address) == 3, pause_s=0.2)
    assert not passes_check(site.node)
    mended = next(node for node in nodes if node not in (first, site.holder(address)))
    mended.run("nft", "delete table inet wall")
    await_answer(site.client, address, 80)
    assert site.holder(address) is mended


def test_firewall_is_blamed_only_for_its_faults(site):
    node, client = site.node, site.client
    b1 = site.backends[0]

    def create(family="ipv4", host=b1, **options):
        return site.create([host], family, config=NODE_SOURCE, **options)

    raw, datagrams, rejected, denied, admitted = (create() for _ in range(5))
    answers, local, idle = create("ipv6"), create(host=node), create("ipv6")
    with Server(node, 8080):
        load(node, prerouting=[f"ip daddr {raw} {UNCLEAR} drop"],
             input=[f"ct state new tcp dport 8080 {flows_of(local)} drop"],
             forward=[f"{flows_of(idle)} drop",
                      f"{flows_of(answers)} ct direction reply {UNCLEAR} drop",
                      f"{flows_of(datagrams)} meta l4proto udp {UNCLEAR} drop",
                      f"{flows_of(rejected)} {UNCLEAR} reject",
                      f"{flows_of(denied)} ip saddr {client.ipv4} drop",
                      f"{flows_of(admitted)} ct state new ip saddr != 192.0.2.99 drop"])

        def knock_all():
            for address in (raw, answers, rejected, denied, admitted):
                knock(client, address)
            knock(client, datagrams, UDP)

        with repeating(knock_all):
            await_findings(node, {
                idle: ["error: The firewall drops the clients'", f"to {b1.ipv6}, TCP port 8080,",
                       ', in the chain "inet wall forward"'],
                local: ["error: The firewall", "inet wall input"],
                raw: ["error: The firewall", "probably", "inet wall prerouting", "listen address",
                      f"to {raw}, TCP port 80,"],
                answers: [f"error: The firewall drops the answers of {b1.ipv6}, TCP port 8080,"],
                datagrams: ["error: The firewall", "UDP port 80"],
                rejected: ["error: The firewall", "ct status dnat ct original"],
                admitted: ["warning: "]})
            assert not passes_check(node)
        load(node, forward=["policy drop", "ct status dnat accept"])
        await_findings(node, {})
        for address in (raw, answers, local):
            await_answer(client, address, 80)
        wait_for("a passing check", lambda: passes_check(node))
    node.run("nft", "delete table inet wall")


def test_a_new_address_is_not_judged_by_a_deleted_firewall(site):
    """Each address comes right after a change, usually before the daemon has read the rules."""
    def find(address):
        return {each: text for (_, each), text in findings(site.node).items()}.get(address)

    site.node.run("nft", "add table inet wall0")
    for number in range(1, 5):
        site.node.run("nft", "-f", "-", stdin=(
            f"delete table inet wall{number - 1}\ntable inet wall{number} {{ chain forward {{ "
            "type filter hook forward priority 0; policy drop; }; }"))
        address = site.create(site.backends[:1], config=NODE_SOURCE)
        assert f'"inet wall{number} forward"' in wait_for("the finding", lambda: find(address))
    site.node.run("nft", f"delete table inet wall{number}")
    await_findings(site.node, {})


def test_a_loss_is_found_at_a_proven_udp_target(site):
    node, b1 = site.node, site.backends[0]
    addresses = [site.serve([b1], family, config=NODE_SOURCE) for family in ("ipv4", "ipv6")]

    def knock_all():
        for address in addresses:
            knock(site.client, address, UDP)

    with repeating(knock_all):
        for address in 20 * addresses:  # Most of these skip the traces.
            assert ask(site.client, address, 80, UDP).backend == "b1"
        load(node, forward=[
            f"{flows_of(addresses[0])} meta l4proto udp {UNCLEAR} drop",
            f"{flows_of(addresses[1])} meta l4proto udp ct direction reply {UNCLEAR} drop"])
        await_findings(node, {
            addresses[0]: ["error: The firewall drops the clients'", "UDP port 80"],
            addresses[1]: [f"error: The firewall drops the answers of {b1.ipv6}, UDP port 8080,"]})
        node.run("nft", "delete table inet wall")
        await_findings(node, {})


def test_other_losses_have_their_own_causes(site):
    node, client = site.node, site.client
    b1, b2, b3 = site.backends
    far = client.attach(site.back).ipv4  # It sends from there through the front.
    refused, refused_udp, one_way = (
        site.create([b1], family, target_port=port, config=NODE_SOURCE)
        for family, port in (("ipv6", "81"), ("ipv4", "81"), ("ipv4", "82")))
    astray, flooded = (site.create([b1], config=NODE_SOURCE) for _ in range(2))
    silent = site.create([b2], "ipv6")  # The backend has no route to the listen address.
    b3.route(site.lab.add_router("router", 254, site.front, site.back).on(site.back))
    detour = site.create([b3])
    half_detour = site.create([b3, node], target_port="83")
    half = site.create([b1, node], "ipv6", config=NODE_SOURCE)  # The node has no server.
    unwatched = site.create([b1, node], "ipv6",
                            config={"traffic.watch_clients": "false", **NODE_SOURCE})
    whole = site.free_address()
    site.write("POST", "networks/lan/forwards", {
        "listen_address": whole, "config": {"target_address": b2.ipv4, **NODE_SOURCE}})
    for address in (astray, flooded, detour):
        await_answer(client, address, 80)
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 1)
    client.ip("address add 203.0.113.1/32 dev lo")  # The node has no route to it.
    ports = iter(range(2000, 65536))

    def knock_all():
        for address in (refused, silent, detour, whole):
            knock(client, address)
        for address in (refused_udp, one_way):
            knock(client, address, UDP)
        for _ in range(4):
            knock(client, half)
            knock(client, unwatched)
            knock(client, half_detour)
        knock(client, astray, source=far)
        knock(client, flooded, source="203.0.113.1")
        send_segment(client, (client.ipv4, next(ports)), (flooded, 80), 1, 0, SYN)

    with b1.make_socket(b1.ipv4, UDP) as sink, Server(b3, 83), Server(node, 83), \
            repeating(knock_all):
        sink.bind((b1.ipv4, 82))
        await_findings(node, {
            refused: ["error: No backend has accepted", "TCP port 80"],
            refused_udp: ["error: No backend has accepted", "UDP port 80"],
            silent: ["error: No backend has answered", "traffic.source=node"],
            half: [f"error: The backend {node.ipv6} has accepted none", "healthcheck=true"],
            unwatched: [f"error: The backend {node.ipv6} has accepted none"],
            whole: [f"error: The backend {b2.ipv4} has accepted none", "TCP port 80"],
            detour: ["error: The strict rp_filter of eth0 drops the backends' answers"],
            half_detour: ["error: The strict rp_filter of eth0 drops the backends' answers"],
            astray: ["error: The strict rp_filter of eth0 drops the clients'"],
            flooded: ["warning: The node has no default route for IPv4", "are forged"]})
        client.ip("address delete 203.0.113.1/32 dev lo")
        node.sysctl("net.ipv4.conf.eth0.rp_filter", 2)
        b2.route(node.on(site.back))
        with Server(b1, 81), Server(node, 8080), Server(b2, 80):
            await_findings(node, {})

    site.delete(half_detour)
    node.set_forwarding(True)
    wait_for("the host to own eth1",
             lambda: node.run("sysctl", "-n", "net.ipv4.conf.eth1.tag") == "0\n")
    node.sysctl("net.ipv4.conf.eth1.forwarding", 0)
    await_findings(node, dict.fromkeys((refused_udp, one_way, astray, flooded, whole),
                                       ["error: The interface eth1 doesn't forward"]))
    node.sysctl("net.ipv4.conf.eth1.forwarding", 1)
    await_findings(node, {})
    node.reset_forwarding()


def test_another_programs_translation_is_named(site):
    node, client = site.node, site.client
    early, equal, unclear, late = addresses = [site.serve(site.backends[:1], config=NODE_SOURCE)
                                               for _ in range(4)]
    chains = {"early": (-120, f"ip daddr {early}"), "equal": (-110, f"ip daddr {equal}"),
              "unclear": (-120, f"ip daddr {unclear} {UNCLEAR}"),
              "late": (-100, f"ip daddr {late}")}
    node.run("nft", "-f", "-", stdin="table ip leftover {\n" + "".join(
        f"chain {name} {{ type nat hook prerouting priority {priority}; {match} tcp dport 80"
        f" dnat to {site.backends[1].ipv4}:81; }}\n"
        for name, (priority, match) in chains.items()) + "}\n")
    try:
        with repeating(lambda: [knock(client, address) for address in addresses]):
            await_findings(node, {
                early: ["error: Another program's NAT", 'can, in the chain "ip leftover early"'],
                equal: ["error: Another program's", 'probably in the chain "ip leftover equal"'],
                unclear: ["error: No backend has accepted", '"ip leftover unclear" takes']})
    finally:
        node.run("nft", "delete table ip leftover")
    site.delete(unclear)
    await_findings(node, {})


def test_missing_default_route_is_named(site):
    node, client = site.node, site.client
    addresses = {site.create(site.backends[:1], family, config=NODE_SOURCE): source
                 for family, source in (("ipv4", "203.0.113.2"), ("ipv6", "2001:db8:ff::2"))}
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 2)  # It drops these clients before any filter.
    client.ip(*(f"address add {source} dev lo" for source in addresses.values()))

    def knock_all():
        for address, source in addresses.items():
            knock(client, address, source=source)

    def end_without_clients(stalls):
        """A loss is forgotten after 30 s anyway."""
        for option in ("-4", "-6"):
            node.attempt("ip", option, "route", "delete", "default")
        with repeating(knock_all):
            await_findings(node, {
                address: ["error: The node has no route back", f"default route for IPv{version}"]
                for address, version in zip(addresses, (4, 6))})
            assert not passes_check(node)
        with Stopwatch(stalls, usual_s=4, limit_s=20) as watch:
            node.route(client.on(site.front))
            await_findings(node, {})
        watch.check("the end of the finding")
    site.with_stalls(end_without_clients)

    def knock_beside_served_clients():
        knock_all()
        for address in addresses:
            await_answer(client, address, 80)

    print("A rule for the marks of other traffic hides no loss.")
    for option, gateway in ("-4", client.ipv4), ("-6", client.ipv6):
        node.run("ip", option, "route", "add", "default", "via", gateway, "table", "105")
        node.run("ip", option, "rule", "add", "fwmark", "5", "lookup", "105")
    with repeating(knock_beside_served_clients):
        for option in ("-4", "-6"):
            node.run("ip", option, "route", "delete", "default")
        await_findings(node, {
            address: [f"error: The node has lost its default route for IPv{version}"]
            for address, version in zip(addresses, (4, 6))})
        node.route(client.on(site.front))
        await_findings(node, {})
    for option in "-4", "-6":
        node.run("ip", option, "rule", "delete", "fwmark", "5")


def test_policy_routing_needs_no_default_route_in_main(site):
    """A rule routes the answers of b1 by their interface, and those of b2 by their mark."""
    node, client = site.node, site.client
    b1, b2, b3 = site.backends
    sources = {"ipv4": "203.0.113.3", "ipv6": "2001:db8:ff::3"}
    served = {site.create([host], family, config=NODE_SOURCE): source
              for host in (b1, b2) for family, source in sources.items()}
    client.ip(*(f"address add {source} dev lo" for source in sources.values()))
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 0)
    load(node, prerouting=[f"ip saddr {b2.ipv4} meta mark set 7",
                           f"ip6 saddr {b2.ipv6} meta mark set 7"])
    for option, family in ("-4", "ipv4"), ("-6", "ipv6"):
        node.attempt("ip", option, "route", "delete", "default")
        node.run("ip", option, "route", "add", "default", "via", getattr(client, family),
                 "table", "100")
        for selector in ("from", getattr(b1, family), "iif", "eth1"), ("fwmark", "7"):
            node.run("ip", option, "rule", "add", *selector, "lookup", "100")
    node.traffic.stop()  # The next run has lost no default route.
    node.traffic.start()
    for address, source in served.items():
        await_answer(client, address, 80)
        assert ask(client, address, 80, source=source).backend in ("b1", "b2")

    def knock_all():
        for address, source in served.items():
            knock(client, address, source=source)
            await_answer(client, address, 80)

    with repeating(knock_all):
        print("A later loss elsewhere shows that enough samples were taken.")
        refused = site.create([b3], target_port="81", config=NODE_SOURCE)
        with repeating(lambda: knock(client, refused)):
            await_findings(node, {refused: ["No backend has accepted"]})
        site.delete(refused)
        await_findings(node, {})
        for option in "-4", "-6":
            node.run("ip", option, "rule", "delete", "fwmark", "7")
        await_findings(node, dict.fromkeys(list(served)[2:], ["default route", "some clients"]))
    for option in "-4", "-6":
        node.run("ip", option, "rule", "delete", "lookup", "100")
    load(node)
    node.route(client.on(site.front))


def test_large_record_is_judged(site):
    node, client = site.node, site.client
    address = site.free_address()
    site.write("POST", "networks/lan/forwards", {
        "listen_address": address, "config": NODE_SOURCE,
        "ports": [{"protocol": "tcp", "listen_port": str(port), "target_port": "8080",
                   "target_address": site.backends[0].ipv4} for port in range(80, 280)]})
    await_answer(client, address, 80)
    load(node, forward=["policy drop"])
    await_findings(node, {address: ["error: The firewall", "TCP port 8080,"]})
