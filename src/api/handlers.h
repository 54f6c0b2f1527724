/* handlers.h - the handlers of /1.0, /2.0 and /internal, by source file. */
#ifndef LBSTATE_API_HANDLERS_H
#define LBSTATE_API_HANDLERS_H

#include "api/api.h"

/* owners.c, root.c, transaction.c */
void handle_owner_get(struct api_call *call);
void handle_v2_get(struct api_call *call);
void handle_transactions_post(struct api_call *call);

/* server.c */
void handle_root_get(struct api_call *call);
void handle_server_get(struct api_call *call);
void handle_warnings_get(struct api_call *call);

/* certificates_post.c, trust.c, trust_confirm.c */
void handle_certificates_post(struct api_call *call);
void handle_certificate_delete(struct api_call *call);
void handle_internal_cluster_rights_post(struct api_call *call);
void handle_internal_cluster_rights_get(struct api_call *call);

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
void handle_internal_cluster_copy(struct api_call *call);
void handle_internal_cluster_verify_get(struct api_call *call);
void handle_internal_cluster_replace_copy(struct api_call *call);

/* cluster_schema.c */
void handle_schema_get(struct api_call *call);
void handle_schema_post(struct api_call *call);

/* events_get.c */
void handle_events_get(struct api_call *call);

/* watch_get.c */
void handle_history_get(struct api_call *call);
void handle_watch_get(struct api_call *call);
void handle_internal_cluster_changes_get(struct api_call *call);
void handle_internal_cluster_records_get(struct api_call *call);

/* traffic/: reports.c, member_addresses.c, rebalance.c, roster.c, roster_health.c, status.c */
void handle_traffic_lease_get(struct api_call *call);
void handle_traffic_lease_post(struct api_call *call);
void handle_traffic_health_get(struct api_call *call);
void handle_traffic_health_post(struct api_call *call);
void handle_traffic_member_get(struct api_call *call);
void handle_traffic_rebalance_post(struct api_call *call);
void handle_traffic_status_get(struct api_call *call);
void handle_status_get(struct api_call *call);
void handle_traffic_load_balancer_get(struct api_call *call);
void handle_traffic_forward_get(struct api_call *call);
void handle_traffic_address_get(struct api_call *call);

/* traffic/output/rpcs.c */
void handle_traffic_inquiries_post(struct api_call *call);
void handle_traffic_answers_post(struct api_call *call);
void handle_traffic_members_get(struct api_call *call);
void handle_traffic_member_backends_get(struct api_call *call);
void handle_traffic_member_connections_get(struct api_call *call);
void handle_traffic_member_check_post(struct api_call *call);
void handle_traffic_member_visit_post(struct api_call *call);
void handle_traffic_partner_served_get(struct api_call *call);
void handle_traffic_partners_get(struct api_call *call);
void handle_traffic_partner_flows_get(struct api_call *call);

/* records/backend_call.c */
void handle_backend_get(struct api_call *call);
void handle_backend_put(struct api_call *call); /* Also PATCH. */
void handle_backend_delete(struct api_call *call);

/* traffic/health_get.c */
void handle_load_balancer_health_get(struct api_call *call);

/* traffic/listing.c */
void handle_load_balancer_connections(struct api_call *call);
void handle_forward_connections(struct api_call *call);
void handle_load_balancer_move_post(struct api_call *call);
void handle_forward_move_post(struct api_call *call);
void handle_address_move_post(struct api_call *call);
void handle_traffic_listing(struct api_call *call);

/* operation_handlers.c */
void handle_operations_get(struct api_call *call);
void handle_operation_get(struct api_call *call);
void handle_operation_delete(struct api_call *call);

/* Other handlers in the files of the collections. */
void handle_load_balancer_state_get(struct api_call *call);
void handle_network_allocations_get(struct api_call *call);
void handle_network_leases_get(struct api_call *call);
void handle_network_state_get(struct api_call *call);
void handle_project_state_get(struct api_call *call);

/* ui.c, ui_ports.c */
void handle_ui_get(struct api_call *call);
void handle_ui_ports_get(struct api_call *call);

/* openapi.c */
void handle_openapi_get(struct api_call *call);

/* metrics.c */
void handle_metrics_get(struct api_call *call);

/* internal.c */
void handle_ready_get(struct api_call *call);
void handle_revision_get(struct api_call *call);
void handle_export_get(struct api_call *call);
void handle_sql_get(struct api_call *call);
void handle_sql_post(struct api_call *call);

/* https_handlers.c */
void handle_cluster_certificate_put(struct api_call *call);
void handle_internal_cluster_https_get(struct api_call *call);

#endif
