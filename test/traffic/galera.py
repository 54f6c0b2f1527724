"""The MariaDB recipes of doc/how-to/recipes.md, word for word, with Debian's MariaDB and Galera."""
import contextlib

import pymysql
import pytest

from fixture import await_text, running_site
from lab import LIMIT_S, wait_for
from one_writer import fail_over_twice
from recipe_files import apply, await_roles, recipe
from servers import PID_NAMESPACE, frozen_children, running, unprivileged_folder

GALERA = "MariaDB with Galera: one writer"
LOGIN = "MariaDB: check by a login"
LOGIN_VIP = "192.0.2.91"
MAX_CONNECT_ERRORS = 3


class MariaDB:
    def __init__(self, stack, host, settings):
        self.stack = stack
        self.host = host
        self.folder, self.user = unprivileged_folder(stack)
        self.defaults = f"--defaults-file={self.folder}/my.cnf"
        (self.folder / "my.cnf").write_text(
            f"[client-server]\nsocket={self.folder}/socket\n"
            f"[mysqld]\ndatadir={self.folder}/data\ntmpdir={self.folder}\nreport_host={host}\n"
            "innodb_buffer_pool_size=16M\ninnodb_log_file_size=8M\ninnodb_use_native_aio=0\n"
            f"innodb_flush_log_at_trx_commit=2\n{settings}")
        # MariaDB counts a client's errors only if the lookup of its name has a result.
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost\n{LOGIN_VIP} vip.example\n")
        host.run(*self.user, "mariadb-install-db", self.defaults, "--skip-test-db",
                 "--skip-name-resolve", "--auth-root-authentication-method=normal")

    def start(self, *options):
        self.process = self.host.spawn(
            "mariadb", *PID_NAMESPACE, "sh", "-ec", 'mount --bind "$0" /etc/hosts; "$@"; exit',
            self.folder / "hosts", *self.user, "/usr/sbin/mariadbd", self.defaults, *options)
        self.stack.callback(self.kill)
        wait_for(f"MariaDB on {self.host}", lambda: self.query("SELECT 1"))

    def kill(self):
        self.process.kill()
        self.process.wait(LIMIT_S)

    def query(self, sql):
        assert self.process.poll() is None, self.host.log("mariadb").read_text()
        return self.host.run("mariadb", self.defaults, "-u", "root", "-Ne", sql).split()

    def status(self, name):
        return self.query(f"SHOW GLOBAL STATUS LIKE '{name}'")[1]


class Galera:
    """A database for one_writer.py."""
    errors = (pymysql.Error,)
    is_synchronous = True

    def __init__(self, stack, site):
        self.servers = {}
        members = ",".join(host.ipv4 for host in site.backends)
        for number, host in enumerate(site.backends, 1):
            server = self.servers[host] = MariaDB(
                stack, host,
                "binlog_format=ROW\nwsrep_on=ON\nwsrep_provider=/usr/lib/galera/libgalera_smm.so\n"
                f"wsrep_provider_options=gcache.size=8M\nwsrep_cluster_address=gcomm://{members}\n"
                f"wsrep_node_name=db{number}\nwsrep_node_address={host.ipv4}\n{recipe(GALERA, 4)}")
            server.start(*(["--wsrep-new-cluster"] if number == 1 else []))
            self.start_check(stack, server)
        self.await_synced()
        server.query(f"{recipe(GALERA, 2)} CREATE DATABASE lab; CREATE USER lab;"
                     "GRANT ALL ON lab.* TO lab; CREATE TABLE lab.numbers (n INT PRIMARY KEY)")
        self.await_member(site.backends[0])

    @staticmethod
    def start_check(stack, server):
        script = server.folder / "galera-check"
        script.write_text(recipe(GALERA, 1))
        script.chmod(0o755)
        command = recipe(GALERA, 3).replace("/usr/local/bin", str(server.folder))
        stack.enter_context(running(server.host, "check", 9200, *server.user,
                                    f"MYSQL_HOME={server.folder}", *command.split()))

    def await_synced(self):
        wait_for("three synced servers", lambda: all(
            (server.status("wsrep_cluster_size"), server.status("wsrep_local_state")) == ("3", "4")
            for server in self.servers.values()))

    def connect(self, address):
        return pymysql.connect(host=address, user="lab", autocommit=True, read_timeout=LIMIT_S)

    def write(self, connection, number):
        with connection.cursor() as cursor:
            cursor.execute(f"INSERT INTO lab.numbers VALUES ({number}) RETURNING @@report_host")
            return cursor.fetchone()[0]

    def read(self, host):
        return set(map(int, self.servers[host].query("SELECT n FROM lab.numbers")))

    @contextlib.contextmanager
    def crashed(self, host):
        self.servers[host].kill()
        yield
        self.servers[host].start()

    def hung(self, host):
        return frozen_children(self.servers[host].process.pid)

    def await_member(self, host):
        self.await_synced()
        wait_for(f"the check of {host}", lambda: [host.run("curl", "-sf", "127.0.0.1:9200")])


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    apply(site, recipe("Recipes"))
    return site


def test_failover_under_writes(site):
    with contextlib.ExitStack() as stack:
        galera = Galera(stack, site)
        address = apply(site, recipe(GALERA))
        fail_over_twice(site, galera, address, ("online",) * 3, ("online",) * 3)
        galera.servers[site.backends[2]].query("SET GLOBAL wsrep_desync = ON")
        await_roles(site, address, "online", "online", "answer")


def test_check_by_a_login(site):
    with contextlib.ExitStack() as stack:
        first, second = (MariaDB(stack, host, f"max_connect_errors={MAX_CONNECT_ERRORS}\n")
                         for host in site.backends[:2])
        first.start()
        second.start()
        first.query(f"{recipe(LOGIN)} SET GLOBAL userstat = ON")
        site.shell(site.node, recipe(LOGIN, 1))
        await_roles(site, LOGIN_VIP, "online", "answer")
        second.query(recipe(LOGIN))
        await_roles(site, LOGIN_VIP, "online", "online")
        with frozen_children(second.process.pid):
            await_roles(site, LOGIN_VIP, "online", "timeout")
        await_roles(site, LOGIN_VIP, "online", "online")
        n_logins, = first.query("SELECT total_connections FROM information_schema.user_statistics "
                                "WHERE user = 'lbstate'")
        assert int(n_logins) > MAX_CONNECT_ERRORS
        assert (first.status("Aborted_connects"), first.status("Aborted_clients")) == ("0", "0")

        print("The check that the manual warns of")
        site.node.lbctl("lb", "set", "lan", LOGIN_VIP, "healthcheck.send=",
                        "healthcheck.expect=mysql_native_password")
        await_text("the reason", lambda: site.node.lbctl("lb", "info", "lan", LOGIN_VIP),
                   "is blocked")
