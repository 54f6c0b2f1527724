/* server.c - / and /1.0: the server itself. */
#include "api/handlers.h"

#include "api/https.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/user.h"
#include "base/json_read.h"
#include "records/cluster/server.h"
#include "rules/records/etag.h"

#include <jansson.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "config.h"

/* The API extensions that lbstate serves. Clients of Incus check for an extension before they use a
 * command. */
static const char *const extensions[] = {
    "network",
    "network_allocations",
    "network_allocations_network",
    "network_leases",
    "network_state",
    "networks_all_projects",
    "network_forward",
    "network_load_balancer",
    "network_load_balancer_health_check",
    "network_load_balancer_state",
    "network_type_ovn",
    "network_type_physical",
    "projects",
    "project_usage",
    "projects_networks",
    "projects_force_delete",
    "api_filtering",
    "auth_user",
    "certificate_description",
    "certificate_project",
    "certificate_token",
    "certificate_update",
    "clustering",
    "clustering_config",
    "clustering_description",
    "clustering_edit_roles",
    "clustering_evacuation",
    "clustering_failure_domains",
    "clustering_groups",
    "clustering_join_token",
    "clustering_roles",
    "clustering_update_cert",
    "cluster_member_state",
    "etag",
    "event_lifecycle",
    "event_lifecycle_requestor_address",
    "event_location",
    "event_project",
    "metrics",
    "metrics_authentication",
    "operations_get_query_all_projects",
    "remote_token_expiry",
    "warnings",
};

void handle_root_get(struct api_call *call)
{
    struct response response;

    response_begin(&response);
    json_write_array_begin(&response.json);
    json_write_string(&response.json, "/1.0");
    json_write_array_end(&response.json);
    response_send(&response, call, NULL, 0);
}

static void write_environment(struct json_writer *w, struct api_call *call)
{
    struct utsname name;
    char host[256];

    if (uname(&name) != 0) {
        name = (struct utsname){.sysname = "", .release = "", .machine = ""};
    }
    if (gethostname(host, sizeof host) != 0) {
        host[0] = '\0';
    }
    host[sizeof host - 1] = '\0';
    json_write_object_begin(w);
    https_write_environment(call, w);
    json_write_key(w, "architectures");
    json_write_array_begin(w);
    json_write_string(w, name.machine);
    json_write_array_end(w);
    json_write_member(w, "driver", call->api->engine);
    json_write_member(w, "kernel", name.sysname);
    json_write_member(w, "kernel_architecture", name.machine);
    json_write_member(w, "kernel_version", name.release);
    json_write_member(w, "project", call->project);
    json_write_member(w, "server", PACKAGE_NAME);
    json_write_bool_member(w, "server_clustered", api_is_clustered(call->api));
    json_write_member(w, "server_name",
                      api_is_clustered(call->api) ? cluster_own_name(call->api->cluster) : host);
    json_write_integer_member(w, "server_pid", getpid());
    json_write_member(w, "server_version", PACKAGE_VERSION);
    json_write_object_end(w);
}

static void write_user(struct json_writer *w, const struct api_call *call)
{
    const struct http_peer *peer = &call->http->peer;
    char user[USER_NAME_SIZE];

    json_write_key(w, "auth_user_name");
    if (peer->kind == HTTP_PEER_LOCAL) {
        user_name(peer->uid, user);
        json_write_string(w, user);
        json_write_member(w, "auth_user_method", "unix");
    } else {
        json_write_string(w, call->fingerprint != NULL ? call->fingerprint : peer->name);
        json_write_member(w, "auth_user_method", "tls");
    }
}

/* As in Incus, a certificate for metrics doesn't count. */
static bool is_trusted(const struct api_call *call)
{
    return call->rights == NULL || call->rights->type >= RIGHTS_READ_ONLY;
}

static void answer_get(struct api_call *call, const struct string_map *stored, int64_t revision)
{
    static const struct string_map hidden;
    const struct string_map *config = rights_are_restricted(call->rights) ? &hidden : stored;
    struct response response;
    struct json_writer *w = &response.json;
    char etag[ETAG_SIZE];
    struct error error;

    if (etag_config(config, etag, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    response_begin(&response);
    json_write_object_begin(w);
    json_write_key(w, "config");
    json_write_map(w, config);
    json_write_key(w, "api_extensions");
    json_write_strings(w, extensions, sizeof extensions / sizeof extensions[0]);
    json_write_member(w, "api_status", "stable");
    json_write_member(w, "api_version", "1.0");
    json_write_member(w, "auth", is_trusted(call) ? "trusted" : "untrusted");
    json_write_bool_member(w, "public", false);
    json_write_key(w, "auth_methods");
    json_write_array_begin(w);
    json_write_string(w, "tls");
    json_write_array_end(w);
    if (is_trusted(call)) {
        write_user(w, call);
        json_write_key(w, "environment");
        write_environment(w, call);
    }
    json_write_object_end(w);
    response_send(&response, call, etag, revision);
}

static void finish_get(struct api_call *call, struct store_request *done)
{
    answer_get(call, &((const struct store_server_request *)done)->stored.config, done->revision);
}

/* Sets CONFIG to the strings of the object JSON, which are borrowed. */
static int read_config(json_t *json, struct arena *arena, struct string_map *config,
                       struct error *error)
{
    const char *key;
    json_t *value;

    if (!json_is_object(json)) {
        return error_set(error, ERROR_PROTOCOL, "The leader's answer has no config");
    }
    json_object_foreach(json, key, value)
    {
        if (!json_is_string(value)) {
            return error_set(error, ERROR_PROTOCOL, "The leader's config has no text for %s", key);
        }
        if (!string_map_set(config, arena, key, json_string_value(value))) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

/* Answers GET /1.0 on a member that doesn't lead. Only config is taken from the leader's answer,
 * because the rest describes the leader. */
static void finish_get_relayed(struct api_call *call, const struct peer_request *answer)
{
    json_t *json = json_read(answer->response_body, answer->response_size, 0, NULL);
    json_t *metadata = json_object_get(json, "metadata");
    struct string_map config = {0};
    struct error error;

    if (read_config(json_object_get(metadata, "config"), &call->http->arena, &config, &error) ==
        ERROR_NONE) {
        answer_get(call, &config, relay_revision(answer));
    } else {
        response_error(call, &error);
    }
    json_decref(json);
}

void handle_server_get(struct api_call *call)
{
    static const struct request_type type = {
        .run = store_server_get, .finish = finish_get, .finish_relayed = finish_get_relayed};
    struct store_server_request *r;

    /* Anybody may ask, so this needs no transaction. A relayed call has no rights yet. */
    if (call->caller != CALLER_MEMBER && !is_trusted(call)) {
        answer_get(call, NULL, 0);
        return;
    }
    r = api_alloc(call, sizeof *r);
    if (r != NULL) {
        r->member_id = api_target_id(call);
        api_submit(call, &r->base, "server_get", &type);
    }
}

/* lbstate has no warnings. As in Incus, an empty list of URLs is null, and an empty list of objects
 * is []. */
void handle_warnings_get(struct api_call *call)
{
    struct response response;

    response_begin(&response);
    if (api_is_recursive(call)) {
        json_write_array_begin(&response.json);
        json_write_array_end(&response.json);
    } else {
        json_write_null(&response.json);
    }
    response_send(&response, call, NULL, 0);
}
