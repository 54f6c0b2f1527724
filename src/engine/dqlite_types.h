/* dqlite_types.h - the types of dqlite's Raft that the corrections use. dqlite installs no header
 * for them. They hold for the versions that configure accepts. */
#ifndef LBSTATE_ENGINE_DQLITE_TYPES_H
#define LBSTATE_ENGINE_DQLITE_TYPES_H

#include <stdbool.h>
#include <stddef.h>

typedef unsigned long long raft_term;
typedef unsigned long long raft_id;
typedef unsigned long long raft_index;

/* States of a node. */
#define RAFT_UNAVAILABLE 0
#define RAFT_FOLLOWER    1
#define RAFT_CANDIDATE   2
#define RAFT_LEADER      3

/* Roles. */
#define RAFT_STANDBY 0
#define RAFT_VOTER   1

/* Types of entries. */
#define RAFT_COMMAND 1
#define RAFT_BARRIER 2
#define RAFT_CHANGE  3

/* Errors. */
#define RAFT_NOMEM      1
#define RAFT_SHUTDOWN   9
#define RAFT_CANTCHANGE 11
#define RAFT_CANCELED   13

#define RAFT_ERRMSG_BUF_SIZE 256

struct raft_buffer {
    void *base;
    size_t len;
};

struct raft_entry {
    raft_term term;
    unsigned short type;
    bool is_local;
    struct raft_buffer buf;
    void *batch;
};

struct raft_server {
    raft_id id;
    char *address;
    int role;
};

struct raft_configuration {
    struct raft_server *servers;
    unsigned n;
};

struct raft_request_vote {
    int version;
    raft_term term;
    raft_id candidate_id;
    raft_index last_log_index;
    raft_term last_log_term;
    bool disrupt_leader;
    bool pre_vote;
};

struct raft_append_entries {
    int version;
    raft_term term;
    raft_index prev_log_index;
    raft_term prev_log_term;
    raft_index leader_commit;
    struct raft_entry *entries;
    unsigned n_entries;
};

/* Only the engine uses the members of this request. The size is an upper bound. */
struct raft_barrier;
#define BARRIER_REQUEST_SIZE_MAX 1024

/* Only the first members. */
struct raft_io {
    int version;
    void *data;
    void *impl;
    char errmsg[RAFT_ERRMSG_BUF_SIZE];
    void (*unused[6])(void);
    int (*set_term)(struct raft_io *io, raft_term term);
    int (*set_vote)(struct raft_io *io, raft_id id);
};

/* Only the first members. engine_layout_is_known() checks whether the linked version has the same
 * layout. */
struct raft {
    void *data;
    void *tracer;
    struct raft_io *io;
    struct raft_fsm *fsm;
    raft_id id;
    char *address;
    raft_term current_term;
    raft_id voted_for;
    struct raft_log *log;
    struct raft_configuration configuration;
    struct raft_configuration configuration_last_snapshot;
    raft_index configuration_committed_index;
    raft_index configuration_uncommitted_index;
    unsigned election_timeout;
    unsigned heartbeat_timeout;
    unsigned install_snapshot_timeout;
    raft_index commit_index;
    raft_index last_applied;
    raft_index last_stored;
    unsigned short state;
    union {
        struct {
            unsigned randomized_election_timeout;
            struct {
                raft_id id;
                char *address;
            } current_leader;
        } follower_state;
        struct {
            struct raft_progress *progress;
        } leader_state;
    };
};

#endif
