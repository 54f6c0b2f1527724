"""The part leases: services that register themselves, beside etcd's leases.

Both clusters run all the time. They get the renewals at the same time, so that a slow minute of the
machine affects both.
"""
import asyncio
import contextlib
import dataclasses
import statistics
import time
from collections.abc import AsyncIterator

from lease_clients import ERRORS, TTL, Client, Entry, connect
from report import markdown, number
from systems import NODES, PATIENCE, BenchError, Cluster, Etcd, Lbstate

SECONDS = 300
N_GROUPS = 100
GROUP_SIZE = 10
N_JOBS = 60
N_KILLS = 10
N_BESIDE_KILLED = 4
PERIOD = TTL / 3
RETRY_PAUSE = 0.5  # As in etcd's own client.
POLL_PAUSE = 0.02


class Service:
    """Renews an entry after each third of its ttl. After an error, it goes to the next node."""

    def __init__(self, cluster: Cluster, entry: Entry) -> None:
        self.servers = cluster.servers()
        self.entry = entry
        self.node = (entry.group + entry.number) % len(NODES)
        self.renewed = asyncio.Event()  # Set by each renewal.
        self.n_renewals = 0
        self.n_expiries = 0

    async def renew_at_node(self) -> None:
        with contextlib.closing(await connect(self.servers[self.node])) as client:
            while True:
                due = time.monotonic() + PERIOD
                was_there = await asyncio.wait_for(client.renew(self.entry), PERIOD)
                self.n_renewals += 1
                self.n_expiries += not was_there
                self.renewed.set()
                await asyncio.sleep(due - time.monotonic())

    async def run(self, delay: float) -> None:
        await asyncio.sleep(delay)
        with contextlib.closing(await connect(self.servers[self.node])) as client:
            await client.register(self.entry)
        while True:
            with contextlib.suppress(*ERRORS):
                await self.renew_at_node()
            self.node = (self.node + 1) % len(NODES)
            await asyncio.sleep(RETRY_PAUSE)


async def await_renewals(services: list[Service]) -> None:
    """Waits for the next renewal of each."""
    for service in services:
        service.renewed.clear()
    for service in services:
        await service.renewed.wait()


@contextlib.asynccontextmanager
async def running(services: list[Service]) -> AsyncIterator[list["asyncio.Task[None]"]]:
    """Yields their tasks once all have renewed. Their renewals are spread evenly."""
    tasks = [asyncio.create_task(service.run(PERIOD * i / len(services)))
             for i, service in enumerate(services)]
    begun = asyncio.create_task(await_renewals(services))
    try:
        # A service ends only if it can't register.
        done, _ = await asyncio.wait([begun, *tasks], return_when=asyncio.FIRST_COMPLETED)
        for each in done:
            each.result()
        yield tasks
    finally:
        for each in begun, *tasks:
            each.cancel()
        await asyncio.gather(begun, *tasks, return_exceptions=True)


@contextlib.asynccontextmanager
async def new_group(cluster: Cluster, group: int) -> AsyncIterator[Client]:
    with contextlib.closing(await connect(cluster.servers()[group % len(NODES)])) as client:
        await client.make_group(group)
        yield client
        await client.delete_group(group)


async def register_at_once(cluster: Cluster, group: int) -> tuple[int, float]:
    """Returns how many of the jobs have an entry, and the seconds until the last answer. No request
    is repeated."""
    async with new_group(cluster, group) as reader:
        clients = [await connect(cluster.servers()[i % len(NODES)]) for i in range(N_JOBS)]
        begin = time.monotonic()
        await asyncio.gather(*(each.register(Entry(group, i)) for i, each in enumerate(clients)),
                             return_exceptions=True)
        seconds = time.monotonic() - begin
        for client in clients:
            client.close()
        return await reader.count(group), seconds


async def kill_service(cluster: Cluster, group: int, delay: float) -> float:
    """Kills a service DELAY after a renewal, and returns the seconds until its entry is gone."""
    services = [Service(cluster, Entry(group, i)) for i in range(1 + N_BESIDE_KILLED)]
    async with new_group(cluster, group) as reader, running(services) as tasks:
        await await_renewals(services[:1])
        await asyncio.sleep(delay)
        tasks[0].cancel()
        begin = time.monotonic()
        while await reader.count(group) > N_BESIDE_KILLED:
            if time.monotonic() > begin + PATIENCE:
                raise BenchError(f"{cluster.name} keeps the entry of a killed service")
            await asyncio.sleep(POLL_PAUSE)
        return time.monotonic() - begin


