/* project_clear.h - deletes all that a project contains. */
#ifndef LBSTATE_RECORDS_PROJECT_CLEAR_H
#define LBSTATE_RECORDS_PROJECT_CLEAR_H

#include "store/store.h"

/* Deletes the networks of the project NAME with their load balancers and forwards, whatever the
 * project's restrictions say, and logs each change. Does nothing for "default" or an unknown name.
 * Must be the first step of a write. ERROR_TOO_LARGE: the limits of tx_steps.h or
 * STORE_CHANGES_SIZE_MAX are exceeded. */
MUST_CHECK int store_project_clear(struct store_tx *tx, const char *name, struct error *error);

#endif
