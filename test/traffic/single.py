"""A pair with traffic.balance=single."""
import contextlib
import json
import signal
import time

import pytest

from fixture import CHECKED, FAMILIES, await_text, backend, dropping, running_site
from holders import await_cluster, await_only, await_recorded, events, gather, translates
from lab import wait_for
from peers import (TCP, UDP, Connections, Server, ask, await_outcomes, connect, exchange, outcome,
                   start_thread)

CHECK_PORT = 9200
SINGLE = {**CHECKED, "traffic.balance": "single", "healthcheck.type": "tcp",
          "healthcheck.port": str(CHECK_PORT)}
FAILURES = ("refused", "reset", "silent")
ESTABLISHED_S = 3
CHOICE_FRAMES = "ether type 0x88b5 @ll,144,8 10"


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    for node in site.nodes:
        file_of(node).parent.mkdir()
        node.traffic.stop()
        node.traffic.command = ("env", f"STATE_DIRECTORY={file_of(node).parent}",
                                *node.traffic.command)
        node.traffic.start()
    site.add_network()
    return site


class Checks(dict):
    """The servers of the checked port. A backend that fails its check would still serve clients."""

    def repair(self, host):
        self[host] = Server(host, CHECK_PORT)

    def fail(self, host):
        self.pop(host).close()


@pytest.fixture
def checks(site):
    servers = Checks()
    for host in site.backends:
        servers.repair(host)
    yield servers
    for host in list(servers):
        servers.fail(host)
    boot(*site.nodes)
    await_cluster(site)


def file_of(node):
    return node.lab.folder / f"{node.name}-traffic" / "chosen-targets"


def await_saved(node, address, host):
    wait_for(f"{node} to save {host}", lambda: file_of(node).exists() and [host.ipv4] * 2 == [
        each["target"] for each in json.loads(file_of(node).read_text())
        if each["address"] == address])


def stored_targets(site, address):
    return site.node.records("health").get(address, {}).get("targets", [])


def await_stored(site, address, host):
    """Waits until all backends are online, and both protocols have chosen HOST."""
    def attempt():
        targets = stored_targets(site, address)
        return all(each["status"] == "online" for each in targets) and [
            each["address"] in (host.ipv4, host.ipv6) for each in targets
            if "choices" in each] == [True, True]
    wait_for(f"the store to have {host}", attempt)


def await_target(client, address, host, former=None, port=80):
    """No backend but HOST may answer, except FORMER before HOST's first answer."""
    for kind in (TCP, UDP):
        answers = []

        def attempt():
            while answers.count(host.name) < 10:
                name = outcome(ask, client, address, port, kind, timeout_s=0.5)
                if name in FAILURES or (former and name == former.name and not answers):
                    return False
                assert name == host.name
                answers.append(name)
            return True
        wait_for(f"{host} to answer at {address}", attempt)


def serve_second(site, checks, family="ipv4", **config):
    """Returns an address whose clients have gone to b2, although b1 is back."""
    b1, b2, _ = site.backends
    address = site.create(site.backends, family, config={**SINGLE, **config})
    await_target(site.client, address, b1)
    checks.fail(b1)
    await_target(site.client, address, b2, former=b1)
    checks.repair(b1)
    await_stored(site, address, b2)
    return address


def cut_power(*nodes):
    for node in nodes:
        node.traffic.stop(signal.SIGKILL)
        if node.store.process:
            node.store.stop(signal.SIGKILL)
        node.run("nft", "flush", "ruleset")


def boot(*nodes):
    for node in nodes:
        for daemon in (node.store, node.traffic):
            if not daemon.process:
                daemon.start()


@pytest.mark.parametrize("family", FAMILIES)
def test_target_stays_after_a_return_and_a_move(site, checks, family):
    address = serve_second(site, checks, family)
    for holder in site.nodes:
        gather(site, [address], holder)
        for client in (site.client, *site.nodes):
            await_target(client, address, site.backends[1])
    await_text("the check", lambda: site.node.lbctl("lb", "check", "lan", address),
               "while another backend is chosen")
    wait_for("a clean status", lambda: site.node.lbctl("status", "--check"))


