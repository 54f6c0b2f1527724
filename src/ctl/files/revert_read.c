/* Reads what one revision has changed. */
#include "ctl/files/revert.h"

#include "client/path.h"
#include "ctl/commands/server/history_read.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>

struct reading {
    const char *revision;
    json_t *items;
    /* The last item of each record that exists after it, by history_describe(). */
    json_t *existing;
    struct buffer key;
    bool has_traffic;
    bool is_forced;
    char other[64]; /* The action of the last change that isn't one of a record; "": none. */
};

enum file_kind_id revert_kind_of(const json_t *item)
{
    enum file_kind_id kind = 0;

    while (kind < N_FILE_KINDS && !member_is(item, "kind", file_kinds[kind].name)) {
        kind++;
    }
    return kind;
}

/* A record that was changed before in this revision keeps its first "before". It keeps its place,
 * too, unless it is deleted now: it must then be created again before the records in it. */
static void merge(struct reading *r, json_t *earlier, json_t *item)
{
    json_t *after = json_object_get(item, "after");
    json_t *before = json_object_get(earlier, "before");

    if (after != NULL) {
        xjson_set(earlier, "after", json_incref(after));
        return;
    }
    json_object_del(item, "before");
    if (before != NULL) {
        xjson_set(item, "before", json_incref(before));
        xjson_append(r->items, json_incref(item));
    }
    json_object_clear(earlier);
    json_object_del(r->existing, r->key.data);
}

static int add_item(struct reading *r, json_t *item, struct lbstate_error *error)
{
    json_t *earlier;

    /* The daemon assigns and probes an address again. */
    if (history_is_of_traffic(item)) {
        r->has_traffic = true;
        return LBSTATE_OK;
    }
    if (revert_kind_of(item) == N_FILE_KINDS) {
        snprintf(r->other, sizeof r->other, "%s",
                 member_text(item, json_object_get(item, "kind") != NULL ? "kind" : "action"));
        return LBSTATE_OK;
    }
    if (!member_is(item, "type", "create") && json_object_get(item, "before") == NULL) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Revision %s can't be reverted: its former values weren't kept, because "
                           "it was too large, or came before the upgrade to 0.3.0",
                           r->revision);
    }
    json_object_del(item, "fields");
    buffer_reset(&r->key);
    history_describe(item, &r->key);
    earlier = json_object_get(r->existing, xalloc_string(&r->key));
    if (earlier != NULL) {
        merge(r, earlier, item);
        return LBSTATE_OK;
    }
    xjson_append(r->items, json_incref(item));
    if (json_object_get(item, "after") != NULL) {
        xjson_set_nocheck(r->existing, r->key.data, json_incref(item));
    }
    return LBSTATE_OK;
}

/* Removes the items that merge() has emptied. */
static void drop_merged(json_t *items)
{
    for (size_t i = json_array_size(items); i-- > 0;) {
        if (json_object_size(json_array_get(items, i)) == 0) {
            json_array_remove(items, i);
        }
    }
}

static int check_others(const struct reading *r, struct ctl *ctl, struct lbstate_error *error)
{
    const bool has_records = json_array_size(r->items) > 0;
    char warning[sizeof r->other + 32];

    if (!has_records || !r->is_forced) {
        return client_fail(
            error, LBSTATE_REFUSED,
            "Revision %s can't be reverted: it has the change %s, and only projects, "
            "networks and their records can be taken back%s",
            r->revision, r->other, has_records ? ". For only those, add --force" : "");
    }
    snprintf(warning, sizeof warning, "The change %s stays", r->other);
    text_print_line(ctl->err, "Warning", warning);
    return LBSTATE_OK;
}

static int read_items(struct reading *r, struct history_reader *reader, struct lbstate_error *error)
{
    json_t *item;
    int rv;

    path_add_query(&reader->query, "revision", r->revision);
    path_add_query(&reader->query, "records", "true");
    path_add_query(&reader->query, "limit", "10000");
    while ((rv = history_reader_next(reader, &item, error)) == LBSTATE_OK && item != NULL) {
        rv = add_item(r, item, error);
        json_decref(item);
        if (rv != LBSTATE_OK) {
            break;
        }
    }
    if (rv == LBSTATE_OK && r->other[0] != '\0') {
        rv = check_others(r, reader->ctl, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (json_array_size(r->items) == 0) {
        return r->has_traffic
                   ? client_fail(error, LBSTATE_REFUSED,
                                 "Revision %s can't be reverted: it changed only holders "
                                 "or health, which the daemon sets",
                                 r->revision)
                   : history_explain_lack(reader, r->revision, error);
    }
    /* A page lacks the rest of a revision that was pruned meanwhile. */
    if (member_flag(reader->page, "pruned") ||
        member_integer(reader->page, "oldest_revision") > strtoll(r->revision, NULL, 10)) {
        return history_explain_lack(reader, r->revision, error);
    }
    drop_merged(r->items);
    return LBSTATE_OK;
}

int revert_read(struct ctl *ctl, const char *revision, bool is_forced, json_t **ret_items,
                struct lbstate_error *error)
{
    struct reading r = {.revision = revision,
                        .is_forced = is_forced,
                        .items = xalloc_check(json_array()),
                        .existing = xalloc_check(json_object())};
    struct history_reader reader = {.ctl = ctl};
    int rv = read_items(&r, &reader, error);

    if (rv == LBSTATE_OK) {
        *ret_items = json_incref(r.items);
    }
    json_decref(r.items);
    json_decref(r.existing);
    buffer_close(&r.key);
    history_reader_close(&reader);
    return rv;
}
