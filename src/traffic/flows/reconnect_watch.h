/* reconnect_watch.h - deletes the flows that the rules of reconnects.h have noted.
 *
 * It names each flow to the kernel, so its cost doesn't grow with the node's other flows. All of it runs
 * on the loop. */
#ifndef LBSTATE_TRAFFIC_RECONNECT_WATCH_H
#define LBSTATE_TRAFFIC_RECONNECT_WATCH_H

#include "base/error.h"

#include <uv.h>

struct reconnect_watch;

/* Errors of nfnetlink.h. */
MUST_CHECK int reconnect_watch_open(uv_loop_t *loop, struct reconnect_watch **ret_watch,
                                    struct error *error);

/* The loop frees the memory. WATCH may be NULL. */
void reconnect_watch_close(struct reconnect_watch *watch);

#endif
