/* json_read.h - parses JSON into jansson's values.
 *
 * Replaces json_loadb(). If memory runs out inside a string, json_loadb() reads and writes out of
 * bounds, or reports valid JSON as invalid (jansson 2.14). */
#ifndef LBSTATE_BASE_JSON_READ_H
#define LBSTATE_BASE_JSON_READ_H

#include <jansson.h>
#include <stddef.h>

/* Maximum nesting of arrays and objects. */
#define JSON_READ_DEPTH_MAX 512

/* A flag: in strings, each byte of invalid UTF-8 and each single surrogate becomes U+FFFD. */
#define JSON_READ_REPAIR 0x10000

/* FLAGS are that one and those of jansson: JSON_REJECT_DUPLICATES, JSON_DISABLE_EOF_CHECK,
 * JSON_DECODE_ANY, JSON_DECODE_INT_AS_REAL and JSON_ALLOW_NUL. The caller owns the value. NULL:
 * failed; ERROR, which may be NULL, has the position and the reason. json_error_code() is
 * json_error_out_of_memory only if memory ran out. After a success the position is the number of
 * bytes that were read, with the blanks after the value. */
json_t *json_read(const char *text, size_t size, size_t flags, json_error_t *error);

#endif
