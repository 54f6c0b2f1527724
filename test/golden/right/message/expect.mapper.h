/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_MESSAGE_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_MESSAGE_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/message/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type parcel_label_json;
void parcel_label_to_json(struct json_writer *w, const struct parcel_label *object);

/* The JSON object, for the functions of mapper/json_type.h. */
extern const struct json_type parcel_json;
void parcel_to_json(struct json_writer *w, const struct parcel *object);

#endif
