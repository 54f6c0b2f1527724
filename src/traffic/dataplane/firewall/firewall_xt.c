/* Converts the match and target extensions of iptables into tests and actions. */
#include "traffic/dataplane/firewall/firewall_rules.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/xt_CT.h>
#include <linux/netfilter/xt_addrtype.h>
#include <linux/netfilter/xt_conntrack.h>
#include <linux/netfilter/xt_multiport.h>
#include <linux/netfilter/xt_state.h>
#include <linux/netfilter/xt_tcpudp.h>
#include <linux/rtnetlink.h>
#include <string.h>

union info {
    struct xt_conntrack_mtinfo2 conntrack; /* Revision 3 begins with the same fields. */
    struct xt_state_info state;
    struct xt_tcp tcp;
    struct xt_udp udp;
    struct xt_multiport_v1 multiport;
    struct xt_addrtype_info_v1 addrtype;
};

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static void add_any_bit(struct firewall *firewall, size_t offset, uint32_t bits, bool is_inverted)
{
    firewall_add_equality(firewall, offset, sizeof(bits), &(uint32_t){0}, &bits, !is_inverted);
}

static void add_port_range(struct firewall *firewall, struct firewall_test *test, uint16_t first,
                           uint16_t last)
{
    firewall_add_range(firewall, test, &(uint16_t){htons(first)}, &(uint16_t){htons(last)});
}

static void add_ports(struct firewall *firewall, size_t at, const uint16_t ports[2],
                      bool is_inverted)
{
    struct firewall_test test = firewall_make_test(IMAGE_AT(transport) + at, sizeof(ports[0]));

    if (ports[0] != 0 || ports[1] != UINT16_MAX || is_inverted) {
        test.is_inverted = is_inverted;
        add_port_range(firewall, &test, ports[0], ports[1]);
        firewall_add_test(firewall, &test);
    }
}

static void add_tcp(struct firewall *firewall, const struct xt_tcp *tcp)
{
    add_ports(firewall, SOURCE_PORT_AT, tcp->spts, (tcp->invflags & XT_TCP_INV_SRCPT) != 0);
    add_ports(firewall, DESTINATION_PORT_AT, tcp->dpts, (tcp->invflags & XT_TCP_INV_DSTPT) != 0);
    firewall_add_equality(firewall, IMAGE_AT(transport) + TCP_FLAGS_AT, 1, &tcp->flg_cmp,
                          &tcp->flg_mask, (tcp->invflags & XT_TCP_INV_FLAGS) != 0);
    if (tcp->option != 0) {
        firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
    }
}

static void add_udp(struct firewall *firewall, const struct xt_udp *udp)
{
    add_ports(firewall, SOURCE_PORT_AT, udp->spts, (udp->invflags & XT_UDP_INV_SRCPT) != 0);
    add_ports(firewall, DESTINATION_PORT_AT, udp->dpts, (udp->invflags & XT_UDP_INV_DSTPT) != 0);
}

static void add_multiport(struct firewall *firewall, const struct xt_multiport_v1 *multiport)
{
    size_t at = multiport->flags == XT_MULTIPORT_SOURCE ? SOURCE_PORT_AT : DESTINATION_PORT_AT;
    struct firewall_test test = firewall_make_test(IMAGE_AT(transport) + at, sizeof(uint16_t));

    test.is_inverted = multiport->invert != 0;
    for (size_t i = 0; i < multiport->count && i < XT_MULTI_PORTS; i++) {
        uint16_t first = multiport->ports[i];

        i += multiport->pflags[i] != 0 && i + 1 < XT_MULTI_PORTS;
        add_port_range(firewall, &test, first, multiport->ports[i]);
    }
    firewall_add_test(firewall, &test);
}

static void add_conntrack(struct firewall *firewall, const struct xt_conntrack_mtinfo2 *match)
{
    unsigned others =
        match->match_flags &
        ~(unsigned)(XT_CONNTRACK_STATE | XT_CONNTRACK_STATE_ALIAS | XT_CONNTRACK_ORIGDST);

    if ((match->match_flags & XT_CONNTRACK_STATE) != 0) {
        add_any_bit(firewall, IMAGE_AT(xt_state), match->state_mask,
                    (match->invert_flags & XT_CONNTRACK_STATE) != 0);
    }
    if ((match->match_flags & XT_CONNTRACK_ORIGDST) != 0) {
        firewall_add_equality(firewall, IMAGE_AT(original_address), sizeof(match->origdst_addr),
                              &match->origdst_addr, &match->origdst_mask,
                              (match->invert_flags & XT_CONNTRACK_ORIGDST) != 0);
    }
    if (others != 0) {
        firewall_add_opaque(
            firewall, (others & XT_CONNTRACK_ORIGSRC) != 0 ? IMAGE_AT(client) : IMAGE_AT(opaque),
            false);
    }
}

