#include "traffic/diagnosis/host/capacity_watch.h"

#include "base/clock.h"
#include "base/xalloc.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICKS_A_SECOND (1000 / FLOW_READER_TICK_MS)

/* With fewer flows than this, source ports can't run out. */
#define FEW_FLOWS (SOURCE_PORTS / 16)

/* After reading the counters (SAMPLE) or counting the source ports (COUNT), the next such reading
 * waits for the CPU time that it took, times its factor. */
#define SAMPLE_PAUSE_MS     1500 /* The shortest pause; the next tick rounds it up to 2 s. */
#define SAMPLE_PAUSE_FACTOR 50
#define COUNT_PAUSE_FACTOR  30

#define WARNED_COUNT_PERIOD_MS 10000

/* One target address, with the connections to all its ports from all listen addresses. TOTAL
 * shrinks when a record is deleted, because the record's counters go with it. */
struct watched_target {
    struct hash_entry entry;
    struct ip address;
    bool is_listed; /* The latest reading of the counters has this target. */
    int64_t total;  /* The target's connections in that reading. */
    int64_t sampled_total;
    uint64_t rate;
    int64_t counted_total;
    uint64_t n_used; /* The source ports in use for the target's busiest port, at the last count. */
};

struct watched_port {
    struct hash_entry entry;
    struct port_use use;
    bool is_listed; /* The latest count of source ports has found flows to this target port. */
    struct capacity capacity;
};

static uint64_t get_now_ms(void)
{
    return clock_monotonic_us() / 1000;
}

static uint64_t get_increase(int64_t before, int64_t after)
{
    return after > before ? (uint64_t)(after - before) : 0;
}

static struct watched_target *find_target(const struct capacity_watch *watch, const struct ip *ip)
{
    return hash_table_object(hash_table_find(&watch->targets, ip, sizeof *ip),
                             struct watched_target, entry);
}

static void add_total(struct capacity_watch *watch, const struct ip *ip, int64_t n)
{
    struct watched_target *target = find_target(watch, ip);

    if (target == NULL) {
        target = xcalloc(1, sizeof *target);
        target->address = *ip;
        hash_table_add(&watch->targets, &target->entry, &target->address, sizeof *ip);
    }
    target->is_listed = true;
    target->total += n;
}

/* Adds COUNT to its target's total. A forward's default target has no counter: its total is that of
 * the listen address minus those of the other targets. */
static void add_count(struct capacity_watch *watch, const struct count *count)
{
    const bool is_target = count->key.set == SET_SENT_PORTS || count->key.set == SET_SENT_HOSTS;
    const struct vip *vip = vips_find(watch->vips, &count->key.address);
    const int64_t n = (int64_t)count->n_total;

    if (is_target) {
        add_total(watch, &count->key.target, n);
    }
    if ((is_target || count->key.set == SET_CONNECTIONS) && vip != NULL && vip->health != NULL &&
        vip->health->service->has_default) {
        add_total(watch, &vip->health->service->default_target, is_target ? -n : n);
    }
}

static void take_totals(struct capacity_watch *watch, const struct counts *counts)
{
    HASH_TABLE_FOR_EACH(struct watched_target, i, &watch->targets, entry) {
        i->is_listed = false;
        i->total = 0;
    }
    for (size_t i = 0; i < counts->n; i++) {
        add_count(watch, &counts->all[i]);
    }
    HASH_TABLE_FOR_EACH_SAFE(struct watched_target, i, &watch->targets, entry) {
        i->counted_total = MIN(i->counted_total, i->total);
        if (!i->is_listed) {
            hash_table_remove(&watch->targets, &i->entry);
            free(i);
        }
    }
}

static void take_port(struct capacity_watch *watch, const struct port_use *use, uint64_t now_ms)
{
    struct watched_port *port = hash_table_object(
        hash_table_find(&watch->ports, &use->key, sizeof use->key), struct watched_port, entry);
    struct watched_target *target = find_target(watch, &use->key.target);
    struct capacity_sample sample = {.limit = SOURCE_PORTS, .n_used = use->n_used};

    if (port == NULL) {
        port = xcalloc(1, sizeof *port);
        port->use.key = use->key;
        hash_table_add(&watch->ports, &port->entry, &port->use.key, sizeof use->key);
    }
    if (target != NULL) {
        target->n_used = MAX(target->n_used, use->n_used);
        sample.rate = target->rate;
    }
    if (target != NULL && watch->counted_ms != 0) {
        sample.growth = capacity_estimate_growth(port->use.n_lasting, use->n_lasting,
                                                 get_increase(target->counted_total, target->total),
                                                 target->rate);
    }
    port->use = *use;
    port->is_listed = true;
    capacity_add_sample(&port->capacity, &sample, now_ms);
}

