"""The Redis recipe of doc/how-to/recipes.md, word for word, with Debian's Redis and Sentinel."""
import contextlib

import pytest

from fixture import await_text, running_site
from lab import LIMIT_S, Failure, wait_for
from needs import require
from one_writer import Writer, fail_over_twice
from peers import connect
from recipe_files import apply, recipe
from servers import frozen, running

SENTINEL_PORT = 26379
WARNING = "port_has_several_primaries"


class Redis:
    """A database for one_writer.py. Its Sentinel is on b3."""
    errors = (OSError, Failure)
    is_synchronous = False

    def __init__(self, stack, site):
        self.stack = stack
        self.site = site
        self.processes = {}
        b1, b2, self.sentinel = site.backends
        for host, lines in ((b1, ""), (b2, f"replicaof {b1.ipv4} 6379"),
                            (self.sentinel, f"sentinel monitor mymaster {b1.ipv4} 6379 1\n"
                                            "sentinel down-after-milliseconds mymaster 6000\n"
                                            "sentinel failover-timeout mymaster 15000")):
            (site.lab.folder / f"{host}.rdb").unlink(missing_ok=True)
            (site.lab.folder / f"{host}.conf").write_text(
                f'protected-mode no\nsave ""\ndir {site.lab.folder}\ndbfilename {host}.rdb\n'
                f"repl-diskless-sync-delay 0\n{lines}\n")
            self.start(host)
        self.await_member(b2)

    def start(self, host):
        port, *options = (SENTINEL_PORT, "--sentinel") if host is self.sentinel else (6379,)
        self.processes[host] = self.stack.enter_context(running(
            host, "redis", port, "redis-server", self.site.lab.folder / f"{host}.conf", *options))

    def kill(self, host):
        self.processes[host].kill()
        self.processes[host].wait(LIMIT_S)

    def await_replica(self, host, *words):
        await_text("Sentinel's replicas", lambda: self.sentinel.run(
            "redis-cli", "-p", SENTINEL_PORT, "SENTINEL", "REPLICAS", "mymaster"),
            f"name\n{host.ipv4}:6379\n", *words)

    def list_problems(self):
        status = self.site.node.request("GET", "/internal/traffic/status")
        return [problem["code"] for problem in status["problems"]]

    def connect(self, address):
        return connect(self.site.client, address, 6379)

    def write(self, connection, number):
        connection.sendall(f"SADD numbers {number}\r\nCONFIG GET dbfilename\r\n".encode())
        with connection.makefile() as lines:
            if (answer := lines.readline()) != ":1\n":
                raise Failure(answer)
            for line in lines:
                if line.endswith(".rdb\n"):
                    return line.removesuffix(".rdb\n")
        raise Failure("the server has closed the connection")

    def read(self, host):
        return set(map(int, host.run("redis-cli", "-e", "SMEMBERS", "numbers").split()))

    @contextlib.contextmanager
    def crashed(self, host):
        """Sentinel can't demote the old master before the checks have seen two masters."""
        self.kill(host)
        yield
        self.await_replica(host)
        self.kill(self.sentinel)
        self.start(host)
        wait_for("the warning", lambda: WARNING in self.list_problems())
        self.start(self.sentinel)

    def hung(self, host):
        return frozen(self.processes[host].pid)

    def await_member(self, host):
        self.await_replica(host, "flags\nslave\n", "master-link-status\nok\n")
        wait_for("the end of the warning", lambda: WARNING not in self.list_problems())


@pytest.fixture(scope="module")
def shared_site(keep):
    require("redis-server", "redis-cli")
    site = keep(running_site(1))
    apply(site, recipe("Recipes"))
    return site


def test_failover_under_writes(site):
    with contextlib.ExitStack() as stack:
        fail_over_twice(site, Redis(stack, site), apply(site, recipe("Redis: the master")),
                        ("online", "other role"), ("other role", "online"))


def test_planned_failover_loses_no_write(site):
    b1, b2, _ = site.backends
    with contextlib.ExitStack() as stack:
        redis = Redis(stack, site)
        address = apply(site, recipe("Redis: the master"))
        with contextlib.closing(Writer(site.client, redis, address)) as writer:
            writer.await_writes(b1)
            wait_for("the replication to begin", lambda: redis.read(b2))
            site.shell(site.node, recipe("A planned failover with Sentinel"))
            writer.await_writes(b2)
        names, numbers = zip(*writer.periods())
        assert names == ("b1", "b2")
        assert set().union(*numbers) <= redis.read(b2)
