/* host_commands.h - `lbtrafficd --check` and `--cleanup`. The functions block, and need no loop. */
#ifndef LBSTATE_TRAFFIC_HOST_COMMANDS_H
#define LBSTATE_TRAFFIC_HOST_COMMANDS_H

#include "base/buffer.h"
#include "base/error.h"

/* Appends a line to REPORT for each thing that this host lacks, with the remedy. Returns the number
 * of problems, not counting what only direct return needs. NOTES gets lines about the host's own
 * protection, which lbstate doesn't need. Changes nothing. HAS_OWN_FORWARDING is as in options.h. */
unsigned host_check(bool has_own_forwarding, struct buffer *report, struct buffer *notes);

/* Deletes lbstate's BGP offers, tables, translated flows, floating addresses, routes and barriers
 * (barriers.h). Restores the interfaces' forwarding. ERROR_FORBIDDEN: a capability is missing.
 * ERROR_IO: the kernel refuses a step. ERROR_NO_MEMORY. */
MUST_CHECK int host_clean_up(struct error *error);

#endif
