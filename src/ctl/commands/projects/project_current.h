/* project_current.h - the project for commands without --project. */
#ifndef LBSTATE_CTL_PROJECT_CURRENT_H
#define LBSTATE_CTL_PROJECT_CURRENT_H

#include "ctl/ctl.h"

/* Returns $LBSTATE_PROJECT, or else the project that `lbctl project switch` chose for the remote in
 * use. RET_NAME is for free(); NULL: none was chosen, so the daemon's default applies.
 * LBSTATE_INVALID: the file with the choice can't be read, or has no name. That must be an error, or
 * the command would run in another project than the chosen one. */
int project_current(const struct ctl *ctl, char **ret_name, struct lbstate_error *error);

#endif
