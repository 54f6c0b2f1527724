/* firewall_check.h - the firewall part of `lbtrafficd --check`, which knows no records. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_CHECK_H
#define LBSTATE_TRAFFIC_FIREWALL_CHECK_H

#include "base/buffer.h"
#include "base/error.h"

/* Appends a line to REPORT for each chain that blocks translated connections between all pairs of
 * the host's interfaces. With HAS_OWN_FORWARDING, IPv4 counts as forwarded. Blocks, and returns
 * errors of firewall_read(). */
MUST_CHECK int firewall_check(bool has_own_forwarding, struct buffer *report, unsigned *ret_n_lines,
                              struct error *error);

/* True if NAME is a bridge for containers or virtual machines. Its rules accept any packet from it. */
bool firewall_check_is_for_guests(const char *name);

#endif
