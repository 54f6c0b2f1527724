/* cluster_view.c - /internal/cluster/view: the members as this member sees them. Needs neither a
 * leader nor a copy of the database. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"

#include <stdio.h>

/* The fields have the names that they have in /1.0/cluster/members. */
static void write_member(struct json_writer *w, struct cluster *cluster,
                         const struct directory_member *member)
{
    bool is_blocked = member->id == cluster_own_id(cluster) && cluster_is_cut_off(cluster);
    char url[sizeof "https://" + MEMBER_ADDRESS_MAX];
    char message[MEMBER_NAME_MAX + 64];
    struct cluster_raft_roles roles;
    struct cluster_status status;
    const char *state = "Online";
    const char *finding = "answers";

    cluster_get_own_view(cluster, member->id, &status);
    cluster_call_raft_roles(&status, &roles);
    if (is_blocked) {
        state = "Blocked";
        finding = "reaches no leader";
    } else if (!status.online) {
        state = "Offline";
        finding = "doesn't answer";
    }
    snprintf(url, sizeof url, "https://%s", member->address);
    snprintf(message, sizeof message, "Own view of %s: %s", cluster_own_name(cluster), finding);
    json_write_object_begin(w);
    json_write_member(w, "server_name", member->name);
    json_write_member(w, "url", url);
    json_write_key(w, "roles");
    json_write_array_begin(w);
    for (size_t i = 0; i < roles.n_names; i++) {
        json_write_string(w, roles.names[i]);
    }
    json_write_array_end(w);
    json_write_member(w, "status", state);
    json_write_member(w, "message", message);
    json_write_object_end(w);
}

static void finish(struct api_call *call)
{
    struct cluster *cluster = call->api->cluster;
    const struct directory *directory = cluster_directory(cluster);
    struct error reason = ERROR_INIT;
    struct response response;

    if (cluster_is_cut_off(cluster)) {
        leadership_explain(cluster_leadership(cluster), &reason);
    }
    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_member(&response.json, "cut_off", reason.message);
    json_write_key(&response.json, "members");
    json_write_array_begin(&response.json);
    for (size_t i = 0; i < directory->n_members; i++) {
        write_member(&response.json, cluster, &directory->members[i]);
    }
    json_write_array_end(&response.json);
    json_write_object_end(&response.json);
    directory_free(directory);
    response_send(&response, call, NULL, 0);
}

void handle_internal_cluster_view_get(struct api_call *call)
{
    struct cluster_call_task *task;

    if (!cluster_call_check(call, "Server is not clustered")) {
        return;
    }
    task = api_alloc(call, sizeof *task);
    if (task != NULL) {
        cluster_call_run(call, task, cluster_survey, finish);
    }
}
