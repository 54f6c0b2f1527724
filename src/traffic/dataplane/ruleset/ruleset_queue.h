/* ruleset_queue.h - the changes that wait for the kernel. A change is *noted* until the next
 * commit, *committed* until a job takes it, *loading*, and then *loaded*. On the loop; no I/O. */
#ifndef LBSTATE_TRAFFIC_RULESET_QUEUE_H
#define LBSTATE_TRAFFIC_RULESET_QUEUE_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/dataplane/nat/address_state.h"

/* One address, with its state at each stage of a change, from the newest wish (NOTED) to what the
 * kernel has (LOADED). Each state holds a reference to its plan. */
struct ruleset_entry {
    struct hash_entry in_table;
    struct ip address;
    struct address_state noted;
    struct address_state committed;
    struct address_state loading;
    struct address_state loaded;
    struct queue noted_link; /* Each link is in the queue of its stage, or is empty. */
    struct queue committed_link;
    bool has_loss; /* Reset the address' flows after the load (forwarding_note_loss()). */
    bool is_refused;
    /* True: the noted, the committed or the loading change concerns only the adapted weights. */
    bool notes_weights;
    bool commits_weights;
    bool loads_weights;
};

struct ruleset_queue {
    struct hash_table entries; /* The queue owns the entries. */
    struct queue noted;        /* The entries that wait for a commit. */
    struct queue committed;    /* The entries that wait for a load. */
};

/* QUEUE must be zeroed. */
void ruleset_queue_init(struct ruleset_queue *queue);
void ruleset_queue_close(struct ruleset_queue *queue);

/* For an unknown ADDRESS, "find" returns NULL, and "get" adds an entry. */
struct ruleset_entry *ruleset_queue_find(const struct ruleset_queue *queue,
                                         const struct ip *address);
struct ruleset_entry *ruleset_queue_get(struct ruleset_queue *queue, const struct ip *address);

/* Frees ENTRY if it has no plan in the kernel, and no change of it waits. */
void ruleset_queue_remove_if_unused(struct ruleset_queue *queue, struct ruleset_entry *entry);

size_t ruleset_queue_count_committed(const struct ruleset_queue *queue);

/* Copies FROM to STATE, with a new reference to the plan. A state without a plan isn't held. */
void ruleset_queue_assign(struct address_state *state, struct address_state from);

/* Queues ENTRY for the next commit. Call it after changing its wanted state, ENTRY->noted. */
void ruleset_queue_note(struct ruleset_queue *queue, struct ruleset_entry *entry);

/* Queues PLAN for the next commit. Only its adapted weights may differ from the last plan. */
void ruleset_queue_note_weights(struct ruleset_queue *queue, const struct plan *plan);

/* "commit" queues all changed entries for a load; "retry" queues those that the kernel refused. */
void ruleset_queue_commit(struct ruleset_queue *queue);
void ruleset_queue_retry_refused(struct ruleset_queue *queue);

#endif
