#include "api/traffic/member_addresses.h"

#include "api/handlers.h"
#include "api/response.h"
#include "api/traffic/leases.h"
#include "store/upgrade.h"

#include <stdlib.h>

void member_addresses_write(struct cluster *cluster, struct json_writer *w)
{
    const struct directory *directory = cluster_directory(cluster);
    uint16_t ports[MEMBERS_MAX * ADDRESS_LIST_MAX];
    size_t n_ports = 0;

    json_write_integer_member(w, "members", (int64_t)directory->n_members);
    json_write_key(w, "member_addresses");
    json_write_array_begin(w);
    for (size_t i = 0; i < directory->n_members; i++) {
        struct address_list list;

        cluster_recall(cluster, directory->members[i].address, &list);
        for (size_t k = 0; k < list.n_items; k++) {
            char host[ADDRESS_HOST_SIZE];
            char port[ADDRESS_PORT_SIZE];

            if (address_split(list.items[k], host, port)) {
                json_write_string(w, host);
                ports[n_ports++] = (uint16_t)strtoul(port, NULL, 10);
            }
        }
    }
    json_write_array_end(w);
    json_write_key(w, "member_ports");
    json_write_array_begin(w);
    for (size_t i = 0; i < n_ports; i++) {
        json_write_integer(w, ports[i]);
    }
    json_write_array_end(w);
    directory_free(directory);
}

/* GET /internal/traffic/member: tells lbtrafficd its member's id and level without a leader. */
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
