"""The Site of fixture.py behind a router with BGP."""
import json

from fixture import COMMAND_PAUSE_S, Site
from lab import Failure, wait_for
from routing import Router

ROUTES = {"ipv4.routes": "198.18.0.0/16", "ipv6.routes": "2001:db8:ff::/64"}


class RoutedSite(Site):
    """The client is beyond ROUTER. KINDS has the class of each node's routing daemon."""

    def __init__(self, lab, n_nodes, kinds, **options):
        super().__init__(lab, n_nodes, **options)
        outside = lab.add_link("outside")
        self.router = Router(lab, self.nodes, outside)
        self.speakers = [kind(node) for kind, node in zip(kinds, self.nodes)]
        self.client = lab.add_host("far", 101, outside)
        self.client.route(self.router.host.on(outside))
        for host in self.backends:
            host.route(self.router.host.on(lab.lan))
        self.add_network(config={**ROUTES, "traffic.announce": "bgp"})

    def free_address(self, family="ipv4"):
        number = next(self.numbers)
        if family == "ipv4":
            return f"198.18.{number // 250}.{number % 250 + 1}"
        return f"2001:db8:ff::{number:x}"


def read_status(node):
    return json.loads(node.lbctl("status", "--format", "json"))


def await_status(node, verdict, *causes):
    """Waits until the causes of the problems have all CAUSES. Returns the status."""
    def attempt():
        status = read_status(node)
        found = "\n".join(problem["cause"] for problem in status["problems"])
        if status["verdict"] != verdict or not all(cause in found for cause in causes):
            raise Failure(f"{status['verdict']}: {found}")
        return status
    return wait_for(f"the verdict {verdict} with {causes} on {node}", attempt, COMMAND_PAUSE_S)


def await_offers(node, address, names):
    """Waits until the status and `lb info` agree that just the members with NAMES offer it."""
    def attempt():
        listed = [offer["member"] for each in read_status(node)["addresses"]
                  if each["listen_address"] == address for offer in each["offers"]]
        info = json.loads(node.lbctl("lb", "info", "lan", address, "--format", "json"))
        asked = [offer["member"] for offer in info["offers"]
                 if offer["rank"] in ("preferred", "standby")]
        if not set(listed) == set(asked) == names:
            raise Failure(f"{listed} and {info['offers']}")
        return True
    wait_for(f"offers of {address} by {names}", attempt, COMMAND_PAUSE_S)
