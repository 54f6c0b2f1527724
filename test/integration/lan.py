"""Networks of type lan: who may have an address, and lbctl's commands for their backends."""
import concurrent.futures
import json
import subprocess

import pytest

from api_v2_common import (equal, expect, get, lb_op, make_networks, op, ovn, refused, revision,
                           transact)
from cluster import CURRENT, running_cluster, wait_for

NETWORKS = "/2.0/networks"
WEB = f"{NETWORKS}/lan/load-balancers/192.0.2.80"


def lbs(network, project="default"):
    return f"{NETWORKS}/{network}/load-balancers?project={project}"


def forwards(network, project="default"):
    return f"{NETWORKS}/{network}/forwards?project={project}"


def at(address, **fields):
    return {"listen_address": address, **fields}


def lan(name, routes, **config):
    return {"name": name, "type": "lan", "config": {"ipv4.routes": routes, **config}}


def take_free(server, collection, any_address="0.0.0.0"):
    return expect(201, server, "POST", collection, at(any_address)).body["listen_address"]


def command(server, line):
    return [CURRENT.lbctl, "--socket", server.socket, *line.split()]


def lbctl(server, line, code=0, text=""):
    """Runs the command once. Returns its output; TEXT must be in its error."""
    result = subprocess.run(command(server, line), capture_output=True, text=True, input="")
    assert result.returncode == code and text in result.stderr, (line, result)
    return result.stdout


def backends(server, *fields, path=WEB):
    return [tuple(b[field] for field in fields) for b in get(server, path)["backends"]]


def ports(server, path=WEB):
    return [(p["protocol"], p["listen_port"], p["target_backend"])
            for p in get(server, path)["ports"]]


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    make_networks(server)
    return server


def test_two_commands_make_a_load_balancer(server):
    lbctl(server, "network create lan --type lan ipv4.routes=192.0.2.80/28")
    before = revision(server)
    lbctl(server, "lb create lan 192.0.2.80 --port tcp:80 --backend 192.0.2.4:8080 "
                  "--backend 192.0.2.5:8080 healthcheck=true")
    equal(revision(server), before + 1)
    equal(get(server, WEB)["config"], {"healthcheck": "true"})
    equal(backends(server, "target_address", "target_port"),
          [("192.0.2.4", "8080"), ("192.0.2.5", "8080")])
    equal(ports(server), [("tcp", "80", ["192.0.2.4:8080", "192.0.2.5:8080"])])

    network = server.get("/1.0/networks/lan")
    equal((network["config"], network["used_by"]),
          ({"ipv4.routes": "192.0.2.80/28"}, ["/1.0/networks/lan/load-balancers/192.0.2.80"]))
    state = server.get("/1.0/networks/lan/state")
    equal((state["state"], state["ovn"], server.get("/1.0/networks/lan/leases")), ("up", None, []))
    equal(lbctl(server, "lb list --format csv --columns nl"), "lan,192.0.2.80\n")


def test_short_forms_have_lists_and_ipv6(server):
    path = f"{NETWORKS}/lan/load-balancers/2001:db8::80"
    names = ["[2001:db8::4]:8080", "2001:db8::5", "2001:db8::6", "[2001:db8::7]:1+2-3"]
    lbctl(server, "network set lan ipv6.routes=2001:db8::80/124")
    lbctl(server, "lb create lan 2001:db8::80 --port tcp:80,81-82 --port udp:53-55 --backend "
                  "[2001:DB8:0::4]:8080 --backend 2001:db8::5 --backend [2001:db8::6] "
                  "--backend [2001:db8::7]:1,2-3")
    equal(backends(server, "target_port", path=path), [("8080",), ("",), ("",), ("1,2-3",)])
    equal(ports(server, path), [("tcp", "80,81-82", names), ("udp", "53-55", names)])
    lbctl(server, "lb backend weight lan 2001:db8::80 2001:db8:0:0::4 7")
    equal(backends(server, "weight", path=path), [(7,), (1,), (1,), (1,)])

    before = revision(server)
    for word in "", "web", "192.0.2.4:", "192.0.2.4:http", "[::4", "[::4]80", "[::4]:", "1" * 99:
        lbctl(server, f"lb create lan 192.0.2.81 --backend={word}", 2, "isn't an IP address")
    for word in "80", "tcp", "tcp:", "sctp:80", "tcp:www":
        lbctl(server, f"lb create lan 192.0.2.81 --port {word}", 2, "A port must be")
    lbctl(server, "lb create lan 192.0.2.81" + " --port tcp:1" * 1001, 2, "more than 1000 times")
    lbctl(server, "lb create lan 192.0.2.81 --port tcp:65536", 1, "port")
    equal(revision(server), before)


