#include "ctl/commands/traffic/own_view.h"

#include "client/kind.h"
#include "ctl/commands/mention.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/xjson.h"

static bool has_all_offline(const json_t *status)
{
    return member_integer(status, "offline_targets") ==
           (int64_t)json_array_size(json_object_get(status, "offline"));
}

static bool have_all_told(const json_t *status)
{
    const json_t *members = json_object_get(status, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        if (member_flag(json_array_get(members, i), "health_unknown")) {
            return false;
        }
    }
    return true;
}

/* Returns the offline targets that STATUS lists for ENTRY. NULL: they are malformed. */
static struct lbstate_health *new_offline(const json_t *status, const struct inventory_entry *entry)
{
    const json_t *items = json_object_get(status, "offline");
    json_t *json = xalloc_check(
        json_pack("{s[] s[] si si}", "targets", "drained", "record_revision", 0, "revision", 0));
    struct lbstate_error error;
    void *health = NULL;
    int rv;

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        json_t *target = json_object_get(item, "target");

        if (target != NULL && member_is(item, "listen_address", entry->address) &&
            member_is(item, "network", entry->network->name) &&
            member_is(item, "project", entry->network->project)) {
            xjson_append(json_object_get(json, "targets"), json_incref(target));
        }
    }
    rv = shape_decode(kind_table[LBSTATE_KIND_HEALTH - 1]->shape, json, &health, &error);
    json_decref(json);
    return rv == LBSTATE_OK ? health : NULL;
}

static void update(struct inventory_entry *entry, const json_t *status)
{
    const char *holder = entry->holder != NULL ? entry->holder->member : "";
    const json_t *server;
    bool has_told;

    if (entry->holder != NULL && !entry->network->is_bgp) {
        if (traffic_serves_stranded(status, holder)) {
            entry->holder->stranded = false;
        }
        entry->stand_in =
            traffic_find_stand_in(status, holder, entry->address, entry->holder->stranded);
    }
    server = traffic_find_member(status, entry->stand_in != NULL ? entry->stand_in : holder);
    has_told = entry->network->is_bgp
                   ? have_all_told(status)
                   : traffic_is_heard(server) && !member_flag(server, "health_unknown");
    entry->is_outdated = true;
    entry->is_unheard = server != NULL && !traffic_is_heard(server);
    entry->offline = new_offline(status, entry);
    entry->has_all_offline = entry->offline != NULL && has_told && has_all_offline(status);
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
    if (traffic_read_status(ctl, &inventory->own_status, &error) != LBSTATE_OK) {
        inventory->own_status = NULL;
    }
    for (size_t i = 0; i < inventory->n_entries; i++) {
        struct inventory_entry *entry = &inventory->entries[i];

        if (!entry->network->is_served) {
            continue;
        }
        update(entry, inventory->own_status);
        if (entry->lb != NULL && !entry->has_all_offline && mention_add(&unknown)) {
            inventory_append_place(&unknown.text, entry);
        }
    }
    mention_warn(ctl, &unknown, "Without a majority, the health is unknown for ",
                 ". See `lbctl status`");
}
