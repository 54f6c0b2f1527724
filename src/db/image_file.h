/* image_file.h - lets SQLite open an image as a database file.
 *
 * SQLite reads the pages in place; only the first is copied. A transaction may write; the changed
 * pages stay in SQLite's cache. It must be rolled back in the end: a commit fails with
 * SQLITE_READONLY. */
#ifndef LBSTATE_DB_IMAGE_FILE_H
#define LBSTATE_DB_IMAGE_FILE_H

#include "db/image.h"

#include <sqlite3.h>

/* Opens a connection to IMAGE, for one thread at a time. Returns SQLite's code. *RET_DB must be
 * closed in any case. The connection keeps no reference: IMAGE must outlive it, or the next
 * image_file_set(). */
int image_file_open(const struct db_image *image, sqlite3 **ret_db);

/* Makes the next transaction of DB, which has none open, use IMAGE. */
void image_file_set(sqlite3 *db, const struct db_image *image);

#define IMAGE_CHECK_SLOTS 128

/* What a connection has found since its last image_file_set(). */
struct image_check {
    bool is_damaged; /* It has read a page that has changed in memory. */

    /* Private. */
    uint64_t image_number;
    uint32_t checked[IMAGE_CHECK_SLOTS]; /* Numbers of pages. */
};

/* Makes DB, which has an image, check each page that it reads. CHECK must outlive DB. */
void image_file_check(sqlite3 *db, struct image_check *check);

#endif
