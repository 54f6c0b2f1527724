"""Three nodes: which connections are copied, and how their record's settings apply after a move."""
import base64
import contextlib
import signal
import time

import pytest

from carried_lab import (ANSWER_S, COPIED_S, PORT, TARGET_PORT, ClosedByClient, Datagrams,
                         Download, Idle, Sessions, Upload, await_held, await_no_flows, crash,
                         create, evacuate, find_flows, find_unreset, is_ready, is_reset,
                         list_flows, list_targets, prepare, revived, set_targets, shut_down,
                         transfer)
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, backend, running_site
from lab import LIMIT_S, Failure, wait_for
from peers import TCP, UDP, Connections, ask
from second_try import ruled
from shares import ALL, LEAST, await_share
from stalls import ENOUGH_S

IDLE_S = 10
# A stall of this length can end a lease. The next holder then awaits flows for 2 s, and meanwhile
# drops the answers to the only probes of a daemon that exits.
RENEWAL_S = 0.2
SINGLE = {**CHECKED, "traffic.balance": "single", "healthcheck.type": "tcp",
          "healthcheck.port": "8080"}
FLOW_SIZE = 27  # Of IPv4, in an answer of the RPC. The client's port follows three bytes.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    return site


@pytest.fixture
def site(shared_site):
    yield from revived(shared_site)


def ask_for_copies(node, holder, question):
    member_id = holder.members()[holder.name]["id"]
    return node.request(
        "GET", f"/internal/traffic/partners/{member_id}/flows/0?copies={question}")


def test_a_malformed_question_for_copies_is_refused(site):
    asker, asked, _ = site.nodes
    for question in ("-1.0.0.0", "0.0.0.x", "0.0.0.0%20", "0.0.0." + "0" * 122):
        with pytest.raises(Failure, match="400 .*The parameter copies must be up to"):
            ask_for_copies(asker, asked, question)
    for question in ("", "0.0.0", "0..0.0", f"0.{2**63}.0.0"):
        assert "copies" not in ask_for_copies(asker, asked, question)
    assert ask_for_copies(asker, asked, "0.0.0.0")["copies"]["first"] is True


def test_short_and_half_open_connections_are_copied_only_at_a_planned_move(site):
    def read_changes():
        """Returns the client ports of the flows that have changed or ended since the last call."""
        copies = ask_for_copies(new, old, "0.{position}.{since}.0".format(**cursor))["copies"]
        cursor.update(copies)
        flows = base64.b64decode(copies["flows"])
        return {int.from_bytes(flows[at + 3:at + 5], "big")
                for at in range(0, len(flows), FLOW_SIZE)}

    def scenario(stalls):
        with Sessions(site) as sessions, site.client.make_socket(address) as half_open:
            prepare(site, [address])
            time.sleep(COPIED_S)
            read_changes()
            start = time.time()
            with ruled(site.client, f"tcp sport {PORT} tcp dport 20000 drop"):
                half_open.bind(("", 20000))
                half_open.setblocking(False)
                half_open.connect_ex((address, PORT))
                lasting = sessions.open(address)
                for _ in range(200):
                    ask(site.client, address, 80)
                time.sleep(COPIED_S)
                if (ports := read_changes()) != {lasting.port}:
                    stalls.fail(f"the holder has published {ports}", start)
                evacuate(site, [address], old, new)
                wait_for("the half-open flow", lambda: (TCP, 20000) in list_flows(new, address))
            half_open.settimeout(LIMIT_S)
            half_open.sendall(b"late")
            server, _ = sessions.accept(TCP, b"late")
            with server:
                transfer(server, half_open)

    old, new, _ = site.nodes
    cursor = {"position": 0, "since": 0}
    address = create(site, site.backends[:1])
    site.with_stalls(scenario)


@pytest.mark.parametrize("move", [evacuate, shut_down, crash])
def test_the_ends_of_a_connection_that_cannot_move_are_reset(site, move):
    """After a crash no node has the former holder's address, and an unshared flow is unknown."""
    def scenario(stalls):
        old, new, _ = prepare(site, addresses)
        with Sessions(site) as sessions:
            opened = [sessions.open(address, style) for address in addresses
                      for style in (Idle, ClosedByClient)]
            start = time.time()
            time.sleep(COPIED_S if move is crash else 0)
            move(site, addresses, old, new)
            if left := find_unreset(opened, "client", *([] if move is crash else ["server"])):
                stalls.fail(f"these ends still wait: {left}", start,
                            RENEWAL_S if move is shut_down else ENOUGH_S)
            assert find_flows(new, opened) == {}

    configs = [{"traffic.source": "node"}]
    configs += [] if move is crash else [{"traffic.keep_connections": "false"}]
    addresses = [create(site, site.backends[:1], family, config)
                 for family in FAMILIES for config in configs]
    site.with_stalls(scenario)


