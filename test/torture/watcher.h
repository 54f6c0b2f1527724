/* watcher.h - a thread that follows the records through /2.0/watch, and notes what it receives.
 *
 * It goes to the next node whenever its stream ends, and resumes after its last progress line.
 * Watcher 0 changes nodes only then. Watcher 1 reads so slowly that it falls behind the change log.
 * The others also leave their node about once a second, at any line. Their filters differ. */
#ifndef LBSTATE_TEST_TORTURE_WATCHER_H
#define LBSTATE_TEST_TORTURE_WATCHER_H

#include "test/torture/client.h"
#include "test/torture/stream.h"

/* Only the watcher's thread uses it while that runs, except for the atomic members. */
struct watcher {
    struct client_plan *plan;
    unsigned number; /* From 0. */
    pthread_t thread;
    struct rng rng;
    struct history history; /* Events; and an operation for each error. */

    unsigned node;
    int64_t since;                           /* 0: it has no records. */
    int64_t opened_us;                       /* When it asked for its stream. */
    unsigned n_recoveries;                   /* Of the cluster, before that. */
    char store_history[STREAM_HISTORY_SIZE]; /* Lbstate-History; "" before the first stream. */

    atomic_int_fast64_t last_revision; /* The thread ends when it has this one, */
    atomic_int_fast64_t end_us;        /* or at this time. */
};

void watcher_init(struct watcher *watcher, struct client_plan *plan, unsigned number);

/* Begins with all records. May be called again after watcher_stop(). -1: there is no thread. */
int watcher_start(struct watcher *watcher);

/* Waits until the watcher has LAST_REVISION, or gives up, and ends its thread. The caller takes the
 * history. */
void watcher_stop(struct watcher *watcher, int64_t last_revision);

#endif