def test_one_command_changes_a_backend(server):
    def backend(verb, words, *result):
        lbctl(server, f"lb backend {verb} lan 192.0.2.80 {words}", *result)

    lbctl(server, "lb port add lan 192.0.2.80 udp 53 192.0.2.4:8080")
    backend("add", "192.0.2.6:8080 --weight 5")
    backend("add", "dns 192.0.2.4 5353 --port udp:53")
    backend("add", "spare 192.0.2.9")
    equal(ports(server), [("tcp", "80", ["192.0.2.4:8080", "192.0.2.5:8080", "192.0.2.6:8080"]),
                          ("udp", "53", ["192.0.2.4:8080", "192.0.2.6:8080", "dns"])])
    backend("weight", "192.0.2.4:5353 1000")
    backend("drain", "192.0.2.4")
    backend("disable", "spare")
    equal(backends(server, "weight", "state"),
          [(1, "drain"), (1, "active"), (5, "active"), (1000, "drain"), (1, "off")])

    before = revision(server)
    backend("add", "192.0.2.7 --port tcp:53", 1, "Its ports: tcp:80 udp:53")
    backend("add", "192.0.2.6:8080", 1, "Duplicate name")
    backend("add", "192.0.2.7 --weight 0", 2, "1 to 1000")
    backend("weight", "dns 1001", 2, "1 to 1000")
    backend("drain", "192.0.2.4:1", 1, "No matching backend")
    backend("remove", "dns", 1, "--detach")
    equal(revision(server), before)

    backend("enable", "dns")
    backend("remove", "192.0.2.6 --detach")
    equal(backends(server, "name", "weight", "state"),
          [("192.0.2.4:8080", 1, "drain"), ("192.0.2.5:8080", 1, "active"),
           ("dns", 1000, "active"), ("spare", 1, "off")])
    equal([names for *_, names in ports(server)],
          [["192.0.2.4:8080", "192.0.2.5:8080"], ["192.0.2.4:8080", "dns"]])


def test_waiting_ends_with_the_holders_report(keep_for_test):
    """The test reports in place of lbtrafficd. A server then stores holders and problems by itself,
    so it can't be the one whose revisions the other tests compare."""
    server = keep_for_test(running_cluster(CURRENT)).members[0]
    lbctl(server, "network create lan --type lan ipv4.routes=192.0.2.80/28")
    lbctl(server, "lb create lan 192.0.2.80 --port tcp:80 --backend 192.0.2.5:8080")
    lbctl(server, "lb backend add lan 192.0.2.80 spare 192.0.2.9")
    wait = "lb backend wait lan 192.0.2.80 192.0.2.5"

    def start_waiting():
        waiter = subprocess.Popen(command(server, f"{wait} --timeout 110"), text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert "No lbtrafficd holds the address" in waiter.stderr.readline()
        return waiter

    def report(drained, record_revision):
        def is_stored():
            server.call("POST", "/internal/traffic/lease",
                        {"phase": "serving", "level": 5, "routes": ["192.0.2.80/28"]})
            server.call("POST", "/internal/traffic/health", {"reports": [{
                "project": "default", "network": "lan", "name": "192.0.2.80", "record": {
                    "targets": [], "drained": drained, "record_revision": record_revision}}]})
            return server.count("SELECT count(*) FROM traffic_health")
        wait_for("the report to be stored", is_stored)

    lbctl(server, wait, 1, "is active")
    lbctl(server, "lb backend drain lan 192.0.2.80 192.0.2.5")
    with start_waiting() as waiter:
        lbctl(server, "lb backend enable lan 192.0.2.80 192.0.2.5")
        assert "is active" in waiter.stderr.read()
        equal(waiter.wait(), 1)

    lbctl(server, "lb backend drain lan 192.0.2.80 192.0.2.5")
    drain = get(server, WEB)["revision"]
    with start_waiting() as waiter:
        report(["spare"], drain)
        report(["192.0.2.5:8080"], drain - 2)  # About the first drain.
        lbctl(server, f"{wait} --timeout 1", 4)
        equal(waiter.poll(), None)
        report(["192.0.2.5:8080"], drain)
        equal((waiter.stdout.read(), waiter.wait()), ("Backend 192.0.2.5 is drained\n", 0))
    lbctl(server, wait)


def test_concurrent_commands_lose_no_change(server):
    hosts = [f"192.0.2.{i}" for i in range(20, 28)]
    lbctl(server, "lb create lan 192.0.2.82 --port tcp:80")
    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(lambda host: lbctl(server, f"lb backend add lan 192.0.2.82 {host}"), hosts))
    equal(sorted(ports(server, f"{NETWORKS}/lan/load-balancers/192.0.2.82")[0][2]), hosts)


