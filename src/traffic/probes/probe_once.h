/* probe_once.h - probes one target now, in the way of a health check. It changes no status. All
 * functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_PROBE_ONCE_H
#define LBSTATE_TRAFFIC_PROBE_ONCE_H

#include "traffic/probes/prober.h"

struct probe_once;

struct probe_once_options {
    struct ip address;
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP. */
    uint16_t port;
    /* The source that the target sees: a listen address that this node holds. NULL: the node's own
     * address. */
    const struct ip *source;
    const struct ip *destination; /* Direct return: the listen address to probe. SOURCE is NULL. */
    /* The check, whose times and counts are ignored. NULL: only connect, or send an empty datagram. */
    const struct check_settings *settings;
    uint32_t timeout_ms; /* At least 1. After a failure, a control can take 0.5 s more. */
    bool skips_control;  /* No control (see probe_attempt.h) follows a failure to explain it. */

    void *data;
    /* Called once, but not before probe_once_start() returns. The probe is freed by then. REASON's text is
     * "" for PROBE_ANSWERED and PROBE_SILENT, and is valid during the call. */
    void (*done)(void *data, enum probe_outcome outcome, struct probe_reason reason);
};

/* OPTIONS are copied, with what they point to. The caller limits the number of probes: each takes a
 * descriptor. All must have ended before prober_close(). */
struct probe_once *probe_once_start(struct prober *prober,
                                    const struct probe_once_options *options);

/* Ends and frees a probe whose DONE hasn't been called yet. DONE won't be called. */
void probe_once_cancel(struct probe_once *probe);

#endif
