/* status_ready.h - whether one node can serve, for `lbctl status --ready`. Pure. */
#ifndef LBSTATE_CTL_STATUS_READY_H
#define LBSTATE_CTL_STATUS_READY_H

#include "entity/traffic_status.h"
#include "lbstate/lbstate.h"

/* Checks that the member NAME of STATUS could hold each address. Other members don't count, nor do
 * backends and services that fail their checks. The member may lack networks, if it has that of one address.
 * LBSTATE_REFUSED gives the first reason against it. */
int status_ready_check(const struct traffic_status *status, const char *name,
                       struct lbstate_error *error);

#endif
