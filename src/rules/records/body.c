#include "rules/records/body.h"

#include "base/json_read.h"
#include "base/json_skip.h"
#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "entity/request_body.mapper.h"
#include "mapper/json_plain.h"
#include "rules/keys/config_key.h"
#include "rules/records/network.h"

#include <assert.h>
#include <string.h>

/* Doesn't check the syntax, so too deep a nesting is reported before other faults. Its column counts
 * bytes. ENDS_WITH_VALUE: cuts *SIZE off after the first array or object. */
static int check_depth(const char *text, size_t *size, bool ends_with_value, struct error *error)
{
    size_t line = 1;
    size_t line_start = 0;
    struct json_skip skip = {0};

    for (size_t i = 0; i < *size; i++) {
        if (text[i] == '\n' && !skip.in_escape) {
            line++;
            line_start = i + 1;
        }
        json_skip_byte(&skip, text[i]);
        if (skip.depth > BODY_DEPTH_MAX) {
            return error_set(error, ERROR_INVALID,
                             "Invalid JSON: nested more than %d deep at line %zu, column %zu",
                             BODY_DEPTH_MAX, line, i - line_start + 1);
        }
        if (ends_with_value && (text[i] == '}' || text[i] == ']') && !json_skip_is_inside(&skip)) {
            *size = i + 1;
        }
    }
    return ERROR_NONE;
}

static int parse(const char *text, size_t size, size_t flags, json_t **ret_json,
                 struct error *error)
{
    json_error_t reason;
    json_t *json;
    int rv = check_depth(text, &size, (flags & JSON_DISABLE_EOF_CHECK) != 0, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    json = json_read(text, size, flags, &reason);
    if (json != NULL) {
        *ret_json = json;
        return ERROR_NONE;
    }
    if (json_error_code(&reason) == json_error_out_of_memory) {
        return error_no_memory(error);
    }
    return error_set(error, ERROR_INVALID, "Invalid JSON: %s at line %d, column %d", reason.text,
                     reason.line, reason.column);
}

/* Accepts what Go's decoder does: invalid UTF-8, single surrogates, repeated keys, and text after
 * the value. All numbers are doubles. */
static int parse_lenient(const char *text, size_t size, json_t **ret_json, struct error *error)
{
    const size_t flags = JSON_READ_REPAIR | JSON_DECODE_INT_AS_REAL | JSON_DISABLE_EOF_CHECK |
                         JSON_DECODE_ANY | JSON_ALLOW_NUL;

    for (size_t i = 0; i < size; i++) {
        if (memchr(" \t\n\r", text[i], 4) == NULL) {
            return parse(text, size, flags, ret_json, error);
        }
    }
    return error_set(error, ERROR_INVALID, "EOF");
}

static int read_json(const struct json_type *type, json_t *json, enum body_version version,
                     struct arena *arena, void *ret_object, uint64_t *ret_given,
                     struct error *error)
{
    return json_type_read(type, json, version == BODY_V1 ? JSON_MODE_LENIENT : JSON_MODE_STRICT,
                          arena, ret_object, ret_given, error);
}

static const struct json_type *type_of(const struct mapper_kind *entity, enum body_version version)
{
    return version == BODY_V1 ? entity->v1 : entity->v2;
}

/* Reads a record of ENTITY into ARENA. */
static int read_sent(const struct mapper_kind *entity, json_t *json, enum body_version version,
                     struct arena *arena, struct json_change *ret_sent, struct error *error)
{
    const struct json_type *type = type_of(entity, version);
    void *record = arena_calloc(arena, 1, type->size);

