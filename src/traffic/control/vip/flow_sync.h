/* flow_sync.h - whether this node may lack connections of direct return that other nodes know. Their
 * segments would be reset here, so the node announces no further such address meanwhile. */
#ifndef LBSTATE_TRAFFIC_FLOW_SYNC_H
#define LBSTATE_TRAFFIC_FLOW_SYNC_H

#include "traffic/control/vip/vips.h"

/* Zeroed at first. */
struct flow_sync {
    bool is_running; /* Set by sync_peers.h, which fetches the other nodes' connections. */

    /* Read-only. */
    bool lacks_flows;
    unsigned n_restarts;
};

/* Call it when this node may have missed connections. */
static inline void flow_sync_restart(struct flow_sync *sync)
{
    sync->lacks_flows = sync->is_running;
    sync->n_restarts++;
}

/* Call it when each other node has answered since then. Marks the VIPs with direct return. */
static inline void flow_sync_finish(struct vips *vips)
{
    vips->flow_sync->lacks_flows = false;
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->is_direct) {
            vips_mark(vip);
        }
    }
}

#endif
