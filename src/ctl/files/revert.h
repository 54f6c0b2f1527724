/* revert.h - the parts of lbctl revert, which makes the steps of an apply from the history. */
#ifndef LBSTATE_CTL_REVERT_H
#define LBSTATE_CTL_REVERT_H

#include "ctl/files/apply.h"

/* revert_read.c: gets the changes of records in REVISION, for json_decref(). They are an array of
 * items of the history, in their order. One item stands for the successive changes of a record, unless
 * a delete and a create part them. LBSTATE_REFUSED: the revision can't be reverted. With IS_FORCED,
 * its changes of other things than records are left out, with a warning. Errors of lbstate_call(). */
int revert_read(struct ctl *ctl, const char *revision, bool is_forced, json_t **ret_items,
                struct lbstate_error *error);

/* Returns the kind of ITEM; N_FILE_KINDS if files don't have it. */
enum file_kind_id revert_kind_of(const json_t *item);

#endif