def test_backups_survive_other_clients(server):
    path = f"{NETWORKS}/lan/load-balancers/192.0.2.83"
    file = server.state.parent / "backups.yaml"

    def marks():
        return [backend.get("backup") for backend in get(server, path)["backends"]]

    lbctl(server, "lb create lan 192.0.2.83 --port tcp:80 --backend 192.0.2.4")
    lbctl(server, "lb backend add lan 192.0.2.83 spare 192.0.2.5 --backup")
    equal(marks(), [None, True])
    assert "192.0.2.5 (backup)" in " ".join(lbctl(server, "lb list lan").split())
    record = json.loads(lbctl(server, f"query {path.replace('2.0', '1.0', 1)}"))
    assert "backup" not in record["backends"][1]
    record["backends"].reverse()
    expect(200, server, "PUT", path.replace("2.0", "1.0", 1), record)
    equal(marks(), [True, None])

    lbctl(server, f"export --format yaml {file}")
    lbctl(server, "lb backend backup lan 192.0.2.83 spare yes", 2, "true or false")
    lbctl(server, "lb backend backup lan 192.0.2.83 spare false")
    lbctl(server, "lb backend backup lan 192.0.2.83 192.0.2.4 true")
    equal(marks(), [None, True])
    changes = lbctl(server, f"apply --dry-run {file}")
    assert "backends[spare].backup" in changes, changes
    lbctl(server, f"apply {file}")
    equal(marks(), [True, None])
    refused(400, "backends[0].backup", server, "PATCH", path, {"backends": [{"backup": "true"}]})
    lbctl(server, "lb delete lan 192.0.2.83")


