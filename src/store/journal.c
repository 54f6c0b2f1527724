#include "store/journal.h"

#include "base/clock.h"
#include "base/random.h"
#include "entity/store_journal.queries.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Rows that one pruning looks at. It occupies the engine's thread meanwhile. */
#define PRUNE_ROWS_MAX 4096

int journal_get_revision(struct db_tx *tx, int64_t *ret_revision, struct error *error)
{
    bool found = false;
    int rv = query_store_revision_get(tx, ret_revision, &found, error);

    return rv != ERROR_NONE || found
               ? rv
               : error_set(error, ERROR_CORRUPT, "The database has no revision");
}

int journal_set_revision(struct db_tx *tx, int64_t revision, struct error *error)
{
    return query_store_revision_set(tx, revision, error);
}

int journal_commit(struct db_conn *conn, const struct db_context *context,
                   const struct db_recording *recording, int64_t before, int64_t revision,
                   bool *ret_fits, enum db_outcome *ret_outcome, struct error *error)
{
    const struct bytes writes = {recording->writes.data, recording->writes.size};
    struct db_exec_result result = {.rows_affected = 0};
    int rv = query_store_revision_commit(conn, context, writes, revision, before, &result,
                                         ret_outcome, error);

    *ret_fits = rv != ERROR_NONE || result.rows_affected == 1;
    return rv;
}

int journal_get_history(struct db_tx *tx, char ret_history[STORE_HISTORY_SIZE], struct error *error)
{
    int64_t revision;

    return journal_get_position(tx, &revision, ret_history, error);
}

int journal_get_position(struct db_tx *tx, int64_t *ret_revision,
                         char ret_history[STORE_HISTORY_SIZE], struct error *error)
{
    struct store_position position = {.history = ""};
    struct arena arena = {0};
    int rv = query_store_revision_get_history(tx, &arena, &position, NULL, error);

    if (rv == ERROR_NONE && strlen(position.history) != STORE_HISTORY_SIZE - 1) {
        rv = error_set(error, ERROR_CORRUPT, "The database has no history");
    }
    if (rv == ERROR_NONE) {
        memcpy(ret_history, position.history, STORE_HISTORY_SIZE);
        *ret_revision = position.revision;
    }
    arena_close(&arena);
    return rv;
}

int journal_renew_history(struct db_tx *tx, struct error *error)
{
    char history[STORE_HISTORY_SIZE];
    bool has_history = false;
    uint64_t random[2];
    int rv = query_store_revision_has_history(tx, &has_history, error);

    if (!has_history) {
        return rv;
    }
    rv = random_bytes(random, sizeof random, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    snprintf(history, sizeof history, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
    return query_store_revision_renew_history(tx, history, error);
}

int journal_find_request(struct db_tx *tx, struct arena *arena, struct journal_request *request,
                         bool *ret_found, struct error *error)
{
    struct request_result row;
    int rv = query_store_requests_find(tx, request->revision, request->id, arena, &row, ret_found,
                                       error);

    if (rv == ERROR_NONE && *ret_found) {
        request->result = row.result;
        request->key_note = row.key_note.set ? row.key_note.value : NULL;
    }
    return rv;
}

int journal_add_request(struct db_tx *tx, const struct journal_request *request,
                        struct error *error)
{
    return query_store_requests_create(tx, request->id, request->revision, request->result,
                                       clock_wall_s(), request->key_note, request->is_short_lived,
                                       error);
}

int journal_prune(struct db_tx *tx, int64_t last, bool *ret_done, struct error *error)
{
    struct db_exec_result result;
    int rv = query_store_requests_prune(tx, last, PRUNE_ROWS_MAX, &result, error);

    if (rv == ERROR_NONE) {
        *ret_done = result.rows_affected < PRUNE_ROWS_MAX;
    }
    return rv;
}

int journal_prune_short_lived(struct db_tx *tx, int64_t last, int64_t *pruned, struct error *error)
{
    int64_t end = last;
    int rv =
        query_store_requests_find_end_of_part(tx, *pruned, last, PRUNE_ROWS_MAX, &end, NULL, error);

    if (rv == ERROR_NONE) {
        /* The range includes *PRUNED, whose id may have been the newest one last time. */
        rv = query_store_requests_prune_short_lived(tx, *pruned, end, error);
    }
    if (rv == ERROR_NONE) {
        *pruned = end;
    }
    return rv;
}
