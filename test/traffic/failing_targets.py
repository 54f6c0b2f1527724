"""One node: targets that are full, fall silent or restart, and their figures in `lb info`."""
import contextlib
import json
import signal
import time

import pytest

from fixture import CHECKED, COMMAND_PAUSE_S, await_text, backend, dropping, running_site
from lab import LIMIT_S, wait_for
from needs import require
from peers import LateServer, Server, ask, connect, exchange
from recipe_files import await_roles
from servers import frozen, running
from stalls import Stopwatch


@pytest.fixture(scope="module")
def shared_site(keep):
    require("redis-server")
    site = keep(running_site(1))
    site.add_network()
    return site


def create(site, *backends, config=None):
    address = site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": {"healthcheck": "true", **(config or {})},
        "backends": backends, "ports": site.targets(backends)["ports"][:1]})
    return address


def test_a_full_redis_keeps_its_connections_until_it_hangs(site):
    def command(text):
        client.sendall(text + b"\r\n")
        return client.recv(100)

    b1 = site.backends[0]
    with running(b1, "redis", 6379, "redis-server", "--protected-mode", "no", "--save", "",
                 "--dir", site.lab.folder) as redis:
        address = create(site, backend(b1, target_port="6379"), config={
            **CHECKED, "healthcheck.role": "true", "healthcheck.timeout": "2",
            "healthcheck.failure_count": "2", "healthcheck.send": r"INFO replication\r\nQUIT\r\n",
            "healthcheck.expect": "role:master", "traffic.close_offline": "true"})
        await_roles(site, address, "online")
        with connect(site.client, address, 80) as client:
            for limit, state in (1, "error"), (100, "online"), (1, "error"):
                assert command(b"CONFIG SET maxclients %d" % limit) == b"+OK\r\n"
                await_roles(site, address, state)
            assert "max number of clients" in site.node.lbctl("status")
            assert command(b"PING") == b"+PONG\r\n"
            with frozen(redis.pid), pytest.raises(ConnectionResetError):
                client.recv(1)


def test_silent_targets_are_offline_soon_if_another_one_answers(site):
    """b1 and b2 drop the packets for port 8080. At port 8008 b1 hangs, and b2 is always late."""
    b1, b2, b3 = site.backends
    http = {"healthcheck.type": "http", "healthcheck.port": "8008"}

    def scenario(stalls):
        for address, states in expected.items():
            await_roles(site, address, *["online"] * len(states))
        with contextlib.ExitStack() as faults:
            for host in b1, b2:
                host.run("nft", "table inet wall { chain in { type filter hook input priority 0;"
                         " tcp dport 8080 drop; }; }")
                faults.callback(host.run, "nft", "delete table inet wall")
            servers[0].delay_s = LIMIT_S
            with Stopwatch(stalls, usual_s=10, limit_s=15) as watch:
                for address, states in expected.items():
                    await_roles(site, address, *states)
            site.node.lbctl("lb", "set", "lan", with_backup, "user.note=edited")
            site.await_backends(with_backup, b3)
            site.await_backends(with_late, b2, b3)
            servers[0].delay_s = 0
        site.await_backends(with_backup, b1)
        watch.check("the silent targets to go offline")

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(LateServer(host, 8008)) for host in site.backends]
        servers[1].delay_s = 3.2
        stack.enter_context(Server(b2, 8081))
        with_backup = create(site, backend(b1), backend(b3, backup=True))
        with_late = create(site, backend(b2, target_port="8081"), backend(b3), config=http)
        expected = {
            with_backup: ("timeout", "online"),
            create(site, backend(b1), backend(b3, backup=True), config=http): ("timeout", "online"),
            create(site, *map(backend, site.backends)): ("timeout", "timeout", "online"),
            create(site, backend(b1), backend(b2, backup=True)): ("online", "online"),
            create(site, backend(b1), backend(b3, state="drain")): ("online", "online"),
            with_late: ("online", "online")}
        site.with_stalls(scenario)


def test_a_new_process_tells_a_silent_target_from_a_late_one(site):
    """Like a new holder, it knows their past only from the store."""
    b1, b2, b3 = site.backends
    http = {"healthcheck.type": "http", "healthcheck.port": "8008", "traffic.close_offline": "true"}

    def scenario(stalls):
        for address in silent, hung:
            await_roles(site, address, "online", "online")
        await_text("the health", lambda: str(site.node.records("health").get(late)), "'late': True")
        with connect(site.client, late, 80) as client:
            site.node.traffic.stop(signal.SIGKILL)
            servers[0].delay_s = LIMIT_S
            with dropping(site, f"ip daddr {b1.ipv4} tcp dport 8080"):
                site.node.traffic.start()
                with Stopwatch(stalls, usual_s=11, limit_s=20) as watch:
                    for address in silent, hung:
                        await_roles(site, address, "timeout", "online")
            servers[0].delay_s = 0
            site.await_backends(hung, b1)
            assert exchange(client).backend == "b2"
        watch.check("the silent targets to go offline")

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(LateServer(host, 8008)) for host in site.backends]
        servers[1].delay_s = 10
        silent, hung, late = (create(site, backend(host), backend(b3, backup=True), config=config)
                              for host, config in ((b1, {}), (b1, http), (b2, http)))
        site.with_stalls(scenario)


