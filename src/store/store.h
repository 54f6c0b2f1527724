/* store.h - reads and changes the replicated database.
 *
 * A request is a transaction. The store runs it on one of its threads and reports the end on the
 * loop's thread:
 *
 *   writes      The executor takes up to STORE_BATCH_MAX waiting requests and runs them in one
 *               transaction, which is one Raft commit. Each has its own savepoint and its own
 *               answer: a request that fails leaves no trace and doesn't affect the others.
 *   reads       Several readers run each request in its own read transaction, on the newest
 *               image of this node's database (db/replica.h).
 *   long reads  Requests that compute for long or wait for their client also run on an image, on
 *               threads of their own, so that no other request waits for them.
 *
 * The caller embeds struct store_request at the start of its own struct, with the inputs and
 * outputs of its transaction. From store_submit() until DONE is called the request belongs to the
 * store. RUN may read inputs and write outputs, and must allocate in the arena that it is given.
 *
 * Every write is applied once, because it has an id. The database keeps the ids of committed
 * requests with their results for STORE_REQUEST_KEPT_S seconds. They are written in the same
 * transaction as the change. If the outcome of a request is lost, the store runs the request again,
 * finds its id, and answers with the stored result. */
#ifndef LBSTATE_STORE_STORE_H
#define LBSTATE_STORE_STORE_H

#include "base/arena.h"
#include "base/error.h"
#include "base/observer.h"
#include "base/queue.h"
#include "db/replica.h"
#include "db/tx.h"
#include "store/change.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define STORE_BATCH_MAX        256   /* Writes in one transaction. */
#define STORE_QUEUE_MAX        4096  /* Waiting requests of each kind. */
#define STORE_REQUEST_KEPT_S   600   /* Seconds for which request ids are kept. */
#define STORE_SHORT_LIVED_ID_S 60    /* The same for short-lived ids. */
#define STORE_REQUEST_ID_MAX   128   /* Bytes of an id. */
#define STORE_RESULT_SIZE_MAX  65536 /* Bytes of a result that is stored with an id. */
#define STORE_READERS          3     /* Threads for STORE_READ, and as many for STORE_READ_LOCAL. */
#define STORE_QUERIES_MAX      3     /* STORE_QUERY requests at once; others wait. */
#define STORE_LISTS_MAX        2     /* STORE_LIST requests at once; others wait. */
#define STORE_SHORT_RECORDS    1024  /* Records that a short read may read. */
#define STORE_STREAMS_MAX      4     /* STORE_STREAM requests at once; others wait. */

/* A batch that has run this long ends after the next write of a remote client. */
#define STORE_TURN_US UINT64_C(100000)

/* Bytes of the database from which writes that enlarge it are refused, by default. */
#define STORE_SIZE_LIMIT_DEFAULT (UINT64_C(1024) * 1024 * 1024)
/* Bytes of the change log that are kept, by default. */
#define STORE_LOG_SIZE_DEFAULT ((size_t)32 * 1024 * 1024)
/* Bytes of the changes and events of one request. They reach the engine in one message, with the
 * request's other writes and those of its batch. */
#define STORE_CHANGES_SIZE_MAX ((size_t)5 * 1024 * 1024)

/* Bytes of memory that SQLite may use for one query or stream: for sorting, joining and temporary
 * tables. */
#define STORE_QUERY_MEMORY_MAX ((size_t)128 * 1024 * 1024)
/* Bytes of a text, blob or row in a query: as much as the engine can send. */
#define STORE_QUERY_VALUE_MAX DB_MESSAGE_SIZE_MAX

struct rights;
struct store;
struct store_request;

/* The transaction of a request, passed to RUN. A write has a savepoint open in DB, whose answer is
 * outstanding: call db_tx_flush() before db_conn_exec_sql() or db_conn_query_sql() on its
 * connection. */
struct store_tx {
    struct db_tx *db;    /* For the generated functions. It has the version of the schema. */
    struct arena *arena; /* The request's own; its owner closes it. */
    /* Set by RUN: it has written what only this newer version may store, so its caller must not let
     * it succeed. 0: it hasn't. The store doesn't read it. */
    int64_t needed_schema;
    /* Of the client (rules/records/rights.h), for the transactions of records; the store doesn't read them.
     * NULL: no certificate limits the request. */
    const struct rights *rights;
    struct store_request *request; /* Private. */
    struct store_batch *batch;     /* Private: NULL in a read. */
    int64_t revision;              /* Private: 0 until store_tx_revision() was called. */
    size_t n_records;              /* Private: see store_tx_count(). */
    struct buffer changes;         /* Private. */
    struct buffer formers;         /* Private. */
    struct buffer events;          /* Private. */
    size_t n_events;               /* Private. */
    bool is_limited;               /* Private: see store_tx_limit(). */
    bool is_rationed;              /* Private: see store_tx_ration(). */
    unsigned unlimited_kinds;      /* Private: a bit for each kind of an unlimited change. */
};

