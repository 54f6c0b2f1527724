/* export.h - gets all records of the daemon, from one snapshot. */
#ifndef LBSTATE_CTL_EXPORT_H
#define LBSTATE_CTL_EXPORT_H

#include "ctl/ctl.h"

/* The metadata of RET_RESPONSE, which the caller must close, is the document that `lbctl export`
 * saves. LOCAL reads the member's own database, which needs no majority. LBSTATE_REFUSED: also if
 * the daemon has an earlier version. */
int export_get(struct ctl *ctl, bool local, struct lbstate_response *ret_response,
               struct lbstate_error *error);

#endif
