/* batch.h - the requests that the executor runs in one transaction, and its commit. */
#ifndef LBSTATE_STORE_BATCH_H
#define LBSTATE_STORE_BATCH_H

#include "db/recording.h"
#include "store/internal.h"
#include "store/request_ids.h"
#include "store/retention.h"
#include "store/vacuum.h"

/* One transaction; its requests are in store->batch. */
struct store_batch {
    struct worker *worker;
    struct db_tx tx;   /* On a copy first, then on the engine; or on the engine only. */
    bool on_copy;      /* TX is on the copy. */
    bool trusts_image; /* All its requests do. */
    bool revision_known;
    int64_t revision_before; /* The store's revision, set if REVISION_KNOWN, like the next. */
    int64_t revision;        /* The same after the requests that ran so far. */
    size_t n_logged;         /* Bytes that they added to the change log. */
    /* request_ids_hash() of each request that took a revision, from REVISION_BEFORE + 1 on. */
    uint32_t id_hashes[STORE_BATCH_MAX];

    /* Kept from batch to batch. */
    int64_t schema;       /* The version that the database has. */
    bool disk_full;       /* The last commit failed because the disk was full. */
    bool has_leftovers;   /* schema_clean() may have work. */
    bool disagreed;       /* The engine refused writes that succeeded on the copy: run the next
                           * batch on the engine. */
    struct db_conn *copy; /* NULL until it is needed. */
    struct db_recording recording;
    struct request_ids ids;
    uint64_t followed_number; /* The last image that IDS followed while another node led. */
    struct retention retention;
    struct vacuum vacuum;
};

/* Commits the transaction and answers its requests. ERROR_NONE: they are answered, or wait to be
 * run again at once. On an error they wait, and the executor should pause before the next
 * attempt. */
MUST_CHECK int batch_commit(struct store_batch *batch, struct error *error);

/* Puts all requests of the batch back at the front of the queue, in order. IN_DOUBT: their changes
 * may be committed. */
void batch_requeue(struct store_batch *batch, bool in_doubt);

/* True: a batch that failed with CODE may succeed if it is run again. CODE can also mean a lost
 * connection, so the caller must know that the batch isn't committed. */
bool batch_may_pass(int code);

/* -- tx_log.c -- */

/* Reads the store's revision, unless BATCH knows it. Errors of journal_get_revision(). */
MUST_CHECK int batch_load_revision(struct store_batch *batch, struct error *error);

/* Returns the error of store_tx_log() if TX has logged too much, or has lost a part of it. */
MUST_CHECK int store_tx_check_log(const struct store_tx *tx, struct error *error);

/* Stores the id of TX's request and what it has logged, after RUN has changed something.
 * ERROR_INTERNAL: RUN logged no change. ERROR_TOO_LARGE: its result is. */
MUST_CHECK int store_tx_record(struct store_tx *tx, struct error *error);

/* -- executor_schema.c. After an error the executor should pause. -- */

/* Starts serving, or calls store_fail(). Creates the schema first, or updates it as upgrade.h
 * says. Called each time this node becomes the leader. */
MUST_CHECK int executor_prepare(struct store_batch *batch, struct error *error);

/* Uses up the permit of store_update_schema(). False: there is no valid one. */
bool executor_take_permit(struct store_batch *batch, struct update_permit *ret_permit);

/* Updates the schema, unless a member has joined that PERMIT doesn't cover. */
MUST_CHECK int executor_update(struct store_batch *batch, const struct update_permit *permit,
                               struct error *error);

#endif
