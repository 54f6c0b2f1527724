"""Load balancers whose backends are hosts that can fail, with clients that come at a steady rate.

The clients and the backends' servers are tasks of one asyncio loop. So a backend can tell a client
from a health check, and all times are of one clock.
"""
import asyncio
import contextlib
import dataclasses
import itertools
import socket
import time
from collections.abc import AsyncIterator, Coroutine, Iterator, Sequence
from typing import Any, TypeVar

from balancers import PORT, RECORDS, TARGET_PORT
from lab import Host, Lab, wait_for
from systems import NODES, BenchError

SUBNET = "192.0.2.0/24"
ROUTES = {"ipv4.routes": "192.0.2.128/26", "ipv6.routes": "2001:db8::80/122"}
FIRST_BACKEND = 20  # Numbers of addresses in the subnets.
FIRST_LISTEN = 129
SYSTEMS = OURS, HAPROXY = "lbstate", "HAProxy"
N_BACKENDS = 3
RATE = 100  # New connections a second.
PATIENCE_S = 5  # Of a client.
CONNECT_TIMEOUT_S = 1  # Of HAProxy. Its first try and its three retries fit into PATIENCE_S.
INTERVAL_S = 2  # Of the default checks of both systems.
SETTLE_S = 0.1  # The open connections get this long to end before a fault.
BACKLOG_S = 0.25  # Clients that are later are left out, so that an overload can't grow.
LIMIT_S = 120
REQUEST = b"GET /client HTTP/1.0\r\n\r\n"
RESPONSE = b"HTTP/1.0 200 OK\r\n\r\n"

T = TypeVar("T")


@dataclasses.dataclass
class Client:
    begin: float  # By time.monotonic().
    due: float  # When it should have begun.
    seconds: float = 0
    backend: str | None = None  # The one that has answered. None: the client has failed.


