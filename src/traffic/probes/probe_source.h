/* probe_source.h - gives the packets of a probe a listen address as their source.
 *
 * No socket can receive for a listen address, because it is on no interface. So a probe is sent from
 * the node's address, and its conntrack flow is created beforehand, with SNAT to the listen
 * address. That needs no rule, and so costs other packets nothing. The NAT rules of other programs
 * don't apply to such a flow, just as they don't apply to a client's flow. */
#ifndef LBSTATE_TRAFFIC_PROBE_SOURCE_H
#define LBSTATE_TRAFFIC_PROBE_SOURCE_H

#include "traffic/model/catalog/probe_rules.h"
#include "traffic/net/probe_target.h"

/* The netlink socket that creates and deletes the flows. A zeroed struct is ready for use. */
struct probe_translator {
    struct mnl_socket *socket; /* Private. */
};

struct probe_source {
    struct ip address;
    struct probe_translator *translator;
};

/* A probe's flow, with its addresses before the translation. */
struct probe_flow {
    uint8_t protocol;
    struct probe_target local;
    struct probe_target target;
};

void probe_translator_close(struct probe_translator *translator);

/* Creates FLOW for the socket FD, and binds FD unless it has a port. Sets the local end of FLOW,
 * and replaces an earlier flow with the same ends. Returns PROBE_PENDING on success, and else the
 * probe's result. */
struct probe_result probe_source_begin(const struct probe_source *source, int fd,
                                       struct probe_flow *flow);

/* Deletes FLOW, so that the next socket with the same port isn't translated. */
void probe_source_end(const struct probe_source *source, const struct probe_flow *flow);

/* Deletes the conntrack flow from the UDP socket FD to TARGET, if TARGET is on this node. Before
 * lbstate's rules were loaded, another program's NAT rule may have redirected that flow. Probes
 * would keep it alive, and so test a path that clients don't take. A failure is only logged. */
void probe_source_forget_own(struct probe_translator *translator, int fd,
                             const struct probe_target *target);

#endif
