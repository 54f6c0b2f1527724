/* step.h - a step as an operation of a transaction, and the daemon's result for it. Private to the
 * plan. */
#ifndef LBSTATE_CTL_STEP_H
#define LBSTATE_CTL_STEP_H

#include "ctl/files/plan.h"

/* Appends the operation and a comma. OWNER may be NULL. IS_COMMIT adds the precondition. */
void step_write(const struct step *step, const char *owner, bool is_commit, struct buffer *out);

/* Sets what plan_check() sets from RESULT, an item of the results of an explained dry run. */
int step_read_result(struct step *step, const json_t *result, struct lbstate_error *error);

/* Refuses STEP. DETAIL and FIELD are those of the daemon's problem. LBSTATE_NO_MEMORY. */
int step_refuse(struct step *step, const char *detail, const char *field,
                struct lbstate_error *error);

#endif
