/* reach.h - whether this node reaches the backends of an address: the findings of the topic
 * `backends`. doc/development/traffic-protocol.md says why addresses don't move in circles. */
#ifndef LBSTATE_TRAFFIC_REACH_H
#define LBSTATE_TRAFFIC_REACH_H

#include "traffic/core/findings.h"
#include "traffic/failover/handover.h"
#include "traffic/health/health.h"
#include "traffic/health/standby_probe.h"
#include "traffic/health/target_routes.h"

/* Embedded in its owner, who zeroes it and sets the callback of SERVICE_ROUTES. The probes use that
 * callback, too: the finding may have changed. */
struct reach {
    struct service_routes service_routes;

    struct ip
        arp_backend; /* Set by the owner: a backend that takes the address on the link, or zero. */

    /* Read-only. */
    bool is_waiting;      /* Time alone will change the finding. */
    bool is_cut;          /* The kernel has no working route to the backends of some port. */
    bool is_cut_from_all; /* The same for each target. */
    /* The node has the address, and reaches no backend of some port. Unlike the finding, this
     * doesn't wait for the store. */
    bool lacks_port;
    bool reaches_all; /* The node is asked for a hand-over, and reaches a backend of each port. */
    /* The node's probes have made it unfit as the holder or cost it the address, and haven't passed
     * since. */
    bool has_failed;

    /* Private. */
    bool was_held;
    bool was_asked;
    bool were_ports_up; /* At the last update, as are the two above. */
    int64_t version;    /* Of the record that SERVICE_ROUTES and STANDBY_PROBE have. */
    struct standby_probe *standby_probe;
    uint64_t unfit_us;   /* From then on a closed port makes this holder unfit. 0: no port does. */
    size_t n_down_ports; /* That UNFIT_US has waited for, and that are still down. */
    /* Losses of the address by HAS_FAILED, since the node last served all ports. */
    unsigned n_losses;
    uint64_t barred_us; /* Until then the node stays unfit after such a loss. */
};

struct reach_facts {
    const struct catalog_record *record;
    struct health *health; /* Of RECORD's version. Borrowed until the next update. */
    const struct plan *plan;
    const char *parent;
    bool is_held;
    bool is_confirmed; /* RECORD is up to date. */
    bool stands_in;    /* Only with IS_HELD. */
    enum handover_state handover;
    uint64_t now_us; /* Monotonic. */

    struct target_routes *target_routes;
    struct prober *prober;
};

/* Starts or stops the probes of a node that isn't the holder, and sets or clears its finding in FINDINGS.
 * FACTS is NULL while this node can't serve the address for another reason. */
void reach_update(struct reach *reach, const struct reach_facts *facts, struct findings *findings);

/* Stops all work. REACH may be updated again. */
void reach_stop(struct reach *reach);

#endif
