/* process.h - a running node: Raft with its corrections, on the simulated disk and network. */
#ifndef LBSTATE_TEST_SIMULATION_PROCESS_H
#define LBSTATE_TEST_SIMULATION_PROCESS_H

#include "test/simulation/raft_interface.h"
#include "test/simulation/world.h"

/* Lives in the node's heap. */
struct process {
    union {
        struct raft raft;
        char raft_bytes[2048]; /* Only the beginning of dqlite's struct is declared. */
    };
    struct raft_io io; /* impl is the node. */
    struct raft_fsm fsm;
    struct engine_control *control;
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    uint64_t tick_at_ms; /* Of the next tick. Other ticks that are scheduled are void. */
    uint64_t state;      /* See entry_apply(). */

    /* Used by rules.c only: the node after its previous step. */
    raft_index checked_index;
    raft_term led_term; /* 0: it didn't lead. */
    unsigned voters;    /* A bit for each slot. */
};

/* Makes and removes a temporary folder for the files that the corrections write themselves. */
void process_init(void);
void process_close(void);

/* Chooses the settings of a run, and gives all nodes their first disk. */
void process_reset(void);

/* Starts NODE, which is down, from its disk. */
void process_start(struct node *node);

/* Ends NODE at once, if it runs. Not to be called within a step of NODE. */
void process_crash(struct node *node);

/* Ends NODE, and gives it an empty disk and a new id. */
void process_replace(struct node *node);

/* Tells NODE after DELAY_MS that the process of GONE has ended, as the tunnel does. */
void process_report_gone(struct node *node, struct node *gone, uint64_t delay_ms);

/* Runs EVENT in the process of its node. */
void process_step(const struct event *event);

/* Returns the Raft address of ID, which is valid until the next call. */
const char *process_address(raft_id id);

#endif
