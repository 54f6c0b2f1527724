/* import_send.h - sends the records of an import, stage after stage, in batches. */
#ifndef LBSTATE_CTL_IMPORT_SEND_H
#define LBSTATE_CTL_IMPORT_SEND_H

#include "ctl/files/import_report.h"
#include "ctl/files/import_survey.h"

/* Sends the records of FILES, or only checks them in a dry run, and counts the results in the
 * report of WALK. A record that fails is no error. An error means that not all records were sent:
 * for example, the daemon is unreachable. The exit hook of ctl must be set, and conclude the report. */
int import_send(const struct import_survey *survey, struct import_walk walk,
                struct import_file *files, size_t n_files, struct lbstate_error *error);

#endif
