/* member.c - GET /internal/traffic/member: tells lbtrafficd its member's id and level without a leader. */
#include "api/handlers.h"

#include "api/response.h"
#include "api/traffic/leases.h"
#include "api/traffic/member_addresses.h"
#include "store/upgrade.h"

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
    json_write_integer_member(&response.json, "level",
                              leases_level_of_schema(store_schema_version(call->api->store)));
    member_addresses_write(call->api->cluster, &response.json);
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, 0);
}
