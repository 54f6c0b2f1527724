/* store.h - the replicated records: their revisions, the members' copies, and who leads. It takes the
 * place of Raft, which the simulation in the folder above tests. */
#ifndef LBSTATE_TEST_FAILOVER_STORE_H
#define LBSTATE_TEST_FAILOVER_STORE_H

#include "base/arena.h"
#include "rules/keys/staged.h"
#include "rules/traffic/assignment.h"
#include "test/simulation/failover/world.h"

struct record {
    bool exists;
    int64_t revision;           /* Of its last edit. */
    bool has_wrong_backend;     /* The target of its second port is an unused address. */
    const struct address *with; /* The key traffic.with, or NULL. */
    const struct node *prefers; /* The key traffic.prefer, or NULL. */
    enum stage stage;
    struct assignment holder;
    const char *health; /* As a watch has it; NULL: none is stored. */
};

/* The content of the database at one revision. */
struct state {
    int64_t revision;
    struct record records[ADDRESSES_MAX];
    bool is_evacuated[NODES_MAX];
};

/* What faults have done to the lbstated of one node. */
struct member {
    bool is_emptied;       /* It has started without its state directory. */
    bool is_cut_off;       /* From all other members. */
    bool cannot_call;      /* It reaches no other member, but they reach it. */
    bool cannot_be_called; /* The reverse. */
    bool loses_answers;    /* The leader gets its requests, but it gets no response. */
    bool is_slow;          /* Its responses and its watch are late. */
};

struct replicas {
    struct member members[NODES_MAX];

    /* Read-only. */
    struct node *leader;       /* NULL: none. It may have lost its majority. */
    uint64_t epoch;            /* Counts the elections. */
    int64_t copies[NODES_MAX]; /* The revision of each member's own copy. */
    struct arena texts;        /* Lives as long as the run. */
};
extern struct replicas replicas;

/* ON_COMMIT is called after each write. */
void store_reset(void (*on_commit)(void));

/* Both stay valid during the run. */
const struct state *store_at(int64_t revision);
const struct state *store_head(void);

static inline const struct record *store_record(const struct address *address)
{
    return &store_head()->records[address->index];
}

/* Returns a bit for each address that traffic.with connects to ADDRESS in STATE, and for itself. */
unsigned store_group_of(const struct state *state, const struct address *address);

#define FOR_GROUP(MEMBER, STATE, ADDRESS)                                                          \
    FOR_ADDRESSES(MEMBER)                                                                          \
        if ((store_group_of(STATE, ADDRESS) & 1U << (MEMBER)->index) != 0 &&                       \
            (STATE)->records[(MEMBER)->index].exists)

/* True: the lbstated of FROM can send requests to that of TO. */
bool store_calls(const struct node *from, const struct node *to);

/* True: there is a leader that a majority confirms. */
bool store_has_quorum(void);

/* True: the requests of NODE reach such a leader. */
bool store_reaches_leader(const struct node *node);

/* True: NODE also gets its responses. */
bool store_is_answered(const struct node *node);

/* Makes STATE the next revision. There must be a quorum. */
void store_commit(const struct state *state);

/* Holds elections, and updates the copies. Call it often. */
void store_tick(void);

#endif
