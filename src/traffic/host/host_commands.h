/* host_commands.h - `lbtrafficd --check` and `--cleanup`. The functions block, and need no loop. */
#ifndef LBSTATE_TRAFFIC_HOST_COMMANDS_H
#define LBSTATE_TRAFFIC_HOST_COMMANDS_H

#include "base/buffer.h"
#include "base/error.h"

/* Appends a line to REPORT for each thing that this host lacks, with the remedy. Returns their
 * number, without what only direct return needs. Changes nothing. HAS_OWN_FORWARDING is as in options.h. */
unsigned host_check(bool has_own_forwarding, struct buffer *report);

/* Deletes the offers, the tables, the flows that they have translated, the floating addresses and the
 * barriers. Restores the forwarding of the interfaces. ERROR_FORBIDDEN, ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int host_clean_up(struct error *error);

#endif
