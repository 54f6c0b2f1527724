/* folder.h - writes the files of lbctl's folder, which client/saved.h finds and reads. Only the user
 * may read what is created there.
 *
 * A NAME is relative to the folder. The errors are LBSTATE_INVALID: the environment names no folder;
 * LBSTATE_REFUSED: an error of the file system; LBSTATE_NO_MEMORY. */
#ifndef LBSTATE_CTL_FOLDER_H
#define LBSTATE_CTL_FOLDER_H

#include "base/buffer.h"
#include "lbstate/lbstate.h"

/* Writes the path of NAME, with a NUL, to the empty RET_PATH, for buffer_close() also after an error. */
int folder_path(const char *name, struct buffer *ret_path, struct lbstate_error *error);

/* False also if the user can't look into the folder. */
bool folder_has(const char *name);

/* Replaces the file atomically by TEXT and a line feed, and creates the folders above it. */
int folder_write(const char *name, const char *text, struct lbstate_error *error);

/* It is no error if the file doesn't exist. */
int folder_remove(const char *name, struct lbstate_error *error);

/* Creates the folder, and waits until no other process has its lock. Closing *RET_FD releases it. */
int folder_lock(int *ret_fd, struct lbstate_error *error);

/* What a user does if lbctl's certificate can't be used any more. */
#define FOLDER_HINT_TO_RENEW                                                                       \
    "For a new one, delete client.crt and client.key in lbctl's folder, and add each remote "      \
    "again "                                                                                       \
    "with a new token"

#endif
