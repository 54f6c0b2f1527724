#include "traffic/control/sources/source_probes.h"

#include "base/xalloc.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

/* A target counts as refusing a pool address after this many failed probes. One would be too few:
 * if the target has died, its health check needs time to notice, or the address gets the blame. */
#define N_FAILURES 2

static const struct check_settings only_connects = {.type = CHECK_TCP,
                                                    .interval_ms = 5000,
                                                    .timeout_ms = 3000,
                                                    .n_successes = 1,
                                                    .n_failures = N_FAILURES};

struct source_probe {
    struct probe_subscriber subscriber; /* Must be first: on_probes_change() casts the pointer. */
    enum check_status status;
    bool is_running;
    bool lacks_source; /* The probe couldn't start, as the prober takes no more source addresses. */
};

struct probed_target {
    struct service_check check;
    uint32_t health_check; /* An index into the service's checks, or SERVICE_NO_CHECK. */
    /* The probes from each pool address, and last one from the source that traffic.source sets. The
     * last is used only if the target has no health check. */
    struct source_probe *probes;
};

struct source_probes {
    struct prober *prober;
    void (*on_changed)(void *data);
    void *data;
    size_t n_addresses;
    struct probed_target *targets;
    size_t n_targets;
    /* The first target that isn't probed. GAP is the reason, or NULL if no target is left out. */
    struct service_check left_out;
    const char *gap;
};

static bool is_checked(const struct probed_target *target)
{
    return target->health_check != SERVICE_NO_CHECK;
}

static bool has_target(const struct source_probes *probes, const struct probed_target *wanted)
{
    for (size_t i = 0; i < probes->n_targets; i++) {
        const struct probed_target *target = &probes->targets[i];

        if (target->health_check == wanted->health_check &&
            target->check.first == wanted->check.first &&
            ip_compare(&target->check.address, &wanted->check.address) == 0) {
            return true;
        }
    }
    return false;
}

static void leave_out(struct source_probes *probes, const struct service_check *check,
                      const char *gap)
{
    if (probes->gap == NULL) {
        probes->left_out = *check;
        probes->gap = gap;
    }
}

static void add_target(struct source_probes *probes, const struct service *service,
                       const struct service_port *port, const struct target *of_port)
{
    const struct service_check *check = service_check_of(service, of_port);
    struct probed_target target = {
        .check = {.address = of_port->address,
                  .protocol = port->protocol,
                  .first = of_port->port != 0 ? of_port->port : port->first},
        .health_check = SERVICE_NO_CHECK};

    if (check != NULL) {
        target.check.first = check->first;
        target.check.settings = check->settings;
        target.health_check = of_port->check;
    }
    if (check == NULL && port->protocol != IPPROTO_TCP) {
        leave_out(probes, &target.check, "the port has no health check");
    } else if (has_target(probes, &target)) {
        return;
    } else if (probes->n_targets == SOURCE_PROBES_TARGETS_MAX) {
        leave_out(probes, &target.check, "the load balancer has too many targets");
    } else {
        target.probes = xcalloc(probes->n_addresses + 1, sizeof *target.probes);
        probes->targets[probes->n_targets++] = target;
    }
}

struct source_probes *source_probes_new(const struct service *service, struct prober *prober,
                                        void (*on_changed)(void *data), void *data)
{
    struct source_probes *probes = xmalloc(sizeof *probes);
    const size_t n_max = MIN(service->n_targets + 1, SOURCE_PROBES_TARGETS_MAX);

    *probes = (struct source_probes){.prober = prober,
                                     .on_changed = on_changed,
                                     .data = data,
                                     .n_addresses = service->source_pool.n,
                                     .targets = xcalloc(n_max, sizeof *probes->targets)};
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t k = 0; k < port->n_targets && !port->continues; k++) {
            if (port->targets[k].state == TARGET_ACTIVE) {
                add_target(probes, service, port, &port->targets[k]);
            }
        }
    }
    return probes;
}

static void stop(struct source_probes *probes, struct source_probe *probe)
{
    if (probe->is_running) {
        prober_remove(probes->prober, &probe->subscriber);
        probe->is_running = false;
    }
}

static void forget(struct source_probes *probes, struct source_probe *probe)
{
    stop(probes, probe);
    *probe = (struct source_probe){.status = CHECK_UNKNOWN};
}

void source_probes_free(struct source_probes *probes)
{
    if (probes == NULL) {
        return;
    }
    for (size_t i = 0; i < probes->n_targets; i++) {
        for (size_t k = 0; k <= probes->n_addresses; k++) {
            stop(probes, &probes->targets[i].probes[k]);
        }
        free(probes->targets[i].probes);
    }
    free(probes->targets);
    free(probes);
}

static void on_probes_change(struct probe_subscriber *subscriber, const char *reason)
{
    const struct source_probes *probes = subscriber->data;

    (void)reason;
    if (subscriber->status != CHECK_UNKNOWN) {
        ((struct source_probe *)subscriber)->status = subscriber->status;
    }
    probes->on_changed(probes->data);
}

