/* flows.h - reads and deletes the kernel's conntrack entries. The functions block, and fail with
 * the errors of nfnetlink.h. The daemon dumps and looks up flows through flow_reader.h. */
#ifndef LBSTATE_TRAFFIC_FLOWS_H
#define LBSTATE_TRAFFIC_FLOWS_H

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

/* Up to this many addresses each get their own dump of flows, at about a tenth of the cost of a
 * full dump. With more addresses, all flows are dumped. */
#define FLOWS_SCOPE_IPV4_MAX 4

/* Selects the flows that a dump reads. A zeroed struct selects none. */
struct flows_scope {
    bool has_all;
    bool has_ipv6;
    struct ip ipv4[FLOWS_SCOPE_IPV4_MAX];
    size_t n_ipv4;
};

/* What to do with a flow. If several modules judge it, the last of these values applies. */
enum flow_verdict {
    FLOWS_KEEP,
    FLOWS_LOOSEN, /* Stops the check of a TCP flow's sequence numbers. */
    FLOWS_DELETE_SILENTLY,
    FLOWS_DELETE, /* With flow_reader.h, both ends of an open TCP connection are reset, too. */
};

struct flows_visitor {
    enum flow_verdict (*visit)(void *data, const struct flow *flow);
    void *data;
    /* May be NULL. Another thread sets it to end the call soon, with ERROR_CANCELED. */
    const atomic_bool *is_canceled;
};

/* Adds the flows to the listen ADDRESS, and maybe others, to SCOPE. These three are pure. */
void flows_scope_add(struct flows_scope *scope, const struct ip *address);
void flows_scope_merge(struct flows_scope *scope, const struct flows_scope *other);
bool flows_scope_is_empty(const struct flows_scope *scope);

/* Shows VISITOR each flow of SCOPE, and applies its verdict. */
MUST_CHECK int flows_dump(const struct flows_scope *scope, const struct flows_visitor *visitor,
                          struct error *error);

/* As flows_dump(), but looks up only the flows whose zone, protocol, client and destination match
 * one of KEYS, in either direction. So the time doesn't depend on the size of the table. */
MUST_CHECK int flows_look_up(const struct flow *keys, size_t n_keys,
                             const struct flows_visitor *visitor, struct error *error);

/* Return how many flows the conntrack table holds, and may hold (0: no limit). -1: unknown. */
long flows_read_count(void);
long flows_read_limit(void);

/* Returns the sysctl nf_conntrack_NAME, or DEFAULT_S if it can't be read. */
uint32_t flows_read_timeout(const char *name, uint32_t default_s);

/* Gets how many new flows the kernel has dropped, and how many unanswered flows it has evicted to
 * make room. The counters wrap. Doesn't block with a SOCKET; if that is NULL, it opens one. */
MUST_CHECK int flows_count_losses(struct mnl_socket *socket, uint32_t *ret_n_dropped,
                                  uint32_t *ret_n_evicted, struct error *error);

/* Succeeds if the kernel answers ctnetlink requests. */
MUST_CHECK int flows_check(struct error *error);

#endif
