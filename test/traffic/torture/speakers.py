"""The routing daemons of a layout with BGP. A node's configuration is that of contrib/bgp, with
the layout's sessions in place of the example's. The routers and the core run BIRD.
"""
import re

from layout import RESTART_S
from routing import PATIENT_BFD_MS, Bird, Frr, read_example

FAMILIES = ("ipv4", "ipv6")
NODES_AS, ROUTERS_AS, CORE_AS = 65001, 65000, 64999
EXAMPLE_ROUTER = "192.0.2.254"
DEFAULTS = {"ipv4": "0.0.0.0/0", "ipv6": "::/0"}
SITE = {"ipv4": "10.0.0.0/8", "ipv6": "2001:db8::/32"}  # It has the clients and the uplinks.

ROUTER = """
log stderr all;
router id {id};
protocol device {{}}
protocol bfd {{ interface "*" {{ interval {bfd_ms} ms; multiplier 3; }}; }}
filter admitted {{ {rejections} accept; }}
template bgp peer {{
    local as {own_as}; error wait time 1, 2; connect delay time 1; connect retry time 2;
}}
"""


def host_prefix(address):
    return f"{address}/{128 if ':' in address else 32}"


def link_local(interface):
    """The kernel makes it from the MAC address."""
    return f"fe80::ff:fe{interface.link.index:02x}:{interface.host.number:x}"


def loopback(node, family):
    """Where the uplinks are unnumbered, a node has this address, and announces it."""
    return f"10.255.0.{node.number}" if family == "ipv4" else f"2001:db8:ff::{node.number:x}"


def list_sessions(peer, is_unnumbered):
    """Returns the address and the families of each session with the interface PEER."""
    if is_unnumbered:
        return [(link_local(peer), FAMILIES)]
    return [(getattr(peer, family), (family,)) for family in FAMILIES]


def bird_sessions(host, peer, is_unnumbered, template, peer_as, options, channel):
    extended = "extended next hop on; " * is_unnumbered
    return "".join(
        f"protocol bgp {peer.host}_{peer.link}_{families[0]} from {template} {{ "
        f'neighbor {address} as {peer_as}; interface "{host.on(peer.link).device}"; {options} ' +
        "".join(f"{family} {{ {extended * (family == 'ipv4')}{channel} }}; "
                for family in families) + "}\n"
        for address, families in list_sessions(peer, is_unnumbered))


def bird_kernel(family, action=""):
    return (f"protocol kernel {{ merge paths on; {family} {{ export filter {{ "
            f"if source != RTS_BGP then reject; {action} accept; }}; }}; }}\n")


def replace_once(text, old, new):
    assert text.count(old) == 1, f"the example has not exactly one {old}"
    return text.replace(old, new)


class RecoveringBird(Bird):
    """It tells its neighbours that the kernel has gone on forwarding."""

    def command(self):
        return [*super().command(), "-R"]


