"""traffic.staged on a pair with real keepalived. Each node's own server plays the old program."""
import contextlib
import json
import signal
import socket
import struct
import time

import pytest

import direct_lab
from carried_lab import is_reset
from fixture import CHECKED, FAMILIES, await_text, running_site
from holders import translates
from lab import LIMIT_S, Failure, wait_for
from needs import require
from peers import Connections, Server, ask, await_outcomes, exchange, outcome, start_thread

PAUSE_S = 0.1
ETH_P_ARP = 0x806
FLOATING = CHECKED | {"healthcheck.port": "80"}


@pytest.fixture(scope="module")
def shared_site(keep):
    require("keepalived")
    site = keep(running_site(2))
    notify = site.lab.folder / "notify"
    notify.write_text(f'#!/bin/sh\necho "$@" >>{notify}.log\n')
    notify.chmod(0o755)
    for node in site.nodes:
        node.traffic.stop()
        node.traffic.start("--notify", notify)
    site.own_servers = {node: keep(Server(node, 80)) for node in site.nodes}
    site.add_network()
    return site


class Keepalived(contextlib.ExitStack):
    """One instance on any hosts. PREFIXES has a suffix, such as "/24", for each family."""

    def __init__(self, addresses, prefixes=("/24", "/64"), options=""):
        super().__init__()
        self.addresses = addresses
        self.lines = [[each + prefixes[":" in each] for each in addresses if (":" in each) == is_6]
                      for is_6 in (False, True)]
        self.options = options
        self.processes = {}
        self.callback(lambda: [self.stop(host) for host in list(self.processes)])

    def start(self, host, priority=200):
        file = host.lab.folder / f"{host.name}-keepalived.conf"
        file.write_text("global_defs {\nvrrp_version 3\n}\n" + "".join(
            f"vrrp_instance i{i} {{;interface eth0;virtual_router_id {9 + i};priority {priority};"
            f"advert_int 0.5;{self.options};virtual_ipaddress {{;{';'.join(lines)};}};}};"
            for i, lines in enumerate(self.lines) if lines).replace(";", "\n"))
        self.processes[host] = host.spawn(
            "keepalived", "keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog",
            f"--use-file={file}", f"--pid={file}.pid", f"--vrrp_pid={file}.vrrp")

    def stop(self, host):
        process = self.processes.pop(host)
        process.terminate()
        process.wait(LIMIT_S)

    def is_master(self, host):
        """Its addresses are permanent, unlike floating ones."""
        found = {entry["local"] for interface in json.loads(host.run("ip", "-json", "address"))
                 for entry in interface["addr_info"] if not entry.get("dynamic")}
        return found >= set(self.addresses)

    def await_master(self, host):
        wait_for(f"keepalived on {host} to be the master", lambda: self.is_master(host), PAUSE_S)


class Pairs:
    """The addresses of a load balancer to b1, and of a floating address, in each family."""

    def __init__(self, site, families=FAMILIES):
        self.site = site
        self.balanced = [site.free_address(family) for family in families]
        self.floating = [site.free_address(family) for family in families]
        self.all = self.balanced + self.floating

    def create(self, config, other_ports="closed"):
        for address in self.balanced:
            self.site.create(self.site.backends[:1], FAMILIES[":" in address], address=address,
                             config=CHECKED | config | {"traffic.other_ports": other_ports})
        for address in self.floating:
            self.site.write("POST", "networks/lan/addresses",
                            {"listen_address": address, "config": FLOATING | config})

    def set_stage(self, stage):
        for address in self.all:
            kind = "load-balancers" if address in self.balanced else "addresses"
            self.site.write("PATCH", f"networks/lan/{kind}/{address}",
                            {"config": {"traffic.staged": stage}})

    def await_staged(self, **expected):
        def attempt():
            staged = {each["address"]: each for each in read_status(self.site.node)["staged"]}
            if not all(expected.items() <= staged.get(each, {}).items() for each in self.all):
                raise Failure(str(staged))
            return True
        wait_for(f"{expected} in the status", attempt, PAUSE_S)

    def await_served(self, node):
        self.await_staged(answered_by="lbstate", holder=node.name)
        for address in self.all:
            await_outcomes(self.site.client, address, 80,
                           {"b1" if address in self.balanced else node.name})

    def await_left_to(self, host):
        if host in self.site.nodes:
            self.await_staged(answered_by="other", member=host.name, holder=host.name)
        else:
            self.await_staged(answered_by="other", mac=host.mac)
        for address in self.all:
            await_outcomes(self.site.client, address, 80, {host.name})
        wait_for("lbstate to let go", lambda: not any(
            translates(node, each) or "dynamic" in node.run("ip", "address", "show", "to", each)
            for node in self.site.nodes for each in self.all), PAUSE_S)


