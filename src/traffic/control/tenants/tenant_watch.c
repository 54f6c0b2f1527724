#include "traffic/control/tenants/tenant_watch.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/tenants/tenants.h"

#include <sys/param.h>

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

static enum flow_verdict judge_flow(void *data, const struct flow *flow)
{
    struct tenant_watch *watch = data;
    struct counted *counted =
        flow->is_assured && flow->is_translated
            ? buffer_search(&watch->addresses, &flow->address, sizeof *counted, ip_compare_leading)
            : NULL;

    if (counted != NULL) {
        if (is_trimmed(watch, counted->trimming, flow)) {
            watch->n_deleted++;
            return FLOWS_DELETE;
        }
        counted->n_open += flow->is_open;
        counted->n_closed += !flow->is_open;
    }
    watch->n_assured += flow->is_assured;
    return FLOWS_KEEP;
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

static void finish_pass(void *data, const struct error *error)
{
    struct tenant_watch *watch = data;

    watch->is_trimming = error == NULL && !watch->is_trimming && plan_trimming(watch) &&
                         flow_reader_submit(watch->reader, &watch->request, 0, 0);
    if (watch->is_trimming) {
        return;
    }
    if (watch->n_deleted > 0) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "The table of flows is almost full; deleting flows of a network beyond its quota",
                  LOG_INTEGER("deleted", watch->n_deleted));
    }
    if (error == NULL) {
        struct usage_counts counts = {0};

        count_tenants(watch, &counts);
        tenants_judge(watch->tenants, BOUND_FLOWS, &counts, watch->table_size, watch->n_assured);
        usage_counts_close(&counts);
    }
    buffer_close(&watch->addresses);
}

static void list_addresses(struct tenant_watch *watch)
{
    HASH_TABLE_FOR_EACH(const struct vip, vip, &watch->vips->table, entry) {
        const uint64_t tenant = vip->health == NULL ? 0 : vip->health->service->tenant;

        if (tenant != 0) {
            const struct counted counted = {.address = vip->address, .tenant = tenant};

            xbuffer_append(&watch->addresses, &counted, sizeof counted);
        }
    }
}

static bool start_pass(void *data)
{
    struct tenant_watch *watch = data;
    struct counted *all;

    watch->n_assured = watch->n_deleted = 0;
    if (!watch->is_trimming) {
        const size_t n_flows = (size_t)MAX(flows_read_count(), 0);

        watch->alarming_flows = n_flows + usage_counts_bound(watch->table_size, n_flows) / 4;
        list_addresses(watch);
    }
    if (count_addresses(watch) == 0) {
        tenants_set(watch->tenants, BOUND_FLOWS, &(struct usage_counts){0});
        return false;
    }
    all = (void *)watch->addresses.data;
    buffer_sort(&watch->addresses, sizeof *all, ip_compare_leading);
    for (size_t i = 0; i < count_addresses(watch); i++) {
        all[i].n_open = all[i].n_closed = 0;
    }
    return true;
}

/* Asks for a count if one is needed. The conntrack table has room for SIZE flows, and holds
 * N_FLOWS. The count waits for the reader's budget, unless the table fills fast. */
static void watch_flows(struct tenant_watch *watch, size_t size, size_t n_flows)
{
    const bool has_over_limit = watch->tenants->at[BOUND_FLOWS].table.n_entries > 0;
    const bool is_urgent = n_flows >= watch->alarming_flows || watch->n_deleted > 0;

    if (!has_over_limit && n_flows <= size / 2) {
        watch->alarming_flows = 0;
        return;
    }
    watch->table_size = size;
    flow_reader_submit(watch->reader, &watch->request, 0, is_urgent ? 0 : FLOW_READER_NO_LIMIT);
}

static int on_tick(void *data, struct error *error)
{
    struct tenant_watch *watch = data;
    struct usage_counts behind = {0};

    (void)error;
    prober_find_behind(watch->vips->prober, &behind);
    tenants_set(watch->tenants, BOUND_PROBES, &behind);
    second_try_quota_poll(&watch->second_try_quota, watch->reader);
    if (watch->request.state == FLOW_READER_RUNNING || watch->is_trimming) {
        return ERROR_NONE;
    }
    if (watch->vips->catalog.n_tenants > 0) {
        const long size = flows_read_limit();
        const long n_flows = flows_read_count();

        if (size > 0 && n_flows >= 0) {
            watch_flows(watch, (size_t)size, (size_t)n_flows);
            return ERROR_NONE;
        }
    }
    tenants_set(watch->tenants, BOUND_FLOWS, &(struct usage_counts){0});
    return ERROR_NONE;
}

void tenant_watch_start(struct tenant_watch *watch, struct flow_reader *reader,
                        const struct vips *vips, struct tenants *tenants)
{
    *watch = (struct tenant_watch){.vips = vips,
                                   .tenants = tenants,
                                   .reader = reader,
                                   .poller = {.data = watch, .poll = on_tick},
                                   .request = {.data = watch,
                                               .failure = "Can't count the flows of tenants",
                                               .scope.has_all = true,
                                               .start = start_pass,
                                               .visit = judge_flow,
                                               .done = finish_pass}};
    second_try_quota_init(&watch->second_try_quota, vips);
    flow_reader_add_poller(reader, &watch->poller);
}
