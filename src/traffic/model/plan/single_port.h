/* single_port.h - chooses the one target of a port with traffic.balance=single
 * (doc/reference/single-target.md). Pure functions.
 *
 *     following <--> serving <--> verifying <-> searching --> closing --> following
 *                                     ^             |           ^
 *                                     +-- waiting <-+         staged
 *
 * Every node runs this machine, but only the one that has the address chooses. The others learn its
 * choice. Each way to another target leads through `closing`. */
#ifndef LBSTATE_TRAFFIC_SINGLE_PORT_H
#define LBSTATE_TRAFFIC_SINGLE_PORT_H

#include "traffic/model/plan/plan.h"
#include "traffic/net/single_target.h"

enum single_state {
    SINGLE_FOLLOWING, /* Another node chooses. */
    SINGLE_SERVING,   /* The chosen target is usable. */
    /* The chosen target seems unusable, but only by the stored health, by old probes, or by probes
     * from a time when no target answered. A new probe decides whether the target is replaced. */
    SINGLE_VERIFYING,
    SINGLE_SEARCHING, /* No target is chosen, or the chosen one has failed or is drained. */
    SINGLE_WAITING,   /* No target answers. The network may be at fault, so the choice is kept. */
    SINGLE_CLOSING,   /* The port refuses clients until the flows of other targets have ended. */
    /* Another program balances the port, and may use any target. So the former choice is void. */
    SINGLE_STAGED,
};

/* The generation of a *provisional* choice: the first one of a port that was added to a group
 * (single_group.h). No other port follows it, so that an edit moves no working port. It is the
 * generation before 1, so that frames, the store and the file carry it like any other. */
#define SINGLE_PROVISIONAL UINT32_MAX

/* The state of one single port. The owner zeroes it, and sets CHOICE's protocol and listen port. */
struct single_port {
    struct single_target choice; /* Generation 0: none yet; its address is the host to try first. */
    enum single_state state;
    bool is_added;       /* Its first choice will be provisional. */
    uint64_t serving_us; /* When it has last entered SINGLE_SERVING. */
};

enum single_probe { SINGLE_PROBE_PENDING, SINGLE_PROBE_PASSED, SINGLE_PROBE_FAILED };

struct single_facts {
    const struct service *service;
    const uint8_t *conditions;       /* An enum target_condition for each check. */
    const struct service_port *port; /* If it has targets, it must have a health check. */
    bool may_choose;                 /* This node has or awaits the address, and is probing. */
    bool is_staged;                  /* The record has traffic.staged=true. */
    const struct ip *preferred; /* The target address to try first for a new choice, or NULL. */
    uint64_t now_us;

    /* Returns the result of this node's last probe of TARGET. */
    enum single_probe (*get_probe)(const void *data, const struct target *target);
    const void *data;
};

enum single_action {
    SINGLE_NOTHING,
    /* Probe the targets again, and treat their earlier passes as pending meanwhile. Otherwise a
     * node that has lost all backends would choose a target whose failure it hasn't noticed yet. */
    SINGLE_PROBE,
    SINGLE_TELL,   /* Send the choice to the other nodes. */
    SINGLE_SAVE,   /* Send the choice to the other nodes, and save it to the file. */
    SINGLE_SWITCH, /* Send and save the choice, and end the flows of all other targets. */
};

/* The functions of struct method (methods.h) for traffic.balance=single. */
void single_port_choose_targets(const struct service_port *port, const uint8_t *conditions,
                                struct plan_port *planned);
const char *single_port_find_refusal(const struct service *service);

/* True: PORT chooses a target. If a record's port range was split, only its first part does. */
static inline bool single_port_has_choice(const struct service_port *port)
{
    return port->balance == BALANCE_SINGLE && !port->continues;
}

/* Advances SINGLE's state. Call it after a change of FACTS, and after the functions below. */
enum single_action single_port_advance(struct single_port *single,
                                       const struct single_facts *facts);

static inline bool single_port_is_provisional(const struct single_port *single)
{
    return single->choice.generation == SINGLE_PROVISIONAL;
}

/* True: the port's check asks for a role. The port must have targets. */
bool single_port_asks_role(const struct single_facts *facts);

/* True: TARGET is active and hasn't failed. Its probe may be pending. */
bool single_port_is_candidate(const struct single_facts *facts, const struct target *target);

/* True: TARGET is usable, and has passed its last probe. */
bool single_port_is_ready(const struct single_facts *facts, const struct target *target);

bool single_port_has_chosen(const struct single_port *single, const struct single_facts *facts,
                            const struct target *target);

/* Moves a port in SINGLE_SERVING to TARGET, which is ready and on the server of the port's group. If the
 * port is there already, its choice is no longer provisional. */
enum single_action single_port_join(struct single_port *single, const struct single_facts *facts,
                                    const struct target *target);

/* Merges OTHER, the port's choice on another node or in the store; the newer choice wins. But a
 * node that has been the holder for some seconds (IS_ESTABLISHED) keeps its target, if usable. */
enum single_action single_port_learn(struct single_port *single, const struct single_target *other,
                                     bool is_established);

/* Ends SINGLE_CLOSING. Call it when the flows to the port's former targets have ended. */
void single_port_note_closed(struct single_port *single);

/* Returns the target of PORT that a new choice would take if its probe passes, or NULL. */
const struct target *single_port_find_first(const struct service_port *port,
                                            const uint8_t *conditions);

/* True: the port is about to replace its choice, so no other port should follow that. */
static inline bool single_port_is_undecided(const struct single_port *single)
{
    return single->state == SINGLE_SEARCHING || single->state == SINGLE_WAITING ||
           single->state == SINGLE_STAGED;
}

/* Returns the chosen target among those of PORT, or NULL. */
const struct target *single_port_find_target(const struct single_port *single,
                                             const struct service *service,
                                             const struct service_port *port);

#endif
