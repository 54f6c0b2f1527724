/* record_size.h - the size limit of records.
 *
 * A record that is larger than a request body could neither be edited nor restored. So a change
 * that would make such a record is refused with ERROR_TOO_LARGE. Older versions may have stored
 * larger records, which may shrink step by step: a change is accepted if CURRENT, the record before
 * the change, is at least as large as the changed one. CURRENT may be NULL. The other error is
 * ERROR_NO_MEMORY. Members that /1.0 lacks count only where they differ from their default. */
#ifndef LBSTATE_RULES_RECORD_SIZE_H
#define LBSTATE_RULES_RECORD_SIZE_H

#include "base/error.h"
#include "base/string_map.h"
#include "mapper/json_type.h"

/* Bytes of JSON without blanks; the same as http_limits.body_size. */
#define RECORD_SIZE_MAX (1024 * 1024)

/* Checks a record of any kind. TYPE is its table with the members of all versions. */
MUST_CHECK int record_check_size(const struct json_type *type, const void *current,
                                 const void *changed, struct error *error);

/* Checks the config of a server, a member or a group. */
MUST_CHECK int record_check_config(const struct string_map *current,
                                   const struct string_map *changed, struct error *error);

#endif
