/* refresh.h - --watch: runs a verb that only reads again and again. */
#ifndef LBSTATE_CTL_REFRESH_H
#define LBSTATE_CTL_REFRESH_H

#include "ctl/ctl.h"

/* Runs the verb of CTL, with a pause after each run. On a terminal, each output replaces the last
 * one. Elsewhere, and with --format, each output that differs from the last one is appended.
 *
 * It returns an error of the first run, and a later refusal with a status from 400 to 499. Other
 * errors are printed, and it goes on. It succeeds when nobody reads the output any more. SIGINT,
 * SIGTERM and SIGPIPE end the process, with CTL_EXIT_OK. */
int refresh_run(struct ctl *ctl, struct lbstate_error *error);

#endif
