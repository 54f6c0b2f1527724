/* control.h - follows the engine's database and changes the engine's timing while it runs.
 *
 * The distribution provides the engine as static libraries. When they are linked into this program,
 * functions of this folder replace some of theirs (README.md). A struct engine_control holds the
 * state of these functions for one node. Other threads use it to pass settings to the engine's
 * thread. */
#ifndef LBSTATE_ENGINE_CONTROL_H
#define LBSTATE_ENGINE_CONTROL_H

#include "engine/extensions/progress.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct engine_control;

/* The name of a node's only database. */
#define ENGINE_DATABASE "db"

/* Receives every change of the node's database. The engine calls the functions on its thread, which
 * also runs Raft, so they must return quickly. Their arguments belong to the engine and are valid
 * only until the function returns. */
struct engine_follower {
    void *data;

    /* An entry of Raft's log changed N_PAGES pages. PAGES holds their new contents one after the
     * other, NUMBERS their page numbers, which begin with 1. The engine answers the client that
     * made the change after this function has returned. False: the follower needs the whole
     * database, so the engine calls LOADED. */
    bool (*changed)(void *data, const unsigned long *numbers, const void *pages, size_t n_pages);

    /* DATABASE is the whole database: the content of its file, followed by its write-ahead log.
     * SIZE counts the bytes of both. False: the follower couldn't load it. */
    bool (*loaded)(void *data, const void *database, size_t size);

    /* Returns the follower's page NUMBER, from 2, which is valid until the next change. NULL: it was
     * never written. May be NULL, together with ALLOWS_DELTAS: the node then can't apply deltas. */
    const void *(*page)(void *data, uint64_t number);

    /* For memory_check.c, which does nothing if these three are NULL. HAS_PAGE is true if PAGE has
     * the checksum of the follower's page NUMBER. DIGEST returns a checksum of its whole database.
     * HAS_DIGEST is true if the database that consists of PAGES and their write-ahead LOG has that
     * checksum; it is called on any thread, and false also if there is no memory. */
    bool (*has_page)(void *data, uint64_t number, const void *page);
    uint64_t (*digest)(void *data);
    bool (*has_digest)(const struct iovec *pages, size_t n_pages, struct iovec log,
                       uint64_t digest);

    /* True: every member can apply entries with deltas (entries.c). */
    bool (*allows_deltas)(void *data);

    /* While IS_HIDDEN, the database is older than before the node's start, and shouldn't be read.
     * May be NULL. */
    void (*hide)(void *data, bool is_hidden);

    /* The follower now has the database after entry INDEX. Called after each change, and at each
     * tick of Raft's clock. May be NULL. */
    void (*applied)(void *data, uint64_t index);

    /* Entry INDEX doesn't fit the database, and the node applies no further ones (misfit.c). 0: a
     * snapshot has replaced that database. May be NULL. */
    void (*misfit)(void *data, uint64_t index);

    /* After a misfit even a leader keeps running, and refuses all writes. For a node without
     * clients only, because it answers queries from its outdated database. */
    bool survives_misfit;
};

/* Creates the state of a node before its engine starts. Copies FOLLOWER. FOLDER_FD is the folder
 * with the node's Raft log. A file there stores the index of the last committed entry, so that a
 * node that starts without a leader shows its committed changes. The caller owns FOLDER_FD and may
 * close it when this returns. NULL: see errno (ENOMEM, or an error of openat()). */
struct engine_control *engine_control_new(int folder_fd, const struct engine_follower *follower);

/* The leader that a node's engine knows, and what the engine knows as the leader. */
struct engine_leader {
    /* An eventfd. The engine makes it readable after each change of leader or term. */
    int changed_fd;
    /* 0: it knows none. The engine sets it before it sends a message that follows from the change,
     * such as its vote or the acknowledgement of a new leader's entry. So a majority whose engines
     * name one leader has acknowledged no entry of a later one. ENGINE_LEADER_UNKNOWN: the engine
     * hasn't set it yet, or doesn't run; ask it. */
    atomic_uint_least64_t id;
    /* Raft's term. The engine sets it before it counts another server's vote in that term. */
    atomic_uint_least64_t term;
    /* Leaders that the engine has known after its first one, also if it doesn't vote. A member that
     * is elected again counts again. */
    atomic_uint_least64_t n_changes;

    atomic_uint_least64_t n_probes_requested; /* Raised by any thread (progress.h). */
    pthread_mutex_t mutex;                    /* Protects the members below. */
    struct engine_progress progress;

    /* Private, and zero at first. */
    uint64_t followed_id;    /* As ID, but never unknown. Only the engine's thread writes it. */
    uint64_t counted_term;   /* Of the last known leader. Only the engine's thread uses it. */
    uint64_t gone_id;        /* See engine_control_note_gone(); 0: the engine has taken it. */
    struct uv_async_s *wake; /* NULL: the engine doesn't run. */
};
#define ENGINE_LEADER_UNKNOWN UINT64_MAX