    *ret_sent = (struct json_change){.type = type, .object = record};
    return record == NULL ? error_no_memory(error)
                          : read_json(type, json, version, arena, record, &ret_sent->given, error);
}

static bool has(const struct json_change *sent, const char *name)
{
    return json_type_has(sent->type, sent->given, name);
}

static int read_project(json_t *json, enum body_version version, struct arena *arena,
                        struct project_body *ret_body, struct error *error)
{
    struct json_change sent;
    int rv = read_sent(&project_kind, json, version, arena, &sent, error);
    const struct project *project = sent.object;

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_body = (struct project_body){
        .name = has(&sent, "name") ? project->name : NULL,
        .description = project->description,
        .config = project->config,
        .has_description = has(&sent, "description"),
        .has_config = has(&sent, "config"),
        .sent = sent,
    };
    return ERROR_NONE;
}

static int read_network(json_t *json, enum body_version version, struct arena *arena,
                        struct network_body *ret_body, struct error *error)
{
    struct json_change sent;
    int rv = read_sent(&network_kind, json, version, arena, &sent, error);
    const struct network *network = sent.object;

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_body = (struct network_body){
        .name = has(&sent, "name") ? network->name : NULL,
        .type = has(&sent, "type") ? network_type_name(network->type) : NULL,
        .description = network->description,
        .config = network->config,
        .has_description = has(&sent, "description"),
        .has_config = has(&sent, "config"),
        .sent = sent,
    };
    return ERROR_NONE;
}

static int find_backend_fields(json_t *backends, struct arena *arena, struct frontend_body *body,
                               struct error *error)
{
    unsigned *fields = arena_calloc(arena, json_array_size(backends), sizeof *fields);

    if (fields == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);

        fields[i] = (json_object_get(backend, "state") != NULL ? BACKEND_FIELD_STATE : 0U) |
                    (json_object_get(backend, "backup") != NULL ? BACKEND_FIELD_BACKUP : 0U);
    }
    body->backend_fields = fields;
    return ERROR_NONE;
}

static int read_frontend(const struct mapper_kind *entity, json_t *json, enum body_version version,
                         struct arena *arena, struct frontend_body *ret_body, struct error *error)
{
    struct frontend_body body = {.version = version};
    int rv;

    assert(entity->stored->size <= offsetof(struct frontend_body, version));
    rv = read_json(type_of(entity, version), json, version, arena, &body, &body.given, error);
    if (rv == ERROR_NONE && version == BODY_V2) {
        rv = find_backend_fields(json_object_get(json, "backends"), arena, &body, error);
    }
    if (rv == ERROR_NONE) {
        *ret_body = body;
    }
    return rv;
}

static bool is_frontend(const struct mapper_kind *entity)
{
    return entity->n_parents == 2;
}

static int read_kind(const struct mapper_kind *entity, json_t *json, enum body_version version,
                     struct arena *arena, void *ret_body, struct error *error)
{
    if (entity == &project_kind) {
        return read_project(json, version, arena, ret_body, error);
    }
    if (entity == &network_kind) {
        return read_network(json, version, arena, ret_body, error);
    }
    if (is_frontend(entity)) {
        return read_frontend(entity, json, version, arena, ret_body, error);
    }
    return read_json(type_of(entity, version), json, version, arena, ret_body, NULL, error);
}

/* -- /2.0 ------------------------------------------------------------------ */

int body_v2_parse(const char *text, size_t size, struct json_t **ret_json, struct error *error)
{
    if (size == 0) {
        return error_set(error, ERROR_INVALID, "The body is empty: send a JSON object");
    }
    return parse(text, size, JSON_REJECT_DUPLICATES, ret_json, error);
}

int body_v2(const struct mapper_kind *entity, struct json_t *json, struct arena *arena,
            void *ret_body, struct error *error)
{
    return read_kind(entity, json, BODY_V2, arena, ret_body, error);
}

/* -- Both versions --------------------------------------------------------- */

struct json_change body_sent(const struct mapper_kind *entity, const void *body)
{
    const struct frontend_body *frontend = body;

    if (entity == &project_kind) {
        return ((const struct project_body *)body)->sent;
    }
    if (entity == &network_kind) {
        return ((const struct network_body *)body)->sent;
    }
    if (!is_frontend(entity)) {
        return (struct json_change){0};
    }
    return (struct json_change){.type = type_of(entity, frontend->version),
                                .object = frontend,
                                .given = frontend->given,
                                .client_schema = frontend->client_schema};
}

void body_set_client_schema(const struct mapper_kind *entity, void *body, int64_t schema)
{
    if (entity == &project_kind) {
        ((struct project_body *)body)->sent.client_schema = schema;
    } else if (entity == &network_kind) {
        ((struct network_body *)body)->sent.client_schema = schema;
    } else if (is_frontend(entity)) {
        ((struct frontend_body *)body)->client_schema = schema;
    }
}

