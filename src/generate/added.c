#include "generate/added.h"

#include "generate/member.h"
#include "generate/memory.h"

#include <string.h>

/* Returns why MEMBER of ENTITY can't have the tag, or NULL. */
static const char *find_obstacle(struct source *source, const struct entity *entity,
                                 const struct member *member)
{
    const struct enumeration *enumeration =
        member->kind == TYPE_ENUM ? source_find_enumeration(source, member->tag) : NULL;

    if (member->is_primary || member->is_order || strcmp(member->name, "id") == 0 ||
        (entity->filter != NULL && record_find_member(entity->filter, member->name) != NULL)) {
        return "older schemas couldn't find or order rows by it: use a named query with `since=`";
    }
    if (member->kind == TYPE_BYTES || member->kind == TYPE_CUSTOM) {
        return "its type has no default: use a number, a boolean, an enum, text or marshal=json";
    }
    if (entity->table == NULL) {
        return NULL;
    }
    if (!entity_is_column(entity, member) || member->join.table != NULL ||
        member->coalesce.text != NULL || member->is_create_time || member->is_update_time ||
        entity->is_association) {
        return "the tag is for a plain column in the entity's own table, which isn't an "
               "association";
    }
    if (enumeration != NULL && enumeration->has_numbers) {
        return "the default's number is unknown: declare the enum's values without `=`";
    }
    return NULL;
}

/* Returns the default of MEMBER as a literal of SQL. */
static const char *find_default(struct arena *arena, const struct member *member)
{
    const char *given = member->default_value.text;
    size_t value = 0;

    if (member->optional) {
        return "NULL";
    }
    if (member_is_array_or_map(member)) {
        return member->kind == TYPE_MAP ? "'{}'" : "'[]'";
    }
    if (member->kind != TYPE_ENUM) {
        return member->kind == TYPE_TEXT     ? "''"
               : member->kind == TYPE_DOUBLE ? "0.0"
               : given != NULL               ? given
                                             : "0";
    }
    while (given != NULL && value < member->n_values && strcmp(member->values[value], given) != 0) {
        value++;
    }
    return memory_printf(arena, "%zu", value);
}

void added_resolve(struct generator *generator, struct source *source, struct entity *entity)
{
    for (size_t i = 0; entity->record != NULL && i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];
        const char *obstacle = member->schema == 0 ? NULL : find_obstacle(source, entity, member);

        if (obstacle != NULL) {
            report(&generator->diagnostics, member->schema_at, "`%s` can't have `schema`",
                   member->name);
            report_note(&generator->diagnostics, "%s", obstacle);
        } else if (member->schema != 0) {
            member->default_sql = find_default(&generator->arena, member);
            /* Programs that don't know the member must be able to read a record that doesn't use
             * it, and earlier versions of the API stay as they are. */
            member->omits_empty = true;
            if (member->since.text == NULL && entity->n_versions > 1) {
                member->since =
                    (struct word){member->schema_at, entity->versions[entity->n_versions - 1]};
            }
        }
    }
}

const char *added_definition(struct arena *arena, const struct member *member)
{
    const char *start =
        memory_printf(arena, "%s %s", member_column(member), member_column_type(member));

    return member->optional
               ? start
               : memory_printf(arena, "%s NOT NULL DEFAULT %s", start, member->default_sql);
}

void added_refuse_version(struct generator *generator, const struct member *member,
                          unsigned current)
{
    report(&generator->diagnostics, member->schema_at, "the schema has no such version");
    report_note(
        &generator->diagnostics,
        "the current version is %u, the one after the last schema in the folder of --released",
        current);
}
