"""The self-test on a pair. The switch causes faults that no node can explain."""
import contextlib
import itertools
import json
import re
import signal
import threading
import time

import pytest

import direct_lab
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, backend, dropping, running_site
from holders import await_only, gather
from lab import Failure, wait_for
from needs import require_bridge_netfilter
from peers import (TCP, UDP, Server, ask, await_answer, await_outcomes, outcome, send_segment,
                   start_thread)

# The first probe sets a target's status for the whole test. The interval allows frequent tries.
PATIENT = {"healthcheck": "true", "healthcheck.interval": "1", "healthcheck.timeout": "30",
           "healthcheck.failure_count": "3600"}
EXPECTING = CHECKED | {"healthcheck.send": r"?\n", "healthcheck.expect": "b1"}
OF_TRIES = "th sport 61000-61063"
SYN = "tcp flags == syn"
LAST_ANSWER_S = 30  # For so long the last answer of the holder counts.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network()
    return site


def create(site, hosts, family="ipv4", config=None, listen_port="80"):
    """Creates a checked load balancer for TCP alone."""
    address = site.free_address(family)
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": PATIENT | (config or {}),
        **direct_lab.targets([backend(host, family) for host in hosts], listen_port)})
    return address


def to(address):
    return f"{'ip6' if ':' in address else 'ip'} daddr {address}"


def origin(address):
    return to(address).replace("daddr", "saddr")


def attempt_lbctl(node, *arguments):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)


def await_problems(node, expected, severity="error"):
    """EXPECTED maps each address with a problem of the self-test to words of its cause."""
    def attempt():
        result = attempt_lbctl(node, "status", "--check", "--format", "json")
        problems = json.loads(result.stdout or '{"problems": []}')["problems"]
        found = {place["listen_address"]: problem for problem in problems
                 if problem["topic"] == "self_test" for place in problem["places"]}
        if (result.returncode != (bool(expected) and severity == "error") or
                found.keys() != expected.keys() or
                not all(words in found[address]["cause"] and found[address]["severity"] == severity
                        for address, words in expected.items())):
            raise Failure(result.stdout + result.stderr)
        return [found]
    return wait_for(f"the problems {expected}", attempt, COMMAND_PAUSE_S)[0]


def await_check(node, address, code, pattern, kind="lb"):
    def attempt():
        result = attempt_lbctl(node, kind, "check", "lan", address)
        if result.returncode != code or not re.search(pattern, result.stdout):
            raise Failure(result.stdout + result.stderr)
        return True
    wait_for(f"the exit code {code} and {pattern}", attempt, COMMAND_PAUSE_S)


@contextlib.contextmanager
def counting(site, **matches):
    """Gives a function that returns how many frames on the switch have fit each of MATCHES."""
    def read():
        text = site.lab.switch.run("nft", "list table bridge counting")
        return dict(zip(matches, map(int, re.findall(r"packets (\d+)", text))))

    rules = "".join(f"{match} counter;" for match in matches.values())
    site.lab.switch.run("nft", "-f", "-", stdin="table bridge counting { chain c {"
                        f" type filter hook prerouting priority 0; {rules} }}; }}")
    try:
        yield read
    finally:
        site.lab.switch.run("nft", "delete table bridge counting")


@contextlib.contextmanager
def clients(site, targets, kind=TCP, host=None):
    """Real clients keep coming to each address and port of TARGETS."""
    done = threading.Event()

    def knock(address, port):
        while not done.wait(0.3):
            outcome(ask, host or site.client, address, port, kind, timeout_s=0.3)
    threads = [start_thread(knock, *target) for target in targets.items()]
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()


@contextlib.contextmanager
def all_kinds(site):
    """Gives the port of each address: with NAT, with direct return, and floating."""
    with contextlib.ExitStack() as stack:
        ports = {}
        for node in site.nodes:
            stack.enter_context(Server(node, 443))
        for family in FAMILIES:
            floating = site.free_address(family)
            site.write("POST", "networks/lan/addresses", {
                "listen_address": floating, "config": PATIENT | {"healthcheck.port": "443"}})
            ports |= {create(site, site.backends, family): 80, floating: 443,
                      direct_lab.create(site, site.backends, family, PATIENT): direct_lab.PORT}
        for address, port in ports.items():
            await_answer(site.client, address, port)
        yield ports


