/* Written by generate-database from input.h: don't edit. */
#include "test/golden/right/no_id/expect.mapper.h"

static const struct db_stmt stmt_setting_objects_by_name = {
    .name = "settings.get",
    .sql = "SELECT settings.name, settings.value "
           "FROM settings "
           "WHERE settings.name = ? "
           "ORDER BY settings.name",
    .n_params = 1,
    .n_columns = 2,
};

static const struct db_stmt stmt_setting_objects_by_name_any = {
    .name = "settings.get",
    .sql = "SELECT settings.name, settings.value "
           "FROM json_each(?) AS selector "
           "CROSS JOIN settings "
           "WHERE settings.name = selector.value ->> 0",
    .n_params = 1,
    .n_columns = 2,
};

static const struct db_stmt stmt_setting_create = {
    .name = "setting.create",
    .sql = "INSERT INTO settings (name, value) "
           "VALUES (?, ?)",
    .n_params = 2,
};

static const struct db_stmt stmt_setting_update = {
    .name = "setting.update",
    .sql = "UPDATE settings "
           "SET name = ?, value = ? "
           "WHERE settings.name = ?",
    .n_params = 3,
};

static const struct db_stmt stmt_setting_delete_by_name = {
    .name = "setting.delete_by_name",
    .sql = "DELETE FROM settings "
           "WHERE settings.name = ?",
    .n_params = 1,
};

static const struct field setting_columns[] = {
    {
        .name = "name",
        .kind = FIELD_TEXT,
        .offset = offsetof(struct setting, name),
    },
    {
        .name = "value",
        .kind = FIELD_INTEGER,
        .offset = offsetof(struct setting, value),
    },
};

static const unsigned setting_keys[] = {0};

static const struct mapper setting_mapper = {
    .table = "settings",
    .title = "Setting",
    .object_size = sizeof(struct setting),
    .columns = setting_columns,
    .n_columns = 2,
    .n_stored = 2,
    .keys = setting_keys,
    .n_keys = 1,
    .has_no_id = true,
    .create = &stmt_setting_create,
    .update = &stmt_setting_update,
};

static const struct mapper_selection setting_selection_by_name = {
    .one = &stmt_setting_objects_by_name,
    .any = &stmt_setting_objects_by_name_any,
};

struct setting_selector setting_by_name(const char *name)
{
    return (struct setting_selector){
        .base.selection = &setting_selection_by_name,
        .base.values[0] = db_text(name),
    };
}

int setting_get_one(struct db_tx *tx, const char *name, struct arena *arena,
                    struct setting *ret_object, struct error *error)
{
    struct setting_selector selector = setting_by_name(name);

    return mapper_get_one(tx, &setting_mapper, &selector.base, arena, ret_object, error);
}

int setting_create(struct db_tx *tx, const struct setting *object, struct error *error)
{
    return mapper_create(tx, &setting_mapper, object, NULL, error);
}

int setting_update(struct db_tx *tx, const char *name, const struct setting *object,
                   struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return mapper_update(tx, &setting_mapper, params, object, error);
}

int setting_delete_by_name(struct db_tx *tx, const char *name, struct error *error)
{
    const struct db_value params[] = {db_text(name)};

    return mapper_delete_one(tx, &setting_mapper, &stmt_setting_delete_by_name, params, error);
}
