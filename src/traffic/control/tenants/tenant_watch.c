#include "traffic/control/tenants/tenant_watch.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/tenants/tenants.h"

#include <string.h>
#include <sys/param.h>

#define TRIMMED_PART 8

/* A count of the second tries starts after this pause. It may wait for the reader's budget until
 * the limit. */
#define TRIES_PAUSE_MS 300
#define TRIES_LIMIT_MS 1000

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
    size_t n_waiting[WAITING_SETS]; /* Only in a count of the second tries. */
};

static size_t count_addresses(const struct buffer *addresses)
{
    return addresses->size / sizeof(struct counted);
}

static void add_address(struct buffer *addresses, const struct ip *address, uint64_t tenant)
{
    const struct counted counted = {.address = *address, .tenant = tenant};

    xbuffer_append(addresses, &counted, sizeof counted);
}

/* Fills OUT with the tenants' listen addresses, sorted. WITH_POOLS: also their source pools. */
static void list_addresses(const struct vips *vips, bool with_pools, struct buffer *out)
{
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct service *service = vip->health == NULL ? NULL : vip->health->service;

        if (service != NULL && service->tenant != 0) {
            add_address(out, &vip->address, service->tenant);
            for (size_t i = 0; with_pools && i < service->source_pool.n; i++) {
                add_address(out, &service->source_pool.addresses[i], service->tenant);
            }
        }
    }
    buffer_sort(out, sizeof(struct counted), ip_compare_leading);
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

    for (size_t i = 0; i < count_addresses(&watch->addresses); i++) {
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

    for (size_t i = 0; i < count_addresses(&watch->addresses); i++) {
        if (all[i].tenant == tenant) {
            n_open += all[i].n_open;
            n_closed += all[i].n_closed;
            n_in_use += all[i].n_open > 0;
        }
    }
    needs_open = watch->n_assured - n_closed > n_usable && n_open > reserve;
    for (size_t i = 0; i < count_addresses(&watch->addresses); i++) {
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
        tenants_judge(watch->vips->tenants, BOUND_FLOWS, &counts, watch->table_size,
                      watch->n_assured);
        usage_counts_close(&counts);
    }
    buffer_close(&watch->addresses);
}

static bool start_pass(void *data)
{
    struct tenant_watch *watch = data;
    struct counted *all;

    watch->n_assured = watch->n_deleted = 0;
    if (!watch->is_trimming) {
        const size_t n_flows = (size_t)MAX(flows_read_count(), 0);

        watch->alarming_flows = n_flows + usage_counts_bound(watch->table_size, n_flows) / 4;
        list_addresses(watch->vips, false, &watch->addresses);
    }
    if (count_addresses(&watch->addresses) == 0) {
        tenants_set(watch->vips->tenants, BOUND_FLOWS, &(struct usage_counts){0});
        return false;
    }
    all = (void *)watch->addresses.data;
    for (size_t i = 0; i < count_addresses(&watch->addresses); i++) {
        all[i].n_open = all[i].n_closed = 0;
    }
    return true;
}

/* Asks for a count if one is needed. The conntrack table has room for SIZE flows, and holds
 * N_FLOWS. The count waits for the reader's budget, unless the table fills fast. */
static void watch_flows(struct tenant_watch *watch, size_t size, size_t n_flows)
{
    const bool has_over_limit = watch->vips->tenants->at[BOUND_FLOWS].table.n_entries > 0;
    const bool is_urgent = n_flows >= watch->alarming_flows || watch->n_deleted > 0;

    if (!has_over_limit && n_flows <= size / 2) {
        watch->alarming_flows = 0;
        return;
    }
    watch->table_size = size;
    flow_reader_submit(watch->reader, &watch->request, 0, is_urgent ? 0 : FLOW_READER_NO_LIMIT);
}

