/* cluster.h - this node's part in the cluster: membership, heartbeats, roles, joining.
 *
 * All functions are called on the loop. A standalone node has a struct cluster, too: it leads
 * itself until cluster_enable() makes it the first member of a cluster.
 *
 * Transactions in records/cluster/members.h change the records of members and tokens. This module applies
 * the changes: the leader sends each member a heartbeat every second and after each change, with
 * the member directory if the member has an older one. */
#ifndef LBSTATE_CLUSTER_CLUSTER_H
#define LBSTATE_CLUSTER_CLUSTER_H

#include "base/buffer.h"
#include "base/error.h"
#include "cluster/copy_trouble.h"
#include "cluster/leadership.h"
#include "cluster/roles.h"
#include "http/peers.h"
#include "node/node.h"
#include "node/raft.h"
#include "rules/traffic/member_faults.h"
#include "store/store.h"
#include "tunnel/directory.h"
#include "tunnel/tunnel.h"

#include <stdbool.h>
#include <stdint.h>

#define CLUSTER_HEARTBEAT_MS 1000
/* cluster.offline_threshold: a member that is silent for this long counts as offline and loses
 * its vote to another one. Incus has 20 s, because its heartbeats are 10 s apart. */
#define CLUSTER_OFFLINE_THRESHOLD_S 5

#define CLUSTER_STALL_SIZE 96
#define CLUSTER_DISK_FULL  "Disk full: can't store changes"

struct cluster;

/* What the program is to do about damage to this node's copy of the database. */
enum cluster_remedy {
    CLUSTER_REWRITE_FILES, /* node_request_rewrite() */
    CLUSTER_RELOAD_COPY,   /* Restart. */
    CLUSTER_REPLACE_COPY,  /* Stop, call set_aside(), and start again. */
};

/* What the program does for copies.h. Each function gets the DATA of the options, and is called on
 * the loop unless it says otherwise. */
struct cluster_copy_host {
    /* Like node_check_files(), for all files of the state directory. Called on another thread. */
    int (*check_files)(void *data, bool reads_disk, struct error *error);
    /* Drops what the program has made from the copy, because that has no checksums. */
    void (*drop_caches)(void *data);
    void (*on_damaged)(void *data, enum cluster_remedy remedy);
    void (*withhold_snapshot)(void *data, bool is_withheld); /* node_withhold_snapshot(). */
    uint64_t (*source)(void *data);                          /* node_source(). */
    void (*forget_source)(void *data, uint64_t member_id);   /* node_forget_source(). */
};

struct cluster_options {
    uv_loop_t *loop;
    const struct state_dir *state_dir; /* Holds this member's key. */
    struct directory_holder *directory;
    struct tunnel *tunnel;
    struct certificate *certificate; /* This member's certificate. The cluster takes a reference. */
    struct store *store;
    uint64_t own_id;
    uint64_t upgrade_age_s; /* upgrade_age_load(). */
    unsigned latency_ms;    /* The engine's current network latency (cluster/latency.h). */
    uint64_t disk_us; /* Duration of a small write to disk, from which latency_ms was chosen. */
    /* Changes the engine's latency. NULL: latency_ms is an administrator's setting and stays. */
    void (*set_latency)(void *data, unsigned latency_ms);
    /* Sets the interval between the heartbeats that an idle leader sends. */
    void (*set_heartbeat)(void *data, unsigned ms);
    const char *raft_address;     /* This node's address in Raft. */
    const char *engine_address;   /* The engine's abstract socket. */
    struct engine_leader *leader; /* node_leader(). */
    struct db_replica *replica;   /* node_replica(). NULL: the functions of copies.h aren't used. */
    bool awaits_copy;             /* node_awaited_copy(). */
    const struct cluster_copy_host *copy_host; /* Set with REPLICA. */
    /* Not NULL: why this node neither leads nor follows. Requests for a leader fail at once with this text. */
    const char *isolation;
    /* The program keeps the faults of its listeners here. May be NULL. */
    const struct member_faults *listener_faults;
    /* Connects this node to its own HTTP server, so that requests to the leader work the same
     * way when this node leads. */
    int (*connect_self)(void *data, int *ret_fd, struct error *error);
    /* Called on the loop before an open cluster listens on ADDRESS. May be NULL. */
    void (*before_listen)(void *data, const char *address);
    /* Called when this node was removed from the cluster, or has joined one (enter.h). The program
     * should stop or restart. */
    void (*on_removed)(void *data);
    void *data;
};

/* If the member directory has members, starts the heartbeats; the caller makes the tunnel listen.
 * Everything in OPTIONS must outlive the cluster. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int cluster_open(const struct cluster_options *options, struct cluster **ret_cluster,
                            struct error *error);

/* Calls CLOSED on the loop when all work has ended and CLUSTER is freed. The store must stay
 * open until then. */
void cluster_close(struct cluster *cluster, void (*closed)(void *data), void *data);

