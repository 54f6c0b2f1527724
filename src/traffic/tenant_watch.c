#include "traffic/tenant_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/kernel/flows.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <stdlib.h>

#define TICK_MS 200

/* Counts take at most a tenth of a core, unless the table is filling up. */
#define REST_FACTOR 9

#define TRIMMED_PART 8

struct counted {
    struct ip address; /* First, for compare(). */
    uint64_t tenant;
    size_t n_seen;
    size_t n_deleted;
    bool is_trimmed;
};

static void on_tick(uv_timer_t *timer);

static int compare(const void *a, const void *b)
{
    return ip_compare(a, b);
}

static size_t count_addresses(const struct tenant_watch *watch)
{
    return watch->addresses.size / sizeof(struct counted);
}

static bool keeps_flow(void *data, const struct flow *flow)
{
    struct tenant_watch *watch = data;
    struct counted *counted = flow->is_assured && flow->is_translated
                                  ? bsearch(&flow->address, watch->addresses.data,
                                            count_addresses(watch), sizeof *counted, compare)
                                  : NULL;

    if (counted != NULL && counted->n_seen++ % TRIMMED_PART == 0 && counted->is_trimmed) {
        counted->n_deleted++;
        watch->n_deleted++;
        return false;
    }
    watch->n_assured += flow->is_assured;
    return true;
}

static void count_flows(uv_work_t *work)
{
    struct tenant_watch *watch = work->data;
    const uint64_t start_us = clock_thread_cpu_us();
    int code;

    qsort(watch->addresses.data, count_addresses(watch), sizeof(struct counted), compare);
    code = flows_filter(keeps_flow, watch, &watch->error);
    assert(code == (int)watch->error.code);
    watch->cost_ms = (clock_thread_cpu_us() - start_us) / 1000;
}

static void take_counts(struct tenant_watch *watch)
{
    const struct counted *all = (const void *)watch->addresses.data;
    const size_t reserve = watch->table_size / HEADCOUNT_SHARES;
    const bool is_tight = watch->n_assured + reserve > watch->table_size;
    struct headcount counts = {0};
    size_t most = reserve;

    for (size_t i = 0; i < count_addresses(watch); i++) {
        headcount_add(&counts, all[i].tenant, all[i].n_seen - all[i].n_deleted);
    }
    tenants_judge(watch->vips, BOUND_FLOWS, &counts, watch->table_size, watch->n_assured);
    for (const struct headcount_item *i = headcount_next(&counts, NULL); i != NULL && is_tight;
         i = headcount_next(&counts, i)) {
        if (i->n > most) {
            most = i->n;
            watch->trimmed = i->key;
        }
    }
    headcount_close(&counts);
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
                  "The table of flows is almost full; deleting flows of a network beyond its share",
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
    for (const struct vip *vip = vips_next(watch->vips, NULL); vip != NULL;
         vip = vips_next(watch->vips, vip)) {
        const uint64_t tenant = vip->health == NULL ? 0 : vip->health->service->tenant;

        if (tenant != 0) {
            const struct counted counted = {
                .address = vip->address, .tenant = tenant, .is_trimmed = tenant == watch->trimmed};

            buffer_append(&watch->addresses, &counted, sizeof counted);
        }
    }
    xalloc_check_buffer(&watch->addresses);
}

/* Begins a count if one is due. */
static void watch_flows(struct tenant_watch *watch, size_t size, size_t n_flows)
{
    const bool has_crowded = watch->vips->tenants.at[BOUND_FLOWS].table.n_entries > 0;
    const bool is_urgent = n_flows >= watch->alarming_flows || watch->trimmed != 0;

    if (!has_crowded && n_flows <= size / 2) {
        watch->alarming_flows = 0;
        return;
    }
    if (!is_urgent && uv_now(watch->timer.loop) < watch->rested_ms) {
        return;
    }
    list_addresses(watch);
    watch->trimmed = 0;
    if (count_addresses(watch) == 0) {
        tenants_set(watch->vips, BOUND_FLOWS, &(struct headcount){0});
        return;
    }
    watch->alarming_flows = n_flows + headcount_bound(size, n_flows) / 4;
    watch->table_size = size;
    watch->n_assured = 0;
    watch->n_deleted = 0;
    error_clear(&watch->error);
    uv_timer_stop(&watch->timer);
    uv_queue_work(watch->timer.loop, &watch->work, count_flows, finish_count);
}

static void on_tick(uv_timer_t *timer)
{
    struct tenant_watch *watch = timer->data;
    struct headcount behind = {0};

    prober_find_behind(watch->vips->prober, &behind);
    tenants_set(watch->vips, BOUND_PROBES, &behind);
    if (watch->vips->catalog.n_tenants > 0) {
        const long size = sysctl_read("netfilter/nf_conntrack_max");
        const long n_flows = sysctl_read("netfilter/nf_conntrack_count");

        /* A size of 0 means no limit. */
        if (size > 0 && n_flows >= 0) {
            watch_flows(watch, (size_t)size, (size_t)n_flows);
            return;
        }
    }
    tenants_set(watch->vips, BOUND_FLOWS, &(struct headcount){0});
}

void tenant_watch_start(struct tenant_watch *watch, uv_loop_t *loop, struct vips *vips)
{
    *watch = (struct tenant_watch){.vips = vips, .work.data = watch};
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
