#include "traffic/model/plan/single_port.h"

#include <assert.h>

void single_port_choose_targets(const struct service_port *port, const uint8_t *conditions,
                                struct plan_port *planned)
{
    (void)conditions;
    if (planned->choice.target != NULL && !planned->choice.is_switching) {
        planned->first_in_use = (uint32_t)(planned->choice.target - port->targets);
        planned->n_in_use = 1;
    }
}

const char *single_port_find_refusal(const struct service *service)
{
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (!single_port_has_choice(port)) {
            continue;
        }
        if (service->is_bgp || service->is_direct) {
            return BALANCE_KEY "=single works neither behind BGP nor with DSR";
        }
        if (port->n_targets > 0 && !service_port_is_checked(service, port)) {
            return BALANCE_KEY "=single needs a health check";
        }
        if (++n > BALANCE_SINGLE_PORTS_MAX) {
            return "It has too many ports with " BALANCE_KEY "=single";
        }
    }
    return NULL;
}

static uint32_t next_generation(uint32_t generation)
{
    return generation == UINT32_MAX ? 1 : generation + 1;
}

static int compare_targets(const struct single_target *a, const struct single_target *b)
{
    const int order = ip_compare(&a->target, &b->target);

    return order != 0 ? order : a->target_port - b->target_port;
}

/* True: the choice A replaces B, as its generation is newer. Nodes that can't hear each other may
 * choose with equal generations; the lower target address and port then wins. */
static bool is_newer(const struct single_target *a, const struct single_target *b)
{
    if (a->generation == 0 || b->generation == 0) {
        return a->generation != 0;
    }
    return a->generation == b->generation ? compare_targets(a, b) < 0
                                          : a->generation - b->generation <= INT32_MAX;
}

static bool is_choice(const struct single_target *choice, const struct service *service,
                      const struct target *target)
{
    return ip_compare(&target->address, &choice->target) == 0 &&
           service->checks[target->check].first == choice->target_port;
}

/* If several backends have the chosen target, an active one is preferred, then a drained one. */
const struct target *single_port_find_target(const struct single_port *single,
                                             const struct service *service,
                                             const struct service_port *port)
{
    const struct target *found = NULL;

    for (size_t i = 0; i < port->n_targets && single->choice.generation != 0; i++) {
        const struct target *target = &port->targets[i];

        if (is_choice(&single->choice, service, target) &&
            (found == NULL || target->state < found->state)) {
            found = target;
        }
    }
    return found;
}

/* Ranks a successor, lowest first: the PREFERRED host, then non-backups, then the record's
 * order. */
static uint64_t rank_of(const struct target *target, const struct ip *preferred)
{
    const bool is_other = preferred == NULL || ip_compare(&target->address, preferred) != 0;

    return (uint64_t)is_other << 33 | (uint64_t)target->is_backup << 32 | target->backend;
}

const struct target *single_port_find_first(const struct service_port *port,
                                            const uint8_t *conditions)
{
    const struct target *first = NULL;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (target_is_usable(conditions, target) &&
            (first == NULL || rank_of(target, NULL) < rank_of(first, NULL))) {
            first = target;
        }
    }
    return first;
}

bool single_port_is_candidate(const struct single_facts *facts, const struct target *target)
{
    return target->state == TARGET_ACTIVE && !target_is_offline(facts->conditions, target) &&
           facts->get_probe(facts->data, target) != SINGLE_PROBE_FAILED;
}

/* Returns the best-ranked target that hasn't failed. NULL: there is none, or its probe is pending;
 * the caller waits for that probe, or the fastest answer would decide instead of the rank. */
static const struct target *find_successor(const struct single_facts *facts,
                                           const struct ip *preferred)
{
    const struct target *first = NULL;

    for (size_t i = 0; i < facts->port->n_targets; i++) {
        const struct target *target = &facts->port->targets[i];

        if (single_port_is_candidate(facts, target) &&
            (first == NULL || rank_of(target, preferred) < rank_of(first, preferred))) {
            first = target;
        }
    }
    return first != NULL && facts->get_probe(facts->data, first) == SINGLE_PROBE_PASSED ? first
                                                                                        : NULL;
}

/* True: each active target has failed or is offline, and none answers in another role (replica). */
static bool have_all_failed(const struct single_facts *facts)
{
    for (size_t i = 0; i < facts->port->n_targets; i++) {
        const struct target *target = &facts->port->targets[i];
        const enum single_probe probe = facts->get_probe(facts->data, target);

        if (target->state == TARGET_ACTIVE &&
            (probe == SINGLE_PROBE_PASSED ||
             target_condition(facts->conditions, target) == CONDITION_OTHER_ROLE ||
             (probe == SINGLE_PROBE_PENDING && !target_is_offline(facts->conditions, target)))) {
            return false;
        }
    }
    return true;
}

bool single_port_asks_role(const struct single_facts *facts)
{
    const struct service *service = facts->service;

    return service->settings[service_check_of(service, facts->port->targets)->settings].asks_role;
}

