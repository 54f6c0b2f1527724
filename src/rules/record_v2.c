#include "rules/record_v2.h"

#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/project.mapper.h"
#include "entity/request_body.mapper.h"
#include "entity/traffic.mapper.h"

#include <string.h>

static const char *const names[] = {
    [RECORD_PROJECT] = "project",
    [RECORD_NETWORK] = "network",
    [RECORD_LOAD_BALANCER] = "load-balancer",
    [RECORD_FORWARD] = "forward",
    [RECORD_HOLDER] = "holder",
    [RECORD_HEALTH] = "health",
    [RECORD_CLUSTER_GROUP] = "cluster-group",
    [RECORD_SERVER] = "server",
};

static const struct json_type *const types[] = {
    [RECORD_PROJECT] = &project_v2_0_json,
    [RECORD_NETWORK] = &network_v2_0_json,
    [RECORD_LOAD_BALANCER] = &network_load_balancer_v2_0_json,
    [RECORD_FORWARD] = &network_forward_v2_0_json,
    [RECORD_HOLDER] = &traffic_holder_v2_0_json,
    [RECORD_HEALTH] = &traffic_health_v2_0_json,
    [RECORD_CLUSTER_GROUP] = &cluster_group_body_json,
    [RECORD_SERVER] = &config_body_json,
};

const char *record_kind_name(enum record_kind kind)
{
    return names[kind];
}

bool record_kind_parse(const char *name, size_t size, enum record_kind *ret_kind)
{
    for (size_t i = 0; i < RECORD_N_KINDS; i++) {
        if (strlen(names[i]) == size && memcmp(names[i], name, size) == 0) {
            *ret_kind = (enum record_kind)i;
            return true;
        }
    }
    return false;
}

const struct json_type *record_v2_type(enum record_kind kind)
{
    return types[kind];
}

void record_v2_write(struct json_writer *w, enum record_kind kind, const void *object)
{
    json_type_write(w, types[kind], object);
}
