#include "api/watch/watch_lines.h"

#include <string.h>

static void begin_line(struct json_writer *w, struct buffer *out, int64_t revision,
                       const char *type)
{
    json_writer_init(w, out, false);
    json_write_object_begin(w);
    json_write_integer_member(w, "revision", revision);
    json_write_member(w, "type", type);
}

static void end_line(struct json_writer *w)
{
    json_write_object_end(w);
    buffer_append_char(w->buffer, '\n');
}

void watch_lines_mark(struct buffer *out, int64_t revision, const char *type)
{
    struct json_writer w;

    begin_line(&w, out, revision, type);
    end_line(&w);
}

/* REASON is NULL if the change has none. */
static void add_change(struct buffer *out, int64_t revision, const struct change *change,
                       const char *reason)
{
    struct json_writer w;

    begin_line(&w, out, revision, change_type_name(change->type));
    json_write_member(&w, "kind", record_kind_name(change->kind));
    json_write_member(&w, "project", change->project);
    json_write_member(&w, "network", change->network);
    json_write_member(&w, "name", change->name);
    if (reason != NULL) {
        json_write_member(&w, "reason", reason);
    }
    if (change->type != CHANGE_DELETE) {
        json_write_key(&w, "record");
        if (change->object != NULL) {
            record_v2_write(&w, change->kind, change->object);
        } else {
            json_write_raw(&w, change->record, strlen(change->record));
        }
    }
    end_line(&w);
}

void watch_lines_change(struct buffer *out, int64_t revision, const struct change *change)
{
    add_change(out, revision, change, NULL);
}

/* Returns false if ENTRY doesn't describe all that has changed. */
static bool add_entry(struct buffer *out, const struct change_entry *entry,
                      const struct record_filter *filter)
{
    struct changes rest = entry->changes;
    const char *reason = NULL;
    struct change change;

    while (change_next(&rest, &change)) {
        if (change.type == CHANGE_RESET || !record_kind_exists(change.kind)) {
            return false;
        }
        if (change.type == CHANGE_UNWATCHED) {
            reason = change_get_reason(&change);
        } else if (record_filter_passes(filter, &change)) {
            /* All clients share these lines, and the reason of a move isn't for tenants. */
            add_change(out, entry->revision, &change,
                       change.kind == RECORD_LOAD_BALANCER ? reason : NULL);
        }
    }
    return rest.size == 0;
}

int64_t watch_lines_page(struct buffer *out, const struct change_page *page,
                         const struct record_filter *filter)
{
    for (size_t i = 0; i < page->n_entries; i++) {
        const struct change_entry *entry = &page->entries[i];
        size_t size = out->size;

        if (!add_entry(out, entry, filter)) {
            out->size = size;
            watch_lines_mark(out, entry->revision, "reset");
            return entry->revision;
        }
    }
    return 0;
}

/* The first member "project" is that of the line, and comes before any user's text. */
static bool is_of_projects(const char *line, size_t size, const struct rights *rights,
                           struct buffer *scratch)
{
    static const char key[] = ",\"project\":";
    const char *found = memmem(line, size, key, sizeof key - 1);
    const size_t start = found == NULL ? size : (size_t)(found - line) + sizeof key - 1;

    for (size_t i = 0; i < rights->n_projects; i++) {
        struct json_writer w;

        buffer_reset(scratch);
        json_writer_init(&w, scratch, false);
        json_write_string(&w, rights->projects[i]);
        if (buffer_failed(scratch)) {
            return false;
        }
        if (scratch->size <= size - start &&
            memcmp(line + start, scratch->data, scratch->size) == 0) {
            return true;
        }
    }
    return false;
}

bool watch_lines_copy(struct buffer *out, const char *lines, size_t size,
                      const struct rights *rights)
{
    struct buffer scratch = {0};
    bool is_complete;

    while (size > 0 && !buffer_failed(&scratch)) {
        const char *end = rights == NULL ? NULL : memchr(lines, '\n', size);
        const size_t n = end == NULL ? size : (size_t)(end + 1 - lines);

        if (rights == NULL || is_of_projects(lines, n, rights, &scratch)) {
            buffer_append(out, lines, n);
        }
        lines += n;
        size -= n;
    }
    is_complete = !buffer_failed(&scratch) && !buffer_failed(out);
    buffer_close(&scratch);
    return is_complete;
}
