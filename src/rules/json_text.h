/* json_text.h - parses the text of a request's body into jansson's values.
 *
 * The caller releases *RET_JSON with json_decref(). ERROR_INVALID: `Invalid JSON: <reason> at line
 * L, column C`, also if objects or arrays are nested more than DEPTH_MAX deep. ERROR_NO_MEMORY. */
#ifndef LBSTATE_RULES_JSON_TEXT_H
#define LBSTATE_RULES_JSON_TEXT_H

#include "base/error.h"

#include <stddef.h>

struct json_t;

/* Accepts what Go's decoder does: invalid UTF-8 and single surrogates, which become U+FFFD,
 * repeated keys, and text after the value. All numbers are doubles. The message for a text without
 * a value is `EOF`. */
MUST_CHECK int json_text_parse_lenient(const char *text, size_t size, unsigned depth_max,
                                       struct json_t **ret_json, struct error *error);

/* Accepts one object or array by RFC 8259, without repeated keys and without U+0000. */
MUST_CHECK int json_text_parse_strict(const char *text, size_t size, unsigned depth_max,
                                      struct json_t **ret_json, struct error *error);

#endif
