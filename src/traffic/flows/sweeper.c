#include "traffic/flows/sweeper.h"

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "traffic/balance/affinity_rules.h"
#include "traffic/balance/affinity_table.h"
#include "traffic/flows/drain_probes.h"
#include "traffic/flows/flows.h"
#include "traffic/flows/resets.h"
#include "traffic/plan/diversion.h"
#include "traffic/health/waiting_targets.h"
#include "traffic/net/export_routes.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The pause before a repeated sweep, as in a drain. Such sweeps take at most a tenth of a core. */
#define REPEAT_MS           250
#define REPEAT_PAUSE_FACTOR 9

/* The longest pause of SWEEPER_UNANSWERED. It must delete a flow before the SYN is repeated. */
#define UNANSWERED_PAUSE_MAX_MS 500

/* Targets often fail in quick succession. So the sweeps of SWEEPER_CLOSING may follow each other
 * for this long without a pause. */
#define CLOSING_BURST_MS 3000

/* The delay of an urgent sweep. A sweep takes milliseconds of CPU time, and must not hold up the
 * announcement of a new address or its first connections. */
#define START_DELAY_MS 8

/* The delay and the shortest period of SWEEP_LATER. Such a sweep serves clients that repeat their
 * SYN, which they do at most once a second. */
#define LATER_DELAY_MS  250
#define LATER_PERIOD_MS 1000

#define NEVER_MS UINT64_MAX

/* The pending work for one address. The task stays while the service has inactive backends, to
 * remember which were reported as drained, and while the address has affinity entries. */
struct task {
    struct hash_entry entry;
    struct ip address;
    const struct plan *plan;
    bool is_held;
    bool is_due;
    bool repeats;   /* Sweep again and again: a target that answers no probes still gets clients. */
    bool is_urgent; /* Sweep after START_DELAY_MS, even if a later change needs only SWEEP_LATER. */
    bool is_taken_over;
    bool is_lost;
    bool is_paused;
    bool has_entries;           /* The affinity table may have entries of the address. */
    struct drain_probes probes; /* The worker thread owns PROBES while it sweeps the address. */
    size_t n_backends;
    bool *is_awaited;  /* For each backend: inactive, and not yet reported as drained. */
    struct item *item; /* The task's copy in the running sweep. NULL: none, or an outdated one. */
};

/* The worker thread's copy of a task, for one sweep. */
struct item {
    struct ip address; /* Must be first: bsearch() takes the struct for an address. */
    const struct plan *plan;
    bool is_held;
    bool is_taken_over;
    bool is_lost;
    struct drain_probes *probes; /* Borrowed from the task. NULL unless SWEEPER_GENERAL. */
    bool *is_busy;               /* For each backend: the sweep has found it still in use. */
    atomic_bool is_outdated;
};

struct sweeper {
    struct sweeper_options options;
    struct hash_table tasks;
    uv_timer_t timer;
    uint64_t rested_ms;   /* The loop's time before which no sweep starts. */
    uint64_t news_ms;     /* The deadline for a sweep after a change. NEVER_MS: no change waits. */
    uint64_t later_ms;    /* When the next sweep for SWEEP_LATER is due, or the last one was. */
    uint64_t affinity_ms; /* The time of the next sweep of the affinity table. */
    bool has_failed;

    /* During a sweep, the worker thread owns the members up to ERROR, except items' is_outdated. */
    bool is_running;
    uv_work_t work;
    uint64_t start_ms;
    struct item *items; /* Ordered by address. */
    size_t n_items;
    struct ifaddrs *own_addresses;
    bool has_affinity; /* This sweep also covers the affinity table, for all listen addresses. */
    struct affinity_sweep affinity;
    uint32_t probe_period_s;
    uint64_t cost_ms;       /* The CPU time of the sweep. */
    struct buffer ended;    /* Of struct flow: the connections to reset or to probe. */
    struct buffer diverted; /* Of struct flow: deleted so that the client tries another target. */
    struct error error;

