/* host_path_vip.h - the state of host_path.h for one VIP. Private to this folder. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_VIP_H
#define LBSTATE_TRAFFIC_HOST_PATH_VIP_H

#include "base/queue.h"
#include "traffic/control/vip/vips.h"
#include "traffic/diagnosis/host/losses.h"
#include "traffic/diagnosis/ports/answered_ports.h"

#define TARGET_LOSSES_MAX 8

/* A target whose answers this host loses, while the port's other targets may work. */
struct target_loss {
    size_t port_index;
    struct ip target;
    struct loss loss; /* Its kind is LOSS_ANSWERS, or the entry is free. */
};

struct host_path_vip {
    struct host_path *owner;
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

    struct loss *losses; /* One for each port index (plan.h); NULL until a client comes. */
    uint64_t losses_epoch;
    struct unrouted_clients unrouted;
    struct target_loss *target_losses; /* TARGET_LOSSES_MAX of them; NULL until a target fails. */

    /* True if this node must not hold the address, as its clients failed (UNFIT_LOSS) at the port
     * UNFIT_PORT_INDEX. Without clients it can't see a repair, so it tries again after BACKOFF. */
    bool is_unfit;
    size_t unfit_port_index;
    struct loss unfit_loss; /* LOSS_NONE: another program's NAT rule has taken the clients. */
    uint64_t unfit_epoch;   /* The count of firewall or route changes when IS_UNFIT was set. */
    struct backoff backoff;
};

static inline const struct service *get_service(const struct host_path_vip *entry)
{
    return entry->vip->plan->service;
}

/* Notes in PORTS which ports the N TRACES of ENTRY show to be open. */
void host_samples_note_open(struct answered_ports *ports, const struct host_path_vip *entry,
                            const struct trace *traces, size_t n, uint64_t now_us);

/* True if KEY's port is one of many at PORT_INDEX, and may be closed on purpose. */
bool host_samples_is_closed(const struct answered_ports *ports, const struct service *service,
                            size_t port_index, const struct answered_port_key *key);

/* Adds the N sorted TRACES of ENTRY to its losses, and to its streaks in PORTS. The ports of a range
 * share one struct loss, and the streak of the range's first port. All ports that lead to the default
 * target share a loss, too. True: the VIP needs a new diagnosis. */
bool host_samples_add(struct answered_ports *ports, struct host_path_vip *entry,
                      const struct trace *traces, size_t n, uint64_t now_us);

/* Returns judge_streaks() for PORT, which belongs to ENTRY, and has streaks. */
struct verdict host_samples_judge(const struct host_path_vip *entry,
                                  const struct answered_port *port, bool of_backend,
                                  uint64_t now_us);

#endif
