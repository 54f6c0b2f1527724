"""Records that several tests use, and a comparison."""
BALANCERS = "/1.0/networks/ovn0/load-balancers"
UPLINK = {"name": "up", "type": "physical", "config": {
    "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": "198.18.0.0/15",
    "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200"}}
NETWORK = {"name": "ovn0", "type": "ovn", "config": {
    "network": "up", "ipv4.address": "10.0.0.1/24", "ipv4.nat": "true"}}


def add_networks(member):
    member.call("POST", "/1.0/networks", UPLINK)
    member.call("POST", "/1.0/networks", NETWORK)


def expect(found, expected, what=""):
    assert found == expected, f"{what}: expected {expected!r}, found {found!r}"
