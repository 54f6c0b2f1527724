"""traffic.with and traffic.prefer, on three nodes whose backends have a link of their own."""
import signal

import pytest

from fixture import await_text, running_site
from lab import Failure, wait_for
from peers import ask

NODE_SOURCE = {"traffic.source": "node"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, back=True))
    site.add_network()
    return site


def await_holder(site, addresses, among):
    """Waits until all ADDRESSES have one working holder, which is AMONG those nodes."""
    def attempt():
        records = site.node.records("holder")
        found = {(records[address]["member"], records[address]["stranded"])
                 if address in records else None for address in addresses}
        for node in among:
            if found == {(node.name, False)}:
                return node
        raise Failure(str(found))
    return wait_for(f"one of {among} to hold {addresses}", attempt)


def others(site, *nodes):
    return [node for node in site.nodes if node not in nodes]


def set_keys(site, address, **keys):
    site.write("PATCH", f"networks/lan/load-balancers/{address}",
               {"config": {f"traffic.{key}": value for key, value in keys.items()}})


def await_status(site, *words):
    await_text("the status", lambda: " ".join(site.node.lbctl("status", "--check").split()), *words)


def test_a_gateway_moves_with_its_addresses(site):
    """The backend sees the client, and answers through an address on its own link."""
    b1 = site.backends[0]
    gateway = str(site.back.ipv4[200])
    site.add_network("back", {"ipv4.routes": f"{gateway}/32"})
    first = site.create([b1], config={"traffic.source": "client", "traffic.with": gateway})
    await_status(site, f"traffic.with names {gateway}, which no served record has")
    second = site.create([b1], config={"traffic.source": "client", "traffic.with": first})
    site.write("POST", "networks/back/forwards", {"listen_address": gateway})
    b1.ip(f"route add default via {gateway}")

    def await_served(among):
        holder = await_holder(site, [first, second, gateway], among)
        for address in (first, second):
            site.await_backends(address, b1)
        return holder

    holder = await_served(site.nodes)
    assert ask(site.client, second, 80).source == site.client.ipv4
    site.use_default_failover()
    holder.on(site.back).pull_cable()
    await_served(others(site, holder))
    holder.on(site.back).plug_in()
    b1.ip(f"route delete default via {gateway}")
    site.write("DELETE", f"networks/back/forwards/{gateway}")


def test_an_address_returns_to_its_member(site):
    site.use_default_failover()
    n1, n2, n3 = site.nodes
    b1 = site.backends[0]
    site.lab.await_serving()
    leader = site.serve([b1], config=NODE_SOURCE | {"traffic.prefer": "gone,n3,n2"})
    follower = site.serve([b1], "ipv6", config=NODE_SOURCE | {"traffic.prefer": "n1"})
    await_status(site, "traffic.prefer names gone, which is no member")
    set_keys(site, follower, **{"with": leader})
    await_status(site, "traffic.prefer has no effect")
    pair = [leader, follower]
    await_holder(site, pair, [n3])
    n3.traffic.stop(signal.SIGKILL)
    await_holder(site, pair, [n1, n2])
    n3.traffic.start()
    await_holder(site, pair, [n3])
    for address in pair:
        site.await_backends(address, b1)
    set_keys(site, follower, **{"with": ""})
    await_holder(site, [follower], [n1])
    await_holder(site, [leader], [n3])