def test_order_of_the_record_and_edits(site, checks):
    b1, b2, b3 = site.backends
    address = site.create([], config=SINGLE)
    site.set_backends(address, backend(b1, backup=True), backend(b3), backend(b2))
    await_target(site.client, address, b3)
    site.set_backends(address, backend(b1, backup=True), backend(b2))
    await_target(site.client, address, b2, former=b3)
    backends = [backend(b1), backend(b2, name="renamed", backup=True)]
    for listen_port, port in (("80,81", 81), ("90-95", 93)):
        site.write("PATCH", f"networks/lan/load-balancers/{address}",
                   site.targets(backends, listen_port))
        await_target(site.client, address, b2, port=port)


def test_connections_end_before_the_next_target_gets_any(site, checks):
    b1, b2, _ = site.backends
    address = site.create([b1, b2], config=SINGLE)
    await_target(site.client, address, b1)
    for old, new in ((b1, b2), (b2, b1)) * 2:
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(connect(host, address, 80))
                       for host in (site.client, *site.nodes)]
            assert [exchange(client).backend for client in clients] == [old.name] * 3
            edit = start_thread(site.set_backends, address, backend(old, state="drain"),
                                backend(new))
            wait_for(f"{new} to answer", lambda: outcome(
                ask, site.client, address, 80, timeout_s=0.5) == new.name, 0.001)
            assert [outcome(exchange, client) for client in clients] == ["reset"] * 3
            edit.join()


def test_switch_ends_connections_of_a_removed_listen_port(site, checks):
    def edit(listen_port, *backends):
        site.write("PATCH", f"networks/lan/load-balancers/{address}",
                   site.targets(backends, listen_port))

    b1, b2, _ = site.backends
    address = site.create([b1], config=SINGLE)
    await_target(site.client, address, b1)
    edit("80", backend(b1))
    await_target(site.client, address, b1, former=b2)
    with connect(site.client, address, 80) as client:
        edit("81", backend(b1), backend(b2))
        await_target(site.client, address, b1, port=81)
        assert exchange(client).backend == "b1"
        edit("81", backend(b2))
        await_target(site.client, address, b2, former=b1, port=81)
        assert outcome(exchange, client) == "reset"


def test_key_is_set_and_unset_with_default_checks(site):
    address = site.create(site.backends,
                          config={"healthcheck": "true", "traffic.balance": "single"})
    await_target(site.client, address, site.backends[0])
    site.node.lbctl("lb", "set", "lan", address, "traffic.balance=random")
    site.await_backends(address, *site.backends)
    with Connections(site.client, [address], 80, 30) as connections:
        site.node.lbctl("lb", "set", "lan", address, "traffic.balance=single")
        site.await_backends(address, site.backends[0])
        assert [outcome(exchange, client) for client in connections.clients] == [
            "b1" if answer.backend == "b1" else "reset" for answer in connections.answers]


def test_connections_stay_without_a_successor(site, checks):
    b1, b2, _ = site.backends
    checks.fail(b2)
    address = site.create([b1, b2], config=SINGLE)
    await_target(site.client, address, b1)
    with site.without_moves():
        await_target(site.client, address, b1)
        with connect(site.client, address, 80) as client:
            checks.fail(b1)
            await_outcomes(site.client, address, 80, {"refused"})
            checks.repair(b1)
            await_target(site.client, address, b1)
            assert exchange(client).backend == "b1"


def test_successor_must_pass_a_new_probe(site, checks):
    b1, b2, b3 = site.backends
    address = site.create(site.backends, config={**SINGLE, "healthcheck.interval": "600"})
    await_stored(site, address, b1)
    checks.fail(b2)
    site.set_backends(address, backend(b1, state="drain"), backend(b2), backend(b3))
    await_target(site.client, address, b3, former=b1)


