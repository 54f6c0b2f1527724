/* scratch.h - a temporary directory on which the engine runs while the state directory takes no writes.
 *
 * The engine can't load its log without writing beside it. The scratch directory has links to the files that
 * never change, and copies of the others. All that the engine stores there is discarded, so the node must
 * not vote, acknowledge an entry or lead. The functions block. */
#ifndef LBSTATE_NODE_SCRATCH_H
#define LBSTATE_NODE_SCRATCH_H

#include "node/state_dir.h"

/* Makes the directory PATH from the log in ORIGINAL, in place of an earlier one. ERROR_NOT_FOUND: that log
 * is empty, damaged or incomplete. Also the errors of state_dir_open() and engine_log_copy(). */
MUST_CHECK int scratch_open(const struct state_dir *original, const char *path,
                            struct state_dir *ret_scratch, struct error *error);

/* Removes the directory, and logs a failure. */
void scratch_close(struct state_dir *scratch);

/* The same for a directory that a killed process may have left at PATH. */
void scratch_remove(const char *path);

#endif
