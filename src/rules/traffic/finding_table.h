/* finding_table.h - one row for each code of a finding. finding.h and finding.c include this file,
 * each with its own definition of
 *
 *     ROW(ID, name, topic, severity, traits, page, cause, remedy)
 *
 * ID becomes CODE_ID. struct finding_type explains the other columns. Users' queries and alerts have
 * the names, so a released name keeps its meaning. After a change, run `make update-findings`. */

/* -- Found by lbtrafficd: the link ----------------------------------------- */

ROW(LINK_SILENT, "link_silent", FINDING_LINK, SEVERITY_ERROR, TRAIT_OFF_LINK,
    "reference/failover.md#dead-links",
    "Neither another member nor a neighbour answers on the interface {interface}",
    "Check the switch, and the cables and VLANs of the nodes")
ROW(LINK_SPLIT, "link_split", FINDING_LINK, SEVERITY_WARNING, 0, "reference/failover.md#dead-links",
    "Another member doesn't answer on the interface {interface}",
    "Check the cables, switch ports and VLANs of the nodes, and that the link passes the EtherType "
    "0x88b5. If the nodes share no link, set traffic.announce=notify")
ROW(BOND_LINK_NO_CARRIER, "bond_link_no_carrier", FINDING_LINK, SEVERITY_WARNING, 0,
    "reference/failover.md#dead-links", "The link {interface} of the bond {bond} has no carrier",
    "Check that interface, its cable and its switch port, or take it out of the bond")
ROW(BOND_LINK_DOWN, "bond_link_down", FINDING_LINK, SEVERITY_WARNING, 0,
    "reference/failover.md#dead-links", "The link {interface} of the bond {bond} is down",
    "Check that interface, its cable and its switch port, or take it out of the bond")
ROW(ECHO_UNANSWERED, "echo_unanswered", FINDING_LINK, SEVERITY_WARNING, 0,
    "reference/failover.md#the-failover-time",
    "Echo requests to the listen addresses of {member} get no regular replies, so "
    "traffic.failover_ms has no effect",
    "Give each node an address of that family on the link, and let the firewalls pass 40 echo "
    "requests a second between the nodes")
ROW(ADDRESS_IN_USE, "address_in_use", FINDING_CONFLICT, SEVERITY_ERROR,
    TRAIT_AT_EVERY_NODE | TRAIT_ENDS_OFFER, "how-to/troubleshooting.md#the-vip-is-in-use",
    "The machine with the MAC address {mac} has this address, so lbstate doesn't use it",
    "Take the address from that machine, or choose another listen address")
ROW(ADDRESS_CLAIMED, "address_claimed", FINDING_CONFLICT, SEVERITY_ERROR,
    TRAIT_AT_EVERY_NODE | TRAIT_ENDS_OFFER, "how-to/troubleshooting.md#the-vip-is-in-use",
    "The machine with the MAC address {mac} claims this address too, so clients may reach it "
    "instead",
    "Take the address from that machine, or choose another listen address")

/* -- The way to the clients ------------------------------------------------ */

ROW(GATEWAY_SILENT, "gateway_silent", FINDING_ROUTER, SEVERITY_UNFIT, 0,
    "reference/failover.md#the-default-gateway",
    "The default gateway {gateway} doesn't answer on the interface {interface}, so the node can't "
    "reach clients behind it",
    "Check the router, the switch and the node's default route. If the link has no router, delete "
    "that route{further_advice}")
ROW(GATEWAY_ROUTE_MISSING, "gateway_route_missing", FINDING_ROUTER, SEVERITY_UNFIT, 0,
    "reference/failover.md#the-default-gateway",
    "The node has no default route for IPv{family}, while another member reaches its gateway on "
    "the link of {interface}",
    "Add the route{further_advice}")
ROW(HOST_GATEWAY_SILENT, "host_gateway_silent", FINDING_ROUTER, SEVERITY_WARNING, 0,
    "reference/failover.md#the-default-gateway",
    "The default gateway {gateway} doesn't answer on the interface {interface}",
    "Check the router, the switch and the node's default route. If the link has no router, delete "
    "that route")

/* -- The way through the node ---------------------------------------------- */

ROW(FIREWALL_DROPS_FORWARDED, "firewall_drops_forwarded", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "how-to/firewalls.md",
    "The firewall drops the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "Begin that chain with \"ct status dnat ct original ip daddr VIPS accept\" (iptables: \"-m "
    "conntrack --ctstate DNAT --ctorigdst VIPS -j ACCEPT\"), also in the saved rules. VIPS is the "
    "network's route; for IPv6 write ip6. doc/how-to/firewalls.md has recipes for Docker, ufw "
    "and firewalld")