    void (*closed)(void *data); /* Not NULL after sweeper_close(). */
    void *closed_data;
};

static void start_sweep(uv_timer_t *timer);

int sweeper_open(const struct sweeper_options *options, struct sweeper **ret_sweeper,
                 struct error *error)
{
    struct sweeper *sweeper = calloc(1, sizeof(*sweeper));

    if (sweeper == NULL) {
        return error_no_memory(error);
    }
    sweeper->options = *options;
    sweeper->news_ms = NEVER_MS;
    sweeper->affinity_ms = NEVER_MS;
    uv_timer_init(options->loop, &sweeper->timer);
    sweeper->timer.data = sweeper;
    sweeper->work.data = sweeper;
    *ret_sweeper = sweeper;
    return ERROR_NONE;
}

static struct task *find_task(const struct sweeper *sweeper, const struct ip *address)
{
    return hash_table_object(hash_table_find(&sweeper->tasks, address, sizeof(*address)),
                             struct task, entry);
}

static void outdate(struct task *task)
{
    if (task->item != NULL) {
        atomic_store(&task->item->is_outdated, true);
        task->item = NULL;
    }
}

static void remove_task(struct sweeper *sweeper, struct task *task)
{
    outdate(task);
    hash_table_remove(&sweeper->tasks, &task->entry);
    plan_unref(task->plan);
    drain_probes_close(&task->probes);
    free(task->is_awaited);
    free(task);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct sweeper *sweeper = handle->data;
    void (*closed)(void *data) = sweeper->closed;
    void *data = sweeper->closed_data;

    HASH_TABLE_FOR_EACH_SAFE(struct task, task, &sweeper->tasks, entry) {
        remove_task(sweeper, task);
    }
    hash_table_close(&sweeper->tasks);
    free(sweeper);
    closed(data);
}

void sweeper_close(struct sweeper *sweeper, void (*closed)(void *data), void *data)
{
    assert(closed != NULL);
    sweeper->closed = closed;
    sweeper->closed_data = data;
    if (!sweeper->is_running) {
        uv_close((uv_handle_t *)&sweeper->timer, on_timer_closed);
    }
}

void sweeper_pause(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    if (task != NULL) {
        task->is_paused = true;
        outdate(task);
    }
}

/* Sets the timer for the next sweep: after DELAY_MS, or at the deadline for new changes (NEWS_MS)
 * if that is sooner. The pause after the last sweep (RESTED_MS) is always kept. */
static void schedule(struct sweeper *sweeper, uint64_t delay_ms)
{
    uint64_t now_ms = uv_now(sweeper->options.loop);
    uint64_t due_ms = MAX(MIN(now_ms + delay_ms, sweeper->news_ms), sweeper->rested_ms);

    if (!sweeper->is_running) {
        uv_timer_start(&sweeper->timer, start_sweep, due_ms > now_ms ? due_ms - now_ms : 0, 0);
    }
}

static void note_news(struct sweeper *sweeper, uint64_t delay_ms)
{
    uint64_t due_ms = uv_now(sweeper->options.loop) + delay_ms;

    if (due_ms < sweeper->news_ms) {
        sweeper->news_ms = due_ms;
        schedule(sweeper, delay_ms);
    }
}

static uint64_t plan_later_sweep(struct sweeper *sweeper)
{
    uint64_t now_ms = uv_now(sweeper->options.loop);

    if (sweeper->later_ms <= now_ms) {
        sweeper->later_ms = MAX(now_ms + LATER_DELAY_MS, sweeper->later_ms + LATER_PERIOD_MS);
    }
    return sweeper->later_ms - now_ms;
}

