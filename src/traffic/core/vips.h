/* vips.h - decides what this node does for each listen address, and has the kernel, the link and
 * the prober do it. A *VIP* (virtual IP address) is a listen address with all that this node knows
 * of it. All functions run on the loop.
 *
 * An event only marks the VIPs that it concerns. vips_settle() then derives the wanted state of
 * each marked VIP, and changes what differs. So the order of events is irrelevant, and a reload of
 * all records disturbs nothing.
 *
 * An *observer* is a module that only watches, such as the self-test. An observer gets constant
 * pointers, changes only its findings and notes, and may send frames and probes.
 * test/shell/circles.py names the files that may change more. */
#ifndef LBSTATE_TRAFFIC_VIPS_H
#define LBSTATE_TRAFFIC_VIPS_H

#include "rules/traffic/refusal.h"
#include "traffic/bgp/advertisement.h"
#include "traffic/catalog/catalog.h"
#include "traffic/clients/routed_clients.h"
#include "traffic/balance/single_target_sync.h"
#include "traffic/failover/conflict_check.h"
#include "traffic/copies/copies.h"
#include "traffic/core/findings.h"
#include "traffic/floating/floats.h"
#include "traffic/floating/vip_subnets.h"
#include "traffic/failover/gateway_reach.h"
#include "traffic/failover/handover.h"
#include "traffic/health/health.h"
#include "traffic/host/host_path.h"
#include "traffic/host/own_forwarding.h"
#include "traffic/failover/liveness.h"
#include "traffic/health/reach.h"
#include "traffic/health/reactions.h"
#include "traffic/core/routes.h"
#include "traffic/health/second_try.h"
#include "traffic/sources/source_pools.h"
#include "traffic/core/state.h"
#include "traffic/tenants/tenants.h"
#include "traffic/failover/ties.h"
#include "traffic/failover/vip_failover.h"
#include "traffic/kernel/forwarding.h"

/* What the modules that only watch, such as the self-test, remember of a VIP until it is freed. */
struct vip_notes {
    struct host_path_vip *host_path; /* host_path.c's diagnosis: does the host pass the packets? */
    struct router_report router_report;
    uint64_t visited_ms;     /* When a round of the self-test last came to the VIP, or 0. */
    unsigned n_tried_rounds; /* The rounds that have sent it trials. Rotates ports and routers. */
    bool was_reached;        /* This node's self-test has reached the VIP. */
    bool was_heard;          /* A self-test of the VIP has got an answer, even if a wrong one. */
};

/* A node may have 10,000 VIPs, so the order of this struct's fields keeps its padding small. */
struct vip {
    struct hash_entry entry;
    struct vips *vips;
    struct ip address;
    enum vip_state state; /* Only vip_enter() changes the state. */
    enum stage stage;     /* That of the record. */

    bool is_adopted;      /* The previous daemon held it: act as holder until member_id is known. */
    bool is_assigned;     /* The store names this node as the holder. */
    bool was_cut_off;     /* A DSR VIP lacked its interface, so it may have missed new flows. */
    bool awaits_flows;    /* Direct return waits for other nodes' flows (vips_resync_flows()). */
    bool had_source_pool; /* Some version of the record has had a source pool. */
    struct health *health; /* NULL: the kernel has no balancing rules for the address. */
    struct shares *shares; /* NULL: the service has no adapted weights. */
    struct vip_failover failover;
    struct handover handover;
    struct vip_tie tie;
    struct vip_copies copies;
    struct conflict_check conflict_check;
    char *kernel_refusal;
    /* NULL unless the holder has the address on an interface. For a floating address, HEALTH is NULL. */
    struct floating *floating;
    struct vip_subnet *subnet; /* NULL: the address needs no route to its subnet now. */

    /* The last plan given to the kernel. NULL: the address has no rules and isn't floating. */
    const struct plan *plan;
    /* The number of the commit that must be loaded before the node announces the held address.
     * 0: none is awaited. UINT64_MAX: the next commit. */
    uint64_t commit;
    bool is_held;     /* This node should translate the packets for the address. */
    bool is_balanced; /* The kernel was told to balance: while IS_HELD, or just after a move. */
    uint64_t balances_until_us;

