/* affinity_groups.h - which ports of a service share a client's affinity entry, and the ids by which an
 * entry names a target. Pure functions.
 *
 * Ports whose targets have the same addresses form a group. Targets at the same position in these ports
 * have one id. States and weights change no id, and neither does a target that all the ports gain or lose. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_GROUPS_H
#define LBSTATE_TRAFFIC_AFFINITY_GROUPS_H

#include "traffic/balance/methods.h"

/* From the port that exceeds one of these, ports have no group, so the hash chooses their targets. */
#define AFFINITY_GROUPS_MAX 256
#define AFFINITY_TRANSLATIONS_MAX                                                                  \
    65536 /* Elements that lead from a listen port and an id to a target. */

/* The highest byte of an id is the number of its group. */
#define AFFINITY_GROUP_SHIFT 24

struct affinity_target {
    uint32_t id;
    /* In a port of the group it is active, sends no error replies, and is no backup that isn't in use. */
    bool is_active;
};

/* A zeroed one is empty. */
struct affinity_groups {
    struct affinity_target *targets; /* Of all groups. */
    size_t n_targets;
    /* For each port of the service, its part of TARGETS, in the port's order. NULL: it has no group. */
    struct affinity_target **of_port;
};

static inline bool affinity_is_remembered(const struct service *service,
                                          const struct service_port *port)
{
    return service->affinity_timeout_s != 0 && !service->is_direct &&
           !method_of(port)->is_exclusive;
}

/* False: out of memory, and GROUPS is empty. */
MUST_CHECK bool affinity_groups_init(struct affinity_groups *groups, const struct plan *plan);
void affinity_groups_close(struct affinity_groups *groups);

/* True: the clients whose entry names the target with INDEX in PORT go there. PORT has a group.
 *
 * That includes a drained target, a backup that isn't in use, and a target that sends error replies: a full
 * FTP server still needs the data connections of its sessions. affinity_sweep.h ends their entries. */
bool affinity_groups_keep_clients(const struct affinity_groups *groups, const struct plan *plan,
                                  const struct service_port *port, size_t index);

/* Returns how many listen ports of PORT, from FIRST on, one element translates to TARGET: 1 or 256. */
uint32_t affinity_translation_size(const struct service_port *port, const struct target *target,
                                   uint32_t first);

#endif
