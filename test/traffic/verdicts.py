"""One node with two links: faults that are easy to miss, and working set-ups that look like one."""
import contextlib
import json
import signal
import threading
import time

import pytest

from fixture import CHECKED, FAMILIES, health, running_site
from lab import Failure, wait_for
from peers import TCP, UDP, Server, await_answer, start_thread
from stalls import Stopwatch

NODE_SOURCE = {"traffic.source": "node"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1, back=True))
    for device in ("all", "eth0", "eth1"):  # A new namespace has the machine's values.
        site.node.sysctl(f"net.ipv4.conf.{device}.rp_filter", 0)
    site.add_network()
    return site


def check(node):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status", "--check",
                        "--format", "json")


def await_errors(node, expected):
    """EXPECTED maps each address with an error to words of its cause or remedy."""
    def attempt():
        result = check(node)
        if not result.stdout:
            raise Failure(result.stderr)
        found = {place["listen_address"]: f"{problem['cause']}. {problem['remedy']}"
                 for problem in json.loads(result.stdout)["problems"]
                 if problem["severity"] == "error" for place in problem["places"]}
        if (result.returncode != bool(expected) or found.keys() != expected.keys() or
                not all(words in found[address] for address, words in expected.items())):
            raise Failure(result.stdout)
        return True
    wait_for(f"the errors {expected}", attempt, pause_s=0.2)


@contextlib.contextmanager
def knocking(host, addresses, kind=TCP, pause_s=0.2):
    """Keeps sending the first packets of new flows to port 80."""
    done = threading.Event()

    def knock():
        while not done.wait(pause_s):
            for address in addresses:
                with host.make_socket(address, kind) as client, contextlib.suppress(OSError):
                    client.setblocking(False)
                    client.connect((address, 80))
                    client.send(b"?\n")
    thread = start_thread(knock)
    try:
        yield
    finally:
        done.set()
        thread.join()


@contextlib.contextmanager
def rules(node, *texts):
    """Adds routing rules to both families."""
    def change(verb):
        for option in ("-4", "-6"):
            node.run("ip", option, "-batch", "-",
                     stdin="".join(f"rule {verb} {text}\n" for text in texts))
    change("add")
    yield
    change("delete")


def test_backends_may_be_in_another_table(site):
    node, b1 = site.node, site.backends[0]
    hidden = {"ipv4": "203.0.113.4", "ipv6": "2001:db8:ff::4"}
    for family, target in hidden.items():
        b1.ip(f"address add {target} dev lo")
        node.ip(f"route add {target} via {getattr(b1, family)} table 100")
    addresses = [site.free_address(family) for family in hidden]
    for address, target in zip(addresses, hidden.values()):
        site.write("POST", "networks/lan/forwards", {
            "listen_address": address, "config": {"target_address": target, **NODE_SOURCE}})
    await_errors(node, dict.fromkeys(addresses, "The node has no route to"))
    with rules(node, "iif eth0 lookup 100"):
        await_errors(node, {})
        for address in addresses:
            await_answer(site.client, address, 8080)


def test_rule_that_drops_answers_is_an_error(site):
    with rules(site.node, "iif eth1 blackhole"):
        addresses = [site.create(site.backends[:1], family, config=NODE_SOURCE)
                     for family in FAMILIES]
        with knocking(site.client, addresses):
            await_errors(site.node, dict.fromkeys(addresses, '"ip rule"'))


def test_changed_setting_is_probed_at_once(site):
    node, b2 = site.node, site.backends[1]
    router = site.lab.add_router("router", 254, site.front, site.back)
    b2.route(router.on(site.back))
    address = site.create([b2], config=CHECKED | {"healthcheck.interval": "86400",
                                                  "healthcheck.timeout": "1"})

    def status():
        targets = node.records("health").get(address, {}).get("targets", [])
        return next((each["status"] for each in targets if each["protocol"] == "tcp"), None)

    wait_for("a passed check", lambda: status() == "online")
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 1)
    wait_for("a failed check", lambda: status() == "offline")
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 0)
    router.cut_off()


