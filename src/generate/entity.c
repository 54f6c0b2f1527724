#include "generate/entity.h"

#include "generate/entity_json.h"
#include "generate/join.h"
#include "generate/member.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <limits.h>
#include <string.h>

/* True: the struct is stored in a table, and not only in JSON. */
static bool has_table(const struct source *source, const struct entity *entity)
{
    for (size_t i = 0; i < source->n_directives; i++) {
        const struct directive *directive = &source->directives[i];

        if (directive->command != COMMAND_JSON &&
            strcmp(directive->entity.text, entity->name) == 0) {
            return true;
        }
    }
    return false;
}

static void find_structs(struct generator *generator, struct source *source, struct entity *entity)
{
    const char *filter_name = memory_printf(&generator->arena, "%s_filter", entity->name);

    entity->record = source_find_record(source, entity->name);
    entity->filter = source_find_record(source, filter_name);
    if (entity->record == NULL) {
        report(&generator->diagnostics, entity->at, "no declaration of `struct %s` was found",
               entity->name);
        report_note(&generator->diagnostics, "declare it in this header");
    }
}

/* Reads table= or label=. Both are written into a C string, so some characters aren't allowed. */
static void read_name(struct generator *generator, const struct parameter *parameter,
                      struct entity *entity)
{
    static const char label_marks[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                      "0123456789 _-./";

    if (strcmp(parameter->name, "table") == 0) {
        entity->table = parameter->value;
        if (!naming_is_snake(parameter->value)) {
            report(&generator->diagnostics, parameter->at, "malformed table `%s`",
                   parameter->value);
            report_note(&generator->diagnostics,
                        "use lowercase letters, digits and _, beginning with a letter");
        }
        return;
    }
    entity->title = parameter->value;
    if (parameter->value[strspn(parameter->value, label_marks)] != '\0') {
        report(&generator->diagnostics, parameter->at, "malformed label `%s`", parameter->value);
        report_note(&generator->diagnostics, "use letters, digits, blanks and _-./");
    }
}

/* Reads table= and label= from the entity's first directive that isn't about JSON. */
static void read_parameters(struct generator *generator, struct source *source,
                            struct entity *entity)
{
    const struct directive *first = NULL;

    for (size_t i = 0; i < source->n_directives; i++) {
        const struct directive *directive = &source->directives[i];

        if (directive->command == COMMAND_JSON ||
            strcmp(directive->entity.text, entity->name) != 0) {
            continue;
        }
        if (first == NULL) {
            first = directive;
        }
        for (size_t j = 0; j < directive->n_parameters; j++) {
            const struct parameter *parameter = &directive->parameters[j];

            if (strcmp(parameter->name, "table") != 0 && strcmp(parameter->name, "label") != 0) {
                continue;
            }
            if (directive != first) {
                report(&generator->diagnostics, parameter->at,
                       "`%s` is not in the first directive of the entity", parameter->name);
                report_note(&generator->diagnostics, "write it in line %u, and only there",
                            first->at.line);
            } else {
                read_name(generator, parameter, entity);
            }
        }
    }
}

static void check_enumeration(struct generator *generator, struct source *source,
                              const struct member *member)
{
    const struct enumeration *enumeration;

    if (member->kind != TYPE_ENUM) {
        return;
    }
    enumeration = source_find_enumeration(source, member->tag);
    if (enumeration == NULL) {
        report(&generator->diagnostics, member->at, "no declaration of `enum %s` was found",
               member->tag);
        report_note(&generator->diagnostics, "declare it in this header");
    }
}

static bool is_column(const struct member *member)
{
    return !member->is_ignored && member->references.text == NULL;
}

static void append_column(struct generator *generator, struct entity *entity, struct member *member)
{
    *MEMORY_APPEND(&generator->arena, entity->columns, entity->n_columns) = member;
}

/* True: the struct has no id, and its natural key is two ids of other tables. */
static bool is_association(const struct record *record)
{
    size_t n_ids = 0;
    size_t n_keys = 0;

    for (size_t i = 0; i < record->n_members; i++) {
        const struct member *member = &record->members[i];
        const char *end = strrchr(member->name, '_');

        n_keys += member->is_primary;
        n_ids += member->is_primary && member->join.table == NULL && member->kind == TYPE_INTEGER &&
                 end != NULL && strcmp(end, "_id") == 0;
    }
    return n_keys == 2 && n_ids == 2;
}

/* Appends the stored columns that objects statements read (OMIT 0), or omit (OMIT_OBJECTS). */
static void append_stored(struct generator *generator, struct entity *entity, unsigned omit)
{
    for (size_t i = 0; i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];

        if (is_column(member) && member->join.table == NULL && strcmp(member->name, "id") != 0 &&
            (member->omit & OMIT_OBJECTS) == omit) {
            append_column(generator, entity, member);
            entity->n_stored++;
        }
    }
}

/* Collects the columns: first the id, last the joined ones, so that create and update write the
 * range between. */
