/* world.h - the state of one run: time, events, chance, nodes and counts.
 *
 * The simulation has one thread. This header has no types of Raft, because their names clash with
 * those of cluster/roles.h. */
#ifndef LBSTATE_TEST_SIMULATION_WORLD_H
#define LBSTATE_TEST_SIMULATION_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NODES_MAX   6
#define ENTRIES_MAX 8192 /* No run makes more entries, or has more terms. */

/* The shortest election timeout is 15 latencies. */
#define LATENCY_MS  11
#define ELECTION_MS (15 * LATENCY_MS)

enum count {
    COUNT_STEPS,
    COUNT_ELECTIONS,
    COUNT_WRITES,
    COUNT_LOST,
    COUNT_DELAYED,
    COUNT_DUPLICATED,
    COUNT_ONE_WAY,
    COUNT_PARTITIONS,
    COUNT_STALLS,
    COUNT_CRASHES,
    COUNT_GONE,
    COUNT_WRONGLY_GONE,
    COUNT_QUICK_ELECTIONS,
    COUNT_UNFLUSHED,
    COUNT_TRUNCATIONS,
    COUNT_SNAPSHOTS,
    COUNT_INSTALLS,
    COUNT_FAILED_READS,
    COUNT_TRANSFERS,
    COUNT_ROLES,
    COUNT_JOINS,
    COUNT_REMOVALS,
    COUNT_HEALED,
    N_COUNTS
};

/* A machine. When its member was removed, it joins again with an empty disk and a new id. */
struct node {
    unsigned slot;           /* The index in world.nodes. */
    uint64_t id;             /* In Raft. Its last decimal digit is slot + 1. */
    unsigned n_crashes;      /* Events from before the last crash are dropped. */
    struct process *process; /* NULL: the node is down. */
};

struct world {
    /* Of the current run. */
    uint64_t seed;
    uint64_t now_ms;
    struct node nodes[NODES_MAX];
    unsigned n_nodes;
    uint64_t leader_gone_ms; /* When a leader last crashed with a report; 0: none did. */
    bool is_healed;          /* There are no more faults. */
    bool has_failed;

    /* Of all runs. */
    bool is_traced;
    uint64_t counts[N_COUNTS];
};
extern struct world world;

typedef void event_cb(struct node *node, void *data);

struct event {
    uint64_t at_ms;
    uint64_t serial; /* Orders the events of one millisecond. */
    struct node *node;
    unsigned n_crashes;
    event_cb *run;
    void *data;
};

/* Begins the run of SEED, without events and with all nodes down. */
void world_reset(uint64_t seed);

/* Schedules a call of RUN. NODE is the node whose process runs it; NULL: none. */
void world_schedule(uint64_t delay_ms, struct node *node, event_cb *run, void *data);

/* Removes the next event, which must exist, and sets the clock to its time. */
struct event world_next(void);

/* NULL: the machine has another id by now. */
struct node *world_find(uint64_t id);

/* Prints the first failure of a run, and ends the run after the current step. */
void world_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints a line of the trace. NODE may be NULL. The arguments must have no side effects. */
#define TRACE(NODE, ...) (world.is_traced ? world_print(NODE, __VA_ARGS__) : (void)0)
void world_print(const struct node *node, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The only source of chance. C leaves the order of operands open, so an expression may draw only
 * one number: a seed must mean the same with every compiler. */
unsigned random_below(unsigned n);
bool random_percent(unsigned percent);
struct node *random_node(void);
#define RANDOM_OF(...)                                                                             \
    ((const unsigned[]){                                                                           \
        __VA_ARGS__}[random_below(sizeof(const unsigned[]){__VA_ARGS__} / sizeof(unsigned))])

#endif
