/* problem_list.h - the problems of a cluster, as the status and the metrics show them. Pure
 * functions. */
#ifndef LBSTATE_STATUS_PROBLEM_LIST_H
#define LBSTATE_STATUS_PROBLEM_LIST_H

#include "status/facts.h"

#define PROBLEMS_LISTED_MAX 100 /* Of each severity. */

struct problem_text {
    const char *code; /* "": the sender of a lease has named none. */
    const char *topic;
    const char *cause; /* Each is a sentence without its period. */
    const char *remedy;
    const char *backend; /* The address of the one that CAUSE names. NULL or "": none. */
};

/* All addresses and members that have the same cause share one. */
struct traffic_problem {
    struct problem_text text;
    const char *members[MEMBERS_MAX]; /* Those on which it was found; maybe none. */
    size_t n_members;
    const char *holders[MEMBERS_MAX]; /* It concerns all addresses that these have on links. */
    size_t n_holders;
    int64_t n_addresses;
    struct held_address *places; /* The first of them. */
    size_t n_places;
    int64_t since_s; /* Since 1970. 0: problem_memory_date() has given none. */

    /* Private. */
    uint64_t *place_members; /* For each place. Bit I stands for MEMBERS[I]. */
    uint64_t last_members;   /* Those added since problem_list_add() last returned the problem. */
    size_t places_capacity;
    int64_t n_more_held;  /* What leases count beyond their findings: the sum of the holders, */
    int64_t n_more_other; /* and the most of any other member. */
};

struct problem_list {
    struct traffic_problem *listed[PROBLEMS_LISTED_MAX];
    size_t n_listed;
    int64_t n_omitted;
};

struct traffic_problems {
    struct problem_list lists[PROBLEM_SEVERITIES];
    int64_t n_unheld;  /* Addresses without a working holder. */
    int64_t n_unknown; /* Addresses of whose holder nothing is known. */
};

/* Gets the problem of LIST that has the cause and the remedy of TEXT, or adds one in ARENA. It copies
 * these two, and borrows the names. *RET_PROBLEM is NULL if LIST is full. False: out of memory. */
MUST_CHECK bool problem_list_add(struct problem_list *list, struct problem_text text,
                                 struct arena *arena, struct traffic_problem **ret_problem);

/* PROBLEM lists NAME, which is borrowed, only once. The places that follow get that member, until
 * problem_list_add() returns PROBLEM again. */
void problem_add_member(struct traffic_problem *problem, const char *name);

/* Does nothing if PROBLEM has the holder NAME, which is borrowed. */
void problem_add_holder(struct traffic_problem *problem, const char *name);

/* Appends PLACE, whose texts are borrowed. False: out of memory. */
MUST_CHECK bool problem_add_place(struct traffic_problem *problem, const struct held_address *place,
                                  struct arena *arena);

/* Like problem_add_place() for the place INDEX, which PROBLEM has already: it only gets more members. */
void problem_repeat_place(struct traffic_problem *problem, size_t index);

/* Fills NAMES with the members on which PROBLEM was found for its place INDEX. Returns their number. */
size_t problem_get_place_members(const struct traffic_problem *problem, size_t index,
                                 const char *names[MEMBERS_MAX]);

bool problem_has_backend(const struct traffic_problem *problem);

/* "": PROBLEM concerns no member. */
const char *problem_first_member(const struct traffic_problem *problem);

/* Returns the severity of the worst problem. PROBLEM_WARNING: clients are served. */
enum problem_severity problems_verdict(const struct traffic_problems *problems);

/* Sets the verdict and the problems of STATUS, which borrows from PROBLEMS and uses ROWS. */
void problems_show(struct traffic_problems *problems,
                   struct status_problem rows[PROBLEM_SEVERITIES * PROBLEMS_LISTED_MAX],
                   struct traffic_status *status);

const char *problem_severity_name(enum problem_severity severity);

#endif
