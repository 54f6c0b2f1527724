"""Least connections and slow start beside HAProxy: the parts shares and reconnects."""
import asyncio
import contextlib
import dataclasses
import functools
import random
import socket
import statistics
import sys
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from typing import Any, TypeVar

from backend_faults import make_row
from balancers import LISTEN, PORT, TARGET_PORT, Lbtraffic, listen_address, new_lab
from direct_costs import stopwatch
from pools import HAPROXY, INTERVAL_S, N_BACKENDS, OURS, PATIENCE_S, SUBNET, Backend, Pool, Site
from report import markdown

N_WORKERS = 4
WORK_S = 0.15  # The mean of an exponential distribution.
CAPACITY = N_BACKENDS * N_WORKERS / WORK_S  # Requests a second.
LOAD_S = 60
DOWN_S = 10  # The checks of both systems have taken the server out by then.
COLD_FACTOR = 8
COLD_S = 20
SLOW_START_S = 30
POOL_SIZE = 300
# The pause before a pool reconnects, and that between its connections, in seconds.
RECONNECTS = {"over 5 s": (0, 0.05), "with 5 ms for each login": (0, 0.005),
              "with 2 ms for each login": (0, 0.002), "all at once after 1 s": (1, 0),
              "all at once": (0, 0)}
N_BALANCERS = 1000
N_FLOWS = 100000
FLOW_S = 40
HEADINGS = ["", "lbstate", "lbstate with `random`", "HAProxy", "goal", "reached"]

T = TypeVar("T")


@dataclasses.dataclass
class Side:
    system: str
    config: dict[str, str] = dataclasses.field(default_factory=dict)
    lines: Sequence[str] = ()  # For HAProxy.


LEAST = {"traffic.balance": "least-connections"}
SLOW_START = {"traffic.slow_start": str(SLOW_START_S)}
SLOWSTART = f"default-server slowstart {SLOW_START_S}s"
SIDES = [Side(OURS, LEAST), Side(OURS), Side(HAPROXY, lines=["balance leastconn"])]
COLD_SIDES = [Side(OURS), Side(OURS, SLOW_START), Side(HAPROXY, lines=[SLOWSTART]),
              Side(OURS, LEAST | SLOW_START), Side(HAPROXY, lines=["balance leastconn", SLOWSTART])]


class Sleeper(Backend):
    """A request says how long a worker sleeps for it. The client closes the connection."""

    def __init__(self, backend: Backend) -> None:
        super().__init__(backend.host, "ipv4")
        self.workers = asyncio.Semaphore(N_WORKERS)
        self.factor = 1
        self.warm_at = 0.0

    async def serve(self, connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.setblocking(False)
            while request := await asyncio.get_running_loop().sock_recv(connection, 100):
                async with self.workers:
                    cold = max(self.warm_at - time.monotonic(), 0) / COLD_S * (COLD_FACTOR - 1)
                    await asyncio.sleep(float(request) * (self.factor + cold))
                connection.send(self.host.name.encode())


@contextlib.asynccontextmanager
async def serving(pool: Pool) -> AsyncIterator[list[Sleeper]]:
    servers = [Sleeper(backend) for backend in pool.backends]
    for server in servers:
        server.listen()
    try:
        await asyncio.sleep(2 * INTERVAL_S)
        with new_socket() as first:
            await ask(pool, first, 0)
        yield servers
    finally:
        for server in servers:
            server.close()
            await server.connections.end()


def new_socket() -> socket.socket:
    return socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)


async def ask(pool: Pool, connection: socket.socket, work_s: float) -> str:
    """Returns the server's name. Raises OSError, also after PATIENCE_S."""
    loop = asyncio.get_running_loop()
    async with asyncio.timeout(PATIENCE_S):
        await loop.sock_connect(connection, (pool.address, PORT))
        connection.send(str(work_s).encode())
        if not (answer := await loop.sock_recv(connection, 100)):
            raise ConnectionAbortedError("no answer")
    return answer.decode()


async def send_load(pool: Pool, load: float, seconds: float) -> list[float]:
    """Returns the seconds of each client; PATIENCE_S if it has failed. Each call sends the same."""
    async def client(work_s: float) -> float:
        begin = time.monotonic()
        with new_socket() as connection, contextlib.suppress(OSError):
            await ask(pool, connection, work_s)
            return time.monotonic() - begin
        return PATIENCE_S

    draws = random.Random(1)
    due = time.monotonic()
    clients = []
    for _ in range(round(load * CAPACITY * seconds)):
        due += draws.expovariate(load * CAPACITY)
        await asyncio.sleep(due - time.monotonic())
        clients.append(asyncio.create_task(client(draws.expovariate(1 / WORK_S))))
    return list(await asyncio.gather(*clients))


async def one_is_slow(pool: Pool) -> list[float]:
    async with serving(pool) as servers:
        servers[-1].factor = 3
        return await send_load(pool, 0.6, LOAD_S)


async def all_are_busy(pool: Pool) -> list[float]:
    async with serving(pool):
        return await send_load(pool, 0.85, LOAD_S)


async def one_returns_cold(pool: Pool) -> list[float]:
    async with serving(pool) as servers:
        with servers[-1].stopped():
            await asyncio.sleep(DOWN_S)
        servers[-1].warm_at = time.monotonic() + COLD_S
        return await send_load(pool, 0.6, SLOW_START_S + 10)


