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

/* Releases the image, which would keep old pages in memory. */
static void release(struct change_reader *reader)
{
    if (db_conn_broken(reader->conn)) { /* Out of memory. */
        change_reader_close(reader);
    } else {
        db_copy_move(reader->conn, NULL);
    }
}

static int read_position(struct change_reader *reader, struct db_tx *tx,
                         const struct db_image *image, struct error *error)
{
    struct change_position position;
    int rv;

    if (db_image_number(image) == reader->image_number) {
        return ERROR_NONE;
    }
    rv = journal_get_position(tx, &position.revision, position.history, error);
    if (rv == ERROR_NONE && db_image_lineage(image) != reader->lineage) {
        rv = change_log_is_complete(tx, &reader->is_complete, error);
    }
    if (rv == ERROR_NONE) {
        reader->position = position;
        reader->image_number = db_image_number(image);
        reader->lineage = db_image_lineage(image);
    }
    return rv;
}

/* Reads the position of IMAGE, and calls READ unless it is NULL. */
static int read_image(struct change_reader *reader, struct db_image *image,
                      int (*read)(struct db_tx *tx, void *data, struct error *error), void *data,
                      struct error *error)
{
    struct db_tx tx;
    int rv = ERROR_NONE;

    if (reader->conn == NULL) {
        rv = db_copy_open_image(image, reader->store->observer, &reader->conn, error);
    } else {
        db_copy_move(reader->conn, image);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = db_tx_begin(&tx, reader->conn, DB_READ, &context, error);
    if (rv == ERROR_NONE) {
        rv = read_position(reader, &tx, image, error);
        if (rv == ERROR_NONE && read != NULL) {
            rv = read(&tx, data, error);
        }
        db_tx_rollback(&tx);
    }
    release(reader);
    return rv;
}

static int take_image(struct change_reader *reader, struct db_image **ret_image,
                      struct error *error)
{
    int64_t schema = store_copy_version(reader->store);
    bool is_readable = schema >= SCHEMA_WITH_CHANGES && schema <= schema_of_program.version;

    *ret_image = is_readable ? db_replica_take(reader->store->replica) : NULL;
    if (*ret_image == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "This node has no copy of the change log");
    }
    return ERROR_NONE;
}

int change_reader_update(struct change_reader *reader, struct db_image **ret_image,
                         struct error *error)
{
    struct db_image *image;
    int rv = take_image(reader, &image, error);

    if (rv == ERROR_NONE && db_image_number(image) != reader->image_number) {
        rv = read_image(reader, image, NULL, NULL, error);
    }
    if (rv == ERROR_NONE && ret_image != NULL) {
        *ret_image = image;
    } else {
        db_image_unref(image);
    }
    return rv;
}

int change_reader_run(struct change_reader *reader,
                      int (*read)(struct db_tx *tx, void *data, struct error *error), void *data,
                      struct error *error)
{
    struct db_image *image;
    int rv = take_image(reader, &image, error);

    if (rv == ERROR_NONE) {
        rv = read_image(reader, image, read, data, error);
    }
    db_image_unref(image);
    return rv;
}

struct page_read {
    int64_t after;
    struct arena *arena;
    struct change_page *page;
};

static int read_page(struct db_tx *tx, void *data, struct error *error)
{
    const struct page_read *r = data;

    return change_log_read(tx, r->after, r->arena, r->page, error);
}

int change_reader_read(struct change_reader *reader, int64_t after, struct arena *arena,
                       struct change_page *ret_page, struct error *error)
{
    return change_reader_run(reader, read_page, &(struct page_read){after, arena, ret_page}, error);
}
