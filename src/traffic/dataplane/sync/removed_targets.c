#include "traffic/dataplane/sync/removed_targets.h"

#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"

#include <stdlib.h>

/* A removed target is forgotten after this time without a connection in the sync table. */
#define UNUSED_S 60

/* How often a target's elements are written again. A renewal also picks up a changed interface. */
#define RENEW_S 60

struct removed_target {
    struct orphan name;
    struct hash_entry entry;
    struct ip target;
    bool is_used;
    bool is_new;
    int64_t used_s;
    int64_t renew_s;
};

static struct removed_target *find(const struct removed_targets *removed_targets,
                                   const struct orphan *name)
{
    return hash_table_object(hash_table_find(&removed_targets->table, name, sizeof *name),
                             struct removed_target, entry);
}

const struct ip *removed_targets_find(const struct removed_targets *removed_targets,
                                      const struct ip *address, uint32_t id)
{
    const struct removed_target *removed = find(removed_targets, &(struct orphan){*address, id});

    return removed == NULL ? NULL : &removed->target;
}

static void forget_target(struct removed_targets *removed_targets, struct removed_target *removed)
{
    removed_targets->n_new -= removed->is_new;
    hash_table_remove(&removed_targets->table, &removed->entry);
    free(removed);
}

void removed_targets_close(struct removed_targets *removed_targets)
{
    HASH_TABLE_FOR_EACH_SAFE(struct removed_target, removed, &removed_targets->table, entry) {
        forget_target(removed_targets, removed);
    }
    hash_table_close(&removed_targets->table);
}

/* Adds TARGET of the listen ADDRESS. IS_NEW: the kernel lacks its elements. */
static void add(struct removed_targets *removed_targets, const struct ip *address,
                const struct ip *target, bool is_new, int64_t now_s)
{
    const struct orphan name = {*address, direct_target_id(target)};
    struct removed_target *removed = find(removed_targets, &name);

    if (removed == NULL) {
        removed = xmalloc(sizeof *removed);
        *removed = (struct removed_target){
            .name = name, .target = *target, .is_new = is_new, .renew_s = now_s + RENEW_S};
        removed_targets->n_new += is_new;
        hash_table_add(&removed_targets->table, &removed->entry, &removed->name,
                       sizeof removed->name);
    }
    removed->used_s = now_s;
}

void removed_targets_note_change(struct removed_targets *removed_targets,
                                 const struct service *before, const struct service *after,
                                 int64_t now_s)
{
    struct buffer staying = {0};

    for (size_t i = 0; i < after->n_ports; i++) {
        for (size_t j = 0; j < after->ports[i].n_targets; j++) {
            xbuffer_append(&staying, &after->ports[i].targets[j].address, sizeof(struct ip));
        }
    }
    buffer_sort(&staying, sizeof(struct ip), ip_compare_leading);
    for (size_t i = 0; i < before->n_ports; i++) {
        for (size_t j = 0; j < before->ports[i].n_targets; j++) {
            const struct ip *target = &before->ports[i].targets[j].address;

            if (buffer_search(&staying, target, sizeof *target, ip_compare_leading) == NULL) {
                add(removed_targets, &before->address, target, false, now_s);
            }
        }
    }
    buffer_close(&staying);
}

void removed_targets_note_use(struct removed_targets *removed_targets, const struct buffer *orphans,
                              int64_t now_s)
{
    for (size_t i = 0; i < orphans->size / sizeof(struct orphan); i++) {
        struct removed_target *removed =
            find(removed_targets, (const struct orphan *)(void *)orphans->data + i);

        if (removed != NULL) {
            removed->used_s = now_s;
            removed->is_used = true;
        }
    }
    HASH_TABLE_FOR_EACH_SAFE(struct removed_target, removed, &removed_targets->table, entry) {
        removed->is_used &= removed->used_s == now_s;
        if (now_s - removed->used_s >= UNUSED_S) {
            forget_target(removed_targets, removed);
        }
    }
}

void removed_targets_write(const struct removed_targets *removed_targets, struct json_writer *w)
{
    size_t n = 0;

    json_write_array_begin(w);
    HASH_TABLE_FOR_EACH(const struct removed_target, removed, &removed_targets->table, entry) {
        if (removed->is_used && n < REMOVED_TARGETS_MAX) {
            const char *const pair[] = {IP_TEXT(&removed->name.address), IP_TEXT(&removed->target)};

            json_write_strings(w, pair, 2);
            n++;
        }
    }
    json_write_array_end(w);
}

static bool read_address(const json_t *pair, size_t i, struct ip *ret_ip)
{
    const char *text = json_string_value(json_array_get(pair, i));

    return text != NULL && ip_parse(text, ret_ip);
}

int removed_targets_read(struct removed_targets *removed_targets, const json_t *list, int64_t now_s,
                         struct error *error)
{
    if ((list != NULL && !json_is_array(list)) || json_array_size(list) > REMOVED_TARGETS_MAX) {
        return error_set(error, ERROR_INVALID, "The removed targets must be a list of at most %d",
                         REMOVED_TARGETS_MAX);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *pair = json_array_get(list, i);
        struct ip address;
        struct ip target;

        if (!read_address(pair, 0, &address) || !read_address(pair, 1, &target) ||
            address.family != target.family) {
            return error_set(error, ERROR_INVALID, "Removed target %zu is malformed", i + 1);
        }
        add(removed_targets, &address, &target, true, now_s);
    }
    return ERROR_NONE;
}

static void add_elements(const struct removed_target *removed, const struct link *link,
                         struct elements *out)
{
    const struct ip_subnet host = ip_host_subnet(&removed->target);
    const struct interface *interface = link_locate(link, &host, "");
    const struct element key = {.address = removed->name.address, .classid = removed->name.target};
    struct element element = key;

    if (link_is_own_address(link, &removed->target)) {
        element.set = SET_FORMER_OWN;
        elements_add(out, &element);
    } else if (interface != NULL) {
        element.set = SET_FORMER_HOSTS;
        element.target = removed->target;
        elements_add(out, &element);
        element = key;
        element.set = SET_FORMER_DEVICES;
        element.slot = (uint32_t)interface->index;
        elements_add(out, &element);
    }
}

void removed_targets_mark_due(struct removed_targets *removed_targets)
{
    HASH_TABLE_FOR_EACH(struct removed_target, removed, &removed_targets->table, entry) {
        removed->is_new = true;
    }
    removed_targets->n_new = removed_targets->table.n_entries;
}

void removed_targets_take_due(struct removed_targets *removed_targets, const struct link *link,
                              int64_t now_s, struct elements *out)
{
    HASH_TABLE_FOR_EACH(struct removed_target, removed, &removed_targets->table, entry) {
        if (removed->is_new || (removed->is_used && now_s >= removed->renew_s)) {
            removed->is_new = false;
            removed->renew_s = now_s + RENEW_S;
            add_elements(removed, link, out);
        }
    }
    removed_targets->n_new = 0;
}
