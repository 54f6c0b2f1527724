/* disk_space.h - whether the file system of the state directory can take the engine's log. */
#ifndef LBSTATE_NODE_DISK_SPACE_H
#define LBSTATE_NODE_DISK_SPACE_H

#include "node/state_dir.h"

#include <stdint.h>

struct disk_space {
    uint64_t size;
    uint64_t free_size; /* For this user. 0 also if the inodes are used up. */
    bool is_read_only;
};

/* Blocks. ERROR_IO. */
MUST_CHECK int disk_space_measure(const struct state_dir *dir, struct disk_space *ret_space,
                                  struct error *error);

/* True: the engine can't allocate a segment. A disk that WAS_FULL needs room for two, so that the result
 * doesn't flap. */
bool disk_space_is_full(const struct disk_space *space, bool was_full);

/* True: less than 5 % is free. That limit is at least 32 MiB, and at most 1 GiB. */
bool disk_space_is_low(const struct disk_space *space);

#endif
