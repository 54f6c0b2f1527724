/* lifetime.h - keeps a backend registered from the start of its server until its end. */
#ifndef LBSTATE_CTL_LIFETIME_H
#define LBSTATE_CTL_LIFETIME_H

#include "ctl/commands/register/registration.h"

/* Runs until a signal or the end of the command after `--`, and sets ctl->exit_code to that command's.
 * The backend's connections get DRAIN_S seconds to end. The errors are a refusal of the first
 * registration, those of supervision.h, and without a command that the backend wasn't removed. */
int lifetime_run(struct registration *registration, unsigned drain_s, struct lbstate_error *error);

#endif
