/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_MARSHAL_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_MARSHAL_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/marshal/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type rule_match_json;
void rule_match_to_json(struct json_writer *w, const struct rule_match *object);

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type rule_step_json;
void rule_step_to_json(struct json_writer *w, const struct rule_step *object);

/* The arena owns the objects and their memory. */
struct rule_list {
    struct rule *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct rule_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct rule_selector rule_by_name(const char *name);

/* Returns the rows of rules that match any of the selectors, each row once,
 * ordered by the natural key. Needs at least one selector. ARENA owns the
 * result. ERROR_CORRUPT. */
int rule_get_many(struct db_tx *tx, const struct rule_selector *selectors, size_t n_selectors,
                  struct arena *arena, struct rule_list *ret_list, struct error *error);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int rule_get_one(struct db_tx *tx, const char *name, struct arena *arena, struct rule *ret_object,
                 struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored.
 * ERROR_CONFLICT. */
int rule_create(struct db_tx *tx, const struct rule *object, int64_t *ret_id, struct error *error);

/* Replaces the row's values by those of OBJECT, except its id. ERROR_NOT_FOUND,
 * ERROR_CONFLICT. */
int rule_update(struct db_tx *tx, const char *name, const struct rule *object, struct error *error);

#endif
