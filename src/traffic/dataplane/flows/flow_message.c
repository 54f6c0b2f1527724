#include "traffic/dataplane/flows/flow_message.h"

#include "base/xalloc.h"
#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/net/trial_mark.h"

#include <arpa/inet.h>
#include <string.h>

/* The window scale for a flow whose handshake the kernel hasn't seen. With too small a window, the
 * kernel would lose track of the acknowledgements, and then end an idle flow after 300 s. */
#define WIDEST_WINDOW_SCALE 14

#define N_LABELS 128

static struct ip get_address(const struct nf_conntrack *entry, enum nf_conntrack_attr ipv4,
                             enum nf_conntrack_attr ipv6)
{
    struct ip ip = {.family = nfct_get_attr_u8(entry, ATTR_L3PROTO) == AF_INET ? 4 : 6};
    const void *bytes = nfct_get_attr(entry, ip.family == 4 ? ipv4 : ipv6);

    if (bytes != NULL) {
        memcpy(ip.bytes, bytes, ip_size(&ip));
    }
    return ip;
}

static struct flow get_flow(const struct nf_conntrack *entry)
{
    uint8_t state = nfct_get_attr_u8(entry, ATTR_TCP_STATE);
    uint16_t client_port = ntohs(nfct_get_attr_u16(entry, ATTR_ORIG_PORT_SRC));
    bool is_trial = trial_has_port(client_port) && state < TCP_CONNTRACK_ESTABLISHED;
    bool is_loose = (nfct_get_attr_u8(entry, ATTR_TCP_FLAGS_ORIG) & IP_CT_TCP_FLAG_BE_LIBERAL) != 0;
    const int flags =
        nfct_get_attr_u8(entry, ATTR_TCP_FLAGS_ORIG) | nfct_get_attr_u8(entry, ATTR_TCP_FLAGS_REPL);
    const struct nfct_bitmask *labels = nfct_get_attr(entry, ATTR_CONNLABELS);

    return (struct flow){
        .protocol = nfct_get_attr_u8(entry, ATTR_L4PROTO),
        .client = get_address(entry, ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV6_SRC),
        .address = get_address(entry, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST),
        .port = ntohs(nfct_get_attr_u16(entry, ATTR_ORIG_PORT_DST)),
        .is_translated = (nfct_get_attr_u32(entry, ATTR_STATUS) & IPS_DST_NAT) != 0,
        .target = get_address(entry, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC),
        .target_port = ntohs(nfct_get_attr_u16(entry, ATTR_REPL_PORT_SRC)),
        .is_open = !is_trial && state != TCP_CONNTRACK_TIME_WAIT && state != TCP_CONNTRACK_CLOSE,
        .is_opening = state == TCP_CONNTRACK_SYN_SENT,
        .is_closed_by_target =
            (nfct_get_attr_u8(entry, ATTR_TCP_FLAGS_REPL) & IP_CT_TCP_FLAG_CLOSE_INIT) != 0,
        .client_port = client_port,
        .source = get_address(entry, ATTR_REPL_IPV4_DST, ATTR_REPL_IPV6_DST),
        .source_port = ntohs(nfct_get_attr_u16(entry, ATTR_REPL_PORT_DST)),
        .awaits_client = state == TCP_CONNTRACK_SYN_RECV,
        .is_unanswered = (nfct_get_attr_u32(entry, ATTR_STATUS) & IPS_SEEN_REPLY) == 0,
        .is_assured = (nfct_get_attr_u32(entry, ATTR_STATUS) & IPS_ASSURED) != 0,
        .is_trial = is_trial,
        .is_offloaded = (nfct_get_attr_u32(entry, ATTR_STATUS) & IPS_OFFLOAD) != 0,
        .start_s = (uint32_t)(nfct_get_attr_u64(entry, ATTR_TIMESTAMP_START) / 1000000000),
        .left_s = nfct_get_attr_u32(entry, ATTR_TIMEOUT),
        .zone = nfct_get_attr_u16(entry, ATTR_ZONE) | nfct_get_attr_u16(entry, ATTR_ORIG_ZONE),
        .mark = nfct_get_attr_u32(entry, ATTR_MARK),
        .tcp_state = state,
        .is_loose = is_loose,
        .is_young = labels != NULL && nfct_bitmask_test_bit(labels, FLOW_HINTS_YOUNG_LABEL),
        .is_provoked = labels != NULL && nfct_bitmask_test_bit(labels, RESETS_PROVOKED_LABEL),
        .has_unacknowledged = (flags & IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED) != 0,
        .is_inserted = is_loose &&
                       nfct_get_attr_u8(entry, ATTR_TCP_WSCALE_ORIG) == WIDEST_WINDOW_SCALE &&
                       nfct_get_attr_u8(entry, ATTR_TCP_WSCALE_REPL) == WIDEST_WINDOW_SCALE,
    };
}