def read_status(node):
    return node.request("GET", "/internal/traffic/status")


def lbctl(node, *arguments):
    """Returns the exit code and the output, in one line."""
    result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)
    return " ".join([f"exit={result.returncode}", *(result.stdout + result.stderr).split()])


def await_lbctl(node, line, *words):
    return await_text(line, lambda: lbctl(node, *line.split()), *words)


def find_answering(site, address):
    """Returns the MAC addresses that answer the client's ARP request within 0.3 s."""
    with site.client.entered():
        raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ARP))
    own = bytes.fromhex(site.client.mac.replace(":", ""))
    wanted = socket.inet_aton(address)
    found = set()
    with raw, contextlib.suppress(TimeoutError):
        raw.bind(("eth0", 0))
        raw.send(b"\xff" * 6 + own + struct.pack("!HHHBBH", ETH_P_ARP, 1, 0x800, 6, 4, 1) + own
                 + socket.inet_aton(site.client.ipv4) + bytes(6) + wanted)
        end = time.monotonic() + 0.3
        while (left := end - time.monotonic()) > 0:
            raw.settimeout(left)
            frame = raw.recv(100)
            if frame[21] == 2 and frame[28:32] == wanted:
                found.add(frame[22:28].hex(":"))
    return found


@contextlib.contextmanager
def connecting(site, addresses):
    """Yields what has become of each address' handshakes: who has answered, or "refused"."""
    seen = {address: set() for address in addresses}
    is_done = False

    def run(address):
        while not is_done:
            seen[address].add(outcome(ask, site.client, address, 80))
            time.sleep(0.02)
    threads = [start_thread(run, address) for address in addresses]
    try:
        wait_for("the first answers", lambda: all(seen.values()))
        yield seen
    finally:
        is_done = True
        for thread in threads:
            thread.join()


def test_a_staged_record_follows_keepalived_and_takes_nothing(site):
    n1, n2 = site.nodes
    pairs = Pairs(site)
    with Keepalived(pairs.all) as old:
        old.start(n2, 100)
        old.await_master(n2)
        with Connections(site.client, pairs.all, 80, len(pairs.all)) as connections:
            pairs.create({"traffic.staged": "true", "traffic.prefer": "n1"})
            pairs.await_left_to(n2)
            await_lbctl(n1, "status --check", "exit=0", "Staged addresses: 4",
                        f"{pairs.all[0]}: another program has it on n2")
            assert read_status(n1)["problems"] == []
            connections.check()
        old.start(n1)
        pairs.await_left_to(n1)
        assert [find_answering(site, each) for each in pairs.all[::2]] == [{n1.mac}] * 2
        old.stop(n2)
    pairs.await_staged(answered_by="nobody", holder="n1")
    assert [find_answering(site, each) for each in pairs.all[::2]] == [set()] * 2
    assert [(each["kind"], each["stage"]) for each in read_status(n1)["staged"]] == [
        ("load-balancer", "true"), ("address", "true")] * 2
    assert set((site.lab.folder / "notify.log").read_text().split()).isdisjoint(pairs.all)
    assert "STAGED" in n1.lbctl("lb", "list") and "STAGED" not in n1.lbctl("forward", "list")


