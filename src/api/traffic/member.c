/* member.c - GET /internal/traffic/member: tells lbtrafficd its member's id without a leader. */
#include "api/handlers.h"

#include "api/response.h"
#include "api/traffic/member_addresses.h"

void handle_traffic_member_get(struct api_call *call)
{
    struct response response;

    if (!call->api->ready || call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
        return;
    }
    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_integer_member(&response.json, "member_id",
                              (int64_t)cluster_own_id(call->api->cluster));
    member_addresses_write(call->api->cluster, &response.json);
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, 0);
}
