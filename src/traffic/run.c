#include "traffic/run.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/stop_limit.h"
#include "base/xalloc.h"
#include "traffic/control/balance/share_watch.h"
#include "traffic/control/balance/single_target_file.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/session/shutdown.h"
#include "traffic/control/session/sync_peers.h"
#include "traffic/control/tenants/tenant_watch.h"
#include "traffic/control/update/controller.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/flows/floods.h"
#include "traffic/dataplane/flows/reconnect_watch.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/diagnosis/clients/client_watch.h"
#include "traffic/diagnosis/host/boot_check.h"
#include "traffic/diagnosis/host/capacity_watch.h"
#include "traffic/diagnosis/host/filter_check.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/host/near_targets.h"
#include "traffic/diagnosis/host/transit_check.h"
#include "traffic/diagnosis/selftest/self_test.h"
#include "traffic/net/sysctl.h"
#include "traffic/output/metrics.h"
#include "traffic/output/notifier.h"
#include "traffic/output/rpcs.h"

#include <signal.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define CHECKS_PAUSE_MS 1000

static const int stop_signals[] = {SIGTERM, SIGINT, SIGUSR1};
#define N_SIGNALS (sizeof stop_signals / sizeof stop_signals[0])

struct run {
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_timer_t watchdog;
    uv_timer_t checks;
    uv_signal_t signals[N_SIGNALS];
    size_t n_signals; /* How many of SIGNALS are initialised. */
    bool is_ending;
    struct host_path *host_path;
    struct vips vips;
    struct session session;
    struct shutdown shutdown;
    struct flow_reader *flow_reader; /* VIPS owns it. */
    struct counters counters;
    struct conn_sync *conn_sync;
    struct copies *copies;
    struct sync_peers peers;
    struct answered_ports answered_ports;
    struct single_target_file single_target_file;
    struct trials *trials;
    struct client_evidence client_evidence;
    struct self_test *self_test;
    struct rpcs rpcs;
    struct floods floods;
    struct reconnect_watch reconnect_watch;
    struct metrics metrics;
    struct near_targets near_targets;
    struct transit_check transit_check;
    struct filter_check filter_check;
    struct client_watch client_watch;
    struct boot_check boot_check;
    struct tenant_watch tenant_watch;
    struct capacity_watch capacity_watch;
    struct share_watch share_watch;
    struct notifier notifier;
    uint64_t n_doubts; /* Those of VIPS that NOTIFIER knows. */
    void (*give_up)(const struct error *error);
    struct error *error;
    int result;
};

static void advance_notifier(struct run *run)
{
    const struct vips *vips = &run->vips;
    const uint64_t now_us = clock_monotonic_us();

    run->notifier.is_routing = vips->routes.has_notify;
    if (run->n_doubts != vips->failovers->n_doubts) {
        run->n_doubts = vips->failovers->n_doubts;
        notifier_note_doubt(&run->notifier, now_us);
    }
    /* Without a shared link, only the leader tells a node that was away what it still has. */
    notifier_advance(&run->notifier,
                     vips->n_in_state[VIP_UNVERIFIED] > 0 ||
                         (vips->routes.has_notify && !link_is_confirmed(vips->link)),
                     now_us);
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct run *run = prepare->data;

    if (run->vips.host.readings->has_early_filter) {
        forwarding_expect_early_filter(run->vips.forwarding);
    }
    sync_peers_advance(&run->peers);
    shutdown_advance(&run->shutdown);
    do {
        run->result = session_advance(&run->session, run->error);
    } while (run->result == ERROR_NONE && copies_advance(run->copies));
    if (run->result == ERROR_NONE) {
        sync_peers_ask(&run->peers);
        share_watch_advance(&run->share_watch);
        single_target_file_advance(&run->single_target_file);
        advance_notifier(run);
    }
    if (run->result != ERROR_NONE || session_has_stopped(&run->session)) {
        uv_stop(&run->loop);
    }
}

static void on_watchdog(uv_timer_t *timer)
{
    (void)timer;
    sd_notify(0, "WATCHDOG=1");
}

