#include "traffic/dataplane/sync/sync_table.h"

#include <stdlib.h>
#include <sys/param.h>

void sync_table_init(struct sync_table *sync_table, uint32_t salt, uint64_t seed)
{
    *sync_table = (struct sync_table){.salt = salt};
    change_log_init(&sync_table->log, seed);
    queue_init(&sync_table->closed);
}

void sync_table_clear(struct sync_table *sync_table)
{
    HASH_TABLE_FOR_EACH_SAFE(struct sync_table_entry, entry, &sync_table->table, in_table) {
        free(entry);
    }
    change_log_clear(&sync_table->log);
    hash_table_close(&sync_table->table);
    *sync_table = (struct sync_table){.log = sync_table->log, .salt = sync_table->salt};
    queue_init(&sync_table->closed);
}

static struct sync_table_entry new_entry(const struct sync_table *sync_table,
                                         const struct note *note)
{
    return (struct sync_table_entry){.name = {sync_table->salt, note->family, note->key}};
}

struct sync_table_entry *sync_table_find(const struct sync_table *sync_table,
                                         const struct note *note)
{
    const struct sync_table_entry wanted = new_entry(sync_table, note);

    return hash_table_object(hash_table_find(&sync_table->table, &wanted.name, sizeof wanted.name),
                             struct sync_table_entry, in_table);
}

static void unlist(struct sync_table *sync_table, struct sync_table_entry *entry)
{
    change_log_remove(&sync_table->log, &entry->in_log);
    sync_table->n_open -= !entry->note.is_closed;
    queue_remove(&entry->in_closed);
}

static void list(struct sync_table *sync_table, struct sync_table_entry *entry)
{
    change_log_push(&sync_table->log, &entry->in_log);
    if (entry->note.is_closed) {
        queue_push(&sync_table->closed, &entry->in_closed);
    } else {
        sync_table->n_open++;
        sync_table->n_open_peak = MAX(sync_table->n_open_peak, sync_table->n_open);
    }
}

void sync_table_remove(struct sync_table *sync_table, struct sync_table_entry *entry)
{
    unlist(sync_table, entry);
    hash_table_remove(&sync_table->table, &entry->in_table);
    free(entry);
}

/* Two nodes may give a key the same version. The tie-breaks make all nodes choose the same note. */
static int compare_versions(const struct note *a, const struct note *b)
{
    if (a->version != b->version) {
        return a->version > b->version ? 1 : -1;
    }
    if (a->is_closed != b->is_closed) {
        return a->is_closed ? 1 : -1;
    }
    return (a->target > b->target) - (a->target < b->target);
}

/* Drops the oldest closed entries beyond SYNC_TABLE_CLOSED_MAX. Stops at one that is still in
 * MAP_KEPT, because a round needs the entry to delete that element. */
static void limit_closed(struct sync_table *sync_table)
{
    while (sync_table->table.n_entries - sync_table->n_open > SYNC_TABLE_CLOSED_MAX) {
        struct sync_table_entry *oldest =
            queue_object(sync_table->closed.next, struct sync_table_entry, in_closed);

        if (oldest->is_kept) {
            return;
        }
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a removed entry has left the queue. */
        sync_table_remove(sync_table, oldest);
    }
}

int sync_table_merge(struct sync_table *sync_table, const struct note *note, struct error *error)
{
    struct sync_table_entry *entry = sync_table_find(sync_table, note);
    int order = entry == NULL ? 1 : compare_versions(note, &entry->note);

    if (order < 0 || (order == 0 &&
                      (note->is_closed || note->seen_s < entry->note.seen_s + SYNC_TABLE_NEWS_S))) {
        return ERROR_NONE;
    }
    if (!note->is_closed && (entry == NULL || entry->note.is_closed) &&
        sync_table->n_open == SYNC_TABLE_OPEN_MAX) {
        return error_set(error, ERROR_TOO_LARGE, "More than %d direct connections are open",
                         SYNC_TABLE_OPEN_MAX);
    }
    if (!change_log_reserve(&sync_table->log)) {
        return error_no_memory(error);
    }
    if (entry != NULL) {
        unlist(sync_table, entry);
    } else {
        entry = malloc(sizeof *entry);
        if (entry == NULL) {
            return error_no_memory(error);
        }
        *entry = new_entry(sync_table, note);
        queue_init(&entry->in_closed);
        hash_table_add(&sync_table->table, &entry->in_table, &entry->name, sizeof entry->name);
    }
    if (order > 0) {
        entry->has_begun_here = false;
        entry->is_cut = false;
        entry->check_s = 0;
        entry->provoke_s = 0;
    }
    entry->note = *note;
    list(sync_table, entry);
    limit_closed(sync_table);
    return ERROR_NONE;
}

int sync_table_record(struct sync_table *sync_table, struct note note, int64_t wall_s,
                      struct error *error)
{
    struct sync_table_entry *entry = sync_table_find(sync_table, &note);
    int rv;

    note.version = (uint64_t)MAX(wall_s, 0) * SYNC_TABLE_VERSIONS_PER_S;
    if (entry != NULL && entry->note.version >= note.version) {
        note.version = MIN(entry->note.version + 1, INT64_MAX);
    }
    rv = sync_table_merge(sync_table, &note, error);
    entry = rv == ERROR_NONE && !note.is_closed ? sync_table_find(sync_table, &note) : NULL;
    if (entry != NULL) {
        entry->has_begun_here = true;
    }
    return rv;
}

int64_t sync_table_visit(const struct sync_table *sync_table, int64_t cursor,
                         void (*visit)(void *data, struct sync_table_entry *entry), void *data)
{
    size_t index = change_log_seek(&sync_table->log, cursor);
    struct change_link *link;

    while ((link = change_log_next(&sync_table->log, &index)) != NULL) {
        visit(data, change_log_object(link, struct sync_table_entry, in_log));
    }
    return sync_table->log.last;
}

bool sync_table_write_page(const struct sync_table *sync_table, int64_t *cursor, int64_t now_s,
                           struct buffer *text)
{
    size_t index = change_log_seek(&sync_table->log, *cursor);
    struct change_link *link;
    size_t n = 0;

    while ((link = change_log_next(&sync_table->log, &index)) != NULL) {
        const struct sync_table_entry *entry =
            change_log_object(link, struct sync_table_entry, in_log);

        if (entry->is_cut) {
            continue;
        }
        if (n++ == NOTES_PAGE_MAX) {
            return true;
        }
        note_write(&entry->note, now_s, text);
        *cursor = change_log_get_position(&sync_table->log, link);
    }
    *cursor = sync_table->log.last;
    return false;
}
