#include "traffic/dataplane/forwarding/sweeper.h"

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/xalloc.h"
#include "traffic/dataplane/affinity/affinity_table.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/flows/resets.h"
#include "traffic/dataplane/forwarding/drain_probes.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/dataplane/nat/waiting_targets.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/net/export_routes.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The pause before a repeated sweep, as in a drain. A sweep that can't wait for the reader's budget
 * adds the last one's CPU time, times the factor. */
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
    uint64_t rested_ms;   /* The loop's time before which no sweep starts. */
    uint64_t news_ms;     /* The deadline for a sweep after a change. NEVER_MS: no change waits. */
    uint64_t later_ms;    /* When the next sweep for SWEEP_LATER is due, or the last one was. */
    uint64_t affinity_ms; /* The time of the next sweep of the affinity table. */

    /* During a sweep, the worker thread owns the members below, except the items' is_outdated. */
    struct flow_reader_request request;
    uint64_t start_ms;
    struct item *items; /* Ordered by address. */
    size_t n_items;
    struct ifaddrs *own_addresses;
    bool has_affinity; /* This sweep also covers the affinity table, for all listen addresses. */
    struct affinity_sweep affinity;
    uint32_t probe_period_s;
    struct buffer probed[N_RESET_ENDS]; /* Of struct flow: the connections of draining backends. */
    struct buffer diverted; /* Of struct flow: deleted so that the client tries another target. */
};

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

void sweeper_pause(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    if (task != NULL) {
        task->is_paused = true;
        outdate(task);
    }
}

/* Returns the time until the next sweep: DELAY_MS, or until the deadline for new changes (NEWS_MS)
 * if that is sooner. The pause after the last sweep (RESTED_MS) is always kept. */
static uint64_t get_wait_ms(const struct sweeper *sweeper, uint64_t delay_ms)
{
    uint64_t now_ms = uv_now(sweeper->options.loop);
    uint64_t due_ms = MAX(MIN(now_ms + delay_ms, sweeper->news_ms), sweeper->rested_ms);

    return due_ms > now_ms ? due_ms - now_ms : 0;
}

/* The times are those of flow_reader_submit(). */
static void schedule(struct sweeper *sweeper, uint64_t delay_ms, uint64_t limit_ms)
{
    if (sweeper->request.state != FLOW_READER_RUNNING) {
        flow_reader_submit(sweeper->options.reader, &sweeper->request,
                           get_wait_ms(sweeper, delay_ms), get_wait_ms(sweeper, limit_ms));
    }
}

