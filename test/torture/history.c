#include "test/torture/history.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static const char *const kind_names[HISTORY_KINDS] = {
    [HISTORY_CREATE] = "create", [HISTORY_UPDATE] = "update", [HISTORY_SWAP] = "swap",
    [HISTORY_DELETE] = "delete", [HISTORY_GET] = "get",       [HISTORY_LIST] = "list",
    [HISTORY_LOCAL] = "local",   [HISTORY_FINAL] = "final",
};

static const char *const outcome_names[HISTORY_OUTCOMES] = {
    [HISTORY_OK] = "ok",
    [HISTORY_REFUSED] = "refused",
    [HISTORY_FAILED] = "failed",
    [HISTORY_UNKNOWN] = "unknown",
};

static const char *const event_names[EVENT_TYPES] = {
    [EVENT_BEGIN] = "begin",   [EVENT_GONE] = "410",      [EVENT_CREATE] = "create",
    [EVENT_UPDATE] = "update", [EVENT_DELETE] = "delete", [EVENT_PROGRESS] = "progress",
    [EVENT_RESET] = "reset",
};

void history_init(struct history *history)
{
    memset(history, 0, sizeof *history);
}

void history_close(struct history *history)
{
    free(history->operations);
    free(history->events);
    memset(history, 0, sizeof *history);
}

/* Returns ITEMS with room for one more than N_ITEMS. */
static void *make_room(void *items, size_t item_size, size_t n_items, size_t *capacity)
{
    if (n_items == *capacity) {
        *capacity = *capacity == 0 ? 1024 : 2 * *capacity;
        items = reallocarray(items, *capacity, item_size);
        if (items == NULL) {
            fprintf(stderr, "history: out of memory\n");
            abort();
        }
    }
    return items;
}

void history_add(struct history *history, const struct operation *operation)
{
    history->operations = make_room(history->operations, sizeof *operation, history->n_operations,
                                    &history->capacity);
    history->operations[history->n_operations++] = *operation;
}

void history_add_event(struct history *history, const struct watch_event *event)
{
    history->events =
        make_room(history->events, sizeof *event, history->n_events, &history->events_capacity);
    history->events[history->n_events++] = *event;
}

void history_move(struct history *history, struct history *from)
{
    for (size_t i = 0; i < from->n_operations; i++) {
        history_add(history, &from->operations[i]);
    }
    for (size_t i = 0; i < from->n_events; i++) {
        history_add_event(history, &from->events[i]);
    }
    history_close(from);
}

int64_t history_last_revision(const struct history *history)
{
    int64_t last = 0;

    for (size_t i = 0; i < history->n_operations; i++) {
        last = MAX(last, history->operations[i].revision);
    }
    return last;
}

const char *history_event_name(enum event_type type)
{
    return event_names[type];
}

const char *history_kind_name(enum history_kind kind)
{
    return kind_names[kind];
}

const char *history_outcome_name(enum history_outcome outcome)
{
    return outcome_names[outcome];
}

bool history_has_value(enum history_kind kind)
{
    return kind == HISTORY_CREATE || kind == HISTORY_UPDATE || kind == HISTORY_SWAP;
}

bool history_is_write(enum history_kind kind)
{
    return history_has_value(kind) || kind == HISTORY_DELETE;
}

void history_describe(const struct operation *o, char *text, size_t size)
{
    char value[32] = "";
    char expected[48] = "";
    char revision[48] = "";
    char transaction[48] = "";

    if (history_has_value(o->kind) || (!history_is_write(o->kind) && o->outcome == HISTORY_OK)) {
        if (o->value == HISTORY_ABSENT) {
            snprintf(value, sizeof value, " absent");
        } else if (o->value == HISTORY_FOREIGN) {
            snprintf(value, sizeof value, " a foreign value");
        } else {
            snprintf(value, sizeof value, " %" PRIu64, o->value);
        }
    }
    if (o->kind == HISTORY_SWAP) {
        snprintf(expected, sizeof expected, " in place of %" PRIu64, o->expected);
    }
    if (o->revision != 0) {
        snprintf(revision, sizeof revision, ", revision %" PRId64, o->revision);
    }
    if (o->transaction != 0) {
        snprintf(transaction, sizeof transaction, ", %s %" PRIu64,
                 o->dry_run ? "dry run" : "transaction", o->transaction);
    }
    snprintf(text, size, "%" PRId64 "..%" PRId64 " us: key %u, client %u, node %u: %s%s%s: %s%s%s",
             o->invoked_us, o->returned_us, o->key, o->client, o->node, kind_names[o->kind], value,
             expected, outcome_names[o->outcome], revision, transaction);
}

void history_describe_event(const struct watch_event *e, char *text, size_t size)
{
    char record[64] = "";

    if (e->type == EVENT_CREATE || e->type == EVENT_UPDATE || e->type == EVENT_DELETE) {
        snprintf(record, sizeof record, " of key %u to %" PRId64, e->key, (int64_t)e->value);
    }
    snprintf(text, size, "%" PRId64 " us: watcher %u, node %u: %s%s, revision %" PRId64, e->time_us,
             e->watcher, e->node, event_names[e->type], record, e->revision);
}

