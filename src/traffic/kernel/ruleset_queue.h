/* ruleset_queue.h - the addresses of forwarding.h. The state of each passes four stages on its way
 * to the kernel: noted, committed, loading and loaded. The functions run on the loop, and do no I/O. */
#ifndef LBSTATE_TRAFFIC_RULESET_QUEUE_H
#define LBSTATE_TRAFFIC_RULESET_QUEUE_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/kernel/address_state.h"

/* Each state has a reference to its service. */
struct frontend {
    struct hash_entry entry;
    struct ip address;
    struct address_state noted;
    struct address_state committed;
    struct address_state loading;
    struct address_state loaded;
    struct queue noted_link; /* In the queue of its stage, or linked to itself. */
    struct queue committed_link;
    bool has_loss; /* See forwarding_note_loss(). */
    bool is_refused;
    /* For each stage: only adapted weights have changed. */
    bool notes_weights;
    bool commits_weights;
    bool loads_weights;
};

struct ruleset_queue {
    struct hash_table frontends; /* Owned. */
    struct queue noted;          /* Those that wait for a commit, */
    struct queue committed;      /* and for a load. */
};

/* QUEUE must be zeroed. */
void ruleset_queue_init(struct ruleset_queue *queue);
void ruleset_queue_close(struct ruleset_queue *queue);

/* For an unknown ADDRESS, the first returns NULL, and the second adds a frontend. */
struct frontend *ruleset_queue_find(const struct ruleset_queue *queue, const struct ip *address);
struct frontend *ruleset_queue_get(struct ruleset_queue *queue, const struct ip *address);

/* Returns the first one if FRONTEND is NULL, and NULL after the last. */
struct frontend *ruleset_queue_next(const struct ruleset_queue *queue,
                                    const struct frontend *frontend);

/* Frees FRONTEND. */
void ruleset_queue_remove(struct ruleset_queue *queue, struct frontend *frontend);

/* Copies FROM with a new reference. A state without a service isn't held. */
void ruleset_queue_assign(struct address_state *state, struct address_state from);

/* The caller has changed FRONTEND for the next commit. */
void ruleset_queue_note(struct ruleset_queue *queue, struct frontend *frontend);

/* Notes a copy of SERVICE, which differs from the noted one only in its adapted weights. */
void ruleset_queue_note_weights(struct ruleset_queue *queue, const struct plan *plan);

/* These add to COMMITTED: all noted frontends, or the refused ones. */
void ruleset_queue_commit(struct ruleset_queue *queue);
void ruleset_queue_retry_refused(struct ruleset_queue *queue);

#endif
