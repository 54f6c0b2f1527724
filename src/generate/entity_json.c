#include "generate/entity_json.h"

#include "generate/added.h"
#include "generate/member.h"
#include "generate/memory.h"
#include "generate/tag_json.h"

#include <stdlib.h>
#include <string.h>

#define FIRST "first-"

static struct directive *find_json(struct source *source, const char *name)
{
    for (size_t i = 0; i < source->n_directives; i++) {
        if (source->directives[i].command == COMMAND_JSON &&
            strcmp(source->directives[i].entity.text, name) == 0) {
            return &source->directives[i];
        }
    }
    return NULL;
}

void entity_json_check_items(struct generator *generator, struct source *source,
                             const struct member *member, struct location at,
                             unsigned needed_in_line)
{
    const struct directive *json;

    if (member->kind != TYPE_OBJECTS) {
        return;
    }
    json = find_json(source, member->tag);
    if (json == NULL) {
        report(&generator->diagnostics, at, "`struct %s` has no JSON", member->tag);
        report_note(&generator->diagnostics,
                    "declare it: //generate-database:mapper json -e %s MEMBER...", member->tag);
    } else if (json->at.line >= needed_in_line) {
        report(&generator->diagnostics, at, "the JSON of `struct %s` is declared too late",
               member->tag);
        report_note(&generator->diagnostics, "move line %u before this one", json->at.line);
    }
}

/* Converts a version to a number that can be compared: "2.1" becomes 2001. 0: not a version. */
static unsigned version_number(const char *text, size_t size)
{
    size_t major = strspn(text, "0123456789");
    size_t minor = major < size && text[major] == '.' ? strspn(text + major + 1, "0123456789") : 0;

    if (major == 0 || major > 3 || minor == 0 || minor > 3 || major + 1 + minor != size) {
        return 0;
    }
    return (unsigned)(strtoul(text, NULL, 10) * 1000 + strtoul(text + major + 1, NULL, 10));
}

/* Reads `versions=1.0,2.0`. */
static void read_versions(struct generator *generator, const struct parameter *parameter,
                          struct entity *entity)
{
    const char *text = parameter->value;
    unsigned last = 0;

    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        unsigned number = version_number(text, size);

        if (number <= last) {
            report(&generator->diagnostics, parameter->at, "malformed value `%s` of `%s`",
                   parameter->value, parameter->name);
            report_note(&generator->diagnostics,
                        "write versions in ascending order, such as 1.0,1.1,2.0");
            return;
        }
        *MEMORY_APPEND(&generator->arena, entity->versions, entity->n_versions) =
            memory_copy(&generator->arena, text, size);
        last = number;
        text += size;
        text += *text == ',';
    }
}

static void check_version(struct generator *generator, const struct entity *entity,
                          const struct word *version)
{
    if (version->text != NULL && entity_find_version(entity, version->text) == entity->n_versions) {
        report(&generator->diagnostics, version->at, "`struct %s` has no version `%s`",
               entity->name, version->text);
        report_note(&generator->diagnostics,
                    "use a version that the struct's json directive lists in versions=");
    }
}

static bool is_member(const struct entity *entity, const struct member *member)
{
    for (size_t i = 0; i < entity->n_json; i++) {
        if (entity->json[i] == member) {
            return true;
        }
    }
    return false;
}

/* Checks that the structs of an array have all versions of the struct with the array, if they have
 * versions. */
static void check_item_versions(struct generator *generator, struct source *source,
                                const struct entity *entity, const struct member *member)
{
    const struct entity *items =
        member->kind == TYPE_OBJECTS ? source_find_entity(source, member->tag) : NULL;

    for (size_t i = 0; items != NULL && items->n_versions > 0 && i < entity->n_versions; i++) {
        if (entity_find_version(items, entity->versions[i]) == items->n_versions) {
            report(&generator->diagnostics, member->at, "`struct %s` has no version `%s`",
                   items->name, entity->versions[i]);
            report_note(
                &generator->diagnostics,
                "`struct %s` has this version: list the same versions in both json directives",
                entity->name);
        }
    }
}

/* Checks a field that isn't a member of JSON. */
static void check_outsider(struct generator *generator, struct source *source,
                           const struct member *member)
{
    struct word tag = member->json_tag;

    if (tag.text == NULL && member->default_value.text != NULL && member->schema == 0) {
        tag = (struct word){member->default_value.at, "default"};
    }
    if (tag.text != NULL) {
        report(&generator->diagnostics, tag.at, "`%s` is not a member of JSON", member->name);
        report_note(&generator->diagnostics, "%s= needs a member that a json directive lists",
                    tag.text);
    } else {
        tag_json_check(generator, source, member);
    }
}

