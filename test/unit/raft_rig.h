/* raft_rig.h - one node of the corrected Raft with real files. The test plays the other members,
 * the clock and the database. Works with both engines. Failures end the test.
 *
 * The node has the id 1. A configuration is written as the ids of its voters, such as "123"; the
 * others of the members 1 to 4 stand by. */
#ifndef LBSTATE_TEST_UNIT_RAFT_RIG_H
#define LBSTATE_TEST_UNIT_RAFT_RIG_H

#include "engine/raft_types.h"

#define RIG_MEMBERS     4
#define RIG_ELECTION_MS 100

/* What the node sent last to one member. */
struct rig_sent {
    raft_index previous; /* The entry before those that it sent. */
    unsigned n_entries;
    raft_index commit;        /* The commit index that it sent with them. */
    raft_index applied;       /* The last entry that it had applied by then. */
    raft_index acknowledged;  /* The last entry that it confirmed. */
    unsigned n_successes;     /* Responses that reject nothing. */
    unsigned n_vote_requests; /* Also those for a pre-vote. */
    raft_id named_leader;     /* What the daemon could read as the leader by then. */
    bool vote_granted;
    raft_term vote_term;
    raft_index snapshot_index;
    raft_term snapshot_term;
    unsigned n_snapshots;
};

struct rig {
    struct raft *raft; /* NULL: it is stopped. */
    char *folder;
    struct rig_sent sent[RIG_MEMBERS + 1]; /* By id. */
    bool database_fails;                   /* It refuses entries and snapshots. */
    bool asks_pre_votes;                   /* rig_request_vote() sends a pre-vote. */
    bool is_paused;                        /* Calls return without waiting for the disk. */
    bool disrupts_leader;                  /* rig_request_vote() asks as after a transfer. */
    bool others_are_full;                  /* They report no free space (cowsql). */
    bool sends_fail;                       /* Messages are reported as not sent. */
    int assign_status; /* The result of rig_assign() that came after its return. */
};

extern struct rig rig;

struct rig_entry {
    raft_term term;     /* 0 ends a list. */
    const char *voters; /* NULL: a command. */
};

/* A message of member 2 as the leader. */
struct rig_append {
    raft_term term;
    raft_index previous;
    raft_term previous_term;
    raft_index commit;
    struct rig_entry entries[4];
};

#define RIG_APPEND(...) rig_append(&(struct rig_append){__VA_ARGS__})

/* Starts the node. A new one gets VOTERS as entry 1 of term 1; NULL: it has files already. */
void rig_start(const char *voters);
void rig_stop(void);

/* A test for cmocka that runs the function SCENARIO in a child process with an empty folder. The
 * child must end with STATUS, and its standard error must contain TEXT. A scenario that returns
 * ends with 0. */
#define RIG_TEST(SCENARIO, STATUS, TEXT)                                                           \
    {                                                                                              \
        .name = #SCENARIO, .test_func = rig_run, .initial_state = &(struct rig_test)               \
        {                                                                                          \
            SCENARIO, STATUS, TEXT                                                                 \
        }                                                                                          \
    }

struct rig_test {
    void (*scenario)(void);
    int status;
    const char *text;
};

void rig_run(void **state);

/* Each of these returns when the disk has done all that follows from it. */
void rig_tick(unsigned ms);
void rig_append(const struct rig_append *append);
void rig_respond(raft_id from, raft_index rejected, raft_index last_index);
void rig_request_vote(raft_id from, raft_term term, raft_index last_index, raft_term last_term);
void rig_install_snapshot(raft_term term, raft_index last_index);

/* Hands leadership to the node: member 2, its leader, tells it to stand, and votes for it. */
void rig_hand_over(void);

/* Makes the node the leader of the next term, with the vote of member 2. */
void rig_elect(void);

/* Makes the node ask for pre-votes, as in the daemon. */
void rig_use_pre_votes(void);

/* Reports that the process of member ID has ended. */
void rig_report_gone(raft_id id);

/* Answers the node's request for a pre-vote. */
void rig_answer_pre_vote(raft_id from, bool is_granted);

/* These return Raft's error code. */
int rig_add(raft_id id);
int rig_assign(raft_id id, int role);
int rig_remove(raft_id id);
int rig_transfer(raft_id id);

/* Makes the node take a snapshot whenever it has applied an entry, and keep one entry. */
void rig_take_snapshots(void);

/* Makes the node tell its followers of commits at once. */
void rig_announce_commits(void);

/* From now on, no heartbeat is due when a response arrives. */
void rig_delay_heartbeats(void);

/* The current configuration. The result is valid until the next call. */
const char *rig_voters(void);

#endif
