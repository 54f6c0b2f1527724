/* handover.h - the requests by which a node whose clients fail asks the other daemons to take an
 * address, while no leader can move it (doc/development/traffic-protocol.md). vip_failover.h
 * decides whether this node grants a request. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_HANDOVER_H
#define LBSTATE_TRAFFIC_HANDOVER_H

#include "traffic/control/vip/vips.h"

enum handover_state {
    HANDOVER_NONE,
    HANDOVER_WANTED,    /* This node wants a hand-over, but hasn't sent a request (yet). */
    HANDOVER_REQUESTED, /* This node wants a hand-over, and has sent a request. */
    HANDOVER_ASKED,     /* Another node has the address, and keeps requesting a hand-over. */
};

/* What kind of node should take an address in a hand-over. A higher value is more urgent. */
enum handover_need {
    NEED_NONE,
    NEED_GATEWAY, /* A node that reaches its gateway. The asker still serves its own link. */
    NEED_ANY,
};

/* The hand-over of one address. */
struct handover {
    enum handover_state state; /* Read-only. */
    struct mac requester;      /* The sender of the last received request. Read-only. */

    /* Private. */
    struct vip *vip;
    struct handovers *all;
    int interface;
    bool needs_gateway;
    size_t n_daemons; /* How many daemons answered at the last request, to notice a new one. */
    uint64_t due_us;  /* When this node's next request is due, or HANDOVER_ASKED ends. */
    struct queue link;
};

/* All running hand-overs. All members are private. */
struct handovers {
    struct queue own; /* Both queues are ordered by DUE_US. */
    struct queue asked;
    size_t n_own;
};

void handovers_init(struct handovers *all);

/* ALL and VIP are borrowed. handover_forget() must come before HANDOVER is freed. */
void handover_init(struct handover *handover, struct handovers *all, struct vip *vip);

/* Starts or stops this node's requests. Call it in each update. INTERFACE is the index of
 * the one on which clients fail; 0 stops. NEEDS_GATEWAY: ask only for NEED_GATEWAY. */
void handover_want(struct handover *handover, int interface, bool needs_gateway);

/* Enters HANDOVER_ASKED, because the node that has the address has sent REQUEST. Marks the VIP. */
void handover_note_request(struct handover *handover, const struct frame *request);

/* True: with FRAME, another daemon announces the address because this node has asked for that. */
bool handover_is_granted(const struct handover *handover, const struct frame *frame);

void handover_forget(struct handover *handover);

/* Sends the requests that are due. Call it at least ten times a second. May mark VIPs. */
void handovers_settle(struct handovers *all);

#endif