def read_figures(site, address, *keys):
    info = site.node.lbctl("lb", "info", "lan", address, "-f", "json", "--timeout", LIMIT_S)
    return [tuple(each.get(key) for key in keys) for each in json.loads(info).get("targets", [])]


def test_targets_that_return_together_keep_their_connections(site):
    """One of them is the first to have passed enough probes."""
    def have_passed_since(start):
        age_max_ms = 1000 * (time.monotonic() - start)
        figures = read_figures(site, address, "last_probe", "last_probe_age_ms")
        return [word for word, age_ms in figures if age_ms < age_max_ms] == ["passed"] * 3

    address = create(site, *map(backend, site.backends), config={"traffic.close_offline": "true"})
    await_roles(site, address, *["online"] * 3)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(connect(site.client, address, 80)) for _ in range(20)]
        backends = [exchange(client).backend for client in clients]
        with dropping(site, "tcp dport 8080"):
            wait_for("the misses", lambda: min(read_figures(site, address, "failed_checks")) > (1,),
                     COMMAND_PAUSE_S)
        recovered = time.monotonic() + 4
        wait_for("the return", lambda: have_passed_since(recovered), COMMAND_PAUSE_S)
        assert [exchange(client).backend for client in clients] == backends


def test_info_has_the_figures_of_each_target(site):
    def has_second_try():
        with contextlib.suppress(OSError):
            ask(site.client, address, 80)
        return read_figures(site, address, "second_tries") > [(0,)] * 3

    b1, b2, b3 = site.backends
    keys = "backend", "share_percent", "failed_checks", "last_probe"
    with Server(b1, 8082):
        address = create(site, backend(b1, target_port="8082", weight=3), backend(b2),
                         backend(b3, target_port="1", backup=True),
                         config={"healthcheck.interval": "3600"})
        await_roles(site, address, "online", "online", "refused")
        assert read_figures(site, address, *keys) == [
            ("b1", 75, 0, "passed"), ("b2", 25, 0, "passed"), ("b3", 0, 1, "failed")]
    start = time.monotonic()
    wait_for("a second try", has_second_try)
    wait_for("the diversion",
             lambda: read_figures(site, address, "share_percent") == [(0,), (100,), (0,)])
    passed_ms = int(1000 * (time.monotonic() - start))
    assert min(read_figures(site, address, "last_probe_age_ms")) >= (passed_ms,)
    text = site.node.lbctl("lb", "info", "lan", address, "--timeout", LIMIT_S)
    assert "| tcp/80 | b2 | 100 % | 0 | 0 | passed, " in " ".join(text.split()), text


def test_refusals_at_many_ports_leave_other_targets_their_figures(site):
    """Only the clients are refused. Their packets have passed a router, unlike the probes."""
    def send_syn(address, port):
        with site.client.make_socket(address) as client:
            # A source port that returns after 1.5 s counts as a third SYN, and gets its refusal.
            client.bind(("", port + 10000))
            client.setblocking(False)
            client.connect_ex((address, port))

    def count_second_tries(address):
        return sum(n for n, in read_figures(site, address, "second_tries") if n)

    ports = range(10000, 18500)
    wide = site.create(site.backends[:2], listen_port=f"{ports[0]}-{ports[-1]}", config=CHECKED)
    other = create(site, *map(backend, site.backends[:2]))
    site.await_backends(other, *site.backends[:2])
    for port in ports:  # A range has the second try at the ports that have served.
        connect(site.client, wide, port).close()
    with contextlib.ExitStack() as stack:
        for host in site.backends[:2]:
            host.run("nft", "table inet wall { chain in { type filter hook input priority 0;"
                     " ip ttl 63 tcp flags syn reject with tcp reset; }; }")
            stack.callback(host.run, "nft", "delete table inet wall")
        for port in ports:
            send_syn(wide, port)
        send_syn(other, 80)
        assert count_second_tries(other) > 0
        assert count_second_tries(wide) > 8192


def test_enabling_waits_for_a_probe_after_the_command(site):
    """The stored health stays online, and only the enabling causes a probe."""
    def drain_and_enable(timeout_s):
        site.node.lbctl("host", "drain", b1.ipv4, "--wait", "--timeout", LIMIT_S)
        return site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "host",
                                 "enable", b1.ipv4, "--wait", "--timeout", timeout_s)

    b1 = site.backends[0]
    with Server(b1, 8083):
        addresses = [create(site, backend(b1, target_port=port),
                            config={"healthcheck.interval": "3600"})
                     for port in ["8080"] * 9 + ["8083"]]
        for address in addresses:
            await_roles(site, address, "online")
    result = drain_and_enable(3)
    assert result.returncode == 4 and "hasn't passed a new probe" in result.stderr, result
    with Server(b1, 8083):
        result = drain_and_enable(LIMIT_S)
        assert result.returncode == 0, result