def test_an_unknown_fault_fails_the_status_unless_clients_are_served(site):
    stranger = site.lab.add_host("stranger", 101)
    with all_kinds(site) as ports:
        nat = next(iter(ports))
        with site.without_moves():
            causes = {address: f"Its connections to tcp/{port} fail: no answer comes"
                      for address, port in ports.items()}
            with clients(site, ports):
                with dropping(site, *(f"{to(address)} {OF_TRIES}" for address in ports)):
                    await_problems(site.node, dict.fromkeys(ports, "Real clients were served"),
                                   "warning")
                    await_check(site.node, nat, 0,
                                r"warning +connection tcp/80.*\n +Next: Real clients are served")
            # The holder sees the SYNs of this client, which it never served. Answers leave.
            with dropping(site, "tcp dport 61000-61063", *(
                    f"{to(own)} tcp flags == (syn | ack)" for own in (stranger.ipv4, stranger.ipv6))
                          ), clients(site, ports, host=stranger):
                found = await_problems(site.node, causes)
                await_check(site.node, nat, 1, r"failed +connection tcp/80")
            assert found[nat]["member"] == site.holder(nat).name
            assert found[nat]["remedy"].startswith("Run `lbctl lb check`")
            await_problems(site.node, {})


def list_neighbours(site, addresses):
    return [(node, line) for node in site.nodes for address in addresses
            if (line := node.run("ip", "neighbour", "show", address))]


def test_tries_reach_no_server_and_are_not_counted(site):
    b1, b2, _ = site.backends
    with b1.make_socket("::") as listener, Server(b2, 9000):
        listener.bind(("::", 9000))
        listener.listen()
        listener.setblocking(False)
        addresses = [site.create([b1], family, "9000", "9000", PATIENT | {
            "healthcheck.port": "8080"}) for family in FAMILIES]
        addresses.append(site.create([b1], config=EXPECTING))
        addresses += [direct_lab.create(site, [b1], family, PATIENT) for family in FAMILIES]
        resets = {f"reset{i}": f"{to(address)} {OF_TRIES} tcp flags == rst"
                  for i, address in enumerate(addresses)}

        with site.without_moves():
            with counting(site, **resets, answers=f"{origin(addresses[2])} udp dport 61000-61063",
                          empty=f"{to(addresses[0])} udp dport 9000") as read:
                wait_for("two tries of each", lambda: min(
                    n for name, n in read().items() if name != "empty") >= 2, COMMAND_PAUSE_S)
                assert read()["empty"] == 0
            assert not list_neighbours(site, addresses)
        with pytest.raises(BlockingIOError):
            listener.accept()
        for address in addresses:
            def read_figures():
                row, = json.loads(site.node.lbctl("lb", "info", "lan", address, "-f", "json"))[
                    "backends"]
                return row["total_connections"] is not None and row
            row = wait_for("the figures", read_figures, COMMAND_PAUSE_S)
            assert (row["open_connections"], row["total_connections"]) == (0, 0), address
        await_problems(site.node, {})


@contextlib.contextmanager
def running_slow_loads(site, node):
    """Gives a file. While it exists, NODE loads no rules."""
    def restart(command):
        node.traffic.stop()
        node.traffic.command = command
        node.traffic.start()
        site.lab.await_serving()

    usual, build, pause = node.traffic.command, site.lab.build, site.lab.folder / "no-loads"
    at = list(usual).index(build / "lbtrafficd")
    restart([*usual[:at], "env", f"LBSTATE_NO_LOADS={pause}",
             build / "test/traffic/slow-lbtrafficd", *usual[at + 1:]])
    try:
        yield pause
    finally:
        pause.unlink(missing_ok=True)
        restart(usual)


