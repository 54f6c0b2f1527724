/* set_aside.h - replaces the engine's folder: by one without entries, so that the leader sends the
 * node a new copy of the database, or by one from the node's memory.
 *
 * The node keeps its id and its vote, which is safe because of engine/extensions/floor.h. The old
 * folder stays in the state directory as SET_ASIDE_PREFIX and the time. All functions block. Only
 * set_aside_find() and set_aside_rewrite() may be called while the engine runs. */
#ifndef LBSTATE_NODE_SET_ASIDE_H
#define LBSTATE_NODE_SET_ASIDE_H

#include "base/error.h"
#include "node/engine_log.h"
#include "node/state_dir.h"

#include <stdbool.h>

#define SET_ASIDE_PREFIX    "damaged-"
#define SET_ASIDE_NAME_SIZE 32

/* A further folder replaces the newest, so that failing hardware doesn't fill the disk. The oldest
 * stays, because the later ones may hold only what the node was sent. */
#define SET_ASIDE_MAX 3

/* True: the newest snapshot is damaged, and the end of the log can still be read. */
bool set_aside_would_repair(const struct state_dir *dir);

/* Sets the folder aside, and logs its new name. ERROR_CORRUPT: the end of the log can't be read, so
 * the node doesn't know what it has acknowledged. ERROR_IO, ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int set_aside(const struct state_dir *dir, struct error *error);

/* Like set_aside(), for a LOG whose end can't be read. Each committed entry that the node has ever
 * acknowledged must be within FLOOR. ERROR_IO, ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int set_aside_at(const struct state_dir *dir, const struct engine_log *log,
                            struct engine_floor floor, struct error *error);

/* Stores IMAGE and CONTENTS in a folder that replaces the engine's at the next start. After an error
 * nothing has changed. The errors of engine_log_write(). */
MUST_CHECK int set_aside_rewrite(const struct state_dir *dir,
                                 const struct engine_contents *contents,
                                 const struct db_image *image, struct error *error);

/* Completes or undoes what the functions above have begun. To be called when the state directory
 * is opened. ERROR_IO. */
MUST_CHECK int set_aside_finish(const struct state_dir *dir, struct error *error);

/* Sets *RET_IS_PENDING if the new copy hasn't arrived yet, and drops the part that has: it may hold
 * an old configuration by which the engine elects itself at its start. To be called before that
 * start. The errors of set_aside(). */
MUST_CHECK int set_aside_resume(const struct state_dir *dir, bool *ret_is_pending,
                                struct error *error);

/* RET_NEWEST gets the name of the newest folder that was set aside; "": there is none. ERROR_IO. */
MUST_CHECK int set_aside_find(const struct state_dir *dir, char ret_newest[SET_ASIDE_NAME_SIZE],
                              struct error *error);

#endif
