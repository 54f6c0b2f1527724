/* reach.h - judges whether this node reaches the backends of an address, and sets the findings of
 * the topic `backends`, which can move the address. Runs on the loop.
 * doc/development/traffic-protocol.md explains why addresses don't move in circles. */
#ifndef LBSTATE_TRAFFIC_REACH_H
#define LBSTATE_TRAFFIC_REACH_H

#include "traffic/control/health/health.h"
#include "traffic/control/health/target_routes.h"
#include "traffic/model/findings/findings.h"

/* Whether this node reaches the backends of one address. The owner zeroes it, and sets
 * SERVICE_ROUTES.ON_CHANGED. After that callback, the owner must call reach_update(). */
struct reach {
    struct service_routes service_routes;

    struct ip
        arp_backend; /* Set by the owner: a backend that answers ARP for the address, or zero. */

    /* Read-only. */
    bool is_waiting;      /* The finding will change when a deadline passes. */
    bool is_cut;          /* The kernel has no working route to the backends of some port. */
    bool is_cut_from_all; /* The kernel has no working route to any target. */
    /* The node has the address, and reaches no backend of some port. The flag is set at once,
     * before the node reports itself as unfit. */
    bool lacks_port;
    bool reaches_all; /* This node reaches a backend of each port, and is asked to take over. */
    /* Failed probes have made this node unfit or cost it the address, and haven't passed since. */
    bool has_failed;

    /* Private. */
    bool was_held;
    bool was_asked;
    bool were_ports_up; /* At the last reach_update(), no port was down. */
    int64_t version;    /* The record's version at the last reach_update(). 0: stopped. */
    struct standby_probe *standby_probe;
    uint64_t unfit_us;   /* When a port that is down makes this holder unfit. 0: no port is down. */
    size_t n_down_ports; /* How many ports were down when UNFIT_US was set, and still are. */
    /* How often the node has lost the address by failed probes since it last served all ports. */
    unsigned n_losses;
    uint64_t barred_us; /* Until then the node is unfit, as it lost the address repeatedly. */
};

struct reach_facts {
    const struct catalog_record *record;
    struct health *health; /* Made from this version of RECORD. Borrowed until the next update. */
    const struct plan *plan;
    const char *parent;
    bool is_held;
    bool is_arriving;  /* The store names this node, which still waits for the flows. */
    bool is_confirmed; /* The store confirms that RECORD is up to date. */
    bool stands_in;    /* This node serves the address in place of its holder. Implies IS_HELD. */
    bool has_requested_handover;
    bool is_asked_to_take_over;
    uint64_t now_us; /* On the monotonic clock. */

    struct target_routes *target_routes;
    struct prober *prober;
};

/* Sets or clears the finding of OWNER_REACH, and starts or stops the standby probe. FACTS is NULL
 * while this node can't serve the address for another reason. */
void reach_update(struct reach *reach, const struct reach_facts *facts, struct findings *findings);

/* Stops the standby probe and the route lookups. reach_update() starts them again. */
void reach_stop(struct reach *reach);

#endif
