/* wal.h - applies SQLite's write-ahead log to a database in memory, by the documented format ("The
 * WAL File Format"). Pure functions.
 *
 * In a log on disk, SQLite takes invalid frames for the end of the log. This log comes from the
 * engine's memory, which holds only whole transactions, so an invalid frame is an error. */
#ifndef LBSTATE_DB_WAL_H
#define LBSTATE_DB_WAL_H

#include "base/error.h"

#include <stddef.h>

/* A database file in memory. */
struct db_file {
    char *data; /* From malloc(). */
    size_t size;
};

/* The contents of a database's files. */
struct db_files {
    struct db_file database;
    char *log; /* Its write-ahead log; from malloc(). */
    size_t log_size;
};

/* Frees both files. FILES may be zeroed. */
void db_files_close(struct db_files *files);

/* Copies all pages of the log to DATABASE, as a checkpoint does. DATABASE's memory may move. SIZE 0:
 * there is no log, and DATABASE doesn't change. After an error DATABASE is unchanged, too.
 * ERROR_CORRUPT: a file is invalid, or the two don't belong together. ERROR_NO_MEMORY. The size has
 * no limit, because whatever was committed must load. */
MUST_CHECK int wal_apply(struct db_file *database, const void *log, size_t size,
                         struct error *error);

/* The pages of a database, which stay where they are. */
struct db_pages {
    const char **pages; /* From malloc(). NULL for a page that was never written. */
    size_t n_pages;
    size_t page_size; /* In bytes. */
};

/* Like wal_apply(), but copies no page: PAGES then points into LOG for the pages that it has. */
MUST_CHECK int wal_overlay(struct db_pages *pages, const void *log, size_t size,
                           struct error *error);

#endif
