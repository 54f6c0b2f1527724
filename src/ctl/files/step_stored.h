/* step_stored.h - reads the record of a step as it is stored now. */
#ifndef LBSTATE_CTL_STEP_STORED_H
#define LBSTATE_CTL_STEP_STORED_H

#include "ctl/files/plan.h"

/* Gets the project, network or VIP of STEP from /2.0, for json_decref(). *RET_RECORD is NULL if it is
 * gone. Errors of lbstate_call(). */
int step_stored_fetch(struct ctl *ctl, const struct step *step, json_t **ret_record,
                      struct lbstate_error *error);

/* For a checked STEP whose precondition has failed. True: it deletes a load balancer in which only
 * backends with a lease have changed, and now has the present revision. */
bool step_stored_catch_up(struct ctl *ctl, struct step *step);

#endif