/* Returns which backends of PLAN are inactive, and not yet reported as drained. NULL: no memory. */
static bool *new_awaited(const struct task *task, const struct plan *plan, size_t n_backends)
{
    bool *is_awaited = calloc(n_backends + 1, sizeof(*is_awaited));
    bool is_same;

    if (is_awaited == NULL || n_backends == 0) {
        return is_awaited;
    }
    is_same =
        task != NULL && task->n_backends == n_backends && task->plan->version == plan->version;
    for (size_t i = 0; i < plan->service->n_ports; i++) {
        const struct service_port *port = &plan->service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            size_t backend = port->targets[j].backend;

            if (port->targets[j].state != TARGET_ACTIVE) {
                is_awaited[backend] = !is_same || task->is_awaited[backend];
            }
        }
    }
    return is_awaited;
}

static bool makes_entries(const struct plan *plan, bool is_held)
{
    return is_held && plan->service->affinity_timeout_s != 0;
}

int sweeper_resume(struct sweeper *sweeper, const struct ip *address, const struct plan *plan,
                   bool is_held, enum sweep_need need, struct error *error)
{
    struct task *task = find_task(sweeper, address);
    const enum sweeper_job job = sweeper->options.job;
    size_t n_backends = is_held && job == SWEEPER_GENERAL ? nat_count_backends(plan->service) : 0;
    const bool has_entries = job == SWEEPER_GENERAL && makes_entries(plan, is_held);
    bool *is_awaited;

    if (task == NULL && need == SWEEP_NONE && n_backends == 0 && !has_entries) {
        return ERROR_NONE;
    }
    is_awaited = new_awaited(task, plan, n_backends);
    if (is_awaited != NULL && task == NULL) {
        task = calloc(1, sizeof(*task));
        if (task != NULL) {
            task->address = *address;
            hash_table_add(&sweeper->tasks, &task->entry, &task->address, sizeof(task->address));
        }
    }
    if (is_awaited == NULL || task == NULL) {
        free(is_awaited);
        return error_no_memory(error);
    }
    outdate(task);
    free(task->is_awaited);
    plan_ref(plan);
    plan_unref(task->plan);
    task->plan = plan;
    task->is_held = is_held;
    task->is_due = true;
    task->repeats = is_held && job == SWEEPER_UNANSWERED && diversion_leaves_any(plan);
    task->is_urgent |= need == SWEEP_URGENT || n_backends > 0;
    task->is_paused = false;
    task->has_entries |= has_entries;
    task->n_backends = n_backends;
    task->is_awaited = is_awaited;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the hash table owns TASK. */
    note_news(sweeper, task->is_urgent ? START_DELAY_MS : plan_later_sweep(sweeper));
    return ERROR_NONE;
}

void sweeper_note_takeover(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    assert(task != NULL);
    task->is_taken_over = true;
}

void sweeper_note_loss(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    assert(task != NULL);
    task->is_lost = true;
}

static bool is_own_address(const struct sweeper *sweeper, const struct ip *ip)
{
    for (const struct ifaddrs *own = sweeper->own_addresses; own != NULL; own = own->ifa_next) {
        const struct sockaddr_in *ipv4 = (const void *)own->ifa_addr;
        const struct sockaddr_in6 *ipv6 = (const void *)own->ifa_addr;
        int family = own->ifa_addr == NULL ? AF_UNSPEC : own->ifa_addr->sa_family;

        if ((family == AF_INET && ip->family == 4 && memcmp(&ipv4->sin_addr, ip->bytes, 4) == 0) ||
            (family == AF_INET6 && ip->family == 6 &&
             memcmp(&ipv6->sin6_addr, ip->bytes, 16) == 0)) {
            return true;
        }
    }
    return ip_compare(ip, &export_routes_source) == 0; /* Local clients may use this source, too. */
}

