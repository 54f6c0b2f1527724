/* settings.c - the server's settings as a record: in transactions, and in PUT and PATCH of /1.0.
 * api/server.c has the GET. */
#include "api/handlers.h"

#include "api/https.h"
#include "api/records/record_op.h"
#include "records/cluster/server.h"
#include "rules/records/body.h"
#include "rules/records/project.h"
#include "rules/records/server_config.h"
#include "store/schema.h"

struct settings_op {
    struct store_server_request request;
    struct config_body body;
};

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct settings_op *s = arena_calloc(arena, 1, sizeof *s);

    if (s == NULL) {
        return NULL;
    }
    s->request.changes = &s->body.config;
    s->request.patch = op->type == RECORD_OP_PATCH;
    return &s->request.base;
}

/* Only /1.0 is about one member. Transactions, and so files, have the settings of the cluster. */
static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    struct settings_op *s = (struct settings_op *)request;
    struct api_call *call = http->data;
    const char *address;
    bool has_config;
    int rv =
        body_config(http->body, http->body_size, &http->arena, &s->body.config, &has_config, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    s->request.member_id = api_target_id(call);
    address = string_map_get_or_empty(&s->body.config, SERVER_CONFIG_CORE_ADDRESS);
    if (address[0] != '\0' && (s->request.patch || https_differs(call->api, address))) {
        call->min_schema = SCHEMA_WITH_HTTPS;
    }
    return ERROR_NONE;
}

static const struct string_map *config_of_body(const struct store_request *request)
{
    return &((const struct settings_op *)request)->body.config;
}

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    return etag_config(&((const struct store_server_request *)done)->stored.config, out, error);
}

static struct record_view view(const struct store_request *done)
{
    const struct config_body *stored = &((const struct store_server_request *)done)->stored;

    return (struct record_view){
        .object = stored, .project = PROJECT_DEFAULT, .n_config_rows = stored->config.n_pairs};
}

/* No rule of the settings depends on other records, so a restore is an update. */
static int restore(struct store_request *request, struct store_tx *tx, struct warnings *warnings,
                   struct error *error)
{
    (void)warnings;
    return store_server_update(request, tx, error);
}

/* The cluster's settings may have changed. */
static void changed(struct api_call *call, struct lifecycle_change *change)
{
    (void)change;
    if (call->api->cluster != NULL) {
        cluster_refresh(call->api->cluster);
    }
}

const struct collection api_settings = {
    .kind = RECORD_SERVER,
    .get = {"server_get", store_server_get, NULL},
    .update = {"server_update", store_server_update, "config-updated"},
    .restore = restore,
    .new_request = new_request,
    .body_offset = offsetof(struct settings_op, body),
    .body_config = config_of_body,
    .view = view,
    .v1 = {.read_body = read_body, .etag = etag, .changed = changed},
};