@contextlib.contextmanager
def firewalls(site):
    """As ufw's: the backend admits new connections, and the nodes only those of lbstate."""
    stateful = "ct state established,related accept; iif lo accept; ct state invalid drop"
    with contextlib.ExitStack() as stack:
        stack.enter_context(ruled(site.backends[0], stateful))
        for node in site.nodes:
            stack.enter_context(
                ruled(node, f"{stateful}; tcp sport {{ {PORT}, {TARGET_PORT} }} drop"))
        yield


def test_resets_pass_stateful_firewalls(site):
    def scenario(stalls):
        old, new, _ = prepare(site, addresses)
        with firewalls(site), Sessions(site) as sessions:
            start = time.time()
            timed_out = [sessions.open(address) for address in brief]
            assert find_unreset(timed_out, "client", "server") == []
            moved = [sessions.open(address) for address in unmovable]
            evacuate(site, addresses, old, new)
            if left := find_unreset(moved, "client", "server"):
                stalls.fail(f"these ends still wait: {left}", start)

    def create_all(*configs):
        return [create(site, site.backends[:1], family, config)
                for family in FAMILIES for config in configs]

    brief = create_all({"traffic.idle_timeout": "2"})
    unmovable = create_all({"traffic.source": "node"}, {"traffic.keep_connections": "false"})
    addresses = brief + unmovable
    site.with_stalls(scenario)


def test_a_flow_keeps_the_mark_that_the_firewall_gave_it(site):
    """Policy routing by that mark leads the replies to the right uplink."""
    def scenario(stalls):
        old, new, _ = prepare(site, addresses)
        old.run("nft", "table inet marks { chain in { type filter hook prerouting priority mangle;"
                f" th dport {PORT} ct state new ct mark set 0x80000007; }}; }}")
        with Sessions(site) as sessions:
            opened = [sessions.open(address, style) for address in addresses
                      for style in (Idle, Datagrams)]
            old.run("nft", "delete table inet marks")
            start = time.time()
            evacuate(site, addresses, old, new)
            sessions.check_unless_stalled(stalls, start)
            marked = [new.run("conntrack", "-L", "-f", family, "--mark", "0x80000007")
                      for family in FAMILIES]
            assert "".join(marked).count("\n") == len(opened)

    addresses = [create(site, site.backends[:1], family) for family in FAMILIES]
    site.with_stalls(scenario)


def test_info_warns_of_containers_only_for_a_backend_on_a_member(site):
    lines = [site.node.lbctl("lb", "info", "lan", create(site, [host]))
             for host in (site.nodes[1], site.backends[0])]
    assert ["publishes for a container" in text for text in lines] == [True, False]


def test_a_client_behind_the_former_holders_firewall_goes_on_receiving(site):
    def scenario(stalls):
        old, new, _ = prepare(site, [address])
        with firewalls(site), Sessions(site) as sessions:
            session = sessions.open(address, host=old)
            start = time.time()
            evacuate(site, [address], old, new)
            session.server.send(b"x")
            if not is_ready(session.client, timeout_s=ANSWER_S):
                stalls.fail("the client has got nothing", start)
            assert session.client.recv(1) == b"x"

    address = create(site, site.backends[:1])
    site.with_stalls(scenario)


@pytest.mark.parametrize("move", [evacuate, crash])
def test_a_carried_connection_counts_for_a_drain_and_for_least_connections(site, move):
    def scenario(stalls):
        for address in addresses:
            site.set_backends(address, backend(b1))
        old, new, third = prepare(site, addresses)
        for address in addresses:
            site.await_backends(address, b1)
        with Connections(site.client, [balanced], 80, 60) as many, \
                Connections(site.client, [drained], 80, 1) as last:
            site.set_backends(balanced, backend(b1), backend(b2))
            site.set_backends(drained, backend(b1, state="drain"), backend(b2))
            waiter = third.spawn("wait", site.lab.build / "lbctl", "--socket", third.socket,
                                 "lb", "backend", "wait", "lan", drained, "b1")
            start = time.time()
            time.sleep(COPIED_S)
            move(site, addresses, old, new)
            try:
                many.check()
                last.check()
            except ConnectionResetError:
                stalls.fail("a connection is lost", start)
            wait_for("the store to name the holder", lambda: all(
                site.lab.holder(address, third) is new for address in addresses))
            await_share(site, balanced, b2, ALL)
            time.sleep(COPIED_S)  # The new holder counts the drain meanwhile.
            assert waiter.poll() is None, third.log("wait").read_text()
        assert waiter.wait(LIMIT_S) == 0, third.log("wait").read_text()

    b1, b2, _ = site.backends
    addresses = balanced, drained = site.create([b1], config=LEAST), site.create([b1])
    site.with_stalls(scenario)


