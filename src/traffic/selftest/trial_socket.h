/* trial_socket.h - the non-blocking packet socket for trials. Its packets bypass this node's routes
 * and firewall, which real clients don't meet either. */
#ifndef LBSTATE_TRAFFIC_TRIAL_SOCKET_H
#define LBSTATE_TRAFFIC_TRIAL_SOCKET_H

#include "base/error.h"
#include "traffic/net/mac.h"

#include <stddef.h>

/* The socket receives the first TRIAL_PACKET_READ_SIZE bytes of each packet that may concern a
 * trial. A packet arrives before the rules of direct return see it, and once more for each bond,
 * VLAN and bridge that it passes. ERROR_IO: the kernel refuses the socket or its filter. */
MUST_CHECK int trial_socket_open(int *ret_fd, struct error *error);

/* Ignores errors: a packet that can't be sent counts as lost on the link. */
void trial_socket_send(int fd, uint32_t interface, const struct mac *receiver,
                       const uint8_t *packet, size_t size);

#endif
