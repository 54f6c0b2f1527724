/* host_counts.h - the answer to the RPC `connections`, for `lbctl host`: the number of connections
 * from each listen address to each backend host.
 *
 *     {"revision": 812, "read_ms": 5000, "connections": [["192.0.2.80", "192.0.2.4", 2, 90]],
 *      "diverted": {"192.0.2.80": ["b1"]}, "next": ""}
 *
 * A row has a listen address that this node answers for or offers, a host, and the open and total
 * connections. Rows with two zeros are left out. struct rpc_connections has the other
 * members. The first page begins at 0.0.0.0, each further one at the previous "next".
 * "diverted" names the diverted backends of the page's listen addresses. Release 0.6.0 lacks it. */
#ifndef LBSTATE_TRAFFIC_HOST_COUNTS_H
#define LBSTATE_TRAFFIC_HOST_COUNTS_H

#include "base/json_writer.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"

/* Writes the members of one page into the open object of W. The page begins at the listen address
 * FIRST, and has the records of PROJECT; with "", of all projects. */
void host_counts_write(struct json_writer *w, const struct vips *vips, const struct counts *counts,
                       const char *project, const struct ip *first);

#endif
