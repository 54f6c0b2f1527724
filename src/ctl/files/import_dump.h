/* import_dump.h - reads a dump of Incus' database (`incus admin sql global .dump`), or of lbstate's
 * own (`lbctl sql .dump`).
 *
 * SQLite reads the dump in memory, and may only do what a dump needs: create tables, insert values,
 * and call replace() and char(). So a dump from an unknown source can't read files, call other
 * functions, or run for long.
 *
 * Incus writes a text with line feeds as replace('a\nb','\n',char(10)), even if the text also has
 * the two characters `\n`. Both become line feeds. A text with a single `\n` is exact, because it
 * had at least one line feed. In a text with several, all but one may have been the two
 * characters. */
#ifndef LBSTATE_CTL_IMPORT_DUMP_H
#define LBSTATE_CTL_IMPORT_DUMP_H

#include "base/buffer.h"
#include "ctl/files/import.h"

#include <sqlite3.h>

struct import_dump {
    sqlite3 *db;       /* Holds the whole dump; may be queried. */
    json_t *ambiguous; /* An object whose keys are the texts from replace() that may be wrong. */
};

/* Loads TEXT, the content of FILE. LBSTATE_REFUSED, with the line: the text isn't a dump, is
 * truncated, or does more than a dump may. */
int import_dump_open(const char *file, struct buffer *text, struct import_dump *ret_dump,
                     struct lbstate_error *error);
void import_dump_close(struct import_dump *dump);

bool import_dump_is_ambiguous(const struct import_dump *dump, const char *text, size_t size);

#endif
