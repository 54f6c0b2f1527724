/* timeouts.h - how long the kernel keeps the flows of NAT (doc/reference/timeouts.md).
 *
 * A flow's first packet attaches a `ct timeout` object to the flow, so later packets need no rule.
 * The object replaces all of the host's timeouts for that flow, and therefore has copies of them.
 *
 * The kernel can't change an object, and the flows of a deleted object revert to the host's
 * timeouts. So an object is named after its contents, and stays as long as the nftables table.
 *
 * The kernel scans all flows for each object that it deletes. Older kernels also scan for each
 * object that is declared again. So there are few objects, and each is declared once. */
#ifndef LBSTATE_TRAFFIC_TIMEOUTS_H
#define LBSTATE_TRAFFIC_TIMEOUTS_H

#include "base/buffer.h"
#include "rules/keys/idle_timeout.h"
#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/catalog/service.h"

#include <stdbool.h>
#include <stdint.h>

/* A Linux backend keeps a connection in TIME_WAIT for 60 s, and its timer may be late. Until then
 * it refuses most SYNs from that source port, so the flow keeps the port from other clients.
 * port_reuse.h has the exception. */
#define TIMEOUTS_TIME_WAIT_S 63

struct flow;

/* The kernel's states of a flow that have a timeout, in the order in which a flow passes them. */
enum timeout_state {
    TIMEOUT_SYN_SENT,
    TIMEOUT_SYN_RECV,
    TIMEOUT_ESTABLISHED,
    TIMEOUT_FIN_WAIT,
    TIMEOUT_CLOSE_WAIT,
    TIMEOUT_LAST_ACK,
    TIMEOUT_TIME_WAIT,
    TIMEOUT_CLOSE,
    TIMEOUT_RETRANS, /* This and the next are no states, but limit the time of any TCP state. */
    TIMEOUT_UNACK,
    TIMEOUT_UNREPLIED, /* This state and the next belong to UDP. */
    TIMEOUT_REPLIED,
    TIMEOUTS_N_STATES
};

/* The inputs for the `ct timeout` objects. Zero the struct, and call timeouts_read_host(). */
struct timeouts {
    uint32_t host_s[TIMEOUTS_N_STATES];
    bool has_idle[N_IDLE_TIMEOUTS];
    bool has_session[N_IDLE_TIMEOUTS]; /* The values of traffic.udp_timeout. */
};

/* Unsorted, and possibly with duplicates. */
struct timeout_list {
    uint32_t times_s[N_IDLE_TIMEOUTS + 4];
    size_t n;
};

/* Reads the host's conntrack timeouts. An unreadable sysctl counts as the kernel's default. True:
 * TIMEOUTS has changed. */
bool timeouts_read_host(struct timeouts *timeouts);

/* Makes timeouts_define() declare the objects for the keys of SERVICE. True: one is new. Pure. */
bool timeouts_add_service(struct timeouts *timeouts, const struct service *service);

/* Appends the set elements that lead the flows of SERVICE to those objects. Pure. */
void timeouts_add_elements(const struct service *service, struct elements *out);

/* Returns the timeout in STATE of a new flow to the listen PORT of SERVICE. Pure. */
uint32_t timeouts_of_port(const struct timeouts *timeouts, const struct service *service,
                          uint16_t port, enum timeout_state state);

/* Returns each timeout that a packet can give a flow in STATE, with any object or none. Pure. */
struct timeout_list timeouts_list_possible(const struct timeouts *timeouts,
                                           enum timeout_state state);

/* True: the closed FLOW needs its port for longer than port_reuse.h allows. Either it has data that an
 * end will send again, or its target's TIME_WAIT outlasts the order. The flow began AGE_S ago.
 * Pure. */
bool timeouts_is_reuse_too_early(const struct flow *flow, uint32_t age_s);

/* Adds the placeholders of timeouts.nft to VALUES (rule_text.h). EXISTING, which may be NULL, has
 * the names of the objects that the table has already, each followed by a space. Pure. */
void timeouts_define(const struct timeouts *timeouts, const char *existing, struct buffer *values);

#endif
