/* host_path_vip.h - the state of host_path.h for one VIP. For host_path.c and port_learning.c. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_VIP_H
#define LBSTATE_TRAFFIC_HOST_PATH_VIP_H

#include "base/queue.h"
#include "traffic/clients/losses.h"
#include "traffic/core/vips.h"

struct host_path_vip {
    const struct vip *vip;
    char parent[ROUTE_PARENT_SIZE];
    int64_t version; /* The service's version. A new one restarts the diagnosis. */
    struct queue in_all;
    struct queue in_stale;
    struct queue in_waiting; /* Queued while the mere passing of time may change the finding. */

    uint64_t blocked_since_us; /* Since when obstacles_foresee() finds an obstacle, or 0. */
    bool was_held;
    bool was_examined;
    bool has_dropped_clients; /* Since the last edit. Kept over a move, or the move would repeat. */
    bool blames_backends;     /* The VIP's finding blames the backends. */
    bool blames_firewall;     /* The VIP's finding blames the firewall. */

    struct loss *losses; /* One for each port index (obstacles.h); NULL until a client comes. */
    uint64_t losses_epoch;
    struct unrouted_clients unrouted;
    struct wide_ports *wide;  /* Owned by port_learning.c; NULL if no port is known or shared. */
    struct suspect *suspects; /* An array of SUSPECTS_MAX; NULL until a target fails a client. */

    /* The loss that makes this node unfit. It is kept after the node has lost the address, although
     * no new sample can then end the loss. */
    bool is_unfit;
    size_t unfit_port_index;
    struct loss unfit_loss;
    uint64_t unfit_epoch; /* The epoch of the blamed firewall or routes at that loss. */
    struct backoff backoff;
};

static inline const struct service *get_service(const struct host_path_vip *entry)
{
    return entry->vip->plan->service;
}

#endif
