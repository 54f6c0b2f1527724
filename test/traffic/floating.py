"""Floating addresses on two nodes, whose service listens on port 80."""
import contextlib
import json
import signal
import socket
import time

import pytest

from fixture import CHECKED, FAMILIES, await_text, running_site
from lab import Failure, wait_for
from peers import TCP, UDP, Connections, Server, ask, connect
from stalls import PAUSED_ENOUGH_S, Stopwatch

CHECK = CHECKED | {"healthcheck.port": "80"}
PAUSE_S = 0.1
ANSWER_S = 2
NTPD_PAUSE_S = 3
RTMGRP_ADDRESSES = 0x110  # Of both families.
UNCLEAR = "meta length > 1"  # It is always true, and lbtrafficd doesn't know that.
METRICS_AT = "127.0.0.1:9181"


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    for each in site.nodes:
        each.sysctl("net.ipv6.conf.eth0.accept_dad", 1)
        each.traffic.stop()
        each.traffic.start("--metrics-address", METRICS_AT)
    site.add_network()
    return site


def create(site, family="ipv4", config=CHECK, address=None):
    address = address or site.free_address(family)
    site.write("POST", "networks/lan/addresses", {"listen_address": address, "config": config})
    return address


def entries(node, address):
    """Returns what the kernel says of ADDRESS on each interface that has it."""
    return [entry for interface in json.loads(node.run("ip", "-json", "address"))
            for entry in interface["addr_info"] if entry["local"] == address]


def await_only(site, addresses, among):
    """Waits until one node has all ADDRESSES, and no other any. It must be AMONG those."""
    def attempt():
        seen = {tuple(node for node in site.nodes if entries(node, each)) for each in addresses}
        for node in among:
            if seen == {(node,)}:
                return node
        raise Failure(str(seen))
    return wait_for(f"one of {among} to have {addresses}", attempt, PAUSE_S)


def await_none(site, addresses):
    wait_for(f"no node to have {addresses}", lambda: not any(
        entries(node, each) for node in site.nodes for each in addresses), PAUSE_S)


def await_served(site, addresses, among):
    """The same, and its service answers the client there."""
    def attempt():
        node = await_only(site, addresses, among)
        try:
            answers = [ask(site.client, each, 80, timeout_s=0.5) for each in addresses]
        except OSError as error:
            raise Failure(repr(error)) from error
        return {answer.backend for answer in answers} == {node.name} and node
    return wait_for(f"one of {among} to serve {addresses}", attempt)


def other(site, node):
    return next(each for each in site.nodes if each is not node)


def lbctl(node, *arguments):
    """Returns the exit code and the output, in one line."""
    result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)
    return " ".join([f"exit={result.returncode}", *(result.stdout + result.stderr).split()])


def await_status(node, *words):
    return await_text("the status", lambda: lbctl(node, "status", "--check"), *words)


def await_check(node, address, *words):
    return await_text("the check", lambda: lbctl(node, "address", "check", "lan", address), *words)


class Services(contextlib.ExitStack):
    """One on each node."""

    def __init__(self, site):
        super().__init__()
        self.servers = {}
        for node in site.nodes:
            self.start(node)
        self.callback(lambda: [server.close() for server in self.servers.values()])

    def start(self, node):
        self.servers[node] = Server(node, 80)

    def stop(self, node):
        self.servers.pop(node).close()


def create_pair(site):
    """Returns an address of each family, with one holder."""
    first = create(site)
    return [first, create(site, "ipv6", CHECK | {"traffic.with": first})]