struct leadership *cluster_leadership(struct cluster *cluster);
struct peers *cluster_peers(struct cluster *cluster);
/* For the requests of remote clients, so that they take no connection from the others. */
struct peers *cluster_remote_peers(struct cluster *cluster);
void cluster_get_link_metrics(struct cluster *cluster, struct tunnel_metrics *ret_metrics);

/* See tunnel_recall(). */
void cluster_recall(struct cluster *cluster, const char *address,
                    struct address_list *ret_addresses);

/* Returns a reference, to be freed with directory_free(). The directory of a standalone node has
 * no members. */
const struct directory *cluster_directory(struct cluster *cluster);
bool cluster_enabled(const struct cluster *cluster);
const char *cluster_own_name(const struct cluster *cluster); /* "" while the node is standalone. */
uint64_t cluster_own_id(const struct cluster *cluster);
/* The pin of the key that this member shows in new handshakes. */
void cluster_own_pin(const struct cluster *cluster, uint8_t ret_pin[PIN_SIZE]);

/* A member's state as the leader sees it. Other members know only part of it. */
struct cluster_status {
    bool known; /* The member has answered since this node leads. */
    bool online;
    bool in_raft;        /* The member is in Raft's configuration. */
    enum raft_role role; /* Valid if in_raft. */
    bool leads;
    bool disk_full;        /* The member can't store changes. */
    uint64_t silent_ms;    /* Time since the member's last answer; valid if known. */
    int64_t clock_skew_ms; /* The member's clock minus the leader's. Only displayed. */
    uint64_t rtt_us;
    /* The revision of the member's copy of the database at the last cluster_poll_copies(). -1: the
     * member has no copy, or didn't answer. */
    int64_t revision;
    int64_t schema_version;
    bool outdated;    /* The program is older than the schema of the database. */
    char version[32]; /* Of lbstate. */
    char engine[32];
    char architecture[16];
    char failure[256]; /* Why the member can't be reached; "" if it can. */
    /* Why the member doesn't keep up with the log, and what to do; "" if it does, or is a spare. */
    char stall[CLUSTER_STALL_SIZE];
    enum copy_trouble copy_trouble;
    bool is_cloned;     /* Two servers have lately connected under its key. */
    uint64_t n_lacking; /* Entries of the log that a voter or stand-by hasn't stored. */

    /* Each node knows its own faults, also if it is standalone, and the ports of the others. */
    struct member_faults faults;
    enum tunnel_port port;
};
void cluster_get_status(struct cluster *cluster, uint64_t member_id,
                        struct cluster_status *ret_status);

/* Returns how many failures the cluster survives. LINE gets a sentence that says this, and what to
 * do to survive more. */
void cluster_get_health(struct cluster *cluster, struct roles_health *ret_health, char *line,
                        size_t line_size);

/* ERROR_UNAVAILABLE, with the reason: this member has a full disk, can't apply the log or keep up with it,
 * leads voters of which no majority does, or has known no leader for longer than elections take. */
MUST_CHECK int cluster_check_ready(struct cluster *cluster, struct error *error);

/* A multi-step operation, partly on other nodes. DONE is called on the loop, never before the
 * function that starts the task returns. A task that failed at any step can be started again. */
struct cluster_task {
    /* Set by the caller. Strings must stay valid until DONE. */
    void *data;
    uint64_t deadline_us;
    void (*done)(struct cluster_task *task);
    const char *name;    /* The member concerned; for enable: this node's new name. */
    const char *address; /* For enable, move, enter and meet. */
    bool force;          /* For remove: the member needn't be reachable. */
    /* For remove; may be NULL. Adds the event to the transaction that deletes the member's record.
     * Runs on the store's thread. */
    int (*log_removal)(struct cluster_task *task, struct store_tx *tx, struct error *error);
    /* An attempt may have taken effect, in part or in full. The caller sets
     * it for an earlier attempt, the task for its own. */
    bool has_begun;

    /* Read-only in DONE. */
    struct error error;

    /* Private. */
    struct cluster *cluster;
    struct queue queue;
};

/* Gives this node a name and a new key, and opens its cluster address. The node becomes the first
 * member of a cluster that others can join. ERROR_CONFLICT: the node is a cluster member already.
 * ERROR_INVALID: the name or the address is invalid. */
void cluster_enable(struct cluster *cluster, struct cluster_task *task);

/* Leader only, else ERROR_NOT_LEADER. Takes away the member's vote, removes the member from Raft,
 * deletes its record and tells it to stop. ERROR_FORBIDDEN: it is the last member; or the others
 * would have no majority; or it can't be reached and FORCE isn't set. ERROR_BUSY: another removal
 * is under way. After ERROR_NOT_LEADER the next leader can complete the removal. */
void cluster_remove(struct cluster *cluster, struct cluster_task *task);

