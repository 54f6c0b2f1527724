/* router_reports.h - a *router report* tells the other nodes on the link that an address has routed
 * clients. Only then is a dead gateway an error. If the report names a port, the router has also
 * delivered that port's trials to the holder. A new holder needs that to judge its own failed
 * trials. A report is valid for a day after a holder last saw its facts. Each node repeats the
 * reports, so a restarted daemon learns them again. No report causes a failover. Runs on the loop;
 * each NOW_US is monotonic. */
#ifndef LBSTATE_TRAFFIC_ROUTER_REPORTS_H
#define LBSTATE_TRAFFIC_ROUTER_REPORTS_H

#include "traffic/control/vip/vips.h"

#define ROUTER_REPORT_MINUTES (24 * 60)

/* Notes that VIP has served CLIENT, whose TTL shows a router. That doesn't count if the client has
 * an address of the node's links, as a container behind its host's NAT does; but the gateway's own
 * address counts, as it may translate the clients. */
void router_reports_note_client(const struct vip *vip, const struct ip *client, uint64_t now_us);

/* Returns routed_clients_are_expected() for VIP. */
bool router_reports_expect_clients(const struct vip *vip, uint64_t now_us);

/* Restarts the day for which VIP's report is valid. The holder calls it if its trial of PORT has
 * passed the router, and VIP has had routed clients. */
void router_reports_renew(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us);

/* Handles a FRAME_ROUTER_REPORT about VIP, unless it is from another cluster or an older record. */
void router_reports_hear(const struct vip *vip, const struct frame *frame, uint64_t now_us);

/* True if a valid report covers this PORT of VIP. The router may treat other ports differently. */
bool router_reports_cover(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us);

/* Returns the report to send for VIP. Its MINUTES is 0 if there is none. */
struct frame router_reports_make(const struct vip *vip, uint64_t now_us);

/* Forgets what VIP's record has switched off: the port without the self-test, and the whole report
 * if the clients aren't watched either. */
void router_reports_follow_record(const struct vip *vip);

#endif