static void on_checks(uv_timer_t *timer)
{
    struct run *run = timer->data;

    transit_check_run(&run->transit_check, &run->vips);
    filter_check_run(&run->filter_check, &run->vips);
    client_watch_run(&run->client_watch);
}

static void on_signal(uv_signal_t *signal, int number)
{
    struct run *run = signal->data;

    log_event(LOG_LEVEL_INFO, "daemon", "Stopping", LOG_INTEGER("signal", number));
    sd_notify(0, "STOPPING=1");
    if (run->is_ending) {
        return; /* The first signal has chosen between a plain stop and a handover. */
    }
    run->is_ending = true;
    if (number == SIGUSR1) {
        shutdown_begin(&run->shutdown, &run->loop, &run->session, &run->vips);
    } else {
        session_stop(&run->session);
    }
}

static int catch_signals(struct run *run, struct error *error)
{
    int rv = 0;

    for (size_t i = 0; i < N_SIGNALS && rv == 0; i++) {
        rv = uv_signal_init(&run->loop, &run->signals[i]);
        if (rv == 0) {
            run->n_signals++;
            run->signals[i].data = run;
            rv = uv_signal_start(&run->signals[i], on_signal, stop_signals[i]);
        }
        if (rv == 0) {
            stop_limit_watch(stop_signals[i]);
        }
    }
    return rv == 0 ? ERROR_NONE : error_errno(error, ERROR_IO, -rv, "Failed catching signals");
}

static void add_open(void *data, struct counts *counts)
{
    conn_sync_add_open(data, counts);
}

static int share_flows(struct run *run, const char *socket, struct error *error)
{
    int rv = conn_sync_open(&run->loop, &run->vips, &run->conn_sync, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    run->flow_reader = forwarding_get_flow_reader(run->vips.forwarding);
    counters_init(&run->counters, run->flow_reader);
    run->counters.add_open = add_open;
    run->counters.data = run->conn_sync;
    rv = copies_open(&run->vips, run->flow_reader, forwarding_get_loader(run->vips.forwarding),
                     forwarding_get_timeouts(run->vips.forwarding), &run->copies, error);
    return rv != ERROR_NONE ? rv
                            : sync_peers_open(&run->peers, &run->loop, socket, &run->vips,
                                              run->conn_sync, error);
}

static int answer_questions(struct run *run, const char *socket, struct error *error)
{
    const struct rpc_sources sources = {&run->vips,  &run->counters, run->conn_sync,
                                        run->copies, run->trials,    &run->client_evidence,
                                        &run->peers};

    return rpcs_open(&run->rpcs, &run->loop, socket, &sources, error);
}

static int open_vips(struct run *run, struct error *error)
{
    struct host_view view;

    if (host_path_open(&run->loop, &run->vips, &run->host_path, error) != ERROR_NONE) {
        return (int)error->code;
    }
    view = host_path_get_view(run->host_path);
    return controller_open(&run->vips, &run->loop, &view, error);
}

static int start(struct run *run, const struct traffic_options *options, int metrics_fd,
                 struct error *error)
{
    const char *socket = options->socket;
    int rv = open_vips(run, error);

    rv = rv != ERROR_NONE ? rv : share_flows(run, socket, error);
    rv = rv != ERROR_NONE ? rv : catch_signals(run, error);
    rv = rv != ERROR_NONE ? rv : session_open(&run->session, &run->loop, socket, &run->vips, error);
    rv = rv != ERROR_NONE
             ? rv
             : client_evidence_open(&run->client_evidence, &run->loop, socket, &run->vips, error);
    rv = rv != ERROR_NONE ? rv : answer_questions(run, socket, error);
    if (metrics_fd >= 0 && rv != ERROR_NONE) {
        close(metrics_fd);
    } else if (options->metrics_address != NULL && rv == ERROR_NONE) {
        metrics_start(&run->metrics, &run->loop, options->metrics_address, metrics_fd, &run->vips,
                      &run->session, &run->counters);
    }
    return rv;
}

static void on_has(void *data, const struct ip *address, bool has)
{
    notifier_note(data, address, has);
}

static void on_fault(void *data, const struct ip *address, bool is_faulty)
{
    notifier_note_fault(data, address, is_faulty);
}

static void on_notify_result(void *data, bool has_failed)
{
    findings_set(data, OWNER_NOTIFIER, has_failed ? CODE_NOTIFY_FAILED : CODE_NONE, NULL);
}

static void start_notifier(struct run *run, const struct traffic_options *options)
{
    struct vips *vips = &run->vips;

    notifier_init(&run->notifier, (struct notifier_options){.path = options->notify,
                                                            .repeat_s = options->notify_repeat_s,
                                                            .limit_ms = NOTIFIER_LIMIT_MS,
                                                            .on_result = on_notify_result,
                                                            .data = vips->findings});
    vips->options.has_notify = options->notify != NULL;
    vips->options.on_fault = on_fault;
    vips->options.on_has = on_has;
    vips->options.data = &run->notifier;
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        notifier_note(&run->notifier, &vip->address, vip->state >= VIP_HOLDER);
    }
}

