"""`lb info`, `lb check` and the metrics of backends: on a single server, and then in a cluster."""
import concurrent.futures
import json
import re
import signal
import time

import pytest

from fixture import (CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, backend, dropping, health,
                     running_site)
from lab import Failure, wait_for
from peers import UDP, Connections, Server, ask, connect

LBS = "networks/lan/load-balancers"
METRICS_PORT = 9181


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.node.traffic.stop()
    site.node.set_forwarding(True)
    site.node.traffic.start("--forwarding=host", "--metrics-address", f"127.0.0.1:{METRICS_PORT}")
    site.add_network()
    return site


def await_check(node, address, code, *expected, kind="lb", wait_s=100):
    """Waits for the exit CODE, and for a line that matches each of EXPECTED. Returns all."""
    def attempt():
        result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, kind, "check",
                              "lan", address, "--timeout", wait_s)
        if result.returncode != code or not all(
                re.search(f"^{pattern}", result.stdout, re.MULTILINE) for pattern in expected):
            raise Failure(f"exit code {result.returncode}:\n{result.stdout}{result.stderr}")
        return result.stdout
    return wait_for(f"the exit code {code} and {expected}", attempt, COMMAND_PAUSE_S)


def await_info(node, address, *words):
    await_text("lb info", lambda: re.sub(" +", " ", node.lbctl("lb", "info", "lan", address)),
               *words)


def await_figures(node, address, expected):
    """EXPECTED maps each name to its state, weight, health, and open and total connections."""
    def attempt():
        info = json.loads(node.lbctl("lb", "info", "lan", address, "-f", "json"))
        found = {row["name"]: (row["state"], row["weight"], row["health"], row["open_connections"],
                               row["total_connections"]) for row in info["backends"]}
        if found != expected:
            raise Failure(str(info))
        return info
    return wait_for(f"the figures {expected}", attempt, COMMAND_PAUSE_S)


def scrape(node):
    with connect(node, "127.0.0.1", METRICS_PORT) as client:
        client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        return client.makefile().read().splitlines()


def await_answering(site, address):
    """Waits without a connection, which would be counted."""
    wait_for(f"{address} to answer", lambda: site.client.run("ping", "-c1", "-W1", address))


def test_connections_are_counted(site):
    """Each port leads to one backend, so the figures are exact."""
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = site.free_address(family)
        backends = [backend(b1, family, weight=3), backend(b2, family), backend(b3, family, "")]
        site.write("POST", LBS, {"listen_address": address, "backends": backends, "ports": [
            {"protocol": protocol, "listen_port": ports, "target_backend": [name]}
            for protocol, ports, name in (("tcp", "80,90", "b1"), ("udp", "80", "b2"),
                                          ("tcp", "8000-8100", "b3"))]})
        await_answering(site, address)
        for port in 80, 90, 8080:
            ask(site.client, address, port)
        with (Connections(site.client, [address], 80, 4),
              Connections(site.client, [address], 8080, 2)):
            ask(site.client, address, 80, UDP)
            expected = {"b1": ("active", 3, "unchecked", 4, 6),
                        "b2": ("active", 1, "unchecked", 1, 1),
                        "b3": ("active", 1, "unchecked", 2, 3)}
            assert await_figures(site.node, address, expected)["connections_unknown"] is None

            backends[0].update(weight=2, state="drain")
            site.write("PATCH", f"{LBS}/{address}", {"backends": backends[::-1]})
            labels = f'project="default",network="lan",address="{address}",backend="b1"'
            wait_for("the metrics", lambda: set(scrape(site.node)) >= {
                f'lbtraffic_backend_state{{{labels},state="drain"}} 1',
                f"lbtraffic_backend_weight{{{labels}}} 2",
                f'lbtraffic_backend_health{{{labels},health="unchecked"}} 1',
                f"lbtraffic_backend_open_connections{{{labels}}} 4",
                f"lbtraffic_backend_connections_total{{{labels}}} 6"})
        await_info(site.node, address,
                   f"| b1 | {getattr(b1, family)} | drain | 2 | unchecked | 0 | 6 |")


def await_hosts(node, expected, *words):
    def attempt():
        found = node.lbctl("host", "list", *words, "-f", "csv").splitlines()
        if found != expected:
            raise Failure(str(found))
        return found
    wait_for(f"the hosts {expected}", attempt, COMMAND_PAUSE_S)


