#include "traffic/diagnosis/ondemand/ondemand_probes.h"

#include "base/xalloc.h"
#include "traffic/model/plan/methods.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

#define DISCARD_PORT 9

void ondemand_probes_close(struct ondemand_probes *probes)
{
    free(probes->all);
    *probes = (struct ondemand_probes){0};
}

static bool has_other_role(const struct plan *plan, const struct service_port *port)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        if (port->targets[i].state == TARGET_ACTIVE &&
            plan_condition(plan, &port->targets[i]) == CONDITION_OTHER_ROLE) {
            return true;
        }
    }
    return false;
}

static void add_probe(struct ondemand_probes *probes, const struct ondemand_probe *probe)
{
    for (size_t i = 0; i < probes->n; i++) {
        struct ondemand_probe *other = &probes->all[i];

        if (other->backend == probe->backend && other->port == probe->port &&
            other->protocol == probe->protocol && other->check == probe->check &&
            ip_compare(&other->address, &probe->address) == 0) {
            other->is_waiting &= probe->is_waiting;
            other->is_diverted |= probe->is_diverted;
            return;
        }
    }
    if (probes->n == ONDEMAND_PROBES_MAX) {
        probes->has_more = true;
    } else {
        probes->all[probes->n++] = *probe;
    }
}

static void add_target(struct ondemand_probes *probes, const struct plan *plan,
                       const struct service_port *port, const struct target *target,
                       const struct catalog_backend *backends)
{
    const struct service_check *check = service_check_of(plan->service, target);
    struct ondemand_probe probe = {.address = target->address,
                                   .protocol = port->protocol,
                                   .port = target->port != 0 ? target->port : port->first,
                                   .is_probed = target->state == TARGET_ACTIVE,
                                   .backend = backends != NULL ? target->backend : 0,
                                   .state = target->state,
                                   .is_backup = target->is_backup,
                                   .is_waiting =
                                       (target->is_backup || method_of(port)->is_exclusive) &&
                                       !plan_is_in_use(plan, port, target),
                                   .is_single = method_of(port)->is_exclusive,
                                   .is_offline = condition_has_failed(plan_condition(plan, target)),
                                   .is_diverted = plan_is_diverted(plan, target),
                                   .is_checked = check != NULL};

    if (backends != NULL) {
        snprintf(probe.name, sizeof probe.name, "%s", backends[target->backend].name);
    }
    if (check != NULL) {
        probe.port = check->first;
        /* Also probe the clients' port: it may be closed while the checked port works. */
        if (check->is_elsewhere && target_is_usable(plan->conditions, target)) {
            add_probe(probes, &probe);
        }
        probe.check = check;
        probe.keys_port = check->listen_port;
        probe.is_elsewhere = check->is_elsewhere;
        probe.asks_role = plan->service->settings[check->settings].asks_role;
        probe.has_payload = plan->service->settings[check->settings].texts[CHECK_SEND] != NULL;
    }
    add_probe(probes, &probe);
}

void ondemand_probes_prepare_targets(struct ondemand_probes *probes, const struct plan *plan,
                                     const struct catalog_backend *backends)
{
    const struct service *service = plan->service;

    *probes = (struct ondemand_probes){.all = xcalloc(ONDEMAND_PROBES_MAX, sizeof *probes->all),
                                       .source = service->source,
                                       .is_direct = service->is_direct};
    if (service->has_default) {
        probes->all[probes->n++] = (struct ondemand_probe){.address = service->default_target,
                                                           .protocol = IPPROTO_TCP,
                                                           .port = DISCARD_PORT,
                                                           .is_probed = true,
                                                           .is_default = true};
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];
        const struct service_port in_use = plan_port_in_use(plan, port);

        if (plan_count_usable(plan, port) == 0 && probes->n_closed_ports++ == 0) {
            probes->closed_port = (struct service_port){
                .protocol = port->protocol, .first = port->first, .last = port->last};
            probes->lacks_role = has_other_role(plan, port);
        }
        for (size_t j = 0; j < port->n_targets && !probes->has_more; j++) {
            add_target(probes, plan, &in_use, &port->targets[j], backends);
        }
    }
}

void ondemand_probes_prepare_floating(struct ondemand_probes *probes,
                                      const struct service_check *check, const struct ip *own)
{
    *probes = (struct ondemand_probes){.all = xcalloc(1, sizeof *probes->all)};
    probes->all[probes->n++] = (struct ondemand_probe){
        .address = *own, .protocol = check->protocol, .port = check->first, .is_probed = true};
}
