/* import_v1.h - imports single records through /1.0, for release 0.1.0 and for a cluster that is
 * being upgraded from it. Delete it when no supported release lacks /2.0.
 *
 * It isn't exact: the daemon checks and completes each record like a new one. Errors are those of
 * lbstate_call(). */
#ifndef LBSTATE_CTL_IMPORT_V1_H
#define LBSTATE_CTL_IMPORT_V1_H

#include "ctl/files/plan.h"

/* Sets the action of STEP, and its member BEFORE, by comparing it with the stored record. */
int import_v1_check(struct ctl *ctl, struct step *step, struct lbstate_error *error);

/* Creates or replaces the record of STEP, which was checked. */
int import_v1_commit(struct ctl *ctl, const struct step *step, struct lbstate_error *error);

/* Gets the stored record of STEP, with its ETag as the member "etag". For json_decref(). */
int import_v1_get(struct ctl *ctl, const struct step *step, json_t **ret_record,
                  struct lbstate_error *error);

#endif
