/* impaired_targets.h - the finding about a backend that is slow or fails its quick probes, but
 * isn't offline. Pure functions. */
#ifndef LBSTATE_TRAFFIC_IMPAIRED_TARGETS_H
#define LBSTATE_TRAFFIC_IMPAIRED_TARGETS_H

#include "traffic/diagnosis/host/obstacles.h"

/* Describes the slow or failing target that harms clients most. False: there is none. A target
 * marked in IS_TOO_SLOW (struct health) is skipped, because users already see it as offline. */
bool impaired_targets_name_worst(const struct plan *plan, const bool *is_too_slow,
                                 struct obstacle *ret_obstacle);

#endif
