/* routes.c - all routes of the API, in one table. */
#include "api/records/collection.h"
#include "api/records/export.h"
#include "api/handlers.h"
#include "api/route.h"

/* Clients of the first socket, also through the member that relays their request. */
#define LOCAL (CALLER_ADMIN | CALLER_MEMBER)
/* Each of these has those before it. */
#define ADMINS  (LOCAL | CALLER_REMOTE_ADMIN)
#define VIEWERS (ADMINS | CALLER_REMOTE_READER)
#define READERS (VIEWERS | CALLER_READER)
/* For these two, the route's transaction must keep to the projects of tx->rights. */
#define TENANT_READERS (READERS | CALLER_TENANT_READER)
#define TENANTS        (TENANT_READERS | CALLER_TENANT)
#define ANYONE         (TENANT_READERS | CALLER_METRICS | CALLER_STRANGER)

// clang-format off
/* The routes for a collection, and for a record in it. */
#define ROUTES(records, path, rename, who)                                                         \
    {.pattern = path, .callers = who, .collection = &records, .get = collection_list,              \
     .post = collection_create},                                                                   \
    {.pattern = path "/{}", .callers = who, .collection = &records, .get = collection_get,         \
     .post = rename, .put = collection_update, .patch = collection_update,                         \
     .delete = collection_delete},
#define ROUTES_BOTH(records, path, rename, who)                                                    \
    ROUTES(records, "/1.0" path, rename, who) ROUTES(records, "/2.0" path, NULL, who)