    bool is_direct;                 /* The VIP is counted in vips.n_direct. */
    bool counts_as_floating;        /* The VIP is counted in vips.n_floating. */
    bool is_ipv4_nat;               /* The VIP is counted in vips.n_ipv4_nat. */
    bool is_ipv6_nat;               /* The VIP is counted in vips.n_ipv6_nat. */
    bool is_bgp_nat;                /* The VIP is counted in vips.n_bgp_nat. */
    char parent[ROUTE_PARENT_SIZE]; /* The interface on which the previous daemon held the VIP. */
    enum refusal_code refusal_code; /* Valid only if REFUSAL isn't NULL. */
    char *refusal;                  /* Why this node can't serve the address, or NULL. */
    struct advertisement advertisement;
    struct liveness_address monitored;
    struct reach reach;
    struct gateway *gateway;    /* The gateway of the VIP's link. NULL: no link works. */
    bool was_wanted_with_route; /* vip_is_wanted(), as of when a default route last existed. */
    /* The record's version at the last probe for DSR backends that wrongly answer the VIP's ARP. */
    int64_t probed_version;
    struct suspected_target *suspected_targets; /* Targets that second_try.c is probing. */
    struct reaction *reaction; /* reactions.c owns it. NULL: no diversion or move is known. */
    struct vip_source_pool *source_pool;   /* Its SNAT addresses; source_pools.c owns it. */
    struct vip_single_ports *single_ports; /* traffic.balance=single's choices, or NULL. */
    uint64_t n_diverted; /* The unanswered flows that were deleted, to try another target. */

    /* Modules that only watch have a constant VIP, but may change its findings and notes. */
    struct findings *findings;
    struct vip_notes *notes;

    struct queue in_marked;
    struct queue in_commit;
    struct queue in_yielded;
    struct queue in_refused;
    struct queue in_staged;
    struct queue in_reports;
    struct queue in_waiting;
    struct queue in_after_move;
    struct queue in_adapted;
};

struct vips {
    struct catalog catalog; /* The caller of vips_open() applies the watch's events to it. */

    /* Read-only. */
    struct forwarding *forwarding;
    struct link *link;
    struct protected_addresses *protected_addresses;
    struct prober *prober;
    struct target_routes *target_routes;
    struct host_path *host_path;
    struct second_try *second_try;
    struct routes routes;
    struct gateways gateways;
    struct bridges bridges; /* The bridges that the kernel's rules were last given. */
    struct vip_states states;
    struct liveness liveness;
    struct vip_failovers failovers;
    struct handovers handovers;
    struct reactions reactions;
    struct floats floats;
    struct vip_subnets subnets;
    struct tenants tenants;
    struct single_target_sync single_targets;
    struct advertisements advertisements;
    struct hash_table source_addresses; /* The addresses of all source pools (source_pools.c). */
    uint64_t member_id;                 /* This node's member id; 0: not known yet. */
    uint64_t last_commit;               /* The number of the last commit. */
    uint64_t loaded_commit;           /* The last commit that the kernel has accepted or refused. */
    bool has_committed;               /* The kernel has accepted or refused the first commit. */
    char failure[ERROR_MESSAGE_SIZE]; /* Why the kernel refuses the whole table, or "". */
    size_t n_assigned;
    size_t n_logged;   /* The last result of vips_count_answered() that was logged. */
    size_t n_refused;  /* Refused VIPs, except floating addresses that only fail their check. */
    size_t n_direct;   /* VIPs whose records have direct return. */
    size_t n_floating; /* VIPs whose records are floating addresses. */
    size_t n_ipv4_nat; /* IPv4 VIPs whose records have NAT. */
    size_t n_ipv6_nat;
    size_t n_bgp_nat; /* VIPs whose records have NAT behind BGP. */
    size_t n_faulty;  /* VIPs with a fault of their own, as for ON_FAULT. */
    bool must_tell_faults;
    size_t n_tied; /* VIPs that must stay on the same node as another address (traffic.with). */

    /* Set by the caller of vips_open(). */
    bool is_stopping; /* The daemon is stopping, and expects to be back soon. */
    bool has_notify;  /* --notify is set; its program may add a default route. */
    struct own_forwarding_terms own_forwarding; /* What --forwarding allows. */
    /* Called with states.data, unless it is NULL; also without a change. IS_FAULTY: the node can't
     * serve ADDRESS or one that is tied to it, or fails a check of those that doesn't only lower its
     * rank. */
    void (*on_fault)(void *data, const struct ip *address, bool is_faulty);

    /* Read-only. */
    bool is_evacuated;
    bool is_leaving;

    struct copies *copies; /* Set by copies_open(). NULL: no NAT flows are carried. */