def test_follows_the_service(site):
    def routes(node):
        return [node.run("ip", option, "route") for option in ("-4", "-6")]

    before = {node: routes(node) for node in site.nodes}
    with Services(site) as services:
        addresses = create_pair(site)
        old = await_served(site, addresses, site.nodes)
        await_status(old, "exit=0")
        services.stop(old)
        new = await_served(site, addresses, [other(site, old)])
        for family, address in zip(FAMILIES, addresses):
            assert ask(site.client, address, 80).source == getattr(site.client, family)
            entry, = entries(new, address)
            assert not entry.get("tentative") and not entry.get("dadfailed"), entry
            # IPv6 prefers the source with the longest common prefix.
            with connect(new, site.free_address(family), 9, UDP) as own:
                assert own.getsockname()[0] == getattr(new, family)
        assert {node: routes(node) for node in site.nodes} == before
        await_check(new, addresses[0], "exit=0", "It has the address on eth0",
                    "The service answers at the floating address", "can't take the address",
                    "Only the port of the health check is tried. Next: Name the clients' ports in "
                    "traffic.ports", "as far as could be tested")
        assert f"{old.name} refuses" not in lbctl(new, "status")
        assert "\nlbtraffic_refused_records 0\n" in old.run("curl", "-s", f"{METRICS_AT}/metrics")

        print("If no service passes, the address stays.")
        services.stop(new)
        await_status(new, "exit=1", f"Its service at {new.ipv4} port 80 fails the health check")
        await_check(new, addresses[0], "exit=1", "It fails the health check: Connection refused")
        assert not any(entries(old, address) for address in addresses)
        with site.without_moves():
            await_only(site, addresses, [new])
        services.start(old)
        await_served(site, addresses, [old])
        await_status(old, "exit=0")
    for address in addresses:
        site.write("DELETE", f"networks/lan/addresses/{address}")
    await_none(site, addresses)


def load_firewall(node, *rules, raw=""):
    """It admits the members and neighbour discovery, and what RULES accept."""
    node.run("nft", "-f", "-", stdin=f"""
        table inet wall {{}}
        delete table inet wall
        table inet wall {{
            chain raw {{ type filter hook prerouting priority raw; {raw}
            }}
            chain input {{
                type filter hook input priority 0; policy drop
                ct state established,related accept; ct status dnat accept; iif lo accept
                meta l4proto {{ 1, 58 }} accept; tcp dport 8443 accept; {"; ".join(rules)}
            }}
        }}\n""")


@contextlib.contextmanager
def firewalls(site):
    yield
    for node in site.nodes:
        node.run("nft", "add table inet wall; delete table inet wall")


def knock(host, addresses, port=80, kind=TCP):
    """Sends the first packet of a new flow to each address."""
    for address in addresses:
        with host.make_socket(address, kind) as client, contextlib.suppress(OSError):
            client.setblocking(False)
            client.connect((address, port))
            client.send(b"?\n")


def await_findings(site, expected, meanwhile=lambda: None):
    """EXPECTED maps the node and address of each finding about the passage to words of it."""
    def attempt():
        meanwhile()
        found = {(member, place["listen_address"]):
                 f"{problem['severity']}: {problem['cause']}. {problem['remedy']}"
                 for problem in site.node.request("GET", "/internal/traffic/status")["problems"]
                 if problem["topic"] == "passage" for place in problem["places"]
                 for member in problem["members"]}
        if found.keys() != {(node.name, address) for node, address in expected} or not all(
                words in found[node.name, address] for (node, address), words in expected.items()):
            raise Failure(str(found))
        return True
    wait_for(f"the findings {expected}", attempt, 0.25)


def test_leaves_a_firewall(site):
    def on(node, words):
        return {(node, address): words for address in addresses}

    def keep_knocking():
        for _ in range(8):
            knock(site.client, addresses)
            time.sleep(0.25)

    def count_rules(node):
        return node.run("nft", "list", "table", "inet", "lbstate").count("goto trace_floating_")

    with Services(site), firewalls(site):
        addresses = create_pair(site)
        first = await_served(site, addresses, site.nodes)
        second = other(site, first)
        keep_knocking()  # The nodes learn from samples that clients use the checked port.
        load_firewall(first)
        await_findings(site, on(first, 'TCP port 80, in the chain "inet wall input"'))
        await_served(site, addresses, [second])
        await_status(first, "exit=0")

        print("Only packets show this fault. No node is fit, so the addresses stay.")
        load_firewall(second, f"{UNCLEAR} reject", "accept")
        await_findings(site, on(first, ", in the chain") | on(second, "probably in the chain"),
                       lambda: knock(site.client, addresses))
        assert "ufw" not in await_status(first, "exit=1", "The firewall drops the clients'")
        await_check(first, addresses[1], "exit=1", "failed firewall", "inet wall input")
        with site.without_moves():
            keep_knocking()

        print("They go to the first node that is mended. The other remembers its fault.")
        load_firewall(first, "ct state untracked accept", raw="tcp dport 80 notrack")
        await_served(site, addresses, [first])
        await_findings(site, on(second, "warning: The firewall drops"))
        load_firewall(second, "tcp dport 80 accept")
        await_findings(site, {})
        assert count_rules(first) > 0
    site.delete_all()
    wait_for("no rule for floating addresses", lambda: not any(map(count_rules, site.nodes)))


