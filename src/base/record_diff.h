/* record_diff.h - compares two versions of a record of /2.0, field by field. The daemon's history
 * and the plans of lbctl share it, so that both name a field alike. */
#ifndef LBSTATE_BASE_RECORD_DIFF_H
#define LBSTATE_BASE_RECORD_DIFF_H

#include <jansson.h>
#include <stdbool.h>

/* Returns an array with an object for each field that differs: "field", such as
 * "backends[b1].weight", and "before" and "after" if it has these values. BEFORE or AFTER is NULL if
 * the record doesn't exist. Then the fields with default values are omitted. Names and revisions
 * aren't compared.
 *
 * WANTED is NULL, or the record from which the daemon has planned AFTER. Then "set_by_daemon": true
 * stands in place of an "after" that the commit may choose anew.
 *
 * For json_decref(); NULL: no memory. */
json_t *record_diff(json_t *before, json_t *after, const json_t *wanted);

/* True: a file needn't have FIELD of a record, a backend or a port, if it has this VALUE. */
bool record_diff_is_default(const char *field, const json_t *value);

#endif
