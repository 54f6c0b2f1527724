/* run.h - the life of lbtrafficd: its loop, signals and messages to systemd. */
#ifndef LBSTATE_TRAFFIC_RUN_H
#define LBSTATE_TRAFFIC_RUN_H

#include "traffic/options.h"

/* Serves until SIGTERM or SIGINT, or until it has handed its addresses over after SIGUSR1. The rules stay in the kernel, also after an error, so the next
 * start loses nothing. Owns METRICS_FD, a listening socket or -1. ERROR_FORBIDDEN: a capability is
 * missing. ERROR_INVALID, ERROR_IO, ERROR_NO_MEMORY.
 *
 * If an allocator of base/xalloc.h fails, the kernel is left as after an error, and GIVE_UP gets
 * ERROR_NO_MEMORY. It must end the process, in which other threads still run. */
MUST_CHECK int traffic_run(const struct traffic_options *options, int metrics_fd,
                           void (*give_up)(const struct error *error), struct error *error);

#endif