def test_no_reply_leaves_a_tied_gateway_untranslated(site):
    """The client would reset it. The gateway moves first, because it needn't wait for flows."""
    def scenario(stalls):
        old, new, _ = prepare(site, [address])
        with Sessions(site) as sessions:
            for _ in range(4):
                sessions.open(address, Download)
            start = time.time()
            evacuate(site, [address], old, new)
            sessions.check_unless_stalled(stalls, start)

    b3 = site.backends[2]
    address = create(site, [b3], config={"traffic.source": "client"})
    gateway = site.free_address()
    site.write("POST", "networks/lan/addresses",
               {"listen_address": gateway, "config": {"traffic.with": address}})
    with contextlib.ExitStack() as stack:
        for device in ("all", "eth0"):
            b3.sysctl(f"net.ipv4.conf.{device}.accept_redirects", 0)
        for node in site.nodes:
            node.sysctl("net.ipv4.ip_forward", 1)
            stack.callback(node.sysctl, "net.ipv4.ip_forward", 0)
        b3.ip(f"route replace {site.client.ipv4} via {gateway}")
        stack.callback(b3.ip, f"route delete {site.client.ipv4}")
        site.with_stalls(scenario)


@pytest.mark.parametrize("frozen", ["holder", "standby"])
def test_no_copy_reaches_a_disabled_target_or_a_former_single_one(site, frozen):
    """A frozen daemon leaves the standby with copies that are older than the edits."""
    def scenario(stalls):
        set_targets(site, disabled, list_targets([b1]))
        set_targets(site, switched, list_targets([b1]))
        old, new, _ = prepare(site, addresses)
        with Sessions(site) as sessions:
            for address, host in zip(addresses, (b1, b1, b2)):
                site.await_backends(address, host)
            set_targets(site, kept, list_targets([b1, b2]))
            streams, datagrams = ([sessions.open(address, style) for address in addresses]
                                  for style in (Idle, Datagrams))
            start = time.time()
            time.sleep(COPIED_S)
            (old if frozen == "holder" else new).traffic.send(signal.SIGSTOP)
            for address, state in ((disabled, "off"), (switched, "drain")):
                set_targets(site, address, list_targets([b1], state=state) + list_targets([b2]))
            if frozen == "standby":
                site.await_backends(switched, b2)
                wait_for("the choice in the store", lambda: all(
                    each["address"] == b2.ipv4 for each in
                    new.records("health")[switched]["targets"] if "choices" in each))
            old.cut_power()
            with contextlib.suppress(ConnectionResetError):
                streams[0].client.send(b"late")
            new.traffic.send(signal.SIGCONT)
            await_held(site, addresses, new)
            site.await_backends(switched, b2)

            if left := find_unreset(streams[:2], "server"):
                stalls.fail(f"these ends still wait: {left}", start)
            with pytest.raises(ConnectionResetError):
                streams[0].server.recv(100)
            assert find_unreset(streams[1:2], "client") == []
            for each in datagrams[:2]:
                each.client.send(b"late")
                server, host = sessions.accept(UDP, b"late")
                server.close()
                assert host is b2 and not is_ready(each.server)
            sessions.check_unless_stalled(stalls, start, [streams[2], datagrams[2]])

    b1, b2, _ = site.backends
    addresses = disabled, switched, kept = [
        create(site, [b1]), create(site, [b1], config=SINGLE), create(site, [b2], config=SINGLE)]
    site.with_stalls(scenario)


def test_both_ends_are_reset_at_the_idle_timeout_and_carried_flows_keep_their_timeouts(site):
    def await_left(session, minimum_s):
        def attempt():
            if (left_s := find_flows(new, [session])[session]) < minimum_s:
                raise Failure(f"{left_s} s")
            return True
        wait_for(f"a timeout of {minimum_s} s", attempt, COMMAND_PAUSE_S)

    def scenario(stalls):
        prepare(site, addresses)
        with Sessions(site) as sessions:
            transfers = [sessions.open(long, style) for style in (Download, Upload)]
            patient = sessions.open(long, Datagrams)
            streams = [sessions.open(address, style) for address in brief
                       for style in (Idle, ClosedByClient)]
            datagrams = [sessions.open(address, Datagrams) for address in brief]
            start = time.time()
            evacuate(site, addresses, old, new)
            spoken = time.monotonic()
            sessions.check_unless_stalled(stalls, start)
            streams += [sessions.open(address, label="not carried") for address in brief]
            for each in transfers:
                each.stop()

            assert is_reset(streams[0].client, IDLE_S + ANSWER_S)
            assert time.monotonic() - spoken >= IDLE_S
            assert find_unreset(streams, "client", "server") == []
            await_no_flows(new, datagrams)
            assert time.monotonic() - spoken < 100, "that is the host's timeout"
            await_left(patient, 800)
            for each in transfers:
                await_left(each, 400000)

    old, new, _ = site.nodes
    short = {"traffic.idle_timeout": str(IDLE_S), f"udp.{PORT}.traffic.udp_timeout": str(IDLE_S)}
    brief = [create(site, site.backends[:1], family, short) for family in FAMILIES]
    long = create(site, site.backends[:1], config={f"udp.{PORT}.traffic.udp_timeout": "1000"})
    addresses = [*brief, long]
    site.with_stalls(scenario)
