/* Written by generate-database from input.h: don't edit. */
#include "test/golden/right/added/expect.mapper.h"

static const int kettle_finish_values[] = {
    KETTLE_MATT,
    KETTLE_GLOSSY,
};
static const struct field_enum kettle_finish_enum = {
    .name = "kettle_finish",
    .values = kettle_finish_values,
    .n_values = 2,
};
_Static_assert(sizeof(enum kettle_finish) == sizeof(int), "the runtime reads an int");

static const char *const kettle_finish_names[] = {
    "matt",
    "glossy",
};

static const struct field kettle_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, name),
        .is_key = true,
    },
    {
        .name = "litres",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct kettle, litres),
        .schema = 2,
        .omits_empty = true,
        .is_added = true,
        .default_value = 2,
    },
    {
        .name = "maker",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, maker),
    },
    {
        .name = "finish",
        .kind = FIELD_ENUM,
        .offset = offsetof(struct kettle, finish),
        .enumeration = &kettle_finish_enum,
        .schema = 3,
        .names = kettle_finish_names,
        .omits_empty = true,
        .is_added = true,
        .default_value = KETTLE_GLOSSY,
    },
    {
        .name = "note",
        .kind = FIELD_TEXT,
        .optional = true,
        .offset = offsetof(struct kettle, note),
        .schema = 3,
        .omits_empty = true,
        .is_added = true,
    },
    {
        .name = "price",
        .kind = FIELD_DOUBLE,
        .offset = offsetof(struct kettle, price),
        .schema = 3,
        .omits_empty = true,
        .is_added = true,
    },
    {
        .name = "labels",
        .kind = FIELD_MAP,
        .offset = offsetof(struct kettle, labels),
        .schema = 3,
        .omits_empty = true,
        .is_added = true,
    },
};

const struct json_type kettle_json = {
    .name = "kettle",
    .size = sizeof(struct kettle),
    .fields = kettle_members,
    .n_fields = 7,
};

static const struct field kettle_v1_0_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, name),
        .is_key = true,
    },
    {
        .name = "maker",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, maker),
    },
};

const struct json_type kettle_v1_0_json = {
    .name = "kettle",
    .size = sizeof(struct kettle),
    .fields = kettle_v1_0_members,
    .n_fields = 2,
};

static const struct field kettle_v2_0_members[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, name),
        .is_key = true,
    },
    {
        .name = "litres",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct kettle, litres),
        .schema = 2,
        .omits_empty = true,
        .default_value = 2,
    },
    {
        .name = "maker",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, maker),
    },
    {
        .name = "finish",
        .kind = FIELD_ENUM,
        .offset = offsetof(struct kettle, finish),
        .enumeration = &kettle_finish_enum,
        .schema = 3,
        .names = kettle_finish_names,
        .omits_empty = true,
        .default_value = KETTLE_GLOSSY,
    },
    {
        .name = "note",
        .kind = FIELD_TEXT,
        .optional = true,
        .offset = offsetof(struct kettle, note),
        .schema = 3,
        .omits_empty = true,
    },
    {
        .name = "price",
        .kind = FIELD_DOUBLE,
        .offset = offsetof(struct kettle, price),
        .schema = 3,
        .omits_empty = true,
    },
    {
        .name = "labels",
        .kind = FIELD_MAP,
        .offset = offsetof(struct kettle, labels),
        .schema = 3,
        .omits_empty = true,
    },
};

const struct json_type kettle_v2_0_json = {
    .name = "kettle",
    .size = sizeof(struct kettle),
    .fields = kettle_v2_0_members,
    .n_fields = 7,
};

static const struct db_stmt stmt_kettle_objects_by_name_until_2 = {
    .name = "kettle.objects_by_name",
    .sql = "SELECT kettles.id, kettles.name, 2, kettles.maker, 1, NULL, 0.0, '{}' "
           "FROM kettles "
           "WHERE kettles.name = ? "
           "ORDER BY kettles.name",
    .n_params = 1,
    .n_columns = 8,
};

static const struct db_stmt stmt_kettle_objects_by_name_until_3 = {
    .name = "kettle.objects_by_name",
    .sql = "SELECT kettles.id, kettles.name, kettles.litres, kettles.maker, 1, NULL, 0.0, "
           "'{}' "
           "FROM kettles "
           "WHERE kettles.name = ? "
           "ORDER BY kettles.name",
    .n_params = 1,
    .n_columns = 8,
    .since = 2,
    .older = &stmt_kettle_objects_by_name_until_2,
};

