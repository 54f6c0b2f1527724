/* removed.h - STATE_DIR/removed, the mark that keeps a removed member from starting.
 *
 * The file is empty after a removal by the leader. After a recovery it holds the id of the member
 * that continues without this one. All functions but removed_explain() block. */
#ifndef LBSTATE_DAEMON_REMOVED_H
#define LBSTATE_DAEMON_REMOVED_H

#include "base/error.h"
#include "node/state_dir.h"
#include "tunnel/tunnel.h"

#include <stdint.h>

/* Writes the mark. BY_ID: the member that continues; 0: the leader removed this one. ERROR_IO,
 * ERROR_NO_SPACE. */
MUST_CHECK int removed_mark(const struct state_dir *dir, uint64_t by_id, struct error *error);

/* Sets ERROR_FORBIDDEN with the reason for the mark and the ways to go on. */
int removed_explain(const struct state_dir *dir, struct directory_holder *holder, uint64_t by_id,
                    struct error *error);

/* ERROR_FORBIDDEN: DIR has the mark. If TUNNEL isn't NULL, first asks the member that the mark
 * names, for some seconds at most. If that member accepts this one's key again, as after an undone
 * recovery, the mark is deleted. Also the errors of state_file_read(). */
MUST_CHECK int removed_check(const struct state_dir *dir, struct directory_holder *holder,
                             struct tunnel *tunnel, struct error *error);

/* Deletes the mark. ERROR_NOT_FOUND: there is none. ERROR_IO. */
MUST_CHECK int removed_clear(const struct state_dir *dir, struct error *error);

#endif