/* Keeps LEADER up to date while the engine runs. To be called before the engine starts. LEADER must
 * outlive CONTROL. */
void engine_control_watch_leader(struct engine_control *control, struct engine_leader *leader);

/* Tells the engine that the process of member ID has ended. If that is its leader, it stands for
 * election at once (failover.h). A wrong report is harmless. Thread-safe. May be called while no
 * engine runs. */
void engine_control_note_gone(struct engine_leader *leader, uint64_t id);

/* The durations of the writes to Raft's log, each with its flush. */
#define ENGINE_FLUSH_BUCKETS 24
struct engine_flushes {
    uint64_t buckets[ENGINE_FLUSH_BUCKETS]; /* Bucket i: below 2^i us; the last: all longer ones. */
    uint64_t total_us;
};

/* Returns those of all nodes of this process. Thread-safe. */
struct engine_flushes engine_control_flushes(void);

/* To be called after the engine has stopped. CONTROL may be NULL. */
void engine_control_free(struct engine_control *control);

/* Assign CONTROL to the engine that is started between these two calls. Only one engine at a time
 * can be started: engine_control_start_begin() blocks until another thread has called
 * engine_control_start_end(). */
void engine_control_start_begin(struct engine_control *control);
void engine_control_start_end(void);

/* Sets the election timeout that suits a network latency of LATENCY_MS milliseconds. It takes
 * effect at the next tick of Raft's clock. The interval between heartbeats doesn't change: a leader
 * must choose it for the member with the shortest election timeout. Thread-safe. May be called
 * before the engine starts. */
void engine_control_set_latency(struct engine_control *control, unsigned latency_ms);

/* Sets the interval between the heartbeats of an idle leader, in milliseconds. While entries are
 * applied, the leader uses the engine's own, shorter interval. Thread-safe. May be called before
 * the engine starts. */
void engine_control_set_heartbeat(struct engine_control *control, unsigned ms);

/* An entry of Raft's log. */
struct engine_entry {
    uint64_t term;
    uint8_t type;
    struct iovec data;
};

/* What a node has in memory beside its database. All of it is valid during the call only. */
struct engine_contents {
    uint64_t term;       /* The current one. */
    uint64_t index;      /* Of the last entry that the follower has. */
    uint64_t index_term; /* Of that entry. */
    uint64_t configuration_index;
    struct iovec configuration;         /* As of INDEX, in the engine's encoding. */
    const struct engine_entry *entries; /* Those after INDEX. */
    size_t n_entries;
    uint64_t source_id; /* See source.h. */
};

/* Stores the node's whole state, so that its next start needs none of its present files. Called on
 * the engine's thread. CONTENTS is NULL if the memory lacks a part, as while a new copy arrives.
 * False: it failed, and has logged why. */
typedef bool engine_rewrite_cb(void *data, const struct engine_contents *contents);

/* Makes the node call REWRITE a second after its files are gone, or after a request. Then the process
 * ends with status 75. After a failure the node goes on, and tries again every 10 s. A node that
 * stops meanwhile calls REWRITE at once. To be called before the engine starts. */
void engine_control_on_rewrite(struct engine_control *control, engine_rewrite_cb *rewrite,
                               void *data);

/* These three are thread-safe. The second one looks only at files that the engine has open. */
void engine_control_request_rewrite(struct engine_control *control);
bool engine_control_files_are_gone(const struct engine_control *control);
bool engine_control_has_failed_rewrite(const struct engine_control *control);

/* True: PATH, relative to FOLDER_FD, is the node's file of flushed.h. Thread-safe. */
bool engine_control_uses_file(const struct engine_control *control, int folder_fd,
                              const char *path);

/* Returns the member of source.h; 0: there is none. The second function forgets it, if it is still
 * ID. Thread-safe. */
uint64_t engine_control_source(const struct engine_control *control);
void engine_control_forget_source(struct engine_control *control, uint64_t id);

/* Makes the node store a snapshot as soon as it has applied an entry that its last one lacks.
 * Thread-safe. */
void engine_control_request_snapshot(struct engine_control *control);

/* While IS_WITHHELD, a leader sends no snapshot: a member that needs one waits. Thread-safe. */
void engine_control_withhold_snapshot(struct engine_control *control, bool is_withheld);

/* True: the engine has started from a snapshot without a checksum. To be called after its start. */
bool engine_control_started_unchecked(const struct engine_control *control);

/* Makes a leader tell its followers of each commit at once, for the next ENGINE_ANNOUNCE_MS.
 * Thread-safe. */
#define ENGINE_ANNOUNCE_MS 1500
void engine_control_announce_commits(struct engine_control *control);

#endif
