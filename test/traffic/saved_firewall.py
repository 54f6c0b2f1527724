"""An administrator saves the node's rules in /etc/nftables.conf, for the next boot."""
import pytest

import direct_lab
from fixture import await_text, blocks, running_site
from lab import wait_for

SAVED = "/etc/nftables.conf"
WARNING = f"{SAVED} includes lbstate's tables"
SAVE, REPAIR = range(2)  # The manual's commands.
# The chain of the administrator must not be taken for one of lbstate.
OWN_TABLES = """table inet filter {}
table netdev own {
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


def follow_the_manual(site, number, file):
    (command,) = blocks("doc/how-to/firewalls.md", "Save the firewall")[number]
    site.node.run("sh", "-c", command.replace(SAVED, str(file)))


def list_tables_after_boot(site, file):
    """A new network namespace has only lo, like a machine that boots."""
    return site.node.run("unshare", "-n", "sh", "-c",
                         f"nft -f {file} && nft list tables").splitlines()


def serve_direct(site):
    return direct_lab.serve(site, site.backends[:1], config={"healthcheck": "false"})


def test_firewall_saved_by_the_manual_loads_at_boot(site, tmp_path):
    file = tmp_path / "nftables.conf"
    serve_direct(site)
    follow_the_manual(site, SAVE, file)
    assert list_tables_after_boot(site, file) == ["table inet filter"]


def test_saving_a_missing_table_keeps_the_file(site, tmp_path):
    file = tmp_path / "nftables.conf"
    file.write_text(OWN_TABLES)
    (command,) = blocks("doc/how-to/firewalls.md", "Save the firewall")[SAVE]
    site.node.attempt("unshare", "-n", "sh", "-c", command.replace(SAVED, str(file)))
    assert file.read_text() == OWN_TABLES


def test_repair_keeps_tables_that_the_boot_has_not_loaded(site, tmp_path):
    file = tmp_path / "nftables.conf"
    serve_direct(site)
    file.write_text(site.node.run("nft", "list ruleset") + "table ip unloaded {\n}\n")
    follow_the_manual(site, REPAIR, file)
    assert list_tables_after_boot(site, file) == [
        "table inet filter", "table netdev own", "table ip unloaded"]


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
    follow_the_manual(site, SAVE, site.saved)
    await_no_warning()

    print("Without a bridge, the tables for NAT name no interface.")
    save_and_await_warning(with_direct_return)
    site.saved.write_text(with_nat)
    await_no_warning()


def test_status_names_an_included_file(site, tmp_path):
    serve_direct(site)
    site.saved.write_text(f'include "{tmp_path}/*.nft"\n')
    for name in "first.nft", "later.nft":
        file = tmp_path / name
        file.write_text(site.node.run("nft", "list ruleset"))
        await_text("the status", lambda: site.node.lbctl("status"), f"{file} includes lbstate's")
        follow_the_manual(site, REPAIR, file)
        wait_for("no warning", lambda: "includes lbstate's" not in site.node.lbctl("status"),
                 pause_s=0.2)
