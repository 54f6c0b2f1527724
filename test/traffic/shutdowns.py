"""What the short connections of clients meet while a node of a pair shuts down."""
import concurrent.futures
import contextlib
import signal
import threading
import time

import pytest

from fixture import FAMILIES, await_text, running_site
from peers import Server, await_answer, connect, exchange, outcome
from stalls import Stopwatch

CONNECTION_S = 0.05


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network()
    for node in site.nodes:
        keep(Server(node, 80))
    return site


@pytest.fixture
def addresses(site):
    """A load balancer and a floating address of each family, with one holder."""
    site.lab.await_serving()
    first = site.serve(site.backends)
    tie = {"traffic.with": first}
    floating = [site.free_address(family) for family in FAMILIES]
    for address in floating:
        site.write("POST", "networks/lan/addresses", {"listen_address": address, "config": tie})
    return [first, site.serve(site.backends, "ipv6", config=tie), *floating]


@contextlib.contextmanager
def clients(site, addresses):
    """Each address always has a short connection. Yields the list of the failures."""
    def talk(address):
        with connect(site.client, address, 80, timeout_s=10) as connection:
            time.sleep(CONNECTION_S)
            return exchange(connection)

    def run(address):
        while not must_stop.is_set():
            if (result := outcome(talk, address)) in ("refused", "reset", "silent"):
                failures.append((address, result))
                return

    failures, must_stop = [], threading.Event()
    for address in addresses:
        await_answer(site.client, address, 80)
    with concurrent.futures.ThreadPoolExecutor(len(addresses)) as pool:
        results = pool.map(run, addresses)
        try:
            yield failures
        finally:
            must_stop.set()
        list(results)


@pytest.mark.parametrize("has_leader", [True, False], ids=["leader", "no-leader"])
def test_no_short_connection_fails(site, addresses, has_leader):
    def shut_down(stalls):
        old = site.holder(addresses[0])
        new, = set(site.nodes) - {old}
        start = time.time()
        with clients(site, addresses) as failures:
            if not has_leader:
                new.store.stop()
                await_text("the status", lambda: old.lbctl("status"), "No leader answered")
            with Stopwatch(stalls, usual_s=2.2, limit_s=4) as watch:
                old.traffic.send(signal.SIGUSR1)
                old.traffic.reap()
                old.pull_cable()
                for address in addresses:
                    await_answer(site.client, address, 80)
        old.run("nft", "flush", "ruleset")
        old.plug_in()
        old.traffic.start()
        if not has_leader:
            new.store.start()
        site.lab.await_serving()
        watch.check("the move")
        if failures:
            stalls.fail(f"connections have failed: {failures}", start)

    site.with_stalls(shut_down)
