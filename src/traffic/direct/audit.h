/* audit.h - one pass over the sync table, which judges each connection by the rules of its address.
 * It does no I/O. */
#ifndef LBSTATE_TRAFFIC_AUDIT_H
#define LBSTATE_TRAFFIC_AUDIT_H

#include "traffic/direct/sync_table.h"
#include "traffic/plan/plan.h"

#include <stdatomic.h>

/* Only the client's packets pass a node, so a connection may end unseen. After this silence it no
 * longer counts as open. */
#define AUDIT_OPEN_S (15 * 60)

/* The kernel is asked so often for the last packet of a connection. */
#define AUDIT_CHECK_S (5 * 60)

/* Another node may get a record first. The revision in its answers shows that within this time. */
#define AUDIT_RECORD_WAIT_S 10

/* Anybody can forge connections. So an address that has over AUDIT_QUOTA of them gets no more once the
 * sync table has AUDIT_OVER_LIMIT. The rest of its room is for the other addresses. */
#define AUDIT_OVER_LIMIT 262144
#define AUDIT_QUOTA      16384

/* Beyond this, connections that don't count as open make room, the oldest first. Those of an
 * address within its quota stay while another one exceeds it. */
#define AUDIT_TIGHT (AUDIT_OVER_LIMIT / 8 * 7)

/* One version of a direct service that the kernel has. */
struct audited {
    const struct plan *plan;
    uint8_t family;
    uint8_t address[4]; /* As in a struct map_key. IPv6 addresses may share it. */
    bool is_held;
    atomic_bool is_outdated; /* The kernel may have newer rules. */
    size_t n_backends;       /* Of nat_count_backends(). */
    bool *is_busy;           /* For each of those: it drains, and may have a connection. */
    size_t n_entries;        /* Its open ones, at the last audit_count(). */
    size_t n_open;           /* Those that counted as open in the last audit_run(). */
};

/* For qsort() of pointers to struct audited. */
int audited_compare(const void *a, const void *b);

/* Below, SERVICES are sorted. */

/* Returns the first service with the address of NOTE, or NULL. */
struct audited *audit_find(struct audited *const *services, size_t n_services,
                           const struct note *note);

/* Sets N_ENTRIES of SERVICES. True: one exceeds its quota. */
bool audit_count(const struct sync_table *sync_table, struct audited *const *services,
                 size_t n_services);

/* True: SYNC_TABLE takes no further connection of SERVICE, which may be NULL. */
bool audit_refuses(const struct sync_table *sync_table, const struct audited *service);

/* A target that has connections, and that the service of ADDRESS lacks. */
struct orphan {
    struct ip address;
    uint32_t target;
};

struct audit {
    struct buffer orphans;  /* One may come twice. */
    struct buffer counts;   /* Of struct count, with N_OPEN. A key may come twice. */
    struct buffer dropped;  /* Of notes that the kernel must lose. Their entries say it has. */
    struct buffer checked;  /* Of notes whose last packet is to be looked up. */
    struct buffer provoked; /* Of struct flow, for resets_provoke(). */
    int64_t next_s;         /* The next pass is due then, even if nothing changes. */
    bool was_over_limit;    /* The sync table has had AUDIT_OVER_LIMIT since the pass before. */
};

/* Sets IS_BUSY of SERVICES, and removes the entries that have expired. IS_COMPLETE: no other node is
 * known to have a record that SERVICES lack, so any other address is deleted. RET_AUDIT must be closed
 * after an error, too. ERROR_NO_MEMORY. */
MUST_CHECK int audit_run(struct sync_table *sync_table, struct audited *const *services,
                         size_t n_services, bool is_complete, int64_t now_s,
                         struct audit *ret_audit, struct error *error);

void audit_close(struct audit *audit);

#endif