def test_port_opens_although_the_firewall_refuses_its_probes(site):
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            node.run("nft", "-f", "-", stdin="""table inet strict { chain output {
                type filter hook output priority 0; udp dport 8080 drop; }; }""")
            stack.callback(node.run, "nft", "delete table inet strict")
        b1, b2, _ = site.backends
        address = site.create([b1, b2], config={**CHECKED, "traffic.balance": "single"})
        await_target(site.client, address, b1)
        site.set_backends(address, backend(b1, state="drain"), backend(b2))
        await_target(site.client, address, b2, former=b1)


def test_affinity_keeps_no_client_with_the_former_target(site, checks):
    address = serve_second(site, checks, **{"traffic.affinity_timeout": "600"})
    await_target(site.client, address, site.backends[1])


def test_no_node_keeps_a_carried_flow_after_a_switch(site, checks):
    def has_flow(node):
        return f"sport={port} dport=80 " in node.run(
            "conntrack", "-L", "-p", "tcp", "-d", address, "--state", "ESTABLISHED")

    b1, b2, _ = site.backends
    address = site.create([b1, b2], config=SINGLE)
    await_target(site.client, address, b1)
    old, new = gather(site, [address])
    with connect(site.client, address, 80) as client:
        port = client.getsockname()[1]
        gather(site, [address], new)
        assert has_flow(new) and outcome(exchange, client) == "b1"
        checks.fail(b1)
        wait_for("the flow to end", lambda: not has_flow(new) and not has_flow(old))
        assert outcome(exchange, client) == "reset"


def test_no_second_try_goes_elsewhere(site):
    b1, b2, _ = site.backends
    with Server(b2, 9000):
        with Server(b1, 9000):
            address = site.create([b1, b2], target_port="9000", config={
                "traffic.balance": "single", "healthcheck": "true",
                "healthcheck.failure_count": "100"})
            await_target(site.client, address, b1)
        for _ in range(15):
            assert outcome(ask, site.client, address, 80) == "refused"
            time.sleep(0.1)


def test_status_warns_of_a_second_primary(site, checks):
    b1, b2, b3 = site.backends
    address = serve_second(site, checks, **{
        "healthcheck.role": "true", "healthcheck.send": r"?\n", "healthcheck.expect": "9200"})
    await_text("the status", lambda: " ".join(site.node.lbctl("status").split()),
               f"second primary: {b1.ipv4}", f"stay with {b2.ipv4}")
    checks.fail(b1)
    checks.fail(b3)
    wait_for("the warning to end", lambda: "primary" not in site.node.lbctl("status"))
    await_target(site.client, address, b2)


def test_ports_share_a_host_or_the_status_warns(site):
    def await_hosts(*hosts):
        for port, host in zip((9000, 9001), hosts):
            wait_for(f"{host} at {port}", lambda: outcome(
                ask, site.client, address, port, timeout_s=0.5) == host.name)

    b1, b2, _ = site.backends
    with Server(b1, 9000), Server(b2, 9001):
        with Server(b2, 9000):
            with Server(b1, 9001):
                address = site.create([b1, b2], listen_port="9000,9001", target_port="",
                                      config={**CHECKED, "traffic.balance": "single"})
                await_hosts(b1, b1)
            await_hosts(b2, b2)
        await_hosts(b1, b2)
        await_text("the status", lambda: " ".join(site.node.lbctl("status").split()),
                   f"tcp/9000 leads to {b1.ipv4} and port tcp/9001 to {b2.ipv4}")
        with Server(b1, 9001):
            await_hosts(b1, b1)
            wait_for("the warning to end", lambda: "leads to" not in site.node.lbctl("status"))