    bool syncs_flows; /* sync_peers.h is running, and fetches the other nodes' DSR connections. */
    bool lacks_flows;
    unsigned n_flow_resyncs;

    /* Optional, set by the caller of vips_open(). Called for another node's FRAME_FAILURE_REPORT or
     * FRAME_ROUTER_REPORT. */
    void (*on_report)(void *data, const struct vip *vip, const struct frame *frame);
    void *report_data;

    /* For gateway_reach.c to read whether routed clients are served. NULL until first used. */
    struct mnl_socket *clients_socket;

    struct queue adapted; /* The VIPs that have SHARES; balance/share_watch.c reads the queue. */

    /* What reports.c sends to the leader. */
    struct findings *findings; /* The findings of the host. */
    bool has_news;             /* The next lease will differ from the last one. */
    struct queue refused;      /* The VIPs that have a refusal. */
    struct queue staged;       /* The VIPs whose records are staged. */
    struct queue reports;      /* The VIPs whose health differs from the stored health. */
    struct queue yielded;      /* The VIPs with the state VIP_YIELDED. */

    /* Private. */
    uv_loop_t *loop;
    struct hash_table table; /* Of struct vip, by ENTRY. */
    struct queue marked;
    struct queue uncommitted; /* Held VIPs whose rules wait for the next commit. */
    struct queue committed;  /* Held VIPs whose commit the kernel hasn't confirmed; oldest first. */
    struct queue waiting;    /* VIPs with reach.is_waiting; each vips_confirm() updates them. */
    struct queue after_move; /* VIPs that moved away, but are balanced 3 s more; oldest first. */
    /* The number of the commit that ends the balancing of the VIP that left AFTER_MOVE last. 0: the
     * kernel has that commit. UINT64_MAX: the next commit. */
    uint64_t after_move_commit;
    bool needs_commit;
    bool rechecks_health;  /* Each target's first probe overrides its stored health. */
    uint64_t hesitates_us; /* The first commit waits for health probes until then. 0: no wait. */
};

/* Opens VIPS, and answers at once for the addresses that the previous lbtrafficd held. Close VIPS
 * after an error, too. The errors are those of forwarding_open(), link_open(), floats_adopt(),
 * protected_addresses_open(), target_routes_open(), host_path_open() and second_try_open(). */
MUST_CHECK int vips_open(struct vips *vips, uv_loop_t *loop, struct error *error);

/* Call it at exit. Ends the floating addresses and BGP offers if the node is leaving, and otherwise
 * leaves them for a restart. xalloc_die() may call this function in the middle of any other.
 * vips_close() calls it, too; no other function may follow. */
void vips_part(struct vips *vips);

/* Leaves the rules in the kernel. The loop must run afterwards, to free all memory. */
void vips_close(struct vips *vips);

/* Updates all marked VIPs; cheap if there are none. The rules aren't changed before the catalog is
 * loaded. The errors are those of uplinks_open(); VIPS can then only be closed. */
MUST_CHECK int vips_settle(struct vips *vips, struct error *error);

/* True: the node still balances an address that it has given up, until the clients have moved. */
static inline bool vips_balance_after_move(const struct vips *vips)
{
    return !queue_empty(&vips->after_move) || vips->after_move_commit != 0;
}

/* Returns the VIP of ADDRESS, or NULL if it has no record. Until vips_settle() has run, the result
 * may lag behind the catalog. */
static inline struct vip *vips_find(const struct vips *vips, const struct ip *address)
{
    return hash_table_object(hash_table_find(&vips->table, address, sizeof *address), struct vip,
                             entry);
}

/* Returns a new reference to the plan for RECORD, the record of VIP. If VIP has no plan of that
 * version, makes a plan without health. NULL: the record has no service. */
static inline const struct plan *vip_ref_plan(const struct vip *vip,
                                              const struct catalog_record *record)
{
    if (record->service == NULL) {
        return NULL;
    }
    return vip->plan != NULL && vip->plan->version == record->version
               ? plan_ref(vip->plan)
               : plan_make(&(struct plan_inputs){.service = record->service});
}

/* Marks VIP, so that the next vips_settle() updates it. */
static inline void vips_mark(struct vip *vip)
{
    if (queue_empty(&vip->in_marked)) {
        queue_push(&vip->vips->marked, &vip->in_marked);
    }
}

