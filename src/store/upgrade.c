#include "store/upgrade.h"

#include "base/clock.h"
#include "db/copy.h"
#include "store/internal.h"
#include "store/schema.h"

#include <inttypes.h>
#include <stdio.h>

static int read_version(struct db_image *image, int64_t *ret_version, struct error *error)
{
    const struct db_context context = {.deadline_us = CLOCK_NEVER_US};
    struct db_conn *conn;
    int rv = db_copy_open_image(image, NULL, &conn, error);

    if (rv == ERROR_NONE) {
        rv = schema_get_version(conn, &context, ret_version, error);
        db_conn_close(conn);
    }
    return rv;
}

int64_t store_copy_version(struct store *store)
{
    struct store_upgrade *upgrade = &store->upgrade;
    struct db_image *image = db_replica_take(store->replica);
    struct error error;

    /* The loop can afford this read: it uses memory only, and happens once for each change of the
     * schema. After a failure the previous version stands until the next call. */
    if (image != NULL && db_image_schema(image) != upgrade->cookie &&
        read_version(image, &upgrade->copy_version, &error) == ERROR_NONE) {
        upgrade->cookie = db_image_schema(image);
    }
    db_image_unref(image);
    return upgrade->copy_version;
}

int64_t store_schema_version(struct store *store)
{
    const int64_t version = store_copy_version(store);
    const int64_t reported = store->upgrade.reports.version;

    return version > reported ? version : reported;
}

int store_read_now(struct store *store,
                   int (*read)(struct db_tx *tx, void *data, struct error *error), void *data,
                   struct error *error)
{
    const struct db_context context = DB_CONTEXT_BACKGROUND;
    struct db_image *image = db_replica_take(store->replica);
    struct db_conn **conn = &store->upgrade.conn;
    struct db_tx tx;
    int rv = ERROR_NONE;

    if (image == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "This node has no copy of the database");
    }
    if (*conn == NULL) {
        rv = db_copy_open_image(image, NULL, conn, error);
    } else {
        db_copy_move(*conn, image);
    }
    if (rv == ERROR_NONE) {
        rv = db_tx_begin(&tx, *conn, DB_READ, &context, error);
    }
    if (rv == ERROR_NONE) {
        rv = read(&tx, data, error);
        db_tx_rollback(&tx);
    }
    if (rv == ERROR_NONE && !db_conn_broken(*conn)) {
        db_copy_move(*conn, NULL);
    } else {
        db_conn_close(*conn);
        *conn = NULL;
    }
    db_image_unref(image);
    return rv;
}

void store_set_reports(struct store *store, const struct store_reports *reports)
{
    pthread_mutex_lock(&store->mutex);
    store->upgrade.reports = *reports;
    pthread_mutex_unlock(&store->mutex);
}

void store_update_schema(struct store *store, const struct update_permit *permit)
{
    pthread_mutex_lock(&store->mutex);
    store->upgrade.permit = *permit;
    pthread_cond_signal(&store->workers[EXECUTOR].wake_up);
    pthread_mutex_unlock(&store->mutex);
}

bool store_update_has_failed(struct store *store)
{
    uint64_t retry_us;

    pthread_mutex_lock(&store->mutex);
    retry_us = store->upgrade.retry_us;
    pthread_mutex_unlock(&store->mutex);
    return clock_monotonic_us() < retry_us;
}

/* Writes one sentence to the SIZE bytes of TEXT. May be called on any thread. */
static void explain(struct store *store, char *text, size_t size)
{
    const struct store_upgrade *upgrade = &store->upgrade;

    pthread_mutex_lock(&store->mutex);
    if (upgrade->reports.awaited[0] != '\0') {
        snprintf(text, size,
                 "The update to schema version %" PRId64
                 " waits until these members run the new version or are removed: %s",
                 schema_of_program.version, upgrade->reports.awaited);
    } else if (upgrade->failure.code != ERROR_NONE) {
        snprintf(text, size, "%.*s", (int)size - 1, upgrade->failure.message);
    } else if (upgrade->reports.left_s > 0) {
        const uint64_t minutes = (upgrade->reports.left_s + 59) / 60;

        snprintf(text, size,
                 "The update to schema version %" PRId64 " follows in %" PRIu64 " h %" PRIu64
                 " min, or when an administrator stores a new key or runs "
                 "`lbctl cluster update-schema`",
                 schema_of_program.version, minutes / 60, minutes % 60);
    } else {
        /* A leader of the previous release may be waiting for its day, on a schema that this
         * program doesn't serve. */
        snprintf(text, size,
                 "The update to schema version %" PRId64
                 " isn't complete yet. If that lasts, run `lbctl cluster update-schema`",
                 schema_of_program.version);
    }
    pthread_mutex_unlock(&store->mutex);
}

void store_get_upgrade_state(struct store *store, struct store_upgrade_state *ret_state)
{
    const int64_t version = store_schema_version(store);
    size_t used = 0;

    *ret_state = (struct store_upgrade_state){
        .version = version,
        .can_downgrade = version == schema_oldest_served(schema_of_program.version)};
    if (version == 0 || version >= schema_of_program.version) {
        return;
    }
    ret_state->left_s = store->upgrade.reports.left_s;
    if (ret_state->can_downgrade) {
        used = (size_t)snprintf(ret_state->text, sizeof ret_state->text,
                                "Each node can still return to the previous release. ");
    }
    explain(store, ret_state->text + used, sizeof ret_state->text - used);
}

/* Sets ERROR_UNAVAILABLE for SUBJECT, which needs a newer schema. */
static int refuse(struct store *store, const char *subject, struct error *error)
{
    char reason[ERROR_MESSAGE_SIZE];

    explain(store, reason, sizeof reason);
    return error_set(error, ERROR_UNAVAILABLE, "%s needs a newer schema than the cluster has. %s",
                     subject, reason);
}

int store_check_schema(struct store *store, struct error *error)
{
    int64_t version = store_schema_version(store);

    if (version > schema_of_program.version) {
        return schema_refuse_newer(&schema_of_program, version, ERROR_UNAVAILABLE, error);
    }
    /* Only the loop writes store->leads. */
    if (store->leads && version > 0 && version < schema_oldest_served(schema_of_program.version)) {
        return refuse(store, "As the leader, this member", error);
    }
    return ERROR_NONE;
}

int store_require_schema(struct store *store, int64_t version, struct error *error)
{
    return store_schema_version(store) >= version ? ERROR_NONE
                                                  : refuse(store, "The request", error);
}

int store_tx_require_schema(struct store_tx *tx, int64_t version, struct error *error)
{
    return tx->db->schema >= version ? ERROR_NONE
                                     : refuse(tx->request->store, "The request", error);
}
