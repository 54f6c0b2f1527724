"""`lbctl lb connections` with real connections, and the recipe of doc/how-to/connections.md."""
import contextlib
import json
import re
import signal
import time

import pytest

import carried_lab
import direct_lab
from carried_lab import Sessions, await_held, find_unreset
from fixture import COMMAND_PAUSE_S, FAMILIES, await_text, blocks, running_site
from lab import TWO_CAPABILITIES, Daemon, Failure, wait_for
from needs import require
from peers import UDP, Connections, await_answer, connect, exchange

PAGE = "doc/how-to/connections.md"
LISTINGS = "/internal/traffic/listings"
VIPS = {"ipv4": "192.0.2.80", "ipv6": "2001:db8::80"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network(config={"ipv4.routes": "192.0.2.80/28,192.0.2.128/25",
                             "ipv6.routes": "2001:db8::80/124,2001:db8::100/120"})
    return site


def scripts(heading):
    return ["\n".join(block) for block in blocks(PAGE, heading)]


def attempt_list(node, *words, kind="lb"):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, kind, "connections",
                        *words)


def await_list(node, address, fields, expected, *options, kind="lb", network="lan"):
    """EXPECTED has the values of FIELDS for each connection, in any order."""
    def attempt():
        items = json.loads(node.lbctl(kind, "connections", network, address, "-fjson", *options))
        found = sorted(tuple(item[field] for field in fields.split()) for item in items)
        if found != sorted(expected):
            raise Failure(str(items))
        return True
    wait_for(f"the connections {expected}", attempt, COMMAND_PAUSE_S)


def port_of(client):
    return client.getsockname()[1]


def serve(site, family, **options):
    """Leaves no UDP flow, and no open connection."""
    address = site.create(site.backends[:2], family, **options)
    await_answer(site.client, address, 80)
    return address


def other_than(site, node):
    return next(other for other in site.nodes if other is not node)


@pytest.mark.parametrize("family", FAMILIES)
def test_translated_connections(site, family):
    address = serve(site, family, config={"traffic.source": "node"})
    client = getattr(site.client, family)
    hosts = {host.name: getattr(host, family) for host in site.backends}

    holder = site.holder(address)
    asked = other_than(site, holder)
    with Connections(site.client, [address], 80, 20) as connections:
        names = {port_of(each): answer.backend
                 for each, answer in zip(connections.clients, connections.answers)}
        sources = {peer[1] for server in site.servers for each in list(server.connections)
                   if (peer := each.getpeername())}
        await_list(asked, address, "protocol client_address client_port listen_port backend "
                   "target_address target_port source_address state member",
                   [("tcp", client, port, 80, name, hosts[name], 8080, getattr(holder, family),
                     "established", holder.name) for port, name in names.items()])
        await_list(holder, address, "source_port", [(port,) for port in sources])
        for wanted in "b2", hosts["b2"]:
            await_list(asked, address, "client_port",
                       [(port,) for port, name in names.items() if name == "b2"],
                       "--backend", wanted, "--client", f"{client}/24")
        await_list(asked, address, "client_port", [], "--client", hosts["b1"])
        result = attempt_list(asked, "lan", address, "--limit", "3", "-f", "csv", "-c", "c")
        assert [int(line.rpartition(":")[2]) for line in result.stdout.split()] == sorted(
            names)[:3], result
        assert "17 more connections are left out" in result.stderr, result
        for node, project in (holder, "default"), (holder, "other"), (asked, "default"):
            part = node.request("GET", f"{LISTINGS}/lan/{address}?project={project}")
            assert part["serves"] == ((node, project) == (holder, "default")), part
    await_list(asked, address, "state", [])
    result = attempt_list(site.node, "lan", address, "--backend", "b9")
    assert result.returncode == 1 and "backend: must be the name" in result.stderr, result


def test_a_forward_with_datagrams(site):
    b1, address = site.backends[0], site.free_address()
    site.write("POST", "networks/lan/forwards",
               {"listen_address": address, "config": {"target_address": b1.ipv4}})
    await_answer(site.client, address, 8080)
    with (connect(site.client, address, 8080, UDP) as answered,
          connect(site.client, address, 9, UDP) as unanswered, b1.make_socket("::", UDP) as sink):
        sink.bind(("::", 9))
        exchange(answered)
        unanswered.send(b"?\n")
        await_list(site.node, address, "protocol client_port backend target_port state",
                   [("udp", port_of(answered), "", 8080, "replied"),
                    ("udp", port_of(unanswered), "", 9, "unreplied")],
                   "--backend", b1.ipv4, kind="forward")


