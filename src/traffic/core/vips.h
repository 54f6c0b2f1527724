/* vips.h - decides what this node does for each listen address, and has the kernel, the link and
 * the prober do it. A *VIP* (virtual IP address) is a listen address with all that this node knows
 * of it.
 *
 * An event only marks the VIPs that it concerns. vips_settle() then derives for each marked VIP
 * what should be from what is known, and changes the difference. So the order of events is
 * irrelevant, and a delivery of all records disturbs nothing.
 *
 * An *observer* is a module that only watches, such as the self-test. It has constant pointers. It changes
 * only its findings and its notes, and may send frames and probes. test/shell/circles.py names the
 * files that may change more. */
#ifndef LBSTATE_TRAFFIC_VIPS_H
#define LBSTATE_TRAFFIC_VIPS_H

#include "rules/traffic/refusal.h"
#include "traffic/bgp/advertisement.h"
#include "traffic/catalog/catalog.h"
#include "traffic/balance/single_target_sync.h"
#include "traffic/failover/conflict_check.h"
#include "traffic/core/findings.h"
#include "traffic/floating/floats.h"
#include "traffic/failover/gateway_reach.h"
#include "traffic/failover/handover.h"
#include "traffic/health/health.h"
#include "traffic/host/host_path.h"
#include "traffic/failover/liveness.h"
#include "traffic/health/reach.h"
#include "traffic/core/routes.h"
#include "traffic/health/second_try.h"
#include "traffic/sources/source_pools.h"
#include "traffic/core/state.h"
#include "traffic/tenants/tenants.h"
#include "traffic/failover/ties.h"
#include "traffic/failover/vip_failover.h"
#include "traffic/kernel/forwarding.h"

/* See selftest/router_reports.h. */
struct router_report {
    uint32_t until_s; /* Monotonic. 0: there is none. */
    uint16_t port;
    uint8_t protocol;
};

/* What observers remember of a VIP. It ends with the VIP, and no other module reads it. */
struct vip_notes {
    struct host_path_vip *host_path; /* Owned by host_path.c. */
    struct router_report router_report;
    uint32_t shortest_idle_s; /* For flow_copies.c. 0: the VIP has had no idle timeout. */
    bool was_reached;         /* By this node's self-test. */
    bool was_heard;           /* The self-test has got any answer, maybe from another address. */
};

/* A node may have 10,000 VIPs, so the order of the fields leaves few gaps. */
struct vip {
    struct hash_entry entry;
    struct vips *vips;
    struct ip address;
    enum vip_state state; /* Only vip_enter() changes it. */

    /* What is known, besides the catalog. */
    bool is_adopted;   /* An earlier run held the address. Only until the member's id is known. */
    bool is_assigned;  /* To this node, by the store. */
    bool was_cut_off;  /* The VIP is direct, and had no interface at the last update. */
    bool awaits_flows; /* See vips_resync_flows(). */
    bool had_source_pool;  /* With some version of its record. */
    struct health *health; /* NULL: the kernel has no rules for the address. */
    struct shares *shares; /* NULL: the weights of its service aren't adapted. */
    struct vip_failover failover;
    struct handover handover;
    struct vip_tie tie;
    struct conflict_check conflict_check;
    char *kernel_refusal;
    struct floating *floating; /* NULL: the address doesn't float. If it does, HEALTH is NULL. */

    /* What was done. */
    /* As the kernel was told. NULL: the address has neither rules nor floats. */
    const struct plan *plan;
    /* The commit that takes IS_HELD to the kernel. 0: done. UINT64_MAX: the next. */
    uint64_t commit;
    bool is_held;     /* The node is to translate the address' packets. */
    bool is_balanced; /* As the kernel was told: IS_HELD, or a moment after that. */
    uint64_t balances_until_us;

    bool is_direct;                 /* The VIP counts in N_DIRECT. */
    bool counts_as_floating;        /* In N_FLOATING. */
    bool is_ipv4_nat;               /* It counts in N_IPV4_NAT. */
    bool is_bgp_nat;                /* The same for N_BGP_NAT. */
    char parent[ROUTE_PARENT_SIZE]; /* With which an earlier run has held the address. */
    enum refusal_code refusal_code; /* Of REFUSAL, unless that is NULL. */
    char *refusal;                  /* Why this node can't serve the address. */
    struct advertisement advertisement;
    struct liveness_address monitored;
    struct reach reach;
    struct gateway *gateway;    /* Of its link. NULL: it is on no working link. */
    bool was_wanted_with_route; /* While the node last had a default route. For gateway_reach.c. */
    int64_t probed_version; /* Of the record for which dsr_backends.h has had the link probed. */
    struct suspected_target *suspected_targets; /* Owned by second_try.c. */
    struct vip_source_pool *source_pool;        /* Owned by source_pools.c. */
    struct vip_single_ports *single_ports;      /* Owned by single_target_sync.c, or NULL. */
    uint64_t n_diverted; /* Clients that have waited for a diverted target. */

