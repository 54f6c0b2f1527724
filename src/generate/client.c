#include "generate/client.h"

#include "generate/member.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <stdlib.h>
#include <string.h>

/* A watch selects kinds by the bits of an unsigned. */
#define KIND_MAX 31

const char *const client_parents[CLIENT_PARENTS_MAX] = {"project", "network", "load_balancer"};

const struct client_type *client_find_type(const struct client *client, const char *entity)
{
    for (size_t i = 0; i < client->n_types; i++) {
        if (strcmp(client->types[i].entity->name, entity) == 0) {
            return &client->types[i];
        }
    }
    return NULL;
}

/* Returns the number of parents of a kind that is in PARENT; 0: that is no parent. */
static unsigned count_parents(const char *parent)
{
    for (unsigned i = 0; i < CLIENT_PARENTS_MAX; i++) {
        if (strcmp(parent, client_parents[i]) == 0) {
            return i + 1;
        }
    }
    return 0;
}

static void read_parameter(struct generator *generator, const struct parameter *parameter,
                           struct client_type *type)
{
    const char *value = parameter->value;
    bool is_valid = false;

    if (strcmp(parameter->name, "kind") == 0) {
        unsigned long kind = strtoul(value, NULL, 10);

        is_valid = value[strspn(value, "0123456789")] == '\0' && kind >= 1 && kind <= KIND_MAX;
        type->kind = is_valid ? (unsigned)kind : 0;
    } else if (strcmp(parameter->name, "in") == 0) {
        type->n_parents = count_parents(value);
        is_valid = type->n_parents > 0;
    } else if (strcmp(parameter->name, "calls") == 0) {
        is_valid = type->is_only_watched = strcmp(value, "no") == 0;
    } else if (strcmp(parameter->name, "fixed") == 0) {
        type->fixed = value;
        is_valid = record_find_member(type->entity->record, value) != NULL;
    } else if (strcmp(parameter->name, "ignored") == 0) {
        type->ignored = value;
        is_valid = value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789_,")] == '\0';
    } else if (strcmp(parameter->name, "fields") == 0) {
        type->n_released = naming_number(value);
        is_valid = type->n_released > 0;
    } else if (strcmp(parameter->name, "noun") == 0) {
        is_valid = naming_is_snake(value);
        type->noun = is_valid ? value : type->noun;
    } else if (strcmp(parameter->name, "struct") == 0) {
        is_valid = naming_is_snake(value);
        type->tag = is_valid ? value : type->tag;
    } else if (strcmp(parameter->name, "optional") == 0) {
        type->optional = record_find_member(type->entity->record, value);
        is_valid = type->optional != NULL && member_is_array_or_map(type->optional);
    }
    if (!is_valid) {
        report(&generator->diagnostics, parameter->at, "invalid parameter `%s=%s`", parameter->name,
               value);
        report_note(&generator->diagnostics,
                    "the parameters of client are kind=1 to kind=%d, in=project, in=network or "
                    "in=load_balancer, calls=no, fields=N, fixed=FIELD, ignored=NAME,NAME, "
                    "noun=SOME_WORDS, optional=ARRAY and struct=NAME",
                    KIND_MAX);
    }
}

/* Returns why the library can't have MEMBER, or NULL. */
static const char *find_obstacle(const struct client *client, const struct member *member)
{
    if (member->optional || member->kind == TYPE_DOUBLE) {
        return "the library has neither doubles nor opt_ types";
    }
    if (member->kind == TYPE_ENUM && member->n_values == 0) {
        return "name its values with values=";
    }
    if (member->kind == TYPE_OBJECTS && client_find_type(client, member->tag) == NULL) {
        return "write a client directive for its items before this one";
    }
    if (member->kind == TYPE_INTEGER && member->default_value.text != NULL &&
        (!member->has_range || (member->minimum <= 0 && member->maximum >= 0))) {
        return "the library sends 0 as the default: exclude 0 with range=";
    }
    return NULL;
}

static bool is_in_version(const struct entity *entity, const struct member *member, size_t version)
{
    for (size_t i = 0; i < entity->n_json; i++) {
        if (entity->json[i] == member) {
            return entity_has_member_in(entity, member, version);
        }
    }
    return false;
}

/* True: a file for `lbctl apply` or `import` has NAME beside the members of a record. */
static bool is_word_of_files(const char *name)
{
    return strcmp(name, "kind") == 0 || strcmp(name, "project") == 0 ||
           strcmp(name, "network") == 0 || strcmp(name, "exact") == 0 ||
           strcmp(name, "server") == 0;
}

/* A released struct grows only at its end, and only by fields that wait for a version of the schema.
 * The previous release couldn't read a record with any other. */
static void check_additions(struct generator *generator, const struct client_type *type)
{
    struct diagnostics *diagnostics = &generator->diagnostics;
    const struct member *added = NULL;
    const struct member *last = NULL;
    size_t n_untagged = 0;

    for (size_t i = 0; i < type->n_members; i++) {
        const struct member *member = type->members[i];

        if (member->schema != 0 && type->kind != 0 && is_word_of_files(member_json_name(member))) {
            report(diagnostics, member->at, "a record can't have the member `%s`",
                   member_json_name(member));
            report_note(diagnostics, "rename it: lbctl's files have a member of this name");
        }
        if (added != NULL && member->schema < added->schema) {
            report(diagnostics, added->at, "`%s` comes before the older field `%s`", added->name,
                   member->name);
            report_note(diagnostics,
                        "move it to the end: the order of the fields is part of the ABI");
            return;
        }
        added = member->schema != 0 ? member : NULL;
        last = member->schema == 0 ? member : last;
        n_untagged += member->schema == 0;
    }
    if (last != NULL && type->n_released != 0 && n_untagged != type->n_released) {
        report(diagnostics, last->at,
               "`struct %s` has %zu fields without `schema=`, but was released with %u",
               type->entity->name, n_untagged, type->n_released);
        report_note(diagnostics,
                    "keep the released fields, and tag a new one with `schema=VERSION`");
    }
}