/* Checks that each version has members, and that since= and until= name existing versions. */
static void check_versions(struct generator *generator, struct source *source,
                           const struct entity *entity)
{
    for (size_t i = 0; entity->record != NULL && i < entity->record->n_members; i++) {
        const struct member *member = &entity->record->members[i];

        if (!is_member(entity, member)) {
            check_outsider(generator, source, member);
            continue;
        }
        tag_json_check(generator, source, member);
        check_version(generator, entity, &member->since);
        check_version(generator, entity, &member->until);
        if (member->since.text != NULL && member->until.text != NULL &&
            entity_find_version(entity, member->since.text) >=
                entity_find_version(entity, member->until.text)) {
            report(&generator->diagnostics, member->at, "`%s` is in no version", member->name);
            report_note(
                &generator->diagnostics,
                "`until` is the first version without the member: it must be later than `since`");
        }
        check_item_versions(generator, source, entity, member);
    }
    for (size_t i = 0; i < entity->n_versions; i++) {
        size_t n_members = 0;

        for (size_t j = 0; j < entity->n_json; j++) {
            n_members += entity_has_member_in(entity, entity->json[j], i);
        }
        if (n_members == 0) {
            report(&generator->diagnostics, entity->at,
                   "version `%s` of `struct %s` has no members", entity->versions[i], entity->name);
            report_note(&generator->diagnostics, "remove the version, or add a member to it");
        }
    }
}

/* True: SOURCE declares the JSON of the struct NAME before LINE, or an earlier header does. */
static bool has_earlier_json(struct generator *generator, struct source *source, const char *name,
                             unsigned line)
{
    const struct directive *json = find_json(source, name);

    for (struct source *other = generator->sources; json == NULL && other < source; other++) {
        if (find_json(other, name) != NULL) {
            return true;
        }
    }
    return json != NULL && json->at.line < line;
}

/* Checks a nested object and if=. Only messages between the programs have them, because the
 * library, OpenAPI and the merging of records know neither. */
static void check_message_member(struct generator *generator, struct source *source,
                                 struct entity *entity, const struct member *member, unsigned line)
{
    struct diagnostics *diagnostics = &generator->diagnostics;
    const struct entity *items =
        member->kind == TYPE_OBJECTS ? source_find_entity(source, member->tag) : NULL;

    if (member->kind == TYPE_OBJECT && !has_earlier_json(generator, source, member->tag, line)) {
        report(diagnostics, member->at, "no JSON of `struct %s` precedes that of `struct %s`",
               member->tag, entity->name);
        report_note(diagnostics, "declare it in an earlier line, or in an earlier header");
    }
    if (member->flag.text != NULL) {
        const struct member *flag = record_find_member(entity->record, member->flag.text);

        if (flag == NULL || flag->kind != TYPE_BOOL || flag->optional || !flag->is_hidden) {
            report(diagnostics, member->flag.at, "`%s` is not a bool with json=no",
                   member->flag.text);
        }
    }
    if (member->kind != TYPE_OBJECT && member->flag.text == NULL &&
        (items == NULL || !items->is_message)) {
        return;
    }
    entity->is_message = true;
    if (entity->table != NULL || entity->n_versions > 0) {
        report(diagnostics, member->at, "`%s` needs a nested object or if=", member->name);
        report_note(diagnostics, "both are for structs without a table and without versions");
    }
}

static void add_member(struct generator *generator, struct source *source, struct entity *entity,
                       const struct directive *directive, struct location at, struct member *member)
{
    struct diagnostics *diagnostics = &generator->diagnostics;

    for (size_t i = 0; i < entity->n_json; i++) {
        if (strcmp(member_json_name(entity->json[i]), member_json_name(member)) == 0) {
            report(diagnostics, at, "duplicate member `%s`", member_json_name(member));
        }
    }
    if (member->kind == TYPE_BYTES || member->kind == TYPE_CUSTOM || member->is_hidden) {
        report(diagnostics, at, "`%s` can't be a member of JSON", member->name);
        report_note(diagnostics, member->is_hidden ? "it has the tag json=no"
                                 : member->kind == TYPE_BYTES
                                     ? "JSON has no type for bytes: use text"
                                     : "a struct with marshal=yes can be stored in a column only");
    }
    entity_json_check_items(generator, source, member, at, directive->at.line);
    check_message_member(generator, source, entity, member, directive->at.line);
    *MEMORY_APPEND(&generator->arena, entity->json, entity->n_json) = member;
}

