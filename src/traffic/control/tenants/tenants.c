#include "traffic/control/tenants/tenants.h"

#include "base/xalloc.h"
#include "traffic/control/vip/vips.h"

#include <stdlib.h>

struct tenants *tenants_new(struct vips *vips)
{
    struct tenants *tenants = xcalloc(1, sizeof *tenants);

    tenants->vips = vips;
    return tenants;
}

void tenants_free(struct tenants *tenants)
{
    for (size_t i = 0; tenants != NULL && i < TENANT_BOUNDS; i++) {
        usage_counts_close(&tenants->at[i]);
    }
    free(tenants);
}

static bool has(const struct usage_counts *at, uint64_t tenant)
{
    return usage_counts_get(at, tenant) > 0;
}

void tenants_set(struct tenants *tenants, enum tenant_bound bound, struct usage_counts *at)
{
    struct usage_counts *before = &tenants->at[bound];
    bool has_changed = before->table.n_entries != at->table.n_entries;

    HASH_TABLE_FOR_EACH(const struct usage_counts_item, i, &at->table, entry) {
        has_changed |= !has(before, i->key);
    }
    if (has_changed) {
        HASH_TABLE_FOR_EACH(struct vip, vip, &tenants->vips->table, entry) {
            const uint64_t tenant = vip->health == NULL ? 0 : vip->health->service->tenant;

            if (has(before, tenant) != has(at, tenant)) {
                vips_mark(vip);
            }
        }
    }
    usage_counts_close(before);
    *before = *at;
    *at = (struct usage_counts){0};
}

void tenants_find_over(const struct tenants *tenants, enum tenant_bound bound,
                       const struct usage_counts *counts, size_t size, size_t n_used,
                       struct usage_counts *at)
{
    const size_t most = usage_counts_bound(size, n_used);

    HASH_TABLE_FOR_EACH(const struct usage_counts_item, i, &counts->table, entry) {
        if (i->n > (has(&tenants->at[bound], i->key) ? most - most / 8 : most)) {
            usage_counts_add(at, i->key, 1);
        }
    }
}

void tenants_judge(struct tenants *tenants, enum tenant_bound bound,
                   const struct usage_counts *counts, size_t size, size_t n_used)
{
    struct usage_counts at = {0};

    tenants_find_over(tenants, bound, counts, size, n_used, &at);
    tenants_set(tenants, bound, &at);
}

bool tenants_are_over(const struct tenants *tenants, const struct service *service,
                      enum tenant_bound bound)
{
    return has(&tenants->at[bound], service->tenant);
}

static enum finding_code choose_code(const struct tenants *tenants, const struct service *service)
{
    if (tenants_have_too_many_flows(tenants, service)) {
        return service->is_direct ? CODE_SHARE_OF_DSR_USED_UP : CODE_SHARE_OF_FLOWS_USED_UP;
    }
    if (service->n_checks == 0) {
        return CODE_NONE;
    }
    if (tenants_are_over(tenants, service, BOUND_PROBES)) {
        return CODE_SHARE_OF_PROBES_USED_UP;
    }
    return tenants_are_over(tenants, service, BOUND_SECOND_TRY) ? CODE_SHARE_OF_SECOND_TRY_USED_UP
                                                                : CODE_NONE;
}

void tenants_report(const struct tenants *tenants, const struct service *held,
                    struct findings *findings)
{
    findings_set(findings, OWNER_TENANTS, held == NULL ? CODE_NONE : choose_code(tenants, held),
                 NULL);
}
