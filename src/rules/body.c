#include "rules/body.h"

#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/project.mapper.h"
#include "rules/config_key.h"
#include "rules/json_decoder.h"
#include "rules/json_text.h"
#include "rules/network.h"

#include <jansson.h>
#include <string.h>

static const struct json_type *const frontend_types[][2] = {
    [FRONTEND_LOAD_BALANCER] = {[BODY_V1] = &network_load_balancer_v1_0_json,
                                [BODY_V2] = &network_load_balancer_v2_0_json},
    [FRONTEND_FORWARD] =
        {[BODY_V1] = &network_forward_v1_0_json, [BODY_V2] = &network_forward_v2_0_json},
};

/* Reads a record. Incus has a prefix for a config that isn't an object. */
static int read_record(const struct json_type *type, json_t *json, enum body_version version,
                       struct arena *arena, void *ret_object, uint64_t *ret_given,
                       struct error *error)
{
    static const char wrong_config[] = "config: expected ";
    int rv = json_type_read(type, json, version == BODY_V1 ? JSON_MODE_LENIENT : JSON_MODE_STRICT,
                            arena, ret_object, ret_given, error);

    if (rv == ERROR_INVALID && version == BODY_V1 &&
        strncmp(error->message, wrong_config, strlen(wrong_config)) == 0) {
        return error_prefix(error, "JSON data not valid for ConfigMap: ");
    }
    return rv;
}

static int read_project(json_t *json, enum body_version version, struct arena *arena,
                        struct project_body *ret_body, struct error *error)
{
    const struct json_type *type = version == BODY_V1 ? &project_v1_0_json : &project_v2_0_json;
    struct project project;
    uint64_t given;
    int rv = read_record(type, json, version, arena, &project, &given, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_body = (struct project_body){
        .name = json_type_has(type, given, "name") ? project.name : NULL,
        .description = project.description,
        .config = project.config,
        .has_description = json_type_has(type, given, "description"),
        .has_config = json_type_has(type, given, "config"),
    };
    return ERROR_NONE;
}

static int read_network(json_t *json, enum body_version version, struct arena *arena,
                        struct network_body *ret_body, struct error *error)
{
    const struct json_type *type = version == BODY_V1 ? &network_v1_0_json : &network_v2_0_json;
    struct network network;
    uint64_t given;
    int rv = read_record(type, json, version, arena, &network, &given, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_body = (struct network_body){
        .name = json_type_has(type, given, "name") ? network.name : NULL,
        .type = json_type_has(type, given, "type") ? network_type_name(network.type) : NULL,
        .description = network.description,
        .config = network.config,
        .has_description = json_type_has(type, given, "description"),
        .has_config = json_type_has(type, given, "config"),
    };
    return ERROR_NONE;
}

static int read_frontend(enum frontend_kind kind, json_t *json, enum body_version version,
                         struct arena *arena, struct frontend_body *ret_body, struct error *error)
{
    struct frontend_body body = {.version = version};
    int rv =
        read_record(frontend_types[kind][version], json, version, arena, &body, &body.given, error);

    if (rv == ERROR_NONE) {
        *ret_body = body;
    }
    return rv;
}

static int read_kind(enum record_kind kind, json_t *json, enum body_version version,
                     struct arena *arena, void *ret_body, struct error *error)
{
    if (kind == RECORD_PROJECT) {
        return read_project(json, version, arena, ret_body, error);
    }
    if (kind == RECORD_NETWORK) {
        return read_network(json, version, arena, ret_body, error);
    }
    return read_frontend(kind == RECORD_FORWARD ? FRONTEND_FORWARD : FRONTEND_LOAD_BALANCER, json,
                         version, arena, ret_body, error);
}

/* -- /2.0 ------------------------------------------------------------------ */

int body_v2_parse(const char *text, size_t size, struct json_t **ret_json, struct error *error)
{
    return json_text_parse_strict(text, size, BODY_DEPTH_MAX, ret_json, error);
}

int body_v2(enum record_kind kind, struct json_t *json, struct arena *arena, void *ret_body,
            struct error *error)
{
    return read_kind(kind, json, BODY_V2, arena, ret_body, error);
}

/* -- Both versions --------------------------------------------------------- */

bool body_has(enum frontend_kind kind, const struct frontend_body *body, const char *name)
{
    return json_type_has(frontend_types[kind][body->version], body->given, name);
}

int body_apply(enum frontend_kind kind, const struct frontend_body *body, bool patch,
               struct arena *arena, void *record, struct error *error)
{
    const struct json_change change = {
        .type = frontend_types[kind][body->version],
        .object = body,
        .given = body->given,
        .is_patch = patch,
    };
    const struct json_type *stored =
        kind == FRONTEND_FORWARD ? &network_forward_json : &network_load_balancer_json;
    int rv = json_type_merge(stored, &change, arena, record, error);

