"""Every config key of every kind of record, with valid values.

A value may contain {n}, the number of its record's name, so that networks don't overlap."""
import pathlib
import re

REFERENCE = pathlib.Path(__file__).resolve().parents[2] / "doc/reference/keys.md"

BOOL = ("true", "false")
TEXT = ("a", "two\nlines", '"quoted" <b>&amp;', "café \\ / \U0001f680", " blanks ", "007", "null")
MAC = ("10:66:6a:00:00:0{n}",)
MTU = ("1400", "9000")
INTERFACE = ("eth0", "eth1")
NUMBER = ("1", "3", "20")
ALLOW = ("allow", "block")
CERTIFICATE = ("-----BEGIN CERTIFICATE-----\n"
               "MIIBLDCB36ADAgECAhQO2oqYHpa+KY+LRCM8oxTnXpUviTAFBgMrZXAwDDEKMAgG\n"
               "A1UEAwwBYTAeFw0yNjEyMjYyMTIyNTRaFw0yNjEyMjcyMTIyNTRaMAwxCjAIBgNV\n"
               "BAMMAWEwKjAFBgMrZXADIQB0O5lvbdSUIxXeE//LPNEjkFSoZePh3ONYPrB9Fos9\n"
               "zaNTMFEwHQYDVR0OBBYEFE/PO3OohjIeSSyi0IhjmJfZV59/MB8GA1UdIwQYMBaA\n"
               "FE/PO3OohjIeSSyi0IhjmJfZV59/MA8GA1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EA\n"
               "KFJs54VlpL+U4Xy1GwqgCRtJgRZeWm/goCGtF4QnOGZ8AWtyNxJdAtVhGB5qPiRi\n"
               "IA4HfGZh1ajD0qdpoceCCw==\n"
               "-----END CERTIFICATE-----\n")


def keys(*groups):
    """Each group is a text with keys, and their values."""
    return {key: values for names, values in groups for key in names.split()}


def prefixed(prefix, table):
    return {prefix + key: values for key, values in table.items()}


def address_keys(v4, v6):
    """The keys that bridges and OVN networks share. V4 and V6 begin their addresses."""
    return keys(
        ("bridge.multicast_snooping ipv4.dhcp ipv4.nat ipv6.dhcp ipv6.dhcp.stateful ipv6.nat "
         "ipv6.ra security.acls.default.ingress.logged security.acls.default.egress.logged", BOOL),
        ("security.acls.default.ingress.action security.acls.default.egress.action",
         ("allow", "drop")),
        ("dns.domain dns.search dns.zone.forward dns.zone.reverse.ipv4 dns.zone.reverse.ipv6 "
         "security.acls", ("example",)),
        ("bridge.hwaddr", MAC), ("bridge.mtu", MTU), ("bridge.external_interfaces", INTERFACE),
        ("dns.mode", ("managed", "none")), ("dns.nameservers", ("192.0.2.53, 2001:DB8::53",)),
        ("ipv4.address", (f"{v4}.1/24",) * 4 + ("auto", "none")),
        ("ipv6.address", (f"{v6}::1/64",) * 4 + ("auto", "none")),
        ("ipv4.dhcp.gateway", (f"{v4}.2", "none")), ("ipv4.dhcp.expiry", ("1h",)),
        ("ipv4.dhcp.ranges", (f"{v4}.10-{v4}.20",)),
        ("ipv4.dhcp.routes", (f"10.99.0.0/24,{v4}.3",)),
        ("ipv4.nat.address", ("198.18.0.20{n}", "198.18.1.20{n}")),
        ("ipv6.nat.address", ("2001:db8:50::f{n}", "2001:db8:51::f{n}")))


ROUTES = keys(("ipv4.routes", ("198.18.{n}.0/24", "198.18.{n}.0/24, 203.0.113.0/24")),
              ("ipv6.routes", ("2001:db8:5{n}::/48",)))
TUNNEL = keys(("protocol", ("gre", "vxlan")), ("local remote group", ("192.0.2.9",)),
              ("port id ttl", NUMBER), ("interface", INTERFACE))
BGP_PEER = keys(("address", ("192.0.2.9",)), ("asn", NUMBER), ("password", TEXT),
                ("holdtime", ("90",)), ("interface", INTERFACE))

PHYSICAL = ROUTES | keys(
    ("gvrp ipv4.routes.anycast ipv6.routes.anycast volatile.last_state.created", BOOL),
    ("parent", INTERFACE), ("mtu", MTU), ("vlan", NUMBER), ("vlan.tagged", ("5,10-20",)),
    ("ipv4.gateway", ("192.0.{n}.1/24",)), ("ipv6.gateway", ("2001:db8:{n}::1/64",)),
    ("ipv4.gateway.hwaddr ipv6.gateway.hwaddr", MAC),
    ("ipv4.ovn.ranges", ("192.0.{n}.100-192.0.{n}.200", "192.0.{n}.10-192.0.{n}.40")),
    ("ipv6.ovn.ranges", ("2001:db8:{n}::100-2001:db8:{n}::200",)),
    ("dns.nameservers", ("192.0.2.53",)), ("ovn.ingress_mode", ("l2proxy", "routed")))

