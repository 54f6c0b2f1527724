"""The recipes of doc/how-to/register.md, word for word, except that for systemd."""
import contextlib
import time

import pytest

from fixture import blocks, running_site
from lab import Failure, wait_for
from needs import require
from peers import Connections, Server, await_outcomes
from registering import Registration, await_states, read_backends

ADDRESS = "192.0.2.80"
DIG = 'dig() { command dig @127.0.0.1 +tries=1 "$@"; }'


def recipe(heading):
    return ["\n".join(block) for block in blocks("doc/how-to/register.md", heading)]


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network(config={"ipv4.routes": "192.0.2.80/28"})
    return site


@pytest.fixture(autouse=True)
def load_balancer(site):
    site.shell(site.node, recipe("Create the load balancer")[0] + " </dev/null")
    site.await_holder(ADDRESS)


def await_page(site, port=80):
    wait_for("python's page", lambda: "Directory listing" in site.client.run(
        "curl", "-sm1", f"http://{ADDRESS}:{port}/"))


def await_blue(site, port):
    """await_outcomes() can't read python's page, so that must have gone first."""
    wait_for("the end of python's page", lambda: "Directory listing" not in site.shell(
        site.client, f"curl -sm1 http://{ADDRESS}:{port}/ || true", site.node))
    await_outcomes(site.client, ADDRESS, port, {"b1"})


def test_a_service_with_a_certificate(site):
    server, folder = site.backends[2], site.lab.folder
    on_node, on_server = recipe("Give the servers a certificate")
    site.node.lbctl("config", "set", f"core.https_address={site.node.ipv4}:8444")
    site.shell(site.node, f"cd {folder}\n{on_node}")
    site.shell(server, f"cd {folder}; unset LBSTATE_SOCKET\n" +
               on_server.replace("/etc/lbstate", str(folder)), site.node)
    env = {"LBSTATE_CONF": str(folder / "lbctl")}
    site.servers[2].close()

    with Registration(site, server, recipe("Register a service")[0], env) as running:
        await_page(site)
        assert len(read_backends(site, ADDRESS)["192.0.2.6:8080"]["registered_by"]) == 64
        assert running.stop() == 0 and "Warning" not in running.said()
    assert not read_backends(site, ADDRESS)
    site.servers[2] = Server(server, 8080)

    site.node.lbctl("lb", "backend", "add", "lan", ADDRESS, "theirs", "192.0.2.4:8080")
    for words in ("theirs 192.0.2.4:8080", "192.0.2.100:8080"):
        with Registration(site, server, f"lbctl lb backend register lan {ADDRESS} {words}",
                          env) as refused:
            assert refused.wait() == 1
    assert list(read_backends(site, ADDRESS)) == ["theirs"]


@contextlib.contextmanager
def name_server(site, *records):
    process = site.node.spawn(
        "dnsmasq", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
        "--listen-address=127.0.0.1", "--bind-interfaces", "--host-record=up.example.org,192.0.2.1",
        *records)
    try:
        wait_for("dnsmasq", lambda: site.shell(site.node, f"{DIG}; dig +short up.example.org"))
        yield
    finally:
        process.terminate()
        process.wait()


def test_backends_from_a_records(site):
    require("dnsmasq", "dig")
    b1, b2, _ = site.backends
    script = f"{DIG}\n" + recipe("Take the backends from DNS")[0].replace("--ttl 60", "--ttl 1")
    records = [f"--host-record=pool.example.org,{host.ipv4}" for host in (b1, b2)]
    alias = "--cname=web.example.org,pool.example.org"

    with name_server(site, alias, *records):
        site.shell(site.node, script)
    site.await_backends(ADDRESS, b1, b2)
    time.sleep(1.5)
    site.shell(site.node, script)
    assert len(read_backends(site, ADDRESS)) == 2
    with name_server(site, alias, records[0]):
        wait_for("the expiry", lambda: [site.shell(site.node, script)] and
                 list(read_backends(site, ADDRESS)) == ["192.0.2.4:8080"], 0.2)


def test_backends_from_srv_records(site):
    require("dnsmasq", "dig")
    records = [option for host, weight in zip(site.backends, (0, 30, 65535)) for option in (
        f"--host-record={host.name}.example.org,{host.ipv4}",
        f"--srv-host=_http._tcp.example.org,{host.name}.example.org,8080,10,{weight}")]
    script = f"{DIG}\n" + recipe("Take the backends from DNS")[1]

    with name_server(site, *records):
        site.shell(site.node, f"{script}\n{script}")
    site.shell(site.node, script)
    assert {name: each["weight"] for name, each in read_backends(site, ADDRESS).items()} == {
        "192.0.2.4:8080": 1, "192.0.2.5:8080": 30, "192.0.2.6:8080": 1000}


def test_blue_and_green(site):
    add_port, start_green, switch, back = recipe("Switch from blue to green")
    green = site.lab.add_host("green", 7)
    site.node.lbctl("lb", "backend", "register", "lan", ADDRESS, "blue-1", "192.0.2.4:8080",
                    "--once", "--ttl", "600")
    site.shell(site.node, add_port)
    with pytest.raises(Failure, match="No backend matches"):
        site.shell(site.client, switch, site.node)
    await_outcomes(site.client, ADDRESS, 80, {"b1"})

    with Registration(site, green, start_green) as running:
        await_states(site, ADDRESS, {"blue-1": "active", "green-1": "active"})
        with Connections(site.client, [ADDRESS], 80, 20) as connections:
            assert "Directory listing" in site.shell(site.client, switch, site.node)
            await_page(site)
            connections.check()
        await_blue(site, 8000)
        site.shell(site.node, back)
        await_blue(site, 80)
        assert running.stop() == 0


def test_a_canary(site):
    b1, b2, b3 = site.backends
    judge = site.lab.folder / "judge"
    script = f"cd {site.lab.folder}\n" + recipe("Try a canary")[0]
    for host in (b1, b2):
        site.node.lbctl("lb", "backend", "add", "lan", ADDRESS, f"{host.ipv4}:8080")
    judge.write_text(f"#!/bin/sh\nlbctl lb backend list lan {ADDRESS} -f csv -c nw | "
                     "grep canary | tee -a weights | grep -vx \"canary,$(cat bad)\"")
    judge.chmod(0o755)

    judge.with_name("bad").write_text("5")
    with pytest.raises(Failure):
        site.shell(site.node, script)
    assert "canary" not in read_backends(site, ADDRESS)
    judge.with_name("bad").write_text("none")
    interruption = f"lbctl lb backend drain lan {ADDRESS} canary"
    site.shell(site.node, f"{script}\n{interruption}\n{script}")
    assert judge.with_name("weights").read_text().replace("canary,", "").split() == \
        ["1", "5"] + 2 * ["1", "5", "10"]
    site.await_backends(ADDRESS, b1, b2, b3)
