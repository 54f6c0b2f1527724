/* json_skip.h - follows the strings and brackets of JSON, one byte at a time, without decoding it.
 *
 * It holds no bytes, so the text may come in pieces. It doesn't check the syntax, nor that the kinds of
 * brackets match. */
#ifndef LBSTATE_BASE_JSON_SKIP_H
#define LBSTATE_BASE_JSON_SKIP_H

#include <stdbool.h>
#include <stddef.h>

/* The state after the last byte. A zeroed one is before the text. */
struct json_skip {
    size_t depth;   /* Open objects and arrays. */
    bool in_string; /* From the opening quote until the closing one. */
    bool in_escape; /* After a backslash that begins an escape. */
};

static inline void json_skip_byte(struct json_skip *skip, char c)
{
    if (skip->in_string) {
        skip->in_string = c != '"' || skip->in_escape;
        skip->in_escape = c == '\\' && !skip->in_escape;
    } else if (c == '"') {
        skip->in_string = true;
    } else if (c == '{' || c == '[') {
        skip->depth++;
    } else if ((c == '}' || c == ']') && skip->depth > 0) {
        skip->depth--;
    }
}

/* True: a string, an object or an array is open. */
static inline bool json_skip_is_inside(const struct json_skip *skip)
{
    return skip->in_string || skip->depth > 0;
}

#endif
