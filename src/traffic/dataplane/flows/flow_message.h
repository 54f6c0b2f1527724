/* flow_message.h - reads and writes the parts of ctnetlink's messages about one flow. No I/O. */
#ifndef LBSTATE_TRAFFIC_FLOW_MESSAGE_H
#define LBSTATE_TRAFFIC_FLOW_MESSAGE_H

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <linux/netfilter/nf_conntrack_tcp.h>

/* Gets the flow in the kernel's MESSAGE. ERROR_IO: it is malformed. */
MUST_CHECK int flow_message_parse(const struct nlmsghdr *message, struct flow *ret_flow,
                                  struct error *error);

/* Appends the tuple from KEY's client to its address. TYPE is CTA_TUPLE_ORIG or CTA_TUPLE_REPLY. */
void flow_message_put_tuple(struct nlmsghdr *request, uint16_t type, const struct flow *key);

/* Appends a translation to exactly ADDRESS and PORT. TYPE is CTA_NAT_DST or CTA_NAT_SRC. */
void flow_message_put_nat(struct nlmsghdr *request, uint16_t type, const struct ip *address,
                          uint16_t port);

/* Appends the order not to check a TCP flow's sequence numbers. TCP_STATE is the state of a new
 * flow, or 0 for a flow that exists. A SYN of its client replaces a new flow that is closed. */
void flow_message_put_loose(struct nlmsghdr *request, uint8_t tcp_state);

/* Appends the order to set or remove the conntrack LABEL. The other labels stay. */
void flow_message_put_label(struct nlmsghdr *request, unsigned label, bool is_set);

#endif
