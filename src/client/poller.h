/* poller.h - runs curl's transfers behind one descriptor that never changes: an epoll instance with
 * curl's sockets, a timer and an eventfd. */
#ifndef LBSTATE_CLIENT_POLLER_H
#define LBSTATE_CLIENT_POLLER_H

#include "lbstate/lbstate.h"

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

/* Must not move while it is open. */
struct poller {
    /* Read-only. */
    int fd;
    CURLM *multi;

    /* Private. */
    int timer_fd;
    int event_fd; /* Readable while IS_AWAKE. A timer for "now" would cost an interrupt for each event. */
    bool is_awake;
    uint64_t curl_due_us; /* Monotonic; CLOCK_NEVER_US: curl has no timer. */
};

/* The descriptor is readable at first. LBSTATE_NO_MEMORY; the poller must be closed even then. */
int poller_init(struct poller *poller, struct lbstate_error *error);
void poller_close(struct poller *poller);

/* Lets curl do one step with each socket that is ready, without waiting. *RET_WAS_READY: there was
 * one. LBSTATE_NO_MEMORY. */
int poller_run(struct poller *poller, bool *ret_was_ready, struct lbstate_error *error);

/* The descriptor becomes readable at DUE_US of the monotonic clock, or earlier if curl has work. */
void poller_wake_at(struct poller *poller, uint64_t due_us);

#endif
