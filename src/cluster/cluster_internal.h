/* cluster_internal.h - shared by the files of src/cluster only. */
#ifndef LBSTATE_CLUSTER_CLUSTER_INTERNAL_H
#define LBSTATE_CLUSTER_CLUSTER_INTERNAL_H

#include "base/buffer.h"
#include "cluster/cluster.h"
#include "cluster/directory_writer.h"
#include "cluster/own_copy.h"
#include "cluster/upgrade_age.h"
#include "cluster/versions.h"
#include "node/disk_space.h"
#include "records/cluster/members.h"

/* heartbeat.c: the leader's last heartbeat to a member. */
struct heartbeat {
    bool pending;
    uint64_t wall_ms; /* When it was sent, by the wall clock. */
    uint64_t sent_us; /* Monotonic. */
    struct peer_request request;
    struct buffer body;
};

/* replication.c: how a voter or stand-by keeps up with the leader's log. Zero for a spare. */
struct member_replication {
    uint64_t target_index;  /* The entry that the member must store next; 0: not set yet. */
    uint64_t checked_index; /* The last entry that it had stored at the last check. */
    uint64_t n_lacking;     /* Entries that it hasn't stored. */
    uint64_t n_missed;      /* Checks at which it lacked the target, or didn't respond to Raft. */
    uint64_t n_stalled;     /* Checks since IS_STALLED was set. */
    bool is_stalled;
    bool is_logged; /* The value of IS_STALLED that was logged last. */
    bool responds;
    bool is_advancing;
};

/* replication.c */
struct replication {
    /* On the leader: the engine's sample at the last check. */
    uint64_t n_samples;
    uint64_t last_index;
    uint64_t n_idle; /* Checks since the log has grown. */

    /* On the others: the leader's last replication_verdict() on this member, and its time. */
    char verdict[CLUSTER_STALL_SIZE];
    uint64_t verdict_us;
};

/* own_view.c: one question to each other member. */
struct survey {
    uint64_t n_done; /* Number of surveys that have ended. */
    size_t n_out;    /* Questions that haven't ended. */
    struct peer_request requests[MEMBERS_MAX];
};

/* What this node knows about a member. Up to date only on the leader, except for the node
 * itself. */
struct member_state {
    struct cluster *cluster;
    struct queue queue;
    uint64_t id;
    bool gone; /* Not in the member directory any more. Freed when its heartbeat has ended. */

    /* From the last answer to a heartbeat; valid if heard_us > 0. */
    uint64_t heard_us; /* Monotonic; 0: no answer since this node leads. */
    bool engine_runs;
    bool disk_full;
    struct member_faults faults;
    enum copy_trouble copy_trouble;
    int64_t clock_skew_ms;
    int64_t directory_revision;
    int64_t revision; /* From cluster_poll_copies(). */
    int64_t schema_version;
    unsigned latency_ms;
    char version[32];
    char engine[32];
    char architecture[16];
    char failure[256];    /* Why the last heartbeat failed; "" if it was answered. */
    bool unreachable;     /* The last heartbeat's connection failed. */
    uint64_t returned_us; /* The first answer after a failure; 0: there was none. */

    /* From the last survey, on any member. */
    bool missed_survey;
    uint64_t followed_id; /* The leader that the member named; 0: none. */

    bool copy_differs; /* own_copy.c: from this member's, when they were last compared. */

    /* moves.c: the address that the member last asked this leader for. */
    char claimed_address[MEMBER_ADDRESS_MAX + 1];
    uint64_t claim_expires_us; /* Monotonic. */

    struct heartbeat heartbeat;
    struct member_replication replication;
};

/* One question of a quorum check, to a server in Raft's configuration. */
struct quorum_question {
    struct cluster *cluster;
    struct peer_request request;
    bool answered;
    bool has_stored; /* The server has the quorum check's probe, or is a spare. */
};

/* quorum_check.c */
struct quorum_check {
    bool running;
    bool again;           /* Another quorum check was requested and follows this one. */
    bool fresh;           /* Set while reconcile() and the tasks use the results. */
    uint64_t n_begun;     /* Number of quorum checks begun, including the current one. */
    uint64_t n_done;      /* The number of the last quorum check that has ended. */
    uint64_t epoch;       /* Of the leadership in which the quorum check began. */
    uint64_t probe;       /* From raft_request_probe(). */
    uint64_t deadline_us; /* For storing the probe. */
    bool leader_has_stored;
    uv_timer_t timer; /* Polls the engine's progress. */
    size_t n_questions;
    size_t n_out; /* Questions that haven't ended. */
    struct quorum_question questions[MEMBERS_MAX];
};

/* The server's settings that concern the cluster. */
struct cluster_settings {
    unsigned offline_after_ms;
    struct roles_config roles;
};

