#include "traffic/ondemand/trials.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* With so many attempts for each, one of a few equal targets is missed in 1 of 100 visits or less. */
#define ATTEMPTS_PER_TARGET 4

#define DISCARD_PORT 9

void trials_close(struct trials *trials)
{
    free(trials->all);
    *trials = (struct trials){0};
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

static int begin(struct trials *trials, const struct service *service, size_t n_max,
                 struct error *error)
{
    *trials = (struct trials){.all = calloc(n_max, sizeof *trials->all),
                              .source = service->source,
                              .is_direct = service->is_direct};
    return trials->all != NULL ? ERROR_NONE : error_no_memory(error);
}

static void add_trial(struct trials *trials, const struct trial *trial)
{
    for (size_t i = 0; i < trials->n; i++) {
        struct trial *other = &trials->all[i];

        if (other->backend == trial->backend && other->port == trial->port &&
            other->protocol == trial->protocol && other->check == trial->check &&
            ip_compare(&other->address, &trial->address) == 0) {
            other->is_waiting &= trial->is_waiting;
            return;
        }
    }
    if (trials->n == TRIALS_MAX) {
        trials->has_more = true;
    } else {
        trials->all[trials->n++] = *trial;
    }
}

/* PORT has only the targets that are in use. */
static void add_target(struct trials *trials, const struct service *service,
                       const struct service_port *port, const struct target *target,
                       const struct catalog_backend *backends)
{
    const struct service_check *check = service_check_of(service, target);
    struct trial trial = {.address = target->address,
                          .protocol = port->protocol,
                          .port = target->port != 0 ? target->port : port->first,
                          .n_attempts = target->state == TARGET_ACTIVE,
                          .backend = backends != NULL ? target->backend : 0,
                          .state = target->state,
                          .is_backup = target->is_backup,
                          .is_waiting = target->is_backup && !service_port_has_backups(port),
                          .is_offline = service_target_has_failed(service, target),
                          .is_checked = check != NULL};

    if (backends != NULL) {
        snprintf(trial.name, sizeof trial.name, "%s", backends[target->backend].name);
    }
    if (check != NULL) {
        trial.port = check->first;
        /* Such a check may pass while the port that clients need is closed. */
        if (check->is_elsewhere && service_target_is_usable(service, target)) {
            add_trial(trials, &trial);
        }
        trial.check = check;
        trial.keys_port = check->listen_port;
        trial.is_elsewhere = check->is_elsewhere;
        trial.has_payload = service->settings[check->settings].texts[CHECK_SEND] != NULL;
    }
    add_trial(trials, &trial);
}

int trials_prepare_targets(struct trials *trials, const struct service *service,
                           const struct catalog_backend *backends, struct error *error)
{
    int rv = begin(trials, service, TRIALS_MAX, error);

    if (rv == ERROR_NONE && service->has_default) {
        trials->all[trials->n++] = (struct trial){.address = service->default_target,
                                                  .protocol = IPPROTO_TCP,
                                                  .port = DISCARD_PORT,
                                                  .n_attempts = 1,
                                                  .is_default = true};
    }
    for (size_t i = 0; i < service->n_ports && rv == ERROR_NONE; i++) {
        const struct service_port *port = &service->ports[i];
        const struct service_port in_use = service_port_in_use(service, port);

        if (count_usable(service, port) == 0 && trials->n_closed_ports++ == 0) {
            trials->closed_port = (struct service_port){
                .protocol = port->protocol, .first = port->first, .last = port->last};
        }
        for (size_t j = 0; j < port->n_targets && !trials->has_more; j++) {
            add_target(trials, service, &in_use, &port->targets[j], backends);
        }
    }
    return rv;
}

int trials_prepare_visit(struct trials *trials, const struct service *service, struct error *error)
{
    int rv = begin(trials, service, TRIALS_PORTS_MAX, error);

    for (size_t i = 0; i < service->n_ports && rv == ERROR_NONE && !trials->has_more; i++) {
        const struct service_port *port = &service->ports[i];
        size_t n = count_usable(service, port);
        bool is_spread = n > 1 && port->protocol == IPPROTO_TCP && !service->has_affinity;

        if (n == 0 || port->continues) {
            continue;
        }
        trials->has_more = trials->n == TRIALS_PORTS_MAX;
        if (!trials->has_more) {
            trials->all[trials->n++] = (struct trial){
                .address = service->address,
                .protocol = port->protocol,
                .port = port->first,
                .n_attempts =
                    is_spread ? (unsigned)MIN(n * ATTEMPTS_PER_TARGET, TRIALS_ATTEMPTS_MAX) : 1};
        }
    }
    return rv;
}

int trials_prepare_floating(struct trials *trials, const struct service_check *check,
                            const struct ip *own, const struct ip *visited, struct error *error)
{
    const struct ip *addresses[] = {own, visited};

    *trials = (struct trials){.all = calloc(2, sizeof *trials->all)};
    if (trials->all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < 2; i++) {
        if (addresses[i] != NULL) {
            trials->all[trials->n++] = (struct trial){.address = *addresses[i],
                                                      .protocol = check->protocol,
                                                      .port = check->first,
                                                      .n_attempts = 1,
                                                      .is_checked = i == 0};
        }
    }
    return ERROR_NONE;
}

void trial_note(struct trial *trial, enum probe_outcome outcome, const char *reason,
                uint64_t duration_ms)
{
    trial->duration_ms = duration_ms;
    trial->n_outcomes[outcome]++;
    if (reason[0] != '\0') {
        snprintf(trial->reason, sizeof trial->reason, "%s", reason);
    }
}

bool trials_have_answer(const struct trials *trials)
{
    for (size_t i = 0; i < trials->n; i++) {
        if (!trials->all[i].is_checked && trials->all[i].n_outcomes[PROBE_ANSWERED] > 0) {
            return true;
        }
    }
    return false;
}