static void collect_columns(struct generator *generator, struct entity *entity)
{
    struct record *record = entity->record;
    struct member *id = record_find_member(record, "id");

    entity->first_stored = id == NULL && !record->is_broken ? 0 : 1;
    entity->is_association = !entity_has_id(entity) && is_association(record);
    if (!entity_has_id(entity)) {
        /* The natural key identifies its rows. */
    } else if (id == NULL || id->kind != TYPE_INTEGER || id->optional || !is_column(id) ||
               id->join.table != NULL) {
        if (!record->is_broken) {
            report(&generator->diagnostics, record->at, "`struct %s` has no `int64_t id`",
                   record->name);
            report_note(&generator->diagnostics,
                        "a field `id` is the table's INTEGER PRIMARY KEY: give it that type");
        }
    } else {
        append_column(generator, entity, id);
    }
    append_stored(generator, entity, 0);
    append_stored(generator, entity, OMIT_OBJECTS);
    for (size_t i = 0; i < record->n_members; i++) {
        struct member *member = &record->members[i];

        if (is_column(member) && member->join.table != NULL) {
            append_column(generator, entity, member);
        }
    }
}

/* Checks sql=TABLE.COLUMN, which names a column unlike its field. */
static void check_sql_tag(struct generator *generator, const struct member *member,
                          const char *table)
{
    if (member->sql.table != NULL && strcmp(member->sql.table, table) != 0) {
        report(&generator->diagnostics, member->sql.at, "`sql` must name a column of `%s`", table);
        report_note(&generator->diagnostics, "use join=T.C for a column of another table");
    }
}

/* Checks that no two fields have the same column, because a statement would write it twice. */
static void check_columns(struct generator *generator, const struct entity *entity)
{
    for (size_t i = 0; i < entity_first_joined(entity) && i < entity->n_columns; i++) {
        check_sql_tag(generator, entity->columns[i], entity->table);
        for (size_t j = 0; j < i; j++) {
            if (strcmp(member_column(entity->columns[i]), member_column(entity->columns[j])) == 0) {
                report(&generator->diagnostics, entity->columns[i]->at,
                       "`%s` and `%s` have the same column", entity->columns[j]->name,
                       entity->columns[i]->name);
                report_note(&generator->diagnostics, "remove one, or name its column by sql=T.C");
            }
        }
    }
}

/* Collects the natural key in the order of the struct, joined fields included: the project comes
 * before the name. */
static void collect_keys(struct generator *generator, struct entity *entity)
{
    for (size_t i = 0; i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];

        if (member->is_primary && member->join.table != NULL && !entity_has_id(entity)) {
            report(&generator->diagnostics, member->at,
                   "`%s` can't be part of the natural key, because the entity's rows have no id",
                   member->name);
            report_note(&generator->diagnostics, "give the entity an `id`, or use its own columns");
        }
        if (member->is_primary && entity_is_column(entity, member)) {
            *MEMORY_APPEND(&generator->arena, entity->keys, entity->n_keys) = member;
        }
    }
    if (entity->n_keys == 0 && !entity->record->is_broken) {
        report(&generator->diagnostics, entity->record->at, "`struct %s` has no natural key",
               entity->name);
        report_note(&generator->diagnostics, "tag its fields with `//db: primary=yes`");
    } else if (entity->n_keys > KEY_FIELDS_MAX) {
        report(&generator->diagnostics, entity->record->at,
               "the natural key of `struct %s` has more than %d fields", entity->name,
               KEY_FIELDS_MAX);
    }
}

/* Orders rows by the fields with order=yes, then by the natural key, which is unique. */
static void collect_order(struct generator *generator, struct entity *entity)
{
    for (size_t i = 0; i < entity->n_columns; i++) {
        if (entity->columns[i]->is_order) {
            *MEMORY_APPEND(&generator->arena, entity->order, entity->n_order) = entity->columns[i];
        }
    }
    for (size_t i = 0; i < entity->n_keys; i++) {
        if (!entity->keys[i]->is_order) {
            *MEMORY_APPEND(&generator->arena, entity->order, entity->n_order) = entity->keys[i];
        }
    }
}

/* Checks that there is only one field for each kind of timestamp, because the caller passes one
 * time. */
static void check_one_time(struct generator *generator, struct entity *entity)
{
    for (size_t i = 0; i < entity->n_columns; i++) {
        struct member *member = entity->columns[i];

        if ((member->is_create_time && member != entity_create_time(entity)) ||
            (member->is_update_time && member != entity_update_time(entity))) {
            report(&generator->diagnostics, member->at,
                   "`struct %s` has two fields with the same timestamp tag", entity->name);
            report_note(&generator->diagnostics,
                        "use create_timestamp and update_timestamp once each");
        }
        /* Updates don't change the time of creation. */
        member->omit |= member->is_create_time ? OMIT_UPDATE : 0u;
    }
}