/* cluster.c: the two sources from which this node knows the leader. A voter asks its engine. The
 * engine of a member without a vote doesn't know the leader, so such a member relies on the
 * heartbeats. */
struct leader_sources {
    uint64_t leads_since_us;   /* 0: this node doesn't lead. */
    uint64_t none_since_us;    /* 0: a leader is known, or the node is standalone. */
    uint64_t engine_leader;    /* 0: none. */
    uint64_t heartbeat_leader; /* Sender of the last heartbeat; 0: none arrived lately. */
    uint64_t heartbeat_us;     /* Monotonic time of the last heartbeat. */
    /* The member that said, just after this node's start, that it leads; 0: none. That counts until
     * the engine or a heartbeat names a leader, and for one interval of heartbeats at most. */
    uint64_t first_leader;
    bool votes; /* This node votes: the last heartbeat said so, or the engine knows a leader. */
};

/* probe.c */
struct key_probe {
    bool running;
    bool reported; /* Logged that no other member knows this member's key. */
    struct peer_request request;
};

/* timing.c */
struct timing {
    unsigned heartbeat_ms; /* The engine's current interval; 0: not set yet. */
    bool reported;         /* Logged that the setting is too small for the network. */
    unsigned n_too_high;   /* Consecutive checks at which half of the latency would do. */
    bool is_raised;        /* By failed elections. Then any smaller need counts for N_TOO_HIGH. */
    uint64_t calm_term; /* Raft's term when a leader was last known, or the latency last raised. */
};

/* state.c: Raft's configuration according to this node's log. */
struct quorum {
    bool running;
    struct raft_request request;
    struct raft_server *servers;
    size_t n_servers;
};

/* What the leader needs from a member's record to choose roles. */
struct cluster_record {
    uint64_t id;
    bool evacuated;
    bool client_only;
    char name[MEMBER_NAME_MAX + 1];
    char failure_domain[64];
};

/* refresh.c: the records as last read. */
struct refresh {
    bool valid; /* The records were read since this node leads, and the last read succeeded. */
    bool running;
    bool again;              /* Another read was requested and follows this one. */
    uint64_t n_begun;        /* Number of reads begun, including the current one. */
    uint64_t n_done;         /* The number of the last successful read. */
    bool saving;             /* The read has ended; its member directory is being written. */
    uint64_t write_number;   /* Of that write. */
    uint64_t leads_since_us; /* That of struct leader_sources when the read ended. */
    struct store_member_request request;
    struct cluster_record *records; /* The parts of the records that the member directory lacks. */
    size_t n_records;
};

/* reconcile.c: Raft's configuration as the leader's engine reports it, and its next change. */
struct raft_config {
    bool known; /* SERVERS are up to date. */
    struct raft_server *servers;
    size_t n_servers;
    bool asking;
    uint64_t asked_epoch; /* Of the leadership in which REQUEST was sent. */
    struct raft_request request;

    bool ordering; /* A change is under way. */
    struct raft_request order;
    char order_address[IDENTITY_ADDRESS_SIZE]; /* For RAFT_ADD. */
    uint64_t leaving_id; /* The member that is being removed and loses its roles; 0: none. */
    uint64_t awaited_quorum_check; /* A change of votes waits for it; 0: none. */
    bool reported_waiting;         /* Logged that a change of votes waits for silent members. */
};

/* disk.c */
struct disk_watch {
    struct file_job job;
    struct disk_space space; /* The job's result. */
    enum disk_fault fault;
};

/* traffic_mark.c */
struct traffic_mark {
    bool is_set;
    struct file_job job;
};

/* tasks.c */
struct task_list {
    struct queue active; /* struct task_state, in the order of arrival. */
    struct queue failed; /* struct cluster_task, for which there was no memory. */
    uv_idle_t next_turn; /* Advances the tasks in the loop's next turn. */
    uv_timer_t timer;    /* Advances them at due_us. */
    uint64_t due_us;     /* Monotonic; 0: the timer doesn't run. */
};

/* The only ways from a part to the files that call it. cluster.c sets them. */
struct cluster_callbacks {
    /* struct leader_sources, or the result of own_copy_may_lead(), has changed. */
    void (*update_leader)(struct cluster *cluster);
    /* A read of the records, or a quorum check, has ended on the leader. */
    void (*reconcile)(struct cluster *cluster);
    /* own_copy.c wants a comparison, whose answers come back to it. */
    void (*compare_copies)(struct cluster *cluster, struct cluster_comparison *comparison);
    void (*directory_written)(struct cluster *cluster, bool is_stored);
    void (*tasks_advanced)(struct cluster *cluster);
};

