/* vips.h - what the subjects of lbtrafficd share: this node, and its listen addresses. A *VIP*
 * (virtual IP address) is a listen address with all that this node knows of it. Runs on the loop.
 *
 * A *subject*, such as the failover or BGP, keeps its state in structs of its own. This header has
 * only pointers to them. An event changes a subject's state, and marks the VIPs that it concerns.
 * controller.h then updates each marked VIP.
 *
 * The comment above a group of members says who writes them, and test/shell/circles.py enforces
 * that. Diagnosis and output get constant pointers, and change only findings and notes. */
#ifndef LBSTATE_TRAFFIC_VIPS_H
#define LBSTATE_TRAFFIC_VIPS_H

#include "traffic/control/health/reach.h"
#include "traffic/control/vip/conflict_check.h"
#include "traffic/control/vip/routes.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/model/findings/findings.h"
#include "traffic/model/judge/routed_clients.h"

/* vip_is_wanted() and vip_is_answered() rely on the order of the states. */
enum vip_state {
    VIP_IDLE,    /* There is no record or no holder yet, or the address is behind BGP. */
    VIP_BACKUP,  /* The store names another holder. This node watches for that holder's silence. */
    VIP_YIELDED, /* The store names this node, but another machine has the address. */

    /* In the states below, the node should have the address, as its holder or as a stand-in. */
    VIP_FAULT,   /* The node is the holder, and can't serve the address. */
    VIP_STAGED,  /* The node is the holder, and leaves a staged address to another program. */
    VIP_PROBING, /* The node waits for conflict detection, its rules, or a first health check. */

    /* In the states below, the node also answers pings for the address. */
    VIP_UNVERIFIED, /* The node checks for another holder, and doesn't answer ARP or NDP yet. */
    VIP_HOLDER,
    VIP_STAND_IN,
};

#define VIP_STATES (VIP_STAND_IN + 1)

/* What the diagnosis remembers of a VIP until it is freed. */
struct vip_notes {
    struct host_path_vip *host_path; /* host_path.c's state, or NULL. */
    struct router_test *router_test; /* router_test.c's state, for free(); or NULL. */
    struct router_report router_report;
    uint64_t visited_ms;     /* When a round of the self-test last came to the VIP, or 0. */
    unsigned n_tried_rounds; /* The rounds that have sent it trials. Rotates ports and routers. */
    bool was_reached;        /* This node's self-test has reached the VIP. */
    bool was_heard;          /* A self-test of the VIP has got an answer, even if a wrong one. */
};

struct vip {
    /* Written by update/. */
    struct hash_entry entry;
    struct vips *vips;
    struct ip address;
    enum stage stage;      /* That of the record. */
    bool is_bgp;           /* The address is behind BGP, so the node doesn't claim it on a link. */
    bool is_direct;        /* The record has direct return. */
    bool is_assigned;      /* The store names this node as the holder. */
    char *refusal;         /* Why this node can't serve the address, or NULL. */
    struct health *health; /* NULL: the kernel has no balancing rules for the address. */
    struct reach reach;
    struct findings *findings;
    struct vip_notes *notes;
    struct report_entry *report;

    /* Written by vip/. */
    struct vip_rules *rules;
    const struct plan *plan; /* The kernel's. NULL: the address has no rules and isn't floating. */
    bool is_held;            /* This node should translate the packets for the address. */

    /* Written by failover/, update/. */
    struct conflict_check conflict_check;

    /* Written by failover/. */
    enum vip_state state;
    struct vip_failover *failover;

    /* Written by the subject that defines the struct. NULL: the address doesn't concern it. */
    struct floating *floating;
    struct advertisement *advertisement;
    struct vip_source_pool *source_pool;
    struct vip_single_ports *single_ports;
    struct vip_copies *copies;
    struct suspected_target *suspected_targets;
    struct reaction *reaction;

    /* Written by all, through vips_mark(). */
    struct queue in_marked;
};

/* What the subjects learn from the diagnosis of the host, and what they tell it. */
struct host_view {
    struct route_lookup *routes;          /* A cache, which is about a second old. */
    const struct host_readings *readings; /* Of other programs' rules. */