/* True: VIP is a floating address, and so has no backends. */
static inline bool vip_is_floating(const struct vip *vip)
{
    return vip->floating != NULL && !vip->floating->is_load_balancer;
}

/* Sends the next probe of a floating VIP's health check at once. An observer may call this. */
static inline void vip_hurry_service(const struct vip *vip)
{
    own_service_hurry(&vip->floating->service);
}

/* True: this node should have the address of VIP on its link. */
static inline bool vip_is_wanted(const struct vip *vip)
{
    return vip->state >= VIP_FAULT;
}

static inline bool vip_is_answered(const struct vip *vip)
{
    return vip->state >= VIP_UNVERIFIED;
}

/* True: this node should have the address in place of the holder, even if it doesn't answer yet. */
static inline bool vip_stands_in(const struct vip *vip)
{
    return vip_is_wanted(vip) && !vip->is_assigned;
}

/* True: the record is staged, and as far as this node knows, no lbtrafficd answers for it. */
static inline bool vip_is_held_back(const struct vip *vip)
{
    const bool is_served =
        vip_is_wanted(vip) ? vip_is_answered(vip) : vip->conflict_check.usage == USAGE_SERVED;

    return vip->stage == STAGE_TRUE || (vip->stage == STAGE_YIELD && !is_served);
}

static inline size_t vips_count_answered(const struct vips *vips)
{
    const size_t *counts = vips->states.counts;

    return counts[VIP_UNVERIFIED] + counts[VIP_HOLDER] + counts[VIP_STAND_IN];
}

/* True: this node draws the clients of VIP to itself, by ARP, NDP or a BGP offer. */
static inline bool vip_attracts(const struct vip *vip)
{
    return vip_is_answered(vip) || vip->advertisement.rank != OFFER_NONE;
}

static inline bool vips_attract(const struct vips *vips)
{
    return vips_count_answered(vips) > 0 || vips->advertisements.n_offered > 0;
}

/* True: this node is able to serve a VIP whose holder has gone silent. This node may be evacuated;
 * vips_is_willing() also requires that it isn't. */
static inline bool vips_can_stand_in(const struct vips *vips)
{
    return vips->member_id != 0 && vips->has_committed && vips->failure[0] == '\0' &&
           !vips->is_stopping && !vips->is_leaving;
}

static inline bool vips_is_willing(const struct vips *vips)
{
    return vips_can_stand_in(vips) && !vips->is_evacuated;
}

/* Call it when this node may lack DSR connections that other nodes know. Their segments would be
 * reset here, so the node announces no further DSR address until vips_note_flows() is called. */
static inline void vips_resync_flows(struct vips *vips)
{
    vips->lacks_flows = vips->syncs_flows;
    vips->n_flow_resyncs++;
}

void vips_note_flows(struct vips *vips);

/* Call it before loading records that no leader has confirmed, as their stored health may be
 * outdated. Until vips_confirm(), each target's first probe then overrides the stored health. The
 * previous daemon's rules stay until those probes have results, but for at most 3.5 s. */
void vips_recheck_health(struct vips *vips);

void vips_set_member(struct vips *vips, uint64_t member_id);
void vips_set_evacuated(struct vips *vips, bool is_evacuated);

/* Call it when the daemon is about to stop, and doesn't expect to be back. */
void vips_leave(struct vips *vips);

/* Call it when the leader has confirmed that the holders in the catalog are valid until UNTIL_US
 * (monotonic). Call vips_settle() before and after. */
void vips_confirm(struct vips *vips, uint64_t until_us);

/* True: the network of VIP has traffic.announce=notify. */
static inline bool vip_needs_notify(const struct vip *vip)
{
    const struct route *route = NULL;

    return catalog_find(&vip->vips->catalog, &vip->address, &route) != NULL && route != NULL &&
           route->is_notify;
}

/* True: lbtrafficd switches the forwarding of FAMILY on where it is off. */
static inline bool vips_forward_themselves(const struct vips *vips, int family)
{
    return family == 4 ? vips->own_forwarding.has_ipv4 : vips->own_forwarding.ipv6 != OWN_IPV6_NONE;
}

/* True: the RECORD of VIP can't be served unless the host's own settings forward its family. */
static inline bool vip_needs_host_forwarding(const struct vip *vip,
                                             const struct catalog_record *record)
{
    return record->service != NULL && !record->service->is_direct && !record->is_floating &&
           !vips_forward_themselves(vip->vips, vip->address.family);
}

#endif
