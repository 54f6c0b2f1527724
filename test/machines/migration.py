"""A pair follows doc/how-to/migrate.md under traffic, there and back."""
import concurrent.futures
import contextlib

import pytest

from lab import wait_for
from machine_site import Client, blocks
from waiting import step

VIP = "192.0.2.80"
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


def commands(heading, page="how-to/migrate.md"):
    return ["\n".join(block) for block in blocks(page, heading)]


@contextlib.contextmanager
def under_traffic(site, what, n_moves):
    """A move may break the open connection. The next one may time out while nobody has the VIP."""
    client = Client(site.client, VIP)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(client.run)
        try:
            client.await_served()
            yield
            client.await_served()
        finally:
            client.must_stop.set()
    step(f"{what}: {client.n_served} connections were served, {len(client.failures)} failed, "
         f"and the slowest took {client.longest_s:.1f} s")
    assert len(client.failures) <= 2 * n_moves, client.failures


@pytest.fixture(scope="module")
def pair(site):
    n1, n2 = site.boot(2)
    for machine, priority in ((n1, 200), (n2, 100)):
        machine.run("tee /etc/keepalived/keepalived.conf >keepalived.conf",
                    stdin=KEEPALIVED % priority)
        machine.run("cat >>/etc/haproxy/haproxy.cfg; cp /etc/haproxy/haproxy.cfg .", stdin=HAPROXY)
        machine.run("systemctl enable --now haproxy keepalived")
    site.await_address(VIP)
    with under_traffic(site, "the installation", 0):
        site.install_packages()
        enable, join = commands("Form the cluster", "getting-started/pair.md")
        n1.run(enable)
        n2.run(f"cat >n2.token; {join}", stdin=n1.run("cat n2.token"))
    return n1, n2


@pytest.mark.parametrize("kind, flags", (("lb", ""), ("address", " --keep-haproxy")))
def test_there_and_back(site, pair, kind, flags):
    master, backup = pair
    (convert,), (apply,) = commands("Convert"), commands("Prepare")
    stop, check = commands("Switch over")
    delete, start = commands("Go back")

    with under_traffic(site, "the preparation", 0):
        master.run(convert + flags)
        master.run(apply)
        wait_for("the conflict",
                 lambda: "has this address" in master.attempt("lbctl status").stdout)
        backup.run(stop)

    with under_traffic(site, "the switch", 1):
        master.run(stop)
        wait_for("the checks", lambda: master.run(check.replace(" lb ", f" {kind} ")))
        if kind == "lb":
            site.on_each(lambda machine: machine.run("systemctl disable --now haproxy"))

    with under_traffic(site, "the way back", 1):
        master.run(delete.replace(" lb ", f" {kind} "))
        master.run(start)
        backup.run(start)
        wait_for("keepalived's VIP", lambda: f"{VIP}/24" in master.run("ip address"))
