"""The PostgreSQL recipe of doc/how-to/recipes.md, word for word, with Debian's Patroni and etcd."""
import contextlib
import json
import pathlib
import re
import tempfile

import psycopg2
import pytest

from fixture import running_site
from lab import LIMIT_S, Failure, wait_for
from one_writer import fail_over_twice
from recipe_files import apply, await_answers, await_roles, recipe
from servers import PID_NAMESPACE, frozen, frozen_children, running, unprivileged_folder

PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
PRIMARY, REPLICAS, ALL = 5000, 5001, 5002
RECIPE = "PostgreSQL: the primary and the replicas"
ROLES = ("online", "other role", "online"), ("other role", "online", "online")
# As process 1, Patroni 3.0 logs in a handler of SIGCHLD, which can deadlock it:
# https://github.com/patroni/patroni/pull/3413. So a shell is the first process.
INIT = ("sh", "-c", '"$@"; exit', "sh")


class Cluster:
    """A database for one_writer.py: a Patroni on each of HOSTS, and their etcd on the client."""
    errors = (psycopg2.Error,)
    is_synchronous = False

    def __init__(self, stack, site, hosts):
        self.site = site
        url = f"http://{site.client.ipv4}:2379"
        stack.enter_context(running(
            site.client, "etcd", 2379, "etcd", "--data-dir", tempfile.mkdtemp(dir=site.lab.folder),
            "--enable-v2", "--listen-client-urls", url, "--advertise-client-urls", url))
        self.patronis = {}
        self.data = {}
        self.commands = {}
        for host in hosts:
            self.add(stack, host)
            wait_for(f"the PostgreSQL of {host}", lambda: self.query(host.ipv4, 5432, "SELECT 1"))

    def add(self, stack, host):
        folder, user = unprivileged_folder(stack)
        self.data[host] = folder / "data"
        (folder / "patroni.yml").write_text(json.dumps({
            "scope": "lab", "name": host.name,
            "etcd": {"host": f"{self.site.client.ipv4}:2379"},
            "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{host.ipv4}:8008"},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 1, "retry_timeout": 9},
                          "initdb": ["no-sync", "no-locale"]},
            "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": "0.0.0.0:5432", "connect_address": f"{host.ipv4}:5432",
                "data_dir": str(self.data[host]), "bin_dir": str(PROGRAMS),
                "pgpass": str(folder / "pgpass"), "pg_hba": ["host all,replication all all trust"],
                "use_pg_rewind": True,
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "authentication": {"superuser": {"username": "lab"},
                                   "replication": {"username": "replicator"}},
                "parameters": {"unix_socket_directories": "", "fsync": "off",
                               "shared_buffers": "1MB"}}}))
        self.commands[host] = (*PID_NAMESPACE, *user, *INIT, "patroni", folder / "patroni.yml")
        self.start(host)
        stack.callback(self.kill, host)

    def start(self, host):
        self.patronis[host] = host.spawn("patroni", *self.commands[host])

    def kill(self, host):
        self.patronis[host].kill()
        self.patronis[host].wait(LIMIT_S)

    def query(self, address, port, sql):
        return self.site.client.run(PROGRAMS / "psql", "-XAtc", sql, "-h", address, "-p", port,
                                    "-U", "lab", "postgres", env={"PGCONNECT_TIMEOUT": "5"}).strip()

    def command(self, *arguments):
        return ("patronictl", "-c", self.data[self.site.backends[0]].parent / "patroni.yml",
                *arguments)

    def control(self, *arguments):
        return wait_for(f"patronictl {arguments}",
                        lambda: [self.site.backends[0].run(*self.command(*arguments))])[0]

    def switch_over(self, host):
        """patronictl also succeeds if Patroni refuses a candidate that hasn't caught up yet."""
        def attempt():
            if self.query(host.ipv4, 5432, "SELECT pg_is_in_recovery()") == "f":
                return True
            self.site.backends[0].attempt(*self.command("switchover", "--force", "--candidate",
                                                        host.name))
            return False
        wait_for(f"{host} to be the primary", attempt, 1)

    def await_servers(self, address, port, *hosts):
        await_answers(lambda: self.query(address, port, "SELECT inet_server_addr()"),
                      *(host.ipv4 for host in hosts), n=8)

    def connect(self, address):
        connection = psycopg2.connect(host=address, port=PRIMARY, user="lab", dbname="postgres")
        connection.autocommit = True
        return connection

    def write(self, connection, number):
        with connection.cursor() as cursor:
            cursor.execute(f"INSERT INTO numbers VALUES ({number}) RETURNING inet_server_addr()")
            address, = cursor.fetchone()
        return next(host.name for host in self.patronis if host.ipv4 == address)

    def read(self, host):
        return set(map(int, self.query(host.ipv4, 5432, "TABLE numbers").split()))

    @contextlib.contextmanager
    def crashed(self, host):
        self.kill(host)
        yield
        self.start(host)

    def hung(self, host):
        return frozen_children(self.patronis[host].pid)

    def await_member(self, host):
        wait_for(f"{host} to replicate", lambda: self.query(
            host.ipv4, 5432, "SELECT status FROM pg_stat_wal_receiver") == "streaming")


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    apply(site, recipe("Recipes"))
    return site


