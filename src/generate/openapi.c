#include "generate/openapi.h"

#include "generate/json_template.h"
#include "generate/memory.h"

#include <stdlib.h>
#include <string.h>

/* The schemas of one direction. */
struct schemas {
    struct generator *generator;
    struct source *source; /* Of the current struct. */
    const char *version;
    bool is_input;
    json_t *made; /* By name. */
};

static const char *add_struct(const struct schemas *s, const struct entity *entity);

static json_t *describe_enum(const struct member *member)
{
    json_t *names;

    if (member->n_values == 0) {
        return json_pack("{ss}", "type", "integer");
    }
    names = json_made(json_array());
    for (size_t i = 0; i < member->n_values; i++) {
        json_push(names, json_string(member->values[i]));
    }
    return json_pack("{ss so}", "type", "string", "enum", names);
}

/* NULL: out of memory. */
static json_t *describe_type(const struct schemas *s, const struct member *member)
{
    switch (member->kind) {
    case TYPE_INTEGER:
        return json_pack("{ss ss}", "type", "integer", "format", "int64");
    case TYPE_BOOL:
        return json_pack("{ss}", "type", "boolean");
    case TYPE_DOUBLE:
        return json_pack("{ss}", "type", "number");
    case TYPE_TEXT:
        return json_pack("{ss}", "type", "string");
    case TYPE_ENUM:
        return describe_enum(member);
    case TYPE_OBJECTS:
        return json_pack("{ss s{ss+}}", "type", "array", "items", "$ref", "#/components/schemas/",
                         add_struct(s, source_find_entity(s->source, member->tag)));
    case TYPE_STRINGS:
        return json_pack("{ss s{ss}}", "type", "array", "items", "type", "string");
    case TYPE_MAP:
        return json_pack("{ss s{so}}", "type", "object", "additionalProperties", "type",
                         s->is_input ? json_pack("[ss]", "string", "null") : json_string("string"));
    case TYPE_BYTES:
    case TYPE_OBJECT:
    case TYPE_CUSTOM:
        break;
    }
    abort(); /* entity_json_resolve() refuses these. */
}

/* Only for requests: a stored record may be older than a limit. */
static void add_limits(const struct member *member, json_t *schema)
{
    const char *fallback = member->default_value.text;

    if (member->has_range) {
        json_put(schema, "minimum", json_integer(member->minimum));
        json_put(schema, "maximum", json_integer(member->maximum));
    }
    if (member->max.text != NULL) {
        /* The limit of a text is in bytes; JSON Schema can only limit its characters. */
        json_put(schema,
                 member->kind == TYPE_TEXT  ? "maxLength"
                 : member->kind == TYPE_MAP ? "maxProperties"
                                            : "maxItems",
                 json_integer(strtoll(member->max.text, NULL, 10)));
    }
    /* Not as "default": openapi-typescript makes a property with that keyword a required one. */
    if (fallback != NULL) {
        json_put(schema, "description", json_sprintf("The default is %s.", fallback));
    }
}

static json_t *describe_member(const struct schemas *s, const struct member *member)
{
    json_t *schema = json_made(describe_type(s, member));

    if (member->optional) {
        json_put(schema, "type", json_pack("[Os]", json_object_get(schema, "type"), "null"));
    }
    if (member->is_read_only) {
        json_put(schema, "readOnly", json_true());
    }
    if (s->is_input) {
        add_limits(member, schema);
    }
    return schema;
}

/* Returns the name of the schema. A request may leave out any member, and may have no others. A
 * response has all but those with omitempty, and in a later release may have more. */
static const char *add_struct(const struct schemas *s, const struct entity *entity)
{
    struct arena *arena = &s->generator->arena;
    const char *name = memory_printf(arena, "%s%s", entity->name, s->is_input ? "_input" : "");
    struct member **members = entity->json;
    size_t n_members = entity->n_json;
    json_t *properties;
    json_t *schema;

    if (json_object_get(s->made, name) != NULL) {
        return name;
    }
    if (entity->n_versions > 0) {
        members =
            entity_json_members(arena, entity, entity_find_version(entity, s->version), &n_members);
    }
    schema = json_made(json_pack("{ss s{}}", "type", "object", "properties"));
    json_put(s->made, name, schema);
    json_put(schema, s->is_input ? "additionalProperties" : "required",
             s->is_input ? json_false() : json_array());
    properties = json_object_get(schema, "properties");
    for (size_t i = 0; i < n_members; i++) {
        json_put(properties, member_json_name(members[i]), describe_member(s, members[i]));
        if (!s->is_input && !members[i]->omits_empty) {
            json_push(json_object_get(schema, "required"),
                      json_string(member_json_name(members[i])));
        }
    }
    return name;
}

/* True: VALUE or a part of it is the string TEXT. */
static bool has_string(json_t *value, const char *text)
{
    for (void *it = json_object_iter(value); it != NULL; it = json_object_iter_next(value, it)) {
        if (has_string(json_object_iter_value(it), text)) {
            return true;
        }
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (has_string(json_array_get(value, i), text)) {
            return true;
        }
    }
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

/* Returns the schemas of all structs of VERSION; for requests only those that DOCUMENT uses. */
static json_t *describe_structs(struct generator *generator, json_t *document, const char *version)
{
    struct schemas s = {
        .generator = generator, .version = version, .made = json_made(json_object())};

    for (size_t i = 0; i < generator->n_sources; i++) {
        s.source = &generator->sources[i];
        for (size_t j = 0; j < s.source->n_entities; j++) {
            const struct entity *entity = &s.source->entities[j];

            if (entity_find_version(entity, version) < entity->n_versions) {
                const char *input =
                    memory_printf(&generator->arena, "#/components/schemas/%s_input", entity->name);

                s.is_input = false;
                add_struct(&s, entity);
                if (has_string(document, input)) {
                    s.is_input = true;
                    add_struct(&s, entity);
                }
            }
        }
    }
    return s.made;
}

static int append_text(const char *text, size_t size, void *data)
{
    buffer_append(data, text, size);
    return buffer_failed(data) ? -1 : 0;
}

void openapi_make(struct generator *generator, const struct client *client,
                  const char *template_path, struct buffer *out)
{
    const struct location at = {.file = template_path,
                                .file_index = (unsigned)generator->n_sources};
    json_t *document = json_template_expand(generator, client, template_path);
    const char *version =
        json_string_value(json_object_get(json_object_get(document, "info"), "version"));
    json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
    json_t *made;

    if (version == NULL || !json_is_object(schemas)) {
        if (document != NULL) {
            report(&generator->diagnostics, at, "info.version or components.schemas is missing");
        }
        json_decref(document);
        return;
    }
    made = describe_structs(generator, document, version);
    for (void *it = json_object_iter(made); it != NULL; it = json_object_iter_next(made, it)) {
        const char *name = json_object_iter_key(it);

        if (json_object_get(schemas, name) != NULL) {
            report(&generator->diagnostics, at, "duplicate schema `%s`: a struct has that name",
                   name);
        }
        json_put(schemas, name, json_incref(json_object_iter_value(it)));
    }
    if (json_dump_callback(document, append_text, out, JSON_INDENT(2)) != 0 ||
        append_text("\n", 1, out) != 0) {
        memory_exhausted();
    }
    json_decref(made);
    json_decref(document);
}