BRIDGE = ROUTES | address_keys("10.20.{n}", "fd20:{n}") | keys(
    ("bgp.ipv4.instances bgp.ipv6.instances ipv4.firewall ipv4.routing ipv6.firewall "
     "ipv6.routing", BOOL),
    ("bgp.ipv4.nexthop", ("192.0.2.9",)), ("bgp.ipv6.nexthop", ("2001:db8::9",)),
    ("bridge.driver", ("native", "openvswitch")),
    ("ipv4.nat.order ipv6.nat.order", ("before", "after")), ("ipv6.dhcp.expiry", ("1h",)),
    ("ipv4.ovn.ranges", ("10.20.{n}.100-10.20.{n}.200",)),
    ("ipv6.dhcp.ranges", ("fd20:{n}::10-fd20:{n}::20",)),
    ("ipv6.ovn.ranges", ("fd20:{n}::100-fd20:{n}::200",)), ("raw.dnsmasq", TEXT))

SOURCE = keys(("traffic.source", ("listen", "node", "client")))
SERVED = SOURCE | keys(("traffic.failover_ms", ("100", "800")), ("traffic.react", BOOL),
                       ("traffic.withdraw traffic.self_test traffic.gateway_failover", BOOL),
                       ("traffic.watch_clients", BOOL),
                       ("traffic.announce", ("arp", "arp", "bgp")))

TARGETS = keys(("traffic.targets", ("0.0.0.0/0,::/0", "10.0.0.0/8, fd00::/8")))

OVN = address_keys("10.10.{n}", "fd10:{n}") | SERVED | TARGETS | keys(
    ("bridge.multicast_relay ipv4.l3only ipv6.l3only traffic.serve", BOOL),
    ("network", ("up0", "up1") * 6 + ("br2", "none")),
    ("volatile.network.ipv4.address", ("192.0.0.15{n}", "192.0.1.15{n}")),
    ("volatile.network.ipv6.address", ("2001:db8::15{n}", "2001:db8:1::15{n}")))

LAN = ROUTES | SERVED | TARGETS | keys(("parent", INTERFACE))

PROJECT = keys(
    ("features.profiles features.images features.storage.volumes features.storage.buckets "
     "features.networks features.networks.zones images.auto_update_cached restricted", BOOL),
    ("backups.compression_algorithm images.compression_algorithm", ("none", "zstd -3")),
    ("images.auto_update_interval images.remote_cache_expiry limits.instances limits.containers "
     "limits.virtual-machines limits.processes limits.cpu limits.networks", NUMBER),
    ("restricted.backups restricted.cluster.target restricted.containers.interception "
     "restricted.containers.nesting restricted.containers.lowlevel "
     "restricted.virtual-machines.lowlevel restricted.virtual-machines.nesting "
     "restricted.devices.unix-char restricted.devices.unix-block restricted.devices.unix-hotplug "
     "restricted.devices.infiniband restricted.devices.gpu restricted.devices.usb "
     "restricted.devices.pci restricted.devices.proxy restricted.devices.nic "
     "restricted.devices.disk restricted.snapshots", ALLOW),
    ("restricted.images.servers restricted.networks.integrations restricted.networks.zones "
     "restricted.storage-pools.access", ("example",)),
    ("images.default_architecture", ("x86_64",)), ("limits.memory limits.disk", ("512MiB",)),
    ("network.hwaddr_pattern", ("10:66:6a:xx:xx:xx",)),
    ("restricted.cluster.groups", ("default", "g0")),
    ("restricted.containers.privilege", ("allow", "isolated")),
    ("restricted.devices.disk.paths", ("/srv,/mnt",)),
    ("restricted.idmap.uid restricted.idmap.gid", ("1000-2000",)),
    ("restricted.networks.access", ("o0", "o1,o2")),
    ("restricted.networks.uplinks", ("up0", "up0,up1")),
    ("restricted.networks.subnets", ("up0:198.18.0.0/24", "up0:198.18.0.0/28")))

TIES = keys(("traffic.with", ("192.0.2.9", "2001:DB8::9")), ("traffic.prefer", ("n1", "n2, n1")),
            ("traffic.staged", ("true", "yield")),
            ("traffic.prefix_length", ("32",)))
LOCAL_CHECKS = keys(("traffic.local_checks", ("haproxy", "db-1.primary, chk_web")))
FRONTEND = SOURCE | TIES | keys(("traffic.allow", ("10.0.0.0/8, 2001:db8::1", "0.0.0.0/0,::/0")),
                                ("traffic.idle_timeout traffic.udp_timeout", ("1", "300")),
                                ("traffic.keep_connections", BOOL), ("traffic.port_reuse", BOOL))