    /* Optional. Called after each update of VIP, and before VIP is freed. PARENT is the interface of
     * its route. It is NULL unless VIP has a plan and a working interface. */
    void (*on_updated)(void *data, const struct vip *vip, const char *parent);
    void *data;
};

/* Zeroed by controller_open(). Its caller may then set each member. */
struct vips_options {
    bool has_notify; /* --notify is set; its program may add a default route. */
    struct own_forwarding_terms own_forwarding; /* What --forwarding allows. */

    /* Called after each change of state, except to VIP_UNVERIFIED. HAS is true if the new state is
     * VIP_HOLDER or VIP_STAND_IN; it may be the same as in the last call. */
    void (*on_has)(void *data, const struct ip *address, bool has);
    /* Called also without a change. IS_FAULTY: the node can't serve ADDRESS or one that is tied to
     * it, or fails a check of those that doesn't only lower its rank. */
    void (*on_fault)(void *data, const struct ip *address, bool is_faulty);
    void *data;

    /* Called for another node's FRAME_FAILURE_REPORT or FRAME_ROUTER_REPORT. */
    void (*on_report)(void *data, const struct vip *vip, const struct frame *frame);
    void *report_data;
};

struct vips {
    /* Written by update/, session/. */
    struct catalog catalog;
    uint64_t member_id; /* This node's member id; 0: not known yet. */
    bool is_evacuated;
    bool is_leaving;      /* The daemon is about to stop, and doesn't expect to be back. */
    bool is_stopping;     /* The daemon is stopping, and expects to be back soon. */
    bool rechecks_health; /* Each target's first probe overrides its stored health. */

    /* Written by update/. */
    struct hash_table table; /* Of struct vip, by ENTRY. */
    struct vips_options options;
    struct host_view host;
    struct routes routes;
    struct findings *findings; /* Those of the host. */
    uv_loop_t *loop;
    struct link *link;
    struct forwarding *forwarding;
    struct prober *prober;
    struct target_routes *target_routes;
    struct protected_addresses *protected_addresses;
    struct node_rules *rules;
    struct report_lists *reports;
    struct tenants *tenants;
    struct flow_sync *flow_sync;
    struct advertisements *advertisements;
    struct source_pools *source_pools;
    struct floats *floats;
    struct vip_subnets *subnets;
    struct vip_failovers *failovers;
    struct single_target_sync *single_targets;
    struct second_try *second_try;
    struct reactions *reactions;

    /* Written by copies/. */
    struct copies *copies; /* NULL: no NAT flows are carried. */

    /* Written by failover/. */
    size_t n_in_state[VIP_STATES]; /* The VIPs in each state but VIP_IDLE. */

    /* Written by all. */
    struct queue marked;
    bool has_news; /* The next lease will differ from the last one. */
};

/* Returns the VIP of ADDRESS, or NULL if it has no record. Until controller_settle() has run, the result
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

/* Marks VIP, so that the next controller_settle() updates it. */
static inline void vips_mark(struct vip *vip)
{
    if (queue_empty(&vip->in_marked)) {
        queue_push(&vip->vips->marked, &vip->in_marked);
    }
}

/* vips_mark() as a callback, whose DATA is the VIP. */
static inline void vips_on_changed(void *data)
{
    vips_mark(data);
}

static inline void vips_mark_all(struct vips *vips)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        vips_mark(vip);
    }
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

/* True: neither a conflict nor traffic.staged keeps this node from using the address. */
static inline bool vip_may_be_used(const struct vip *vip)
{
    return vip->conflict_check.usage == USAGE_SERVED && vip->stage != STAGE_TRUE;
}

static inline size_t vips_count_answered(const struct vips *vips)
{
    const size_t *counts = vips->n_in_state;

    return counts[VIP_UNVERIFIED] + counts[VIP_HOLDER] + counts[VIP_STAND_IN];
}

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
    return family == 4 ? vips->options.own_forwarding.has_ipv4
                       : vips->options.own_forwarding.ipv6 != OWN_IPV6_NONE;
}

/* True: the RECORD of VIP can't be served unless the host's own settings forward its family. */
static inline bool vip_needs_host_forwarding(const struct vip *vip,
                                             const struct catalog_record *record)
{
    return record->service != NULL && !record->service->is_direct && !record->is_floating &&
           !vips_forward_themselves(vip->vips, vip->address.family);
}

#endif
