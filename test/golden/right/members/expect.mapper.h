/* Written by generate-database from input.h: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_MEMBERS_EXPECT_MAPPER_H
#define LBSTATE_TEST_GOLDEN_RIGHT_MEMBERS_EXPECT_MAPPER_H

#include "mapper/mapper.h"
#include "test/golden/right/members/input.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_writer;

/* The JSON object as it is stored, for the functions of mapper/json_type.h. It
 * has the members of all versions; those that the first version lacks aren't
 * written if they have their default. */
extern const struct json_type fan_json;
void fan_to_json(struct json_writer *w, const struct fan *object);

/* The JSON object in version 1.0 of the API. */
extern const struct json_type fan_v1_0_json;
void fan_v1_0_to_json(struct json_writer *w, const struct fan *object);

/* The JSON object in version 2.0 of the API. */
extern const struct json_type fan_v2_0_json;
void fan_v2_0_to_json(struct json_writer *w, const struct fan *object);

/* The JSON object as it is stored, for the functions of mapper/json_type.h. It
 * has the members of all versions; those that the first version lacks aren't
 * written if they have their default. */
extern const struct json_type room_json;
void room_to_json(struct json_writer *w, const struct room *object);

/* The JSON object in version 1.0 of the API. */
extern const struct json_type room_v1_0_json;
void room_v1_0_to_json(struct json_writer *w, const struct room *object);

/* The JSON object in version 2.0 of the API. */
extern const struct json_type room_v2_0_json;
void room_v2_0_to_json(struct json_writer *w, const struct room *object);

#endif