/* The revision of this request's change: one more than that of the previous change. The first call
 * reserves it. A request that never calls this function must not change anything: the store's
 * revision stays, and the request's id isn't stored. A request that calls it must also call
 * store_tx_log(), or it fails with ERROR_INTERNAL. ERROR_INTERNAL in a read. */
MUST_CHECK int store_tx_revision(struct store_tx *tx, int64_t *ret_revision, struct error *error);

/* Adds CHANGE to the change log, under this request's revision, which it reserves if necessary.
 * ERROR_TOO_LARGE: the request exceeds STORE_CHANGES_SIZE_MAX. ERROR_NO_MEMORY. */
MUST_CHECK int store_tx_log(struct store_tx *tx, const struct change *change, struct error *error);

/* store_tx_revision() and store_tx_log() for a CHANGE_UNWATCHED. RET_REVISION may be NULL. */
MUST_CHECK int store_tx_unwatched(struct store_tx *tx, int64_t *ret_revision, struct error *error);

/* Subjects this write to the database's size limit (size_limit.h), although it logs no record. */
void store_tx_limit(struct store_tx *tx);

/* Counts this write against the quota of the history that its first project has (change_log.h). */
void store_tx_ration(struct store_tx *tx);

/* Adds an event of Incus to this request's revision. TEXT is one line of JSON with its line feed. It
 * is dropped if the request changes nothing. Errors as of store_tx_log(). */
MUST_CHECK int store_tx_log_event(struct store_tx *tx, const char *text, size_t size,
                                  struct error *error);

/* Returns what this request has logged so far. The result is valid until it logs more. */
struct changes store_tx_changes(const struct store_tx *tx);
/* The same without the first SIZE bytes, which an earlier call returned. */
struct changes store_tx_changes_since(const struct store_tx *tx, size_t size);

/* For reads only: db_image_lineage() of the image that TX reads. */
uint64_t store_tx_lineage(const struct store_tx *tx);

/* To be called by a transaction whose work grows with the number of records, for N_RECORDS more of
 * them. ERROR_BUSY, which RUN must return: the request is short, and would read more than
 * STORE_SHORT_RECORDS. */
MUST_CHECK int store_tx_count(struct store_tx *tx, size_t n_records, struct error *error);

enum store_kind {
    /* Sees all writes that were acknowledged before it was submitted. Served on the leader only. */
    STORE_READ,
    STORE_WRITE,
    /* Reads this node's own copy of the database, whichever member leads. So it works without a
     * majority, and may be behind the leader. request->revision becomes the revision of the copy; a
     * caller that needs only the revision submits a RUN that does nothing. ERROR_UNAVAILABLE: there
     * is no copy (nothing was replicated yet, or this node is a spare), or its schema is newer
     * than this program. */
    STORE_READ_LOCAL,
    /* These run on request->image, whichever member leads, until the request's deadline.
     * STORE_QUERY computes for long. STORE_REHEARSAL computes for a moment, on a thread of its own
     * so that it doesn't wait for queries. STORE_STREAM waits for a client that takes the output.
     * STORE_LIST reads many records; it doesn't wait for queries or streams.
     * The transaction's connection is a copy (db/copy.h) with the limits above: ERROR_TOO_LARGE
     * over them. */
    STORE_QUERY,
    STORE_REHEARSAL,
    STORE_STREAM,
    STORE_LIST,
};

/* Runs on a thread of the store. It may run more than once, each time from the start (after a lost
 * connection, for example), so it sets its outputs anew each time. */
typedef int (*store_run)(struct store_request *request, struct store_tx *tx, struct error *error);

/* Called once for each submitted request, on the loop's thread. */
typedef void (*store_done)(struct store_request *request);

