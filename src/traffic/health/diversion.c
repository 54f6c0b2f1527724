#include "traffic/health/diversion.h"

#include <netinet/in.h>

struct census {
    size_t n_usable;
    enum target_symptom least; /* Of the usable targets. */
};

static struct census take_census(const struct service *service, const struct service_port *in_use)
{
    struct census census = {.least = SYMPTOM_REFUSING};

    for (size_t i = 0; i < in_use->n_targets; i++) {
        const struct target *target = &in_use->targets[i];

        if (service_target_is_usable(service, target)) {
            enum target_symptom symptom = service_target_symptom(service, target);

            census.n_usable++;
            census.least = symptom < census.least ? symptom : census.least;
        }
    }
    return census;
}

/* Diverts up to N_MAX targets that have SYMPTOM. Returns their number. */
static size_t divert(const struct service *service, const struct service_port *in_use,
                     enum target_symptom symptom, size_t n_max)
{
    size_t n = 0;

    for (size_t i = 0; i < in_use->n_targets && n < n_max; i++) {
        struct target *target = &in_use->targets[i];

        if (service_target_is_usable(service, target) &&
            service_target_symptom(service, target) == symptom) {
            target->is_diverted = true;
            n++;
        }
    }
    return n;
}

static void apply_to_port(const struct service *service, const struct service_port *port)
{
    const struct service_port in_use = service_port_in_use(service, port);
    const struct census census = take_census(service, &in_use);
    size_t n_left = census.n_usable / 2;

    for (size_t i = 0; i < port->n_targets; i++) {
        port->targets[i].is_diverted = false;
    }
    if (census.least <= SYMPTOM_SLOW) {
        divert(service, &in_use, SYMPTOM_REFUSING, SIZE_MAX);
        n_left -= divert(service, &in_use, SYMPTOM_SILENT, n_left);
    }
    if (census.least == SYMPTOM_NONE) {
        divert(service, &in_use, SYMPTOM_SLOW, n_left);
    }
}

void diversion_apply(struct service *service)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        apply_to_port(service, &service->ports[i]);
    }
}

bool diversion_is_active(const struct service *service)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            if (service->ports[i].targets[j].is_diverted) {
                return true;
            }
        }
    }
    return false;
}

bool diversion_grows(const struct service *before, const struct service *after)
{
    for (size_t i = 0; before != NULL && after != NULL && i < after->n_ports; i++) {
        const size_t n_before = i < before->n_ports ? before->ports[i].n_targets : 0;

        for (size_t j = 0; j < after->ports[i].n_targets; j++) {
            if (after->ports[i].targets[j].is_diverted &&
                (j >= n_before || !before->ports[i].targets[j].is_diverted)) {
                return true;
            }
        }
    }
    return false;
}

/* Diverted targets count, because their refusals may still be on the way. */
bool diversion_helps(const struct service *service, const struct service_port *in_use)
{
    struct census census;

    if (in_use->protocol != IPPROTO_TCP || !service_port_is_checked(service, in_use) ||
        !service_check_of(service, in_use->targets)->has_second_try) {
        return false;
    }
    census = take_census(service, in_use);
    return census.n_usable >= 2 && census.least <= SYMPTOM_SLOW;
}

static bool is_left_silent(const struct service *service, const struct target *target)
{
    return service_target_symptom(service, target) == SYMPTOM_SILENT &&
           service_target_gets_clients(service, target);
}

bool diversion_leaves(const struct service *service, const struct service_port *port,
                      const struct target *target)
{
    struct service_port in_use;

    if (!is_left_silent(service, target)) {
        return false;
    }
    in_use = service_port_in_use(service, port);
    return diversion_helps(service, &in_use);
}

bool diversion_leaves_some(const struct service *service, const struct service_port *in_use)
{
    for (size_t i = 0; i < in_use->n_targets; i++) {
        if (is_left_silent(service, &in_use->targets[i])) {
            return diversion_helps(service, in_use);
        }
    }
    return false;
}

bool diversion_leaves_any(const struct service *service)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port in_use = service_port_in_use(service, &service->ports[i]);

        if (diversion_leaves_some(service, &in_use)) {
            return true;
        }
    }
    return false;
}
