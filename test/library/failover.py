"""liblbstate and lbctl use a remote whose members lose requests and answers, die and hang."""
import contextlib
import json
import os
import signal
import socket
import subprocess
import threading
import time

import pytest

from cluster import CURRENT, LIMIT_S, step, wait_for
from records import expect
from remote_common import await_https, https_address, https_cluster

CREATED = "0 201"
UNKNOWN_OUTCOME = "5 0 Whether the change was made is unknown"
READ = "GET /2.0/projects/default"


def run(*words):
    return subprocess.run([CURRENT.lbctl, *words], text=True, capture_output=True,
                          stdin=subprocess.DEVNULL)


def lbctl(*words):
    result = run(*words)
    assert result.returncode == 0, result
    return result.stdout


def create(name):
    return "POST /2.0/projects " + json.dumps({"name": name})


def projects(member):
    return {item["name"] for item in member.get("/2.0/projects?limit=10000")["items"]}


class Client:
    """One client of liblbstate."""

    def __init__(self, addresses=None):
        if addresses:
            lbctl("remote", "set-url", "r", ",".join(addresses))
        self.process = subprocess.Popen(["test/library/requests", "r"], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.address = None
        self.n_started = 0

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure:
            self.process.kill()
        self.process.communicate()
        assert failure or self.process.returncode == 0, self.process.returncode

    def start(self, *requests):
        self.n_started = len(requests)
        print(*requests, "", sep="\n", file=self.process.stdin, flush=True)

    def results(self):
        *results, self.address = (self.process.stdout.readline().strip()
                                  for _ in range(self.n_started + 1))
        return results

    def call(self, *requests):
        self.start(*requests)
        return self.results()


class Relay:
    """Passes TCP connections on to a member. After the handshake of TLS it holds back what the side
    HOLDS sends on the first connection: "client", "server" or None."""

    def __init__(self, member, holds):
        host, port = https_address(member).rsplit(":", 1)
        self.target = (host, int(port))
        self.listener = socket.create_server((host, 0))
        self.address = f"{host}:{self.listener.getsockname()[1]}"
        self.holds = holds
        self.has_held = threading.Event()
        self.ends = []
        self.n_answers = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, server = self.listener.accept()[0], socket.create_connection(self.target)
                self.ends += [client, server]
                turns = []
                for way in ("client", client, server), ("server", server, client):
                    threading.Thread(target=self.copy, args=(*way, turns), daemon=True).start()

    def copy(self, side, source, sink, turns):
        """TURNS has the sides in the order in which they spoke. The first two are the hellos."""
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if turns[-1:] != [side]:
                    turns.append(side)
                    self.n_answers += side == "server" and len(turns) > 2
                while side == self.holds and len(turns) > 2 and source in self.ends[:2]:
                    self.has_held.set()
                    time.sleep(0.02)
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    def cut(self):
        """What was held back is lost."""
        for end in self.ends[:]:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.holds = None

    def die(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.cut()


def lose(cluster, request, side):
    """Sends REQUEST through a relay that dies with what SIDE has sent. Returns the result."""
    relay = Relay(cluster.members[0], side)
    with Client([relay.address, https_address(cluster.members[1])]) as client:
        client.start(request)
        has_held = relay.has_held.wait(10)
        relay.die()
        result = client.results()[0]
    assert has_held, f"the client has left the relay before the loss: {result}"
    return result


@pytest.fixture(scope="module")
def cluster(keep):
    """lbctl and liblbstate know it as the remote `r`."""
    cluster = keep(https_cluster(3))
    for name in ("LBSTATE_PROJECT", "LBSTATE_REMOTE", "LBSTATE_SOCKET"):
        os.environ.pop(name, None)
    os.environ["LBSTATE_CONF"] = str(cluster.folder / "conf")
    lbctl("remote", "add", "r", cluster.members[1].lbctl("trust", "add", "tester").split()[-1])
    return cluster


def test_the_remote_has_all_members(cluster):
    remote = json.loads(lbctl("remote", "list", "--format", "json"))[1]
    expect(sorted(remote["addresses"]), sorted(map(https_address, cluster.members)))


def test_settings_of_members(cluster):
    for words in ("set core.https_address=:1", "unset user.a core.https_address", "edit"):
        result = run("--remote", "r", "config", *words.split())
        assert result.returncode == 2 and "Name one with --target" in result.stderr, result
    for member in cluster.members:
        value = lbctl("--remote=r", "config", "get", "core.https_address", "--target", member.name)
        expect(value, https_address(member) + "\n")


class Writer(threading.Thread):
    """Creates projects until it is stopped. WRITE creates some, and returns their names."""

    def __init__(self, write):
        super().__init__(daemon=True)
        self.write = write
        self.names = []
        self.ends = threading.Event()
        self.start()

    def run(self):
        while not self.ends.wait(0.1):
            self.names += self.write(len(self.names))
        self.write = None

    def await_progress(self):
        """The second round from now has begun after this call."""
        for _ in range(2):
            before = len(self.names)
            wait_for("a write", lambda: len(self.names) > before or not self.is_alive())
        assert self.is_alive(), "a write has failed"

    def stop(self):
        self.ends.set()
        self.join(LIMIT_S)
        assert self.write is None, "a write has failed"


@contextlib.contextmanager
def printing(path, status, *command):
    """STATUS is that after SIGTERM. Sanitizers report through it."""
    with path.open("w") as out, subprocess.Popen(command, stdout=out) as process:
        try:
            yield
            assert process.poll() is None, f"{command} has ended"
        finally:
            process.terminate()
    expect(process.returncode, status, command)


def created(path, word):
    """Returns the names in the lines that have WORD. Checks that their revisions only rise."""
    lines = [line.split() for line in path.read_text().split("\n")[:-1]]
    others = [line for line in lines if word not in line and line[0] != "lost"]
    assert [line[0] for line in others] in ([], ["all"]), f"the watch began anew: {others}"
    lines = [line for line in lines if word in line]
    revisions = [int(next(filter(str.isdigit, line))) for line in lines]
    expect(revisions, sorted(set(revisions)))
    return [line[-1] for line in lines]


def test_deaths(cluster):
    first, second, third = cluster.members
    first.take_lead()
    before = projects(first)
    by_library, by_lbctl = cluster.folder / "library.out", cluster.folder / "lbctl.out"
    client = Client(map(https_address, cluster.members))

    def write_by_library(number):
        names = [f"library{number + i}" for i in range(4)]
        expect(client.call(*map(create, names)), [CREATED] * len(names))
        return names

    def write_by_lbctl(number):
        lbctl("project", "create", f"lbctl{number}", "--remote", "r", "--timeout", "110")
        time.sleep(0.2)
        return [f"lbctl{number}"]

    since = str(first.get("/2.0")["revision"])
    with client, printing(by_library, -signal.SIGTERM, "test/library/follow", "--remote", "r"), \
            printing(by_lbctl, 0, CURRENT.lbctl, "watch", "--remote", "r", "--all-projects",
                     "--kind", "project", "--since", since):
        wait_for("all records", lambda: "all " in by_library.read_text())
        writers = [Writer(write_by_library), Writer(write_by_lbctl)]

        def await_writes():
            for writer in writers:
                writer.await_progress()

        def await_watches():
            names = {writer.names[-1] for writer in writers}
            wait_for("the watches", lambda: names <= set(created(by_library, "changes")) and
                     names <= set(created(by_lbctl, "create")))

        def in_use():
            return next(m for m in cluster.members if https_address(m) == client.address)

        def kill(member):
            member.stop(signal.SIGKILL)
            await_writes()
            await_watches()
            member.start(CURRENT)
            await_https(member)

        await_writes()
        step("the leader dies while it is in use")
        kill(first)
        step("the leader dies while another member is in use")
        leader = next(m for m in cluster.members if m is not in_use())
        leader.take_lead()
        kill(leader)
        step("the member in use hangs")
        hanging = in_use()
        hanging.process.send_signal(signal.SIGSTOP)
        await_writes()
        await_watches()
        hanging.process.send_signal(signal.SIGCONT)
        wait_for("the member", hanging.is_ready)
        step("the member in use dies while another one leads")
        hanging.take_lead()
        kill(in_use())

        for writer in writers:
            writer.stop()
        await_watches()
    names = sorted(writers[0].names + writers[1].names)
    expect(sorted(projects(second) - before), names)
    expect(sorted(created(by_library, "changes")), names)
    expect(sorted(created(by_lbctl, "create")), names)
    step(f"{len(names)} writes")


def test_lost_messages(cluster):
    """A second create of a project would be refused."""
    for number, side in enumerate(("server", "client")):
        expect(lose(cluster, create(f"once{number}"), side), CREATED, side)
    expect(lose(cluster, READ, "server"), "0 200")


def test_refusal_after_loss(cluster):
    """The lost try could still arrive after somebody has deleted the project."""
    result = lose(cluster, create("once0"), "client")
    assert result.startswith(UNKNOWN_OUTCOME) and "already exists" in result, result

    step("On a kept connection, curl sends the request again by itself")
    relay = Relay(cluster.members[0], None)
    with Client([relay.address]) as client:
        expect(client.call(create("once0"))[0][:5], "2 409")
        relay.holds = "client"
        client.start(create("once0"))
        has_held = relay.has_held.wait(10)
        relay.cut()
        result = client.results()[0]
    assert has_held and result.startswith(UNKNOWN_OUTCOME), result


def test_write_without_key(cluster):
    """The cluster can't recognise SQL that comes again, so the client mustn't repeat it."""
    statement = "UPDATE projects SET description = description || 'x' WHERE name = 'once0'"
    request = "POST /internal/sql " + json.dumps({"database": "global", "query": statement})
    result = lose(cluster, request, "server")
    assert result.startswith(UNKNOWN_OUTCOME), result
    expect(cluster.members[1].get("/2.0/projects/once0")["description"], "x")


def test_slow_answer(cluster):
    """A member that answers probes keeps a request for longer than the patience of 3 s."""
    relay = Relay(cluster.members[0], "server")
    with Client([relay.address, https_address(cluster.members[1])]) as client:
        client.start(READ)
        wait_for("four probes", lambda: relay.n_answers > 4)
        relay.holds = None
        expect(client.results(), ["0 200"])
        expect(client.address, relay.address)


def test_first_member_hangs(cluster):
    """`lbctl status` waits only 0.7 s for its answer."""
    member = cluster.members[0]
    noted = cluster.folder / "conf/remotes/r.member"
    with socket.create_server(("127.0.0.1", 0)) as silent:
        lbctl("remote", "set-url", "r",
              f"127.0.0.1:{silent.getsockname()[1]},{https_address(member)}")

        def gets_status():
            noted.unlink(missing_ok=True)
            return "own view" not in lbctl("status", "--remote", "r")
        wait_for("the leader's status", gets_status)
        expect(noted.read_text(), https_address(member) + "\n")
