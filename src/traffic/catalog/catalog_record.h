/* catalog_record.h - what the catalog keeps of one record, and how it copies the parts that a watch only lends.
 * No I/O. Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_CATALOG_RECORD_H
#define LBSTATE_TRAFFIC_CATALOG_RECORD_H

#include "traffic/catalog/service.h"
#include "traffic/net/single_target.h"

struct catalog_backend {
    const char *name; /* In the allocation of the array. */
    enum target_state state;
    uint16_t weight;
    bool is_backup;
};

struct stored_target {
    struct service_check check; /* An invalid address has the family 0. */
    uint8_t status;             /* An enum check_status. */
    bool has_other_role;
    bool is_too_slow;     /* As in struct health. The status is then CHECK_ONLINE. */
    uint8_t cause;        /* An enum probe_cause. */
    uint8_t first_choice; /* These two name its part of the choices of its health. */
    uint8_t n_choices;
    bool is_late;
    int64_t since;
    const char *reason;
};

/* A struct lbstate_health in a third of its size, in one allocation. */
struct stored_health {
    int64_t record_revision;
    struct stored_target *targets;
    size_t n_targets;
    const char **drained; /* Names of backends. */
    size_t n_drained;
    struct single_target *choices;
    size_t n_choices;
};

/* A load balancer, forward or floating address. */
struct catalog_record {
    const char *project;
    const char *network;
    int64_t revision;
    int64_t version; /* Differs whenever SERVICE may differ; SQL keeps the revision. */

    const struct service *service; /* NULL: the address floats, or there is a FAULT. */
    char *fault;                   /* Why the record can't be served. */
    bool is_floating;
    bool needs_ports; /* It is a load balancer of a lan network. A forward may be just a gateway. */
    bool has_bounded_targets; /* Its network has traffic.targets. */
    bool has_self_test;       /* By its key or that of its network; it also takes a health check. */
    struct check_settings *own_check;  /* Of a floating address, with its texts. NULL: none. */
    struct client_ports *client_ports; /* Of a floating address. NULL: it names none. */
    struct catalog_backend *backends;  /* A forward has none. */
    size_t n_backends;
    struct ip with; /* The key traffic.with. The family 0: none. */

    uint64_t holder; /* A member's id; 0: none. */
    bool is_stranded;
    bool is_whole;                /* The network has traffic.announce=bgp-routes. */
    bool is_bgp;                  /* The network has traffic.announce=bgp-routes or bgp. */
    bool withdraws;               /* A load balancer or its network has traffic.withdraw=true. */
    bool has_gateway_failover;    /* By the key of its network. */
    uint16_t failover_ms;         /* Of its network. */
    struct stored_health *health; /* NULL: none is stored. */
    uint64_t n_reports;           /* Counts the changes of HEALTH. */
};

/* Frees SERVICE, FAULT, OWN_CHECK, CLIENT_PORTS and BACKENDS. HEALTH stays. */
void catalog_record_clear_service(struct catalog_record *record);

/* Sets BACKENDS, which must be NULL. */
void catalog_record_read_backends(struct catalog_record *record,
                                  const struct lbstate_load_balancer *lb);

/* Sets OWN_CHECK, which must be NULL, if ADDRESS has a health check. ERROR_INVALID: the check has no port. */
MUST_CHECK int catalog_record_read_own_check(struct catalog_record *record,
                                             const struct lbstate_address *address,
                                             struct error *error);

/* Sets CLIENT_PORTS, which must be NULL, if ADDRESS names any. An invalid value names none. */
void catalog_record_read_client_ports(struct catalog_record *record,
                                      const struct lbstate_address *address);

/* Sets HEALTH, which must be NULL. The owner of RECORD frees it with free(). */
void catalog_record_read_health(struct catalog_record *record, const struct lbstate_health *health);

#endif
