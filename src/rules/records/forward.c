#include "rules/records/forward.h"

#include "rules/records/frontend.h"
#include "rules/records/normalise.h"

static bool normalise_port(struct network_forward_port *port, const struct string_map *stored,
                           struct arena *arena)
{
    return normalise_text(&port->description, arena) && normalise_text(&port->protocol, arena) &&
           normalise_ports(&port->listen_port, stored, arena) &&
           normalise_ports(&port->target_port, stored, arena) &&
           normalise_address(&port->target_address, arena);
}

/* Makes the default target canonical, but doesn't trim it: Incus trims only the targets of
 * ports. */
static bool normalise_default_target(struct string_map *config, struct arena *arena)
{
    const char *target = string_map_get_or_empty(config, "target_address");
    char canonical[IP_TEXT_SIZE];
    char *copy;
    struct ip ip;

    if (!ip_parse(target, &ip)) {
        return true;
    }
    ip_format(&ip, canonical);
    copy = arena_strdup(arena, canonical);
    return copy != NULL && string_map_set(config, arena, "target_address", copy);
}

static bool note_stored_ports(struct string_map *stored, const struct network_forward *current,
                              struct arena *arena)
{
    bool ok = true;

    for (size_t i = 0; ok && i < current->n_ports; i++) {
        ok = normalise_note_stored_ports(stored, current->ports[i].listen_port, arena) &&
             normalise_note_stored_ports(stored, current->ports[i].target_port, arena);
    }
    return ok;
}

int forward_normalise(const struct network_forward *current, struct network_forward *forward,
                      struct arena *arena, struct error *error)
{
    struct string_map stored = {0};

    if ((current != NULL && !note_stored_ports(&stored, current, arena)) ||
        !frontend_normalise(&forward->frontend, arena) ||
        !normalise_default_target(&forward->frontend.config, arena)) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < forward->n_ports; i++) {
        if (!normalise_port(&forward->ports[i], &stored, arena)) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}
