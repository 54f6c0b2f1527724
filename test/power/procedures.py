"""The procedures in which the power fails. README.md lists them."""
import json
import os
import shutil

import segments
from cluster import CURRENT, wait_for
from disk import read_journal
from other_programs import LAST_0_3_0, build_release
from recording import Recording
from segments import BARRIER, Entry

TEMPFAIL = 75  # The exit code after a rewrite.
SUM_SIZE = 16  # Of the checksum at the end of a snapshot.
SMALL_RUN = 16  # The last of so many writes has ZEROS (src/engine/extensions/log_zeros.h).
ZEROS = bytes(128 * 1024)
SNAPSHOT_BEGINS = "create .*snapshot|create-unnamed"  # With dqlite, and with cowsql.


class Procedure:
    """run() prepares the machines, calls record(), and carries the procedure out."""

    needs_victim = True  # No write is committed unless the victim has stored it.

    def __init__(self, site):
        self.site = site
        self.n1, self.n2, self.n3 = site.machines
        self.victim = self.n1
        self.peers = []
        self.projects = []
        self.recording = None

    def run(self):
        raise NotImplementedError

    def resume(self, promises):
        """Starts the machines after the cut, and does what the manual asks of an operator."""
        for machine in *self.peers, self.victim:
            machine.boot()

    def record(self, first=""):
        self.recording = Recording(self.site, self.victim, self.peers, first)
        for project in self.projects:
            self.recording.note("project", text=project)

    def write(self, machine):
        self.projects.append(f"p{len(self.projects)}")
        machine.create(self.projects[-1])
        if self.recording:
            self.recording.note("project", text=self.projects[-1])
            if self.needs_victim:
                self.recording.note("index", self.site.committed_index())

    def serve(self, machine, *options):
        machine.boot(*options)
        machine.await_ready()
        self.write(machine)

    def join_options(self, machine):
        token = self.n1.lbctl("cluster", "add", machine.name).split()[-1]
        return "--join", token, "--cluster-address", machine.address

    def enable(self):
        self.serve(self.n1)
        self.n1.lbctl("cluster", "enable", "n1", self.n1.address)

    def form_cluster(self):
        self.enable()
        for machine in self.n2, self.n3:
            self.serve(machine, *self.join_options(machine))
        wait_for("three voters", lambda: all(
            status["raft_role"] == "voter" for status in self.n1.statuses().values()))
        self.n1.take_lead()
        self.write(self.n1)


def rewrite(machine):
    """Makes a running node store its state anew: a snapshot without the entries before it."""
    machine.run(machine.recorded("rm", machine.engine / "committed"))
    machine.daemon.reap(TEMPFAIL)


# -- A single server -----------------------------------------------------------------


class FirstStart(Procedure):
    def run(self):
        self.record()
        self.serve(self.n1)
        self.write(self.n1)
        self.n1.daemon.stop()


class Restart(Procedure):
    def run(self):
        for _ in range(2):
            self.serve(self.n1)
            self.n1.halt()
        # The engine had begun the next segment, and not yet closed this one.
        segments.closed_segments(self.n1.engine)[-1][-1].rename(self.n1.engine / "open-0")
        self.record()
        self.serve(self.n1)


class SmallWrites(Procedure):
    def run(self):
        self.serve(self.n1)
        self.n1.daemon.stop()
        self.record("write .*/open-")
        self.serve(self.n1)
        for _ in range(SMALL_RUN + 2):
            self.write(self.n1)
        assert any(operation.data.endswith(ZEROS) and "/open-" in operation.path
                   for operation in read_journal(self.recording.journal)), "no write had zeros"


class Enable(Procedure):
    def run(self):
        self.record(r"member\.pem")
        self.enable()
        self.write(self.n1)


