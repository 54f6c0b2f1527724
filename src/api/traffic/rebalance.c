/* rebalance.c - POST /internal/traffic/rebalance: gives the members equal numbers of addresses. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "store/schema.h"

static void start(struct cluster *cluster, struct cluster_task *task)
{
    const struct cluster_call_task *rebalance = task->data;

    (void)cluster;
    assigner_settle(rebalance->call->api, task, true);
}

static void finish(struct api_call *call)
{
    response_empty(call, 0);
}

void handle_traffic_rebalance_post(struct api_call *call)
{
    struct cluster_call_task *task =
        cluster_call_check_clustered(call) ? api_alloc(call, sizeof *task) : NULL;

    if (task != NULL) {
        call->min_schema = SCHEMA_WITH_LEASES;
        cluster_call_run_on_leader(call, task, "traffic_rebalance", start, finish);
    }
}
