/* spread.h - the inputs from which slots.h and affinity.h fill a slot table. */
#ifndef LBSTATE_TRAFFIC_SPREAD_H
#define LBSTATE_TRAFFIC_SPREAD_H

#include "traffic/model/plan/plan.h"

#define SLOTS_MAX 16384

/* Which targets of a port get slots in a slot table. */
enum takers {
    TAKERS_PLANNED,    /* The targets for which plan_gets_clients() holds. */
    TAKERS_NOT_SILENT, /* As TAKERS_PLANNED, but only targets that answer; for repeated SYNs. */
    TAKERS_ALL,        /* All targets in use, whatever their states and conditions. */
};

/* The inputs for one slot table of a port. */
struct spread {
    const struct plan *plan;
    struct service_port port; /* A copy of the port with only the targets in use. */
    enum takers takers;
    bool is_by_client; /* A hash of the client's address picks the slot. */
    size_t max_slots;  /* The limit for the table; at least four slots for each target. */
};

/* True: the target with INDEX in the port of SPREAD gets slots. */
static inline bool spread_takes(const struct spread *spread, size_t index)
{
    const struct target *target = &spread->port.targets[index];

    return spread->takers == TAKERS_ALL ||
           (plan_gets_clients(spread->plan, target) &&
            (spread->takers == TAKERS_PLANNED ||
             !condition_is_silent(plan_condition(spread->plan, target))));
}

#endif
