/* removal_notice.c - the requests that tell this member that it is no member any more
 * (doc/development/cluster-protocol.md). */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "base/json_read.h"

#include <jansson.h>

static bool has_flag(const struct http_request *http, const char *key)
{
    json_t *root = json_read(http->body, http->body_size, 0, NULL);
    bool has = json_is_true(json_object_get(root, key));

    json_decref(root);
    return has;
}

static void respond(struct api_call *call, unsigned status)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};

    http_respond(call->http, status, headers, 1, "{}", 2);
}

/* A recovered member repeats its notice until the status is 200. */
static void pass_on(struct api_call *call, bool in_place)
{
    const struct api *api = call->api;
    bool refuted = api->on_notice(api->notice_data, call->http->peer.member_id, in_place);

    respond(call, refuted ? 200 : 202);
}

void handle_internal_cluster_removed(struct api_call *call)
{
    struct cluster *cluster = call->api->cluster;

    if (!cluster_call_check_clustered(call)) {
        return;
    }
    if (has_flag(call->http, "deleted")) {
        respond(call, 200);
        cluster_receive_removal(cluster);
    } else {
        /* A copy that version 0.1.0 has recovered may still start. It sends this request, too. */
        pass_on(call, false);
    }
}

void handle_internal_cluster_recovered(struct api_call *call)
{
    if (cluster_call_check_clustered(call)) {
        pass_on(call, has_flag(call->http, "in_place"));
    }
}
