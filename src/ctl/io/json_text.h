/* json_text.h - converts a JSON value to text. */
#ifndef LBSTATE_CTL_JSON_TEXT_H
#define LBSTATE_CTL_JSON_TEXT_H

#include <jansson.h>

/* Returns the text of json_dumps(), for free(); NULL: no memory. Without memory json_dumps() itself
 * may omit keys without an error (jansson 2.14). */
char *json_text(const json_t *value, size_t flags);

#endif
