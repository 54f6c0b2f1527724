/* edit.h - the verbs `edit`: change a record as YAML, in an editor or from standard input. */
#ifndef LBSTATE_CTL_EDIT_H
#define LBSTATE_CTL_EDIT_H

#include "ctl/commands/record.h"
#include "ctl/files/kinds.h"

/* On a terminal: gets the record, and opens it in the user's editor, below NOTES (comment lines).
 * The user can correct errors in the editor. Puts the record back unless it changed in the
 * meantime. Without a terminal: replaces the record by standard input, whatever the
 * record was before. Warns if the input names another record. */
int edit_record(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                const char *notes, struct lbstate_error *error);

#endif
