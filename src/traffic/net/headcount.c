#include "traffic/net/headcount.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

static struct headcount_item *count_of(struct hash_entry *entry)
{
    return hash_table_object(entry, struct headcount_item, entry);
}

static struct headcount_item *find(const struct headcount *headcount, uint64_t key)
{
    return count_of(hash_table_find(&headcount->table, &key, sizeof key));
}

void headcount_close(struct headcount *headcount)
{
    struct hash_entry *next;

    for (struct hash_entry *at = hash_table_next(&headcount->table, NULL); at != NULL; at = next) {
        next = hash_table_next(&headcount->table, at);
        free(count_of(at));
    }
    hash_table_close(&headcount->table);
}

void headcount_add(struct headcount *headcount, uint64_t key, size_t n)
{
    struct headcount_item *count = find(headcount, key);

    if (count != NULL) {
        count->n += n;
    } else if (n > 0) {
        count = xmalloc(sizeof *count);
        *count = (struct headcount_item){.key = key, .n = n};
        hash_table_add(&headcount->table, &count->entry, &count->key, sizeof key);
    }
}

void headcount_remove_one(struct headcount *headcount, uint64_t key)
{
    struct headcount_item *count = find(headcount, key);

    assert(count != NULL);
    if (--count->n == 0) {
        hash_table_remove(&headcount->table, &count->entry);
        free(count);
    }
}

size_t headcount_get(const struct headcount *headcount, uint64_t key)
{
    const struct headcount_item *count = find(headcount, key);

    return count == NULL ? 0 : count->n;
}

const struct headcount_item *headcount_next(const struct headcount *headcount,
                                            const struct headcount_item *count)
{
    return count_of(hash_table_next(&headcount->table, count == NULL ? NULL : &count->entry));
}

size_t headcount_bound(size_t size, size_t n_used)
{
    return MAX(size / HEADCOUNT_SHARES, size - MIN(size, n_used));
}
