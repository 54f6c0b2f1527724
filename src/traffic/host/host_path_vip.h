/* host_path_vip.h - what the host path diagnosis keeps of one VIP. Only for host_path.c and
 * port_learning.c. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_VIP_H
#define LBSTATE_TRAFFIC_HOST_PATH_VIP_H

#include "base/queue.h"
#include "traffic/clients/losses.h"
#include "traffic/core/vips.h"

struct host_path_vip {
    const struct vip *vip;
    char parent[ROUTE_PARENT_SIZE];
    int64_t version; /* Of the service. With another version the diagnosis begins anew. */
    struct queue in_all;
    struct queue in_stale;
    struct queue in_waiting; /* Time may change the VIP's finding. */

    uint64_t blocked_since_us; /* By a foreseen obstacle. 0: the VIP isn't blocked. */
    bool was_held;
    bool was_examined;
    bool
        has_dropped_clients; /* Since the last edit. It outlasts a move, which would else repeat. */
    bool blames_backends;    /* The VIP's finding blames the backends, */
    bool blames_firewall;    /* or the firewall. */

    struct loss *losses; /* One for each port index. NULL: no client has come. */
    uint64_t losses_epoch;
    struct unrouted_clients unrouted;
    struct wide_ports *wide;  /* Of port_learning.c. NULL: no port is known or shared. */
    struct suspect *suspects; /* SUSPECTS_MAX of them. NULL: no target has failed a client. */

    /* The loss for which this node is unfit. It is kept after the node has lost the address, when
     * no sample can end the loss. */
    bool is_unfit;
    size_t unfit_port_index;
    struct loss unfit_loss;
    uint64_t unfit_epoch; /* The epoch of the firewall, or else of the routes. */
    struct backoff backoff;
};

static inline const struct service *get_service(const struct host_path_vip *entry)
{
    return entry->vip->plan->service;
}

#endif