@pytest.mark.parametrize("family", FAMILIES)
def test_direct_connections(site, family):
    b1, b2, _ = site.backends
    address = direct_lab.serve(site, [b1], family)
    client, target = getattr(site.client, family), getattr(b1, family)
    fields = "client_address client_port source_address backend target_address state"
    with Connections(site.client, [address], direct_lab.PORT, 3) as connections:
        def expect(shown, name, *options):
            await_list(site.node, address, fields,
                       [(shown, port_of(each), shown, name, target, "established")
                        for each in connections.clients], *options)

        expect(client if family == "ipv4" else "", "b1")
        expect(client, "b1", "--client", client, "--backend", "b1")
        await_list(site.node, address, fields, [], "--client", target)
        direct_lab.set_backends(site, address, direct_lab.direct_backend(b2, family))
        expect(client, "", "--client", client)
        result = attempt_list(site.node, "lan", address, "--client", f"{client}/24")
        assert ("only a hash" in result.stderr) == (family == "ipv6"), result
    await_list(site.node, address, fields, [])


@pytest.mark.parametrize("mode, address", [("nat", "203.0.113.1"), ("direct", "203.0.113.2")])
def test_several_nodes_serve_behind_bgp(site, mode, address, keep_for_test):
    """The client's route stands in for a router's."""
    b1, path = site.backends[0], "networks/routed"
    site.write("POST", "networks", {"name": "routed", "type": "lan", "config": {
        "traffic.announce": "bgp", "ipv4.routes": "203.0.113.0/24"}})
    cleanup = keep_for_test(contextlib.ExitStack())
    cleanup.callback(site.write, "DELETE", path)
    direct_lab.create(site, [b1], config={"traffic.mode": mode}, address=address, network="routed")
    cleanup.callback(site.write, "DELETE", f"{path}/load-balancers/{address}")

    def expect(nodes):
        await_list(site.node, address, "client_port member",
                   [(port_of(each), node.name) for each, node in zip(clients, nodes)],
                   network="routed")

    clients = []
    for node in site.nodes:
        site.client.ip(f"route replace {address} via {node.ipv4}")
        await_answer(site.client, address, direct_lab.PORT)
        clients.append(cleanup.enter_context(connect(site.client, address, direct_lab.PORT)))
        exchange(clients[-1])
    expect(site.nodes)
    if mode == "direct":
        def moves():
            exchange(clients[0])
            return node.lbctl("lb", "connections", "routed", address, "-f", "csv", "-c",
                              "n").split() == [node.name] * 2
        wait_for("the first connection to follow the route", moves, COMMAND_PAUSE_S)
    else:
        node.member.lbctl("cluster", "evacuate", node.name)
        cleanup.callback(node.member.lbctl, "cluster", "restore", node.name)
        expect(site.nodes[:1])


def list_ages(node, address):
    return [item.get("age")
            for item in json.loads(node.lbctl("lb", "connections", address, "-fjson"))]


def test_ages(site, keep_for_test):
    address = serve(site, "ipv4")
    direct = direct_lab.serve(site, site.backends[:1], "ipv4")
    holder = site.holder(address)
    keep_for_test(Connections(site.client, [address], 80, 1))
    assert list_ages(site.node, address) == [None]

    holder.sysctl("net.netfilter.nf_conntrack_timestamp", 1)
    start = int(time.time()) - 1
    keep_for_test(Connections(site.client, [address], 80, 1))
    keep_for_test(Connections(site.client, [direct], direct_lab.PORT, 1))
    for each in address, direct:
        age, = wait_for("an age", lambda: [age for age in list_ages(site.node, each)
                                           if age is not None and age >= 2], COMMAND_PAUSE_S)
        assert age <= time.time() - start

    other = other_than(site, holder)
    other.sysctl("net.netfilter.nf_conntrack_timestamp", 1)
    site.node.lbctl("lb", "move", address, other.name)
    assert list_ages(site.node, address) == [None, None]


