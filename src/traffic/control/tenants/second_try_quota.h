/* second_try_quota.h - counts each tenant's elements in the kernel's sets of the second try
 * (waiting_targets.h), and tells tenants.h. Runs on the loop, and reads the sets in a thread
 * of the flow reader. */
#ifndef LBSTATE_TRAFFIC_SECOND_TRY_QUOTA_H
#define LBSTATE_TRAFFIC_SECOND_TRY_QUOTA_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/nat/waiting_targets.h"

/* All members are private. */
struct second_try_quota {
    const struct vips *vips;

    /* During a count, the worker thread owns the members below. */
    struct flow_reader_request request;
    struct buffer addresses;        /* The tenants' listen and pool addresses, sorted. */
    enum waiting_set set;           /* The set that is being read. */
    size_t n_used[WAITING_SETS][2]; /* All elements of each set, for IPv4 and IPv6. */
};

/* Borrows VIPS. */
void second_try_quota_init(struct second_try_quota *quota, const struct vips *vips);

/* Asks READER for the next count, if the node has tenants. Call it regularly. QUOTA must last until
 * READER has closed. */
void second_try_quota_poll(struct second_try_quota *quota, struct flow_reader *reader);

#endif