def test_the_checks_of_a_staged_record_run(site):
    n1, n2 = site.nodes
    balanced, floating = (pairs := Pairs(site, FAMILIES[:1])).all
    with Keepalived(pairs.all) as old:
        old.start(n1)
        pairs.create({"traffic.staged": "true", "healthcheck.http_path": "/"})
        pairs.await_left_to(n1)
        await_lbctl(n2, f"lb check lan {balanced}", "exit=0", "another program of this node has it",
                    "It answers the holder's own address", "way back to the listen address",
                    "clients would be served")
        await_lbctl(n2, f"address check lan {floating}", "exit=0", "(n1): It passes",
                    "(n2): It passes", "clients would be served")
        n1.lbctl("lb", "set", "lan", balanced, "tcp.80.healthcheck.http_path=/other")
        n1.lbctl("lb", "port", "remove", "lan", balanced, "udp:80")
        await_lbctl(n2, "status --check", "exit=1", "404", balanced)
        await_lbctl(n2, f"lb info lan {balanced}", "Staged: true", "404")
        await_lbctl(n2, f"lb check lan {balanced}", "exit=1", "404", "clients would fail")
        site.own_servers[n1].statuses["/"] = 503
        try:
            await_lbctl(n2, "status --check", "exit=1", "503", floating)
            await_lbctl(n2, f"address check lan {floating}", "exit=1", "503")
            pairs.await_left_to(n1)
        finally:
            site.own_servers[n1].statuses["/"] = 200


@pytest.mark.parametrize("prefixes, options, other_ports", [
    (("/24", "/64"), "", "closed"), (("/32", "/128"), "", "node"),
    (("/24", "/64"), "use_vmac", "closed")], ids=["subnet", "host", "vmac"])
def test_the_same_node_takes_over_and_gives_back(site, prefixes, options, other_ports):
    n2 = site.nodes[1]
    pairs = Pairs(site)
    with Keepalived(pairs.all, prefixes, options) as old:
        old.start(n2)
        old.await_master(n2)
        pairs.create({"traffic.staged": "yield", "traffic.prefer": "n1"}, other_ports)
        pairs.await_left_to(n2)
        with (Connections(site.client, pairs.balanced, 80, 2) as ending,
              Connections(site.client, pairs.floating, 80, 2) as lasting,
              connecting(site, pairs.all) as seen):
            old.stop(n2)
            pairs.await_served(n2)
            assert all(is_reset(client, LIMIT_S) for client in ending.clients)
            lasting.check()
        # A connection that the old program has just accepted ends with its address.
        assert [seen[each] - {"reset"} for each in pairs.balanced] == [{"n2", "b1"}] * 2
        assert [seen[each] for each in pairs.floating] == [{"n2"}] * 2
        await_lbctl(n2, "status --check", "exit=0", "traffic.staged=yield", "lbctl take-over")
        with Connections(site.client, pairs.balanced, 80, 2) as connections:
            with connecting(site, pairs.all) as seen:
                old.start(n2)
                pairs.await_left_to(n2)
            assert all(each <= {"n2", "b1"} for each in seen.values()), seen
            if prefixes[0] == "/32":  # It takes 5 s, so one case does it.
                assert all(is_reset(client, LIMIT_S) for client in connections.clients)
        assert old.is_master(n2)


