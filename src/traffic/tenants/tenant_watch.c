#include "traffic/tenants/tenant_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/flows/flows.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <stdlib.h>

#define TICK_MS 200

/* After counting flows, wait this many times the CPU time taken, unless the table fills fast. */
#define REST_FACTOR 9

#define TRIMMED_PART 8

/* Which flows of an address a pass over the conntrack table deletes. */
enum trimming {
    TRIM_NONE,
    TRIM_CLOSED,
    TRIM_OPEN /* All closed flows, and one in TRIMMED_PART of the open flows. */
};

struct counted {
    struct ip address; /* Must be first, for ip_compare_leading(). */
    uint64_t tenant;
    size_t n_open; /* N_OPEN and N_CLOSED count the flows that the last pass has kept. */
    size_t n_closed;
    enum trimming trimming;
};

static void on_tick(uv_timer_t *timer);

static size_t count_addresses(const struct tenant_watch *watch)
{
    return watch->addresses.size / sizeof(struct counted);
}

static bool is_trimmed(struct tenant_watch *watch, enum trimming trimming, const struct flow *flow)
{
    if (!flow->is_open) {
        return trimming != TRIM_NONE;
    }
    return trimming == TRIM_OPEN && ++watch->n_candidates % TRIMMED_PART == 0;
}

static bool keeps_flow(void *data, const struct flow *flow)
{
    struct tenant_watch *watch = data;
    struct counted *counted =
        flow->is_assured && flow->is_translated
            ? bsearch(&flow->address, watch->addresses.data, count_addresses(watch),
                      sizeof *counted, ip_compare_leading)
            : NULL;

    if (counted != NULL) {
        if (is_trimmed(watch, counted->trimming, flow)) {
            watch->n_deleted++;
            return false;
        }
        counted->n_open += flow->is_open;
        counted->n_closed += !flow->is_open;
    }
    watch->n_assured += flow->is_assured;
    return true;
}

/* Counts all flows, and deletes those that plan_trimming() chose. Fails as flows_filter() does. */
static int run_pass(struct tenant_watch *watch)
{
    struct counted *all = (void *)watch->addresses.data;

    for (size_t i = 0; i < count_addresses(watch); i++) {
        all[i].n_open = all[i].n_closed = 0;
    }
    watch->n_assured = 0;
    return flows_filter(keeps_flow, watch, &watch->error);
}

static void count_tenants(const struct tenant_watch *watch, struct usage_counts *out)
{
    const struct counted *all = (const void *)watch->addresses.data;

    for (size_t i = 0; i < count_addresses(watch); i++) {
        usage_counts_add(out, all[i].tenant, all[i].n_open + all[i].n_closed);
    }
}

/* Returns the tenant with the most flows, or 0 if no tenant has more than N_FLOWS. */
static uint64_t find_largest(const struct tenant_watch *watch, size_t n_flows)
{
    struct usage_counts counts = {0};
    uint64_t largest = 0;

    count_tenants(watch, &counts);
    HASH_TABLE_FOR_EACH(const struct usage_counts_item, i, &counts.table, entry) {
        if (i->n > n_flows) {
            n_flows = i->n;
            largest = i->key;
        }
    }
    usage_counts_close(&counts);
    return largest;
}

/* Chooses the flows that the next pass deletes. False: no flow needs to be deleted. */
static bool plan_trimming(struct tenant_watch *watch)
{
    struct counted *all = (void *)watch->addresses.data;
    const size_t reserve = watch->table_size / USAGE_COUNTS_QUOTAS;
    const size_t n_usable = watch->table_size - reserve;
    const uint64_t tenant = watch->n_assured > n_usable ? find_largest(watch, reserve) : 0;
    size_t n_open = 0;
    size_t n_closed = 0;
    size_t n_in_use = 0;
    bool needs_open;

    for (size_t i = 0; i < count_addresses(watch); i++) {
        if (all[i].tenant == tenant) {
            n_open += all[i].n_open;
            n_closed += all[i].n_closed;
            n_in_use += all[i].n_open > 0;
        }
    }
    needs_open = watch->n_assured - n_closed > n_usable && n_open > reserve;
    for (size_t i = 0; i < count_addresses(watch); i++) {
        if (all[i].tenant == tenant) {
            /* Spare the open flows of an address with under half the tenant's mean per address. */
            const bool is_quiet = 2 * all[i].n_open * n_in_use < n_open;

            all[i].trimming = needs_open && !is_quiet ? TRIM_OPEN : TRIM_CLOSED;
        }
    }
    return tenant != 0;
}