static enum single_state judge(enum single_state state, const struct target *chosen,
                               const struct single_facts *facts)
{
    enum single_probe probe;

    if (facts->is_staged || (state == SINGLE_STAGED && facts->may_choose)) {
        return SINGLE_STAGED;
    }
    if (!facts->may_choose) {
        return SINGLE_FOLLOWING;
    }
    if (chosen == NULL || chosen->state != TARGET_ACTIVE) {
        return SINGLE_SEARCHING;
    }
    if (target_is_usable(facts->conditions, chosen)) {
        return SINGLE_SERVING;
    }
    probe = facts->get_probe(facts->data, chosen);
    if ((probe == SINGLE_PROBE_FAILED || state == SINGLE_WAITING) && have_all_failed(facts)) {
        return SINGLE_WAITING;
    }
    /* After a network fault the targets return in any order, so probe the chosen one again before
     * replacing it. Do so, too, if its last probe has passed, unless the probe is a role check: one
     * pass of a former primary must not delay the switch to the new one. */
    if (state == SINGLE_WAITING ||
        (probe == SINGLE_PROBE_PASSED && !single_port_asks_role(facts))) {
        return SINGLE_VERIFYING;
    }
    return state == SINGLE_SEARCHING || probe == SINGLE_PROBE_FAILED ? SINGLE_SEARCHING
                                                                     : SINGLE_VERIFYING;
}

/* True: PORT has a target on the host of CHOICE. An edit may have changed the target's port. */
static bool has_host(const struct service_port *port, const struct single_target *choice)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        if (ip_compare(&port->targets[i].address, &choice->target) == 0) {
            return true;
        }
    }
    return false;
}

static enum single_action switch_to(struct single_port *single, const struct single_facts *facts,
                                    const struct target *next)
{
    struct single_target *choice = &single->choice;

    choice->target = next->address;
    choice->target_port = facts->service->checks[next->check].first;
    choice->generation = choice->generation == 0 && single->is_added
                             ? SINGLE_PROVISIONAL
                             : next_generation(choice->generation);
    single->state = SINGLE_CLOSING;
    return SINGLE_SWITCH;
}

enum single_action single_port_advance(struct single_port *single, const struct single_facts *facts)
{
    const struct target *chosen = single_port_find_target(single, facts->service, facts->port);
    const enum single_state before = single->state;
    const struct single_target *choice = &single->choice;
    const struct target *next;

    if (before == SINGLE_CLOSING) {
        return SINGLE_NOTHING;
    }
    single->state = judge(before, chosen, facts);
    if (single->state == SINGLE_SERVING && before != SINGLE_SERVING) {
        single->serving_us = facts->now_us;
    }
    if (facts->is_staged || single->state == SINGLE_FOLLOWING || single->state == SINGLE_SERVING ||
        single->state == SINGLE_WAITING) {
        return SINGLE_NOTHING;
    }
    if (single->state != before) {
        return SINGLE_PROBE;
    }
    if (single->state == SINGLE_VERIFYING) {
        return SINGLE_NOTHING;
    }
    next =
        find_successor(facts, chosen == NULL && has_host(facts->port, choice) ? &choice->target
                                                                              : facts->preferred);
    if (next == NULL || !target_is_usable(facts->conditions, next)) {
        return SINGLE_NOTHING;
    }
    return switch_to(single, facts, next);
}

bool single_port_is_ready(const struct single_facts *facts, const struct target *target)
{
    return target_is_usable(facts->conditions, target) &&
           facts->get_probe(facts->data, target) == SINGLE_PROBE_PASSED;
}

bool single_port_has_chosen(const struct single_port *single, const struct single_facts *facts,
                            const struct target *target)
{
    return single->choice.generation != 0 && is_choice(&single->choice, facts->service, target);
}

enum single_action single_port_join(struct single_port *single, const struct single_facts *facts,
                                    const struct target *target)
{
    assert(single_port_is_ready(facts, target));
    if (!single_port_has_chosen(single, facts, target)) {
        return single->state == SINGLE_SERVING ? switch_to(single, facts, target) : SINGLE_NOTHING;
    }
    if (!single_port_is_provisional(single)) {
        return SINGLE_NOTHING;
    }
    single->choice.generation = next_generation(single->choice.generation);
    return SINGLE_SAVE;
}

enum single_action single_port_learn(struct single_port *single, const struct single_target *other,
                                     bool is_established)
{
    struct single_target *own = &single->choice;

    assert(other->protocol == own->protocol && other->listen_port == own->listen_port);
    if (!is_newer(other, own)) {
        return is_newer(own, other) ? SINGLE_TELL : SINGLE_NOTHING;
    }
    if (own->generation != 0 && compare_targets(own, other) == 0) {
        own->generation = other->generation;
        return SINGLE_SAVE;
    }
    if (is_established && single->state == SINGLE_SERVING) {
        own->generation = next_generation(other->generation);
        return SINGLE_SAVE;
    }
    *own = *other;
    single->state = SINGLE_CLOSING;
    return SINGLE_SWITCH;
}

void single_port_note_closed(struct single_port *single)
{
    if (single->state == SINGLE_CLOSING) {
        single->state = SINGLE_FOLLOWING;
    }
}
