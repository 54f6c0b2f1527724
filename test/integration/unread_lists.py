"""Clients that don't read large responses stay within the memory limit, and others are served."""
import concurrent.futures
import contextlib
import http.client
import pathlib
import re
import select
import socket

import pytest

from cluster import CURRENT, LIMIT_S, running_cluster, step
from records import BALANCERS, add_networks, expect

N_CLIENTS = 300
MIB = 1024 * 1024
# The limit; the caches, the responses that are being made, and what malloc keeps.
GROWTH_MAX = (128 + 80) * MIB
LIST = BALANCERS + "?recursion=1"


def memory(member, name):
    status = pathlib.Path(f"/proc/{member.process.pid}/status").read_text()
    return int(re.search(rf"{name}:\s*(\d+)", status)[1]) * 1024


@contextlib.contextmanager
def waiting_clients(member, targets):
    """Sends all requests at once. Yields the sockets when each has a response, or is closed."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in targets]
        for client in clients:
            client.settimeout(LIMIT_S)
            client.connect(member.socket)
        for client, target in zip(clients, targets):
            client.sendall(f"GET {target} HTTP/1.1\r\nHost: lbstate\r\n\r\n".encode())
        for client in clients:
            assert select.select([client], [], [], LIMIT_S)[0], "a client got no response"
        yield clients


def body_of(member, target):
    with member.send("GET", target) as response:
        expect(response.status, 200, target)
        return response.read()


def is_complete(client, expected):
    response = http.client.HTTPResponse(client)
    response.begin()
    return response.read() == expected


def check(member, what, targets, all_equal):
    step(what)
    expected = body_of(member, targets[0])
    assert len(expected) > 2.5 * MIB
    before = memory(member, "VmRSS")
    with waiting_clients(member, targets) as clients:
        assert body_of(member, targets[0]) == expected
        if all_equal:
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                expect(sum(pool.map(lambda c: is_complete(c, expected), clients)), len(clients))
    peak = memory(member, "VmHWM")
    step(f"from {before // MIB} MiB to a peak of {peak // MIB} MiB")


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    add_networks(server)
    for i in range(N_CLIENTS):
        server.call("POST", BALANCERS, {"listen_address": f"198.18.{i // 200}.{i % 200 + 1}",
                                        "config": {"user.text": "x" * 9000, "user.n": str(i)}})
    return server


@pytest.fixture(scope="module")
def memory_at_first(server):
    return memory(server, "VmRSS")


@pytest.mark.usefixtures("memory_at_first")
def test_others_are_served(server):
    different = [f"{LIST}&filter=config.user.n+ne+{i}" for i in range(N_CLIENTS // 2)]
    check(server, "one cached list", [LIST] * N_CLIENTS, True)
    check(server, "exports", ["/internal/export"] * 60, False)
    check(server, "different lists", different, False)


def test_memory_has_stayed_within_the_limit(server, memory_at_first):
    if re.search(rb"__[at]san_init", pathlib.Path(CURRENT.lbstated).read_bytes()):
        pytest.skip("sanitizers keep freed memory for a while")
    growth = memory(server, "VmHWM") - memory_at_first
    assert growth < GROWTH_MAX, f"the memory grew by {growth // MIB} MiB"
