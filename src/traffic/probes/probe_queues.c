#include "traffic/probes/probe_queues.h"

#include "base/fnv.h"
#include "base/xalloc.h"
#include "traffic/probes/probe_timing.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define TLS_CONNECTIONS_MAX 512 /* Besides the others, and at most a quarter as many. */

/* A tenant may be so far ahead of its pace, because the timers of probes ring in groups. */
#define LEAD_US 32000

struct line {
    struct share *share;
    enum queue_kind kind;
    struct queue waiting;
    struct queue in_busy;
    uint64_t busy_since_ms;
    size_t n_running;
};

struct share {
    struct hash_entry entry;
    uint64_t tenant;
    size_t n_checks;
    size_t load;                 /* For probe_timing_interval_ms(). */
    uint64_t paced_us;           /* When its pace would have started its last probe. */
    struct usage_counts sources; /* The probes of each listen address, by a hash of that. */
    struct line lines[QUEUES];
};

static struct share *find_share(const struct probe_queues *queues, uint64_t tenant)
{
    return hash_table_object(hash_table_find(&queues->shares, &tenant, sizeof tenant), struct share,
                             entry);
}

static struct share *get_share(const struct probe_queues *queues, uint64_t tenant)
{
    struct share *share = find_share(queues, tenant);

    assert(share != NULL);
    return share;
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
    assert(queues->shares.n_entries == 0 && queue_empty(&queues->busy));
    hash_table_close(&queues->shares);
}

void probe_queues_join(struct probe_queues *queues, const struct check_settings *settings)
{
    struct share *share = find_share(queues, settings->tenant);

    if (share == NULL) {
        share = xcalloc(1, sizeof *share);
        share->tenant = settings->tenant;
        for (enum queue_kind kind = 0; kind < QUEUES; kind++) {
            share->lines[kind] = (struct line){.share = share, .kind = kind};
            queue_init(&share->lines[kind].waiting);
            queue_init(&share->lines[kind].in_busy);
        }
        hash_table_add(&queues->shares, &share->entry, &share->tenant, sizeof share->tenant);
    }
    share->n_checks++;
    share->load += probe_timing_load(settings);
}

void probe_queues_leave(struct probe_queues *queues, const struct check_settings *settings)
{
    struct share *share = get_share(queues, settings->tenant);

    share->load -= probe_timing_load(settings);
    if (--share->n_checks > 0) {
        return;
    }
    assert(share->load == 0 && share->sources.table.n_entries == 0);
    for (struct line *line = share->lines; line < share->lines + QUEUES; line++) {
        assert(line->n_running == 0 && queue_empty(&line->waiting));
        queue_remove(&line->in_busy);
    }
    usage_counts_close(&share->sources);
    hash_table_remove(&queues->shares, &share->entry);
    free(share);
}

uint32_t probe_queues_interval_ms(const struct probe_queues *queues,
                                  const struct check_settings *settings)
{
    const struct share *share = find_share(queues, settings->tenant);

    return probe_timing_interval_ms(settings, share == NULL ? 0 : share->load);
}

void probe_queues_add_source(struct probe_queues *queues, uint64_t tenant, const struct ip *source)
{
    usage_counts_add(&get_share(queues, tenant)->sources,
                     fnv_add(FNV_START, source, sizeof *source), 1);
}

void probe_queues_remove_source(struct probe_queues *queues, uint64_t tenant,
                                const struct ip *source)
{
    usage_counts_remove_one(&get_share(queues, tenant)->sources,
                            fnv_add(FNV_START, source, sizeof *source));
}

size_t probe_queues_count_sources(const struct probe_queues *queues, uint64_t tenant)
{
    const struct share *share = find_share(queues, tenant);

    return share == NULL ? 0 : share->sources.table.n_entries;
}

void probe_queues_push(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind,
                       struct queue *link, uint64_t now_ms)
{
    struct line *line = &get_share(queues, tenant)->lines[kind];

    if (queue_empty(&line->waiting)) {
        line->busy_since_ms = now_ms;
    }
    queue_push(&line->waiting, link);
    if (queue_empty(&line->in_busy)) {
        queue_push(&queues->busy, &line->in_busy);
    }
}

/* While half of the places are free, a tenant may take more than its share. */
static bool has_spare_places(const struct probe_queues *queues, enum queue_kind kind)
{
    return queues->n_running[kind] < queues->limits[kind] / 2;
}

static bool has_room(const struct probe_queues *queues, const struct line *line)
{
    const size_t limit = queues->limits[line->kind];

    return queues->n_running[line->kind] < limit &&
           (line->share->tenant == 0 || has_spare_places(queues, line->kind) ||
            line->n_running < MAX(limit / USAGE_COUNTS_SHARES, 1));
}

struct queue *probe_queues_pop(struct probe_queues *queues, uint64_t now_ms, bool *ret_is_paced)
{
    bool is_paced = false;

    for (struct queue *at = queues->busy.next, *next = at->next; at != &queues->busy;
         at = next, next = at->next) {
        struct line *line = queue_object(at, struct line, in_busy);

        if (queue_empty(&line->waiting)) {
            queue_remove(at);
        } else if (line->share->paced_us >= now_ms * 1000 + LEAD_US) {
            is_paced = true;
        } else if (has_room(queues, line)) {
            queue_remove(at);
            queue_push(&queues->busy, at);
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
        struct share *share = get_share(queues, tenant);

        share->paced_us = MAX(share->paced_us, now_ms * 1000) +
                          (is_heavy ? PROBE_QUEUES_HEAVY * cost_us : cost_us);
    }
}

bool probe_queues_have_room(const struct probe_queues *queues, uint64_t tenant,
                            enum queue_kind kind)
{
    return has_room(queues, &get_share(queues, tenant)->lines[kind]);
}

bool probe_queues_have_waiting(const struct probe_queues *queues, uint64_t tenant,
                               enum queue_kind kind)
{
    return !queue_empty(&get_share(queues, tenant)->lines[kind].waiting);
}

void probe_queues_occupy(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind)
{
    struct line *line = &get_share(queues, tenant)->lines[kind];

    assert(has_room(queues, line));
    line->n_running++;
    queues->n_running[kind]++;
}

bool probe_queues_vacate(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind)
{
    struct line *line = &get_share(queues, tenant)->lines[kind];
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
    for (struct queue *at = queues->busy.next; at != &queues->busy; at = at->next) {
        const struct line *line = queue_object(at, struct line, in_busy);

        if (line->share->tenant != 0 && !queue_empty(&line->waiting) &&
            now_ms - line->busy_since_ms >= PROBE_QUEUES_BEHIND_MS) {
            usage_counts_add(out, line->share->tenant, 1);
        }
    }
}