CHECK = keys(
    ("healthcheck healthcheck.role healthcheck.second_try", BOOL),
    ("healthcheck.failure_count healthcheck.interval healthcheck.success_count "
     "healthcheck.timeout healthcheck.port", NUMBER),
    ("healthcheck.type", ("https", "dns")), ("healthcheck.initial", ("online", "offline")),
    ("healthcheck.send healthcheck.expect", (r"PING\r\n\x00\\", "two\nlines", " blanks ")),
    ("healthcheck.dns_name healthcheck.http_host", ("example.org.",)),
    ("healthcheck.http_status", ("200, 301-302",)), ("healthcheck.tls_ca", (CERTIFICATE,)),
    ("healthcheck.http_path", ("/", "/health?a=b")))

LOAD_BALANCER = FRONTEND | CHECK | LOCAL_CHECKS | keys(
    ("traffic.affinity traffic.preserve_source traffic.react traffic.withdraw", BOOL),
    ("traffic.other_ports", ("closed", "closed", "node")),
    ("traffic.close_offline", (*BOOL, "dead")),
    ("traffic.self_test traffic.watch_clients", BOOL), ("traffic.mode", ("nat", "nat", "direct")),
    ("traffic.balance", ("random", "single", "least-connections")),
    ("traffic.slow_start traffic.affinity_timeout", ("1", "300")),
    ("traffic.source_pool", ("198.18.{n}.41, 198.18.{n}.40", "198.18.{n}.42", "2001:DB8:5{n}::f")))

FLOATING = CHECK | TIES | keys(("traffic.self_test traffic.watch_clients", BOOL),
                               ("healthcheck.initial", ("offline",)),
                               ("traffic.ports", ("80", "tcp/443, udp/53"))) | LOCAL_CHECKS

FORWARD = FRONTEND | keys(("target_address", ("10.10.{n}.9", "fd10:{n}::9")),
                          ("traffic.preserve_source", BOOL))

SERVER = keys(("cluster.offline_threshold", ("10", "30")), ("cluster.max_voters", ("1", "5")),
              ("cluster.max_standby", ("0", "3")),
              ("cluster.join_token_expiry core.remote_token_expiry", ("1d 2H",)),
              ("network.ovn.ca_cert network.ovn.client_cert network.ovn.integration_bridge "
               "network.ovn.northbound_connection network.ovs.connection", TEXT))

# These belong to one member, and a backup has no members.
MEMBER_SETTINGS = ("cluster.https_address", "core.https_address")
MEMBER_KEYS = ("scheduler.instance",)

USER = {"user.note": TEXT}
PEER = prefixed("bgp.peers.p.", BGP_PEER)
VOLATILE = {"volatile.note": TEXT}

KEYS = {
    "server": SERVER | USER,
    "cluster-group": USER,
    "project": PROJECT | USER,
    "physical": PHYSICAL | PEER | VOLATILE | USER,
    "bridge": BRIDGE | PEER | prefixed("tunnel.t.", TUNNEL) | VOLATILE | USER,
    "ovn": OVN | prefixed("tunnel.t.", TUNNEL) | VOLATILE | USER,
    "lan": LAN | USER,
    "load-balancer": LOAD_BALANCER | USER | {"tcp.80.healthcheck.port": NUMBER},
    "forward": FORWARD | USER,
    "address": FLOATING | USER,
}

# A record can't be without these.
REQUIRED = {("physical", "parent"), ("ovn", "network")}
# A key that is valid only beside these.
PREREQUISITES = {("load-balancer", "traffic.local_checks"): {"traffic.other_ports": "node"}}

TUNNELS = prefixed("tunnel.NAME.", TUNNEL)
PEERS = prefixed("bgp.peers.NAME.", BGP_PEER)

# The keys of each record, by its name in the reference.
RECORDS = {
    "load balancer": LOAD_BALANCER,
    "forward": FORWARD,
    "floating address": FLOATING,
    "lan network": LAN,
    "ovn network": OVN | TUNNELS,
    "physical network": PHYSICAL | PEERS,
    "bridge network": BRIDGE | TUNNELS | PEERS,
    "project": PROJECT,
    "member": MEMBER_KEYS,
    "server": (*SERVER, *MEMBER_SETTINGS),
}


def check_completeness():
    """Fails if the product has a key that this file lacks, or the other way round."""
    page = REFERENCE.read_text()
    declared = {(record, key) for key, records in
                re.findall(r"^\| `(.+?)`[^|]* \| (.+?) \|", page, re.MULTILINE)
                for record in records.split(", ")}
    declared |= {(record, key) for record, keys in re.findall(r"(?m)^- \*\*(.+?):\*\* (.*)", page)
                 for key in re.findall("`(.+?)`", keys)}
    differing = declared ^ {(record, key) for record, names in RECORDS.items() for key in names}
    assert not differing, f"backup_keys.py and {REFERENCE.name} differ in {sorted(differing)}"