static const struct db_stmt stmt_kettle_objects_by_name = {
    .name = "kettle.objects_by_name",
    .sql = "SELECT kettles.id, kettles.name, kettles.litres, kettles.maker, kettles.finish, "
           "kettles.note, kettles.price, kettles.labels "
           "FROM kettles "
           "WHERE kettles.name = ? "
           "ORDER BY kettles.name",
    .n_params = 1,
    .n_columns = 8,
    .since = 3,
    .older = &stmt_kettle_objects_by_name_until_3,
};

static const struct db_stmt stmt_kettle_objects_by_name_any_until_2 = {
    .name = "kettle.objects_by_name_any",
    .sql = "SELECT kettles.id, kettles.name, 2, kettles.maker, 1, NULL, 0.0, '{}' "
           "FROM json_each(?) AS selector "
           "CROSS JOIN kettles "
           "WHERE kettles.name = selector.value ->> 0",
    .n_params = 1,
    .n_columns = 8,
};

static const struct db_stmt stmt_kettle_objects_by_name_any_until_3 = {
    .name = "kettle.objects_by_name_any",
    .sql = "SELECT kettles.id, kettles.name, kettles.litres, kettles.maker, 1, NULL, 0.0, "
           "'{}' "
           "FROM json_each(?) AS selector "
           "CROSS JOIN kettles "
           "WHERE kettles.name = selector.value ->> 0",
    .n_params = 1,
    .n_columns = 8,
    .since = 2,
    .older = &stmt_kettle_objects_by_name_any_until_2,
};

static const struct db_stmt stmt_kettle_objects_by_name_any = {
    .name = "kettle.objects_by_name_any",
    .sql = "SELECT kettles.id, kettles.name, kettles.litres, kettles.maker, kettles.finish, "
           "kettles.note, kettles.price, kettles.labels "
           "FROM json_each(?) AS selector "
           "CROSS JOIN kettles "
           "WHERE kettles.name = selector.value ->> 0",
    .n_params = 1,
    .n_columns = 8,
    .since = 3,
    .older = &stmt_kettle_objects_by_name_any_until_3,
};

static const struct db_stmt stmt_kettle_create_until_2 = {
    .name = "kettle.create",
    .sql = "INSERT INTO kettles (name, maker) "
           "VALUES (?, ?)",
    .n_params = 2,
};

static const struct db_stmt stmt_kettle_create_until_3 = {
    .name = "kettle.create",
    .sql = "INSERT INTO kettles (name, litres, maker) "
           "VALUES (?, ?, ?)",
    .n_params = 3,
    .since = 2,
    .older = &stmt_kettle_create_until_2,
};

static const struct db_stmt stmt_kettle_create = {
    .name = "kettle.create",
    .sql = "INSERT INTO kettles (name, litres, maker, finish, note, price, labels) "
           "VALUES (?, ?, ?, ?, ?, ?, ?)",
    .n_params = 7,
    .since = 3,
    .older = &stmt_kettle_create_until_3,
};

static const struct db_stmt stmt_kettle_create_or_replace_until_2 = {
    .name = "kettle.create_or_replace",
    .sql = "INSERT INTO kettles (name, maker) "
           "VALUES (?, ?) "
           "ON CONFLICT (name) DO UPDATE "
           "SET maker = excluded.maker",
    .n_params = 2,
};

static const struct db_stmt stmt_kettle_create_or_replace_until_3 = {
    .name = "kettle.create_or_replace",
    .sql = "INSERT INTO kettles (name, litres, maker) "
           "VALUES (?, ?, ?) "
           "ON CONFLICT (name) DO UPDATE "
           "SET litres = excluded.litres, maker = excluded.maker",
    .n_params = 3,
    .since = 2,
    .older = &stmt_kettle_create_or_replace_until_2,
};

static const struct db_stmt stmt_kettle_create_or_replace = {
    .name = "kettle.create_or_replace",
    .sql = "INSERT INTO kettles (name, litres, maker, finish, note, price, labels) "
           "VALUES (?, ?, ?, ?, ?, ?, ?) "
           "ON CONFLICT (name) DO UPDATE "
           "SET litres = excluded.litres, maker = excluded.maker, finish = excluded.finish, "
           "note = excluded.note, price = excluded.price, labels = excluded.labels",
    .n_params = 7,
    .since = 3,
    .older = &stmt_kettle_create_or_replace_until_3,
};

