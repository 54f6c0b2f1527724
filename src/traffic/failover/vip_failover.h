/* vip_failover.h - who has an address while the holder that the store names doesn't have it.
 * Decides when this node stands in, yields, and takes back (doc/development/traffic-protocol.md). A
 * part of vips.h. */
#ifndef LBSTATE_TRAFFIC_VIP_FAILOVER_H
#define LBSTATE_TRAFFIC_VIP_FAILOVER_H

#include "traffic/catalog/catalog.h"
#include "traffic/failover/handover.h"
#include "traffic/link/link.h"

struct vip;
struct vips;

/* Embedded in struct vip, and zeroed at first. */
struct vip_failover {
    /* Read-only. */
    uint64_t successor; /* The other machine that has the address, by liveness_id_of(). 0: none. */
    bool is_urgent;     /* See struct claim_terms, also for the next. */
    bool is_pulled;
    bool was_pulled_in_vain; /* It was pulled, and the group's clients fail here ever since. */

    /* Private. */
    enum handover_need group_need; /* For which this stand-in gives up the group of traffic.with. */
    enum handover_need
        offer;           /* Until vip_failover_grant(): a request has come, and the checks pass. */
    bool is_handed_over; /* So a holder that lives doesn't answer for the address. */
    bool has_spoken;     /* See liveness_set(). */
    uint64_t holder;
};

/* Embedded in struct vips, and zeroed at first. */
struct vip_failovers {
    bool has_silence; /* Set by the owner: see on_silence() of the link. */

    /* Private. */
    bool has_offers;
    size_t n_yielded;       /* At the last confirmation. */
    uint64_t takes_back_us; /* The end of the wait for the leader. */
};

enum takeover {
    TAKEOVER_NONE,
    TAKEOVER_MACHINE_SILENT,
    TAKEOVER_DAEMON_SILENT,
};

/* Decides whether this node takes an address of the machine with SILENCE now. Pure. */
enum takeover vip_failover_judge(const struct silence *silence, unsigned failover_ms,
                                 bool is_unfit);

/* Follows the store, and decides whether the node should have the address. To be called first in
 * each update of VIP, before its IS_ASSIGNED changes. RECORD may be NULL. CAN_SERVE: the node has
 * the rules and a working interface. */
void vip_failover_follow(struct vip *vip, const struct catalog_record *record, bool is_assigned,
                         bool can_serve);

/* Has liveness.h listen for the machine that should answer for VIP, on the link of ROUTE. If ROUTE
 * is NULL, the node listens for no machine. */
void vip_failover_watch(struct vip *vip, const struct catalog_record *record,
                        const struct route *route);

/* For the link's callbacks with these names. The caller marks VIP if the second returns true. */
void vip_failover_on_yielded(struct vip *vip, const struct frame *frame);
bool vip_failover_on_usage(struct vip *vip, const struct frame *frame);

/* Returns which node should take VIP from this one, even without a leader. */
enum handover_need vip_failover_get_need(const struct vip *vip);

/* With FRAME, another daemon asks for a hand-over of the address of VIP. May mark VIP. */
void vip_failover_on_handover(struct vip *vip, const struct frame *frame);

/* Takes those of the requested addresses that this node would serve, and marks their VIPs. No VIP may be
 * marked before. */
void vip_failover_grant(struct vips *vips);

/* FRAME announces the address that this node is handing over. */
void vip_failover_on_handover_taken(struct vip *vip, const struct frame *frame);

/* Takes the addresses of silent machines, and marks their VIPs. No VIP may be marked before. */
void vip_failover_take(struct vips *vips);

/* True: the leader should give VIP, which is yielded, to its successor. */
bool vip_failover_hands_over(const struct vip *vip);

/* See vips_confirm(). The link has UNTIL_US already. WAS_CONFIRMED: the last confirmation had not
 * ended yet. */
void vip_failover_confirm(struct vips *vips, uint64_t until_us, bool was_confirmed);

#endif
