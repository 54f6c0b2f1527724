/* round.h - makes the sync table and the kernel's maps agree. It blocks, and one thread at a time
 * may use a round. */
#ifndef LBSTATE_TRAFFIC_ROUND_H
#define LBSTATE_TRAFFIC_ROUND_H

#include "traffic/direct/audit.h"
#include "traffic/direct/maps.h"

struct round {
    /* Set by the owner for each run. */
    struct buffer received;          /* Notes of other nodes. The run empties it. */
    struct elements removed_targets; /* To be renewed in the kernel. The run empties it. */
    bool reads;                      /* It also takes the kernel's news, and audits. */
    bool restores;                   /* The table may be new, and gets all connections. */
    bool ends_restoring; /* The sync table lacks none, so the rules needn't wait afterwards. */
    struct audited **services;
    size_t n_services;
    bool is_complete;      /* For audit_run(). */
    bool has_new_services; /* An audit clears it. */

    /* Results. */
    struct sync_table sync_table;
    bool has_more; /* The last reading has left some of the kernel's news. */
    bool has_audited;
    struct audit audit; /* The last one. */
    bool is_flooded;    /* At the last reading, MAP_FLOWS may have had no room for a connection. */
    uint64_t search_us; /* The CPU time of the last reading that even old connections cause. */

    /* Private. */
    struct maps maps;
    uint64_t table;  /* 0: what MAP_KEPT has is unknown. */
    int64_t written; /* Cursors of the sync table. */
    int64_t audited;
};

/* LOADER is borrowed. ERROR_IO. */
MUST_CHECK int round_init(struct round *round, struct loader *loader, struct error *error);

/* Forgets all connections, and frees all memory but SERVICES. ROUND can run again. */
void round_clear(struct round *round);

/* The next run that reads repairs what a failure has left. The errors are those of nfnetlink.h. */
MUST_CHECK int round_run(struct round *round, struct error *error);

#endif
