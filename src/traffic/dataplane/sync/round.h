/* round.h - a *round* reconciles the sync table with the kernel's maps of DSR connections. The
 * functions block. One thread at a time may use a struct round. */
#ifndef LBSTATE_TRAFFIC_ROUND_H
#define LBSTATE_TRAFFIC_ROUND_H

#include "traffic/dataplane/sync/audit.h"
#include "traffic/dataplane/sync/maps.h"

struct round {
    /* Inputs, which the owner sets before each round_run(). */
    struct buffer received;          /* Notes from other nodes. round_run() empties the list. */
    struct elements removed_targets; /* Elements to add or renew; round_run() empties the list. */
    bool reads;          /* Also read the kernel's new and ended connections, and audit if due. */
    bool restores;       /* The nftables table may be new: add the connections that it lacks. */
    bool ends_restoring; /* The sync table is complete: call maps_end_restoring() afterwards. */
    struct audited **services;
    size_t n_services;
    bool is_complete;      /* SERVICES has all DSR records that any node is known to have. */
    bool has_new_services; /* Forces an audit, which clears the flag. */

    /* The results of round_run(). */
    struct sync_table sync_table;
    bool has_more; /* The last reading has left elements of the maps unread. */
    bool has_audited;
    struct audit audit; /* The results of the last audit. */
    bool is_flooded;    /* MAP_FLOWS may be full of connections that sent only one segment. */
    uint64_t search_us; /* The CPU time of reading MAP_FLOWS and of the audit. */

    /* Private. */
    struct maps maps;
    uint64_t table;  /* The nftables table's handle at the last reading of MAP_KEPT. 0: read it. */
    int64_t written; /* The kernel has the sync table's changes up to this position. */
    int64_t audited; /* The last audit saw the sync table's changes up to this position. */
};

/* LOADER is borrowed. ERROR_IO: random bytes aren't available. */
MUST_CHECK int round_init(struct round *round, struct loader *loader, struct error *error);

/* Forgets all connections, and frees all memory but SERVICES. ROUND can run again. */
void round_clear(struct round *round);

/* Runs one round. Fails as in nfnetlink.h; the next round with READS then repairs the maps. */
MUST_CHECK int round_run(struct round *round, struct error *error);

#endif