struct cluster {
    struct cluster_options options;
    const struct cluster_callbacks *callbacks;
    struct leadership *leadership;
    struct peers *peers;
    struct peers *remote_peers;
    struct raft *raft; /* NULL while the node is standalone. */
    char name[MEMBER_NAME_MAX + 1];
    char address[MEMBER_ADDRESS_MAX + 1];
    struct cluster_settings settings;
    struct queue members; /* struct member_state; includes this node. */
    uv_timer_t heartbeat_timer;
    bool disk_full; /* disk.c: the result of the last check. */
    bool removed;   /* The leader has removed this member. */

    const char *suspended; /* The reason given to cluster_suspend(). */

    struct leader_sources leader;
    struct key_probe probe;
    struct timing timing;
    struct quorum quorum;
    struct refresh refresh;
    struct raft_config raft_config;
    struct quorum_check quorum_check;
    struct replication replication;
    struct survey survey;
    struct task_list tasks;
    struct versions versions;
    struct upgrade_age upgrade_age;
    struct own_copy own_copy;
    struct disk_watch disk;
    struct traffic_mark traffic_mark;
    struct directory_writer directory_writer;
    struct task_state *key_changer; /* own_key.h: the task that may change the key, or NULL. */
    bool has_entered;               /* enter.h: a cluster has admitted this server. */
    unsigned n_file_jobs;           /* Running jobs of file_job.h. */

    /* Closing. */
    bool closing;
    bool parts_closing;
    unsigned n_open; /* Parts that aren't closed yet. */
    void (*closed)(void *data);
    void *closed_data;
};

/* A task in progress, advanced after each event. First member of the task's own struct, which is
 * allocated and freed with it. */
struct task_state {
    struct cluster_task *task;
    struct queue queue;
    bool busy; /* A request of the task is under way. The task can't end before the request does. */
    bool awaits_absence; /* An evacuation waits until the member of the task may be stopped. */
    char waits_for[512]; /* The error message at the deadline; "": a general one. */
    /* Takes the next step, ends the task with task_end(), or does nothing. Not called while
     * busy. */
    void (*advance)(struct task_state *state);
    void (*clean_up)(struct task_state *state); /* Called by task_end(). May be NULL. */
};

/* state.c */
struct member_state *cluster_find(struct cluster *cluster, uint64_t id);
bool cluster_leads(const struct cluster *cluster);
uint64_t cluster_epoch(const struct cluster *cluster); /* See struct leadership_view. */

/* True: the member's last answer isn't older than cluster.offline_threshold. After a change of
 * leader each member has this time for its first answer. Roles depend on this function. */
bool member_is_online(const struct cluster *cluster, const struct member_state *member);

/* Like member_is_online(), but for display: also false as soon as the member can't be reached, or
 * hasn't answered the new leader's first heartbeat. */
bool member_seems_online(const struct cluster *cluster, const struct member_state *member);

void cluster_get_own_faults(struct cluster *cluster, struct member_faults *ret_faults);

/* Returns a server in Raft's configuration; NULL: there is no such server. */
const struct raft_server *cluster_find_server(const struct cluster *cluster, uint64_t id);

/* Reads Raft's configuration from this node's log for quorum_explain() and own_view.c. */
void cluster_read_quorum(struct cluster *cluster);

/* cluster.c, for enable.c and own_record.c */

/* Updates the list of members from the current member directory. */
void cluster_adopt_directory(struct cluster *cluster);

/* tunnel_listen(), after options.before_listen. */
MUST_CHECK int cluster_listen(struct cluster *cluster, const char *address,
                              char ret_numeric[MEMBER_ADDRESS_MAX + 1], struct error *error);

/* Begins the work of a cluster member: watches Raft and sends or receives heartbeats. */
MUST_CHECK int cluster_take_part(struct cluster *cluster, struct error *error);

/* heartbeat.c */
void heartbeat_send_all(struct cluster *cluster);

/* timing.c */

/* Adapts the engine's timing to the network. To be called once a second. */
void timing_check(struct cluster *cluster);

/* Sets the interval of Raft's heartbeats for the case that this node leads. Called by
 * timing_check(), and at each change of leader. */
void timing_set_heartbeat(struct cluster *cluster);

/* quorum.c */

/* The "explain" callback of struct leadership_options. */
void quorum_explain(void *data, struct error *error);

/* disk.c */

/* Checks the free space for the state directory. To be called once a second. */
void disk_check(struct cluster *cluster);

/* own_view.c */

/* Starts a survey unless one is running. To be called once a second while no leader is known. */
void own_view_update(struct cluster *cluster);

/* Returns the leader from which this member is cut off; 0: it knows of none. */
uint64_t own_view_distant_leader(struct cluster *cluster);

/* replication.c */

/* Judges each member by the engine's progress. To be called once a second on the leader. */
void replication_check(struct cluster *cluster);