def test_stays_behind_a_firewall_that_serves_some(site):
    """The finding of the last address shows that the others have had enough samples."""
    client, stranger = site.client, site.backends[0]

    def use_all():
        for address in selective + untracked:
            knock(stranger, [address])
            knock(client, [address])
            knock(client, [address], 81)
        knock(client, datagrams, kind=UDP)
        knock(stranger, [unused])

    with Services(site), firewalls(site):
        selective = create_pair(site)
        tied = CHECK | {"traffic.with": selective[0]}
        untracked, unused = [create(site, config=tied)], create(site, config=tied)
        datagrams = [create(site, family, tied | {"healthcheck.type": "udp"})
                     for family in FAMILIES]
        await_only(site, [*selective, *untracked, *datagrams, unused], site.nodes)
        with site.without_moves():
            holder = await_served(site, selective + untracked, site.nodes)
            for node in site.nodes:
                load_firewall(node, f"ip saddr {client.ipv4} tcp dport 80 accept",
                              f"ip6 saddr {client.ipv6} tcp dport 80 accept",
                              f"ip daddr {datagrams[0]} accept", f"ip6 daddr {datagrams[1]} accept",
                              raw=f"ip daddr {untracked[0]} notrack")
            await_findings(site, {(holder, unused): "warning: The node has lost all"}, use_all)
            await_status(holder, "exit=0")
            await_only(site, [*selective, *untracked, *datagrams, unused], [holder])


@pytest.mark.parametrize("table, chain, command", [
    ("filter", "ufw-user-input", "port 80 proto tcp"),
    ("firewalld", "filter_IN_public", "firewall-cmd --permanent --add-rich-rule=")])
def test_the_remedy_has_the_command_of_the_hosts_firewall(site, table, chain, command):
    with Services(site):
        create(site, config={"traffic.ports": "80"})
        site.node.run("nft", "-f", "-", stdin=f"""table ip {table} {{
            chain {chain} {{ tcp dport 80 drop; }}
            chain INPUT {{ type filter hook input priority 0; jump {chain}; }}
        }}\n""")
        try:
            await_status(site.node, "The firewall drops the clients'", command)
        finally:
            site.node.run("nft", f"delete table ip {table}")


def test_a_closed_port_for_monitoring_only_warns(site):
    """The check uses port 80, and the clients port 81. A scan comes to both."""
    def use():
        knock(site.backends[0], [address])
        assert ask(site.client, address, 81).port == 81

    with Services(site), Server(site.nodes[0], 81), Server(site.nodes[1], 81), firewalls(site):
        for node in site.nodes:
            load_firewall(node, "tcp dport 81 accept")
        address = create(site)
        await_only(site, [address], site.nodes)
        with site.without_moves():
            await_findings(site, {(node, address): "warning: The firewall closes TCP port 80"
                                  for node in site.nodes}, use)
            await_text("the failed tries", lambda: use() or lbctl(site.node, "status", "--check"),
                       "exit=0",
                       "tcp/80 fail: no answer comes. No client is known to use that port")
            await_check(site.node, address, "exit=0", "Name their ports in traffic.ports")
        site.node.lbctl("address", "set", "lan", address, "traffic.ports=81")
        wait_for("no problem", lambda: "Problems" not in lbctl(site.node, "status"), PAUSE_S)
        await_check(site.node, address, "exit=0", f"ok connection {address} tcp/81")


def test_the_checked_port_counts_when_its_first_clients_are_dropped(site):
    with Services(site), firewalls(site):
        for node in site.nodes:
            load_firewall(node)
        address = create(site)
        await_findings(site, {(node, address): "error: The firewall drops" for node in site.nodes},
                       lambda: knock(site.client, [address]))


