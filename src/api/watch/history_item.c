#include "api/watch/history_item.h"

#include "api/requestor.h"
#include "base/json_read.h"
#include "base/json_tree.h"
#include "base/record_diff.h"
#include "records/kind.h"
#include "rules/traffic/finding.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static int parse(const char *text, size_t size, int64_t revision, json_t **ret_value,
                 struct error *error)
{
    json_error_t cause;

    *ret_value = size == 0 ? NULL : json_read(text, size, JSON_ALLOW_NUL, &cause);
    if (size == 0 || *ret_value != NULL) {
        return ERROR_NONE;
    }
    return json_error_code(&cause) == json_error_out_of_memory
               ? error_no_memory(error)
               : error_set(error, ERROR_CORRUPT, "The changes of revision %" PRId64 " aren't JSON",
                           revision);
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

int history_author_read(struct history_author *author, const struct change_entry *entry,
                        struct error *error)
{
    const char *end = memchr(entry->events, '\n', entry->events_size);

    if (author->revision == entry->revision) {
        return ERROR_NONE;
    }
    author->revision = entry->revision;
    author->logged_at_s = entry->logged_at_s;
    return parse(entry->events, end == NULL ? 0 : (size_t)(end - entry->events), entry->revision,
                 &author->event, error);
}

void history_author_close(struct history_author *author)
{
    json_decref(author->event);
}

void history_author_format_time(const struct history_author *author, char *out, size_t size)
{
    const time_t seconds = (time_t)author->logged_at_s;
    struct tm tm;

    if (author->event != NULL) {
        snprintf(out, size, "%s", text_of(author->event, "timestamp"));
    } else if (seconds <= 0 || gmtime_r(&seconds, &tm) == NULL ||
               strftime(out, size, "%Y-%m-%dT%H:%M:%SZ", &tm) == 0) {
        out[0] = '\0';
    }
}

static void write_time(struct json_writer *w, const struct history_author *author)
{
    char text[HISTORY_TIME_SIZE];

    history_author_format_time(author, text, sizeof text);
    if (text[0] != '\0') {
        json_write_member(w, "time", text);
    }
}

static void begin_item(struct json_writer *w, const struct history_author *author, const char *type)
{
    json_t *requestor = json_object_get(json_object_get(author->event, "metadata"), "requestor");

    json_write_object_begin(w);
    json_write_integer_member(w, "revision", author->revision);
    write_time(w, author);
    if (author->event == NULL || strcmp(text_of(requestor, "protocol"), REQUESTOR_DAEMON) == 0) {
        json_write_member(w, "by", "daemon");
    } else {
        json_write_member(w, "by", "user");
        if (requestor != NULL) {
            json_write_key(w, "requestor");
            json_write_tree(w, requestor);
        }
        json_write_member(w, "location", text_of(author->event, "location"));
    }
    json_write_member(w, "type", type);
}

static void begin_other(struct json_writer *w, const struct history_author *author,
                        const char *action, const char *source)
{
    begin_item(w, author, "other");
    json_write_member(w, "action", action);
    json_write_member(w, "source", source);
}

/* Writes nothing if RECORD is "". */
static void write_record(struct json_writer *w, const char *key, const char *record)
{
    if (record[0] != '\0') {
        json_write_key(w, key);
        json_write_raw(w, record, strlen(record));
    }
}

static int compare(const char *former, const char *record, int64_t revision, json_t **ret_fields,
                   struct error *error)
{
    json_t *before = NULL;
    json_t *after = NULL;
    int rv = parse(former, strlen(former), revision, &before, error);