class Snapshot(Procedure):
    def run(self):
        self.make_first_snapshot()
        self.make_snapshot(lambda: self.record(SNAPSHOT_BEGINS))

    def make_first_snapshot(self):
        self.serve(self.n1)
        rewrite(self.n1)
        self.serve(self.n1)

    def make_snapshot(self, before_start=lambda: None):
        """A node replaces a snapshot without a checksum at once, which spares 1024 writes."""
        self.n1.daemon.stop()
        index, path = segments.snapshots(self.n1.engine)[-1]
        os.truncate(path, path.stat().st_size - SUM_SIZE)
        before_start()
        self.serve(self.n1)
        wait_for("a snapshot", lambda: segments.snapshots(self.n1.engine)[-1][0] > index)
        self.write(self.n1)


class Deletion(Snapshot):
    def run(self):
        self.make_first_snapshot()
        self.make_snapshot()
        self.n1.daemon.stop()
        self.serve(self.n1)
        # A node keeps 16 entries before its snapshot, or 4 MiB.
        for _ in range(17):
            filler = {"config": {"user.filler": os.urandom(130000).hex()}}
            assert self.n1.ask("PATCH", "/1.0/projects/default", filler)[0] == 200
        oldest = [path for *_, path in segments.closed_segments(self.n1.engine)[:2]
                  + segments.snapshots(self.n1.engine)[:1]]
        self.make_snapshot(lambda: self.record("(link|rename) .*snapshot"))
        wait_for("the deletions", lambda: not any(path.exists() for path in oldest))


class Rewrite(Procedure):
    def run(self):
        self.serve(self.n1)
        self.n1.daemon.stop()
        self.record("unlink .*/committed")
        self.serve(self.n1)
        rewrite(self.n1)
        self.serve(self.n1)


class SchemaUpdate(Procedure):
    def run(self):
        self.n1.install(build_release(LAST_0_3_0))
        self.serve(self.n1)
        self.old_schema = self.n1.schema()
        self.n1.daemon.stop()
        self.n1.install(CURRENT)
        self.record("write .*/open-")
        self.n1.boot()
        self.update()
        self.recording.note("done")
        self.write(self.n1)

    def update(self):
        """A server updates the schema of this release as soon as it starts."""
        self.n1.await_ready()
        wait_for("the new schema", lambda: self.n1.schema() > self.old_schema)

    def resume(self, promises):
        self.n1.boot()
        self.update()


class Recovery(Procedure):
    option = "--recover"
    n_members = 1  # Afterwards.

    def run(self):
        self.prepare()
        self.record()
        self.command()
        self.recording.note("done")

    def prepare(self):
        self.form_cluster()
        # Two followers can commit a write that their leader hasn't stored yet. One can't.
        self.n3.halt()
        self.write(self.n1)
        for machine in self.n1, self.n2:
            machine.halt()

    def command(self):
        self.n1.run(self.n1.lbstated(self.option, "--yes"))

    def resume(self, promises):
        self.n1.boot()
        self.n1.await_start()
        members = json.loads((self.n1.state / "cluster.json").read_text())["members"]
        if len(members) != self.n_members:
            assert not promises.is_done, f"{self.option} has succeeded, and is lost"
            self.n1.halt()
            self.command()
            self.n1.boot()
        for peer in self.peers:
            peer.boot()


class Undo(Recovery):
    option = "--undo-recovery"
    n_members = 3

    def prepare(self):
        super().prepare()
        self.n1.run(self.n1.lbstated("--recover", "--yes"))
        self.peers = [self.n2]


# -- n2 follows n1 -------------------------------------------------------------------


class Follower(Procedure):
    def __init__(self, site):
        super().__init__(site)
        self.victim = self.n2
        self.peers = [self.n1]


class Join(Follower):
    needs_victim = False

    def run(self):
        self.enable()
        self.options = self.join_options(self.n2)
        self.n1.daemon.stop()
        self.record()
        self.serve(self.n1)
        self.serve(self.n2, *self.options)
        wait_for("two voters", lambda: self.n1.statuses()["n2"]["raft_role"] == "voter")
        self.write(self.n2)

    def resume(self, promises):
        self.n1.boot()
        self.n2.boot(*self.options)


