#include "base/clock.h"
#include "ctl/io/format.h"
#include "ctl/files/import.h"
#include "ctl/io/text.h"

#include <string.h>

/* The names in JSON, and the titles in text. */
static const char *const kind_names[IMPORT_KIND_MAX] = {
    [IMPORT_PROJECT] = "projects", [IMPORT_UPLINK] = "uplinks",
    [IMPORT_NETWORK] = "networks", [IMPORT_LOAD_BALANCER] = "load_balancers",
    [IMPORT_FORWARD] = "forwards", [IMPORT_SERVER] = "server",
};

static const char *const kind_titles[IMPORT_KIND_MAX] = {
    [IMPORT_PROJECT] = "projects:", [IMPORT_UPLINK] = "uplinks:",
    [IMPORT_NETWORK] = "networks:", [IMPORT_LOAD_BALANCER] = "load balancers:",
    [IMPORT_FORWARD] = "forwards:", [IMPORT_SERVER] = "server:",
};

/* Precede the name of a record. */
static const char *const kind_words[IMPORT_KIND_MAX] = {
    [IMPORT_PROJECT] = "project", [IMPORT_UPLINK] = "uplink",
    [IMPORT_NETWORK] = "network", [IMPORT_LOAD_BALANCER] = "load balancer",
    [IMPORT_FORWARD] = "forward", [IMPORT_SERVER] = "settings of the",
};

/* The interval between updates of the progress line. */
#define PROGRESS_US (200 * 1000)

#define CLEAR_LINE "\r\033[K"

void import_report_progress(struct import_report *report)
{
    uint64_t now_us = clock_monotonic_us();
    size_t n_done = 0;

    if (!report->show_progress || now_us < report->progress_next_us) {
        return;
    }
    report->progress_next_us = now_us + PROGRESS_US;
    for (size_t i = 0; i < IMPORT_KIND_MAX; i++) {
        const struct import_counts *counts = &report->counts[i];

        n_done += counts->n_created + counts->n_unchanged + counts->n_updated + counts->n_failed;
    }
    fprintf(report->err, CLEAR_LINE "%zu of %zu records", n_done, report->n_records);
    fflush(report->err);
}

/* Removes the progress line, so that other output takes its place. */
static void clear_progress(struct import_report *report)
{
    if (report->progress_next_us != 0) {
        fputs(CLEAR_LINE, report->err);
        report->progress_next_us = 0;
    }
}

/* Prints a line about a record: "WORD: PLACE (NAME): MESSAGE". */
static bool print_line(struct import_report *report, const char *word, const char *place,
                       const char *name, const char *message)
{
    struct buffer line = {0};
    bool ok;

    text_escape(&line, place, strlen(place));
    buffer_append_string(&line, " (");
    text_escape(&line, name, strlen(name));
    buffer_append_string(&line, "): ");
    text_escape(&line, message, strlen(message));
    ok = buffer_string(&line) != NULL;
    if (ok) {
        clear_progress(report);
        fprintf(report->err, "%s: %s\n", word, line.data);
    }
    buffer_close(&line);
    return ok;
}

bool import_report_failure(struct import_report *report, const struct import_record *record,
                           const char *message)
{
    if (report->failures != NULL) {
        return json_array_append_new(report->failures,
                                     json_pack("{s:s, s:s, s:s}", "place", record->place, "name",
                                               record->name, "error", message)) == 0;
    }
    return print_line(report, "Error", record->place, record->name, message);
}

static int set_text(json_t *object, const char *key, const char *text)
{
    return text == NULL ? 0 : json_object_set_new(object, key, json_string(text));
}

static bool note_change(json_t *changes, const struct import_record *record, const char *action)
{
    json_t *change = json_pack("{s:s, s:s, s:s}", "action", action, "kind",
                               kind_names[record->kind], "name", record->name);

    if (set_text(change, "project", record->project) != 0 ||
        set_text(change, "network", record->network) != 0) {
        json_decref(change);
        return false;
    }
    return json_array_append_new(changes, change) == 0;
}

