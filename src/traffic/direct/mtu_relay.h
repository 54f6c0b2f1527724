/* mtu_relay.h - tells the other nodes the errors of direct/too_big.h, and passes theirs to this node's
 * flows (doc/development/traffic-protocol.md). All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_MTU_RELAY_H
#define LBSTATE_TRAFFIC_MTU_RELAY_H

#include "traffic/core/vips.h"

#include <jansson.h>

struct mnl_socket;

/* True: a router may spread the translated clients of an address over several nodes. */
static inline bool mtu_relay_is_needed(const struct vips *vips)
{
    return vips->n_bgp_nat > 0;
}

/* Writes an array of the recent errors. *SOCKET is opened if it is NULL, and the caller closes it with
 * nfnetlink_close(). The errors are those of nfnetlink.h; the array is complete JSON after them, too. */
MUST_CHECK int mtu_relay_write(struct mnl_socket **socket, struct json_writer *w,
                               struct error *error);

/* Takes such an array of another node, or NULL. What is malformed is left out, and so are errors for
 * addresses that this node doesn't translate behind BGP. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int mtu_relay_read(const struct vips *vips, const json_t *told, struct error *error);

#endif