def test_clients_may_use_up_the_icmp_errors(site):
    node, (b1, _, b3) = site.node, site.backends
    with Server(b1, 9000):
        with Server(b3, 9000):
            address = site.create([b1, b3], target_port="9000", config=CHECKED | NODE_SOURCE | {
                "healthcheck.timeout": "1", "healthcheck.failure_count": "2"})
            site.await_health(node, address, health([b1, b3]))
            # The clients get each error before a probe can, as under heavy traffic.
            b3.run("nft", "-f", "-", stdin="table inet scarce { chain input {"
                   "type filter hook input priority 0; udp dport 9000 udp length 8 drop; }; }")
        with knocking(site.client, [address], UDP, 0.05):
            targets = site.await_health(node, address, health([b1], [b3]))
    assert "its clients get ICMP errors" in targets[b3.ipv4, "udp"]["reason"], targets


def test_status_waits_for_the_first_report(site):
    node = site.node
    site.serve(site.backends[:1], config=NODE_SOURCE)
    await_errors(node, {})

    def scenario(stalls):
        """lbstated expects the report for two seconds."""
        node.traffic.send(signal.SIGSTOP)
        node.store.stop()
        with Stopwatch(stalls, usual_s=1, limit_s=2) as watch:
            node.store.start()
            node.await_ready()
            waking = threading.Timer(0.2, node.traffic.send, [signal.SIGCONT])
            waking.start()
            result = check(node)
        waking.join()
        if result.returncode != 0:
            watch.fail(f"the check said {result.stdout}")
    site.with_stalls(scenario)


def test_start_behind_a_dead_port_is_noticed(site):
    node = site.node
    address = site.serve(site.backends[:1], config=NODE_SOURCE)
    node.route(site.client.on(site.front))
    node.traffic.stop()
    node.on(site.front).cut_off()
    node.traffic.start()
    await_errors(node, {address: "nor a neighbour answers on the interface eth0"})
    node.on(site.front).plug_in()
    await_errors(node, {})


def test_dead_port_frees_no_address(site):
    node, client = site.node, site.client
    early, late = site.free_address(), site.free_address()
    client.ip(*(f"address add {address} dev eth0" for address in (early, late)))
    site.create(site.backends[:1], address=early)
    await_errors(node, {early: "so lbstate doesn't use it"})
    node.on(site.front).cut_off()
    wait_for("the dead port", lambda: "nor a neighbour" in check(node).stdout, pause_s=0.2)
    site.create(site.backends[:1], address=late)
    time.sleep(3)  # Nothing must happen while the first owner misses its probes.
    node.on(site.front).plug_in()
    await_errors(node, dict.fromkeys((early, late), "so lbstate doesn't use it"))
    client.ip(*(f"address delete {address}/32 dev eth0" for address in (early, late)))


def test_gateway_stands_in_for_neighbours_that_have_left(site):
    node = site.node
    address = site.serve(site.backends[:1], config=NODE_SOURCE)
    site.client.cut_off()
    await_errors(node, {address: "nor a neighbour answers"})
    node.route(site.lab.add_host("gateway", 253).on(site.front))
    await_errors(node, {})
    site.client.plug_in()


def test_filter_of_the_answering_interface_is_named(site):
    node = site.node
    # The routes of the subnet now lead through another interface.
    node.ip("link add second up type veth peer name second-peer", "link set second-peer up",
            "address add 192.0.2.99/24 dev second noprefixroute",
            "route add 192.0.2.0/25 dev second", "route add 192.0.2.128/25 dev second")
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 1)
    address = site.create(site.backends[:1], config=NODE_SOURCE)
    with knocking(site.client, [address]):
        await_errors(node, {address: "net/ipv4/conf/eth0/rp_filter=2"})
    node.sysctl("net.ipv4.conf.eth0.rp_filter", 0)
    node.ip("link delete second")
