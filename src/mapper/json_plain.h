/* json_plain.h - reads a column's JSON without building a tree of values. */
#ifndef LBSTATE_MAPPER_JSON_PLAIN_H
#define LBSTATE_MAPPER_JSON_PLAIN_H

#include "base/arena.h"
#include "mapper/field.h"

/* Sets FIELD in OBJECT from TEXT, which must have the form that json_type_write() writes: no white
 * space, and the members in the table's order. Returns false if TEXT has another form, even if that
 * is valid JSON, or if there is no memory. The caller must then use json_field_parse(). */
bool json_plain_read(const struct field *field, const char *text, size_t size, struct arena *arena,
                     void *object);

#endif