static bool service_keeps_flow(struct sweeper *sweeper, const struct item *item, struct flow flow)
{
    const struct plan *plan = item->plan;

    if (item->probes != NULL &&
        drain_probes_visit(item->probes, plan == NULL ? NULL : plan->service, &flow,
                           clock_monotonic_us() / 1000, sweeper->probe_period_s, &sweeper->ended)) {
        flow.is_open = false; /* The client has vanished: keep the flow, but let the drain end. */
    }
    flow.is_admitted =
        plan != NULL && nat_admits_own_clients(plan) && is_own_address(sweeper, &flow.client);
    if (!nat_keeps_flow(plan, &flow, item->is_busy)) {
        return false;
    }
    if (sweeper->has_affinity) {
        affinity_sweep_add_flow(&sweeper->affinity, (size_t)(item - sweeper->items), &flow);
    }
    return true;
}

/* True: the target's replies go to a SNAT address that this node lacks, so FLOW can't work. The
 * address has left the source pool or this node, or conntrackd copied FLOW from another node. */
static bool is_from_other_node(const struct sweeper *sweeper, const struct item *item,
                               const struct flow *flow)
{
    const struct plan *plan = item->plan;

    /* With traffic.source=client, keep the flow: another program's SNAT may have set its source.
     * The exception is a record that once had a source pool, whose addresses old flows may have. */
    if (plan == NULL || !flow->is_translated ||
        (plan->service->source == SOURCE_CLIENT && !plan->node.source_pool.was_unset)) {
        return false;
    }
    if (service_find_source(plan->service, &flow->source) != NULL) {
        return plan->node.source_pool.is_elsewhere;
    }
    return ip_compare(&flow->source, &flow->address) != 0 &&
           ip_compare(&flow->source, &flow->client) != 0 && !is_own_address(sweeper, &flow->source);
}

static bool is_taken_over(const struct sweeper *sweeper, const struct ip *address)
{
    const struct item *item = bsearch(address, sweeper->items, sweeper->n_items,
                                      sizeof(*sweeper->items), ip_compare_leading);

    return item != NULL && item->is_taken_over && !atomic_load(&item->is_outdated);
}

/* True: stop checking FLOW's sequence numbers, which are stale after another node has served it. */
static bool loosens_flow(void *data, const struct flow *flow)
{
    return flow->is_translated && flow->is_open && is_taken_over(data, &flow->address);
}

/* False: the sweep deletes FLOW. Runs in the worker thread, which has a copy of each address' plan
 * in a struct item. The loop marks that copy as outdated before it changes the address' rules. The
 * sweep then keeps the address' flows, because the old plan could reject those of the new rules. */
static bool keeps_flow(void *data, const struct flow *flow)
{
    struct sweeper *sweeper = data;
    struct item *item = bsearch(&flow->address, sweeper->items, sweeper->n_items,
                                sizeof(*sweeper->items), ip_compare_leading);

    if (item == NULL && !flow->is_translated && is_taken_over(sweeper, &flow->client)) {
        /* FLOW comes from a listen address, so it tracks the replies of a backend on this node.
         * This node has just taken that address over, which makes FLOW stale, so delete it. */
        return false;
    }
    if (item == NULL || atomic_load(&item->is_outdated)) {
        return true;
    }
    if (sweeper->options.job == SWEEPER_CLOSING && flow->protocol == IPPROTO_TCP &&
        !flow->is_open) {
        /* Leave closed flows to SWEEPER_GENERAL: deleting so many would delay this urgent sweep. */
        return true;
    }
    if (item->plan != NULL && !item->is_held) {
        return !flow->is_translated ||
               (!is_own_address(sweeper, &flow->client) && !nat_supersedes_flow(item->plan, flow));
    }
    if (nat_diverts_flow(item->plan, flow)) {
        if (!flow->is_trial) {
            buffer_append(&sweeper->diverted, flow, sizeof(*flow));
        }
        return false;
    }
    if (!(item->is_lost && !is_own_address(sweeper, &flow->client)) &&
        !is_from_other_node(sweeper, item, flow) && service_keeps_flow(sweeper, item, *flow)) {
        return true;
    }
    if (flow->protocol == IPPROTO_TCP && flow->is_translated && flow->is_open &&
        !flow->is_opening) {
        buffer_append(&sweeper->ended, flow, sizeof(*flow));
    }
    return false;
}