static void count_flows(uv_work_t *work)
{
    struct tenant_watch *watch = work->data;
    const uint64_t start_us = clock_thread_cpu_us();
    int code;

    qsort(watch->addresses.data, count_addresses(watch), sizeof(struct counted),
          ip_compare_leading);
    code = run_pass(watch);
    if (code == ERROR_NONE && plan_trimming(watch)) {
        code = run_pass(watch);
    }
    assert(code == (int)watch->error.code);
    watch->cost_ms = (clock_thread_cpu_us() - start_us) / 1000;
}

static void take_counts(struct tenant_watch *watch)
{
    struct usage_counts counts = {0};

    count_tenants(watch, &counts);
    tenants_judge(watch->tenants, BOUND_FLOWS, &counts, watch->table_size, watch->n_assured);
    usage_counts_close(&counts);
}

static void log_count(struct tenant_watch *watch)
{
    const bool has_failed = watch->error.code != ERROR_NONE;

    if (has_failed && !watch->has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't count the flows of tenants",
                  LOG_TEXT("error", watch->error.message));
    }
    if (watch->n_deleted > 0) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "The table of flows is almost full; deleting flows of a network beyond its quota",
                  LOG_INTEGER("deleted", watch->n_deleted));
    }
    watch->has_failed = has_failed;
}

static void finish_count(uv_work_t *work, int status)
{
    struct tenant_watch *watch = work->data;

    assert(status == 0);
    if (watch->vips != NULL) {
        log_count(watch);
        if (watch->error.code == ERROR_NONE) {
            take_counts(watch);
        }
        watch->rested_ms = uv_now(watch->timer.loop) + REST_FACTOR * watch->cost_ms;
        uv_timer_start(&watch->timer, on_tick, TICK_MS, TICK_MS);
    }
    buffer_close(&watch->addresses);
}

static void list_addresses(struct tenant_watch *watch)
{
    HASH_TABLE_FOR_EACH(const struct vip, vip, &watch->vips->table, entry) {
        const uint64_t tenant = vip->health == NULL ? 0 : vip->health->service->tenant;

        if (tenant != 0) {
            const struct counted counted = {.address = vip->address, .tenant = tenant};

            buffer_append(&watch->addresses, &counted, sizeof counted);
        }
    }
    xalloc_check_buffer(&watch->addresses);
}

/* Starts a count if one is due. The conntrack table has room for SIZE flows, and holds N_FLOWS. */
static void watch_flows(struct tenant_watch *watch, size_t size, size_t n_flows)
{
    const bool has_over_limit = watch->tenants->at[BOUND_FLOWS].table.n_entries > 0;
    const bool is_urgent = n_flows >= watch->alarming_flows || watch->n_deleted > 0;

    if (!has_over_limit && n_flows <= size / 2) {
        watch->alarming_flows = 0;
        return;
    }
    if (!is_urgent && uv_now(watch->timer.loop) < watch->rested_ms) {
        return;
    }
    list_addresses(watch);
    watch->n_deleted = 0;
    if (count_addresses(watch) == 0) {
        tenants_set(watch->tenants, BOUND_FLOWS, &(struct usage_counts){0});
        return;
    }
    watch->alarming_flows = n_flows + usage_counts_bound(size, n_flows) / 4;
    watch->table_size = size;
    error_clear(&watch->error);
    uv_timer_stop(&watch->timer);
    uv_queue_work(watch->timer.loop, &watch->work, count_flows, finish_count);
}

static void on_tick(uv_timer_t *timer)
{
    struct tenant_watch *watch = timer->data;
    struct usage_counts behind = {0};

    prober_find_behind(watch->vips->prober, &behind);
    tenants_set(watch->tenants, BOUND_PROBES, &behind);
    if (watch->vips->catalog.n_tenants > 0) {
        const long size = sysctl_read("netfilter/nf_conntrack_max");
        const long n_flows = sysctl_read("netfilter/nf_conntrack_count");

        /* nf_conntrack_max=0 means no limit. */
        if (size > 0 && n_flows >= 0) {
            watch_flows(watch, (size_t)size, (size_t)n_flows);
            return;
        }
    }
    tenants_set(watch->tenants, BOUND_FLOWS, &(struct usage_counts){0});
}

void tenant_watch_start(struct tenant_watch *watch, uv_loop_t *loop, const struct vips *vips,
                        struct tenants *tenants)
{
    *watch = (struct tenant_watch){.vips = vips, .tenants = tenants, .work.data = watch};
    uv_timer_init(loop, &watch->timer);
    watch->timer.data = watch;
    uv_timer_start(&watch->timer, on_tick, TICK_MS, TICK_MS);
}

void tenant_watch_stop(struct tenant_watch *watch)
{
    if (watch->vips != NULL) {
        watch->vips = NULL;
        uv_close((uv_handle_t *)&watch->timer, NULL);
    }
}
