"""The stock incus client and curl, as each kind of client, through a follower whose leader dies."""
import contextlib
import ipaddress
import itertools
import json
import os
import resource
import select
import shutil
import signal
import socket
import subprocess
import time

import pytest

from cluster import LIMIT_S, wait_for
from records import expect
from remote_common import (SERVER_NAME, Certificate, Remote, fingerprint_of, https_address,
                           https_cluster, make_certificate, server_certificate, trust)

BALANCERS = "/2.0/networks/lan/load-balancers"
PATIENCE_S = 4  # Streams end if an election takes a little longer.
WATCH = b"GET /2.0/watch HTTP/1.1\r\nHost: lbstate\r\n\r\n"
EVENTS = (b"GET /1.0/events HTTP/1.1\r\nHost: lbstate\r\nConnection: Upgrade\r\n"
          b"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
          b"Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n\r\n")


class User:
    """Has a folder of the stock client, whose certificate curl shows, too."""

    def __init__(self, name, member):
        self.name = name
        self.member = member
        self.folder = member.state.parent / name
        self.folder.mkdir()
        self.certificate = Certificate(self.folder, "client")
        self.environment = {"PATH": os.environ["PATH"], "INCUS_SOCKET": member.socket,
                            "INCUS_CONF": self.folder, "no_proxy": "*"}

    def incus(self, line, code=0):
        """Returns all that the client prints."""
        result = subprocess.run(["incus", *line.split()], env=self.environment, text=True, input="",
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        expect(result.returncode, code, f"{self.name}: incus {line}: {result.stdout}")
        return result.stdout

    def add_remote(self, *options):
        self.incus(" ".join(["remote add r", https_address(self.member), "--accept-certificate",
                             *options]))

    def curl_command(self, target):
        certificate = ["--cert", self.certificate.crt, "--key", self.certificate.key]
        return ["curl", "--disable", "--silent", "--show-error", "--noproxy", "*", "--no-buffer",
                "--cacert", self.folder.parent / "server.crt",
                *(certificate if self.certificate.crt.exists() else []),
                "--connect-to", f"{SERVER_NAME}:443:{https_address(self.member)}",
                f"https://{SERVER_NAME}{target}"]

    def curl(self, target, body=None):
        """Returns the status and the text. With BODY it is a POST."""
        command = [*self.curl_command(target), "--write-out", "%{http_code}",
                   *(["--data-binary", "@-"] if body else [])]
        said = subprocess.run(command, input=json.dumps(body) if body else "", text=True,
                              stdout=subprocess.PIPE, check=True).stdout
        return int(said[-3:]), said[:-3]


class Stream:
    """A command that prints a line of JSON for each change."""

    def __init__(self, stack, command, environment=None):
        self.process = stack.enter_context(subprocess.Popen(
            command, env=environment, bufsize=0, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE))
        stack.callback(self.process.kill)

    def has_output(self, seconds=0.0):
        return bool(select.select([self.process.stdout], [], [], seconds)[0])

    def lines(self):
        while True:
            assert self.has_output(LIMIT_S), f"{self.process.args} is silent"
            if not (line := self.process.stdout.readline()):
                return
            if line.strip():
                yield json.loads(line)


def make_records(member):
    member.call("POST", "/1.0/projects", {"name": "web", "config": {"features.networks": "true"}})
    for n, project in enumerate(("default", "web")):
        member.call("POST", f"/2.0/networks?project={project}", {
            "name": "lan", "type": "lan",
            "config": {"ipv4.routes": f"203.0.{n}.0/24", "traffic.targets": f"10.{n}.0.0/24"}})


def make_users(leader, follower):
    root = User("root", leader)
    users = {name: User(name, follower)
             for name in ("admin", "tenant", "reader", "metrics", "stranger", "anonymous")}
    for name, options in (("admin", ""), ("tenant", "--restricted --projects web")):
        token = root.incus(f"config trust add {name} {options}").split()[-1]
        users[name].add_remote("--token", token)
    for name in ("reader", "metrics", "stranger"):
        make_certificate(users[name].folder, "client")
    trust(leader, users["reader"].certificate, name="reader", type="read-only")
    users["reader"].add_remote()
    root.incus(f"config trust add-certificate {users['metrics'].certificate.crt} --type metrics")
    return users


def use_stock_client(users, host):
    admin, tenant, reader = users["admin"], users["tenant"], users["reader"]
    admin.incus(f"network load-balancer create r:lan 203.0.0.{host}")
    assert f"203.0.0.{host}" in reader.incus("network load-balancer list r:lan")
    assert "n3" in admin.incus("cluster list r:")
    reader.incus(f"network load-balancer delete r:lan 203.0.0.{host}", 1)
    tenant.incus(f"network load-balancer create r:lan 203.0.1.{host}")
    assert "does not have permission" in tenant.incus(
        f"network load-balancer show r:lan 203.0.0.{host} --project default", 1)


def use_curl(users, host):
    def statuses(user):
        return [user.curl(*request)[0] for request in (
            ("/1.0",), ("/1.0/metrics",), (BALANCERS,),
            (BALANCERS + "?project=web", {"listen_address": f"203.0.1.{next(hosts)}"}))]

    hosts = itertools.count(host)
    expect({name: statuses(user) for name, user in users.items()}, {
        "admin": [200, 200, 200, 201], "tenant": [200, 403, 403, 201],
        "reader": [200, 200, 200, 403], "metrics": [200, 200, 403, 403],
        "stranger": [200, 403, 403, 403], "anonymous": [200, 403, 403, 403]})


def send_large_bodies(admin):
    """They are many records of TLS, and more than the sockets hold."""
    config = {f"user.{i}": "x" * 9000 for i in range(100)}
    expect(admin.curl(BALANCERS, {"listen_address": "203.0.0.200", "config": config})[0], 201)
    expect(json.loads(admin.curl(BALANCERS + "/203.0.0.200")[1])["config"], config)


def start_monitor(stack, user):
    """Returns when `incus monitor` has subscribed."""
    monitor = Stream(stack, "incus monitor r: --type lifecycle --format json".split(),
                     user.environment)
    changes = itertools.count()

    def is_told():
        user.member.call("PATCH", "/2.0/networks/lan?project=web",
                         {"description": str(next(changes))})
        return monitor.has_output(0.1)
    wait_for("an event", is_told)
    return monitor


def names_until(last, names):
    found = []
    for name in names:
        found.append(name)
        if name == last:
            return found
    raise AssertionError(f"the stream ended before {last}: {found}")


def start_watch(stack, user):
    watch = Stream(stack, user.curl_command("/2.0/watch?kind=load-balancer"))
    expect(next(watch.lines())["type"], "progress")
    return watch


def check_streams(watch, monitor, tenant, hosts):
    """Both have exactly these creates, which are those in the tenant's project."""
    names = [f"203.0.1.{host}" for host in hosts]
    watched = (line["name"] for line in watch.lines() if "name" in line)
    expect(names_until(names[-1], watched), names)
    events = (event["metadata"] for event in monitor.lines()
              if event["metadata"]["action"] == "network-load-balancer-created")
    first = next(events)
    expect({key: first["requestor"][key] for key in ("protocol", "username")},
           {"protocol": "tls", "username": tenant.certificate.fingerprint})
    assert ipaddress.IPv4Address(first["requestor"]["address"]).is_loopback
    sources = (event["source"] for event in itertools.chain([first], events))
    expect(names_until(names[-1], (url.split("?")[0].split("/")[-1] for url in sources)), names)


def start_streams(keep, user):
    stack = keep(contextlib.ExitStack())
    return [start_watch(stack, user), start_monitor(stack, user)]


@pytest.fixture(scope="module")
def cluster(keep):
    if not shutil.which("incus"):
        pytest.skip("the incus client isn't installed")
    n_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (n_files, n_files))
    cluster = keep(https_cluster(3))
    leader = cluster.members[0]
    leader.take_lead()
    make_records(leader)
    (cluster.folder / "server.crt").write_text(server_certificate(leader))
    return cluster


