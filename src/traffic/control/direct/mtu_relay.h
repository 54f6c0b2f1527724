/* mtu_relay.h - relays the ICMP "too big" errors of too_big.h between the nodes, so that each
 * reaches the node that has its flow (doc/development/traffic-protocol.md). Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_MTU_RELAY_H
#define LBSTATE_TRAFFIC_MTU_RELAY_H

#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/vip/vips.h"

#include <jansson.h>

struct mnl_socket;

/* True: some address has NAT behind BGP, so a router may spread its clients over several nodes. */
static inline bool mtu_relay_is_needed(const struct vips *vips)
{
    return vips->rules->n_of_kind[KIND_BGP_NAT] > 0;
}

/* Writes the recent ICMP errors as a JSON array, which is well-formed even after a failure. Opens
 * *SOCKET if it is NULL; the caller closes it with nfnetlink_close(). Fails as in nfnetlink.h. */
MUST_CHECK int mtu_relay_write(struct mnl_socket **socket, struct json_writer *w,
                               struct error *error);

/* Passes the ICMP errors in TOLD to too_big_send(), if they are for a VIP with NAT behind BGP. TOLD
 * is another node's mtu_relay_write(), or NULL. Skips malformed items. ERROR_IO: a raw socket can't
 * be opened. */
MUST_CHECK int mtu_relay_read(const struct vips *vips, const json_t *told, struct error *error);

#endif
