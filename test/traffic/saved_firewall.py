"""An administrator saves the node's rules in /etc/nftables.conf, for the next boot."""
import pytest

import direct_lab
from fixture import await_text, blocks, running_site
from lab import wait_for

SAVED = "/etc/nftables.conf"
WARNING = f"{SAVED} includes lbstate's tables"
# The chain of the administrator must not be taken for one of lbstate.
OWN_TABLES = """table inet own {}
table netdev own_too {
    chain early { type filter hook ingress device lo priority 0; }
}
"""


@pytest.fixture(scope="module")
def shared_site(keep):
    """The machine has one /etc, so lbtrafficd gets a file of the test in the place of SAVED."""
    site = keep(running_site(1))
    site.saved = site.lab.folder / "nftables.conf"
    site.saved.touch()
    traffic = site.node.traffic
    traffic.stop()
    traffic.command = ("unshare", "--mount", "sh", "-c", f'mount --bind "$0" {SAVED} && exec "$@"',
                       site.saved, *traffic.command)
    traffic.start()
    site.add_network()
    site.node.run("nft", "-f", "-", stdin=OWN_TABLES)
    return site


def save_by_the_manual(site):
    (command,), = blocks("doc/how-to/firewalls.md", "Save the firewall")
    site.node.run("sh", "-c", command.replace(SAVED, str(site.saved)))


def serve_direct(site):
    return direct_lab.serve(site, site.backends[:1], config={"healthcheck": "false"})


def test_firewall_saved_by_the_manual_loads_at_boot(site):
    """A new network namespace has only lo, like a machine that boots."""
    serve_direct(site)
    save_by_the_manual(site)
    tables = site.node.run("unshare", "-n", "sh", "-c", f"nft -f {site.saved} && nft list tables")
    assert tables.splitlines() == ["table inet own", "table netdev own_too"]


def test_status_warns_of_saved_chains_that_name_interfaces(site):
    node = site.node

    def save_and_await_warning(text):
        site.saved.write_text(text)
        await_text("the status", lambda: node.lbctl("status"), WARNING)

    def await_no_warning():
        wait_for("no warning", lambda: WARNING not in node.lbctl("status"), pause_s=0.2)

    site.serve(site.backends[:1])
    with_nat = node.run("nft", "list ruleset")
    assert "table inet lbstate" in with_nat
    serve_direct(site)
    with_direct_return = node.run("nft", "list ruleset")

    save_and_await_warning(with_direct_return)
    wait_for("a status that passes", lambda: node.lbctl("status", "--check"), pause_s=0.2)
    save_by_the_manual(site)
    await_no_warning()

    print("Without a bridge, the tables for NAT name no interface.")
    save_and_await_warning(with_direct_return)
    site.saved.write_text(with_nat)
    await_no_warning()
