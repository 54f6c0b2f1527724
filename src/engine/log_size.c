#include "engine/log_size.h"

#include <stdbool.h>

/* A log of this size is never too large. With a shorter one, a member that was away for a moment
 * would need the whole snapshot instead of a few entries. */
#define LOG_BYTES_MIN (32 * UINT64_C(1024) * 1024)

/* The engine always keeps this number of entries, because it may still be sending them to members
 * that are up to date. */
#define TRAILING_ENTRIES_MIN 16

/* For a member that catches up the log may be so many times as long as usual. */
#define CATCH_UP_FACTOR 8

/* Returns the bytes of the entries from size->first to INDEX. The total for INDEX must be
 * stored. */
static uint64_t total(const struct log_size *size, uint64_t index)
{
    return index < size->first ? 0 : size->totals[index % LOG_SIZE_ENTRIES];
}

void log_size_add(struct log_size *size, uint64_t index, size_t bytes)
{
    if (size->last == 0 || index <= size->first || index > size->last + 1) {
        size->first = index;
        size->totals[index % LOG_SIZE_ENTRIES] = bytes;
    } else {
        size->totals[index % LOG_SIZE_ENTRIES] = total(size, index - 1) + bytes;
    }
    size->last = index;
}

uint64_t log_size_since(const struct log_size *size, uint64_t after)
{
    if (after >= size->last) {
        return 0;
    }
    if (after >= size->first && size->last - after >= LOG_SIZE_ENTRIES) {
        return UINT64_MAX;
    }
    return total(size, size->last) - total(size, after);
}

unsigned log_size_fitting(const struct log_size *size, uint64_t bytes, unsigned least,
                          unsigned most)
{
    unsigned low = least;
    unsigned high = most;

    /* Binary search: LOW entries fit, HIGH + 1 don't. */
    while (low < high) {
        unsigned middle = high - (high - low) / 2;

        if (middle <= size->last && log_size_since(size, size->last - middle) <= bytes) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    return low;
}

/* A snapshot writes the whole database, and delays commits. So it waits for a log of four times that
 * size. A long log costs memory, so beyond 64 MiB half the size is enough. The bytes that are
 * written for an entry then still don't grow with the database. */
static bool is_worth_a_snapshot(uint64_t log_bytes, uint64_t database_bytes)
{
    return log_bytes > 4 * database_bytes ||
           (log_bytes > 2 * LOG_BYTES_MIN && log_bytes > database_bytes / 2);
}

struct log_limits log_size_limits(const struct log_size *size, uint64_t snapshot, uint64_t applied,
                                  uint64_t n_lacking, uint64_t database_bytes)
{
    uint64_t n_entries = applied - snapshot;
    uint64_t bytes = log_size_since(size, snapshot);
    uint64_t kept_bytes = database_bytes / 2 > LOG_BYTES_MIN ? database_bytes / 2 : LOG_BYTES_MIN;
    struct log_limits limits = {
        .threshold = SNAPSHOT_ENTRIES,
        .trailing = log_size_fitting(size, kept_bytes, TRAILING_ENTRIES_MIN, LOG_ENTRIES_MAX),
    };

    if (n_lacking > limits.trailing) {
        limits.trailing =
            log_size_fitting(size, CATCH_UP_FACTOR * kept_bytes, limits.trailing,
                             n_lacking < LOG_ENTRIES_MAX ? (unsigned)n_lacking : LOG_ENTRIES_MAX);
    }
    if (!is_worth_a_snapshot(bytes, database_bytes)) {
        limits.threshold = LOG_ENTRIES_MAX;
    } else if (bytes > LOG_BYTES_MIN && bytes > database_bytes && n_entries > 0 &&
               n_entries < SNAPSHOT_ENTRIES) {
        limits.threshold = (unsigned)n_entries; /* One snapshot, now. */
    }
    return limits;
}
