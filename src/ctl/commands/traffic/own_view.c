#include "ctl/commands/traffic/own_view.h"

#include "base/xalloc.h"
#include "ctl/commands/mention.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_read.h"

#include <string.h>

static bool have_all_told(const struct traffic_status *status)
{
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].health_unknown) {
            return false;
        }
    }
    return true;
}

/* Returns what stored_health.h needs of the offline targets of ENTRY, in the memory of STATUS. */
static const struct lbstate_health *find_offline(struct status_reading *status,
                                                 const struct inventory_entry *entry)
{
    struct lbstate_health *health = xalloc_check(arena_calloc(&status->arena, 1, sizeof *health));
    struct buffer targets = {0};

    for (size_t i = 0; i < status->body.n_offline; i++) {
        const struct held_address *place = &status->body.offline[i].place;
        const struct traffic_target *target = status->body.offline[i].target;

        if (target != NULL && strcmp(place->address, entry->address) == 0 &&
            strcmp(place->network, entry->network->name) == 0 &&
            strcmp(place->project, entry->network->project) == 0) {
            const struct lbstate_health_target copy = {.address = target->address,
                                                       .protocol = target->protocol,
                                                       .port = target->port,
                                                       .last_port = target->last_port,
                                                       .status = LBSTATE_HEALTH_STATUS_OFFLINE,
                                                       .listen_port = target->listen_port,
                                                       .other_role = target->other_role,
                                                       .cause = target->cause};

            buffer_append(&targets, &copy, sizeof copy);
            health->n_targets++;
        }
    }
    health->targets =
        xalloc_check(arena_memdup(&status->arena, xalloc_string(&targets), targets.size));
    buffer_close(&targets);
    return health;
}

static void update(struct inventory_entry *entry, struct status_reading *reading)
{
    const struct traffic_status *status = &reading->body;
    const char *holder = entry->holder != NULL ? entry->holder->member : "";
    const struct status_node *server;
    bool has_told;

    if (entry->holder != NULL && !entry->network->is_bgp) {
        if (traffic_serves_stranded(status, holder)) {
            entry->holder->stranded = false;
        }
        entry->stand_in =
            traffic_find_stand_in(status, holder, entry->address, entry->holder->stranded);
    }
    server = traffic_find_member(status, entry->stand_in != NULL ? entry->stand_in : holder);
    has_told = entry->network->is_bgp ? have_all_told(status)
                                      : traffic_is_heard(server) && !server->health_unknown;
    entry->is_outdated = true;
    entry->is_unheard = server != NULL && !traffic_is_heard(server);
    entry->offline = find_offline(reading, entry);
    entry->has_all_offline = has_told && status->offline_targets == (int64_t)status->n_offline;
}

void own_view_apply(struct inventory *inventory)
{
    struct ctl *ctl = inventory->ctl;
    struct mention unknown = {0};
    struct lbstate_error error;

    if (ctl->arguments->values[OPTION_LOCAL] == NULL || !traffic_lacks_leader(ctl)) {
        return;
    }
    /* Readers and tenants get no status. */
    (void)traffic_read_status(ctl, &inventory->own_status, &error);
    for (size_t i = 0; i < inventory->n_entries; i++) {
        struct inventory_entry *entry = &inventory->entries[i];

        if (!entry->network->is_served) {
            continue;
        }
        update(entry, &inventory->own_status);
        if (entry->lb != NULL && !entry->has_all_offline && mention_add(&unknown)) {
            inventory_append_place(&unknown.text, entry);
        }
    }
    mention_warn(ctl, &unknown, "Without a majority, the health is unknown for ",
                 ". See `lbctl status`");
}
