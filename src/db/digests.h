/* digests.h - the digests (image.h) that a database had after recent entries of Raft's log.
 *
 * Members apply an entry at different moments. With these records they can compare their databases
 * as of one entry while writes go on. The caller provides the lock. */
#ifndef LBSTATE_DB_DIGESTS_H
#define LBSTATE_DB_DIGESTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Commits that are remembered: some seconds at the highest rate. */
#define DB_DIGESTS_MAX 16384

/* Zeros: empty. */
struct db_digests {
    uint64_t last_index; /* The newest entry; 0: none. */

    /* Private. A ring with a record for each entry that changed the digest. */
    size_t n_added;
    struct db_digest {
        uint64_t index;
        uint64_t digest;
    } records[DB_DIGESTS_MAX];
};

/* Notes the digest after entry INDEX. The entries since the last call must have changed nothing. An
 * INDEX that isn't newer is ignored. */
void db_digests_add(struct db_digests *digests, uint64_t index, uint64_t digest);

/* Finds the digest after entry INDEX. False: that entry is too old, or too new. */
bool db_digests_find(const struct db_digests *digests, uint64_t index, uint64_t *ret_digest);

void db_digests_clear(struct db_digests *digests);

#endif