def test_tries_wait_for_the_rules_that_drop_their_answers(site):
    """The tester's kernel would refuse an answer of UDP, and for that resolve the address."""
    holder, tester = site.nodes
    hosts = site.backends[:1]
    with running_slow_loads(site, tester) as pause:
        clock, edited = addresses = [create(site, hosts, family) for family in FAMILIES]
        for address in addresses:
            await_answer(site.client, address, 80)
        gather(site, addresses, holder)
        with site.without_moves(), counting(
                site, clock=f"{to(clock)} {OF_TRIES} {SYN}",
                answers=f"{origin(edited)} udp dport 61000-61063") as read:
            pause.touch()
            site.write("PATCH", f"networks/lan/load-balancers/{edited}", {
                "config": EXPECTING, **site.targets([backend(hosts[0], "ipv6")])})
            await_outcomes(site.client, edited, 80, {"b1"}, UDP)
            n_before = read()["clock"]
            wait_for("three rounds", lambda: read()["clock"] >= n_before + 3, COMMAND_PAUSE_S)
            assert not list_neighbours(site, addresses)
            pause.unlink()
            wait_for("two answers", lambda: read()["answers"] >= 2, COMMAND_PAUSE_S)
            assert not list_neighbours(site, addresses)


def test_a_try_for_an_address_that_the_node_lacks_causes_no_arp(site):
    """Such tries come while a holder loads many new addresses. Here the switch misdirects them."""
    lacking = {create(site, site.backends[:1], family): site.free_address(family)
               for family in FAMILIES}
    rules = "".join(f"{to(address)} {OF_TRIES} {to(other).replace('daddr', 'daddr set')};"
                    for address, other in lacking.items())
    site.lab.switch.run("nft", "-f", "-", stdin="table bridge misdirecting { chain c {"
                        f" type filter hook prerouting priority -1; {rules} }}; }}")
    try:
        with counting(site, **{other: f"{to(other)} {SYN}" for other in lacking.values()}) as read:
            wait_for("two tries", lambda: min(read().values()) >= 2, COMMAND_PAUSE_S)
    finally:
        site.lab.switch.run("nft", "delete table bridge misdirecting")
    for node, other in itertools.product(site.nodes, lacking.values()):
        assert node.run("ip", "neighbour", "show", other) == ""


def test_a_member_that_never_gets_through_stays_excused(site):
    """The refusals are quick, so the member asks for real clients every two seconds."""
    b1 = site.backends[0]
    b1.run("nft", "add table inet wall; add chain inet wall c { type filter hook input priority 0;"
           f" }}; add rule inet wall c {OF_TRIES} tcp dport 8080 counter reject with tcp reset")

    def await_tries(n):
        def count():
            return int(re.search(r"packets (\d+)", b1.run("nft", "list table inet wall"))[1])
        end = count() + n
        wait_for(f"{n} tries", lambda: count() >= end, COMMAND_PAUSE_S)

    address = create(site, [b1])
    try:
        with site.without_moves():
            with clients(site, {address: 80}):
                await_problems(site.node, {address: "they are refused"}, "warning")
                await_tries(12)
            await_tries(12)
            await_problems(site.node, {address: "they are refused"}, "warning")
            await_check(site.node, address, 0, "warning +connection")
    finally:
        b1.run("nft", "delete table inet wall")


