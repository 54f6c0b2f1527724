#include "ctl/files/kinds.h"

/* The order of the stored fields is that of a record in a request. */

static const struct field server_fields[] = {
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "changed_at", .type = FIELD_IGNORED},
    {0},
};

static const struct field cluster_group_fields[] = {
    {.name = "name", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "members", .type = FIELD_TEXT_LIST},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "used_by", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field project_fields[] = {
    {.name = "name", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "owner", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "used_by", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field network_fields[] = {
    {.name = "name", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "type", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "owner", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "project", .type = FIELD_IGNORED},
    {.name = "used_by", .type = FIELD_IGNORED},
    {.name = "managed", .type = FIELD_IGNORED},
    {.name = "status", .type = FIELD_IGNORED},
    {.name = "locations", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field backend_fields[] = {
    {.name = "name", .type = FIELD_TEXT},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "target_port", .type = FIELD_TEXT},
    {.name = "target_address", .type = FIELD_TEXT},
    {.name = "weight", .type = FIELD_INTEGER, .use = FIELD_API_2},
    {.name = "state", .type = FIELD_TEXT, .use = FIELD_API_2},
    {0},
};

static const struct field load_balancer_port_fields[] = {
    {.name = "description", .type = FIELD_TEXT},
    {.name = "protocol", .type = FIELD_TEXT},
    {.name = "listen_port", .type = FIELD_TEXT},
    {.name = "target_backend", .type = FIELD_TEXT_LIST},
    {0},
};

static const struct field load_balancer_fields[] = {
    {.name = "listen_address", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "backends", .type = FIELD_RECORD_LIST, .fields = backend_fields},
    {.name = "ports", .type = FIELD_RECORD_LIST, .fields = load_balancer_port_fields},
    {.name = "owner", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "location", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field forward_port_fields[] = {
    {.name = "description", .type = FIELD_TEXT},
    {.name = "protocol", .type = FIELD_TEXT},
    {.name = "listen_port", .type = FIELD_TEXT},
    {.name = "target_port", .type = FIELD_TEXT},
    {.name = "target_address", .type = FIELD_TEXT},
    {.name = "snat", .type = FIELD_FLAG},
    {0},
};

static const struct field forward_fields[] = {
    {.name = "listen_address", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "ports", .type = FIELD_RECORD_LIST, .fields = forward_port_fields},
    {.name = "owner", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "location", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

const struct file_kind file_kinds[N_FILE_KINDS] = {
    [FILE_KIND_SERVER] = {.name = "server", .member = "server", .fields = server_fields},
    [FILE_KIND_CLUSTER_GROUP] = {.name = "cluster-group",
                                 .member = "cluster_groups",
                                 .name_field = "name",
                                 .fields = cluster_group_fields},
    [FILE_KIND_PROJECT] = {.name = "project",
                           .member = "projects",
                           .name_field = "name",
                           .fields = project_fields},
    [FILE_KIND_NETWORK] = {.name = "network",
                           .member = "networks",
                           .name_field = "name",
                           .is_in_project = true,
                           .fields = network_fields},
    [FILE_KIND_LOAD_BALANCER] = {.name = "load-balancer",
                                 .member = "load_balancers",
                                 .name_field = "listen_address",
                                 .is_in_project = true,
                                 .is_in_network = true,
                                 .fields = load_balancer_fields},
    [FILE_KIND_FORWARD] = {.name = "forward",
                           .member = "forwards",
                           .name_field = "listen_address",
                           .is_in_project = true,
                           .is_in_network = true,
                           .fields = forward_fields},
};