    /* /1.0 leaves this to the rules, which refuse some empty values as Incus does. */
    if (rv == ERROR_NONE && body->version == BODY_V2) {
        config_drop_empty(&((struct network_frontend *)record)->config);
    }
    return rv;
}

/* -- /1.0 ------------------------------------------------------------------ */

static int parse_kind(enum record_kind kind, const char *text, size_t size, struct arena *arena,
                      void *ret_body, struct error *error)
{
    json_t *json;
    int rv = json_text_parse_lenient(text, size, BODY_DEPTH_MAX, &json, error);

    if (rv == ERROR_NONE) {
        rv = read_kind(kind, json, BODY_V1, arena, ret_body, error);
        json_decref(json);
    }
    return rv;
}

static void read_config(struct json_decoder *d, struct string_map *ret_config, bool *ret_has)
{
    const struct json_place place = {.key = "config"};
    bool failed = d->rv != ERROR_NONE;
    json_t *config = json_read_object(d, d->root, &place);

    if (!failed && d->rv == ERROR_INVALID) {
        error_prefix(d->error, "JSON data not valid for ConfigMap: ");
    }
    *ret_config = (struct string_map){0};
    *ret_has = config != NULL;
    if (config != NULL) {
        /* The limit bounds the time, because inserting into the sorted map takes quadratic time. */
        json_read_map(d, config, &place, BODY_CONFIG_KEYS_MAX, ret_config);
    }
}

int body_load_balancer(const char *text, size_t size, struct arena *arena,
                       struct frontend_body *ret_body, struct error *error)
{
    return parse_kind(RECORD_LOAD_BALANCER, text, size, arena, ret_body, error);
}

int body_forward(const char *text, size_t size, struct arena *arena, struct frontend_body *ret_body,
                 struct error *error)
{
    return parse_kind(RECORD_FORWARD, text, size, arena, ret_body, error);
}

int body_network(const char *text, size_t size, struct arena *arena, struct network_body *ret_body,
                 struct error *error)
{
    return parse_kind(RECORD_NETWORK, text, size, arena, ret_body, error);
}

int body_project(const char *text, size_t size, struct arena *arena, struct project_body *ret_body,
                 struct error *error)
{
    return parse_kind(RECORD_PROJECT, text, size, arena, ret_body, error);
}

int body_config(const char *text, size_t size, struct arena *arena, struct string_map *ret_config,
                bool *ret_has_config, struct error *error)
{
    struct string_map config;
    struct json_decoder d;
    bool has_config;
    int rv;

    json_decoder_init(&d, text, size, BODY_DEPTH_MAX, arena, error);
    read_config(&d, &config, &has_config);
    rv = json_decoder_close(&d);
    if (rv == ERROR_NONE) {
        *ret_config = config;
        *ret_has_config = has_config;
    }
    return rv;
}

int body_sql(const char *text, size_t size, struct arena *arena, struct sql_body *ret_body,
             struct error *error)
{
    struct sql_body body = {.database = "", .query = ""};
    struct json_decoder d;
    int rv;

    json_decoder_init(&d, text, size, BODY_DEPTH_MAX, arena, error);
    json_read_member(&d, d.root, NULL, "database", &body.database);
    json_read_member(&d, d.root, NULL, "query", &body.query);
    rv = json_decoder_close(&d);
    if (rv == ERROR_NONE) {
        *ret_body = body;
    }
    return rv;
}
