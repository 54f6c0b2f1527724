/* restore.h - stores a record of a backup as it is, whether it exists or not.
 *
 * A restore checks syntax, references and uniqueness, and writes the rows that are derived from the
 * record. It fills in and allocates nothing. Whatever else a create or an update would refuse is
 * added to WARNINGS, which is NULL if nobody reads them. If the stored record is equal, nothing
 * changes, and the only warning is that of an unknown config key without a value.
 *
 * REQUEST is that of an update of its kind. The record gets its owner, or loses the one it has.
 * Errors in addition to those of the store:
 *   ERROR_INVALID    Syntax; a reference to a record of the wrong type; a replacement that would
 *                    leave other records without their parent.
 *   ERROR_NOT_FOUND  The project or the network.
 *   ERROR_CONFLICT   Another record or a member has an address or a subnet of the record. */
#ifndef LBSTATE_RECORDS_RESTORE_H
#define LBSTATE_RECORDS_RESTORE_H

#include "store/store.h"
#include "store/warnings.h"

MUST_CHECK int store_project_restore(struct store_request *request, struct store_tx *tx,
                                     struct warnings *warnings, struct error *error);

/* The next two functions set request->result to the record's project. */
MUST_CHECK int store_network_restore(struct store_request *request, struct store_tx *tx,
                                     struct warnings *warnings, struct error *error);
MUST_CHECK int store_frontend_restore(struct store_request *request, struct store_tx *tx,
                                      struct warnings *warnings, struct error *error);

#endif
