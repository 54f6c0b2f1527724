/* Makes lbstated spoil the steps of db/vacuum.h: a moved page in the middle of a value that consists
 * of the letter 'w' loses its successor. With LBSTATE_TEST_UNCHECKED set, it also commits them. */
#include "db/vacuum.h"
#include "db/vacuum_check.h"

#include <stdlib.h>
#include <string.h>

int __real_db_vacuum_step(const struct page_map *map, uint32_t n_moves_max, struct buffer *ret_step,
                          struct error *error);
int __wrap_db_vacuum_step(const struct page_map *map, uint32_t n_moves_max, struct buffer *ret_step,
                          struct error *error);
int __real_db_vacuum_check(struct db_freelist *freelist, struct db_image *image,
                           const struct buffer *step, struct error *error);
int __wrap_db_vacuum_check(struct db_freelist *freelist, struct db_image *image,
                           const struct buffer *step, struct error *error);

int __wrap_db_vacuum_step(const struct page_map *map, uint32_t n_moves_max, struct buffer *ret_step,
                          struct error *error)
{
    const size_t page_size = db_image_page_size(map->image);
    const int rv = __real_db_vacuum_step(map, n_moves_max, ret_step, error);

    for (size_t at = sizeof(uint32_t); at < ret_step->size; at += sizeof(uint32_t) + page_size) {
        char *page = ret_step->data + at;

        if (memcmp(page + 4, "wwww", 4) == 0 && memcmp(page + page_size - 4, "wwww", 4) == 0) {
            memset(page, 0x7f, 4);
        }
    }
    return rv;
}

int __wrap_db_vacuum_check(struct db_freelist *freelist, struct db_image *image,
                           const struct buffer *step, struct error *error)
{
    return getenv("LBSTATE_TEST_UNCHECKED") != NULL
               ? ERROR_NONE
               : __real_db_vacuum_check(freelist, image, step, error);
}
