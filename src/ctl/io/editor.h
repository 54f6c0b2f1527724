/* editor.h - lets the user edit a text. */
#ifndef LBSTATE_CTL_EDITOR_H
#define LBSTATE_CTL_EDITOR_H

#include "ctl/ctl.h"

#define EDITOR_PATH_SIZE 4096

/* Writes TEXT to a new file in $TMPDIR or /tmp that only this user can read, and the file's name to
 * PATH. */
int editor_file(const char *text, size_t size, char path[EDITOR_PATH_SIZE],
                struct lbstate_error *error);

/* Runs $VISUAL, $EDITOR, editor(1) or vi(1) on the file, in this process's terminal, and waits for its
 * end. RET_IS_CHANGED: the file no longer has ORIGINAL, or can't be read. */
int editor_run(const char *path, const char *original, bool *ret_is_changed,
               struct lbstate_error *error);

#endif
