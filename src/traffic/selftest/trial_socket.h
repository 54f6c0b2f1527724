/* trial_socket.h - the packet socket of the trials. Its packets pass neither the node's
 * routes nor its firewall, which real clients don't meet either. It doesn't block. */
#ifndef LBSTATE_TRAFFIC_TRIAL_SOCKET_H
#define LBSTATE_TRAFFIC_TRIAL_SOCKET_H

#include "base/error.h"
#include "traffic/net/mac.h"

#include <stddef.h>

/* The socket receives the first TRIAL_PACKET_READ_SIZE bytes of the packets that may concern a trial. It gets them
 * before the rules of direct return, and once more for each bond, VLAN and bridge that they pass. ERROR_IO. */
MUST_CHECK int trial_socket_open(int *ret_fd, struct error *error);

/* A packet that can't be sent is lost, as it may be on the link. */
void trial_socket_send(int fd, uint32_t interface, const struct mac *receiver,
                       const uint8_t *packet, size_t size);

#endif
