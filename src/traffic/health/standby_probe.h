/* standby_probe.h - probes the targets of an address that another node holds, to learn whether this
 * node would do better. The probes have the node's own address, and change no rule. */
#ifndef LBSTATE_TRAFFIC_STANDBY_PROBE_H
#define LBSTATE_TRAFFIC_STANDBY_PROBE_H

#include "traffic/health/health.h"

struct standby_probe;

/* Why the probes begin. If the holder probes again at the same time, the first result decides.
 * Otherwise a target that may be offline must pass several times. */
enum standby_occasion {
    STANDBY_STORED,      /* The store has had the failures for a while. */
    STANDBY_REPORTED,    /* The holder has just reported them, and probes again now. */
    STANDBY_ASKED,       /* It has just asked for a hand-over, and probes again now. */
    STANDBY_STILL_ASKED, /* It has asked for a while. Any target may be offline there. */
};

/* HEALTH has noted the stored statuses, and isn't kept. ON_CHANGED is called when a result of
 * standby_probe_reaches() changes. */
struct standby_probe *standby_probe_new(struct prober *prober, const struct health *health,
                                        enum standby_occasion occasion,
                                        void (*on_changed)(void *data), void *data);

/* STANDBY_PROBE may be NULL. */
void standby_probe_free(struct standby_probe *standby_probe);

/* Call it after each change of the stored health. False: a target that has passed is newly offline in the
 * store. Those passes may be from before the failure, so the caller needs a new standby probe. */
bool standby_probe_follow_store(struct standby_probe *standby_probe, const struct health *health);

/* True: the target of the service's check with the index CHECK passes its probes. The holder sees
 * the recovery of a target first, so a recovery doesn't move the address. */
bool standby_probe_reaches(const struct standby_probe *standby_probe, size_t check);

#endif
