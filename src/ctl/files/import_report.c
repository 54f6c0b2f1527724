#include "ctl/files/import_report.h"

#include "base/clock.h"
#include "ctl/args.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* The interval between updates of the progress line. */
#define PROGRESS_US (200 * 1000)

#define CLEAR_LINE "\r\033[K"

/* So many different unknown fields are remembered. Further ones are reported each time. */
#define UNKNOWN_FIELDS_MAX 1000

/* Bytes of a name of a kind. */
#define WORDS_SIZE 64

static const struct {
    const char *member; /* Of the report in JSON. */
    const char *text;   /* The member of a note that has its message. */
    const char *word;   /* Begins the line. */
} notes[N_IMPORT_NOTES] = {
    [NOTE_FAILURE] = {"failures", "error", "Error"},
    [NOTE_INEXACT] = {"inexact", "problem", "Warning"},
    [NOTE_WARNING] = {"warnings", "warning", "Warning"},
    [NOTE_SKIPPED] = {"left_out", "reason", "Skipped"},
};

/* Returns the row that is printed in place I: projects, uplinks, networks and the kinds after them,
 * then the kinds before the projects. */
static unsigned row_at(size_t i)
{
    return i == 0   ? FILE_KIND_PROJECT
           : i == 1 ? IMPORT_UPLINKS
                    : (unsigned)((FILE_KIND_NETWORK + i - 2) % N_FILE_KINDS);
}

/* Returns the name of ROW in JSON. */
static const char *member_of(unsigned row)
{
    return row == IMPORT_UPLINKS ? "uplinks" : file_kinds[row].member;
}

/* Returns OUT, which gets NAME with spaces between its words, and END. */
static const char *spell(const char *name, const char *end, char out[WORDS_SIZE])
{
    snprintf(out, WORDS_SIZE, "%s%s", name, end);
    for (char *c = strpbrk(out, "-_"); c != NULL; c = strpbrk(c, "-_")) {
        *c = ' ';
    }
    return out;
}

void import_report_init(struct import_report *report, struct ctl *ctl)
{
    const struct arguments *arguments = ctl->arguments;

    *report = (struct import_report){
        .ctl = ctl,
        .dry_run = arguments->values[OPTION_DRY_RUN] != NULL,
        .unknown_fields = xalloc_check(json_object()),
        .shows_progress = ctl_is_terminal(ctl->err) && arguments->values[OPTION_QUIET] == NULL,
    };
    for (size_t i = 0; arguments->format == FORMAT_JSON && i < N_IMPORT_NOTES; i++) {
        report->notes[i] = xalloc_check(json_array());
    }
    if (arguments->format == FORMAT_JSON && report->dry_run) {
        report->changes = xalloc_check(json_array());
    }
}

void import_report_close(struct import_report *report)
{
    for (size_t i = 0; i < N_IMPORT_NOTES; i++) {
        json_decref(report->notes[i]);
    }
    json_decref(report->changes);
    json_decref(report->unknown_fields);
}

static size_t count_unsent(const struct import_counts *counts)
{
    const size_t n_done =
        counts->n_created + counts->n_unchanged + counts->n_updated + counts->n_failed;

    /* A file that changes during the import may have other records than were counted. */
    return counts->n_total > n_done ? counts->n_total - n_done : 0;
}

void import_report_progress(struct import_report *report)
{
    const uint64_t now_us = report->shows_progress ? clock_monotonic_us() : 0;
    size_t n_total = 0;
    size_t n_unsent = 0;

    if (!report->shows_progress || now_us < report->progress_next_us) {
        return;
    }
    report->progress_next_us = now_us + PROGRESS_US;
    for (size_t i = 0; i < N_IMPORT_ROWS; i++) {
        n_total += report->counts[i].n_total;
        n_unsent += count_unsent(&report->counts[i]);
    }
    fprintf(report->ctl->err, CLEAR_LINE "%zu of %zu records", n_total - n_unsent, n_total);
    fflush(report->ctl->err);
}

/* Removes the progress line, so that other output takes its place. */
static void clear_progress(struct import_report *report)
{
    if (report->progress_next_us != 0) {
        fputs(CLEAR_LINE, report->ctl->err);
        report->progress_next_us = 0;
    }
}

