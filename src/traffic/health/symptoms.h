/* symptoms.h - names a backend that is slow or fails its quick probes, and isn't offline. */
#ifndef LBSTATE_TRAFFIC_SYMPTOMS_H
#define LBSTATE_TRAFFIC_SYMPTOMS_H

#include "traffic/host/obstacles.h"

/* Names the worst of the targets that are in use and have a symptom. False: there is none. A target
 * that is too slow is stored as offline, so it needs no finding. */
bool symptoms_name_worst(const struct plan *plan, const bool *is_too_slow,
                         struct obstacle *ret_obstacle);

#endif
