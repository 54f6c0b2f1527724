#include "traffic/output/rpcs.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "entity/rpc_body.mapper.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/session/reports.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/diagnosis/ondemand/ondemand_check.h"
#include "traffic/output/host_counts.h"
#include "traffic/output/listing.h"
#include "traffic/output/tally.h"
#include "traffic/probes/probe_timing.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The limit of concurrent runs of `lb check`. Each takes up to ONDEMAND_PROBES_MAX descriptors. */
#define ONDEMAND_CHECKS_MAX 8

/* Each list in the answer to `backends` ends at this size of the answer; lbstated takes 1 MiB. */
#define BACKENDS_SIZE_MAX (512 * 1024)
#define CHECKS_SIZE_MAX   (768 * 1024)
#define TARGETS_SIZE_MAX  (960 * 1024)

#define ROW_SIZE_MIN 100 /* The least size of a checked target's row in the JSON. */

struct rpc {
    struct rpcs *rpcs;
    struct queue link;
    struct arena arena; /* Has the texts of QUESTION. */
    struct rpc_question question;
    struct ip address; /* That of QUESTION. */
    uint64_t asked_ms; /* On the monotonic clock. */
    struct buffer answer;
    struct json_writer writer; /* Writes the members of the object in ANSWER. */
    struct counters_request reading;
    struct conn_sync_question flows;
    struct ondemand_check *ondemand_check; /* NULL: none runs. */
    struct listing *listing;               /* NULL: none runs. */
};

static void free_rpc(struct rpc *rpc)
{
    rpc->rpcs->n_open--;
    queue_remove(&rpc->link);
    buffer_close(&rpc->answer);
    arena_close(&rpc->arena);
    free(rpc);
}

static void log_lost(const char *reason)
{
    log_event(LOG_LEVEL_WARNING, "traffic", "Can't answer an inquiry", LOG_TEXT("reason", reason));
}

static void send_answers(struct rpcs *rpcs)
{
    while (!rpcs->answer.is_busy && !queue_empty(&rpcs->answered)) {
        struct rpc *rpc = queue_object(queue_pop(&rpcs->answered), struct rpc, link);

        buffer_close(&rpcs->answer.body);
        rpcs->answer.body = rpc->answer;
        rpc->answer = (struct buffer){0};
        free_rpc(rpc);
        caller_send(&rpcs->answer);
    }
}

/* Sends the next answer. A failed one isn't repeated: lbstated tells lbctl that none has come. */
static void on_answer_sent(void *data, const json_t *metadata)
{
    (void)metadata;
    send_answers(data);
}

static void finish(struct rpc *rpc)
{
    json_write_object_end(&rpc->writer);
    queue_remove(&rpc->link);
    queue_push(&rpc->rpcs->answered, &rpc->link);
    send_answers(rpc->rpcs);
}

static void refuse(struct rpc *rpc, const char *code, const char *cause)
{
    json_type_write_members(&rpc->writer, &rpc_refusal_json,
                            &(struct rpc_refusal){cause, code, RPC_BUSY_REMEDY});
    finish(rpc);
}

static void write_backends(struct json_writer *w, const struct catalog_record *record,
                           const struct tally *tallies)
{
    json_write_key(w, "backends");
    json_write_object_begin(w);
    for (size_t i = 0; i < record->n_backends && w->buffer->size < BACKENDS_SIZE_MAX; i++) {
        const struct rpc_backend row = {.health = backend_health_word(&tallies[i].health),
                                        .diverted = tallies[i].is_diverted,
                                        .open_connections = (int64_t)tallies[i].n_open,
                                        .total_connections = (int64_t)tallies[i].n_total};

        json_write_key(w, record->backends[i].name);
        rpc_backend_to_json(w, &row);
    }
    json_write_object_end(w);
}

static int64_t get_total(const struct counts *counts, const struct vip *vip, enum set_id set)
{
    const struct count *count =
        counts_find(counts, &(struct element){.address = vip->address, .set = (uint8_t)set});

    return count == NULL ? 0 : (int64_t)count->n_total;
}

