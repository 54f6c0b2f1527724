"""Writes to a cluster, and checks of what every member must offer during an upgrade."""
import concurrent.futures
import ipaddress
import itertools
import json
import signal
import threading
import time
import uuid

from cluster import Failure, step, wait_for
from other_programs import HAS_NEW_SCHEMA, PREVIOUS_SCHEMA
from subscriber import Subscriber

BALANCERS = "/1.0/networks/ovn0/load-balancers"
FORWARDS = "/1.0/networks/ovn0/forwards"
FORWARD = {"listen_address": "198.19.255.1", "config": {"user.a": "1", "user.b": "\"2\""}}
CREATED = "network-load-balancer-created"
SCHEMA = "/2.0/schema"
WEIGHTED = "/2.0/networks/lan/load-balancers/10.9.0.129"


def write(members, method, target, body):
    """Sends one write to the next of MEMBERS until it is acknowledged."""
    key = {"Idempotency-Key": str(uuid.uuid4())}
    wait_for("a write", lambda: [next(members).call(method, target, body, key)])


class Workload:
    """Creates load balancers through all members in turn, while its with statement lasts.

    A refusal fails the test. So does a write that is applied twice, because it then conflicts.
    Each member gets a subscriber at its first check, which must stay connected while it runs.
    """

    def __init__(self, cluster):
        self.cluster = cluster
        self.members = itertools.cycle(list(cluster.members))
        self.acknowledged = []
        self.subscribers = {}  # To each, the index of the first write that it must get.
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
            for member in self.cluster.replicas():
                self.check_reads(member, self.acknowledged)
            self.check_events(self.acknowledged)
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
        records = json.loads(member.lbctl("export"))["load_balancers"]["default/ovn0"]
        assert not missing(records), f"the export of {member.name} lacks {missing(records)}"

    def subscribe(self):
        subscribed = [subscriber.process for subscriber in self.subscribers]
        for member in self.cluster.running():
            if member.process not in subscribed:
                subscriber = wait_for(f"a subscriber on {member.name}", lambda: Subscriber(member))
                self.subscribers[subscriber] = len(self.acknowledged) + 1

    def connected(self):
        return [subscriber for subscriber in self.subscribers if subscriber.process.poll() is None]

    def check_events(self, addresses):
        """Each subscriber must have had the event of each of ADDRESSES once since it connected."""
        for subscriber in self.connected():
            wanted = addresses[self.subscribers[subscriber]:]
            subscriber.await_events(CREATED, wanted)
            heard = subscriber.names(CREATED)
            assert len(heard) == len(set(heard)), f"{subscriber.name} repeated an event: {heard}"
            assert heard == sorted(heard, key=ipaddress.ip_address), (subscriber.name, heard)

    def check_member_event(self):
        member = self.cluster.running()[-1]
        before = {subscriber: len(subscriber.names("cluster-member-updated"))
                  for subscriber in self.connected()}
        write(self.members, "PATCH", f"/1.0/cluster/members/{member.name}",
              {"description": str(uuid.uuid4())})
        self.check_events(self.await_writes())
        for subscriber, n in before.items():
            assert subscriber.names("cluster-member-updated")[n:] == [member.name], subscriber.name

    def check(self):
        """Checks all running members."""
        self.subscribe()
        addresses = self.await_writes()
        self.check_events(addresses)
        if len(self.cluster.members) > 1:
            self.check_member_event()
        for member in self.cluster.replicas():
            wait_for(f"{member.name} to be ready", member.is_ready)
            self.check_reads(member, addresses)
            check_sql_write(member)
            if len(self.cluster.members) > 1:
                wait_for(f"LAG 0 of {member.name}",
                         lambda: member.statuses()[member.name]["lag"] == 0)

    def check_with_each_leader(self):
        for member in self.cluster.replicas():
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


def apply_weighted(member, weight):
    """Writes what only /2.0 can: WEIGHTED with WEIGHT and an owner, in a lan network."""
    write(itertools.repeat(member), "POST", "/2.0/transactions", {"operations": [
        {"op": "apply", "kind": "network", "owner": "web",
         "record": {"name": "lan", "type": "lan", "config": {"ipv4.routes": "10.9.0.128/28"}}},
        {"op": "apply", "kind": "load-balancer", "network": "lan", "owner": "web", "record": {
            "listen_address": "10.9.0.129", "config": {"traffic.preserve_source": "true"},
            "backends": [{"name": "b", "target_address": "10.9.0.2", "weight": weight}]}}]})


def check_watch(member, since, addresses):
    """A watch from revision SINCE must have exactly ADDRESSES as its first creations."""
    def attempt():
        with member.send("GET", f"/2.0/watch?since={since}&kind=load-balancer") as response:
            if response.status == 503:
                raise Failure(response.read())
            assert response.status == 200, response.read()
            lines = (line for line in map(json.loads, response) if line["type"] != "progress")
            return list(itertools.islice(lines, len(addresses)))
    lines = wait_for(f"a watch on {member.name}", attempt)
    assert [(line["type"], line["name"]) for line in lines] == [("create", a) for a in addresses]


def await_listed(member, text):
    def attempt():
        output = member.lbctl("cluster", "list")
        if text not in output:
            raise Failure(output)
        return output
    return wait_for(f"\"{text}\" in the cluster list", attempt)


def await_program_schema(member):
    """Waits until the database has the schema of MEMBER's program."""
    # The leader may still know the member's previous program, so the member itself is asked.
    wanted = member.request("GET", "/internal/cluster/version")[1]["schema"]
    wait_for("the update of the schema", lambda: member.schema() == wanted)


def update_schema(member):
    """Gives the operator's order, which returns when the schema is updated."""
    printed = member.lbctl("cluster", "update-schema")
    state = member.get(SCHEMA)
    assert printed == f"The database has schema version {state['version']}\n", printed
    assert state["version"] == state["newest_version"], state
    assert not state["can_downgrade"], state
    # The update takes no revision, so SQL on a follower doesn't wait for it.
    wait_for("the table of the schema", lambda: member.schema() == state["version"])


def await_day(member):
    """Waits until all members run the new program. Returns the seconds until the update."""
    return wait_for(f"the day to begin on {member.name}",
                    lambda: member.get(SCHEMA).get("update_in_s"))


def await_way_back(member):
    """Waits until MEMBER says that all nodes can return from this tree to the previous release."""
    if HAS_NEW_SCHEMA:
        await_day(member)
    state = wait_for("the state of the schema", lambda: member.get(SCHEMA))
    assert (state["version"], state["can_downgrade"]) == (PREVIOUS_SCHEMA, HAS_NEW_SCHEMA), state
    assert ("can still return" in state["message"]) if HAS_NEW_SCHEMA else not state["message"]


def use_next_feature(member):
    return member.request("POST", "/1.0/next-notes")


def await_refusal(member, awaited, method="POST", target="/1.0/next-notes", record=None):
    """A new feature must get 503, in the end with exactly the AWAITED members."""
    def attempt():
        status, body = member.request(method, target, record)
        assert status == 503, body
        message = body["detail" if target.startswith("/2.0") else "error"]
        if not message.endswith(f"are removed: {awaited}"):
            raise Failure(message)
        return True
    wait_for(f"{member.name} to name {awaited}", attempt)
