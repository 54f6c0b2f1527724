#include "traffic/output/target_figures.h"

#include "base/xalloc.h"
#include "entity/rpc_body.mapper.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/sets.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

#define ROW_SIZE_MIN 100 /* The least size of a checked target's row in the JSON. */

struct figures {
    const struct health *health;
    const struct plan *plan;
    const struct catalog_record *record;
    uint64_t asked_ms;
    size_t size_limit;
    uint64_t *n_resets; /* For each health check: the connections that its target has refused. */
};

/* Reads N_RESETS from the kernel. That blocks, so it skips targets that won't fit the answer. */
static int read_resets(const struct figures *figures, struct error *error)
{
    const struct service *service = figures->health->service;
    size_t n_left = figures->size_limit / ROW_SIZE_MIN + 1;
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (port->protocol != IPPROTO_TCP || port->continues ||
            !service_port_is_checked(service, port)) {
            continue;
        }
        for (size_t k = 0; k < port->n_targets && n_left > 0 && code == ERROR_NONE; k++, n_left--) {
            const uint32_t check = port->targets[k].check;
            const struct element counter = nat_reset_counter(service, &service->checks[check]);

            code = sets_read_counter(socket, &counter, &figures->n_resets[check], error);
        }
    }
    nfnetlink_close(socket);
    return code;
}

static const char *name_result(enum probe_cause cause, const struct check_settings *settings)
{
    if (cause == CAUSE_NONE) {
        return "passed";
    }
    return probe_cause_is_role(cause, settings) ? "other role" : "failed";
}

static void add_probes(struct rpc_target *row, const struct figures *figures, size_t check)
{
    const struct health *health = figures->health;
    const struct service *service = health->service;
    const struct probe_history history = health_get_history(health, check);

    row->is_checked = true;
    row->second_tries = (int64_t)(figures->n_resets[check] + health_get_n_diverted(health, check));
    row->failed_checks = history.n_failures;
    row->is_probed = history.started_ms != 0;
    row->last_probe =
        name_result(history.cause, &service->settings[service->checks[check].settings]);
    row->last_probe_age_ms =
        (int64_t)(figures->asked_ms - MIN(figures->asked_ms, history.started_ms));
}

static uint64_t get_weight(const struct plan *plan, const struct service_port *port,
                           const struct target *target)
{
    return plan_is_in_use(plan, port, target) && plan_gets_clients(plan, target)
               ? plan_weight(plan, target)
               : 0;
}

static void write_port(struct json_writer *w, const struct figures *figures,
                       const struct service_port *port)
{
    const struct service *service = figures->health->service;
    uint64_t sum = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        sum += get_weight(figures->plan, port, &port->targets[i]);
    }
    for (size_t i = 0; i < port->n_targets && w->buffer->size < figures->size_limit; i++) {
        const struct target *target = &port->targets[i];
        const uint64_t weight = get_weight(figures->plan, port, target);
        /* A small share is rounded up to 1, so that 0 means no new connections. */
        const uint64_t percent = weight == 0 ? 0 : MAX((100 * weight + sum / 2) / MAX(sum, 1), 1);
        struct rpc_target row = {.protocol = ip_protocol_name(port->protocol),
                                 .listen_port = port->first,
                                 .backend = figures->record->backends[target->backend].name,
                                 .target_port = target->port != 0 ? target->port : port->first,
                                 .share_percent = (int64_t)percent};

        if (service_check_of(service, target) != NULL) {
            add_probes(&row, figures, target->check);
        }
        rpc_target_to_json(w, &row);
    }
}

int target_figures_write(struct json_writer *w, const struct health *health,
                         const struct plan *plan, const struct catalog_record *record,
                         uint64_t asked_ms, size_t size_limit, struct error *error)
{
    const struct service *service = health->service;
    struct figures figures = {health,   plan,       record,
                              asked_ms, size_limit, xcalloc(service->n_checks, sizeof(uint64_t))};

    assert(health->version == record->version);
    if (service->n_checks > 0 && read_resets(&figures, error) != ERROR_NONE) {
        free(figures.n_resets);
        return (int)error->code;
    }
    json_write_key(w, "targets");
    json_write_array_begin(w);
    /* The list stays empty for a forward, as its targets have no backend names. */
    for (size_t i = 0; i < service->n_ports && record->n_backends > 0; i++) {
        if (!service->ports[i].continues) {
            write_port(w, &figures, &service->ports[i]);
        }
    }
    json_write_array_end(w);
    free(figures.n_resets);
    return ERROR_NONE;
}
