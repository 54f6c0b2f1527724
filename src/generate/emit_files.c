/* emit_files.c - writes the lists of the kinds of records, and their fields for lbctl. */
#include "generate/client.h"

#include "generate/member.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

static void emit_fields(struct arena *arena, const struct client *client,
                        const struct client_type *type, struct buffer *out);

/* Writes how lbctl reads an added column from a dump. */
static void emit_column(const struct member *member, struct buffer *out)
{
    const char *column = member_column(member);

    buffer_printf(out, ", .column = \"%s\", .column_sql = \"CASE %s WHEN %s THEN NULL", column,
                  column, member->default_sql);
    for (size_t i = 0; i < member->n_values; i++) {
        buffer_printf(out, " WHEN %zu THEN '%s'", i, member->values[i]);
    }
    if (member->kind == TYPE_BOOL) {
        buffer_append_string(out, " ELSE json('true') END\"");
    } else {
        buffer_printf(out, member->is_marshalled ? " ELSE json(%s) END\"" : " ELSE %s END\"",
                      column);
    }
}

static void emit_field(struct arena *arena, const struct client *client,
                       const struct client_type *type, const struct member *member,
                       struct buffer *out)
{
    static const char *const types[] = {
        [TYPE_INTEGER] = "INTEGER", [TYPE_BOOL] = "FLAG",           [TYPE_TEXT] = "TEXT",
        [TYPE_ENUM] = "TEXT",       [TYPE_OBJECTS] = "RECORD_LIST", [TYPE_STRINGS] = "TEXT_LIST",
        [TYPE_MAP] = "TEXT_MAP",
    };
    const char *name = member_json_name(member);
    const bool is_owner = strcmp(name, "owner") == 0; /* Read-only in the API, but not in files. */

    buffer_printf(out, "    {.name = \"%s\", .type = FIELD_%s", name,
                  member->is_read_only && !is_owner ? "IGNORED" : types[member->kind]);
    if (is_owner || (type->kind != 0 && member == type->key) ||
        (type->fixed != NULL && strcmp(name, type->fixed) == 0)) {
        buffer_append_string(out, ", .use = FIELD_FIXED");
    } else if (!member->is_read_only && !entity_has_member_in(type->entity, member, 0)) {
        buffer_append_string(out, ", .use = FIELD_API_2");
    }
    if (member->is_primary) {
        buffer_append_string(out, ", .is_key = true");
    }
    if (member->schema != 0) {
        buffer_append_string(out, ", .is_added = true");
    }
    if (member->schema != 0 && type->entity->table != NULL && !member->is_read_only) {
        emit_column(member, out);
    }
    if (member->kind == TYPE_OBJECTS) {
        buffer_append_string(out, ", ");
        emit_fields(arena, client, client_find_type(client, member->tag), out);
    }
    buffer_append_string(out, "}, \\\n");
}

static void emit_fields(struct arena *arena, const struct client *client,
                        const struct client_type *type, struct buffer *out)
{
    const struct entity *entity = type->entity;
    size_t n;
    struct member **members =
        entity_json_members(arena, entity, entity_find_version(entity, CLIENT_API_VERSION), &n);
    /* A record in an export may have "exact" (src/records/backup/export.h). */
    const char *ignored = memory_printf(arena, "%s,%s", type->kind != 0 ? "exact" : "",
                                        type->ignored != NULL ? type->ignored : "");

    buffer_append_string(out, ".fields = (const struct field[]){ \\\n");
    for (size_t i = 0; i < n; i++) {
        emit_field(arena, client, type, members[i], out);
    }
    while (*(ignored += strspn(ignored, ",")) != '\0') {
        const size_t size = strcspn(ignored, ",");

        buffer_printf(out, "    {.name = \"%.*s\", .type = FIELD_IGNORED}, \\\n", (int)size,
                      ignored);
        ignored += size;
    }
    buffer_append_string(out, "    {.name = NULL}}");
}

/* Defines MACRO as a text such as "a, b or c". */
static void emit_names(const struct client *client, const char *macro, bool only_with_calls,
                       struct buffer *out)
{
    const char *last = NULL;
    const char *separator = "";

    buffer_printf(out, "\n#define %s \"", macro);
    for (size_t i = 0; i < client->n_kinds; i++) {
        const struct client_type *type = client->kinds[i];

        if (!client_type_is_part(type) && (!only_with_calls || !type->is_only_watched)) {
            buffer_printf(out, "%s%s", separator, last != NULL ? last : "");
            separator = last != NULL ? ", " : "";
            last = type->api_name;
        }
    }
    buffer_printf(out, "%s%s\"", *separator != '\0' ? " or " : "", last != NULL ? last : "");
}

void emit_client_kinds(struct arena *arena, const struct client *client, struct buffer *out)
{
    struct buffer frontends = {0};
    struct buffer files = {0};

    buffer_append_string(out, CLIENT_NOTICE "#define KINDS(X, X_WATCHED)");
    for (size_t i = 0; i < client->n_kinds; i++) {
        const struct client_type *type = client->kinds[i];
        const char *macro = naming_macro(arena, type->name);

        if (client_type_is_part(type)) {
            continue;
        }
        buffer_printf(out, " \\\n  X%s(%s, %s)", type->is_only_watched ? "_WATCHED" : "", macro,
                      type->name);
        if (type->is_only_watched) {
            continue;
        }
        if (type->n_parents == 2) {
            buffer_printf(&frontends, " \\\n  X(%s, %s, %s, \"%s\", \"%s\")", macro, type->name,
                          type->entity->name, type->api_name, type->collection);
        }
        buffer_printf(&files,
                      "  [FILE_KIND_%s] = {.name = \"%s\", .member = \"%s\", .table = \"%s\", \\\n",
                      macro, type->api_name, type->plural,
                      type->entity->table != NULL ? type->entity->table : "");
        buffer_printf(&files,
                      "    .name_field = \"%s\", .is_in_project = %d, .is_in_network = %d, ",
                      member_json_name(type->key), type->n_parents > 0, type->n_parents > 1);
        emit_fields(arena, client, type, &files);
        buffer_append_string(&files, "}, \\\n");
    }
    emit_names(client, "KINDS_TEXT", false, out);
    emit_names(client, "KINDS_WITH_CALLS_TEXT", true, out);
    buffer_printf(out, "\n#define FRONTEND_KINDS(X)%s\n#define GENERATED_FILE_KINDS \\\n%s\n",
                  memory_from_buffer(arena, &frontends), memory_from_buffer(arena, &files));
}
