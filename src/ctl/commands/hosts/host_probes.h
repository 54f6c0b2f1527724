/* host_probes.h - asks the holders whether the targets of a host have passed a probe since a given time.
 * The stored health can't tell: a target stays online until several probes have failed. */
#ifndef LBSTATE_CTL_HOST_PROBES_H
#define LBSTATE_CTL_HOST_PROBES_H

#include "ctl/commands/traffic/inventory.h"

/* Begins zeroed, apart from the first two members. It needn't be closed. */
struct host_probes {
    const struct in6_addr *host; /* Borrowed. */
    uint64_t since_us;           /* On the monotonic clock. */

    /* Read-only. */
    size_t n_passed;    /* So many of the inventory's first entries need no further probe. */
    char obstacle[400]; /* A sentence on why the next entry does; "": none is left. */
};

/* Goes on until an entry has an obstacle. The errors are those of traffic_ask() and traffic_await(). */
int host_probes_advance(struct host_probes *probes, const struct inventory *inventory,
                        struct lbstate_error *error);

#endif