class Tasks:
    """Like asyncio.TaskGroup, but for a lifetime that is no block. end() raises their errors."""

    def __init__(self) -> None:
        self.open: set[asyncio.Task[None]] = set()
        self.errors: list[BaseException] = []

    def add(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(work)
        self.open.add(task)
        task.add_done_callback(self.remove)

    def remove(self, task: asyncio.Task[None]) -> None:
        self.open.remove(task)
        if not task.cancelled() and (error := task.exception()):
            self.errors.append(error)

    async def wait(self, seconds: float | None = None) -> None:
        if self.open:
            await asyncio.wait(self.open, timeout=seconds)

    async def end(self) -> None:
        for task in self.open:
            task.cancel()
        await self.wait()
        if self.errors:
            raise self.errors[0]


async def await_next(event: asyncio.Event, what: str) -> float:
    """Returns the seconds until EVENT is set anew."""
    begin = time.monotonic()
    event.clear()
    try:
        await asyncio.wait_for(event.wait(), LIMIT_S)
    except TimeoutError:
        raise BenchError(f"waited in vain for {what}") from None
    return time.monotonic() - begin


class Backend:
    """A host with a server that answers each request with the host's name."""

    def __init__(self, host: Host, family: str) -> None:
        self.host = host
        self.address: str = getattr(host, family)
        self.is_awake = asyncio.Event()
        self.is_awake.set()
        self.got_client = asyncio.Event()
        self.got_check = asyncio.Event()  # A check of HAProxy without HTTP is never accepted.
        self.last_client = 0.0  # When its request came, also while the server hangs.
        self.connections = Tasks()

    def listen(self) -> None:
        self.listener = self.host.make_socket(self.address)
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.listener.setblocking(False)
        self.listener.bind((self.address, TARGET_PORT))
        self.listener.listen(1024)
        asyncio.get_running_loop().add_reader(self.listener, self.accept)

    def close(self) -> None:
        asyncio.get_running_loop().remove_reader(self.listener)
        self.listener.close()

    def accept(self) -> None:
        with contextlib.suppress(BlockingIOError):
            while True:
                self.connections.add(self.serve(self.listener.accept()[0]))

    async def serve(self, connection: socket.socket) -> None:
        with connection:
            connection.setblocking(False)
            request = b""
            with contextlib.suppress(OSError):  # A check may reset its connection.
                request = await asyncio.get_running_loop().sock_recv(connection, 4096)
            if request == REQUEST:
                self.last_client = time.monotonic()
            (self.got_client if request == REQUEST else self.got_check).set()
            if request:
                await self.is_awake.wait()
                with contextlib.suppress(OSError):  # The peer may have given up.
                    connection.send(RESPONSE + self.host.name.encode())

    @contextlib.contextmanager
    def stopped(self) -> Iterator[None]:
        self.close()
        try:
            yield
        finally:
            self.listen()

    @contextlib.contextmanager
    def unplugged(self) -> Iterator[None]:
        self.host.pull_cable()
        yield
        self.host.plug_in()

    @contextlib.contextmanager
    def dropping(self) -> Iterator[None]:
        self.host.run("nft", "table inet off { chain in { type filter hook input priority 0; "
                      "policy drop; }; }")
        yield
        self.host.run("nft", "delete table inet off")

    @contextlib.contextmanager
    def hanging(self) -> Iterator[None]:
        self.is_awake.clear()
        yield
        self.is_awake.set()


class Pool:
    """One load balancer, its backends, and its clients, which are in the loop's namespace."""

    def __init__(self, address: str, backends: list[Backend]) -> None:
        self.address = address
        self.backends = backends
        self.clients: list[Client] = []  # In the order of their beginning.
        self.connections = Tasks()
        self.gate = asyncio.Lock()  # Whoever has it holds new clients back.

    async def connect(self, client: Client) -> None:
        loop = asyncio.get_running_loop()
        answer = b""
        family = socket.AF_INET6 if ":" in self.address else socket.AF_INET
        with (socket.socket(family, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as connection,
              contextlib.suppress(OSError)):
            async with asyncio.timeout(PATIENCE_S):  # TimeoutError is an OSError.
                await loop.sock_connect(connection, (self.address, PORT))
                connection.send(REQUEST)
                answer = await loop.sock_recv(connection, 4096)
        client.seconds = time.monotonic() - client.begin
        client.backend = next((each.host.name for each in self.backends
                               if answer == RESPONSE + each.host.name.encode()), None)

    async def send_clients(self) -> None:
        due = time.monotonic()
        while True:
            if due > time.monotonic():  # One client in each turn of the loop might never catch up.
                await asyncio.sleep(due - time.monotonic())
            async with self.gate:
                self.clients.append(Client(time.monotonic(), due))
                self.connections.add(self.connect(self.clients[-1]))
            due = max(due + 1 / RATE, time.monotonic() - BACKLOG_S)

    async def settle(self) -> None:
        """Lets the open connections end. A fault that follows at once meets no accepted one."""
        async with self.gate:
            await self.connections.wait(SETTLE_S)

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Begins when each backend has clients. Afterwards CLIENTS has those that began since."""
        sender = Tasks()
        for backend in self.backends:
            backend.listen()
        sender.add(self.send_clients())
        try:
            for backend in self.backends:
                await await_next(backend.got_client, f"a client of {backend.host}")
            await asyncio.sleep(INTERVAL_S)  # Each has had a check then.
            self.clients.clear()
            yield
        finally:
            await sender.end()
            await self.connections.wait()
            await self.connections.end()
            for backend in self.backends:
                backend.close()
                await backend.connections.end()


class Site:
    """A LAN with a client, three nodes of lbstate, and a host with HAProxy."""

    def __init__(self, lab: Lab, family: str) -> None:
        """The lab has SUBNET. FAMILY is "ipv4" or "ipv6"."""
        self.lab = lab
        self.family = family
        self.client = lab.add_host("client", 2)
        self.proxy = lab.add_host("proxy", 3)
        self.nodes = lab.add_cluster(len(NODES))
        self.backend_numbers = itertools.count(FIRST_BACKEND)
        self.listen_numbers = itertools.count(FIRST_LISTEN)
        self.records: list[dict[str, Any]] = []
        self.sections: list[str] = []
        wait_for("the network", lambda: not self.nodes[0].request(
            "POST", "/1.0/networks", {"name": "lan", "type": "lan", "config": ROUTES}))
        lab.await_serving()

    def add_pool(self, system: str, has_http_check: bool = False,
                 config: dict[str, str] | None = None, lines: Sequence[str] = ()) -> Pool:
        """The system learns of it in run(). CONFIG is for lbstate, and LINES are for HAProxy."""
        address = str(getattr(self.lab, self.family)[next(self.listen_numbers)])
        backends = [Backend(self.lab.add_host(f"b{number}", number), self.family)
                    for number in itertools.islice(self.backend_numbers, N_BACKENDS)]
        if system == OURS:
            self.records.append({
                "listen_address": address,
                "config": {"healthcheck": "true"} | ({"healthcheck.type": "http"}
                                                     if has_http_check else {}) | (config or {}),
                "backends": [{"name": each.host.name, "target_address": each.address,
                              "target_port": str(TARGET_PORT)} for each in backends],
                "ports": [{"protocol": "tcp", "listen_port": str(PORT),
                           "target_backend": [each.host.name for each in backends]}]})
        else:
            self.proxy.ip(f"address add {address} dev eth0" +
                          " preferred_lft 0" * (self.family == "ipv6"))  # It is no source then.
            self.sections += [f"listen lb{len(self.sections)}", f"bind {address}:{PORT}",
                              *["option httpchk"] * has_http_check, *lines,
                              *(f"server {each.host} {each.address}:{TARGET_PORT} check"
                                for each in backends)]
        return Pool(address, backends)

    def start_systems(self) -> None:
        for record in self.records:
            self.nodes[0].request("POST", RECORDS, record)
        config = self.lab.folder / "haproxy.cfg"
        config.write_text("\n".join([
            "global", "maxconn 4096", "defaults", "mode tcp", "balance roundrobin",
            "option redispatch", f"timeout connect {CONNECT_TIMEOUT_S}s", "timeout client 50s",
            "timeout server 50s", *self.sections, ""]))
        self.proxy.spawn("haproxy", "haproxy", "-db", "-f", config)

    def run(self, cases: list[Coroutine[Any, Any, T]]) -> list[T]:
        """Runs the cases side by side. Each must begin with Pool.running()."""
        async def run_all() -> list[T]:
            results: asyncio.Future[list[T]] = asyncio.gather(*cases)
            await asyncio.sleep(0)  # The servers listen before the first check.
            self.start_systems()
            return await results
        with self.client.entered():
            return asyncio.run(run_all())