def test_a_drain_is_counted_until_it_ends(site):
    """Two backends of one load balancer have one target, whose connections count once."""
    node, b1 = site.node, site.backends[0]
    for family in FAMILIES:
        host = getattr(b1, family)
        single, double = site.create([b1], family), site.free_address(family)
        site.write("POST", LBS, {
            "listen_address": double,
            "backends": [backend(b1, family), backend(b1, family, name="twin")],
            "ports": [{"protocol": "tcp", "listen_port": port, "target_backend": [name]}
                      for port, name in (("80", "b1"), ("90", "twin"))]})
        await_answering(site, double)
        await_answering(site, single)
        with Connections(site.client, [double], 80, 3), Connections(site.client, [single], 80, 2):
            await_hosts(node, [f"{host},active,5"], "-c", "aso")
            node.lbctl("host", "drain", host)
            await_hosts(node, [f"{single},draining,2", f'{double},"1 draining, 1 drained",3'], host,
                        "-c", "lso")
            for line in ("status", f"lb info lan {single}", f"lb show lan {single}", "lb list"):
                await_text(line, lambda: node.lbctl(*line.split()), "draining (2 open)")
            for line, n in (f"host wait {host}", 5), (f"lb backend wait lan {double} {host}", 3):
                await_text(line, lambda: node.attempt(
                    site.lab.build / "lbctl", "--socket", node.socket, *line.split(), "--timeout",
                    "1").stderr, f"is draining ({n} open)", f"{n} connections are still open")
        assert node.lbctl("host", "wait", host, "--timeout", "110") == f"Host {host} is drained\n"
        assert "draining" not in node.lbctl("lb", "list") + node.lbctl("status")
        site.delete_all()


def test_new_connections_are_measured(site):
    b1, b2, _ = site.backends
    busy = site.serve([b1])
    await_answering(site, site.create([b2]))
    connections = "/internal/traffic/members/none/connections/0.0.0.0"
    assert [row[:2] for row in site.node.request("GET", connections)["connections"]] == [
        [busy, b1.ipv4]]
    assert site.node.request("GET", f"{connections}?project=other")["connections"] == []

    with concurrent.futures.ThreadPoolExecutor() as pool:
        listing = pool.submit(site.node.lbctl, "host", "list", "-f", "json")
        n_made = 0
        while not concurrent.futures.wait([listing], 0.02).done:
            ask(site.client, busy, 80)
            n_made += 1
    rates = [host["new_per_second"] for host in json.loads(listing.result())]
    assert 0 < rates[0] <= n_made and rates[1] == 0, (rates, n_made)


def test_metrics_list_a_limited_number_of_backends(site):
    backends = [{"name": f"b{i}", "target_address": site.backends[0].ipv4} for i in range(501)]
    for _ in range(20):
        site.write("POST", LBS, {"listen_address": site.free_address(), "backends": backends})
    lines = await_text("the metrics", lambda: scrape(site.node), "lbtraffic_unlisted_backends 20")
    assert sum(line.startswith("lbtraffic_backend_weight{") for line in lines) == 10000