def test_bad_records_are_refused(server):
    for key, value in [("network", "up"), ("traffic.serve", "true"), ("ipv4.routes", "10.0.0.1/8"),
                       ("parent", "a b"), ("tunnel.a.id", "1"), ("volatile.a", "1")]:
        refused(400, f"config.{key}", server, "PATCH", f"{NETWORKS}/lan", {"config": {key: value}})
    refused(400, "config.network", server, "POST", NETWORKS, ovn("behind", "lan"))
    refused(400, "listen_address", server, "POST", lbs("lan"), at("192.0.2.96"))
    for target in "192.0.2.81", "127.0.0.1", "0.0.0.0", "224.0.0.1", "255.255.255.255", "fd00::1":
        refused(400, "backends[0].target_address", server, "POST", lbs("lan"),
                at("192.0.2.81", backends=[{"name": "b", "target_address": target}]))
        refused(400, "config.target_address", server, "POST", forwards("lan"),
                at("192.0.2.81", config={"target_address": target}))
        port = {"protocol": "tcp", "listen_port": "1", "target_address": target}
        refused(400, "ports[0].target_address", server, "POST", forwards("lan"),
                at("192.0.2.81", ports=[port]))
    for path in "up", "/a b", "/a\r\nHost: b", "/\u00e4", "/a#b", "/" * 1025:
        refused(400, "config.healthcheck.http_path", server, "PATCH", WEB,
                {"config": {"healthcheck.http_path": path}})
    for key in ("traffic.affinity", "traffic.close_offline", "traffic.keep_connections",
                "traffic.preserve_source"):
        refused(400, f"config.{key}", server, "PATCH", WEB, {"config": {key: "maybe"}})
        expect(200, server, "PATCH", WEB, {"config": {key: "true"}})
    for value in "0", "-1", "1000001", "30s":
        refused(400, "config.traffic.idle_timeout", server, "PATCH", WEB,
                {"config": {"traffic.idle_timeout": value}})
    answer = expect(400, server, "PATCH", WEB, {"config": {"traffic.idle_timeout": "5s"}})
    assert "Give the seconds as a plain number from 1 to 1000000" in str(answer.body), answer
    for value in "1", "1000000", "":
        expect(200, server, "PATCH", WEB, {"config": {"traffic.idle_timeout": value}})
    for key in "traffic.close_offline", "traffic.source":
        answer = expect(400, server, "PATCH", WEB.replace("2.0", "1.0", 1), {"config": {key: "x"}})
        assert key in answer.body["error"], answer
    for subnets in ("lan", "10.0.0.1/8", "10.0.0.0/33", "10.0.0.0/8,", "fd00::/8",
                    ",".join(["10.0.0.1"] * 1025)):
        refused(400, "config.traffic.allow", server, "PATCH", WEB,
                {"config": {"traffic.allow": subnets}})
        refused(400, "config.traffic.allow", server, "POST", forwards("lan"),
                at("192.0.2.81", config={"traffic.allow": subnets}))
    members = [f"n{i}" for i in range(17)]
    for key, values in (("with", ("web", "192.0.2.80", "0.0.0.0", "192.0.2.81,192.0.2.82")),
                        ("prefer", ("n1,", "n1 n2", "n1,n2,n1", ",".join(members)))):
        for value in values:
            refused(400, f"config.traffic.{key}", server, "PATCH", WEB,
                    {"config": {f"traffic.{key}": value}})
    for other, preferred in ("fd00::1", ",".join(members[:16])), ("", ""):
        expect(200, server, "PATCH", WEB,
               {"config": {"traffic.with": other, "traffic.prefer": preferred}})
    for subnets in ",".join(["10.0.0.1"] * 1024), "fd00::/8, 10.0.0.0/8", "":
        expect(200, server, "PATCH", WEB, {"config": {"traffic.allow": subnets}})
    for target in WEB, f"{NETWORKS}/lan":
        refused(400, "config.traffic.source", server, "PATCH", target,
                {"config": {"traffic.source": "proxy"}})
    for source, preserves in ("listen", "true"), ("node", "yes"), ("client", "false"):
        refused(400, "config.traffic.source", server, "PATCH", WEB,
                {"config": {"traffic.source": source, "traffic.preserve_source": preserves}})
    for source, preserves in ("client", "true"), ("node", "false"), ("", "true"):
        expect(200, server, "PATCH", WEB,
               {"config": {"traffic.source": source, "traffic.preserve_source": preserves}})
    for path in "/" * 1024, "/up?deep=1&a=%20":
        expect(200, server, "PATCH", WEB, {"config": {"healthcheck.http_path": path}})


def test_a_staged_record_needs_a_network_without_bgp(server):
    staged, bgp = ({"config": {key: value}} for key, value in (("traffic.staged", "true"),
                                                               ("traffic.announce", "bgp")))
    problem = refused(400, "config.traffic.staged", server, "PATCH", WEB,
                      {"config": {"traffic.staged": "false"}})
    assert "lbctl take-over" in problem["detail"]
    for value in "true", "yield":
        expect(200, server, "PATCH", WEB, {"config": {"traffic.staged": value}})
        problem = refused(400, "config.traffic.announce", server, "PATCH", f"{NETWORKS}/lan", bgp)
        assert "Change 192.0.2.80 first" in problem["detail"]
    expect(200, server, "PATCH", WEB, {"config": {"traffic.staged": ""}})
    expect(200, server, "PATCH", f"{NETWORKS}/lan", bgp)
    refused(400, "config.traffic.staged", server, "PATCH", WEB, staged)
    refused(400, "config.traffic.staged", server, "POST", forwards("lan"),
            at("192.0.2.81", **staged))
    expect(200, server, "PATCH", f"{NETWORKS}/lan", {"config": {"traffic.announce": ""}})


