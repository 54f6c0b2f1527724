#include "traffic/model/catalog/catalog_record.h"

#include "base/xalloc.h"
#include "traffic/model/catalog/probe_rules.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

void catalog_record_clear_service(struct catalog_record *record)
{
    free(record->backends);
    free(record->fault);
    free(record->own_check);
    free(record->local_checks);
    free(record->client_ports);
    service_unref(record->service);
    record->n_backends = 0;
    record->backends = NULL;
    record->fault = NULL;
    record->own_check = NULL;
    record->local_checks = NULL;
    record->client_ports = NULL;
    record->service = NULL;
}

static const char *append_text(char **next, const char *text)
{
    size_t size = strlen(text) + 1;
    const char *copy = memcpy(*next, text, size);

    *next += size;
    return copy;
}

void catalog_record_read_backends(struct catalog_record *record,
                                  const struct lbstate_load_balancer *lb)
{
    size_t size = 0;
    char *next;

    for (size_t i = 0; i < lb->n_backends; i++) {
        size += sizeof *record->backends + strlen(lb->backends[i].name) + 1;
    }
    record->backends = xmalloc(size);
    record->n_backends = lb->n_backends;
    next = (char *)(record->backends + lb->n_backends);
    for (size_t i = 0; i < lb->n_backends; i++) {
        const struct lbstate_backend *backend = &lb->backends[i];

        record->backends[i] = (struct catalog_backend){
            append_text(&next, backend->name), service_backend_state(backend),
            service_backend_weight(backend), backend->backup};
    }
}

int catalog_record_read_own_check(struct catalog_record *record,
                                  const struct lbstate_address *address, struct error *error)
{
    struct check_settings settings;
    struct check_config config;
    size_t size = sizeof settings;
    char *next;

    check_config_init(&config);
    for (size_t i = 0; i < address->n_config; i++) {
        check_config_add(&config, address->config[i].key, address->config[i].value);
    }
    if (!check_config_is_on(&config, NULL)) {
        return ERROR_NONE;
    }
    settings = check_config_read(&config, NULL);
    settings.is_floating = true;
    if (settings.port == 0) {
        return error_set(error, ERROR_INVALID, "Its health check has no valid healthcheck.port");
    }
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        size += settings.texts[i] == NULL ? 0 : strlen(settings.texts[i]) + 1;
    }
    record->own_check = xmalloc(size);
    next = (char *)(record->own_check + 1);
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        settings.texts[i] =
            settings.texts[i] == NULL ? NULL : append_text(&next, settings.texts[i]);
    }
    *record->own_check = settings;
    return ERROR_NONE;
}

int catalog_record_read_local_checks(struct catalog_record *record,
                                     const struct lbstate_pair *config, size_t n_config,
                                     struct error *error)
{
    struct local_check_names names;
    int rv =
        local_checks_parse(service_config_get(config, n_config, LOCAL_CHECKS_KEY), &names, error);

    if (rv == ERROR_NO_MEMORY) {
        xalloc_die();
    }
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Its " LOCAL_CHECKS_KEY " is invalid: ");
    }
    if (names.n > 0) {
        record->local_checks = xmalloc(sizeof names);
        *record->local_checks = names;
    }
    return ERROR_NONE;
}

/* An invalid list of client ports, which only direct SQL can store, is ignored. The address is
 * still served, because the list has no effect on where packets go. */
void catalog_record_read_client_ports(struct catalog_record *record,
                                      const struct lbstate_address *address)
{
    const char *value = service_config_get(address->config, address->n_config, CLIENT_PORTS_KEY);
    struct client_ports ports;
    struct error error;
    int rv = client_ports_parse(value, &ports, &error);

    if (rv == ERROR_NO_MEMORY) {
        xalloc_die();
    }
    if (rv == ERROR_NONE && ports.n > 0) {
        record->client_ports = xmalloc(sizeof ports);
        *record->client_ports = ports;
    }
}

