/* traffic_summary.h - holders and failed targets of all frontends, for the status and the
 * metrics. Its size doesn't grow with their number. */
#ifndef LBSTATE_RECORDS_TRAFFIC_SUMMARY_H
#define LBSTATE_RECORDS_TRAFFIC_SUMMARY_H

#include "entity/traffic.h"
#include "records/traffic/traffic_members.h"
#include "rules/traffic/traffic_body.h"
#include "rules/traffic/address_holders.h"

struct network;
struct offline_cache;

struct traffic_listed_target {
    struct held_address place;
    struct traffic_target target;
};

/* The offline targets that have the same address. */
struct traffic_offline_host {
    struct traffic_listed_target first; /* The one that has been offline longest. */
    int64_t n_targets;
    int64_t n_load_balancers;
    int64_t n_ports; /* Different protocols and ports. */
};

/* A target with another role doesn't count as offline here. */
struct traffic_offline {
    int64_t n_targets;
    int64_t n_hosts;
    struct traffic_listed_target targets[TRAFFIC_LISTED_MAX];
    size_t n_listed_targets;
    struct traffic_offline_host hosts[TRAFFIC_LISTED_MAX]; /* Most load balancers first. */
    size_t n_listed_hosts;
};

struct traffic_summary {
    struct traffic_members members; /* Their counts leave stranded addresses out. */
    int64_t n_addresses;            /* Of served records. */
    int64_t n_unheld;               /* Without a holder, or stranded. */

    /* The served networks with traffic.announce=bgp, and how many addresses they have. */
    const struct network **bgp_networks;
    size_t n_bgp_networks;
    int64_t n_bgp;

    struct traffic_listed_address addresses[TRAFFIC_LISTED_MAX]; /* Unheld ones first. */
    size_t n_listed_addresses;
    struct traffic_offline offline;
};

struct store_summary_request {
    struct store_request base;
    int64_t own_id;                  /* Input. */
    struct unstored_health unstored; /* Input. It replaces the stored health of its addresses. */
    struct offline_cache *offline_cache; /* Input; may be NULL. */
    struct traffic_summary summary;      /* Output; its texts are in base.arena. */
};

/* For store_request.run of a read. Before SCHEMA_WITH_TRAFFIC there are only members. Errors are those
 * of the store. */
MUST_CHECK int store_traffic_summarize(struct store_request *request, struct store_tx *tx,
                                       struct error *error);

#endif