def test_a_firewall_that_admits_only_clients_fails_no_idle_status(site):
    def admit(others, port="", further_rule=""):
        """As usual, the rules of a node don't name its own address."""
        for node in site.nodes:
            clients = ", ".join(host.ipv4 for host in others if host is not node)
            node.run("nft", "-f", "-", stdin=f"""add table inet wall; delete table inet wall
                table inet wall {{ chain c {{ type filter hook forward priority 0; policy drop;
                    ct state established accept; ip saddr {{ {clients} }} {port} accept;
                    {further_rule} }}; }}""")

    address = create(site, site.backends[:1])
    try:
        with site.without_moves():
            admit([site.client])
            await_problems(site.node, {address: "admits only other clients"}, "warning")
            await_check(site.node, address, 0, "warning +connection")
            print("The rules admit only an administrator, and a real client comes.")
            admit(site.backends[1:])
            with clients(site, {address: 80}):
                await_problems(site.node, {address: "no answer comes"})
                await_check(site.node, address, 1, "failed +connection")
                print("A rule for the port makes that client a stranger.")
                admit(site.backends[1:2], "tcp dport 8080",
                      f"ip saddr {site.backends[-1].ipv4} accept;")
                await_problems(site.node, {address: "admits only other clients"}, "warning")
                await_text("the loss", lambda: site.node.lbctl("status"), "has lost all")
                await_check(site.node, address, 0, "warning +connection")
            admit([site.client, *site.nodes])
            await_problems(site.node, {})
            with dropping(site, to(address)):
                await_problems(site.node, {address: "no answer comes"})
    finally:
        for node in site.nodes:
            node.run("nft", "delete table inet wall")


@pytest.mark.parametrize("whose", ["tester", "holder"])
def test_a_stopped_lbstated_turns_no_warning_into_an_error(site, whose):
    address = create(site, site.backends[:1])

    def await_tries(read, n):
        goal = read()["tries"] + n
        wait_for(f"{n} further tries", lambda: read()["tries"] >= goal, COMMAND_PAUSE_S)

    with site.without_moves():
        holder = site.holder(address)
        tester, = set(site.nodes) - {holder}
        stopped = tester if whose == "tester" else holder
        with dropping(site, f"{to(address)} {OF_TRIES}"), clients(site, {address: 80}), \
                counting(site, tries=f"{to(address)} {OF_TRIES} {SYN}") as read:
            await_problems(site.node, {address: "Real clients were served"}, "warning")
            logged = len(tester.traffic.log.read_text())
            stopped.store.stop()
            try:
                await_tries(read, 8)
            finally:
                stopped.store.start()
            site.lab.await_serving()
            await_problems(site.node, {address: "Real clients were served"}, "warning")
            assert '"unserved"' not in tester.traffic.log.read_text()[logged:]


def test_an_old_answer_of_the_holder_excuses_no_outage(site):
    address = create(site, site.backends[:1])

    with site.without_moves():
        holder = site.holder(address)
        tester, = set(site.nodes) - {holder}
        with dropping(site, f"{to(address)} {OF_TRIES}"), clients(site, {address: 80}):
            await_problems(site.node, {address: "Real clients were served"}, "warning")
            holder.store.stop()
        try:
            with dropping(site, to(address)):
                time.sleep(LAST_ANSWER_S)
                await_problems(tester, {address: "no answer comes"})
        finally:
            holder.store.start()
        site.lab.await_serving()


def test_a_stateful_router_that_sees_only_the_answers(site):
    """The answers to the holder don't pass the router, so the probes work."""
    b1 = site.backends[0]
    router = site.lab.add_router("router", 254, site.front)
    router.run("nft", "add table inet wall; add chain inet wall c { type filter hook forward"
               " priority 0; }; add rule inet wall c ct state invalid drop")
    b1.sysctl("net.ipv4.conf.all.accept_redirects", 0)
    b1.sysctl("net.ipv4.conf.eth0.accept_redirects", 0)
    address = direct_lab.serve(site, [b1], config=PATIENT)

    with site.without_moves():
        tester, = set(site.nodes) - {site.holder(address)}
        with contextlib.ExitStack() as stack:
            for host, route in ((tester, "default"), (b1, tester.ipv4)):
                host.ip(f"route add {route} via {router.ipv4}")
                stack.callback(host.ip, f"route delete {route}")
            words = f"no answer comes, except through the router {router.ipv4}"
            await_problems(site.node, {address: words}, "warning")
            await_check(site.node, address, 0, f"warning +connection .*{words}")
            b1.ip(f"route add {site.client.ipv4} via {router.ipv4}")
            stack.callback(b1.ip, f"route delete {site.client.ipv4}")
            with clients(site, {address: direct_lab.PORT}):
                await_problems(site.node, {address: words})
                await_check(site.node, address, 1, f"failed +connection .*{words}")
        await_problems(site.node, {})


