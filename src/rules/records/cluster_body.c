#include "rules/records/cluster_body.h"

#include "entity/request_body.mapper.h"
#include "rules/records/body.h"

int body_cluster(const char *text, size_t size, struct arena *arena, struct cluster_body *ret_body,
                 struct error *error)
{
    return body_read(&cluster_body_json, text, size, arena, ret_body, NULL, error);
}

static int check_names(const char *key, size_t n_names, struct error *error)
{
    if (n_names > CLUSTER_BODY_NAMES_MAX) {
        return error_set(error, ERROR_INVALID, "%s: more than %d names", key,
                         CLUSTER_BODY_NAMES_MAX);
    }
    return ERROR_NONE;
}

int body_cluster_object(const char *text, size_t size, struct arena *arena,
                        struct cluster_object_body *ret_body, struct error *error)
{
    const struct json_type *type = &cluster_object_body_json;
    struct cluster_object_body body;
    uint64_t given;
    int rv = body_read(type, text, size, arena, &body, &given, error);

    if (rv == ERROR_NONE) {
        rv = check_names("roles", body.n_roles, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_names("groups", body.n_groups, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_names("members", body.n_members, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    body.has_description = json_type_has(type, given, "description");
    body.has_failure_domain = json_type_has(type, given, "failure_domain");
    body.has_roles = json_type_has(type, given, "roles");
    body.has_groups = json_type_has(type, given, "groups");
    body.has_members = json_type_has(type, given, "members");
    body.has_config = json_type_has(type, given, "config");
    *ret_body = body;
    return ERROR_NONE;
}

int body_cluster_action(const char *text, size_t size, struct arena *arena,
                        struct cluster_action_body *ret_body, struct error *error)
{
    return body_read(&cluster_action_body_json, text, size, arena, ret_body, NULL, error);
}

int body_cluster_own(const char *text, size_t size, struct arena *arena,
                     struct cluster_own_body *ret_body, struct error *error)
{
    const struct json_type *type = &cluster_own_body_json;
    struct cluster_own_body body;
    uint64_t given;
    int rv = body_read(type, text, size, arena, &body, &given, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_body = (struct cluster_own_body){
        .address = json_type_has(type, given, "address") ? body.address : NULL,
        .key_pin = json_type_has(type, given, "key_pin") ? body.key_pin : NULL,
        .next_key_pin = json_type_has(type, given, "next_key_pin") ? body.next_key_pin : NULL,
    };
    return ERROR_NONE;
}
