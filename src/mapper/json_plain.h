/* json_plain.h - reads plain JSON without building a tree of values.
 *
 * Plain JSON has no white space, escape or null, and no member that is unknown or repeated. These
 * functions return false for any other text, even if it is valid, and if there is no memory. The
 * caller must then use json_type.h, which gives the same result for plain JSON, and finds each
 * error. */
#ifndef LBSTATE_MAPPER_JSON_PLAIN_H
#define LBSTATE_MAPPER_JSON_PLAIN_H

#include "base/arena.h"
#include "mapper/field.h"

/* As json_field_parse(). */
bool json_plain_read(const struct field *field, const char *text, size_t size, struct arena *arena,
                     void *object);

/* As json_type_read() in JSON_MODE_LENIENT, for the object at the start of TEXT. It checks no limit:
 * it returns false for a member that has one, and for a text that could have too many items. The
 * results are set only if it returns true. */
bool json_plain_read_request(const struct json_type *type, const char *text, size_t size,
                             struct arena *arena, void *ret_object, uint64_t *ret_given);

#endif