int body_apply(const struct mapper_kind *entity, const struct frontend_body *body, bool patch,
               struct arena *arena, void *record, struct error *error)
{
    struct json_change change = body_sent(entity, body);
    int rv;

    change.is_patch = patch;
    rv = json_type_merge(entity->stored, &change, arena, record, error);
    /* /1.0 leaves this to the rules, which refuse some empty values as Incus does. */
    if (rv == ERROR_NONE && body->version == BODY_V2) {
        config_drop_empty(&((struct network_frontend *)record)->config);
    }
    return rv;
}

int body_apply_added(const struct mapper_kind *entity, const struct json_change *sent, bool patch,
                     struct arena *arena, void *record, struct error *error)
{
    struct json_change change = *sent;

    change.is_patch = patch;
    change.is_only_added = true;
    return sent->type == NULL ? ERROR_NONE
                              : json_type_merge(entity->stored, &change, arena, record, error);
}

int body_fill_added(const struct mapper_kind *entity, const struct json_change *sent,
                    const void *current, struct arena *arena, void *record, struct error *error)
{
    json_type_init_added(entity->stored, current, record);
    return body_apply_added(entity, sent, false, arena, record, error);
}

/* -- /1.0 ------------------------------------------------------------------ */

/* Adds Incus' prefix to the error for a BODY whose config isn't an object. Returns RV. */
static int explain_config(int rv, const json_t *body, struct error *error)
{
    if (rv == ERROR_INVALID && strcmp(error->field, "config") == 0 &&
        !json_is_object(json_object_get(body, "config"))) {
        return error_prefix(error, "JSON data not valid for ConfigMap: ");
    }
    return rv;
}

int body_read(const struct json_type *type, const char *text, size_t size, struct arena *arena,
              void *ret_object, uint64_t *ret_given, struct error *error)
{
    json_t *json = NULL;
    int rv = parse_lenient(text, size, &json, error);

    if (rv == ERROR_NONE) {
        rv = read_json(type, json, BODY_V1, arena, ret_object, ret_given, error);
        json_decref(json);
    }
    return rv;
}

int body_v1(const struct mapper_kind *entity, const char *text, size_t size, struct arena *arena,
            void *ret_body, struct error *error)
{
    struct frontend_body body = {.version = BODY_V1};
    json_t *json = NULL;
    int rv;

    if (is_frontend(entity) &&
        json_plain_read_request(entity->v1, text, size, arena, &body, &body.given)) {
        *(struct frontend_body *)ret_body = body;
        return ERROR_NONE;
    }
    rv = parse_lenient(text, size, &json, error);
    if (rv == ERROR_NONE) {
        rv = read_kind(entity, json, BODY_V1, arena, ret_body, error);
        rv = explain_config(rv, json, error);
        json_decref(json);
    }
    return rv;
}

int body_network(const char *text, size_t size, struct arena *arena, struct network_body *ret_body,
                 struct error *error)
{
    return body_v1(&network_kind, text, size, arena, ret_body, error);
}

int body_project(const char *text, size_t size, struct arena *arena, struct project_body *ret_body,
                 struct error *error)
{
    return body_v1(&project_kind, text, size, arena, ret_body, error);
}

int body_config(const char *text, size_t size, struct arena *arena, struct string_map *ret_config,
                bool *ret_has_config, struct error *error)
{
    struct config_body body;
    uint64_t given;
    json_t *json = NULL;
    int rv = parse_lenient(text, size, &json, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = read_json(&config_body_json, json, BODY_V1, arena, &body, &given, error);
    rv = explain_config(rv, json, error);
    json_decref(json);
    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_config = body.config;
    *ret_has_config = json_type_has(&config_body_json, given, "config");
    return ERROR_NONE;
}

int body_sql(const char *text, size_t size, struct arena *arena, struct sql_body *ret_body,
             struct error *error)
{
    return body_read(&sql_body_json, text, size, arena, ret_body, NULL, error);
}