static void collect_references(struct generator *generator, struct source *source,
                               struct entity *entity)
{
    for (size_t i = 0; i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];
        const char *text = member->references.text;
        struct reference reference = {.member = member, .at = member->references.at};

        if (text == NULL) {
            continue;
        }
        if (!entity_has_id(entity)) {
            report(&generator->diagnostics, member->references.at,
                   "`%s` can't have its own table, because the entity's rows have no id",
                   member->name);
            report_note(&generator->diagnostics, "give the entity an `id`, or remove `references`");
            continue;
        }
        if (member->kind == TYPE_OBJECTS) {
            entity_json_check_items(generator, source, member, member->at, UINT_MAX);
            reference.items = source_find_entity(source, member->tag);
        }
        reference.name = naming_snake(&generator->arena, text, strlen(text));
        if (reference.name == NULL) {
            report(&generator->diagnostics, member->references.at, "malformed value `%s` of `%s`",
                   text, "references");
            report_note(&generator->diagnostics, "write a name such as `references=Config`");
            continue;
        }
        reference.table = memory_printf(&generator->arena, "%s_%s", entity->table, reference.name);
        reference.column = memory_printf(&generator->arena, "%s_id", entity->name);
        *MEMORY_APPEND(&generator->arena, entity->references, entity->n_references) = reference;
    }
}

/* Checks that the fields of the filter, which may select rows, match those of the entity. */
static void check_filter(struct generator *generator, const struct entity *entity)
{
    for (size_t i = 0; entity->filter != NULL && i < entity->filter->n_members; i++) {
        const struct member *field = &entity->filter->members[i];
        const struct member *member = record_find_member(entity->record, field->name);

        if (member == NULL) {
            if (!entity->record->is_broken) {
                report(&generator->diagnostics, field->at,
                       "filter field `%s` is not in `struct %s`", field->name, entity->name);
                report_note(&generator->diagnostics,
                            "add it to the struct, or remove it from the filter");
            }
        } else if (!entity_is_column(entity, member)) {
            report(&generator->diagnostics, field->at, "filter field `%s` has no column",
                   field->name);
            report_note(&generator->diagnostics, "remove it from the filter");
        } else if (!field->optional ||
                   field->kind != (member->kind == TYPE_ENUM ? TYPE_INTEGER : member->kind)) {
            report(&generator->diagnostics, field->at,
                   "the type of filter field `%s` doesn't fit `struct %s`", field->name,
                   entity->name);
            report_note(&generator->diagnostics,
                        "use the opt_ type that matches the field's type; opt_i64 for an enum");
        }
    }
}

static void resolve(struct generator *generator, struct source *source, struct entity *entity)
{
    find_structs(generator, source, entity);
    read_parameters(generator, source, entity);
    if (entity->title == NULL) {
        entity->title = naming_title(&generator->arena, entity->name);
    }
    if (entity->record == NULL) {
        return;
    }
    for (size_t i = 0; i < entity->record->n_members; i++) {
        check_enumeration(generator, source, &entity->record->members[i]);
    }
    if (has_table(source, entity)) {
        if (entity->table == NULL) {
            entity->table = naming_plural(&generator->arena, entity->name);
        }
        for (size_t i = 0; i < entity->record->n_members; i++) {
            const struct member *member = &entity->record->members[i];

            member_check_tags(generator, member);
            if (member->is_marshalled) {
                entity_json_check_items(generator, source, member, member->at, UINT_MAX);
            }
        }
        collect_columns(generator, entity);
        check_columns(generator, entity);
        join_resolve(generator, entity);
        collect_keys(generator, entity);
        collect_order(generator, entity);
        check_one_time(generator, entity);
        collect_references(generator, source, entity);
        check_filter(generator, entity);
    }
}

/* Checks the sql= tags in the structs of arrays that have their own tables. All structs must be
 * known. */
static void check_items(struct generator *generator, const struct entity *entity)
{
    for (size_t i = 0; i < entity->n_references; i++) {
        const struct entity *items = entity->references[i].items;

        for (size_t j = 0; items != NULL && items->record != NULL && j < items->record->n_members;
             j++) {
            check_sql_tag(generator, &items->record->members[j], entity->references[i].table);
        }
    }
}

void entity_resolve_all(struct generator *generator, struct source *source)
{
    for (size_t i = 0; i < source->n_directives; i++) {
        const struct word *name = &source->directives[i].entity;
        struct entity entity = {.at = name->at, .name = name->text};

        if (source_find_entity(source, name->text) == NULL) {
            *MEMORY_APPEND(&generator->arena, source->entities, source->n_entities) = entity;
        }
    }
    for (size_t i = 0; i < source->n_entities; i++) {
        resolve(generator, source, &source->entities[i]);
    }
    for (size_t i = 0; i < source->n_entities; i++) {
        check_items(generator, &source->entities[i]);
    }
    entity_json_resolve(generator, source);
}
