"""Which node has an address. The store doesn't know that while another one stands in."""
import json
import time

from lab import Failure, wait_for
from peers import await_answer

TAKEN = "Standing in for an address"
PAUSE_S = 0.2
PROOF_S = 0.5  # For a stand-in to find out that the holder's kernel answers.


def await_move(site, address, old):
    """Returns the new holder."""
    asked = next(node for node in site.nodes if node is not old)
    return wait_for(f"{address} to leave {old}",
                    lambda: (new := site.lab.holder(address, asked)) is not old and new)


def await_neighbour(site, address):
    """Waits until the client, which sends nothing meanwhile, has learnt the holder."""
    wait_for(f"an announcement of {address}", lambda: site.holder(address).mac in site.client.run(
        "ip", "neighbour", "show", address))


def await_cluster(site):
    for node in site.nodes:
        node.await_ready()
    site.lab.await_serving()


def translates(node, address):
    name = "held_ip6" if ":" in address else "held_ip"
    listed = node.run("nft", "list", "set", "inet", "lbstate", name)
    return address in listed.replace(",", " ").split()


def await_only(site, addresses, among):
    """Waits until one node of AMONG has all ADDRESSES, and the client goes there. Returns it.

    A client that has given an entry up ignores announcements, and asks again.
    """
    def attempt():
        seen = {tuple(node for node in among if translates(node, each)) for each in addresses}
        known = [site.client.run("ip", "neighbour", "show", each) for each in addresses]
        if len(seen) > 1 or len(nodes := seen.pop()) != 1 or not all(
                nodes[0].mac in line or "FAILED" in line for line in known):
            raise Failure(str(known))
        return nodes[0]
    node = wait_for(f"one holder of {addresses}", attempt, PAUSE_S)
    for address in addresses:
        await_answer(site.client, address, 80)
    return node


def await_recorded(site, addresses):
    """Waits until the store names the one node that has ADDRESSES, and returns it."""
    def attempt():
        node = await_only(site, addresses, site.nodes)
        return all(site.holder(address) is node for address in addresses) and node
    site.lab.await_serving()
    return wait_for("the store to name the holder", attempt)


def gather(site, addresses, holder=None):
    """Returns the node that holds all ADDRESSES, which each node knows, and then the others."""
    def is_known():
        return all(each["member"] == holder.name for node in site.nodes for each in node.request(
            "GET", "/internal/traffic/status?consistency=local")["addresses"])

    holder = holder or site.holder(addresses[0])
    others = [node for node in site.nodes if node is not holder]
    site.lab.await_serving()
    for verb in ("evacuate", "restore"):
        for node in others:
            wait_for(verb, lambda: [holder.lbctl("cluster", verb, node.name)])
    await_only(site, addresses, [holder])
    time.sleep(PROOF_S)
    wait_for("each copy to name the holder", is_known)
    return holder, *others


def events(node, message):
    return [event for event in map(json.loads, node.traffic.log.read_text().splitlines())
            if message in event.values()]