def test_named_ports_count_without_any_client(site):
    n1, n2 = site.nodes
    with Services(site), firewalls(site):
        address = create(site, config={"traffic.ports": "80,tcp:81", "traffic.prefer": n1.name})
        await_only(site, [address], [n1])
        await_status(n1, "exit=1", "Its connections to tcp/81 fail: they are refused")
        check = await_check(n1, address, "exit=1", f"failed connection {address} tcp/81",
                            "Check that the holder's service listens on that port")
        assert "Only the port of the health check" not in check, check
        await_text("the info", lambda: lbctl(n1, "address", "info", "lan", address),
                   "Clients' ports: 80,tcp:81", f"{n2.name}: reports no fault Self-test of the "
                   "address: Its connections to tcp/81 fail")
        with Server(n1, 81), Server(n2, 81):
            load_firewall(n1, "tcp dport 80 accept")
            await_only(site, [address], [n2])
            await_status(n1, "exit=0", "The firewall drops", "TCP port 81")
    assert "no port such as" in lbctl(n1, "address", "set", "lan", address, "traffic.ports=80-81")


def test_leaves_a_dead_daemon(site):
    def survives_restarts_and_pauses():
        holder = await_served(site, addresses, site.nodes)
        with Connections(site.client, addresses, 80, 2) as connections:
            holder.traffic.send(signal.SIGSTOP)
            time.sleep(0.4)
            holder.traffic.send(signal.SIGCONT)
            holder.traffic.stop()
            time.sleep(ANSWER_S + 0.5)
            has_kept = all(entries(holder, address) for address in addresses)
            holder.traffic.start()  # Also for the next run, if this one was too slow.
            site.lab.await_serving()
            assert has_kept
            connections.check()
        return holder

    site.use_default_failover()
    with Services(site):
        addresses = create_pair(site)
        await_served(site, addresses, site.nodes)
        first = site.unless_moved(survives_restarts_and_pauses, PAUSED_ENOUGH_S)
        second = other(site, first)
        first.traffic.send(signal.SIGSTOP)
        await_served(site, addresses, [second])
        first.traffic.send(signal.SIGCONT)
        site.lab.await_serving()
        holder = await_served(site, addresses, site.nodes)
        holder.traffic.stop(signal.SIGKILL)
        last = await_served(site, addresses, [other(site, holder)])
        holder.traffic.start()
        site.lab.await_serving()

        print("A node that leaves takes them off at once.")
        last.traffic.send(signal.SIGUSR1)
        last.traffic.reap()
        assert not any(entries(last, address) for address in addresses)
        await_served(site, addresses, [holder])
        holder.traffic.stop()
        holder.run(site.lab.build / "lbtrafficd", "--cleanup", "--socket", holder.socket)
        assert not any(entries(holder, address) for address in addresses)
        assert "lbstate" not in holder.run("nft", "list", "tables")
        for node in site.nodes:
            node.traffic.start()
        await_served(site, addresses, site.nodes)


def await_pause(node):
    """Waits until the kernel has sent no message about addresses for as long as ntpd needs."""
    def attempt():
        try:
            news.recv(65536)
        except TimeoutError:
            return True
        return False

    with node.entered(), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW) as news:
        news.bind((0, RTMGRP_ADDRESSES))
        news.settimeout(NTPD_PAUSE_S)
        wait_for("a pause of the renewals", attempt, 0)


@contextlib.contextmanager
def frozen(nodes):
    for node in nodes:
        node.traffic.send(signal.SIGSTOP)
    try:
        yield
    finally:
        for node in nodes:
            node.traffic.send(signal.SIGCONT)