/* To be called before a member is evacuated. Checks that the other members have a majority without
 * it. Waits some seconds for silent members. ERROR_FORBIDDEN: the others have no majority; nothing
 * was changed. Succeeds at once if there is no such member, or if another member leads, because
 * the leader makes the same check. */
void cluster_check_absence(struct cluster *cluster, struct cluster_task *task);

/* To be called after the evacuation of a member was recorded. Waits until its roles have moved to
 * other members. Stops waiting after some seconds if the other voters have a majority.
 * ERROR_NOT_LEADER: the next leader moves the roles. ERROR_TIMEOUT. */
void cluster_settle(struct cluster *cluster, struct cluster_task *task);

/* Moves leadership to the named member, which must be a voter; "": to the voter with the
 * newest log. A daemon does this before it stops, so that its clients notice nothing.
 * Succeeds at once if the named member is this leader.
 * ERROR_NOT_LEADER. ERROR_NOT_FOUND: no such member. ERROR_UNAVAILABLE: no voter takes over; or the
 * task is a repetition, and leadership has just come to this member instead of the named one. */
void cluster_transfer(struct cluster *cluster, struct cluster_task *task);

/* Replaces this member's key. All members know the new key before it is used. */
void cluster_rotate_key(struct cluster *cluster, struct cluster_task *task);

/* Ends an interrupted rotation: the key in use becomes the only one in this member's record. Waits
 * for a running rotation. Errors as for cluster_rotate_key(). */
void cluster_settle_key(struct cluster *cluster, struct cluster_task *task);

/* Moves this member's cluster endpoint to ADDRESS and tells the other members. */
void cluster_move(struct cluster *cluster, struct cluster_task *task);

/* Leader only, else ERROR_NOT_LEADER. Sends the current member directory to all members except NAME
 * (NULL: no exception), and waits until they have stored it. ERROR_TIMEOUT: the message names the
 * members that haven't. */
void cluster_distribute(struct cluster *cluster, struct cluster_task *task);

/* Asks each member for the revision of its copy of the database, for cluster_get_status(). Takes
 * a second at most. Does nothing if this node doesn't lead. */
void cluster_poll_copies(struct cluster *cluster, struct cluster_task *task);

/* Asks each member for its version, unless the schema is this program's already. Succeeds if all
 * have this program's schema, so that the leader could update it. Needs no leader.
 * ERROR_UNAVAILABLE: the message names the members that hold the update back. */
void cluster_poll_versions(struct cluster *cluster, struct cluster_task *task);

/* As cluster_poll_versions(), and then updates the schema. NAME is that of the request that needs
 * this, for the log. ERROR_NOT_LEADER. ERROR_UNAVAILABLE also if the update fails. */
void cluster_update_schema(struct cluster *cluster, struct cluster_task *task);

/* Returns how long this node has run since its upgrade (upgrade_age.h). */
uint64_t cluster_upgrade_age_s(const struct cluster *cluster);

/* Asks each member which leader it follows, for the next two functions. Needs no leader. Takes a
 * second at most. */
void cluster_survey(struct cluster *cluster, struct cluster_task *task);

/* True: this member reaches no leader, and a running election won't change that. */
bool cluster_is_cut_off(struct cluster *cluster);

/* Like cluster_get_status(), but sets only whether the member answered the last survey, its role in
 * this node's log, and whether it is a leader from which this member is cut off. */
void cluster_get_own_view(struct cluster *cluster, uint64_t member_id,
                          struct cluster_status *ret_status);

/* Reads the records of members and tokens and the server's settings again. The leader's handlers
 * call this after a transaction that changed them. */
void cluster_refresh(struct cluster *cluster);

/* -- Requests of other members (doc/development/cluster-protocol.md) ---- */

/* Handles a heartbeat of the leader, and writes the answer, JSON, to RET_ANSWER. ERROR_INVALID: the
 * body doesn't decode. ERROR_FORBIDDEN: the body has the id of a member other than SENDER_ID. */
MUST_CHECK int cluster_receive_heartbeat(struct cluster *cluster, uint64_t sender_id,
                                         const char *body, size_t size, struct buffer *ret_answer,
                                         struct error *error);

/* To be called when the leader has removed this node from the cluster. Calls
 * options.on_removed(). */
void cluster_receive_removal(struct cluster *cluster);

/* True: this member votes, as far as it knows. So Raft keeps its copy of the database current. */
bool cluster_votes(const struct cluster *cluster);

/* When the last heartbeat of a leader arrived; monotonic. 0: none has. */
uint64_t cluster_heartbeat_us(const struct cluster *cluster);

/* While REASON, a static text, isn't NULL, this member doesn't act as the leader even if its engine
 * leads. So it acknowledges no write. Requests wait for a leader, and fail with REASON. */
void cluster_suspend(struct cluster *cluster, const char *reason);

/* For RAFT_ASK_LEADER and RAFT_KNOWN_SERVERS. NULL while the node is standalone. */
struct raft *cluster_raft(struct cluster *cluster);

#endif
