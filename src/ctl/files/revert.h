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

struct revert_finding {
    bool is_changed;    /* The stored record isn't as the revision has left it. */
    bool is_new_former; /* "before" of the item was changed, so its step needs another check. */
};

/* revert_stored.c: compares the record of the checked STEP with "after" of its ITEM. A later change
 * of a backend's state doesn't count, unless the revision has changed that state, too: "before" and
 * "after" get the present one. If the check hasn't returned the record, it is read with MAY_FETCH,
 * and otherwise only the revisions are compared. Errors of lbstate_call(). */
int revert_compare_stored(struct ctl *ctl, const struct step *step, json_t *item, bool may_fetch,
                          struct revert_finding *ret_finding, struct lbstate_error *error);

/* True: a field of two records differs. */
bool revert_differ(json_t *a, json_t *b);

/* Returns the kind of ITEM; N_FILE_KINDS if files don't have it. */
enum file_kind_id revert_kind_of(const json_t *item);

#endif
