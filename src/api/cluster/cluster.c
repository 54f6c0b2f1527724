/* cluster.c - /1.0/cluster: shows, creates and joins a cluster. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/json_read.h"
#include "cluster/enter.h"
#include "cluster/names.h"
#include "rules/records/cluster_body.h"
#include "rules/records/etag.h"
#include "rules/records/network_state.h"
#include "rules/records/project.h"
#include "rules/records/server_config.h"
#include "records/holdings.h"
#include "records/networks/networks.h"
#include "records/cluster/server.h"

#include <jansson.h>
#include <string.h>

/* A key of a network that a joining server would have to set for itself. */
struct member_key {
    const char *network;
    const char *key;
};

struct member_keys {
    struct member_key *keys;
    size_t n_keys;
};

static int write_member_key(struct json_writer *w, const struct member_key *key,
                            struct error *error)
{
    struct buffer description = {0};
    const char *text;

    buffer_printf(&description, "\"%s\" property for network \"%s\"", key->key, key->network);
    text = buffer_string(&description);
    if (text == NULL) {
        buffer_close(&description);
        return error_no_memory(error);
    }
    json_write_object_begin(w);
    json_write_member(w, "entity", "network");
    json_write_member(w, "name", key->network);
    json_write_member(w, "key", key->key);
    json_write_member(w, "value", "");
    json_write_member(w, "description", text);
    json_write_object_end(w);
    buffer_close(&description);
    return ERROR_NONE;
}

static int write_cluster(struct json_writer *w, const struct api *api,
                         const struct member_keys *keys, struct error *error)
{
    bool enabled = api_is_clustered(api);
    int rv = ERROR_NONE;

    json_write_object_begin(w);
    json_write_member(w, "server_name", enabled ? cluster_own_name(api->cluster) : "");
    json_write_bool_member(w, "enabled", enabled);
    json_write_key(w, "member_config");
    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < keys->n_keys; i++) {
        rv = write_member_key(w, &keys->keys[i], error);
    }
    json_write_array_end(w);
    json_write_object_end(w);
    return rv;
}

/* Computes the ETag of the whole answer. */
static int compute_etag(const struct api *api, const struct member_keys *keys, char out[ETAG_SIZE],
                        struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, true);
    rv = write_cluster(&w, api, keys, error);
    if (rv == ERROR_NONE) {
        rv = etag_text(&text, out, error);
    }
    buffer_close(&text);
    return rv;
}

static void answer_get(struct api_call *call, const struct member_keys *keys, int64_t revision)
{
    struct response response;
    char etag[ETAG_SIZE];
    struct error error;
    int rv;

    response_begin(&response);
    rv = compute_etag(call->api, keys, etag, &error);
    if (rv == ERROR_NONE) {
        rv = write_cluster(&response.json, call->api, keys, &error);
    }
    if (rv == ERROR_NONE) {
        response_send(&response, call, etag, revision);
    } else {
        response_discard(&response);
        response_error(call, &error);
    }
}

static void answer_no_memory(struct api_call *call)
{
    struct error error;

    error_no_memory(&error);
    response_error(call, &error);
}

static size_t count_member_keys(void)
{
    size_t n = 0;

    while (network_member_keys[n] != NULL) {
        n++;
    }
    return n;
}

static void finish_get(struct api_call *call, struct store_request *done)
{
    const struct store_network_request *r = (const struct store_network_request *)done;
    size_t n_member_keys = count_member_keys();
    struct member_keys keys = {
        .keys = arena_calloc(&call->http->arena, r->n_networks * n_member_keys, sizeof *keys.keys),
    };

    if (keys.keys == NULL) {
        answer_no_memory(call);
        return;
    }
    for (size_t i = 0; i < r->n_networks; i++) {
        const struct network *network = &r->networks[i].network;

        for (size_t j = 0; j < n_member_keys; j++) {
            if (string_map_get(&network->config, network_member_keys[j]) != NULL) {
                keys.keys[keys.n_keys++] =
                    (struct member_key){network->name, network_member_keys[j]};
            }
        }
    }
    answer_get(call, &keys, done->revision);
}

