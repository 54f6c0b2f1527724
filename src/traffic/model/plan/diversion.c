#include "traffic/model/plan/diversion.h"

#include <netinet/in.h>
#include <sys/param.h>

struct census {
    size_t n_usable;
    enum target_condition best;
};

static struct census take_census(const struct plan *plan, const struct service_port *port)
{
    const struct service_port in_use = plan_port_in_use(plan, port);
    struct census census = {.best = CONDITION_OFFLINE};

    for (size_t i = 0; i < in_use.n_targets; i++) {
        if (target_is_usable(plan->conditions, &in_use.targets[i])) {
            census.n_usable++;
            census.best = MIN(census.best, plan_condition(plan, &in_use.targets[i]));
        }
    }
    return census;
}

static bool is_slow(enum target_condition condition)
{
    return condition == CONDITION_SLOW;
}

static bool fails_clients(enum target_condition condition)
{
    return condition == CONDITION_FAILS_CLIENTS;
}

/* Diverts up to N_MAX targets of PORT whose condition MATCHES. Returns how many it has diverted. */
static size_t divert(struct plan *plan, const struct service_port *port,
                     bool (*matches)(enum target_condition), size_t n_max)
{
    const struct service_port in_use = plan_port_in_use(plan, port);
    size_t n = 0;

    for (size_t i = 0; i < in_use.n_targets && n < n_max; i++) {
        const struct target *target = &in_use.targets[i];

        if (target_is_usable(plan->conditions, target) && matches(plan_condition(plan, target))) {
            plan->targets[target->index].is_diverted = true;
            plan->checks[target->check].is_diverted = true;
            n++;
        }
    }
    return n;
}

void diversion_apply(struct plan *plan, const struct service_port *port)
{
    const struct census census = take_census(plan, port);
    size_t n_left = census.n_usable / 2;

    if (condition_accepts(census.best)) {
        divert(plan, port, condition_is_refusing, SIZE_MAX);
        n_left -= divert(plan, port, condition_is_silent, n_left);
    }
    if (census.best < CONDITION_FAILS_CLIENTS) {
        n_left -= divert(plan, port, fails_clients, n_left);
    }
    if (census.best < CONDITION_SLOW) {
        divert(plan, port, is_slow, n_left);
    }
}

bool diversion_is_active(const struct plan *plan)
{
    for (size_t i = 0; i < plan->service->n_targets; i++) {
        if (plan->targets[i].is_diverted) {
            return true;
        }
    }
    return false;
}

bool diversion_grows(const struct plan *before, const struct plan *after)
{
    for (size_t i = 0; before != NULL && after != NULL && i < after->service->n_ports; i++) {
        const struct service_port *port = &after->service->ports[i];
        const struct service_port *old =
            i < before->service->n_ports ? &before->service->ports[i] : NULL;

        for (size_t j = 0; j < port->n_targets; j++) {
            if (plan_is_diverted(after, &port->targets[j]) &&
                (old == NULL || j >= old->n_targets ||
                 !plan_is_diverted(before, &old->targets[j]))) {
                return true;
            }
        }
    }
    return false;
}

bool diversion_helps(const struct plan *plan, const struct service_port *port)
{
    struct census census;

    if (port->protocol != IPPROTO_TCP || !service_port_is_checked(plan->service, port) ||
        !service_check_of(plan->service, port->targets)->has_second_try) {
        return false;
    }
    census = take_census(plan, port);
    return census.n_usable >= 2 && condition_accepts(census.best);
}

static bool is_left_silent(const struct plan *plan, const struct target *target)
{
    return condition_is_silent(plan_condition(plan, target)) && plan_gets_clients(plan, target);
}

bool diversion_leaves(const struct plan *plan, const struct service_port *port,
                      const struct target *target)
{
    return is_left_silent(plan, target) && diversion_helps(plan, port);
}

bool diversion_leaves_some(const struct plan *plan, const struct service_port *port)
{
    const struct service_port in_use = plan_port_in_use(plan, port);

    for (size_t i = 0; i < in_use.n_targets; i++) {
        if (is_left_silent(plan, &in_use.targets[i])) {
            return diversion_helps(plan, port);
        }
    }
    return false;
}

bool diversion_leaves_any(const struct plan *plan)
{
    for (size_t i = 0; i < plan->service->n_ports; i++) {
        if (diversion_leaves_some(plan, &plan->service->ports[i])) {
            return true;
        }
    }
    return false;
}