/* Starts PROBE of TARGET from SOURCE (NULL: the node's address), unless it is running. */
static void start(struct source_probes *probes, const struct service *service,
                  const struct probed_target *target, struct source_probe *probe,
                  const struct ip *source)
{
    struct check_settings settings =
        is_checked(target) ? service->settings[target->check.settings] : only_connects;

    if (probe->is_running) {
        return;
    }
    probe->lacks_source =
        source != NULL && !prober_takes_source(probes->prober, service->tenant, source);
    if (probe->lacks_source) {
        return;
    }
    settings.n_failures = N_FAILURES;
    settings.tenant = service->tenant;
    probe->subscriber =
        (struct probe_subscriber){.data = probes, .source = source, .on_change = on_probes_change};
    probe->is_running = true;
    prober_add(probes->prober, &probe->subscriber, &target->check, CHECK_UNKNOWN, &settings);
}

static bool is_failure(enum probe_outcome outcome)
{
    return outcome == PROBE_DOWN || outcome == PROBE_NO_WAY_BACK;
}

/* Returns the last outcome of probing TARGET from the source that traffic.source sets. */
static enum probe_outcome get_usual_outcome(const struct source_probes *probes,
                                            const struct health *health,
                                            const struct probed_target *target)
{
    enum probe_outcome outcome;

    if (!is_checked(target)) {
        return target->probes[probes->n_addresses].subscriber.outcome;
    }
    outcome = health_get_outcome(health, target->health_check);
    return outcome == PROBE_UNKNOWN &&
                   condition_is_offline(health->conditions[target->health_check])
               ? PROBE_DOWN
               : outcome;
}

/* Starts or stops TARGET's probes from the HELD pool addresses. While TARGET is down, the probes
 * stop and their results are discarded, because its failures say nothing about a source. */
static void update_target(struct source_probes *probes, const struct health *health, uint16_t held,
                          const struct probed_target *target)
{
    const struct service *service = health->service;
    const struct service_source_pool *pool = &service->source_pool;
    struct source_probe *usual = &target->probes[pool->n];
    const bool is_down = is_failure(get_usual_outcome(probes, health, target));
    bool lacks_pass = false;

    for (size_t i = 0; i < pool->n; i++) {
        struct source_probe *probe = &target->probes[i];
        const bool is_held = (held & 1U << i) != 0;

        if (!is_held || is_down) {
            forget(probes, probe);
        } else if (!is_checked(target) && probe->status == CHECK_ONLINE) {
            stop(probes, probe);
        } else {
            start(probes, service, target, probe, &pool->addresses[i]);
        }
        lacks_pass |= is_held && probe->status != CHECK_ONLINE && !probe->lacks_source;
    }
    if (is_checked(target) || !lacks_pass) {
        forget(probes, usual);
        return;
    }
    start(probes, service, target, usual,
          service->source == SOURCE_LISTEN &&
                  prober_takes_source(probes->prober, service->tenant, &service->address)
              ? &service->address
              : NULL);
}

void source_probes_update(struct source_probes *probes, const struct health *health, uint16_t held)
{
    for (size_t i = 0; i < probes->n_targets; i++) {
        update_target(probes, health, held, &probes->targets[i]);
    }
}

/* True: TARGET seems to drop the packets from one pool address. PROBE, from that address, is
 * overdue, while the target answers its health check promptly. */
static bool ignores_source(const struct health *health, const struct probed_target *target,
                           const struct source_probe *probe)
{
    return probe_is_unresponsive(probe->subscriber.responsiveness) && is_checked(target) &&
           health->prober != NULL &&
           prober_is_answering(health_get_subscriber(health, target->health_check));
}

struct source_judgement source_probes_judge(const struct source_probes *probes,
                                            const struct health *health, size_t index)
{
    struct source_judgement result = {SOURCE_ADMITTED,
                                      probes->gap == NULL ? NULL : &probes->left_out, probes->gap};
    size_t n_down = 0;

    for (size_t i = 0; i < probes->n_targets; i++) {
        const struct probed_target *target = &probes->targets[i];
        const struct source_probe *probe = &target->probes[index];
        const enum probe_outcome usual = get_usual_outcome(probes, health, target);
        const bool is_silent = probe->subscriber.outcome == PROBE_SILENT;

        if (is_failure(usual)) {
            n_down++;
        } else if ((probe->status == CHECK_OFFLINE && usual != PROBE_UNKNOWN) ||
                   (is_silent && usual == PROBE_ANSWERED) ||
                   ignores_source(health, target, probe) ||
                   (is_checked(target) &&
                    health_is_source_refused(health, target->health_check, index))) {
            return (struct source_judgement){.verdict = SOURCE_REFUSED, .target = &target->check};
        } else if (probe->lacks_source || (is_silent && usual == PROBE_SILENT)) {
            result.target = &target->check;
            result.gap = is_silent ? "its health check gets no answer"
                                   : "the node probes from too many addresses";
        } else if (probe->status != CHECK_ONLINE || is_silent) {
            result.verdict = SOURCE_UNDECIDED;
        }
    }
    if (n_down > 0 && n_down == probes->n_targets) {
        result.verdict = SOURCE_UNDECIDED;
    }
    return result;
}
