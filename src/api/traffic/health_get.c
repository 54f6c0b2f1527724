/* health_get.c - GET /2.0/networks/{}/load-balancers/{}/health. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "entity/traffic.mapper.h"
#include "records/frontends/frontends.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_records.h"
#include "rules/keys/check.h"
#include "rules/records/network.h"
#include "rules/traffic/health.h"
#include "store/schema.h"

/* Returns an item for each backend of LB, in ARENA. NULL: no memory. */
static struct checked_backend *judge_backends(const struct network_load_balancer *lb,
                                              const struct traffic_health *health,
                                              struct arena *arena)
{
    struct checked_backend *backends = arena_calloc(arena, lb->n_backends, sizeof *backends);
    struct check_config checks;

    check_config_of_map(&checks, &lb->frontend.config);
    for (size_t i = 0; backends != NULL && i < lb->n_backends; i++) {
        const struct backend_health tally =
            backend_health_count(lb, &checks, &lb->backends[i], health);

        backends[i] = (struct checked_backend){.name = lb->backends[i].name,
                                               .status = backend_health_word(&tally),
                                               .other_role = backend_health_is_other_role(&tally)};
    }
    return backends;
}

static int write_health(struct api_call *call, struct store_request *done, struct store_tx *tx,
                        struct error *error)
{
    const struct network_frontend *frontend = ((struct store_frontend_request *)done)->record;
    const struct network_load_balancer *lb = (const struct network_load_balancer *)frontend;
    struct health_summary body;
    struct traffic_holder holder;
    struct traffic_health health;
    struct network network;
    int rv = traffic_records_get_network(tx, frontend->network_id, &network, error);

    if (rv == ERROR_NONE) {
        rv = store_holder_get(tx, frontend->network_id, frontend->listen_address, &holder, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_health_get(tx, frontend->network_id, frontend->listen_address, &health, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    body = (struct health_summary){.served = network_is_served(&network),
                                   .member = holder.member != NULL ? holder.member : "",
                                   .stranded = holder.stranded,
                                   .backends = judge_backends(lb, &health, tx->arena),
                                   .n_backends = lb->n_backends,
                                   .targets = health.targets,
                                   .n_targets = health.n_targets,
                                   .drained = health.drained,
                                   .n_drained = health.n_drained,
                                   .record_revision = health.record_revision};
    if (body.backends == NULL) {
        return error_no_memory(error);
    }
    health_summary_v2_0_to_json(&call->response.json, &body);
    return ERROR_NONE;
}

void handle_load_balancer_health_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .leader_schema = SCHEMA_WITH_V2_STATUS,
                                             .run = store_frontend_get,
                                             .write = write_health,
                                             .finish = response_send_written};
    struct store_frontend_request *r;
    struct error error;

    if (query_check(call->http, "project consistency", &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    r = api_alloc(call, sizeof *r);
    if (r != NULL) {
        r->kind = RECORD_LOAD_BALANCER;
        r->project = call->project;
        r->network = call->params[0];
        r->listen_address = call->params[1];
        call->min_schema = SCHEMA_WITH_TRAFFIC;
        api_submit(call, &r->base, "load_balancer_health", &type);
    }
}
