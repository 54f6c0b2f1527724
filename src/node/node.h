/* node.h - runs one node of the engine (dqlite or cowsql) in this process.
 *
 * The node stores Raft's log and snapshots in STATE_DIR/engine. It listens on an abstract Unix
 * socket that accepts only connections of this process, because the engine aborts on malformed
 * input. A lock on STATE_DIR excludes a second daemon; the engine itself would start and destroy
 * the data. STATE_DIR/node.json holds the node's id and address, so that it never starts as another
 * node.
 *
 * All functions block: don't call them on the event loop. A daemon runs one node; tests may run
 * several. */
#ifndef LBSTATE_NODE_NODE_H
#define LBSTATE_NODE_NODE_H

#include "base/error.h"
#include "base/observer.h"
#include "db/replica.h"
#include "node/state_dir.h"

#include <stdint.h>

struct node;

struct node_options {
    const char *state_dir; /* Created with mode 0700 if missing. Must belong to this user. */
    /* The election timeout is 15 times this (cluster/latency.h); 0: 50. */
    unsigned latency_ms;

    /* The node's identity if the state directory has none yet. To join a cluster: the id and the
     * address that the cluster has recorded for this node. The node then starts empty and waits
     * until the leader adds it to Raft. 0 and NULL: the node bootstraps a cluster of one. */
    uint64_t id;
    const char *raft_address;

    /* Connects the engine to the node with address RAFT_ADDRESS; see connect_to_node(), which is
     * used if this is NULL. Called on several threads. ARG is connect_arg, which must outlive the
     * node. */
    int (*connect)(void *arg, const char *raft_address, int *ret_fd);
    void *connect_arg;

    /* The engine runs on this directory of scratch.h, which must outlive the node. May be NULL. */
    const struct state_dir *scratch;

    bool survives_misfit; /* See struct engine_follower. */

    /* With this function the node stores its files anew if they are gone, and ends the process (see
     * engine_control_on_rewrite()). The function stores the caller's own files in the state directory.
     * It is called on the engine's thread. May be NULL. */
    int (*rewrite_files)(void *arg, struct error *error);
    void *rewrite_arg;
};

#define NODE_LATENCY_MS_DEFAULT 50
#define NODE_LATENCY_MS_MIN     5
#define NODE_LATENCY_MS_MAX     1000

/* The interval between the heartbeats of an idle leader. LATENCY_MS is the smallest latency of all
 * members. */
#define NODE_HEARTBEAT_MS(LATENCY_MS) (4 * (LATENCY_MS))

/* Locks STATE_DIR and reads the node's identity. The engine doesn't run yet: see node_run() and
 * node_halt(). To be closed with node_close(). ERROR_CONFLICT: another process, named in the
 * message, uses the state directory. ERROR_INVALID: it isn't a directory, belongs to another
 * user or is open to others. ERROR_CORRUPT: node.json doesn't decode. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int node_open(const char *state_dir, struct node **ret_node, struct error *error);
void node_close(struct node *node);

/* Starts the engine. Ignores options->state_dir. After an error NODE is unchanged. The errors
 * are those of node_start(). */
MUST_CHECK int node_run(struct node *node, const struct node_options *options, struct error *error);

/* node_open() and node_run(). Returns when the node accepts connections, without waiting for a
 * leader.
 *
 * A node whose state directory was emptied starts as a cluster of its own. Its id is 1, which may
 * also be the id of another cluster's first member. That cluster still never mistakes it for the
 * old member and counts its vote: its Raft address and its key are new, and the others connect to
 * the address in their configuration, with the key in their member directory (tunnel/tunnel.h). The
 * node can return by joining under a new id.
 *
 * ERROR_CONFLICT: another process, named in the message, uses the state directory; or the directory
 * belongs to a node other than the one in OPTIONS. ERROR_INVALID: an option is out of range; or the
 * state directory isn't a directory, belongs to another user or is open to others. ERROR_CORRUPT:
 * node.json doesn't decode; or it doesn't belong to the engine's data; or the log is damaged, and
 * the message names the file and the remedies. A damaged log is repaired only on request
 * (recovery.h), because a repair drops entries. ERROR_IO, ERROR_NO_SPACE: the directory or the
 * engine failed; the message includes the engine's.
 *
 * From this call on the process ignores SIGPIPE, because of the engine. */