def test_tries_have_no_affinity(site):
    hosts, config = site.backends[:2], PATIENT | {"traffic.affinity": "true"}
    direct = [direct_lab.create(site, hosts, family, config) for family in FAMILIES]
    for family in FAMILIES:
        create(site, hosts, family, config)
    matches = [match for host in hosts for match in (
        to(host.ipv4), to(host.ipv6), *(f"ether daddr {host.mac} {to(each)}" for each in direct))]

    with site.without_moves():
        with counting(site, **{f"way{i}": f"{match} {OF_TRIES} {SYN}"
                               for i, match in enumerate(matches)}) as read:
            wait_for("tries of each backend", lambda: min(read().values()) > 0, COMMAND_PAUSE_S)


def test_a_drain_ends_while_tries_come(site):
    """The answers to the tries are lost, so one is always open."""
    addresses = [create(site, site.backends[:2]),
                 direct_lab.create(site, site.backends[:2], config=PATIENT)]
    with dropping(site, "tcp dport 61000-61063"):
        await_problems(site.node, dict.fromkeys(addresses, "no answer comes"))
        for address in addresses:
            site.node.lbctl("lb", "backend", "drain", "lan", address, "b1")
            site.node.lbctl("lb", "backend", "wait", "lan", address, "b1", "--timeout", "100")


def test_a_try_lets_no_client_skip_the_traces(site):
    """Such a client would seem lost. Only the holder's own clients aren't traced."""
    address = create(site, site.backends[:1])
    ports = itertools.cycle(range(61000, 61064))

    def has_own_proof():
        for _ in range(5):
            send_segment(site.client, (site.client.ipv4, next(ports)), (address, 80), 1, 0, 2)
        assert address not in holder.run("nft", "list set inet lbstate proven_ip")
        return address in holder.run("nft", "list set inet lbstate proven_own_ip")

    holder = site.holder(address)
    with site.without_moves():
        wait_for("a proof", has_own_proof)


def test_answers_of_udp_that_leave_excuse_only_if_no_try_arrives(site):
    address = site.serve(site.backends[:1], config=EXPECTING)
    with clients(site, {address: 80}, UDP):
        with dropping(site, f"{to(address)} udp sport 61000-61063"):
            await_problems(site.node, {address: "udp/80 fail"}, "warning")
        with dropping(site, f"{origin(address)} udp sport 80"):
            await_problems(site.node, {address: "udp/80 fail"})
    await_problems(site.node, {})


def test_a_share_of_the_clients_and_a_lost_majority(site):
    """The checks are on another port, and pass. Without the second try nothing else notices b1."""
    b1 = site.backends[0]
    with contextlib.ExitStack() as stack:
        for host in site.backends:
            stack.enter_context(Server(host, 8008))
        address = create(site, site.backends, config={"healthcheck.port": "8008",
                                                      "healthcheck.second_try": "false"})
        await_text("the health", lambda: str(
            site.node.records("health").get(address, {"targets": []})["targets"]), "online")
        holder = site.holder(address)
        tester, = set(site.nodes) - {holder}
        holder.store.stop(signal.SIGKILL)
        stack.callback(site.lab.await_serving)
        stack.callback(holder.store.start)
        with dropping(site, f"{to(b1.ipv4)} tcp dport 8080"):
            await_problems(tester, {address: "Some of its connections to tcp/80 fail"})
        await_problems(tester, {})


def test_the_holder_hears_of_failed_tries_without_the_members_network(site):
    address = create(site, site.backends[:1])
    await_answer(site.client, address, 80)
    with dropping(site, "tcp dport 8443"):
        holder = await_only(site, [address], site.nodes)
        site.lab.switch.run("nft", f"add rule bridge dropping c {to(address)} {OF_TRIES} drop")
        await_problems(holder, {address: "says on the link that its self-test fails"})
        result = attempt_lbctl(holder, "lb", "check", "lan", address)
        assert re.search("^failed .*says on the link", result.stdout, re.MULTILINE), result
        assert result.returncode == 1
        with clients(site, {address: 80}):
            await_problems(holder, {})
    site.lab.await_serving()


