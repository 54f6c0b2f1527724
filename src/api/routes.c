/* routes.c - all routes of the API, in one table. */
#include "api/records/collection.h"
#include "api/records/export.h"
#include "api/handlers.h"
#include "api/route.h"

/* Administrators, also through the member that relays their request. */
#define ADMINS (CALLER_ADMIN | CALLER_MEMBER)
/* The same, and GET on the read-only socket. */
#define READERS (ADMINS | CALLER_READER)

// clang-format off
/* The routes for a collection, and for a record in it. */
#define ROUTES(records, path, rename, callers)                                                     \
    {path, callers, &records, collection_list, collection_create, NULL, NULL, NULL},               \
    {path "/{}", callers, &records, collection_get, rename, collection_update, collection_update,  \
     collection_delete},
#define ROUTES_BOTH(records, path, rename)                                                         \
    ROUTES(records, "/1.0" path, rename, READERS) ROUTES(records, "/2.0" path, NULL, READERS)
#define FRONTEND_ROUTES(NAME, word, entity, name, path)                                            \
    ROUTES_BOTH(api_##word, "/networks/{}/" path, NULL)
// clang-format on

const struct route api_routes[] = {
    {.pattern = "/", .callers = READERS, .get = handle_root_get},
    {
        .pattern = "/1.0",
        .callers = READERS,
        .collection = &api_settings,
        .get = handle_server_get,
        .put = collection_update,
        .patch = collection_update,
    },
    {.pattern = "/1.0/cluster",
     .callers = ADMINS,
     .get = handle_cluster_get,
     .put = handle_cluster_put},
    {
        .pattern = "/1.0/cluster/members",
        .callers = ADMINS,
        .get = handle_cluster_members_get,
        .post = handle_cluster_members_post,
    },
    {
        .pattern = "/1.0/cluster/members/{}",
        .callers = ADMINS,
        .get = handle_cluster_member_get,
        .post = handle_cluster_member_post,
        .put = handle_cluster_member_put,
        .patch = handle_cluster_member_patch,
        .delete = handle_cluster_member_delete,
    },
    {
        .pattern = "/1.0/cluster/members/{}/state",
        .callers = ADMINS,
        .get = handle_cluster_member_state_get,
        .post = handle_cluster_member_state_post,
    },
    {.pattern = "/1.0/events", .callers = ADMINS, .get = handle_events_get},
    {.pattern = "/1.0/operations", .callers = ADMINS, .get = handle_operations_get},
    {
        .pattern = "/1.0/operations/{}",
        .callers = ADMINS,
        .get = handle_operation_get,
        .delete = handle_operation_delete,
    },
    {.pattern = "/1.0/operations/{}/wait", .callers = ADMINS, .get = handle_operation_get},
    {.pattern = "/1.0/projects/{}/state", .callers = READERS, .get = handle_project_state_get},
    {.pattern = "/1.0/warnings", .callers = ADMINS, .get = handle_warnings_get},
    {.pattern = "/1.0/networks/{}/leases", .callers = READERS, .get = handle_network_leases_get},
    {.pattern = "/1.0/networks/{}/state", .callers = READERS, .get = handle_network_state_get},
    {
        .pattern = "/1.0/networks/{}/load-balancers/{}/state",
        .callers = READERS,
        .get = handle_load_balancer_state_get,
    },
    {.pattern = "/1.0/metrics", .callers = ADMINS, .get = handle_metrics_get},
    {.pattern = "/2.0/watch", .callers = READERS, .get = handle_watch_get},
    {.pattern = "/internal/cluster/changes",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_changes_get},
    {.pattern = "/internal/cluster/records",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_records_get},
    {.pattern = "/internal/export", .callers = ADMINS, .get = handle_export_get},
    {.pattern = "/internal/ready", .callers = READERS, .get = handle_ready_get},
    {.pattern = "/internal/revision", .callers = ADMINS, .get = handle_revision_get},
    {
        .pattern = "/internal/sql",
        .callers = ADMINS,
        .get = handle_sql_get,
        .post = handle_sql_post,
    },
    {.pattern = "/internal/cluster/copy",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_copy},
    {.pattern = "/internal/cluster/replace-copy",
     .callers = ADMINS,
     .post = handle_internal_cluster_replace_copy},
    {.pattern = "/internal/cluster/verify",
     .callers = ADMINS,
     .get = handle_internal_cluster_verify_get},
    {.pattern = "/internal/cluster/heartbeat",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_heartbeat},
    {.pattern = "/internal/cluster/join",
     .callers = CALLER_TOKEN,
     .post = handle_internal_cluster_join},
    {.pattern = "/internal/cluster/leader",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_leader},
    {.pattern = "/internal/cluster/log",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_log_get},
    {.pattern = "/internal/cluster/member",
     .callers = CALLER_MEMBER,
     .patch = handle_internal_cluster_member_patch},
    {.pattern = "/internal/cluster/move", .callers = ADMINS, .post = handle_internal_cluster_move},
    {.pattern = "/internal/cluster/recovered",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_recovered},
    {.pattern = "/internal/cluster/removed",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_removed},
    {.pattern = "/internal/cluster/rotate-key",
     .callers = ADMINS,
     .post = handle_internal_cluster_rotate_key},
    {.pattern = "/internal/cluster/state",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_state_get},
    {.pattern = "/internal/cluster/status",
     .callers = ADMINS,
     .get = handle_internal_cluster_status_get},
    {.pattern = "/internal/cluster/view",
     .callers = ADMINS,
     .get = handle_internal_cluster_view_get},
    {.pattern = "/internal/cluster/transfer",
     .callers = ADMINS,
     .post = handle_internal_cluster_transfer},
    {.pattern = "/internal/cluster/version",
     .callers = ADMINS,
     .get = handle_internal_cluster_version_get},
    {.pattern = "/internal/traffic/answers",
     .callers = ADMINS,
     .post = handle_traffic_answers_post},
    {.pattern = "/internal/traffic/health", .callers = ADMINS, .post = handle_traffic_health_post},
    {.pattern = "/internal/traffic/inquiries",
     .callers = ADMINS,
     .post = handle_traffic_inquiries_post},
    {.pattern = "/internal/traffic/lease",
     .callers = ADMINS,
     .get = handle_traffic_lease_get,
     .post = handle_traffic_lease_post},
    {.pattern = "/internal/traffic/member", .callers = ADMINS, .get = handle_traffic_member_get},
    {.pattern = "/internal/traffic/members", .callers = ADMINS, .get = handle_traffic_members_get},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/backends",
     .callers = READERS,
     .get = handle_traffic_member_backends_get},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/check",
     .callers = ADMINS,
     .post = handle_traffic_member_check_post},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/visit",
     .callers = ADMINS,
     .post = handle_traffic_member_visit_post},
    {.pattern = "/internal/traffic/networks/{}/addresses/{}",
     .callers = READERS,
     .get = handle_traffic_address_get},
    {.pattern = "/internal/traffic/networks/{}/forwards/{}",
     .callers = ADMINS,
     .get = handle_traffic_forward_get},
    {.pattern = "/internal/traffic/networks/{}/load-balancers/{}",
     .callers = READERS,
     .get = handle_traffic_load_balancer_get},
    {.pattern = "/internal/traffic/rebalance",
     .callers = ADMINS,
     .post = handle_traffic_rebalance_post},
    {.pattern = "/internal/traffic/status", .callers = ADMINS, .get = handle_traffic_status_get},
    {.pattern = "/2.0", .callers = READERS, .get = handle_v2_get},
    {.pattern = "/2.0/openapi.json", .callers = READERS, .get = handle_openapi_get},
    {.pattern = "/2.0/owners/{}", .callers = READERS, .get = handle_owner_get},
    {.pattern = "/2.0/transactions", .callers = ADMINS, .post = handle_transactions_post},
    // clang-format off
    ROUTES(api_cluster_groups, "/1.0/cluster/groups", collection_rename, ADMINS)
    ROUTES_BOTH(api_projects, "/projects", collection_rename)
    ROUTES_BOTH(api_networks, "/networks", collection_rename)
    FRONTEND_KINDS(FRONTEND_ROUTES)};
// clang-format on

const size_t api_n_routes = sizeof api_routes / sizeof api_routes[0];
