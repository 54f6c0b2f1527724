/* table.h - an intrusive hash table whose keys are bytes.
 *
 * An object has a struct table_entry as a member for each table that it can be in; table_object()
 * returns the object of an entry. A zeroed table is empty. Adding can't fail: without memory to
 * grow, the table only becomes slower. */
#ifndef LBSTATE_BASE_TABLE_H
#define LBSTATE_BASE_TABLE_H

#include <stddef.h>
#include <stdint.h>

/* All members are private. */
struct table_entry {
    struct table_entry *next;
    const void *key;
    uint32_t key_size;
    uint32_t hash;
};

struct table {
    size_t n_entries;

    /* Private. */
    struct table_entry **buckets; /* NULL: ONLY_BUCKET has all entries. */
    struct table_entry *only_bucket;
    size_t mask; /* The number of buckets, less one. */
};

/* Returns the object of ENTRY, or NULL if ENTRY is NULL. */
#define table_object(entry, type, member) ((type *)table_object_at((entry), offsetof(type, member)))

static inline void *table_object_at(struct table_entry *entry, size_t offset)
{
    return entry == NULL ? NULL : (char *)entry - offset;
}

/* Leaves TABLE empty. The entries aren't touched, and may have been freed. */
void table_close(struct table *table);

/* TABLE must not have KEY. KEY is borrowed, and usually is in the object. It must not change while
 * ENTRY is in the table, and must have no padding; struct ip has none. */
void table_add(struct table *table, struct table_entry *entry, const void *key, size_t key_size);

/* ENTRY must be in TABLE. */
void table_remove(struct table *table, struct table_entry *entry);

/* NULL: TABLE doesn't have KEY. */
struct table_entry *table_find(const struct table *table, const void *key, size_t key_size);

/* Returns the entry after ENTRY, or the first one if ENTRY is NULL. NULL: there is none. The order
 * has no meaning. Adding changes it, but removing doesn't: to remove entries in a loop, get the
 * next one first. */
struct table_entry *table_next(const struct table *table, const struct table_entry *entry);

#endif
