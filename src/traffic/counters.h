/* counters.h - reads the counters of all services in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_COUNTERS_H
#define LBSTATE_TRAFFIC_COUNTERS_H

#include "traffic/forwarding.h"

/* As forwarding_count(). The request depends on nothing but LOOP, and keeps it running. */
MUST_CHECK int counters_read(uv_loop_t *loop,
                             void (*done)(void *data, const struct forwarding_count *counts,
                                          size_t n_counts),
                             void *data, struct error *error);

#endif