/* The watch only observes, and so has a constant VIP. */
static bool on_verdict(void *data, const struct vip *vip, const struct answered_port *port,
                       const struct verdict *verdict)
{
    return reactions_note_verdict(vips_find(data, &vip->address), (uint8_t)port->key.protocol,
                                  port->key.number, port->history, verdict);
}

static void tell_ports(void *data, struct json_writer *w)
{
    answered_ports_tell(data, clock_monotonic_us(), w);
}

static void hear_ports(void *data, int64_t member_id, const json_t *answer)
{
    (void)member_id;
    answered_ports_hear(data, answer, clock_monotonic_us());
}

static unsigned get_ports_pause_ms(void *data)
{
    return answered_ports_are_shared(data) ? ANSWERED_PORTS_SHARED_PAUSE_MS : 0;
}

/* Starts the periodic checks, tells systemd that the daemon is ready, and runs the loop. It doesn't
 * wait for lbstated, because the previous run's addresses are served without it. */
static void serve(struct run *run)
{
    uint64_t limit_us;

    if (sd_watchdog_enabled(0, &limit_us) > 0) {
        uv_timer_start(&run->watchdog, on_watchdog, 0, limit_us / 4000 + 1);
    }
    near_targets_start(&run->near_targets, &run->loop, &run->vips);
    filter_check_init(&run->filter_check);
    client_watch_start(&run->client_watch, &run->loop, &run->vips, &run->answered_ports, on_verdict,
                       &run->vips);
    run->checks.data = run;
    uv_timer_start(&run->checks, on_checks, CHECKS_PAUSE_MS, CHECKS_PAUSE_MS);
    host_path_use_answered_ports(run->host_path, &run->answered_ports);
    sync_peers_add_section(&run->peers,
                           &(struct sync_section){&run->answered_ports, tell_ports, hear_ports,
                                                  get_ports_pause_ms, NULL});
    single_target_file_start(&run->single_target_file, &run->loop, run->vips.single_targets);
    boot_check_start(&run->boot_check, &run->loop, run->vips.findings);
    floods_start(&run->floods, &run->loop, run->flow_reader);
    reconnect_watch_start(&run->reconnect_watch, run->flow_reader);
    tenant_watch_start(&run->tenant_watch, run->flow_reader, &run->vips);
    capacity_watch_start(&run->capacity_watch, run->flow_reader, &run->vips, &run->counters);
    share_watch_start(&run->share_watch, &run->loop, &run->vips);
    run->self_test = self_test_open(&run->loop, &run->vips, run->trials, &run->client_evidence,
                                    &run->answered_ports);
    run->vips.options.on_report = self_test_hear;
    run->vips.options.report_data = run->self_test;
    run->prepare.data = run;
    uv_prepare_start(&run->prepare, on_prepare);
    log_event(LOG_LEVEL_INFO, "daemon", "Serving",
              LOG_INTEGER("adopted_addresses", vips_count_answered(&run->vips)));
    sd_notify(0, "READY=1");
    uv_run(&run->loop, UV_RUN_DEFAULT);
}

