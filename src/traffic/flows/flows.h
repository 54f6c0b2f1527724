/* flows.h - reads and deletes the kernel's conntrack entries. The functions block, and fail with
 * the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_FLOWS_H
#define LBSTATE_TRAFFIC_FLOWS_H

#include "traffic/kernel/nat.h"
#include "traffic/kernel/nfnetlink.h"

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

/* Adds the flows to the listen ADDRESS, and maybe others, to SCOPE. Add an address once. Pure. */
void flows_scope_add(struct flows_scope *scope, const struct ip *address);

/* Calls KEEPS for each flow of the network namespace, and deletes those for which it is false. */
MUST_CHECK int flows_filter(bool (*keeps)(void *data, const struct flow *flow), void *data,
                            struct error *error);

/* As flows_filter(), for the flows of SCOPE. If LOOSENS returns true for a TCP flow that stays, the
 * kernel stops checking that flow's sequence numbers. LOOSENS may be NULL. */
MUST_CHECK int flows_sweep(const struct flows_scope *scope,
                           bool (*keeps)(void *data, const struct flow *flow),
                           bool (*loosens)(void *data, const struct flow *flow), void *data,
                           struct error *error);

/* Calls REPORTS for each flow of SCOPE. If REPORTS returns true, the kernel sends a conntrack event
 * for the flow to listeners such as conntrackd. The flow doesn't change. */
MUST_CHECK int flows_report(const struct flows_scope *scope,
                            bool (*reports)(void *data, const struct flow *flow), void *data,
                            struct error *error);

/* As flows_filter(), but looks up only the flows whose protocol, client and destination match one
 * of KEYS, so the time doesn't depend on the size of the table. Misses the flows that a firewall
 * has put into a conntrack zone. */
MUST_CHECK int flows_filter_some(const struct flow *keys, size_t n_keys,
                                 bool (*keeps)(void *data, const struct flow *flow), void *data,
                                 struct error *error);

/* Gets how many new flows the kernel has dropped, and how many unanswered flows it has evicted to
 * make room. The counters wrap. */
MUST_CHECK int flows_count_losses(uint32_t *ret_n_dropped, uint32_t *ret_n_evicted,
                                  struct error *error);

/* Gets how many new flows the kernel has dropped. Uses the caller's SOCKET, and doesn't block. */
MUST_CHECK int flows_count_drops(struct mnl_socket *socket, uint32_t *ret_n_dropped,
                                 struct error *error);

/* Succeeds if the kernel answers ctnetlink requests. */
MUST_CHECK int flows_check(struct error *error);

#endif
