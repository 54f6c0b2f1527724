/* step.h - a step as an operation of a transaction, and the daemon's result for it. Private to the
 * plan. */
#ifndef LBSTATE_CTL_STEP_H
#define LBSTATE_CTL_STEP_H

#include "base/json_writer.h"
#include "ctl/files/plan.h"

enum step_form {
    STEP_FORM_CHECK,
    STEP_FORM_REPEATED, /* An earlier dry run has checked it. */
    STEP_FORM_COMMIT    /* With the precondition. */
};

/* Appends the operation and a comma. OWNER may be NULL.
 * A step without a record gets one that has only its name. The caller checks the step's spool. */
void step_write(const struct step *step, const char *owner, enum step_form form,
                struct buffer *out);

/* Sets what plan_check() sets from RESULT, an item of the results of an explained dry run. */
int step_read_result(struct step *step, const json_t *result, struct lbstate_error *error);

/* If STEP is packed, moves its BEFORE and AFTER to its spool. Errors of spool_check(). */
int step_pack_result(struct step *step, struct lbstate_error *error);

/* Refuses STEP. DETAIL and FIELD are those of the daemon's problem. Errors of step_load(). */
int step_refuse(struct step *step, const char *detail, const char *field,
                struct lbstate_error *error);

#endif
