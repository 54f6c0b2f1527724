#include "traffic/flows/flow_copies.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/keys/idle_timeout.h"
#include "traffic/flows/flows.h"
#include "traffic/net/sockets.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICK_MS      250
#define SLOW_TICK_MS 1000 /* The tick while conntrackd doesn't run. */

#define REPORTS_PER_TIMEOUT 4

/* The longest time between two conntrack events for a flow. It is well below the 300 s after which
 * the copy of a TCP flow with unacknowledged data expires. */
#define PERIOD_MAX_MS 30000

/* The longest time between two conntrack events for a TCP flow without an idle timeout. */
#define LASTING_PERIOD_MAX_MS 3600000

/* Limits the conntrack events to 10,000 a second. A burst would overflow conntrackd's sockets, and
 * conntrackd would then lose the events of new flows, too. */
#define BURST_REPORTS  100
#define BURST_PAUSE_MS 10

/* The pause after a pass, as a multiple of its CPU time: passes take at most a tenth of a core. */
#define REST_FACTOR 9

/* A listen address, and the kinds of its flows for which this pass triggers a conntrack event. */
struct due {
    struct ip address; /* Must be first, for ip_compare_leading(). */
    bool has_udp;
    bool has_tcp;
    bool has_lasting_tcp; /* Report the TCP flows that have over half of the host's timeout left. */
    atomic_bool is_cancelled;
};

static size_t count_addresses(const struct flow_copies *copies)
{
    return copies->addresses.size / sizeof(struct due);
}

static bool includes(const struct flow_copies *copies, const struct due *due,
                     const struct flow *flow)
{
    if (flow->protocol != IPPROTO_TCP) {
        /* Don't test IS_OPEN: it is false for a real UDP client that uses a self-test port. */
        return due->has_udp && flow->protocol == IPPROTO_UDP;
    }
    return flow->is_open &&
           (due->has_tcp || (due->has_lasting_tcp && flow->left_s > copies->established_s / 2));
}

/* True: FLOW needs a conntrack event. Sleeps in the worker thread to limit the rate of events. */
static bool reports_flow(void *data, const struct flow *flow)
{
    struct flow_copies *copies = data;
    const struct due *due = flow->is_translated && flow->is_assured
                                ? bsearch(&flow->address, copies->addresses.data,
                                          count_addresses(copies), sizeof *due, ip_compare_leading)
                                : NULL;

    if (due == NULL || !includes(copies, due, flow) || atomic_load(&due->is_cancelled)) {
        return false;
    }
    if (++copies->n_reported % BURST_REPORTS == 0) {
        uv_sleep(BURST_PAUSE_MS);
    }
    return true;
}

static void run_pass(uv_work_t *work)
{
    struct flow_copies *copies = work->data;
    const struct due *all = (const void *)copies->addresses.data;
    const uint64_t start_us = clock_thread_cpu_us();
    struct flows_scope scope = {0};
    int code;

    for (size_t i = 0; i < count_addresses(copies); i++) {
        flows_scope_add(&scope, &all[i].address);
    }
    code = flows_report(&scope, reports_flow, copies, &copies->error);
    assert(code == (int)copies->error.code);
    copies->cost_ms = (clock_thread_cpu_us() - start_us) / 1000;
}

static void note_result(struct flow_copies *copies, const struct error *error)
{
    if (error->code != ERROR_NONE && !copies->has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't renew conntrackd's copies of the flows",
                  LOG_TEXT("error", error->message));
    }
    copies->has_failed = error->code != ERROR_NONE;
}

static void finish_pass(uv_work_t *work, int status)
{
    struct flow_copies *copies = work->data;

    assert(status == 0);
    note_result(copies, &copies->error);
    copies->is_running = false;
    copies->rested_ms = uv_now(work->loop) + REST_FACTOR * copies->cost_ms;
    buffer_close(&copies->addresses);
}

/* Returns VIP's service if this node must renew the copies of its flows. VIP may be NULL. */
static const struct service *get_service(const struct vip *vip)
{
    const struct service *service =
        vip == NULL || !vip->is_held || vip->health == NULL ? NULL : vip->health->service;

    return service == NULL || service->is_direct || service->is_bgp ? NULL : service;
}

