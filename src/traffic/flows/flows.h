/* flows.h - the kernel's connection tracking. The functions block, and have the errors of
 * nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_FLOWS_H
#define LBSTATE_TRAFFIC_FLOWS_H

#include "traffic/kernel/nat.h"
#include "traffic/kernel/nfnetlink.h"

/* The kernel passes over its table once for each address, at about a tenth of the cost of reading it. */
#define FLOWS_SCOPE_IPV4_MAX 4

/* The flows that are read. Zeroed, it has none. */
struct flows_scope {
    bool has_all;
    bool has_ipv6;
    struct ip ipv4[FLOWS_SCOPE_IPV4_MAX];
    size_t n_ipv4;
};

/* Adds the flows whose clients send to ADDRESS, and maybe others. Add each address only once. Pure. */
void flows_scope_add(struct flows_scope *scope, const struct ip *address);

/* Calls KEEPS for each flow of the network namespace, and deletes the flow if it returns false. */
MUST_CHECK int flows_filter(bool (*keeps)(void *data, const struct flow *flow), void *data,
                            struct error *error);

/* As flows_filter(), for the flows of SCOPE. If LOOSENS returns true for a TCP flow that stays, the kernel
 * no longer checks its sequence numbers. */
MUST_CHECK int flows_sweep(const struct flows_scope *scope,
                           bool (*keeps)(void *data, const struct flow *flow),
                           bool (*loosens)(void *data, const struct flow *flow), void *data,
                           struct error *error);

/* Calls REPORTS for each flow of SCOPE. If it returns true, the kernel sends an event about the flow to the
 * programs that follow the flows. The flow stays as it is. */
MUST_CHECK int flows_report(const struct flows_scope *scope,
                            bool (*reports)(void *data, const struct flow *flow), void *data,
                            struct error *error);

/* As flows_filter(), but looks up only the flows that have the protocol, the client and the destination
 * of one of the N_KEYS KEYS. So its time doesn't depend on the size of the table. It finds no flow that
 * a firewall has put into a zone. */
MUST_CHECK int flows_filter_some(const struct flow *keys, size_t n_keys,
                                 bool (*keeps)(void *data, const struct flow *flow), void *data,
                                 struct error *error);

/* Gets how many new flows the kernel has dropped, and how many unanswered ones it has deleted to
 * make room. The counters wrap. */
MUST_CHECK int flows_count_losses(uint32_t *ret_n_dropped, uint32_t *ret_n_evicted,
                                  struct error *error);

/* Gets the first of these through SOCKET. This doesn't block, as closing a socket may. */
MUST_CHECK int flows_count_drops(struct mnl_socket *socket, uint32_t *ret_n_dropped,
                                 struct error *error);

/* Checks that the kernel answers requests about flows. */
MUST_CHECK int flows_check(struct error *error);

#endif
