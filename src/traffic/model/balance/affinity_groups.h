/* affinity_groups.h - which ports of a service share a client's affinity entry, and the ids by
 * which an entry names a target. Pure functions.
 *
 * Ports whose targets have the same addresses form a *group*. Targets at the same position in these
 * ports have the same id. A target keeps its id when states or weights change, and when another
 * target is added to or removed from all ports of the group. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_GROUPS_H
#define LBSTATE_TRAFFIC_AFFINITY_GROUPS_H

#include "traffic/model/plan/methods.h"

/* Ports beyond these limits of a service have no group, so only the hash chooses their targets. */
#define AFFINITY_GROUPS_MAX 256
#define AFFINITY_TRANSLATIONS_MAX                                                                  \
    65536 /* The most map elements from a listen port and a target id to a target. */

/* The highest byte of a target's id is the number of its group. */
#define AFFINITY_GROUP_SHIFT 24

struct affinity_target {
    uint32_t id;
    /* In some port of the group the target is active, sends no errors, and is no unused backup. */
    bool is_active;
};

/* The groups of one service. A zeroed struct is empty. */
struct affinity_groups {
    struct affinity_target *targets; /* The targets of all groups, group by group. */
    size_t n_targets;
    /* For each port of the service: its group's first element in TARGETS. NULL: it has no group. */
    struct affinity_target **of_port;
};

static inline bool affinity_is_remembered(const struct service *service,
                                          const struct service_port *port)
{
    return service->affinity_timeout_s != 0 && !service->is_direct &&
           !method_of(port)->is_exclusive;
}

/* Puts those ports of PLAN's service whose targets have the same addresses into one group. */
void affinity_groups_init(struct affinity_groups *groups, const struct plan *plan);
void affinity_groups_close(struct affinity_groups *groups);

/* True: clients whose entry names the target with INDEX still go to it. PORT must have a group.
 * That includes a drained target, an unused backup, and a target that replies with errors: an FTP
 * server that refuses new sessions still needs the data connections of its open ones.
 * affinity_sweep.h ends such entries. */
bool affinity_groups_keep_clients(const struct affinity_groups *groups, const struct plan *plan,
                                  const struct service_port *port, size_t index);

/* Returns how many listen ports of PORT, from FIRST on, fit into one nftables map element for
 * TARGET: 256 for an aligned block of ports that keep their numbers, or else 1. */
uint32_t affinity_translation_size(const struct service_port *port, const struct target *target,
                                   uint32_t first);

#endif
