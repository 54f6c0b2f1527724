"""A cluster on loopback whose members can run different programs."""
import collections
import contextlib
import http.client
import json
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import time

LIMIT_S = 120  # For something that hangs, not for something slow.

Release = collections.namedtuple("Release", "lbstated lbctl")
CURRENT = Release("./lbstated", "./lbctl")
NEXT = Release("test/upgrade/lbstated-next", "./lbctl")
LAST_0_1_0 = "7c8247d"  # The last commit with that version.


class Unavailable(Exception):
    """A failure that an election or a restart can cause."""


def build_release(*commit):
    """Returns the previous release, or that of COMMIT. Exits if it can't be built."""
    script = pathlib.Path(__file__).with_name("build-release")
    result = subprocess.run([script, *commit], stdout=subprocess.PIPE, text=True)
    if result.returncode != 0:
        sys.exit(result.returncode)
    folder = result.stdout.strip()
    return Release(f"{folder}/lbstated", f"{folder}/lbctl")


def step(text):
    print(time.strftime("%T"), text, flush=True)


def wait_for(what, attempt):
    """Repeats ATTEMPT until it returns a true value, and returns that."""
    deadline = time.monotonic() + LIMIT_S
    while True:
        try:
            if last := attempt():
                return last
        except Unavailable as failure:
            last = failure
        assert time.monotonic() < deadline, f"waited in vain for {what}: {last}"
        time.sleep(0.1)