static bool is_named(const struct directive *directive, const struct member *member)
{
    for (size_t i = 0; i < directive->n_words; i++) {
        if (strcmp(directive->words[i].text, member->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds the members that `*` stands for. */
static void add_other_members(struct generator *generator, struct source *source,
                              struct entity *entity, const struct directive *directive,
                              struct location at)
{
    for (size_t i = 0; i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];

        if (!member->is_hidden && strcmp(member->name, "id") != 0 && !is_named(directive, member) &&
            !is_member(entity, member)) {
            add_member(generator, source, entity, directive, at, member);
        }
    }
}

/* Reads `first-2.0=name`. The versions and members must be known. */
static void read_first(struct generator *generator, const struct parameter *parameter,
                       struct entity *entity)
{
    const char *version = parameter->name + strlen(FIRST);
    size_t index = entity_find_version(entity, version);
    struct member *member = record_find_member(entity->record, parameter->value);

    if (entity->json_first != NULL) {
        report(&generator->diagnostics, parameter->at, "duplicate parameter `%s`", FIRST "V");
    } else if (member == NULL || index == entity->n_versions || !is_member(entity, member) ||
               !entity_has_member_in(entity, member, index)) {
        report(&generator->diagnostics, parameter->at, "`%s` is not a member of version `%s`",
               parameter->value, version);
    } else {
        entity->json_first = member;
        entity->json_first_version = version;
    }
}

static bool is_first(const struct parameter *parameter)
{
    return strncmp(parameter->name, FIRST, strlen(FIRST)) == 0;
}

static void collect_json(struct generator *generator, struct source *source, struct entity *entity,
                         const struct directive *directive)
{
    struct diagnostics *diagnostics = &generator->diagnostics;

    for (size_t i = 0; i < directive->n_parameters; i++) {
        const struct parameter *parameter = &directive->parameters[i];

        if (strcmp(parameter->name, "versions") == 0) {
            read_versions(generator, parameter, entity);
        } else if (!is_first(parameter)) {
            report(diagnostics, parameter->at, "unknown parameter `%s`", parameter->name);
            report_note(diagnostics, "the parameters of json are versions=V,W and first-V=MEMBER");
        }
    }
    for (size_t i = 0; i < directive->n_words; i++) {
        const struct word *word = &directive->words[i];
        struct member *member = record_find_member(entity->record, word->text);

        if (strcmp(word->text, "*") == 0) {
            add_other_members(generator, source, entity, directive, word->at);
        } else if (member != NULL) {
            add_member(generator, source, entity, directive, word->at, member);
        } else if (!entity->record->is_broken) {
            report(diagnostics, word->at, "`struct %s` has no field `%s`", entity->name,
                   word->text);
        }
    }
    for (size_t i = 0; i < directive->n_parameters; i++) {
        if (is_first(&directive->parameters[i])) {
            read_first(generator, &directive->parameters[i], entity);
        }
    }
}

static void resolve_json(struct generator *generator, struct source *source)
{
    for (size_t i = 0; i < source->n_directives; i++) {
        const struct directive *directive = &source->directives[i];
        struct entity *entity = source_find_entity(source, directive->entity.text);

        if (directive->command != COMMAND_JSON || entity->record == NULL) {
            continue;
        }
        if (entity->n_json > 0) {
            report(&generator->diagnostics, directive->at, "duplicate directive: json of `%s`",
                   entity->name);
            continue;
        }
        collect_json(generator, source, entity, directive);
    }
}

/* Checks the structs of an array that has a table: their members are its columns. */
static void check_rows(struct generator *generator, const struct reference *reference)
{
    const struct entity *items = reference->items;
    size_t n_keys = 0;

    for (size_t i = 0; items != NULL && i < items->n_json; i++) {
        const struct member *member = items->json[i];

        n_keys += member->is_primary;
        if (member->schema != 0) {
            report(&generator->diagnostics, member->schema_at, "`%s` can't have `schema`",
                   member->name);
            report_note(&generator->diagnostics,
                        "the tag is for a plain column in the entity's own table");
        } else if (member_is_array_or_map(member) || (member->is_primary && member->optional)) {
            report(&generator->diagnostics, member->at, "`%s` can't be a column of `%s`",
                   member->name, reference->table);
            report_note(&generator->diagnostics, "use an integer, a boolean, a double, an enum or "
                                                 "text; a key can't have an opt_ type");
        }
    }
    if (items != NULL && items->n_json > 0 && n_keys == 0) {
        report(&generator->diagnostics, reference->at, "the rows of `%s` have no key",
               reference->table);
        report_note(&generator->diagnostics,
                    "add `//db: primary=yes` to the members of `struct %s` that identify a row "
                    "among those of a parent",
                    items->name);
    }
}

void entity_json_resolve(struct generator *generator, struct source *source)
{
    resolve_json(generator, source);
    for (size_t i = 0; i < source->n_entities; i++) {
        added_resolve(generator, source, &source->entities[i]);
        check_versions(generator, source, &source->entities[i]);
        for (size_t j = 0; j < source->entities[i].n_references; j++) {
            check_rows(generator, &source->entities[i].references[j]);
        }
    }
}
