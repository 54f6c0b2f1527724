/* filter_query.h - the query parameters that select the records of a watch or of the history. */
#ifndef LBSTATE_API_FILTER_QUERY_H
#define LBSTATE_API_FILTER_QUERY_H

#include "http/http.h"
#include "records/record_scan.h"

/* Checks the query as query_check() does, and reads `kind`, `project` and `network` into FILTER,
 * which borrows from HTTP. KNOWN needn't have `kind`. ERROR_INVALID. */
MUST_CHECK int filter_query_read(const struct http_request *http, const char *known,
                                 struct record_filter *filter, struct error *error);

/* *RET_VALUE is NULL if the parameter is missing or empty. ERROR_INVALID: it is too long. */
MUST_CHECK int filter_query_get(const struct http_request *http, const char *name,
                                const char **ret_value, struct error *error);

#endif
