/* run.h - the main loop of lbtrafficd, its signals, and its notifications to systemd. */
#ifndef LBSTATE_TRAFFIC_RUN_H
#define LBSTATE_TRAFFIC_RUN_H

#include "traffic/options.h"

/* Serves until SIGTERM or SIGINT, or until the node has handed its addresses over after SIGUSR1.
 * The rules stay in the kernel, even after an error, for the next start to adopt. Takes ownership
 * of METRICS_FD, a listening socket or -1. ERROR_FORBIDDEN: a capability is missing. ERROR_INVALID:
 * lbstated's socket path is invalid. ERROR_IO: a system call failed. ERROR_NO_MEMORY.
 *
 * If an allocator of base/xalloc.h fails, the kernel is left as after an error, and GIVE_UP is
 * called with ERROR_NO_MEMORY. GIVE_UP must end the process, in which other threads still run. */
MUST_CHECK int traffic_run(const struct traffic_options *options, int metrics_fd,
                           void (*give_up)(const struct error *error), struct error *error);

#endif
