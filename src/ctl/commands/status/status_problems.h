/* status_problems.h - the problems in the response to /internal/traffic/status. */
#ifndef LBSTATE_CTL_STATUS_PROBLEMS_H
#define LBSTATE_CTL_STATUS_PROBLEMS_H

#include "base/buffer.h"
#include "entity/traffic_status.h"

/* Appends the first problems of each severity, and an empty line; nothing if there are none. */
void status_problems_append(struct buffer *out, const struct traffic_status *status);

/* Appends the warnings about the addresses that the evacuated member NAME keeps. False: STATUS has
 * none. */
bool status_problems_append_kept(struct buffer *out, const struct traffic_status *status,
                                 const char *name);

#endif
