/* reconnect_watch.h - deletes the flows that reconnects.nft has put into RECONNECTS_SET.
 *
 * Each flow is deleted by its tuple, so the cost doesn't grow with the node's other flows.
 * Everything runs on the loop. */
#ifndef LBSTATE_TRAFFIC_RECONNECT_WATCH_H
#define LBSTATE_TRAFFIC_RECONNECT_WATCH_H

#include "base/error.h"

#include <uv.h>

struct reconnect_watch;

/* Starts polling RECONNECTS_SET. ERROR_NO_MEMORY, or an error of nfnetlink_open(). */
MUST_CHECK int reconnect_watch_open(uv_loop_t *loop, struct reconnect_watch **ret_watch,
                                    struct error *error);

/* Stops polling. WATCH may be NULL, and is freed later by the loop. */
void reconnect_watch_close(struct reconnect_watch *watch);

#endif
