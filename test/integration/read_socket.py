"""The read-only socket: what it serves, and that its clients leave room for others."""
import contextlib
import copy
import json
import os
import resource
import socket
import stat

import pytest

from cluster import CURRENT, LIMIT_S, running_cluster, wait_for
from records import BALANCERS, add_networks, expect

N_FILES = 600
ALLOWED = ["/", "/1.0", "/1.0/projects", "/1.0/projects/default/state", "/1.0/networks/ovn0",
           BALANCERS + "?recursion=1", BALANCERS + "/198.18.0.1", "/1.0/networks/ovn0/forwards",
           "/internal/ready", "/2.0/openapi.json", "/2.0/networks/ovn0/load-balancers"]
INQUIRY = "/internal/traffic/members/n2/addresses/198.18.0.1"
REFUSED = [("GET", "/internal/sql?database=global"), ("GET", "/internal/export"),
           ("GET", "/1.0/cluster/members"), ("GET", "/1.0/operations"), ("GET", "/1.0/events"),
           ("GET", "/1.0/metrics"), ("GET", "/1.0/networks/../metrics"), ("GET", "/1.0/%6detrics"),
           ("POST", "/1.0/projects"), ("PATCH", "/1.0"), ("DELETE", BALANCERS + "/198.18.0.1"),
           ("POST", "/2.0/projects"), ("POST", "/2.0/transactions"),
           ("POST", INQUIRY + "/check"), ("POST", INQUIRY + "/visit"),
           ("POST", "/internal/traffic/inquiries"), ("POST", "/internal/traffic/answers"),
           ("GET", "/internal/traffic/lease"), ("GET", "/internal/traffic/members"),
           ("GET", "/internal/traffic/health")]
# What a member sends with a request that it relays.
AS_MEMBER = {"Lbstate-Request-Id": "a-1", "Lbstate-Request-Fresh": "1"}


def restart_with_read_socket(member):
    """Returns MEMBER as a client of that socket sees it."""
    member.stop()
    member.start(CURRENT, "--read-socket", member.socket + ".read")
    reader = copy.copy(member)
    reader.socket += ".read"
    return reader


def check_routes(member, reader):
    expect(stat.S_IMODE(os.stat(reader.socket).st_mode), 0o660)
    for target in ALLOWED:
        expect(reader.request("GET", target), member.request("GET", target), target)
        expect(reader.request("GET", target)[0], 200, target)
    before = member.request("GET", "/2.0")
    expect(reader.request("GET", "/2.0"), (200, {
        **before[1], "rights": {"type": "read-only", "restricted": False, "projects": []}}))
    for method, target in REFUSED:
        status, body = reader.request(method, target, {"name": "p1"}, AS_MEMBER)
        expect(status, 403, f"{method} {target}")
        assert "can only be used to read" in body["detail" if "/2.0" in target else "error"], body
    expect(member.request("GET", "/2.0"), before)
    with reader.send("GET", "/2.0/watch?since=0&kind=load-balancer") as response:
        expect(json.loads(response.readline())["name"], "198.18.0.1")


def connect(stack, member, request):
    client = stack.enter_context(socket.socket(socket.AF_UNIX))
    client.settimeout(LIMIT_S)
    client.connect(member.socket)
    with contextlib.suppress(ConnectionError):
        client.sendall(request)
    return client


@pytest.fixture(scope="module")
def cluster(keep):
    resource.setrlimit(resource.RLIMIT_NOFILE, (N_FILES, N_FILES))
    cluster = keep(running_cluster(CURRENT))
    add_networks(cluster.members[0])
    cluster.members[0].call("POST", BALANCERS, {"listen_address": "198.18.0.1"})
    return cluster


@pytest.fixture(scope="module")
def member(cluster):
    """A second member, which doesn't lead."""
    return cluster.add(CURRENT)


@pytest.fixture(scope="module")
def reader(member):
    return restart_with_read_socket(member)


def test_routes_of_a_single_server(cluster):
    [server] = cluster.members
    check_routes(server, restart_with_read_socket(server))


def test_routes_of_a_follower(cluster, member, reader):
    assert cluster.members[0].leads()
    check_routes(member, reader)


def test_inquiries(member, reader):
    """Without an lbtrafficd, each inquiry stays open for a while."""
    request = f"GET {INQUIRY}/backends HTTP/1.1\r\nHost: lbstate\r\n\r\n".encode()
    with contextlib.ExitStack() as stack:
        clients = [connect(stack, reader, request) for _ in range(40)]
        expect(member.request("POST", INQUIRY + "/check")[0], 200)
        expect({client.recv(12) for client in clients}, {b"HTTP/1.1 200", b"HTTP/1.1 503"})


def test_room(member, reader):
    """Readers ask for more watches than the daemon has descriptors."""
    with contextlib.ExitStack() as stack:
        idle = connect(stack, member, b"")
        statuses = set()
        for _ in range(N_FILES + 50):
            client = connect(stack, reader, b"GET /2.0/watch HTTP/1.1\r\nHost: lbstate\r\n\r\n")
            status = client.recv(12)
            statuses.add(status)
            if status != b"HTTP/1.1 200":
                client.close()
        expect(statuses, {b"HTTP/1.1 200", b"HTTP/1.1 503"})
        idle.sendall(b"GET /1.0 HTTP/1.1\r\nHost: lbstate\r\n\r\n")
        expect(idle.recv(12), b"HTTP/1.1 200")
        member.call("POST", "/1.0/projects", {"name": "p1"})
        with member.send("GET", "/2.0/watch") as response:
            expect(response.status, 200)
    wait_for("room for readers", lambda: reader.request("GET", "/2.0")[0] == 200)


def test_the_socket_goes_with_the_daemon(member, reader):
    member.stop()
    assert not os.path.exists(reader.socket)
