/* advertisement.h - decides whether this node offers an address behind BGP to its routing daemon,
 * and at which rank (doc/development/traffic-protocol.md). A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_ADVERTISEMENT_H
#define LBSTATE_TRAFFIC_ADVERTISEMENT_H

#include "base/json_writer.h"
#include "traffic/bgp/aggregates.h"
#include "traffic/bgp/missing_backends.h"
#include "traffic/bgp/offers.h"
#include "traffic/bgp/uplinks.h"
#include "traffic/catalog/catalog.h"

struct vip;
struct vips;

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

/* The offer of one address. Embedded in struct vip. */
struct advertisement {
    bool is_bgp;          /* The address is behind BGP, so the node doesn't claim it on a link. */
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

/* The offers of the whole node. Embedded in struct vips. */
struct advertisements {
    struct offers *offers;
    struct uplinks *uplinks; /* NULL: no network has BGP. */
    uint64_t started_us;     /* When the daemon started. */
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

/* Sets the rank of VIP from its findings, which must be up to date. RECORD is NULL unless its
 * network has BGP. ROUTE, its subnet, may be NULL. CAN_SERVE: this node has rules for VIP, and no
 * error keeps it from serving. HAS_INTERFACE: the interface for VIP's clients works. */
void advertisement_update(struct vip *vip, const struct catalog_record *record,
                          const struct route *route, bool can_serve, bool has_interface);

/* Removes VIP from all lists and counts. Call it before VIP is freed. */
void advertisement_forget(struct vip *vip);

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