def test_other_ports_need_nat_and_a_network_without_bgp(server):
    key = "traffic.other_ports"

    def config(name, value):
        return {"config": {name: value}}

    node, bgp = config(key, "node"), config("traffic.announce", "bgp")
    network, record = f"{NETWORKS}/both", f"{NETWORKS}/both/load-balancers/192.0.2.240"
    expect(201, server, "POST", NETWORKS, lan("both", "192.0.2.240/31"))
    expect(201, server, "POST", lbs("both"), at("192.0.2.240", **node))
    refused(400, f"config.{key}", server, "PATCH", record, config(key, "open"))
    refused(400, f"config.{key}", server, "POST", forwards("both"), at("192.0.2.241", **node))
    refused(400, f"config.{key}", server, "PATCH", record, config("traffic.mode", "direct"))
    problem = refused(400, "config.traffic.announce", server, "PATCH", network, bgp)
    assert "Change the load balancer 192.0.2.240 first" in problem["detail"]
    expect(200, server, "PATCH", record, {"config": {key: "closed", "traffic.mode": "direct"}})
    problem = refused(400, f"config.{key}", server, "PATCH", record, node)
    assert "traffic.mode=nat" in problem["detail"]
    expect(200, server, "PATCH", record, config("traffic.mode", ""))
    expect(200, server, "PATCH", network, bgp)
    assert "without BGP" in refused(400, f"config.{key}", server, "PATCH", record, node)["detail"]
    for target in record, network:
        expect(204, server, "DELETE", target)


@pytest.mark.parametrize("kind", ["load-balancers", "forwards", "addresses"])
def test_a_prefix_length_has_limits(server, kind):
    key, records = "traffic.prefix_length", f"{NETWORKS}/far/{kind}"
    expect(201, server, "POST", NETWORKS,
           lan("far", "203.0.113.0/29", **{"ipv6.routes": "2001:db8:9::/64"}))
    for address, shortest, longest in ("203.0.113.2", 8, 32), ("2001:db8:9::2", 32, 128):
        expect(201, server, "POST", records, at(address, config={key: str(shortest)}))
        expect(200, server, "PATCH", f"{records}/{address}", {"config": {key: str(longest)}})
        for wrong in 0, shortest - 1, longest + 1, -24, "/24", "255.255.255.0":
            problem = refused(400, f"config.{key}", server, "PATCH", f"{records}/{address}",
                              {"config": {key: str(wrong)}})
            assert f"from {shortest} to {longest}" in problem["detail"]
        expect(204, server, "DELETE", f"{records}/{address}")
    expect(204, server, "DELETE", f"{NETWORKS}/far")


def test_direct_return_refuses_what_it_cannot_serve(server):
    def direct(listen_port, target_port="", protocol="tcp", **config):
        backends = [{"name": "idle", "target_address": "192.0.2.5", "target_port": "1"},
                    {"name": "b", "target_address": "192.0.2.4", "target_port": target_port}]
        ports = [{"protocol": protocol, "listen_port": listen_port, "target_backend": ["b"]}]
        return at("192.0.2.81", backends=backends, ports=ports,
                  config={"traffic.mode": "direct", **config})

    def is_refused(field, reason, record):
        problem = refused(400, field, server, "POST", lbs("lan"), record)
        assert reason in problem["detail"], problem

    for reason in "only TCP", "on another listen address":
        is_refused("ports[0].protocol", reason, direct("53", protocol="udp"))
    for ports in ("80", "8080"), ("80,81", "80"), ("80,81", "81,80"), ("80-83", "80-82,84"):
        is_refused("backends[1].target_port", "changes no port", direct(*ports))
    for key, value in ("source", "node"), ("source", "listen"), ("preserve_source", "false"):
        is_refused(f"config.traffic.{key}", "the client's address",
                   direct("80", **{f"traffic.{key}": value}))
    is_refused("config.traffic.idle_timeout", "whether a connection is idle",
               direct("80", **{"traffic.idle_timeout": "60"}))
    is_refused("config.traffic.keep_connections", "always go on",
               direct("80", **{"traffic.keep_connections": "false"}))
    refused(400, "config.traffic.mode", server, "PATCH", WEB, {"config": {"traffic.mode": "dsr"}})
    refused(400, "config.traffic.announce", server, "PATCH", f"{NETWORKS}/lan",
            {"config": {"traffic.announce": "ospf"}})
    for record in (direct("80"), direct("80", "80"), direct("80-83,443", "80,81-83,443"),
                   direct("80", **{"traffic.source": "client"}),
                   direct("80", **{"traffic.keep_connections": "true"})):
        expect(201, server, "POST", lbs("lan"), record)
        expect(204, server, "DELETE", f"{NETWORKS}/lan/load-balancers/192.0.2.81")


