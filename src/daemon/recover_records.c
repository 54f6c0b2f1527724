/* Changes the records so that they describe a cluster with this node only. */
#include "api/watch/history_item.h"
#include "base/clock.h"
#include "daemon/recover.h"
#include "db/tx.h"
#include "node/node.h"
#include "records/frontends/frontend_stmt.h"
#include "store/journal.h"
#include "store/change_log.h"
#include "store/schema.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* The engine may need some seconds to apply a long log. */
#define TIMEOUT_US (120 * UINT64_C(1000000))
#define PAUSE_NS   20000000L
#define STOP_MS    20000

static const struct db_stmt has_members = {
    .name = "recover.has_members",
    .sql = "SELECT COUNT(*) FROM sqlite_master WHERE name = 'cluster_members'",
    .n_columns = 1,
};

static struct frontend_stmt get_counts = {
    .template.name = "recover.get_counts",
    .template.sql = "SELECT (SELECT count(*) FROM networks) || ' networks'"
                    "{ || ', ' || (SELECT count(*) FROM $T) || ' $P';}",
    .template.n_columns = 1,
};

static const struct db_stmt delete_others = {
    .name = "recover.delete_others",
    .sql = "DELETE FROM cluster_members WHERE id <> ?",
    .n_params = 1,
};

static const struct db_stmt delete_tokens = {
    .name = "recover.delete_tokens",
    .sql = "DELETE FROM cluster_tokens",
};

static const struct db_stmt set_fingerprint = {
    .name = "recover.set_fingerprint",
    .sql = "UPDATE clusters SET fingerprint = ?",
    .n_params = 1,
};

/* The only member must be a voter, whatever its role was. */
static const struct db_stmt update_own = {
    .name = "recover.update_own",
    .sql = "UPDATE cluster_members SET key_pin = ?, next_key_pin = '', state = '',"
           " roles = CASE WHEN roles LIKE '%database-client%' THEN '[]' ELSE roles END,"
           " revision = ? WHERE id = ?",
    .n_params = 3,
};

/* Ids must never be reused, not even that of a member whose record is missing in the log. */
static const struct db_stmt raise_sequence = {
    .name = "recover.raise_sequence",
    .sql = "UPDATE sqlite_sequence SET seq = MAX(seq, ?) WHERE name = 'cluster_members'",
    .n_params = 1,
};

static const struct db_stmt get_own = {
    .name = "recover.get_own",
    .sql = "SELECT name, address, raft_address FROM cluster_members WHERE id = ?",
    .n_params = 1,
    .n_columns = 3,
};

struct work {
    uint64_t own_id;
    uint64_t highest_id;
    int64_t schema;
    char pin[PIN_TEXT_SIZE];
    char fingerprint[PIN_TEXT_SIZE];
    struct arena arena;
    struct recovered result;
};

/* Tells watchers that the recovery may have lost changes. */
static int log_reset(struct db_tx *tx, int64_t schema, int64_t revision, struct error *error)
{
    struct buffer reset = {0};
    int rv;

    change_encode(&reset, &(struct change){.type = CHANGE_RESET});
    if (buffer_failed(&reset)) {
        rv = error_no_memory(error);
    } else {
        const struct change_entry entry = {.revision = revision,
                                           .changes = {reset.data, reset.size}};

        rv = change_log_add(tx, schema, &entry, error);
    }
    buffer_close(&reset);
    return rv;
}