static const struct db_stmt stmt_kettle_update_until_2 = {
    .name = "kettle.update",
    .sql = "UPDATE kettles "
           "SET name = ?, maker = ? "
           "WHERE kettles.name = ?",
    .n_params = 3,
};

static const struct db_stmt stmt_kettle_update_until_3 = {
    .name = "kettle.update",
    .sql = "UPDATE kettles "
           "SET name = ?, litres = ?, maker = ? "
           "WHERE kettles.name = ?",
    .n_params = 4,
    .since = 2,
    .older = &stmt_kettle_update_until_2,
};

static const struct db_stmt stmt_kettle_update = {
    .name = "kettle.update",
    .sql = "UPDATE kettles "
           "SET name = ?, litres = ?, maker = ?, finish = ?, note = ?, price = ?, labels = ? "
           "WHERE kettles.name = ?",
    .n_params = 8,
    .since = 3,
    .older = &stmt_kettle_update_until_3,
};

static const struct field kettle_columns[] = {
    {
        .name = "id",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct kettle, id),
    },
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, name),
    },
    {
        .name = "litres",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct kettle, litres),
        .schema = 2,
        .default_value = 2,
    },
    {
        .name = "maker",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct kettle, maker),
    },
    {
        .name = "finish",
        .kind = FIELD_ENUM,
        .offset = offsetof(struct kettle, finish),
        .enumeration = &kettle_finish_enum,
        .schema = 3,
        .default_value = KETTLE_GLOSSY,
    },
    {
        .name = "note",
        .kind = FIELD_TEXT,
        .optional = true,
        .offset = offsetof(struct kettle, note),
        .schema = 3,
    },
    {
        .name = "price",
        .kind = FIELD_DOUBLE,
        .offset = offsetof(struct kettle, price),
        .schema = 3,
    },
    {
        .name = "labels",
        .kind = FIELD_MAP,
        .offset = offsetof(struct kettle, labels),
        .schema = 3,
    },
};

static const unsigned kettle_keys[] = {1};

static const struct mapper kettle_mapper = {
    .table = "kettles",
    .title = "Kettle",
    .object_size = sizeof(struct kettle),
    .columns = kettle_columns,
    .n_columns = 8,
    .n_stored = 7,
    .keys = kettle_keys,
    .n_keys = 1,
    .create = &stmt_kettle_create,
    .create_or_replace = &stmt_kettle_create_or_replace,
    .update = &stmt_kettle_update,
};

static const struct mapper_selection kettle_selection_by_name = {
    .one = &stmt_kettle_objects_by_name,
    .any = &stmt_kettle_objects_by_name_any,
};

struct kettle_selector kettle_by_name(const char *name)
{
    return (struct kettle_selector){
        .base.selection = &kettle_selection_by_name,
        .base.values[0] = db_text(name),
    };
}

int kettle_get_one(struct db_tx *tx, const char *name, struct arena *arena,
                   struct kettle *ret_object, struct error *error)
{
    struct kettle_selector selector = kettle_by_name(name);

    return mapper_get_one(tx, &kettle_mapper, &selector.base, arena, ret_object, error);
}

int kettle_create(struct db_tx *tx, const struct kettle *object, int64_t *ret_id,
                  struct error *error)
{
    return mapper_create(tx, &kettle_mapper, object, ret_id, error);
}

int kettle_create_or_replace(struct db_tx *tx, const struct kettle *object, struct error *error)
{
    return mapper_create_or_replace(tx, &kettle_mapper, object, error);
}

int kettle_update(struct db_tx *tx, const char *name, const struct kettle *object,
                  struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return mapper_update(tx, &kettle_mapper, params, object, error);
}

void kettle_to_json(struct json_writer *w, const struct kettle *object)
{
    json_type_write(w, &kettle_json, object);
}

void kettle_v1_0_to_json(struct json_writer *w, const struct kettle *object)
{
    json_type_write(w, &kettle_v1_0_json, object);
}

void kettle_v2_0_to_json(struct json_writer *w, const struct kettle *object)
{
    json_type_write(w, &kettle_v2_0_json, object);
}
