/* change_log.h - the table store_changes: what each revision changed.
 *
 * A revision has one row, which is written in the transaction of its changes. So the rows are
 * consecutive and end with the store's revision. Only the oldest rows are ever deleted
 * (retention.h). Errors are those of db/tx.h. */
#ifndef LBSTATE_STORE_CHANGE_LOG_H
#define LBSTATE_STORE_CHANGE_LOG_H

#include "base/arena.h"
#include "base/error.h"
#include "db/tx.h"
#include "store/change.h"

#include <stdint.h>

/* Bytes of the entries on a page, without its first one. */
#define CHANGE_PAGE_SIZE        ((size_t)64 * 1024)
#define CHANGE_PAGE_ENTRIES_MAX 256

struct change_entry {
    int64_t revision;
    struct changes changes;
    /* Incus' events, as subscribers get them: JSON lines. No NUL need follow. */
    const char *events;
    size_t events_size;
};

/* Consecutive entries of the log. */
struct change_page {
    struct change_entry *entries;
    size_t n_entries;
};

/* Returns the bytes that ENTRY counts for in the size of the log, which is before compression. */
size_t change_entry_size(const struct change_entry *entry);

/* The write is deferred. On a copy, the transaction can't read the entry (db_exec_unread()). */
MUST_CHECK int change_log_add(struct db_tx *tx, const struct change_entry *entry,
                              struct error *error);

/* Reads the page that begins with revision AFTER + 1 into ARENA. The page
 * is empty if the log lacks that revision, because it is too old or too new. ERROR_CORRUPT. */
MUST_CHECK int change_log_read(struct db_tx *tx, int64_t after, struct arena *arena,
                               struct change_page *ret_page, struct error *error);

MUST_CHECK int change_log_has(struct db_tx *tx, int64_t revision, bool *ret_has,
                              struct error *error);

/* Gets the changes of REVISION, in ARENA. They aren't known if the log lacks them. */
MUST_CHECK int change_log_get(struct db_tx *tx, int64_t revision, struct arena *arena,
                              struct changes *ret_changes, struct error *error);

/* Finds out whether the log names every record that a request changes. It doesn't if an
 * administrator has added a trigger. The result is the same in a whole lineage of images. */
MUST_CHECK int change_log_is_complete(struct db_tx *tx, bool *ret_is_complete, struct error *error);

/* Deletes some of the oldest entries that aren't needed to keep the newest SIZE bytes. *RET_DONE:
 * there were none. */
MUST_CHECK int change_log_prune(struct db_tx *tx, size_t size, bool *ret_done, struct error *error);

#endif
