/* check_file.h - the file that defines a local check. It has lines KEY=VALUE, and no value is
 * evaluated. A message never quotes a line, because PROGRAM may have a password. */
#ifndef LBSTATE_CHECKS_CHECK_FILE_H
#define LBSTATE_CHECKS_CHECK_FILE_H

#include "base/error.h"
#include "checks/report.h"

#include <stddef.h>
#include <stdint.h>

#define CHECK_FILE_MAX   8192 /* Bytes. */
#define CHECK_WORDS_MAX  256  /* In PROGRAM. */
#define CHECK_TIME_MAX_S 86400
#define CHECK_COUNT_MAX  INT32_MAX

#define CHECK_SHELL_WORDS 4 /* Those that precede the words of joined commands. */

/* The pointers lead into the struct itself, so it can't be copied. */
struct check_file {
    /* The program and its arguments. NULL ends them. Joined commands are a call of sh. */
    char *words[CHECK_SHELL_WORDS + CHECK_WORDS_MAX + 1];
    const char *user;
    const char *group; /* NULL: the user's own. */
    uint32_t interval_ms;
    uint32_t timeout_ms;
    uint32_t fall;
    uint32_t rise;
    enum report_kind failure; /* REPORT_FAILED, REPORT_RANK or REPORT_ROLE. */

    /* Private. */
    char text[CHECK_FILE_MAX + 1];
    char script[CHECK_WORDS_MAX * sizeof " \"${256}\""];
};

/* Reads the file NAME of FOLDER into RET_TEXT, and adds a NUL. The file, FOLDER and its parent must
 * belong to root or to the process' user, and nobody else may write them. RET_TEXT is undefined on errors.
 * ERROR_FORBIDDEN: that isn't so. ERROR_TOO_LARGE. ERROR_INVALID: NAME is no name of a check, or the
 * file is no text. ERROR_IO: it is missing or can't be read. */
MUST_CHECK int check_file_read(const char *folder, const char *name,
                               char ret_text[CHECK_FILE_MAX + 1], struct error *error);

/* Parses TEXT, which has at most CHECK_FILE_MAX bytes. PROGRAM is split into words as keepalived splits
 * a script, but an unquoted |, || or && joins commands. RET_FILE is undefined on errors. ERROR_INVALID. */
MUST_CHECK int check_file_parse(const char *text, struct check_file *ret_file, struct error *error);

#endif
