/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_ROWS_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_ROWS_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/rows/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type wheel_json;
void wheel_to_json(struct json_writer *w, const struct wheel *object);

/* The arena owns the objects and their memory. */
struct cart_list {
    struct cart *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct cart_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct cart_selector cart_by_name(const char *name);

/* Returns the rows of carts that match any of the selectors, each row once,
 * ordered by the natural key. Without selectors, returns all rows. Also reads,
 * with one query each: wheels, config. ARENA owns the result. ERROR_CORRUPT. */
int cart_get_many(struct db_tx *tx, const struct cart_selector *selectors, size_t n_selectors,
                  struct arena *arena, struct cart_list *ret_list, struct error *error);

/* Returns one row. Also reads: wheels, config. ARENA owns the result.
 * ERROR_NOT_FOUND, ERROR_CORRUPT. */
int cart_get_one(struct db_tx *tx, const char *name, struct arena *arena, struct cart *ret_object,
                 struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored. Also writes, by
 * deferred statements: wheels, config. ERROR_CONFLICT. */
int cart_create(struct db_tx *tx, const struct cart *object, int64_t *ret_id, struct error *error);

/* Replaces the row's values by those of OBJECT, except its id, name. Also
 * updates, by deferred statements: wheels. ERROR_NOT_FOUND, ERROR_CONFLICT. */
int cart_update(struct db_tx *tx, const char *name, const struct cart *object, struct error *error);

/* Deletes one row. ERROR_NOT_FOUND. */
int cart_delete_by_name(struct db_tx *tx, const char *name, struct error *error);

#endif
