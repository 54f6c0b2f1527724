/* catalog_record.h - what the catalog keeps of one record. The functions copy the parts that a
 * watch event only lends. No I/O. */
#ifndef LBSTATE_TRAFFIC_CATALOG_RECORD_H
#define LBSTATE_TRAFFIC_CATALOG_RECORD_H

#include "rules/keys/local_checks.h"
#include "rules/keys/staged.h"
#include "traffic/model/catalog/service.h"
#include "traffic/net/single_target.h"

struct catalog_backend {
    const char *name; /* Points into the allocation of the backends' array. */
    enum target_state state;
    uint16_t weight;
    bool is_backup;
};

struct stored_target {
    struct service_check check; /* The target. An invalid address has the family 0. */
    uint8_t status;             /* An enum check_status. */
    bool has_other_role;
    bool is_too_slow;     /* The target is too slow to get new clients. STATUS is CHECK_ONLINE. */
    uint8_t cause;        /* An enum probe_cause. */
    uint8_t first_choice; /* The index of the target's first element in stored_health.choices. */
    uint8_t n_choices;
    bool is_late;
    int64_t since;
    const char *reason;
};

/* A compact copy of a struct lbstate_health, in one allocation. */
struct stored_health {
    int64_t record_revision;
    struct stored_target *targets;
    size_t n_targets;
    const char **drained; /* The names of the backends whose drain has ended. */
    size_t n_drained;
    struct single_target *choices;
    size_t n_choices;
};

/* A load balancer, forward or floating address. */
struct catalog_record {
    const char *project;
    const char *network;
    int64_t revision;
    /* Grows whenever this node builds SERVICE anew. Unlike the store's REVISION, it also follows
     * changes of the network's defaults. */
    int64_t version;

    const struct service *service; /* NULL: the address is floating, or FAULT is set. */
    char *fault;                   /* Why the record can't be served, or NULL. */
    bool is_floating;
    bool needs_ports;    /* A lan network's load balancer: it gets a warning if it has no ports. */
    bool has_preference; /* traffic.prefer is set. */
    bool reacts;         /* traffic.react is on. A reaction also needs a health check. */
    bool has_bounded_targets; /* The network restricts the targets by traffic.targets. */
    bool has_self_test;       /* traffic.self_test is on. A self-test also needs a health check. */
    bool watches_clients;     /* traffic.watch_clients is on, or is unset and HAS_SELF_TEST. */
    struct check_settings *own_check;       /* The health check of a floating address, or NULL. */
    struct local_check_names *local_checks; /* traffic.local_checks, or NULL. */
    struct client_ports *client_ports;      /* The service ports of a floating address, or NULL. */
    struct catalog_backend *backends;       /* NULL for a forward. */
    size_t n_backends;
    enum stage stage; /* traffic.staged. STAGE_NONE behind BGP. */
    struct ip with;   /* The VIP that this one moves with (traffic.with). Family 0: none. */

    uint64_t holder; /* The id of the member that holds the address; 0: there is no holder. */
    bool is_stranded;
    bool is_whole;                /* The network has traffic.announce=bgp-routes. */
    bool is_bgp;                  /* The network has traffic.announce=bgp-routes or bgp. */
    bool withdraws;               /* traffic.withdraw: no BGP route while no port has a backend. */
    bool has_gateway_failover;    /* The network lets a lost gateway move the address. */
    uint8_t prefix_length;        /* traffic.prefix_length, or 0. */
    uint16_t failover_ms;         /* The network's traffic.failover_ms. */
    struct stored_health *health; /* NULL: the store has no health for the record. */
    uint64_t n_reports;           /* Counts the changes of HEALTH. */
};

/* Frees SERVICE, FAULT, OWN_CHECK, LOCAL_CHECKS, CLIENT_PORTS and BACKENDS. HEALTH stays. */
void catalog_record_clear_service(struct catalog_record *record);

/* Copies the backends of LB to RECORD, whose BACKENDS must be NULL. */
void catalog_record_read_backends(struct catalog_record *record,
                                  const struct lbstate_load_balancer *lb);

/* Copies the health check of ADDRESS, if any, to OWN_CHECK of RECORD, which must be NULL.
 * ERROR_INVALID: the check has no port. */
MUST_CHECK int catalog_record_read_own_check(struct catalog_record *record,
                                             const struct lbstate_address *address,
                                             struct error *error);

/* Sets LOCAL_CHECKS of RECORD, which must be NULL, if CONFIG names any. ERROR_INVALID. */
MUST_CHECK int catalog_record_read_local_checks(struct catalog_record *record,
                                                const struct lbstate_pair *config, size_t n_config,
                                                struct error *error);

/* Sets CLIENT_PORTS of RECORD, which must be NULL, if ADDRESS has a valid list of client ports. */
void catalog_record_read_client_ports(struct catalog_record *record,
                                      const struct lbstate_address *address);

/* Copies HEALTH to RECORD, whose HEALTH must be NULL. The record's owner calls free() on it. */
void catalog_record_read_health(struct catalog_record *record, const struct lbstate_health *health);

/* True: a holder has reported BACKEND as drained in this revision of RECORD. */
bool catalog_record_is_drained(const struct catalog_record *record, size_t backend);

/* True: the holder of RECORD has its address on an interface. */
static inline bool catalog_record_is_on_interface(const struct catalog_record *record)
{
    return !record->is_bgp &&
           (record->is_floating || (record->service != NULL && record->service->has_other_ports));
}

static inline bool catalog_record_is_direct(const struct catalog_record *record)
{
    return record != NULL && record->service != NULL && record->service->is_direct;
}

#endif
