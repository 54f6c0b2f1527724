/* traffic_mark.h - remembers in the state directory that lbtrafficd has run beside this lbstated.
 *
 * Leases are only in memory. So after a reboot only this mark tells a member whose lbtrafficd is
 * missing from one that is meant to vote only. */
#ifndef LBSTATE_CLUSTER_TRAFFIC_MARK_H
#define LBSTATE_CLUSTER_TRAFFIC_MARK_H

#include <stdbool.h>

#define TRAFFIC_MARK_FILE "has-lbtrafficd"

struct cluster;

/* Sets the mark, and stores it in the background unless it was set. A failure is only logged. */
void cluster_set_traffic_mark(struct cluster *cluster);

bool cluster_has_traffic_mark(const struct cluster *cluster);

#endif