@pytest.fixture(scope="module")
def users(cluster):
    return make_users(*cluster.members[:2])


@pytest.fixture(scope="module")
def streams(keep, users):
    """The tenant's watch and monitor."""
    return start_streams(keep, users["tenant"])


def test_a_follower_serves_all_clients(users, streams):
    admin, tenant = users["admin"], users["tenant"]
    use_stock_client(users, 1)
    use_curl(users, 10)
    send_large_bodies(admin)
    check_streams(*streams, tenant, [1, 10, 11])


def test_clients_outlive_the_leader(cluster, users, streams):
    leader, follower, other = cluster.members
    tenant = users["tenant"]
    token = users["admin"].incus("config trust add r:late").split()[-1]
    killed = time.monotonic()
    leader.stop(signal.SIGKILL)
    follower.get("/2.0")
    election_s = time.monotonic() - killed
    assert election_s <= PATIENCE_S, f"the election took {election_s:.1f} s"
    use_stock_client(users, 2)
    use_curl(users, 20)
    check_streams(*streams, tenant, [2, 20, 21])
    late = User("late", other)
    late.incus(f"remote add r {token}")
    assert https_address(follower) in late.incus("remote list")


def test_a_removed_client_loses_its_streams(users, streams):
    admin, tenant = users["admin"], users["tenant"]
    admin.incus(f"config trust remove r:{tenant.certificate.fingerprint[:12]}")
    for stream in streams:
        stream.process.communicate(timeout=LIMIT_S)
    expect(tenant.curl(BALANCERS + "?project=web")[0], 403)
    assert "not authorized" in tenant.incus("network list r:", 1)


def test_shares(cluster, users):
    """Half of the watchers and subscribers are left to local clients."""
    member, admin = cluster.members[2], users["admin"]

    def status(client, request):
        client.settimeout(LIMIT_S)
        client.sendall(request)
        return client.recv(12)[9:]

    def ask_locally(stack, request):
        client = stack.enter_context(socket.socket(socket.AF_UNIX))
        client.connect(member.socket)
        return status(client, request)

    remote = Remote(member, admin.certificate)
    for request, share, accepted in ((WATCH, 2048, b"200"), (EVENTS, 64, b"101")):
        with contextlib.ExitStack() as stack:
            for _ in range(share - 1):
                expect(ask_locally(stack, request), accepted)
            expect([status(stack.enter_context(remote.connect()), request) for _ in range(2)],
                   [accepted, b"503"])
            expect(ask_locally(stack, request), accepted)


def test_the_stock_client_replaces_the_certificate(cluster, users):
    admin, member = users["admin"], cluster.members[1]
    new = make_certificate(cluster.folder, "new", "-addext", "subjectAltName=DNS:lb.example")
    admin.incus(f"cluster update-certificate r: {new.crt} {new.key}")
    expect(fingerprint_of(server_certificate(member)), new.fingerprint)
    assert "203.0.0.1" in admin.incus("network load-balancer list r:lan")


def test_the_stock_client_closes_the_port(cluster, users):
    users["admin"].incus("config unset r: core.https_address")
    expect(cluster.members[1].get("/1.0")["environment"]["addresses"], [])
