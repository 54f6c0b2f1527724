/* floats.h - the floating addresses of this node (doc/development/traffic-protocol.md). A part of
 * vips.h.
 *
 * The link treats one as any listen address. Instead of translation, its holder has it on the interface.
 * A kernel would answer for it without a daemon. So it expires there unless it is renewed, and the kernel
 * falls silent even earlier (kernel/mute.h). */
#ifndef LBSTATE_TRAFFIC_FLOATS_H
#define LBSTATE_TRAFFIC_FLOATS_H

#include "traffic/decisions/findings.h"
#include "traffic/decisions/own_service.h"

struct vip;
struct vips;

/* What a VIP has while its address floats. */
struct floating {
    /* Read-only. */
    struct own_service service;
    int interface;   /* That should have the address; 0: none. */
    bool is_added;   /* It has. */
    bool is_refused; /* For another cause than the check. */

    /* Private. */
    struct vip *vip;
    struct queue link;
    bool is_vouched; /* It has the long lifetime, which relies on the kernel's silence. */
    int handover_on; /* The interface on which it may be handed over; 0: none. */
    uint64_t handover_us;
    unsigned patience_ms; /* What its traffic.failover_ms has above the default. */
    bool passes;
    uint64_t grace_end_us; /* Until then it still takes the address. 0: it has no such time. */
    uint64_t retry_us;     /* Until then the kernel's refusal stands. 0: there is none. */
    char refusal[FINDING_TEXT_MAX];
    char cause[FINDING_TEXT_MAX];
};

/* Embedded in the VIPs. All members are private. */
struct floats {
    struct queue all;
    uint64_t turn_us;    /* The next one. */
    uint64_t renewal_us; /* The same for the long lifetimes. */
    bool has_changed;    /* An address has come or gone. */
    uint64_t next_warning_us;
};

void floats_init(struct floats *floats);

/* Takes the addresses that an earlier run has left. ADOPT returns the VIP of each, or NULL without
 * memory. The errors are those of addresses_list(). */
MUST_CHECK int floats_adopt(struct vips *vips,
                            struct vip *(*adopt)(struct vips *vips, const struct ip *address,
                                                 const char *parent),
                            struct error *error);

/* To be called first in each update of VIP, whose RECORD floats. ROUTE is NULL while the node has
 * no interface for it. ERROR_NO_MEMORY. */
MUST_CHECK int floats_follow(struct vip *vip, const struct catalog_record *record,
                             const struct route *route, struct error *error);

/* The address of VIP doesn't float, or no longer. */
void floats_forget(struct vip *vip);

/* Returns why this node takes the address of VIP from nobody, or NULL. A node that has it keeps it
 * whatever its service does, and one whose service has just failed still takes it. */
const char *floats_get_refusal(const struct vip *vip, bool has_other_holder);

/* False: the node must not answer for VIP, even without a refusal. */
bool floats_is_ready(const struct vip *vip);

/* True: the node has an interface for VIP, and its service passes now. */
bool floats_passes(const struct vip *vip);

/* To be called last in each update of VIP. The address gets an interface if the VIP is answered.
 * ROUTE is NULL unless the node should have it. Sets the finding of the topic `backends`. */
void floats_update(struct vip *vip, const struct route *route);

/* The node no longer answers for VIP. It may be any VIP, as for the next three functions. */
void floats_release(struct vip *vip);

/* The node has the address of VIP beyond doubt. The next floats_settle() puts it on the
 * interface. */
void floats_on_gained(struct vip *vip);

/* Neighbours are about to learn that this node has the address of VIP. */
void floats_on_announcing(struct vip *vip);

/* True: the node has just asked the other daemons to take the address of VIP. */
bool floats_awaits_handover(const struct vip *vip);

/* Changes the interfaces, and renews the addresses if that is due. Call it at least ten times a second.
 * It may mark VIPs. */
void floats_settle(struct vips *vips);

/* The daemon ends. The addresses stay for its restart, unless it is leaving. */
void floats_part(struct vips *vips);

#endif
