/* routes.c - all routes of the API, in one table. */
#include "api/records/collection.h"
#include "api/watch/event_feed.h"
#include "api/records/export.h"
#include "api/handlers.h"
#include "api/route.h"
#include "api/watch/stored_events.h"

// clang-format off
/* The routes for a collection, and for a record in it. */
#define ROUTES(records, path, rename)                                                              \
    {path, &records, collection_list, collection_create, NULL, NULL, NULL},                        \
    {path "/{}", &records, collection_get, rename, collection_update, collection_update,           \
     collection_delete},
// clang-format on

const struct route api_routes[] = {
    {.pattern = "/", .get = handle_root_get},
    {
        .pattern = "/1.0",
        .get = handle_server_get,
        .put = handle_server_put,
        .patch = handle_server_patch,
    },
    {.pattern = "/1.0/cluster", .get = handle_cluster_get, .put = handle_cluster_put},
    {
        .pattern = "/1.0/cluster/members",
        .get = handle_cluster_members_get,
        .post = handle_cluster_members_post,
    },
    {
        .pattern = "/1.0/cluster/members/{}",
        .get = handle_cluster_member_get,
        .post = handle_cluster_member_post,
        .put = handle_cluster_member_put,
        .patch = handle_cluster_member_patch,
        .delete = handle_cluster_member_delete,
    },
    {
        .pattern = "/1.0/cluster/members/{}/state",
        .get = handle_cluster_member_state_get,
        .post = handle_cluster_member_state_post,
    },
    {.pattern = "/1.0/events", .get = handle_events_get},
    {.pattern = "/1.0/operations", .get = handle_operations_get},
    {
        .pattern = "/1.0/operations/{}",
        .get = handle_operation_get,
        .delete = handle_operation_delete,
    },
    {.pattern = "/1.0/operations/{}/wait", .get = handle_operation_get},
    {.pattern = "/1.0/projects/{}/state", .get = handle_project_state_get},
    {.pattern = "/1.0/warnings", .get = handle_warnings_get},
    {.pattern = "/1.0/networks/{}/leases", .get = handle_network_leases_get},
    {.pattern = "/1.0/networks/{}/state", .get = handle_network_state_get},
    {
        .pattern = "/1.0/networks/{}/load-balancers/{}/state",
        .get = handle_load_balancer_state_get,
    },
    {.pattern = "/1.0/metrics", .get = handle_metrics_get},
    {.pattern = "/internal/export", .get = handle_export_get},
    {.pattern = "/internal/ready", .get = handle_ready_get},
    {.pattern = "/internal/revision", .get = handle_revision_get},
    {
        .pattern = "/internal/sql",
        .get = handle_sql_get,
        .post = handle_sql_post,
    },
    {.pattern = "/internal/cluster/events", .get = handle_internal_cluster_events_get},
    {.pattern = "/internal/cluster/events/stored",
     .get = handle_internal_cluster_stored_events_get},
    {.pattern = "/internal/cluster/heartbeat", .post = handle_internal_cluster_heartbeat},
    {.pattern = "/internal/cluster/join", .post = handle_internal_cluster_join},
    {.pattern = "/internal/cluster/leader", .post = handle_internal_cluster_leader},
    {.pattern = "/internal/cluster/log", .get = handle_internal_cluster_log_get},
    {.pattern = "/internal/cluster/member", .patch = handle_internal_cluster_member_patch},
    {.pattern = "/internal/cluster/move", .post = handle_internal_cluster_move},
    {.pattern = "/internal/cluster/recovered", .post = handle_internal_cluster_recovered},
    {.pattern = "/internal/cluster/removed", .post = handle_internal_cluster_removed},
    {.pattern = "/internal/cluster/rotate-key", .post = handle_internal_cluster_rotate_key},
    {.pattern = "/internal/cluster/state", .get = handle_internal_cluster_state_get},
    {.pattern = "/internal/cluster/status", .get = handle_internal_cluster_status_get},
    {.pattern = "/internal/cluster/view", .get = handle_internal_cluster_view_get},
    {.pattern = "/internal/cluster/transfer", .post = handle_internal_cluster_transfer},
    {.pattern = "/internal/cluster/version", .get = handle_internal_cluster_version_get},
    API_COLLECTIONS(ROUTES)};

const size_t api_n_routes = sizeof api_routes / sizeof api_routes[0];
