#include "traffic/control/tenants/second_try_quota.h"

#include "base/xalloc.h"
#include "traffic/control/tenants/tenants.h"

#include <string.h>

/* A count starts after this pause. It may wait for the reader's budget until the limit. */
#define PAUSE_MS 300
#define LIMIT_MS 1000

struct counted {
    struct ip address; /* Must be first, for ip_compare_leading(). */
    uint64_t tenant;
    size_t n[WAITING_SETS];
};

static size_t count_addresses(const struct second_try_quota *quota)
{
    return quota->addresses.size / sizeof(struct counted);
}

static void add_address(struct second_try_quota *quota, const struct ip *address, uint64_t tenant)
{
    const struct counted counted = {.address = *address, .tenant = tenant};

    xbuffer_append(&quota->addresses, &counted, sizeof counted);
}

static bool start_count(void *data)
{
    struct second_try_quota *quota = data;

    HASH_TABLE_FOR_EACH(const struct vip, vip, &quota->vips->table, entry) {
        const struct service *service = vip->health == NULL ? NULL : vip->health->service;

        if (service != NULL && service->tenant != 0) {
            add_address(quota, &vip->address, service->tenant);
            for (size_t i = 0; i < service->source_pool.n; i++) {
                add_address(quota, &service->source_pool.addresses[i], service->tenant);
            }
        }
    }
    if (count_addresses(quota) == 0) {
        tenants_set(quota->vips->tenants, BOUND_SECOND_TRY, &(struct usage_counts){0});
        return false;
    }
    buffer_sort(&quota->addresses, sizeof(struct counted), ip_compare_leading);
    memset(quota->n_used, 0, sizeof quota->n_used);
    return true;
}

static void count_element(void *data, const struct ip *address)
{
    struct second_try_quota *quota = data;
    struct counted *counted =
        buffer_search(&quota->addresses, address, sizeof *counted, ip_compare_leading);

    quota->n_used[quota->set][address->family == 6]++;
    if (counted != NULL) {
        counted->n[quota->set]++;
    }
}

static int read_sets(void *data, struct error *error)
{
    struct second_try_quota *quota = data;
    int rv = ERROR_NONE;

    for (quota->set = 0; quota->set < WAITING_SETS && rv == ERROR_NONE; quota->set++) {
        for (int family = 4; family <= 6 && rv == ERROR_NONE; family += 2) {
            rv = waiting_targets_visit_set(quota->set, family, count_element, quota, error);
        }
    }
    return rv;
}

/* Adds to AT the tenants that are over their quota of SET in FAMILY. */
static void find_over(const struct second_try_quota *quota, enum waiting_set set, int family,
                      struct usage_counts *at)
{
    const struct counted *all = (const void *)quota->addresses.data;
    struct usage_counts counts = {0};

    for (size_t i = 0; i < count_addresses(quota); i++) {
        if (all[i].address.family == family && all[i].n[set] > 0) {
            usage_counts_add(&counts, all[i].tenant, all[i].n[set]);
        }
    }
    tenants_find_over(quota->vips->tenants, BOUND_SECOND_TRY, &counts,
                      waiting_targets_get_size(set), quota->n_used[set][family == 6], at);
    usage_counts_close(&counts);
}

static void finish_count(void *data, const struct error *error)
{
    struct second_try_quota *quota = data;
    struct usage_counts at = {0};

    if (error == NULL) {
        for (enum waiting_set set = 0; set < WAITING_SETS; set++) {
            find_over(quota, set, 4, &at);
            find_over(quota, set, 6, &at);
        }
        tenants_set(quota->vips->tenants, BOUND_SECOND_TRY, &at);
    }
    buffer_close(&quota->addresses);
}

void second_try_quota_init(struct second_try_quota *quota, const struct vips *vips)
{
    *quota =
        (struct second_try_quota){.vips = vips,
                                  .request = {.data = quota,
                                              .failure = "Can't count the second tries of tenants",
                                              .start = start_count,
                                              .before = read_sets,
                                              .done = finish_count}};
}

void second_try_quota_poll(struct second_try_quota *quota, struct flow_reader *reader)
{
    if (quota->request.state == FLOW_READER_IDLE &&
        (quota->vips->catalog.n_tenants > 0 ||
         quota->vips->tenants->at[BOUND_SECOND_TRY].table.n_entries > 0)) {
        flow_reader_submit(reader, &quota->request, PAUSE_MS, LIMIT_MS);
    }
}
