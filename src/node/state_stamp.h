/* state_stamp.h - tells a state directory from a copy of it.
 *
 * Each start makes an empty file anew, and records its inode and ctime. No copy can reproduce them.
 * A copy that is written over the original brings back the record of an earlier start. A rollback
 * of the whole file system can't be noticed. chown and chmod of the files look like a copy.
 *
 * These functions block. They only log a failure to write, because a member must start on a full
 * disk. */
#ifndef LBSTATE_NODE_STATE_STAMP_H
#define LBSTATE_NODE_STATE_STAMP_H

#include "base/error.h"
#include "node/state_dir.h"

#include <stdbool.h>

/* To be called before the engine starts. A copy stays one, also after a crash, until
 * state_stamp_renew() is called. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int state_stamp_check(const struct state_dir *dir, bool *ret_is_copy,
                                 struct error *error);

/* Gets a line of text that each start of lbstated changes, also of an earlier release. False: DIR
 * has none, because it is new, a copy, or damaged. */
#define STATE_STAMP_SIZE 96
bool state_stamp_get(const struct state_dir *dir, char ret_stamp[STATE_STAMP_SIZE]);

/* Makes DIR count as the original. */
void state_stamp_renew(const struct state_dir *dir);

#endif
