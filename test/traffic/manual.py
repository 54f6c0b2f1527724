"""What README.md and the guides about traffic tell operators, word for word."""
import concurrent.futures
import re
import subprocess

import pytest

from fixture import COMMAND_PAUSE_S, TOP, await_text, blocks, running_site
from lab import SKIPPED, wait_for
from needs import require
from peers import Connections, Server, ask, await_answer, await_outcomes
from routing import EXAMPLE_BFD_MS, ROUTER_CONFIG, ROUTER_SESSION

ADDRESS = "192.0.2.80"
BACKENDS = "how-to/backends"


@pytest.fixture(scope="module")
def shared_site(keep):
    require("incus")
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    return site


def scripts(page, heading):
    return ["\n".join(block) for block in blocks(f"doc/{page}.md", heading)]


def follow(site, page, heading):
    """Runs all commands of a section. Returns their output."""
    return site.shell(site.node, "\n".join(scripts(page, heading)))


def await_passing(site, page, heading):
    return wait_for(heading, lambda: follow(site, page, heading), COMMAND_PAUSE_S)


def first_load_balancer(site):
    *commands, curl = blocks("README.md", "For operators")[0]
    assert ["\n".join(commands)] == scripts("getting-started/three-nodes", "Create a load balancer")

    site.shell(site.node, "\n".join(commands))
    for host in (site.client, *site.nodes):
        page = wait_for("a page", lambda: site.shell(host, curl, site.node))
        assert re.fullmatch(f"b[12] 8080 {ADDRESS}\n", page), page
    site.await_backends(ADDRESS, *site.backends[:2])
    assert "Clients are served." in await_passing(site, "getting-started/three-nodes",
                                                  "Check that it works")


def follow_a_packet(site):
    # The first block needs systemd.
    _, arp, rules, flows = scripts("how-to/troubleshooting", "Follow a packet by hand")

    def attempt():
        holder = site.holder(ADDRESS)
        await_answer(site.client, ADDRESS, 80)
        assert f"lladdr {holder.mac}" in site.shell(site.client, arp, holder)
        listed = site.shell(holder, rules)
        assert f"elements = {{ {ADDRESS} }}" in listed and "192.0.2.4 . 8080" in listed, listed
        listed = site.shell(holder, flows)
        assert re.search(rf"src=192.0.2.100 dst={ADDRESS} sport=(\d+) dport=80 "
                         rf"src=192.0.2.[45] dst={ADDRESS} sport=8080 dport=\1 ", listed), listed
    site.unless_moved(attempt)


def everyday_commands(site):
    b1, b2, b3 = site.backends
    drain, enable = scripts(BACKENDS, "Drain a backend")

    await_text("the backends", lambda: follow(site, BACKENDS, "See the backends"),
               ADDRESS, "Holder: n", "online")
    follow(site, BACKENDS, "Add a backend")
    site.await_backends(ADDRESS, b1, b2, b3)

    def drain_waits():
        site.shell(site.node, enable)
        site.await_backends(ADDRESS, b1, b2, b3)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with Connections(site.client, [ADDRESS], 80, 100) as connections:
                waiting = pool.submit(site.shell, site.node, drain)
                site.await_backends(ADDRESS, b2, b3)
                connections.check()
                assert not waiting.done(), waiting.result()
            waiting.result()
    site.unless_moved(drain_waits)

    site.shell(site.node, enable)
    follow(site, BACKENDS, "Remove a backend")
    site.await_backends(ADDRESS, b1, b3)
    follow(site, BACKENDS, "Send a whole VIP to one host")
    await_outcomes(site.client, "192.0.2.81", 8080, {"b1"})
    evacuate, _, _, wait, restore = scripts("how-to/maintenance", "Service a node")
    site.shell(site.node, f"{evacuate}\n{wait}\n{restore}")
    follow(site, "how-to/health-checks", "Detect failures sooner")
    site.servers[2].close()
    site.await_backends(ADDRESS, b1)
    site.servers[2] = Server(b3, 8080)


def two_ports_and_hosts(site):
    b1, b2, _ = site.backends
    listing, drain, enable = scripts("how-to/maintenance", "Service a backend server")

    with Server(b1, 8443), Server(b2, 8443):
        follow(site, BACKENDS, "Serve several ports")
        site.await_backends("192.0.2.82", b1, b2)
        for port, target_port in (80, 8080), (443, 8443):
            assert {wait_for("an answer", lambda: ask(site.client, "192.0.2.82", port)).port
                    for _ in range(8)} == {target_port}
        await_outcomes(site.client, "192.0.2.82", 9000, {"b3"})
        assert f"{ADDRESS} 192.0.2.82" in site.shell(site.node, listing)
        site.shell(site.node, drain)
        site.await_backends("192.0.2.82", b2)
        site.shell(site.node, enable)
        site.await_backends("192.0.2.82", b1, b2)