    /* Observers may change these. */
    struct findings *findings;
    struct vip_notes *notes;

    struct queue in_marked;
    struct queue in_commit;
    struct queue in_yielded;
    struct queue in_refused;
    struct queue in_reports;
    struct queue in_waiting;
    struct queue in_after_move;
    struct queue in_adapted;
};

struct vips {
    struct catalog catalog; /* The owner applies the watch's events. */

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
    struct bridges bridges; /* As the rules have them. */
    struct vip_states states;
    struct liveness liveness;
    struct vip_failovers failovers;
    struct handovers handovers;
    struct floats floats;
    struct tenants tenants;
    struct single_target_sync single_targets;
    struct advertisements advertisements;
    struct hash_table source_addresses; /* Of source_pools.c. */
    uint64_t member_id;                 /* 0: unknown. */
    bool has_committed;                 /* The kernel has taken or refused the first commit. */
    char failure[ERROR_MESSAGE_SIZE];   /* Why the kernel refuses the table; "": it doesn't. */
    size_t n_assigned;
    size_t n_logged;   /* vips_count_answered() as the log has last said it. */
    size_t n_refused;  /* Without the VIPs that only a check refuses. */
    size_t n_direct;   /* VIPs whose records have direct return. */
    size_t n_floating; /* VIPs whose records are floating addresses. */
    size_t n_ipv4_nat; /* IPv4 VIPs whose records have NAT. */
    size_t n_bgp_nat;  /* VIPs whose records have NAT behind BGP. */
    size_t n_tied;     /* VIPs whose records have traffic.with. */

    /* Set by the owner. */
    bool is_stopping;        /* The daemon expects to be back soon. */
    bool has_notify;         /* A program may change the host when an address comes or goes. */
    bool has_own_forwarding; /* As in options.h. */

    /* Read-only. */
    bool is_evacuated;
    bool is_leaving;

    /* For sync_peers.h. */
    bool syncs_flows; /* Somebody calls vips_note_flows(). */
    bool lacks_flows;
    unsigned n_flow_resyncs;

    /* Set by the owner, or NULL. Another node has sent a FRAME_FAILURE_REPORT or a FRAME_ROUTER_REPORT. */
    void (*on_report)(void *data, const struct vip *vip, const struct frame *frame);
    void *report_data;

    /* For gateway_reach.h. NULL until a gateway misses requests. */
    struct mnl_socket *clients_socket;

    /* For share_watch.h, which also sets NEEDS_COMMIT. */
    struct queue adapted; /* The VIPs that have SHARES. */

    /* For reports.h. */
    struct findings *findings; /* Of the host. */
    bool has_news;             /* The next lease differs from the last. */
    struct queue refused;      /* The VIPs that have a refusal. */
    struct queue reports;      /* The VIPs whose health differs from the stored health. */
    struct queue yielded;      /* The VIPs with the state VIP_YIELDED. */

    /* Private. */
    uv_loop_t *loop;
    struct hash_table table;
    struct queue marked;
    struct queue uncommitted; /* Held VIPs that wait for the next commit. */
    struct queue committed;   /* Held VIPs that wait for the kernel; oldest first. */
    struct queue waiting;     /* VIPs that wait for time to pass. Each confirmation marks them. */
    struct queue after_move;  /* VIPs whose BALANCES_UNTIL_US is to come, in its order. */
    /* The commit that ends the last balancing after a move in the kernel. 0: done. UINT64_MAX: the next. */
    uint64_t after_move_commit;
    bool needs_commit;
    bool rechecks_health;  /* See vips_recheck_health(). */
    uint64_t hesitates_us; /* Until then the first commit may wait for probes. 0: it doesn't. */
};

/* Answers at once for the addresses that an earlier run held. VIPS must be closed after an error,
 * too. The errors are those of forwarding_open(), link_open(), floats_adopt(),
 * protected_addresses_open(), target_routes_open() and host_path_open(). */
MUST_CHECK int vips_open(struct vips *vips, uv_loop_t *loop, struct error *error);

