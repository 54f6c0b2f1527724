#include "traffic/dataplane/affinity/affinity_merge.h"

#include "traffic/model/catalog/usage_counts.h"

#include <stdlib.h>
#include <string.h>

/* How full the affinity table of one family is. */
struct usage {
    size_t n_entries;
    struct usage_counts by_owner;
};

static int compare_addresses(const void *left, const void *right)
{
    const struct affinity_address *a = left;
    const struct affinity_address *b = right;

    return a->ip.family != b->ip.family ? a->ip.family - b->ip.family
                                        : (a->key > b->key) - (a->key < b->key);
}

static int compare_keys(const void *left, const void *right)
{
    const struct affinity_entry *a = left;
    const struct affinity_entry *b = right;

    return a->family != b->family ? a->family - b->family : memcmp(&a->key, &b->key, sizeof a->key);
}

static int compare_latest_first(const void *left, const void *right)
{
    const struct affinity_entry *a = left;
    const struct affinity_entry *b = right;
    const int order = compare_keys(a, b);

    return order != 0 ? order : (a->left_ms < b->left_ms) - (a->left_ms > b->left_ms);
}

void affinity_merge_sort(struct buffer *addresses)
{
    buffer_sort(addresses, sizeof(struct affinity_address), compare_addresses);
}

const struct affinity_address *affinity_merge_find(const struct buffer *addresses,
                                                   const struct affinity_entry *entry)
{
    const struct affinity_address wanted = {.ip.family = entry->family, .key = entry->key.address};

    return buffer_search(addresses, &wanted, sizeof wanted, compare_addresses);
}

/* Keeps one entry for each key, and returns their number. A dump may repeat an entry, too. */
static size_t sort_unique(struct buffer *entries)
{
    const size_t size = sizeof(struct affinity_entry);

    buffer_sort(entries, size, compare_latest_first);
    buffer_unique(entries, size, compare_keys);
    return entries->size / size;
}

static uint64_t get_owner(const struct affinity_address *address)
{
    return address->tenant != 0 ? address->tenant : address->key;
}

/* Counts a new entry of ADDRESS. False: its quota has no room. */
static bool take_room(struct usage *usage, size_t table_size,
                      const struct affinity_address *address)
{
    if (usage->n_entries >= table_size || usage_counts_get(&usage->by_owner, get_owner(address)) >=
                                              usage_counts_bound(table_size, usage->n_entries)) {
        return false;
    }
    usage->n_entries++;
    usage_counts_add(&usage->by_owner, get_owner(address), 1);
    return true;
}

/* Changes the OUTDATED entry into COPY. True: COPY must be added for that. */
static bool replace(struct affinity_entry *outdated, const struct affinity_entry *copy)
{
    if (outdated->target != copy->target) {
        outdated->action = AFFINITY_DELETE;
        return true;
    }
    if (outdated->left_ms < copy->left_ms) {
        outdated->action = AFFINITY_RENEW;
        outdated->left_ms = copy->left_ms;
    }
    return false;
}

int affinity_merge(const struct buffer *addresses, size_t table_size, struct buffer *copies,
                   struct buffer *entries, struct error *error)
{
    const size_t n_entries = sort_unique(entries);
    const size_t n_copies = sort_unique(copies);
    struct usage usages[2] = {0};

    for (size_t i = 0; i < n_entries; i++) {
        struct affinity_entry *entry = (struct affinity_entry *)(void *)entries->data + i;
        const struct affinity_address *address = affinity_merge_find(addresses, entry);
        struct usage *usage = &usages[entry->family == 6];

        if (address != NULL && address->role == AFFINITY_GONE) {
            entry->action = AFFINITY_DELETE;
            continue;
        }
        usage->n_entries++;
        if (address != NULL) {
            usage_counts_add(&usage->by_owner, get_owner(address), 1);
        }
    }
    for (size_t i = 0; i < n_copies && !buffer_failed(entries); i++) {
        struct affinity_entry copy = ((const struct affinity_entry *)(void *)copies->data)[i];
        const struct affinity_address *address = affinity_merge_find(addresses, &copy);
        struct affinity_entry *entry =
            n_entries == 0 ? NULL
                           : bsearch(&copy, entries->data, n_entries, sizeof copy, compare_keys);

        if (address == NULL || address->role == AFFINITY_GONE) {
            continue;
        }
        if (entry == NULL ? take_room(&usages[copy.family == 6], table_size, address)
                          : address->role == AFFINITY_COMING && replace(entry, &copy)) {
            copy.action = AFFINITY_ADD;
            buffer_append(entries, &copy, sizeof copy);
        }
    }
    usage_counts_close(&usages[0].by_owner);
    usage_counts_close(&usages[1].by_owner);
    return buffer_failed(entries) ? error_no_memory(error) : ERROR_NONE;
}