def test_clients_that_fail_beside_served_ones_excuse_nothing(site):
    """The answers of b1 reach only the holder, whose probes therefore pass."""
    address = direct_lab.serve(site, site.backends[:2], config=PATIENT)

    with site.without_moves():
        lost = (f"ether saddr {site.backends[0].mac} {origin(address)}"
                f" ip daddr != {site.holder(address).ipv4}")
        with clients(site, {address: direct_lab.PORT}), dropping(site, lost):
            await_problems(site.node, {address: "Some of its connections"})
            await_check(site.node, address, 1, "failed +connection")
        await_problems(site.node, {})


def test_a_known_cause_explains_the_failure(site):
    address = create(site, site.backends[:1])
    await_answer(site.client, address, 80)
    for node in site.nodes:
        node.run("nft", "add table inet wall; add chain inet wall c "
                 "{ type filter hook forward priority 0; policy drop; }")
    try:
        def has_finding():
            return any(finding["topic"] == "self_test" for node in site.nodes for finding in
                       node.request("GET", "/internal/traffic/lease")["lease"]["findings"])
        wait_for("a failed self-test", has_finding, COMMAND_PAUSE_S)
        status = await_text("the status", lambda: site.node.lbctl("status"), "Error: ", "wall")
        assert "self-test" not in status
    finally:
        for node in site.nodes:
            node.run("nft", "delete table inet wall")
    await_problems(site.node, {})


def test_keys_and_allowed_clients(site):
    site.node.lbctl("network", "set", "lan", "traffic.self_test=false")
    off = [create(site, site.backends[:1]), create(site, site.backends[:1], config={
        "traffic.self_test": "true", "traffic.allow": f"{site.client.ipv4}/32"}),
        create(site, site.backends[:1], config={"traffic.self_test": "true",
                                                "healthcheck": "false"})]
    on = create(site, site.backends[:1], config={"traffic.self_test": "true"})
    with counting(site, on=f"{to(on)} {SYN}", first=f"{to(off[0])} {SYN}",
                  off=f"ip daddr {{ {', '.join(off)} }} {SYN}") as read:
        wait_for("three rounds", lambda: read()["on"] >= 3, COMMAND_PAUSE_S)
        assert read()["off"] == 0
        site.node.lbctl("network", "unset", "lan", "traffic.self_test")
        wait_for("a try", lambda: read()["first"] > 0, COMMAND_PAUSE_S)
    result = attempt_lbctl(site.node, "lb", "set", "lan", on, "traffic.self_test=often")
    assert result.returncode == 1 and "traffic.self_test" in result.stderr


@contextlib.contextmanager
def refusing(host, match):
    host.run("nft", "add table inet wall; add chain inet wall c { type filter hook input priority"
             f" 0; }}; add rule inet wall c {match} tcp dport 8080 reject with tcp reset")
    try:
        yield
    finally:
        host.run("nft", "delete table inet wall")


def count_for(site, duration_s, **matches):
    """Returns the counts of counting(), and how long it has really counted."""
    start = time.monotonic()
    with counting(site, **matches) as read:
        time.sleep(duration_s)
        return read(), time.monotonic() - start


def test_the_interval_bounds_the_tries(site):
    """The tester of a pair has half of the tries. After a fault they soon come as seldom."""
    b1, b2, _ = site.backends
    interval_s = 3
    refused, _ = (create(site, [host], config={"healthcheck.interval": str(interval_s)})
                  for host in (b1, b2))

    with site.without_moves():
        with refusing(b1, OF_TRIES):
            await_problems(site.node, {refused: "they are refused"})
            counts, counted_s = count_for(site, 15, refused=f"{to(b1.ipv4)} {OF_TRIES} {SYN}",
                                          passed=f"{to(b2.ipv4)} {OF_TRIES} {SYN}")
        assert 1 <= counts["passed"] <= counted_s / (2 * interval_s) + 1
        assert 1 <= counts["refused"] <= counted_s / (2 * interval_s) + 2
        await_problems(site.node, {})


