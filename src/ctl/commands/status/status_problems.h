/* status_problems.h - the problems and the verdict in the response to /internal/traffic/status. */
#ifndef LBSTATE_CTL_STATUS_PROBLEMS_H
#define LBSTATE_CTL_STATUS_PROBLEMS_H

#include "base/buffer.h"
#include "ctl/ctl.h"

#include <jansson.h>

/* Appends the first problems of each severity, and an empty line; nothing if there are none. */
void status_problems_append(struct buffer *out, const json_t *status);

/* Appends the warnings about the addresses that the evacuated member NAME keeps. False: STATUS has
 * none. */
bool status_problems_append_kept(struct buffer *out, const json_t *status, const char *name);

/* LBSTATE_REFUSED: an address or a port isn't served, or that is unknown. */
int status_problems_check(const json_t *status, struct lbstate_error *error);

#endif
