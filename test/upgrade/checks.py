"""Writes to a cluster, and checks of what every member must offer during an upgrade."""
import concurrent.futures
import ipaddress
import itertools
import json
import signal
import threading
import time
import uuid

from cluster import Unavailable, step, wait_for

BALANCERS = "/1.0/networks/ovn0/load-balancers"
FORWARDS = "/1.0/networks/ovn0/forwards"
FORWARD = {"listen_address": "198.19.255.1", "config": {"user.a": "1", "user.b": "\"2\""}}
WEBSOCKET = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
             "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}


def write(members, method, target, body):
    """Sends one write to the next of MEMBERS until it is acknowledged."""
    key = {"Idempotency-Key": str(uuid.uuid4())}
    wait_for("a write", lambda: [next(members).call(method, target, body, key)])


class Workload:
    """Creates load balancers through all members in turn, while its with statement lasts.

    A refusal fails the test. So does a write that is applied twice, because it then conflicts.
    EARLY_RELEASE is one that may lack the export, and sends events only as the leader.
    """

    def __init__(self, cluster, early_release=None):
        self.early_release = early_release
        self.cluster = cluster
        self.members = itertools.cycle(list(cluster.members))
        self.acknowledged = []
        self.longest_s = 0
        self.stopping = threading.Event()

    def __enter__(self):
        write(self.members, "POST", "/1.0/networks", {"name": "up", "type": "physical", "config": {
            "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": "198.18.0.0/15",
            "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200"}})
        write(self.members, "POST", "/1.0/networks", {"name": "ovn0", "type": "ovn", "config": {
            "network": "up", "ipv4.address": "10.0.0.1/24", "ipv4.nat": "true"}})
        write(self.members, "POST", FORWARDS, FORWARD)
        self.writer = concurrent.futures.ThreadPoolExecutor(1).submit(self.run)
        return self

    def __exit__(self, failure, *_):
        self.stopping.set()
        if not failure:
            self.writer.result()
            for member in self.cluster.running():
                self.check_reads(member, self.acknowledged)
            step(f"{len(self.acknowledged)} writes; the longest took {self.longest_s:.1f} s")

    def run(self):
        while not self.stopping.wait(0.03):
            address = str(ipaddress.ip_address("198.18.0.1") + len(self.acknowledged))
            begun = time.monotonic()
            write(self.members, "POST", BALANCERS,
                  {"listen_address": address, "config": {"user.address": address}})
            self.longest_s = max(self.longest_s, time.monotonic() - begun)
            self.acknowledged.append(address)

    def await_writes(self):
        """Returns the acknowledged addresses after a further write through each member."""
        wanted = len(self.acknowledged) + len(self.cluster.members) + 1
        wait_for("writes", lambda: self.writer.done() or len(self.acknowledged) >= wanted)
        if self.writer.done():
            raise self.writer.exception()
        return list(self.acknowledged)

    def check_reads(self, member, addresses):
        def missing(records):
            return set(addresses) - {r["listen_address"] for r in records
                                     if r["config"] == {"user.address": r["listen_address"]}}

        lost = missing(member.get(f"{BALANCERS}?recursion=1"))
        assert not lost, f"{member.name} lacks {lost}"
        wait_for(f"the writes in the copy of {member.name}",
                 lambda: not missing(member.get(f"{BALANCERS}?recursion=1&consistency=local")))
        forward = member.get(f"{FORWARDS}/{FORWARD['listen_address']}?consistency=local")
        assert forward["config"] == FORWARD["config"], forward
        assert member.count("SELECT COUNT(*) FROM networks_load_balancers") >= len(addresses)
        assert addresses[-1] in member.lbctl("sql", ".dump")
        if member.release != self.early_release:
            (records,) = json.loads(member.lbctl("export"))["load_balancers"].values()
            assert not missing(records), f"the export of {member.name} lacks {missing(records)}"

    def check(self):
        """Checks all running members."""
        addresses = self.await_writes()
        for member in self.cluster.running():
            wait_for(f"{member.name} to be ready", member.is_ready)
            self.check_reads(member, addresses)
            check_sql_write(member)
            wait_for(f"an event on {member.name}",
                     lambda: (self.early_release and not member.leads()) or receives_event(member))
            if len(self.cluster.members) > 1:
                wait_for(f"LAG 0 of {member.name}",
                         lambda: member.statuses()[member.name]["lag"] == 0)

    def check_with_each_leader(self):
        for member in self.cluster.running():
            member.take_lead()
            self.check()

    def kill_as_leader(self, member, release):
        """Kills MEMBER while it leads, and starts RELEASE there when the others write again."""
        member.take_lead()
        self.await_writes()
        member.stop(signal.SIGKILL)
        self.await_writes()
        member.start(release)
        self.check()


def check_sql_write(member):
    text = str(uuid.uuid4())
    member.lbctl("sql", f"UPDATE networks SET description = '{text}' WHERE name = 'up'")
    assert member.get("/1.0/networks/up")["description"] == text


def receives_event(member):
    with member.send("GET", "/1.0/events?type=lifecycle", headers=WEBSOCKET) as response:
        if response.status != 101:
            raise Unavailable(response.read())
        member.call("PATCH", "/1.0/projects/default", {"description": str(uuid.uuid4())})
        # The server's frames aren't masked, and each event ends with a newline.
        return any(b'"project-updated"' in line for line in itertools.islice(response.fp, 1000))


def await_listed(member, text):
    def attempt():
        output = member.lbctl("cluster", "list")
        if text not in output:
            raise Unavailable(output)
        return output
    return wait_for(f"\"{text}\" in the cluster list", attempt)


def await_program_schema(member):
    """Waits until the database has the schema of MEMBER's program."""
    wait_for("the update of the schema",
             lambda: member.schema() == member.statuses()[member.name]["schema_version"])


def use_next_feature(member):
    return member.request("POST", "/1.0/next-notes")


def await_refusal(member, awaited):
    """The new feature must get 503, in the end with exactly the AWAITED members."""
    def attempt():
        status, body = use_next_feature(member)
        assert status == 503, body
        if not body["error"].endswith(f"are removed: {awaited}"):
            raise Unavailable(body["error"])
        return True
    wait_for(f"{member.name} to name {awaited}", attempt)