def patroni_pid(host):
    """The first process of the namespace is only Patroni's parent."""
    return int(re.search(r"pid=(\d+)", host.run("ss", "-Hltnp", "sport = 8008"))[1])


def await_status(site, n_offline, *causes):
    """Waits until the status counts N_OFFLINE targets, and has exactly a problem for each CAUSE."""
    def attempt():
        status = site.node.request("GET", "/internal/traffic/status")
        found = [problem["cause"] for problem in status["problems"]]
        if status["offline_targets"] != n_offline or found != list(causes):
            raise Failure(str(status))
        return True
    wait_for(f"{n_offline} offline targets and {causes}", attempt)


def test_recipe(site):
    b1, b2, b3 = site.backends
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, site, site.backends)
        starts = {host: len(host.log("patroni").read_text()) for host in (b1, b2)}
        address = apply(site, recipe(RECIPE))
        primary, replica = ROLES

        print("Healthy")
        await_roles(site, address, *primary, *replica)
        cluster.await_servers(address, PRIMARY, b1)
        cluster.await_servers(address, REPLICAS, b2)
        await_status(site, 0)
        # Later, Patroni logs its own failed connections to PostgreSQL in that way.
        for host, start in starts.items():
            assert "Traceback" not in host.log("patroni").read_text()[start:], host

        print("After a switchover")
        cluster.switch_over(b2)
        await_roles(site, address, *replica, *primary)
        cluster.await_servers(address, PRIMARY, b2)
        cluster.await_servers(address, REPLICAS, b1)
        await_status(site, 0)

        print("A third server")
        lb = f"networks/lan/load-balancers/{address}"
        names = ["db1", "db2", "db3"]
        site.write("PATCH", lb, {
            "backends": [{"name": name, "target_address": host.ipv4, "target_port": "5432"}
                         for name, host in zip(names, site.backends)],
            "ports": [{"protocol": "tcp", "listen_port": str(port), "target_backend": names}
                      for port in (PRIMARY, REPLICAS, ALL)]})
        await_roles(site, address, *replica, *primary, *replica)
        await_status(site, 0)

        print("A replica whose PostgreSQL has stopped, and then a dead one")
        cluster.control("pause", "--wait")
        with contextlib.suppress(Failure):  # The server ends this connection, too.
            cluster.query(b3.ipv4, 5432,
                          f"COPY (SELECT) TO PROGRAM '{PROGRAMS}/pg_ctl stop -W -D .'")
        await_roles(site, address, *replica, *primary, "other role", "other role", "refused")
        await_status(site, 1)
        cluster.kill(b3)
        await_roles(site, address, *replica, *primary, *["refused"] * 3)
        await_status(site, 3)
        cluster.await_servers(address, REPLICAS, b1)
        cluster.control("resume")

        print("The primary's Patroni is frozen, and its PostgreSQL still takes writes")
        with frozen(patroni_pid(b2)):
            await_roles(site, address, *primary, "timeout", "timeout", "online", *["refused"] * 3)
            assert cluster.query(b2.ipv4, 5432, "SELECT pg_is_in_recovery()") == "f"
            cluster.await_servers(address, PRIMARY, b1)
            cluster.query(address, PRIMARY, "CREATE TABLE t ()")
            assert "tcp/5001 has no usable backend: those that answer have another role" in \
                " ".join(site.node.lbctl("status").split())


def test_failover_under_writes(site):
    b1, b2, _ = site.backends
    primary, replica = ROLES
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, site, (b1, b2))
        cluster.query(b1.ipv4, 5432, "CREATE TABLE numbers (n integer)")
        cluster.await_member(b2)
        fail_over_twice(site, cluster, apply(site, recipe(RECIPE)),
                        primary + replica, replica + primary)
