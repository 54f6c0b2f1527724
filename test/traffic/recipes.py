"""The recipes of doc/how-to/firewalls.md, word for word, with Debian's ufw and firewalld."""
import pathlib
import shutil

import pytest

from fixture import TOP, blocks, running_site
from lab import Failure, wait_for
from peers import UDP, Server, ask, await_answer, await_outcomes, outcome

UNPACKED = pathlib.Path("/usr/local/lib/lbstate-firewalls")  # By contrib/setup.
ROUTES = {"ipv4.routes": "192.0.2.80/28", "ipv6.routes": "2001:db8::80/124",
          "traffic.source": "node"}
REMOTE, REMOTE_IPV6, LOCAL = "192.0.2.80", "2001:db8::80", "192.0.2.81"
FLOATING = "192.0.2.82"

BUS = """<busconfig><type>system</type><listen>{}</listen><policy context="default">
<allow user="*"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>
</policy></busconfig>"""


@pytest.fixture(scope="module")
def shared_site(keep):
    if not UNPACKED.exists():
        pytest.skip(f"{UNPACKED} is missing: contrib/setup makes it")
    site = keep(running_site(1, back=True))
    site.node.set_forwarding(True)  # Only the firewall keeps it from routing.
    for port in (8080, 8443):
        keep(Server(site.node, port))
    site.write("POST", "networks", {"name": "lan", "type": "lan", "config": ROUTES})
    site.client.route(site.node.on(site.front))
    site.backends[0].route(site.node.on(site.back))
    return site


def recipe(heading):
    return ["\n".join(block) for block in blocks("doc/how-to/firewalls.md", heading)]


def prepare(site):
    """Serves the addresses without a firewall. They are recreated for each case."""
    for table in site.node.run("nft", "list", "tables").splitlines():
        if table != "table inet lbstate":
            site.node.run("nft", f"delete {table}")
    site.serve(site.backends[:1], address=REMOTE)
    site.serve(site.backends[:1], "ipv6", address=REMOTE_IPV6)
    site.serve([site.node], address=LOCAL)


def check_host(site):
    result = site.node.attempt(site.lab.build / "lbtrafficd", "--check")
    return result.returncode, result.stdout


def await_blamed(site, *addresses):
    def attempt():
        problems = site.node.request("GET", "/internal/traffic/status")["problems"]
        if {place["listen_address"] for problem in problems if "firewall" in problem["cause"]
                for place in problem["places"]} != set(addresses):
            raise Failure(str(problems))
        return True
    wait_for(f"the firewall to be blamed for {addresses}", attempt)


def expect_working(site):
    """The clients are served, nothing is blamed, and the node isn't a router."""
    await_blamed(site)
    for address, host in ((REMOTE, "b1"), (REMOTE_IPV6, "b1"), (LOCAL, "n1")):
        await_outcomes(site.client, address, 80, {host})
    await_outcomes(site.client, REMOTE, 80, {"b1"}, UDP)
    await_answer(site.client, site.node.ipv4, 8443)
    assert outcome(ask, site.client, site.backends[0].ipv4, 8080, timeout_s=0.3) == "silent"
    assert check_host(site)[0] == 0, check_host(site)
    wait_for("a passing check", lambda: site.node.lbctl("status", "--check"))


def test_only_translated_connections_are_forwarded(site):
    prepare(site)
    await_answer(site.client, site.backends[0].ipv4, 8080)
    site.node.run("nft", "-f", "-", stdin=recipe("Forward only lbstate's connections")[0])
    assert outcome(ask, site.client, site.backends[0].ipv6, 8080, timeout_s=0.3) == "silent"
    expect_working(site)


def test_docker(site):
    prepare(site)
    site.node.ip("link add docker0 up type bridge", "address add 172.17.0.1/16 dev docker0")
    site.node.run("iptables-nft-restore", stdin=(TOP / "test/traffic/docker.rules").read_text())
    status, said = check_host(site)
    assert status == 1 and '"ip filter FORWARD"' in said, said
    await_blamed(site, REMOTE)
    site.shell(site.node, recipe("Docker")[0])
    expect_working(site)


def start_ufw(site, host=None):
    """Returns a function that runs a script with the command ufw, on HOST or else on the node."""
    root = site.lab.folder / "ufw"
    shutil.copytree(UNPACKED, root, ignore=shutil.ignore_patterns("firewall*", "locale", "man"))
    if not (root / "lib").exists():
        (root / "lib").symlink_to("usr/lib")
    # The package's installation does this.
    for path in (*root.glob("usr/share/ufw/*.rules"), root / "usr/share/ufw/ufw.conf"):
        shutil.copy(path, root / "etc/ufw")

    def shell(script):
        site.shell(host or site.node, f"""
            ufw() {{
                PYTHONPATH={root}/usr/lib/python3/dist-packages \\
                    {root}/usr/sbin/ufw --rootdir={root} --datadir={root} "$@"
            }}
            {script.replace(" /etc/", f" {root}/etc/")}""", site.node)

    shell("ufw --force enable")
    return shell


def test_ufw(site):
    prepare(site)
    shell = start_ufw(site)
    forwarding, floating = recipe("ufw")
    status, said = check_host(site)
    assert status == 1 and '"ip filter FORWARD"' in said and '"ip6 filter FORWARD"' in said, said
    await_blamed(site, REMOTE, REMOTE_IPV6, LOCAL)
    shell(forwarding)
    await_blamed(site, LOCAL)
    shell(forwarding.replace("before-forward", "before-input"))
    expect_working(site)
    site.write("POST", "networks/lan/addresses", {"listen_address": FLOATING})
    shell(floating)
    with Server(site.node, 80):
        await_answer(site.client, FLOATING, 80)
        for port in 80, 8080:
            assert outcome(ask, site.client, site.node.ipv4, port, timeout_s=0.3) == "silent"


def start_firewalld(site):
    """Returns a function that runs a script with the command firewall-cmd."""
    folder = site.lab.folder / "firewalld"
    shutil.copytree(UNPACKED / "etc/firewalld", folder)
    bus = f"unix:path={folder}/bus"
    (folder / "bus.conf").write_text(BUS.format(bus))
    settings = (f"DBUS_SYSTEM_BUS_ADDRESS={bus}", "PYTHONDONTWRITEBYTECODE=1",
                f"PYTHONPATH={UNPACKED}/usr/lib/python3/dist-packages")
    site.node.spawn("dbus", "dbus-daemon", "--nofork", f"--config-file={folder}/bus.conf")
    wait_for("the bus", (folder / "bus").exists)
    # It keeps files in /run.
    site.node.spawn("firewalld", "unshare", "--mount", "sh", "-c",
                    'mount -t tmpfs run /run && exec env "$@"', "sh", *settings,
                    UNPACKED / "usr/sbin/firewalld", "--nofork", "--nopid", "--log-target=console",
                    f"--system-config={folder}", f"--default-config={UNPACKED}/usr/lib/firewalld")
    wait_for("firewalld's rules",
             lambda: "filter_IN_public" in site.node.run("nft", "list", "chains"), pause_s=0.3)
    return lambda script: site.shell(
        site.node, f"export {' '.join(settings)} PATH={UNPACKED}/usr/bin:$PATH\n{script}")


def test_firewalld(site):
    prepare(site)
    start_firewalld(site)(recipe("firewalld")[0])
    expect_working(site)