static struct stored_target read_target(const struct lbstate_health_target *target)
{
    struct stored_target stored = {
        .check = {.protocol = strcmp(target->protocol, "tcp") == 0 ? IPPROTO_TCP : IPPROTO_UDP,
                  .first = (uint16_t)target->port,
                  .last = (uint16_t)target->last_port,
                  .listen_port = (uint16_t)target->listen_port},
        .status = target->status == LBSTATE_HEALTH_STATUS_ONLINE    ? CHECK_ONLINE
                  : target->status == LBSTATE_HEALTH_STATUS_OFFLINE ? CHECK_OFFLINE
                                                                    : CHECK_UNKNOWN,
        .has_other_role = target->other_role,
        .is_late = target->late,
        .since = target->since,
    };

    if (probe_cause_parse(target->cause) == CAUSE_SLOW) {
        stored.status = CHECK_ONLINE;
        stored.is_too_slow = true;
    }
    if (!ip_parse(target->address, &stored.check.address)) {
        stored.check.address = (struct ip){0};
    }
    return stored;
}

/* Appends to HEALTH the single ports that have chosen TARGET. STORED gets their index and count. */
static void read_choices(struct stored_health *health, struct stored_target *stored,
                         const struct lbstate_health_target *target)
{
    static_assert(BALANCE_SINGLE_PORTS_MAX <= UINT8_MAX, "a stored target counts them in a byte");
    stored->first_choice = (uint8_t)health->n_choices;
    for (size_t i = 0; i < target->n_choices && health->n_choices < BALANCE_SINGLE_PORTS_MAX &&
                       stored->check.address.family != 0;
         i++) {
        health->choices[health->n_choices++] =
            (struct single_target){.target = stored->check.address,
                                   .target_port = stored->check.first,
                                   .listen_port = (uint16_t)target->choices[i].listen_port,
                                   .protocol = stored->check.protocol,
                                   .generation = (uint32_t)target->choices[i].generation};
        stored->n_choices++;
    }
}

void catalog_record_read_health(struct catalog_record *record, const struct lbstate_health *health)
{
    struct stored_health *stored;
    size_t size = sizeof *stored;
    size_t n_choices = 0;
    char *next;

    for (size_t i = 0; i < health->n_targets; i++) {
        size += sizeof *stored->targets + strlen(health->targets[i].reason) + 1;
        n_choices += health->targets[i].n_choices;
    }
    for (size_t i = 0; i < health->n_drained; i++) {
        size += sizeof *stored->drained + strlen(health->drained[i]) + 1;
    }
    stored = xmalloc(size + n_choices * sizeof *stored->choices);
    stored->record_revision = health->record_revision;
    stored->targets = (void *)(stored + 1);
    stored->n_targets = health->n_targets;
    stored->drained = (void *)(stored->targets + health->n_targets);
    stored->n_drained = health->n_drained;
    stored->choices = (void *)(stored->drained + health->n_drained);
    stored->n_choices = 0;
    next = (char *)(stored->choices + n_choices);
    for (size_t i = 0; i < health->n_targets; i++) {
        const struct lbstate_health_target *target = &health->targets[i];
        enum probe_cause cause = probe_cause_parse(target->cause);

        cause = cause != CAUSE_NONE ? cause : probe_cause_of_old_reason(target->reason);
        stored->targets[i] = read_target(target);
        stored->targets[i].cause = (uint8_t)cause;
        stored->targets[i].reason = append_text(&next, target->reason);
        read_choices(stored, &stored->targets[i], target);
    }
    for (size_t i = 0; i < health->n_drained; i++) {
        stored->drained[i] = append_text(&next, health->drained[i]);
    }
    record->health = stored;
}

bool catalog_record_is_drained(const struct catalog_record *record, size_t backend)
{
    const struct stored_health *stored = record->health;

    if (stored == NULL || stored->record_revision != record->revision) {
        return false;
    }
    for (size_t i = 0; i < stored->n_drained; i++) {
        if (strcmp(stored->drained[i], record->backends[backend].name) == 0) {
            return true;
        }
    }
    return false;
}