static void note_news(struct sweeper *sweeper, uint64_t delay_ms)
{
    uint64_t due_ms = uv_now(sweeper->options.loop) + delay_ms;

    if (due_ms < sweeper->news_ms) {
        sweeper->news_ms = due_ms;
        schedule(sweeper, delay_ms, delay_ms);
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

/* Sets IS_AWAITED for the inactive backends of SERVICE. BEFORE, if not NULL, says which of them are
 * not yet reported as drained. */
static void find_awaited(const struct service *service, const bool *before, bool *is_awaited)
{
    for (size_t i = 0; i < service->n_backends; i++) {
        const size_t backend = service->backends[i].index;

        if (service->backends[i].state != TARGET_ACTIVE) {
            is_awaited[backend] = before == NULL || before[backend];
        }
    }
}

/* Returns which backends of PLAN are inactive, and not yet reported as drained. */
static bool *new_awaited(const struct task *task, const struct plan *plan, size_t n_backends)
{
    bool *is_awaited = xcalloc(n_backends + 1, sizeof(*is_awaited));

    if (n_backends > 0) {
        const bool is_same =
            task != NULL && task->n_backends == n_backends && task->plan->version == plan->version;

        find_awaited(plan->service, is_same ? task->is_awaited : NULL, is_awaited);
    }
    return is_awaited;
}

static bool makes_entries(const struct plan *plan, bool is_held)
{
    return is_held && plan->service->affinity_timeout_s != 0;
}

void sweeper_resume(struct sweeper *sweeper, const struct ip *address, const struct plan *plan,
                    bool is_held, enum sweep_need need)
{
    struct task *task = find_task(sweeper, address);
    const enum sweeper_job job = sweeper->options.job;
    size_t n_backends = is_held && job == SWEEPER_GENERAL ? nat_count_backends(plan->service) : 0;
    const bool has_entries = job == SWEEPER_GENERAL && makes_entries(plan, is_held);
    bool *is_awaited;

    if (task == NULL && need == SWEEP_NONE && n_backends == 0 && !has_entries) {
        return;
    }
    is_awaited = new_awaited(task, plan, n_backends);
    if (task == NULL) {
        task = xcalloc(1, sizeof(*task));
        task->address = *address;
        hash_table_add(&sweeper->tasks, &task->entry, &task->address, sizeof(task->address));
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
    note_news(sweeper, task->is_urgent ? START_DELAY_MS : plan_later_sweep(sweeper));
}

void sweeper_restart_drains(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    if (task != NULL && task->n_backends > 0) {
        outdate(task);
        find_awaited(task->plan->service, NULL, task->is_awaited);
        task->is_due = true;
        note_news(sweeper, START_DELAY_MS);
    }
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

void sweeper_cancel_loss(struct sweeper *sweeper, const struct ip *address)
{
    struct task *task = find_task(sweeper, address);

    if (task != NULL) {
        task->is_lost = false;
    }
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
                           clock_monotonic_us() / 1000, sweeper->probe_period_s, sweeper->probed)) {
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

/* True: FLOW moves with its address of the source pool, and copies.h deletes it after that. */
static bool is_carried(const struct sweeper *sweeper, const struct item *item,
                       const struct flow *flow)
{
    return item->plan != NULL && item->plan->service->keeps_connections &&
           service_find_source(item->plan->service, &flow->source) != NULL &&
           !is_own_address(sweeper, &flow->client);
}

/* True: the address has left SET_HELD between the DNAT and the SNAT of FLOW's first packet, so the
 * target's answers miss this node. If another program of this node has the address now, the client's
 * repeated packets would follow FLOW for minutes. */
static bool has_missed_snat(const struct plan *plan, const struct flow *flow)
{
    return flow->is_unanswered && nat_get_source(plan->service) != SOURCE_CLIENT &&
           ip_compare(&flow->source, &flow->client) == 0;
}

/* Returns the item of ADDRESS in the running sweep, or NULL. */
static struct item *find_item(const struct sweeper *sweeper, const struct ip *address)
{
    return bsearch(address, sweeper->items, sweeper->n_items, sizeof(*sweeper->items),
                   ip_compare_leading);
}

static bool is_taken_over(const struct sweeper *sweeper, const struct ip *address)
{
    const struct item *item = find_item(sweeper, address);

    return item != NULL && item->is_taken_over && !atomic_load(&item->is_outdated);
}

/* Runs in the worker thread, which has a copy of each address' plan in a struct item. The loop marks
 * that copy as outdated before it changes the address' rules. The sweep then keeps the address'
 * flows, because the old plan could reject those of the new rules. */
static enum flow_verdict judge_flow(void *data, const struct flow *flow)
{
    struct sweeper *sweeper = data;
    struct item *item = find_item(sweeper, &flow->address);

    if (item == NULL && !flow->is_translated && is_taken_over(sweeper, &flow->client)) {
        /* FLOW comes from a listen address, so it tracks the replies of a backend on this node.
         * This node has just taken that address over, which makes FLOW stale, so delete it. */
        return FLOWS_DELETE_SILENTLY;
    }
    if (item == NULL || atomic_load(&item->is_outdated)) {
        return FLOWS_KEEP;
    }
    if (sweeper->options.job == SWEEPER_CLOSING && flow->protocol == IPPROTO_TCP &&
        !flow->is_open) {
        /* Leave closed flows to SWEEPER_GENERAL: deleting so many would delay this urgent sweep. */
        return FLOWS_KEEP;
    }
    if (item->plan != NULL && !item->is_held) {
        /* The program that has a staged address may translate it, too, as Docker does. */
        if (item->plan->node.gives_way && !nat_has_target_of(item->plan->service, flow)) {
            return FLOWS_KEEP;
        }
        return flow->is_translated &&
                       (is_own_address(sweeper, &flow->client) ||
                        nat_supersedes_flow(item->plan, flow) || has_missed_snat(item->plan, flow))
                   ? FLOWS_DELETE_SILENTLY
                   : FLOWS_KEEP;
    }
    if (nat_diverts_flow(item->plan, flow)) {
        if (!flow->is_trial) {
            buffer_append(&sweeper->diverted, flow, sizeof(*flow));
        }
        return FLOWS_DELETE_SILENTLY;
    }
    if ((!is_carried(sweeper, item, flow) &&
         ((item->is_lost && (item->plan == NULL || !is_own_address(sweeper, &flow->client))) ||
          is_from_other_node(sweeper, item, flow))) ||
        !service_keeps_flow(sweeper, item, *flow)) {
        return FLOWS_DELETE;
    }
    /* The sequence numbers of FLOW are stale after another node has served it. */
    return item->is_taken_over && flow->is_translated && flow->is_open ? FLOWS_LOOSEN : FLOWS_KEEP;
}

/* Sets the request's keys to the unanswered SYNs of the swept addresses. */
static int list_unanswered(struct sweeper *sweeper, struct error *error)
{
    struct buffer listed = {0};
    int code = waiting_targets_list_unanswered(&listed, error);
    const struct flow *keys = (const void *)listed.data;

    for (size_t i = 0; code == ERROR_NONE && i < listed.size / sizeof(*keys); i++) {
        if (find_item(sweeper, &keys[i].address) != NULL) {
            buffer_append(&sweeper->request.keys, &keys[i], sizeof(*keys));
        }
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

/* The affinity entries are read before the flows, so that the dump has the flow of each entry, even
 * of one that was made just now. */
static int begin_sweep(void *data, struct error *error)
{
    struct sweeper *sweeper = data;

    if (getifaddrs(&sweeper->own_addresses) != 0) {
        return error_errno(error, ERROR_IO, errno, "Can't list the addresses of this machine");
    }
    if (sweeper->options.job == SWEEPER_UNANSWERED) {
        return list_unanswered(sweeper, error);
    }
    sweeper->probe_period_s = read_probe_period();
    sweeper->affinity = (struct affinity_sweep){.table_size = AFFINITY_TABLE_SIZE};
    for (size_t i = 0; sweeper->has_affinity && i < sweeper->n_items; i++) {
        const struct item *item = &sweeper->items[i];

        affinity_sweep_add_address(&sweeper->affinity, &item->address,
                                   item->is_held ? item->plan : NULL, item->is_busy);
        /* affinity_copies.h deletes these entries, once the next holder has them. */
        if (!item->is_held && item->plan != NULL && item->plan->service->affinity_timeout_s != 0) {
            affinity_sweep_skip(&sweeper->affinity, i);
        }
    }
    return sweeper->has_affinity ? affinity_table_read(&sweeper->affinity.entries, error)
                                 : ERROR_NONE;
}

static int end_sweep(void *data, struct error *error)
{
    struct sweeper *sweeper = data;
    int code = (int)error->code;

    resets_flush(&sweeper->probed[RESET_PROBE], RESET_PROBE);
    resets_flush(&sweeper->probed[RESET_PROBE_TARGET], RESET_PROBE_TARGET);
    for (size_t i = 0; i < sweeper->n_items; i++) {
        const bool is_outdated = atomic_load(&sweeper->items[i].is_outdated);

        if (sweeper->items[i].probes != NULL) {
            drain_probes_finish(sweeper->items[i].probes, code == ERROR_NONE && !is_outdated);
        }
        if (code == ERROR_NONE && sweeper->has_affinity && is_outdated) {
            affinity_sweep_skip(&sweeper->affinity, i);
        }
    }
    if (code == ERROR_NONE && sweeper->has_affinity) {
        code = affinity_sweep_decide(&sweeper->affinity, error);
        code = code != ERROR_NONE
                   ? code
                   : affinity_table_write(&sweeper->affinity, sweeper->options.loader, error);
    }
    affinity_sweep_close(&sweeper->affinity);
    sweeper->affinity = (struct affinity_sweep){0};
    freeifaddrs(sweeper->own_addresses);
    sweeper->own_addresses = NULL;
    return code;
}

static void finish_task(struct sweeper *sweeper, struct task *task, const struct item *item)
{
    assert(task->plan != NULL || (!task->is_held && task->n_backends == 0));
    task->is_due = task->repeats;
    task->is_urgent = false;
    task->is_taken_over = false;
    task->is_lost = false;
    if (sweeper->options.job == SWEEPER_CLOSING && task->plan != NULL &&
        task->plan->node.switch_number != 0) {
        sweeper->options.on_switched(sweeper->options.data, &task->address,
                                     task->plan->node.switch_number);
    }
    for (size_t i = 0; i < task->n_backends; i++) {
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

/* Schedules the next sweep. Constant changes leave the sweeper idle half the time. */
static void plan_next_sweep(struct sweeper *sweeper)
{
    const enum sweeper_job job = sweeper->options.job;
    const uint64_t duration_ms = uv_now(sweeper->options.loop) - sweeper->start_ms;
    const uint64_t burst_ms = job == SWEEPER_CLOSING ? CLOSING_BURST_MS : 0;
    const uint64_t earliest_ms = sweeper->start_ms - MIN(burst_ms, sweeper->start_ms);
    uint64_t pause_ms = REPEAT_MS + REPEAT_PAUSE_FACTOR * sweeper->request.cost_ms;

    sweeper->rested_ms = MAX(sweeper->rested_ms, earliest_ms) + 2 * duration_ms;
    if (job == SWEEPER_UNANSWERED) {
        pause_ms = MIN(pause_ms, UNANSWERED_PAUSE_MAX_MS);
    }
    /* Affinity entries expire unless a sweep renews them in time. */
    if (job == SWEEPER_GENERAL && sweeper->affinity_ms == NEVER_MS) {
        schedule(sweeper, REPEAT_MS, FLOW_READER_NO_LIMIT);
    } else {
        schedule(sweeper, pause_ms, pause_ms);
    }
}

static void finish_sweep(void *data, const struct error *error)
{
    struct sweeper *sweeper = data;
    const struct flow *diverted = (const void *)sweeper->diverted.data;
    const bool is_closed = error != NULL && error->code == ERROR_CANCELED;

    for (size_t i = 0; i < sweeper->n_items; i++) {
        struct item *item = &sweeper->items[i];
        struct task *task = find_task(sweeper, &item->address);

        if (task != NULL && task->item == item) {
            task->item = NULL;
            if (error == NULL) {
                finish_task(sweeper, task, item);
            }
        }
        plan_unref(item->plan);
        free(item->is_busy);
    }
    for (size_t i = 0; !is_closed && i < sweeper->diverted.size / sizeof *diverted; i++) {
        sweeper->options.on_diverted(sweeper->options.data, &diverted[i]);
    }
    buffer_close(&sweeper->diverted);
    free(sweeper->items);
    sweeper->items = NULL;
    sweeper->n_items = 0;
    plan_next_sweep(sweeper);
}

/* Copies the due tasks to ITEMS. */
static void make_items(struct sweeper *sweeper)
{
    sweeper->items = xcalloc(sweeper->tasks.n_entries + 1, sizeof(*sweeper->items));
    HASH_TABLE_FOR_EACH(struct task, task, &sweeper->tasks, entry) {
        struct item *item = &sweeper->items[sweeper->n_items];
        size_t n_backends;

        if (!task->is_due || task->is_paused) {
            continue;
        }
        n_backends = task->is_held ? nat_count_backends(task->plan->service) : 0;
        item->is_busy = xcalloc(n_backends + 1, sizeof(*item->is_busy));
        item->address = task->address;
        item->plan = plan_ref(task->plan);
        item->is_held = task->is_held;
        item->is_lost = task->is_lost;
        item->probes = sweeper->options.job == SWEEPER_GENERAL ? &task->probes : NULL;
        item->is_taken_over = task->is_taken_over && task->is_held;
        sweeper->n_items++;
    }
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

static bool start_sweep(void *data)
{
    struct sweeper *sweeper = data;
    const uint64_t now_ms = uv_now(sweeper->options.loop);
    struct flows_scope *scope = &sweeper->request.scope;

    plan_affinity(sweeper);
    make_items(sweeper);
    sweeper->news_ms = NEVER_MS;
    if (sweeper->n_items == 0) {
        free(sweeper->items);
        sweeper->items = NULL;
        if (sweeper->affinity_ms != NEVER_MS) {
            schedule(sweeper, sweeper->affinity_ms - now_ms, sweeper->affinity_ms - now_ms);
        }
        return false;
    }
    qsort(sweeper->items, sweeper->n_items, sizeof(*sweeper->items), ip_compare_leading);
    *scope = (struct flows_scope){0};
    for (size_t i = 0; i < sweeper->n_items; i++) {
        find_task(sweeper, &sweeper->items[i].address)->item = &sweeper->items[i];
        if (sweeper->options.job != SWEEPER_UNANSWERED) {
            flows_scope_add(scope, &sweeper->items[i].address);
            /* After a takeover, judge_flow() must also see the flows that come from the address. */
            scope->has_all |= sweeper->items[i].is_taken_over;
        }
    }
    sweeper->start_ms = now_ms;
    return true;
}

struct sweeper *sweeper_new(const struct sweeper_options *options)
{
    static const enum flow_thread threads[] = {[SWEEPER_GENERAL] = FLOW_THREAD_GENERAL,
                                               [SWEEPER_UNANSWERED] = FLOW_THREAD_LOOKUPS,
                                               [SWEEPER_CLOSING] = FLOW_THREAD_URGENT};
    struct sweeper *sweeper = xcalloc(1, sizeof(*sweeper));

    sweeper->options = *options;
    sweeper->news_ms = NEVER_MS;
    sweeper->affinity_ms = NEVER_MS;
    sweeper->request = (struct flow_reader_request){.data = sweeper,
                                                    .thread = threads[options->job],
                                                    .failure = "Can't delete flows; trying again",
                                                    .start = start_sweep,
                                                    .before = begin_sweep,
                                                    .visit = judge_flow,
                                                    .after = end_sweep,
                                                    .done = finish_sweep};
    return sweeper;
}

void sweeper_free(struct sweeper *sweeper)
{
    if (sweeper == NULL) {
        return;
    }
    HASH_TABLE_FOR_EACH_SAFE(struct task, task, &sweeper->tasks, entry) {
        remove_task(sweeper, task);
    }
    hash_table_close(&sweeper->tasks);
    free(sweeper);
}