async def kill_services(cluster: Cluster, first_group: int) -> list[float]:
    return await asyncio.gather(*(kill_service(cluster, first_group + i, PERIOD * i / N_KILLS)
                                  for i in range(N_KILLS)))


@dataclasses.dataclass
class Renewals:
    n_expired: int
    n_renewals: int
    cpu: float


async def renew_with_killed_leader(cluster: Cluster, seconds: int) -> Renewals:
    services = [Service(cluster, Entry(group, i))
                for i in range(GROUP_SIZE) for group in range(N_GROUPS)]
    with contextlib.closing(await connect(cluster.servers()[0])) as client:
        for group in range(N_GROUPS):
            await client.make_group(group)
    async with running(services):
        await asyncio.sleep(PERIOD)  # The registrations don't count.
        n_before, cpu_before = sum(service.n_renewals for service in services), cluster.cpu()
        await asyncio.sleep(seconds / 2)
        leader = cluster.servers().index(await asyncio.to_thread(cluster.leader_server))
        cpu = cluster.cpu() - cpu_before
        cluster.daemons[leader].kill()
        cpu_before = cluster.cpu()
        await asyncio.sleep(seconds / 2)
        cpu += cluster.cpu() - cpu_before
        n_renewals = sum(service.n_renewals for service in services) - n_before

        # Only its next renewal tells a service that its entry has expired.
        await asyncio.wait_for(await_renewals(services), PATIENCE)
    return Renewals(sum(service.n_expiries for service in services), n_renewals, cpu)


async def measure_rows(clusters: list[Cluster], seconds: int, turns: int) -> list[list[str]]:
    """Each list of figures has those of lbstate, and then those of etcd."""
    jobs = list(zip(*[[await register_at_once(cluster, N_GROUPS + N_KILLS + turn)
                       for cluster in clusters] for turn in range(turns)]))
    n_kept = [min(n for n, _ in each) for each in jobs]
    waits = await asyncio.gather(*(kill_services(cluster, N_GROUPS) for cluster in clusters))
    ours, theirs = runs = await asyncio.gather(*(renew_with_killed_leader(cluster, seconds)
                                                 for cluster in clusters))

    def row(text: str, cells: list[str], goal: str = "", is_reached: bool = False) -> list[str]:
        return [text, *cells, goal, "" if not goal else "yes" if is_reached else "no"]

    return [
        ["", "lbstate", "etcd", "goal", "reached"],
        row(f"{N_GROUPS * GROUP_SIZE:,} leases for {seconds} s with a killed leader: expired",
            [str(run.n_expired) for run in runs], "0", ours.n_expired == 0),
        row("the same: CPU time of all nodes", [f"{number(run.cpu)} s" for run in runs],
            "≤ etcd", ours.cpu <= theirs.cpu),
        row("the same: acknowledged renewals", [f"{run.n_renewals:,}" for run in runs]),
        row(f"from the kill of a service until its entry is gone: longest of {N_KILLS}",
            [f"{max(each):.2f} s" for each in waits], f"≤ {TTL + 1} s", max(waits[0]) <= TTL + 1),
        row("the same: median", [f"{statistics.median(each):.2f} s" for each in waits]),
        row(f"{N_JOBS} jobs register at once: fewest entries", [str(n) for n in n_kept],
            str(N_JOBS), n_kept[0] == N_JOBS),
        row("the same: until the last answer, median",
            [f"{number(statistics.median(s for _, s in each) * 1000)} ms" for each in jobs])]


def measure(directory: str, build: str, seconds: int, turns: int) -> str:
    with Lbstate(directory, build) as ours, Etcd(directory, build) as theirs:
        try:
            return markdown(asyncio.run(measure_rows([ours, theirs], seconds, turns)))
        except ERRORS as error:
            ours.check()
            theirs.check()
            raise BenchError(f"a client of the part leases has failed: {error!r}") from error
