/* slots.h - spreads the usable targets of a port over slots, by their weights. Pure functions.
 *
 * The kernel picks a slot for each connection. A rule has a constant modulus, so there is a fixed
 * list of pickers, and all ports share their chains. */
#ifndef LBSTATE_TRAFFIC_SLOTS_H
#define LBSTATE_TRAFFIC_SLOTS_H

#include "traffic/plan/plan.h"

#define SLOTS_MAX 16384

/* Pickers are numbered from 1. */
#define PICKER_NONE   0
#define PICKER_SINGLE 1 /* It has one slot. */
#define PICKER_LAST   53

struct picker {
    uint32_t n_slots;
    bool is_by_client; /* A hash of the client's address picks the slot; else a random number. */
};

struct picker picker_get(unsigned number);

/* The targets of a port that take part in a table of slots. */
enum takers {
    TAKERS_PLANNED,    /* Those for which plan_gets_clients() holds. */
    TAKERS_NOT_SILENT, /* Those of them that answer; for repeated SYNs. */
    TAKERS_ALL,        /* All that are in use, whatever their states and conditions are. */
};

/* How the connections of one port are spread over slots. */
struct spread {
    const struct plan *plan;
    struct service_port port; /* With only the targets that are in use. */
    enum takers takers;
    bool is_by_client; /* As in struct picker. */
    size_t max_slots;  /* At least four for each target. */
};

/* Returns the usual spread of PORT. It borrows PLAN. */
struct spread slots_spread(const struct plan *plan, const struct service_port *port);

/* True: the target with INDEX in the port of SPREAD gets slots. */
static inline bool spread_takes(const struct spread *spread, size_t index)
{
    const struct target *target = &spread->port.targets[index];

    return spread->takers == TAKERS_ALL ||
           (plan_gets_clients(spread->plan, target) &&
            (spread->takers == TAKERS_PLANNED ||
             !condition_is_silent(plan_condition(spread->plan, target))));
}

/* Returns the number of the picker for SPREAD. PICKER_NONE: no target takes slots. */
unsigned slots_choose_picker(const struct spread *spread);

/* Writes a target for each slot of the chosen PICKER, as its index in the port of SPREAD.
 *
 * With a random picker, each taker gets one slot, and its share of the others. affinity.h says what
 * holds for a picker by client. */
void slots_fill(const struct spread *spread, struct picker picker, uint32_t *out_targets);

#endif