struct store_request {
    /* Set by the caller before store_submit(). */
    void *data;
    enum store_kind kind;
    const char *name; /* For logs and metrics, such as "load_balancer_create"; a literal. */
    store_run run;
    store_done done;
    uint64_t deadline_us;   /* Monotonic. */
    int64_t min_revision;   /* STORE_READ_LOCAL: wait until the copy has this revision. */
    bool no_wait;           /* STORE_READ_LOCAL: don't wait for this node's first copy. */
    struct db_image *image; /* For the kinds that run on one; borrowed until DONE. */
    /* STORE_READ, STORE_READ_LOCAL: don't keep other reads waiting. A read of many records ends
     * with ERROR_BUSY, and IMAGE is then the caller's reference, for a STORE_LIST. */
    bool is_short;
    char id[STORE_REQUEST_ID_MAX + 1]; /* Writes only. Printable ASCII; "": the store makes one. */
    bool on_engine;   /* A write with statements that aren't part of the program: run it on the
                       * engine. */
    bool id_is_fresh; /* The id was never submitted before: no look-up needed. The store sets it for
                       * its own ids. */

    /* A write that changes nothing may be answered from the image, without asking the engine for its
     * revision. Its answer is then as fresh as that of a STORE_READ. */
    bool trusts_image;

    /* The id will be submitted only within STORE_SHORT_LIVED_ID_S after the change, and is then
     * deleted. Other ids are kept for STORE_REQUEST_KEPT_S. */
    bool id_is_short_lived;

    /* The same number for all requests of one remote client; 0: the client is local. Remote clients
     * get half of each queue. Their writes go to the back after STORE_TURN_US. */
    uint64_t client;

    /* Read-only in DONE. */
    struct error error;    /* Code ERROR_NONE: success. */
    int64_t revision;      /* Of the change, or of the database that was read; 0 on error. */
    uint64_t image_number; /* Of the image that a read runs on; also valid in RUN. */
    bool changed;          /* RUN changed something; if replayed, in an earlier attempt. */
    bool replayed;         /* The id was known: RUN's outputs aren't set, or belong to an earlier
                         * attempt and their memory is gone; there is only RESULT. */
    /* What the write logged, in ARENA. They aren't known if it changed nothing, or was replayed
     * and the log no longer has them. */
    struct changes changes;
    size_t n_events;    /* That the write logged, also in an attempt whose answer was lost. */
    struct arena arena; /* Holds RUN's outputs; the owner closes it after DONE. */

    /* RUN sets this text, in the arena, if the answer can't be made from the inputs alone. The
     * store keeps it with the id and returns it when the request is replayed. "" is returned as
     * NULL. Over STORE_RESULT_SIZE_MAX bytes the request fails with ERROR_TOO_LARGE. */
    const char *result;
    /* As RESULT, for the owner of an id that a client chose. It is lost before SCHEMA_WITH_CHANGES. */
    const char *key_note;

    /* Private. */
    struct store *store;
    struct queue outstanding; /* Used by the loop until DONE was called. */
    struct queue queue;       /* In the queue of its state (store/internal.h). */
    struct db_context context;
    atomic_bool canceled;
    int state;
    uint64_t lacking_us; /* Start of waiting for this node's first image; 0: not waiting. */
    unsigned breaks;     /* How often the connection broke while RUN ran. */
    bool id_is_new;      /* No COMMIT can have stored the id yet: no look-up needed. */
    bool in_doubt;       /* A COMMIT with this change may have been applied. */
};

struct store_options {
    uv_loop_t *loop;
    const char *engine_address; /* Of this node's engine. */
    struct db_replica *replica; /* Of this node's engine; outlives the store. */
    struct observer *observer;  /* May be NULL. */
    /* Bytes of the change log that this node keeps as the leader, up to half of SIZE_LIMIT;
     * 0: default. */
    size_t log_size;
    uint64_t size_limit;   /* Bytes of the database, while this node leads; 0: default. */
    bool keeps_free_pages; /* The database doesn't shrink while this node leads. */
    /* The database is a restored copy, so its next revisions may have been used before. When this
     * node leads, the store begins a new history before it serves. */
    bool is_restored;
    /* Called on the executor's thread when that history is committed, with the DATA of
     * store_open(). May block. Needed only with IS_RESTORED. */
    void (*on_new_history)(void *data);
};

/* Starts the threads. READY, which may be NULL, is called once on the loop, unless the store is
 * closed before. Its ERROR is NULL when the database is open, the schema is applied and requests
 * are served. Otherwise ERROR is the reason why that is impossible, such as a newer schema, and all
 * requests end with it. Requests that are submitted before READY wait. Without a leader or without
 * memory the store retries. If store_open() fails, its memory is freed in the loop's next turn. */
typedef void (*store_ready)(struct store *store, const struct error *error, void *data);
MUST_CHECK int store_open(const struct store_options *options, store_ready ready, void *data,
                          struct store **ret_store, struct error *error);

/* Zeroes REQUEST and sets no deadline. Call it before setting the fields, and again before
 * submitting the request again. */
