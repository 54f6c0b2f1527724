/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_EMBED_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_EMBED_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/embed/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The arena owns the objects and their memory. */
struct shelf_list {
    struct shelf *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct shelf_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct shelf_selector shelf_by_name(const char *name);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int shelf_get_one(struct db_tx *tx, const char *name, struct arena *arena, struct shelf *ret_object,
                  struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored. Sets created_at
 * and changed_at to NOW. ERROR_CONFLICT. */
int shelf_create(struct db_tx *tx, const struct shelf *object, int64_t now, int64_t *ret_id,
                 struct error *error);

/* Replaces the row's values by those of OBJECT, except its id, created_at. Sets
 * changed_at to NOW. ERROR_NOT_FOUND, ERROR_CONFLICT. */
int shelf_update(struct db_tx *tx, const char *name, const struct shelf *object, int64_t now,
                 struct error *error);

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type shelf_json;
void shelf_to_json(struct json_writer *w, const struct shelf *object);

/* The arena owns the objects and their memory. */
struct crate_list {
    struct crate *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct crate_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct crate_selector crate_by_name(const char *name);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int crate_get_one(struct db_tx *tx, const char *name, struct arena *arena, struct crate *ret_object,
                  struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored. Sets created_at
 * and changed_at to NOW. ERROR_CONFLICT. */
int crate_create(struct db_tx *tx, const struct crate *object, int64_t now, int64_t *ret_id,
                 struct error *error);

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type crate_json;
void crate_to_json(struct json_writer *w, const struct crate *object);

#endif