class Return(Follower):
    """n2 has missed a change of the leader, and some writes. n3 stays away."""

    def leave_behind(self):
        self.form_cluster()
        self.n2.projects()  # It has applied all writes.
        self.n2.daemon.stop()
        self.stored = segments.read_log(self.n2.engine)
        self.acknowledged = min(segments.applied_index(self.n2.engine), max(self.stored))
        self.write(self.n1)
        for machine in self.n3, self.n1:
            machine.take_lead()
            self.write(machine)
        self.n3.halt()

    def shorten_leaders_log(self):
        """Returns the entries that n1 had. Now n2 needs a snapshot."""
        rewrite(self.n1)
        entries = segments.read_log(self.n1.engine)
        self.n1.boot()
        self.n1.await_start()
        self.n1.halt()
        return entries

    def add_uncommitted(self, leaders, ends):
        """Gives n2 segments up to ENDS from a leader that was cut off, and wrote empty entries."""
        last = max(self.stored)
        term = self.stored[last].term
        for end in ends:
            entries = [leaders[index] if index in leaders and leaders[index].term == term
                       else Entry(term, BARRIER, bytes(8)) for index in range(last + 1, end + 1)]
            segments.write_segment(self.n2.engine, last + 1, entries)
            last = end

    def come_back(self, first):
        self.record(first)
        self.recording.note("index", self.acknowledged)
        self.n1.boot()
        self.serve(self.n2)


class Truncation(Return):
    def run(self):
        self.leave_behind()
        self.n1.halt()
        leaders = segments.read_log(self.n1.engine)
        self.add_uncommitted(leaders, [max(leaders), max(leaders) + 2, max(leaders) + 4])
        self.come_back("tmp-0")


class Installation(Return):
    def run(self):
        self.leave_behind()
        self.shorten_leaders_log()
        self.come_back(SNAPSHOT_BEGINS)


class InstallationOverLongerLog(Installation):
    def run(self):
        self.diverge()
        self.come_back(SNAPSHOT_BEGINS)

    def diverge(self):
        self.leave_behind()
        leaders = self.shorten_leaders_log()
        index, snapshot = segments.snapshots(self.n1.engine)[-1]
        self.add_uncommitted(leaders, [index, index + 2])
        return snapshot


class Removal(InstallationOverLongerLog):
    """The start after an interrupted installation."""

    def run(self):
        snapshot = self.diverge()
        for name in snapshot.name, f"{snapshot.name}.meta":
            shutil.copy(snapshot.with_name(name), self.n2.engine)
        self.come_back("unlink .*/0")


class NewCopy(Follower):
    needs_victim = False  # It acknowledges nothing for the log that it sets aside.

    def run(self):
        self.form_cluster()
        for machine in self.n2, self.n3, self.n1:
            machine.halt()
        self.peers.append(self.n3)
        self.record("engine.new")
        for machine in self.n1, self.n3:
            machine.boot()
        self.serve(self.n2)
        self.n1.take_lead()
        self.n2.lbctl("cluster", "replace-copy")
        wait_for("the new copy", lambda: list(self.n2.state.glob("damaged-*")))
        self.n2.await_ready()
        self.write(self.n2)
        self.n2.projects()


PROCEDURES = {
    "first-start": FirstStart,
    "restart": Restart,
    "small-writes": SmallWrites,
    "enable": Enable,
    "join": Join,
    "snapshot": Snapshot,
    "deletion": Deletion,
    "installation": Installation,
    "installation-over-longer-log": InstallationOverLongerLog,
    "truncation": Truncation,
    "removal": Removal,
    "rewrite": Rewrite,
    "new-copy": NewCopy,
    "recovery": Recovery,
    "undo": Undo,
    "schema-update": SchemaUpdate,
}
