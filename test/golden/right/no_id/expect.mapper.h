/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_NO_ID_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_NO_ID_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/no_id/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The arena owns the objects and their memory. */
struct setting_list {
    struct setting *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct setting_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct setting_selector setting_by_name(const char *name);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int setting_get_one(struct db_tx *tx, const char *name, struct arena *arena,
                    struct setting *ret_object, struct error *error);

/* Inserts OBJECT. ERROR_CONFLICT. */
int setting_create(struct db_tx *tx, const struct setting *object, struct error *error);

/* Replaces the row's values by those of OBJECT, except its id. ERROR_NOT_FOUND,
 * ERROR_CONFLICT. */
int setting_update(struct db_tx *tx, const char *name, const struct setting *object,
                   struct error *error);

/* Deletes one row. ERROR_NOT_FOUND. */
int setting_delete_by_name(struct db_tx *tx, const char *name, struct error *error);

#endif
