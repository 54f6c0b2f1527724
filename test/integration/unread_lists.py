#!/usr/bin/env python3
"""Clients that don't read large responses stay within the memory limit, and others are served."""
import concurrent.futures
import contextlib
import http.client
import pathlib
import re
import select
import socket

from records import BALANCERS, CURRENT, LIMIT_S, add_networks, expect, running_cluster, step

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
    return peak


def main(cluster):
    server = cluster.members[0]
    add_networks(server)
    for i in range(N_CLIENTS):
        server.call("POST", BALANCERS, {"listen_address": f"198.18.{i // 200}.{i % 200 + 1}",
                                        "config": {"user.text": "x" * 9000, "user.n": str(i)}})
    before = memory(server, "VmRSS")
    different = [f"{LIST}&filter=config.user.n+ne+{i}" for i in range(N_CLIENTS // 2)]
    check(server, "one cached list", [LIST] * N_CLIENTS, True)
    check(server, "exports", ["/internal/export"] * 60, False)
    peak = check(server, "different lists", different, False)
    # Sanitizers keep freed memory for a while.
    if not re.search(rb"__[at]san_init", pathlib.Path(CURRENT.lbstated).read_bytes()):
        assert peak - before < GROWTH_MAX, f"the memory grew by {(peak - before) // MIB} MiB"


if __name__ == "__main__":
    with running_cluster(CURRENT) as running:
        main(running)