def test_a_syn_that_passes_during_a_give_back_reaches_the_old_program(site):
    """The VIP can leave the set `held` after a SYN's DNAT, so that the SYN gets no SNAT. The test's
    rule has the same effect on one client port."""
    n2, port = site.nodes[1], 20001
    pairs = Pairs(site)
    pairs.all, pairs.floating = pairs.balanced, []

    def change_addresses(verb):
        n2.ip(*(f"address {verb} {each} dev eth0" + " nodad" * (":" in each) for each in pairs.all))

    def connect_without_snat(address):
        client = undo.enter_context(site.client.make_socket(address))
        client.bind(("", port + (":" in address)))
        client.setblocking(False)
        client.connect_ex((address, 80))
        client.settimeout(LIMIT_S)
        wait_for("the flow", lambda: "UNREPLIED" in n2.run(
            "conntrack", "-L", "-f", FAMILIES[":" in address], "-d", address, "-p", "tcp",
            "--sport", str(client.getsockname()[1])), PAUSE_S)
        return client

    with contextlib.ExitStack() as undo:
        change_addresses("add")
        pairs.create({"traffic.staged": "yield", "healthcheck": "false"})
        pairs.await_left_to(n2)
        change_addresses("delete")
        pairs.await_served(n2)
        n2.run("nft", "table inet late { chain c { type nat hook postrouting priority 80; "
               f"tcp sport {port} snat ip to ip saddr; "
               f"tcp sport {port + 1} snat ip6 to ip6 saddr; }}; }}")
        undo.callback(n2.run, "nft", "delete table inet late")
        clients = [connect_without_snat(each) for each in pairs.all]
        change_addresses("add")
        undo.callback(change_addresses, "delete")
        assert [outcome(exchange, each) for each in clients] == ["n2"] * 2


@pytest.mark.parametrize("is_node", (True, False), ids=("node", "foreign"))
def test_lbstate_lets_go_for_another_machine(site, is_node):
    n1, n2 = site.nodes
    host = n2 if is_node else site.backends[2]
    pairs = Pairs(site)
    pairs.create({"traffic.staged": "true"})
    with Keepalived(pairs.all) as old, contextlib.nullcontext() if is_node else Server(host, 80):
        old.start(n1)
        pairs.await_left_to(n1)
        pairs.set_stage("yield")
        old.stop(n1)
        pairs.await_served(n1)
        with Connections(site.client, pairs.balanced, 80, 2) as connections:
            old.start(host)
            pairs.await_left_to(host)
            assert all(is_reset(client, LIMIT_S) for client in connections.clients)
        assert [find_answering(site, each) for each in pairs.all[::2]] == [{host.mac}] * 2
    pairs.await_served(n2 if is_node else n1)


def test_the_key_comes_and_goes_on_a_served_record(site):
    pairs = Pairs(site)
    pairs.create({"traffic.prefer": "n1"})
    for address in pairs.balanced:
        site.await_backends(address, site.backends[0])
    holder = site.holder(pairs.floating[0])
    with Connections(site.client, pairs.all, 80, len(pairs.all)) as connections:
        for stage, device in ("yield", "lo"), ("", "eth0"):
            pairs.set_stage(stage)
            wait_for(f"the floating address on {device}", lambda: holder.run(
                "ip", "address", "show", "dev", device, "to", pairs.floating[0]), PAUSE_S)
            connections.check()
    pairs.set_stage("true")
    pairs.await_staged(answered_by="nobody")
    assert [find_answering(site, each) for each in pairs.all[::2]] == [set()] * 2


def test_a_single_target_is_chosen_anew_before_the_take_over(site):
    n1, n2 = site.nodes
    b1, b2 = site.backends[:2]
    address = site.create([b1, b2], config=CHECKED | {"traffic.balance": "single",
                                                      "traffic.staged": "true"})

    def take_over():
        with Keepalived([address]) as old:
            old.start(n2)
            await_outcomes(site.client, address, 80, {"n2"})
            await_lbctl(n1, f"lb check lan {address}", "exit=0", "another program of this node",
                        f"{b1.ipv4} tcp/8080 (n2): It answers the holder's own address.")
            with (Connections(site.client, [address], 80, 2) as connections,
                  connecting(site, [address]) as seen):
                n1.lbctl("lb", "set", "lan", address, "traffic.staged=yield")
                await_lbctl(n1, "status", "traffic.staged=yield")
                await_lbctl(n1, f"lb check lan {address}", "exit=0")
                connections.check()
                old.stop(n2)
                wait_for("b1 to answer", lambda: "b1" in seen[address], PAUSE_S)
        assert seen[address] - {"reset"} == {"n2", "b1"}
        n1.lbctl("lb", "unset", "lan", address, "traffic.staged")

    take_over()
    n1.lbctl("lb", "backend", "drain", "lan", address, b1.name)
    await_outcomes(site.client, address, 80, {"b2"})
    n1.lbctl("lb", "backend", "enable", "lan", address, b1.name)
    n1.lbctl("lb", "set", "lan", address, "traffic.staged=true")
    take_over()


