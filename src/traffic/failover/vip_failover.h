/* vip_failover.h - decides without the leader when this node stands in for a silent holder, yields
 * an address, and takes it back (doc/development/traffic-protocol.md). A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_VIP_FAILOVER_H
#define LBSTATE_TRAFFIC_VIP_FAILOVER_H

#include "traffic/catalog/catalog.h"
#include "traffic/failover/handover.h"
#include "traffic/link/link.h"

struct vip;
struct vips;

/* The failover of one address. Embedded in struct vip, and zeroed at first. */
struct vip_failover {
    /* Read-only. */
    uint64_t successor; /* The machine (liveness_id_of()) that has replaced the holder, or 0. */
    bool is_urgent;     /* The link announces the address without sending challenges first. */
    bool is_pulled;
    bool was_pulled_in_vain; /* The node pulled the address, and its tied group fails here. */

    /* Private. */
    enum handover_need group_need; /* To whom this stand-in wants to hand the tied addresses. */
    enum handover_need offer;      /* A received hand-over request, until vip_failover_grant(). */
    bool is_handed_over; /* The holder has asked for the hand-over, so it is still alive. */
    bool has_spoken;     /* The successor has just claimed the address. */
    uint64_t holder;
};

/* The failover's state for the whole node. Embedded in struct vips, and zeroed at first. */
struct vip_failovers {
    bool has_silence; /* A round of pings has ended, so vip_failover_take() has work. */
    /* Grows whenever this node learns that another one may have had its addresses. */
    uint64_t n_doubts;
    size_t n_members; /* Of the cluster; set by session/. 0: unknown. */

    /* Private. */
    uint64_t leaderless_us; /* Since then this node's lbstated refuses the leases. 0: it doesn't. */
    bool has_offers;
    size_t n_yielded;        /* The yielded addresses when the leader last answered a lease. */
    uint64_t waits_since_us; /* The end of the lease with which the wait for their moves began. */
};

enum takeover {
    TAKEOVER_NONE,
    TAKEOVER_MACHINE_SILENT,
    TAKEOVER_DAEMON_SILENT,
};

/* Decides whether this node now takes an address from a machine with this SILENCE. Pure. */
enum takeover vip_failover_judge(const struct silence *silence, unsigned failover_ms,
                                 bool is_unfit);

/* Sets VIP's state from the holder that RECORD names; IS_ASSIGNED: that is this node. Call it first
 * in each update of VIP, before vip.is_assigned changes. RECORD may be NULL. CAN_SERVE: the node
 * has the rules and a working interface. */
void vip_failover_follow(struct vip *vip, const struct catalog_record *record, bool is_assigned,
                         bool can_serve);

/* Makes liveness.h ping the machine that should answer for VIP, on the link of ROUTE. A NULL ROUTE
 * stops the pings for VIP. */
void vip_failover_watch(struct vip *vip, const struct catalog_record *record,
                        const struct route *route);

/* Call the first when the link has yielded VIP to FRAME's sender, and the second when FRAME shows
 * that another daemon serves VIP. True: the caller must schedule an update of VIP. */
void vip_failover_on_yielded(struct vip *vip, const struct frame *frame);
bool vip_failover_on_usage(struct vip *vip, const struct frame *frame);

/* Returns what kind of node should take VIP from this one without a leader, or NEED_NONE. */
enum handover_need vip_failover_get_need(const struct vip *vip);

/* Handles FRAME, in which another daemon asks for a hand-over of VIP's address. May mark VIP. */
void vip_failover_on_handover(struct vip *vip, const struct frame *frame);

/* Takes the addresses whose hand-over another node has requested, if this node can serve them, and
 * marks their VIPs. All scheduled updates of VIPs must have run before. */
void vip_failover_grant(struct vips *vips);

/* Yields VIP, because FRAME shows that another daemon has granted this node's hand-over request. */
void vip_failover_on_handover_taken(struct vip *vip, const struct frame *frame);

/* Stands in for the addresses of silent holders, and marks them. Update all marked VIPs first. */
void vip_failover_take(struct vips *vips);

/* True: the leader should assign the yielded VIP to the machine that has it now. */
bool vip_failover_hands_over(const struct vip *vip);

/* Call it after link_confirm(UNTIL_US). Takes back the yielded addresses that the leader doesn't
 * assign to their successors. WAS_CONFIRMED: the previous confirmation was still valid. */
void vip_failover_confirm(struct vips *vips, uint64_t until_us, bool was_confirmed);

/* Call it when a request for a lease has ended. IS_REFUSED: this node's lbstated has answered with an
 * error, so the fault isn't that it is down. */
void vip_failover_note_lease(struct vips *vips, bool is_refused);

/* Call it when the leader says that the member with ID serves. Ends this node's stand-ins for it on
 * networks without a shared link, where no contest would. */
void vip_failover_note_serving(struct vips *vips, uint64_t id);

/* Call it when this node or another one is back with the leader. Counts a doubt, unless the link
 * shows what each member has done meanwhile. */
void vip_failover_note_gap(struct vips *vips);

#endif
