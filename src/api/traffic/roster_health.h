/* roster_health.h - asks the members' lbtrafficd what their probes have found. Without a majority the
 * stored health stays as it was, so only they know. On the loop. */
#ifndef LBSTATE_API_TRAFFIC_ROSTER_HEALTH_H
#define LBSTATE_API_TRAFFIC_ROSTER_HEALTH_H

#include "api/traffic/roster.h"

/* If ROSTER asks for health, fills in its unstored health from the members whose lbtrafficd runs. Calls
 * DONE within ROSTER_HEALTH_WAIT_MS, maybe before it returns. It doesn't fail: a member whose answer
 * is missing, cut or unreadable hasn't told its health. ROSTER is in the memory of CALL. */
void roster_health_gather(struct roster *roster, struct api_call *call,
                          void (*done)(struct api_call *call));

#endif
