/* record_json.h - writes a record as the array of values from which Incus computes its ETag. */
#ifndef LBSTATE_RULES_RECORD_JSON_H
#define LBSTATE_RULES_RECORD_JSON_H

#include "base/json_writer.h"
#include "mapper/json_type.h"

/* RECORD is a project, a network or a frontend, and TYPE one of its tables. With the table of /1.0, the arrays are
 * those that etag.h lists. */
void record_write_values(struct json_writer *w, const struct json_type *type, const void *record);

#endif
