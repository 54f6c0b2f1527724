/* Changes the records so that they describe a cluster with this node only. */
#include "api/watch/history_item.h"
#include "base/clock.h"
#include "daemon/recover.h"
#include "db/tx.h"
#include "entity/cluster_member.queries.h"
#include "entity/holdings.queries.h"
#include "node/node.h"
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

struct work {
    uint64_t own_id;
    uint64_t highest_id;
    char pin[PIN_TEXT_SIZE];
    char fingerprint[PIN_TEXT_SIZE];
    struct arena arena;
    struct recovered result;
};

/* Tells watchers that the recovery may have lost changes. */
static int log_reset(struct db_tx *tx, int64_t revision, struct error *error)
{
    struct buffer reset = {0};
    int rv;

    change_encode(&reset, &(struct change){.type = CHANGE_RESET});
    if (buffer_failed(&reset)) {
        rv = error_no_memory(error);
    } else {
        const struct change_entry entry = {.revision = revision,
                                           .changes = {reset.data, reset.size}};

        rv = change_log_add(tx, &entry, error);
    }
    buffer_close(&reset);
    return rv;
}

static int change_members(struct db_tx *tx, struct work *work, struct error *error)
{
    int rv = query_recover_delete_others(tx, (int64_t)work->own_id, error);

    if (rv == ERROR_NONE) {
        rv = query_recover_delete_tokens(tx, error);
    }
    if (rv == ERROR_NONE) {
        rv = query_recover_set_fingerprint(tx, work->fingerprint, error);
    }
    if (rv == ERROR_NONE) {
        rv = query_recover_raise_sequence(tx, (int64_t)work->highest_id, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    work->result.revision++;
    rv = query_recover_update_own(tx, (int64_t)work->own_id, work->pin, work->result.revision,
                                  error);
    if (rv == ERROR_NONE && tx->schema >= SCHEMA_WITH_CHANGES) {
        rv = log_reset(tx, work->result.revision, error);
    }
    return rv == ERROR_NONE ? journal_set_revision(tx, work->result.revision, error) : rv;
}

static int make_directory(struct db_tx *tx, struct work *work, struct error *error)
{
    struct directory_member *member;
    struct own_member own;
    bool found = false;
    int rv = query_recover_get_own(tx, (int64_t)work->own_id, &work->arena, &own, &found, error);

    if (!found) {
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
    snprintf(member->name, sizeof member->name, "%s", own.name);
    snprintf(member->address, sizeof member->address, "%s", own.address);
    snprintf(member->raft_address, sizeof member->raft_address, "%s", own.raft_address);
    return ERROR_NONE;
}

/* The time comes from the change log, because a stop of the engine changes the times of its files.
 * It stays unknown if the entry is missing or damaged: that must not prevent a recovery. */
static int read_time(struct db_tx *tx, struct work *work, struct error *error)
{
    struct recovered *result = &work->result;
    struct change_entry entry = {.revision = 0};
    struct history_author author = {.revision = 0};
    int rv = tx->schema < SCHEMA_WITH_FORMERS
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
    bool has_tables = false;
    const char *counts;
    int rv = query_recover_has_members(tx, &has_tables, error);

    if (!has_tables) {
        return rv; /* The database is empty. */
    }
    rv = journal_get_revision(tx, &work->result.revision, error);
    if (rv == ERROR_NONE) {
        rv = schema_read_version(tx, &tx->schema, error);
    }
    if (rv == ERROR_NONE) {
        rv = query_recover_get_counts(tx, &work->arena, &counts, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    work->result.records_revision = work->result.revision;
    snprintf(work->result.counts, sizeof work->result.counts, "%s", counts);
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
