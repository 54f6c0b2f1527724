/* xjson.h - changes of JSON values that end lbctl if memory runs out (base/xalloc.h).
 *
 * They take ownership of VALUE, which is NULL if its own allocation has failed. */
#ifndef LBSTATE_CTL_XJSON_H
#define LBSTATE_CTL_XJSON_H

#include "base/xalloc.h"

#include <jansson.h>

static inline void xjson_set(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        xalloc_die();
    }
}

/* KEY needn't be UTF-8. */
static inline void xjson_set_nocheck(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new_nocheck(object, key, value) != 0) {
        xalloc_die();
    }
}

static inline void xjson_append(json_t *array, json_t *value)
{
    if (json_array_append_new(array, value) != 0) {
        xalloc_die();
    }
}

/* Sets the members of OTHER, which it borrows, in OBJECT. */
static inline void xjson_update(json_t *object, json_t *other)
{
    if (json_object_update(object, other) != 0) {
        xalloc_die();
    }
}

#endif