async def pool_reconnects(delay_s: float, gap_s: float, pool: Pool) -> list[int]:
    """Returns the open connections of each server."""
    async def grow(n: int, pause_s: float) -> None:
        for _ in range(n):
            connection = stack.enter_context(new_socket())
            kept[await ask(pool, connection, 0)].append(connection)
            await asyncio.sleep(pause_s)

    async with serving(pool) as servers:
        with contextlib.ExitStack() as stack:
            kept: dict[str, list[socket.socket]] = {each.host.name: [] for each in servers}
            await grow(POOL_SIZE, 0.02)
            await asyncio.sleep(2)
            await servers[-1].connections.end()
            lost, kept[servers[-1].host.name] = kept[servers[-1].host.name], []
            for connection in lost:
                connection.close()
            await asyncio.sleep(delay_s)
            await grow(len(lost), gap_s)
    return [len(each) for each in kept.values()]


def measure_costs(directory: str, build: str) -> list[tuple[float, int]]:
    """Returns lbtrafficd's part of a core and the node's flows, with random choice and with least
    connections. The flows are of UDP, and are replaced all the time, so that all shares change."""
    def record(number: int, config: dict[str, str]) -> dict[str, Any]:
        return {"listen_address": listen_address(number), "config": config,
                "backends": [{"name": f"b{port}", "target_address": lan.server.ipv4,
                              "target_port": str(port)} for port in ports],
                "ports": [{"protocol": "udp", "listen_port": str(PORT),
                           "target_backend": [f"b{port}" for port in ports]}]}

    def send_flows(seconds: int) -> tuple[float, int]:
        begin = due = time.monotonic()
        used = stopwatch([node.traffic.running_process().pid])
        while due < begin + seconds:
            sender = lab.cleanup.enter_context(lan.client.make_socket("", socket.SOCK_DGRAM))
            for number in numbers:
                sender.sendto(b"?", (listen_address(number), PORT))
                due += FLOW_S / N_FLOWS
                if number % 50 == 0:
                    time.sleep(max(due - time.monotonic(), 0))
        return (used() / (time.monotonic() - begin),
                int(node.run("sysctl", "-n", "net.netfilter.nf_conntrack_count")))

    numbers = range(1, N_BALANCERS + 1)
    ports = range(TARGET_PORT, TARGET_PORT + N_BACKENDS)
    with new_lab(directory, build) as lab:
        lan = Lbtraffic(lab, 1)
        node = lan.nodes[0]
        node.sysctl("net.netfilter.nf_conntrack_udp_timeout", FLOW_S)
        for host in (lan.client, lan.server):  # The machine may lack room for so many neighbours.
            host.ip(f"route add {LISTEN} via {node.ipv4}")
        for port in ports:
            lan.server.spawn("echo", lab.build / "bench" / "echo", port)
        lan.transact([{"op": "create", "record": record(number, {})} for number in numbers])
        node.traffic.start()
        send_flows(FLOW_S + 5)
        before = send_flows(LOAD_S // 2)
        lan.transact([{"op": "update", "name": listen_address(number),
                       "record": record(number, LEAST)} for number in numbers])
        send_flows(20)
        return [before, send_flows(LOAD_S)]


def percentile_99(seconds: list[float]) -> float:
    return statistics.quantiles(seconds, n=100)[-1]


def latency_row(text: str, sides: Sequence[list[float]], goal: str = "",
                limit_s: float = 0) -> list[str]:
    values = [percentile_99(each) for each in sides]
    cells = [f"{1000 * each:,.0f} ms" if each < PATIENCE_S else f"over {PATIENCE_S} s"
             for each in values]
    return make_row(f"{text}: 99th percentile", cells, goal, values[0] <= limit_s)


def run_case(directory: str, build: str, text: str, case: Callable[[Pool], Coroutine[Any, Any, T]],
             sides: Sequence[Side]) -> list[T]:
    print(f"  {text}", file=sys.stderr)
    with new_lab(directory, build, SUBNET) as lab:
        site = Site(lab, "ipv4")
        return site.run([case(site.add_pool(side.system, config=side.config, lines=side.lines))
                         for side in sides])


def measure_reconnects(directory: str, build: str) -> str:
    """Returns Markdown."""
    rows = [HEADINGS]
    for name, pauses in RECONNECTS.items():
        text = f"a server loses its connections, and the pool reconnects {name}"
        counts = run_case(directory, build, text, functools.partial(pool_reconnects, *pauses),
                          SIDES)
        rows.append(make_row(text, ["/".join(map(str, each)) for each in counts], "85 to 115",
                             all(85 <= each <= 115 for each in counts[0])))
    return f"## A pool with least connections\n\n{markdown(rows)}"


def measure(directory: str, build: str) -> str:
    """Returns Markdown."""
    text = "60 % load, one server three times slower"
    slow = run_case(directory, build, text, one_is_slow, SIDES)
    rows = [HEADINGS,
            make_row(f"{text}: failed of {len(slow[0]):,} clients",
                     [each.count(PATIENCE_S) for each in slow], "0", PATIENCE_S not in slow[0]),
            latency_row(text, slow)]

    text = "a server returns cold"
    plain, *cold = run_case(directory, build, text, one_returns_cold, COLD_SIDES)
    for name, ours, theirs in zip(("slow start", "slow start and least connections"), cold[::2],
                                  cold[1::2]):
        rows.append(latency_row(f"{text}, with {name}", [ours, plain, theirs], "≤ 2 × HAProxy's",
                                2 * percentile_99(theirs)))

    busy = run_case(directory, build, "85 % load", all_are_busy, SIDES)
    rows.append(latency_row("85 % load", busy, "≤ that of `random`", percentile_99(busy[1])))

    before, after = measure_costs(directory, build)
    rows.append(make_row(f"{N_BALANCERS:,} load balancers: CPU use of lbtrafficd",
                         [*(f"{used:.1%} with {n:,} flows" for used, n in (after, before)), "-"],
                         "≤ 10% more", after[0] - before[0] <= 0.1))
    return f"## Least connections and slow start\n\n{markdown(rows)}"
