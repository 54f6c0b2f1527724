/* address_state.h - the plan of an address, and whether this node holds the address. */
#ifndef LBSTATE_TRAFFIC_ADDRESS_STATE_H
#define LBSTATE_TRAFFIC_ADDRESS_STATE_H

#include "traffic/model/plan/plan.h"

struct address_state {
    const struct plan *plan; /* NULL: the address has no rules. */
    bool is_held;
};

/* What one load of the rules changes for an address. */
struct load_change {
    struct ip address;
    const struct plan *old_plan; /* NULL: the address had no rules. */
    const struct plan *new_plan;
    bool was_held;
    bool is_held;

    /* Output: why the kernel has refused the service and has none of its elements. For free(). */
    char *refusal;
};

static inline bool address_state_is_floating(const struct address_state *state)
{
    return state->plan != NULL && state->plan->service->is_floating;
}

/* Returns the plan by which packets are translated. NULL: there is none, or the address floats. */
static inline const struct plan *address_state_get_translated(const struct address_state *state)
{
    return address_state_is_floating(state) ? NULL : state->plan;
}

#endif