@pytest.mark.parametrize("family", FAMILIES)
def test_ending_resets_both_ends(site, family):
    b1, b2, b3 = site.backends
    address, spared = (carried_lab.create(site, [b1, b2], family) for _ in range(2))
    for each in address, spared:
        await_answer(site.client, each, 80)
    holder = site.holder(address)
    other = other_than(site, holder)

    def end(sessions, *options):
        said = other.lbctl("lb", "connections", address, "--end", *options)
        assert int(said.split()[0]) == len(sessions), said
        assert find_unreset(sessions, "client", "server") == []

    with Sessions(site) as sessions:
        opened = [sessions.open(address) for _ in range(30)]
        of_b1, of_b2 = ([each for each in opened if each.host is host] for host in (b1, b2))
        of_spared = [sessions.open(spared)]
        end([], "--client", getattr(b3, family))
        end(of_b1, "--backend", "b1", "--client", getattr(site.client, family))
        sessions.check(of_b2 + of_spared)

        # No copy brings an ended connection back.
        other.lbctl("lb", "move", address, other.name)
        await_list(other, address, "client_port", [(each.port,) for each in of_b2])
        end(of_b2, "--all")
        sessions.check([*of_spared, sessions.open(address)])


def test_ending_a_forward_s_datagrams(site):
    address = site.free_address()
    site.write("POST", "networks/lan/forwards",
               {"listen_address": address, "config": {"target_address": site.backends[0].ipv4}})
    await_answer(site.client, address, 8080)
    with connect(site.client, address, 8080, UDP) as client:
        exchange(client)
        assert site.node.lbctl("forward", "connections", address, "--end", "--all", "-f", "csv",
                               "-c", "p").split().count("udp:8080") == 1
        await_list(site.node, address, "protocol", [], kind="forward")
        exchange(client)


def test_direct_connections_are_not_ended(site):
    address = direct_lab.serve(site, site.backends[:1], "ipv4")
    with Connections(site.client, [address], direct_lab.PORT, 1) as connections:
        result = attempt_list(site.node, address, "--end", "--all")
        assert result.returncode == 1 and "disable it" in result.stderr, result
        connections.check()


def test_the_examples(site):
    address = serve(site, "ipv4", address=VIPS["ipv4"])
    with Connections(site.client, [address], 80, 20) as connections:
        n_b1 = sum(answer.backend == "b1" for answer in connections.answers)
        found = [site.shell(site.node, script).count("established")
                 for script in scripts("List the open connections") +
                 scripts("Find a client, or the clients of a backend")]
        ending, = scripts("End connections")
        assert "20 connections ended" in site.shell(site.node, ending)
    assert found == [20, n_b1, 20]


def start_log(node):
    """Follows the recipe, with its files in the lab's folder. Returns what reads the log."""
    def localize(script):
        for folder in "/etc/modules-load.d/", "/etc/sysctl.d/", "/etc/", "/var/log/ulog/":
            script = script.replace(folder, prefix)
        return script.replace('"syslog"', f'"{node.log("ulogd")}"')

    prefix = f"{node.lab.folder}/{node}-"
    steps = localize("\n".join(scripts("Keep a log")[1:-1]))  # The others need apt and systemd.
    node.run("bash", "-ec", "\n".join([steps, re.search("ExecStartPre=(.*)", steps)[1]]))
    node.run("conntrack", "-F")  # Flows from before these rules would still be reported.
    daemon = Daemon(node, "ulogd", *TWO_CAPABILITIES, "ulogd", "-l", "3", "-c",
                    f"{prefix}ulogd.conf")
    daemon.start()
    await_text("ulogd's log", daemon.log.read_text, "initialization finished")
    reading, = scripts("Read the log")
    return lambda: [line.split("\t")
                    for line in node.run("bash", "-ec", localize(reading)).splitlines()]


@pytest.fixture(scope="module")
def readers(shared_site):
    require("ulogd", "jq", "conntrack")
    return {node: start_log(node) for node in shared_site.nodes}


def await_line(read, port):
    line, = wait_for("the line", lambda: [line for line in read() if line[2] == str(port)])
    return line


def is_reset(site, client, address, backend):
    """True for a flow through which lbtrafficd resets a client of an earlier test's deleted VIP."""
    return client in (site.client.ipv4, site.client.ipv6) and backend == address


def download(client, size):
    client.sendall(b"PAD %d\n" % size)
    with client.makefile("rb") as answer:
        assert len(answer.readline()) > size


def test_the_log(site, readers):
    b1 = site.backends[0]
    for family, address in VIPS.items():
        site.create([b1], family, address=address, config={"healthcheck": "true"})
        await_answer(site.client, address, 80)

    start = int(time.time())
    with Connections(site.client, list(VIPS.values()), 80, 2) as connections:
        ports = [port_of(each) for each in connections.clients]
        for each in connections.clients:
            download(each, 50000)
        time.sleep(1)
    # The flows would stay for a minute, as would those of the health checks.
    for node in site.nodes:
        node.run("conntrack", "-F")
    for (family, address), port in zip(VIPS.items(), ports):
        line = await_line(readers[site.holder(address)], port)
        assert line[1:6] == [getattr(site.client, family), str(port), address, "80",
                             getattr(b1, family)], line
        assert 1 <= int(line[6]) <= time.time() - start + 1, line
        assert 0 < int(line[7]) < 10000 and 50000 < int(line[8]) < 60000, line
    assert {line[3] for read in readers.values() for line in read()
            if not is_reset(site, line[1], line[3], line[5])} == set(VIPS.values())