/* Notices members that have caught up since the last check. May be called at any time. */
void replication_update(struct cluster *cluster);

/* Returns a string literal that says why MEMBER is stalled and what to do; "": it isn't stalled. */
const char *replication_describe(const struct member_state *member);

/* The same for a heartbeat to MEMBER. NULL: it is too early to tell. */
const char *replication_verdict(const struct member_state *member);

/* True: MEMBER answers heartbeats, but hasn't kept up for cluster.offline_threshold. */
bool replication_costs_vote(const struct cluster *cluster, const struct member_state *member);

/* Store and return the leader's verdict on this member. */
void replication_receive_verdict(struct cluster *cluster, const char *verdict);
const char *replication_own_verdict(struct cluster *cluster);

/* quorum_check.c */

/* Asks all servers in Raft's configuration for an answer, and to store a new entry. Returns the
 * number of the quorum check: a new one, or the one after the current one. When it ends,
 * reconcile() and tasks_advance() are called with quorum_check.fresh set. */
uint64_t quorum_check_start(struct cluster *cluster);

/* To be called when other votes are wanted than before. The next change of votes then needs a new
 * quorum check. */
void quorum_check_discard(struct cluster *cluster);

/* Sets "silent" of each of MEMBERS from the last quorum check, and "stalled" if the leader itself
 * failed it. */
void quorum_check_mark(const struct cluster *cluster, struct roles_member *members,
                       size_t n_members);

/* absence.c: checks whether the cluster can do without a member. */
struct absence_check {
    uint64_t id;
    bool leaving;             /* The member leaves for good; false: it is evacuated. */
    bool has_begun;           /* An earlier attempt may have moved votes. */
    uint64_t silent_until_us; /* Silent members have until then to answer or to lose their votes. */

    /* Private, zeroed. */
    uint64_t quorum_check;
    uint64_t retry_us;
};
enum absence_result { ABSENCE_PENDING, ABSENCE_POSSIBLE, ABSENCE_REFUSED };

/* Takes the next step of the check. To be called on the leader each time the task is advanced.
 * ABSENCE_REFUSED: sets ERROR_FORBIDDEN with the reason. */
enum absence_result absence_check_advance(struct cluster *c, struct absence_check *s,
                                          struct error *error);

/* probe.c */
#define PROBE_KEY_UNKNOWN                                                                          \
    "No other member knows the key of this member: it was removed from the cluster while it was "  \
    "down, or its state directory is an old copy. To join again, move that directory aside and "   \
    "use a new token"

/* If no leader is known, tries to connect to the next member. To be called once a second while this
 * node doesn't lead. */
void probe_membership(struct cluster *cluster);

/* True: every other member rejected this member's key at the last attempt to connect. */
bool probe_found_key_unknown(struct cluster *cluster);

/* refresh.c */

/* Reads the records again. Returns the number of the read: a new one, or the one after the
 * current one. */
uint64_t refresh_start(struct cluster *cluster);

/* To be called when a write of the member directory has ended. */
void refresh_continue(struct cluster *cluster);

/* reconcile.c */

/* Makes the next change of Raft's configuration, if this node leads and one is due. */
void reconcile(struct cluster *cluster);

/* Forgets the configuration and the records. To be called at each change of leader. */
void reconcile_reset(struct cluster *cluster);

/* True: roles should change, judging by the members that are known to be online. */
bool reconcile_is_due(struct cluster *cluster);

/* Orders a change for a task. False: another change is under way, or this node doesn't lead. */
bool reconcile_order(struct cluster *cluster, enum raft_request_kind kind, uint64_t id);

/* Describes the servers in Raft's configuration for the functions in roles.h. MEMBERS has room
 * for MEMBERS_MAX. */
size_t reconcile_roles(struct cluster *cluster, struct roles_member *members);

/* tasks.c */

/* Starts a task whose state has SIZE bytes, zeroed. It is first advanced in the loop's next
 * turn. NULL: there is no memory; the task ends with ERROR_NO_MEMORY. */
void *task_begin(struct cluster *cluster, struct cluster_task *task, size_t size,
                 void (*advance)(struct task_state *state));

/* Frees the state and calls DONE. The task succeeded if ERROR is NULL or holds no error. */
void task_end(struct task_state *state, const struct error *error);

/* Sets ERROR from the leader's answer to a task's request. Status 200 is no error. */
void task_read_answer(const struct peer_request *request, struct error *error);

/* Advances each task that isn't busy. Ends it if its deadline has passed or the cluster is
 * closing. */
void tasks_advance(struct cluster *cluster);
void tasks_advance_soon(struct cluster *cluster);

/* Advances the tasks at DUE_US (monotonic) or earlier. A task that is advanced too early calls this
 * again. */
void tasks_advance_at(struct cluster *cluster, uint64_t due_us);

#endif