MUST_CHECK int node_start(const struct node_options *options, struct node **ret_node,
                          struct error *error);

/* Changes latency_ms (see struct node_options) of a running node. Only one thread may call this,
 * and not during node_halt(). */
void node_set_latency(struct node *node, unsigned latency_ms);

/* Sets the interval between the heartbeats that the node sends while it leads and is idle, in
 * milliseconds. The same restrictions apply as for node_set_latency(). */
void node_set_heartbeat(struct node *node, unsigned ms);

/* Makes a leader tell its followers of each commit at once, for the next ENGINE_ANNOUNCE_MS. The
 * same restrictions apply. */
void node_announce_commits(struct node *node);

/* Reads the files of the running node as a start would. May be called on any thread, but not during
 * node_halt(). READS_DISK and the errors are those of engine_log_verify(). */
MUST_CHECK int node_check_files(const struct node *node, bool reads_disk, struct error *error);

/* Makes the node store its files anew and end the process, as if they were gone. The second function
 * returns true if its last attempt has failed. The restrictions of node_set_latency() apply. */
void node_request_rewrite(struct node *node);
bool node_has_failed_rewrite(const struct node *node);

/* The member from whose snapshot the node has its database (engine/extensions/source.h); 0: none.
 * The same restrictions apply. */
uint64_t node_source(const struct node *node);
void node_forget_source(struct node *node, uint64_t member_id);

/* While IS_WITHHELD, the node sends no snapshot to other members. The same restrictions apply. */
void node_withhold_snapshot(struct node *node, bool is_withheld);

/* True: the running node has started from a snapshot without a checksum. */
bool node_started_unchecked(const struct node *node);

/* True: the node started without entries, because it has set its copy aside (set_aside.h). */
bool node_awaited_copy(const struct node *node);

/* Hands over leadership if another voter takes it (handover.h), and stops the engine that
 * node_run() started. The handover takes at most 30 times latency_ms, and at most half of
 * TIMEOUT_MS. The engine may hang when it stops. So the process ends with _exit(0) after
 * TIMEOUT_MS. All acknowledged writes are on disk by then. */
void node_halt(struct node *node, unsigned timeout_ms);

/* node_halt() and node_close(). */
void node_stop(struct node *node, unsigned timeout_ms);

/* The address of the engine's socket, for db_conn_options.address. It changes with each start, so
 * that no other process can take it first. Valid until node_close(). */
const char *node_address(const struct node *node);

/* Reports that the process of a member has ended, so that a dead leader is replaced at once. Doesn't
 * block. May be called on any thread until node_close(). */
void node_note_gone(struct node *node, uint64_t member_id);

/* The leader that the engine knows (engine/control.h). Valid until node_close(). NULL: the engine
 * doesn't report it. */
struct engine_leader *node_leader(struct node *node);

struct node_metrics {
    uint64_t term;
    uint64_t leader_changes;                  /* See struct engine_leader. */
    uint64_t flush_buckets[OBSERVER_BUCKETS]; /* Durations of the log's flushes. */
    uint64_t flush_total_us;
};

/* False: the engine doesn't report them. Doesn't block; may be called on any thread. */
bool node_get_metrics(struct node *node, struct node_metrics *ret_metrics);

/* The node's replica of the database, updated while the node runs. Valid until node_close(). */
struct db_replica *node_replica(const struct node *node);

/* The node's id in Raft; 0: the state directory doesn't hold an identity yet. */
uint64_t node_id(const struct node *node);

/* The node's address in Raft's configuration, which never changes; "": the state directory doesn't
 * hold an identity yet. Valid until node_close(). */
const char *node_raft_address(const struct node *node);

/* The node's state directory. Valid until node_close(). */
const struct state_dir *node_state_dir(const struct node *node);

/* The engine's name and version, for example "cowsql 1.15.8", for GET /1.0 and logs. */
const char *node_engine_version(void);

#endif
