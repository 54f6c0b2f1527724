#include "rules/records/load_balancer.h"

#include "rules/records/body.h"
#include "rules/records/frontend.h"
#include "rules/records/load_balancer_rules.h"
#include "rules/records/normalise.h"

#include <string.h>

static bool normalise_port(struct network_load_balancer_port *port, const struct string_map *stored,
                           struct arena *arena)
{
    for (size_t i = 0; i < port->n_target_backend; i++) {
        normalise_or_empty(&port->target_backend[i]);
    }
    return normalise_text(&port->description, arena) && normalise_text(&port->protocol, arena) &&
           normalise_ports(&port->listen_port, stored, arena);
}

static bool normalise_backend(struct network_load_balancer_backend *backend,
                              const struct string_map *stored, struct arena *arena)
{
    normalise_or_empty(&backend->name);
    if (backend->ttl == 0 || backend->registered_by == NULL) {
        backend->registered_by = "";
    }
    return normalise_text(&backend->description, arena) &&
           normalise_address(&backend->target_address, arena) &&
           normalise_ports(&backend->target_port, stored, arena);
}

static bool note_stored_ports(struct string_map *stored,
                              const struct network_load_balancer *current, struct arena *arena)
{
    bool ok = true;

    for (size_t i = 0; ok && i < current->n_backends; i++) {
        ok = normalise_note_stored_ports(stored, current->backends[i].target_port, arena);
    }
    for (size_t i = 0; ok && i < current->n_ports; i++) {
        ok = normalise_note_stored_ports(stored, current->ports[i].listen_port, arena);
    }
    return ok;
}

int load_balancer_normalise(const struct network_load_balancer *current,
                            struct network_load_balancer *lb, struct arena *arena,
                            struct error *error)
{
    struct string_map stored = {0};
    struct string_map *config = &lb->frontend.config;
    size_t n = 0;

    if ((current != NULL && !note_stored_ports(&stored, current, arena)) ||
        !frontend_normalise(&lb->frontend, arena)) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (!normalise_backend(&lb->backends[i], &stored, arena)) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; i < lb->n_ports; i++) {
        if (!normalise_port(&lb->ports[i], &stored, arena)) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; i < config->n_pairs; i++) {
        const struct string_pair *pair = &config->pairs[i];

        if (*pair->value != '\0' || !load_balancer_may_unset(pair->key)) {
            config->pairs[n++] = *pair;
        }
    }
    config->n_pairs = n;
    return ERROR_NONE;
}

void load_balancer_keep(const struct network_load_balancer *current,
                        struct network_load_balancer *lb, const struct frontend_body *body,
                        unsigned fields)
{
    for (size_t i = 0; i < current->n_backends; i++) {
        const struct network_load_balancer_backend *old = &current->backends[i];
        const bool has_defaults = old->state == BACKEND_ACTIVE && !old->backup;

        for (size_t j = 0; !has_defaults && j < body->lb.n_backends; j++) {
            struct network_load_balancer_backend *backend = &lb->backends[j];
            const unsigned kept = fields & ~body->backend_fields[j];

            if (kept != 0 && strcmp(backend->name, old->name) == 0) {
                backend->state = (kept & BACKEND_FIELD_STATE) != 0 ? old->state : backend->state;
                backend->backup =
                    (kept & BACKEND_FIELD_BACKUP) != 0 ? old->backup : backend->backup;
            }
        }
    }
}
