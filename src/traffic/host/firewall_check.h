/* firewall_check.h - the part of `--check` that is about the firewall. It knows no records. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_CHECK_H
#define LBSTATE_TRAFFIC_FIREWALL_CHECK_H

#include "base/buffer.h"
#include "base/error.h"

/* Appends a line to REPORT for each chain that lets no translated connection pass between any two
 * of the host's interfaces. Blocks, and has the errors of firewall_read(). With HAS_OWN_FORWARDING, IPv4
 * counts as forwarded. */
MUST_CHECK int firewall_check(bool has_own_forwarding, struct buffer *report, unsigned *ret_n_lines,
                              struct error *error);

#endif
