#include "base/table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GROWTH 4

/* FNV-1a. Its high bits are the better ones, and the mask takes the low ones. */
static uint32_t hash_of(const void *key, size_t key_size)
{
    const uint8_t *bytes = key;
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (size_t i = 0; i < key_size; i++) {
        hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
    }
    return (uint32_t)(hash ^ (hash >> 32));
}

static struct table_entry **bucket_of(struct table *table, uint32_t hash)
{
    return table->buckets == NULL ? &table->only_bucket : &table->buckets[hash & table->mask];
}

static struct table_entry *first_in(const struct table *table, size_t bucket)
{
    return table->buckets == NULL ? table->only_bucket : table->buckets[bucket];
}

static void insert(struct table *table, struct table_entry *entry)
{
    struct table_entry **bucket = bucket_of(table, entry->hash);

    entry->next = *bucket;
    *bucket = entry;
    table->n_entries++;
}

static void try_to_grow(struct table *table)
{
    size_t n_buckets = (table->mask + 1) * GROWTH;
    struct table grown = {
        .buckets = calloc(n_buckets, sizeof(struct table_entry *)),
        .mask = n_buckets - 1,
    };
    struct table_entry *next;

    if (grown.buckets == NULL) {
        return;
    }
    for (struct table_entry *entry = table_next(table, NULL); entry != NULL; entry = next) {
        next = table_next(table, entry);
        insert(&grown, entry);
    }
    free(table->buckets);
    table->buckets = grown.buckets;
    table->mask = grown.mask;
}

void table_close(struct table *table)
{
    free(table->buckets);
    *table = (struct table){0};
}

void table_add(struct table *table, struct table_entry *entry, const void *key, size_t key_size)
{
    assert(key_size <= UINT32_MAX);
    assert(table_find(table, key, key_size) == NULL);
    if (table->n_entries > table->mask) {
        try_to_grow(table);
    }
    entry->key = key;
    entry->key_size = (uint32_t)key_size;
    entry->hash = hash_of(key, key_size);
    insert(table, entry);
}

void table_remove(struct table *table, struct table_entry *entry)
{
    struct table_entry **at = bucket_of(table, entry->hash);

    while (*at != entry) {
        assert(*at != NULL);
        at = &(*at)->next;
    }
    *at = entry->next;
    table->n_entries--;
}

struct table_entry *table_find(const struct table *table, const void *key, size_t key_size)
{
    uint32_t hash = hash_of(key, key_size);
    struct table_entry *entry = first_in(table, hash & table->mask);

    for (; entry != NULL; entry = entry->next) {
        if (entry->hash == hash && entry->key_size == key_size &&
            memcmp(entry->key, key, key_size) == 0) {
            break;
        }
    }
    return entry;
}

struct table_entry *table_next(const struct table *table, const struct table_entry *entry)
{
    struct table_entry *next = entry == NULL ? NULL : entry->next;
    size_t bucket = entry == NULL ? 0 : (entry->hash & table->mask) + 1;

    for (; next == NULL && bucket <= table->mask; bucket++) {
        next = first_in(table, bucket);
    }
    return next;
}