static void report_diverted(struct sweeper *sweeper)
{
    const struct flow *flows = (const void *)sweeper->diverted.data;

    for (size_t i = 0; i < sweeper->diverted.size / sizeof *flows && sweeper->closed == NULL; i++) {
        sweeper->options.on_diverted(sweeper->options.data, &flows[i]);
    }
    buffer_close(&sweeper->diverted);
}

/* Resets or probes the ENDED connections. A failure is logged, and not returned for a retry,
 * because another sweep wouldn't find the deleted flows again. */
static void reset_ended(struct buffer *ended)
{
    struct error error;
    int code = buffer_failed(ended) ? error_no_memory(&error)
                                    : resets_provoke((const void *)ended->data,
                                                     ended->size / sizeof(struct flow), &error);

    if (code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't reset the connections of a backend",
                  LOG_TEXT("error", error.message));
    }
    buffer_close(ended);
}

static int sweep_unanswered(struct sweeper *sweeper)
{
    struct buffer listed = {0};
    int code = waiting_targets_list_unanswered(&listed, &sweeper->error);
    struct flow *keys = (void *)listed.data;
    size_t n_keys = 0;

    for (size_t i = 0; code == ERROR_NONE && i < listed.size / sizeof(*keys); i++) {
        if (bsearch(&keys[i].address, sweeper->items, sweeper->n_items, sizeof(*sweeper->items),
                    ip_compare_leading) != NULL) {
            keys[n_keys++] = keys[i];
        }
    }
    if (n_keys > 0) {
        code = flows_filter_some(keys, n_keys, keeps_flow, sweeper, &sweeper->error);
    }
    buffer_close(&listed);
    return code;
}

/* Returns the seconds between drain probes. A lower tcp_keepalive_intvl shortens the period. */
static uint32_t read_probe_period(void)
{
    const long period_s = sysctl_read("ipv4/tcp_keepalive_intvl");

    return period_s > 0 ? (uint32_t)MIN(period_s, DRAIN_PROBES_PERIOD_S) : DRAIN_PROBES_PERIOD_S;
}

/* Sweeps ITEMS in the worker thread. If this node has just taken an address over, all flows are
 * dumped, because keeps_flow() must also see those that have the address as their source. */
static int sweep_addresses(struct sweeper *sweeper)
{
    struct flows_scope scope = {0};
    int code;

    for (size_t i = 0; i < sweeper->n_items; i++) {
        flows_scope_add(&scope, &sweeper->items[i].address);
        scope.has_all |= sweeper->items[i].is_taken_over;
    }
    sweeper->probe_period_s = read_probe_period();
    code = flows_sweep(&scope, keeps_flow, loosens_flow, sweeper, &sweeper->error);
    for (size_t i = 0; i < sweeper->n_items; i++) {
        struct item *item = &sweeper->items[i];

        if (item->probes != NULL) {
            drain_probes_finish(item->probes,
                                code == ERROR_NONE && !atomic_load(&item->is_outdated));
        }
    }
    return code;
}

/* Sweeps the flows and the affinity table. The affinity entries are read before the flows, so that
 * the dump has the flow of each entry, even of one that was made just now. */
static int sweep_with_affinity(struct sweeper *sweeper)
{
    struct affinity_sweep *sweep = &sweeper->affinity;
    struct error *error = &sweeper->error;
    int code;

    *sweep = (struct affinity_sweep){.table_size = AFFINITY_TABLE_SIZE};
    for (size_t i = 0; i < sweeper->n_items; i++) {
        const struct item *item = &sweeper->items[i];

        affinity_sweep_add_address(sweep, &item->address, item->is_held ? item->plan : NULL,
                                   item->is_busy);
    }
    code = affinity_table_read(sweep, error);
    code = code != ERROR_NONE ? code : sweep_addresses(sweeper);
    for (size_t i = 0; i < sweeper->n_items; i++) {
        if (atomic_load(&sweeper->items[i].is_outdated)) {
            affinity_sweep_skip(sweep, i);
        }
    }
    code = code != ERROR_NONE ? code : affinity_sweep_decide(sweep, error);
    code = code != ERROR_NONE ? code : affinity_table_write(sweep, sweeper->options.loader, error);
    affinity_sweep_close(sweep);
    return code;
}

