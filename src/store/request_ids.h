/* request_ids.h - an index in memory from request ids to revisions, for the table store_requests,
 * which has no index on ids.
 *
 * Used by the executor's thread only. The index reads new rows of the table by itself, so it also
 * has the ids that other members wrote, and a follower keeps it up to date. Each hit is compared with the table, so the index may hold
 * ids that were deleted from the table. */
#ifndef LBSTATE_STORE_REQUEST_IDS_H
#define LBSTATE_STORE_REQUEST_IDS_H

#include "base/arena.h"
#include "base/error.h"
#include "db/tx.h"
#include "store/journal.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct request_id_slot {
    int64_t revision; /* 0: the slot is free. */
    uint32_t hash;
    bool is_short_lived;
};

/* To create an empty index, zero everything except the seed. */
struct request_ids {
    uint64_t seed; /* Random, so that clients can't choose ids with equal hashes. */
    struct request_id_slot *slots;
    size_t n_slots; /* A power of two. */
    size_t n_used;
    int64_t committed;          /* The store's revision when the current transaction began. */
    int64_t known;              /* All ids up to this revision are in SLOTS. */
    int64_t short_lived_pruned; /* Set by the owner: such ids up to this revision are deleted. */
};

uint32_t request_ids_hash(const struct request_ids *ids, const char *id);

/* To be called when a transaction begins on a database with REVISION. */
void request_ids_begin(struct request_ids *ids, int64_t revision);

/* Reads the ids that were added since the last call. request_ids_find() does this, too; calling it
 * more often keeps that short. ERROR_NO_MEMORY, and the errors of db_query(). */
MUST_CHECK int request_ids_follow(struct request_ids *ids, struct db_tx *tx, struct error *error);

/* request_ids_follow() for a node that doesn't lead. It also finds out which ids the leader has
 * pruned. */
MUST_CHECK int request_ids_follow_leader(struct request_ids *ids, struct db_tx *tx,
                                         struct error *error);

/* Looks for the id of REQUEST. If it is found, sets REQUEST's revision, and the fields that
 * journal_find_request() sets. Errors as above. */
MUST_CHECK int request_ids_find(struct request_ids *ids, struct db_tx *tx, struct arena *arena,
                                struct journal_request *request, bool *ret_found,
                                struct error *error);

void request_ids_close(struct request_ids *ids);

#endif