class Speakers:
    """Starts them all. OF_NODES has those of the nodes, by their names."""

    def __init__(self, network):
        self.network = network
        self.layout = layout = network.layout
        self.of_routers = [Bird(network.hosts[name], config=self.configure_router(name))
                           for name in layout.routers]
        if layout.has_core:
            Bird(network.hosts["core"], config=self.configure_core())
        self.of_nodes = {}
        for node, kind in zip(network.lab.nodes, layout.speakers):
            if kind == "frr":
                self.of_nodes[node.name] = Frr(node, config=self.configure_frr(node))
            else:
                self.of_nodes[node.name] = (RecoveringBird if layout.is_graceful else Bird)(
                    node, config=self.configure_bird(node))

    def list_peers(self):
        return [self.network.interface(router, link) for router, link in self.layout.uplinks]

    def configure_bird(self, node):
        layout = self.layout
        text = "log stderr all;\n" + read_example("bird.conf", PATIENT_BFD_MS)
        text = text[:text.index("\nprotocol bgp ")] + "\n"
        text = replace_once(text, 'router id from "eth0"', f"router id {node.ipv4}")
        text = replace_once(text, 'interface "eth0"', 'interface "eth*", "br*"')
        text += "graceful restart wait 2;\n" * layout.is_graceful
        if layout.is_unnumbered:
            text = replace_once(text, "filter offers {",
                                "filter offers { if source = RTS_STATIC then accept;")
        for family in FAMILIES:
            own = loopback(node, family)
            if layout.is_unnumbered:
                text += f"protocol static {{ {family}; route {host_prefix(own)} blackhole; }}\n"
            if layout.has_core:
                text += bird_kernel(family, f"krt_prefsrc = {own};" * layout.is_unnumbered)
        return text + "".join(bird_sessions(
            node, peer, layout.is_unnumbered, "uplink", ROUTERS_AS,
            f"graceful restart on; graceful restart time {RESTART_S};" * layout.is_graceful,
            f"import {'all' if layout.has_core else 'none'}; export filter offers;")
            for peer in self.list_peers())

    def configure_frr(self, node):
        layout = self.layout
        head, rest = read_example("frr.conf", PATIENT_BFD_MS).split(f"router bgp {NODES_AS}\n")
        common, ipv4_part = rest.split(" address-family ")[:2]
        sessions = [(peer, *session) for peer in self.list_peers()
                    for session in list_sessions(peer, layout.is_unnumbered)]

        def for_neighbour(part, address):
            return [line.replace(EXAMPLE_ROUTER, address) for line in part.splitlines()
                    if line.split()[:2] == ["neighbor", EXAMPLE_ROUTER]]

        lines = [f"router bgp {NODES_AS}", f" bgp router-id {node.ipv4}",
                 *(line for line in common.splitlines() if not line.startswith(" neighbor "))]
        if layout.is_graceful:
            lines.remove(" bgp graceful-restart-disable")
            lines += [f" bgp graceful-restart {words}" for words in (
                "", "preserve-fw-state", f"restart-time {RESTART_S}", "select-defer-time 2")]
        for peer, address, _ in sessions:
            first, *others = for_neighbour(common, address)
            lines += [first, *[f" neighbor {address} interface {node.on(peer.link).device}",
                               f" neighbor {address} capability extended-nexthop"] *
                      layout.is_unnumbered, *others]
        if layout.has_core:
            ipv4_part = replace_once(ipv4_part, "route-map nothing in", "route-map everything in")
        for family in FAMILIES:
            lines += [f" address-family {family} unicast",
                      *re.findall(r"^ +redistribute .*", ipv4_part, re.MULTILINE)]
            if layout.is_unnumbered:
                own = loopback(node, family)
                lines += [f"  network {host_prefix(own)}"]
                head += (f"route-map from-{family} permit 10\n set src {own}\nexit\n"
                         f"{family.removesuffix('v4')} protocol bgp route-map from-{family}\n")
            lines += [line for _, address, families in sessions if family in families
                      for line in for_neighbour(ipv4_part, address)] + [" exit-address-family"]
        return head + "\n".join([*lines, "exit\n"])

    def begin_router(self, host, own_as, rejected=()):
        return ROUTER.format(
            id=f"10.254.0.{host.number}", bfd_ms=PATIENT_BFD_MS, own_as=own_as,
            rejections="".join(f"if net = {prefix} then reject; " for prefix in rejected)
        ) + "".join(map(bird_kernel, FAMILIES))

    def configure_router(self, name):
        network, layout = self.network, self.layout
        router = network.hosts[name]
        links = [link for other, link in layout.uplinks if other == name]
        text = self.begin_router(router, ROUTERS_AS, [
            fact[1] for fact in network.model.broken if fact[0] == "route"])
        if layout.has_core:
            devices = ", ".join(f'"{network.interface(name, link).device}"' for link in links)
            text += f"protocol direct {{ interface {devices}; check link on; ipv4; ipv6; }}\n"
            for family in FAMILIES:
                prefix = (SITE if layout.has_management else DEFAULTS)[family]
                text += f"protocol static {{ {family}; route {prefix} blackhole; }}\n"
            text += bird_sessions(router, network.interface("core", "transit"), False, "peer",
                                  CORE_AS, "bfd on;",
                                  "import none; export where source != RTS_STATIC;")
        bfd = f"bfd {'graceful' if layout.is_graceful else 'on'};" * layout.has_bfd
        return text + "".join(
            bird_sessions(router, network.interface(node, link), layout.is_unnumbered, "peer",
                          NODES_AS, bfd,
                          "import filter admitted; export where source = RTS_STATIC;")
            for node in layout.nodes for link in links)

    def configure_core(self):
        core = self.network.hosts["core"]
        return self.begin_router(core, CORE_AS) + "".join(
            bird_sessions(core, self.network.interface(name, "transit"), False, "peer", ROUTERS_AS,
                          "bfd on;", "import all; export none;") for name in self.layout.routers)

    def update_filters(self):
        for bird in self.of_routers:
            bird.config.write_text(self.configure_router(bird.host.name))
            answer = bird.ask("configure")
            assert "Reconfigur" in answer, answer
