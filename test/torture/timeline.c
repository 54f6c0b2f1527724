#include "test/torture/timeline.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count + 1, size);

    if (memory == NULL) {
        fprintf(stderr, "timeline: out of memory\n");
        abort();
    }
    return memory;
}

void timeline_init(struct timeline *timeline, const struct history *history, unsigned n_keys)
{
    int64_t last = history->n_events > 0 ? history_last_revision(history) : 0;
    int64_t first = last + 1;
    size_t n_revisions;

    for (size_t i = 0; last > 0 && i < history->n_operations; i++) {
        if (history->operations[i].revision > 0) {
            first = MIN(first, history->operations[i].revision - 1);
        }
    }
    n_revisions = (size_t)(last + 1 - first);
    *timeline = (struct timeline){
        .first = first,
        .last = last,
        .n_keys = n_keys,
        .known = allocate(n_revisions, sizeof *timeline->known),
        .values = allocate(n_revisions * n_keys, sizeof *timeline->values),
        .revisions = allocate(history->n_operations, sizeof *timeline->revisions),
    };
}

void timeline_close(struct timeline *timeline)
{
    free(timeline->known);
    free(timeline->values);
    free(timeline->revisions);
}

const uint64_t *timeline_get(const struct timeline *timeline, int64_t revision)
{
    if (revision < timeline->first || revision > timeline->last ||
        !timeline->known[revision - timeline->first]) {
        return NULL;
    }
    return &timeline->values[(revision - timeline->first) * timeline->n_keys];
}

void timeline_set(struct timeline *timeline, int64_t revision, const uint64_t *values)
{
    int64_t index = revision - timeline->first;

    assert(revision >= timeline->first && revision <= timeline->last);
    timeline->known[index] = true;
    memcpy(&timeline->values[index * timeline->n_keys], values, timeline->n_keys * sizeof *values);
}

bool timeline_agrees(const struct timeline *timeline, const struct operation *write,
                     int64_t revision)
{
    const uint64_t *before = timeline_get(timeline, revision - 1);
    const uint64_t *after = timeline_get(timeline, revision);
    uint64_t value = write->kind == HISTORY_DELETE ? HISTORY_ABSENT : write->value;

    return (after == NULL || after[write->key] == value) &&
           (before == NULL || before[write->key] != value);
}