/* Updates the watched ports from COUNTS. A port without flows is kept until its warning ends. */
static void take_ports(struct capacity_watch *watch, const struct counts *counts, uint64_t now_ms)
{
    for (size_t i = 0; i < counts->n_ports; i++) {
        take_port(watch, &counts->ports[i], now_ms);
    }
    HASH_TABLE_FOR_EACH_SAFE(struct watched_port, port, &watch->ports, entry) {
        if (!port->is_listed) {
            port->use.n_lasting = 0;
            capacity_add_sample(&port->capacity, &(struct capacity_sample){0}, now_ms);
        }
        if (!port->is_listed && !port->capacity.warns) {
            hash_table_remove(&watch->ports, &port->entry);
            free(port);
        } else {
            port->is_listed = false;
        }
    }
}

static bool has_address(const struct buffer *addresses, const struct ip *address)
{
    for (size_t i = 0; i < addresses->size / sizeof *address; i++) {
        if (ip_compare((const struct ip *)(const void *)addresses->data + i, address) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns how to release the ports of ended flows sooner, or "" if those of TCP are reused. */
static const char *advise_on_ended_flows(const struct service *service, uint32_t protocol)
{
    if (protocol == IPPROTO_UDP) {
        return ". Or set a short traffic.udp_timeout";
    }
    return service->keeps_ports ? ". Or unset traffic.port_reuse, or complete the upgrade" : "";
}

static void warn_of_port(const struct vip *vip, const struct watched_port *port)
{
    const struct port_use *use = &port->use;

    findings_set(
        vip->findings, OWNER_SOURCE_PORTS, CODE_SOURCE_PORTS_RUNNING_OUT,
        FIELDS(.backend = &use->key.target,
               .protocol = use->key.protocol == IPPROTO_TCP ? "TCP" : "UDP",
               .port_number = use->target_port, .count = (int64_t)port->capacity.n_used,
               .limit = SOURCE_PORTS, .rate = (int64_t)port->capacity.rate,
               .details = vip->health->service->source == SOURCE_NODE
                              ? ". With traffic.source=node, all VIPs share these ports"
                              : "",
               .further_advice = advise_on_ended_flows(vip->health->service, use->key.protocol)));
}

/* Sets and clears the findings. A listen address gets one, for its first port that warns. */
static void report_ports(struct capacity_watch *watch)
{
    const struct ip *before = (const void *)watch->warned.data;
    struct buffer warned = {0};

    HASH_TABLE_FOR_EACH(struct watched_port, i, &watch->ports, entry) {
        const struct vip *vip = i->capacity.warns ? vips_find(watch->vips, &i->use.address) : NULL;

        if (vip != NULL && vip->is_held && !has_address(&warned, &vip->address)) {
            warn_of_port(vip, i);
            xbuffer_append(&warned, &vip->address, sizeof vip->address);
        }
    }
    for (size_t i = 0; i < watch->warned.size / sizeof *before; i++) {
        const struct vip *vip = vips_find(watch->vips, &before[i]);

        if (vip != NULL && !has_address(&warned, &before[i])) {
            findings_clear(vip->findings, OWNER_SOURCE_PORTS);
        }
    }
    buffer_close(&watch->warned);
    watch->warned = warned;
}

/* Updates the warnings from COUNTS, unless it is a cached repeat. The reader logs any FAILURE. */
static void on_counted(void *data, const struct counts *counts, const char *failure)
{
    struct capacity_watch *watch = data;

    watch->is_counting = false;
    if (failure != NULL || counts->read_ms == watch->counted_ms) {
        return;
    }
    take_totals(watch, counts);
    HASH_TABLE_FOR_EACH(struct watched_target, i, &watch->targets, entry) {
        i->n_used = 0;
    }
    take_ports(watch, counts, get_now_ms());
    HASH_TABLE_FOR_EACH(struct watched_target, i, &watch->targets, entry) {
        i->counted_total = i->total;
    }
    watch->counted_ms = counts->read_ms;
    watch->next_count_ms = counts->read_ms + COUNT_PAUSE_FACTOR * counts->cost_ms;
    report_ports(watch);
}

static bool needs_count(const struct capacity_watch *watch, uint64_t now_ms)
{
    HASH_TABLE_FOR_EACH(struct watched_target, i, &watch->targets, entry) {
        if (capacity_needs_count(SOURCE_PORTS, i->n_used,
                                 get_increase(i->counted_total, i->total))) {
            return true;
        }
    }
    return watch->counted_ms == 0 ||
           (watch->warned.size > 0 && now_ms - watch->counted_ms >= WARNED_COUNT_PERIOD_MS);
}

static void on_sampled(void *data, const struct counts *counts, const char *failure)
{
    struct capacity_watch *watch = data;
    const uint64_t now_ms = get_now_ms();

    watch->reads_totals = false;
    watch->has_rate |= failure != NULL;
    if (failure != NULL || counts->read_ms == watch->sampled_ms) {
        return;
    }
    take_totals(watch, counts);
    watch->rate = 0;
    HASH_TABLE_FOR_EACH(struct watched_target, i, &watch->targets, entry) {
        const uint64_t n_new =
            watch->sampled_ms == 0 ? 0 : get_increase(i->sampled_total, i->total);

        i->rate = n_new * 1000 / (counts->read_ms - watch->sampled_ms);
        i->sampled_total = i->total;
        watch->rate += i->rate;
    }
    watch->has_rate |= watch->sampled_ms != 0;
    watch->sampled_ms = counts->read_ms;
    watch->next_sample_ms =
        counts->read_ms + MAX(SAMPLE_PAUSE_MS, SAMPLE_PAUSE_FACTOR * counts->cost_ms);
    if (!watch->is_counting && now_ms >= watch->next_count_ms && needs_count(watch, now_ms)) {
        watch->is_counting = true;
        counters_read(watch->counters, &watch->count_request);
    }
}

static void forget_counts(struct capacity_watch *watch, uint64_t now_ms)
{
    take_totals(watch, &(struct counts){0});
    take_ports(watch, &(struct counts){0}, now_ms);
    watch->sampled_ms = watch->counted_ms = watch->rate = 0;
    watch->has_rate = false;
}

static void judge_table(struct capacity_watch *watch, long size, long n_flows, uint64_t now_ms)
{
    const struct capacity_sample sample = {
        .limit = (uint64_t)MAX(size, 0), .n_used = (uint64_t)MAX(n_flows, 0), .rate = watch->rate};

    /* Changing nf_conntrack_max is the remedy, so a new size ends the warning at once. */
    if (size != watch->table_size) {
        watch->table_size = size;
        watch->table = (struct capacity){0};
    }
    /* Begin no warning until the rate of new connections is known, because its text has it. */
    if (watch->has_rate || watch->table.warns) {
        capacity_add_sample(&watch->table, &sample, now_ms);
    }
    findings_set(watch->vips->findings, OWNER_CONNTRACK_CAPACITY,
                 watch->table.warns ? CODE_CONNTRACK_FILLING_UP : CODE_NONE,
                 FIELDS(.count = (int64_t)watch->table.n_used, .limit = size,
                        .rate = (int64_t)watch->table.rate));
}

static void measure(struct capacity_watch *watch)
{
    const long size = flows_read_limit();
    const long n_flows = flows_read_count();
    const uint64_t now_ms = get_now_ms();

    /* Skip reading the counters below FEW_FLOWS flows, unless the table is a quarter full. */
    if (n_flows >= 0 && n_flows < (size > 0 ? MIN(size / 4, FEW_FLOWS) : FEW_FLOWS)) {
        forget_counts(watch, now_ms);
    } else if (!watch->reads_totals && now_ms >= watch->next_sample_ms) {
        watch->reads_totals = true;
        counters_read(&watch->totals, &watch->totals_request);
    }
    judge_table(watch, size, n_flows, now_ms);
    report_ports(watch);
}

static int on_tick(void *data, struct error *error)
{
    struct capacity_watch *watch = data;

    (void)error;
    if (++watch->n_ticks % TICKS_A_SECOND == 0) {
        measure(watch);
    }
    return ERROR_NONE;
}

void capacity_watch_start(struct capacity_watch *watch, struct flow_reader *reader,
                          const struct vips *vips, struct counters *counters)
{
    *watch = (struct capacity_watch){.vips = vips,
                                     .poller = {.data = watch, .poll = on_tick},
                                     .totals_request = {.data = watch, .done = on_sampled},
                                     .counters = counters,
                                     .count_request = {.data = watch, .done = on_counted}};
    counters_init(&watch->totals, reader);
    watch->totals.skips_flows = true;
    flow_reader_add_poller(reader, &watch->poller);
}

void capacity_watch_free(struct capacity_watch *watch)
{
    take_totals(watch, &(struct counts){0});
    HASH_TABLE_FOR_EACH_SAFE(struct watched_port, port, &watch->ports, entry) {
        free(port);
    }
    hash_table_close(&watch->targets);
    hash_table_close(&watch->ports);
    buffer_close(&watch->warned);
    counters_close(&watch->totals);
}