static void run_sweep(uv_work_t *work)
{
    struct sweeper *sweeper = work->data;
    const uint64_t start_us = clock_thread_cpu_us();
    int code;

    if (getifaddrs(&sweeper->own_addresses) != 0) {
        error_errno(&sweeper->error, ERROR_IO, errno, "Can't list the addresses of this machine");
        return;
    }
    if (sweeper->options.job == SWEEPER_UNANSWERED) {
        code = sweep_unanswered(sweeper);
    } else {
        code = sweeper->has_affinity ? sweep_with_affinity(sweeper) : sweep_addresses(sweeper);
    }
    if (code != ERROR_NONE) {
        error_prefix(&sweeper->error, "Connection tracking: ");
    }
    freeifaddrs(sweeper->own_addresses);
    reset_ended(&sweeper->ended);
    sweeper->cost_ms = (clock_thread_cpu_us() - start_us) / 1000;
}

static void finish_task(struct sweeper *sweeper, struct task *task, const struct item *item)
{
    assert(task->plan != NULL || (!task->is_held && task->n_backends == 0));
    task->is_due = task->repeats;
    task->is_urgent = false;
    task->is_taken_over = false;
    task->is_lost = false;
    if (sweeper->options.job == SWEEPER_CLOSING && sweeper->closed == NULL && task->plan != NULL &&
        task->plan->node.switch_number != 0) {
        sweeper->options.on_switched(sweeper->options.data, &task->address,
                                     task->plan->node.switch_number);
    }
    for (size_t i = 0; i < task->n_backends && sweeper->closed == NULL; i++) {
        if (task->is_awaited[i] && item->is_busy[i]) {
            task->is_due = true;
        } else if (task->is_awaited[i] && !task->is_paused) {
            task->is_awaited[i] = false;
            sweeper->options.on_drained(sweeper->options.data, &task->address, task->plan->version,
                                        i);
        }
    }
    task->has_entries = task->has_entries && makes_entries(task->plan, task->is_held);
    if (task->has_entries) {
        sweeper->affinity_ms =
            MIN(sweeper->affinity_ms, sweeper->start_ms + affinity_sweep_period_ms(task->plan));
    } else if (task->n_backends == 0 && !task->repeats) {
        remove_task(sweeper, task);
    }
}

/* Sets the pause after a sweep, so that constant changes leave the sweeper idle half the time. */
static void plan_rest(struct sweeper *sweeper, uint64_t duration_ms)
{
    const uint64_t burst_ms = sweeper->options.job == SWEEPER_CLOSING ? CLOSING_BURST_MS : 0;
    const uint64_t earliest_ms = sweeper->start_ms - MIN(burst_ms, sweeper->start_ms);

    sweeper->rested_ms = MAX(sweeper->rested_ms, earliest_ms) + 2 * duration_ms;
}

