/* handlers.h - the handlers of /1.0, /2.0 and /internal, by source file. */
#ifndef LBSTATE_API_HANDLERS_H
#define LBSTATE_API_HANDLERS_H

#include "api/api.h"

/* All collections of records: the name, the path, the handler that renames a record (NULL: there
 * is none), and who may call (routes.c). Each collection is defined in its own file (collection.h). */
#define API_COLLECTIONS(X)                                                                         \
    X(api_cluster_groups, "/1.0/cluster/groups", collection_rename, ADMINS)                        \
    X(api_forwards, "/1.0/networks/{}/forwards", NULL, READERS)                                    \
    X(api_load_balancers, "/1.0/networks/{}/load-balancers", NULL, READERS)                        \
    X(api_networks, "/1.0/networks", collection_rename, READERS)                                   \
    X(api_projects, "/1.0/projects", collection_rename, READERS)

#define API_DECLARE_COLLECTION(name, path, rename, callers) extern const struct collection name;
API_COLLECTIONS(API_DECLARE_COLLECTION)

/* Those that /2.0 has, with their paths. */
#define API_COLLECTIONS_V2(X)                                                                      \
    X(api_forwards, "/2.0/networks/{}/forwards")                                                   \
    X(api_load_balancers, "/2.0/networks/{}/load-balancers")                                       \
    X(api_networks, "/2.0/networks")                                                               \
    X(api_projects, "/2.0/projects")

/* root.c, transaction.c */
void handle_v2_get(struct api_call *call);
void handle_transactions_post(struct api_call *call);

/* server.c */
void handle_root_get(struct api_call *call);
void handle_server_get(struct api_call *call);
void handle_server_put(struct api_call *call);
void handle_server_patch(struct api_call *call);
void handle_warnings_get(struct api_call *call);

/* cluster.c */
void handle_cluster_get(struct api_call *call);
void handle_cluster_put(struct api_call *call);

/* cluster_members.c */
void handle_cluster_members_get(struct api_call *call);
void handle_cluster_member_get(struct api_call *call);
void handle_cluster_member_put(struct api_call *call);
void handle_cluster_member_patch(struct api_call *call);
void handle_cluster_member_post(struct api_call *call);
void handle_cluster_member_delete(struct api_call *call);
void handle_cluster_member_state_post(struct api_call *call);

/* cluster_member_state.c */
void handle_cluster_member_state_get(struct api_call *call);
void handle_internal_cluster_state_get(struct api_call *call);

/* cluster_tokens.c */
void handle_cluster_members_post(struct api_call *call);

/* cluster_peers.c: requests between members. */
void handle_internal_cluster_heartbeat(struct api_call *call);
void handle_internal_cluster_leader(struct api_call *call);
void handle_internal_cluster_removed(struct api_call *call);
void handle_internal_cluster_version_get(struct api_call *call);
void handle_internal_cluster_recovered(struct api_call *call);
void handle_internal_cluster_join(struct api_call *call);

/* cluster_log.c: requests between members. */
void handle_internal_cluster_log_get(struct api_call *call);

/* cluster_own.c */
void handle_internal_cluster_member_patch(struct api_call *call);

/* cluster_admin.c */
void handle_internal_cluster_status_get(struct api_call *call);
void handle_internal_cluster_view_get(struct api_call *call);
void handle_internal_cluster_transfer(struct api_call *call);
void handle_internal_cluster_rotate_key(struct api_call *call);
void handle_internal_cluster_move(struct api_call *call);

/* events_get.c */
void handle_events_get(struct api_call *call);

/* legacy_events_serve.c */
void handle_internal_cluster_events_get(struct api_call *call);
void handle_internal_cluster_stored_events_get(struct api_call *call);

/* watch_get.c */
void handle_watch_get(struct api_call *call);
void handle_internal_cluster_changes_get(struct api_call *call);
void handle_internal_cluster_records_get(struct api_call *call);

/* traffic/: reports.c, rebalance.c, status.c */
void handle_traffic_lease_post(struct api_call *call);
void handle_traffic_health_post(struct api_call *call);
void handle_traffic_rebalance_post(struct api_call *call);
void handle_traffic_status_get(struct api_call *call);
void handle_traffic_load_balancer_get(struct api_call *call);

/* operations.c */
void handle_operations_get(struct api_call *call);
void handle_operation_get(struct api_call *call);
void handle_operation_delete(struct api_call *call);

/* Other handlers in the files of the collections. */
void handle_load_balancer_state_get(struct api_call *call);
void handle_network_leases_get(struct api_call *call);
void handle_network_state_get(struct api_call *call);
void handle_project_state_get(struct api_call *call);

/* openapi.c */
void handle_openapi_get(struct api_call *call);

/* metrics.c */
void handle_metrics_get(struct api_call *call);

/* internal.c */
void handle_ready_get(struct api_call *call);
void handle_revision_get(struct api_call *call);
void handle_sql_get(struct api_call *call);
void handle_sql_post(struct api_call *call);

#endif
