/* plan.h - the *plan* says what this node does now with the packets of one listen address.
 * plan_make() derives the plan from the service, its targets' conditions and the balancing methods.
 * The elements of the kernel's sets and the sweeps of flows depend on the plan alone. So the kernel
 * needs a change exactly if a new plan differs from the last. Pure functions.
 *
 * A plan must not change once it has a second reference. Any thread may read a plan, but only the
 * loop may take or release references. */
#ifndef LBSTATE_TRAFFIC_PLAN_H
#define LBSTATE_TRAFFIC_PLAN_H

#include "traffic/model/plan/condition.h"

#define PLAN_PARENT_SIZE 16 /* The size of an interface's name, with the NUL. */

/* Stored in the kernel in place of an interface's name, so that the next daemon knows that the
 * address is behind BGP. */
#define PLAN_PARENT_BGP "(bgp)"

/* How this node reaches a target of direct return. traffic.other_ports=node uses only IS_OWN. */
struct target_place {
    uint32_t interface; /* The index of the interface on the target's link, or 0. */
    bool is_own;        /* The target is this node. */
};

/* The one target that gets all clients of a port with traffic.balance=single. */
struct port_choice {
    const struct target *target; /* One of the port's targets. NULL: no target gets the clients. */
    uint32_t generation;         /* Grows each time that a target is chosen for the port. */
    bool is_switching; /* The port refuses clients until the other targets' flows have ended. */
};

/* How this node uses the addresses of traffic.source_pool. */
struct source_pool_use {
    uint16_t held;     /* A bit for each pool address whose packets come to this node. */
    uint16_t used;     /* A bit for each pool address that new connections get as their source. */
    bool is_elsewhere; /* Behind BGP: this node serves the VIP without being assigned to it. */
    bool was_unset;    /* The record has no source pool, but an earlier version had one. */
};

/* What this node knows about an address, beyond the record and its targets. Plans are compared byte
 * by byte, so the struct must have no padding. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wpadded"
struct node_facts {
    /* The SNAT address for IPv6 targets if the node's interface to them has no global address. */
    struct ip lent_source;
    /* With traffic.balance=single: the id of a port's running change to another target, or 0. */
    uint32_t switch_number;
    struct source_pool_use source_pool;
    bool has_own_target; /* One of the targets is this node. */
    bool is_local;       /* Direct return: an interface of this node has the listen address. */
    /* True: programs on the nodes may connect to the VIP, because traffic.allow overlaps the IPv4
     * prefix that the VIP's network announces by BGP. With traffic.other_ports=node, because it has
     * this node's address. */
    bool allows_own_clients;
    /* Behind BGP: this node resets connections to backends that only other nodes can reach. */
    bool closes_missed;
    /* The node has just given the address up, but balances its packets a little longer. */
    bool balances_after_move;
    bool is_over_flow_limit;  /* The tenant has exceeded its quota of flows (tenants.h). */
    bool is_over_retry_limit; /* The tenant has exceeded its quota of the second try's sets. */
    bool gives_way;           /* The record is staged, and leaves the address to another program. */
    uint8_t unused[2];        /* Zeros in place of padding. */
};
#pragma GCC diagnostic pop

/* Everything that a plan depends on. Only SERVICE is required. The plan copies the arrays. */
struct plan_inputs {
    const struct service *service;
    int64_t version;                   /* The version of the catalog's record. */
    const uint8_t *conditions;         /* One for each check. NULL: no check has a result. */
    const uint8_t *responses;          /* An enum target_response for each check, or NULL. */
    const struct port_choice *choices; /* One for each port of the service, or NULL. */
    const struct target_place *places; /* One for each target of the service, or NULL. */
    const char *parent;                /* The interface of the address' route, or NULL. */
    struct node_facts node;
    bool is_unwatched; /* These two are as in struct plan. */
    bool lacks_self_test;
};

struct plan_port {
    /* The range of the port's targets that the balancing method takes for new connections. */
    uint32_t first_in_use;
    uint32_t n_in_use;
    struct port_choice choice;
};

struct plan_target {
    struct target_place place;
    bool is_diverted; /* The target is usable, but gets no new connections (diversion.h). */
    /* Only with traffic.close_offline=dead: the target doesn't answer, and another one can take its
     * clients. */
    bool is_dead;
};

/* A summary of the targets that share one health check. */
struct plan_check {
    bool is_chosen;   /* traffic.balance=single: a target with this check gets a port's clients. */
    bool is_diverted; /* A target with this check is diverted. */
};

struct plan {
    unsigned *n_references;
    const struct service *service; /* The plan holds a reference to the service. */
    int64_t version;
    struct node_facts node;
    /* The name of the interface on which the node answers for the VIP, padded with NULs. "": the
     * VIP's subnet determines the interface, or the name is unsafe in nft's output. */
    char parent[PLAN_PARENT_SIZE];
    bool is_unwatched;    /* The record or its network switches the watch of real clients off. */
    bool lacks_self_test; /* The same for the self-test. */

    struct plan_port *ports;     /* Indexed like the service's ports. */
    struct plan_target *targets; /* Indexed by target.index. */
    struct plan_check *checks;   /* Indexed like the service's checks. */
    uint8_t *conditions;         /* An enum target_condition for each check. */

    /* For each target: the weight (1 to 1000) that shares_set_weights() has put in place of the
     * record's weight, or 0. Either all targets of a port have such a weight, or none has. */
    uint16_t *adapted_weights;
    bool *is_long_lived; /* For each port. True: it has many open connections, but few new ones. */
};

enum plan_difference { PLAN_SAME, PLAN_OTHER_WEIGHTS, PLAN_OTHER };

/* Both functions return a new plan with one reference, for plan_unref(). */
struct plan *plan_make(const struct plan_inputs *inputs);
struct plan *plan_copy(const struct plan *plan);

/* Take and release a reference. Both accept NULL. plan_ref() returns PLAN. */
const struct plan *plan_ref(const struct plan *plan);
void plan_unref(const struct plan *plan);

/* Tells how AFTER differs from BEFORE, which may be NULL. PLAN_OTHER_WEIGHTS: only ADAPTED_WEIGHTS
 * and IS_LONG_LIVED differ. */
enum plan_difference plan_compare(const struct plan *before, const struct plan *after);

size_t plan_count_usable(const struct plan *plan, const struct service_port *port);

/* Finds the *port index* of a listen port: its index in the service's ports, or N_PORTS for the
 * default target. Returns false if the port has no usable target. */
bool plan_find_port_index(const struct plan *plan, uint8_t protocol, uint16_t port,
                          size_t *ret_port_index);

/* Returns a copy of PORT that has only the targets in use. */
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

static inline bool plan_is_dead(const struct plan *plan, const struct target *target)
{
    return plan->targets[target->index].is_dead;
}

static inline bool plan_is_diverted(const struct plan *plan, const struct target *target)
{
    return plan->targets[target->index].is_diverted;
}

/* True: TARGET is usable and not diverted, so it gets new connections while it is in use. */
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
