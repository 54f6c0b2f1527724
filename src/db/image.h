/* image.h - the immutable state of a database after a commit, as pages in memory. Any number of
 * threads may read it, each with its own connection.
 *
 * A commit creates the next image, which shares all unchanged pages. So its cost depends on the
 * size of the change, and hardly on that of the database. */
#ifndef LBSTATE_DB_IMAGE_H
#define LBSTATE_DB_IMAGE_H

#include "db/wal.h"

#include <stdint.h>

struct db_image;

/* Takes ownership of the memory of FILES, also on errors. Returns an image with one reference.
 * ERROR_CORRUPT: FILES aren't a database and its log. ERROR_NO_MEMORY. */
MUST_CHECK int db_image_open(struct db_files *files, struct db_image **ret_image,
                             struct error *error);

/* Creates the image that follows IMAGE after a commit that wrote N_PAGES pages. PAGES has
 * their contents, NUMBERS their numbers in the file, from 1. IMAGE doesn't change.
 * ERROR_CORRUPT, ERROR_NO_MEMORY. */
MUST_CHECK int db_image_change(const struct db_image *image, const unsigned long *numbers,
                               const void *pages, size_t n_pages, struct db_image **ret_image,
                               struct error *error);

/* May be called on any thread. db_image_unref() accepts NULL, and frees the image with its
 * last reference. */
struct db_image *db_image_ref(struct db_image *image);
void db_image_unref(struct db_image *image);

/* In bytes. */
size_t db_image_page_size(const struct db_image *image);
size_t db_image_size(const struct db_image *image);
size_t db_image_used_size(const struct db_image *image); /* Without free pages. */

/* Returns page NUMBER, from 1. NULL: a free page that SQLite never wrote. Page 1 is changed in two
 * ways: it says that the database has no log, and it has a different change counter in each
 * image, so that SQLite notices when a connection moves to another image. */
const void *db_image_page(const struct db_image *image, size_t number);

/* Returns the first page of IMAGE after page NUMBER that it doesn't share with OTHER; 0: there is none.
 * NUMBER may be 0. Reads no page, and skips the shared ones in groups. */
size_t db_image_next_change(const struct db_image *image, const struct db_image *other,
                            size_t number);

/* Returns a checksum of all pages. It is equal on all members whose databases are, whatever their
 * engines and the ways by which they got the pages. A commit updates it from its own pages only. */
uint64_t db_image_digest(const struct db_image *image);

/* Returns the digest that an image of PAGES would have. PAGES includes page 1. */
uint64_t db_image_digest_of(const struct db_pages *pages);

/* True: DATA has the checksum with which page NUMBER went into the digest, or that page is past the
 * end. */
bool db_image_has_page(const struct db_image *image, size_t number, const void *data);

/* Copies page NUMBER to OUT, as a database with a write-ahead log has it. */
void db_image_copy_page(const struct db_image *image, size_t number, char *out);

/* Reads all pages. Returns the number of the first one that has changed in memory since it went into
 * the digest; 0: none has. */
size_t db_image_find_damage(const struct db_image *image);

/* Returns a number from 1 that no other image of this process has. Later ones have higher
 * numbers. */
uint64_t db_image_number(const struct db_image *image);

/* Returns the number of the oldest image from which this one follows by commits that didn't
 * change the schema. A database that is loaded as a whole begins a new lineage. */
uint64_t db_image_lineage(const struct db_image *image);

/* Returns SQLite's schema cookie, a number that changes whenever the schema does. */
uint32_t db_image_schema(const struct db_image *image);

#endif