static void write_totals(struct json_writer *w, const struct vip *vip,
                         const struct catalog_record *record, const struct counts *counts)
{
    struct rpc_totals totals = {.connections = get_total(counts, vip, SET_CONNECTIONS),
                                .refused = get_total(counts, vip, SET_REFUSED),
                                .second_tries = get_total(counts, vip, SET_SECOND_TRIES) +
                                                (int64_t)vip->rules->n_diverted};

    if (vip->is_bgp) {
        const char *remedy;
        const char *obstacle = advertisement_get_obstacle(vip, &remedy);

        totals.offer = offer_rank_name(obstacle == NULL ? advertisement_get_rank(vip) : OFFER_NONE);
        totals.offer_reason = (struct opt_str){true, obstacle};
        totals.revision = (struct opt_i64){true, record->revision};
    }
    json_type_write_members(w, &rpc_totals_json, &totals);
}

static void write_check(struct json_writer *w, const struct prober *prober,
                        const struct service_port *port, struct check_settings settings)
{
    const uint8_t protocol = check_settings_resolve(&settings, port->protocol);
    const uint32_t interval_ms = prober_get_interval_ms(prober, &settings);
    const struct probe_limits limits = probe_timing_limits(&settings, protocol, interval_ms);
    char listen_port[sizeof "65535"];
    const struct rpc_check_settings row = {
        .protocol = ip_protocol_name(port->protocol),
        .listen_port = listen_port,
        .type = check_type_name(settings.type),
        .port = settings.port,
        .interval_ms = interval_ms,
        .timeout_ms = settings.prompt_ms > 0 ? settings.prompt_ms : settings.timeout_ms,
        .failure_count = settings.n_failures,
        .success_count = settings.n_successes,
        .role = settings.asks_role,
        .second_try = settings.has_second_try,
        .probe_timeout_ms = limits.timeout_ms,
        .connect_timeout_ms = protocol == IPPROTO_TCP ? probe_connect_ms(&settings) : 0,
        .offline_within_ms = (int64_t)limits.offline_ms,
        .replaced_within_ms = (int64_t)limits.give_up_ms};

    snprintf(listen_port, sizeof listen_port, "%u", port->first);
    rpc_check_settings_to_json(w, &row);
}

static void write_checks(struct json_writer *w, const struct prober *prober,
                         const struct service *service)
{
    json_write_key(w, "checks");
    json_write_array_begin(w);
    for (size_t i = 0; i < service->n_ports && w->buffer->size < CHECKS_SIZE_MAX; i++) {
        const struct service_port *port = &service->ports[i];

        if (port->is_first && service_port_is_checked(service, port)) {
            write_check(w, prober, port,
                        service->settings[service_check_of(service, port->targets)->settings]);
        }
    }
    json_write_array_end(w);
}

/* Reads N_RESETS from the kernel: for each health check, the connections that its target has
 * refused. That blocks, so it skips targets that won't fit the answer. */