ROW(FIREWALL_DROPS_UNTRACKED_REQUESTS, "firewall_drops_untracked_requests", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "how-to/firewalls.md",
    "The firewall {effect} the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "Let that chain accept the packets for the listen address. No notrack rule may match them")
ROW(FIREWALL_DROPS_UNTRACKED_ANSWERS, "firewall_drops_untracked_answers", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "how-to/firewalls.md",
    "The firewall {effect} the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "Let that chain accept the packets of the backends. No notrack rule may match them")
ROW(FIREWALL_DROPS_OWN_BACKEND, "firewall_drops_own_backend", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "how-to/firewalls.md",
    "The firewall drops the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "The node is a backend itself, so let that chain accept the packets for that port")
ROW(FIREWALL_DROPS_SERVICE_REQUESTS, "firewall_drops_service_requests", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "reference/floating-addresses.md#firewalls",
    "The firewall drops the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "Let that chain accept the packets for that address and port{further_advice}; "
    "doc/how-to/firewalls.md says more")
ROW(FIREWALL_DROPS_SERVICE_ANSWERS, "firewall_drops_service_answers", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "reference/floating-addresses.md#firewalls",
    "The firewall drops the {packets} {backend}, {port}, {certainty} the chain \"{chain}\"",
    "Let that chain accept the packets from that port")
ROW(FIREWALL_CLOSES_CHECKED_PORT, "firewall_closes_checked_port", FINDING_PASSAGE, SEVERITY_WARNING,
    0, "reference/floating-addresses.md#the-clients-ports",
    "The firewall closes {port}, {certainty} the chain \"{chain}\". The health check uses that "
    "port, but no client is known to",
    "If clients need it, let that chain accept its packets. Otherwise name their ports in "
    "traffic.ports")
ROW(FIREWALL_DROPS_NEIGHBOUR_DISCOVERY, "firewall_drops_neighbour_discovery", FINDING_PASSAGE,
    SEVERITY_ERROR, 0, "how-to/firewalls.md",
    "The firewall drops the neighbour discovery of IPv6 on {interface}, in the chain \"{chain}\", "
    "so the node can't reach the backends",
    "Let that chain accept ICMPv6, at least neighbour solicitations and advertisements")
ROW(FOREIGN_NAT_TAKES_PORT, "foreign_nat_takes_port", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "Another program's NAT rule takes the clients of {port} before lbstate can, {certainty} the "
    "chain \"{chain}\"",
    "Delete that rule, let it leave out the listen address, or give its chain the usual priority "
    "dstnat")
ROW(SAVED_FIREWALL_HAS_LBSTATE, "saved_firewall_has_lbstate", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "how-to/firewalls.md#save-the-firewall",
    "The file {file} includes lbstate's tables, which name interfaces. If an interface "
    "is missing at boot, nftables.service may fail",
    "Delete the tables named lbstate from the file: \"Save the firewall\" in "
    "doc/how-to/firewalls.md has the command")
ROW(DOCKER_FILTER_OFF, "docker_filter_off", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "how-to/firewalls.md#docker",
    "The file /etc/sysctl.d/50-lbstate-routing.conf switches forwarding on before Docker starts, "
    "so Docker sets no forward filter. Neighbours may reach unpublished ports and other networks",
    "Add the rule of \"Docker\" in doc/how-to/firewalls.md, delete the file, and reboot. If the "
    "node routes on purpose, rename the file")
ROW(FILTER_DROPS_ROUTED, "filter_drops_routed", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "reference/firewalls.md#forwarding",
    "The filter own_forwarding drops connections from {interface} to {other_interface}, which "
    "aren't lbstate's",
    "If the node should route them, add --route-for=NAME to LBTRAFFICD_OPTIONS for the interface "
    "of the VPN or the guests, and restart lbtrafficd. That opens this interface in both "
    "directions. Otherwise find who uses the node as a gateway")
ROW(IPV6_UNFILTERED, "ipv6_unfiltered", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "how-to/firewalls.md#forward-ipv6",
    "net.ipv6.conf.all.forwarding is 1, and no firewall keeps the neighbours on {interface} from "
    "the "
    "network on {other_interface}",
    "Run \"sysctl -w net/ipv6/conf/all/forwarding=0\", also in /etc/sysctl.d, and start lbtrafficd "
    "with --forwarding=own-ipv6. A container, or a host that routes for others, needs a forward "
    "filter")
ROW(IPV6_IGNORES_ROUTER, "ipv6_ignores_router", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "how-to/firewalls.md#forward-ipv6",
    "net.ipv6.conf.all.forwarding is 1, so {interface} now ignores router advertisements, and "
    "loses "
    "their routes and addresses",
    "Run \"sysctl -w net/ipv6/conf/{interface}/accept_ra=2\", and put that setting before the "
    "other "
    "one in /etc/sysctl.d")
ROW(FORWARDING_OFF, "forwarding_off", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The interface {interface} doesn't forward the backends' answers",
    "Unless the firewall keeps neighbours from routing through the node, follow \"Forward only "
    "lbstate's connections\" in doc/how-to/firewalls.md. Run \"sysctl -w "
    "net/ipv4/conf/{interface}/forwarding=1\" only then, and put the setting into /etc/sysctl.d")
ROW(RP_FILTER_DROPS_REQUESTS, "rp_filter_drops_requests", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the clients' packets, because the route back leads "
    "through another interface",
    "Run \"sysctl -w net/ipv4/conf/{interface}/rp_filter=2\", and put the setting into "
    "/etc/sysctl.d. Or correct the routes")
ROW(RP_FILTER_DROPS_REQUESTS_UNNUMBERED, "rp_filter_drops_requests_unnumbered", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the clients' packets, because the route back leads "
    "through another interface",
    "First follow \"Keep rp_filter on the other interfaces\" in doc/how-to/firewalls.md. Run "
    "\"sysctl -w net/ipv4/conf/all/rp_filter=0 net/ipv4/conf/{interface}/rp_filter=0\", and put "
    "the settings into /etc/sysctl.d. Or correct the routes. On an interface without an IPv4 "
    "address, the value 2 is strict, too")
ROW(RP_FILTER_DROPS_ANSWERS, "rp_filter_drops_answers", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the backends' answers, because the route back leads "
    "through another interface",
    "Run \"sysctl -w net/ipv4/conf/{interface}/rp_filter=2\", and put the setting into "
    "/etc/sysctl.d. Or set traffic.source=node")
ROW(RP_FILTER_DROPS_ANSWERS_UNNUMBERED, "rp_filter_drops_answers_unnumbered", FINDING_PASSAGE,
    SEVERITY_UNFIT, 0, "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the backends' answers, because the route back leads "
    "through another interface",
    "First follow \"Keep rp_filter on the other interfaces\" in doc/how-to/firewalls.md. Run "
    "\"sysctl -w net/ipv4/conf/all/rp_filter=0 net/ipv4/conf/{interface}/rp_filter=0\", and put "
    "the settings into /etc/sysctl.d. Or set traffic.source=node. On an interface without an IPv4 "
    "address, the value 2 is strict, too")
ROW(RP_FILTER_DROPS_SOME, "rp_filter_drops_some", FINDING_PASSAGE, SEVERITY_ERROR,
    TRAIT_ALSO_ON_STANDBY, "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the clients' packets, because the route back leads "
    "through another interface",
    "Run \"sysctl -w net/ipv4/conf/{interface}/rp_filter=2\", and put the setting into "
    "/etc/sysctl.d. Or correct the routes")
ROW(RP_FILTER_DROPS_SOME_UNNUMBERED, "rp_filter_drops_some_unnumbered", FINDING_PASSAGE,
    SEVERITY_ERROR, TRAIT_ALSO_ON_STANDBY, "reference/firewalls.md#what-lbtrafficd-detects",
    "The strict rp_filter of {interface} drops the clients' packets, because the route back leads "
    "through another interface",
    "First follow \"Keep rp_filter on the other interfaces\" in doc/how-to/firewalls.md. Run "
    "\"sysctl -w net/ipv4/conf/all/rp_filter=0 net/ipv4/conf/{interface}/rp_filter=0\", and put "
    "the settings into /etc/sysctl.d. Or correct the routes. On an interface without an IPv4 "
    "address, the value 2 is strict, too")
ROW(FORWARDING_LACKS_ROUTE, "forwarding_lacks_route", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has no route to the backend {backend}",
    "Bring up the interface that leads there, or add a route")
ROW(REQUESTS_LOST, "requests_lost", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has lost all recent first packets of clients for {port}",
    "Unless that is intended, look at the node's firewall and \"ip rule\"")
ROW(ANSWERS_LOST, "answers_lost", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has lost all recent answers of the backends for {port}",
    "Unless that is intended, look at the node's firewall and \"ip rule\"")
ROW(CLIENTS_UNROUTED, "clients_unrouted", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has no route back to any recent client of {port}",
    "Unless their addresses are forged, give each node a route to them, such as a default route "
    "for IPv{family}")
ROW(DEFAULT_ROUTE_LOST, "default_route_lost", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has lost its default route for IPv{family}, and can't answer some clients",
    "Unless their addresses are forged, give each node a route to them")
ROW(DEFAULT_ROUTE_MISSING, "default_route_missing", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The node has no default route for IPv{family}, and can't answer some clients",
    "Unless their addresses are forged, give each node a route to them")
ROW(CONNTRACK_FULL, "conntrack_full", FINDING_PASSAGE, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#what-lbtrafficd-detects",
    "The kernel's table of connection tracking is full, and drops new connections",
    "Raise net.netfilter.nf_conntrack_max, also in /etc/sysctl.d")
ROW(BACKENDS_IGNORE_CLIENTS, "backends_ignore_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes",
    "No backend has answered the recent clients of {port}",
    "Check that the backends are up and listen on their target ports{condition}{further_advice}")
ROW(BACKENDS_REFUSE_CLIENTS, "backends_refuse_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes",
    "No backend has accepted the recent clients of {port}",
    "Check that the backends are up and listen on their target ports{condition}")
ROW(BACKEND_IGNORES_CLIENTS, "backend_ignores_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes",
    "The backend {backend} has answered none of its recent clients at its {protocol} port "
    "{port_number}",
    "Check that it is up, listens on its target port, and has a way back{further_advice}")
ROW(BACKEND_REFUSES_CLIENTS, "backend_refuses_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes",
    "The backend {backend} has accepted none of its recent clients at its {protocol} port "
    "{port_number}",
    "Check that it is up, listens on its target port, and has a way back{further_advice}")
ROW(SERVICE_IGNORES_CLIENTS, "service_ignores_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/floating-addresses.md#requirements-of-the-service",
    "The node has answered none of the recent clients of {port}",
    "Check that the service accepts connections, and that the firewall passes its answers. A NAT "
    "rule, such as that of a container's hostPort, may also send the clients elsewhere: look for "
    "the port in `nft list ruleset` and `iptables-save -t nat`")
ROW(SERVICE_REFUSES_CLIENTS, "service_refuses_clients", FINDING_PASSAGE, SEVERITY_ERROR, 0,
    "reference/floating-addresses.md#requirements-of-the-service",
    "The node has accepted none of the recent clients of {port}",
    "Check that the service accepts connections, and that the firewall passes its answers")
ROW(BACKEND_SLOW, "backend_slow", FINDING_PASSAGE, SEVERITY_WARNING, 0,
    "reference/health-checks.md#slow-targets",
    "The backend {backend} port {port_number} doesn't answer its checks in time, and {effect}",
    "Check its load. If it may take so long, set healthcheck.timeout")
ROW(BACKEND_SILENT, "backend_silent", FINDING_PASSAGE, SEVERITY_ERROR, TRAIT_DIVERTS,
    "reference/health-checks.md#the-second-try",
    "The backend {backend} port {port_number} doesn't answer, and {effect}",
    "The cause may be on the way. Check the switch and the firewalls, and that the backend is up")
ROW(BACKEND_REFUSING, "backend_refusing", FINDING_PASSAGE, SEVERITY_ERROR, TRAIT_DIVERTS,
    "reference/health-checks.md#the-second-try",
    "The backend {backend} port {port_number} doesn't accept connections, and {effect}",
    "Check that it is up, and listens on that port")
ROW(BACKEND_REFUSES_LISTEN_SOURCE, "backend_refuses_listen_source", FINDING_PASSAGE, SEVERITY_ERROR,
    TRAIT_DIVERTS, "how-to/backends.md#choose-the-source-address",
    "The backend {backend} port {port_number} accepts connections from the node's address, but "
    "refuses "
    "those from the listen address. It {effect}",
    "Let its firewall admit the listen address, and look for that address in its lists of bans. If "
    "it limits the rate of connections, raise healthcheck.interval. Otherwise set "
    "traffic.source=node")
ROW(BACKEND_IGNORES_LISTEN_SOURCE, "backend_ignores_listen_source", FINDING_PASSAGE, SEVERITY_ERROR,
    TRAIT_DIVERTS, "how-to/backends.md#choose-the-source-address",
    "The backend {backend} port {port_number} accepts connections from the node's address, but "
    "those "
    "from the listen address get no answer. It {effect}",
    "Check that the switch or hypervisor passes the holder's packets from the listen address, and "
    "{protocol} for it. The backend must admit that address, route it to the holder, and not have "
    "it on lo; if it can't, set traffic.source=node. If it bans that address or limits the rate of "
    "connections, raise healthcheck.interval instead")
ROW(DSR_BACKEND_FAILS_AT_LISTEN_ADDRESS, "dsr_backend_fails_at_listen_address", FINDING_PASSAGE,
    SEVERITY_ERROR, TRAIT_DIVERTS, "how-to/dsr.md#set-up-the-backends",
    "The backend {backend} port {port_number} answers at its own address, but accepts no "
    "connections "
    "at the listen address. It {effect}",
    "Give the backend what `lbctl lb setup` prints, which puts the listen address on lo. Its "
    "server "
    "must listen there, and its firewall and the switch must pass the packets of that address")

/* -- Clients that were served before --------------------------------------- */

ROW(HANDSHAKES_ENDED, "handshakes_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#replies",
    "Clients of {port}, such as {client}, no longer finish their handshakes, although the node "
    "sends the replies. When the node found this, {count} of {total} sampled connections had "
    "failed",
    "`ip route get {client}` on the node leads to {interface}. Correct that route if it is wrong. "
    "Otherwise check the routers and firewalls on the way to the client")
ROW(DSR_HANDSHAKES_ENDED, "dsr_handshakes_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#replies",
    "Clients of {port}, such as {client}, no longer finish their handshakes, although the node "
    "passes them to the backends. When the node found this, {count} of {total} sampled connections "
    "had failed",
    "Check that the backends admit {client} and have a route to it, and that the routers on that "
    "way pass packets from the listen address")
ROW(TCP_ANSWERS_ENDED, "tcp_answers_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#replies",
    "Clients that were served at {port}, such as {client}, now reach the node but aren't accepted. "
    "When the node found this, {count} of {total} sampled connections had failed",
    "Look for a limit of rates, or a rule that drops {client}, in the firewalls of the node and "
    "the backends. Check whether the node's links lose packets. With traffic.source=client, also "
    "check the backends' routes")
ROW(FEW_CLIENTS_FAIL, "few_clients_fail", FINDING_REPLIES, SEVERITY_WARNING, 0,
    "reference/real-clients.md#replies",
    "Some clients, such as {client}, keep failing at {port}, while the others are idle or served",
    "Unless they are scanners or banned on purpose, check the routes and firewalls on the way to "
    "them")
ROW(UDP_ANSWERS_ENDED, "udp_answers_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#replies",
    "Clients that were answered at {port}, such as {client}, get no more answers. When the node "
    "found this, {count} of {total} sampled flows had failed",
    "Check the backends' servers, their firewalls and their way back. A health check that expects "
    "an answer takes silent backends out")
ROW(BACKEND_HANDSHAKES_ENDED, "backend_handshakes_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#one-backend-of-several",
    "Clients of {port}, such as {client}, no longer finish their handshakes with the backend "
    "{backend} port {port_number}, while other backends serve{details}. When the node found this, "
    "{count} of {total} sampled connections had failed",
    "Check that {backend} admits {client} and has a route to it. Drain that backend until it is "
    "repaired")
ROW(BACKEND_ANSWERS_ENDED, "backend_answers_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/real-clients.md#one-backend-of-several",
    "Clients of {port}, such as {client}, get no more answers from the backend {backend} port "
    "{port_number}, while other backends answer. When the node found this, {count} of {total} "
    "sampled flows had failed",
    "Check the server on {backend}, its firewall and its way back. A health check that expects an "
    "answer takes silent backends out")
ROW(SERVICE_ANSWERS_ENDED, "service_answers_ended", FINDING_REPLIES, SEVERITY_ERROR, 0,
    "reference/floating-addresses.md#the-clients-ports",
    "Clients that were served at {port}, such as {client}, are now refused or get no answer. None "
    "has been served since. When the node found this, {count} of {total} sampled connections had "
    "failed",
    "Check that the service listens at the floating address, and the node's rules of filters and "
    "NAT. After a repair, the next served client ends this problem. If the port is closed on "
    "purpose, let traffic.ports list only the open ones")

/* -- Connections after their handshake ------------------------------------- */

ROW(REQUESTS_UNANSWERED, "requests_unanswered", FINDING_TRANSFERS, SEVERITY_ERROR, 0,
    "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, still connect, but no longer get an answer{details}. "
    "When the node found this, {count} of {total} sampled connections had failed",
    "Check whether the service hangs, or is a proxy that has lost its servers; a health check with "
    "healthcheck.type=http or healthcheck.expect notices both. If the service does answer, compare "
    "the MTUs of its interface, its switch port and the way from there")
ROW(CONNECTIONS_CLOSED_UNANSWERED, "connections_closed_unanswered", FINDING_TRANSFERS,
    SEVERITY_ERROR, 0, "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, still connect, but the server's side now ends their "
    "connections without an answer{details}. When the node found this, {count} of {total} sampled "
    "connections had failed",
    "Check the service, and any proxy or firewall before it. A health check with "
    "healthcheck.type=http or healthcheck.expect notices such a service")
ROW(LARGE_REPLIES_UNACKNOWLEDGED, "large_replies_unacknowledged", FINDING_TRANSFERS, SEVERITY_ERROR,
    0, "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, connect, but don't acknowledge large replies{details}. "
    "When the node found this, {count} of {total} sampled connections had failed",
    "Compare the MTUs of the interfaces, switches and tunnels between the server and {client}, and "
    "let ICMP's \"packet too big\" pass. If they agree, look for other drops on that way: in "
    "firewalls, and in shapers and full queues (`tc -s qdisc`)")
ROW(REPLIES_UNACKNOWLEDGED, "replies_unacknowledged", FINDING_TRANSFERS, SEVERITY_ERROR, 0,
    "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, still connect, but no longer acknowledge the "
    "replies{details}. When the node found this, {count} of {total} sampled connections had failed",
    "Check the firewalls between the server and {client}. One that keeps state must see both "
    "directions")
ROW(REQUESTS_UNACKNOWLEDGED, "requests_unacknowledged", FINDING_TRANSFERS, SEVERITY_ERROR, 0,
    "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, still connect, but the server no longer acknowledges "
    "their requests{details}. When the node found this, {count} of {total} sampled connections had "
    "failed",
    "Check the MTUs and the firewalls between {client} and the server, and that the service "
    "accepts its connections")
ROW(CONNECTIONS_INTERRUPTED, "connections_interrupted", FINDING_TRANSFERS, SEVERITY_ERROR, 0,
    "reference/real-clients.md#after-the-handshake",
    "Clients of {port}, such as {client}, still connect, but their side now falls silent or resets "
    "before any answer{details}. When the node found this, {count} of {total} sampled connections "
    "had failed",
    "Check the firewalls and the MTUs between {client} and the node. A firewall that keeps state "
    "must see both directions")
ROW(CONNECTIONS_WITHOUT_ANSWER, "connections_without_answer", FINDING_TRANSFERS, SEVERITY_WARNING,
    0, "reference/real-clients.md#after-the-handshake",
    "Some connections to {port}, such as those of {client}, have had no answer{details}",
    "Slow requests, idle pools and requests that the service rejects look like that. Otherwise "
    "check the service, and the firewalls between it and {client}")

/* -- Reactions to failing clients ------------------------------------------ */

ROW(BACKEND_DIVERTED, "backend_diverted", FINDING_DIVERSION, SEVERITY_WARNING, TRAIT_DIVERTS,
    "reference/real-clients.md#reactions",
    "The backend {backend} port {port_number} passes its checks, but its clients {reason}. {count} "
    "of {total} sampled connections failed. So the backend is diverted, and gets no new clients "
    "for {limit} min{details}",
    "Check whether its service hangs or resets connections, and its route to the clients. Drain it "
    "for the repair; it gets clients at once when you enable it again")
ROW(MOVE_RULED_OUT, "move_ruled_out", FINDING_MOVE, SEVERITY_WARNING, 0,
    "reference/real-clients.md#reactions",
    "Clients fail alike on all backends, so another node might serve them. But the address stays, "
    "because {reason}",
    "Check the node's links, bonds, MTUs and switch ports. `lbctl cluster evacuate` moves the "
    "node's addresses nevertheless")
ROW(MOVE_REQUESTED, "move_requested", FINDING_MOVE, SEVERITY_UNFIT, TRAIT_ALSO_ON_STANDBY,
    "reference/real-clients.md#reactions",
    "Clients fail alike on all backends, so the address moves as soon as another node is fit for "
    "it",
    "Check the node's links, bonds, MTUs and switch ports, and the other nodes' problems")
ROW(MOVE_UNCONFIRMED, "move_unconfirmed", FINDING_MOVE, SEVERITY_UNFIT, TRAIT_ALSO_ON_STANDBY,
    "reference/real-clients.md#reactions",
    "The address has left the node because its clients failed, and isn't yet known to serve them "
    "on the next node",
    "Wait up to half a minute. The status then says whether the move has helped")
ROW(MOVED_FOR_CLIENTS, "moved_for_clients", FINDING_MOVE, SEVERITY_UNFIT, TRAIT_DIVERTS,
    "reference/real-clients.md#reactions",
    "The address has left the node, because its clients failed there on all backends", "{advice}")
ROW(MOVE_DID_NOT_HELP, "move_did_not_help", FINDING_MOVE, SEVERITY_ERROR, 0,
    "reference/real-clients.md#reactions",
    "The address has left {member} because its clients failed, but they fail here, too. So it "
    "stays",
    "Check what the nodes have in common: the backends' services, the switches and the routers")

/* -- The backends, and the service of a floating address ------------------- */

ROW(BACKEND_WITHOUT_ROUTE, "backend_without_route", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/failover.md#when-a-vip-moves",
    "The node has no route to {backend}, a backend of {port}",
    "Add a route on the node, or correct the backend's address")
ROW(BACKEND_LINK_NO_CARRIER, "backend_link_no_carrier", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/failover.md#when-a-vip-moves",
    "The node's interface towards {backend}, a backend of {port}, has no carrier",
    "Check the cable and the switch; `ip route get` names the interface")
ROW(BACKEND_LINK_CUT_OFF, "backend_link_cut_off", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/failover.md#dead-links",
    "The node's interface towards {backend}, a backend of {port}, has a carrier, but is cut off "
    "from the other members",
    "Check the cable and the switch; `ip route get` names the interface")
ROW(BACKENDS_FAIL_CHECKS, "backends_fail_checks", FINDING_BACKENDS, SEVERITY_UNFIT,
    TRAIT_FOLLOWS_CLOSED_PORT, "reference/failover.md#when-a-vip-moves",
    "No backend of {port} passes the node's health checks",
    "Check the backends, and the node's link and routes to them")
ROW(CHECKS_FAILED_AS_HOLDER, "checks_failed_as_holder", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/failover.md#when-a-vip-moves",
    "The node's health checks have failed repeatedly while it held the address",
    "Check whether the backends treat the listen address differently from the node's")
ROW(BACKEND_LACKS_WAY_BACK, "backend_lacks_way_back", FINDING_BACKENDS, SEVERITY_ERROR, 0,
    "how-to/backends.md#choose-the-source-address",
    "The backend {backend} passes its check from the node's address, but not from the listen "
    "address",
    "Set traffic.source=node, or let the backend admit the listen address and route it to the "
    "holder. With NAT it must not have that address on lo. A switch or hypervisor must let the "
    "holder send from that address, and pass ARP or neighbour discovery for it. If the backend "
    "bans that address or limits the rate of connections, raise healthcheck.interval instead")
ROW(BACKEND_WAY_BACK_UNPROVEN, "backend_way_back_unproven", FINDING_BACKENDS, SEVERITY_WARNING, 0,
    "how-to/backends.md#choose-the-source-address",
    "The backend {backend} is behind another interface than the listen address, and no health "
    "check shows that its answers come back",
    "Set traffic.source=node, unless the backend routes the listen address to the holder")
ROW(DSR_BACKEND_ROUTED, "dsr_backend_routed", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "how-to/dsr.md#set-up-the-backends",
    "{backend}, a backend of {port}, isn't in the subnet of an Ethernet interface of the node, as "
    "direct return needs",
    "Put the backend into a subnet of the nodes, or set traffic.mode=nat")
ROW(DSR_BACKEND_NOT_READY, "dsr_backend_not_ready", FINDING_BACKENDS, SEVERITY_ERROR, 0,
    "how-to/dsr.md#set-up-the-backends",
    "The backend {backend} isn't ready for direct return: {reason}",
    "Give the backend what `lbctl lb setup` prints for this load balancer. It gets clients once "
    "its next checks have passed")
ROW(DSR_BACKEND_TAKES_ADDRESS, "dsr_backend_takes_address", FINDING_BACKENDS, SEVERITY_WARNING, 0,
    "how-to/dsr.md#set-up-the-backends",
    "The backend {backend} takes the listen address on the link, so some clients pass by the load "
    "balancer",
    "Give the backend what `lbctl lb setup` prints for this load balancer. It gets clients once "
    "its next checks have passed")
ROW(SERVICE_REFUSES_CHECK, "service_refuses_check", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#the-health-check",
    "Its service at {backend} port {port_number} fails the health check: {reason}",
    "Start or repair the service, and let it listen on all addresses")
ROW(SERVICE_FAILS_CHECK, "service_fails_check", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#the-health-check",
    "Its service at {backend} port {port_number} fails the health check: {reason}",
    "Repair the service, or correct the healthcheck keys")
ROW(SERVICE_HAS_OTHER_ROLE, "service_has_other_role", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/health-checks.md#roles",
    "Its service at {backend} port {port_number} has another role: {reason}",
    "Give the service of one node the role that the check asks for")
ROW(SERVICE_LISTENS_ELSEWHERE, "service_listens_elsewhere", FINDING_BACKENDS, SEVERITY_WARNING, 0,
    "reference/floating-addresses.md#requirements-of-the-service",
    "Its service listens at {backend} port {port_number}, but not at the floating address",
    "If clients use that port, let the service listen on all addresses. Otherwise name their ports "
    "in traffic.ports")
ROW(LOCAL_CHECK_FAILS, "local_check_fails", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#local-checks", "Its local check {check} fails: {reason}",
    "Repair the service. `lbtrafficd-check {check}` runs the check on that node")
ROW(LOCAL_CHECK_BROKEN, "local_check_broken", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#local-checks", "Its local check {check} can't run: {reason}",
    "On that node, write or correct /etc/lbstate/checks/{check}, and install the program and the "
    "user that it names. `lbtrafficd-check {check}` tries it")
ROW(LOCAL_CHECK_UNREPORTED, "local_check_unreported", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#local-checks",
    "lbtrafficd-check gives no result for its local check {check}: {reason}",
    "On that node, run `systemctl restart lbtrafficd-check.socket`, and read `journalctl -u "
    "'lbtrafficd-check*'`")
ROW(LOCAL_CHECKS_TOO_MANY, "local_checks_too_many", FINDING_BACKENDS, SEVERITY_UNFIT, 0,
    "reference/floating-addresses.md#local-checks",
    "Its local check {check} doesn't run, because the node runs {limit} others",
    "Use fewer names in traffic.local_checks. Addresses that name the same check share it")

/* -- Ports ----------------------------------------------------------------- */

ROW(PORT_WITHOUT_BACKENDS, "port_without_backends", FINDING_PORT, SEVERITY_ERROR,
    TRAIT_CLOSES_PORT | TRAIT_AT_EVERY_NODE, "how-to/backends.md#add-a-backend",
    "Port {protocol}/{port_number} has no usable backend: it has none",
    "Add one with `lbctl lb backend add`, or remove the port")
ROW(PORT_BACKENDS_INACTIVE, "port_backends_inactive", FINDING_PORT, SEVERITY_ERROR,
    TRAIT_CLOSES_PORT | TRAIT_AT_EVERY_NODE,
    "reference/load-balancers.md#states-and-health-of-a-backend",
    "Port {protocol}/{port_number} has no usable backend: all are drained or disabled",
    "Put one back with `lbctl lb backend enable`")
ROW(PORT_BACKENDS_OFFLINE, "port_backends_offline", FINDING_PORT, SEVERITY_ERROR, TRAIT_CLOSES_PORT,
    "reference/load-balancers.md#states-and-health-of-a-backend",
    "Port {protocol}/{port_number} has no usable backend: {reason}",
    "`lbctl lb info` shows why each one fails its check. Unless another problem names the cause, "
    "check the backends and the way to them. If a backend limits the rate of connections, as ufw "
    "can, exempt the nodes and the listen address")
ROW(PORT_BACKENDS_OTHER_ROLE, "port_backends_other_role", FINDING_PORT, SEVERITY_ERROR,
    TRAIT_CLOSES_PORT, "reference/health-checks.md#roles",
    "Port {protocol}/{port_number} has no usable backend: {reason}",
    "Repair the offline backends, or else give one the role that the port's check asks for; "
    "`lbctl lb info` shows what each one answers")
ROW(LOAD_BALANCER_WITHOUT_PORTS, "load_balancer_without_ports", FINDING_PORT, SEVERITY_WARNING, 0,
    "how-to/backends.md#serve-several-ports",
    "The load balancer has no ports, so all its clients are refused",
    "Add one with `lbctl lb port add`, or delete the load balancer")
ROW(PORT_ON_BACKUPS, "port_on_backups", FINDING_PORT, SEVERITY_WARNING, 0,
    "reference/load-balancers.md#backup-servers",
    "Port {protocol}/{port_number} is served by its backups, because no other backend is usable",
    "Repair or enable the others; `lbctl lb info` shows their state and health")
ROW(PORT_HAS_SEVERAL_PRIMARIES, "port_has_several_primaries", FINDING_PORT, SEVERITY_WARNING, 0,
    "reference/single-target.md#a-second-primary",
    "Port {protocol}/{port_number} has a second primary: {backend} passes the check of the role, "
    "but all clients stay with {address}",
    "Demote or disable the server that shouldn't be the primary")
ROW(PORTS_ON_DIFFERENT_HOSTS, "ports_on_different_hosts", FINDING_PORT, SEVERITY_WARNING, 0,
    "reference/single-target.md#several-ports",
    "Port {protocol}/{port_number} leads to {backend} and port {port} to {address}, because "
    "one of the two hosts fails a port's check",
    "Repair or drain one of the two. `lbctl lb info` shows the failed checks")

/* -- Translation, and odd records ------------------------------------------ */

ROW(BACKEND_IS_PUBLISHED_PORT, "backend_is_published_port", FINDING_TRANSLATION, SEVERITY_UNFIT, 0,
    "reference/load-balancers.md#backends-on-the-nodes",
    "The backend {backend} is a port that the node publishes for a container, and the kernel can't "
    "translate a connection twice{details}",
    "Name the hosts behind it as backends{further_advice}")
ROW(BACKEND_IS_LISTEN_ADDRESS, "backend_is_listen_address", FINDING_TRANSLATION, SEVERITY_UNFIT, 0,
    "reference/load-balancers.md#backends-on-the-nodes",
    "The backend {backend} is a listen address that the node holds, and the kernel can't translate "
    "a connection twice{details}",
    "Name the hosts behind it as backends{further_advice}")
ROW(BR_NETFILTER_DROPS, "br_netfilter_drops", FINDING_TRANSLATION, SEVERITY_UNFIT, 0,
    "how-to/firewalls.md#docker",
    "br_netfilter drops translated packets on the node's bridge, and the kernel refuses the rules "
    "against that",
    "Use a kernel with CONFIG_NF_CONNTRACK_LABELS and CONFIG_NETFILTER_INGRESS. Or, unless "
    "Docker, Kubernetes or a firewall filters between the guests of a bridge, run \"sysctl -w "
    "net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0\", and put the "
    "settings into /etc/sysctl.d")
ROW(RULES_KEEP_CHANGING, "rules_keep_changing", FINDING_TRANSLATION, SEVERITY_UNFIT, 0,
    "reference/firewalls.md#reloads",
    "Another program keeps deleting or changing lbstate's nftables tables, and clients fail until "
    "they are rebuilt",
    "`nft monitor` on the node names the program. Let it replace only its own tables, instead of "
    "running `flush ruleset`")
ROW(RELOAD_RESETS_CONNECTIONS, "reload_resets_connections", FINDING_TRANSLATION, SEVERITY_WARNING,
    0, "how-to/firewalls.md#reload-without-losing-packets",
    "A reload of the firewall has deleted all rules. That resets busy connections whose backends "
    "see the node's address",
    "Add the table keep_nat of doc/how-to/firewalls.md to the saved rules, and use `systemctl "
    "reload nftables` instead of a restart")
ROW(BACKEND_IS_NO_HOST, "backend_is_no_host", FINDING_RECORD, SEVERITY_WARNING, 0,
    "how-to/backends.md#add-a-backend", "The backend {backend} {reason}",
    "Give the backend an address of one host, which all nodes can route to")
ROW(RECORD_USES_CLUSTER_PORT, "record_uses_cluster_port", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/daemons.md#ports",
    "The record expects a server at {backend}, TCP port {port_number}, which is a member's cluster "
    "port. That server may take the port from lbstated at the next boot",
    "Give the server another port, or lbstated with `lbctl cluster move`")
ROW(TIMEOUTS_IGNORED, "timeouts_ignored", FINDING_RECORD, SEVERITY_WARNING, TRAIT_ALSO_ON_STANDBY,
    "reference/timeouts.md",
    "The node's kernel refuses timeouts for single flows, so {setting} has no effect",
    "Use a kernel with CONFIG_NF_CONNTRACK_TIMEOUT, or unset the key")
ROW(NFLOG_MISSING, "nflog_missing", FINDING_TRANSFERS, SEVERITY_WARNING, 0,
    "reference/real-clients.md",
    "lbtrafficd can't listen to the NFLOG group 27746, so it misses services that hang after the "
    "handshake",
    "Load the modules nfnetlink_log, nft_log and nft_limit, stop any other listener of that "
    "group, and restart lbtrafficd. Or set traffic.watch_clients=false")
ROW(NFLOG_MISSING_FOR_BALANCE, "nflog_missing_for_balance", FINDING_CONNECTIONS, SEVERITY_WARNING,
    0, "reference/least-connections.md",
    "lbtrafficd can't listen to the NFLOG group 27747, so least connections reacts late to a "
    "connection pool that reconnects",
    "Load the modules nfnetlink_log, nft_log and nft_limit, stop any other listener of that group, "
    "and restart lbtrafficd")
ROW(LABELS_MISSING, "labels_missing", FINDING_RECORD, SEVERITY_WARNING, TRAIT_ALSO_ON_STANDBY,
    "reference/real-clients.md",
    "The node's kernel has no conntrack labels, so with {setting}, {effect}",
    "Use a kernel with CONFIG_NF_CONNTRACK_LABELS, or unset the key")
ROW(ADDRESS_OUTSIDE_ROUTES, "address_outside_routes", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/networks.md", "The address is outside the routes of its network",
    "Add it to the network's ipv{family}.routes, or delete the record")

/* -- The addresses of a source pool ---------------------------------------- */

ROW(BACKEND_REFUSES_SOURCE, "backend_refuses_source", FINDING_SOURCE_POOL, SEVERITY_WARNING, 0,
    "reference/load-balancers.md#the-source-pool",
    "The backend {backend} fails on {protocol} port {port_number} only from {source}, so that "
    "address of traffic.source_pool gets no connections",
    "Let the backend admit all addresses of the pool, and route them to the holder. Behind BGP, "
    "the router must accept their host routes")
ROW(SOURCE_ADDRESS_IN_USE, "source_address_in_use", FINDING_SOURCE_POOL, SEVERITY_WARNING, 0,
    "reference/load-balancers.md#the-source-pool",
    "The machine with the MAC address {mac} has {source}, so that address of traffic.source_pool "
    "gets no connections",
    "Take the address from that machine, or choose another one")
ROW(SOURCE_ADDRESS_UNUSABLE, "source_address_unusable", FINDING_SOURCE_POOL, SEVERITY_WARNING, 0,
    "reference/load-balancers.md#the-source-pool",
    "The address {source} of traffic.source_pool gets no connections. {reason}",
    "Choose another address")
ROW(SOURCE_POOL_UNPROVEN, "source_pool_unproven", FINDING_SOURCE_POOL, SEVERITY_WARNING, 0,
    "reference/load-balancers.md#the-source-pool",
    "No probe shows that the backend {backend} admits the addresses of traffic.source_pool on "
    "{protocol} port {port_number}, because {reason}",
    "Make sure that it does. For UDP, set up a health check that gets an answer, such as "
    "healthcheck.type=dns")

/* -- A node's offers behind BGP -------------------------------------------- */

ROW(OFFER_STANDBY_FOR_BACKENDS, "offer_standby_for_backends", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#which-node-gets-the-clients",
    "More backends fail this node's health checks than another member's, so this node is only a "
    "standby",
    "Check the node's link and routes to them; `lbctl lb info` names them")
ROW(OFFER_RESETS_CONNECTIONS, "offer_resets_connections", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#whole-prefixes",
    "More backends fail this node's health checks than another member's, so it resets its "
    "connections to them. The node stays preferred, because the route has NAT",
    "Check the node's link and routes to them. Give direct return a route of its own, and its "
    "connections move to other nodes instead")
ROW(BACKEND_FAILS_ONLY_HERE, "backend_fails_only_here", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#which-node-gets-the-clients",
    "The backend {backend} fails this node's health check of port {port_number}, but not the "
    "holder's last one, so this node sends it no clients",
    "Check the backend, and the node's link and routes to it")
ROW(OFFER_WITHDRAWN, "offer_withdrawn", FINDING_OFFER, SEVERITY_ERROR, TRAIT_ENDS_OFFER,
    "reference/bgp.md#withdrawal",
    "No port has a usable backend, so traffic.withdraw has withdrawn the node's offer",
    "Repair or enable a backend; `lbctl lb info` shows their state and health")
ROW(ROUTE_WITHDRAWN, "route_withdrawn", FINDING_OFFER, SEVERITY_ERROR, TRAIT_ENDS_OFFER,
    "reference/bgp.md#withdrawal",
    "No port has a usable backend. traffic.withdraw withdraws the route while that holds for all "
    "its addresses",
    "Repair or enable a backend; `lbctl lb info` shows their state and health")
ROW(BACKEND_IN_WHOLE_ROUTE, "backend_in_whole_route", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#whole-prefixes",
    "The backend {backend} is in a route that the nodes take as a whole, so they drop its packets "
    "unless they have a narrower route to it",
    "Choose routes that hold only listen addresses, or set traffic.announce=bgp")
ROW(OFFER_IN_OWN_SUBNET, "offer_in_own_subnet", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#differences-from-arp",
    "The address is in a subnet of the node, but nobody answers neighbours for it, so clients on "
    "that link fail",
    "Choose routes outside that subnet, or give those clients a route over the router")
ROW(OFFER_HIDDEN_BY_LO, "offer_hidden_by_lo", FINDING_OFFER, SEVERITY_UNFIT, 0,
    "how-to/bgp.md#set-up-the-nodes",
    "FRR can't follow the offer of the address, because it is on the node's lo",
    "Take it from there, and run `ip route add local ADDRESS dev lo` instead, also at each boot")
ROW(BGP_SESSIONS_UNKNOWN, "bgp_sessions_unknown", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#what-the-status-detects",
    "The kernel doesn't list the node's BGP sessions, so lbtrafficd wouldn't notice their loss",
    "Load the module tcp_diag, or use a kernel with CONFIG_INET_DIAG")
ROW(UPLINK_LOST_SESSIONS, "uplink_lost_sessions", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#uplinks", "The interface {interface} has lost its BGP sessions",
    "Check its cable, its switch port and the router. If it is no uplink any more, restart "
    "lbtrafficd")

/* -- Capacity -------------------------------------------------------------- */

ROW(SOURCE_PORTS_RUNNING_OUT, "source_ports_running_out", FINDING_CAPACITY, SEVERITY_WARNING, 0,
    "reference/limits.md#warnings-before-a-limit",
    "The source ports for the backend {backend} {protocol} port {port_number} are running out: "
    "{count} of "
    "{limit} are in use, and the backend gets {rate} new connections a second{details}",
    "Add backends, or source addresses with traffic.source_pool{further_advice}")
ROW(CONNTRACK_FILLING_UP, "conntrack_filling_up", FINDING_CAPACITY, SEVERITY_WARNING, 0,
    "reference/limits.md#warnings-before-a-limit",
    "The kernel's table of connection tracking is filling up: {count} of {limit} entries are in "
    "use, "
    "and the backends get {rate} new connections a second",
    "Raise net.netfilter.nf_conntrack_max on each node, also in /etc/sysctl.d")

/* -- Connections ----------------------------------------------------------- */

ROW(SHARE_OF_FLOWS_USED_UP, "share_of_flows_used_up", FINDING_CONNECTIONS, SEVERITY_ERROR, 0,
    "reference/rights.md#quotas-on-a-node",
    "The network has used up its quota of the node's connections, so new clients are refused",
    "Find the busy address in `lbctl lb info`, or raise net.netfilter.nf_conntrack_max, also in "
    "/etc/sysctl.d. The quota binds the networks of restricted projects")
ROW(SHARE_OF_DSR_USED_UP, "share_of_dsr_used_up", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/rights.md#quotas-on-a-node",
    "The network has used up its quota of the node's connections, so a change of backends may "
    "reset new ones",
    "Find the busy address in `lbctl lb info`. If it is a flood, filter it before the nodes, or "
    "set traffic.allow. The quota binds the networks of restricted projects")
ROW(SHARE_OF_PROBES_USED_UP, "share_of_probes_used_up", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/rights.md#quotas-on-a-node",
    "The network has used up its quota of the node's probes, so its health checks are late",
    "Raise healthcheck.interval, lower healthcheck.timeout, or remove silent backends. The quota "
    "binds the networks of restricted projects")
ROW(SHARE_OF_SECOND_TRY_USED_UP, "share_of_second_try_used_up", FINDING_CONNECTIONS,
    SEVERITY_WARNING, 0, "reference/rights.md#quotas-on-a-node",
    "The network has used up its quota of the node's memory for second tries, so its clients get "
    "none",
    "Look for failing backends, a flood or a scan of a port range. The quota binds the networks of "
    "restricted projects")
ROW(COPIES_LATE, "copies_late", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/connections.md#late-copies",
    "The copies of the open connections of {member} are late, so a failover would reset the newer "
    "ones",
    "Check that lbstated and lbtrafficd run on that node, and that the two nodes reach each other "
    "at "
    "their cluster addresses")
ROW(DSR_TABLE_FULL, "dsr_table_full", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/dsr.md#limits",
    "There is no room for further connections of direct return, so a change of backends may reset "
    "those, and drains wait",
    "Find the address in `lbctl lb info`. If it is a flood, filter it before the nodes, or set "
    "traffic.allow")
ROW(DSR_FLUSH_WITHOUT_XFRM, "dsr_flush_without_xfrm", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/dsr.md#firewall-reloads",
    "A flush of nftables would reset open connections, because the node has their address, and "
    "its kernel refuses policies of XFRM",
    "Let the firewall replace only its own tables, instead of `flush ruleset`, or load the module "
    "xfrm_user and restart lbtrafficd")
ROW(DSR_FLUSH_WITH_MARKS, "dsr_flush_with_marks", FINDING_CONNECTIONS, SEVERITY_WARNING, 0,
    "reference/dsr.md#firewall-reloads",
    "A flush of nftables would reset open connections, because the node has their address, and "
    "its answers or its IPsec depend on the packets' marks",
    "Let the firewall replace only its own tables, instead of `flush ruleset`. Or, if no routing "
    "rule needs them, do without tcp_fwmark_accept, fwmark_reflect and IPsec's marks, also in "
    "/etc/sysctl.d")
ROW(DSR_FLUSH_POLICY_DISABLED, "dsr_flush_policy_disabled", FINDING_CONNECTIONS, SEVERITY_WARNING,
    0, "reference/dsr.md#firewall-reloads",
    "A flush of nftables would reset open connections, because the node has their address, and "
    "an interface has disable_policy=1",
    "Let the firewall replace only its own tables, instead of `flush ruleset`. Or, if IPsec "
    "doesn't need it, set disable_policy to 0, also in /etc/sysctl.d")
ROW(DSR_FLUSH_TOO_MANY_ADDRESSES, "dsr_flush_too_many_addresses", FINDING_CONNECTIONS,
    SEVERITY_WARNING, 0, "reference/dsr.md#firewall-reloads",
    "A flush of nftables would reset open connections, because the node has more than {limit} of "
    "the addresses that it balances",
    "Let the firewall replace only its own tables, instead of `flush ruleset`, or run those "
    "backends on other machines")

/* -- A node as the gateway of backends with direct return ------------------ */

ROW(DSR_GATEWAY_FORWARDING_OFF, "dsr_gateway_forwarding_off", FINDING_TRANSIT, SEVERITY_ERROR,
    TRAIT_ALSO_ON_STANDBY, "reference/dsr.md#a-node-as-the-backends-gateway",
    "The node is the gateway of backends with direct return, and drops their answers on "
    "{interface}: it doesn't forward them",
    "Follow \"Route the replies of DSR\" in doc/how-to/firewalls.md on the node. Forwarding "
    "without that filter would open the backends' network to all neighbours")
ROW(DSR_GATEWAY_HAS_ADDRESS, "dsr_gateway_has_address", FINDING_TRANSIT, SEVERITY_ERROR,
    TRAIT_ALSO_ON_STANDBY, "reference/dsr.md#a-node-as-the-backends-gateway",
    "The node is the gateway of backends with direct return, and drops their answers on "
    "{interface}: it has the listen address itself",
    "Run \"sysctl -w net/ipv4/conf/{interface}/accept_local=1\" on the node, and put the setting "
    "into /etc/sysctl.d")
ROW(DSR_GATEWAY_RP_FILTER, "dsr_gateway_rp_filter", FINDING_TRANSIT, SEVERITY_ERROR,
    TRAIT_ALSO_ON_STANDBY, "reference/dsr.md#a-node-as-the-backends-gateway",
    "The node is the gateway of backends with direct return, and drops their answers on "
    "{interface}: its rp_filter is strict",
    "Run \"sysctl -w net/ipv4/conf/{interface}/rp_filter=2\" on the node, and put the setting "
    "into /etc/sysctl.d")
ROW(DSR_GATEWAY_DROPS, "dsr_gateway_drops", FINDING_TRANSIT, SEVERITY_ERROR, TRAIT_ALSO_ON_STANDBY,
    "reference/dsr.md#a-node-as-the-backends-gateway",
    "The node is the gateway of backends with direct return, and drops their answers on "
    "{interface}: its firewall or its routes don't pass them",
    "Let the node's firewall forward packets from the listen address, also those that connection "
    "tracking calls invalid, and give the node a route to the clients")

/* -- The self-test, and --notify ------------------------------------------- */

ROW(SELF_TEST_FAILS, "self_test_fails", FINDING_SELF_TEST, SEVERITY_ERROR, 0,
    "reference/self-test.md", "Its connections to {port} fail: {reason}{details}",
    "Run `lbctl {command} check`. {advice}. If members can't be clients here, set "
    "traffic.self_test=false")
ROW(SELF_TEST_FAILS_PARTLY, "self_test_fails_partly", FINDING_SELF_TEST, SEVERITY_ERROR, 0,
    "reference/self-test.md", "Some of its connections to {port} fail: {reason}{details}",
    "Run `lbctl {command} check`. {advice}. If members can't be clients here, set "
    "traffic.self_test=false")
ROW(SELF_TEST_ADDRESS_UNRESOLVED, "self_test_address_unresolved", FINDING_SELF_TEST, SEVERITY_ERROR,
    0, "reference/self-test.md",
    "It gets no answer to {protocol} for the address on {interface}, although the holder is "
    "there{details}",
    "Run `lbctl {command} check`. Let the switch or hypervisor pass that for further addresses of "
    "the holder's port. If members can't be clients here, set traffic.self_test=false")
ROW(SELF_TEST_FAILS_ELSEWHERE, "self_test_fails_elsewhere", FINDING_SELF_TEST, SEVERITY_ERROR, 0,
    "reference/self-test.md",
    "A member that can't reach the holder's lbstated says on the link that its self-test fails",
    "Run `lbctl status` on the other members, and repair the network between them")
ROW(ROUTER_MISSES_ADDRESS, "router_misses_address", FINDING_SELF_TEST, SEVERITY_ERROR, 0,
    "reference/self-test.md#through-the-router",
    "The router {router} no longer brings packets for the address to the node that has it{details}",
    "Check the router's ARP or neighbour entry for the address, which must not be static, and its "
    "filters and routes. If it only stops the members, set traffic.self_test=false")
ROW(NOTIFY_FAILED, "notify_failed", FINDING_NOTIFY, SEVERITY_WARNING, 0, "reference/notify.md",
    "The last call of the program of --notify has failed", "The log of lbtrafficd has the reason")
ROW(LBTRAFFICD_METRICS_DOWN, "lbtrafficd_metrics_down", FINDING_METRICS, SEVERITY_WARNING, 0,
    "reference/daemons.md#what-may-be-missing-at-a-start", "lbtrafficd serves no metrics. {reason}",
    "Give the node that address, free the port, or correct --metrics-address")

/* -- Found by lbstated: holders -------------------------------------------- */

ROW(NODE_CANNOT_SERVE, "node_cannot_serve", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes", "{member} can serve no address: {reason}",
    "Correct that; `lbtrafficd --check` on {member} tests the host")
ROW(HOLDER_UNHEARD, "holder_unheard", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#takeover", "The holder, {member}, doesn't answer on the link",
    "Check whether {member} runs, and whether its network is broken or full")
ROW(HOLDER_LBTRAFFICD_UNHEARD, "holder_lbtrafficd_unheard", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#takeover", "The holder, {member}, doesn't answer on the link",
    "Run `systemctl restart lbtrafficd` on {member}, and see its log")
ROW(HOLDER_LBTRAFFICD_SILENT, "holder_lbtrafficd_silent", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#takeover", "lbtrafficd is silent on the holder, {member}",
    "Run `systemctl restart lbtrafficd` on {member}, and see its log")
ROW(HOLDER_LOST, "holder_lost", FINDING_HOLDER, SEVERITY_ERROR, 0, "reference/failover.md#takeover",
    "The holder, {member}, is lost, and no other member can take over",
    "Check whether {member} runs, and whether its network is broken or full")
ROW(HOLDER_LBTRAFFICD_LOST, "holder_lbtrafficd_lost", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#takeover",
    "The holder, {member}, is lost, and no other member can take over",
    "Run `systemctl restart lbtrafficd` on {member}, and see its log")
ROW(HOLDER_UNKNOWN, "holder_unknown", FINDING_HOLDER, SEVERITY_UNKNOWN, 0,
    "reference/status.md#without-a-quorum",
    "It is unknown whether the holder, {member}, serves: it sends no report, and no lbtrafficd in "
    "reach listens for it on the link",
    "Run `lbctl status` on {member}")
ROW(HOLDER_SAYS_FAILING, "holder_says_failing", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/status.md#without-a-quorum",
    "The holder, {member}, sends no report, but says on the link that clients of one of its "
    "addresses fail",
    "Run `lbctl status` on {member}, or see its log")
ROW(ADDRESS_REFUSED, "address_refused", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes", "{member} refuses {address}: {reason}",
    "Correct that; `lbtrafficd --check` on {member} tests the host")
ROW(ADDRESS_REFUSED_FOR_SERVICE, "address_refused_for_service", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/floating-addresses.md#the-health-check", "{member} refuses {address}: {reason}",
    "Start or repair the service on a member; `lbctl address info` has each member's reason")
ROW(ADDRESS_STRANDED, "address_stranded", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#when-a-vip-moves",
    "The holder, {member}, doesn't serve the address, and no other member can take over",
    "See `journalctl -u lbtrafficd` on {member}")
ROW(ADDRESSES_NOT_ANSWERED, "addresses_not_answered", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#when-a-vip-moves",
    "lbtrafficd on {member} doesn't answer for {count} of its {total} addresses yet",
    "Wait a moment. See `journalctl -u lbtrafficd` on {member} if it stays so")
ROW(FINDINGS_OMITTED, "findings_omitted", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/status.md#problems",
    "{member} has found faults of {count} further addresses, whose causes don't fit into its "
    "report",
    "Correct the other problems first. `lbctl lb check` finds the cause for one address")
ROW(STAND_IN, "stand_in", FINDING_HOLDER, SEVERITY_WARNING, 0,
    "reference/failover.md#without-a-quorum", "{stand_in} stands in for the holder, {member}",
    "Repair {member}. A leader will record the move")
ROW(STAND_IN_EVACUATED, "stand_in_evacuated", FINDING_HOLDER, SEVERITY_WARNING, 0,
    "reference/failover.md#without-a-quorum", "{stand_in} stands in for the holder, {member}",
    "Keep {stand_in} running, and repair {member}. {stand_in} is evacuated, so it becomes the "
    "holder only after `lbctl cluster restore {stand_in}`{condition}")
ROW(STAND_IN_SAYS_FAILING, "stand_in_says_failing", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#without-a-quorum",
    "{stand_in} stands in for the holder, {member}, and says on the link that clients of one of "
    "its addresses fail",
    "Run `lbctl status` on {stand_in}, or see its log")
ROW(STAND_IN_FOR_REMOVED, "stand_in_for_removed", FINDING_HOLDER, SEVERITY_WARNING, 0,
    "reference/failover.md#without-a-quorum",
    "{stand_in} stands in for a holder that is no longer a member", "A leader will record the move")
ROW(STAND_IN_FOR_REMOVED_UNKNOWN, "stand_in_for_removed_unknown", FINDING_HOLDER, SEVERITY_UNKNOWN,
    0, "reference/failover.md#without-a-quorum",
    "The holder is no longer a member. It is unknown whether {member}, which sends no report, "
    "stands in",
    "Start lbstated on {member}, or run `lbctl status` there")
ROW(NO_HOLDER_YET, "no_holder_yet", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#when-a-vip-moves",
    "No member holds the address yet. That is normal for some seconds after a start, a restore or "
    "a recovery",
    "Ask again. If it stays so, see `journalctl -u lbtrafficd -u lbstated` on the leader")
ROW(NO_HOLDER_WITHOUT_LEADER, "no_holder_without_leader", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/failover.md#without-a-quorum",
    "No member holds the address, and only a leader can assign it",
    "Start enough members for a majority")
ROW(NO_HOLDER_WITHOUT_LBTRAFFICD, "no_holder_without_lbtrafficd", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "getting-started/install.md", "No member holds the address, because no lbtrafficd runs",
    "Install lbstate-traffic, and run `systemctl start lbtrafficd`")
ROW(NO_HOLDER_CAN_SERVE, "no_holder_can_serve", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/troubleshooting.md#usual-causes", "No member can take the address{details}",
    "Correct that; `lbtrafficd --check` tests the host")
ROW(NO_HOLDER_HAS_SERVICE, "no_holder_has_service", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/floating-addresses.md#the-health-check", "No member can take the address{details}",
    "Start or repair the service on a member; `lbctl address info` has each member's reason")
ROW(NO_HOLDER_WHILE_EVACUATED, "no_holder_while_evacuated", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "reference/cluster.md#evacuation", "No member can take the address{details}",
    "Run `lbctl cluster restore` for a member")
ROW(NO_HOLDER_IS_NEW_ENOUGH, "no_holder_is_new_enough", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/upgrade.md",
    "No member can take the address. The lbtrafficd of {member} is too old for this lbstated",
    "Upgrade the package lbstate-traffic")
ROW(NO_HOLDER_KNOWS_SETTING, "no_holder_knows_setting", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/upgrade.md",
    "No member can take the address. The lbtrafficd of {member} is too old for {setting}",
    "Upgrade the package lbstate-traffic, or do without that setting")
ROW(EMPTY_SERVER, "empty_server", FINDING_HOLDER, SEVERITY_ERROR, 0,
    "how-to/recovery.md#a-state-directory-is-lost",
    "This server has no addresses, and lbtrafficd fails: {reason}",
    "If it had records, see \"A state directory is lost\" in doc/how-to/recovery.md. Otherwise "
    "`lbtrafficd --check` tests the host")
ROW(EVACUATED_HOLDER, "evacuated_holder", FINDING_EVACUATION, SEVERITY_WARNING, 0,
    "reference/cluster.md#evacuation", "{member} is evacuated, but keeps the address{details}",
    "Clients may fail if {member} stops. Keep it running until another member has taken the "
    "address")
ROW(LBSTATED_STARTING, "lbstated_starting", FINDING_START, SEVERITY_UNKNOWN, 0,
    "reference/status.md#problems",
    "lbstated on {member} has just started, and has no report of lbtrafficd yet",
    "Ask again in a moment")

/* -- Records --------------------------------------------------------------- */

ROW(TOO_MANY_PORTS_TO_JUDGE, "too_many_ports_to_judge", FINDING_PORT, SEVERITY_UNKNOWN, 0,
    "reference/status.md#without-a-quorum",
    "Over {limit} load balancers have unusable backends, so it is unknown whether each port has a "
    "usable one",
    "Start all members: then the holders report their ports")
ROW(WITH_NAMES_NO_RECORD, "with_names_no_record", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/failover.md#groups-and-preferred-nodes",
    "traffic.with names {address}, which no served record has",
    "Create that record, or correct the key")
ROW(WITH_GROUP_TOO_LARGE, "with_group_too_large", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/failover.md#groups-and-preferred-nodes",
    "traffic.with={address} has no effect, because at most {limit} addresses can be tied together",
    "Unset the key of some of them")
ROW(PREFER_NAMES_NO_MEMBER, "prefer_names_no_member", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/failover.md#groups-and-preferred-nodes",
    "traffic.prefer names {member}, which is no member",
    "Correct the key; `lbctl cluster list` shows the members")
ROW(PREFER_DIFFERS_IN_GROUP, "prefer_differs_in_group", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/failover.md#groups-and-preferred-nodes",
    "traffic.prefer has no effect, because a tied address has another value",
    "Give the key to only one of the addresses that traffic.with connects")
ROW(STAGED_AT_YIELD, "staged_at_yield", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/staging.md#the-stages",
    "The record has traffic.staged=yield, so any machine can take its address",
    "Finish the migration with `lbctl take-over`, or go back with `lbctl give-back`")
ROW(STAGED_UNANSWERED, "staged_unanswered", FINDING_RECORD, SEVERITY_WARNING, 0,
    "reference/staging.md#what-the-checks-show",
    "No machine answers for the staged address, so its clients fail",
    "Start the program that had it, such as keepalived, or serve it with `lbctl take-over`")

/* -- The offers of all members --------------------------------------------- */

ROW(OFFER_REFUSED, "offer_refused", FINDING_OFFER, SEVERITY_ERROR, 0,
    "reference/bgp.md#addresses-that-the-nodes-refuse", "{member} refuses {address}: {reason}",
    "Correct that; `lbtrafficd --check` on {member} tests the host")
ROW(OFFER_NOT_ANNOUNCED, "offer_not_announced", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#what-the-status-detects", "{member} doesn't announce the address: {reason}",
    "{advice}")
ROW(NO_OFFER, "no_offer", FINDING_OFFER, SEVERITY_ERROR, 0,
    "reference/bgp.md#what-the-status-detects", "No member announces the address: {reason}",
    "{advice}")
ROW(NO_OFFER_WITHOUT_LBTRAFFICD, "no_offer_without_lbtrafficd", FINDING_OFFER, SEVERITY_ERROR, 0,
    "getting-started/install.md", "No member announces the address: no lbtrafficd runs",
    "Install lbstate-traffic, and run `systemctl start lbtrafficd`")
ROW(NO_OFFER_IS_READY, "no_offer_is_ready", FINDING_OFFER, SEVERITY_ERROR, 0,
    "reference/bgp.md#what-the-status-detects",
    "No member announces the address: each is evacuated, can't serve it, or hasn't loaded it yet",
    "See the other problems; `lbctl lb check` tests each member")
ROW(OFFER_UNKNOWN, "offer_unknown", FINDING_OFFER, SEVERITY_UNKNOWN, 0,
    "reference/bgp.md#what-the-status-detects",
    "It is unknown whether this member offers the address, and no other one is known to",
    "Run `lbctl status` on that member, and see the other problems")
ROW(OFFER_UNKNOWN_AFTER_START, "offer_unknown_after_start", FINDING_START, SEVERITY_UNKNOWN, 0,
    "reference/bgp.md#what-the-status-detects",
    "It is unknown whether this member offers the address, and no other one is known to",
    "Run `lbctl status` on that member, and see the other problems")
ROW(OFFER_OF_HOLDER_UNKNOWN, "offer_of_holder_unknown", FINDING_OFFER, SEVERITY_UNKNOWN, 0,
    "reference/bgp.md#what-the-status-detects",
    "It is unknown whether the holder, {member}, serves: it sends no report, and the address has "
    "no health checks",
    "Run `lbctl status` on that member, or test the address from a client")
ROW(ONLY_STANDBYS_OFFER, "only_standbys_offer", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#which-node-gets-the-clients",
    "Only standbys offer the address, so the router chooses",
    "See the other problems. A leader will name another holder")
ROW(OFFERS_MAY_BE_STALE, "offers_may_be_stale", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#a-node-without-the-database",
    "{member} may still announce addresses, with old records",
    "If it runs, and its lbstated can't be repaired soon, stop its lbtrafficd")
ROW(TOO_MANY_SINGLE_OFFERS, "too_many_single_offers", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#whole-prefixes",
    "More than {limit} addresses are announced singly, so a busy node may fail to renew their "
    "offers",
    "Set traffic.announce=bgp-routes for the large networks; see doc/how-to/bgp.md")
ROW(BGP_SESSION_MISSING, "bgp_session_missing", FINDING_OFFER, SEVERITY_WARNING, 0,
    "reference/bgp.md#what-the-status-detects",
    "There is no BGP session over IPv{family}, so the router may lack the address",
    "Repair that session. If one session carries both families, a client or a passed self-test "
    "ends this problem; see doc/how-to/bgp.md")
ROW(BGP_SESSION_MAYBE_LOST, "bgp_session_maybe_lost", FINDING_OFFER, SEVERITY_UNKNOWN, 0,
    "reference/bgp.md#what-the-status-detects",
    "There is no BGP session over IPv{family} any more, unless a member without a report has one",
    "Repair that session. If one session carries both families, a client or a passed self-test "
    "ends this problem; see doc/how-to/bgp.md")
ROW(BGP_SESSION_LOST, "bgp_session_lost", FINDING_OFFER, SEVERITY_ERROR, 0,
    "reference/bgp.md#what-the-status-detects",
    "There is no BGP session over IPv{family} any more, and no client gets through",
    "Repair that session. If one session carries both families, a client or a passed self-test "
    "ends this problem; see doc/how-to/bgp.md")
ROW(BGP_SESSION_NEEDED, "bgp_session_needed", FINDING_OFFER, SEVERITY_ERROR, 0,
    "reference/bgp.md#what-the-status-detects",
    "There is no BGP session over IPv{family}, and the self-test through the router fails",
    "Repair that session. If one session carries both families, a client or a passed self-test "
    "ends this problem; see doc/how-to/bgp.md")

/* -- Members, and the cluster ---------------------------------------------- */

ROW(LBTRAFFICD_STOPPED, "lbtrafficd_stopped", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "how-to/members.md#add-a-witness",
    "lbtrafficd doesn't run on {member}, which can't take addresses",
    "Run `systemctl restart lbtrafficd` on {member}, and see its log. For a member that only "
    "votes, see doc/how-to/members.md")
ROW(LBTRAFFICD_MISSING, "lbtrafficd_missing", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "getting-started/install.md", "lbtrafficd doesn't run on {member}, which can't take addresses",
    "Install lbstate-traffic on {member}, and start lbtrafficd")
ROW(LBTRAFFICD_MISSING_IN_PAIR, "lbtrafficd_missing_in_pair", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "how-to/members.md#add-a-witness",
    "lbtrafficd doesn't run on {member}, which can't take addresses",
    "Install lbstate-traffic on {member}, and start lbtrafficd. If {member} only votes, run `lbctl "
    "cluster remove {member}` instead: its failure would stop writes")
ROW(LBTRAFFICD_SENDS_NO_REPORT, "lbtrafficd_sends_no_report", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/status.md#without-a-quorum",
    "{member} was just heard on the link, but sends no report: what it finds now is unknown",
    "If {member} is still up, run `lbctl status` there")
ROW(LBTRAFFICD_OUTDATED, "lbtrafficd_outdated", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "how-to/upgrade.md", "lbtrafficd on {member} isn't upgraded yet, and knows fewer settings",
    "Upgrade the packages lbctl, lbstate and lbstate-traffic on {member}")
ROW(LBSTATED_SILENT, "lbstated_silent", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "how-to/replace-node.md", "lbstated on {member} doesn't answer",
    "{advice}; `lbctl cluster list` has details. If it is lost for good, or "
    "has lost its state, see doc/how-to/replace-node.md")
ROW(MEMBER_CLONED, "member_cloned", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/cluster.md#states", "Two servers run as {member}, which can lose writes",
    "Stop the clone, and move its state directory aside. The leader's log has both addresses")
ROW(LBSTATED_OUTDATED, "lbstated_outdated", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/releases.md#the-schema",
    "lbstated on {member} is too old for the schema of the database, so the member is blocked",
    "Upgrade the packages on {member}")
ROW(MEMBER_BLOCKED, "member_blocked", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/cluster.md#states", "{member} is blocked. {reason}",
    "See `lbctl cluster list`, and `journalctl -u lbstated` on {member}")
ROW(DISK_LOW, "disk_low", FINDING_MEMBER, SEVERITY_WARNING, 0, "how-to/recovery.md#full-disk",
    "The disk of the state directory on {member} is nearly full", "Free some space there")
ROW(DISK_FULL, "disk_full", FINDING_MEMBER, SEVERITY_WARNING, 0, "how-to/recovery.md#full-disk",
    "The disk of the state directory on {member} is full, so it can't store changes",
    "Free some space or inodes there")
ROW(DISK_READ_ONLY, "disk_read_only", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/daemons.md#what-may-be-missing-at-a-start",
    "The state directory on {member} is read-only, so it can't store changes",
    "Check the file system, mount it for writing, and restart lbstated")
ROW(CLUSTER_LISTENER_DOWN, "cluster_listener_down", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/daemons.md#what-may-be-missing-at-a-start",
    "lbstated on {member} takes no part in the cluster. {reason}",
    "Give the node that address, or free the port; `ss -ltnp` shows who has it. If the address has "
    "changed, set cluster-address. On a clone of a member, stop both daemons")
ROW(CLUSTER_PORT_BLOCKED, "cluster_port_blocked", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/daemons.md#ports",
    "New connections to the cluster port of {member}, {address}, fail. So the members can't "
    "reconnect after a restart",
    "Open TCP port {port_number} for the other members in the firewall of {member}. If it is open, "
    "run `lbctl status` there")
ROW(CLUSTER_PORT_CONFLICT, "cluster_port_conflict", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/daemons.md#ports",
    "{setting} on {member} tells another server to listen on the cluster port. At the next boot, "
    "either that server or lbstated won't get the port",
    "Give that server another port or address, or lbstated with `lbctl cluster move`")
ROW(CLUSTER_PORT_TAKEN, "cluster_port_taken", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/daemons.md#ports",
    "Another server answers at the cluster port of {member}, {address}",
    "Give that server another port or address; `ss -ltnp` on {member} names it")
ROW(LBSTATED_METRICS_DOWN, "lbstated_metrics_down", FINDING_METRICS, SEVERITY_WARNING, 0,
    "reference/daemons.md#what-may-be-missing-at-a-start",
    "lbstated on {member} serves no metrics. {reason}",
    "Give the node that address, free the port, or correct metrics-address")
ROW(SINGLE_VOTER, "single_voter", FINDING_MEMBER, SEVERITY_WARNING, 0,
    "reference/cluster.md#evacuation",
    "{member} is evacuated and has no vote, so {voter} alone confirms changes. Those that {member} "
    "hasn't copied yet are on one disk",
    "Run `lbctl cluster restore {member}` after the maintenance")
ROW(NO_MAJORITY, "no_majority", FINDING_CLUSTER, SEVERITY_WARNING, 0,
    "reference/cluster.md#without-a-quorum",
    "No leader answered in time, and this member reaches {count} of {total} members. Without a "
    "majority no record can change, and addresses leave only a holder that is silent or has lost "
    "its backends",
    "Start the missing members, or ask them for the status if they are only cut off. See "
    "doc/how-to/recovery.md if they are lost for good")
ROW(NO_LEADER, "no_leader", FINDING_CLUSTER, SEVERITY_WARNING, 0,
    "reference/cluster.md#time-to-elect-a-leader",
    "No leader answered in time, and this member reaches {count} of {total} members. Without a "
    "leader no record can change, and addresses leave only a holder that is silent or has lost its "
    "backends",
    "Ask again in a moment. If it lasts, look at the members' logs, load and disks")
ROW(COPY_IN_TROUBLE, "copy_in_trouble", FINDING_COPY, SEVERITY_WARNING, 0, "how-to/damage.md",
    "{reason}", "Run `lbctl cluster verify`, and see doc/how-to/damage.md")
ROW(DATABASE_NEARLY_FULL, "database_nearly_full", FINDING_DATABASE, SEVERITY_WARNING, 0,
    "how-to/recovery.md#full-database",
    "The database has {size} MiB, and its limit is {size_limit} MiB. It is nearly full",
    "Delete records, or raise database-size-limit in lbstated.conf")
ROW(DATABASE_FULL, "database_full", FINDING_DATABASE, SEVERITY_WARNING, 0,
    "how-to/recovery.md#full-database",
    "The database has {size} MiB, and its limit is {size_limit} MiB. It is full: new records are "
    "refused",
    "Delete records, or raise database-size-limit in lbstated.conf")
ROW(SHRINKING_STOPPED, "shrinking_stopped", FINDING_DATABASE, SEVERITY_WARNING, 0,
    "how-to/damage.md#the-shrinking-has-stopped",
    "The database no longer shrinks, because a step has failed its check. The step wasn't "
    "committed",
    "Run `lbctl cluster verify`, make a backup, and report the error in the leader's log")
ROW(BACKENDS_OVERDUE, "backends_overdue", FINDING_BACKENDS, SEVERITY_WARNING, 0,
    "reference/leases.md#expiry",
    "Backends haven't renewed their leases{details}. They stay, because no other backend renews "
    "either",
    "Check that the services run, reach the API and have a valid certificate. Remove a backend "
    "that is gone with `lbctl lb backend remove`")
ROW(SERVER_CERTIFICATE_EXPIRES, "server_certificate_expires", FINDING_CERTIFICATE, SEVERITY_WARNING,
    0, "reference/https.md#the-servers-certificate",
    "The server's certificate expires within {count} days",
    "Renew it with the same key, and run `lbctl cluster update-certificate`")
ROW(SERVER_CERTIFICATE_EXPIRED, "server_certificate_expired", FINDING_CERTIFICATE, SEVERITY_WARNING,
    0, "reference/https.md#the-servers-certificate", "The server's certificate has expired",
    "Renew it with the same key, and run `lbctl cluster update-certificate`")
ROW(CLIENT_CERTIFICATE_EXPIRES, "client_certificate_expires", FINDING_CERTIFICATE, SEVERITY_WARNING,
    0, "reference/rights.md#tokens-and-certificates",
    "The certificate of a client expires within {count} days",
    "Find it with `lbctl trust list`. Trust a new one, and remove the old one")
ROW(CLIENT_CERTIFICATE_EXPIRED, "client_certificate_expired", FINDING_CERTIFICATE, SEVERITY_WARNING,
    0, "reference/rights.md#tokens-and-certificates", "The certificate of a client has expired",
    "Find it with `lbctl trust list`. Trust a new one, and remove the old one")
