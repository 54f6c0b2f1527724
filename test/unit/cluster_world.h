/* cluster_world.h - one member's part in the cluster (src/cluster), on simulated time.
 *
 * The member under test is n1, with the id 1. The engine, the store, the other members and the clock
 * are stand-ins: a second passes when the test says so, and each member answers as the test wants.
 * The heartbeat's timer fires by world_pass(). */
#ifndef LBSTATE_TEST_UNIT_CLUSTER_WORLD_H
#define LBSTATE_TEST_UNIT_CLUSTER_WORLD_H

#include "cluster/cluster.h"

#define WORLD_MEMBERS_MAX  8
#define WORLD_ORDERS_MAX   64
#define WORLD_REQUESTS_MAX 256

/* ANSWER_NONE: not before the request's deadline. ANSWER_HELD: not before the test changes it.
 * ANSWER_BROKEN: the connection breaks. ANSWER_AT_CLOSE: a good one, which has arrived just before
 * the cluster closes its parts, and is reported afterwards. */
enum world_answer {
    ANSWER_GOOD,
    ANSWER_NONE,
    ANSWER_HELD,
    ANSWER_REFUSED,
    ANSWER_BROKEN,
    ANSWER_AT_CLOSE,
    ANSWER_AS_SET
};

/* How a member answers other members. */
struct world_peer {
    enum world_answer answer;
    unsigned status;  /* ANSWER_AS_SET. */
    const char *body; /* ANSWER_AS_SET. */
    /* ANSWER_GOOD. */
    bool disk_full;
    unsigned latency_ms;  /* 0: as on a fast network. */
    bool is_old;          /* Of a version that doesn't tell about these two. */
    bool engine_is_off;   /* It joins, and isn't ready yet. */
    int64_t skew_ms;      /* Of its clock. */
    unsigned travel_ms;   /* A request takes that long, and its answer too. */
    uint64_t follows;     /* Whom its engine names as leader. */
    uint64_t rtt_us;      /* Of the way to it, as the kernel measures it. */
    bool is_cut_off;      /* There is no link to it. */
    const char *failure;  /* Why the last one couldn't be made; NULL: it could. */
    bool turns_away;      /* It doesn't know this member's key. */
    const char *at;       /* An address at which it is found by whoever looks there. */
    const char *revision; /* Of its own copy of the records; NULL: it doesn't say. */
    bool was_stalled;     /* It says that the previous leader found it stalled. */

    /* In Raft. */
    bool is_mute;       /* Its responses don't arrive. */
    bool is_frozen;     /* It responds, but stores nothing. */
    uint64_t n_lacking; /* It stays this number of entries behind. */
    uint64_t stored_index;

    bool is_told_stalled;   /* By the last heartbeat. */
    unsigned n_heartbeats;  /* That it got. */
    unsigned n_directories; /* With how many of them came the directory. */
    unsigned n_questions;   /* Whom it follows. */
    bool is_told_to_vote;   /* By the last heartbeat. */
    unsigned n_asked;       /* Requests besides these. */
    char asked[256];        /* "METHOD TARGET BODY" of the last of them. */
};

struct world_record {
    bool evacuated;
    bool client_only;
    bool removed;
    const char *address;        /* NULL: 127.0.0.ID:8443. */
    const char *failure_domain; /* NULL: "default". */
};

struct world {
    uv_loop_t loop;
    struct cluster *cluster;
    struct state_dir *state_dir;
    struct directory_holder *directory;
    uint64_t now_us;
    uint64_t wall_ms;
    uint64_t free_size; /* Of the own disk. */
    bool was_removed;
    uint64_t term;         /* Of the own engine. */
    unsigned latency_ms;   /* What the own engine was told, */
    unsigned heartbeat_ms; /* and this. */

    /* The endpoint. */
    char listening[MEMBER_ADDRESS_MAX + 1];
    const char *unusable;        /* An address that can't be listened on. */
    uint8_t shown_pin[PIN_SIZE]; /* Of the last key that it was given. */
    int64_t known_revision;      /* Of the directory that it was told of last. */

    /* By id; 1 is what this member asks of itself when it leads. */
    struct world_peer peers[WORLD_MEMBERS_MAX + 1];
    struct world_record records[WORLD_MEMBERS_MAX + 1];
    size_t n_members;
    int64_t revision; /* Of the records. */
    const char *max_voters;
    const char *max_standbys;      /* NULL: not set. */
    const char *offline_threshold; /* NULL: not set. */
    bool hold_store;   /* What the store was asked is done, and isn't answered before this ends. */
    int store_error;   /* What changes of the records end with. */
    int read_error;    /* What reads of the records end with. */
    bool store_leads;  /* Whether it was told that it may write. */
    int n_updates_due; /* The program's schema version minus that of the database. */
    char awaited[256]; /* From store_set_reports(). */
    uint64_t left_s;   /* The same. */
    uint64_t permitted_id; /* From store_update_schema(). */
    bool update_has_failed;

    /* Raft. An order is carried out at once, or stays in ORDER while HOLD_ORDERS is set, until its
     * time is up. */
    struct raft_server servers[WORLD_MEMBERS_MAX];
    size_t n_servers;
    uint64_t leader_id;
    struct engine_progress progress;
    bool engine_hangs; /* It takes no samples. */
    bool hold_orders;
    struct raft_request *order;
    char orders[512]; /* All so far: "n3=S n2=V", "n2 leads", "-n3", "+n4". */
};

/* A cluster of N_MEMBERS that all vote (three of them at most), and n1 leads. None: a server that
 * stands alone. */
void world_open(struct world *w, size_t n_members);

/* The same with a timing of elections that a setting fixes. */
void world_open_fixed(struct world *w, size_t n_members, unsigned latency_ms);

/* Fails the test if a handle stays on the loop. */
void world_close(struct world *w);

/* Until nothing is left to do at this moment. */
void world_settle(struct world *w);

/* MS go by, with all that comes due. */
void world_pass(struct world *w, unsigned ms);

/* MS go by, and each timer is put off by as much. */
void world_leap(struct world *w, uint64_t ms);

/* The engine says who leads; 0: nobody. */
void world_set_leader(struct world *w, uint64_t leader_id);

/* The records changed: the cluster is told. */
void world_change_records(struct world *w);

/* Ends the order that was held: carried out, unless CODE is an error. */
void world_end_order(struct world *w, int code);

/* "VVSB", by id. */
const char *world_roles(const struct world *w);

/* How often MESSAGE was logged since the world was opened. */
unsigned world_count_logged(const char *message);

/* A task of the cluster that was begun. */
struct world_task {
    struct cluster_task task;
    unsigned n_done;
};
void world_begin(struct world *w, struct world_task *task,
                 void (*start)(struct cluster *cluster, struct cluster_task *task),
                 const char *name);

#endif
