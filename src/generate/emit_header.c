#include "generate/emit.h"

#include "generate/emit_text.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

static bool has_json(const struct source *source)
{
    for (size_t i = 0; i < source->n_entities; i++) {
        if (source->entities[i].n_json > 0) {
            return true;
        }
    }
    return false;
}

static void emit_types(const struct entity *entity, struct buffer *out)
{
    buffer_printf(out,
                  "\n/* The arena owns the objects and their memory. */\n"
                  "struct %s_list {\n    struct %s *objects;\n    size_t n_objects;\n};\n",
                  entity->name, entity->name);
    buffer_printf(out,
                  "\n/* Selects rows. Create it with the functions below. */\n"
                  "struct %s_selector {\n    struct mapper_selector base; /* Private. */\n};\n",
                  entity->name);
}

static void emit_constructors(struct arena *arena, const struct entity *entity, struct buffer *out)
{
    bool is_first = true;

    for (size_t i = 0; i < entity->n_statements; i++) {
        const struct statement *statement = &entity->statements[i];
        bool has_text = false;

        if (!emit_is_selection(statement)) {
            continue;
        }
        buffer_append_char(out, '\n');
        for (size_t j = 0; j < statement->n_fields; j++) {
            has_text |= statement->fields[j]->kind == TYPE_TEXT;
        }
        if (is_first && has_text) {
            emit_comment("A selector borrows text: keep it until the function that gets the "
                         "selector has returned.",
                         out);
            is_first = false;
        }
        emit_constructor_signature(arena, entity, statement, ";\n", out);
    }
}

static const char *maps_of(struct arena *arena, const struct entity *entity, const char *words,
                           bool (*uses)(const struct reference *reference))
{
    struct buffer names = {0};

    for (size_t i = 0; i < entity->n_references; i++) {
        if (uses(&entity->references[i])) {
            buffer_printf(&names, "%s%s", names.size == 0 ? "" : ", ",
                          entity->references[i].member->name);
        }
    }
    if (names.size == 0) {
        return "";
    }
    return memory_printf(arena, " %s: %s.", words, memory_from_buffer(arena, &names));
}

static bool is_read(const struct reference *reference)
{
    return reference->is_read;
}

static bool is_created(const struct reference *reference)
{
    return reference->is_created;
}

static bool is_updated(const struct reference *reference)
{
    return reference->is_updated;
}

/* Returns the fields that order rows before the natural key does, such as "size, then ". */
static const char *order_of(struct arena *arena, const struct entity *entity)
{
    struct buffer names = {0};

    for (size_t i = 0; i < entity->n_order && entity->order[i]->is_order; i++) {
        buffer_printf(&names, "%s, ", entity->order[i]->name);
    }
    if (names.size > 0) {
        buffer_append_string(&names, "then ");
    }
    return memory_from_buffer(arena, &names);
}

/* Returns a sentence such as " Sets created_at and updated_at to NOW.", or "". */
static const char *times_of(struct arena *arena, const struct entity *entity, enum method_kind kind)
{
    const struct member *made = kind == METHOD_UPDATE ? NULL : entity_create_time(entity);
    const struct member *changed = entity_update_time(entity);

    if (made == NULL && changed == NULL) {
        return "";
    }
    return memory_printf(arena, " Sets %s%s%s to NOW%s.", made == NULL ? "" : made->name,
                         made != NULL && changed != NULL ? " and " : "",
                         changed == NULL ? "" : changed->name,
                         made != NULL && kind == METHOD_CREATE_OR_REPLACE
                             ? memory_printf(arena, "; an existing row keeps its %s", made->name)
                             : "");
}

/* Returns the fields that update doesn't change, such as "its id and secret". */
static const char *kept_of(struct arena *arena, const struct entity *entity)
{
    struct buffer names = {0};

    buffer_append_string(&names, "its id");
    for (size_t i = entity->first_stored; i < entity_first_joined(entity); i++) {
        if ((entity->columns[i]->omit & OMIT_UPDATE) != 0 &&
            !entity_looks_up(entity, member_column(entity->columns[i]))) {
            buffer_printf(&names, ", %s", entity->columns[i]->name);
        }
    }
    return memory_from_buffer(arena, &names);
}

