#include "traffic/flows/tally.h"

#include "traffic/kernel/nat.h"

#include <assert.h>
#include <stdlib.h>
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

        buffer_append(pairs, &pair, sizeof pair);
    }
}

/* Adds each count to its backend's tally only once, though several ports may lead to a target. A
 * backend that is left out gets only a count to which no port leads. */
static void add_counts(struct tally *tallies, struct backend_count *pairs, size_t n_pairs,
                       const struct counts *counts)
{
    const struct backend_count *first = pairs; /* Of those with the same count. */

    qsort(pairs, n_pairs, sizeof *pairs, compare_pairs);
    for (size_t i = 0; i < n_pairs; i++) {
        first = first->count == pairs[i].count ? first : &pairs[i];
        if (first->is_left_out == pairs[i].is_left_out &&
            (i == 0 || compare_pairs(&pairs[i - 1], &pairs[i]) != 0)) {
            tallies[pairs[i].backend].n_open += counts->all[pairs[i].count].n_open;
            tallies[pairs[i].backend].n_total += counts->all[pairs[i].count].n_total;
        }
    }
}

static enum check_status get_shown_status(const struct health *health, size_t check)
{
    return health->conditions[check] == CONDITION_OTHER_ROLE ? CHECK_ONLINE
           : health->is_too_slow[check]                      ? CHECK_OFFLINE
                                                             : health_get_status(health, check);
}

struct tally *tally_backends(const struct vip *vip, const struct catalog_record *record,
                             const struct counts *counts)
{
    const struct plan *plan = vip_ref_plan(vip, record);
    const struct service *service = plan->service;
    struct tally *tallies = calloc(record->n_backends + 1, sizeof *tallies);
    struct buffer pairs = {0};

    for (size_t i = 0; tallies != NULL && i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            const struct target *target = &port->targets[j];
            const struct element key = nat_counter(service, port, target);

            assert(target->backend < record->n_backends);
            tallies[target->backend].is_diverted |= plan_is_diverted(plan, target);
            if (service_check_of(service, target) != NULL) {

                tallies[target->backend].is_checked = true;
                tallies[target->backend]
                    .has_status[plan == vip->plan ? get_shown_status(vip->health, target->check)
                                                  : CHECK_UNKNOWN] = true;
            }
            add_pair(&pairs, target->backend, false, counts, &key);
        }
    }
    for (size_t i = 0; tallies != NULL && i < service->n_backends; i++) {
        if (service->backends[i].is_left_out) {
            const struct element key = nat_backend_counter(service, &service->backends[i]);

            add_pair(&pairs, service->backends[i].index, true, counts, &key);
        }
    }
    if (buffer_failed(&pairs)) {
        free(tallies);
        tallies = NULL;
    } else if (pairs.size > 0) {
        add_counts(tallies, (void *)pairs.data, pairs.size / sizeof(struct backend_count), counts);
    }
    buffer_close(&pairs);
    plan_unref(plan);
    return tallies;
}

const char *tally_health(const struct tally *tally)
{
    const bool *has = tally->has_status;

    if (!tally->is_checked) {
        return "unchecked";
    }
    if (has[CHECK_OFFLINE]) {
        return has[CHECK_ONLINE] || has[CHECK_UNKNOWN] ? "degraded" : "offline";
    }
    return has[CHECK_UNKNOWN] ? "unknown" : "online";
}
