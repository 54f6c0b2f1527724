/* json_template.h - repeats parts of a JSON document for each kind of record that has calls,
 * except the parts of a load balancer.
 *
 * A kind's row has "kind", "collection", "id" (its struct) and "key", and the members of the item of
 * the document's array "x-rows" whose index is its number of parents. {"x-each": PART} stands for one
 * copy of PART for each row. In an array the copies become items. In an object, which may have other
 * members, the members of the copies are added. Within PART, ${NAME} in a key or string is the row's
 * string NAME. An item "${NAME}" of an array stands for all items of the row's array NAME. */
#ifndef LBSTATE_GENERATE_JSON_TEMPLATE_H
#define LBSTATE_GENERATE_JSON_TEMPLATE_H

#include "generate/client.h"

#include <jansson.h>

/* Returns the expanded document of the file PATH, which the caller owns. NULL: errors were
 * reported. */
json_t *json_template_expand(struct generator *generator, const struct client *client,
                             const char *path);

/* Returns VALUE, a result of jansson's constructors. Exits if it is NULL, as memory.h does. */
json_t *json_made(json_t *value);

/* Sets a member of OBJECT, which takes VALUE. Exits without memory. */
void json_put(json_t *object, const char *key, json_t *value);

/* Appends to ARRAY, which takes VALUE. Exits without memory. */
void json_push(json_t *array, json_t *value);

#endif
