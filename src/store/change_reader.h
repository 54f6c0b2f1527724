/* change_reader.h - reads the change log of this node's replica, on the loop.
 *
 * A page is small and in memory, so the loop can afford the read. A thread would add two wake-ups
 * to the delay of each notification. */
#ifndef LBSTATE_STORE_CHANGE_READER_H
#define LBSTATE_STORE_CHANGE_READER_H

#include "store/change_log.h"
#include "store/store.h"

/* A state of the database. */
struct change_position {
    int64_t revision;
    char history[STORE_HISTORY_SIZE];
};

/* To create a reader, zero everything except STORE, which is borrowed. */
struct change_reader {
    struct store *store;
    struct db_conn *conn; /* Private. */

    /* Read-only: of the last image that was read. */
    uint64_t image_number;
    uint64_t lineage;
    bool is_complete; /* See change_log_is_complete(). */
    struct change_position position;
};

void change_reader_close(struct change_reader *reader);

/* CHANGED is called after each change of the replica, on the engine's thread, until
 * change_reader_unwatch() has returned. */
void change_reader_watch(struct change_reader *reader, void (*changed)(void *data), void *data);
void change_reader_unwatch(struct change_reader *reader, void *data);

/* Sets reader->position to that of the newest image. If RET_IMAGE isn't NULL, it gets a
 * reference to that image. ERROR_UNAVAILABLE: this node has no replica with a change log. Errors
 * of db/tx.h. */
MUST_CHECK int change_reader_update(struct change_reader *reader, struct db_image **ret_image,
                                    struct error *error);

/* change_reader_update() and READ, on the same image. READ must be short. Its TX has DB_SCHEMA_NEWEST,
 * so it runs only statements that are the same on each served schema. */
MUST_CHECK int change_reader_run(struct change_reader *reader,
                                 int (*read)(struct db_tx *tx, void *data, struct error *error),
                                 void *data, struct error *error);

/* change_reader_update() and change_log_read(), on the same image. */
MUST_CHECK int change_reader_read(struct change_reader *reader, int64_t after, struct arena *arena,
                                  struct change_page *ret_page, struct error *error);

#endif