/* Returns a sentence about joined fields of the natural key, or "". */
static const char *parents_of(struct arena *arena, const struct entity *entity)
{
    struct buffer names = {0};

    for (size_t i = 0; i < entity->n_keys; i++) {
        if (entity->keys[i]->join.table != NULL) {
            buffer_printf(&names, "%s%s", names.size == 0 ? "" : " and ", entity->keys[i]->name);
        }
    }
    if (names.size == 0) {
        return "";
    }
    return memory_printf(arena, " Looks up the parent by %s; ERROR_INVALID: there is none.",
                         memory_from_buffer(arena, &names));
}

static const char *describe(struct arena *arena, struct entity *entity, const struct method *method)
{
    switch (method->kind) {
    case METHOD_GET_MANY:
        return memory_printf(
            arena,
            "Returns the rows of %s that match any of the selectors, each row once, ordered by %s"
            "%s.%s%s ARENA owns the result. ERROR_CORRUPT.",
            entity->table, order_of(arena, entity), "the natural key",
            entity_find_statement(entity, "objects") != NULL
                ? " Without selectors, returns all rows."
                : " Needs at least one selector.",
            maps_of(arena, entity, "Also reads, with one query each", is_read));
    case METHOD_GET_ONE:
        return memory_printf(arena,
                             "Returns one row.%s ARENA owns the result. ERROR_NOT_FOUND, "
                             "ERROR_CORRUPT.",
                             maps_of(arena, entity, "Also reads", is_read));
    case METHOD_GET_NAMES:
        return memory_printf(arena,
                             "Returns the `%s` of each row, in ascending order. ARENA owns the "
                             "result. ERROR_CORRUPT.",
                             method->statement->output->name);
    case METHOD_ID:
        return "Returns the id of the row. ERROR_NOT_FOUND.";
    case METHOD_EXISTS:
        return "Returns whether the row exists. A missing row is no error.";
    case METHOD_CREATE:
        return memory_printf(
            arena, "Inserts OBJECT%s.%s%s%s ERROR_CONFLICT.",
            entity_has_id(entity) ? " and returns its new id; object->id is ignored" : "",
            parents_of(arena, entity), times_of(arena, entity, method->kind),
            maps_of(arena, entity, "Also writes, by deferred statements", is_created));
    case METHOD_CREATE_OR_REPLACE:
        return memory_printf(arena,
                             "Inserts OBJECT, or updates the row with the same natural key. That "
                             "row keeps its id and the rows that refer to it.%s%s ERROR_CONFLICT.",
                             parents_of(arena, entity), times_of(arena, entity, method->kind));
    case METHOD_UPDATE:
        return memory_printf(
            arena,
            "Replaces the row's values by those of OBJECT, except %s.%s%s%s "
            "ERROR_NOT_FOUND, ERROR_CONFLICT.",
            kept_of(arena, entity), parents_of(arena, entity),
            times_of(arena, entity, method->kind),
            maps_of(arena, entity, "Also updates, by deferred statements", is_updated));
    case METHOD_RENAME:
        return memory_printf(
            arena, "Changes the name of the row.%s ERROR_NOT_FOUND, ERROR_CONFLICT.",
            entity_update_time(entity) == NULL ? "" : " Sets the time of the last change to NOW.");
    case METHOD_CREATE_MANY:
        return "Inserts the rows with one statement, or several for more than a megabyte. "
               "ERROR_CONFLICT; ERROR_INVALID: text isn't UTF-8.";
    case METHOD_UPDATE_MANY:
        return memory_printf(arena,
                             "Replaces all rows with this %s by OBJECTS. ERROR_INTERNAL: an object "
                             "has another value there. ERROR_CONFLICT.",
                             method->fields[0]->name);
    case METHOD_DELETE_ONE:
        return "Deletes one row. ERROR_NOT_FOUND.";
    case METHOD_DELETE_MANY:
        break;
    }
    return "Deletes all matching rows. If RET_DELETED is NULL, the statement is deferred.";
}

