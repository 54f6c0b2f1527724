/* settings_file.h - parses lbstated.conf. The meaning of the settings is in settings.c.
 *
 *     # a comment, also after a value
 *     name = value
 *     name = "a value that contains # or has blanks at its ends"
 *
 * Blanks around names and values are ignored. A line ends with LF, CRLF or CR. */
#ifndef LBSTATE_DAEMON_SETTINGS_FILE_H
#define LBSTATE_DAEMON_SETTINGS_FILE_H

#include "base/error.h"

#include <stdbool.h>

#define SETTINGS_FILE_SIZE_MAX (64 * 1024)

/* A setting. The texts are borrowed for the call. */
struct settings_line {
    const char *file;
    int number;
    const char *name;
    const char *value;
    bool is_quoted;
    int conflict; /* The number of an earlier line with this name and another value; or 0. */
};

typedef int (*settings_each)(void *data, const struct settings_line *line, struct error *error);

/* Calls EACH for each setting in order, until it fails. ERROR_INVALID: the file can't be read,
 * is too large, has an invalid line, or EACH rejected a setting. The message begins with the
 * file and the line number. It never quotes the line, which may hold a secret. */
MUST_CHECK int settings_file_read(const char *path, settings_each each, void *data,
                                  struct error *error);

#endif
