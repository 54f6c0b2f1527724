/* vip_failover.h - decides without the leader when this node stands in for a silent holder, yields
 * an address, and takes it back (doc/development/traffic-protocol.md). Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_VIP_FAILOVER_H
#define LBSTATE_TRAFFIC_VIP_FAILOVER_H

#include "traffic/control/failover/gateway_reach.h"
#include "traffic/control/failover/handover.h"
#include "traffic/control/failover/liveness.h"
#include "traffic/control/failover/ties.h"
#include "traffic/control/vip/vip_rules.h"

/* The failover of one address. */
struct vip_failover {
    struct vip *vip;
    struct liveness_address monitored;
    struct handover handover;
    struct gateway_user gateway_user;
    bool is_faulty; /* For ties.c. */
    struct queue in_yielded;

    /* Set for an address that the previous daemon held. */
    bool is_adopted;                /* Act as its holder until the member id is known. */
    char parent[ROUTE_PARENT_SIZE]; /* Its interface then. */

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

/* The failover's state for the whole node. */
struct vip_failovers {
    struct liveness liveness;
    struct handovers handovers;
    struct vip_ties ties;
    struct gateway_reach gateway_reach;
    struct queue yielded; /* The struct vip_failover of each VIP with the state VIP_YIELDED. */

    bool has_silence; /* A round of pings has ended, so vip_failover_take() has work. */
    /* Grows whenever this node learns that another one may have had its addresses. */
    uint64_t n_doubts;
    size_t n_members; /* Of the cluster; set by session/. 0: unknown. */

    /* Private. */
    uint64_t leaderless_us; /* Since then this node's lbstated refuses the leases. 0: it doesn't. */
    bool has_offers;
    size_t n_yielded;        /* The yielded addresses when the leader last answered a lease. */
    uint64_t waits_since_us; /* The end of the lease with which the wait for their moves began. */
    uint64_t log_period_us;  /* The start of the period in which N_LOGGED warnings were logged. */
    unsigned n_logged;
};

/* Why a state changes. The texts are for the log. */
struct vip_cause {
    const char *reason;

    /* The message of a warning, for a move of the address to or from another machine. NULL: the
     * change is routine, and is logged at the level debug. PEER_KEY is the name of the log field
     * for that machine, and PEER_ID is the machine's liveness_id_of(). */
    const char *warning;
    const char *peer_key;
    uint64_t peer_id;
};

enum takeover {
    TAKEOVER_NONE,
    TAKEOVER_MACHINE_SILENT,
    TAKEOVER_DAEMON_SILENT,
};

/* VIPS is borrowed. Free the result after the link has closed; it may be NULL. */
struct vip_failovers *vip_failovers_new(struct vips *vips);
void vip_failovers_free(struct vip_failovers *all);

/* The first sets VIP->failover, and the second frees it. */
void vip_failover_add(struct vip *vip);
void vip_failover_remove(struct vip *vip);

/* Changes the state of VIP and logs the change, which the diagram in the protocol must allow. If the
 * node stops answering for VIP, the address is released. Does nothing if VIP has STATE already. */
void vip_enter(struct vip *vip, enum vip_state state, struct vip_cause cause);

/* True: this node is able to serve a VIP whose holder has gone silent. This node may be evacuated;
 * vips_is_willing() also requires that it isn't. */
static inline bool vips_can_stand_in(const struct vips *vips)
{
    return vips->member_id != 0 && vips->rules->has_committed &&
           !node_rules_have_failed(vips->rules) && !vips->is_stopping && !vips->is_leaving;
}

static inline bool vips_is_willing(const struct vips *vips)
{
    return vips_can_stand_in(vips) && !vips->is_evacuated;
}

/* Returns the gateway of the link of VIP. NULL: no link works. */
static inline const struct gateway *vip_get_gateway(const struct vip *vip)
{
    return vip->failover->gateway_user.gateway;
}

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

/* Judges the gateway of VIP, and asks another node to take VIP over if this one is unfit for it. Call
 * it once VIP has its other findings. ROUTE is NULL unless the node could serve RECORD on a link. */
void vip_failover_judge_fitness(struct vip *vip, const struct catalog_record *record,
                                const struct route *route);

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

/* -- Answering ARP or NDP (answers.c) ----------------------------------------- */

/* Chooses the state of a VIP that this node should have: fault, staged, probing, or an answering
 * state. IS_READY: the node could serve its clients now, on the link of ROUTE. */
void answers_update(struct vip *vip, const struct route *route, bool is_ready);

/* Answers for an address that the previous lbtrafficd held, until its record comes. */
void answers_resume(struct vip *vip);

/* Enters or leaves VIP_UNVERIFIED. Call it from the link's on_verification_changed(). */
void answers_follow_link(struct vip *vip, bool is_unverified);

#endif
