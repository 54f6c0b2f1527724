/* plan.h - what this node does now with the packets of one listen address. plan_make() derives the
 * plan from the service, the conditions of its targets and the balancing methods. The kernel's
 * elements and the sweeps follow from the plan alone, so the kernel needs a change exactly if a new
 * plan differs from the last one. Pure functions.
 *
 * A plan is constant once it has a second reference. Any thread may read a plan, but only the loop
 * counts its references. Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_PLAN_H
#define LBSTATE_TRAFFIC_PLAN_H

#include "traffic/plan/condition.h"

#define PLAN_PARENT_SIZE 16 /* The name of an interface, with the NUL. */

/* The kernel has this as the parent of an address behind BGP. No real parent has such a name. */
#define PLAN_PARENT_BGP "(bgp)"

/* How this node reaches a target of direct return. */
struct target_place {
    uint32_t interface; /* The index of the interface on the target's link; 0: there is none. */
    bool is_own;        /* The target is this node. */
};

/* The one target of a port whose balancing method is exclusive (balance/methods.h). */
struct port_choice {
    const struct target *target; /* Of that port. NULL: none is chosen. */
    uint32_t generation;         /* As in struct single_target. */
    bool is_switching;           /* The port refuses clients until only TARGET has flows. */
};

/* What this node does with the addresses of traffic.source_pool. Each address has a bit. */
struct source_pool_use {
    uint16_t held;     /* Packets for these addresses come to this node. */
    uint16_t used;     /* New connections get these addresses as their source. */
    bool is_elsewhere; /* This node translates the service, but another one has the addresses. */
    bool was_unset;    /* An earlier version of the record had a pool, and this one has none. */
};

/* What this node knows about an address, beyond the record and its targets. Plans are compared
 * byte by byte, so the struct must have no padding. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wpadded"
struct node_facts {
    struct ip lent_source;  /* As in struct service_routes. */
    uint32_t switch_number; /* Differs for each switch of a port's choice; 0: no port switches. */
    struct source_pool_use source_pool;
    bool has_own_target;      /* A target is this node. */
    bool is_local;            /* The service has direct return, and this node has its address. */
    bool allows_route;        /* traffic.allow has a part of the address' whole IPv4 route. */
    bool closes_missed;       /* Ends offline targets' flows; see advertisement_closes_missed(). */
    bool balances_after_move; /* The node has just given the address up, and still balances. */
    bool is_over_flow_limit;  /* The tenant has more flows than it may (tenants/tenants.h). */
};
#pragma GCC diagnostic pop

/* All that a plan depends on. Only SERVICE is required. The plan keeps none of the arrays. */
struct plan_inputs {
    const struct service *service;
    int64_t version;                   /* Of the record. */
    const uint8_t *conditions;         /* For each check. NULL: no check has a result. */
    const struct port_choice *choices; /* For each port. */
    const struct target_place *places; /* For each target. */
    const char *parent;                /* Of the address' route. */
    struct node_facts node;
};

struct plan_port {
    /* The targets that are in use. Usually these are either the backups or the others. */
    uint32_t first_in_use;
    uint32_t n_in_use;
    struct port_choice choice;
};

struct plan_target {
    struct target_place place;
    bool is_diverted; /* The target is usable, but gets no new connections (diversion.h). */
};

/* What the plan does with the targets that have one check. */
struct plan_check {
    bool is_chosen;   /* One of the targets is a port's choice. */
    bool is_diverted; /* One of the targets is diverted. */
};

struct plan {
    unsigned *n_references;
    const struct service *service; /* The plan has a reference. */
    int64_t version;
    struct node_facts node;
    /* The interface on which the address is answered, padded with NULs. "": the subnet decides, also
     * if nft couldn't list the name safely. */
    char parent[PLAN_PARENT_SIZE];

    struct plan_port *ports;     /* By the index of a port. */
    struct plan_target *targets; /* By the index of a target. */
    struct plan_check *checks;   /* By the index of a check. */
    uint8_t *conditions;         /* As for target_condition(). */

    /* plan_make() zeroes these two arrays, and shares_set_weights() may then fill them. An adapted
     * weight of 1 to 1000 replaces that of the record. All targets of a port have one, or none has. */
    uint16_t *adapted_weights;
    bool *is_long_lived; /* By the index of a port; see balance/shares.h. */
};

enum plan_difference { PLAN_SAME, PLAN_OTHER_WEIGHTS, PLAN_OTHER };

/* The results of these two have one reference. */
struct plan *plan_make(const struct plan_inputs *inputs);
struct plan *plan_copy(const struct plan *plan);

/* Both functions take NULL. The first one returns PLAN. */
const struct plan *plan_ref(const struct plan *plan);
void plan_unref(const struct plan *plan);

/* BEFORE may be NULL. PLAN_OTHER_WEIGHTS: only the results of shares_set_weights() differ. */
enum plan_difference plan_compare(const struct plan *before, const struct plan *after);

/* Returns how many targets of PORT are in use and usable. */
size_t plan_count_usable(const struct plan *plan, const struct service_port *port);

/* Returns PORT with only the targets that are in use. */
static inline struct service_port plan_port_in_use(const struct plan *plan,
                                                   const struct service_port *port)
{
    struct service_port in_use = plan->service->ports[port->index];

    in_use.targets += plan->ports[port->index].first_in_use;
    in_use.n_targets = plan->ports[port->index].n_in_use;
    return in_use;
}

static inline bool plan_is_in_use(const struct plan *plan, const struct service_port *port,
                                  const struct target *target)
{
    const struct service_port in_use = plan_port_in_use(plan, port);

    return target >= in_use.targets && target < in_use.targets + in_use.n_targets;
}

static inline bool plan_uses_backups(const struct plan *plan, const struct service_port *port)
{
    const struct service_port in_use = plan_port_in_use(plan, port);

    return in_use.n_targets > 0 && in_use.targets[0].is_backup;
}

static inline const struct port_choice *plan_choice(const struct plan *plan,
                                                    const struct service_port *port)
{
    return &plan->ports[port->index].choice;
}

static inline enum target_condition plan_condition(const struct plan *plan,
                                                   const struct target *target)
{
    return target_condition(plan->conditions, target);
}

static inline bool plan_is_diverted(const struct plan *plan, const struct target *target)
{
    return plan->targets[target->index].is_diverted;
}

/* True: TARGET gets new connections while it is in use. */
static inline bool plan_gets_clients(const struct plan *plan, const struct target *target)
{
    return target_is_usable(plan->conditions, target) && !plan_is_diverted(plan, target);
}

static inline uint16_t plan_weight(const struct plan *plan, const struct target *target)
{
    const uint16_t adapted = plan->adapted_weights[target->index];

    return adapted != 0 ? adapted : target->weight;
}

static inline struct target_place plan_place(const struct plan *plan, const struct target *target)
{
    return plan->targets[target->index].place;
}

/* True: direct return can't send packets to a target at PLACE. */
static inline bool target_place_is_away(struct target_place place)
{
    return !place.is_own && place.interface == 0;
}

#endif
