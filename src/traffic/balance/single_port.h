/* single_port.h - chooses the one target of a port with traffic.balance=single
 * (doc/reference/single-target.md). Pure functions.
 *
 *     following <--> serving <--> verifying <-> searching --> closing --> following
 *                                     ^             |
 *                                     +-- waiting <-+
 *
 * Every node runs this machine, but only the one that has the address chooses. The others learn its
 * choice. Each way to another target leads through `closing`. */
#ifndef LBSTATE_TRAFFIC_SINGLE_PORT_H
#define LBSTATE_TRAFFIC_SINGLE_PORT_H

#include "traffic/net/single_target.h"
#include "traffic/plan/plan.h"

enum single_state {
    SINGLE_FOLLOWING, /* Another node chooses. */
    SINGLE_SERVING,   /* The chosen target is usable. */
    /* It is unusable only by the stored health, by probes from a time when no target answered, or
     * by probes before its last one. */
    SINGLE_VERIFYING,
    SINGLE_SEARCHING, /* There is none, or it has failed or is drained. It may still return. */
    SINGLE_WAITING, /* No target answers. The cause may be the network, so all may return at once. */
    SINGLE_CLOSING, /* The port refuses clients until the flows of other targets have ended. */
};

/* Zeroed at first, except for the protocol and the listen port. */
struct single_port {
    struct single_target choice; /* With the generation 0, its target is only a preference. */
    enum single_state state;
};

enum single_probe { SINGLE_PROBE_PENDING, SINGLE_PROBE_PASSED, SINGLE_PROBE_FAILED };

struct single_facts {
    const struct service *service;
    const uint8_t *conditions;       /* As for target_condition(). */
    const struct service_port *port; /* It is checked, or has no targets. */
    bool may_choose;                 /* This node has the address, and probes. */
    const struct ip *preferred;      /* The host that comes first in a search, or NULL. */

    /* Returns the result of this node's last probe of TARGET. */
    enum single_probe (*get_probe)(const void *data, const struct target *target);
    const void *data;
};

enum single_action {
    SINGLE_NOTHING,
    /* Probe the targets anew. Their earlier passes must count as pending meanwhile: a node that
     * has lost all backends would otherwise choose the one whose check fails last. */
    SINGLE_PROBE,
    SINGLE_TELL,   /* Tell the choice to the other nodes. */
    SINGLE_SAVE,   /* The same, and save it: it has a new generation. */
    SINGLE_SWITCH, /* The same, and end the flows of all other targets. */
};

/* The functions of struct method. */
void single_port_choose_targets(const struct service_port *port, const uint8_t *conditions,
                                struct plan_port *planned);
const char *single_port_find_refusal(const struct service *service);

/* True: PORT has a choice of its own. The ports that continue its range share that choice. */
static inline bool single_port_has_choice(const struct service_port *port)
{
    return port->balance == BALANCE_SINGLE && !port->continues;
}

/* To be called after each change of the facts, and after each other change of SINGLE. */
enum single_action single_port_advance(struct single_port *single,
                                       const struct single_facts *facts);

/* Returns the target of the port at HOST if it is usable and has passed its last probe, or else NULL. */
const struct target *single_port_find_at_host(const struct single_facts *facts,
                                              const struct ip *host);

/* Moves a port in SINGLE_SERVING to HOST, which another port has chosen. The previous function must find it. */
enum single_action single_port_join(struct single_port *single, const struct single_facts *facts,
                                    const struct ip *host);

bool single_ports_have_same_hosts(const struct service_port *a, const struct service_port *b);

/* True: these two single ports should lead to one host. With a check of the role, the servers decide. */
bool single_ports_belong_together(const struct service *service, const struct service_port *a,
                                  const struct service_port *b);

/* Takes the choice that another node or the store has for the port. The newer one wins, unless this
 * node IS_ESTABLISHED as the holder and its target is usable. Its clients then stay. */
enum single_action single_port_learn(struct single_port *single, const struct single_target *other,
                                     bool is_established);

/* The flows of the last SINGLE_SWITCH have ended. */
void single_port_note_closed(struct single_port *single);

/* Returns the chosen target among those of PORT, or NULL. */
const struct target *single_port_find_target(const struct single_port *single,
                                             const struct service *service,
                                             const struct service_port *port);

#endif
