"""Ten web servers are replaced through `register` under traffic, while nodes lose their power."""
import concurrent.futures
import contextlib
import threading
import time

import pytest

from fixture import running_site
from lab import wait_for
from needs import require
from peers import connect
from registering import Registration, await_states

N_SERVERS = 10
N_CLIENTS = 8
THINKING_S = 0.3  # Between a handshake and its request. A stop without a drain would hit that.
UNCOPIED_S = 2  # A holder's youngest connections die with it (doc/reference/connections.md).


@pytest.fixture(scope="module")
def shared_site(keep):
    require("busybox")
    site = keep(running_site(3, default_failover=True))
    site.add_network(config={"ipv4.routes": "192.0.2.128/25", "traffic.targets": "192.0.2.0/28"})
    return site


def make_remote(site, first):
    """Returns the environment of an lbctl that may only register, and begins at the node FIRST."""
    env = {"LBSTATE_CONF": str(site.lab.folder / "lbctl")}
    lbctl = site.lab.build / "lbctl"
    for node in site.nodes:
        node.lbctl("config", "set", f"core.https_address={node.ipv4}:8444", "--target", node.name)
    token = site.node.lbctl("trust", "add", "--quiet", "web", "--type", "registration",
                            "--restricted", "--projects", "default").strip()
    site.client.run(lbctl, "remote", "add", "prod", token, env=env)
    (site.lab.folder / "lbctl/remotes/prod.member").write_text(f"{first.ipv4}:8444\n")
    return {**env, "LBSTATE_REMOTE": "prod"}


def fetch(site, address):
    """Returns the page, which is the server's name, or else the error."""
    try:
        with connect(site.client, address, 80, timeout_s=30) as client:
            time.sleep(THINKING_S)
            client.sendall(b"GET / HTTP/1.0\r\n\r\n")
            with client.makefile("rb") as response:
                return response.read().decode().partition("\r\n\r\n")[2] or "an empty page"
    except OSError as error:
        return repr(error)


@contextlib.contextmanager
def clients(site, address):
    """Yields a list that grows by the start time and the result of each request."""
    results, is_done = [], threading.Event()

    def browse():
        while not is_done.is_set():
            results.append((time.monotonic(), fetch(site, address)))

    with concurrent.futures.ThreadPoolExecutor(N_CLIENTS) as pool:
        futures = [pool.submit(browse) for _ in range(N_CLIENTS)]
        try:
            yield results
        finally:
            is_done.set()
    for future in futures:
        future.result()


def test_no_client_fails(site, keep_for_test):
    """The first node to fail is the leader, which all registrations use; the second the holder."""
    address = site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "ports": [{"protocol": "tcp", "listen_port": "80"}]})
    holder = site.holder(address)
    leader = next(node for node in site.nodes if node is not holder)
    leader.member.take_lead()
    env = make_remote(site, leader)

    def start(name, i, port):
        host = site.backends[i % len(site.backends)]
        (site.lab.folder / name).mkdir()
        (site.lab.folder / name / "index.html").write_text(name)
        return keep_for_test(Registration(
            site, host, f"lbctl lb backend register lan {address} {name} {host.ipv4}:{port + i} "
            f"-- sh -c 'sleep 0.3; exec busybox httpd -f -p {port + i} -h {name}'", env))

    old = [start(f"old-{i}", i, 9000) for i in range(N_SERVERS)]
    new = []
    await_states(site, address, {f"old-{i}": "active" for i in range(N_SERVERS)})
    wait_for("a page", lambda: fetch(site, address).startswith("old-"))
    with clients(site, address) as results:
        for i in range(N_SERVERS):
            new.append(start(f"new-{i}", i, 9100))
            wait_for(f"a page of new-{i}", lambda: any(page == f"new-{i}" for _, page in results))
            old[i].send()
            if i == 2:
                leader.cut_power()
            elif i == 5:
                leader.boot()
            elif i == 8:
                site.lab.await_serving()
                holder = site.holder(address)
                uncopied_from = time.monotonic() - UNCOPIED_S
                holder.cut_power()
                uncopied_to = time.monotonic()
            assert old[i].wait() == 0
    await_states(site, address, {f"new-{i}": "active" for i in range(N_SERVERS)})

    # Only a client that has sent its request before the cut gets no reset.
    last_starts = {"ConnectionResetError": uncopied_to, "TimeoutError": uncopied_to - THINKING_S}
    assert not [(began, page) for began, page in results if page[:4] not in ("old-", "new-") and
                not uncopied_from < began < last_starts.get(page.partition("(")[0], 0)]
    for each in old + new:
        assert "vanished" not in each.said() and "isn't drained" not in each.said(), each.said()
    holder.boot()