static void finish(struct run *run)
{
    stop_limit_begin();
    shutdown_finish_drain(&run->shutdown);
    near_targets_stop(&run->near_targets);
    uv_close((uv_handle_t *)&run->checks, NULL);
    transit_check_close(&run->transit_check);
    filter_check_close(&run->filter_check);
    client_watch_stop(&run->client_watch);
    single_target_file_stop(&run->single_target_file);
    boot_check_stop(&run->boot_check);
    share_watch_stop(&run->share_watch);
    metrics_stop(&run->metrics);
    rpcs_close(&run->rpcs);
    self_test_close(run->self_test);
    client_evidence_close(&run->client_evidence);
    trials_close(run->trials);
    sync_peers_close(&run->peers);
    run->counters.add_open = NULL;
    conn_sync_close(run->conn_sync);
    session_close(&run->session);
    controller_close(&run->vips);
    if (run->host_path != NULL) {
        host_path_close(run->host_path);
    }
    for (size_t i = 0; i < run->n_signals; i++) {
        uv_close((uv_handle_t *)&run->signals[i], NULL);
    }
    uv_close((uv_handle_t *)&run->watchdog, NULL);
    uv_close((uv_handle_t *)&run->prepare, NULL);
    uv_run(&run->loop, UV_RUN_DEFAULT);
    sync_peers_free(&run->peers);
    copies_free(run->copies);
    answered_ports_close(&run->answered_ports);
    capacity_watch_free(&run->capacity_watch);
    share_watch_free(&run->share_watch);
    counters_close(&run->counters);
    controller_free(&run->vips);
    uv_loop_close(&run->loop);
    notifier_close(&run->notifier); /* Comes late, so that its wait for --notify delays no step. */
    shutdown_close(&run->shutdown);
}

/* Called when an allocation fails. A callback of the loop may be in the middle of a change, so
 * finish() can't run. Only those steps of finish() are done whose effects outlast the process. */
static void on_no_memory(void *data)
{
    struct run *run = data;

    stop_limit_begin();
    controller_part(&run->vips);
    if (run->flow_reader != NULL) {
        flow_reader_abort(run->flow_reader); /* A dump would delay the join. */
    }
    uv_library_shutdown(); /* Joins the thread pool, so that a running load of rules completes. */
    notifier_close(&run->notifier);
    error_no_memory(run->error);
    run->give_up(run->error);
}

int traffic_run(const struct traffic_options *options, int metrics_fd,
                void (*give_up)(const struct error *error), struct error *error)
{
    struct run run = {.give_up = give_up, .error = error};
    int rv = uv_loop_init(&run.loop);

    if (rv != 0) {
        if (metrics_fd >= 0) {
            close(metrics_fd);
        }
        return error_errno(error, ERROR_IO, -rv, "Failed making the loop");
    }
    answered_ports_init(&run.answered_ports, &run.vips.catalog);
    run.trials = trials_open(&run.loop);
    uv_prepare_init(&run.loop, &run.prepare);
    uv_timer_init(&run.loop, &run.watchdog);
    uv_timer_init(&run.loop, &run.checks);
    xalloc_set_end(on_no_memory, &run);
    run.result = start(&run, options, metrics_fd, error);
    if (run.result == ERROR_NONE) {
        run.vips.options.own_forwarding = options->forwarding;
        run.vips.options.own_forwarding.is_ipv6_read_only = !sysctl_can_write_ipv6("forwarding");
        if (options->forwarding.has_ipv4) {
            run.vips.options.own_forwarding.ipv6 =
                own_forwarding_choose_ipv6(options->forwarding.ipv6 == OWN_IPV6_HOST);
        }
        run.vips.floats->local_checks.socket = options->checks_socket;
        start_notifier(&run, options);
        serve(&run);
    }
    xalloc_set_end(NULL, NULL);
    finish(&run);
    if (run.result == ERROR_NONE && run.vips.is_leaving) {
        return own_forwarding_end(error);
    }
    return run.result;
}
