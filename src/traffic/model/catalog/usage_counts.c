#include "traffic/model/catalog/usage_counts.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

static struct usage_counts_item *find(const struct usage_counts *usage_counts, uint64_t key)
{
    return hash_table_object(hash_table_find(&usage_counts->table, &key, sizeof key),
                             struct usage_counts_item, entry);
}

void usage_counts_close(struct usage_counts *usage_counts)
{
    HASH_TABLE_FOR_EACH_SAFE(struct usage_counts_item, item, &usage_counts->table, entry) {
        free(item);
    }
    hash_table_close(&usage_counts->table);
}

void usage_counts_add(struct usage_counts *usage_counts, uint64_t key, size_t n)
{
    struct usage_counts_item *count = find(usage_counts, key);

    if (count != NULL) {
        count->n += n;
    } else if (n > 0) {
        count = xmalloc(sizeof *count);
        *count = (struct usage_counts_item){.key = key, .n = n};
        hash_table_add(&usage_counts->table, &count->entry, &count->key, sizeof key);
    }
}

void usage_counts_remove_one(struct usage_counts *usage_counts, uint64_t key)
{
    struct usage_counts_item *count = find(usage_counts, key);

    assert(count != NULL);
    if (--count->n == 0) {
        hash_table_remove(&usage_counts->table, &count->entry);
        free(count);
    }
}

size_t usage_counts_get(const struct usage_counts *usage_counts, uint64_t key)
{
    const struct usage_counts_item *count = find(usage_counts, key);

    return count == NULL ? 0 : count->n;
}

size_t usage_counts_bound(size_t size, size_t n_used)
{
    return MAX(size / USAGE_COUNTS_QUOTAS, size - MIN(size, n_used));
}
