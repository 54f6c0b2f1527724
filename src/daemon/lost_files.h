/* lost_files.h - notices at the start that node.json, cluster.json or member.pem is lost.
 *
 * A new or standalone node lacks some of these files, so only the other files can show a loss. */
#ifndef LBSTATE_DAEMON_LOST_FILES_H
#define LBSTATE_DAEMON_LOST_FILES_H

#include "base/error.h"
#include "node/state_dir.h"

#include <stdbool.h>

/* Checks DIR before its engine starts. Writes a missing node.json if the other files tell its
 * content, and then sets *HAS_NEW_IDENTITY. Blocks. ERROR_CORRUPT: the node can't run; the message
 * names the file and the next step. ERROR_IO, ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int lost_files_check(const struct state_dir *dir, bool *has_new_identity,
                                struct error *error);

/* To be called when the engine has started, so that a later check can tell the loss of its files.
 * Blocks. A failure is only logged, because a member must start on a full disk. */
void lost_files_mark_started(const struct state_dir *dir);

#endif
