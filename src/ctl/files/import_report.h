/* import_report.h - what an import tells its user.
 *
 * As text, each note is printed at once. With --format json they are collected, and printed with
 * the counts. */
#ifndef LBSTATE_CTL_IMPORT_REPORT_H
#define LBSTATE_CTL_IMPORT_REPORT_H

#include "ctl/files/import_record.h"

enum import_note {
    NOTE_FAILURE,
    NOTE_INEXACT, /* A text of a dump may differ from the original. */
    NOTE_WARNING,
    NOTE_SKIPPED,
    N_IMPORT_NOTES
};

/* The rest of the total wasn't sent. */
struct import_counts {
    size_t n_total;
    size_t n_created;
    size_t n_unchanged;
    size_t n_updated;
    size_t n_failed;
};

struct import_report {
    struct ctl *ctl;
    bool dry_run;
    struct import_counts counts[N_IMPORT_ROWS];
    size_t n_unmanaged; /* Skipped networks. */

    /* Private. */
    json_t *notes[N_IMPORT_NOTES]; /* Arrays with --format json; else NULL. */
    json_t *changes;               /* The same, for a dry run. */
    json_t *unknown_fields;        /* Its keys are the warnings that were given. */
    bool shows_progress;
    uint64_t progress_next_us; /* Time of the next update; 0: the line isn't shown. */
};

void import_report_init(struct import_report *report, struct ctl *ctl);
void import_report_close(struct import_report *report);

/* Updates the progress line on a terminal, a few times a second. */
void import_report_progress(struct import_report *report);

void import_report_note(struct import_report *report, enum import_note note, const char *place,
                        const char *name, const char *message);

/* The same for the record of STEP. A MESSAGE that begins with "FILE:LINE: " loses the file. */
void import_report_record(struct import_report *report, enum import_note note,
                          const struct step *step, const struct import_label *label,
                          const char *message);

/* Warns of an unknown field, unless an earlier record had it, too. */
void import_report_unknown_field(struct import_report *report, const struct step *step,
                                 const struct import_label *label, const char *message);

/* Counts STEP as created, updated or unchanged, by its action. A dry run lists the changes. A
 * certificate that isn't unchanged gets a warning. */
void import_report_success(struct import_report *report, const struct step *step,
                           const struct import_label *label);

/* Prints the counts as text to err, or the whole report as JSON to out. LBSTATE_REFUSED: records
 * have failed. */
int import_report_conclude(struct import_report *report, struct lbstate_error *error);

/* Returns MESSAGE without its beginning "FILE:LINE: ", and sets *RET_LINE; 0 if it has none. */
const char *import_split_message(const char *message, const char *file, size_t *ret_line);

#endif
