"""A pair follows doc/how-to/migrate.md under traffic, there and back."""
import collections
import concurrent.futures
import contextlib
import threading
import time

import pytest

from lab import wait_for
from machine_site import CONNECTION_LIMIT_S, blocks, exchange
from waiting import step

VIP = "192.0.2.80"
INTERVAL_S = 0.05
RELEASE_S = 0.5  # The holder lets go a moment after keepalived has the VIP.
KEEPALIVED = f"""
vrrp_script haproxy {{
    script "/usr/bin/pgrep haproxy"
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 1
    priority %d
    track_script {{
        haproxy
    }}
    virtual_ipaddress {{
        {VIP}/24
    }}
}}
"""
HAPROXY = """
listen web
    bind :80
    mode tcp
    no log
    default-server check
    server a 192.0.2.4:8080
    server b 192.0.2.5:8080
"""

Visit = collections.namedtuple("Visit", "start opened is_served")


def commands(heading, page="how-to/migrate.md"):
    return ["\n".join(block) for block in blocks(page, heading)]


def visit(host):
    """Raises OSError if the handshake fails."""
    with host.make_socket(VIP) as connection:
        connection.settimeout(CONNECTION_LIMIT_S)
        start = time.monotonic()
        connection.connect((VIP, 80))
        opened = time.monotonic()
        try:
            exchange(connection)
        except OSError:
            return Visit(start, opened, is_served=False)
        return Visit(start, opened, is_served=True)


@contextlib.contextmanager
def under_traffic(site, what):
    """Each client must connect, and none waits for another. Yields a function that runs the
    command by which a holder gives the VIP up. Only connections that are open then may break."""
    def arrive():
        while not must_stop.wait(INTERVAL_S):
            futures.append(pool.submit(visit, site.client))

    def release(machine, command):
        start = time.monotonic()
        machine.run(command)
        releases.append((start, time.monotonic()))

    futures, releases, must_stop = [], [], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(int(CONNECTION_LIMIT_S / INTERVAL_S)) as pool:
        arrivals = pool.submit(arrive)
        try:
            yield release
            site.await_address(VIP)
        finally:
            must_stop.set()
        arrivals.result()
    visits = [each.result() for each in futures]
    broken = [each for each in visits if not each.is_served]
    step(f"{what}: {len(broken)} of {len(visits)} connections broke, and the slowest handshake "
         f"took {max(each.opened - each.start for each in visits):.1f} s")
    for each in broken:
        assert any(start < each.opened < end + RELEASE_S for start, end in releases), each


@pytest.fixture(scope="module")
def pair(site):
    n1, n2 = site.boot(2)
    for machine, priority in ((n1, 200), (n2, 100)):
        machine.run("cat >/etc/keepalived/keepalived.conf", stdin=KEEPALIVED % priority)
        n1.run(f"cat >{machine.name}.conf", stdin=KEEPALIVED % priority)
        machine.run("cat >>/etc/haproxy/haproxy.cfg; cp /etc/haproxy/haproxy.cfg .", stdin=HAPROXY)
        machine.run("systemctl enable --now haproxy keepalived")
    site.await_address(VIP)
    with under_traffic(site, "the installation"):
        site.install_packages()
        enable, join = commands("Form the cluster", "getting-started/pair.md")
        n1.run(enable)
        n2.run(f"cat >n2.token; {join}", stdin=n1.run("cat n2.token"))
    return n1, n2


@contextlib.contextmanager
def waiting(machine, line):
    """Yields when the command LINE waits for keepalived. It must succeed afterwards."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        machine.run("rm -f waiting.log")
        result = pool.submit(machine.run, f"{line} 2>waiting.log")
        wait_for(line, lambda: "Waiting until" in machine.run("cat waiting.log"))
        yield
        result.result()


@pytest.mark.parametrize("kind, flags", (("lb", ""), ("address", " --keep-haproxy")))
def test_there_and_back(site, pair, kind, flags):
    master, backup = pair
    convert, (apply, check) = commands("Convert")[0], commands("Rehearse")
    scripts_off, stop, take_over, stop_haproxy = commands("Take over")
    start_haproxy, give_back, start, restore = commands("Give back")

    with under_traffic(site, "the rehearsal"):
        master.run(f"rm -rf local; {convert}{flags}")
        for name in master.run("find local/etc -type f || true").split():
            for machine in pair:
                machine.run(f"install -D -m 644 /dev/stdin /{name.removeprefix('local/')}",
                            stdin=master.run(f"cat {name}"))
        master.run(apply)
        wait_for("the checks", lambda: master.run(check.replace(" lb ", f" {kind} ")))
        site.on_each(lambda machine: machine.run(scripts_off))
        backup.run(stop)

    with under_traffic(site, "the take-over") as release:
        with waiting(backup, take_over):
            release(master, stop)
        master.run("lbctl status --check")
        if kind == "lb":
            site.on_each(lambda machine: machine.run(stop_haproxy))

    with under_traffic(site, "the way back") as release:
        site.on_each(lambda machine: machine.run(start_haproxy))
        with waiting(backup, give_back):
            release(master, f"{start}; until ip address show permanent | grep -q {VIP}/24; "
                            "do sleep 0.1; done")
        for machine in pair:
            machine.run(restore)
    for machine in pair:
        assert machine.run("systemctl is-enabled haproxy keepalived").split() == ["enabled"] * 2
    master.run(f"lbctl {kind} delete lan {VIP}")
