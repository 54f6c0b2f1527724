"""The recipes with floating addresses, on two machines. Each meets its failure."""
import contextlib
import re

import pytest

from fixture import running_site
from lab import wait_for
from needs import require
from peers import UDP, ask, connect
from recipe_files import ATTEMPT_S, apply, await_answers, recipe
from servers import dnsmasq, frozen, running


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "dnsmasq")
    site = keep(running_site(2, back=True, default_failover=True))
    apply(site, recipe("Recipes"))
    site.lab.await_serving()
    return site


def other(site, node):
    return next(each for each in site.nodes if each is not node)


def test_dns_pair(site):
    def start(node):
        return dnsmasq(node, f"--host-record=www.example,198.51.100.{node.number}")

    def await_servers(*expected):
        """The last byte of an answer is the number of its node."""
        def resolve(address):
            with connect(site.client, address, 53, UDP, timeout_s=0.5) as connection:
                connection.send(b"id\1\0\0\1\0\0\0\0\0\0\3www\7example\0\0\1\0\1")
                return connection.recv(1000)[-1]
        await_answers(lambda: tuple(map(resolve, addresses)),
                      tuple(node.number for node in expected), n=3)

    n1, n2 = site.nodes
    text = recipe("A DNS pair on two machines")
    addresses = re.findall("listen_address: (.*)", text)
    with start(n2):
        with start(n1) as server:
            apply(site, text)
            await_servers(n1, n2)
            with frozen(server.pid):
                await_servers(n2, n2)
            n2.pull_cable()
            await_servers(n1, n1)
            n2.plug_in()
        with dnsmasq(n1):  # It has lost its zone.
            await_servers(n2, n2)
    site.lab.await_serving()


def test_haproxy_behind_a_floating_address(site):
    def fetch():
        """Returns the node from which the backend has got the request."""
        with connect(site.client, address, 80, timeout_s=ATTEMPT_S) as connection:
            connection.send(b"GET / HTTP/1.0\r\n\r\n")
            response = connection.makefile().read()
        return next((node for node in site.nodes if node.on(site.back).ipv4 in response), None)

    def try_fetch():
        with contextlib.suppress(OSError):
            return fetch()
        return None

    heading = "HAProxy behind a floating address"
    path = site.lab.folder / "haproxy.cfg"
    path.write_text(f"global\nnbthread 1\nmaxconn 100\n{recipe(heading, 1)}")
    with contextlib.ExitStack() as stack:
        proxies = {node: stack.enter_context(running(node, "haproxy", 80, "haproxy", "-db", "-f",
                                                     path)) for node in site.nodes}
        address = apply(site, recipe(heading))
        first = wait_for("an answer", try_fetch)
        second = other(site, first)
        with frozen(proxies[first].pid):
            await_answers(fetch, second, n=3)
        second.on(site.back).pull_cable()
        await_answers(fetch, first, n=3)
        second.on(site.back).plug_in()


def test_gateway(site):
    def await_holder(nodes):
        """Both backends see the client, and have one of NODES as their gateway."""
        def attempt():
            await_answers(lambda: ask(site.client, "192.0.2.88", 80, timeout_s=0.5)[::2],
                          ("b1", site.client.ipv4), ("b2", site.client.ipv4))
            known = site.backends[0].run("ip", "neighbour", "show", "10.0.1.1")
            return next((node for node in nodes if node.on(site.back).mac in known), None)
        return wait_for(f"one of {nodes} as the gateway", attempt)

    for host in site.backends:
        host.ip("route add default via 10.0.1.1")
    apply(site, recipe("A gateway that moves with its address"))
    first = await_holder(site.nodes)
    first.on(site.back).pull_cable()
    second = await_holder([other(site, first)])
    first.on(site.back).plug_in()
    site.lab.await_serving()
    second.pull_cable()
    await_holder([first])
    second.plug_in()
    site.lab.await_serving()
