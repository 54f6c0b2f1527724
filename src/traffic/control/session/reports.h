/* reports.h - writes the bodies of leases and health reports (doc/development/traffic-protocol.md).
 * No I/O. controller_settle() must have run. A batch of health reports is:
 *
 *  {"reports": [{"project": "default", "network": "lan", "name": "192.0.2.80", "record": {...}}]}
 *
 * The record replaces the stored health (doc/reference/watch.md). One without targets and drained
 * backends deletes it. The answer to RPC_HEALTH also has "complete". There, a node that isn't the
 * holder adds the holder's id to a report, as "standby_for". */
#ifndef LBSTATE_TRAFFIC_REPORTS_H
#define LBSTATE_TRAFFIC_REPORTS_H

#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vips.h"

#define REPORTS_EMPTIED                                                                            \
    "Its lbstated has become an empty server, probably without its state directory; see "          \
    "doc/how-to/recovery.md"

#define REPORTS_REFUSED_MAX 256
#define REPORTS_BATCH_MAX   1000
/* A batch takes no further health report once it has this size, so that it stays under 1 MiB. */
#define REPORTS_BATCH_SIZE ((size_t)256 * 1024)

/* The answer to RPC_HEALTH gets no further health report once it has this many bytes. */
#define REPORTS_UNSTORED_SIZE ((size_t)896 * 1024)

/* Writes a lease request, which also says which other holders this node hears on the link. Returns
 * the milliseconds until the first of them would count as dead, if all stayed silent. */
uint64_t reports_write_lease(const struct vips *vips, const char *phase, struct buffer *body);

/* Writes health reports for the first VIPs in DUE (vips->reports->health), and moves those VIPs to SENT. If
 * a VIP changes later, it leaves SENT, and returns to DUE if its stored health is out of date. */
void reports_write_health(const struct vips *vips, struct queue *due, struct queue *sent,
                          struct buffer *body);

/* Writes the JSON members of the answer to RPC_HEALTH: a report for each address whose probes on
 * this node differ from the stored health. VIPS needn't be settled. */
void reports_write_unstored(const struct vips *vips, struct json_writer *w);

#endif
