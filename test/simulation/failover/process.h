/* process.h - a daemon's event loop on simulated time. It takes the place of libuv. */
#ifndef LBSTATE_TEST_FAILOVER_PROCESS_H
#define LBSTATE_TEST_FAILOVER_PROCESS_H

#include "base/error.h"
#include "base/queue.h"

#include <stdbool.h>
#include <uv.h>

/* Simulated descriptors are FD_FIRST and the following ones. Closing them has no effect. */
#define FD_FIRST 1000000
#define FDS_MAX  8

/* A call on a process' loop. Embedded in its owner, and valid when zeroed. */
struct wakeup {
    struct queue link;
    uint64_t due_ms; /* 0: it isn't set. */
    void (*run)(struct wakeup *wakeup);
};

struct process {
    struct node *node;
    const char *name;
    uv_loop_t loop;

    /* Set by the owner. */
    bool runs;
    bool is_frozen;
    void (*before_wait)(struct node *node); /* May be NULL. */

    /* Private. */
    struct queue wakeups; /* Ordered by time. */
    uv_poll_t *polls[FDS_MAX];
    unsigned readable; /* A bit for each descriptor. */
    uv_handle_t *closing;
};

/* The process whose code runs now. */
extern struct process *running;

void process_init(struct process *process, struct node *node, const char *name);

/* True: it runs, and neither it nor its machine stands still. */
bool process_is_awake(const struct process *process);

/* Has the running process call RUN after DELAY_MS. It replaces an earlier time of WAKEUP. */
void wakeup_set(struct wakeup *wakeup, uint64_t delay_ms, void (*run)(struct wakeup *wakeup));
void wakeup_cancel(struct wakeup *wakeup);

/* The same for any process. */
void process_wake(struct process *process, struct wakeup *wakeup, uint64_t delay_ms,
                  void (*run)(struct wakeup *wakeup));

/* The callback of FD follows once. */
void process_set_readable(struct process *process, int fd);

/* Returns when the process has work. NEVER: it has none, or isn't awake. */
uint64_t process_due_ms(const struct process *process);

/* Runs the loop until nothing is due. */
void process_run(struct process *process);

/* Calls the callbacks of the closed handles. The owner has closed all of them. */
void process_reap(struct process *process);

#endif
