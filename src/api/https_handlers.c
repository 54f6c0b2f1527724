/* https_handlers.c - replaces the server's certificate, and gives a member its settings. */
#include "api/handlers.h"

#include "api/https.h"
#include "api/lifecycle.h"
#include "api/relay/relay.h"
#include "entity/https.mapper.h"
#include "records/cluster/https.h"
#include "rules/keys/config_key.h"
#include "rules/records/body.h"
#include "rules/records/project.h"
#include "store/schema.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

/* -- PUT /1.0/cluster/certificate -------------------------------------------- */

struct replacement {
    struct store_request base;
    struct server_pem pem;
};

static int decode(struct api_call *call, struct store_request *request, struct error *error)
{
    struct server_pem *pem = &((struct replacement *)request)->pem;
    struct http_request *http = call->http;
    struct https_certificate_body body;
    int rv = body_read(&https_certificate_body_json, http->body, http->body_size, &http->arena,
                       &body, NULL, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (body.cluster_certificate[0] == '\0' && body.cluster_certificate_key[0] == '\0') {
        return server_certificate_make(&http->arena, pem, error);
    }
    return server_certificate_check(body.cluster_certificate, body.cluster_certificate_key,
                                    time(NULL), &http->arena, pem, error);
}

static int replace(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int rv = store_tx_unwatched(tx, NULL, error);

    return rv != ERROR_NONE
               ? rv
               : store_https_set_certificate(tx, &((struct replacement *)request)->pem, error);
}

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    (void)call;
    (void)done;
    change->action = "cluster-certificate-updated";
    change->project = PROJECT_DEFAULT;
    buffer_append_string(&change->source, "/1.0/cluster/certificate");
}

static void finish_replace(struct api_call *call, struct store_request *done)
{
    https_respond_when_applied(call, done->revision);
}

static void finish_relayed(struct api_call *call, const struct peer_request *answer)
{
    https_respond_when_applied(call, relay_revision(answer));
}

void handle_cluster_certificate_put(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .prepare = decode,
                                             .run = replace,
                                             .describe = describe,
                                             .finish = finish_replace,
                                             .finish_relayed = finish_relayed};
    struct replacement *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        call->min_schema = SCHEMA_WITH_HTTPS;
        api_submit(call, &r->base, "cluster_certificate_update", &type);
    }
}

/* -- GET /internal/cluster/https/ID ------------------------------------------ */

struct settings_request {
    struct store_request base;
    uint64_t member_id;
    struct https_settings settings;
};

static int load(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct settings_request *r = (struct settings_request *)request;

    return store_https_load(tx, r->member_id, &r->settings, error);
}

static void finish_load(struct api_call *call, struct store_request *done)
{
    char revision[24];
    const struct http_header headers[] = {{"Content-Type", "application/json"},
                                          {"Lbstate-Revision", revision}};
    struct buffer body = {0};
    struct json_writer w;

    snprintf(revision, sizeof revision, "%" PRId64, done->revision);
    json_writer_init(&w, &body, false);
    json_type_write(&w, &https_settings_json, &((struct settings_request *)done)->settings);
    if (buffer_failed(&body)) {
        buffer_close(&body);
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
    } else {
        http_respond_take(call->http, 200, headers, sizeof headers / sizeof headers[0], &body);
    }
}

/* The answer has the server's key, so the route is for members alone. */
void handle_internal_cluster_https_get(struct api_call *call)
{
    static const struct request_type type = {.run = load, .finish = finish_load};
    struct settings_request *r = api_alloc(call, sizeof *r);

    if (r == NULL) {
        return;
    }
    call->http->is_routine = true;
    if (!config_parse_uint(call->params[0], INT64_MAX, &r->member_id)) {
        api_fail(call, ERROR_INVALID, "The path has no id of a member");
    } else {
        api_submit(call, &r->base, "https_get", &type);
    }
}
