/* floats.h - the floating addresses of this node. Runs on the loop.
 *
 * The link treats a floating address as any listen address, but its holder has it on an interface
 * instead of translating it. The kernel would go on answering for it after the daemon's death. So
 * the address expires unless it is renewed, and mute.h silences the kernel even earlier
 * (doc/development/traffic-protocol.md).
 *
 * The holder of a load balancer with traffic.other_ports=node has its address in the same way, and
 * also translates the balanced ports. What this file says of a floating address holds for it, too. */
#ifndef LBSTATE_TRAFFIC_FLOATS_H
#define LBSTATE_TRAFFIC_FLOATS_H

#include "traffic/control/floating/own_service.h"
#include "traffic/control/vip/vips.h"

/* The state that only a VIP with a floating address has. */
struct floating {
    /* Read-only. */
    struct own_service service;
    bool is_load_balancer;
    int interface;   /* The index of the interface that should have the address; 0: none. */
    bool is_added;   /* The address is on INTERFACE. */
    bool is_refused; /* REFUSAL says why the interface can't take the address. */

    /* Private. */
    struct vip *vip;
    struct queue link;
    bool is_vouched; /* The daemon has vouched for the address, so it has its long lifetime. */
    unsigned extra_failover_ms; /* How far traffic.failover_ms exceeds the default. */
    bool passes;
    bool suffices;         /* It passes, except for checks that only lower the node's rank. */
    uint64_t grace_end_us; /* Until then the node takes the address despite a failed check, or 0. */
    uint64_t retry_us;     /* When to add the address again after an error. 0: no error. */
    char refusal[FINDING_TEXT_MAX];
    struct finding_text fault; /* The service's fault. CODE_NONE: it has none. */
};

/* All floating addresses of the node. */
struct floats {
    struct local_checks local_checks; /* The caller of controller_open() may set its socket. */

    /* Private. */
    struct queue all;
    uint64_t turn_us;    /* When the addresses are next vouched for (mute.h), twice a second. */
    uint64_t renewal_us; /* When the lifetimes of the vouched addresses are renewed next. */
    bool has_changed;    /* An address must be added or removed. */
    uint64_t next_warning_us;
};

/* The caller frees the result with free(), after floats_part() and the last floats_forget(). */
struct floats *floats_new(void);

/* True: VIP is a floating address, and so has no backends. */
static inline bool vip_is_floating(const struct vip *vip)
{
    return vip->floating != NULL && !vip->floating->is_load_balancer;
}

/* Sends the next probe of a floating VIP's health check at once. The diagnosis may call this. */
void floats_hurry(const struct vip *vip);

/* Adopts the floating addresses that an earlier run has left on the interfaces. ADOPT returns the
 * VIP of each address. The errors are those of addresses_list(). */
MUST_CHECK int floats_adopt(struct vips *vips,
                            struct vip *(*adopt)(struct vips *vips, const struct ip *address,
                                                 const char *parent),
                            struct error *error);

/* Checks the service of VIP, whose RECORD puts it on an interface. Call it first in each update
 * of VIP. ROUTE is NULL while the node has no interface for the address. */
void floats_follow(struct vip *vip, const struct catalog_record *record, const struct route *route);

/* Frees the floating state of VIP, if it has any. floats_settle() then removes the address. */
void floats_forget(struct vip *vip);

/* Returns why this node refuses to take the address of VIP, or NULL. A node that has the address
 * keeps it, whatever its service does. A node still takes it for 2 s after its service fails. */
const char *floats_get_refusal(const struct vip *vip, bool has_other_holder);

/* False: the node must not answer for VIP, because its own service hasn't passed the check. A
 * check that only lowers the node's rank needs a result, but may fail. */
bool floats_is_ready(const struct vip *vip);

/* True: the node has an interface for VIP, and its service passes now. */
bool floats_passes(const struct vip *vip);

/* True: the service of VIP is offline. Without a result it neither passes nor fails. */
bool floats_fails(const struct vip *vip);

/* The same as floats_fails(), but without the checks that only lower the node's rank. */
bool floats_has_fault(const struct vip *vip);

/* True: the service of VIP fails its check only because it has another role, such as replica. */
bool floats_has_other_role(const struct vip *vip);

/* Chooses the interface for the address, if the node answers for VIP, and updates the finding about
 * the service. Call it last in each update. ROUTE is NULL unless the node should have VIP. */
void floats_update(struct vip *vip, const struct route *route);

/* Takes the address off the interface at the next floats_settle(). This and the next two functions
 * do nothing for a VIP that isn't a floating address. */
void floats_release(struct vip *vip);

/* Call it once no other node claims VIP on the link. floats_settle() then adds the address. */
void floats_on_gained(struct vip *vip);

/* Adds the address to the interface at once, because the node is about to announce it. */
void floats_on_announcing(struct vip *vip);

/* Adds, removes and renews addresses. Call it ten times a second or more. May call vips_mark(). */
void floats_settle(struct vips *vips);

/* Call it when the daemon ends. The addresses stay for a restart, unless the node is leaving. */
void floats_part(struct vips *vips);

#endif
