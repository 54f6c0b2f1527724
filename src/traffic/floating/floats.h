/* floats.h - the floating addresses of this node (doc/development/traffic-protocol.md). A part of
 * vips.h.
 *
 * The link treats a floating address as any listen address. The holder doesn't translate the
 * address, but has it on the interface. A kernel would answer for it without a daemon. So the
 * address expires unless it is renewed, and the kernel falls silent even earlier
 * (floating/mute.h). */
#ifndef LBSTATE_TRAFFIC_FLOATS_H
#define LBSTATE_TRAFFIC_FLOATS_H

#include "traffic/core/findings.h"
#include "traffic/floating/own_service.h"

struct vip;
struct vips;

/* What a VIP has while its address floats. */
struct floating {
    /* Read-only. */
    struct own_service service;
    int interface;   /* The interface that should have the address; 0: none. */
    bool is_added;   /* That interface has the address. */
    bool is_refused; /* For another cause than the check. */

    /* Private. */
    struct vip *vip;
    struct queue link;
    bool is_vouched; /* The address has the long lifetime, which relies on the kernel's silence. */
    unsigned extra_failover_ms; /* What the network's traffic.failover_ms has above the default. */
    bool passes;
    uint64_t grace_end_us; /* Until then the node still takes the address. 0: no such time. */
    uint64_t retry_us;     /* Until then the kernel's refusal stands. 0: no refusal. */
    char refusal[FINDING_TEXT_MAX];
    struct finding_text fault; /* Of the service. CODE_NONE: it has none. */
};

/* Embedded in struct vips. All members are private. */
struct floats {
    struct queue all;
    uint64_t turn_us;    /* The time of the next turn. */
    uint64_t renewal_us; /* The time of the next renewal of the long lifetimes. */
    bool has_changed;    /* An address has come or gone. */
    uint64_t next_warning_us;
};

void floats_init(struct floats *floats);

/* Takes the addresses that an earlier run has left. ADOPT returns the VIP of each address. The
 * errors are those of addresses_list(). */
MUST_CHECK int floats_adopt(struct vips *vips,
                            struct vip *(*adopt)(struct vips *vips, const struct ip *address,
                                                 const char *parent),
                            struct error *error);

/* To be called first in each update of VIP, whose RECORD floats. ROUTE is NULL while the node has
 * no interface for the address. */
void floats_follow(struct vip *vip, const struct catalog_record *record, const struct route *route);

/* The address of VIP doesn't float, or no longer. */
void floats_forget(struct vip *vip);

/* Returns why this node takes the address of VIP from nobody, or NULL. A node that has the address
 * keeps it, whatever its service does. A node whose service has just failed still takes the
 * address. */
const char *floats_get_refusal(const struct vip *vip, bool has_other_holder);

/* False: the node must not answer for VIP, even without a refusal. */
bool floats_is_ready(const struct vip *vip);

/* True: the node has an interface for VIP, and its service passes now. */
bool floats_passes(const struct vip *vip);

/* True: its service is offline. Without a result it neither passes nor fails. */
bool floats_fails(const struct vip *vip);

/* True: its service fails only because it has another role. */
bool floats_has_other_role(const struct vip *vip);

/* To be called last in each update of VIP. The address gets an interface if the node answers for
 * it. ROUTE is NULL unless the node should have the address. Sets the finding of the topic
 * `backends`. */
void floats_update(struct vip *vip, const struct route *route);

/* The node no longer answers for VIP. Here and in the next two functions, VIP needn't be a
 * floating address. */
void floats_release(struct vip *vip);

/* The node has verified that it has the address of VIP. The next floats_settle() puts the address on the
 * interface. */
void floats_on_gained(struct vip *vip);

/* Neighbours are about to learn that this node has the address of VIP. */
void floats_on_announcing(struct vip *vip);

/* Changes the interfaces, and renews the addresses if a renewal is due. To be called at least ten
 * times a second. May mark VIPs. */
void floats_settle(struct vips *vips);

/* The daemon ends. The addresses stay for its restart, unless the daemon is leaving. */
void floats_part(struct vips *vips);

#endif
