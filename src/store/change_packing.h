/* change_packing.h - compresses an entry of the change log, to about a quarter.
 *
 * Each byte of the log goes through Raft, into snapshots and into the memory of every member. Most
 * of an entry is names of fields. Pure functions. */
#ifndef LBSTATE_STORE_CHANGE_PACKING_H
#define LBSTATE_STORE_CHANGE_PACKING_H

#include "base/buffer.h"

/* Appends the compressed form of the two texts, one after the other, to OUT, which records a lack
 * of memory. Together they have at most 1 GiB. */
void change_pack(struct buffer *out, const char *first, size_t first_size, const char *second,
                 size_t second_size);

/* Writes SIZE bytes to OUT. False: PACKED is damaged, or was made from another size. */
bool change_unpack(const char *packed, size_t packed_size, char *out, size_t size);

#endif
