/* export.h - records as one JSON document: GET /internal/export.
 *
 * The document is an object with a member for each kind that clients write, such as
 * "load_balancers". Each record has a line of its own, and comes after the records that it needs. Cluster
 * members and tokens aren't exported. The same records give the same bytes.
 *
 * Released versions of `lbctl import` reject unknown members of the document, but ignore unknown
 * members of a record. So "addresses" is there only if it has a record, and other newer data is in
 * members of records:
 *   "exact"   Of projects and networks: the import must not fill in defaults.
 *   "owner"   Of a record that has one.
 *   "server"  Of the project "default": "config" has the server's settings, "cluster_groups" the
 *             groups, and "changed_at" the time of the newest change ("": unknown). */
#ifndef LBSTATE_RECORDS_EXPORT_H
#define LBSTATE_RECORDS_EXPORT_H

#include "store/document.h"

struct store_export_request {
    struct store_document document;

    /* "": all. Else the document has this project without "server", its networks with their
     * records, and the uplinks of these networks. */
    char project[];
};

/* For store_request.run of a read of a copy. It holds one record in memory at a time.
 * ERROR_NOT_FOUND: the project. ERROR_CORRUPT: an administrator's SQL has damaged a record. */
MUST_CHECK int store_export(struct store_request *request, struct store_tx *tx,
                            struct error *error);

#endif
