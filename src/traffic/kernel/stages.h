/* stages.h - the addresses of forwarding.h. The state of each passes four stages on its way to the kernel:
 * noted, committed, loading and loaded. The functions run on the loop, and do no I/O. */
#ifndef LBSTATE_TRAFFIC_STAGES_H
#define LBSTATE_TRAFFIC_STAGES_H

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

struct stages {
    struct hash_table frontends; /* Owned. */
    struct queue noted;          /* Those that wait for a commit, */
    struct queue committed;      /* and for a load. */
};

/* STAGES must be zeroed. */
void stages_init(struct stages *stages);
void stages_close(struct stages *stages);

/* For an unknown ADDRESS, the first returns NULL, and the second adds a frontend. */
struct frontend *stages_find(const struct stages *stages, const struct ip *address);
struct frontend *stages_get(struct stages *stages, const struct ip *address);

/* Returns the first one if FRONTEND is NULL, and NULL after the last. */
struct frontend *stages_next(const struct stages *stages, const struct frontend *frontend);

/* Frees FRONTEND. */
void stages_remove(struct stages *stages, struct frontend *frontend);

/* Copies FROM with a new reference. A state without a service isn't held. */
void stages_assign(struct address_state *state, struct address_state from);

/* The caller has changed FRONTEND for the next commit. */
void stages_note(struct stages *stages, struct frontend *frontend);

/* Notes a copy of SERVICE, which differs from the noted one only in its adapted weights. */
void stages_note_weights(struct stages *stages, const struct service *service);

/* These add to COMMITTED: all noted frontends, or the refused ones. */
void stages_commit(struct stages *stages);
void stages_retry_refused(struct stages *stages);

#endif
