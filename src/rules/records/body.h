/* body.h - parses request bodies, by the tables that are generated from src/entity. Results are in
 * the caller's arena.
 *
 * /1.0 is as lenient as Go's encoding/json, which stock clients rely on: unknown fields are
 * ignored; keys match in any case; the last of two equal keys wins; text after the value is
 * ignored; invalid UTF-8 becomes U+FFFD; null leaves a field as it is. Config values may be
 * strings, numbers, booleans or null, which becomes "" (config_drop_empty() removes those later).
 *
 * A wrong type is ERROR_INVALID with the JSON path: `backends[0].target_port: expected a string,
 * found a number` (for config with Incus' prefix `JSON data not valid for ConfigMap: `). The error
 * for an empty body is `EOF`, that for a broken one `Invalid JSON: <reason> at line L, column
 * C`. */
#ifndef LBSTATE_RULES_BODY_H
#define LBSTATE_RULES_BODY_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "entity/project.h"
#include "entity/request_body.h"
#include "mapper/kind.h"
#include "rules/records/frontend.h"

#include <stdbool.h>
#include <stddef.h>

#define BODY_DEPTH_MAX 64

enum body_version { BODY_V1, BODY_V2 };

/* The fields of a backend that may stay as they are if a body lacks them. */
enum backend_field { BACKEND_FIELD_STATE = 1, BACKEND_FIELD_BACKUP = 2 };

/* The fields of a load balancer or a forward that a client may set. */
struct frontend_body {
    union {
        struct network_load_balancer lb;
        struct network_forward forward;
        struct network_frontend frontend; /* Each kind begins with this struct, and fits here. */
    };
    enum body_version version;
    uint64_t given;        /* The members that the body has; see json_type_has(). */
    int64_t client_schema; /* As in struct json_change. */
    /* For each backend: the enum backend_field that the body has. Set only by body_v2(). */
    const unsigned *backend_fields;
};

struct network_body {
    const char *name; /* NULL if absent, as is type. */
    const char *type; /* "unknown" for any word of a /1.0 body that isn't a type. */
    const char *description;
    struct string_map config;
    bool has_description;
    bool has_config;
    struct json_change sent; /* For body_apply_added(); may be zeroed. */
};

struct project_body {
    const char *name; /* NULL if absent. */
    const char *description;
    struct string_map config;
    bool has_description;
    bool has_config;
    struct json_change sent; /* For body_apply_added(); may be zeroed. */
};

/* Reads a body of /1.0 by any table, as json_type_read() does. */
MUST_CHECK int body_read(const struct json_type *type, const char *text, size_t size,
                         struct arena *arena, void *ret_object, uint64_t *ret_given,
                         struct error *error);

/* Reads a record of /1.0 into RET_BODY, which has the type that body_v2() names. */
MUST_CHECK int body_v1(const struct mapper_kind *entity, const char *text, size_t size,
                       struct arena *arena, void *ret_body, struct error *error);
MUST_CHECK int body_network(const char *text, size_t size, struct arena *arena,
                            struct network_body *ret_body, struct error *error);
MUST_CHECK int body_project(const char *text, size_t size, struct arena *arena,
                            struct project_body *ret_body, struct error *error);
/* Parses {"config": {...}} for PUT and PATCH of /1.0. */
MUST_CHECK int body_config(const char *text, size_t size, struct arena *arena,
                           struct string_map *ret_config, bool *ret_has_config,
                           struct error *error);
MUST_CHECK int body_sql(const char *text, size_t size, struct arena *arena,
                        struct sql_body *ret_body, struct error *error);

/* Parses the text of a /2.0 body. The caller releases *RET_JSON with json_decref(). ERROR_INVALID:
 * the text isn't exactly one object or array, isn't UTF-8, repeats a key, has \u0000, or is nested
 * more than BODY_DEPTH_MAX deep. ERROR_NO_MEMORY. */
MUST_CHECK int body_v2_parse(const char *text, size_t size, struct json_t **ret_json,
                             struct error *error);

/* Reads a record of /2.0 into RET_BODY, which by ENTITY is a struct project_body, network_body,
 * frontend_body, or else the struct of its JSON. The result doesn't refer to JSON. An absent
 * listen_address is "". Fields that the daemon sets are ignored, and null in config becomes "".
 * ERROR_INVALID: an unknown field, a wrong type or a value that isn't allowed, as in
 * `backends[0].weight: expected 1 to 1000, found 0`. The message begins with error->field and ": ";
 * if JSON itself isn't an object, it begins with `body: ` and the field is "". ERROR_NO_MEMORY. */
MUST_CHECK int body_v2(const struct mapper_kind *entity, struct json_t *json, struct arena *arena,
                       void *ret_body, struct error *error);

/* Applies BODY to RECORD, the struct of ENTITY, as json_type_merge() does. /2.0 also removes the
 * config keys whose value is "". ERROR_NO_MEMORY. */
MUST_CHECK int body_apply(const struct mapper_kind *entity, const struct frontend_body *body,
                          bool patch, struct arena *arena, void *record, struct error *error);

/* Returns BODY, which has the type that body_v2() names, with the table of its version. The result is
 * zeroed, and BODY is unused, unless ENTITY is that of projects, networks or frontends. */
struct json_change body_sent(const struct mapper_kind *entity, const void *body);

/* Sets client_schema (mapper/json_type.h) for such a BODY. Does nothing for other entities. */
void body_set_client_schema(const struct mapper_kind *entity, void *body, int64_t schema);

/* Applies those members of SENT to RECORD, a project or a network, that a version of the schema has
 * added. The transactions handle the others by their names. ERROR_NO_MEMORY. */
MUST_CHECK int body_apply_added(const struct mapper_kind *entity, const struct json_change *sent,
                                bool patch, struct arena *arena, void *record, struct error *error);

/* The same for a RECORD that is made anew. Members that SENT can't have are those of CURRENT, the
 * stored record. If that is NULL, they get their defaults. */
MUST_CHECK int body_fill_added(const struct mapper_kind *entity, const struct json_change *sent,
                               const void *current, struct arena *arena, void *record,
                               struct error *error);

#endif