#define FRONTEND_ROUTES(NAME, word, entity, name, path)                                            \
    ROUTES_BOTH(api_##word, "/networks/{}/" path, NULL,                                            \
                RECORD_IS_FOR_TENANTS(RECORD_##NAME) ? TENANTS : TENANT_READERS)
// clang-format on

const struct route api_routes[] = {
    {.pattern = "/", .callers = ANYONE, .get = handle_root_get},
    {
        .pattern = "/1.0",
        .callers = ANYONE,
        .confirms_rights = true,
        .collection = &api_settings,
        .get = handle_server_get,
        .put = collection_update,
        .patch = collection_update,
    },
    /* Without a token, only administrators get past the handler and its transaction. */
    {.pattern = "/1.0/certificates",
     .callers = ADMINS | CALLER_APPLICANT | CALLER_TENANT,
     .confirms_rights = true,
     .collection = &api_certificates,
     .get = collection_list,
     .post = handle_certificates_post},
    {.pattern = "/1.0/certificates/{}",
     .callers = ADMINS,
     .collection = &api_certificates,
     .get = collection_get,
     .put = collection_update,
     .patch = collection_update,
     .delete = collection_delete},
    {.pattern = "/1.0/cluster",
     .callers = VIEWERS | CALLER_TENANT_READER,
     .get = handle_cluster_get,
     .put = handle_cluster_put},
    {.pattern = "/1.0/cluster/certificate",
     .callers = ADMINS,
     .put = handle_cluster_certificate_put},
    {
        .pattern = "/1.0/cluster/members",
        .callers = VIEWERS,
        .get = handle_cluster_members_get,
        .post = handle_cluster_members_post,
    },
    {
        .pattern = "/1.0/cluster/members/{}",
        .callers = VIEWERS,
        .get = handle_cluster_member_get,
        .post = handle_cluster_member_post,
        .put = handle_cluster_member_put,
        .patch = handle_cluster_member_patch,
        .delete = handle_cluster_member_delete,
    },
    {
        .pattern = "/1.0/cluster/members/{}/state",
        .callers = VIEWERS,
        .get = handle_cluster_member_state_get,
        .post = handle_cluster_member_state_post,
    },
    {.pattern = "/1.0/events",
     .callers = VIEWERS | CALLER_TENANT_READER,
     .confirms_rights = true,
     .get = handle_events_get},
    {.pattern = "/1.0/operations", .callers = ADMINS, .get = handle_operations_get},
    {
        .pattern = "/1.0/operations/{}",
        .callers = ADMINS,
        .get = handle_operation_get,
        .delete = handle_operation_delete,
    },
    {.pattern = "/1.0/operations/{}/wait", .callers = ADMINS, .get = handle_operation_get},
    {.pattern = "/1.0/projects/{}/state",
     .callers = TENANT_READERS,
     .get = handle_project_state_get},
    {.pattern = "/1.0/warnings", .callers = VIEWERS, .get = handle_warnings_get},
    {.pattern = "/1.0/networks/{}/leases",
     .callers = TENANT_READERS,
     .get = handle_network_leases_get},
    {.pattern = "/1.0/networks/{}/state",
     .callers = TENANT_READERS,
     .get = handle_network_state_get},
    {
        .pattern = "/1.0/networks/{}/load-balancers/{}/state",
        .callers = TENANT_READERS,
        .get = handle_load_balancer_state_get,
    },
    {.pattern = "/1.0/metrics", .callers = VIEWERS | CALLER_METRICS, .get = handle_metrics_get},
    {.pattern = "/2.0/watch",
     .callers = TENANT_READERS,
     .confirms_rights = true,
     .get = handle_watch_get},
    {.pattern = "/internal/cluster/changes",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_changes_get},
    {.pattern = "/internal/cluster/records",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_records_get},
    {.pattern = "/internal/export",
     .callers = ADMINS,
     .confirms_rights = true,
     .get = handle_export_get},
    {.pattern = "/internal/ready", .callers = LOCAL | CALLER_READER, .get = handle_ready_get},
    {.pattern = "/internal/revision", .callers = LOCAL, .get = handle_revision_get},
    {
        .pattern = "/internal/sql",
        .callers = ADMINS,
        .confirms_rights = true,
        .get = handle_sql_get,
        .post = handle_sql_post,
    },
    {.pattern = "/internal/cluster/copy",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_copy},
    {.pattern = "/internal/cluster/replace-copy",
     .callers = LOCAL,
     .post = handle_internal_cluster_replace_copy},
    {.pattern = "/internal/cluster/verify",
     .callers = ADMINS,
     .get = handle_internal_cluster_verify_get},
    {.pattern = "/internal/cluster/heartbeat",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_heartbeat},
    {.pattern = "/internal/cluster/https/{}",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_https_get},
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
    {.pattern = "/internal/cluster/move", .callers = LOCAL, .post = handle_internal_cluster_move},
    {.pattern = "/internal/cluster/recovered",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_recovered},
    {.pattern = "/internal/cluster/removed",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_removed},
    {.pattern = "/internal/cluster/rights",
     .callers = CALLER_MEMBER,
     .post = handle_internal_cluster_rights_post},
    {.pattern = "/internal/cluster/rights/{}",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_rights_get},
    {.pattern = "/internal/cluster/rotate-key",
     .callers = LOCAL,
     .post = handle_internal_cluster_rotate_key},
    {.pattern = "/internal/cluster/state",
     .callers = CALLER_MEMBER,
     .get = handle_internal_cluster_state_get},
    {.pattern = "/internal/cluster/status",
     .callers = VIEWERS,
     .get = handle_internal_cluster_status_get},
    {.pattern = "/internal/cluster/view",
     .callers = VIEWERS,
     .get = handle_internal_cluster_view_get},
    {.pattern = "/internal/cluster/transfer",
     .callers = ADMINS,
     .post = handle_internal_cluster_transfer},
    {.pattern = "/internal/cluster/version",
     .callers = VIEWERS,
     .get = handle_internal_cluster_version_get},
    {.pattern = "/internal/traffic/answers", .callers = LOCAL, .post = handle_traffic_answers_post},
    {.pattern = "/internal/traffic/health", .callers = LOCAL, .post = handle_traffic_health_post},
    {.pattern = "/internal/traffic/inquiries",
     .callers = LOCAL,
     .post = handle_traffic_inquiries_post},
    {.pattern = "/internal/traffic/lease",
     .callers = LOCAL,
     .get = handle_traffic_lease_get,
     .post = handle_traffic_lease_post},
    {.pattern = "/internal/traffic/member", .callers = LOCAL, .get = handle_traffic_member_get},
    {.pattern = "/internal/traffic/members", .callers = VIEWERS, .get = handle_traffic_members_get},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/backends",
     .callers = TENANT_READERS,
     .get = handle_traffic_member_backends_get},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/check",
     .callers = ADMINS,
     .post = handle_traffic_member_check_post},
    {.pattern = "/internal/traffic/members/{}/addresses/{}/visit",
     .callers = ADMINS,
     .post = handle_traffic_member_visit_post},
    {.pattern = "/internal/traffic/networks/{}/addresses/{}",
     .callers = TENANT_READERS,
     .get = handle_traffic_address_get},
    {.pattern = "/internal/traffic/networks/{}/forwards/{}",
     .callers = VIEWERS | CALLER_TENANT_READER,
     .get = handle_traffic_forward_get},
    {.pattern = "/internal/traffic/networks/{}/load-balancers/{}",
     .callers = TENANT_READERS,
     .get = handle_traffic_load_balancer_get},
    {.pattern = "/internal/traffic/rebalance",
     .callers = ADMINS,
     .post = handle_traffic_rebalance_post},
    {.pattern = "/internal/traffic/status", .callers = VIEWERS, .get = handle_traffic_status_get},
    {.pattern = "/2.0", .callers = TENANT_READERS, .get = handle_v2_get},
    {.pattern = "/2.0/history",
     .callers = VIEWERS | CALLER_TENANT_READER,
     .get = handle_history_get},
    {.pattern = "/2.0/openapi.json", .callers = TENANT_READERS, .get = handle_openapi_get},
    {.pattern = "/2.0/owners/{}", .callers = TENANT_READERS, .get = handle_owner_get},
    {.pattern = "/2.0/transactions",
     .callers = ADMINS | CALLER_TENANT,
     .post = handle_transactions_post},
    // clang-format off
    ROUTES(api_cluster_groups, "/1.0/cluster/groups", collection_rename, VIEWERS)
    ROUTES_BOTH(api_projects, "/projects", collection_rename, TENANT_READERS)
    ROUTES_BOTH(api_networks, "/networks", collection_rename, TENANTS)
    FRONTEND_KINDS(FRONTEND_ROUTES)};
// clang-format on

const size_t api_n_routes = sizeof api_routes / sizeof api_routes[0];