def test_a_choice_ends_no_flows_of_the_other_program(site):
    """Docker translates the VIP for a container. A flow to a backend dates from lbstate."""
    def list_flows():
        return n2.run("conntrack", "-L", "-d", address)

    n2 = site.nodes[1]
    b1, b2 = site.backends[:2]
    pairs = Pairs(site, ())
    address = site.free_address()
    pairs.all = pairs.balanced = [address]
    n2.ip(f"address add {address}/24 dev eth0")
    try:
        site.create([b1, b2], address=address,
                    config=CHECKED | {"traffic.balance": "single", "traffic.staged": "true"})
        pairs.await_left_to(n2)
        for client, port, target in ((site.client, 80, "172.17.0.2:80"), (n2, 80, "172.17.0.3:80"),
                                     (site.client, 81, "172.17.0.4:80"),
                                     (b1, 80, f"{b2.ipv4}:8080")):
            n2.run("conntrack", *(f"-I -p tcp -s {client.ipv4} -d {address} --sport 20002 --dport "
                                  f"{port} --dst-nat {target} --state ESTABLISHED -t 600 "
                                  "-u SEEN_REPLY,ASSURED").split())
        pairs.set_stage("yield")
        wait_for("the sweep", lambda: f"src={b2.ipv4} " not in list_flows(), PAUSE_S)
        assert list_flows().count("src=172.17.0.") == 3
    finally:
        n2.ip(f"address delete {address}/24 dev eth0")


@pytest.mark.parametrize("family", FAMILIES)
def test_ipvs_gets_the_replies_of_a_backend_that_lbstate_uses_too(site, family):
    """IPVS sends its packets untracked, so conntrack finds the replies invalid. The test's rule
    does the same to a client on the node; kernels/converted.sh has the real IPVS."""
    def is_screened():
        outcome(ask, site.client, address, 80, timeout_s=PAUSE_S)
        return f"{target} . 8080" in node.run("nft", "list", "set", "inet", "lbstate",
                                              "direct_ip" + "6" * (":" in address))

    b1 = site.backends[0]
    target = getattr(b1, family)
    address = site.create([b1], family, config={"traffic.source": "client"})
    node = wait_for("a holder", lambda: next(
        (each for each in site.nodes if translates(each, address)), None), PAUSE_S)
    wait_for("the screening", is_screened, PAUSE_S)
    node.run("nft", "table inet ipvs { chain c { type filter hook output priority raw; "
             "tcp dport 8080 notrack; }; }")
    try:
        assert outcome(ask, node, target, 8080, timeout_s=LIMIT_S) == "b1"
    finally:
        node.run("nft", "delete table inet ipvs")


