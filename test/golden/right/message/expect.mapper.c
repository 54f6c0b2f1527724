/* Written by generate-database from input.h: don't edit. */
#include "test/golden/right/message/expect.mapper.h"

static const struct field parcel_label_members[] = {
    {
        .name = "text",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct parcel_label, text),
        .max = 2,
    },
};

const struct json_type parcel_label_json = {
    .name = "parcel_label",
    .size = sizeof(struct parcel_label),
    .fields = parcel_label_members,
    .n_fields = 1,
};

extern const struct json_type parcel_label_json;

extern const struct json_type parcel_label_json;

static const struct field parcel_members[] = {
    {
        .name = "label",
        .kind = FIELD_OBJECT,
        .offset = offsetof(struct parcel, label),
        .items = &parcel_label_json,
        .has_flag = true,
        .flag_offset = offsetof(struct parcel, has_label),
    },
    {
        .name = "stamp",
        .kind = FIELD_OBJECT,
        .offset = offsetof(struct parcel, stamp),
        .items = &parcel_label_json,
        .omits_empty = true,
    },
    {
        .name = "stops",
        .kind = FIELD_STRINGS,
        .offset = offsetof(struct parcel, stops),
        .count_offset = offsetof(struct parcel, n_stops),
        .has_flag = true,
        .flag_offset = offsetof(struct parcel, has_stops),
    },
};

const struct json_type parcel_json = {
    .name = "parcel",
    .size = sizeof(struct parcel),
    .fields = parcel_members,
    .n_fields = 3,
};

void parcel_label_to_json(struct json_writer *w, const struct parcel_label *object)
{
    json_type_write(w, &parcel_label_json, object);
}

void parcel_to_json(struct json_writer *w, const struct parcel *object)
{
    json_type_write(w, &parcel_json, object);
}