def test_probes_back_off_from_a_backend_that_bans_the_address(site):
    """A limit such as that of ufw would ban each source with six connections in 30 s, and prolong
    the ban with each further one."""
    b1, b2, _ = site.backends
    address = create(site, [b1, b2], config={"healthcheck.interval": "30"})
    site.await_backends(address, b1, b2)
    nodes = ", ".join(node.ipv4 for node in site.nodes)
    to_b1 = f"{to(b1.ipv4)} {SYN}"

    with site.without_moves():
        with refusing(b1, origin(address)):
            with clients(site, {address: 80}):
                await_text("the warning", lambda: site.node.lbctl("status"), b1.ipv4)
            counts, _ = count_for(site, 15, own=f"ip saddr {{ {nodes} }} {to_b1}",
                                  address=f"{origin(address)} {to_b1}")
        assert counts["own"] <= 4
        assert 1 <= counts["address"] <= 12
        site.await_backends(address, b1, b2)


@pytest.mark.parametrize("source, rate", [("node", 25), ("listen", 1)])
def test_the_rate_is_limited(site, source, rate):
    """One node tests 260 addresses. Without a limit, it would try each in every round of 2 s."""
    site.add_network(source, {"parent": "eth0", "ipv4.routes": "198.18.0.0/22",
                              "traffic.source": source})
    addresses = [f"198.18.{i // 200}.{i % 200 + 1}" for i in range(260)]
    site.backends[0].ip("route replace 198.18.0.0/22 dev eth0")

    def transact(make):
        site.write("POST", "transactions", {"operations": [
            {"kind": "load-balancer", "network": source, **make(address)}
            for address in addresses]})

    transact(lambda address: {"op": "create", "record": {
        "listen_address": address, "config": PATIENT | {"traffic.prefer": site.node.name},
        **direct_lab.targets([backend(site.backends[0])], "80")}})
    try:
        wait_for("the holders", lambda: site.node.records("holder").keys() >= set(addresses))
        if source == "listen":
            # A round may have begun with up to 256 of them. It keeps the rate of 25 to its end.
            time.sleep(256 / 25 + 1)
        start = time.monotonic()
        with counting(site, tries=f"ip daddr 198.18.0.0/22 {OF_TRIES} {SYN}") as read:
            wait_for("tries", lambda: read()["tries"] >= 6 * rate, COMMAND_PAUSE_S)
            assert read()["tries"] <= rate * (time.monotonic() - start + 2)
    finally:
        transact(lambda address: {"op": "delete", "name": address})
        site.write("DELETE", f"networks/{source}")


def test_more_ports_fail_than_a_node_follows(site):
    """Each node tests 320 ports, and repeats the tries of 256. It sends each SYN three times."""
    ports = ",".join(map(str, range(100, 132, 2)))
    addresses = [create(site, site.backends[:1], listen_port=ports) for _ in range(40)]
    of_tries = f"ip daddr {{ {', '.join(addresses)} }} {OF_TRIES} {SYN}"

    with dropping(site, of_tries):
        for node in site.nodes:
            await_text("the problem", lambda: site.node.lbctl("status"),
                       f"The self-test fails on {node.name}")
        start = time.monotonic()
        with counting(site, tries=of_tries) as read:
            wait_for("tries", lambda: read()["tries"] >= 3000, COMMAND_PAUSE_S)
            assert read()["tries"] <= 2 * 3 * 200 * (time.monotonic() - start + 1)
    await_problems(site.node, {})


def test_a_floating_address_leaves_the_holders_own_backend_alone(site):
    with Server(site.nodes[0], direct_lab.PORT), Server(site.nodes[1], direct_lab.PORT):
        address, floating = direct_lab.serve(site, site.nodes, config=CHECKED), site.free_address()
        site.write("POST", "networks/lan/addresses", {"listen_address": floating,
                                                      "config": {"traffic.with": address}})
        await_answer(site.client, floating, direct_lab.PORT)
        await_check(site.node, address, 0, r"(?s)ok +backend n1 .*ok +backend n2 ")