static bool is_due(const struct flow_copies *copies, uint32_t timeout_s, uint64_t period_max_ms)
{
    const uint64_t period_ms =
        MIN((uint64_t)MAX(timeout_s, 1) * 1000 / REPORTS_PER_TIMEOUT, period_max_ms);

    return copies->listed_ms == 0 ||
           uv_now(copies->timer.loop) / period_ms != copies->listed_ms / period_ms;
}

static uint32_t read_timeout(const char *name, uint32_t default_s)
{
    const long timeout_s = sysctl_read("netfilter/nf_conntrack_%s", name);

    return timeout_s < 0 ? default_s : (uint32_t)timeout_s;
}

/* Stores the shortest idle timeout that VIP has ever had, which sets how often its flows are
 * reported. The current timeout won't do, because a flow keeps the one with which it began. */
static void note_idle_timeout(const struct vip *vip, const struct service *service)
{
    if (service->idle_timeout_s != 0) {
        const uint32_t idle_s = idle_timeout_round(service->idle_timeout_s);

        vip->notes->shortest_idle_s =
            vip->notes->shortest_idle_s == 0 ? idle_s : MIN(vip->notes->shortest_idle_s, idle_s);
    }
}

static void list_addresses(struct flow_copies *copies)
{
    const bool is_udp_due = is_due(copies, read_timeout("udp_timeout_stream", 120), PERIOD_MAX_MS);
    bool is_lasting_due;

    copies->established_s = read_timeout("tcp_timeout_established", 432000);
    is_lasting_due = is_due(copies, copies->established_s, LASTING_PERIOD_MAX_MS);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &copies->vips->table, entry) {
        const struct service *service = get_service(vip);
        struct due due = {.address = vip->address, .has_lasting_tcp = is_lasting_due};

        if (service == NULL) {
            continue;
        }
        note_idle_timeout(vip, service);
        due.has_tcp = vip->notes->shortest_idle_s != 0 &&
                      is_due(copies, vip->notes->shortest_idle_s, PERIOD_MAX_MS);
        due.has_udp = nat_has_datagrams(service) && (due.has_tcp || is_udp_due);
        if (due.has_udp || due.has_tcp || due.has_lasting_tcp) {
            buffer_append(&copies->addresses, &due, sizeof due);
        }
    }
    xalloc_check_buffer(&copies->addresses);
    copies->listed_ms = uv_now(copies->timer.loop);
}

/* Stops the running pass from reporting addresses that this node no longer holds. Their flows are
 * outdated, and must not replace those of the new holder. */
static void cancel_lost_addresses(struct flow_copies *copies)
{
    struct due *all = (void *)copies->addresses.data;

    for (size_t i = 0; i < count_addresses(copies); i++) {
        if (copies->vips == NULL || get_service(vips_find(copies->vips, &all[i].address)) == NULL) {
            atomic_store(&all[i].is_cancelled, true);
        }
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct flow_copies *copies = timer->data;
    struct error error = ERROR_INIT;
    bool has_follower = false;

    if (copies->is_running) {
        cancel_lost_addresses(copies);
        return;
    }
    if (uv_now(timer->loop) < copies->rested_ms) {
        return;
    }
    if (sockets_find_flow_follower(&has_follower, &error) != ERROR_NONE) {
        note_result(copies, &error);
    }
    uv_timer_start(timer, on_tick, has_follower ? TICK_MS : SLOW_TICK_MS, TICK_MS);
    if (has_follower) {
        list_addresses(copies);
    }
    if (count_addresses(copies) > 0) {
        qsort(copies->addresses.data, count_addresses(copies), sizeof(struct due),
              ip_compare_leading);
        error_clear(&copies->error);
        copies->is_running = true;
        uv_queue_work(timer->loop, &copies->work, run_pass, finish_pass);
    }
}

void flow_copies_start(struct flow_copies *copies, uv_loop_t *loop, const struct vips *vips)
{
    *copies = (struct flow_copies){.vips = vips, .work.data = copies};
    uv_timer_init(loop, &copies->timer);
    copies->timer.data = copies;
    uv_timer_start(&copies->timer, on_tick, TICK_MS, TICK_MS);
}

void flow_copies_stop(struct flow_copies *copies)
{
    if (copies->vips != NULL) {
        copies->vips = NULL;
        cancel_lost_addresses(copies);
        uv_close((uv_handle_t *)&copies->timer, NULL);
    }
}
