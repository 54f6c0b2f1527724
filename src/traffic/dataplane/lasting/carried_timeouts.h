/* carried_timeouts.h - applies a record's timeouts to a flow that came from another node.
 *
 * Linux attaches a timeout object (timeouts.h) only to a flow that a packet has begun. A flow that
 * ctnetlink has inserted has none, so each packet gives it the host's timeout. This module infers
 * the time of the last packet from the flow's expiry. It has the caller end the flow if the
 * record's timeout is shorter than the host's, and extend the flow if it is longer.
 *
 * A flow never ends before the record's timeout, unless the kernel ends it by itself: because data
 * is unacknowledged, or because the flow does have an object, with a shorter time. It ends at most
 * 3 s late. The exceptions are flows with an object, and TCP that one end has just closed under a
 * timeout below the host's. Those may last until the kernel ends them.
 *
 * Pure functions. */
#ifndef LBSTATE_TRAFFIC_CARRIED_TIMEOUTS_H
#define LBSTATE_TRAFFIC_CARRIED_TIMEOUTS_H

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/timeouts.h"

/* What is known of one flow. All members are private. Zeroed, the flow hasn't been seen yet, and
 * the next check counts as a packet. */
struct carried_timeout {
    uint64_t packet_ms; /* The last packet came no later than this. */
    uint32_t expiry_ms; /* The low bits of the time at which the kernel ends the flow. */
    uint8_t state;      /* An enum timeout_state. */
};

struct carried_verdict {
    bool has_expired;    /* End the flow. The other members are 0 and 1 then. */
    uint32_t new_left_s; /* Not 0: set the kernel's timeout to this, within a second. */
    uint32_t check_in_s; /* Check again after at most this time, which is at least 1. */
};

/* Judges FLOW of SERVICE, which the kernel has returned at NOW_MS or a moment before. Any flow may
 * be given. For one whose record has the host's timeouts, CHECK_IN_S is just after its expiry. */
struct carried_verdict carried_timeout_check(struct carried_timeout *known,
                                             const struct timeouts *timeouts,
                                             const struct service *service, const struct flow *flow,
                                             uint64_t now_ms);

/* Returns the timeout with which to insert FLOW, at least 1. A packet may shorten it to the host's
 * at once, so make the first check within a few seconds. That needs no lookup: pass FLOW with the
 * result as its LEFT_S. */
uint32_t carried_timeout_first_s(const struct timeouts *timeouts, const struct service *service,
                                 const struct flow *flow);

#endif
