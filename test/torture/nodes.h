/* nodes.h - the cluster that is tortured, as contrib/cluster runs it.
 *
 * Functions that can fail return 0 or -1 and say why on standard error. nodes_kill() and
 * nodes_heal() are for the main thread; the rest may be used by any. */
#ifndef LBSTATE_TEST_TORTURE_NODES_H
#define LBSTATE_TEST_TORTURE_NODES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define NODES_MAX       9
#define NODES_PATH_SIZE 108
#define NODES_NO_KEY    UINT32_MAX

#define NODES_CANNOT  77 /* This machine can't do that. */
#define NODES_REFUSED 3  /* The cluster refuses it, and has said why. */

/* What the cluster says of itself. */
struct nodes_survey {
    unsigned leader; /* Its number. */
    unsigned n_voters;
};

/* What would break a rule at another time. A run prints how often it has excused each. */
enum nodes_excuse {
    EXCUSE_RESTART,
    EXCUSE_REMOVED,
    EXCUSE_FULL_DISK,
    EXCUSE_REWOUND,
    EXCUSE_WATCHER,
    EXCUSE_DAMAGED,
    EXCUSE_RELAYED,
    EXCUSE_FLOOD,
    NODES_EXCUSES
};

/* The last node whose memory was damaged. */
struct nodes_damage {
    atomic_uint node;    /* 0: none. */
    atomic_uint key;     /* Of the clients' record that was hit; NODES_NO_KEY: another one. */
    atomic_uint lagging; /* The node that catches up meanwhile; 0: none. */
    atomic_bool has_led; /* Since the damage. */
    atomic_int_fast64_t end_us; /* When it passed its check; INT64_MAX: not yet. */
};

struct nodes {
    char dir[NODES_PATH_SIZE];
    unsigned n_nodes;
    char sockets[NODES_MAX + 1][NODES_PATH_SIZE]; /* By number, from 1. */
    /* The node is being stopped or started, so it may turn requests away. */
    atomic_bool excused[NODES_MAX + 1];
    atomic_uint replaced; /* The node that is being replaced, or 0. */
    /* Bit K: node K may show an older state than it has shown before, because it was replaced or lost
     * its power. Cleared when it has caught up. */
    atomic_uint rewound;
    /* Until then some disk may be full: the engine notices only after a while that it isn't. */
    atomic_int_fast64_t full_until_us;
    struct nodes_damage damage;
    /* Large writes may have pushed the revisions below this one out of the change log. */
    atomic_int_fast64_t flooded_revision;
    atomic_uint n_recoveries; /* With restored backups. Each begins a new history for watchers. */
    atomic_uint n_excuses[NODES_EXCUSES];
    unsigned n_kills[NODES_MAX + 1]; /* How often each was sent SIGKILL. */
};

/* Takes the cluster that runs in DIR. */
int nodes_open(struct nodes *nodes, const char *dir);

/* Starts one of N_NODES in DIR, which is made if it isn't there. DISK_MB: the size of the disk that
 * each has for itself; 0: they use that of the machine. NAMES: they know each other by host names.
 * Returns 0, -1, or NODES_CANNOT if this machine doesn't let them have disks or names. */
int nodes_start(struct nodes *nodes, const char *dir, unsigned n_nodes, unsigned disk_mb,
                bool names);

int nodes_stop(struct nodes *nodes);

/* Runs lbctl cluster verify. 0: the copies of all nodes are equal. */
int nodes_verify(const struct nodes *nodes);

/* Keeps node K down, also if its daemon ends at each start. */
int nodes_stop_node(struct nodes *nodes, unsigned k);

/* Sends SIGSTOP or SIGCONT to node K, which is noted as the leader. Faster than contrib/kill. */
int nodes_stall(const struct nodes *nodes, unsigned k, bool stalls);

/* Runs contrib/kill with FAULT and TARGETS, numbers with commas between them (NULL: all, for
 * heal). Returns 0, -1, NODES_CANNOT or NODES_REFUSED. */
int nodes_kill(struct nodes *nodes, const char *fault, const char *targets);

/* Removes node K from the cluster and lets an empty one join in its place. Returns once that one
 * serves. */
int nodes_replace(struct nodes *nodes, unsigned k);

/* Runs lbstated with OPTION, such as "--recover", on the state of node K, which is stopped. */
int nodes_repair(struct nodes *nodes, unsigned k, const char *option);

/* True if damage explains a wrong answer of node K to a request that was sent at INVOKED_US; that is
 * counted. IS_LOCAL: the node can't have relayed the request to the leader. */
bool nodes_excuse_damage(struct nodes *nodes, unsigned k, bool is_local, int64_t invoked_us);

/* The process of node K's daemon; 0: it doesn't run. */
pid_t nodes_pid(const struct nodes *nodes, unsigned k);

/* Notes a fault of node K that contrib/kill doesn't know, where it notes its own. */
void nodes_note(const struct nodes *nodes, const char *fault, unsigned k, unsigned leader);

bool nodes_is_ready(const struct nodes *nodes, unsigned k);

/* Waits until node K serves. */
int nodes_wait_ready(const struct nodes *nodes, unsigned k);

/* Undoes all faults and waits until every node serves. */
int nodes_heal(struct nodes *nodes);

/* Asks one node after the other, without a word if none knows a leader: -1. */
int nodes_survey(const struct nodes *nodes, struct nodes_survey *ret_survey);

/* The entries that a node has in finished files of its log; 0: there is none. */
struct nodes_log {
    uint64_t first;
    uint64_t last;
    uint64_t snapshot; /* The last entry in its newest snapshot. */
};

struct nodes_log nodes_read_log(const struct nodes *nodes, unsigned k);

/* The number of the last entry that some node has in a finished file of its log; 0: none has. */
uint64_t nodes_last_entry(const struct nodes *nodes);

/* Runs a program to its end and returns its exit code, or -1. */
int nodes_run(const char *const argv[]);

/* Monotonic. */
int64_t nodes_now_us(void);
void nodes_pause_ms(int64_t ms);

#endif