/* Answers GET /1.0/cluster on a member that doesn't lead. Only member_config is taken from the
 * leader's answer, because the rest has the leader's name. */
static void finish_get_relayed(struct api_call *call, const struct peer_request *answer)
{
    json_t *json = json_read(answer->response_body, answer->response_size, 0, NULL);
    const json_t *list = json_object_get(json_object_get(json, "metadata"), "member_config");
    struct member_keys keys = {
        .keys = arena_calloc(&call->http->arena, json_array_size(list), sizeof *keys.keys),
    };

    if (json == NULL || keys.keys == NULL) {
        json_decref(json);
        answer_no_memory(call);
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        struct member_key key = {json_string_value(json_object_get(entry, "name")),
                                 json_string_value(json_object_get(entry, "key"))};

        if (key.network != NULL && key.key != NULL) {
            keys.keys[keys.n_keys++] = key;
        }
    }
    answer_get(call, &keys, relay_revision(answer));
    json_decref(json);
}

/* Reads the networks of the default project only. Only networks on a member's own interfaces have
 * keys that differ between members, and only that project has such networks. */
/* member_config is about the networks of the default project. */
static int find_networks(struct store_request *request, struct store_tx *tx, struct error *error)
{
    ((struct store_network_request *)request)->n_networks = 0;
    return rights_have_project(tx->rights, PROJECT_DEFAULT) ? store_network_list(request, tx, error)
                                                            : ERROR_NONE;
}

void handle_cluster_get(struct api_call *call)
{
    static const struct request_type type = {
        .run = find_networks, .finish = finish_get, .finish_relayed = finish_get_relayed};
    struct store_network_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->project = PROJECT_DEFAULT;
        api_submit(call, &r->base, "cluster_get", &type);
    }
}

/* -- Joining a cluster ----------------------------------------------------- */

struct entering {
    struct store_holdings_request holdings;
    struct cluster_call_task task;
    struct join_token token;
    char address[MEMBER_ADDRESS_MAX + 1];
};

static void finish_enter(struct api_call *call)
{
    cluster_call_operation(call, "Joining cluster", 0);
}

static void start_enter(struct cluster *cluster, struct cluster_task *task)
{
    const struct entering *e = queue_object(task, struct entering, task.task);

    cluster_enter(cluster, task, &e->token);
}

static void finish_holdings(struct api_call *call, struct store_request *done)
{
    struct entering *e = (struct entering *)done;
    struct error error;

    if (e->holdings.text[0] != '\0') {
        error_set(&error, ERROR_CONFLICT,
                  "This server has records of its own, which joining would delete: %s. To keep "
                  "them, save them with lbctl export. Then delete them here or move the state "
                  "directory aside, join again, and restore them with lbctl import",
                  e->holdings.text);
        response_error(call, &error);
        return;
    }
    cluster_call_run(call, &e->task, start_enter, finish_enter);
}

static int decode_enter(const struct api *api, const struct cluster_body *body, struct entering *e,
                        struct error *error)
{
    int rv;

    if (api_is_clustered(api)) {
        return error_set(
            error, ERROR_CONFLICT,
            "This server is already member \"%s\" of a cluster. To join another one, first remove "
            "it there (lbctl cluster remove) and move its state directory aside",
            cluster_own_name(api->cluster));
    }
    rv = join_token_decode(body->cluster_token, &e->token, error);
    if (rv == ERROR_NONE && body->server_name[0] != '\0' &&
        strcmp(body->server_name, e->token.name) != 0) {
        rv = error_set(error, ERROR_INVALID, "The join token is for member \"%s\", not \"%s\"",
                       e->token.name, body->server_name);
    }
    if (rv == ERROR_NONE && body->server_address[0] != '\0') {
        rv = member_address_complete(body->server_address, e->address, error);
    }
    return rv;
}

