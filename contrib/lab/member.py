"""One lbstated: its start and stop, and requests on its Unix socket."""
import contextlib
import http.client
import json
import pathlib
import re
import signal
import socket
import subprocess
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from processes import Argument, Daemon, Process
from waiting import LIMIT_S, Failure, step, wait_for

Headers = Mapping[str, str] | None


class Release(NamedTuple):
    lbstated: str
    lbctl: str

    @classmethod
    def in_folder(cls, folder: str | pathlib.Path) -> "Release":
        return cls(f"{folder}/lbstated", f"{folder}/lbctl")


CURRENT = Release.in_folder(".")  # Tests run in the build folder.


def without_envelope(target: str, body: Any) -> Any:
    return body if target.startswith("/2.0") else body["metadata"]


class Member:
    """An lbstated with its files in FOLDER. The other members reach it at ADDRESS.

    DAEMON runs it, by default as a plain child process.
    """

    def __init__(self, name: str, folder: pathlib.Path, address: str,
                 daemon: Daemon | None = None) -> None:
        self.name = name
        self.address = address
        self.state = folder / name
        self.socket = str(folder / f"{name}.socket")
        self.daemon = daemon or Daemon(folder / f"{name}.log")
        self.log = self.daemon.log
        self.is_spare = False
        self.install(CURRENT)

    # -- The process -----------------------------------------------------------

    @property
    def process(self) -> Process | None:
        return self.daemon.process

    @process.setter
    def process(self, process: Process | None) -> None:
        self.daemon.process = process

    def install(self, release: Release) -> None:
        """Chooses the programs for lbctl() and for the daemon's next start."""
        self.release = release
        self.daemon.command = (release.lbstated, "--state-dir", self.state, "--socket", self.socket)

    def start(self, release: Release, *options: Argument, ready: bool = True) -> None:
        step(f"{self.name} starts {release.lbstated}")
        self.install(release)
        self.daemon.start(*options)
        if ready:
            self.await_ready()

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        step(f"{self.name} gets {how.name}")
        self.daemon.stop(how)

    def restart(self, release: Release, how: signal.Signals = signal.SIGTERM) -> None:
        self.stop(how)
        self.start(release)

    def is_ready(self) -> bool:
        self.daemon.running_process()
        return self.request("GET", "/internal/ready")[0] == 200

    def await_ready(self) -> None:
        def attempt() -> bool:
            self.daemon.running_process()
            status, body = self.request("GET", "/internal/ready")
            if status != 200:
                raise Failure(body)
            return True
        wait_for(f"{self.name} to be ready", attempt)

    # -- Requests --------------------------------------------------------------

    @contextlib.contextmanager
    def send(self, method: str, target: str, body: object = None,
             headers: Headers = None) -> Iterator[http.client.HTTPResponse]:
        """Yields the response to one request. Raises Failure if the connection fails."""
        with contextlib.closing(http.client.HTTPConnection("lbstate")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(LIMIT_S)
            try:
                connection.sock.connect(self.socket)
                connection.request(method, target, None if body is None else json.dumps(body),
                                   dict(headers or {}))
                with connection.getresponse() as response:
                    yield response
            except (OSError, http.client.HTTPException) as error:
                raise Failure(f"{self.name}: {method} {target}: {error!r}") from error

    def request(self, method: str, target: str, body: object = None,
                headers: Headers = None) -> tuple[int, Any]:
        """Returns the status and the decoded body."""
        with self.send(method, target, body, headers or {}) as response:
            return response.status, json.load(response)

    def call(self, method: str, target: str, body: object = None, headers: Headers = None) -> Any:
        """Makes a request that no member may refuse. Returns the body without an envelope."""
        with self.send(method, target, body, headers or {}) as response:
            answer = response.read()
            text = f"{self.name}: {method} {target}: {response.status} {answer[:1000]!r}"
            if response.status in (503, 504) or response.getheader("Lbstate-Outcome"):
                raise Failure(text)
            assert response.status < 300, text
            return without_envelope(target, json.loads(answer))

    def get(self, target: str) -> Any:
        """Repeats call() until the member answers."""
        return wait_for(target, lambda: [self.call("GET", target)])[0]

    def lbctl(self, *arguments: Argument) -> str:
        """Repeats a command of the member's own lbctl until it succeeds. Returns the output."""
        def attempt() -> list[str]:
            result = subprocess.run(
                [self.release.lbctl, "--socket", self.socket, *map(str, arguments)],
                capture_output=True, text=True, stdin=subprocess.DEVNULL)
            if result.returncode != 0:
                raise Failure(result.stderr)
            return [result.stdout]
        return wait_for(f"lbctl {arguments} on {self.name}", attempt)[0]

    def count(self, query: str) -> int:
        """Repeats an SQL query until it succeeds. Returns the last number of its result."""
        def attempt() -> Any:
            status, body = self.request("POST", "/internal/sql",
                                        {"database": "global", "query": query})
            if status != 200:
                raise Failure(body)
            return body["metadata"]
        result: Any = wait_for(f"{query} on {self.name}", attempt)
        return int(result["Results"][-1]["rows"][-1][-1])

    def schema(self) -> int:
        return self.count("SELECT MAX(version) FROM schema")

    # -- Roles -----------------------------------------------------------------

    def statuses(self) -> dict[str, Any]:
        """Returns the status of each member by its name: `leads`, `raft_role` and more."""
        return {m["server_name"]: m for m in self.get("/internal/cluster/status")["members"]}

    def leads(self) -> bool:
        return bool(self.statuses()[self.name]["leads"])

    def leads_by_its_log(self) -> bool:
        """Unlike leads(), it needs no answer. The log can be behind, or lack such lines."""
        leaders = re.findall(rb'"message":"(This|Another|No) member leads', self.log.read_bytes())
        return leaders[-1:] == [b"This"]

    def ask_to_lead(self) -> None:
        self.request("POST", "/internal/cluster/transfer", {"server_name": self.name})

    def take_lead(self) -> None:
        def attempt() -> bool:
            if self.leads():
                return True
            self.ask_to_lead()
            return False
        step(f"{self.name} takes the lead")
        wait_for(f"{self.name} to lead", attempt)
