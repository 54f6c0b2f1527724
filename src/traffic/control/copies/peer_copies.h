/* peer_copies.h - this node's copies of the lasting flows of one other member, how fresh they are,
 * and when to ask for more. No I/O. Times are on the monotonic clock. */
#ifndef LBSTATE_TRAFFIC_PEER_COPIES_H
#define LBSTATE_TRAFFIC_PEER_COPIES_H

#include "traffic/control/copies/exchange.h"

/* The pause between two questions to a member that has addresses. */
#define PEER_COPIES_PERIOD_MS 400

/* Frames name their sender, so the number of peers needs a limit. */
#define PEER_LIST_MAX 1024

/* Describes the answer that has the last flows of an address that moves. */
struct awaited_answer {
    int64_t revision;  /* Its settled revision is at least this. */
    uint64_t asked_us; /* Its question wasn't sent before this time. */
    uint64_t until_us; /* The node waits no longer. 0: no answer is awaited. */
};

struct peer_copies {
    uint64_t member_id;
    struct queue link; /* In its struct peer_list. */

    /* Read-only. */
    struct flow_table flows;
    struct lasting_cursor cursor;
    uint64_t answered_us; /* When its last answer came. 0: never. */
    bool has_failed;      /* The last question has got no answer. */
    size_t n_addresses;   /* It holds so many addresses whose flows this node should copy. */
    struct awaited_answer awaited;
    int64_t settled_revision; /* From the last answer that left no changes. */

    /* Of struct flow_record: the copies that the member no longer had when it sent all its flows. The
     * owner empties it. Without memory, some are missing. */
    struct buffer vanished;

    /* Set by the owner: a bit for each interface on which this node has taken an address from it
     * while it was silent, so it may have gone on serving clients. Cleared when it is heard there. */
    uint64_t replaced_on;

    /* Set by the owner, for a shutdown of this node. */
    uint64_t question_us; /* When its last question came. */
    bool has_final_flows; /* It was sent the answer with EXCHANGE_FINAL. */

    /* Private. */
    uint32_t generation; /* Grows when the member begins to send all its flows. */
    bool has_old_generation;
    bool is_hurried; /* The next question is due at once. */
    bool has_news;
    uint64_t sent_us;
    uint64_t fresh_us;    /* The copies lack no flow from before this time. 0: they may lack any. */
    uint64_t expected_us; /* Since when N_ADDRESSES isn't 0. */
};

/* The other members. A peer stays until the list is closed. */
struct peer_list {
    /* Read-only. */
    struct queue all; /* Of struct peer_copies, the least recently heard first. */
    size_t n;

    /* Private. */
    uint64_t seed;
};

/* SEED must be random. */
void peer_list_init(struct peer_list *list, uint64_t seed);
void peer_list_close(struct peer_list *list);

/* Finds or adds the member with ID. NULL: LIST has PEER_LIST_MAX others. Without memory the process
 * ends (base/xalloc.h). */
struct peer_copies *peer_list_get(struct peer_list *list, uint64_t id);

/* Moves PEER to the end of LIST. */
void peer_list_note_heard(struct peer_list *list, struct peer_copies *peer);

/* Counts an address in N_ADDRESSES, and takes it out again. */
void peer_copies_add_address(struct peer_copies *peer, uint64_t now_us);
void peer_copies_remove_address(struct peer_copies *peer);

/* Makes the next question due at once. With HAS_NEWS, it asks the member to do the same. */
void peer_copies_hurry(struct peer_copies *peer, bool has_news);

/* Asks often until AWAITED, and any answer that is awaited already, has come. */
void peer_copies_await(struct peer_copies *peer, struct awaited_answer awaited);

static inline bool peer_copies_are_awaited(const struct peer_copies *peer, uint64_t now_us)
{
    return now_us < peer->awaited.until_us;
}

/* Returns when the next question is due. CLOCK_NEVER_US: the copies need none. */
uint64_t peer_copies_get_due_us(const struct peer_copies *peer, uint64_t now_us);

/* Returns the question that is sent now. Call one of the next two functions before the next. */
struct exchange_question peer_copies_ask(struct peer_copies *peer, uint64_t own_id,
                                         uint64_t now_us);

/* Applies ANSWER. ERROR_NO_MEMORY: all copies are dropped, and will be fetched again. */
MUST_CHECK int peer_copies_take(struct peer_copies *peer, const struct exchange_answer *answer,
                                uint64_t now_us, struct error *error);

void peer_copies_note_failure(struct peer_copies *peer);

/* Drops the copies in GROUP, which is freed. The member's next answer begins anew. */
void peer_copies_drop(struct peer_copies *peer, struct flow_group *group);

/* Returns how long the copies may have lacked flows that they should have. */
uint64_t peer_copies_get_lag_ms(const struct peer_copies *peer, uint64_t now_us);

/* True: the member should have flows for this node, which hasn't yet had all of them. */
bool peer_copies_are_missing(const struct peer_copies *peer);

#endif