static void enter(struct api_call *call, const struct cluster_body *body)
{
    static const struct request_type type = {.run = store_holdings, .finish = finish_holdings};
    struct entering *e = api_alloc(call, sizeof *e);
    struct error error;

    if (e == NULL) {
        return;
    }
    if (decode_enter(call->api, body, e, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    e->task.task.name = e->token.name;
    e->task.task.address = e->address;
    api_submit(call, &e->holdings.base, "cluster_holdings", &type);
}

/* -- Creating a cluster ---------------------------------------------------- */

struct enabling {
    struct store_server_request config;
    struct cluster_call_task task;
    const struct cluster_body *body;
};

static void finish_enable(struct api_call *call)
{
    cluster_call_operation(call, "Creating bootstrap node", 0);
}

static void enable(struct api_call *call, struct enabling *e, const char *address)
{
    e->task.task.name = e->body->server_name;
    e->task.task.address = address;
    cluster_call_run(call, &e->task, cluster_enable, finish_enable);
}

static void finish_config(struct api_call *call, struct store_request *done)
{
    struct enabling *e = (struct enabling *)done;
    const char *address =
        string_map_get_or_empty(&e->config.stored.config, SERVER_CONFIG_CLUSTER_ADDRESS);
    struct error error;

    if (address[0] == '\0') {
        address = string_map_get_or_empty(&e->config.stored.config, SERVER_CONFIG_CORE_ADDRESS);
    }
    if (address[0] == '\0') {
        error_set(&error, ERROR_INVALID,
                  "The request has no server_address, and cluster.https_address isn't set on this "
                  "member");
        response_error(call, &error);
    } else {
        enable(call, e, address);
    }
}

static int check_put(const struct api *api, const struct cluster_body *body, struct error *error)
{
    if (body->server_name[0] == '\0' && body->cluster_token[0] == '\0' && body->enabled) {
        return error_set(error, ERROR_INVALID, "ServerName is required when enabling clustering");
    }
    if (body->server_name[0] != '\0' && !body->enabled) {
        return error_set(error, ERROR_INVALID,
                         "ServerName must be empty when disabling clustering");
    }
    if (!body->enabled) {
        return api_is_clustered(api)
                   ? error_set(
                         error, ERROR_NOT_IMPLEMENTED,
                         "To take this server out of its cluster, run lbctl cluster remove NAME")
                   : error_set(error, ERROR_INVALID, "Server is not clustered");
    }
    if (body->cluster_address[0] != '\0') {
        return error_set(error, ERROR_NOT_IMPLEMENTED,
                         "To join a cluster, use a join token: lbctl cluster join TOKEN");
    }
    return ERROR_NONE;
}

/* Runs on this node, also if another member leads. */
void handle_cluster_put(struct api_call *call)
{
    static const struct request_type read_config = {.run = store_server_get,
                                                    .finish = finish_config};
    struct enabling *e;
    struct cluster_body *body;
    struct error error;

    if (call->api->cluster == NULL) {
        error_set(&error, ERROR_NOT_IMPLEMENTED, "not implemented");
        response_error(call, &error);
        return;
    }
    if ((e = api_alloc(call, sizeof *e)) == NULL ||
        (body = api_alloc(call, sizeof *body)) == NULL) {
        return;
    }
    if (body_cluster(call->http->body, call->http->body_size, &call->http->arena, body, &error) !=
            ERROR_NONE ||
        check_put(call->api, body, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    if (body->cluster_token[0] != '\0') {
        enter(call, body);
        return;
    }
    e->body = body;
    if (body->server_address[0] != '\0' || api_is_clustered(call->api)) {
        enable(call, e, body->server_address);
    } else {
        e->config.member_id = api_target_id(call);
        api_submit(call, &e->config.base, "cluster_config", &read_config);
    }
}