/* Leaves the floating addresses and the offers in the kernel as the end of the daemon needs them.
 * xalloc_die() may call it in the middle of any function of VIPS. vips_close() includes it, and
 * nothing else may follow. */
void vips_part(struct vips *vips);

/* Leaves the rules in the kernel. The loop must run afterwards, to free all memory. */
void vips_close(struct vips *vips);

/* Acts on all that has happened; cheap if nothing has. The kernel isn't changed before the catalog
 * is loaded. The errors are those of uplinks_open(); VIPS can then only be closed. */
MUST_CHECK int vips_settle(struct vips *vips, struct error *error);

/* True: the node still balances an address that it has given up, until the clients have turned away. */
static inline bool vips_balance_after_move(const struct vips *vips)
{
    return !queue_empty(&vips->after_move) || vips->after_move_commit != 0;
}

/* NULL: this node knows no record with ADDRESS. Until vips_settle() has run, the result may lag
 * behind the catalog. */
static inline struct vip *vips_find(const struct vips *vips, const struct ip *address)
{
    return hash_table_object(hash_table_find(&vips->table, address, sizeof *address), struct vip,
                             entry);
}

/* Returns the entry after VIP, or the first entry for NULL, in no order. NULL: there is none. */
static inline struct vip *vips_next(const struct vips *vips, const struct vip *vip)
{
    return hash_table_object(hash_table_next(&vips->table, vip == NULL ? NULL : &vip->entry),
                             struct vip, entry);
}

/* Returns a new reference to the plan for RECORD, which is that of VIP. If VIP has none of that version,
 * the result knows no conditions. NULL: the record has no service. */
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

/* Has the next vips_settle() update VIP. */
static inline void vips_mark(struct vip *vip)
{
    if (queue_empty(&vip->in_marked)) {
        queue_push(&vip->vips->marked, &vip->in_marked);
    }
}

/* As own_service_hurry(). VIP must float. An observer may call this. */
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

/* True: this node should have the address in place of the holder, whether it answers yet or not. */
static inline bool vip_stands_in(const struct vip *vip)
{
    return vip_is_wanted(vip) && !vip->is_assigned;
}

static inline size_t vips_count_answered(const struct vips *vips)
{
    const size_t *counts = vips->states.counts;

    return counts[VIP_UNVERIFIED] + counts[VIP_HOLDER] + counts[VIP_STAND_IN];
}

/* True: the node means clients of VIP to come here, by ARP or by BGP. */
static inline bool vip_attracts(const struct vip *vip)
{
    return vip_is_answered(vip) || vip->advertisement.rank != OFFER_NONE;
}

static inline bool vips_attract(const struct vips *vips)
{
    return vips_count_answered(vips) > 0 || vips->advertisements.n_offered > 0;
}

/* True: this node would stand in for a holder if no other node did. */
static inline bool vips_can_stand_in(const struct vips *vips)
{
    return vips->member_id != 0 && vips->has_committed && vips->failure[0] == '\0' &&
           !vips->is_stopping && !vips->is_leaving;
}

/* True: this node has a place in the line of stand-ins. */
static inline bool vips_is_willing(const struct vips *vips)
{
    return vips_can_stand_in(vips) && !vips->is_evacuated;
}

/* The node may lack connections of direct return that other nodes have had. The node would reset
 * those connections, so it begins to attract no direct address until vips_note_flows(). */
static inline void vips_resync_flows(struct vips *vips)
{
    vips->lacks_flows = vips->syncs_flows;
    vips->n_flow_resyncs++;
}

void vips_note_flows(struct vips *vips);

/* The catalog is about to get records whose health may be old, because no leader could store any. Until
 * the first confirmation, the first probe of each target decides. The rules of an earlier run know
 * better, so they stay until then, but for at most 3.5 s. */
void vips_recheck_health(struct vips *vips);

void vips_set_member(struct vips *vips, uint64_t member_id);
void vips_set_evacuated(struct vips *vips, bool is_evacuated);

/* The daemon will stop, and doesn't expect to be back. */
void vips_leave(struct vips *vips);

/* The store confirms the catalog's holders until UNTIL_US. VIPS must be settled, and must be
 * settled again afterwards. */
void vips_confirm(struct vips *vips, uint64_t until_us);

/* True: the RECORD of VIP can't be served unless the host's own settings forward its family. */
static inline bool vip_needs_host_forwarding(const struct vip *vip,
                                             const struct catalog_record *record)
{
    return record->service != NULL && !record->service->is_direct && !record->is_floating &&
           !(vip->address.family == 4 && vip->vips->has_own_forwarding);
}

#endif
