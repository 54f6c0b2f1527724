/* facts.h - all that the status is derived from: a part of the records, and the members' leases.
 *
 * lbstated reads them in src/api/traffic/status_read.c. A test fills them itself. Each field is valid when
 * it is zeroed, and each pointer is borrowed. A list may have more items than its comment asks for. */
#ifndef LBSTATE_STATUS_FACTS_H
#define LBSTATE_STATUS_FACTS_H

#include "rules/traffic/member_faults.h"
#include "rules/traffic/target_eligibility.h"
#include "rules/keys/ties.h"
#include "rules/traffic/traffic_body.h"
#include "rules/traffic/address_holders.h"
#include "tunnel/directory.h"

/* An lbtrafficd without a lease for this long is silent. One that finds no leader sends a lease
 * each second. */
#define STATUS_SILENT_MS 2000

/* Addresses that a problem names: by default, and on request. */
#define PROBLEM_PLACES_MAX        10
#define PROBLEM_WANTED_PLACES_MAX 10000

/* Addresses of an evacuated holder that get a cause of their own. The list of warnings needs room for
 * others. */
#define STATUS_EVACUATED_MAX 20

/* A member's cluster port, as the last connection of the member that judges has found it. */
struct status_port {
    const char *address; /* "host:port"; NULL: unknown. */
    bool is_refused;     /* Its machine answers that nothing listens there. */
    bool is_filtered;    /* It neither accepts nor refuses. */
    bool is_foreign;     /* Another server has it. */
};

struct status_member {
    /* From the records. */
    int64_t id;
    const char *name; /* "none": a single server. */
    bool is_evacuated;
    int64_t n_held; /* These two count different addresses, also behind BGP. */
    int64_t n_stranded;
    /* Its first PROBLEM_PLACES_MAX addresses on links; STATUS_EVACUATED_MAX if it is evacuated. */
    struct traffic_holdings addresses;
    struct traffic_holdings stranded; /* The first PROBLEM_PLACES_MAX of those that are stranded. */

    /* Of its lbstated. */
    bool is_online;
    bool is_new; /* It has just started, so its lbtrafficd may not have found it yet. */
    bool votes;  /* Only the leader knows this, and the next three. */
    bool is_cloned;
    bool is_outdated;            /* It is older than the schema. */
    const char *stall;           /* Why it stores no changes, in words; NULL: it does. */
    const char *copy_trouble;    /* In words; NULL: its copy has none. */
    struct member_faults faults; /* They count only if it is online. */
    struct status_port port;

    /* Of its lbtrafficd. */
    bool never_had_traffic;    /* None is known to have run there. */
    bool is_lease_known;       /* If so, and LEASE is NULL, it doesn't run. */
    const struct lease *lease; /* The last one; may be NULL. */
    int64_t lease_age_ms;
    bool has_told_health; /* It has answered the question of ASKS_HEALTH. */
};

/* The first port without a usable backend of a load balancer, by the health that lbstated knows. */
struct status_closed_port {
    struct traffic_holding holding;
    struct closed_port port;
};

/* What only concerns the store. */
struct status_store {
    uint64_t size; /* Bytes of the database. */
    uint64_t size_limit;
    bool is_nearly_full;
    bool is_full;
    bool has_stopped_shrinking;
    /* Seconds since 1970. An end of 0: there is no such certificate. */
    int64_t now_s;
    int64_t server_certificate_end_s;
    int64_t client_certificate_end_s; /* The earliest one. */
    /* The load balancers that keep backends whose leases have ended. */
    const struct held_address *overdue;
    const char *const *overdue_backends; /* For each: "", or a colon and some of their names. */
    size_t n_overdue;
};

struct status_facts {
    const struct status_member *members; /* At least one, and at most MEMBERS_MAX. */
    size_t n_members;

    /* Of the member that judges. */
    bool has_leader;      /* It knows of one. */
    bool is_confirmed;    /* It leads, and a majority has confirmed that. */
    bool is_own_view;     /* No leader has answered. */
    bool asks_health;     /* It has asked each running lbtrafficd for health that isn't stored. */
    int64_t needed_level; /* Of a lease, for all that the schema admits in records. */

    size_t n_wanted_places; /* Of each problem, if that is more than PROBLEM_PLACES_MAX. */

    /* The addresses of served records. */
    int64_t n_addresses;
    int64_t n_of_removed; /* Those whose holder is no longer a member, and that aren't stranded. */
    /* Up to TRAFFIC_LISTED_MAX of them. Those without a working holder come first. */
    const struct traffic_listed_address *listed;
    size_t n_listed;
    struct traffic_holdings named; /* Those with a holder that a lease names, or that are staged. */
    struct bgp_addresses bgp;      /* All that are behind BGP. */

    /* Of the holders without a lease. Stranded addresses are left out. */
    const struct status_closed_port *closed_ports;
    size_t n_closed_ports;
    bool omits_closed_ports; /* Over TRAFFIC_SUSPECTS_MAX load balancers might have one. */

    struct ties ties;
    const bool *is_with_served; /* For each tie: a served record has the address of its WITH. */

    /* NULL: no warnings about lbstated, its copies and the database are wanted. */
    const struct status_store *store;
};

#endif