    if (rv == ERROR_NONE) {
        rv = parse(record, strlen(record), revision, &after, error);
    }
    if (rv == ERROR_NONE) {
        *ret_fields = record_diff(before, after, NULL);
        rv = *ret_fields == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    json_decref(before);
    json_decref(after);
    return rv;
}

int history_item_write_change(struct json_writer *w, const struct history_author *author,
                              const struct change *change, const char *former, const char *reason,
                              bool with_records, struct error *error)
{
    json_t *fields = NULL;

    if (change->type == CHANGE_CREATE || former[0] != '\0') {
        int rv = compare(former, change->record, author->revision, &fields, error);

        if (rv != ERROR_NONE || (json_array_size(fields) == 0 && change->type != CHANGE_UNWATCHED &&
                                 record_entity(change->kind)->is_only_watched)) {
            json_decref(fields);
            return rv;
        }
    }
    if (change->type == CHANGE_UNWATCHED) {
        begin_other(w, author, change->project, change->name);
    } else {
        begin_item(w, author, change_type_name(change->type));
        json_write_member(w, "kind", record_kind_name(change->kind));
        json_write_member(w, "project", change->project);
        json_write_member(w, "network", change->network);
        json_write_member(w, "name", change->name);
    }
    if (fields != NULL) {
        json_write_key(w, "fields");
        json_write_tree(w, fields);
        json_decref(fields);
    }
    if (reason[0] != '\0') {
        json_write_member(w, "reason", reason);
    }
    if (with_records) {
        write_record(w, "before", former);
        write_record(w, "after", change->record);
    }
    json_write_object_end(w);
    return ERROR_NONE;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

int history_item_write_event(struct json_writer *w, const struct history_author *author,
                             const char *line, size_t size, bool has_described, struct error *error)
{
    const json_t *metadata;
    const char *action;
    const char *source;
    json_t *event;
    int rv = parse(line, size, author->revision, &event, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    metadata = json_object_get(event, "metadata");
    source = text_of(metadata, "source");
    action = text_of(metadata, "action");
    if (!begins_with(source, "/1.0/projects/") && !begins_with(source, "/1.0/networks/") &&
        !(has_described &&
          (strcmp(action, "config-updated") == 0 || begins_with(action, "certificate-") ||
           strcmp(action, "cluster-group-updated") == 0))) {
        begin_other(w, author, action, source);
        json_write_object_end(w);
    }
    json_decref(event);
    return ERROR_NONE;
}

int history_problem_read(struct history_problem *problem, const struct change *change,
                         int64_t revision, struct error *error)
{
    int rv = parse(change->record, strlen(change->record), revision, &problem->record, error);
    json_t *details = json_object_get(problem->record, "problem");

    problem->details = json_is_object(details) ? details : NULL;
    problem->place = (struct change){.type = CHANGE_CREATE,
                                     .project = text_of(problem->record, "project"),
                                     .network = text_of(problem->record, "network"),
                                     .name = text_of(problem->record, "name")};
    problem->revision = json_integer_value(json_object_get(problem->record, "revision"));
    return rv == ERROR_CORRUPT ? ERROR_NONE : rv;
}

void history_problem_close(struct history_problem *problem)
{
    json_decref(problem->record);
}

/* True: the cause of the code NAME speaks only of a record's ports, backends and clients. */
static bool is_about_record(const char *name)
{
    const enum finding_code code = finding_code_parse(name);
    const struct finding_type *type = code != CODE_NONE ? finding_type_of(code) : NULL;

    return type != NULL && (type->topic == FINDING_PORT || type->topic == FINDING_BACKENDS ||
                            type->topic == FINDING_REPLIES || type->topic == FINDING_TRANSFERS ||
                            (type->topic == FINDING_PASSAGE && begins_with(name, "backend")) ||
                            (type->traits & TRAIT_DIVERTS) != 0);
}

void history_item_write_problem(struct json_writer *w, const struct history_author *author,
                                const struct history_problem *problem, bool is_for_tenant)
{
    const bool is_end = json_object_get(problem->details, "until") != NULL;

    if (is_for_tenant && !is_about_record(text_of(problem->details, "code"))) {
        json_object_del(problem->details, "cause");
    }
    begin_item(w, author, change_type_name(is_end ? CHANGE_DELETE : CHANGE_CREATE));
    json_write_member(w, "kind", "problem");
    json_write_member(w, "project", problem->place.project);
    json_write_member(w, "network", problem->place.network);
    json_write_member(w, "name", problem->place.name);
    json_write_key(w, "problem");
    json_write_tree(w, problem->details);
    json_write_object_end(w);
}

void history_item_write_reset(struct json_writer *w, const struct history_author *author)
{
    begin_other(w, author, "database-reset", "");
    json_write_object_end(w);
}
