"""The watch in a cluster: on the leader, on a follower and on a spare, and without a majority."""
import signal

from cluster import CURRENT, running_cluster, step, wait_for
from watching import (Watch, add_uplink_and_network, address, create, stored_descriptions, summary,
                      write)


class Resuming:
    """Collects the changes after a revision. A slow machine may end a stream: it then resumes."""

    def __init__(self, member, since):
        self.member = member
        self.since = since
        self.watch = None
        self.changes = []

    def connect(self):
        self.watch = Watch(self.member, f"since={self.since}")
        assert self.watch.status in (200, 503), self.watch.problem
        return self.watch.status == 200

    def until(self, revision):
        pending = []
        while self.since < revision:
            if self.watch is None:
                wait_for("a stream", self.connect)
            line = self.watch.read()
            if line is None:
                self.watch, pending = None, []
            elif line["type"] == "progress":
                self.changes += pending
                self.since, pending = line["revision"], []
            else:
                pending.append((line["revision"], line["type"], line["name"]))
        return self.changes


def all_records(member, revision):
    def attempt():
        watch = Watch(member, "since=0")
        while watch.status == 200 and (line := watch.read()):
            if line["type"] == "progress" and line["revision"] >= revision:
                return watch.descriptions()
    return wait_for("all records", attempt)


def test_each_member_streams_the_changes():
    with running_cluster(*[CURRENT] * 3) as cluster:
        first, second, third = cluster.members
        write(first, "PATCH", "/1.0", {"config": {"cluster.max_standby": "0"}})
        spare = cluster.add(CURRENT)
        begin = add_uplink_and_network(first)
        expected = []

        def add(member, numbers, size=0):
            expected.extend((create(member, i, size), "create", address(i)) for i in numbers)
            return expected[-1][0]

        step("every member streams the same changes")
        watchers = [Resuming(member, begin) for member in cluster.members]
        for i, member in enumerate(cluster.members):
            last = add(member, [i])
            for watcher in watchers:
                assert watcher.until(last) == expected
        assert first.statuses()[spare.name]["raft_role"] == "spare"

        step("a spare gets old changes and all records from the leader, in several pages")
        last = add(first, range(10, 40), 20_000)
        assert Resuming(spare, begin).until(last) == expected
        assert all_records(spare, last) == stored_descriptions(first)
        assert summary(Watch(spare, "since=0&target_address=10.10.10.4").until(last)) == [
            (last, "create", "project", "default"), (last, "create", "network", "UPLINK"),
            (last, "create", "network", "ovn0")]
        assert Watch(spare, f"since={last + 1000}").status == 410
        assert Watch(spare, f"since={last}&history=other").status == 410
        wait_for("a refusal of the spare's own copy",
                 lambda: Watch(spare, "since=0&consistency=local").status == 503)

        step("streams go on when the leader dies")
        first.take_lead()
        first.stop(signal.SIGKILL)
        last = add(second, range(40, 45))
        watchers[0].member = third
        for watcher in watchers:
            assert watcher.until(last) == expected

        step("members without a majority end their streams, except local ones")
        first.start(CURRENT)
        second.take_lead()
        watches = [Watch(member) for member in cluster.members]
        assert [watch.status for watch in watches] == [200] * 4
        local = Watch(second, "consistency=local")
        voters = [m for m in cluster.members
                  if m is not second and second.statuses()[m.name]["raft_role"] == "voter"]
        for member in voters:
            member.process.send_signal(signal.SIGSTOP)
        try:
            for member, watch in zip(cluster.members, watches):
                if member not in voters:
                    wait_for("the end of the stream", lambda: watch.read() is None)
        finally:
            for member in voters:
                member.process.send_signal(signal.SIGCONT)
        last = add(third, [50])
        assert [line["name"] for line in local.until(last)] == [address(50)]
        for watcher in watchers:
            assert watcher.until(last) == expected
