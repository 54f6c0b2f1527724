#include "traffic/dataplane/flows/flows.h"

#include "traffic/dataplane/flows/flow_message.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/net/sysctl.h"

#include <arpa/inet.h>
#include <stdalign.h>

/* A bit of CTA_FILTER_ORIG_FLAGS. The kernel's headers don't export it. */
#define FILTER_BY_DESTINATION (1U << 1)

/* One call of flows_dump() or flows_look_up(). */
struct filter {
    const struct flows_visitor *visitor;
    struct mnl_socket *socket;
    /* A second socket for deleting and changing flows, because the dump occupies the first. */
    struct mnl_socket *deleter;
    struct error error; /* The first error of filter_message(). */
};

/* Applies VERDICT to the flow in MESSAGE. Another thread may have deleted that flow since, and the
 * client's repeated SYN may have made a new one. CTA_ID alone doesn't protect the new flow: it is a
 * hash of the original tuple and of the entry's place in memory, which the kernel reuses at once.
 * So the request names the flow by its reply tuple, which has the target. */
static void change_flow(struct filter *filter, const struct nlmsghdr *message,
                        enum flow_verdict verdict)
{
    const bool deletes = verdict >= FLOWS_DELETE_SILENTLY;
    struct error *error = &filter->error;
    static const uint16_t copied[] = {CTA_TUPLE_REPLY, CTA_ZONE, CTA_ID};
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

        if (!is_copied && copied[i] == CTA_TUPLE_REPLY) {
            /* Without a tuple, the request would delete all flows. */
            error_set(error, ERROR_IO, "netfilter: a flow has no tuple");
            return;
        }
    }
    if (verdict == FLOWS_LOOSEN) {
        flow_message_put_loose(request, 0);
    }
    if (nfnetlink_request(filter->deleter, request, NULL, NULL, error) == ERROR_NOT_FOUND) {
        error_clear(error);
    }
}

static void filter_message(void *data, const struct nlmsghdr *message)
{
    struct filter *filter = data;
    enum flow_verdict verdict;
    struct flow flow;

    if (filter->error.code != ERROR_NONE ||
        flow_message_parse(message, &flow, &filter->error) != ERROR_NONE) {
        return;
    }
    verdict = filter->visitor->visit(filter->visitor->data, &flow);
    if (verdict == FLOWS_LOOSEN ? flow.protocol == IPPROTO_TCP && !flow.is_loose
                                : verdict != FLOWS_KEEP) {
        change_flow(filter, message, verdict);
    }
}

/* Linux 6.1 inverts a filter's comparison of IPv6 addresses, so IPv6 is selected as a whole. */
void flows_scope_add(struct flows_scope *scope, const struct ip *address)
{
    for (size_t i = 0; i < scope->n_ipv4; i++) {
        if (ip_compare(&scope->ipv4[i], address) == 0) {
            return;
        }
    }
    if (address->family == 6) {
        scope->has_ipv6 = true;
    } else if (scope->n_ipv4 < FLOWS_SCOPE_IPV4_MAX) {
        scope->ipv4[scope->n_ipv4++] = *address;
    } else {
        scope->has_all = true;
    }
}

void flows_scope_merge(struct flows_scope *scope, const struct flows_scope *other)
{
    scope->has_all |= other->has_all;
    scope->has_ipv6 |= other->has_ipv6;
    for (size_t i = 0; i < other->n_ipv4; i++) {
        flows_scope_add(scope, &other->ipv4[i]);
    }
}

