/* tally.h - the health and the connections of each backend, from those of its targets. On the loop. */
#ifndef LBSTATE_TRAFFIC_TALLY_H
#define LBSTATE_TRAFFIC_TALLY_H

#include "traffic/core/vips.h"
#include "traffic/flows/counters.h"

struct tally {
    bool is_checked;
    bool has_status[CHECK_OFFLINE + 1]; /* One of its targets has this enum check_status. */
    bool is_diverted;                   /* One of its targets is. */
    uint64_t n_open;
    uint64_t n_total;
};

/* Returns a tally for each backend of RECORD, for free(). RECORD is that of VIP, and has a
 * service. Backends with the same target each get all its connections. NULL: out of memory. */
struct tally *tally_backends(const struct vip *vip, const struct catalog_record *record,
                             const struct counts *counts);

/* Returns "unchecked", "unknown", "online", "offline", or "degraded" if only some of its targets are
 * offline. A target with another role counts as online. */
const char *tally_health(const struct tally *tally);

#endif
