/* internal.c - /internal/ready, /internal/revision and /internal/export. */
#include "api/handlers.h"

#include "api/cluster/cluster_health.h"
#include "api/document.h"
#include "api/response.h"
#include "api/relay/answer_cache.h"
#include "api/relay/relay.h"
#include "node/node.h"
#include "records/backup/export.h"

#include <string.h>

void handle_ready_get(struct api_call *call)
{
    struct error error;

    if (api_check_ready(call->api, &error) == ERROR_NONE) {
        response_empty(call, 0);
    } else if (call->http->peer.kind == HTTP_PEER_REMOTE) {
        /* Anybody may ask, and the reason can name members and versions. */
        api_fail(call, ERROR_UNAVAILABLE, "This member isn't ready");
    } else {
        response_error(call, &error);
    }
}

/* Every read returns the revision. */
static int read_nothing(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    (void)tx;
    (void)error;
    return ERROR_NONE;
}

static int write_nothing(struct api_call *call, struct store_request *done, struct store_tx *tx,
                         struct error *error)
{
    (void)tx;
    (void)done;
    (void)error;
    json_write_object_begin(&call->response.json);
    json_write_object_end(&call->response.json);
    return ERROR_NONE;
}

void handle_revision_get(struct api_call *call)
{
    static const struct request_type type = {.is_cached = true,
                                             .run = read_nothing,
                                             .write = write_nothing,
                                             .finish = response_send_written};
    struct store_request *request = api_alloc(call, sizeof *request);

    if (request != NULL) {
        /* That member has watchers or readers, which wait until it learns of each commit. */
        if (call->api->node != NULL && relay_is_relayed(call->http)) {
            node_announce_commits(call->api->node);
        }
        call->topic = ANSWER_TOPIC_NONE;
        api_submit(call, request, "revision_get", &type);
    }
}

/* Answers with the document of records/backup/export.h. With consistency=local the document is read from
 * this member's database without waiting for changes, which needs no majority. */
void handle_export_get(struct api_call *call)
{
    /* Not "project": released versions of `lbctl import` send that, and expect all records. */
    const char *given = http_query_get(call->http, "only-project");
    const char *project = given == NULL ? "" : given;
    const size_t size = sizeof(struct store_export_request) + strlen(project) + 1;
    struct store_export_request *r = api_alloc(call, size);

    if (r == NULL) {
        return;
    }
    memcpy(r->project, project, strlen(project) + 1);
    document_send(call, "export", store_export, &r->document, size);
}