int flow_message_parse(const struct nlmsghdr *message, struct flow *ret_flow, struct error *error)
{
    struct nf_conntrack *entry = xalloc_check(nfct_new());
    int code = ERROR_NONE;

    if (nfct_nlmsg_parse(message, entry) < 0) {
        code = error_set(error, ERROR_IO, "netfilter: a flow can't be parsed");
    } else {
        *ret_flow = get_flow(entry);
    }
    nfct_destroy(entry);
    return code;
}

void flow_message_put_tuple(struct nlmsghdr *request, uint16_t type, const struct flow *key)
{
    const bool is_ipv4 = key->address.family == 4;
    struct nlattr *tuple = mnl_attr_nest_start(request, type);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);

    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, ip_size(&key->address),
                 key->client.bytes);
    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, ip_size(&key->address),
                 key->address.bytes);
    mnl_attr_nest_end(request, part);
    part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(request, CTA_PROTO_NUM, key->protocol);
    mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, htons(key->client_port));
    mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, htons(key->port));
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, tuple);
}

void flow_message_put_nat(struct nlmsghdr *request, uint16_t type, const struct ip *address,
                          uint16_t port)
{
    struct nlattr *nat = mnl_attr_nest_start(request, type);
    struct nlattr *ports;

    mnl_attr_put(request, address->family == 4 ? CTA_NAT_V4_MINIP : CTA_NAT_V6_MINIP,
                 ip_size(address), address->bytes);
    ports = mnl_attr_nest_start(request, CTA_NAT_PROTO);
    mnl_attr_put_u16(request, CTA_PROTONAT_PORT_MIN, htons(port));
    mnl_attr_nest_end(request, ports);
    mnl_attr_nest_end(request, nat);
}

/* Also clears the flag for unacknowledged data, whose acknowledgement another node may have seen.
 * The flag limits the flow's timeout to 300 s. */
void flow_message_put_loose(struct nlmsghdr *request, uint8_t tcp_state)
{
    const uint8_t set = IP_CT_TCP_FLAG_BE_LIBERAL |
                        (tcp_state != 0 ? IP_CT_TCP_FLAG_WINDOW_SCALE : 0) |
                        (tcp_state == TCP_CONNTRACK_CLOSE ? IP_CT_TCP_FLAG_CLOSE_INIT : 0);
    /* A struct nf_ct_tcp_flags: the flags and their mask. */
    const uint8_t flags[] = {set, set | IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED};
    struct nlattr *info = mnl_attr_nest_start(request, CTA_PROTOINFO);
    struct nlattr *tcp = mnl_attr_nest_start(request, CTA_PROTOINFO_TCP);

    if (tcp_state != 0) {
        mnl_attr_put_u8(request, CTA_PROTOINFO_TCP_STATE, tcp_state);
        mnl_attr_put_u8(request, CTA_PROTOINFO_TCP_WSCALE_ORIGINAL, WIDEST_WINDOW_SCALE);
        mnl_attr_put_u8(request, CTA_PROTOINFO_TCP_WSCALE_REPLY, WIDEST_WINDOW_SCALE);
    }
    mnl_attr_put(request, CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, sizeof flags, flags);
    mnl_attr_put(request, CTA_PROTOINFO_TCP_FLAGS_REPLY, sizeof flags, flags);
    mnl_attr_nest_end(request, tcp);
    mnl_attr_nest_end(request, info);
}

void flow_message_put_label(struct nlmsghdr *request, unsigned label, bool is_set)
{
    const uint32_t none[N_LABELS / 32] = {0};
    uint32_t mask[N_LABELS / 32] = {0};

    mask[label / 32] = 1U << label % 32;
    mnl_attr_put(request, CTA_LABELS, sizeof mask, is_set ? mask : none);
    mnl_attr_put(request, CTA_LABELS_MASK, sizeof mask, mask);
}
