"""The lbtrafficd of an earlier release on a node."""
from lab import wait_for


def restart(node, folder, while_stopped=lambda: None):
    """Returns when the lbtrafficd in FOLDER has loaded its rules."""
    def rules():
        return node.run("nft", "--handle", "--terse", "list", "chain", "inet", "lbstate", "screen")

    before = wait_for("the first rules", rules)
    node.traffic.stop()
    while_stopped()
    node.install_traffic(folder)
    node.traffic.start()
    wait_for("other rules", lambda: rules() != before)


def table_handle(node):
    return node.run("nft", "--handle", "--terse", "list", "table", "inet", "lbstate").split("\n")[0]
