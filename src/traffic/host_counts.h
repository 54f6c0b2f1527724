/* host_counts.h - the answer to the RPC `connections`: the connections of each listen address to each
 * of its hosts (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_TRAFFIC_HOST_COUNTS_H
#define LBSTATE_TRAFFIC_HOST_COUNTS_H

#include "base/json_writer.h"
#include "traffic/decisions/vips.h"
#include "traffic/kernel/counters.h"

/* Writes the members of one page into the open object of W. The page begins at the listen address
 * FIRST. PROJECT is NULL for all. */
void host_counts_write(struct json_writer *w, const struct vips *vips, const struct counts *counts,
                       const char *project, const struct ip *first);

#endif
