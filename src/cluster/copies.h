/* copies.h - members vouch for their copies of the database (doc/how-to/damage.md).
 *
 * Each member compares its copy with the others' after its start, and then regularly. It judges only
 * itself: so no member depends on the leader, whose copy may be the damaged one. All functions are
 * called on the loop. */
#ifndef LBSTATE_CLUSTER_COPIES_H
#define LBSTATE_CLUSTER_COPIES_H

#include "cluster/cluster.h"
#include "cluster/copy_status.h"
#include "node/set_aside.h"

#define COPIES_COMPARE_S 10  /* Between two comparisons. */
#define COPIES_CHECK_S   600 /* Between two checks of a member's own copy. */

#define COPIES_DAMAGE_SIZE 256

/* What a member's check of its own copy has found. */
struct copy_findings {
    char damage[COPIES_DAMAGE_SIZE];     /* "": none. */
    char unchecked[COPIES_DAMAGE_SIZE];  /* Why the check has no result; "": it has one. */
    char malformed[COPIES_DAMAGE_SIZE];  /* What SQLite finds wrong in intact pages; "": nothing. */
    char set_aside[SET_ASIDE_NAME_SIZE]; /* The newest folder with an earlier copy; "": none. */
};

struct cluster_comparison {
    struct cluster_task task;
    /* Set by the caller. */
    bool checks;       /* Each member also checks its own memory, files and structure. */
    unsigned extra_ms; /* The members have so much longer for their checks. */
    uint64_t begin_us; /* Monotonic; 0: at once. */

    /* Read-only in DONE, after success. One copy for each member, or for a standalone node. */
    uint64_t index; /* The copies were compared as of this entry of the log. */
    bool has_majority;
    size_t n_voters;
    size_t n_copies;
    struct copy copies[MEMBERS_MAX];
    struct copy_findings findings[MEMBERS_MAX];
};

/* Compares the copies of all members. Needs no leader. A member that differs, or doesn't answer, is
 * no error. ERROR_TIMEOUT, ERROR_CANCELED, ERROR_NO_MEMORY. */
void cluster_compare_copies(struct cluster *cluster, struct cluster_comparison *comparison);

/* A member's question in a comparison (doc/development/cluster-protocol.md). */
struct cluster_copy_question {
    struct cluster_task task;
    /* Set by the caller. */
    uint64_t sender_id;
    const char *body;
    size_t body_size;

    struct buffer answer; /* JSON, in DONE. The caller closes it. */
};

/* ERROR_INVALID: the body doesn't decode. ERROR_TIMEOUT, ERROR_CANCELED, ERROR_NO_MEMORY. */
void cluster_answer_for_copy(struct cluster *cluster, struct cluster_copy_question *question);

/* Starts the comparison or the check that is due. To be called once a second, also on a standalone
 * node. */
void cluster_watch_copy(struct cluster *cluster);

/* Sets this member's copy aside on an administrator's request, by on_damaged() of its host.
 * ERROR_CONFLICT: this member leads, or has no copy. ERROR_UNAVAILABLE: no member does. */
MUST_CHECK int cluster_replace_copy(struct cluster *cluster, struct error *error);

/* Notes that this node's files are damaged or gone, without waiting for the next check. */
void cluster_note_lost_files(struct cluster *cluster);

/* What is wrong with this member's copy now. */
enum copy_trouble cluster_copy_trouble(struct cluster *cluster);

/* True: since this member's start, a majority has had a copy that equals its own. */
bool cluster_copy_is_confirmed(const struct cluster *cluster);

/* True: the state directory had a folder with an earlier copy at the last check. */
bool cluster_has_copy_set_aside(const struct cluster *cluster);

#endif
