/* floods.h - frees the source ports and flows that a flood of SYNs has taken.
 *
 * The kernel keeps a half-open connection for a minute or two, so forged clients can use up the ports
 * of a listen address. While it drops packets for lack of a flow, the half-open connections of held
 * addresses are deleted after a second of silence. At other times the host's timeouts apply. All
 * functions and callbacks run on the loop; the flows are read in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_FLOODS_H
#define LBSTATE_TRAFFIC_FLOODS_H

#include "base/error.h"

#include <uv.h>

struct floods;

/* Errors of nfnetlink.h. */
MUST_CHECK int floods_open(uv_loop_t *loop, struct floods **ret_floods, struct error *error);

/* The loop frees the memory. FLOODS may be NULL. */
void floods_close(struct floods *floods);

#endif