void store_request_init(struct store_request *request);

/* DONE is never called before this function returns. DONE also reports a full queue or a closing
 * store (ERROR_UNAVAILABLE), and an id with characters that aren't allowed (ERROR_INVALID).
 *
 * A request ends at its deadline, whatever the engine does:
 *   ERROR_TIMEOUT          It waited or ran, and changed nothing.
 *   ERROR_UNKNOWN_OUTCOME  Its commit was not confirmed. To learn the outcome, submit it again with
 *                          the same id. */
void store_submit(struct store *store, struct store_request *request);

/* Returns the number of the image (db/image.h) that a read of KIND, STORE_READ or
 * STORE_READ_LOCAL, would run on now. So an earlier answer from that image is as good as a new
 * one. 0: there is none, or the read would have to wait. */
uint64_t store_image_number(struct store *store, enum store_kind kind);

/* Takes this node's newest image, for a later STORE_QUERY, STORE_REHEARSAL or STORE_STREAM:
 * store_take_image() is the RUN of a STORE_READ_LOCAL. */
struct store_image_request {
    struct store_request base;
    struct db_image *image; /* Output: the caller's reference; NULL: none. */
};
MUST_CHECK int store_take_image(struct store_request *request, struct store_tx *tx,
                                struct error *error);

/* Tells the store whether this node leads. While it doesn't, waiting and new STORE_READ and
 * STORE_WRITE requests end at once with ERROR_NOT_LEADER, and so does a request whose transaction
 * fails because leadership was lost. A write whose commit may have been applied ends with
 * ERROR_UNKNOWN_OUTCOME instead: submit it again, with its id, on the leader.
 *
 * Until the first call the store assumes that this node leads, as in a cluster of one, and retries
 * until the deadline. Only the leader applies the schema; on other members READY doesn't wait for
 * it. */
void store_set_leads(struct store *store, bool leads);

/* Makes the readers forget the results that they keep (db/memo.h), before their next request. */
void store_drop_results(struct store *store);

/* Cancels REQUEST. DONE is still called, soon but never before this function returns, with
 * ERROR_CANCELED if nothing was done. A COMMIT that is under way or got no answer isn't
 * stopped, but a write that it didn't apply isn't tried again. May be called until DONE was called. */
void store_cancel(struct store_request *request);

/* Rejects new requests with ERROR_UNAVAILABLE. Waiting and running requests get DRAIN_MS to finish;
 * then they are canceled (ERROR_CANCELED, or ERROR_UNKNOWN_OUTCOME if a COMMIT is under way).
 * CLOSED is called on the loop after the last DONE, when the threads have ended; an engine that
 * hangs delays it by some seconds at most. STORE is freed after CLOSED returns. */
typedef void (*store_closed)(void *data);
void store_close(struct store *store, unsigned drain_ms, store_closed closed, void *data);

/* The id of the history that the revisions belong to. A database that was created anew, restored,
 * or recovered from an incomplete log has another one. "" until this node has read it. */
#define STORE_HISTORY_SIZE 33
void store_history(struct store *store, char ret_history[STORE_HISTORY_SIZE]);

/* True: store_options.is_restored still applies. */
bool store_is_restored(struct store *store);

/* Ends store_options.is_restored without a new history, because another leader serves. False: it
 * had ended before. */
bool store_keep_history(struct store *store);

enum store_fill {
    STORE_FILL_LOW,
    STORE_FILL_HIGH, /* Near the limit: worth a warning. */
    STORE_FILL_FULL, /* Writes that enlarge the database end with ERROR_NO_SPACE. */
};

struct store_size {
    uint64_t size;  /* Bytes in use in this node's copy of the database; 0: it has none. */
    uint64_t limit; /* Bytes. */
    enum store_fill fill;
    uint64_t free; /* Bytes of its free pages, which take memory and disk space, too. */
    bool has_stopped_shrinking; /* A step of vacuum.h has failed its check on this node. */
};

/* May be called on any thread. */
struct store_size store_size(struct store *store);

struct store_metrics {
    uint64_t batches;        /* Committed. */
    uint64_t batch_requests; /* Writes in them. */
    uint64_t batch_largest;
    uint64_t reconnects;
    uint64_t replays;             /* Requests answered with the result stored with their id. */
    uint64_t unknown_outcomes;    /* Commits whose answer was lost. */
    uint64_t waiting_writes;      /* Now. */
    uint64_t waiting_reads;       /* Now. */
    uint64_t waiting_local_reads; /* Now. */
};
void store_metrics(struct store *store, struct store_metrics *ret_metrics);

#endif
