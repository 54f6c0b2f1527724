/* recovery.h - makes one node the whole cluster after a majority is lost for good.
 *
 * All changes are made to a copy in STATE_DIR/recovery. The copy is a complete state directory, so
 * a node can be started on it to examine the data. The original stays unchanged until
 * recovery_commit() replaces it with the copy and moves it to a backup folder. If the process dies
 * before the commit, the next start removes the copy. If it dies during the commit, the next start
 * completes it.
 *
 * An undo is the same exchange, with the backup as the copy. */
#ifndef LBSTATE_NODE_RECOVERY_H
#define LBSTATE_NODE_RECOVERY_H

#include "base/error.h"
#include "node/engine_log.h"
#include "node/identity.h"
#include "node/state_dir.h"

#define RECOVERY_FOLDER "recovery"

/* A file with the abandoned members (daemon/former.h). It is written to the
 * copy and becomes part of the state directory with the commit. */
#define RECOVERY_FORMER_FILE "former.json"

/* The member's key at the recovery, which the abandoned members know. Written like that file. */
#define RECOVERY_KEY_FILE "former.pem"

/* Size of the name of the backup: a folder in the state directory that holds the original. */
#define RECOVERY_BACKUP_SIZE 64

/* Makes the copy, replacing an earlier one. The copy holds the usable part of the engine's folder,
 * according to LOG, the result of engine_log_read(). Its only server in Raft is IDENTITY. ERROR_IO,
 * ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int recovery_prepare(const struct state_dir *dir, const struct identity *identity,
                                const struct engine_log *log, struct error *error);

/* Replaces the original with the copy, which must not be in use. RET_BACKUP gets the name of the
 * folder in the state directory that holds the original. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int recovery_commit(const struct state_dir *dir, char ret_backup[RECOVERY_BACKUP_SIZE],
                               struct error *error);

/* Completes an interrupted commit, or removes a copy that wasn't committed. To be called at each
 * start. ERROR_CORRUPT: the file that marks a commit is invalid. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
int recovery_finish(const struct state_dir *dir, struct error *error);

/* Like recovery_finish(). If that completes an undo, RET_KEPT gets what recovery_undo() would have
 * returned; else "". */
MUST_CHECK int recovery_finish_undo(const struct state_dir *dir,
                                    char ret_kept[RECOVERY_BACKUP_SIZE], struct error *error);

/* Finds the backup of the newest recovery. ERROR_NOT_FOUND: there is none. ERROR_IO. */
MUST_CHECK int recovery_find_backup(const struct state_dir *dir,
                                    char ret_backup[RECOVERY_BACKUP_SIZE], struct error *error);

/* Replaces the current state with BACKUP. To be called after recovery_finish(). RET_KEPT gets the name
 * of the folder with the replaced state, which is a complete state directory without former members.
 * ERROR_IO, ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int recovery_undo(const struct state_dir *dir, const char *backup,
                             char ret_kept[RECOVERY_BACKUP_SIZE], struct error *error);

#endif
