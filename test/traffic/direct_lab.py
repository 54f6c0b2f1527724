"""Backends and load balancers for direct return, on the Site of fixture.py."""
from fixture import backend
from peers import await_outcomes

PORT = 8080  # The servers of a Site listen there, and direct return changes no port.
DIRECT = {"traffic.mode": "direct"}


def prepare(host, *addresses):
    """Lets HOST accept packets for the listen ADDRESSES, without answering neighbours for them."""
    host.sysctl("net.ipv4.conf.all.arp_ignore", 1)
    host.sysctl("net.ipv4.conf.all.arp_announce", 2)
    host.ip(*(f"address replace {address}/128 dev lo nodad preferred_lft 0" if ":" in address else
              f"address replace {address}/32 dev lo" for address in addresses))


def direct_backend(host, family="ipv4", **fields):
    return backend(host, family, "", **fields)


def targets(backends, listen_port=str(PORT)):
    names = [each["name"] for each in backends]
    return {"backends": backends,
            "ports": [{"protocol": "tcp", "listen_port": listen_port, "target_backend": names}]}


def create(site, hosts, family="ipv4", config=None, address=None, network="lan"):
    """Creates a direct load balancer for HOSTS, and prepares those and all backends of SITE."""
    address = address or site.free_address(family)
    for host in {*site.backends, *hosts}:
        prepare(host, address)
    site.write("POST", f"networks/{network}/load-balancers", {
        "listen_address": address, "config": {**DIRECT, **(config or {})},
        **targets([direct_backend(host, family) for host in hosts])})
    return address


def set_backends(site, address, *backends, network="lan"):
    site.write("PATCH", f"networks/{network}/load-balancers/{address}", targets(list(backends)))


def await_backends(client, address, *hosts):
    await_outcomes(client, address, PORT, {host.name for host in hosts})


def serve(site, hosts, family="ipv4", **options):
    """As create(), and waits until the client reaches all HOSTS."""
    address = create(site, hosts, family, **options)
    await_backends(site.client, address, *hosts)
    return address