def test_a_backend_that_fails_clients_fails_the_check(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = site.create([b1, b2], family)
        await_check(site.node, address, 0, r"ok +holder \(this server\)",
                    f"ok +link .*{site.node.mac}", "ok +rules", "ok +forwarding",
                    f"ok +backend b2 at {getattr(b2, family)} tcp/8080",
                    "ok +backend b1 .* udp/8080", "unknown +connection: There is no other member")
        closed = backend(b2, family, "8081")
        site.set_backends(address, backend(b1, family), closed)
        await_check(site.node, address, 1, "ok +backend b1", " +Next: Repair or drain",
                    "failed +backend b2 .* tcp/8081.*Connection refused")
        site.set_backends(address, backend(b1, family), {**closed, "state": "drain"})
        await_check(site.node, address, 0, "ok +backend b2.*drained")
        site.set_backends(address, {**closed, "state": "off"})
        await_check(site.node, address, 1, "failed +port tcp/80")
    site.set_backends(address)
    await_check(site.node, address, 1, "failed +port.*It has no port")


def test_an_offline_backend_is_only_a_warning(site):
    b1, b2, _ = site.backends
    address = site.create([b1, b2], target_port="8081", config=CHECKED)
    with Server(b1, 8081):
        site.await_health(site.node, address, health([b1], [b2]))
        await_figures(site.node, address, {"b1": ("active", 1, "online", 0, 0),
                                           "b2": ("active", 1, "offline", 0, 0)})
        report = json.loads(wait_for("a report", lambda: site.node.lbctl(
            "lb", "check", "lan", address, "-f", "json")))
        assert report["result"] == "warning", report
        assert [step["result"] for step in report["steps"]
                if step["subject"].startswith("b2 ")] == ["warning"] * 2, report


def test_a_backend_needs_a_way_back(site):
    b1 = site.backends[0]
    address = site.create([b1])
    b1.ip(f"route add blackhole {address}")
    await_answering(site, address)

    def check(_):
        return str(site.node.request(
            "POST", f"/internal/traffic/members/none/addresses/{address}/check"))
    with concurrent.futures.ThreadPoolExecutor(9) as pool:  # These are slow, so they add up.
        await_text("nine checks", lambda: " ".join(pool.map(check, range(9))),
                   "'b1 at 192.0.2.4 tcp/8080', 'result': 'failed'", "Set traffic.source=node",
                   "runs too many checks', 'code': 'busy'")
    site.write("PATCH", f"{LBS}/{address}", {"config": {"traffic.source": "node"}})
    await_check(site.node, address, 0, "ok +backend b1 .* tcp/8080.*the holder's own address")


def test_a_foreign_claim_fails_the_check(site):
    b1, _, b3 = site.backends
    address = site.serve([b1])
    b3.ip(f"address add {address}/32 dev eth0")
    await_check(site.node, address, 1, f"failed +link.*{b3.mac}")
    b3.ip(f"address delete {address}/32 dev eth0")


def test_a_forward_is_checked(site):
    address, target = site.free_address(), site.backends[0].ipv4
    site.node.lbctl("forward", "create", "lan", address, f"target_address={site.backends[1].ipv4}")
    site.node.lbctl("forward", "port", "add", "lan", address, "tcp", 80, target, 8080)
    await_check(site.node, address, 0, f"ok +backend {target} tcp/8080",
                f"ok +backend {site.backends[1].ipv4} .*The host answers", kind="forward")
    site.node.lbctl("forward", "set", "lan", address, "target_address=192.0.2.99")
    await_check(site.node, address, 1, "failed +backend 192.0.2.99 ", kind="forward")
    site.node.lbctl("forward", "unset", "lan", address, "target_address")
    site.node.lbctl("forward", "port", "add", "lan", address, "tcp", "1000-1300", target,
                    "2000-2300")
    await_check(site.node, address, 1, "failed +backend .* tcp/2254.*\n.*\nunknown .*the first 256",
                kind="forward")


def test_a_holder_must_forward(site):
    address = site.create(site.backends)
    await_answering(site, address)
    site.node.set_forwarding(False)
    await_check(site.node, address, 1, "failed +forwarding.*--forwarding=own")
    site.node.set_forwarding(True)
    site.node.run("nft", "add table inet wall; add chain inet wall out "
                  "{ type filter hook forward priority 0; policy drop; }")
    await_check(site.node, address, 1, "failed +forwarding.*inet wall out")
    site.node.run("nft", "delete table inet wall")


def test_inquiries_are_limited(site):
    """The test takes the place of lbtrafficd."""
    node = site.node
    address = site.serve(site.backends[:1])
    path = f"/internal/traffic/members/none/addresses/{address}/backends"
    node.traffic.stop()
    await_info(node, address, "| unknown | unknown |", "Its lbtrafficd doesn't run")

    def check():
        """The exit code is 4 until the leader has given up on the holder."""
        result = node.attempt(site.lab.build / "lbctl", "--socket", node.socket, "lb", "check",
                              "lan", address)
        assert result.returncode == (1 if "failed " in result.stdout else 4), result
        assert not result.stdout.startswith("ok"), result
        return result.stdout
    await_text("the check", check, "Its lbtrafficd doesn't run")
    assert node.request("GET", path)["code"] == "no_daemon"

    def inquire(target=path):
        try:
            return node.request("GET", target)
        except Failure as failure:
            return str(failure)

    assert ": 400 " in inquire(path.replace(address, "nonsense"))
    stranger = inquire(path.replace("none", "n9"))
    assert "isn't a member" in stranger["unanswered"] and stranger["code"] == "other", stranger
    with concurrent.futures.ThreadPoolExecutor(40) as pool:
        wait_for("the limit", lambda: "32 inquiries are open" in str(
            list(pool.map(inquire, [path] * 40))))
        poll = pool.submit(node.request, "POST", "/internal/traffic/inquiries", {})

        def deliver():
            asked = pool.submit(inquire)
            concurrent.futures.wait([poll, asked], return_when="FIRST_COMPLETED")
            return poll.done() and asked
        asked = wait_for("a delivery", deliver)
        inquiry, = poll.result()
        assert (inquiry["question"], inquiry["address"]) == ("backends", address), inquiry
        node.request("POST", "/internal/traffic/answers", {"id": inquiry["id"] + 1})
        assert "didn't answer in time" in asked.result()["unanswered"]
    node.traffic.start("--metrics-address", f"127.0.0.1:{METRICS_PORT}")


def others(site, address):
    holder = site.holder(address)
    return holder, *[node for node in site.nodes if node is not holder]


def test_other_members_connect_as_clients(site):
    site.grow(3)
    for family in FAMILIES:
        address = site.create(site.backends[:2], family)
        await_check(site.nodes[2], address, 0, r"ok +link \(n.\): It hears the address at 02:",
                    r"ok +connection tcp/80 \(n.\): 8 of 8", "ok +connection udp/80",
                    r"Clients are served\.")
    await_text("a visit", lambda: str(site.node.request("POST", (
        f"/internal/traffic/members/{others(site, address)[1].name}/addresses/{address}/visit"))),
        "'code': 'tried_port', 'port': 'tcp/80'", "'step': 'link', 'code': 'other'")
    many = site.create(site.backends[:1], listen_port=",".join(map(str, range(16, 33))))
    await_check(site.node, many, 0, "ok +connection tcp/31 ",
                "unknown +connection .*first 16 ports")
    ranged = site.create(site.backends[:1], listen_port="1-20", target_port="8080-8099")
    assert "tcp/2 " not in await_check(site.node, ranged, 0, "ok +connection tcp/1 ")

    # The holder's own probes don't pass this chain.
    for node in site.nodes:
        node.run("nft", "add table inet wall; "
                 "add chain inet wall out { type filter hook forward priority 0; }; "
                 f"add rule inet wall out ip6 daddr {site.backends[0].ipv6} tcp dport 8080 "
                 "reject with tcp reset")
    await_check(site.node, address, 1, "failed +connection tcp/80", "ok +backend b1 .* tcp/8080")
    for node in site.nodes:
        node.run("nft", "delete table inet wall")


def test_unanswered_connections_prove_nothing(site):
    site.grow(3)
    b1 = site.backends[0]
    address = site.create([b1], config=CHECKED | {"traffic.source": "client"})
    assert "are served" not in await_check(site.node, address, 0,
                                           "warning +connection .* answer it directly")

    def serve_a_client():
        b1.ip(f"route replace {site.client.ipv4} via {site.holder(address).ipv4}")
        ask(site.client, address, 80, timeout_s=1)
        return site.node.lbctl("lb", "check", "lan", address)
    try:
        await_text("the check", serve_a_client, "Clients are served")
    finally:
        b1.ip(f"route delete {site.client.ipv4}")


def test_one_members_own_fault_is_a_warning(site):
    site.grow(3)

    address = site.serve(site.backends[:1])
    visitor = others(site, address)[1]
    with site.without_moves(), dropping(
            site, f"ip saddr {visitor.ipv4} ip daddr {address} th dport 80"):
        await_check(site.node, address, 0, rf"warning +connection tcp/80 \({visitor.name}\)")


def test_members_need_no_route_to_be_clients(site):
    site.grow(3)

    address = site.serve(site.backends[:1])
    visitors = others(site, address)[1:]
    for node in visitors:
        node.ip(f"route add throw {address}")
    try:
        with site.without_moves():
            await_check(site.node, address, 0,
                        *(rf"ok +connection tcp/80 \({node.name}\)" for node in visitors))
    finally:
        for node in visitors:
            node.ip(f"route delete throw {address}")


def test_no_majority_is_needed(site):
    site.grow(3)
    address = site.serve(site.backends[:1])

    def isolate(stalls):
        start = time.time()
        holder, *rest = others(site, address)
        for node in rest:
            node.store.stop(signal.SIGKILL)
        local = holder.request("GET", f"/internal/traffic/{LBS}/{address}?consistency=local")
        if local["holder"]["member"] != holder.name:
            for node in rest:
                node.store.start()
            for node in rest:
                node.await_ready()
            site.lab.await_serving()
            stalls.fail(f"{address} has left {holder}", start)
        return holder, rest

    await_text("another member's view", lambda: others(site, address)[1].lbctl(
        "lb", "info", "lan", address, "-f", "json"), '"connections_unknown":null')
    holder, rest = site.with_stalls(isolate)
    with Connections(site.client, [address], 80, 3):
        await_info(holder, address, "| unchecked | 3 |", "only this member's own view")
    await_check(holder, address, 0, "warning +holder: No leader answered", "ok +backend b1",
                r"unknown +connection \(n.\): Its lbstated doesn't answer", wait_s=1)

    holder.store.stop(signal.SIGKILL)
    for node in *rest, holder:
        node.traffic.stop(signal.SIGKILL)
    rest[0].store.start()
    await_info(rest[0], address, "| active | 1 | unchecked | unknown | unknown |",
               "The holder wasn't heard", "only this member's own view")
    rest[0].traffic.start()
    await_info(rest[0], address, f"{rest[0].name} stands in", "| active | 1 | unchecked | 0 |")
    for node in holder, rest[1]:
        node.store.start()
        node.traffic.start()
    for node in site.nodes:
        node.await_ready()
