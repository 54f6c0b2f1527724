#include "base/observer.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define RECENT_BITS 8

/* Sorted by name. There are some hundred statements at most. */
struct observer {
    pthread_mutex_t mutex;
    struct observer_metrics **statements;
    size_t n_statements;
    size_t capacity;
    struct observer_metrics *recent[1 << RECENT_BITS]; /* By the addresses of their names. */
    struct observer_metrics rest; /* For statements without memory for their names; its name is
                                       * "". */
};

struct observer *observer_new(void)
{
    struct observer *observer = calloc(1, sizeof *observer);

    if (observer == NULL) {
        return NULL;
    }
    if (pthread_mutex_init(&observer->mutex, NULL) != 0) {
        free(observer);
        return NULL;
    }
    observer->rest.name = "";
    return observer;
}

void observer_free(struct observer *observer)
{
    if (observer == NULL) {
        return;
    }
    for (size_t i = 0; i < observer->n_statements; i++) {
        free(observer->statements[i]);
    }
    free(observer->statements);
    pthread_mutex_destroy(&observer->mutex);
    free(observer);
}

/* The index of NAME, or that at which it must be inserted. */
static size_t index_of(const struct observer *observer, const char *name)
{
    size_t low = 0;
    size_t high = observer->n_statements;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(observer->statements[middle]->name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Makes room for one more statement. False: out of memory. */
static bool grow(struct observer *observer)
{
    size_t capacity = observer->capacity == 0 ? 64 : observer->capacity * 2;
    struct observer_metrics **statements;

    if (observer->n_statements < observer->capacity) {
        return true;
    }
    statements = realloc(observer->statements, capacity * sizeof *statements);
    if (statements == NULL) {
        return false;
    }
    observer->statements = statements;
    observer->capacity = capacity;
    return true;
}

static struct observer_metrics *metrics_of(struct observer *observer, const char *name)
{
    size_t place = index_of(observer, name);
    struct observer_metrics *metrics;

    if (name[0] == '\0') {
        return &observer->rest;
    }
    if (place < observer->n_statements && strcmp(observer->statements[place]->name, name) == 0) {
        return observer->statements[place];
    }
    if (!grow(observer)) {
        return &observer->rest;
    }
    metrics = calloc(1, sizeof *metrics);
    if (metrics == NULL) {
        return &observer->rest;
    }
    metrics->name = name;
    memmove(&observer->statements[place + 1], &observer->statements[place],
            (observer->n_statements - place) * sizeof *observer->statements);
    observer->statements[place] = metrics;
    observer->n_statements++;
    return metrics;
}

/* As metrics_of(). A write has twenty statements, so the search is skipped if NAME has the address
 * of a name that is kept. */
static struct observer_metrics *recent_metrics_of(struct observer *observer, const char *name)
{
    const uint64_t hash = (uint64_t)(uintptr_t)name * UINT64_C(0x9e3779b97f4a7c15);
    struct observer_metrics **recent = &observer->recent[hash >> (64 - RECENT_BITS)];

    if (*recent == NULL || (*recent)->name != name) {
        *recent = metrics_of(observer, name);
    }
    return *recent;
}

/* The first bucket with a limit above ELAPSED_US; the last one has no limit. */
static unsigned bucket_of(uint64_t elapsed_us)
{
    unsigned bucket = 0;

    while (bucket < OBSERVER_BUCKETS - 1 && elapsed_us >= UINT64_C(1) << bucket) {
        bucket++;
    }
    return bucket;
}

void observer_report(struct observer *observer, const char *name, enum error_code code,
                     uint64_t rows, uint64_t elapsed_us)
{
    struct observer_metrics *metrics;

    if (observer == NULL) {
        return;
    }
    pthread_mutex_lock(&observer->mutex);
    metrics = recent_metrics_of(observer, name);
    metrics->errors[code]++;
    metrics->rows += rows;
    metrics->total_us += elapsed_us;
    metrics->buckets[bucket_of(elapsed_us)]++;
    pthread_mutex_unlock(&observer->mutex);
}

/* Copies the metrics of the first statement whose name is greater than NAME. False: there is
 * none. */
static bool copy_next(struct observer *observer, const char *name,
                      struct observer_metrics *ret_metrics)
{
    bool found;
    size_t place;

    pthread_mutex_lock(&observer->mutex);
    place = index_of(observer, name);
    if (place < observer->n_statements && strcmp(observer->statements[place]->name, name) == 0) {
        place++;
    }
    found = place < observer->n_statements;
    if (found) {
        *ret_metrics = *observer->statements[place];
    }
    pthread_mutex_unlock(&observer->mutex);
    return found;
}

void observer_each(struct observer *observer,
                   void (*each)(const struct observer_metrics *metrics, void *data), void *data)
{
    struct observer_metrics metrics;
    bool rest_used = false;

    pthread_mutex_lock(&observer->mutex);
    metrics = observer->rest;
    pthread_mutex_unlock(&observer->mutex);
    for (size_t i = 0; i < ERROR_CODE_MAX; i++) {
        rest_used = rest_used || metrics.errors[i] > 0;
    }
    if (rest_used) {
        each(&metrics, data);
    }
    /* EACH is called without the lock, because it may be slow. */
    while (copy_next(observer, metrics.name, &metrics)) {
        each(&metrics, data);
    }
}