def test_a_switch_that_drops_arp_for_the_address(site):
    address = create(site, site.backends[:1])
    await_answer(site.client, address, 80)
    with dropping(site, f"arp operation reply arp saddr ip {address}"):
        await_problems(site.node, {address: "It gets no answer to ARP for the address on eth0"})
    await_problems(site.node, {})


def test_answers_from_another_address_are_named(site):
    """A socket on 0.0.0.0 answers from the node's own address."""
    address = site.free_address()
    with Server(site.nodes[0], 53), Server(site.nodes[1], 53):
        site.write("POST", "networks/lan/addresses", {"listen_address": address, "config": {
            **CHECKED, "healthcheck.port": "53", "healthcheck.type": "udp",
            "healthcheck.send": "?", "healthcheck.expect": " 53 "}})
        words = wait_for("a holder", lambda: f"answers come from {site.holder(address).ipv4},")
        await_problems(site.node, {address: words})
        assert outcome(ask, site.client, address, 53, UDP, timeout_s=0.2) == "silent"
        await_check(site.node, address, 1, f"failed +connection .*{words}", "address")


def test_set_ups_in_which_a_member_is_no_ordinary_client(site):
    """A backend on the tester drops its own address, and one beside it answers it directly."""
    b1 = site.backends[0]
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.enter_context(Server(node, direct_lab.PORT))
        addresses = [direct_lab.create(site, site.nodes, family, PATIENT) for family in FAMILIES]
        kept = [create(site, hosts, config={"traffic.source": "client"})
                for hosts in ([b1], site.nodes)]
        kept += [site.create([b1], config=EXPECTING | {"traffic.source": "client"})
                 for _ in range(3)]
        ranged = site.free_address()
        site.write("POST", "networks/lan/load-balancers", {
            "listen_address": ranged, "config": PATIENT | {"healthcheck.port": "8080"},
            **direct_lab.targets([backend(b1, target_port="")], "7000-7010")})
        tries = {f"try{i}": f"{to(address)} {OF_TRIES} {SYN}"
                 for i, address in enumerate([*addresses, *kept, ranged])}
        with counting(site, **tries) as read:
            def has_seen_rounds():
                for node in site.nodes:
                    assert "self_test" not in str(node.request("GET", "/internal/traffic/lease"))
                return min(read().values()) >= 5
            wait_for("five rounds", has_seen_rounds, COMMAND_PAUSE_S)
        await_check(site.node, kept[0], 0, "warning +connection .* answer it directly")


def test_silence_fails_once_a_backend_has_answered_the_tester_directly(site):
    b1 = site.backends[0]
    address = create(site, [b1], config={"traffic.source": "client"})

    with site.without_moves():
        with counting(site, answers=f"{origin(b1.ipv4)} tcp dport 61000-61063") as read:
            wait_for("two answers", lambda: read()["answers"] >= 2, COMMAND_PAUSE_S)
        with dropping(site, f"{to(address)} {OF_TRIES}"):
            await_problems(site.node, {address: "no answer comes"})
        await_problems(site.node, {})


def test_testers_on_a_bridge_with_br_netfilter(site):
    """It comes last, because the bridges stay."""
    require_bridge_netfilter()
    for node in site.nodes:
        node.on(site.front).put_on_bridge(netfilter=True)
    addresses = [site.create(site.backends[:1], family, config=EXPECTING) for family in FAMILIES]
    addresses.append(direct_lab.create(site, site.backends[:1], config=PATIENT))

    # Unlike the self-test, a check doesn't wait for the rules that drop its answers.
    for node, (name, address) in itertools.product(site.nodes, zip(("ip", "ip6"), addresses)):
        await_text("the tried port", lambda: node.attempt(
            "nft", f"list set inet lbstate tried_{name}").stdout, f"{address} . ")
    with site.without_moves():
        for address in addresses:
            await_check(site.node, address, 0, r"ok +connection tcp/")
        await_check(site.node, addresses[0], 0, r"ok +connection udp/")
        assert not list_neighbours(site, addresses)
    await_problems(site.node, {})
