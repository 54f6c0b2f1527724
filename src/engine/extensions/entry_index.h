/* entry_index.h - the index that a leader writes into each entry with a transaction.
 *
 * The engine numbers the entries of an open segment by counting from the file before it. If that is
 * the wrong file, it applies them under other indexes, and nothing in its own formats shows that.
 *
 * The index takes the place of the transaction's id, which the engine sets to 0 and never reads. So
 * releases before 0.5.0 accept these entries, and their own have no index. Raft's empty entries and
 * its configurations have none either. Any thread may call these functions. */
#ifndef LBSTATE_ENGINE_ENTRY_INDEX_H
#define LBSTATE_ENGINE_ENTRY_INDEX_H

#include "engine/control.h"

#include <endian.h>
#include <stdint.h>
#include <string.h>

/* The second byte of an entry with a transaction. */
#define ENGINE_ENTRY_FRAMES 2

/* The first bytes of such an entry. entries.c has the rest. */
struct engine_entry_start {
    uint8_t format;
    uint8_t type;
    uint8_t unused[6];
    char filename[8];
    uint64_t index; /* Little-endian. */
};

/* DATA is the beginning of any entry, and has SIZE bytes. Returns 0 if it has no index. */
static inline uint64_t engine_entry_index(const void *data, size_t size)
{
    struct engine_entry_start start;

    if (size < sizeof start) {
        return 0;
    }
    memcpy(&start, data, sizeof start);
    return start.type == ENGINE_ENTRY_FRAMES &&
                   memcmp(start.filename, ENGINE_DATABASE, sizeof ENGINE_DATABASE) == 0
               ? le64toh(start.index)
               : 0;
}

/* DATA is an entry with a transaction. */
static inline void engine_set_entry_index(void *data, uint64_t index)
{
    index = htole64(index);
    memcpy((char *)data + offsetof(struct engine_entry_start, index), &index, sizeof index);
}

#endif
