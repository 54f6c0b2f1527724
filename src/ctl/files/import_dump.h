/* import_dump.h - reads a dump of Incus' database (`incus admin sql global .dump`), or of lbstate's
 * own (`lbctl sql .dump`).
 *
 * SQLite loads the dump into a temporary file, and may only do what a dump needs: create tables, insert values,
 * and call replace() and char(). So a dump from an unknown source can't read files, call other
 * functions, or run for long.
 *
 * Incus writes a text with line feeds as replace('a\nb','\n',char(10)), even if the text also has
 * the two characters `\n`. Both become line feeds. A text with a single `\n` is exact, because it
 * had at least one line feed. In a text with several, all but one may have been the two
 * characters. */
#ifndef LBSTATE_CTL_IMPORT_DUMP_H
#define LBSTATE_CTL_IMPORT_DUMP_H

#include "ctl/ctl.h"

#include <jansson.h>
#include <sqlite3.h>

struct import_dump {
    sqlite3 *db;       /* Holds the whole dump; may be queried. */
    json_t *ambiguous; /* An object whose keys are the texts from replace() that may be wrong. */
};

/* Loads the dump from IN; FILE is its name in messages. LBSTATE_REFUSED, with the line: the text
 * isn't a dump, is truncated, or does more than a dump may. */
int import_dump_new(const char *file, FILE *in, struct import_dump **ret_dump,
                    struct lbstate_error *error);
/* DUMP may be NULL. */
void import_dump_free(struct import_dump *dump);

bool import_dump_is_ambiguous(const struct import_dump *dump, const char *text, size_t size);

#endif