@pytest.mark.parametrize("collection", (lbs("lan"), forwards("lan")))
def test_udp_timeouts_name_ports_and_have_limits(server, collection):
    def record(times, *lists):
        target = {"target_address": "192.0.2.4"} if collection == forwards("lan") else {}
        ports = [("tcp", "22"), *(("udp", str(listen_port)) for listen_port in lists)]
        return at("192.0.2.81",
                  config={f"{form}traffic.udp_timeout": value for form, value in times.items()},
                  ports=[{"protocol": protocol, "listen_port": listen_port, **target}
                         for protocol, listen_port in ports])

    def is_refused(form, reason, *arguments):
        problem = refused(400, f"config.{form}traffic.udp_timeout", server, "POST", collection,
                          record(*arguments))
        assert reason in problem["detail"], problem

    many = {f"udp.{port}.": "60" for port in range(100, 165)}
    for form in "", "udp.53.":
        for value in "0", "1000001", "30s":
            is_refused(form, "1000000", {form: value}, 53)
    is_refused("tcp.22.", "only for UDP", {"tcp.22.": "60"}, 22)
    is_refused("udp.22.", "no listen port udp/22", {"udp.22.": "60"}, 53)
    is_refused("udp.54.", "one port specification", {"udp.53.": "60", "udp.54.": "5"}, "53-54")
    is_refused("udp.53.", "At most 1024", {"udp.1001.": "60", "udp.53.": "5"}, 53, "1001-2024")
    is_refused("udp.164.", "At most 64", many, *range(100, 165))
    del many["udp.164."]
    for accepted in (record({"": "1000000", "udp.53.": "1"}, 53, "1001-60000"),
                     record({"udp.1001.": "60", "udp.53.": "5"}, 53, "1001-2023"),
                     record(many, *range(100, 165))):
        created = expect(201, server, "POST", collection, accepted).body
        assert created["config"] == accepted["config"]
        expect(204, server, "DELETE", f"{collection.split('?')[0]}/192.0.2.81")


@pytest.mark.parametrize("noun, keys, survive, code, text", [
    ("lb", (), "yes", "copied", "survive a move\n"),
    ("lb", ("traffic.source=node",), "no", "node_source", "end at a move, because backends see"),
    ("forward", ("traffic.udp_timeout=55",), "yes", "copied",
     "survive a move\nUDP timeout: 60 s, rounded up from 55 s\n"),
    ("forward", ("traffic.keep_connections=false",), "no", "switched_off",
     "end at a move, because traffic.keep_connections is false\n"),
    ("address", (), "no", "floating", "end at a move, because they belong to a program")])
def test_info_says_whether_connections_survive_a_move(server, noun, keys, survive, code, text):
    record = "lan", "192.0.2.81"
    server.lbctl(noun, "create", *record, *keys)
    assert f"\nOpen connections: {text}" in server.lbctl(noun, "info", *record)
    outcome = json.loads(server.lbctl(noun, "info", *record, "-f", "json"))["connections_at_move"]
    assert (outcome["survive"], outcome["code"]) == (survive, code)
    server.lbctl(noun, "delete", *record)


def test_routes_keep_their_records(server):
    for routes in "192.0.2.88/29", "":
        problem = refused(400, "config", server, "PATCH", f"{NETWORKS}/lan",
                          {"config": {"ipv4.routes": routes}})
        assert 'load balancer "192.0.2.80"' in problem["detail"], problem
    expect(400, server, "DELETE", f"{NETWORKS}/lan")
    expect(200, server, "PATCH", f"{NETWORKS}/lan", {"config": {"ipv4.routes": "192.0.2.80/29"}})