static void collect_members(struct generator *generator, const struct client *client,
                            struct client_type *type)
{
    const struct entity *entity = type->entity;
    size_t version = entity_find_version(entity, CLIENT_API_VERSION);
    bool has_revision = false;

    for (size_t i = 0; i < entity->record->n_members; i++) {
        struct member *member = &entity->record->members[i];
        const char *obstacle = find_obstacle(client, member);

        if (!is_in_version(entity, member, version)) {
            continue;
        }
        if (obstacle != NULL) {
            report(&generator->diagnostics, member->at, "`%s` can't be a field of the client",
                   member->name);
            report_note(&generator->diagnostics, "%s", obstacle);
        }
        *MEMORY_APPEND(&generator->arena, type->members, type->n_members) = member;
        type->n_slots += member_is_array_or_map(member) ? 2 : 1;
        if (member->is_primary && member->kind == TYPE_TEXT) {
            type->key = member;
        }
        has_revision |= member->kind == TYPE_INTEGER && strcmp(member->name, "revision") == 0;
    }
    check_additions(generator, type);
    if (type->n_slots >= CLIENT_SLOTS) {
        report(&generator->diagnostics, type->at, "`struct %s` has too many fields for the client",
               entity->name);
        report_note(&generator->diagnostics,
                    "the ABI has room for %d; an array or a map counts twice", CLIENT_SLOTS - 1);
    }
    if (type->kind != 0 && !type->is_only_watched && (type->key == NULL || !has_revision)) {
        report(&generator->diagnostics, type->at, "`struct %s` can't be a kind of record",
               entity->name);
        report_note(&generator->diagnostics,
                    "its JSON needs a text with primary=yes, and an int64_t revision");
    }
}

/* Puts the last part of NAME in the plural. */
static const char *plural_of(struct arena *arena, const char *name)
{
    const char *separator = strrchr(name, '_');
    const char *last = separator == NULL ? name : separator + 1;

    return memory_printf(arena, "%.*s%s", (int)(last - name), name, naming_plural(arena, last));
}

/* Only a kind has calls, so it may share its name with a struct that has none. */
static bool types_clash(const struct client_type *a, const struct client_type *b)
{
    return a->entity == b->entity || strcmp(a->tag, b->tag) == 0 ||
           (a->kind != 0 && b->kind != 0 && strcmp(a->name, b->name) == 0);
}

static void resolve_type(struct generator *generator, struct source *source,
                         const struct directive *directive, struct client *client)
{
    struct entity *entity = source_find_entity(source, directive->entity.text);
    struct client_type type = {.at = directive->at, .entity = entity};

    if (directive->n_words != 1 || !naming_is_snake(directive->words[0].text)) {
        report(&generator->diagnostics, directive->at, "the client's struct needs one name");
        report_note(&generator->diagnostics, "write it without lbstate_, such as `load_balancer`");
        return;
    }
    if (entity == NULL || entity_find_version(entity, CLIENT_API_VERSION) == entity->n_versions) {
        report(&generator->diagnostics, directive->entity.at, "`struct %s` has no version `%s`",
               directive->entity.text, CLIENT_API_VERSION);
        report_note(&generator->diagnostics, "list it in versions= of a json directive");
        return;
    }
    type.name = type.tag = type.noun = directive->words[0].text;
    type.plural = plural_of(&generator->arena, type.name);
    type.api_name = naming_replace(&generator->arena, type.name, '_', "-");
    type.collection = naming_replace(&generator->arena, type.plural, '_', "-");
    for (size_t i = 0; i < directive->n_parameters; i++) {
        read_parameter(generator, &directive->parameters[i], &type);
    }
    for (size_t i = 0; i < client->n_types; i++) {
        if (types_clash(&client->types[i], &type)) {
            report(&generator->diagnostics, directive->at, "duplicate directive: client `%s`",
                   type.name);
            return;
        }
    }
    type.nouns = plural_of(&generator->arena, type.noun);
    collect_members(generator, client, &type);
    *MEMORY_APPEND(&generator->arena, client->types, client->n_types) = type;
}

static void order_kinds(struct generator *generator, struct client *client)
{
    for (size_t i = 0; i < client->n_types; i++) {
        client->n_kinds += client->types[i].kind != 0;
    }
    client->kinds = memory_calloc(&generator->arena, KIND_MAX, sizeof(const struct client_type *));
    for (size_t i = 0; i < client->n_types; i++) {
        const struct client_type *type = &client->types[i];

        if (type->kind == 0) {
            continue;
        }
        if (type->kind > client->n_kinds || client->kinds[type->kind - 1] != NULL) {
            report(&generator->diagnostics, type->at, "kind=%u is taken, or leaves a gap",
                   type->kind);
            report_note(&generator->diagnostics, "number the kinds of all headers from 1");
        }
        client->kinds[type->kind - 1] = type;
    }
}

void client_resolve(struct generator *generator, struct client *ret_client)
{
    struct client client = {0};

    for (size_t i = 0; i < generator->n_sources; i++) {
        struct source *source = &generator->sources[i];

        for (size_t j = 0; j < source->n_clients; j++) {
            resolve_type(generator, source, &source->clients[j], &client);
        }
    }
    order_kinds(generator, &client);
    *ret_client = client;
}
