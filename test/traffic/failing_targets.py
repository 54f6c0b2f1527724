"""One node: targets that are full, fall silent or restart, and their figures in `lb info`."""
import contextlib
import json
import time

import pytest

from fixture import CHECKED, backend, running_site
from lab import LIMIT_S, wait_for
from needs import require
from peers import Server, ask, connect
from recipe_files import await_roles
from scenarios import Stopwatch
from servers import frozen, running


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
