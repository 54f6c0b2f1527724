#include "client/collector.h"

#include "client/call.h"
#include "client/fail.h"
#include "client/kind.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The values of enum lbstate_change_type, and the other types of lines. */
static const char *const type_words[] = {"create", "update", "delete", "progress", "reset", NULL};
enum { LINE_PROGRESS = LBSTATE_CHANGE_DELETE + 1, LINE_RESET };

#define IN_CHANGE(FIELD) offsetof(struct lbstate_change, FIELD)

static const struct shape_field change_fields[] = {
    {.name = "type", .type = SHAPE_ENUM, .offset = IN_CHANGE(type), .words = type_words},
    {.name = "kind", .type = SHAPE_ENUM, .offset = IN_CHANGE(kind), .words = kind_words},
    {.name = "project", .type = SHAPE_TEXT, .offset = IN_CHANGE(project)},
    {.name = "network", .type = SHAPE_TEXT, .offset = IN_CHANGE(network)},
    {.name = "name", .type = SHAPE_TEXT, .offset = IN_CHANGE(name)},
    {.name = "reason", .type = SHAPE_TEXT, .offset = IN_CHANGE(reason)},
    {.name = NULL},
};

static const struct shape change_shape = {sizeof(struct lbstate_change), change_fields};

static void free_change(struct lbstate_change *change)
{
    free(change->record.any);
    free((char *)change->json);
    free(change);
}

static struct lbstate_change **changes_of(const struct collector *collector)
{
    return (struct lbstate_change **)(void *)collector->changes.data;
}

static size_t count_changes(const struct collector *collector)
{
    return collector->changes.size / sizeof(void *);
}

/* Drops the event that was delivered, or that is being collected. */
static void open_event(struct collector *collector, bool is_all)
{
    for (size_t i = 0; i < count_changes(collector); i++) {
        free_change(changes_of(collector)[i]);
    }
    buffer_close(&collector->changes);
    collector->is_all = is_all;
    collector->open_revision = WATCH_REVISION_UNKNOWN;
    collector->open_size = 0;
    collector->is_delivered = false;
}

void collector_close(struct collector *collector)
{
    open_event(collector, false);
    buffer_close(&collector->input);
    json_decref(collector->line);
    collector->line = NULL;
    collector->n_used = 0;
    collector->n_scanned = 0;
}

int64_t collector_begin(struct collector *collector)
{
    int64_t since = collector->needs_all ? 0 : collector->revision;

    collector_close(collector);
    collector->stream_history[0] = '\0';
    collector->is_all = since == 0;
    return since;
}

static void move_to(struct collector *collector, int64_t revision)
{
    collector->revision = revision;
    memcpy(collector->history, collector->stream_history, sizeof collector->history);
}

/* Ends the event that was collected for REVISION, and delivers it unless it has no news. */
static void deliver(struct collector *collector, int64_t revision,
                    struct lbstate_watch_event *event)
{
    /* At the revision 0, a watch can only resume by asking for all records again. */
    bool is_repeated = !collector->needs_all && revision == 0 && collector->revision == 0 &&
                       strcmp(collector->history, collector->stream_history) == 0;

    assert(collector->is_all || revision > collector->revision);
    move_to(collector, revision);
    collector->needs_all = false;
    if (collector->is_all ? is_repeated : count_changes(collector) == 0) {
        open_event(collector, false);
        return;
    }
    event->type = collector->is_all ? LBSTATE_WATCH_ALL : LBSTATE_WATCH_CHANGES;
    event->changes = changes_of(collector);
    event->n_changes = count_changes(collector);
    collector->is_delivered = true;
}

static size_t line_size(const struct collector *collector)
{
    return collector->n_scanned - collector->n_used;
}

