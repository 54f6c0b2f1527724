/* host_path_vip.h - the state of host_path.h for one VIP. Private to this folder. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_VIP_H
#define LBSTATE_TRAFFIC_HOST_PATH_VIP_H

#include "base/queue.h"
#include "traffic/clients/losses.h"
#include "traffic/clients/shared_ports.h"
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
    /* This host has dropped all clients of a port since the record's last edit, which proves that
     * the port has clients. It stays set after a failover, so that the node stays unfit. */
    bool has_dropped_clients;
    bool blames_backends; /* The VIP's finding blames the backends. */
    bool blames_firewall; /* The VIP's finding blames the firewall. */

    struct loss *losses; /* One for each port index (obstacles.h); NULL until a client comes. */
    uint64_t losses_epoch;
    struct unrouted_clients unrouted;
    struct wide_ports *wide;  /* The VIP's open ports (port_learning.c), or NULL. */
    struct suspect *suspects; /* An array of SUSPECTS_MAX; NULL until a target fails a client. */

    /* True if this node must not hold the address, as its clients failed (UNFIT_LOSS) at the port
     * UNFIT_PORT_INDEX. Without clients it can't see a repair, so it tries again after BACKOFF. */
    bool is_unfit;
    size_t unfit_port_index;
    struct loss unfit_loss;
    uint64_t unfit_epoch; /* The count of firewall or route changes when IS_UNFIT was set. */
    struct backoff backoff;
};

static inline const struct service *get_service(const struct host_path_vip *entry)
{
    return entry->vip->plan->service;
}

/* Updates the losses of ENTRY's ports and targets, and its open PORTS, from its N sorted TRACES. The
 * ports of a range share one struct loss, and so do all ports that lead to the default target.
 * True: the VIP needs a new diagnosis. */
bool host_samples_add(struct shared_ports *ports, struct host_path_vip *entry,
                      const struct trace *traces, size_t n, uint64_t now_us);

#endif
