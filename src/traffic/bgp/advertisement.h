/* advertisement.h - whether this node offers an address of a network with traffic.announce=bgp, and
 * at which rank (doc/development/traffic-protocol.md). A part of vips.h. */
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

/* What traffic.withdraw does with an address. */
enum withdrawal {
    WITHDRAWAL_NONE,
    WITHDRAWAL_AWAITS_OTHERS, /* Only other nodes may still have connections. */
    WITHDRAWAL_DONE,
};

enum records_state {
    RECORDS_CURRENT,
    RECORDS_STALE, /* No leader has confirmed the node for some time. */
    /* Stale, and the node has had no records, or has heard of a newer record of a whole route. */
    RECORDS_OUTDATED,
};

/* A checked address has no usable backend at this node. */
struct outage {
    uint64_t revision; /* Of the record. */
    uint64_t wait_ms;  /* From BETTER_US until the node gives way. */
    uint64_t
        better_us;  /* Since then a daemon that isn't confirmed has had backends. 0: none has. */
    bool gives_way; /* To that daemon. */
    struct queue link;
};

/* Embedded in struct vip. */
struct advertisement {
    bool is_bgp;          /* The network has BGP, so the link knows nothing of the address. */
    enum offer_rank rank; /* The address' rank if addresses are offered singly. */
    struct missing_backends missing_backends;

    /* Private. */
    uint64_t n_reports; /* Of the record, when the probes last started or were compared. */
    uint64_t holder;
    bool knows_holder;
    /* The node is stale, and has meanwhile found the link to one of the address' backends dead. */
    bool is_cut_off;
    bool is_unserved; /* It counts in N_UNSERVED. */
    enum withdrawal withdrawal;
    struct aggregate_member in_aggregate; /* Only with bgp-routes. */
    struct queue in_exceptions;
    uint64_t
        grace_end_us; /* Until then a port that is down only here lowers no rank. 0: none is. */
    struct queue in_grace_periods;
    struct outage outage;
};

/* Embedded in struct vips. */
struct advertisements {
    struct offers *offers;
    struct uplinks *uplinks; /* NULL: no network has BGP. */
    uint64_t started_us;     /* Of the daemon. */
    size_t n_offered;
    struct aggregates aggregates;
    struct queue missing_backends; /* The VIPs that are weak, or have an uncertain target. */

    /* Private. */
    size_t n_logged; /* N_OFFERED as the log has last said it. */
    enum records_state records;
    size_t n_dead_links;        /* To backends. 0 unless the node is stale. */
    struct queue exceptions;    /* The VIPs whose ranks aren't the usual ones. */
    struct queue grace_periods; /* Those whose GRACE_END_US is to come, in its order. */
    size_t n_unserved;          /* Checked VIPs that the node refuses, withholds or is unfit for. */
    struct queue outages;
    uint64_t serving_revision; /* Of the last survey for OUTAGES. */
};

/* Sets the rank of VIP from its findings, which must be up to date. RECORD is NULL unless its
 * network has BGP. ROUTE may be NULL. CAN_SERVE: the node has no refusal of the address.
 * HAS_INTERFACE: the address' route works. */
void advertisement_update(struct vip *vip, const struct catalog_record *record,
                          const struct route *route, bool can_serve, bool has_interface);

/* For a VIP that is about to be freed. */
void advertisement_forget(struct vip *vip);

/* Marks the VIPs whose grace period has ended, reviews the whole routes, and decides whether the records are
 * stale. To be called after the marked VIPs were updated, and several times a second.
 * True: all VIPs with BGP must be updated again. */
bool advertisement_review(struct vips *vips);

/* Takes the place of advertisement_review() until the catalog is loaded. A node that has had no
 * records for too long becomes a standby for the whole routes of its last run. */
void advertisement_review_adopted(struct vips *vips);

/* For struct speaker. */
bool advertisement_has_backends(const struct vips *vips);

/* Warns of an uplink that is lost while another works. To be called when the uplinks have changed. */
void advertisement_check_uplinks(struct vips *vips);

/* True: the router goes on sending this node connections of backends that only other nodes reach.
 * The node must end them, or they would hang. RECORD may be NULL. */
bool advertisement_closes_missed(const struct vip *vip, const struct catalog_record *record);

/* Returns the rank of the offer that leads to VIP. */
enum offer_rank advertisement_get_rank(const struct vip *vip);

/* This node probes the targets of VIP, and isn't the holder. If the holder has reported other
 * results since the last call, this stops the probes, and their next start decides at once. So all
 * nodes agree soon. */
void advertisement_follow_holder(struct vip *vip, const struct catalog_record *record);

/* Returns why no router learns of VIP from this node, or NULL. RET_REMEDY gets what helps. Both
 * texts are valid until the loop goes on. */
const char *advertisement_get_obstacle(const struct vip *vip, const char **ret_remedy);

/* Writes the member "sessions", unless a session has FAMILY itself. */
void advertisement_write_sessions(struct json_writer *w, const struct uplinks *uplinks, int family);

/* Writes the members of a lease that describe the offers. Without a network with BGP there are none. */
void advertisement_write(const struct vips *vips, struct json_writer *w);

#endif