def test_an_address_has_one_served_record(server):
    transact(server, [op("create", "project", record={"name": "p", "config": {
                         "features.networks": "true"}}),
                      op("create", "network", record=lan("a", "198.18.0.0/29")),
                      op("create", "network", record=lan("b", "198.18.0.0/29"), project="p"),
                      lb_op("create", record=at("0.0.0.0"), network="a")])
    equal(take_free(server, forwards("a")), "198.18.0.1")
    for address in "198.18.0.0", "198.18.0.1":
        for collection in lbs("a"), forwards("a"), lbs("b", "p"), forwards("b", "p"):
            refused(409, "listen_address", server, "POST", collection, at(address))

    # The records of an OVN network count only while it is served.
    serve = "PATCH", f"{NETWORKS}/ovn0", {"config": {"traffic.serve": "true"}}
    expect(201, server, "POST", lbs("ovn0"), at("198.18.0.2"))
    equal(take_free(server, lbs("b", "p")), "198.18.0.2")
    problem = refused(409, "config.traffic.serve", server, *serve)
    assert 'network "b" in project "p"' in problem["detail"], problem
    expect(204, server, "DELETE", f"{NETWORKS}/b/load-balancers/198.18.0.2?project=p")
    expect(200, server, *serve)
    refused(409, "listen_address", server, "POST", forwards("a"), at("198.18.0.2"))
    refused(409, "listen_address", server, "POST", lbs("ovn0"), at("198.18.0.1"))
    equal(take_free(server, forwards("ovn0")), "198.18.0.3")

    results = transact(server, [lb_op("create", record=at("0.0.0.0"), network="a")] * 4)["results"]
    equal([result["name"] for result in results], [f"198.18.0.{i}" for i in range(4, 8)])
    refused(409, "listen_address", server, "POST", lbs("b", "p"), at("0.0.0.0"))


def test_restricted_projects_gain_no_address(server):
    def restrict(status, project, **keys):
        config = {f"restricted.networks.{key}": value for key, value in keys.items()}
        expect(status, server, "PATCH", f"/2.0/projects/{project}",
               {"config": {"restricted": "true", **config}})

    for name, has_networks in ("own", "true"), ("guest", "false"):
        expect(201, server, "POST", "/2.0/projects", {"name": name, "config": {
            "features.networks": has_networks, "restricted": "true"}})
    refused(403, "type", server, "POST", f"{NETWORKS}?project=guest", lan("x", "10.0.0.0/8"))
    # The routes alone bound a project's own lan.
    expect(201, server, "POST", f"{NETWORKS}?project=own", lan("x", "10.9.0.0/31"))
    restrict(200, "own", uplinks="lan", subnets="lan:192.0.2.84/31")
    equal(take_free(server, lbs("x", "own")), "10.9.0.0")
    refused(400, "listen_address", server, "POST", lbs("x", "own"), at("192.0.2.85"))
    expect(403, server, "PATCH", f"{NETWORKS}/lan?project=guest", {"config": {"parent": "eth1"}})
    refused(400, "network", server, "POST", lbs("lan", "guest"), at("192.0.2.84"))

    restrict(200, "guest", uplinks="lan", subnets="lan:192.0.2.84/31")
    refused(400, "listen_address", server, "POST", lbs("lan", "guest"), at("192.0.2.83"))
    refused(400, "listen_address", server, "PATCH", f"{WEB}?project=guest", {"backends": []})
    refused(400, "listen_address", server, "DELETE", f"{WEB}?project=guest")
    equal(take_free(server, lbs("lan", "guest")), "192.0.2.84")
    restrict(400, "default", uplinks="up")


def test_an_export_restores_everything(server):
    def records(member):
        export = json.loads(member.lbctl("export", "-"))
        return {key: export[key] for key in ("networks", "load_balancers", "forwards")}

    file = server.state.parent / "export.json"
    server.lbctl("export", str(file))
    equal(len(records(server)["load_balancers"]["default/a"]), 5)
    with running_cluster(CURRENT) as other:
        lbctl(other.members[0], f"import {file}")
        equal(records(other.members[0]), records(server))


def test_an_import_from_incus_serves_nothing(server):
    """The file has OVN networks with the names of served ones."""
    file = server.state.parent / "incus.json"
    file.write_text(json.dumps({
        "networks": [ovn("lan"), ovn("ovn0"), ovn("new")],
        "load_balancers": {"default/lan": [at("192.0.2.85")], "default/new": [at("198.18.1.1")]},
        "forwards": {"default/ovn0": [at("198.18.1.2")]}}))
    lbctl(server, f"import {file}", 1, "its network is served here")
    expect(404, server, "GET", f"{NETWORKS}/ovn0/forwards/198.18.1.2")
    expect(200, server, "GET", f"{NETWORKS}/new/load-balancers/198.18.1.1")
    lbctl(server, f"import --update {file}", 1, "its network is served here")
    expect(404, server, "GET", f"{NETWORKS}/lan/load-balancers/192.0.2.85")
    expect(200, server, "GET", f"{NETWORKS}/ovn0/forwards/198.18.1.2")
    assert "traffic.serve" not in get(server, f"{NETWORKS}/ovn0")["config"]


