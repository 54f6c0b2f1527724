/* hash_table.h - an intrusive hash table whose keys are bytes.
 *
 * An object has a struct hash_entry as a member for each table that it can be in; hash_table_object()
 * returns the object of an entry. A zeroed table is empty. Adding can't fail: without memory to
 * grow, the table only becomes slower. */
#ifndef LBSTATE_BASE_HASH_TABLE_H
#define LBSTATE_BASE_HASH_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All members are private. */
struct hash_entry {
    struct hash_entry *next;
    const void *key;
    uint32_t key_size;
    uint32_t hash;
};

struct hash_table {
    size_t n_entries;

    /* Private. */
    struct hash_entry **buckets; /* NULL: ONLY_BUCKET has all entries. */
    struct hash_entry *only_bucket;
    size_t mask; /* The number of buckets, less one. */
};

/* Returns the object of ENTRY, or NULL if ENTRY is NULL. */
#define hash_table_object(entry, type, member)                                                     \
    ((type *)hash_table_object_at((entry), offsetof(type, member)))

static inline void *hash_table_object_at(struct hash_entry *entry, size_t offset)
{
    return entry == NULL ? NULL : (char *)entry - offset;
}

/* Leaves TABLE empty. The entries aren't touched, and may have been freed. */
void hash_table_close(struct hash_table *table);

/* TABLE must not have KEY. KEY is borrowed, and usually is in the object. It must not change while
 * ENTRY is in the table, and must have no padding; struct ip has none. */
void hash_table_add(struct hash_table *table, struct hash_entry *entry, const void *key,
                    size_t key_size);

/* ENTRY must be in TABLE. */
void hash_table_remove(struct hash_table *table, struct hash_entry *entry);

/* NULL: TABLE doesn't have KEY. */
struct hash_entry *hash_table_find(const struct hash_table *table, const void *key,
                                   size_t key_size);

/* Returns the entry after ENTRY, or the first one if ENTRY is NULL. NULL: there is none. The order
 * has no meaning. Adding changes it, but removing doesn't: to remove entries in a loop, get the
 * next one first. */
struct hash_entry *hash_table_next(const struct hash_table *table, const struct hash_entry *entry);

/* As hash_table_next(), but for objects. OFFSET is that of the entry in an object. */
static inline void *hash_table_object_after(const struct hash_table *table, const void *object,
                                            size_t offset)
{
    const void *entry = object == NULL ? NULL : (const char *)object + offset;

    return hash_table_object_at(hash_table_next(table, entry), offset);
}

/* Runs a block for each object in TABLE. EACH names a new pointer to TYPE, whose entry is MEMBER. The
 * block must not add entries, or remove EACH. TABLE is evaluated several times. */
#define HASH_TABLE_FOR_EACH(type, each, table, member)                                             \
    for (type *each = hash_table_object_after(table, NULL, offsetof(type, member));                \
         (each) != NULL; (each) = hash_table_object_after(table, each, offsetof(type, member)))

/* The same, but the block may remove and free EACH. It must not remove another object. */
#define HASH_TABLE_FOR_EACH_SAFE(type, each, table, member)                                        \
    for (type *each = hash_table_object_after(table, NULL, offsetof(type, member)), *each##_next;  \
         (each) != NULL &&                                                                         \
         (each##_next = hash_table_object_after(table, each, offsetof(type, member)), true);       \
         (each) = each##_next)

#endif
