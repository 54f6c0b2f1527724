#include "store/retention.h"

#include "base/clock.h"
#include "store/change_log.h"
#include "store/journal.h"
#include "store/schema.h"

#include <assert.h>
#include <string.h>

#define SECOND_US UINT64_C(1000000)

/* The log is pruned whenever it has grown by this part of its size. */
#define LOG_PARTS 16

void retention_note(struct retention *retention, int64_t revision, size_t logged, uint64_t now_us)
{
    struct retention_mark *marks = retention->marks;
    size_t n = retention->n_marks;

    retention->n_logged += logged;
    if (n > 0 && revision <= marks[n - 1].revision) {
        return;
    }
    if (n > 0 && now_us < marks[n - 1].time_us) {
        marks[n - 1].revision = revision;
        return;
    }
    if (n == sizeof retention->marks / sizeof *marks) {
        /* Pruning is late. The next mark covers the revisions of the oldest one. */
        memmove(marks, marks + 1, --n * sizeof *marks);
    }
    marks[n] = (struct retention_mark){now_us + RETENTION_STEP_S * SECOND_US, revision};
    retention->n_marks = n + 1;
}

static bool is_log_due(const struct retention *retention)
{
    return retention->n_logged >= retention->log_size / LOG_PARTS;
}

static uint64_t all_due_us(const struct retention *retention)
{
    return retention->n_marks == 0 ? CLOCK_NEVER_US
                                   : retention->marks[0].time_us + STORE_REQUEST_KEPT_S * SECOND_US;
}

/* Returns the oldest mark whose short-lived ids aren't deleted yet; NULL: there is none. */
static const struct retention_mark *next_short_lived(const struct retention *retention)
{
    for (size_t i = 0; i < retention->n_marks; i++) {
        if (retention->marks[i].revision > retention->short_lived_pruned) {
            return &retention->marks[i];
        }
    }
    return NULL;
}

uint64_t retention_due_us(const struct retention *retention)
{
    const struct retention_mark *mark = next_short_lived(retention);
    uint64_t all_us = all_due_us(retention);
    uint64_t short_lived_us =
        mark == NULL ? CLOCK_NEVER_US : mark->time_us + STORE_SHORT_LIVED_ID_S * SECOND_US;

    if (is_log_due(retention)) {
        return 0;
    }
    return short_lived_us < all_us ? short_lived_us : all_us;
}

static int prune_part(struct retention *next, struct db_tx *tx, uint64_t now_us,
                      struct error *error)
{
    const struct retention_mark *mark = next_short_lived(next);
    bool done = true;
    int rv = ERROR_NONE;

    if (is_log_due(next)) {
        if (tx->schema >= SCHEMA_WITH_CHANGES) {
            rv = change_log_prune(tx, next->log_size, &next->thinned, &done, error);
        }
        next->n_logged = done ? 0 : next->n_logged;
    } else if (now_us >= all_due_us(next)) {
        rv = journal_prune(tx, next->marks[0].revision, &done, error);
        if (done) {
            memmove(next->marks, next->marks + 1, --next->n_marks * sizeof *next->marks);
        }
    } else if (tx->schema >= SCHEMA_WITH_CHANGES) {
        assert(mark != NULL);
        rv = journal_prune_short_lived(tx, mark->revision, &next->short_lived_pruned, error);
    } else {
        assert(mark != NULL);
        next->short_lived_pruned = mark->revision;
    }
    return rv;
}

int retention_prune(struct retention *retention, struct db_conn *conn,
                    const struct db_context *context, int64_t schema, uint64_t now_us,
                    struct error *error)
{
    struct retention next = *retention;
    enum db_outcome outcome;
    struct db_tx tx;
    int rv;

    assert(now_us >= retention_due_us(retention));
    rv = db_tx_begin(&tx, conn, DB_WRITE, context, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    tx.schema = schema;
    rv = prune_part(&next, &tx, now_us, error);
    if (rv != ERROR_NONE) {
        db_tx_rollback(&tx);
        return rv;
    }
    rv = db_tx_commit(&tx, &outcome, error);
    if (rv == ERROR_NONE) {
        *retention = next;
    }
    return rv;
}
