"""The primary of a database crashes, hangs and returns while a client writes through the VIP.

A database is an object with these members. It runs on the first backends, with b1 as its primary.

    errors                    the exceptions of its client
    is_synchronous            a failover loses no acknowledged write
    connect(address)          returns a connection to the VIP; the caller is on the client's host
    write(connection, n)      stores the number N, and returns the name of the server's host
    read(host)                returns the set of numbers that this server has
    crashed(host), hung(host) contexts after which the server runs again
    await_member(host)        waits until the server is ready to take over
"""
import contextlib
import itertools
import threading

import pytest

from lab import LIMIT_S, wait_for
from recipe_files import await_roles

PAUSE_S = 0.05
N_WRITES = 40  # If two servers shared the clients, both would get some of these.


class Writer:
    """Takes turns between a connection that it keeps and a new one. It makes one write at a time,
    so ACKNOWLEDGED has the numbers and their servers in their true order."""

    def __init__(self, client, database, address):
        self.database = database
        self.address = address
        self.acknowledged = []
        self.has_ended = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        with client.entered():
            self.thread.start()

    def close(self):
        self.has_ended.set()
        self.thread.join(LIMIT_S)

    def connected(self):
        return contextlib.closing(self.database.connect(self.address))

    def run(self):
        numbers = itertools.count(1)

        def write(connection):
            number = next(numbers)
            self.acknowledged.append((number, self.database.write(connection, number)))

        while not self.has_ended.wait(PAUSE_S):
            with contextlib.suppress(*self.database.errors), self.connected() as kept:
                while not self.has_ended.wait(PAUSE_S):
                    write(kept)
                    with contextlib.suppress(*self.database.errors), self.connected() as new:
                        write(new)

    def await_writes(self, host):
        start = len(self.acknowledged)
        wait_for(f"writes on {host}", lambda: sum(
            name == host.name for _, name in self.acknowledged[start:]) >= N_WRITES)

    def periods(self):
        """Returns a server's name and its numbers for each series of writes on one server."""
        return [(name, {number for number, _ in writes}) for name, writes
                in itertools.groupby(list(self.acknowledged), lambda write: write[1])]


def fail_over_twice(site, database, address, roles_with_b1, roles_with_b2):
    """The roles are those of await_roles(), while all servers work and that one is the primary."""
    b1, b2, _ = site.backends
    primaries = [b1.name]
    with contextlib.closing(Writer(site.client, database, address)) as writer:
        await_roles(site, address, *roles_with_b1)
        writer.await_writes(b1)
        for fault, old, new in (database.crashed, b1, b2), (database.hung, b2, b1):
            with site.client.entered():
                idle = database.connect(address)
            with contextlib.closing(idle):
                with fault(old):
                    writer.await_writes(new)
                with pytest.raises(database.errors):
                    database.write(idle, 0)
            database.await_member(old)
            await_roles(site, address, *(roles_with_b1 if new is b1 else roles_with_b2))
            writer.await_writes(new)

            primaries.append(new.name)
            names, numbers = zip(*writer.periods())
            assert list(names) == primaries
            kept = set().union(*numbers) if database.is_synchronous else numbers[-1]
            for host in new, old:
                wait_for(f"the acknowledged writes on {host}", lambda: kept <= database.read(host))
            print(f"{old} has {fault.__name__} and returned; both have {len(kept)} writes")