static void append_escaped(struct buffer *line, const char *before, const char *text)
{
    buffer_append_string(line, before);
    text_escape_string(line, text);
}

/* Closes LINE. */
static void print_line(struct import_report *report, FILE *out, struct buffer *line)
{
    clear_progress(report);
    fprintf(out, "%s\n", xalloc_string(line));
    buffer_close(line);
}

/* A file's name or a truncated message may not be UTF-8. */
static json_t *new_text(const char *text)
{
    json_t *string = json_string(text);
    struct buffer escaped = {0};

    if (string == NULL) {
        append_escaped(&escaped, "", text);
        string = json_string(buffer_string(&escaped));
        buffer_close(&escaped);
    }
    return string;
}

void import_report_note(struct import_report *report, enum import_note note, const char *place,
                        const char *name, const char *message)
{
    struct buffer line = {0};

    if (report->notes[note] != NULL) {
        json_t *item = json_pack("{s:o, s:o, s:o}", "place", new_text(place), "name",
                                 new_text(name), notes[note].text, new_text(message));

        xjson_append(report->notes[note], item);
        return;
    }
    buffer_append_string(&line, notes[note].word);
    append_escaped(&line, ": ", place);
    append_escaped(&line, " (", name);
    append_escaped(&line, "): ", message);
    print_line(report, report->ctl->err, &line);
}

static const char *name_of(const struct step *step)
{
    return step->name != NULL ? step->name : "server";
}

void import_report_record(struct import_report *report, enum import_note note,
                          const struct step *step, const struct import_label *label,
                          const char *message)
{
    char located[LBSTATE_ERROR_MESSAGE_SIZE + 32];
    size_t line;

    message = import_split_message(message, step->input.file, &line);
    if (line > 0) {
        snprintf(located, sizeof located, "line %zu: %s", line, message);
        message = located;
    }
    report->counts[label->row].n_failed += note == NOTE_FAILURE;
    import_report_note(report, note, label->place, name_of(step), message);
}

void import_report_unknown_field(struct import_report *report, const struct step *step,
                                 const struct import_label *label, const char *message)
{
    const char *key = import_split_message(message, step->input.file, &(size_t){0});

    if (json_object_get(report->unknown_fields, key) != NULL) {
        return;
    }
    if (json_object_size(report->unknown_fields) < UNKNOWN_FIELDS_MAX) {
        xjson_set_nocheck(report->unknown_fields, key, json_true());
    }
    import_report_record(report, NOTE_WARNING, step, label, message);
}

static void list_change(struct import_report *report, const struct step *step,
                        const struct import_label *label)
{
    const char *action = step->action == STEP_CREATES ? "create" : "update";
    const char *project = label->names_project ? step->project : NULL;
    struct buffer line = {0};
    char words[WORDS_SIZE];

    if (report->changes != NULL) {
        json_t *change = json_pack("{s:s, s:s, s:s, s:s*, s:s*}", "action", action, "kind",
                                   member_of(label->row), "name", name_of(step), "project", project,
                                   "network", step->network);

        xjson_append(report->changes, change);
        return;
    }
    buffer_printf(&line, "%s %s", action,
                  label->row == IMPORT_UPLINKS     ? "uplink"
                  : label->row == FILE_KIND_SERVER ? "settings of the"
                                                   : spell(file_kinds[step->kind].name, "", words));
    append_escaped(&line, " ", name_of(step));
    if (project != NULL) {
        append_escaped(&line, " in ", project);
    }
    if (step->network != NULL) {
        append_escaped(&line, "/", step->network);
    }
    print_line(report, report->ctl->out, &line);
}

/* A backup may be older than the removal of a client, or than the loss of a right. */
static void name_certificate(struct import_report *report, const struct step *step,
                             const struct import_label *label)
{
    const json_t *record = step->input.json;
    struct buffer text = {0};

    buffer_printf(&text,
                  "The import trusts \"%s\" with the type %s, in %s. If that is outdated, "
                  "run `lbctl trust remove`",
                  member_text(record, "name"), member_text(record, "type"),
                  member_flag(record, "restricted") ? "some projects" : "all projects");
    import_report_note(report, NOTE_WARNING, label->place, name_of(step), xalloc_string(&text));
    buffer_close(&text);
}