class Member:
    def __init__(self, name, folder, address):
        self.name = name
        self.address = address
        self.state = folder / name
        self.socket = str(folder / f"{name}.socket")
        self.log = folder / f"{name}.log"
        self.release = None
        self.process = None
        self.is_spare = False

    def start(self, release, *options, ready=True):
        step(f"{self.name} starts {release.lbstated}")
        self.release = release
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                [release.lbstated, "--state-dir", self.state, "--socket", self.socket, *options],
                stdout=log, stderr=log)
        if ready:
            wait_for(f"{self.name} to be ready", self.is_ready)

    def stop(self, how=signal.SIGTERM):
        step(f"{self.name} gets {how.name}")
        self.process.send_signal(how)
        status = self.process.wait(LIMIT_S)
        self.process = None
        assert status == (0 if how == signal.SIGTERM else -how), f"{self.name} ended with {status}"

    def restart(self, release, how=signal.SIGTERM):
        self.stop(how)
        self.start(release)

    def is_ready(self):
        assert self.process.poll() is None, f"{self.name} ended with {self.process.returncode}"
        return self.request("GET", "/internal/ready")[0] == 200

    def is_0_1_0(self):
        return self.request("GET", "/2.0")[0] == 404

    @contextlib.contextmanager
    def send(self, method, target, body=None, headers=()):
        """Yields the response to one request."""
        with contextlib.closing(http.client.HTTPConnection("lbstate")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(LIMIT_S)
            try:
                connection.sock.connect(self.socket)
                connection.request(method, target, body and json.dumps(body), dict(headers))
                with connection.getresponse() as response:
                    yield response
            except (OSError, http.client.HTTPException) as failure:
                raise Unavailable(f"{self.name}: {failure!r}") from failure

    def request(self, *arguments, **options):
        """Returns the status and the decoded body."""
        with self.send(*arguments, **options) as response:
            return response.status, json.load(response)

    def call(self, *arguments, **options):
        """Makes a request that no member may refuse. Returns the body without an envelope."""
        with self.send(*arguments, **options) as response:
            body = response.read()
            text = f"{self.name}: {arguments[:2]}: {response.status} {body[:1000]}"
            if response.status in (503, 504) or response.getheader("Lbstate-Outcome"):
                raise Unavailable(text)
            assert response.status < 300, text
            return json.loads(body) if arguments[1][:4] == "/2.0" else json.loads(body)["metadata"]

    def get(self, target):
        return wait_for(target, lambda: [self.call("GET", target)])[0]

    def lbctl(self, *arguments):
        """Repeats a command of the member's own lbctl until it succeeds. Returns the output."""
        def attempt():
            result = subprocess.run([self.release.lbctl, "--socket", self.socket, *arguments],
                                    capture_output=True, text=True, stdin=subprocess.DEVNULL)
            if result.returncode != 0:
                raise Unavailable(result.stderr)
            return result
        return wait_for(f"lbctl {arguments} on {self.name}", attempt).stdout

    def count(self, query):
        return int(self.lbctl("sql", "--format", "csv", query).split()[-1])

    def schema(self):
        return self.count("SELECT MAX(version) FROM schema")

    def statuses(self):
        return {m["server_name"]: m for m in self.get("/internal/cluster/status")["members"]}

    def leads(self):
        return self.statuses()[self.name]["leads"]

    def ask_to_lead(self):
        self.request("POST", "/internal/cluster/transfer", {"server_name": self.name})

    def take_lead(self):
        step(f"{self.name} takes the lead")
        wait_for(f"{self.name} to lead", lambda: self.leads() or self.ask_to_lead())


class Cluster:
    def __init__(self, folder):
        self.folder = folder
        self.members = []
        # Tests that run side by side get different addresses.
        self.prefix = f"127.{random.randint(1, 254)}.{random.randint(1, 254)}"
        self.port = random.randint(20000, 29999)

    def running(self):
        return [member for member in self.members if member.process]

    def replicas(self):
        return [member for member in self.running() if not member.is_spare]

    def forbid_standbys(self):
        wait_for("no stand-bys", lambda: [self.running()[0].call(
            "PATCH", "/1.0", {"config": {"cluster.max_standby": "0"}})])

    def make_spare(self, member):
        self.forbid_standbys()
        member.is_spare = True
        wait_for("the role", lambda: [self.running()[0].call(
            "PATCH", f"/1.0/cluster/members/{member.name}", {"roles": ["database-client"]})])

    def add_spare(self, release):
        """Adds a member that never has a copy of the database."""
        self.forbid_standbys()
        member = self.add(release)
        self.make_spare(member)
        return member

    def add(self, release, ready=True):
        """Starts a single server, or a node that joins the running ones."""
        number = len(self.members) + 1
        member = Member(f"n{number}", self.folder, f"{self.prefix}.{number}:{self.port}")
        options = []
        if self.members:
            first = self.running()[0]
            if number == 2 and not first.get("/1.0/cluster")["enabled"]:
                first.lbctl("cluster", "enable", first.name, first.address)
            token = first.lbctl("cluster", "add", member.name).split()[-1]
            options = ["--join", token, "--cluster-address", member.address]
        self.members.append(member)
        member.start(release, *options, ready=ready)
        return member

    def await_voters(self, n):
        def count():
            statuses = self.running()[0].statuses().values()
            return sum(status["raft_role"] == "voter" for status in statuses)
        wait_for(f"{n} voters", lambda: count() == n)


def print_logs(members):
    """A member that has ended by itself comes last, because a reader may see only the end."""
    statuses = {member: member.process and member.process.poll() for member in members}
    for member in sorted(members, key=lambda member: statuses[member] is not None):
        status = statuses[member]
        lines = member.log.read_text().splitlines()[-25 if status is None else -100:]
        print(f"-- {member.name}", *lines, sep="\n", flush=True)
        if status is not None:
            print(f"-- {member.name} has ended with the status {status}", flush=True)


@contextlib.contextmanager
def running_cluster(*releases):
    """Yields a cluster with a member for each of RELEASES. Prints the logs after a failure."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="lbstate-upgrade-", dir="/tmp") as folder:
        cluster = Cluster(pathlib.Path(folder))
        try:
            for release in releases:
                cluster.add(release)
            if len(releases) >= 3:
                cluster.await_voters(3)
            yield cluster
            # Sanitizers report through the exit status. The last members find no successor, so
            # they wait side by side.
            for member in cluster.running():
                member.process.terminate()
            for member in cluster.running():
                assert member.process.wait(LIMIT_S) == 0, f"{member.name} didn't stop cleanly"
        except BaseException:
            print_logs(cluster.members)
            raise
        finally:
            for member in cluster.running():
                member.process.kill()
                member.process.wait()