static bool start_tries(void *data)
{
    struct tenant_watch *watch = data;

    list_addresses(watch->vips, true, &watch->tries.addresses);
    if (count_addresses(&watch->tries.addresses) == 0) {
        tenants_set(watch->vips->tenants, BOUND_SECOND_TRY, &(struct usage_counts){0});
        return false;
    }
    memset(watch->tries.n_used, 0, sizeof watch->tries.n_used);
    return true;
}

static void count_element(void *data, const struct ip *address)
{
    struct second_try_count *tries = data;
    struct counted *counted =
        buffer_search(&tries->addresses, address, sizeof *counted, ip_compare_leading);

    tries->n_used[tries->set][address->family == 6]++;
    if (counted != NULL) {
        counted->n_waiting[tries->set]++;
    }
}

static int read_sets(void *data, struct error *error)
{
    struct tenant_watch *watch = data;
    struct second_try_count *tries = &watch->tries;
    int rv = ERROR_NONE;

    for (tries->set = 0; tries->set < WAITING_SETS && rv == ERROR_NONE; tries->set++) {
        for (int family = 4; family <= 6 && rv == ERROR_NONE; family += 2) {
            rv = waiting_targets_visit_set(tries->set, family, count_element, tries, error);
        }
    }
    return rv;
}

/* Adds to AT the tenants that are over their quota of SET in FAMILY. */
static void find_over(const struct tenant_watch *watch, enum waiting_set set, int family,
                      struct usage_counts *at)
{
    const struct counted *all = (const void *)watch->tries.addresses.data;
    struct usage_counts counts = {0};

    for (size_t i = 0; i < count_addresses(&watch->tries.addresses); i++) {
        if (all[i].address.family == family && all[i].n_waiting[set] > 0) {
            usage_counts_add(&counts, all[i].tenant, all[i].n_waiting[set]);
        }
    }
    tenants_find_over(watch->vips->tenants, BOUND_SECOND_TRY, &counts,
                      waiting_targets_get_size(set), watch->tries.n_used[set][family == 6], at);
    usage_counts_close(&counts);
}

static void finish_tries(void *data, const struct error *error)
{
    struct tenant_watch *watch = data;
    struct usage_counts at = {0};

    if (error == NULL) {
        for (enum waiting_set set = 0; set < WAITING_SETS; set++) {
            find_over(watch, set, 4, &at);
            find_over(watch, set, 6, &at);
        }
        tenants_set(watch->vips->tenants, BOUND_SECOND_TRY, &at);
    }
    buffer_close(&watch->tries.addresses);
}

static int on_tick(void *data, struct error *error)
{
    struct tenant_watch *watch = data;
    struct usage_counts behind = {0};

    (void)error;
    prober_find_behind(watch->vips->prober, &behind);
    tenants_set(watch->vips->tenants, BOUND_PROBES, &behind);
    if (watch->tries.request.state == FLOW_READER_IDLE &&
        (watch->vips->catalog.n_tenants > 0 ||
         watch->vips->tenants->at[BOUND_SECOND_TRY].table.n_entries > 0)) {
        flow_reader_submit(watch->reader, &watch->tries.request, TRIES_PAUSE_MS, TRIES_LIMIT_MS);
    }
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
    tenants_set(watch->vips->tenants, BOUND_FLOWS, &(struct usage_counts){0});
    return ERROR_NONE;
}

void tenant_watch_start(struct tenant_watch *watch, struct flow_reader *reader,
                        const struct vips *vips)
{
    *watch = (struct tenant_watch){
        .vips = vips,
        .reader = reader,
        .poller = {.data = watch, .poll = on_tick},
        .request = {.data = watch,
                    .failure = "Can't count the flows of tenants",
                    .scope.has_all = true,
                    .start = start_pass,
                    .visit = judge_flow,
                    .done = finish_pass},
        .tries.request = {.data = watch,
                          .failure = "Can't count the second tries of tenants",
                          .start = start_tries,
                          .before = read_sets,
                          .done = finish_tries}};
    flow_reader_add_poller(reader, &watch->poller);
}