static void finish_sweep(uv_work_t *work, int status)
{
    struct sweeper *sweeper = work->data;
    uint64_t duration_ms = uv_now(sweeper->options.loop) - sweeper->start_ms;
    uint64_t pause_ms = REPEAT_MS + REPEAT_PAUSE_FACTOR * sweeper->cost_ms;
    bool has_failed = sweeper->error.code != ERROR_NONE;

    assert(status == 0);
    if (has_failed && !sweeper->has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't delete flows; trying again",
                  LOG_TEXT("error", sweeper->error.message));
    }
    sweeper->has_failed = has_failed;
    for (size_t i = 0; i < sweeper->n_items; i++) {
        struct item *item = &sweeper->items[i];
        struct task *task = find_task(sweeper, &item->address);

        if (task != NULL && task->item == item) {
            task->item = NULL;
            if (!has_failed) {
                finish_task(sweeper, task, item);
            }
        }
        plan_unref(item->plan);
        free(item->is_busy);
    }
    report_diverted(sweeper);
    free(sweeper->items);
    sweeper->items = NULL;
    sweeper->n_items = 0;
    sweeper->is_running = false;
    if (sweeper->closed != NULL) {
        uv_close((uv_handle_t *)&sweeper->timer, on_timer_closed);
        return;
    }
    plan_rest(sweeper, duration_ms);
    schedule(sweeper, sweeper->options.job == SWEEPER_UNANSWERED
                          ? MIN(pause_ms, UNANSWERED_PAUSE_MAX_MS)
                          : pause_ms);
}

/* Copies the due tasks to ITEMS. False: out of memory, and some due tasks have no item. */
static bool make_items(struct sweeper *sweeper)
{
    sweeper->items = calloc(sweeper->tasks.n_entries + 1, sizeof(*sweeper->items));
    if (sweeper->items == NULL) {
        return false;
    }
    HASH_TABLE_FOR_EACH(struct task, task, &sweeper->tasks, entry) {
        struct item *item = &sweeper->items[sweeper->n_items];
        size_t n_backends;

        if (!task->is_due || task->is_paused) {
            continue;
        }
        n_backends = task->is_held ? nat_count_backends(task->plan->service) : 0;
        item->is_busy = calloc(n_backends + 1, sizeof(*item->is_busy));
        if (item->is_busy == NULL) {
            return false;
        }
        item->address = task->address;
        item->plan = plan_ref(task->plan);
        item->is_held = task->is_held;
        item->is_lost = task->is_lost;
        item->probes = sweeper->options.job == SWEEPER_GENERAL ? &task->probes : NULL;
        item->is_taken_over = task->is_taken_over && task->is_held;
        sweeper->n_items++;
    }
    return true;
}

/* Decides whether this sweep also cleans the affinity table. If so, the sweep must cover every
 * listen address that has entries in that table. */
static void plan_affinity(struct sweeper *sweeper)
{
    sweeper->has_affinity = uv_now(sweeper->options.loop) >= sweeper->affinity_ms;
    HASH_TABLE_FOR_EACH(struct task, task, &sweeper->tasks, entry) {
        sweeper->has_affinity |= task->has_entries && task->is_due && !task->is_paused;
    }
    if (sweeper->has_affinity) {
        sweeper->affinity_ms = NEVER_MS;
        HASH_TABLE_FOR_EACH(struct task, task, &sweeper->tasks, entry) {
            task->is_due |= task->has_entries;
        }
    }
}

static void start_sweep(uv_timer_t *timer)
{
    struct sweeper *sweeper = timer->data;
    bool is_complete;

    plan_affinity(sweeper);
    is_complete = make_items(sweeper);
    sweeper->news_ms = NEVER_MS;
    if (sweeper->n_items == 0) {
        free(sweeper->items);
        sweeper->items = NULL;
        if (!is_complete) {
            schedule(sweeper, REPEAT_MS);
        } else if (sweeper->affinity_ms != NEVER_MS) {
            schedule(sweeper, sweeper->affinity_ms - uv_now(sweeper->options.loop));
        }
        return;
    }
    qsort(sweeper->items, sweeper->n_items, sizeof(*sweeper->items), ip_compare_leading);
    for (size_t i = 0; i < sweeper->n_items; i++) {
        find_task(sweeper, &sweeper->items[i].address)->item = &sweeper->items[i];
    }
    error_clear(&sweeper->error);
    sweeper->start_ms = uv_now(sweeper->options.loop);
    sweeper->is_running = true;
    uv_queue_work(sweeper->options.loop, &sweeper->work, run_sweep, finish_sweep);
}
