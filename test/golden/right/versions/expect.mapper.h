/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_VERSIONS_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_VERSIONS_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/versions/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object as it is stored, for the functions of mapper/json_type.h. It
 * has the members of all versions; those that the first version lacks aren't
 * written if they have their default. */
extern const struct json_type lamp_part_json;
void lamp_part_to_json(struct json_writer *w, const struct lamp_part *object);

/* The JSON object in version 1.0 of the API. */
extern const struct json_type lamp_part_v1_0_json;
void lamp_part_v1_0_to_json(struct json_writer *w, const struct lamp_part *object);

/* The JSON object in version 1.1 of the API. */
extern const struct json_type lamp_part_v1_1_json;
void lamp_part_v1_1_to_json(struct json_writer *w, const struct lamp_part *object);

/* The JSON object in version 2.0 of the API. */
extern const struct json_type lamp_part_v2_0_json;
void lamp_part_v2_0_to_json(struct json_writer *w, const struct lamp_part *object);

/* The arena owns the objects and their memory. */
struct lamp_list {
    struct lamp *objects;
    size_t n_objects;
};

/* Selects rows. Create it with the functions below. */
struct lamp_selector {
    struct mapper_selector base; /* Private. */
};

/* A selector borrows text: keep it until the function that gets the selector
 * has returned. */
struct lamp_selector lamp_by_name(const char *name);

/* Returns one row. ARENA owns the result. ERROR_NOT_FOUND, ERROR_CORRUPT. */
int lamp_get_one(struct db_tx *tx, const char *name, struct arena *arena, struct lamp *ret_object,
                 struct error *error);

/* Inserts OBJECT and returns its new id; object->id is ignored.
 * ERROR_CONFLICT. */
int lamp_create(struct db_tx *tx, const struct lamp *object, int64_t *ret_id, struct error *error);

/* The JSON object as it is stored, for the functions of mapper/json_type.h. It
 * has the members of all versions; those that the first version lacks aren't
 * written if they have their default. */
extern const struct json_type lamp_json;
void lamp_to_json(struct json_writer *w, const struct lamp *object);

/* The JSON object in version 1.0 of the API. */
extern const struct json_type lamp_v1_0_json;
void lamp_v1_0_to_json(struct json_writer *w, const struct lamp *object);

/* The JSON object in version 1.1 of the API. */
extern const struct json_type lamp_v1_1_json;
void lamp_v1_1_to_json(struct json_writer *w, const struct lamp *object);

/* The JSON object in version 2.0 of the API. */
extern const struct json_type lamp_v2_0_json;
void lamp_v2_0_to_json(struct json_writer *w, const struct lamp *object);

#endif
