"""The commands and examples of doc/how-to/remote-access.md, word for word."""
import ast
import json
import sys

import pytest

from fixture import COMMAND_PAUSE_S, await_text, blocks, running_site
from lab import wait_for
from needs import require
from servers import running

LIST_NETWORKS = "lbctl --remote prod query /2.0/networks"


def scripts(heading):
    return ["\n".join(block) + "\n" for block in blocks("doc/how-to/remote-access.md", heading)]


def names(listing):
    return [network["name"] for network in listing["items"]]


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "curl", "jq")
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    wait_for("the ports", lambda: [site.shell(site.node, scripts("Open the port")[0])],
             COMMAND_PAUSE_S)
    for node in site.nodes:
        wait_for(f"the port of {node}", lambda: node.run("ss", "-Hltn", "sport = 8444"))
    return site


@pytest.fixture
def alice(site, tmp_path):
    """Runs a script on the client, in a new home folder that has Alice's token."""
    home = f"export HOME={tmp_path}; unset XDG_CONFIG_HOME LBSTATE_CONF; cd\n"
    site.shell(site.node, home + scripts("Add a client")[0])
    yield lambda script: site.shell(site.client, f"{home}unset LBSTATE_SOCKET\n{script}", site.node)
    site.node.attempt(site.lab.build / "lbctl", "trust", "remove", "alice",
                      env={"LBSTATE_SOCKET": str(site.node.socket)})


def await_networks(what, read):
    """A node answers with an error while the cluster elects a leader."""
    assert wait_for(what, lambda: names(read()), COMMAND_PAUSE_S) == ["lan"]


def test_client_is_added_and_removed(site, alice):
    alice(scripts("Add a client")[1])
    await_networks("lbctl", lambda: json.loads(alice(LIST_NETWORKS)))
    assert "alice" in site.shell(site.node, scripts("Remove a client")[0])

    def is_refused():
        return "trust" in alice(f"! {LIST_NETWORKS} 2>&1")
    wait_for("a refusal", is_refused, COMMAND_PAUSE_S)


def test_curl_and_python(alice, tmp_path):
    curl, *python = scripts("Use curl or Python")
    (tmp_path / "example.py").write_text("\n".join(python))
    alice(scripts("Add a client")[1])
    await_networks("curl", lambda: json.loads(alice(curl)))
    await_networks("Python", lambda: ast.literal_eval(alice(f"{sys.executable} example.py")))


def test_proxy_skips_a_stopped_node(site, alice, tmp_path):
    configuration, add = scripts("Put a proxy in front")
    proxy, path = site.backends[0], tmp_path / "haproxy.cfg"
    path.write_text(f"global\n    maxconn 100\n{configuration}")
    with running(proxy, "haproxy", 8444, "haproxy", "-db", "-f", path):
        alice(add.replace("proxy.example.net", proxy.ipv4))
        remotes = alice("lbctl remote list")
        assert f"{proxy.ipv4}:8444" in remotes and "192.0.2.11" not in remotes, remotes
        site.nodes[2].store.stop()
        await_text("the proxy's log", proxy.log("haproxy").read_text, "lbstate-api/n3 is DOWN")
        for node in site.nodes[:2]:
            node.await_ready()
        for _ in site.nodes:  # The proxy takes the nodes in turn.
            assert names(json.loads(alice(LIST_NETWORKS))) == ["lan"]
    site.nodes[2].store.start()
    site.nodes[2].await_ready()
