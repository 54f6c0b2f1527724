/* sweeper.h - deletes the flows that must end after a change, and finds the backends that are
 * drained. A *sweep* is one request to flow_reader.h, so no change waits for it. All functions and
 * callbacks run on the loop.
 *
 * A sweep of a busy node can take a second, and a pause follows. So the two urgent jobs of enum
 * sweeper_job have their own sweepers, in other threads. Only the general sweeper follows drains,
 * and regularly maintains the affinity table (affinity_sweep.h).
 *
 * nat_keeps_flow() judges the flows of held addresses and of removed services. The flows of an
 * address that the node has released may be conntrackd's copies, so most stay. Deleted are only
 * those of nat_supersedes_flow(), those that the release has left without SNAT, and those of
 * clients on this node, whose answers now go to another node. Of a staged address that another
 * program has, only flows to the record's targets are deleted. When the holder deletes a
 * connection, it resets both sides (resets.h). */
#ifndef LBSTATE_TRAFFIC_SWEEPER_H
#define LBSTATE_TRAFFIC_SWEEPER_H

#include "traffic/model/plan/plan.h"

#include <uv.h>

struct flow_reader;
struct loader;
struct sweeper;

enum sweep_need {
    SWEEP_NONE,
    SWEEP_LATER, /* After 250 ms, and at most once a second, so that changes share a sweep. */
    SWEEP_URGENT,
};

enum sweeper_job {
    SWEEPER_GENERAL,
    /* Looks up only the flows of the unanswered SYNs that the rules have listed
     * (waiting_targets.h). Urgent, because a client repeats its SYN after a second. */
    SWEEPER_UNANSWERED,
    /* Sweeps an address once, when the open TCP connections or UDP flows of a target must end. */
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
    struct loader *loader; /* LOADER and READER are borrowed until READER has closed. */
    struct flow_reader *reader;
};

/* Copies OPTIONS. */
struct sweeper *sweeper_new(const struct sweeper_options *options);

/* Call it after the reader has closed. SWEEPER may be NULL. */
void sweeper_free(struct sweeper *sweeper);

/* Suspends the sweeps of ADDRESS until sweeper_resume(). Call it before the rules of ADDRESS
 * change, so that no new flow is judged by the old plan. */
void sweeper_pause(struct sweeper *sweeper, const struct ip *address);

/* Resumes the sweeps of ADDRESS, and takes a reference to PLAN, which the kernel now has (NULL:
 * none). The next sweep comes as soon as NEED says; one that was due stays due. Sweeps repeat until
 * the inactive backends are drained. Those of SWEEPER_UNANSWERED repeat while a target that answers
 * no probes still gets clients (diversion_leaves_any()). */
void sweeper_resume(struct sweeper *sweeper, const struct ip *address, const struct plan *plan,
                    bool is_held, enum sweep_need need);

/* Sweeps ADDRESS again if it has inactive backends, and reports even those anew that were drained. */
void sweeper_restart_drains(struct sweeper *sweeper, const struct ip *address);

/* Call it if another node may have held ADDRESS until now. The next sweep turns off the check of
 * sequence numbers for its open flows, and deletes the untranslated flows from ADDRESS. This
 * function and the next must follow a sweeper_resume() whose NEED wasn't SWEEP_NONE. */
void sweeper_note_takeover(struct sweeper *sweeper, const struct ip *address);

/* Makes the next sweep end the flows of ADDRESS' remote clients, which now go to another node.
 * If ADDRESS has no plan, it ends all its flows. */
void sweeper_note_loss(struct sweeper *sweeper, const struct ip *address);

/* Undoes sweeper_note_loss(), if any. A running sweep goes on until sweeper_pause(). */
void sweeper_cancel_loss(struct sweeper *sweeper, const struct ip *address);

#endif
