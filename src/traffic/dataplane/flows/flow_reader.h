/* flow_reader.h - reads and changes the kernel's flows for all other modules, in libuv's thread
 * pool. Functions and callbacks run on the loop, unless their comment says otherwise.
 *
 * A module submits a request. A *pass* serves all requests of one thread that are due: it dumps
 * the flows once, shows each flow to each request, and applies the verdicts. The reader resets both
 * ends of the TCP connections that it deletes (resets.h), and logs failures.
 *
 * Requests that can wait share one budget of CPU time, a tenth of a core. */
#ifndef LBSTATE_TRAFFIC_FLOW_READER_H
#define LBSTATE_TRAFFIC_FLOW_READER_H

#include "base/buffer.h"
#include "base/queue.h"
#include "traffic/dataplane/flows/flows.h"

#include <uv.h>

#define FLOW_READER_TICK_MS  200
#define FLOW_READER_NO_LIMIT UINT32_MAX

struct flow_reader;

/* A dump of a million flows takes about a second, and delays only the requests of its thread. */
enum flow_thread {
    FLOW_THREAD_GENERAL,
    FLOW_THREAD_URGENT,  /* For rare dumps that clients wait for. */
    FLOW_THREAD_LOOKUPS, /* For requests that have no scope. */
    N_FLOW_THREADS,
};

enum flow_reader_state { FLOW_READER_IDLE, FLOW_READER_WAITING, FLOW_READER_RUNNING };

/* The caller owns the request, zeroes it once, and may submit it again and again. While it is
 * FLOW_READER_RUNNING, the worker thread owns it, and whatever its hooks use. */
struct flow_reader_request {
    void *data;
    enum flow_thread thread;
    const char *failure; /* The warning to log when the request begins to fail. */

    /* What VISIT gets. Set them at any time up to BEFORE; both may be empty. */
    struct flows_scope scope; /* VISIT also gets the flows that other requests have selected. */
    struct buffer keys;       /* Of struct flow, for flows_look_up(). Emptied before DONE. */

    /* Optional. Called when the pass begins. False: the request is withdrawn, and gets no DONE. */
    bool (*start)(void *data);

    /* Optional hooks in the worker thread. An error of BEFORE skips VISIT. AFTER is called whenever
     * BEFORE was, and gets any error so far in ERROR. Both return ERROR's code. */
    int (*before)(void *data, struct error *error);
    enum flow_verdict (*visit)(void *data, const struct flow *flow);
    int (*after)(void *data, struct error *error);

    /* Optional. Ends the request, which is idle again. ERROR is NULL after a success. With
     * ERROR_CANCELED the reader has closed, perhaps before START. */
    void (*done)(void *data, const struct error *error);

    /* Read-only. */
    enum flow_reader_state state;
    uint64_t cost_ms; /* For DONE: the CPU time of the hooks, and of the dump that it needed. */

    /* Private. */
    struct queue link;
    uint64_t earliest_ms;
    uint64_t latest_ms;
    uint64_t cost_us;
    bool has_failed;
    struct error error;
};

/* Looks for work every FLOW_READER_TICK_MS. The caller owns it, and keeps it until the close. */
struct flow_poller {
    void *data;
    const char *failure;                          /* The warning to log when POLL begins to fail. */
    int (*poll)(void *data, struct error *error); /* Must not block. */

    /* Private. */
    struct queue link;
    bool has_failed;
};

/* The errors are those of nfnetlink_open(). */
MUST_CHECK int flow_reader_open(uv_loop_t *loop, struct flow_reader **ret_reader,
                                struct error *error);

/* Aborts the running dumps, and ends each request with ERROR_CANCELED: a waiting one at once, and a
 * running one when its thread has returned. Then frees READER, and calls CLOSED. */
void flow_reader_close(struct flow_reader *reader, void (*closed)(void *data), void *data);

/* Only aborts the running dumps, for a process that exits without running its loop again. */
void flow_reader_abort(struct flow_reader *reader);

/* Starts REQUEST after DELAY_MS, once its thread is free. If LIMIT_MS is larger, the request also
 * waits for the budget or for another request's dump of all flows, but only until LIMIT_MS from
 * now. REQUEST must not be running; a waiting one gets the new times. False: READER has closed. */
bool flow_reader_submit(struct flow_reader *reader, struct flow_reader_request *request,
                        uint64_t delay_ms, uint64_t limit_ms);

void flow_reader_add_poller(struct flow_reader *reader, struct flow_poller *poller);

/* Returns a socket of nfnetlink.h, which READER owns, for short requests on the loop. */
struct mnl_socket *flow_reader_get_socket(const struct flow_reader *reader);

/* Sets the only observer; NULL removes it. After the DONE calls of a pass, ON_DELETED gets each open
 * flow that the pass has deleted, except half-open connections. WAS_RESET: the verdict was FLOWS_DELETE. */
void flow_reader_observe(struct flow_reader *reader,
                         void (*on_deleted)(void *data, const struct flow *flow, bool was_reset),
                         void *data);

#endif