static void add_addrtype(struct firewall *firewall, const struct xt_addrtype_info_v1 *match)
{
    struct firewall_test test = firewall_make_test(IMAGE_AT(route_type), sizeof(uint32_t));

    if (match->source != 0) {
        firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
    }
    if (match->dest != 0) {
        test.is_inverted = (match->flags & XT_ADDRTYPE_INVERT_DEST) != 0;
        test.is_opaque =
            (match->flags & (XT_ADDRTYPE_LIMIT_IFACE_IN | XT_ADDRTYPE_LIMIT_IFACE_OUT)) != 0;
        for (uint32_t type = RTN_UNICAST; type <= RTN_LOCAL; type++) {
            if ((match->dest & 1U << type) != 0) {
                firewall_add_range(firewall, &test, &type, &type);
            }
        }
        firewall_add_test(firewall, &test);
    }
}

void firewall_add_xt_match(struct firewall *firewall, const char *name, unsigned revision,
                           const void *info, size_t size)
{
    static const char *const about_clients[] = {
        "connlimit", "hashlimit", "iprange", "mac", "recent", "rpfilter", "rt", "set", NULL};
    union info copy;

    memset(&copy, 0, sizeof(copy));
    memcpy(&copy, info, size < sizeof(copy) ? size : sizeof(copy));
    if (strcmp(name, "conntrack") == 0 && (revision == 2 || revision == 3)) {
        add_conntrack(firewall, &copy.conntrack);
    } else if (strcmp(name, "state") == 0 && revision == 0) {
        add_any_bit(firewall, IMAGE_AT(state), copy.state.statemask, false);
    } else if (strcmp(name, "tcp") == 0 && revision == 0) {
        add_tcp(firewall, &copy.tcp);
    } else if (strcmp(name, "udp") == 0 && revision == 0) {
        add_udp(firewall, &copy.udp);
    } else if (strcmp(name, "multiport") == 0 && revision == 1 &&
               copy.multiport.flags != XT_MULTIPORT_EITHER) {
        add_multiport(firewall, &copy.multiport);
    } else if (strcmp(name, "addrtype") == 0 && revision == 1) {
        add_addrtype(firewall, &copy.addrtype);
    } else if (strcmp(name, "limit") == 0) {
        firewall_add_opaque(firewall, IMAGE_AT(client), true);
    } else if (is_among(name, about_clients)) {
        firewall_add_opaque(firewall, IMAGE_AT(client), false);
    } else if (strcmp(name, "comment") != 0) {
        firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
    }
}

enum firewall_action firewall_get_xt_action(const char *name, const void *info, size_t size)
{
    static const char *const harmless[] = {"AUDIT", "CHECKSUM", "CLASSIFY", "DSCP",   "HL",
                                           "LOG",   "NFLOG",    "SET",      "TCPMSS", "TOS",
                                           "TRACE", "TTL",      NULL};
    uint16_t flags = 0;

    if (strcmp(name, "CT") == 0 && size >= sizeof(flags)) {
        memcpy(&flags, info, sizeof(flags));
        return (flags & XT_CT_NOTRACK) != 0 ? ACTION_UNTRACK : ACTION_NONE;
    }
    if (strcmp(name, "NOTRACK") == 0) {
        return ACTION_UNTRACK;
    }
    if (strcmp(name, "DNAT") == 0) {
        return ACTION_TRANSLATE;
    }
    if (strcmp(name, "REJECT") == 0) {
        return ACTION_DROP;
    }
    if (strcmp(name, "MARK") == 0 || strcmp(name, "CONNMARK") == 0) {
        return ACTION_MARK;
    }
    return is_among(name, harmless) ? ACTION_NONE : ACTION_UNKNOWN;
}

/* Parses the INFO of a DNAT target of revision 1 or 2. iptables no longer uses revision 0. */
struct probe_target firewall_get_xt_destination(uint8_t family, const void *info, size_t size)
{
    struct probe_target destination = {.address.family = family == NFPROTO_IPV4 ? 4 : 6};
    struct nf_nat_range range = {0};

    if (size >= sizeof(range)) {
        memcpy(&range, info, sizeof(range));
    }
    if ((range.flags & NF_NAT_RANGE_MAP_IPS) != 0) {
        memcpy(destination.address.bytes, &range.min_addr, family == NFPROTO_IPV4 ? 4 : 16);
        destination.port = ntohs(range.min_proto.all);
    }
    return destination;
}
