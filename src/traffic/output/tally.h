/* tally.h - sums up each backend's health and connections from its targets. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TALLY_H
#define LBSTATE_TRAFFIC_TALLY_H

#include "rules/traffic/health.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"

struct tally {
    struct backend_health health;
    bool is_diverted; /* Some target gets no new connections, although it isn't offline. */
    uint64_t n_open;
    uint64_t n_total;
};

/* Returns a tally for each backend of RECORD, in an array to free. RECORD must be VIP's, and have a
 * service. Backends that share a target each get its full count. */
struct tally *tally_backends(const struct vip *vip, const struct catalog_record *record,
                             const struct counts *counts);

#endif
