/* lbctl import: reads the files, and sends their records (import_send.c), or prints what would
 * change. */
#include "ctl/files/import.h"

#include "ctl/args.h"
#include "ctl/commands/project_current.h"

#include <stdlib.h>

/* For fewer records it is faster to ask for each one than to fetch all of the daemon. */
#define INDEX_RECORDS_MIN 50

struct import {
    struct ctl *ctl;
    struct import_data data;
    /* The daemon's records at the start. Empty if they weren't fetched. */
    struct import_index index;
    struct import_report report;
};

/* Completes and prints the report, and returns the result of the verb. */
static int conclude(struct import *import, struct lbstate_error *error)
{
    size_t n_failed = 0;

    for (size_t i = 0; i < import->data.n_records; i++) {
        import->report.counts[import->data.records[i].kind].n_unsent++;
    }
    for (size_t i = 0; i < IMPORT_KIND_MAX; i++) {
        struct import_counts *counts = &import->report.counts[i];

        counts->n_unsent -=
            counts->n_created + counts->n_unchanged + counts->n_updated + counts->n_failed;
        n_failed += counts->n_failed;
    }
    if (import_report_print(&import->report, import->data.n_skipped, error) != LBSTATE_OK) {
        return (int)error->code;
    }
    if (n_failed > 0) {
        return ctl_fail(error, LBSTATE_REFUSED, "%zu of %zu records failed", n_failed,
                        import->data.n_records);
    }
    return LBSTATE_OK;
}

/* Counts the records by what would happen to them, and prints those that would change. */
static int rehearse(struct import *import, struct lbstate_error *error)
{
    const bool update = import->ctl->arguments->values[OPTION_UPDATE] != NULL;
    bool ok = true;

    for (size_t i = 0; ok && i < import->data.n_records; i++) {
        const struct import_record *record = &import->data.records[i];
        struct import_counts *counts = &import->report.counts[record->kind];
        enum import_verdict verdict = IMPORT_SAME;
        const json_t *existing;

        ok = import_index_find(&import->index, record, &existing) &&
             (existing == NULL || import_judge(record, existing, &verdict));
        if (!ok) {
            break;
        }
        if (existing == NULL) {
            counts->n_created++;
            ok = import_report_change(&import->report, record, "create");
        } else if (verdict == IMPORT_SAME) {
            counts->n_unchanged++;
        } else if (verdict == IMPORT_UNTOUCHED || update) {
            counts->n_updated++;
            ok = import_report_change(&import->report, record, "update");
        } else {
            counts->n_failed++;
            ok = import_report_failure(&import->report, record, IMPORT_DIFFERS);
        }
    }
    return ok ? LBSTATE_OK : ctl_no_memory(error);
}

/* Fetches the daemon's records if that saves requests, or a dry run needs them. */
static int look_up(struct import *import, const char *project, struct lbstate_error *error)
{
    const bool needed = import->report.dry_run;
    int rv;

    if (!needed && import->data.n_records < INDEX_RECORDS_MIN) {
        return LBSTATE_OK;
    }
    rv = import_index_open(&import->index, import->ctl, project != NULL ? project : "default",
                           error);
    if (rv != LBSTATE_OK && !needed && rv != LBSTATE_UNREACHABLE) {
        import_index_close(&import->index); /* Each record is asked for instead. */
        return LBSTATE_OK;
    }
    return rv;
}

static int read_files(struct import *import, struct lbstate_error *error)
{
    const struct arguments *arguments = import->ctl->arguments;
    int (*read_file)(struct import_data *, const char *, FILE *, struct lbstate_error *) =
        arguments->values[OPTION_INCUS_DUMP] != NULL ? import_read_dump : import_read;
    int rv = LBSTATE_OK;

    import->data.project = arguments->values[OPTION_PROJECT];
    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->n_words; i++) {
        rv = read_file(&import->data, arguments->words[i], import->ctl->in, error);
    }
    if (rv == LBSTATE_OK && !import_report_inexact(&import->report, import->data.inexact)) {
        rv = ctl_no_memory(error);
    }
    return rv;
}

static int run(struct import *import, const char *project, struct lbstate_error *error)
{
    struct lbstate_error no_counts;
    int rv = read_files(import, error);

    if (rv == LBSTATE_OK) {
        rv = look_up(import, project, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    import->report.n_records = import->data.n_records;
    rv = import->report.dry_run
             ? rehearse(import, error)
             : import_send(import->ctl, &import->data, &import->index, &import->report, error);
    /* The report has what was done before the failure. */
    if (rv != LBSTATE_OK) {
        (void)conclude(import, &no_counts);
        return rv;
    }
    return conclude(import, error);
}

int verb_import_files(struct ctl *ctl, struct lbstate_error *error)
{
    const char *project = ctl->arguments->values[OPTION_PROJECT];
    struct import import = {
        .ctl = ctl,
        .report = {.out = ctl->out,
                   .err = ctl->err,
                   .dry_run = ctl->arguments->values[OPTION_DRY_RUN] != NULL,
                   .show_progress =
                       ctl_is_terminal(ctl->err) && ctl->arguments->values[OPTION_QUIET] == NULL},
    };
    char *current = NULL;
    int rv = project == NULL ? project_current(&current, error) : LBSTATE_OK;

    if (rv == LBSTATE_OK && ctl->arguments->format == FORMAT_JSON) {
        import.report.failures = json_array();
        import.report.changes = import.report.dry_run ? json_array() : NULL;
        if (import.report.failures == NULL ||
            (import.report.dry_run && import.report.changes == NULL)) {
            rv = ctl_no_memory(error);
        }
    }
    if (rv == LBSTATE_OK) {
        rv = run(&import, project != NULL ? project : current, error);
    }
    json_decref(import.report.failures);
    json_decref(import.report.changes);
    import_index_close(&import.index);
    import_data_close(&import.data);
    free(current);
    return rv;
}
