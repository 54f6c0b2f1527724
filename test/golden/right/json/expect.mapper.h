/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_JSON_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_JSON_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/json/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type point_json;
void point_to_json(struct json_writer *w, const struct point *object);

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type shape_json;
void shape_to_json(struct json_writer *w, const struct shape *object);

#endif