def test_direct_return_forwards_and_source_pools_are_staged(site):
    n2, b1 = site.nodes[1], site.backends[0]
    pairs = Pairs(site, ())
    direct, forward, pooled, source = (site.free_address() for _ in range(4))
    pairs.all = [direct, forward, pooled]
    config = {"traffic.staged": "true"}
    n2.ip(*(f"address add {each}/24 dev eth0" for each in pairs.all))
    try:
        direct_lab.create(site, [b1], address=direct, config=config | CHECKED)
        site.create([b1], address=pooled, config=config | {"traffic.source_pool": source})
        n2.lbctl("forward", "create", "lan", forward, f"target_address={b1.ipv4}",
                 "traffic.staged=true")
        pairs.await_left_to(n2)
        site.await_health(n2, direct, {(b1.ipv4, "tcp"): "online"})
        await_lbctl(n2, f"lb check lan {direct}", "exit=0", "backends accept the listen address")
        assert find_answering(site, source) == set()
    finally:
        n2.ip(*(f"address delete {each}/24 dev eth0" for each in reversed(pairs.all)))
    for kind, address in ("lb", direct), ("forward", forward), ("lb", pooled):
        n2.lbctl(kind, "set", "lan", address, "traffic.staged=yield")
    for address, port in (direct, 8080), (forward, 8080), (pooled, 80):
        await_outcomes(site.client, address, port, {"b1"})
    wait_for("the source pool", lambda: find_answering(site, source) == {n2.mac})


def test_a_served_address_fails_over_while_it_yields(site):
    site.use_default_failover()
    n1, n2 = site.nodes
    pairs = Pairs(site, FAMILIES[:1])
    with Keepalived(pairs.all) as old:
        old.start(n1)
        old.await_master(n1)
        pairs.create({"traffic.staged": "yield"})
        pairs.await_left_to(n1)
    pairs.await_served(n1)
    n1.traffic.stop(signal.SIGKILL)
    try:
        pairs.await_served(n2)
    finally:
        n1.traffic.start()
    site.lab.await_serving()
    pairs.await_served(n2)


def test_take_over_refuses_if_the_address_would_change_its_node(site):
    n1, n2 = site.nodes
    pairs = Pairs(site, ())
    address, tied = pairs.all = pairs.floating = [site.free_address() for _ in range(2)]

    def await_refusal(*words):
        await_lbctl(n2, "take-over --timeout 1", "exit=1", "--force", *words)
        assert {each["stage"] for each in read_status(n2)["staged"]} == {"true"}

    with contextlib.ExitStack() as undo:
        for node, each in (n1, address), (n2, tied):
            node.ip(f"address add {each}/24 dev eth0")
            undo.callback(node.ip, f"address delete {each}/24 dev eth0")
        pairs.create({"traffic.staged": "true"})
        n2.lbctl("address", "set", "lan", tied, f"traffic.with={address}")
        await_refusal("but another node would get it")
        n2.lbctl("address", "delete", "lan", tied)
        pairs.all = [address]
        pairs.await_left_to(n1)

        n2.lbctl("cluster", "evacuate", "n1")
        try:
            await_refusal("has it on n1, which is evacuated")
        finally:
            n2.lbctl("cluster", "restore", "n1")

        n1.traffic.send(signal.SIGUSR1)  # It leaves, so the test needn't wait for a failover.
        n1.traffic.reap()
        undo.callback(site.lab.await_serving)
        undo.callback(n1.traffic.start)
        pairs.await_staged(holder="n2", mac=n1.mac)
        await_refusal(f"{n1.mac} has it. That may be n1, whose lbtrafficd doesn't serve",
                      "If that is only a witness")


def test_an_unstaged_record_takes_no_address_that_keepalived_moves(site):
    n1, n2 = site.nodes
    pairs = Pairs(site, FAMILIES[:1])

    def await_blocked(master, holder):
        old.await_master(master)
        wait_for(f"{holder} to hold the addresses", lambda: all(
            site.holder(each) is holder for each in pairs.all), PAUSE_S)
        text = await_lbctl(n1, "status", f"MAC address {master.mac}")
        assert "so lbstate doesn't use it" in text and "claims this address too" not in text, text
        assert [find_answering(site, each) for each in pairs.all] == [{master.mac}] * 2

    with Keepalived(pairs.all) as old:
        old.start(n1)
        old.await_master(n1)
        old.start(n2, 100)
        pairs.create({})
        for _ in range(2):
            await_blocked(n1, n2)
            old.stop(n1)
            await_blocked(n2, n1)
            old.start(n1)
