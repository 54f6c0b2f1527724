"""Measurements of lbstate alone: what must not become slow beside many records."""
import concurrent.futures
import http.client
import itertools
import json
import socket
import statistics
import threading
import time

from systems import NODES, PATIENCE, BenchError
from waiting import SHORTEST_PAUSE_S, wait_for

REPEATS = 9
MANY = "/1.0/networks/more"  # Has all records but the first 1,000.
ROUTED = {"name": "routed", "type": "ovn",
          "config": {"network": "uplink", "ipv4.address": "10.255.0.1/24", "ipv6.address": "none"}}


class Client(http.client.HTTPConnection):
    """A connection to one node."""

    serials = itertools.count()

    def __init__(self, cluster, node):
        super().__init__("lbstate")
        self.path = cluster.servers()[node]

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE)
        self.sock.connect(self.path)

    def ask(self, method, target, body=None, status=200):
        """Returns the headers. Each target is a new one, so that no kept answer is sent."""
        target += f"{'&' if '?' in target else '?'}serial={next(self.serials)}"
        self.request(method, target, body and json.dumps(body))
        answer = self.getresponse()
        start = answer.read(500)
        while answer.read(2 ** 20):
            pass
        if answer.status != status:
            raise BenchError(f"{method} {target}: {answer.status} {start.decode(errors='replace')}")
        return answer.headers

    def time(self, *request):
        """Milliseconds for ask()."""
        begin = time.monotonic()
        self.ask(*request)
        return (time.monotonic() - begin) * 1000

    def revision(self):
        """Of the node's own copy."""
        return int(self.ask("GET", "/internal/revision?consistency=local")["Lbstate-Revision"])


def request_times(cluster):
    """Milliseconds at the leader, by the keys of report.COSTS."""
    client = Client(cluster, cluster.wait_leader())
    rounds = []
    for _ in range(REPEATS):
        rounds.append({
            "filter": client.time("GET", f"{MANY}/load-balancers?filter=listen_address+eq+10.0.4.1"),
            "networks": client.time("GET", "/1.0/networks"),
            "in-use": client.time("DELETE", MANY, None, 400),
            "routed": client.time("POST", "/1.0/networks", ROUTED, 201),
            "describe": client.time("PATCH", "/1.0/networks/routed", {"description": "changed"}),
        })
        client.ask("DELETE", "/1.0/networks/routed")
    return {what: statistics.median(times[what] for times in rounds) for what in rounds[0]}


def import_time(cluster, size):
    """Milliseconds for 1,000 records of an import that changes nothing."""
    path = f"{cluster.directory}/export.json"
    with open(path, "w") as file:
        file.write(cluster.lbctl("export"))
    begin = time.monotonic()
    cluster.lbctl("import", path)
    return (time.monotonic() - begin) * 1000 / (size / 1000)


def get_beside_lists(cluster, seconds):
    """Milliseconds of the slowest get at the leader, while others fetch lists and metrics there."""
    leader = cluster.wait_leader()
    targets = [f"{MANY}/load-balancers?recursion=1", f"{MANY}/load-balancers?filter=description+eq+x",
               MANY, "/1.0/metrics"]
    is_over = threading.Event()

    def repeat(target):
        client = Client(cluster, leader)
        while not is_over.wait(0.01):
            client.ask("GET", target)

    with concurrent.futures.ThreadPoolExecutor(len(targets)) as pool:
        clients = [pool.submit(repeat, target) for target in targets]
        try:
            client = Client(cluster, leader)
            end = time.monotonic() + seconds
            longest = 0
            while time.monotonic() < end:
                longest = max(longest, client.time("GET", "/1.0/networks/base/load-balancers/10.0.0.1"))
        finally:
            is_over.set()
        for each in clients:
            each.result()
    return longest


def catch_up_time(cluster, seconds):
    """Seconds from the start of a follower that was off for SECONDS until it lags by less than 0.1 s.

    64 clients update records at the leader all the time.
    """
    leader = cluster.wait_leader()
    follower = (leader + 1) % len(NODES)

    def has_caught_up():
        revision = Client(cluster, leader).revision()
        time.sleep(0.1)
        return Client(cluster, follower).revision() >= revision

    cluster.kill([follower])
    load = cluster.load("update", [cluster.servers()[leader]], clients=64, seconds=86400)
    try:
        time.sleep(seconds)
        begin = time.monotonic()
        cluster.start(follower)
        wait_for("a follower of lbstate to be ready", cluster.members[follower].is_ready,
                 SHORTEST_PAUSE_S)
        wait_for("a follower of lbstate to catch up", has_caught_up, SHORTEST_PAUSE_S)
        if load.poll() is not None:
            raise BenchError("the updates ended before the follower had caught up")
        return time.monotonic() - begin
    finally:
        load.kill()
        load.communicate()
