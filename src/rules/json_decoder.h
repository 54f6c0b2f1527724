/* json_decoder.h - reads a JSON object in the way in which Go's encoding/json fills a struct.
 *
 * After the first error all further reads do nothing, so only the result of json_decoder_close()
 * must be checked. */
#ifndef LBSTATE_RULES_JSON_DECODER_H
#define LBSTATE_RULES_JSON_DECODER_H

#include "base/arena.h"
#include "base/error.h"
#include "base/string_map.h"
#include "mapper/json_type.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

struct json_decoder {
    struct arena *arena; /* For the results. */
    struct error *error;
    int rv;       /* The first error; ERROR_NONE until then. */
    json_t *root; /* An object, which is empty if the text is null. NULL after an error. */
};

/* The path of a value in the text, for messages; a chain on the stack. */
struct json_place {
    const struct json_place *parent; /* NULL: the root. */
    const char *key;                 /* NULL: an element of an array. */
    size_t index;
};

/* Parses TEXT, with objects and arrays nested up to DEPTH_MAX deep. */
void json_decoder_init(struct json_decoder *d, const char *text, size_t size, unsigned depth_max,
                       struct arena *arena, struct error *error);

/* Frees all but the results. Returns ERROR_NONE, or the first error. */
int json_decoder_close(struct json_decoder *d);

/* Returns the last member with that name, in any case, that isn't null; else NULL. */
json_t *json_member(json_t *object, const char *name);

/* Sets *RET_STRING to VALUE, which must be a string. If VALUE is NULL or null, *RET_STRING is
 * unchanged. */
void json_read_string(struct json_decoder *d, const json_t *value, const struct json_place *place,
                      const char **ret_string);

/* Reads the member NAME of OBJECT. PLACE is the path of OBJECT; NULL: the root. */
void json_read_member(struct json_decoder *d, json_t *object, const struct json_place *place,
                      const char *name, const char **ret_string);

/* As json_read_member(), for true or false. */
void json_read_bool_member(struct json_decoder *d, json_t *object, const struct json_place *place,
                           const char *name, bool *ret_bool);

/* Return the member PLACE->key of OBJECT, which must be an object or an array, respectively. NULL:
 * the member is absent, or has another type, which is an error. */
json_t *json_read_object(struct json_decoder *d, json_t *object, const struct json_place *place);
json_t *json_read_array(struct json_decoder *d, json_t *object, const struct json_place *place);

/* Returns an element of an array. NULL: it is null, or not an object, which is an error. */
json_t *json_read_element(struct json_decoder *d, json_t *array, const struct json_place *place);

/* Reads an object with up to N_MAX members, which must be strings, numbers, booleans or nulls. */
void json_read_map(struct json_decoder *d, json_t *object, const struct json_place *place,
                   size_t n_max, struct string_map *ret_map);

/* Returns zeroed memory of the arena; NULL after an error. */
void *json_read_calloc(struct json_decoder *d, size_t count, size_t size);

#endif