def test_addresses_follow_sql(server):
    def sql(query):
        server.lbctl("sql", query)

    def is_free(address):
        body = {"dry_run": True, "operations": [lb_op("create", record=at(address), network="s1")]}
        status = server.request("POST", "/2.0/transactions", body)[0]
        assert status in (200, 409), status
        return status == 200

    transact(server, [op("create", "network", record=lan("s1", "198.19.7.0/24")),
                      op("create", "network", record=lan("s2", "198.19.7.0/24")),
                      op("create", "network", record=ovn("s3"))])
    s2, s3 = (f"(SELECT id FROM networks WHERE name = '{name}')" for name in ("s2", "s3"))
    for table, more in ("networks_forwards", ""), ("networks_load_balancers", ", '[]'"):
        sql(f"INSERT INTO {table} VALUES (9000, {s2}, '198.19.7.1', '', '{{}}', '[]'{more}, 1)")
        assert not is_free("198.19.7.1")
        sql(f"UPDATE {table} SET listen_address = '198.19.7.2' WHERE id = 9000")
        equal((is_free("198.19.7.1"), is_free("198.19.7.2")), (True, False))
        for address, serve, undo in [
                ("198.19.7.3", f"UPDATE networks SET type = 100 WHERE id = {s3}",
                 f"UPDATE networks SET type = 3 WHERE id = {s3}"),
                ("198.19.7.4", "INSERT INTO networks_config (network_id, key, value)"
                               f" VALUES ({s3}, 'traffic.serve', 'true')",
                 "UPDATE networks_config SET key = 'user.serve'"
                 f" WHERE network_id = {s3} AND key = 'traffic.serve'"),
                ("198.19.7.5",
                 "UPDATE networks_config SET key = 'traffic.serve' WHERE key = 'user.serve'",
                 f"DELETE FROM networks_config WHERE network_id = {s3} AND key = 'traffic.serve'")]:
            sql(f"UPDATE {table} SET network_id = {s3}, listen_address = '{address}'"
                " WHERE id = 9000")
            assert is_free(address), serve
            sql(serve)
            assert not is_free(address), serve
            sql(undo)
            assert is_free(address), undo
        sql(f"DELETE FROM {table} WHERE id = 9000")
        equal(server.count("SELECT count(*) FROM networks_served_addresses"
                           " WHERE address = '198.19.7.5'"), 0)
        sql("DELETE FROM networks_served_addresses WHERE address LIKE '198.19.7.%'")


def test_networks_share_a_route(server):
    """There are more taken addresses than a search tries one by one."""
    def take(*networks):
        return [lb_op("create", record=at("0.0.0.0"), network=network) for network in networks]

    def numbers(operations):
        return [int(r["name"].split(".")[3]) for r in transact(server, operations)["results"]]

    transact(server, [op("create", "network", record=lan(name, "198.19.8.0/26")) for name in "xyz"])
    equal(numbers(take(*"x" * 50)), list(range(50)))
    expect(204, server, "DELETE", f"{NETWORKS}/x/load-balancers/198.19.8.45")
    equal(numbers(take(*"yzxy")), [45, 50, 51, 52])
    delete = lb_op("delete", name="198.19.8.7", network="x")
    equal(numbers(take(*"z" * 11) + [delete] + take("y")), [*range(53, 64), 7, 7])
    refused(409, "listen_address", server, "POST", lbs("y"), at("0.0.0.0"))


def test_a_project_gets_its_only_uplink(server):
    def create(status, uplinks):
        config = {"features.networks": "true", "restricted": "true",
                  "restricted.networks.uplinks": uplinks}
        operations = [op("create", "network", record={"name": "bridge0", "type": "bridge"}),
                      op("create", "project", record={"name": "one", "config": config}),
                      op("create", "network", record={"name": "in", "type": "ovn"}, project="one")]
        body = {"dry_run": True, "operations": operations}
        return expect(status, server, "POST", "/2.0/transactions", body).body.get("detail")

    create(200, "missing, lan, ovn0, up, up")
    assert "No allowed uplink" in create(400, "missing,lan,ovn0")
    assert 'Option "network" is required' in create(400, "bridge0,up")
