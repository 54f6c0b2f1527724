/* dqlite_types.h - the types of dqlite's Raft that the corrections use. dqlite installs no header
 * for them. They hold for the versions that configure accepts. */
#ifndef LBSTATE_ENGINE_DQLITE_TYPES_H
#define LBSTATE_ENGINE_DQLITE_TYPES_H

#include <stdbool.h>
#include <stddef.h>

typedef unsigned long long raft_term;
typedef unsigned long long raft_id;
typedef unsigned long long raft_index;
typedef unsigned long long raft_time;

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
#define RAFT_MALFORMED  6
#define RAFT_SHUTDOWN   9
#define RAFT_CANTCHANGE 11
#define RAFT_CORRUPT    12
#define RAFT_CANCELED   13
#define RAFT_BUSY       17
#define RAFT_NOTFOUND   19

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

enum {
    RAFT_APPEND_ENTRIES = 1,
    RAFT_APPEND_ENTRIES_RESULT,
    RAFT_REQUEST_VOTE,
    RAFT_REQUEST_VOTE_RESULT,
    RAFT_INSTALL_SNAPSHOT,
    RAFT_TIMEOUT_NOW,
};

struct raft_message {
    unsigned short type;
    raft_id server_id;
    const char *server_address;
    union {
        struct raft_request_vote request_vote;
        struct raft_append_entries append_entries;
        struct {
            int version;
            raft_term term;
            bool vote_granted;
            bool pre_vote;
        } request_vote_result;
        struct {
            int version;
            raft_term term;
            raft_index rejected;
            raft_index last_log_index;
            uint64_t features;
        } append_entries_result;
        struct {
            int version;
            raft_term term;
            raft_index last_index;
            raft_term last_term;
            struct raft_configuration conf;
            raft_index conf_index;
            struct raft_buffer data;
        } install_snapshot;
        struct {
            int version;
            raft_term term;
            raft_index last_log_index;
            raft_term last_log_term;
        } timeout_now;
    };
};

/* Only the engine uses the members of this request. The size is an upper bound. */
struct raft_barrier;
#define BARRIER_REQUEST_SIZE_MAX 1024

struct raft_snapshot {
    raft_index index;
    raft_term term;
    struct raft_configuration configuration;
    raft_index configuration_index;
    struct raft_buffer *bufs;
    unsigned n_bufs;
};

struct raft_io;
struct raft_io_append;
struct raft_io_send;
struct raft_io_snapshot_get;
struct raft_io_snapshot_put;
struct sm;

typedef void (*raft_io_append_cb)(struct raft_io_append *request, int status);
typedef void (*raft_io_close_cb)(struct raft_io *io);
typedef void (*raft_io_recv_cb)(struct raft_io *io, struct raft_message *message);
typedef void (*raft_io_send_cb)(struct raft_io_send *request, int status);
typedef void (*raft_io_snapshot_get_cb)(struct raft_io_snapshot_get *request,
                                        struct raft_snapshot *snapshot, int status);
typedef void (*raft_io_snapshot_put_cb)(struct raft_io_snapshot_put *request, int status);
typedef void (*raft_io_tick_cb)(struct raft_io *io);

/* Stands for the type of a function that only the engine calls. */
typedef void (*engine_function)(void);

struct raft_io {
    int version;
    void *data;
    void *impl;
    char errmsg[RAFT_ERRMSG_BUF_SIZE];
    engine_function init;
    void (*close)(struct raft_io *io, raft_io_close_cb closed);
    int (*load)(struct raft_io *io, raft_term *ret_term, raft_id *ret_vote,
                struct raft_snapshot **ret_snapshot, raft_index *ret_start,
                struct raft_entry *ret_entries[], size_t *ret_n_entries);
    int (*start)(struct raft_io *io, unsigned ms, raft_io_tick_cb tick, raft_io_recv_cb receive);
    engine_function bootstrap, recover;
    int (*set_term)(struct raft_io *io, raft_term term);
    int (*set_vote)(struct raft_io *io, raft_id id);
    int (*send)(struct raft_io *io, struct raft_io_send *request,
                const struct raft_message *message, raft_io_send_cb done);
    engine_function append, truncate, snapshot_put, snapshot_get;
    raft_time (*time)(struct raft_io *io);
    engine_function random, async_work;
};

struct raft_fsm {
    int version;
    void *data;
    int (*apply)(struct raft_fsm *fsm, const struct raft_buffer *entry, void **ret_result);
    int (*snapshot)(struct raft_fsm *fsm, struct raft_buffer *ret_buffers[],
                    unsigned *ret_n_buffers);
    int (*restore)(struct raft_fsm *fsm, struct raft_buffer *snapshot);
    engine_function snapshot_finalize, snapshot_async;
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
            void *change;
            raft_id promotee_id;
            unsigned short round_number;
            raft_index round_index;
            raft_time round_start;
            void *requests[2];
            unsigned long long reserved[8];
        } leader_state;
    };
    raft_time election_timer_start;
    struct raft_transfer *transfer;
};

#endif
