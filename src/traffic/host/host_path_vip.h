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
    struct queue in_waiting; /* Queued if the VIP is to be examined again after the next reading. */

    uint64_t blocked_since_us; /* Since when obstacles_foresee() finds an obstacle, or 0. */
    bool was_held;
    bool was_examined;
    /* Since the record's last edit, this host has dropped all clients of a port, so clients do use
     * it. Kept after a failover, or the port would seem unused, and the node fit again. */
    bool has_dropped_clients;
    bool blames_backends; /* The VIP's finding blames the backends. */
    bool blames_firewall; /* The VIP's finding blames the firewall. */

    struct loss *losses; /* One for each port index (obstacles.h); NULL until a client comes. */
    uint64_t losses_epoch;
    struct unrouted_clients unrouted;
    struct wide_ports *wide;  /* The VIP's open ports (port_learning.c), or NULL. */
    struct suspect *suspects; /* An array of SUSPECTS_MAX; NULL until a target fails a client. */

    /* True if UNFIT_LOSS, at UNFIT_PORT_INDEX, keeps this node from holding the address. Once the
     * address has moved, no client can show a repair, so BACKOFF decides when to try again. */
    bool is_unfit;
    size_t unfit_port_index;
    struct loss unfit_loss;
    uint64_t unfit_epoch; /* The count of firewall or route changes. A new one may be a repair. */
    struct backoff backoff;
};

static inline const struct service *get_service(const struct host_path_vip *entry)
{
    return entry->vip->plan->service;
}

#endif
