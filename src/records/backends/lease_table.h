/* lease_table.h - the leases of backends in the leader's memory, by load balancer.
 *
 * The records say which leases exist. The table only adds their times, and may be ahead of the records or
 * behind them until lease_group_follow(). It belongs to the executor's thread. Times are monotonic. */
#ifndef LBSTATE_RECORDS_LEASE_TABLE_H
#define LBSTATE_RECORDS_LEASE_TABLE_H

#include "base/hash_table.h"
#include "entity/network_frontend.h"
#include "rules/records/backend_lease.h"

/* The leases of one load balancer. */
struct lease_group {
    int64_t id;                   /* Of the load balancer. */
    struct backend_lease *leases; /* They and their names are the group's. */
    size_t n_leases;
    int64_t revision; /* Of the record at the last lease_group_follow(). */
    bool
        is_current; /* Neither that record nor the list of leases is known to have changed since. */

    /* For expiry.c. */
    int64_t health_revision;
    uint64_t examined_us; /* The leases that had ended by then were kept. */
    uint64_t retry_us;    /* It isn't examined before. */
    bool is_listed;

    struct hash_entry in_table;
};

/* A zeroed table is empty. */
struct lease_table {
    struct hash_table groups;
    uint64_t leads_since_us; /* Private. */
};

void lease_table_close(struct lease_table *table);

/* Returns the group of the load balancer ID, or NULL. */
struct lease_group *lease_table_find(const struct lease_table *table, int64_t id);

/* Finds or adds that group. NULL: out of memory. */
struct lease_group *lease_table_get(struct lease_table *table, int64_t id);

/* Frees GROUP. Those of its leases that still exist get their whole time when they are found again. */
void lease_table_remove(struct lease_table *table, struct lease_group *group);

/* Renews or grants the lease of a backend of the load balancer ID. False: out of memory. */
bool lease_table_renew(struct lease_table *table, int64_t id, const char *name, int64_t ttl_s,
                       uint64_t now_us);

/* This node leads since LEADS_SINCE_US. Other leaders may have got renewals before, so each lease that
 * wasn't renewed since gets its whole time again. That happens once for each such time. */
void lease_table_lead(struct lease_table *table, uint64_t leads_since_us, uint64_t now_us);

/* Gives GROUP the leases of LB, in the order of its backends. A lease gets its whole time if it is new, or
 * has another ttl. False: out of memory; GROUP is as before. */
bool lease_group_follow(struct lease_group *group, const struct network_load_balancer *lb,
                        uint64_t now_us);

#endif
