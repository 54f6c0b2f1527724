/* handover.h - the requests by which a node whose clients fail asks the other daemons to take an
 * address, while no leader can move it (doc/development/traffic-protocol.md). vip_failover.h decides
 * whether this node grants a request. A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_HANDOVER_H
#define LBSTATE_TRAFFIC_HANDOVER_H

#include "base/queue.h"
#include "traffic/net/mac.h"

#include <stdbool.h>
#include <stdint.h>

struct frame;
struct vip;
struct vips;

enum handover_state {
    HANDOVER_NONE,
    HANDOVER_WANTED,    /* This node's clients fail. It is confirmed, or no request was due yet. */
    HANDOVER_REQUESTED, /* This node has sent the last request that was due. */
    HANDOVER_ASKED,     /* The node that has the address keeps sending requests. */
};

/* Which successor would help. The more urgent need is the higher one. */
enum handover_need {
    NEED_NONE,
    NEED_GATEWAY, /* One that reaches its gateway. This node serves the clients on the link. */
    NEED_ANY,
};

/* Embedded in struct vip, whose owner initializes LINK. */
struct handover {
    enum handover_state state; /* Read-only. */
    struct mac requester;      /* Read-only. The sender of the last request that has come. */

    /* Private. */
    int interface;
    bool needs_gateway;
    size_t n_daemons; /* That answered hellos when the last request was due. */
    uint64_t due_us;  /* Of this node's next request, or of the end of HANDOVER_ASKED. */
    struct queue link;
};

/* Embedded in struct vips. All members are private. */
struct handovers {
    struct queue own; /* In both queues, the entry that is due next comes first. */
    struct queue asked;
    size_t n_own;
};

void handovers_init(struct handovers *handovers);

/* To be called in each update of VIP. INTERFACE is the index of the interface on which the node's
 * clients fail. 0: they don't. See struct frame for NEEDS_GATEWAY. */
void handover_want(struct vip *vip, int interface, bool needs_gateway);

/* The node that has the address of VIP has sent REQUEST. Marks VIP. */
void handover_note_request(struct vip *vip, const struct frame *request);

/* True: FRAME announces the address of VIP, as this node has requested. */
bool handover_is_granted(const struct vip *vip, const struct frame *frame);

void handover_forget(struct vip *vip);

/* Sends the requests that are due. To be called at least ten times a second. May mark VIPs. */
void handovers_settle(struct vips *vips);

#endif