void import_report_success(struct import_report *report, const struct step *step,
                           const struct import_label *label)
{
    struct import_counts *counts = &report->counts[label->row];

    if (step->action == STEP_KEEPS) {
        counts->n_unchanged++;
        return;
    }
    counts->n_created += step->action == STEP_CREATES;
    counts->n_updated += step->action == STEP_UPDATES;
    if (step->kind == FILE_KIND_CERTIFICATE) {
        name_certificate(report, step, label);
    }
    if (report->dry_run) {
        list_change(report, step, label);
    }
}

/* True: few files have the kind of ROW, so a report without such records omits it. */
static bool is_optional(unsigned row)
{
    return row == FILE_KIND_CLUSTER_GROUP || row == FILE_KIND_CERTIFICATE ||
           row == FILE_KIND_ADDRESS;
}

static int print_json(const struct import_report *report, struct lbstate_error *error)
{
    json_t *root = xalloc_check(json_object());
    int rv;

    for (size_t i = 0; i < N_IMPORT_ROWS; i++) {
        const unsigned row = row_at(i);
        const struct import_counts *counts = &report->counts[row];

        if (!is_optional(row) || counts->n_total > 0) {
            xjson_set(
                root, member_of(row),
                json_pack("{s:I, s:I, s:I, s:I, s:I}", "created", (json_int_t)counts->n_created,
                          "unchanged", (json_int_t)counts->n_unchanged, "updated",
                          (json_int_t)counts->n_updated, "failed", (json_int_t)counts->n_failed,
                          "unsent", (json_int_t)count_unsent(counts)));
        }
    }
    xjson_set(root, "skipped", json_integer((json_int_t)report->n_unmanaged));
    for (size_t i = 0; i < N_IMPORT_NOTES; i++) {
        if (i == NOTE_FAILURE || json_array_size(report->notes[i]) > 0) {
            xjson_set(root, notes[i].member, json_incref(report->notes[i]));
        }
    }
    if (report->dry_run) {
        xjson_set(root, "changes", json_incref(report->changes));
    }
    rv = format_json(report->ctl->out, root, error);
    json_decref(root);
    return rv;
}

static void print_text(const struct import_report *report)
{
    FILE *err = report->ctl->err;
    char words[WORDS_SIZE];

    for (size_t i = 0; i < N_IMPORT_ROWS; i++) {
        const unsigned row = row_at(i);
        const struct import_counts *counts = &report->counts[row];

        if ((is_optional(row) || row == FILE_KIND_SERVER) && counts->n_total == 0) {
            continue;
        }
        fprintf(err,
                report->dry_run ? "%-15s %zu to create, %zu unchanged, %zu to update, %zu different"
                                : "%-15s %zu created, %zu unchanged, %zu updated, %zu failed",
                spell(member_of(row), ":", words), counts->n_created, counts->n_unchanged,
                counts->n_updated, counts->n_failed);
        if (count_unsent(counts) > 0) {
            fprintf(err, ", %zu not sent", count_unsent(counts));
        }
        fputc('\n', err);
    }
    if (report->n_unmanaged > 0) {
        fprintf(err, "unmanaged networks skipped: %zu\n", report->n_unmanaged);
    }
}

int import_report_conclude(struct import_report *report, struct lbstate_error *error)
{
    size_t n_failed = 0;
    size_t n_total = 0;

    clear_progress(report);
    if (report->notes[NOTE_FAILURE] == NULL) {
        print_text(report);
    } else if (print_json(report, error) != LBSTATE_OK) {
        return (int)error->code;
    }
    for (size_t i = 0; i < N_IMPORT_ROWS; i++) {
        n_failed += report->counts[i].n_failed;
        n_total += report->counts[i].n_total;
    }
    return n_failed == 0 ? LBSTATE_OK
                         : client_fail(error, LBSTATE_REFUSED, "%zu of %zu records failed",
                                       n_failed, n_total);
}

const char *import_split_message(const char *message, const char *file, size_t *ret_line)
{
    const size_t size = strlen(file);
    char *end;

    *ret_line = 0;
    if (strncmp(message, file, size) != 0 || message[size] != ':') {
        return message;
    }
    *ret_line = strtoul(message + size + 1, &end, 10);
    return end + strspn(end, ": ");
}