bool flows_scope_is_empty(const struct flows_scope *scope)
{
    return !scope->has_all && !scope->has_ipv6 && scope->n_ipv4 == 0;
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

static int open_filter(struct filter *filter, struct error *error)
{
    int code = nfnetlink_open(&filter->deleter, error);

    return code != ERROR_NONE ? code : nfnetlink_open(&filter->socket, error);
}

/* Returns CODE, or else the error of filter_message(). */
static int close_filter(struct filter *filter, int code, struct error *error)
{
    nfnetlink_close(filter->socket);
    nfnetlink_close(filter->deleter);
    if (code == ERROR_NONE && filter->error.code != ERROR_NONE) {
        *error = filter->error;
        return (int)error->code;
    }
    return code;
}

/* Dumps the flows of FAMILY through FILTER. If IPV4 isn't NULL, only flows to that address. */
static int read_flows(struct filter *filter, uint8_t family, const struct ip *ipv4,
                      struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET, family, NLM_F_DUMP);

    if (ipv4 != NULL) {
        put_destination_filter(request, ipv4);
    }
    return nfnetlink_request_until(filter->socket, request, filter_message, filter,
                                   filter->visitor->is_canceled, error);
}

int flows_dump(const struct flows_scope *scope, const struct flows_visitor *visitor,
               struct error *error)
{
    struct filter filter = {.visitor = visitor};
    int code = open_filter(&filter, error);

    for (size_t i = 0; code == ERROR_NONE && !scope->has_all && i < scope->n_ipv4; i++) {
        code = read_flows(&filter, AF_INET, &scope->ipv4[i], error);
    }
    if (code == ERROR_NONE && (scope->has_all || scope->has_ipv6)) {
        code = read_flows(&filter, scope->has_all ? AF_UNSPEC : AF_INET6, NULL, error);
    }
    return close_filter(&filter, code, error);
}

/* Passes the flow with the tuple of KEY through FILTER. A missing flow is no error. */
static int look_up(struct filter *filter, const struct flow *key, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET,
                        key->address.family == 4 ? AF_INET : AF_INET6, NLM_F_ACK);
    int code;

    flow_message_put_tuple(request, CTA_TUPLE_ORIG, key);
    if (key->zone != 0) {
        mnl_attr_put_u16(request, CTA_ZONE, htons(key->zone));
    }
    code = nfnetlink_request_until(filter->socket, request, filter_message, filter,
                                   filter->visitor->is_canceled, error);
    return sets_allow_missing(code, error);
}

int flows_look_up(const struct flow *keys, size_t n_keys, const struct flows_visitor *visitor,
                  struct error *error)
{
    struct filter filter = {.visitor = visitor};
    int code = open_filter(&filter, error);

    for (size_t i = 0; i < n_keys && code == ERROR_NONE; i++) {
        code = look_up(&filter, &keys[i], error);
    }
    return close_filter(&filter, code, error);
}

long flows_read_count(void)
{
    return sysctl_read("netfilter/nf_conntrack_count");
}

long flows_read_limit(void)
{
    return sysctl_read("netfilter/nf_conntrack_max");
}

uint32_t flows_read_timeout(const char *name, uint32_t default_s)
{
    const long timeout_s = sysctl_read("netfilter/nf_conntrack_%s", name);

    return timeout_s < 0 ? default_s : (uint32_t)timeout_s;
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

int flows_count_losses(struct mnl_socket *socket, uint32_t *ret_n_dropped, uint32_t *ret_n_evicted,
                       struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request = nfnetlink_begin(
        buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET_STATS_CPU, AF_UNSPEC, NLM_F_DUMP);
    struct mnl_socket *own = NULL;
    uint32_t sums[2] = {0};
    int code = socket != NULL ? ERROR_NONE : nfnetlink_open(&own, error);

    if (code == ERROR_NONE) {
        code = nfnetlink_request(socket != NULL ? socket : own, request, add_losses, sums, error);
    }
    nfnetlink_close(own);
    if (code == ERROR_NONE) {
        *ret_n_dropped = sums[0];
        *ret_n_evicted = sums[1];
    }
    return code;
}

int flows_check(struct error *error)
{
    return flows_count_losses(NULL, &(uint32_t){0}, &(uint32_t){0}, error);
}
