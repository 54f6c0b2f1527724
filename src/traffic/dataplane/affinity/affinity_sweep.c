#include "traffic/dataplane/affinity/affinity_sweep.h"

#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/model/balance/affinity_groups.h"
#include "traffic/model/catalog/usage_counts.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The longest time between two sweeps. Only a sweep enforces the affinity table's quotas. */
#define PERIOD_MAX_MS 10000U

/* An entry is renewed once half of its timeout has passed. This leaves two sweeps to do that. */
#define SWEEPS_PER_TIMEOUT 4

struct entries {
    struct affinity_entry *all;
    size_t n;
};

struct address {
    struct ip ip;
    uint32_t key;
    const struct plan *plan;
    struct affinity_groups groups;
    bool *busy_backends;
    bool is_skipped;
    struct entries entries; /* The table's entries for this address. */
    struct entries flows;
};

/* How full the affinity table of one family is. An *owner* is a tenant, or else an address. */
struct usage {
    size_t n_entries;
    size_t n_of_largest; /* The number of entries of the owner that has the most. */
    struct usage_counts by_owner;
};

/* A target that isn't active, so its entries should end. */
struct leaving {
    uint32_t id; /* Must be the first member, for compare_ids(). */
    bool has_entry;
};

static size_t count_addresses(const struct affinity_sweep *sweep)
{
    return sweep->addresses.size / sizeof(struct address);
}

static struct address *address_at(const struct affinity_sweep *sweep, size_t number)
{
    assert(number < count_addresses(sweep));
    return (struct address *)(void *)sweep->addresses.data + number;
}

void affinity_sweep_close(struct affinity_sweep *sweep)
{
    for (size_t i = 0; i < count_addresses(sweep); i++) {
        affinity_groups_close(&address_at(sweep, i)->groups);
    }
    buffer_close(&sweep->addresses);
    buffer_close(&sweep->entries);
    buffer_close(&sweep->flows);
    buffer_close(&sweep->full);
}

static uint32_t get_timeout_ms(const struct plan *plan)
{
    return plan == NULL ? 0 : affinity_rules_timeout_s(plan->service) * 1000;
}

uint32_t affinity_sweep_period_ms(const struct plan *plan)
{
    return MIN(get_timeout_ms(plan) / SWEEPS_PER_TIMEOUT, PERIOD_MAX_MS);
}

void affinity_sweep_add_address(struct affinity_sweep *sweep, const struct ip *address,
                                const struct plan *plan, bool *busy_backends)
{
    struct address added = {.ip = *address, .key = direct_key_address(address)};

    added.busy_backends = busy_backends;
    if (get_timeout_ms(plan) != 0) {
        added.plan = plan;
        affinity_groups_init(&added.groups, plan);
    }
    xbuffer_append(&sweep->addresses, &added, sizeof added);
}

/* Returns the target whose affinity entry FLOW keeps alive, or NULL. A UDP flow does that only for
 * an active target: a busy client always has some UDP flow open, so a drain would never end. */
static const struct affinity_target *find_target(const struct address *address,
                                                 const struct flow *flow)
{
    const struct plan *plan = address->plan;
    const struct service_port *port =
        plan == NULL ? NULL : service_find_port(plan->service, flow->protocol, flow->port);
    const struct affinity_target *targets =
        port == NULL ? NULL : address->groups.of_port[port->index];

    for (size_t i = 0; targets != NULL && i < port->n_targets; i++) {
        if (nat_flow_goes_to(flow, &port->targets[i]) &&
            (targets[i].is_active || flow->protocol == IPPROTO_TCP) &&
            affinity_groups_keep_clients(&address->groups, plan, port, i)) {
            return &targets[i];
        }
    }
    return NULL;
}

/* Stores FLOW in the form of its affinity entry. A flow that conntrack hasn't marked as assured may
 * be forged, so it can keep an existing entry, but adds none. */
void affinity_sweep_add_flow(struct affinity_sweep *sweep, size_t number, const struct flow *flow)
{
    const struct address *address = address_at(sweep, number);
    const struct affinity_target *target =
        flow->is_translated && flow->is_open ? find_target(address, flow) : NULL;

    if (target != NULL) {
        const struct affinity_entry entry = {
            .family = address->ip.family,
            .key = {target->id >> AFFINITY_GROUP_SHIFT << AFFINITY_GROUP_SHIFT, address->key,
                    direct_key_address(&flow->client)},
            .target = target->id,
            .left_ms = get_timeout_ms(address->plan),
            .action = flow->is_assured ? AFFINITY_ADD : AFFINITY_KEEP};

        buffer_append(&sweep->flows, &entry, sizeof entry);
    }
}

