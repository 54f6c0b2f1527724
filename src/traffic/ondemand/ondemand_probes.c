#include "traffic/ondemand/ondemand_probes.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* With so many attempts for each, one of a few equal targets is missed in 1 of 100 visits or less. */
#define ATTEMPTS_PER_TARGET 4

#define DISCARD_PORT 9

void ondemand_probes_close(struct ondemand_probes *probes)
{
    free(probes->all);
    *probes = (struct ondemand_probes){0};
}

static size_t count_usable(const struct service *service, const struct service_port *port)
{
    const struct service_port in_use = service_port_in_use(service, port);
    size_t n = 0;

    for (size_t i = 0; i < in_use.n_targets; i++) {
        n += service_target_is_usable(service, &in_use.targets[i]);
    }
    return n;
}

static bool has_other_role(const struct service *service, const struct service_port *port)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        if (port->targets[i].state == TARGET_ACTIVE &&
            service_target_has_other_role(service, &port->targets[i])) {
            return true;
        }
    }
    return false;
}

static int begin(struct ondemand_probes *probes, const struct service *service, size_t n_max,
                 struct error *error)
{
    *probes = (struct ondemand_probes){.all = calloc(n_max, sizeof *probes->all),
                                       .source = service->source,
                                       .is_direct = service->is_direct};
    return probes->all != NULL ? ERROR_NONE : error_no_memory(error);
}

static void add_probe(struct ondemand_probes *probes, const struct ondemand_probe *probe)
{
    for (size_t i = 0; i < probes->n; i++) {
        struct ondemand_probe *other = &probes->all[i];

        if (other->backend == probe->backend && other->port == probe->port &&
            other->protocol == probe->protocol && other->check == probe->check &&
            ip_compare(&other->address, &probe->address) == 0) {
            other->is_waiting &= probe->is_waiting;
            return;
        }
    }
    if (probes->n == ONDEMAND_PROBES_MAX) {
        probes->has_more = true;
    } else {
        probes->all[probes->n++] = *probe;
    }
}

/* PORT has only the targets that are in use. */
static void add_target(struct ondemand_probes *probes, const struct service *service,
                       const struct service_port *port, const struct target *target,
                       const struct catalog_backend *backends)
{
    const struct service_check *check = service_check_of(service, target);
    struct ondemand_probe probe = {.address = target->address,
                                   .protocol = port->protocol,
                                   .port = target->port != 0 ? target->port : port->first,
                                   .n_attempts = target->state == TARGET_ACTIVE,
                                   .backend = backends != NULL ? target->backend : 0,
                                   .state = target->state,
                                   .is_backup = target->is_backup,
                                   .is_waiting =
                                       target->is_backup && !service_port_has_backups(port),
                                   .is_offline = service_target_has_failed(service, target),
                                   .is_checked = check != NULL};

    if (backends != NULL) {
        snprintf(probe.name, sizeof probe.name, "%s", backends[target->backend].name);
    }
    if (check != NULL) {
        probe.port = check->first;
        /* Such a check may pass while the port that clients need is closed. */
        if (check->is_elsewhere && service_target_is_usable(service, target)) {
            add_probe(probes, &probe);
        }
        probe.check = check;
        probe.keys_port = check->listen_port;
        probe.is_elsewhere = check->is_elsewhere;
        probe.asks_role = service->settings[check->settings].asks_role;
        probe.has_payload = service->settings[check->settings].texts[CHECK_SEND] != NULL;
    }
    add_probe(probes, &probe);
}

int ondemand_probes_prepare_targets(struct ondemand_probes *probes, const struct service *service,
                                    const struct catalog_backend *backends, struct error *error)
{
    int rv = begin(probes, service, ONDEMAND_PROBES_MAX, error);

    if (rv == ERROR_NONE && service->has_default) {
        probes->all[probes->n++] = (struct ondemand_probe){.address = service->default_target,
                                                           .protocol = IPPROTO_TCP,
                                                           .port = DISCARD_PORT,
                                                           .n_attempts = 1,
                                                           .is_default = true};
    }
    for (size_t i = 0; i < service->n_ports && rv == ERROR_NONE; i++) {
        const struct service_port *port = &service->ports[i];
        const struct service_port in_use = service_port_in_use(service, port);

        if (count_usable(service, port) == 0 && probes->n_closed_ports++ == 0) {
            probes->closed_port = (struct service_port){
                .protocol = port->protocol, .first = port->first, .last = port->last};
            probes->lacks_role = has_other_role(service, port);
        }
        for (size_t j = 0; j < port->n_targets && !probes->has_more; j++) {
            add_target(probes, service, &in_use, &port->targets[j], backends);
        }
    }
    return rv;
}

int ondemand_probes_prepare_visit(struct ondemand_probes *probes, const struct service *service,
                                  struct error *error)
{
    int rv = begin(probes, service, ONDEMAND_PROBES_PORTS_MAX, error);

    for (size_t i = 0; i < service->n_ports && rv == ERROR_NONE && !probes->has_more; i++) {
        const struct service_port *port = &service->ports[i];
        size_t n = count_usable(service, port);
        bool is_spread = n > 1 && port->protocol == IPPROTO_TCP && !service->has_affinity;

        if (n == 0 || port->continues) {
            continue;
        }
        probes->has_more = probes->n == ONDEMAND_PROBES_PORTS_MAX;
        if (!probes->has_more) {
            probes->all[probes->n++] = (struct ondemand_probe){
                .address = service->address,
                .protocol = port->protocol,
                .port = port->first,
                .n_attempts =
                    is_spread ? (unsigned)MIN(n * ATTEMPTS_PER_TARGET, ONDEMAND_PROBES_ATTEMPTS_MAX)
                              : 1};
        }
    }
    return rv;
}

int ondemand_probes_prepare_floating(struct ondemand_probes *probes,
                                     const struct service_check *check, const struct ip *own,
                                     const struct ip *visited, struct error *error)
{
    const struct ip *addresses[] = {own, visited};

    *probes = (struct ondemand_probes){.all = calloc(2, sizeof *probes->all)};
    if (probes->all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < 2; i++) {
        if (addresses[i] != NULL) {
            probes->all[probes->n++] = (struct ondemand_probe){.address = *addresses[i],
                                                               .protocol = check->protocol,
                                                               .port = check->first,
                                                               .n_attempts = 1,
                                                               .is_checked = i == 0};
        }
    }
    return ERROR_NONE;
}

void ondemand_probe_note(struct ondemand_probe *probe, enum probe_outcome outcome,
                         struct probe_reason reason, uint64_t duration_ms)
{
    probe->duration_ms = duration_ms;
    probe->n_outcomes[outcome]++;
    if (reason.text[0] != '\0') {
        snprintf(probe->reason, sizeof probe->reason, "%s", reason.text);
        probe->cause = reason.cause;
    }
}

bool ondemand_probes_have_answer(const struct ondemand_probes *probes)
{
    for (size_t i = 0; i < probes->n; i++) {
        if (!probes->all[i].is_checked && probes->all[i].n_outcomes[PROBE_ANSWERED] > 0) {
            return true;
        }
    }
    return false;
}
