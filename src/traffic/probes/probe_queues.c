#include "traffic/probes/probe_queues.h"

#include "base/fnv.h"
#include "base/xalloc.h"
#include "traffic/probes/probe_timing.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define TLS_CONNECTIONS_MAX 512 /* The most probes of QUEUE_TLS that run at a time. */

/* Probes become due in bursts, so a tenant may use its rate limit this far in advance. */
#define LEAD_US 32000

struct line {
    struct quota *quota;
    enum queue_kind kind;
    struct queue waiting;
    struct queue in_busy;
    uint64_t busy_since_ms;
    size_t n_running;
};

struct quota {
    struct hash_entry entry;
    uint64_t tenant;
    size_t n_checks;
    size_t load; /* The tenant's targets, weighted by probe_timing_load(). Stretches intervals. */
    /* The rate limit: each started probe adds 1 s / PROBE_QUEUES_TENANT_PER_S to this time. While
     * it is LEAD_US or more in the future, the tenant starts no probe. */
    uint64_t paced_us;
    struct usage_counts sources; /* For the hash of each listen address: the probes from it. */
    struct line lines[QUEUES];
};

static struct quota *find_quota(const struct probe_queues *queues, uint64_t tenant)
{
    return hash_table_object(hash_table_find(&queues->quotas, &tenant, sizeof tenant), struct quota,
                             entry);
}

static struct quota *get_quota(const struct probe_queues *queues, uint64_t tenant)
{
    struct quota *quota = find_quota(queues, tenant);

    assert(quota != NULL);
    return quota;
}

void probe_queues_init(struct probe_queues *queues, size_t n_connections)
{
    *queues = (struct probe_queues){
        .limits = {[QUEUE_QUICK] = n_connections / 2,
                   [QUEUE_SLOW] = n_connections / 2,
                   [QUEUE_TLS] = MIN(TLS_CONNECTIONS_MAX, howmany(n_connections, 4)),
                   [QUEUE_UDP] = SIZE_MAX},
    };
    queue_init(&queues->busy);
}

void probe_queues_close(struct probe_queues *queues)
{
    assert(queues->quotas.n_entries == 0 && queue_empty(&queues->busy));
    hash_table_close(&queues->quotas);
}

void probe_queues_join(struct probe_queues *queues, const struct check_settings *settings)
{
    struct quota *quota = find_quota(queues, settings->tenant);

    if (quota == NULL) {
        quota = xcalloc(1, sizeof *quota);
        quota->tenant = settings->tenant;
        for (enum queue_kind kind = 0; kind < QUEUES; kind++) {
            quota->lines[kind] = (struct line){.quota = quota, .kind = kind};
            queue_init(&quota->lines[kind].waiting);
            queue_init(&quota->lines[kind].in_busy);
        }
        hash_table_add(&queues->quotas, &quota->entry, &quota->tenant, sizeof quota->tenant);
    }
    quota->n_checks++;
    quota->load += probe_timing_load(settings);
}

void probe_queues_leave(struct probe_queues *queues, const struct check_settings *settings)
{
    struct quota *quota = get_quota(queues, settings->tenant);

    quota->load -= probe_timing_load(settings);
    if (--quota->n_checks > 0) {
        return;
    }
    assert(quota->load == 0 && quota->sources.table.n_entries == 0);
    for (struct line *line = quota->lines; line < quota->lines + QUEUES; line++) {
        assert(line->n_running == 0 && queue_empty(&line->waiting));
        queue_remove(&line->in_busy);
    }
    usage_counts_close(&quota->sources);
    hash_table_remove(&queues->quotas, &quota->entry);
    free(quota);
}

uint32_t probe_queues_interval_ms(const struct probe_queues *queues,
                                  const struct check_settings *settings)
{
    const struct quota *quota = find_quota(queues, settings->tenant);

    return probe_timing_interval_ms(settings, quota == NULL ? 0 : quota->load);
}

void probe_queues_add_source(struct probe_queues *queues, uint64_t tenant, const struct ip *source)
{
    usage_counts_add(&get_quota(queues, tenant)->sources,
                     fnv_add(FNV_START, source, sizeof *source), 1);
}

