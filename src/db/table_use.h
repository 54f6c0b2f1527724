/* table_use.h - which tables a statement reads and writes.
 *
 * SQLite reports them while it prepares the statement, including the tables of views, triggers and
 * foreign keys. A transaction that writes can thus keep results (memo.h) from tables that it hasn't
 * written to. Used by the thread of the connection. */
#ifndef LBSTATE_DB_TABLE_USE_H
#define LBSTATE_DB_TABLE_USE_H

#include <sqlite3.h>
#include <stdint.h>

/* Sets of tables, with a bit for each. Tables can share a bit, so a set may have too many tables,
 * but never too few. */
struct table_use {
    uint64_t reads;
    uint64_t writes;
};

#define TABLE_BITS 64

struct table_watch {
    /* Gets the tables of statements that are prepared; NULL: nobody asks. It must also be set while
     * a statement runs, because SQLite prepares it again after a change of the schema. */
    struct table_use *use;

    /* Private: hashes of the tables' names, by bit. Further tables share the last bit. */
    uint32_t hashes[TABLE_BITS - 1];
    unsigned n_hashes;
};

/* Makes DB report to WATCH, which is zeroed and outlives DB. Replaces the authorizer of DB. */
void table_watch_start(struct table_watch *watch, sqlite3 *db);

#endif
