/* audit.h - one pass over the ledger, which judges each connection by the rules of its address. It does
 * no I/O. */
#ifndef LBSTATE_TRAFFIC_AUDIT_H
#define LBSTATE_TRAFFIC_AUDIT_H

#include "traffic/kernel/shared_service.h"
#include "traffic/sharing/ledger.h"

#include <stdatomic.h>

/* Only the client's packets pass a node, so a connection may end unseen. After this silence it no
 * longer counts as open. */
#define AUDIT_OPEN_S (15 * 60)

/* The kernel is asked so often for the last packet of a connection. */
#define AUDIT_CHECK_S (5 * 60)

/* One version of a direct service that the kernel has. */
struct audited {
    struct shared_service *shared;
    uint8_t family;
    uint8_t address[4]; /* As in a struct map_key. IPv6 addresses may share it. */
    bool is_held;
    atomic_bool is_outdated; /* The kernel may have newer rules. */
    size_t n_backends;       /* Of nat_count_backends(). */
    bool *is_busy;           /* For each of those: it drains, and has an open connection. */
};

/* For qsort() of pointers to struct audited. */
int audited_compare(const void *a, const void *b);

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
};

/* SERVICES are sorted. This sets their IS_BUSY, and removes the entries that have expired. RET_AUDIT
 * must be closed after an error, too. ERROR_NO_MEMORY. */
MUST_CHECK int audit_run(struct ledger *ledger, struct audited *const *services, size_t n_services,
                         int64_t now_s, struct audit *ret_audit, struct error *error);

void audit_close(struct audit *audit);

#endif
