/* freelist.h - the free pages of a database, kept from one image to the next. Only the first image
 * has its whole freelist read. Afterwards the cost is that of the trunks that have changed.
 *
 * This is a part of vacuum_check.h, so it must use nothing of page_map.h and vacuum.c. A list belongs
 * to one thread at a time. */
#ifndef LBSTATE_DB_FREELIST_H
#define LBSTATE_DB_FREELIST_H

#include "db/image.h"

/* To create it, zero it. All fields are private. */
struct db_freelist {
    struct db_image *image;         /* A reference; NULL: the list is empty. */
    struct freelist_entry *entries; /* By the numbers of the pages, from 1. */
    uint32_t n_entries;             /* At least the image's pages. */

    /* Totals of page 1 and the trunks. */
    int64_t n_listed;
    int64_t n_wrong;      /* Malformed trunks and numbers, and entries that are listed wrongly. */
    int64_t n_descending; /* Trunks whose successor has no higher number. */
};

/* A page that a step would write. */
struct db_written_page {
    uint32_t number;
    const uint8_t *data;
    bool is_used; /* Afterwards it is a page of a table or index. */
};

/* Makes LIST that of IMAGE. After an error LIST is empty.
 * ERROR_CORRUPT: the freelist is malformed. ERROR_NO_MEMORY. */
MUST_CHECK int db_freelist_update(struct db_freelist *list, struct db_image *image,
                                  struct error *error);

/* Empties LIST. */
void db_freelist_close(struct db_freelist *list);

/* NUMBER is that of a page of the list's image. */
bool db_freelist_has(const struct db_freelist *list, uint32_t number);

/* Checks the freelist that the image would have with the N_WRITTEN pages WRITTEN, if it ended after
 * page LAST. It must list each free page once that is neither cut off nor used, and no other page.
 * Its trunks must ascend, and include each written page that isn't used.
 * WRITTEN is sorted by number, begins with page 1, and has no page after LAST. LIST doesn't change.
 * ERROR_CORRUPT. ERROR_NO_MEMORY, after which LIST is empty. */
MUST_CHECK int db_freelist_check_step(struct db_freelist *list,
                                      const struct db_written_page *written, size_t n_written,
                                      uint32_t last, struct error *error);

/* Returns page NUMBER of the sorted pages WRITTEN. NULL: it isn't among them. */
struct db_written_page *db_written_page_find(const struct db_written_page *written,
                                             size_t n_written, uint32_t number);

#endif