static int change_members(struct db_tx *tx, struct work *work, struct error *error)
{
    const struct db_value fingerprint[] = {db_text(work->fingerprint)};
    const struct db_value sequence[] = {db_integer((int64_t)work->highest_id)};
    const struct db_value own_id[] = {db_integer((int64_t)work->own_id)};
    struct db_value own[3];
    int rv = db_exec_deferred(tx, &delete_others, own_id, error);

    if (rv == ERROR_NONE) {
        rv = db_exec_deferred(tx, &delete_tokens, NULL, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_exec_deferred(tx, &set_fingerprint, fingerprint, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_exec_deferred(tx, &raise_sequence, sequence, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    work->result.revision++;
    own[0] = db_text(work->pin);
    own[1] = db_integer(work->result.revision);
    own[2] = db_integer((int64_t)work->own_id);
    rv = db_exec_deferred(tx, &update_own, own, error);
    if (rv == ERROR_NONE && work->schema >= SCHEMA_WITH_CHANGES) {
        rv = log_reset(tx, work->schema, work->result.revision, error);
    }
    return rv == ERROR_NONE ? journal_set_revision(tx, work->result.revision, error) : rv;
}

static int make_directory(struct db_tx *tx, struct work *work, struct error *error)
{
    const struct db_value params[] = {db_integer((int64_t)work->own_id)};
    struct directory_member *member;
    struct db_rows rows;
    int rv = db_query(tx, &get_own, params, &work->arena, &rows, error);

    if (rv != ERROR_NONE || rows.n_rows == 0) {
        return rv; /* A standalone node. */
    }
    rv = directory_new(1, 0, &work->result.directory, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    member = &work->result.directory->members[0];
    work->result.directory->revision = work->result.revision;
    snprintf(work->result.directory->fingerprint, PIN_TEXT_SIZE, "%s", work->fingerprint);
    member->id = work->own_id;
    pin_parse(work->pin, member->pin);
    snprintf(member->name, sizeof member->name, "%s", rows.values[0].bytes.data);
    snprintf(member->address, sizeof member->address, "%s", rows.values[1].bytes.data);
    snprintf(member->raft_address, sizeof member->raft_address, "%s", rows.values[2].bytes.data);
    return ERROR_NONE;
}

/* The time comes from the change log, because a stop of the engine changes the times of its files.
 * It stays unknown if the entry is missing or damaged: that must not prevent a recovery. */
static int read_time(struct db_tx *tx, struct work *work, struct error *error)
{
    struct recovered *result = &work->result;
    struct change_entry entry = {.revision = 0};
    struct history_author author = {.revision = 0};
    int rv = work->schema < SCHEMA_WITH_FORMERS
                 ? ERROR_NONE
                 : change_log_get_older(tx, result->records_revision, &work->arena, &entry, error);

    if (rv == ERROR_NONE && entry.revision != 0 && entry.revision == result->records_revision) {
        rv = history_author_read(&author, &entry, error);
    }
    if (rv == ERROR_NONE) {
        history_author_format_time(&author, result->changed_at, sizeof result->changed_at);
    }
    history_author_close(&author);
    return rv == ERROR_CORRUPT ? ERROR_NONE : rv;
}

static int change(struct db_tx *tx, struct work *work, struct error *error)
{
    struct db_rows rows;
    int rv = db_query(tx, &has_members, NULL, &work->arena, &rows, error);

    if (rv != ERROR_NONE || rows.values[0].integer == 0) {
        return rv; /* The database is empty. */
    }
    rv = journal_get_revision(tx, &work->result.revision, error);
    if (rv == ERROR_NONE) {
        rv = schema_read_version(tx, &work->schema, error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_query(tx, work->schema, &get_counts, NULL, &work->arena, &rows, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    work->result.records_revision = work->result.revision;
    snprintf(work->result.counts, sizeof work->result.counts, "%s", rows.values[0].bytes.data);
    rv = read_time(tx, work, error);
    if (rv == ERROR_NONE) {
        rv = change_members(tx, work, error);
    }
    if (rv == ERROR_NONE) {
        rv = journal_renew_history(tx, error);
    }
    return rv == ERROR_NONE ? make_directory(tx, work, error) : rv;
}

static int try_once(const char *address, const struct db_context *context, struct work *work,
                    struct error *error)
{
    const struct db_conn_options options = {.address = address};
    enum db_outcome outcome;
    struct db_conn *conn;
    struct db_tx tx;
    int rv = db_conn_open(&options, context, &conn, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = db_tx_begin(&tx, conn, DB_WRITE, context, error);
    if (rv == ERROR_NONE) {
        rv = change(&tx, work, error);
        if (rv == ERROR_NONE) {
            rv = db_tx_commit(&tx, &outcome, error);
        } else {
            db_tx_rollback(&tx);
        }
    }
    db_conn_close(conn);
    return rv;
}

/* Tries until the node leads, which needs only its own vote, and has applied its log. */
static int try_until(const struct node *node, struct work *work, struct error *error)
{
    const struct timespec pause = {.tv_nsec = PAUSE_NS};
    const struct db_context context = {.deadline_us = clock_monotonic_us() + TIMEOUT_US};
    int rv;

    for (;;) {
        directory_free(work->result.directory);
        work->result = (struct recovered){0};
        rv = try_once(node_address(node), &context, work, error);
        work->result.misfit_index = db_replica_report(node_replica(node), 0).misfit_index;
        if (work->result.misfit_index != 0) {
            return error_set(error, ERROR_CORRUPT, "Entry %" PRIu64 " doesn't fit the database",
                             work->result.misfit_index);
        }
        if (rv == ERROR_NONE || !error_may_retry((enum error_code)rv) ||
            clock_monotonic_us() >= context.deadline_us) {
            return rv;
        }
        nanosleep(&pause, NULL);
    }
}

int recover_records(const char *copy_dir, uint64_t own_id, const struct certificate *own,
                    uint64_t highest_id, struct recovered *ret_recovered, struct error *error)
{
    const struct node_options options = {
        .state_dir = copy_dir, .latency_ms = NODE_LATENCY_MS_MIN, .survives_misfit = true};
    struct work work = {.own_id = own_id, .highest_id = highest_id};
    uint8_t pin[PIN_SIZE];
    struct node *node;
    int rv = pin_make(work.fingerprint, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    certificate_pin(own, pin);
    pin_format(pin, work.pin);
    rv = node_start(&options, &node, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = try_until(node, &work, error);
    node_stop(node, STOP_MS);
    arena_close(&work.arena);
    if (rv != ERROR_NONE) {
        directory_free(work.result.directory);
        *ret_recovered = (struct recovered){.misfit_index = work.result.misfit_index};
        return rv;
    }
    *ret_recovered = work.result;
    return ERROR_NONE;
}
