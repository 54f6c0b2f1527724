/* watch_filter.h - the parameter `target_address` of a watch (doc/reference/watch.md), for lbctl. */
#ifndef LBSTATE_CLIENT_WATCH_FILTER_H
#define LBSTATE_CLIENT_WATCH_FILTER_H

#include "lbstate/watch.h"

/* To be called at most once, before the first lbstate_watch_next(). LBSTATE_NO_MEMORY: WATCH must
 * be closed. */
int client_watch_set_target(struct lbstate_watch *watch, const char *address,
                            struct lbstate_error *error);

#endif