static int add_change(struct collector *collector, struct lbstate_error *error)
{
    struct lbstate_change *change;
    void *object;
    int rv = shape_decode(&change_shape, collector->line, &object, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    change = object;
    if (!kind_is_watched(change->kind)) {
        free_change(change);
        return LBSTATE_OK;
    }
    if (change->type != LBSTATE_CHANGE_DELETE) {
        rv = shape_decode(kind_find(change->kind)->shape,
                          json_object_get(collector->line, "record"), &change->record.any, error);
    }
    if (rv == LBSTATE_OK && collector->with_json) {
        change->json = strndup(collector->input.data + collector->n_used, line_size(collector));
        rv = change->json != NULL ? LBSTATE_OK : client_no_memory(error);
    }
    if (rv == LBSTATE_OK) {
        buffer_append(&collector->changes, &object, sizeof object);
        rv = buffer_failed(&collector->changes) ? client_no_memory(error) : LBSTATE_OK;
    }
    if (rv != LBSTATE_OK) {
        free_change(change);
    }
    return rv;
}

static int take_change(struct collector *collector, int64_t revision, struct lbstate_error *error)
{
    if (revision < collector->open_revision ||
        (!collector->is_all && revision <= collector->revision)) {
        return client_fail(error, LBSTATE_PROTOCOL, "The daemon sent a revision out of order");
    }
    if (collector->revision == WATCH_REVISION_UNKNOWN && !collector->is_all) {
        move_to(collector, revision - 1);
    }
    collector->open_revision = revision;
    collector->open_size += line_size(collector);
    return add_change(collector, error);
}

/* Acts on the parsed line. If the line ends an event, it stays for the next call. */
static int take_line(struct collector *collector, struct lbstate_watch_event *event,
                     struct lbstate_error *error)
{
    const json_t *number = json_object_get(collector->line, "revision");
    const char *word = json_string_value(json_object_get(collector->line, "type"));
    int64_t revision = json_integer_value(number);
    bool is_open = collector->open_revision != WATCH_REVISION_UNKNOWN;
    int rv = LBSTATE_OK;
    int type;

    if (!json_is_integer(number) || revision < 0 || word == NULL) {
        return client_fail(error, LBSTATE_PROTOCOL, "The daemon sent a line without a revision");
    }
    type = shape_enum_value(type_words, word);
    if (type == LINE_RESET &&
        (collector->is_all || !is_open || revision <= collector->open_revision)) {
        open_event(collector, true);
    } else if (type < 0) {
        /* A newer daemon may have further types. */
    } else if (is_open && (revision > collector->open_revision ||
                           (type == LINE_PROGRESS && revision == collector->open_revision))) {
        deliver(collector, collector->open_revision, event);
        return LBSTATE_OK;
    } else if (type != LINE_PROGRESS) {
        rv = take_change(collector, revision, error);
    } else if (collector->is_all && !is_open) {
        deliver(collector, revision, event);
        return LBSTATE_OK;
    } else if (!is_open) {
        move_to(collector, revision > collector->revision ? revision : collector->revision);
        event->type = LBSTATE_WATCH_PROGRESS;
    }
    json_decref(collector->line);
    collector->line = NULL;
    collector->n_used = ++collector->n_scanned;
    return rv;
}

/* Parses the next line. If it isn't complete, collector->line stays NULL. */
static int parse_line(struct collector *collector, struct lbstate_error *error)
{
    struct buffer *input = &collector->input;
    const char *end = NULL;

    if (collector->n_scanned < input->size) {
        end = memchr(input->data + collector->n_scanned, '\n', input->size - collector->n_scanned);
    }
    collector->n_scanned = end != NULL ? (size_t)(end - input->data) : input->size;
    /* The line may belong to the next event, so it isn't added to those of the open one. */
    if (line_size(collector) > collector->size_max || collector->open_size > collector->size_max) {
        return client_fail(error, LBSTATE_TOO_LARGE,
                           "The records of one revision are larger than %zu bytes",
                           collector->size_max);
    }
    if (end != NULL) {
        return client_parse(input->data + collector->n_used, line_size(collector), &collector->line,
                            error);
    }
    if (collector->n_used > 0) {
        buffer_consume(input, collector->n_used);
        collector->n_scanned -= collector->n_used;
        collector->n_used = 0;
    }
    return LBSTATE_OK;
}

int collector_next(struct collector *collector, struct lbstate_watch_event *event,
                   struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (collector->is_delivered) {
        open_event(collector, false);
    }
    memset(event, 0, sizeof *event);
    while (rv == LBSTATE_OK && event->type == 0) {
        if (collector->line == NULL) {
            rv = parse_line(collector, error);
        }
        if (collector->line == NULL) {
            break;
        }
        rv = take_line(collector, event, error);
    }
    return rv;
}
