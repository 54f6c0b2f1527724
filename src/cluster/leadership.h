/* leadership.h - which member leads, and whether this one still does.
 *
 * A standalone node leads itself. All functions are called on the loop.
 *
 * Confirmation: before the leader answers a read, it asks the voters which leader they follow.
 * Suppose that a majority, asked after the read began, names this leader. Then no later leader had
 * committed anything before the read began: a majority would have acknowledged it, and a voter that
 * acknowledges an entry follows the leader that sent it. (Raft, extended paper, section 8; the
 * questions replace its round of heartbeats.) One question serves all reads that are waiting when
 * it is sent. A voter that asks for a read tells at once which leader it follows, so with three
 * voters no question is needed.
 *
 * The voters name no term. So the engine must still be in the term in which this node learned that
 * it leads. Otherwise the voters may mean a later term, and another member may have led between. */
#ifndef LBSTATE_CLUSTER_LEADERSHIP_H
#define LBSTATE_CLUSTER_LEADERSHIP_H

#include "base/error.h"
#include "base/queue.h"
#include "http/peers.h"
#include "node/raft.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct leadership;

enum leadership_place {
    LEADERSHIP_HERE,    /* This node leads. */
    LEADERSHIP_MEMBER,  /* Another member leads. */
    LEADERSHIP_NOWHERE, /* No known leader. */
};

struct leadership_view {
    enum leadership_place place;
    uint64_t member_id; /* The leader; 0: none. */
    uint64_t epoch;     /* Changes with each change of leader. */
};
void leadership_get(const struct leadership *leadership, struct leadership_view *ret_view);

struct leadership_waiter {
    /* Set by the caller. */
    void *data;
    uint64_t deadline_us;
    uint64_t epoch; /* await, watch: the last epoch that the caller knows; 0: none. */
    /* confirm: a member that followed this node after the read began; 0: none is known. */
    uint64_t follower_id;
    bool delays_stop; /* await: leadership_limit_waits() applies. */
    void (*done)(struct leadership_waiter *waiter);

    /* Read-only in DONE. */
    struct error error;

    /* Private. */
    struct queue queue;
    uint64_t retry_us;
};

/* Waits for a leader that the caller hasn't tried yet: calls DONE when there is a leader whose
 * epoch differs from waiter->epoch. The same leader counts again after LEADERSHIP_RETRY_MS, because
 * it may have rejected a request only because it didn't know yet that it leads. ERROR_UNAVAILABLE
 * at the deadline, with the message of leadership_explain(). DONE is never called before this
 * function returns. */
void leadership_await(struct leadership *leadership, struct leadership_waiter *waiter);

/* Calls DONE when there is a leader whose epoch differs from waiter->epoch. ERROR_UNAVAILABLE at
 * the deadline; 0: there is no deadline. For callers that wait for an answer of the leader, because
 * the answer may never arrive after a change of leader. */
void leadership_watch(struct leadership *leadership, struct leadership_waiter *waiter);

/* Calls DONE when a majority of the voters has confirmed, since this call, that this node leads.
 * ERROR_NOT_LEADER: it doesn't lead, or too few voters answered within LEADERSHIP_QUESTION_MS.
 * ERROR_NO_MEMORY. The voters are asked once the previous question has its result. DONE is never
 * called before this function returns. With a single voter it is called in the loop's next turn. */
void leadership_confirm(struct leadership *leadership, struct leadership_waiter *waiter);

/* Returns the leader that this node's engine follows at this moment. 0: there is none, or only the
 * engine knows. */
uint64_t leadership_followed(const struct leadership *leadership);

/* Returns the term of this node's engine at this moment; 0: it doesn't report it. May be called on
 * any thread while the node is a member. */
uint64_t leadership_term(const struct leadership *leadership);

/* For a daemon that stops. From UNTIL_US on, present and later waiters with delays_stop end as at their
 * deadlines while no leader is known. */
void leadership_limit_waits(struct leadership *leadership, uint64_t until_us);

/* Removes WAITER without calling DONE. */
void leadership_forget(struct leadership *leadership, struct leadership_waiter *waiter);

/* To be called when the known leader didn't answer, or says that it doesn't lead. This node then
 * looks for another leader. */
void leadership_suspect(struct leadership *leadership);

/* Sets ERROR_UNAVAILABLE with the reason why there is no leader: how many voters there are, how
 * many are needed, and the state of the connection to each member. */
int leadership_explain(struct leadership *leadership, struct error *error);

/* -- For cluster.c, which provides the state ------------------------------- */

/* Time limit of a voter's answer to the question which leader it follows. */
#define LEADERSHIP_QUESTION_MS 1000

/* Unanswered questions of leadership_confirm() for one voter. It gets a further one when one of
 * them ends, if its answer is still needed then. */
#define LEADERSHIP_UNANSWERED_MAX 4

/* Asks a member which leader its engine follows. The member has LEADERSHIP_QUESTION_MS to answer.
 * Calls DONE with REQUEST, whose data is set to DATA. */
void leadership_ask_member(struct peers *peers, struct peer_request *request, uint64_t member_id,
                           void (*done)(struct peer_request *request), void *data);

/* Reads the answer to leadership_ask_member(). RET_LEADER_ID is 0 if the member follows no leader.
 * False: there is no answer, or it is invalid. */
bool leadership_read_answer(const struct peer_request *request, uint64_t *ret_leader_id);

/* Pause before the same leader is tried again. */
#define LEADERSHIP_RETRY_MS 10

struct leadership_options {
    uv_loop_t *loop;
    uint64_t own_id;
    struct peers *peers; /* NULL for a standalone node; see leadership_enable(). */
    struct raft *raft;   /* NULL for a standalone node, too. */
    /* Sets ERROR_UNAVAILABLE with the reason why there is no leader. */
    void (*explain)(void *data, struct error *error);
    /* Called by leadership_suspect(). */
    void (*on_suspect)(void *data);
    void *data;
};

/* The node leads itself until leadership_set_leader() says otherwise. */
MUST_CHECK int leadership_open(const struct leadership_options *options,
                               struct leadership **ret_leadership, struct error *error);

/* Ends all waiters with ERROR_CANCELED. Calls CLOSED on the loop when LEADERSHIP is freed. Raft
 * isn't used after this call, so it may be closed at the same time. */
void leadership_close(struct leadership *leadership, void (*closed)(void *data), void *data);

/* To be called when the leader has changed. LEADER_ID 0: no member leads. */
void leadership_set_leader(struct leadership *leadership, uint64_t leader_id);

/* Sets the voters that leadership_confirm() asks: those in Raft's configuration, which this node
 * has read since it leads. Before this call leadership_confirm() fails with ERROR_NOT_LEADER,
 * except on a standalone node. ERROR_NO_MEMORY. */
MUST_CHECK int leadership_set_voters(struct leadership *leadership, const uint64_t *ids,
                                     size_t n_ids, struct error *error);

/* To be called when a standalone node becomes a cluster member. */
void leadership_enable(struct leadership *leadership, struct peers *peers, struct raft *raft);

#endif