/* Numbers stay exact: a 64-bit value is a signed one of the same bits in JSON. */
static void write_operation(FILE *file, const struct operation *o)
{
    json_t *error = o->error[0] == '\0' ? NULL : json_string(o->error);

    fprintf(file,
            "{\"kind\":\"%s\",\"outcome\":\"%s\",\"client\":%u,\"node\":%u,\"key\":%u,\"tries\":%u,"
            "\"status\":%d,\"value\":%" PRId64 ",\"expected\":%" PRId64 ",\"revision\":%" PRId64
            ",\"invoked_us\":%" PRId64 ",\"returned_us\":%" PRId64,
            kind_names[o->kind], outcome_names[o->outcome], o->client, o->node, o->key, o->tries,
            o->status, (int64_t)o->value, (int64_t)o->expected, o->revision, o->invoked_us,
            o->returned_us);
    if (o->transaction != 0) {
        fprintf(file, ",\"transaction\":%" PRIu64 ",\"dry_run\":%s,\"repeated_revision\":%" PRId64,
                o->transaction, o->dry_run ? "true" : "false", o->repeated_revision);
    }
    if (error != NULL) {
        fputs(",\"error\":", file);
        json_dumpf(error, file, JSON_ENCODE_ANY);
    }
    fputs("}\n", file);
    json_decref(error);
}

int history_write(FILE *file, const struct history *history)
{
    for (size_t i = 0; i < history->n_operations; i++) {
        write_operation(file, &history->operations[i]);
    }
    for (size_t i = 0; i < history->n_events; i++) {
        const struct watch_event *e = &history->events[i];

        fprintf(file,
                "{\"event\":\"%s\",\"watcher\":%u,\"node\":%u,\"key\":%u,\"value\":%" PRId64
                ",\"revision\":%" PRId64 ",\"time_us\":%" PRId64 "}\n",
                event_names[e->type], e->watcher, e->node, e->key, (int64_t)e->value, e->revision,
                e->time_us);
    }
    if (fflush(file) != 0 || ferror(file)) {
        fprintf(stderr, "history: can't write: %s\n", strerror(errno));
        return -1;
    }
    return 0;
}

/* The index of NAME in NAMES, or -1. */
static int find_name(const char *const names[], int n_names, const char *name)
{
    for (int i = 0; i < n_names; i++) {
        if (strcmp(names[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

static int read_event(struct history *history, json_t *line)
{
    const char *type;
    int watcher;
    int node;
    int key;
    json_int_t value;
    json_int_t revision;
    json_int_t time_us;
    int type_number;

    if (json_unpack(line, "{s:s, s:i, s:i, s:i, s:I, s:I, s:I}", "event", &type, "watcher",
                    &watcher, "node", &node, "key", &key, "value", &value, "revision", &revision,
                    "time_us", &time_us) != 0) {
        return -1;
    }
    type_number = find_name(event_names, EVENT_TYPES, type);
    if (type_number < 0 || (unsigned)watcher >= HISTORY_WATCHERS_MAX ||
        (unsigned)key >= HISTORY_KEYS_MAX) {
        return -1;
    }
    history_add_event(history, &(struct watch_event){.type = (enum event_type)type_number,
                                                     .watcher = (unsigned)watcher,
                                                     .node = (unsigned)node,
                                                     .key = (unsigned)key,
                                                     .value = (uint64_t)value,
                                                     .revision = revision,
                                                     .time_us = time_us});
    return 0;
}

static int read_operation(struct history *history, json_t *line)
{
    const char *kind;
    const char *outcome;
    const char *error = "";
    json_int_t client;
    json_int_t node;
    json_int_t key;
    json_int_t tries;
    json_int_t status;
    json_int_t value;
    json_int_t expected;
    json_int_t revision;
    json_int_t invoked_us;
    json_int_t returned_us;
    int kind_number;
    int outcome_number;
    struct operation o;

    if (json_unpack(line, "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s?s}",
                    "kind", &kind, "outcome", &outcome, "client", &client, "node", &node, "key",
                    &key, "tries", &tries, "status", &status, "value", &value, "expected",
                    &expected, "revision", &revision, "invoked_us", &invoked_us, "returned_us",
                    &returned_us, "error", &error) != 0) {
        return -1;
    }
    kind_number = find_name(kind_names, HISTORY_KINDS, kind);
    outcome_number = find_name(outcome_names, HISTORY_OUTCOMES, outcome);
    if (kind_number < 0 || outcome_number < 0 || invoked_us > returned_us || key < 0 ||
        key >= HISTORY_KEYS_MAX) {
        return -1;
    }
    o = (struct operation){
        .kind = (enum history_kind)kind_number,
        .outcome = (enum history_outcome)outcome_number,
        .client = (unsigned)client,
        .node = (unsigned)node,
        .key = (unsigned)key,
        .tries = (unsigned)tries,
        .status = (int)status,
        .value = (uint64_t)value,
        .expected = (uint64_t)expected,
        .revision = revision,
        .transaction = (uint64_t)json_integer_value(json_object_get(line, "transaction")),
        .dry_run = json_is_true(json_object_get(line, "dry_run")),
        .repeated_revision = json_integer_value(json_object_get(line, "repeated_revision")),
        .invoked_us = invoked_us,
        .returned_us = returned_us,
    };
    snprintf(o.error, sizeof o.error, "%s", error);
    history_add(history, &o);
    return 0;
}

int history_read(struct history *history, const char *path)
{
    FILE *file = fopen(path, "re");
    char *text = NULL;
    size_t capacity = 0;
    size_t number = 0;
    int rv = -1;

    if (file == NULL) {
        fprintf(stderr, "history: can't open %s: %s\n", path, strerror(errno));
        return -1;
    }
    while (getline(&text, &capacity, file) >= 0) {
        json_t *line = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
        int decoded = json_object_get(line, "event") != NULL ? read_event(history, line)
                                                             : read_operation(history, line);

        json_decref(line);
        number++;
        if (decoded != 0) {
            fprintf(stderr, "history: %s:%zu is no operation or event\n", path, number);
            goto out;
        }
    }
    if (ferror(file)) {
        fprintf(stderr, "history: can't read %s: %s\n", path, strerror(errno));
        goto out;
    }
    rv = 0;

out:
    free(text);
    fclose(file);
    return rv;
}
