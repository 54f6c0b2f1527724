/* standby_probe.h - probes the targets of an address that another node holds, to learn whether this
 * node would do better. The probes come from the node's own address, and change no rule. */
#ifndef LBSTATE_TRAFFIC_STANDBY_PROBE_H
#define LBSTATE_TRAFFIC_STANDBY_PROBE_H

#include "traffic/control/health/health.h"

struct standby_probe;

/* Why the standby probe begins. If the holder is probing at the same time, one pass here shows that
 * this node does better. Otherwise a pass may only mean that the target has recovered since the
 * holder's last probe, so several passes are required. */
enum standby_occasion {
    STANDBY_STORED,      /* The store has had the holder's failures for a while. */
    STANDBY_REPORTED,    /* The holder has just reported failures, and probes again now. */
    STANDBY_ASKED,       /* The holder has just asked to hand over, and is probing, too. */
    STANDBY_STILL_ASKED, /* The holder's request for a hand-over is still open, but not new. */
};

/* Starts probing HEALTH's targets. Call health_note_stored() first; HEALTH isn't kept. ON_CHANGED
 * is called when standby_probe_reaches() changes. End it with standby_probe_free(). */
struct standby_probe *standby_probe_new(struct prober *prober, const struct health *health,
                                        enum standby_occasion occasion,
                                        void (*on_changed)(void *data), void *data);

/* Stops the probes, and frees STANDBY_PROBE, which may be NULL. */
void standby_probe_free(struct standby_probe *standby_probe);

/* Call it after each change of the stored health. False: a target that passes the standby probe has
 * just gone offline in the store. Its passes may be outdated, so start a new standby probe. */
bool standby_probe_follow_store(struct standby_probe *standby_probe, const struct health *health);

/* True: the target with the index CHECK passes the standby probe. For a target that has recovered,
 * this stays false until the holder has had time to notice that, too, so the address stays put. */
bool standby_probe_reaches(const struct standby_probe *standby_probe, size_t check);

#endif
