#include "traffic/flows/flows.h"

#include "traffic/kernel/nfnetlink.h"
#include "traffic/net/trial_mark.h"

#include <arpa/inet.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack_tcp.h>
#include <stdalign.h>
#include <string.h>

/* A bit of CTA_FILTER_ORIG_FLAGS. The kernel's headers don't export it. */
#define FILTER_BY_DESTINATION (1U << 1)

enum change { CHANGE_DELETE, CHANGE_LOOSEN, CHANGE_NOTHING };

/* The callbacks for one dump of the flows. Each callback may be NULL. */
struct filter {
    bool (*keeps)(void *data, const struct flow *flow);
    bool (*loosens)(void *data, const struct flow *flow);
    bool (*reports)(void *data, const struct flow *flow);
    void *data;
    /* A second socket for deleting and changing flows, because the dump occupies the first. */
    struct mnl_socket *deleter;
    struct error *error; /* The first error of the dump's callbacks. */
};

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
        .left_s = nfct_get_attr_u32(entry, ATTR_TIMEOUT),
    };
}

static void put_liberal_flags(struct nlmsghdr *request)
{
    const uint8_t flags[] = {IP_CT_TCP_FLAG_BE_LIBERAL,
                             IP_CT_TCP_FLAG_BE_LIBERAL}; /* struct nf_ct_tcp_flags: flags, mask. */
    struct nlattr *info = mnl_attr_nest_start(request, CTA_PROTOINFO);
    struct nlattr *tcp = mnl_attr_nest_start(request, CTA_PROTOINFO_TCP);

    mnl_attr_put(request, CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, sizeof(flags), flags);
    mnl_attr_put(request, CTA_PROTOINFO_TCP_FLAGS_REPLY, sizeof(flags), flags);
    mnl_attr_nest_end(request, tcp);
    mnl_attr_nest_end(request, info);
}

/* Applies CHANGE to the flow in MESSAGE. CTA_ID protects a newer flow with the same tuple from
 * deletion. CHANGE_NOTHING is an empty update, for which the kernel still sends an event. */
static void change_flow(struct filter *filter, const struct nlmsghdr *message, enum change change)
{
    const bool deletes = change == CHANGE_DELETE;
    static const uint16_t copied[] = {CTA_TUPLE_ORIG, CTA_ZONE, CTA_ID};
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request = nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK,
                                               deletes ? IPCTNL_MSG_CT_DELETE : IPCTNL_MSG_CT_NEW,
                                               nfnetlink_get_family(message), NLM_F_ACK);

    for (size_t i = 0; i < sizeof(copied) / sizeof(copied[0]); i++) {
        const struct nlattr *attribute = nfnetlink_find(message, copied[i]);
        bool is_copied =
            attribute != NULL && mnl_attr_put_check(request, sizeof(buffer), attribute->nla_type,
                                                    mnl_attr_get_payload_len(attribute),
                                                    mnl_attr_get_payload(attribute));

        if (!is_copied && copied[i] == CTA_TUPLE_ORIG) {
            /* Without a tuple, the request would delete all flows. */
            error_set(filter->error, ERROR_IO, "netfilter: a flow has no tuple");
            return;
        }
    }
    if (change == CHANGE_LOOSEN) {
        put_liberal_flags(request);
    }
    if (nfnetlink_request(filter->deleter, request, NULL, NULL, filter->error) == ERROR_NOT_FOUND) {
        error_clear(filter->error);
    }
}

static void filter_message(void *data, const struct nlmsghdr *message)
{
    struct filter *filter = data;
    struct nf_conntrack *entry;

    if (filter->error->code != ERROR_NONE) {
        return;
    }
    entry = nfct_new();
    if (entry == NULL) {
        error_no_memory(filter->error);
        return;
    }
    if (nfct_nlmsg_parse(message, entry) < 0) {
        error_set(filter->error, ERROR_IO, "netfilter: a flow can't be parsed");
    } else {
        struct flow flow = get_flow(entry);

        if (filter->keeps != NULL && !filter->keeps(filter->data, &flow)) {
            change_flow(filter, message, CHANGE_DELETE);
        } else if (flow.protocol == IPPROTO_TCP && filter->loosens != NULL &&
                   (nfct_get_attr_u8(entry, ATTR_TCP_FLAGS_ORIG) & IP_CT_TCP_FLAG_BE_LIBERAL) ==
                       0 &&
                   filter->loosens(filter->data, &flow)) {
            change_flow(filter, message, CHANGE_LOOSEN);
        } else if (filter->reports != NULL && filter->reports(filter->data, &flow)) {
            change_flow(filter, message, CHANGE_NOTHING);
        }
    }
    nfct_destroy(entry);
}

static int dump(unsigned type, void (*on_message)(void *data, const struct nlmsghdr *message),
                void *data, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, type, AF_UNSPEC, NLM_F_DUMP);
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    if (code == ERROR_NONE) {
        code = nfnetlink_request(socket, request, on_message, data, error);
    }
    nfnetlink_close(socket);
    return code;
}

/* Linux 6.1 inverts a filter's comparison of IPv6 addresses, so IPv6 is selected as a whole. */
void flows_scope_add(struct flows_scope *scope, const struct ip *address)
{
    if (address->family == 6) {
        scope->has_ipv6 = true;
    } else if (scope->n_ipv4 < FLOWS_SCOPE_IPV4_MAX) {
        scope->ipv4[scope->n_ipv4++] = *address;
    } else {
        scope->has_all = true;
    }
}

