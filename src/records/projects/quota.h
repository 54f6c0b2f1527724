/* quota.h - keeps the records of one project from filling the database, if tenants write them. */
#ifndef LBSTATE_RECORDS_QUOTA_H
#define LBSTATE_RECORDS_QUOTA_H

#include "store/store.h"

/* The quota of a project is the database's size limit divided by this. */
#define QUOTA_DIVISOR 16

/* To be called at the end of a write with restricted tx->rights. DATABASE is the result of
 * store_size(). ERROR_INVALID: the write has created or updated a record of a project that is now over
 * its quota. Errors of db/tx.h. */
MUST_CHECK int store_quota_check(struct store_tx *tx, struct store_size database,
                                 struct error *error);

#endif
