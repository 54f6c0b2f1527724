/* Written by generate-database from input.h: don't edit. */
#include "test/golden/right/members/expect.mapper.h"

static const int fan_mode_values[] = {
    FAN_OFF,
    FAN_AUTO,
};
static const struct field_enum fan_mode_enum = {
    .name = "fan_mode",
    .values = fan_mode_values,
    .n_values = 2,
};
_Static_assert(sizeof(enum fan_mode) == sizeof(int), "the runtime reads an int");

static const char *const fan_mode_names[] = {
    "off",
    "auto",
};

static const struct field fan_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct fan, name),
        .is_key = true,
    },
    {
        .name = "speed",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct fan, speed),
        .is_added = true,
        .has_range = true,
        .minimum = -3,
        .maximum = 3,
        .default_value = -1,
    },
    {
        .name = "mode",
        .kind = FIELD_ENUM,
        .offset = offsetof(struct fan, mode),
        .enumeration = &fan_mode_enum,
        .names = fan_mode_names,
        .is_added = true,
        .default_value = FAN_AUTO,
    },
    {
        .name = "timer",
        .kind = FIELD_INTEGER,
        .optional = true,
        .offset = offsetof(struct fan, timer),
        .is_added = true,
    },
};

const struct json_type fan_json = {
    .name = "fan",
    .size = sizeof(struct fan),
    .fields = fan_members,
    .n_fields = 4,
};

static const struct field fan_v1_0_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct fan, name),
        .is_key = true,
    },
};

const struct json_type fan_v1_0_json = {
    .name = "fan",
    .size = sizeof(struct fan),
    .fields = fan_v1_0_members,
    .n_fields = 1,
};

static const struct field fan_v2_0_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct fan, name),
        .is_key = true,
    },
    {
        .name = "speed",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct fan, speed),
        .has_range = true,
        .minimum = -3,
        .maximum = 3,
        .default_value = -1,
    },
    {
        .name = "mode",
        .kind = FIELD_ENUM,
        .offset = offsetof(struct fan, mode),
        .enumeration = &fan_mode_enum,
        .names = fan_mode_names,
        .default_value = FAN_AUTO,
    },
    {
        .name = "timer",
        .kind = FIELD_INTEGER,
        .optional = true,
        .offset = offsetof(struct fan, timer),
    },
};

const struct json_type fan_v2_0_json = {
    .name = "fan",
    .size = sizeof(struct fan),
    .fields = fan_v2_0_members,
    .n_fields = 4,
};

static const struct field room_members[] = {
    {
        .name = "fans",
        .kind = FIELD_OBJECTS,
        .offset = offsetof(struct room, fans),
        .count_offset = offsetof(struct room, n_fans),
        .items = &fan_json,
    },
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, name),
        .is_key = true,
    },
    {
        .name = "floor",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, floor_name),
        .is_read_only = true,
    },
    {
        .name = "is_lit",
        .kind = FIELD_BOOL,
        .offset = offsetof(struct room, is_lit),
        .is_added = true,
    },
};

const struct json_type room_json = {
    .name = "room",
    .size = sizeof(struct room),
    .fields = room_members,
    .n_fields = 4,
};

static const struct field room_v1_0_members[] = {
    {
        .name = "fans",
        .kind = FIELD_OBJECTS,
        .offset = offsetof(struct room, fans),
        .count_offset = offsetof(struct room, n_fans),
        .items = &fan_v1_0_json,
    },
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, name),
        .is_key = true,
    },
    {
        .name = "floor",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, floor_name),
        .is_read_only = true,
    },
};

const struct json_type room_v1_0_json = {
    .name = "room",
    .size = sizeof(struct room),
    .fields = room_v1_0_members,
    .n_fields = 3,
};

static const struct field room_v2_0_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, name),
        .is_key = true,
    },
    {
        .name = "fans",
        .kind = FIELD_OBJECTS,
        .offset = offsetof(struct room, fans),
        .count_offset = offsetof(struct room, n_fans),
        .items = &fan_v2_0_json,
    },
    {
        .name = "floor",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct room, floor_name),
        .is_read_only = true,
    },
    {
        .name = "is_lit",
        .kind = FIELD_BOOL,
        .offset = offsetof(struct room, is_lit),
    },
};

const struct json_type room_v2_0_json = {
    .name = "room",
    .size = sizeof(struct room),
    .fields = room_v2_0_members,
    .n_fields = 4,
};

void fan_to_json(struct json_writer *w, const struct fan *object)
{
    json_type_write(w, &fan_json, object);
}

void fan_v1_0_to_json(struct json_writer *w, const struct fan *object)
{
    json_type_write(w, &fan_v1_0_json, object);
}

void fan_v2_0_to_json(struct json_writer *w, const struct fan *object)
{
    json_type_write(w, &fan_v2_0_json, object);
}

void room_to_json(struct json_writer *w, const struct room *object)
{
    json_type_write(w, &room_json, object);
}

void room_v1_0_to_json(struct json_writer *w, const struct room *object)
{
    json_type_write(w, &room_v1_0_json, object);
}

void room_v2_0_to_json(struct json_writer *w, const struct room *object)
{
    json_type_write(w, &room_v2_0_json, object);
}