def test_a_carried_connection_is_listed_once_and_logged_by_each_holder(site, readers):
    address = serve(site, "ipv4", address="192.0.2.81")
    former = site.holder(address)
    holder = other_than(site, former)
    with connect(site.client, address, 80) as client:
        port = port_of(client)
        download(client, 20000)
        former.member.lbctl("cluster", "evacuate", former.name)
        await_list(former, address, "client_port state member",
                   [(port, "established", holder.name)])
        assert 20000 < int(await_line(readers[former], port)[8]) < 30000
        download(client, 50000)
    holder.run("conntrack", "-F")
    assert 50000 < int(await_line(readers[holder], port)[8]) < 60000
    former.member.lbctl("cluster", "restore", former.name)
    site.lab.await_serving()


def start_converted_log(node, folder):
    """Runs the commands of the unit that `lbctl convert` has written below FOLDER."""
    settings = folder / f"{node}.conf"
    path = folder / f"{node}.json"
    settings.write_text((folder / "etc/lbstate/connection-log.conf").read_text()
                        .replace("/var/log/ulog/connections.json", str(path))
                        .replace('"syslog"', f'"{node.log("converted-ulogd")}"'))
    unit = (folder / "etc/systemd/system/lbstate-connection-log.service").read_text()
    # The table of the recipe would hide these flows.
    node.run("nft", "add table inet connection_log; delete table inet connection_log")
    for command in re.findall("ExecStartPre=(.*)", unit):
        node.run(*command.replace("/etc/", f"{folder}/etc/").split())
    node.run("conntrack", "-F")  # Flows from before these rules would still be reported.
    daemon = Daemon(node, "converted-ulogd", *TWO_CAPABILITIES, "ulogd", "-l", "3", "-c", settings)
    daemon.start()
    await_text("ulogd's log", daemon.log.read_text, "initialization finished")
    return lambda: [json.loads(line) for line in path.read_text().split("\n")[:-1]]


def test_the_log_of_converted_frontends(site):
    require("ulogd", "conntrack")
    logged, other = ["192.0.2.83", "2001:db8::83"], "192.0.2.84"
    folder = site.lab.folder / "converted"
    folder.mkdir()
    (folder / "haproxy.cfg").write_text(
        f"listen a\n bind {logged[0]}:80,{logged[1]}:80-81\n log /dev/log local0\n"
        f" server b b:80\nlisten c\n bind {other}:80\n server b b:80\n")
    site.node.lbctl("convert", folder / "haproxy.cfg", "--host=b=192.0.2.4,2001:db8::4",
                    "--local-files", folder)
    readers = [start_converted_log(node, folder) for node in site.nodes]
    for family, address in zip(("ipv4", "ipv6", "ipv4"), [*logged, other]):
        serve(site, family, address=address, config={"healthcheck": "true"})

    def end_flow(address):
        with connect(site.client, address, 80) as client:
            download(client, 50000)
            port = port_of(client)
        for node in site.nodes:
            node.run("conntrack", "-F")
        return port

    def find(address, port):
        return [line for read in readers for line in read()
                if (line["dest_ip"], line["orig.l4.sport"]) == (address, port)]

    end_flow(other)
    for address in logged:
        port = end_flow(address)
        line = wait_for("the line", lambda: find(address, port))[0]
        assert 50000 < line["reply.raw.pktlen"] < 60000 and line["flow.start.sec"] > 0, line
    assert {line["dest_ip"] for read in readers for line in read()
            if not is_reset(site, line["src_ip"], line["dest_ip"], line["reply.ip.saddr.str"])
            } == set(logged)


def test_a_stand_in_lists_without_a_majority(site):
    """It comes last, because it ends a node."""
    site.use_default_failover()
    address = serve(site, "ipv4")
    holder = site.holder(address)
    other = other_than(site, holder)
    holder.traffic.stop(signal.SIGKILL)
    holder.store.stop(signal.SIGKILL)
    # The rules of the killed daemon still serve a client that hasn't heard the announcement.
    await_held(site, [address], other)
    with Connections(site.client, [address], 80, 1) as connections:
        await_list(other, address, "client_port member",
                   [(port_of(connections.clients[0]), other.name)])
