/* trial_ways.h - whether and how this node can act as a listen address's client. On the loop. */
#ifndef LBSTATE_TRAFFIC_TRIAL_WAYS_H
#define LBSTATE_TRAFFIC_TRIAL_WAYS_H

#include "traffic/control/vip/vips.h"
#include "traffic/diagnosis/selftest/trials.h"

enum trial_obstacle {
    TRIAL_POSSIBLE,
    TRIAL_NO_LINK,   /* The node has no working interface, or lacks the holder's MAC address. */
    TRIAL_NO_ROUTER, /* Behind BGP: the node has no BGP session, or lacks the router's MAC. */
    TRIAL_NO_SOURCE, /* The node has no address of the family on that interface. */
    TRIAL_DENIED,    /* traffic.allow excludes the node's address, which is the way's SOURCE. */
};

/* Finds the way for trials to VIP. On a link it leads to the holder's MAC address, known from the
 * pings between the daemons. Behind BGP it leads to a router, which TURN chooses. */
enum trial_obstacle trial_ways_find(const struct vip *vip, unsigned turn,
                                    struct trial_way *ret_way);

/* Sends a failure report (failure_reports.h) on the link of VIP, or behind BGP on each uplink. */
void trial_ways_report_failure(const struct vip *vip, uint8_t protocol, uint16_t port);

/* Finds a second way, whose answers take another return path than WAY's. On a link it leads through
 * the default gateway, once its MAC address is known. Behind BGP it leads through the same router,
 * from the node's address on another uplink. Returns false if there is none. */
bool trial_ways_find_other_way(const struct vip *vip, const struct trial_way *way,
                               struct trial_way *ret_other_way);

/* True if ADDRESS is the router of WAY, or another machine on WAY's link. */
bool trial_ways_share_link(const struct vip *vip, const struct trial_way *way,
                           const struct ip *address);

/* True if a backend with traffic.source=client shares a subnet with the source of WAY. Such a
 * backend may answer trials directly, although it answers other clients through the holder. */
bool trial_ways_have_shortcut(const struct vip *vip, const struct trial_way *way);

#endif
