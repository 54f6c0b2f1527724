/* floods.h - frees the source ports and conntrack entries that a SYN flood has taken.
 *
 * The kernel keeps a half-open connection for a minute or two, so forged clients can use up the
 * ports of a listen address. While the kernel drops packets because it can't create flows, this
 * module deletes the half-open connections of held addresses after a second of silence. Otherwise
 * the host's timeouts apply. Runs on the loop; the flows are read in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_FLOODS_H
#define LBSTATE_TRAFFIC_FLOODS_H

#include "base/error.h"

#include <uv.h>

struct floods;

/* Starts watching the kernel's drop counter. ERROR_NO_MEMORY, or an error of nfnetlink_open(). */
MUST_CHECK int floods_open(uv_loop_t *loop, struct floods **ret_floods, struct error *error);

/* Stops watching. FLOODS may be NULL, and is freed later by the loop. */
void floods_close(struct floods *floods);

#endif
