/* schema_views.h - lets this program's queries read a database of schema version 1. */
#ifndef LBSTATE_STORE_SCHEMA_VIEWS_H
#define LBSTATE_STORE_SCHEMA_VIEWS_H

#include "store/store.h"

/* If TX, a read on a copy, sees schema 1, hides the tables that differ behind temporary views with
 * the current columns. The views end with the transaction. Errors of db_copy_define(). */
MUST_CHECK int schema_views_create(struct store_tx *tx, struct error *error);

#endif