static void put_destination_filter(struct nlmsghdr *request, const struct ip *ipv4)
{
    struct nlattr *tuple = mnl_attr_nest_start(request, CTA_TUPLE_ORIG);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);

    mnl_attr_put(request, CTA_IP_V4_DST, 4, ipv4->bytes);
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, tuple);
    part = mnl_attr_nest_start(request, CTA_FILTER);
    mnl_attr_put_u32(request, CTA_FILTER_ORIG_FLAGS, FILTER_BY_DESTINATION);
    mnl_attr_put_u32(request, CTA_FILTER_REPLY_FLAGS, 0);
    mnl_attr_nest_end(request, part);
}

/* Dumps the flows of FAMILY through FILTER. If IPV4 isn't NULL, only flows to that address. */
static int read_flows(struct mnl_socket *socket, uint8_t family, const struct ip *ipv4,
                      struct filter *filter, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET, family, NLM_F_DUMP);

    if (ipv4 != NULL) {
        put_destination_filter(request, ipv4);
    }
    return nfnetlink_request(socket, request, filter_message, filter, error);
}

static int read_scope(const struct flows_scope *scope, struct filter filter, struct error *error)
{
    struct error first = ERROR_INIT;
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&filter.deleter, error);

    filter.error = &first;
    code = code != ERROR_NONE ? code : nfnetlink_open(&socket, error);
    for (size_t i = 0; code == ERROR_NONE && !scope->has_all && i < scope->n_ipv4; i++) {
        code = read_flows(socket, AF_INET, &scope->ipv4[i], &filter, error);
    }
    if (code == ERROR_NONE && (scope->has_all || scope->has_ipv6)) {
        code = read_flows(socket, scope->has_all ? AF_UNSPEC : AF_INET6, NULL, &filter, error);
    }
    if (code == ERROR_NONE && first.code != ERROR_NONE) {
        *error = first;
        code = (int)first.code;
    }
    nfnetlink_close(socket);
    nfnetlink_close(filter.deleter);
    return code;
}

int flows_filter(bool (*keeps)(void *data, const struct flow *flow), void *data,
                 struct error *error)
{
    return flows_sweep(&(struct flows_scope){.has_all = true}, keeps, NULL, data, error);
}

int flows_sweep(const struct flows_scope *scope, bool (*keeps)(void *data, const struct flow *flow),
                bool (*loosens)(void *data, const struct flow *flow), void *data,
                struct error *error)
{
    return read_scope(scope, (struct filter){.keeps = keeps, .loosens = loosens, .data = data},
                      error);
}

int flows_report(const struct flows_scope *scope,
                 bool (*reports)(void *data, const struct flow *flow), void *data,
                 struct error *error)
{
    return read_scope(scope, (struct filter){.reports = reports, .data = data}, error);
}

static void put_tuple(struct nlmsghdr *request, const struct flow *key)
{
    const bool is_ipv4 = key->address.family == 4;
    struct nlattr *tuple = mnl_attr_nest_start(request, CTA_TUPLE_ORIG);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);

    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, is_ipv4 ? 4 : 16,
                 key->client.bytes);
    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, is_ipv4 ? 4 : 16,
                 key->address.bytes);
    mnl_attr_nest_end(request, part);
    part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(request, CTA_PROTO_NUM, key->protocol);
    mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, htons(key->client_port));
    mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, htons(key->port));
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, tuple);
}

/* Passes the flow with the tuple of KEY through FILTER. A missing flow is no error. */
static int look_up(struct mnl_socket *socket, const struct flow *key, struct filter *filter,
                   struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET,
                        key->address.family == 4 ? AF_INET : AF_INET6, NLM_F_ACK);
    int code;

    put_tuple(request, key);
    code = nfnetlink_request(socket, request, filter_message, filter, error);
    if (code == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    return code;
}

int flows_filter_some(const struct flow *keys, size_t n_keys,
                      bool (*keeps)(void *data, const struct flow *flow), void *data,
                      struct error *error)
{
    struct error first = ERROR_INIT;
    struct filter filter = {.keeps = keeps, .data = data, .error = &first};
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&filter.deleter, error);

    code = code != ERROR_NONE ? code : nfnetlink_open(&socket, error);
    for (size_t i = 0; i < n_keys && code == ERROR_NONE; i++) {
        code = look_up(socket, &keys[i], &filter, error);
    }
    if (code == ERROR_NONE && first.code != ERROR_NONE) {
        *error = first;
        code = (int)first.code;
    }
    nfnetlink_close(socket);
    nfnetlink_close(filter.deleter);
    return code;
}

static void add_losses(void *data, const struct nlmsghdr *message)
{
    static const uint16_t types[] = {CTA_STATS_DROP, CTA_STATS_EARLY_DROP};
    uint32_t *sums = data;

    for (size_t i = 0; i < 2; i++) {
        const struct nlattr *counter = nfnetlink_find(message, types[i]);

        sums[i] += counter == NULL ? 0 : ntohl(mnl_attr_get_u32(counter));
    }
}

int flows_count_losses(uint32_t *ret_n_dropped, uint32_t *ret_n_evicted, struct error *error)
{
    uint32_t sums[2] = {0};
    int code = dump(IPCTNL_MSG_CT_GET_STATS_CPU, add_losses, sums, error);

    if (code == ERROR_NONE) {
        *ret_n_dropped = sums[0];
        *ret_n_evicted = sums[1];
    }
    return code;
}

int flows_count_drops(struct mnl_socket *socket, uint32_t *ret_n_dropped, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request = nfnetlink_begin(
        buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET_STATS_CPU, AF_UNSPEC, NLM_F_DUMP);
    uint32_t sums[2] = {0};
    int code = nfnetlink_request(socket, request, add_losses, sums, error);

    if (code == ERROR_NONE) {
        *ret_n_dropped = sums[0];
    }
    return code;
}

int flows_check(struct error *error)
{
    return dump(IPCTNL_MSG_CT_GET_STATS_CPU, NULL, NULL, error);
}
