/* copy_status.h - decides which copies of the database are right. Pure functions. */
#ifndef LBSTATE_CLUSTER_COPY_STATUS_H
#define LBSTATE_CLUSTER_COPY_STATUS_H

#include "db/replica.h"

enum copy_status {
    COPY_EQUAL,    /* To the majority's. */
    COPY_DIFFERS,  /* From the majority's, or can't apply an entry that the majority has applied. */
    COPY_DISPUTED, /* No majority agrees, and some copies differ. */
    COPY_UNCONFIRMED, /* Too few copies were compared, and they are equal. */
    COPY_MISFIT,      /* Can't apply an entry, and no majority has applied it. */
    COPY_BEHIND,      /* Has no digest for the entry. */
    COPY_NONE,        /* A spare. */
    COPY_SILENT,
    COPY_OUTDATED, /* The member's program can't compare. */
};

enum copy_answer { COPY_NOT_ASKED, COPY_NO_ANSWER, COPY_NO_ROUTE, COPY_REPORTED };

/* One member's part in a comparison. */
struct copy {
    uint64_t id;
    /* The member from whose snapshot it has its copy, which no other copy has confirmed; 0: none. */
    uint64_t source_id;
    bool votes;
    enum copy_answer answer;
    struct db_replica_report report; /* Zeros unless COPY_REPORTED. */
    enum copy_status verdict;        /* Set by copy_status_judge(). */
};

/* Judges COPIES, whose digests are those after entry INDEX. N_VOTERS counts all voters. A majority
 * is a group of equal copies that has more than half of the voters, and more members than any group
 * that contradicts it. So a sole voter doesn't overrule one stand-by. Against such a group, a copy
 * and its source count as one. True: there is a majority. */
bool copy_status_judge(struct copy *copies, size_t n_copies, size_t n_voters, uint64_t index);

/* True: the majority of the judged COPIES stays one, whatever the silent members answer. */
bool copy_status_is_final(const struct copy *copies, size_t n_copies);

/* True: OWN, one of COPIES, no longer rests on the word of its source. Either a copy of another
 * origin equals it, or all copies do. */
bool copy_status_is_witnessed(const struct copy *copies, size_t n_copies, const struct copy *own);

/* True: COPY has a digest that counts. */
bool copy_status_can_compare(const struct copy *copy);

/* Returns a newer entry than INDEX at which more of COPIES can be compared; 0: there is none. */
uint64_t copy_status_choose_index(const struct copy *copies, size_t n_copies, uint64_t index);

/* Returns the word for VERDICT in responses. */
const char *copy_status_name(enum copy_status verdict);

#endif
