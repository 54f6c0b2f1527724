#include "traffic/model/plan/plan.h"

#include "base/xalloc.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/model/plan/methods.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The head of a plan's one allocation. The arrays follow, from the largest alignment down. */
struct block {
    unsigned n_references;
    struct plan plan;
};

static size_t get_arrays_size(const struct service *service)
{
    return service->n_ports * (sizeof(struct plan_port) + sizeof(bool)) +
           service->n_targets * (sizeof(struct plan_target) + sizeof(uint16_t)) +
           service->n_checks * (sizeof(uint8_t) + sizeof(struct plan_check));
}

/* The arrays are zeroed, including their padding, because plan_compare() compares bytes. */
static struct plan *new_plan(const struct service *service, int64_t version, struct node_facts node)
{
    struct block *block = xcalloc(1, sizeof *block + get_arrays_size(service));
    struct plan *plan = &block->plan;

    block->n_references = 1;
    plan->n_references = &block->n_references;
    plan->service = service_ref(service);
    plan->version = version;
    plan->node = node;
    plan->ports = (void *)(block + 1);
    plan->targets = (void *)(plan->ports + service->n_ports);
    plan->adapted_weights = (void *)(plan->targets + service->n_targets);
    plan->is_long_lived = (void *)(plan->adapted_weights + service->n_targets);
    plan->conditions = (void *)(plan->is_long_lived + service->n_ports);
    plan->checks = (void *)(plan->conditions + service->n_checks);
    return plan;
}

static void set_parent(struct plan *plan, const char *parent)
{
    static const char safe[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+@";
    const size_t size = strlen(parent);

    if (size < sizeof plan->parent && strspn(parent, safe) == size) {
        memcpy(plan->parent, parent, size);
    }
}

static void plan_port(struct plan *plan, const struct service_port *port,
                      const struct port_choice *choice)
{
    struct plan_port *planned = &plan->ports[port->index];

    if (choice != NULL) {
        planned->choice.target = choice->target;
        planned->choice.generation = choice->generation;
        planned->choice.is_switching = choice->is_switching;
    }
    if (planned->choice.target != NULL && !port->continues) {
        plan->checks[planned->choice.target->check].is_chosen = true;
    }
    method_of(port)->choose_targets(port, plan->conditions, planned);
    assert(planned->first_in_use + planned->n_in_use <= port->n_targets);
    diversion_apply(plan, port);
}

/* When all targets fail together, they go offline one by one. So the other target must not only be
 * usable, but have passed its last probe. */
static void find_dead(struct plan *plan, const struct service_port *port, const uint8_t *responses)
{
    bool has_successor = false;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        has_successor |= target_is_usable(plan->conditions, target) &&
                         condition_accepts(plan_condition(plan, target)) &&
                         responses[target->check] == RESPONSE_PASSED;
    }
    for (size_t i = 0; has_successor && i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        plan->targets[target->index].is_dead = responses[target->check] == RESPONSE_NONE;
    }
}

struct plan *plan_make(const struct plan_inputs *inputs)
{
    const struct service *service = inputs->service;
    struct plan *plan = new_plan(service, inputs->version, inputs->node);

    set_parent(plan, inputs->parent != NULL ? inputs->parent : "");
    plan->is_unwatched = inputs->is_unwatched;
    plan->lacks_self_test = inputs->lacks_self_test;
    for (size_t i = 0; i < service->n_checks; i++) {
        plan->conditions[i] = inputs->conditions != NULL          ? inputs->conditions[i]
                              : service->checks[i].starts_offline ? CONDITION_AWAITED
                                                                  : CONDITION_UNKNOWN;
    }
    for (size_t i = 0; inputs->places != NULL && i < service->n_targets; i++) {
        plan->targets[i].place.interface = inputs->places[i].interface;
        plan->targets[i].place.is_own = inputs->places[i].is_own;
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        plan_port(plan, &service->ports[i], inputs->choices != NULL ? &inputs->choices[i] : NULL);
        if (service->closes_dead && inputs->responses != NULL &&
            service_port_is_checked(service, &service->ports[i])) {
            find_dead(plan, &service->ports[i], inputs->responses);
        }
    }
    return plan;
}

struct plan *plan_copy(const struct plan *plan)
{
    struct plan *copy = new_plan(plan->service, plan->version, plan->node);

    memcpy(copy->parent, plan->parent, sizeof copy->parent);
    copy->is_unwatched = plan->is_unwatched;
    copy->lacks_self_test = plan->lacks_self_test;
    memcpy(copy->ports, plan->ports, get_arrays_size(plan->service));
    return copy;
}

const struct plan *plan_ref(const struct plan *plan)
{
    if (plan != NULL) {
        ++*plan->n_references;
    }
    return plan;
}

void plan_unref(const struct plan *plan)
{
    if (plan != NULL && --*plan->n_references == 0) {
        service_unref(plan->service);
        free(plan->n_references);
    }
}

/* True: the bytes from A up to A_END differ from the same number of bytes at B. */
static bool differ(const void *a, const void *a_end, const void *b)
{
    return memcmp(a, b, (size_t)((const char *)a_end - (const char *)a)) != 0;
}

/* Comparing bytes is safe: plan_make() fills the arrays member by member, so padding stays 0. */
enum plan_difference plan_compare(const struct plan *before, const struct plan *after)
{
    if (before == NULL || before->service != after->service || before->version != after->version ||
        differ(&before->node, &before->node + 1, &after->node) ||
        strcmp(before->parent, after->parent) != 0 || before->is_unwatched != after->is_unwatched ||
        before->lacks_self_test != after->lacks_self_test ||
        differ(before->ports, before->adapted_weights, after->ports) ||
        differ(before->conditions, before->checks, after->conditions)) {
        return PLAN_OTHER;
    }
    return differ(before->adapted_weights, before->conditions, after->adapted_weights)
               ? PLAN_OTHER_WEIGHTS
               : PLAN_SAME;
}

size_t plan_count_usable(const struct plan *plan, const struct service_port *port)
{
    const struct service_port in_use = plan_port_in_use(plan, port);
    size_t n = 0;

    for (size_t i = 0; i < in_use.n_targets; i++) {
        n += target_is_usable(plan->conditions, &in_use.targets[i]);
    }
    return n;
}

bool plan_find_port_index(const struct plan *plan, uint8_t protocol, uint16_t port,
                          size_t *ret_port_index)
{
    const struct service_port *entry = service_find_port(plan->service, protocol, port);

    if (entry == NULL) {
        *ret_port_index = plan->service->n_ports;
        return plan->service->has_default;
    }
    *ret_port_index = (size_t)(entry - plan->service->ports);
    for (size_t i = 0; i < entry->n_targets; i++) {
        if (target_is_usable(plan->conditions, &entry->targets[i])) {
            return true;
        }
    }
    return false;
}