def changes_of_ports(site):
    b1, b2, b3 = site.backends
    address = "192.0.2.82"
    move, retarget, shorten, choose, remove = scripts(BACKENDS, "Change ports and backends")

    with Server(b1, 8443), Server(b2, 8443), Server(b3, 8443):
        site.shell(site.node, move)
        await_outcomes(site.client, address, 9001, {"b3"})
        site.shell(site.node, retarget)
        wait_for("the new target port", lambda: ask(site.client, address, 9001).port == 8443)
        site.shell(site.node, f"{shorten}\n{choose}\n{remove}")
        await_outcomes(site.client, address, 443, {"b2", "b3"})
    assert site.node.lbctl("lb", "port", "list", "lan", address, "-f", "csv").strip() == \
        "tcp:443,192.0.2.5:8443 192.0.2.6:8443,"


def options_are_accepted(site):
    """Other tests have the effects of these options."""
    for page, *headings in (
            (BACKENDS, "Add a backup server", "Keep a client on one backend",
             "Admit only some clients", "Choose the source address", "Prefer idle backends",
             "Let a backend warm up", "Send all clients to one backend"),
            ("how-to/health-checks", "Check by HTTP", "Check another protocol",
             "Give one port its own check"),
            ("how-to/failover", "Prefer a node")):
        for heading in headings:
            follow(site, page, heading)


def migration(site):
    files = """folder=$(mktemp -d); trap 'rm -r "$folder"' EXIT; cd "$folder"
        echo 'vrrp_instance web { virtual_ipaddress { 192.0.2.80 } }' | tee n1.conf >n2.conf
        echo 'listen web
            bind :80
            option httpchk GET /healthz
            server web1 192.0.2.4:8080 check' >haproxy.cfg"""
    site.shell(site.node, "\n".join([files, *scripts("how-to/migrate", "Convert"),
                                     scripts("how-to/migrate", "Rehearse")[0]]))
    assert "healthcheck.http_path: /healthz" in site.node.lbctl("lb", "show", "lan", ADDRESS)


def test_the_guide_has_the_router_of_the_lab():
    config, = scripts("how-to/bgp", "Set up the router")
    expected = (ROUTER_CONFIG.format(id="192.0.2.254", bfd_ms=EXAMPLE_BFD_MS) +
                ROUTER_SESSION.format(name="n1", family="ipv4", address="192.0.2.11"))
    assert config.split() == expected.split()


def test_the_demo_shows_a_session_that_outlives_its_node():
    demo = subprocess.run([TOP / "contrib/lab/demo.py", "."], capture_output=True, text=True)
    if demo.returncode == SKIPPED:
        pytest.skip(demo.stdout)
    assert demo.returncode == 0, demo.stdout + demo.stderr
    before, after = demo.stdout.split("it loses its cable and both daemons")
    session, = re.findall(r"the session from the client's port \d+ gets a page from b[12]", before)
    assert session in after
    # Both backends serve, so the pause is that of the failover alone.
    assert re.match(r"\n\d+ pages from b1 and \d+ pages from b2; failed requests: 0;.*\n"
                    r"failover time: another node accepted connections after \d+ ms", after), after


def test_the_manual_in_its_order(site):
    """Each part uses the records of the one before it."""
    site.write("DELETE", "networks/lan")
    first_load_balancer(site)
    follow_a_packet(site)
    everyday_commands(site)
    two_ports_and_hosts(site)
    changes_of_ports(site)
    options_are_accepted(site)
    site.delete_all()
    site.write("DELETE", "networks/lan")
    migration(site)
    site.delete_all()
    site.write("DELETE", "networks/lan")
    site.add_network()


def test_incus_manages_the_records(site):
    b1, b2, _ = site.backends
    balancer, forward = site.free_address(), site.free_address()
    for command in (f"load-balancer create lan {balancer}",
                    f"load-balancer backend add lan {balancer} web {b1.ipv4} 8080",
                    f"load-balancer port add lan {balancer} tcp 80 web",
                    f"forward create lan {forward}",
                    f"forward port add lan {forward} tcp 80 {b2.ipv4} 8080"):
        site.incus(site.node, "network", *command.split())
    site.await_backends(balancer, b1)
    site.await_backends(forward, b2)