void affinity_sweep_skip(struct affinity_sweep *sweep, size_t number)
{
    address_at(sweep, number)->is_skipped = true;
}

static int compare_ids(const void *left, const void *right)
{
    const uint32_t *a = left;
    const uint32_t *b = right;

    return (*a > *b) - (*a < *b);
}

static int compare_addresses(const struct affinity_entry *a, const struct affinity_entry *b)
{
    return a->family != b->family ? a->family - b->family
                                  : compare_ids(&a->key.address, &b->key.address);
}

static int compare_keys(const void *left, const void *right)
{
    const struct affinity_entry *a = left;
    const struct affinity_entry *b = right;
    const int order = compare_addresses(a, b);

    return order != 0 ? order : memcmp(&a->key, &b->key, sizeof a->key);
}

static int compare_newest_first(const void *left, const void *right)
{
    const struct affinity_entry *a = left;
    const struct affinity_entry *b = right;

    return compare_ids(&b->left_ms, &a->left_ms);
}

static struct entries get_entries(const struct buffer *buffer)
{
    return (struct entries){(void *)buffer->data, buffer->size / sizeof(struct affinity_entry)};
}

static struct entries select_address(struct entries sorted, const struct address *address)
{
    const struct affinity_entry wanted = {.family = address->ip.family,
                                          .key.address = address->key};
    size_t low = 0;
    size_t high = sorted.n;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (compare_addresses(&sorted.all[middle], &wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    while (high < sorted.n && compare_addresses(&sorted.all[high], &wanted) == 0) {
        high++;
    }
    return (struct entries){high == low ? NULL : sorted.all + low, high - low};
}

/* Marks the entries that have an open flow. Picks one flow to add each client's missing entry. */
static void match_flows(const struct address *address)
{
    const struct entries entries = address->entries;
    const struct affinity_entry *last_added = NULL;

    for (size_t i = 0; i < address->flows.n; i++) {
        struct affinity_entry *flow = &address->flows.all[i];
        struct affinity_entry *entry =
            entries.n == 0 ? NULL
                           : bsearch(flow, entries.all, entries.n, sizeof *entry, compare_keys);

        if (entry != NULL) {
            entry->has_flow |= entry->target == flow->target;
        }
        if (entry != NULL || (last_added != NULL && compare_keys(last_added, flow) == 0)) {
            flow->action = AFFINITY_KEEP;
        } else if (flow->action == AFFINITY_ADD) {
            last_added = flow;
        }
    }
}

static void mark_busy(const struct address *address, const struct leaving *leaving, size_t n)
{
    for (size_t i = 0; i < address->plan->service->n_ports; i++) {
        const struct service_port *port = &address->plan->service->ports[i];
        const struct affinity_target *targets = address->groups.of_port[i];

        for (size_t j = 0; targets != NULL && j < port->n_targets; j++) {
            const struct leaving *found =
                bsearch(&targets[j].id, leaving, n, sizeof *leaving, compare_ids);

            if (found != NULL && found->has_entry && port->targets[j].state == TARGET_DRAIN) {
                address->busy_backends[port->targets[j].backend] = true;
            }
        }
    }
}

/* Decides which entries of ADDRESS are deleted or renewed. */
static void judge_entries(const struct address *address)
{
    const uint32_t timeout_ms = get_timeout_ms(address->plan);
    struct leaving *leaving = xcalloc(address->groups.n_targets, sizeof *leaving);
    size_t n = 0;

    for (size_t i = 0; i < address->groups.n_targets; i++) {
        if (!address->groups.targets[i].is_active) {
            leaving[n++].id = address->groups.targets[i].id;
        }
    }
    qsort(leaving, n, sizeof *leaving, compare_ids);
    for (size_t i = 0; i < address->entries.n; i++) {
        struct affinity_entry *entry = &address->entries.all[i];
        struct leaving *found = bsearch(&entry->target, leaving, n, sizeof *leaving, compare_ids);

        if (found != NULL) {
            found->has_entry = true;
        }
        if (address->plan == NULL || (found != NULL && !entry->has_flow)) {
            entry->action = AFFINITY_DELETE;
        } else if (entry->left_ms > timeout_ms || /* The record's timeout was lowered. */
                   (entry->has_flow && entry->left_ms < timeout_ms / 2)) {
            entry->action = AFFINITY_RENEW;
            entry->left_ms = timeout_ms;
        }
    }
    if (address->plan != NULL) {
        mark_busy(address, leaving, n);
    }
    free(leaving);
}

static uint64_t get_owner(const struct address *address)
{
    return address->plan->service->tenant != 0 ? address->plan->service->tenant : address->key;
}

/* Deletes the newer half of ENTRIES, whose tenant or address filled the table between sweeps. */
static void delete_newest_half(struct entries entries)
{
    if (entries.n > 0) {
        qsort(entries.all, entries.n, sizeof *entries.all, compare_newest_first);
    }
    for (size_t i = 0; i < entries.n / 2; i++) {
        entries.all[i].action = AFFINITY_DELETE;
    }
}

/* Enforces the quota of ADDRESS, and appends the missing entries that fit the quota to ADDED. */
static void apply_share(struct affinity_sweep *sweep, const struct address *address,
                        struct usage *usage, struct buffer *added)
{
    const size_t size = sweep->table_size;
    const uint64_t owner = get_owner(address);
    const size_t n_owned = usage_counts_get(&usage->by_owner, owner);
    size_t n_added = 0;

    if (n_owned >= usage_counts_bound(size, usage->n_entries)) {
        xbuffer_append(&sweep->full, &address->ip, sizeof address->ip);
        if (usage->n_entries > size - size / USAGE_COUNTS_QUOTAS &&
            n_owned == usage->n_of_largest) {
            delete_newest_half(address->entries);
        }
        return;
    }
    for (size_t i = 0; i < address->flows.n && !address->is_skipped; i++) {
        if (address->flows.all[i].action == AFFINITY_ADD && usage->n_entries < size &&
            n_owned + n_added < usage_counts_bound(size, usage->n_entries)) {
            buffer_append(added, &address->flows.all[i], sizeof *address->flows.all);
            usage->n_entries++;
            n_added++;
        }
    }
    usage_counts_add(&usage->by_owner, owner, n_added);
}

static void apply_shares(struct affinity_sweep *sweep, struct entries entries, int family,
                         struct buffer *added)
{
    struct usage usage = {0};

    for (size_t i = 0; i < entries.n; i++) {
        usage.n_entries += entries.all[i].family == family;
    }
    for (size_t i = 0; i < count_addresses(sweep); i++) {
        const struct address *address = address_at(sweep, i);

        if (address->plan != NULL && address->ip.family == family) {
            usage_counts_add(&usage.by_owner, get_owner(address), address->entries.n);
            usage.n_of_largest =
                MAX(usage.n_of_largest, usage_counts_get(&usage.by_owner, get_owner(address)));
        }
    }
    for (size_t i = 0; i < count_addresses(sweep); i++) {
        const struct address *address = address_at(sweep, i);

        if (address->plan != NULL && address->ip.family == family) {
            apply_share(sweep, address, &usage, added);
        }
    }
    usage_counts_close(&usage.by_owner);
}

int affinity_sweep_decide(struct affinity_sweep *sweep, struct error *error)
{
    const struct entries flows = get_entries(&sweep->flows);
    struct entries entries;
    struct buffer added = {0};
    bool has_failed;

    if (buffer_failed(&sweep->flows)) {
        return error_no_memory(error);
    }
    buffer_sort(&sweep->flows, sizeof *flows.all, compare_keys);
    buffer_sort(&sweep->entries, sizeof *entries.all, compare_keys);
    buffer_unique(&sweep->entries, sizeof *entries.all, compare_keys);
    entries = get_entries(&sweep->entries);
    for (size_t i = 0; i < count_addresses(sweep); i++) {
        struct address *address = address_at(sweep, i);

        address->entries = select_address(entries, address);
        address->flows = select_address(flows, address);
        if (!address->is_skipped) {
            match_flows(address);
            judge_entries(address);
        }
    }
    apply_shares(sweep, entries, 4, &added);
    apply_shares(sweep, entries, 6, &added);
    buffer_append(&sweep->entries, added.data, added.size);
    has_failed = buffer_failed(&added) || buffer_failed(&sweep->entries);
    buffer_close(&added);
    return has_failed ? error_no_memory(error) : ERROR_NONE;
}
