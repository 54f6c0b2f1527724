/* router_reports.h - the nodes tell each other on the link that the router has brought an address to its holder,
 * and that the address has routed clients. A node that the router has never reached learns that in no other way.
 *
 * A report counts for a day after a holder has last seen both. Each node repeats what it has heard, so a restarted
 * daemon learns it again. No report moves an address. On the loop; each NOW_US is monotonic. */
#ifndef LBSTATE_TRAFFIC_ROUTER_REPORTS_H
#define LBSTATE_TRAFFIC_ROUTER_REPORTS_H

#include "traffic/core/vips.h"

#define ROUTER_REPORT_MINUTES (24 * 60)

/* This node holds VIP, and has seen both with its trials of PORT. */
void router_reports_renew(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us);

/* Takes a FRAME_ROUTER_REPORT about VIP. One of another cluster, or of an older record, is ignored. */
void router_reports_hear(const struct vip *vip, const struct frame *frame, uint64_t now_us);

/* True: a report counts for that port of VIP. The router may treat other ports differently. */
bool router_reports_cover(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us);

/* Returns the report that this node can send. Its MINUTES are 0 if there is none. */
struct frame router_reports_make(const struct vip *vip, uint64_t now_us);

void router_reports_forget(const struct vip *vip);

#endif
