/* firewall.h - finds chains of other nftables tables that would drop translated packets. It also
 * sees the rules of iptables-nft, but not those of iptables-legacy. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_H
#define LBSTATE_TRAFFIC_FIREWALL_H

#include "base/buffer.h"
#include "traffic/nfnetlink.h"

/* Appends a line to REPORT for each forward or input chain that drops by its policy or by a rule
 * without a condition, unless it has a rule about translated flows. Blocks, and has the errors
 * of nfnetlink.h. */
MUST_CHECK int firewall_check(struct mnl_socket *socket, struct buffer *report,
                              unsigned *ret_n_lines, struct error *error);

#endif