void probe_queues_remove_source(struct probe_queues *queues, uint64_t tenant,
                                const struct ip *source)
{
    usage_counts_remove_one(&get_quota(queues, tenant)->sources,
                            fnv_add(FNV_START, source, sizeof *source));
}

size_t probe_queues_count_sources(const struct probe_queues *queues, uint64_t tenant)
{
    const struct quota *quota = find_quota(queues, tenant);

    return quota == NULL ? 0 : quota->sources.table.n_entries;
}

void probe_queues_push(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind,
                       struct queue *link, uint64_t now_ms)
{
    struct line *line = &get_quota(queues, tenant)->lines[kind];

    if (queue_empty(&line->waiting)) {
        line->busy_since_ms = now_ms;
    }
    queue_push(&line->waiting, link);
    queue_keep(&queues->busy, &line->in_busy, true);
}

/* True: the node's limit for probes of KIND is under half used, so tenants may exceed quotas. */
static bool has_spare_places(const struct probe_queues *queues, enum queue_kind kind)
{
    return queues->n_running[kind] < queues->limits[kind] / 2;
}

static bool has_room(const struct probe_queues *queues, const struct line *line)
{
    const size_t limit = queues->limits[line->kind];

    return queues->n_running[line->kind] < limit &&
           (line->quota->tenant == 0 || has_spare_places(queues, line->kind) ||
            line->n_running < MAX(limit / USAGE_COUNTS_QUOTAS, 1));
}

struct queue *probe_queues_pop(struct probe_queues *queues, uint64_t now_ms, bool *ret_is_paced)
{
    bool is_paced = false;

    QUEUE_FOR_EACH_SAFE(struct line, line, &queues->busy, in_busy) {
        if (queue_empty(&line->waiting)) {
            queue_remove(&line->in_busy);
        } else if (line->quota->paced_us >= now_ms * 1000 + LEAD_US) {
            is_paced = true;
        } else if (has_room(queues, line)) {
            queue_remove(&line->in_busy);
            queue_push(&queues->busy, &line->in_busy);
            *ret_is_paced = false;
            return queue_pop(&line->waiting);
        }
    }
    *ret_is_paced = is_paced;
    return NULL;
}

void probe_queues_charge(struct probe_queues *queues, uint64_t tenant, bool is_heavy,
                         uint64_t now_ms)
{
    const uint64_t cost_us = 1000000 / PROBE_QUEUES_TENANT_PER_S;

    if (tenant != 0) {
        struct quota *quota = get_quota(queues, tenant);

        quota->paced_us = MAX(quota->paced_us, now_ms * 1000) +
                          (is_heavy ? PROBE_QUEUES_HEAVY * cost_us : cost_us);
    }
}

bool probe_queues_have_room(const struct probe_queues *queues, uint64_t tenant,
                            enum queue_kind kind)
{
    return has_room(queues, &get_quota(queues, tenant)->lines[kind]);
}

bool probe_queues_have_waiting(const struct probe_queues *queues, uint64_t tenant,
                               enum queue_kind kind)
{
    return !queue_empty(&get_quota(queues, tenant)->lines[kind].waiting);
}

void probe_queues_occupy(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind)
{
    struct line *line = &get_quota(queues, tenant)->lines[kind];

    assert(has_room(queues, line));
    line->n_running++;
    queues->n_running[kind]++;
}

bool probe_queues_vacate(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind)
{
    struct line *line = &get_quota(queues, tenant)->lines[kind];
    const bool was_full = !has_room(queues, line);
    const bool had_spare_places = has_spare_places(queues, kind);

    assert(line->n_running > 0);
    line->n_running--;
    queues->n_running[kind]--;
    return was_full || has_spare_places(queues, kind) != had_spare_places;
}

void probe_queues_find_behind(const struct probe_queues *queues, uint64_t now_ms,
                              struct usage_counts *out)
{
    QUEUE_FOR_EACH(const struct line, line, &queues->busy, in_busy) {
        if (line->quota->tenant != 0 && !queue_empty(&line->waiting) &&
            now_ms - line->busy_since_ms >= PROBE_QUEUES_BEHIND_MS) {
            usage_counts_add(out, line->quota->tenant, 1);
        }
    }
}
