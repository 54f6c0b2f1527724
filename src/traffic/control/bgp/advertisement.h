/* advertisement.h - decides whether this node offers an address behind BGP to its routing daemon,
 * and at which rank (doc/development/traffic-protocol.md). Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_ADVERTISEMENT_H
#define LBSTATE_TRAFFIC_ADVERTISEMENT_H

#include "base/json_writer.h"
#include "traffic/control/bgp/aggregates.h"
#include "traffic/control/bgp/missing_backends.h"
#include "traffic/control/bgp/offers.h"
#include "traffic/control/vip/vips.h"

/* The progress of traffic.withdraw for an address that has no usable backend. */
enum withdrawal {
    WITHDRAWAL_NONE,
    WITHDRAWAL_AWAITS_OTHERS, /* The offer stays, because other nodes may have connections. */
    WITHDRAWAL_DONE,
};

enum records_state {
    RECORDS_CURRENT,
    RECORDS_STALE, /* No leader has confirmed the node for some time. */
    /* Stale, and the node has no records, or another daemon has a newer record of a whole route. */
    RECORDS_OUTDATED,
};

/* A VIP with health checks that has no usable backend on this node. */
struct outage {
    uint64_t revision;  /* The revision of the address's record. */
    uint64_t wait_ms;   /* How long another node must have backends before this offer ends. */
    uint64_t better_us; /* Since when another node reports usable backends. 0: none does. */
    bool gives_way;     /* This node has ended its offer, as another daemon has backends. */
    struct queue link;
};

/* The offer of one address. Only an address behind BGP has one. */
struct advertisement {
    struct vip *vip;
    enum offer_rank rank; /* The rank of the address alone, whether or not its route is offered. */
    struct missing_backends missing_backends;

    /* Private. */
    uint64_t n_reports; /* The record's count of health reports. A change shows a new one. */
    uint64_t holder;
    bool has_had_holder;
    /* No leader confirms the node, and its link to one of the address's backends is dead. */
    bool is_cut_off;
    bool is_unserved; /* The VIP has health checks, and this node can't serve it. */
    enum withdrawal withdrawal;
    struct aggregate_member in_aggregate; /* Only with bgp-routes. */
    struct queue in_exceptions;
    uint64_t grace_end_us; /* The end of the grace period (README.md), or 0 if none has begun. */
    struct queue in_grace_periods;
    struct outage outage;
};

/* The offers of the whole node. */
struct advertisements {
    struct offers *offers;
    uint64_t started_us; /* When the daemon started. */
    size_t n_offered;
    struct aggregates aggregates;
    struct queue missing_backends; /* The VIPs whose missed targets the node reports to others. */

    /* Private. */
    size_t n_logged; /* The number of offered addresses that was logged last. */
    enum records_state records;
    size_t n_dead_links;        /* While stale: links to backends on which nobody answers. */
    struct queue exceptions;    /* The VIPs whose rank differs from offer_usual_rank(). */
    struct queue grace_periods; /* The VIPs in a grace period, ordered by GRACE_END_US. */
    size_t n_unserved;          /* The VIPs with health checks that this node can't serve. */
    struct queue outages;
    /* The revision of the newest records among the other nodes that report usable backends, or
     * 0. */
    uint64_t serving_revision;
};

struct advertisement_facts {
    const struct catalog_record *record; /* NULL unless its network has BGP. */
    const struct route *route;           /* Its subnet, or NULL. */
    bool can_serve; /* This node has rules for the address, and no error keeps it from serving. */
    bool is_ready;  /* The kernel has loaded them, and has the other nodes' flows. */
    bool has_interface; /* The interface for the clients works. */
};

/* The caller frees the result after the last advertisement_remove(). ALL may be NULL. */
struct advertisements *advertisements_new(void);
void advertisements_free(struct advertisements *all);

/* Sets the rank of VIP from FACTS and from its findings, which must be up to date. */
void advertisement_update(struct vip *vip, const struct advertisement_facts *facts);

/* Frees the advertisement of VIP, if it has one. Ends no offer. */
void advertisement_remove(struct vip *vip);

/* Gives VIP the RANK at which the previous daemon has offered it. */
void advertisement_adopt(struct vip *vip, enum offer_rank rank);

/* Returns the rank of VIP alone, whether or not its route is offered. */
static inline enum offer_rank advertisement_get_own_rank(const struct vip *vip)
{
    return vip->advertisement == NULL ? OFFER_NONE : vip->advertisement->rank;
}

/* True: this node draws the clients of VIP to itself, by ARP, NDP or a BGP offer. */
static inline bool vip_attracts(const struct vip *vip)
{
    return vip_is_answered(vip) || advertisement_get_own_rank(vip) != OFFER_NONE;
}

static inline bool vips_attract(const struct vips *vips)
{
    return vips_count_answered(vips) > 0 || vips->advertisements->n_offered > 0;
}

/* True: the node must send hello frames on its uplinks, to learn whether others have backends. */
static inline bool advertisements_need_hellos(const struct advertisements *all)
{
    return !queue_empty(&all->outages);
}

/* Schedules updates of the VIPs whose grace period has ended, reviews the whole routes, and decides
 * whether the records are stale. Call it after the VIPs' updates, and several times a second. True:
 * all VIPs behind BGP must be updated again. */
bool advertisement_review(struct vips *vips);

/* Call it instead of advertisement_review() until the records are loaded. After 10 s without a
 * leader, it lowers the last run's whole routes to standby, as their backends are unchecked. */
void advertisement_review_adopted(struct vips *vips);

/* True: the node offers each address that has health checks, and has a usable backend for each. */
bool advertisement_has_backends(const struct vips *vips);

/* Warns of an uplink that is lost while another works. Call it when the uplinks have changed. */
void advertisement_check_uplinks(struct vips *vips);

/* True: this node must reset VIP's connections to backends that only other nodes reach. They would
 * hang, because the node stays preferred and so keeps getting them. RECORD may be NULL. */
bool advertisement_closes_missed(const struct vip *vip, const struct catalog_record *record);

/* Returns the rank at which the node offers VIP: that of its whole route, or else its own. */
enum offer_rank advertisement_get_rank(const struct vip *vip);

/* Call it on a node that probes the targets of VIP, but isn't the holder. If the holder has newly
 * reported results that differ, the node probes all targets again, so that all nodes agree soon. */
void advertisement_follow_holder(struct vip *vip, const struct catalog_record *record);

/* Returns why no router learns of VIP from this node, or NULL. RET_REMEDY gets the remedy. Both
 * texts are valid until the loop goes on. */
const char *advertisement_get_obstacle(const struct vip *vip, const char **ret_remedy);

/* Unless FAMILY has its own BGP session, writes the JSON key "sessions" with its state. */
void advertisement_write_sessions(struct json_writer *w, const struct uplinks *uplinks, int family);

/* Writes the JSON keys of a lease that describe the offers; none if no network has BGP. */
void advertisement_write(const struct vips *vips, struct json_writer *w);

#endif
