/* state.h - the state of one listen address on this node, and the only function that changes it.
 * doc/development/traffic-protocol.md has the diagram. A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_STATE_H
#define LBSTATE_TRAFFIC_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ip;
struct vip;

/* The order matters for vip_is_wanted() and vip_is_answered(). */
enum vip_state {
    VIP_IDLE,    /* No holder is on a link: there is no record or no holder yet, or BGP is used. */
    VIP_BACKUP,  /* The store names another node. This node listens for its silence. */
    VIP_YIELDED, /* The store names this node, but another machine has the address. */

    /* The node should have the address, as its holder or as a stand-in. */
    VIP_FAULT,   /* The node is the holder, and can't serve the address. */
    VIP_PROBING, /* The node waits for conflict detection, the kernel, or a first check. */

    /* The link answers pings for the address. */
    VIP_UNVERIFIED, /* The node answers no neighbour while another may meet its challenges. */
    VIP_HOLDER,
    VIP_STAND_IN,
};

#define VIP_STATES (VIP_STAND_IN + 1)

/* Why a state changes. The texts are for the log. */
struct vip_cause {
    const char *reason;

    /* NULL: the change is routine, and has the level debug. Otherwise the address moves between this
     * node and the machine with PEER_ID (liveness_id_of()), which is logged under PEER_KEY. */
    const char *warning;
    const char *peer_key;
    uint64_t peer_id;
};

/* Embedded in struct vips, and zeroed at first. */
struct vip_states {
    size_t counts[VIP_STATES]; /* Read-only. Idle VIPs aren't counted. */

    /* May be set. The callback is told whether the node has ADDRESS, at least after each change. A
     * stay in VIP_UNVERIFIED changes nothing. */
    void (*on_has)(void *data, const struct ip *address, bool has);
    void *data;

    /* Private. */
    uint64_t log_period_us; /* The start of the period that N_LOGGED counts. */
    unsigned n_logged;      /* Warnings in that period. */
};

const char *vip_state_name(enum vip_state state);

/* Asserts that the diagram has the change, and logs it. If the node stops answering for VIP, the
 * link and the interface give the address up. Does nothing if VIP has STATE already. */
void vip_enter(struct vip *vip, enum vip_state state, struct vip_cause cause);

#endif