/* Declares the functions that a struct in a field with marshal=yes must have. */
static void emit_codec(const char *tag, struct buffer *out)
{
    buffer_append_char(out, '\n');
    emit_comment("Write these functions by hand. They convert a value to the text of its column, "
                 "and back. Results are in ARENA. ERROR_INVALID (reported as ERROR_CORRUPT when a "
                 "row is read), ERROR_NO_MEMORY.",
                 out);
    buffer_printf(out,
                  "int %s_marshal(const struct %s *value, struct arena *arena, "
                  "const char **ret_text,\n%*sstruct error *error);\n",
                  tag, tag, (int)strlen("int _marshal(") + (int)strlen(tag), "");
    buffer_printf(out,
                  "int %s_unmarshal(const char *text, struct arena *arena, "
                  "struct %s *ret_value,\n%*sstruct error *error);\n",
                  tag, tag, (int)strlen("int _unmarshal(") + (int)strlen(tag), "");
}

static void emit_json_version(struct arena *arena, const struct entity *entity, const char *version,
                              const char *comment, struct buffer *out)
{
    const char *name = emit_json_name(arena, entity, version);

    buffer_append_char(out, '\n');
    emit_comment(comment, out);
    buffer_printf(out, "extern const struct json_type %s_json;\n", name);
    emit_to_json_signature(arena, name, entity, ";\n", out);
}

static void emit_json(struct arena *arena, const struct entity *entity, struct buffer *out)
{
    emit_json_version(arena, entity, NULL,
                      entity->n_versions == 0
                          ? "The JSON object, for the functions of mapper/json_type.h."
                          : "The JSON object as it is stored, for the functions of "
                            "mapper/json_type.h. It has the members of all versions; those that "
                            "the first version lacks aren't written if they have their default.",
                      out);
    for (size_t i = 0; i < entity->n_versions; i++) {
        const char *version = entity->versions[i];

        emit_json_version(
            arena, entity, version,
            memory_printf(arena, "The JSON object in version %s of the API.", version), out);
    }
}

void emit_header(struct generator *generator, const struct source *source, const char *prefix,
                 struct buffer *out)
{
    struct arena *arena = &generator->arena;
    const char *guard =
        naming_macro(arena, memory_printf(arena, "%s%s_h", prefix, source->target.text));

    buffer_printf(out, "/* Written by generate-database from %s: don't edit. */\n", source->base);
    buffer_printf(out, "#ifndef LBSTATE_%s\n#define LBSTATE_%s\n\n", guard, guard);
    buffer_printf(out, "#include \"mapper/%s.h\"\n#include \"%s%s\"\n\n",
                  source->n_clients > 0 ? "kind" : "mapper", prefix, source->base);
    buffer_append_string(out, "#include <stdbool.h>\n#include <stddef.h>\n#include <stdint.h>\n");
    if (has_json(source)) {
        buffer_append_string(out, "\nstruct json_writer;\n");
    }
    for (size_t i = 0; i < source->n_entities; i++) {
        for (size_t j = 0; j < source->entities[i].n_columns; j++) {
            if (emit_needs_codec(source, i, j)) {
                emit_codec(source->entities[i].columns[j]->tag, out);
            }
        }
    }
    for (size_t i = 0; i < source->n_entities; i++) {
        struct entity *entity = &source->entities[i];

        if (entity->table != NULL) {
            emit_types(entity, out);
            emit_constructors(arena, entity, out);
        }
        for (size_t j = 0; j < entity->n_methods; j++) {
            buffer_append_char(out, '\n');
            emit_comment(describe(arena, entity, &entity->methods[j]), out);
            emit_method_signature(arena, entity, &entity->methods[j], ";\n", out);
        }
        if (entity->n_json > 0) {
            emit_json(arena, entity, out);
        }
        if (entity->kind != NULL) {
            buffer_printf(out, "\nextern const struct mapper_kind %s_kind;\n", entity->name);
        }
    }
    buffer_append_string(out, "\n#endif\n");
}
