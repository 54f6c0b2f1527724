/* delete_guard.h - notices `lb remove` or `forward remove` in place of `lb backend remove` or
 * `port remove`. The forgotten word would delete the whole record. */
#ifndef LBSTATE_CTL_DELETE_GUARD_H
#define LBSTATE_CTL_DELETE_GUARD_H

#include "ctl/commands/record.h"

/* Reads the records that the words after the network name, if there are several. LBSTATE_REFUSED: a
 * word is no record, but a backend, target or port of an earlier one. The message then recommends
 * COMMANDS. Also the errors of lbstate_call(), if it stays unknown whether a record exists. */
int delete_guard_check(struct ctl *ctl, record_path_of make_path, const char *commands,
                       struct lbstate_error *error);

#endif
