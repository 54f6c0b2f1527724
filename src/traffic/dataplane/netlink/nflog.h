/* nflog.h - receives the headers of the packets that rules log to an NFLOG group. Never blocks. */
#ifndef LBSTATE_TRAFFIC_NFLOG_H
#define LBSTATE_TRAFFIC_NFLOG_H

#include "traffic/dataplane/netlink/nfnetlink.h"

/* Opens a socket for GROUP; nfnetlink_close() closes it. The kernel collects packets for up to 50
 * ms, unless their rule has a queue-threshold. The errors are those of nfnetlink.h; ERROR_FORBIDDEN
 * can also mean that another program has the group. */
MUST_CHECK int nflog_listen(uint16_t group, struct mnl_socket **ret_socket, struct error *error);

/* Calls VISIT for a limited number of waiting packets. False: packets were lost. */
bool nflog_receive(struct mnl_socket *listener,
                   void (*visit)(void *data, const struct nlmsghdr *message), void *data);

#endif