bool import_report_change(struct import_report *report, const struct import_record *record,
                          const char *action)
{
    struct buffer line = {0};
    bool ok;

    if (report->changes != NULL) {
        return note_change(report->changes, record, action);
    }
    buffer_printf(&line, "%s %s ", action, kind_words[record->kind]);
    text_escape(&line, record->name, strlen(record->name));
    if (record->project != NULL) {
        buffer_append_string(&line, " in ");
        text_escape(&line, record->project, strlen(record->project));
    }
    if (record->network != NULL) {
        buffer_append_char(&line, '/');
        text_escape(&line, record->network, strlen(record->network));
    }
    ok = buffer_string(&line) != NULL;
    if (ok) {
        fprintf(report->out, "%s\n", line.data);
    }
    buffer_close(&line);
    return ok;
}

bool import_report_inexact(struct import_report *report, json_t *inexact)
{
    bool ok = true;

    report->inexact = inexact;
    for (size_t i = 0; ok && report->failures == NULL && i < json_array_size(inexact); i++) {
        const json_t *note = json_array_get(inexact, i);

        ok = print_line(report, "Warning", member_text(note, "place"), member_text(note, "name"),
                        member_text(note, "problem"));
    }
    return ok;
}

static int print_json(const struct import_report *report, size_t n_skipped,
                      struct lbstate_error *error)
{
    json_t *root = json_object();
    int failed = root == NULL;
    int rv;

    for (size_t i = 0; !failed && i < IMPORT_KIND_MAX; i++) {
        const struct import_counts *counts = &report->counts[i];

        failed = json_object_set_new(
            root, kind_names[i],
            json_pack("{s:I, s:I, s:I, s:I, s:I}", "created", (json_int_t)counts->n_created,
                      "unchanged", (json_int_t)counts->n_unchanged, "updated",
                      (json_int_t)counts->n_updated, "failed", (json_int_t)counts->n_failed,
                      "unsent", (json_int_t)counts->n_unsent));
    }
    failed = failed || json_object_set_new(root, "skipped", json_integer((json_int_t)n_skipped)) ||
             json_object_set(root, "failures", report->failures) ||
             (report->inexact != NULL && json_object_set(root, "inexact", report->inexact)) ||
             (report->changes != NULL && json_object_set(root, "changes", report->changes));
    rv = failed ? ctl_no_memory(error) : format_json(report->out, root, error);
    json_decref(root);
    return rv;
}

static void print_counts(const struct import_report *report, enum import_kind kind)
{
    const struct import_counts *counts = &report->counts[kind];

    if (kind == IMPORT_SERVER && memcmp(counts, &(struct import_counts){0}, sizeof *counts) == 0) {
        return; /* Only files of `lbctl export` have settings. */
    }
    fprintf(report->err,
            report->dry_run ? "%-15s %zu to create, %zu unchanged, %zu to update, %zu "
                              "different"
                            : "%-15s %zu created, %zu unchanged, %zu updated, %zu failed",
            kind_titles[kind], counts->n_created, counts->n_unchanged, counts->n_updated,
            counts->n_failed);
    if (counts->n_unsent > 0) {
        fprintf(report->err, ", %zu not sent", counts->n_unsent);
    }
    fputc('\n', report->err);
}

int import_report_print(struct import_report *report, size_t n_skipped, struct lbstate_error *error)
{
    clear_progress(report);
    if (report->failures != NULL) {
        return print_json(report, n_skipped, error);
    }
    for (size_t i = 0; i < IMPORT_KIND_MAX; i++) {
        print_counts(report, (enum import_kind)i);
    }
    if (n_skipped > 0) {
        fprintf(report->err, "unmanaged networks skipped: %zu\n", n_skipped);
    }
    return LBSTATE_OK;
}
