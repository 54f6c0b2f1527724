/* import_survey.h - the first walk of an import: checks that all files are well-formed, counts
 * their records, and finds those that appear twice.
 *
 * It needs 24 bytes for each record, and the names of projects and networks. */
#ifndef LBSTATE_CTL_IMPORT_SURVEY_H
#define LBSTATE_CTL_IMPORT_SURVEY_H

#include "ctl/files/import_record.h"

/* Of all files together. */
#define IMPORT_RECORDS_MAX ((size_t)10 * 1000 * 1000)

struct fingerprint;

/* Zeroed, with RECORDS_MAX set, it is ready for import_survey(). */
struct import_survey {
    size_t records_max; /* At most IMPORT_RECORDS_MAX. */

    /* Private. Afterwards only those of the records that aren't sent remain. */
    struct fingerprint *prints;
    size_t n_prints;
    size_t capacity;
    size_t n_in_stage[N_STAGES];
    json_t *networks; /* By "PROJECT/NETWORK"; see describe_network(). */
    json_t *sharers;  /* By name: the projects that use the networks of "default". */
    json_t *scopes;   /* By "PROJECT/NETWORK": the index in SCOPE_NAMES. */
    json_t *scope_names;
    struct buffer name;
};

enum import_fate {
    FATE_SENT,
    FATE_REPEATED, /* An equal record precedes it. */
    FATE_LEFT_OUT  /* Its network is skipped. */
};

/* Walks over FILES with WALK, which has a report, and sets the report's totals. LBSTATE_REFUSED:
 * as import_walk(), or two different records have one identity or address. LBSTATE_TOO_LARGE. */
int import_survey(struct import_survey *survey, struct import_walk walk, struct import_file *files,
                  size_t n_files, struct lbstate_error *error);
void import_survey_close(struct import_survey *survey);

/* ORDINAL counts the records of STAGE in all files, from 0. */
enum import_fate import_fate(const struct import_survey *survey, enum import_stage stage,
                             size_t ordinal);

#endif
