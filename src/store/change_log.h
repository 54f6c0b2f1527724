/* change_log.h - the table store_changes: what each revision changed.
 *
 * A revision has one row, which is written in the transaction of its changes. So the newest rows
 * are consecutive and end with the store's revision. Only old rows are deleted (retention.h).
 *
 * A user's write has events. An entry without any is "routine": a move of an address, for example.
 * A tenant's entry counts in the *quota* of its project. Routine entries, the entries of each
 * project, and all others displace only their own kind, so the older part of the log has gaps.
 * Errors are those of db/tx.h. */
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

/* The quota of a project is the size of the log divided by this. */
#define CHANGE_QUOTA_DIVISOR 16

struct change_entry {
    int64_t revision;
    struct changes changes;
    /* Incus' events, as subscribers get them: JSON lines. No NUL need follow. */
    const char *events;
    size_t events_size;
    /* Of the functions that read, only change_log_get_older() sets these two. */
    struct changes formers; /* See change_former.h. Empty if they weren't kept. */
    int64_t logged_at_s;    /* Of a routine entry: seconds since 1970; 0: unknown. */
    /* Only for change_log_add(): the project of a tenant's entry, or NULL. Needs SCHEMA_WITH_QUOTAS. */
    const char *project;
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

/* Gets the newest entry up to REVISION, in ARENA. Its revision is 0 if there is none. Needs
 * SCHEMA_WITH_FORMERS. ERROR_CORRUPT. */
MUST_CHECK int change_log_get_older(struct db_tx *tx, int64_t revision, struct arena *arena,
                                    struct change_entry *ret_entry, struct error *error);

/* *RET_REVISION is 0 if the log is empty. */
MUST_CHECK int change_log_find_oldest(struct db_tx *tx, int64_t *ret_revision, struct error *error);

/* Finds out whether the log names every record that a request changes. It doesn't if an
 * administrator has added a trigger. The result is the same in a whole lineage of images. */
MUST_CHECK int change_log_is_complete(struct db_tx *tx, bool *ret_is_complete, struct error *error);

/* Deletes some of the entries that aren't among the newest SIZE bytes. An administrator's entry
 * stays until SIZE bytes of such entries are newer. So does a tenant's, while it is within its
 * project's quota. Before SCHEMA_WITH_FORMERS none stays. *RET_DONE: there were none. No routine
 * entry up to the revision *THINNED is left; it is 0 in the first call. */
MUST_CHECK int change_log_prune(struct db_tx *tx, size_t size, int64_t *thinned, bool *ret_done,
                                struct error *error);

#endif
