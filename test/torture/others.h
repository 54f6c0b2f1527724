/* others.h - records that no client changes: a large database, and a place where damage stays.
 *
 * Faults of damage write a number into the config of some. All else in them is constant. */
#ifndef LBSTATE_TEST_TORTURE_OTHERS_H
#define LBSTATE_TEST_TORTURE_OTHERS_H

#include "test/torture/nodes.h"

#include <jansson.h>

#define OTHERS_MAX         100000
#define OTHERS_JUDGED_MAX  100 /* The first ones of the list. */
#define OTHERS_NETWORK     "torture-others"
#define OTHERS_DESCRIPTION "one of many"
#define OTHERS_TARGET      "10.10.20.2" /* The address of each record's backend. */

/* Only the main thread changes it. Any thread may call others_read(). */
struct others {
    struct nodes *nodes;
    json_t *originals; /* The judged records. */
    unsigned n_judged;
    int64_t last_number;
    int64_t unanswered[OTHERS_JUDGED_MAX]; /* The number of a write that may still arrive, or 0. */
    atomic_int_fast64_t acknowledged[OTHERS_JUDGED_MAX];
};

/* What is wrong with a list of the records; the worst comes last. */
enum others_finding {
    OTHERS_RIGHT,
    OTHERS_UNAVAILABLE, /* No answer, or 503. */
    OTHERS_OLD,         /* An acknowledged write is missing. */
    OTHERS_INCOMPLETE,  /* Records are missing, or their network is. */
    OTHERS_SUSPECT,     /* The suspected record is wrong, and no other. */
    OTHERS_UNREADABLE,  /* An error, or no JSON. */
    OTHERS_WRONG,
};

/* Creates COUNT load balancers in a network of their own, unless they are there. To be called after
 * client_prepare(), which makes the uplink. -1: node 1 refused one, which is printed. */
int others_create(struct others *others, struct nodes *nodes, unsigned count);

/* Takes a zeroed struct, too. */
void others_close(struct others *others);

/* The listen address of judged record I. */
const char *others_address(const struct others *others, unsigned i);

/* Writes to judged record I through node K, which must read the record to do so. False: the write
 * isn't acknowledged within TIMEOUT_MS. */
bool others_write(struct others *others, unsigned i, unsigned k, int timeout_ms);

/* Lists the judged records through node K, or from its own copy. SUSPECT is the index of one, or any
 * larger number. Other wrong records are printed. */
enum others_finding others_read(const struct others *others, unsigned k, bool is_local,
                                unsigned suspect, int timeout_ms);

/* A predicate for a node. */
const char *others_describe(enum others_finding finding);

#endif
