/* cause.h - names the field of a record that a rule has refused (struct error, field). */
#ifndef LBSTATE_RULES_CAUSE_H
#define LBSTATE_RULES_CAUSE_H

#include "base/error.h"

#include <stddef.h>

/* Each function returns RV, the result of a check, and names a field only if that is
 * ERROR_INVALID: other errors aren't caused by a field. */

/* FIELD is a member of the record or of an item: "name". */
static inline int cause_field(int rv, const char *field, struct error *error)
{
    return rv == ERROR_INVALID ? error_in_field(error, "%s", field) : rv;
}

/* "config.KEY". */
static inline int cause_config(int rv, const char *key, struct error *error)
{
    return rv == ERROR_INVALID ? error_in_field(error, "config.%s", key) : rv;
}

/* "LIST[INDEX]", before the field that the check has named in the item. */
static inline int cause_item(int rv, const char *list, size_t index, struct error *error)
{
    return rv == ERROR_INVALID ? error_in_field(error, "%s[%zu]", list, index) : rv;
}

#endif
