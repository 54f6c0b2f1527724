#include "store/change_reader.h"

#include "db/copy.h"
#include "store/internal.h"
#include "store/journal.h"
#include "store/schema.h"

static const struct db_context context = DB_CONTEXT_BACKGROUND;

void change_reader_close(struct change_reader *reader)
{
    db_conn_close(reader->conn);
    reader->conn = NULL;
}

void change_reader_watch(struct change_reader *reader, void (*changed)(void *data), void *data)
{
    db_replica_watch(reader->store->replica, changed, data);
}

void change_reader_unwatch(struct change_reader *reader, void *data)
{
    db_replica_unwatch(reader->store->replica, data);
}

/* Releases the snapshot, which would keep old pages in memory. */
static void release(struct change_reader *reader)
{
    if (db_conn_broken(reader->conn)) { /* Out of memory. */
        change_reader_close(reader);
    } else {
        db_copy_move(reader->conn, NULL);
    }
}

static int read_position(struct change_reader *reader, struct db_tx *tx,
                         const struct db_snapshot *snapshot, struct error *error)
{
    struct change_position position;
    int rv;

    if (db_snapshot_number(snapshot) == reader->snapshot_number) {
        return ERROR_NONE;
    }
    rv = journal_get_position(tx, &position.revision, position.history, error);
    if (rv == ERROR_NONE && db_snapshot_lineage(snapshot) != reader->lineage) {
        rv = change_log_is_complete(tx, &reader->is_complete, error);
    }
    if (rv == ERROR_NONE) {
        reader->position = position;
        reader->snapshot_number = db_snapshot_number(snapshot);
        reader->lineage = db_snapshot_lineage(snapshot);
    }
    return rv;
}

/* Reads the position of SNAPSHOT, and a page unless RET_PAGE is NULL. */
static int read_snapshot(struct change_reader *reader, struct db_snapshot *snapshot, int64_t after,
                         struct arena *arena, struct change_page *ret_page, struct error *error)
{
    struct db_tx tx;
    int rv = ERROR_NONE;

    if (reader->conn == NULL) {
        rv = db_copy_open_snapshot(snapshot, reader->store->observer, &reader->conn, error);
    } else {
        db_copy_move(reader->conn, snapshot);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = db_tx_begin(&tx, reader->conn, DB_READ, &context, error);
    if (rv == ERROR_NONE) {
        rv = read_position(reader, &tx, snapshot, error);
        if (rv == ERROR_NONE && ret_page != NULL) {
            rv = change_log_read(&tx, after, arena, ret_page, error);
        }
        db_tx_rollback(&tx);
    }
    release(reader);
    return rv;
}

static int take_snapshot(struct change_reader *reader, struct db_snapshot **ret_snapshot,
                         struct error *error)
{
    int64_t schema = store_copy_version(reader->store);
    bool is_readable = schema >= SCHEMA_WITH_CHANGES && schema <= schema_of_program.version;

    *ret_snapshot = is_readable ? db_replica_take(reader->store->replica) : NULL;
    if (*ret_snapshot == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "This node has no copy of the change log");
    }
    return ERROR_NONE;
}

int change_reader_update(struct change_reader *reader, struct db_snapshot **ret_snapshot,
                         struct error *error)
{
    struct db_snapshot *snapshot;
    int rv = take_snapshot(reader, &snapshot, error);

    if (rv == ERROR_NONE && db_snapshot_number(snapshot) != reader->snapshot_number) {
        rv = read_snapshot(reader, snapshot, 0, NULL, NULL, error);
    }
    if (rv == ERROR_NONE && ret_snapshot != NULL) {
        *ret_snapshot = snapshot;
    } else {
        db_snapshot_unref(snapshot);
    }
    return rv;
}

int change_reader_read(struct change_reader *reader, int64_t after, struct arena *arena,
                       struct change_page *ret_page, struct error *error)
{
    struct db_snapshot *snapshot;
    int rv = take_snapshot(reader, &snapshot, error);

    if (rv == ERROR_NONE) {
        rv = read_snapshot(reader, snapshot, after, arena, ret_page, error);
    }
    db_snapshot_unref(snapshot);
    return rv;
}
