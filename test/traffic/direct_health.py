"""Load balancers with direct return and quick checks, whose backends aren't prepared."""
from direct_lab import DIRECT, PORT, direct_backend, targets
from fixture import CHECKED, FAMILIES
from lab import Failure, wait_for

# A backend without the address is silent, so a probe takes all its time.
HASTY = {"timeout": "1"}
LACKS_ADDRESS = "the backend lacks the listen address"


def targets_of(hosts, family="ipv4", port=PORT):
    return targets([direct_backend(host, family) for host in hosts], str(port))


def create(site, hosts, address, listen_port=PORT, **config):
    """CONFIG has the keys after "healthcheck."."""
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address,
        "config": CHECKED | DIRECT | {
            f"healthcheck.{key}": value for key, value in config.items()},
        **targets_of(hosts, FAMILIES[":" in address], listen_port)})
    return address


def get_reasons(site, address):
    return [target["reason"] or target["status"]
            for target in site.node.records("health").get(address, {}).get("targets", [])]


def await_reasons(site, address, *expected):
    """EXPECTED has a part of each target's reason, or "online", in the order of their addresses."""
    def attempt():
        seen = get_reasons(site, address)
        if len(seen) != len(expected) or not all(map(str.__contains__, seen, expected)):
            raise Failure(str(seen))
        return True
    wait_for(f"{expected} at {address}", attempt)