def test_added_port_moves_no_working_port(site):
    def await_host(port, host):
        wait_for(f"{host} at {port}", lambda: outcome(
            ask, site.client, address, port, timeout_s=0.5) == host.name)

    def await_warning():
        await_text("the status", lambda: " ".join(site.node.lbctl("status").split()),
                   f"tcp/79 leads to {b2.ipv4} and port tcp/80 to {b1.ipv4}")

    b1, b2, _ = site.backends
    with Server(b2, 79), Server(b1, 80), Server(b2, 80):
        address = site.create([b1, b2], listen_port="80", target_port="",
                              config={**CHECKED, "traffic.balance": "single"})
        await_host(80, b1)
        site.write("PATCH", f"networks/lan/load-balancers/{address}", site.targets(
            [backend(b1, target_port=""), backend(b2, target_port="")], "79,80"))
        for holder in site.nodes:
            gather(site, [address], holder)
            await_host(79, b2)
            await_warning()
            await_target(site.client, address, b1)
        with Server(b1, 79):
            await_host(79, b1)
            await_target(site.client, address, b1)


def test_tied_records_share_the_target(site, checks):
    """Only the IPv4 record checks the port that fails."""
    b1, b2, _ = site.backends
    first = serve_second(site, checks)
    second = site.create(site.backends, "ipv6", config={**SINGLE, "healthcheck.port": "8080"})
    await_target(site.client, second, b1)

    print("The record that has served longer keeps its target.")
    gather(site, [first, second], site.holder(first))
    site.node.lbctl("lb", "set", "lan", second, f"traffic.with={first}")
    await_target(site.client, second, b2, former=b1)
    await_target(site.client, first, b2)

    print("A new record takes the target of the others.")
    third = site.create(site.backends, config={**SINGLE, "traffic.with": second})
    await_target(site.client, third, b2)

    checks.fail(b2)
    for address in (first, second, third):
        await_target(site.client, address, b1, former=b2)
    checks.repair(b2)
    await_stored(site, first, b1)
    gather(site, [first, second, third],
           next(node for node in site.nodes if node is not site.holder(first)))
    for address in (first, second, third):
        await_target(site.client, address, b1)
    wait_for("a clean status", lambda: site.node.lbctl("status", "--check"))


def test_status_warns_of_tied_records_on_different_servers(site, checks):
    b1, b2, _ = site.backends
    first = site.create([b1, b2], config=SINGLE)
    await_target(site.client, first, b1)
    with Server(b2, 9000):
        second = site.create([b1, b2], "ipv6", config={
            **SINGLE, "healthcheck.port": "9000", "traffic.with": first})
        await_target(site.client, second, b2)
        await_text("the status", lambda: " ".join(site.node.lbctl("status").split()),
                   f"leads to {b1.ipv4} and port tcp/80 of {second} to {b2.ipv6}")
        await_target(site.client, first, b1)
        site.node.lbctl("lb", "unset", "lan", second, "traffic.with")
        wait_for("the warning to end", lambda: "leads to" not in site.node.lbctl("status"))


def test_ports_with_roles_keep_their_own_hosts(site):
    b1, b2, _ = site.backends
    with Server(b1, 9000), Server(b2, 9001):
        address = site.create([b1, b2], listen_port="9000,9001", target_port="", config={
            **CHECKED, "traffic.balance": "single", "healthcheck.type": "tcp",
            "healthcheck.role": "true", "healthcheck.send": r"?\n", "healthcheck.expect": "900"})
        await_target(site.client, address, b2, port=9001)
        with Server(b1, 9001):
            await_text("the status", lambda: " ".join(site.node.lbctl("status").split()),
                       f"second primary: {b1.ipv4}")
            await_target(site.client, address, b2, port=9001)


def test_restarts_keep_connections(site, checks):
    def scenario():
        holder = await_recorded(site, [address])
        with connect(site.client, address, 80) as client:
            for daemon in (holder.traffic, holder.store, holder.traffic):
                daemon.stop()
                daemon.start()
                await_cluster(site)
                await_target(site.client, address, site.backends[1])
                assert exchange(client).backend == "b2"

    site.use_default_failover()
    address = serve_second(site, checks)
    site.unless_moved(scenario)