static int read_resets(const struct service *service, uint64_t *n_resets, struct error *error)
{
    size_t n_left = TARGETS_SIZE_MAX / ROW_SIZE_MIN + 1;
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

            code = sets_read_counter(socket, &counter, &n_resets[check], error);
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

static void add_probes(struct rpc_target *row, const struct health *health, size_t check,
                       const uint64_t *n_resets, uint64_t asked_ms)
{
    const struct service *service = health->service;
    const struct probe_history history = health_get_history(health, check);

    row->is_checked = true;
    row->second_tries = (int64_t)(n_resets[check] + health_get_n_diverted(health, check));
    row->failed_checks = history.n_failures;
    row->is_probed = history.started_ms != 0;
    row->last_probe =
        name_result(history.cause, &service->settings[service->checks[check].settings]);
    row->last_probe_age_ms = (int64_t)(asked_ms - MIN(asked_ms, history.started_ms));
}

static uint64_t get_weight(const struct plan *plan, const struct service_port *port,
                           const struct target *target)
{
    return plan_is_in_use(plan, port, target) && plan_gets_clients(plan, target)
               ? plan_weight(plan, target)
               : 0;
}

static void write_port(struct rpc *rpc, const struct vip *vip, const struct catalog_record *record,
                       const struct service_port *port, const uint64_t *n_resets)
{
    struct json_writer *w = &rpc->writer;
    uint64_t sum = 0;

    assert(vip->health->version == record->version);
    for (size_t i = 0; i < port->n_targets; i++) {
        sum += get_weight(vip->plan, port, &port->targets[i]);
    }
    for (size_t i = 0; i < port->n_targets && w->buffer->size < TARGETS_SIZE_MAX; i++) {
        const struct target *target = &port->targets[i];
        const uint64_t weight = get_weight(vip->plan, port, target);
        /* A small share is rounded up to 1, so that 0 means no new connections. */
        const uint64_t percent = weight == 0 ? 0 : MAX((100 * weight + sum / 2) / MAX(sum, 1), 1);
        struct rpc_target row = {.protocol = ip_protocol_name(port->protocol),
                                 .listen_port = port->first,
                                 .backend = record->backends[target->backend].name,
                                 .target_port = target->port != 0 ? target->port : port->first,
                                 .share_percent = (int64_t)percent};

        if (service_check_of(vip->health->service, target) != NULL) {
            add_probes(&row, vip->health, target->check, n_resets, rpc->asked_ms);
        }
        rpc_target_to_json(w, &row);
    }
}

/* Writes "targets", each target's share of connections, second tries and probes
 * (doc/reference/load-balancers.md). Or else writes "targets_unknown" with the reason, so that the
 * RPC doesn't fail. */
static void write_targets(struct rpc *rpc, const struct vip *vip,
                          const struct catalog_record *record)
{
    const struct service *service;
    uint64_t *n_resets;
    struct error error;

    if (vip->health == NULL || vip->health->version != record->version) {
        json_write_member(&rpc->writer, "targets_unknown", "It hasn't applied the record yet");
        return;
    }
    service = vip->health->service;
    n_resets = xcalloc(service->n_checks, sizeof *n_resets);
    if (service->n_checks > 0 && read_resets(service, n_resets, &error) != ERROR_NONE) {
        json_write_member(&rpc->writer, "targets_unknown", error.message);
    } else {
        json_write_key(&rpc->writer, "targets");
        json_write_array_begin(&rpc->writer);
        /* The list stays empty for a forward, as its targets have no backend names. */
        for (size_t i = 0; i < service->n_ports && record->n_backends > 0; i++) {
            if (!service->ports[i].continues) {
                write_port(rpc, vip, record, &service->ports[i], n_resets);
            }
        }
        json_write_array_end(&rpc->writer);
    }
    free(n_resets);
}

static void answer_backends(struct rpc *rpc, const struct vips *vips, const struct counts *counts)
{
    const struct catalog_record *record = catalog_find(&vips->catalog, &rpc->address, NULL);
    const struct vip *vip = vips_find(vips, &rpc->address);
    struct tally *tallies;

    if (record == NULL || record->service == NULL || vip == NULL) {
        refuse(rpc, RPC_CODE_NO_RULES, RPC_NO_RULES);
        return;
    }
    tallies = tally_backends(vip, record, counts);
    write_totals(&rpc->writer, vip, record, counts);
    write_backends(&rpc->writer, record, tallies);
    write_checks(&rpc->writer, vips->prober, record->service);
    write_targets(rpc, vip, record);
    free(tallies);
    finish(rpc);
}

static void on_counted(void *data, const struct counts *counts, const char *failure)
{
    struct rpc *rpc = data;
    const struct vips *vips = rpc->rpcs->sources.vips;

    if (vips == NULL) {
        free_rpc(rpc);
    } else if (failure != NULL) {
        refuse(rpc, RPC_CODE_BUSY, failure);
    } else if (strcmp(rpc->question.name, RPC_BACKENDS) == 0) {
        answer_backends(rpc, vips, counts);
    } else {
        host_counts_write(&rpc->writer, vips, counts, rpc->question.project, &rpc->address);
        finish(rpc);
    }
}

static void on_flows_written(void *data)
{
    struct rpc *rpc = data;

    if (rpc->rpcs->sources.vips == NULL) {
        free_rpc(rpc);
    } else {
        copies_answer(rpc->rpcs->sources.copies, rpc->question.copies, &rpc->writer);
        sync_peers_write_sections(rpc->rpcs->sources.peers, &rpc->writer);
        finish(rpc);
    }
}

static void on_checked(void *data)
{
    struct rpc *rpc = data;

    rpc->ondemand_check = NULL;
    rpc->rpcs->n_checks--;
    finish(rpc);
}

static void start_check(struct rpc *rpc, enum ondemand_check_kind kind)
{
    struct rpcs *rpcs = rpc->rpcs;
    const struct ondemand_check_options options = {.loop = rpcs->timer.loop,
                                                   .vips = rpcs->sources.vips,
                                                   .trials = rpcs->sources.trials,
                                                   .client_evidence = rpcs->sources.client_evidence,
                                                   .kind = kind,
                                                   .address = rpc->address,
                                                   .writer = &rpc->writer,
                                                   .data = rpc,
                                                   .done = on_checked};

    if (rpcs->n_checks == ONDEMAND_CHECKS_MAX) {
        refuse(rpc, RPC_CODE_BUSY, "Its lbtrafficd runs too many checks");
    } else {
        rpc->ondemand_check = ondemand_check_start(&options);
        rpcs->n_checks++;
        queue_push(&rpcs->examined, &rpc->link);
    }
}

static void on_listed(void *data)
{
    struct rpc *rpc = data;

    rpc->listing = NULL;
    finish(rpc);
}

static void start_listing(struct rpc *rpc)
{
    const struct listing_options options = {.vips = rpc->rpcs->sources.vips,
                                            .conn_sync = rpc->rpcs->sources.conn_sync,
                                            .writer = &rpc->writer,
                                            .data = rpc,
                                            .done = on_listed};

    rpc->listing = listing_start(&options, &rpc->question);
    if (rpc->listing == NULL) {
        finish(rpc);
    } else {
        queue_push(&rpc->rpcs->examined, &rpc->link);
    }
}

static void begin(struct rpc *rpc)
{
    struct rpcs *rpcs = rpc->rpcs;
    const char *question = rpc->question.name;

    json_writer_init(&rpc->writer, &rpc->answer, false);
    json_write_object_begin(&rpc->writer);
    json_write_integer_member(&rpc->writer, "id", rpc->question.id);
    if (strcmp(question, RPC_FLOWS) == 0) {
        rpc->flows = (struct conn_sync_question){.cursor = rpc->question.cursor.value,
                                                 .writer = &rpc->writer,
                                                 .data = rpc,
                                                 .done = on_flows_written};
        conn_sync_ask(rpcs->sources.conn_sync, &rpc->flows);
    } else if (strcmp(question, RPC_HEALTH) == 0) {
        reports_write_unstored(rpcs->sources.vips, &rpc->writer);
        finish(rpc);
    } else if (!ip_parse(rpc->question.address, &rpc->address)) {
        refuse(rpc, RPC_CODE_OTHER, "The inquiry has no address");
    } else if (strcmp(question, RPC_BACKENDS) == 0 || strcmp(question, RPC_CONNECTIONS) == 0) {
        rpc->reading = (struct counters_request){.data = rpc, .done = on_counted};
        counters_read(rpcs->sources.counters, &rpc->reading);
    } else if (strcmp(question, RPC_LISTING) == 0 || strcmp(question, RPC_ENDING) == 0) {
        start_listing(rpc);
    } else if (strcmp(question, RPC_SERVED) == 0) {
        client_evidence_write(rpcs->sources.client_evidence, &rpc->address, &rpc->writer);
        finish(rpc);
    } else if (strcmp(question, RPC_CHECK) == 0) {
        start_check(rpc, ONDEMAND_CHECK_CHECK);
    } else if (strcmp(question, RPC_VISIT) == 0) {
        start_check(rpc, ONDEMAND_CHECK_VISIT);
    } else {
        refuse(rpc, RPC_CODE_OTHER, "Its lbtrafficd is too old for this question");
    }
}

static void take_question(struct rpcs *rpcs, json_t *json)
{
    struct error error;
    struct rpc *rpc;

    if (rpcs->n_open == RPCS_MAX + FLOW_RPCS_MAX + HEALTH_RPCS_MAX + LISTING_RPCS_MAX) {
        log_lost("Too many are open");
        return;
    }
    rpcs->n_open++;
    rpc = xcalloc(1, sizeof *rpc);
    rpc->rpcs = rpcs;
    rpc->asked_ms = clock_monotonic_us() / 1000;
    queue_init(&rpc->link);
    if (json_type_read(&rpc_question_json, json, JSON_MODE_MESSAGE, &rpc->arena, &rpc->question,
                       NULL, &error) == ERROR_NONE) {
        begin(rpc);
    } else {
        log_lost(error.message);
        free_rpc(rpc);
    }
}

static void start_poll(uv_timer_t *timer)
{
    struct rpcs *rpcs = timer->data;

    buffer_reset(&rpcs->poll.body);
    buffer_append_string(&rpcs->poll.body, "{}");
    caller_send(&rpcs->poll);
}

static void on_polled(void *data, const json_t *metadata)
{
    struct rpcs *rpcs = data;

    for (size_t i = 0; i < json_array_size(metadata); i++) {
        take_question(rpcs, json_array_get(metadata, i));
    }
    uv_timer_start(&rpcs->timer, start_poll, json_is_array(metadata) ? 0 : RPC_RETRY_MS, 0);
}

int rpcs_open(struct rpcs *rpcs, uv_loop_t *loop, const char *socket,
              const struct rpc_sources *sources, struct error *error)
{
    /* A failed poll isn't logged, because the lease's requests log that lbstated is away. */
    const struct caller_options poll = {.loop = loop,
                                        .socket = socket,
                                        .method = "POST",
                                        .path = "/internal/traffic/inquiries",
                                        .timeout_ms = RPC_POLL_MS,
                                        .quiet_until_us = CLOCK_NEVER_US,
                                        .data = rpcs,
                                        .done = on_polled};
    const struct caller_options answer = {.loop = loop,
                                          .socket = socket,
                                          .method = "POST",
                                          .path = "/internal/traffic/answers",
                                          .timeout_ms = RPC_ANSWER_MS,
                                          .data = rpcs,
                                          .done = on_answer_sent};
    int rv;

    *rpcs = (struct rpcs){.sources = *sources};
    queue_init(&rpcs->examined);
    queue_init(&rpcs->answered);
    uv_timer_init(loop, &rpcs->timer);
    rpcs->timer.data = rpcs;
    rv = caller_open(&rpcs->poll, &poll, error);
    rv = rv != ERROR_NONE ? rv : caller_open(&rpcs->answer, &answer, error);
    if (rv == ERROR_NONE) {
        uv_timer_start(&rpcs->timer, start_poll, 0, 0);
    }
    return rv;
}

static void free_all(struct queue *queue)
{
    QUEUE_FOR_EACH_SAFE(struct rpc, rpc, queue, link) {
        if (rpc->ondemand_check != NULL) {
            ondemand_check_cancel(rpc->ondemand_check);
        }
        if (rpc->listing != NULL) {
            listing_cancel(rpc->listing);
        }
        free_rpc(rpc);
    }
}

void rpcs_close(struct rpcs *rpcs)
{
    if (rpcs->sources.vips == NULL) {
        return;
    }
    rpcs->sources.vips = NULL;
    free_all(&rpcs->examined);
    free_all(&rpcs->answered);
    caller_close(&rpcs->answer);
    caller_close(&rpcs->poll);
    uv_close((uv_handle_t *)&rpcs->timer, NULL);
}
