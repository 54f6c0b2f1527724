#include "base/hash_table.h"

#include "base/fnv.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GROWTH 4

static struct hash_entry **bucket_of(struct hash_table *table, uint32_t hash)
{
    return table->buckets == NULL ? &table->only_bucket : &table->buckets[hash & table->mask];
}

static struct hash_entry *first_in(const struct hash_table *table, size_t bucket)
{
    return table->buckets == NULL ? table->only_bucket : table->buckets[bucket];
}

static void insert(struct hash_table *table, struct hash_entry *entry)
{
    struct hash_entry **bucket = bucket_of(table, entry->hash);

    entry->next = *bucket;
    *bucket = entry;
    table->n_entries++;
}

static void try_to_grow(struct hash_table *table)
{
    size_t n_buckets = (table->mask + 1) * GROWTH;
    struct hash_table grown = {
        .buckets = calloc(n_buckets, sizeof(struct hash_entry *)),
        .mask = n_buckets - 1,
    };
    struct hash_entry *next;

    if (grown.buckets == NULL) {
        return;
    }
    for (struct hash_entry *entry = hash_table_next(table, NULL); entry != NULL; entry = next) {
        next = hash_table_next(table, entry);
        insert(&grown, entry);
    }
    free(table->buckets);
    table->buckets = grown.buckets;
    table->mask = grown.mask;
}

void hash_table_close(struct hash_table *table)
{
    free(table->buckets);
    *table = (struct hash_table){0};
}

static uint32_t hash_of(const void *key, size_t key_size)
{
    return fnv_fold(fnv_add(FNV_START, key, key_size));
}

static struct hash_entry *find(const struct hash_table *table, uint32_t hash, const void *key,
                               size_t key_size)
{
    struct hash_entry *entry = first_in(table, hash & table->mask);

    for (; entry != NULL; entry = entry->next) {
        if (entry->hash == hash && entry->key_size == key_size &&
            memcmp(entry->key, key, key_size) == 0) {
            break;
        }
    }
    return entry;
}

void hash_table_add(struct hash_table *table, struct hash_entry *entry, const void *key,
                    size_t key_size)
{
    uint32_t hash = hash_of(key, key_size);

    assert(key_size <= UINT32_MAX);
    assert(find(table, hash, key, key_size) == NULL);
    if (table->n_entries > table->mask) {
        try_to_grow(table);
    }
    entry->key = key;
    entry->key_size = (uint32_t)key_size;
    entry->hash = hash;
    insert(table, entry);
}

void hash_table_remove(struct hash_table *table, struct hash_entry *entry)
{
    struct hash_entry **at = bucket_of(table, entry->hash);

    while (*at != entry) {
        assert(*at != NULL);
        at = &(*at)->next;
    }
    *at = entry->next;
    table->n_entries--;
}

struct hash_entry *hash_table_find(const struct hash_table *table, const void *key, size_t key_size)
{
    return find(table, hash_of(key, key_size), key, key_size);
}

struct hash_entry *hash_table_next(const struct hash_table *table, const struct hash_entry *entry)
{
    struct hash_entry *next = entry == NULL ? NULL : entry->next;
    size_t bucket = entry == NULL ? 0 : (entry->hash & table->mask) + 1;

    for (; next == NULL && bucket <= table->mask; bucket++) {
        next = first_in(table, bucket);
    }
    return next;
}
