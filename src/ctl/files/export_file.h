/* export_file.h - a file that is replaced only by a complete new one. */
#ifndef LBSTATE_CTL_EXPORT_FILE_H
#define LBSTATE_CTL_EXPORT_FILE_H

#include "ctl/ctl.h"

struct export_file {
    FILE *out; /* For the caller's text. */

    /* Private. */
    char *path;      /* Without links. */
    char *temporary; /* Beside PATH; NULL for a device or a pipe, which is written directly. */
};

/* Errors of all functions are LBSTATE_REFUSED, with the file's name, and LBSTATE_NO_MEMORY. A link
 * at PATH stays a link. The caller must close FILE, also after an error. */
int export_file_open(struct export_file *file, const char *path, struct lbstate_error *error);

/* Reports errno as the reason why FILE can't be written. */
int export_file_fail(const struct export_file *file, struct lbstate_error *error);

/* Puts the text on the disk, and the file in its place. */
int export_file_commit(struct export_file *file, struct lbstate_error *error);

/* Without a commit, removes the new file. */
void export_file_close(struct export_file *file);

#endif