def test_renewals_pause_and_a_frozen_node_falls_silent(site):
    """The other daemon is frozen, too, so that only the holder's kernel can answer."""
    def lifetimes(node):
        return [entry["valid_life_time"] for each in addresses for entry in entries(node, each)]

    def have_long_lifetimes(node):
        return sum(each > ANSWER_S + 2 for each in lifetimes(node)) == len(addresses)

    def fall_silent_first(stalls):
        start = time.time()
        node = await_served(site, addresses, site.nodes)
        wait_for("a renewal", lambda: have_long_lifetimes(node), PAUSE_S)
        with Stopwatch(stalls, usual_s=ANSWER_S + 1, limit_s=ANSWER_S + 2) as watch, \
                frozen(site.nodes):
            if lifetimes(other(site, node)):
                stalls.fail("the other node has the addresses", start)
            time.sleep(ANSWER_S + 0.2)
            site.client.ip("neighbour flush all")
            knock(site.client, addresses, 9, UDP)
            # The client would also learn the addresses from the node's own requests.
            node.ip("neighbour flush all")
            for family, address in zip(FAMILIES, addresses):
                with node.make_socket(address, UDP) as own, contextlib.suppress(OSError):
                    own.bind((address, 0))
                    own.sendto(b"?", (getattr(site.client, family), 9))
            time.sleep(PAUSE_S)
            for address in addresses:
                assert node.mac not in site.client.run("ip", "neighbour", "show", address)
            left = lifetimes(node)
        assert all(each <= 5 for each in left), left
        if len(left) != len(addresses):
            watch.fail("the addresses had left")

    site.use_default_failover()
    with Services(site):
        addresses = create_pair(site)
        holder = await_served(site, addresses, site.nodes)
        print("The rules come back after a flush, and a saved copy of them can be loaded.")
        wait_for("the rules", lambda: holder.run("nft", "list", "table", "arp", "lbstate"))
        holder.run("nft", "-f", "-", stdin="flush ruleset\n" + holder.run("nft", "list", "ruleset"))
        holder.run("nft", "delete", "table", "arp", "lbstate")
        wait_for("an element", lambda: addresses[0] in holder.run(
            "nft", "list", "set", "arp", "lbstate", "vouched"), PAUSE_S)
        await_pause(holder)
        site.with_stalls(fall_silent_first)
        await_served(site, addresses, site.nodes)


def test_follows_the_service_without_a_store(site):
    site.use_default_failover()
    with Services(site) as services:
        addresses = [create(site)]
        await_served(site, addresses, site.nodes)
        site.lab.await_serving()
        await_check(site.node, addresses[0], "exit=0", "The service answers")
        for node in site.nodes:
            node.store.stop(signal.SIGKILL)
        first = await_served(site, addresses, site.nodes)
        second = other(site, first)
        for failing, passing in ((first, second), (second, first), (first, second)):
            services.stop(failing)
            await_served(site, addresses, [passing])
            services.start(failing)
        for node in site.nodes:
            node.store.start()
        site.lab.await_serving()
        wait_for("the store to name the holder", lambda: site.holder(addresses[0]) is await_served(
            site, addresses, site.nodes))


def test_waits_for_a_service_after_a_shutdown(site):
    """The shutdown of one of two machines ends the majority, so nothing can be assigned later."""
    site.use_default_failover()
    with Services(site) as services:
        addresses = create_pair(site)
        staying = await_served(site, addresses, site.nodes)
        leaving = other(site, staying)
        services.stop(staying)
        await_served(site, addresses, [leaving])
        wait_for("both refusals", lambda: len(addresses) == sum(
            len((member.get("lease") or {}).get("refused", []))
            for member in leaving.request("GET", "/internal/traffic/status")["members"]))
        services.stop(leaving)
        leaving.traffic.send(signal.SIGUSR1)
        leaving.traffic.reap()
        leaving.store.stop()
        services.start(staying)
        await_served(site, addresses, [staying])
        leaving.store.start()
        leaving.traffic.start("--metrics-address", METRICS_AT)
        site.lab.await_serving()
        await_status(staying, "exit=0")
    for address in addresses:
        site.write("DELETE", f"networks/lan/addresses/{address}")
    await_none(site, addresses)


