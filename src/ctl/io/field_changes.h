/* field_changes.h - the changed fields of a record as text, for plans and the history. */
#ifndef LBSTATE_CTL_FIELD_CHANGES_H
#define LBSTATE_CTL_FIELD_CHANGES_H

#include "base/buffer.h"

#include <jansson.h>

/* Appends an escaped line for each of CHANGES, a result of record_diff() or NULL:
 * `    ~ description: "a" -> "b"`. */
void field_changes_append(struct buffer *out, const json_t *changes);

#endif
