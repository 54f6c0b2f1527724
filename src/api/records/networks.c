/* networks.c - /1.0/networks and /2.0/networks. */
#include "api/handlers.h"

#include "api/records/record_op.h"
#include "api/records/used_by.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "base/random.h"
#include "entity/network.mapper.h"
#include "records/backup/restore.h"
#include "records/networks/networks.h"
#include "rules/records/body.h"
#include "rules/records/etag.h"
#include "rules/records/network.h"
#include "rules/records/network_state.h"
#include "rules/records/record_json.h"

#include <string.h>

struct network_call {
    struct store_network_request request;
    struct network_body body;
};

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct network_call *n = arena_calloc(arena, 1, sizeof *n);

    if (n == NULL) {
        return NULL;
    }
    n->request = (struct store_network_request){.project = op->ref.project,
                                                .all_projects = op->all_projects,
                                                .with_users = op->with_users,
                                                .network = op->ref.name,
                                                .target = op->target,
                                                .owner = op->ref.owner,
                                                .adopts = op->ref.adopts,
                                                .is_checked = op->ref.is_checked,
                                                .checks_empty_keys = op->type == RECORD_OP_APPLY,
                                                .body = &n->body,
                                                .patch = op->type == RECORD_OP_PATCH,
                                                .checks_type = !op->is_v1,
                                                .is_exact = op->type == RECORD_OP_RESTORE};
    return &n->request.base;
}

static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    return body_network(http->body, http->body_size, &http->arena,
                        &((struct network_call *)request)->body, error);
}

static const char *body_name(const struct store_request *request)
{
    return ((const struct network_call *)request)->body.name;
}

static const struct string_map *config_of_body(const struct store_request *request)
{
    return &((const struct network_call *)request)->body.config;
}

static int finish_body(const struct record_op *op, struct error *error)
{
    struct network_call *n = (struct network_call *)op->request;
    const char *name = n->body.name == NULL ? "" : n->body.name;
    int rv;

    if (op->type == RECORD_OP_RENAME && name[0] == '\0') {
        return error_set(error, ERROR_INVALID, "New network name not provided");
    }
    rv = record_op_gives_name(op) ? network_validate_name(name, error) : ERROR_NONE;
    return rv != ERROR_NONE ? rv : random_bytes(&n->request.seed, sizeof n->request.seed, error);
}

static const struct store_network *networks(const struct store_request *done)
{
    return ((const struct store_network_request *)done)->networks;
}

static size_t count(const struct store_request *done)
{
    return ((const struct store_network_request *)done)->n_networks;
}

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    const struct store_network *n = &networks(done)[i];

    json_write_object_begin(w);
    json_write_key(w, "config");
    json_write_map(w, &n->network.config);
    json_write_member(w, "description", n->network.description);
    json_write_member(w, "name", n->network.name);
    json_write_member(w, "type", network_type_name(n->network.type));
    json_write_key(w, "used_by");
    used_by_to_json(w, n->used_by, n->n_used_by);
    json_write_bool_member(w, "managed", true);
    json_write_member(w, "status", network_state_name(n->network.state));
    json_write_key(w, "locations");
    json_write_array_begin(w);
    json_write_string(w, "none");
    json_write_array_end(w);
    json_write_member(w, "project", n->network.project_name);
    json_write_object_end(w);
}

/* URLs in lists have no project, as in Incus. */
static void append_record_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/networks/{}", networks(done)[i].network.name);
}

static const struct filter_field fields[] = {
    {.members = &network_v1_0_json},
    {.name = "used_by", .type = FILTER_STRINGS},
    {.name = "managed", .type = FILTER_BOOL},
    {.name = "status", .type = FILTER_STRING},
    {.name = "locations", .type = FILTER_STRINGS},
    {.name = "project", .type = FILTER_STRING},
    {0},
};

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    return etag_network(&networks(done)->network, out, error);
}

static struct record_view view(const struct store_request *done)
{
    const struct network *network = &networks(done)->network;

    return (struct record_view){network, network->project_name, network->revision,
                                network->config.n_pairs, network->owner};
}

const struct collection api_networks = {
    .kind = RECORD_NETWORK,
    .list = {"network_list", store_network_list, NULL},
    .get = {"network_get", store_network_get, NULL},
    .create = {"network_create", store_network_create, "network-created"},
    .rename = {"network_rename", store_network_rename, "network-renamed"},
    .update = {"network_update", store_network_update, "network-updated"},
    .delete = {"network_delete", store_network_delete, "network-deleted"},
    .apply = store_network_apply,
    .restore = store_network_restore,
    .new_request = new_request,
    .body_offset = offsetof(struct network_call, body),
    .finish_body = finish_body,
    .body_name = body_name,
    .body_config = config_of_body,
    .view = view,
    .v1 = {.read_body = read_body,
           .count = count,
           .format = {fields, write_record, append_record_url},
           .etag = etag},
};

/* Submits a read of the network in the path. */
static void submit_read(struct api_call *call, const char *name, const struct request_type *type)
{
    struct store_network_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->project = call->project;
        r->network = call->params[0];
        api_submit(call, &r->base, name, type);
    }
}

static void finish_state(struct api_call *call, struct store_request *done)
{
    const struct network *network = &networks(done)->network;
    struct response response;
    struct error error;

    if (network_state_check(network, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    response_begin(&response);
    network_state_to_json(&response.json, network);
    response_send(&response, call, NULL, done->revision);
}

void handle_network_state_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_network_get, .finish = finish_state};

    submit_read(call, "network_state", &type);
}

/* Answers with the leases. Only requests for the network's own project get the network's own
 * addresses. */
static void finish_leases(struct api_call *call, struct store_request *done)
{
    const struct network *network = &networks(done)->network;
    struct response response;
    struct error error;

    if (network_leases_check(network, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    response_begin(&response);
    json_write_array_begin(&response.json);
    if (strcmp(call->project, network->project_name) == 0) {
        network_leases_to_json(&response.json, network);
    }
    json_write_array_end(&response.json);
    response_send(&response, call, NULL, done->revision);
}

void handle_network_leases_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_network_leases, .finish = finish_leases};

    submit_read(call, "network_leases", &type);
}