def test_store_alone_keeps_the_choice(site, checks):
    site.use_default_failover()
    with dropping(site, CHOICE_FRAMES):
        address = serve_second(site, checks)
        cut_power(*site.nodes)
        for node, text in zip(site.nodes, ('[{"address": 1}]', "[{")):
            file_of(node).write_text(text)
        boot(*site.nodes)
        await_target(site.client, address, site.backends[1])
        for node in site.nodes:
            await_saved(node, address, site.backends[1])
            assert "Can't read the chosen targets" in node.traffic.log.read_text()


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGUSR1], ids=["crash", "shutdown"])
def test_store_keeps_the_choice_while_no_node_serves(site, checks, number):
    site.use_default_failover()
    address = serve_second(site, checks)
    for node in site.nodes:
        node.traffic.send(number)
        node.traffic.reap(-number if number == signal.SIGKILL else 0)
    wait_for("the address to be stranded, or to have no holder",
             lambda: site.node.records("holder").get(address, {}).get("stranded", True))
    assert [each["address"] for each in stored_targets(site, address)] == [
        site.backends[1].ipv4] * 2
    for node in site.nodes:
        node.run("nft", "flush", "ruleset")
        file_of(node).unlink()
    boot(*site.nodes)
    await_target(site.client, address, site.backends[1])


def test_failed_save_is_repeated(site, checks):
    message = "Can't save the chosen targets; trying again"
    obstacle = file_of(site.node).with_suffix(".new")
    wait_for("the last write to end", lambda: [obstacle.mkdir()])
    address = serve_second(site, checks)
    wait_for("the warning", lambda: events(site.node, message))
    obstacle.rmdir()
    await_saved(site.node, address, site.backends[1])
    assert len(events(site.node, message)) == 1


def test_choice_without_a_quorum_survives(site, checks):
    site.use_default_failover()
    b1, b2, _ = site.backends
    checks.fail(b2)
    address = site.create([b1, b2], config=SINGLE)
    await_target(site.client, address, b1)
    voter = next(node for node in site.nodes if site.node.members()[node.name]["leads"])
    _, other = gather(site, [address], voter)
    voter.store.stop(signal.SIGKILL)
    checks.repair(b2)
    checks.fail(b1)
    await_target(site.client, address, b2, former=b1)
    checks.repair(b1)
    await_saved(other, address, b2)

    print("The stand-in's store has b1 as the choice, and b2 as offline.")
    cut_power(voter)
    await_target(site.client, address, b2)

    print("Only its file knows better.")
    cut_power(other)
    boot(other)
    await_target(site.client, address, b2)

    boot(voter)
    await_stored(site, address, b2)
    await_target(site.client, address, b2)


def test_holder_without_backends_chooses_no_other_target(site, checks):
    address = serve_second(site, checks, **{"healthcheck.timeout": "2"})
    old, new = gather(site, [address])
    with dropping(site, f"ether saddr {old.mac} tcp dport {CHECK_PORT}"):
        await_only(site, [address], [new])
        await_target(site.client, address, site.backends[1])


def test_split_link_ends_with_the_target_of_the_winner(site, checks):
    site.use_default_failover()
    b1, b2, _ = site.backends
    address = site.create([b1, b2], config={
        **SINGLE, "healthcheck.timeout": "2", "traffic.source": "node"})
    await_target(site.client, address, b1)
    holder, other = gather(site, [address])
    side = f"{{ {other.port}, {b2.port} }}"
    with dropping(site, f"iifname {side} oifname != {side}", f"iifname != {side} oifname {side}"):
        await_saved(other, address, b2)
        time.sleep(ESTABLISHED_S)
        await_target(site.client, address, b1)
        await_target(other, address, b2)
    await_recorded(site, [address])
    kept = b1 if translates(holder, address) else b2
    await_stored(site, address, kept)
    for node in site.nodes:
        await_saved(node, address, kept)
        await_target(node, address, kept)
