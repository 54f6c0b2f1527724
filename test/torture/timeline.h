/* timeline.h - the values of all records at each revision, as the watchers have them.
 *
 * It covers the revisions that clients were told, and the one before. A revision is unknown if all
 * watchers skipped it. Running out of memory ends the program. */
#ifndef LBSTATE_TEST_TORTURE_TIMELINE_H
#define LBSTATE_TEST_TORTURE_TIMELINE_H

#include "test/torture/history.h"

struct timeline {
    int64_t first; /* Above last if the timeline is empty. */
    int64_t last;
    unsigned n_keys;
    bool *known;      /* By revision, from first. */
    uint64_t *values; /* By revision, then by key. */
    /* By index in the history: the revision under which watchers got that write's value; 0: none. */
    int64_t *revisions;
};

/* All revisions are unknown at first. A history without events gets an empty timeline. */
void timeline_init(struct timeline *timeline, const struct history *history, unsigned n_keys);
void timeline_close(struct timeline *timeline);

/* The values at REVISION, by key; NULL if they are unknown. */
const uint64_t *timeline_get(const struct timeline *timeline, int64_t revision);

/* Copies VALUES. The timeline must cover REVISION. */
void timeline_set(struct timeline *timeline, int64_t revision, const uint64_t *values);

/* False if the timeline shows that WRITE didn't make its change exactly at REVISION. */
bool timeline_agrees(const struct timeline *timeline, const struct operation *write,
                     int64_t revision);

#endif