def test_leaves_the_addresses_of_the_host_alone(site):
    """One has another length, and one replaces the floating address."""
    with Services(site):
        for family, length in (("ipv4", 24), ("ipv6", 128)):
            address = create(site, family)
            owner = await_served(site, [address], site.nodes)
            owner.ip(f"address replace {address}/{length} dev eth0 nodad")
            wait_for("a refusal", lambda: "It is an address of this node" in
                     owner.traffic.log.read_text().split(address)[-1])
            site.write("DELETE", f"networks/lan/addresses/{address}")
            wait_for("only the host's address", lambda: [
                (entry["prefixlen"], entry.get("dynamic", False))
                for node in site.nodes for entry in entries(node, address)] == [(length, False)])
            owner.traffic.stop()
            owner.run(site.lab.build / "lbtrafficd", "--cleanup", "--socket", owner.socket)
            owner.traffic.start()
            owner.ip(f"address delete {address}/{length} dev eth0")
            site.lab.await_serving()


def test_needs_an_ipv4_address_of_the_host(site):
    """The kernel deletes the routes of an interface with its last IPv4 address."""
    node, address = site.node, "198.51.100.130"
    node.ip("link add bare up type veth peer name bare-peer", "link set bare-peer up",
            "route add 198.51.100.0/24 dev bare")
    site.write("POST", "networks", {"name": "bare", "type": "lan", "config": {
        "ipv4.routes": "198.51.100.128/25", "parent": "bare"}})
    site.write("POST", "networks/bare/addresses", {"listen_address": address})
    await_status(node, "exit=1", "The interface bare has no IPv4 address of its own")
    node.ip("address add 10.9.9.9/32 dev bare")
    await_only(site, [address], [node])
    site.write("DELETE", f"networks/bare/addresses/{address}")
    await_none(site, [address])
    assert node.run("ip", "route", "show", "198.51.100.0/24")
    site.write("DELETE", "networks/bare")
    node.ip("link delete bare")


def test_service_with_one_address(site):
    def listen(node, at):
        node.sysctl("net.ipv4.ip_nonlocal_bind", 1)
        listener = stack.enter_context(node.make_socket(at))
        listener.bind((at, 81))
        listener.listen(1000)
        return listener

    n1, n2 = site.nodes
    address = create(site, config=CHECK | {"healthcheck.port": "81"})
    await_status(n1, "exit=1", "Connection refused")
    await_none(site, [address])
    with contextlib.ExitStack() as stack:
        first = listen(n1, address)
        await_only(site, [address], [n1])
        connect(site.client, address, 81).close()
        await_check(n1, address, "exit=0", "It passes the health check")
        listen(n2, n2.ipv4)
        first.close()
        await_only(site, [address], [n2])
        await_status(n1, "exit=0", f"listens at {n2.ipv4} port 81, but not at the floating address")
        await_check(n1, address, "exit=0", "refuses the port", "The test connections failed")

        print("That is no fault if the clients use other ports.")
        stack.enter_context(Services(site))
        n1.lbctl("address", "set", "lan", address, "traffic.ports=80")
        wait_for("the end of the warning",
                 lambda: "not at the floating address" not in n1.lbctl("status"), PAUSE_S)
        n1.lbctl("address", "set", "lan", address, "traffic.ports=80,81")
        await_status(n1, "port 81, but not at the floating address")


def test_replaces_a_load_balancer(site):
    b1 = site.backends[0]
    address = site.serve([b1])
    with Services(site):
        site.delete(address)
        create(site, config={}, address=address)
        await_served(site, [address], site.nodes)
        site.write("DELETE", f"networks/lan/addresses/{address}")
        site.serve([b1], address=address)
        await_none(site, [address])


def test_a_standby_has_another_role(site):
    """Each service answers with the name of its node."""
    n1, n2 = site.nodes
    with Services(site):
        address = create(site, config=CHECK | {
            "healthcheck.role": "true", "healthcheck.type": "udp", "healthcheck.expect": "n2"})
        await_served(site, [address], [n2])
        await_text("the info", lambda: lbctl(n1, "address", "info", "lan", address),
                   "n1: other role: Its service at")
        wait_for("no problem",
                 lambda: not n1.request("GET", "/internal/traffic/status")["problems"])
        await_check(n1, address, f"ok service {n1.ipv4} udp/80 (n1): It has another role")
        n1.lbctl("address", "set", "lan", address, "healthcheck.expect=n1")
        await_served(site, [address], [n1])
        n1.lbctl("address", "set", "lan", address, "healthcheck.expect=n3")
        await_status(n1, "exit=1", "has another role", "Give the service of one node the role")
