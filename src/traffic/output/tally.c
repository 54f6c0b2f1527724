#include "traffic/output/tally.h"

#include "base/xalloc.h"
#include "traffic/dataplane/nat/nat.h"

#include <assert.h>
#include <string.h>

struct backend_count {
    size_t count;
    size_t is_left_out; /* No port gives the backend this count. */
    size_t backend;
};

static int compare_pairs(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct backend_count));
}

static void add_pair(struct buffer *pairs, size_t backend, bool is_left_out,
                     const struct counts *counts, const struct element *key)
{
    const struct count *count = counts_find(counts, key);

    if (count != NULL) {
        const struct backend_count pair = {(size_t)(count - counts->all), is_left_out, backend};

        xbuffer_append(pairs, &pair, sizeof pair);
    }
}

/* Adds each count to its backend's tally only once, though several ports may lead to a target. A
 * backend that is left out gets only a count to which no port leads. */
static void add_counts(struct tally *tallies, struct buffer *all, const struct counts *counts)
{
    const struct backend_count *pairs = (const void *)all->data;
    const struct backend_count *first = pairs; /* Of those with the same count. */

    buffer_sort(all, sizeof *pairs, compare_pairs);
    buffer_unique(all, sizeof *pairs, compare_pairs);
    for (size_t i = 0; pairs != NULL && i < all->size / sizeof *pairs; i++) {
        first = first->count == pairs[i].count ? first : &pairs[i];
        if (first->is_left_out == pairs[i].is_left_out) {
            tallies[pairs[i].backend].n_open += counts->all[pairs[i].count].n_open;
            tallies[pairs[i].backend].n_total += counts->all[pairs[i].count].n_total;
        }
    }
}

static void add_status(struct backend_health *sum, const struct health *health, size_t check)
{
    if (health->conditions[check] == CONDITION_OTHER_ROLE) {
        sum->n_other_role++;
    } else if (health->is_too_slow[check] || health_get_status(health, check) == CHECK_OFFLINE) {
        sum->n_offline++;
    } else if (health_get_status(health, check) == CHECK_ONLINE) {
        sum->n_online++;
    }
}

struct tally *tally_backends(const struct vip *vip, const struct catalog_record *record,
                             const struct counts *counts)
{
    const struct plan *plan = vip_ref_plan(vip, record);
    const struct service *service = plan->service;
    struct tally *tallies = xcalloc(record->n_backends, sizeof *tallies);
    struct buffer pairs = {0};

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            const struct target *target = &port->targets[j];
            const struct element key = nat_counter(service, port, target);

            assert(target->backend < record->n_backends);
            tallies[target->backend].is_diverted |= plan_is_diverted(plan, target);
            if (service_check_of(service, target) != NULL) {
                tallies[target->backend].health.n_all++;
                if (plan == vip->plan) {
                    add_status(&tallies[target->backend].health, vip->health, target->check);
                }
            }
            add_pair(&pairs, target->backend, false, counts, &key);
        }
    }
    for (size_t i = 0; i < service->n_backends; i++) {
        if (service->backends[i].is_left_out) {
            const struct element key = nat_backend_counter(service, &service->backends[i]);

            add_pair(&pairs, service->backends[i].index, true, counts, &key);
        }
    }
    add_counts(tallies, &pairs, counts);
    buffer_close(&pairs);
    plan_unref(plan);
    return tallies;
}
