/* faults.h - breaks a cluster by chance, and mends it.
 *
 * A minority of the nodes is broken at a time, but by "all9", "blackout" and "mixed". What isn't as it should be is told on
 * standard output; the run goes on if the cluster does. */
#ifndef LBSTATE_TEST_TORTURE_FAULTS_H
#define LBSTATE_TEST_TORTURE_FAULTS_H

#include "test/torture/client.h"
#include "test/torture/deaths.h"
#include "test/torture/others.h"

#include <stdatomic.h>

#define FAULTS_NAMES                                                                               \
    "kill9,crash,term,restart,stop,isolate,partition,delay,loss,fill,evacuate,query,replace,lag,"  \
    "power,blackout,freeze,oneway-out,oneway-in,mixed,late,flip,unresolve,memory,delete"

/* From a fault until the next one, so that what it leaves behind counts, too. */
struct faults_span {
    const char *name;
    bool of_leader; /* The node that led was among those that were broken. */
    bool with_down; /* Another one was down meanwhile. */
    int64_t begin_us;
    int64_t end_us;
};

/* What has come of the faults of damage. */
enum faults_effect {
    EFFECT_REPORTED, /* By verify. */
    EFFECT_NEW_COPY,
    EFFECT_COMMAND, /* This and the following are an administrator's work. */
    EFFECT_MOVE,
    EFFECT_FETCH,
    EFFECT_JOIN,
    EFFECT_RECOVERY,
    EFFECT_BACKUP,
    FAULTS_EFFECTS
};

struct faults {
    struct nodes *nodes;
    struct client_plan *plan;
    struct deaths deaths;
    struct others others;
    struct rng rng;
    unsigned calm_ms;      /* The longest pause between two faults. */
    unsigned kinds;        /* A bit each; those that this machine can't do are taken out. */
    unsigned lag_entries;  /* For "lag": what a node is to lack. */
    unsigned leader_kills; /* Still due, instead of faults by chance. */
    unsigned n_voters;     /* When nothing is broken. */
    unsigned n_refused;    /* Evacuations that the cluster refused. */
    unsigned n_impossible; /* Kinds that this machine can't do. */
    unsigned n_wrong;      /* What was told. */
    unsigned n_effects[FAULTS_EFFECTS];
    struct faults_span *spans;
    size_t n_spans;
    atomic_bool ended; /* Set from outside: no more faults than the one under way. */
};

/* LIST: names of FAULTS_NAMES and "all9" (kill -9 of all nodes at once) with commas between
 * them, or "none". -1: one is unknown. */
int faults_init(struct faults *faults, struct client_plan *plan, const char *list);

/* True: a chosen fault has FLAG (fault_kinds.h). */
bool faults_have(const struct faults *faults, unsigned flag);

/* To be called once the nodes serve. */
int faults_open(struct faults *faults);
void faults_close(struct faults *faults);

/* Breaks and mends until END_US, until the clients have noted N_OPERATIONS, or until no kill of a
 * leader is due any more. The first fault of a run is made even after that. -1: a node didn't come
 * back, or a script failed. */
int faults_run(struct faults *faults, int64_t end_us, size_t n_operations);

#endif
