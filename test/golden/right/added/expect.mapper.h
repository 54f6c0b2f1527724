/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_ADDED_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_ADDED_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/added/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The arena owns the objects and their memory. */
struct kettle_list {
    struct kettle *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct kettle_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct kettle_selector kettle_by_name(const char *name);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int kettle_get_one(struct db_tx *tx, const char *name, struct arena *arena,
                   struct kettle *ret_object, struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored.
 * ERROR_CONFLICT. */
int kettle_create(struct db_tx *tx, const struct kettle *object, int64_t *ret_id,
                  struct error *error);

/* Inserts OBJECT, or updates the row with the same natural key. That row keeps
 * its id and the rows that refer to it. ERROR_CONFLICT. */
int kettle_create_or_replace(struct db_tx *tx, const struct kettle *object, struct error *error);

/* Replaces the row's values by those of OBJECT, except its id. ERROR_NOT_FOUND,
 * ERROR_CONFLICT. */
int kettle_update(struct db_tx *tx, const char *name, const struct kettle *object,
                  struct error *error);

/* The JSON object as it is stored, for the functions of mapper/json_type.h. It
 * has the members of all versions; those that the first version lacks aren't
 * written if they have their default. */
extern const struct json_type kettle_json;
void kettle_to_json(struct json_writer *w, const struct kettle *object);

/* The JSON object in version 1.0 of the API. */
extern const struct json_type kettle_v1_0_json;
void kettle_v1_0_to_json(struct json_writer *w, const struct kettle *object);

/* The JSON object in version 2.0 of the API. */
extern const struct json_type kettle_v2_0_json;
void kettle_v2_0_to_json(struct json_writer *w, const struct kettle *object);

#endif
