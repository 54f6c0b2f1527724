"""Members whose file operations go to one journal."""
import contextlib
import fcntl
import pathlib
import shutil
import subprocess
import tempfile

import segments
from cluster import CURRENT, LIMIT_S, Failure, Member, reserved_port, wait_for
from disk import Disk, read_journal, write_tree

RECORDER = pathlib.Path("test/power/.libs/recorder.so")  # In the build folder.
LATENCY_MS = 20  # Each start of two members needs an election.
PAUSE_S = 0.02


class Machine(Member):
    """A member with a disk of its own, the folder ROOT."""

    def __init__(self, name, folder, address):
        self.root = folder / name
        self.journal = folder / "journal"
        super().__init__(name, folder, address)
        self.state = self.root / "state"
        self.engine = self.state / "engine"
        self.root.mkdir()

    def recorded(self, *command):
        return ["env", f"LD_PRELOAD={RECORDER.resolve()}", f"RECORD_ROOT={self.root}",
                f"RECORD_JOURNAL={self.journal}", *map(str, command)]

    def install(self, release):
        self.release = release

    def lbstated(self, *options):
        return self.recorded(self.release.lbstated, "--state-dir", self.state,
                             "--socket", self.socket, *options)

    def boot(self, *options):
        self.daemon.command = self.lbstated(f"--latency={LATENCY_MS}")
        self.log_start = self.log.stat().st_size
        self.daemon.start(*options)

    def halt(self):
        """Kills the daemon between two file operations."""
        with open(self.journal) as journal:
            fcntl.flock(journal, fcntl.LOCK_EX)
            self.daemon.kill()

    def await_start(self):
        """Unlike await_ready(), it needs no leader."""
        wait_for(f"the start of {self.name}", lambda: self.daemon.running_process()
                 and b'"Serving"' in self.log.read_bytes()[self.log_start:], PAUSE_S)

    def await_ready(self):
        self.await_start()
        self.ask("GET", "/internal/ready")

    def create_database(self, release):
        usual = self.release
        self.install(release)
        self.boot()
        self.await_ready()
        self.daemon.stop()
        self.install(usual)

    def run(self, command):
        result = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S)
        assert result.returncode == 0, result.stdout

    def ask(self, method, target, body=None):
        """Repeats a request during an election. Fails at once if the daemon has ended."""
        def attempt():
            self.daemon.running_process()
            status, answer = self.request(method, target, body, {"Lbstate-Timeout-Ms": "2000"})
            if status >= 500:
                raise Failure(answer)
            return status, answer
        return wait_for(f"{method} {target} on {self.name}", attempt, PAUSE_S)

    def create(self, project):
        """A conflict shows that an earlier try was committed."""
        status, answer = self.ask("POST", "/1.0/projects", {"name": project})
        assert status in (200, 201, 409), answer

    def projects(self):
        status, answer = self.ask("GET", "/1.0/projects")
        assert status == 200, answer
        return {url.rpartition("/")[2] for url in answer["metadata"]}

    def restore(self, tree):
        shutil.rmtree(self.root)
        self.root.mkdir()
        write_tree(tree, self.root)

    @contextlib.contextmanager
    def until_power_cut(self):
        """At the end, kills the daemon and undoes all that it hasn't flushed meanwhile."""
        disk = Disk(self.root)
        self.journal.write_bytes(b"")
        yield
        self.halt()
        for operation in read_journal(self.journal):
            disk.apply(operation)
        self.restore(disk.flushed_tree())


class Site:
    """The machines n1, n2 and n3. They have RELEASE, unless a test installs another."""

    def __init__(self, folder, port, release):
        self.release = release
        self.folder = folder
        self.machines = [Machine(f"n{k}", folder, f"127.{port >> 8}.{port & 255}.{k}:{port}")
                         for k in (1, 2, 3)]
        self.reset()

    def running(self):
        return [machine for machine in self.machines if machine.process]

    def reset(self):
        """Ends all daemons, and gives each machine the site's release, a journal and no log."""
        for machine in self.machines:
            machine.daemon.kill()
            machine.install(self.release)
            machine.journal = self.folder / f"{machine.name}.journal"
            machine.journal.write_bytes(b"")
            machine.log.write_bytes(b"")

    def committed_index(self):
        return max(segments.applied_index(machine.engine) for machine in self.running())

    def logs(self):
        return "\n".join(f"{machine.name}: {line}" for machine in self.machines
                         for line in machine.daemon.last_lines(15))


@contextlib.contextmanager
def new_site(release=CURRENT):
    with tempfile.TemporaryDirectory("", "lbstate-power-", "/tmp") as folder, \
            reserved_port() as port:
        site = Site(pathlib.Path(folder).resolve(), port, release)
        try:
            yield site
        finally:
            site.reset()
