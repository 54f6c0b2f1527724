#include "api/watch/history_page.h"

#include "api/records/page.h"
#include "api/watch/history_item.h"
#include "records/projects/projects.h"
#include "store/change_former.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* So many bytes of the log count as one record for store_tx_count(). */
#define RECORD_SIZE 512
/* Comparing two records takes so many times as long as skipping them. */
#define COMPARISON_COST 4

struct search {
    const struct history_query *query;
    struct record_filter filter;
    struct store_tx *tx;
    struct json_writer *w;
    struct history_place next; /* The first item that wasn't looked at. */
    size_t n_items;
    size_t n_searched; /* Bytes. */
    struct buffer former;
};

/* The entry that is being searched. */
struct entry_search {
    struct change_entry entry;
    struct history_author author; /* Read for the first item. */
    size_t index;                 /* Of the next item. */
    bool has_others;              /* It has changed something that watchers don't follow. */
    bool has_described;           /* It has the fields of such a change. */
    const char *reason;           /* Of the next change of a holder, or "". */
};

static bool is_full(const struct search *s)
{
    return s->n_items == s->query->limit || s->w->buffer->size >= PAGE_SIZE_MAX;
}

/* As is_full(). A page makes progress also if its first entry is large. */
static bool must_end(const struct search *s)
{
    return is_full(s) || (s->n_searched >= HISTORY_SEARCH_SIZE_MAX && s->n_items > 0);
}

static int count(struct search *s, size_t size, struct error *error)
{
    s->n_searched += size;
    return store_tx_count(s->tx, size / RECORD_SIZE + 1, error);
}

/* A project that was deleted or renamed may have been another tenant's. So a restricted client sees
 * a project's history only from the revision that gave it its name, and there only what it created. */
static int check_start(const struct search *s, int64_t revision, const struct change *change,
                       bool *ret_is_visible, struct error *error)
{
    int64_t start;
    int rv = store_project_start(s->tx, change->project, &start, error);

    if (rv == ERROR_NONE) {
        *ret_is_visible = revision > start || (revision == start && change->type == CHANGE_CREATE);
    }
    return rv;
}

static bool wants_others(const struct search *s)
{
    return s->query->wants_changes && rights_are_all(s->filter.rights) &&
           s->filter.kinds == RECORD_KINDS_ALL && s->filter.project == NULL &&
           s->filter.network == NULL && s->query->name == NULL;
}

static int select_change(const struct search *s, const struct entry_search *e,
                         const struct change *change, bool *ret_is_selected, struct error *error)
{
    if (e->index < s->next.index || change->type == CHANGE_UNWATCHED) {
        *ret_is_selected = e->index >= s->next.index && wants_others(s);
        return ERROR_NONE;
    }
    *ret_is_selected = s->query->wants_changes && record_kind_exists(change->kind) &&
                       record_filter_passes(&s->filter, change) &&
                       (s->query->name == NULL || strcmp(s->query->name, change->name) == 0);
    return *ret_is_selected && rights_are_restricted(s->filter.rights)
               ? check_start(s, e->entry.revision, change, ret_is_selected, error)
               : ERROR_NONE;
}

/* The former record of CHANGE is in s->former. */
static int add_change(struct search *s, struct entry_search *e, const struct change *change,
                      struct error *error)
{
    const size_t size = s->w->buffer->size;
    /* The reason of a move may quote the firewall or the programs of a node. */
    const bool has_reason =
        change->type != CHANGE_UNWATCHED &&
        (change->kind == RECORD_LOAD_BALANCER ||
         (change->kind == RECORD_HOLDER && !rights_are_restricted(s->filter.rights)));
    int rv = count(s, COMPARISON_COST * (strlen(change->record) + s->former.size), error);

    if (rv == ERROR_NONE) {
        rv = buffer_string(&s->former) == NULL ? error_no_memory(error)
                                               : history_author_read(&e->author, &e->entry, error);
    }
    if (rv == ERROR_NONE) {
        rv = history_item_write_change(s->w, &e->author, change, s->former.data,
                                       has_reason ? e->reason : "", s->query->with_records, error);
    }
    s->n_items += s->w->buffer->size > size;
    return rv;
}

/* A problem of a member has no project, so a restricted client doesn't see it. */
static int select_problem(const struct search *s, const struct history_problem *problem,
                          bool *ret_is_selected, struct error *error)
{
    const struct change *place = &problem->place;
    struct record_filter filter = s->filter;

    filter.kinds = RECORD_KINDS_ALL;
    *ret_is_selected = problem->details != NULL && record_filter_passes(&filter, place) &&
                       (s->query->name == NULL || strcmp(s->query->name, place->name) == 0);
    /* An end may be logged after the project has been replaced. */
    return *ret_is_selected && rights_are_restricted(filter.rights)
               ? check_start(s, problem->revision, place, ret_is_selected, error)
               : ERROR_NONE;
}

static int add_problem(struct search *s, struct entry_search *e, const struct change *change,
                       struct error *error)
{
    struct history_problem problem = {.record = NULL};
    bool is_selected = false;
    int rv = count(s, COMPARISON_COST * strlen(change->record), error);

    rv = rv != ERROR_NONE ? rv : history_problem_read(&problem, change, e->entry.revision, error);
    rv = rv != ERROR_NONE ? rv : select_problem(s, &problem, &is_selected, error);
    if (rv == ERROR_NONE && is_selected) {
        rv = history_author_read(&e->author, &e->entry, error);
    }
    if (rv == ERROR_NONE && is_selected) {
        history_item_write_problem(s->w, &e->author, &problem,
                                   rights_are_restricted(s->filter.rights));
        s->n_items++;
    }
    history_problem_close(&problem);
    return rv;
}

