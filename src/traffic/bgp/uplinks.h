/* uplinks.h - what this node knows of its routers: the interfaces that lead to them, and whether a
 * routing daemon talks to one. It looks once a second. On the loop. */
#ifndef LBSTATE_TRAFFIC_UPLINKS_H
#define LBSTATE_TRAFFIC_UPLINKS_H

#include "base/error.h"

#include <stdbool.h>
#include <uv.h>

struct uplinks;

/* ON_CHANGED: uplinks_get_name() or uplinks_have_frr() has another result. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int uplinks_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                            struct uplinks **ret_uplinks, struct error *error);

/* UPLINKS may be NULL. The loop must run afterwards. */
void uplinks_close(struct uplinks *uplinks);

/* Returns the last interface that had the default route of FAMILY, which is 4 or 6. "": none has had
 * it. The text is valid until the loop goes on. */
const char *uplinks_get_name(const struct uplinks *uplinks, int family);

/* True: peerings_are_missing() for both families. */
bool uplinks_lack_peering(const struct uplinks *uplinks);

/* True: the session is FRR's. */
bool uplinks_have_frr(const struct uplinks *uplinks);

#endif
