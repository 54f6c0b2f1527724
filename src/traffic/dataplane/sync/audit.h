/* audit.h - an *audit* is one pass over the sync table. It judges each connection by the plan of
 * its listen address, counts the open ones, and finds the backends that are drained. No I/O. */
#ifndef LBSTATE_TRAFFIC_AUDIT_H
#define LBSTATE_TRAFFIC_AUDIT_H

#include "traffic/dataplane/sync/sync_table.h"
#include "traffic/model/plan/plan.h"

#include <stdatomic.h>

/* A node sees only the client's packets, so a connection may end unnoticed. After this much
 * silence, a connection no longer counts as open. */
#define AUDIT_OPEN_S (15 * 60)

/* How often the time of a connection's last packet is looked up in the kernel. */
#define AUDIT_CHECK_S (5 * 60)

/* The connections of an unknown listen address stay this long, as its record may yet arrive. */
#define AUDIT_RECORD_WAIT_S 10

/* Once the sync table has AUDIT_OVER_LIMIT open entries, it refuses new ones for a listen address
 * that has over AUDIT_QUOTA. So forged connections to one address leave room for the others. */
#define AUDIT_OVER_LIMIT 262144
#define AUDIT_QUOTA      16384

/* With more open entries than this, an audit drops those that were silent for AUDIT_OPEN_S, oldest
 * first. If some addresses have over AUDIT_QUOTA entries, only those addresses lose any. */
#define AUDIT_TIGHT (AUDIT_OVER_LIMIT / 8 * 7)

/* A service with direct return as loaded into the kernel, and the audit's results for it. */
struct audited {
    const struct plan *plan;
    uint8_t family;
    uint8_t address[4]; /* As in struct map_key, so IPv6 addresses may collide. */
    bool is_held;
    atomic_bool is_outdated; /* PLAN may be stale, so the audit must end no connection by it. */
    size_t n_backends;       /* The length of IS_BUSY, from nat_count_backends(). */
    bool *is_busy;           /* For each backend: it drains, and may have a connection. */
    size_t n_entries;        /* Its unclosed entries in the sync table, by audit_count(). */
    size_t n_open;           /* Its connections that the last audit_run() counted as open. */
};

int audited_compare(const void *a, const void *b);

/* In the functions below, SERVICES must be sorted by audited_compare(). */

/* Returns the first service with the address of NOTE, or NULL. */
struct audited *audit_find(struct audited *const *services, size_t n_services,
                           const struct note *note);

/* Sets N_ENTRIES of each service. True: some service has more than AUDIT_QUOTA. */
bool audit_count(const struct sync_table *sync_table, struct audited *const *services,
                 size_t n_services);

/* True: SYNC_TABLE takes no further connection of SERVICE, which may be NULL. */
bool audit_refuses(const struct sync_table *sync_table, const struct audited *service);

/* A target that still has connections, but was removed from the service of the listen ADDRESS. */
struct orphan {
    struct ip address;
    uint32_t target;
};

struct audit {
    struct buffer orphans;  /* Of struct orphan: removed targets still in use. May repeat. */
    struct buffer counts;   /* Of struct count, with N_OPEN set. A key may occur twice. */
    struct buffer dropped;  /* Notes to delete from the kernel's MAP_KEPT (maps.h). */
    struct buffer checked;  /* Notes whose last packet the caller must look up in MAP_KEPT. */
    struct buffer provoked; /* Of struct flow: the clients that the caller must send a SYN-ACK. */
    int64_t next_s;         /* When the next audit is due, even if nothing changes. */
    bool was_over_limit;    /* The sync table has reached AUDIT_OVER_LIMIT since the last audit. */
};

/* Runs an audit: sets IS_BUSY and N_OPEN of SERVICES, and removes expired entries. IS_COMPLETE: no
 * other node is known to have a record that SERVICES lack, so connections of unknown addresses can
 * be dropped. Close RET_AUDIT after an error, too. ERROR_NO_MEMORY. */
MUST_CHECK int audit_run(struct sync_table *sync_table, struct audited *const *services,
                         size_t n_services, bool is_complete, int64_t now_s,
                         struct audit *ret_audit, struct error *error);

void audit_close(struct audit *audit);

#endif
