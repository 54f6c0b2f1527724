/* dump.h - the database as SQL text: GET /internal/sql. */
#ifndef LBSTATE_STORE_DUMP_H
#define LBSTATE_STORE_DUMP_H

#include "store/document.h"

enum store_dump_kind {
    STORE_DUMP_ALL,    /* Schema and rows, which recreate the database. */
    STORE_DUMP_SCHEMA, /* The schema only. */
    STORE_DUMP_NAMES   /* Names of tables, indexes, triggers and views, one a line. */
};

struct store_dump_request {
    struct store_document document; /* Gets {"text":"..."}, as in Incus. */
    enum store_dump_kind kind;
};

/* For store_request.run of a read of a copy (STORE_READ_LOCAL, STORE_QUERY, STORE_STREAM). SQLite
 * reads back exactly what was stored: the type of each value, texts with any bytes, rows in their
 * order. Statistics of ANALYZE, the rows of the change log and the server's key are left out.
 * The same image gives the same bytes each time.
 * ERROR_NOT_IMPLEMENTED: the database has a virtual table. */
MUST_CHECK int store_dump(struct store_request *request, struct store_tx *tx, struct error *error);

#endif
