/* sweeper.h - deletes the flows that must not go on after a change, and finds the backends that are
 * drained. It reads the flows of the node in libuv's thread pool, so no change waits for it. All
 * functions and callbacks run on the loop.
 *
 * A sweep of a busy node can take a second, and a pause follows it. So the two jobs that can't wait for
 * that have sweepers of their own. They leave the drains to the first.
 *
 * nat_keeps_flow() decides for held and removed services. Of a released one, only the flows of the
 * node's own clients are deleted, whose answers go to another node now, and those of
 * nat_supersedes_flow(). The others may be conntrackd's copies. Both ends of a connection that the
 * holder deletes are reset.
 *
 * The general sweeper also maintains the affinity table (affinity_sweep.h), regularly. */
#ifndef LBSTATE_TRAFFIC_SWEEPER_H
#define LBSTATE_TRAFFIC_SWEEPER_H

#include "traffic/plan/plan.h"

#include <uv.h>

struct loader;
struct sweeper;

enum sweep_need {
    SWEEP_NONE,
    SWEEP_LATER, /* After a quarter of a second, and at most once a second: changes share it. */
    SWEEP_URGENT,
};

enum sweeper_job {
    SWEEPER_GENERAL,
    /* Only looks up the flows of the unanswered SYNs that the rules have noted (waiting_targets.h). A
     * client repeats its SYN after a second. */
    SWEEPER_UNANSWERED,
    /* Sweeps an address once, when the open connections or the datagrams' flows of a target must end. */
    SWEEPER_CLOSING,
    N_SWEEPER_JOBS,
};

struct flow;

struct sweeper_options {
    uv_loop_t *loop;
    void *data;
    void (*on_drained)(void *data, const struct ip *address, int64_t tag, size_t backend);
    void (*on_diverted)(void *data, const struct flow *flow);
    void (*on_switched)(void *data, const struct ip *address, uint32_t number);
    enum sweeper_job job;
    struct loader *loader; /* Borrowed until the sweeper has closed. */
};

/* ERROR_NO_MEMORY. */
MUST_CHECK int sweeper_open(const struct sweeper_options *options, struct sweeper **ret_sweeper,
                            struct error *error);

/* No callback follows, except CLOSED. */
void sweeper_close(struct sweeper *sweeper, void (*closed)(void *data), void *data);

/* To be called before the rules of ADDRESS change, so that no flow is judged by older ones. Its
 * sweep goes on after sweeper_resume(). */
void sweeper_pause(struct sweeper *sweeper, const struct ip *address);

/* Tells what the kernel has for ADDRESS now; SHARED may be NULL. The flows are swept as NEED says,
 * and again while backends aren't drained; the unanswered ones while diversion_leaves_any(). A sweep
 * that was paused stays due. ERROR_NO_MEMORY. */
MUST_CHECK int sweeper_resume(struct sweeper *sweeper, const struct ip *address,
                              const struct plan *plan, bool is_held, enum sweep_need need,
                              struct error *error);

/* After a sweeper_resume() that was needed: another node may have held ADDRESS until now. */
void sweeper_note_takeover(struct sweeper *sweeper, const struct ip *address);

/* The same: the clients of ADDRESS, but for the node's own, go to another node now. */
void sweeper_note_loss(struct sweeper *sweeper, const struct ip *address);

#endif