static int add_changes(struct search *s, struct entry_search *e, struct error *error)
{
    struct changes changes = e->entry.changes;
    struct changes formers = e->entry.formers;
    struct change change;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && !must_end(s) && change_next(&changes, &change)) {
        bool is_selected = false;

        if (change_get_reason(&change) != NULL) {
            e->reason = change_get_reason(&change);
            continue;
        }
        if (change_is_problem(&change)) {
            if (e->index++ >= s->next.index && s->query->wants_problems) {
                rv = add_problem(s, e, &change, error);
            }
            continue;
        }
        if (change.type == CHANGE_RESET || change.type == CHANGE_UNWATCHED) {
            e->has_others = true;
            if (!change_has_former(&change)) {
                continue;
            }
            e->has_described = true;
        }
        rv = select_change(s, e, &change, &is_selected, error);
        buffer_reset(&s->former);
        if (change_has_former(&change) &&
            !change_former_next(&formers, change.record, is_selected ? &s->former : NULL)) {
            formers.size = 0;
        }
        if (rv == ERROR_NONE && is_selected) {
            rv = add_change(s, e, &change, error);
        }
        e->index++;
    }
    return rv;
}

static int add_others(struct search *s, struct entry_search *e, struct error *error)
{
    const char *line = e->entry.events;
    size_t left = e->entry.events_size;
    const char *end;
    int rv = count(s, COMPARISON_COST * left, error);

    if (rv == ERROR_NONE) {
        rv = history_author_read(&e->author, &e->entry, error);
    }
    if (rv == ERROR_NONE && left == 0 && changes_are_reset(e->entry.changes) &&
        e->index++ >= s->next.index) {
        history_item_write_reset(s->w, &e->author);
        s->n_items++;
    }
    while (rv == ERROR_NONE && !must_end(s) && (end = memchr(line, '\n', left)) != NULL) {
        const size_t line_size = (size_t)(end + 1 - line);
        const size_t size = s->w->buffer->size;

        if (e->index++ >= s->next.index) {
            rv = history_item_write_event(s->w, &e->author, line, line_size, e->has_described,
                                          error);
        }
        s->n_items += s->w->buffer->size > size;
        line += line_size;
        left -= line_size;
    }
    return rv;
}

/* Searches the newest entry up to s->next, and moves that. Its revision becomes 0 at the end. */
static int search_entry(struct search *s, struct error *error)
{
    struct entry_search e = {.reason = ""};
    struct arena arena = {0};
    int rv = change_log_get_older(s->tx->db, s->next.revision, &arena, &e.entry, error);

    if (rv != ERROR_NONE || e.entry.revision < s->query->last_revision) {
        s->next.revision = 0;
        arena_close(&arena);
        return rv;
    }
    if (e.entry.revision != s->next.revision) {
        s->next = (struct history_place){.revision = e.entry.revision};
    }
    rv = count(s, change_entry_size(&e.entry), error);
    if (rv == ERROR_NONE &&
        (e.entry.events_size > 0 ? s->query->wants_users : s->query->wants_daemon)) {
        rv = add_changes(s, &e, error);
    }
    if (rv == ERROR_NONE && e.has_others && !must_end(s) && wants_others(s)) {
        rv = add_others(s, &e, error);
    }
    /* A page that has to end may have ended within this entry. */
    if (!must_end(s)) {
        s->next = (struct history_place){.revision = e.entry.revision - 1};
    } else if (e.index > s->next.index) {
        s->next.index = e.index;
    }
    history_author_close(&e.author);
    arena_close(&arena);
    return rv;
}

int history_page_write(const struct history_query *query, struct store_tx *tx, int64_t revision,
                       struct json_writer *w, struct error *error)
{
    struct search s = {
        .query = query, .filter = query->filter, .tx = tx, .w = w, .next = query->first};
    char cursor[sizeof "9223372036854775807.18446744073709551615"] = "";
    int64_t oldest = 0;
    bool is_kept = true;
    int rv = change_log_find_oldest(tx->db, &oldest, error);

    if (rv == ERROR_NONE && query->has_revision && query->last_revision <= revision) {
        rv = change_log_has(tx->db, query->last_revision, &is_kept, error);
    }
    s.filter.rights = tx->rights;
    json_write_object_begin(w);
    json_write_key(w, "items");
    json_write_array_begin(w);
    while (rv == ERROR_NONE && s.next.revision >= query->last_revision && !is_full(&s) &&
           s.n_searched < HISTORY_SEARCH_SIZE_MAX) {
        rv = search_entry(&s, error);
    }
    buffer_close(&s.former);
    if (s.next.revision >= query->last_revision) {
        snprintf(cursor, sizeof cursor, "%" PRId64 ".%zu", s.next.revision, s.next.index);
    }
    json_write_array_end(w);
    json_write_integer_member(w, "revision", revision);
    json_write_integer_member(w, "oldest_revision", oldest);
    if (!is_kept) {
        json_write_bool_member(w, "pruned", true);
    }
    json_write_member(w, "next", cursor);
    json_write_object_end(w);
    return rv == ERROR_NONE && buffer_failed(w->buffer) ? error_no_memory(error) : rv;
}
