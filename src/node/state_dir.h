/* state_dir.h - the directory that holds all data of a node.
 *
 * Only its owner has access to it, because the engine's files hold every record. Only one process
 * at a time can use it. The lock that ensures this ends with the process. */
#ifndef LBSTATE_NODE_STATE_DIR_H
#define LBSTATE_NODE_STATE_DIR_H

#include "base/error.h"

#include <stdbool.h>

/* Names in the state directory that several source files use. */
#define ENGINE_FOLDER  "engine"       /* The engine's log and snapshots. */
#define IDENTITY_FILE  "node.json"    /* See identity.h. */
#define DIRECTORY_FILE "cluster.json" /* See tunnel/directory.h. */
#define LOCK_FILE      "lock"
#define MEMBER_MARK    "member" /* In ENGINE_FOLDER: the node has joined a cluster. */

#define MEMBER_KEY_FILE "member.pem" /* See tunnel/certificate.h. */

struct state_dir {
    char *path;  /* Absolute, without symbolic links. */
    int fd;      /* The directory, for openat(2) and fsync(2). */
    int lock_fd; /* Holds the lock while it is open. */
};

/* Creates PATH with mode 0700 if it is missing, and missing parents with the modes that umask
 * gives. Checks owner and mode, and locks the directory. To be closed with state_dir_close().
 * ERROR_CONFLICT: another process has locked the directory. ERROR_INVALID: PATH isn't a directory,
 * can't be created or used by this process, belongs to another user, or is open to others.
 * ERROR_IO, ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int state_dir_open(const char *path, struct state_dir *ret_dir, struct error *error);

/* Releases the lock. */
void state_dir_close(struct state_dir *dir);

/* Checks that the path still leads to the directory. ERROR_CORRUPT: it doesn't. */
MUST_CHECK int state_dir_check_path(const struct state_dir *dir, struct error *error);

/* True: the directory has a file, folder or link NAME. */
bool state_dir_has(const struct state_dir *dir, const char *name);

/* Creates the folder NAME with mode 0700 if it is missing. ERROR_IO, ERROR_NO_SPACE. */
MUST_CHECK int state_dir_make_folder(const struct state_dir *dir, const char *name,
                                     struct error *error);

/* Checks whether the folder NAME has entries. A missing folder counts as empty. ERROR_IO. */
MUST_CHECK int state_dir_folder_is_empty(const struct state_dir *dir, const char *name,
                                         bool *ret_empty, struct error *error);

/* Removes all files in the folder NAME, which may be missing. ERROR_IO: also if it has
 * subfolders. */
MUST_CHECK int state_dir_clear_folder(const struct state_dir *dir, const char *name,
                                      struct error *error);

#endif
