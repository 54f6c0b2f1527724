/* check.h - the rules that a history of a torture run has to keep.
 *
 * They know nothing of the cluster: they judge what clients asked for and were told. */
#ifndef LBSTATE_TEST_TORTURE_CHECK_H
#define LBSTATE_TEST_TORTURE_CHECK_H

#include "test/torture/history.h"

enum check_rule {
    CHECK_RECORD,    /* Each record is linearizable: nothing lost, nothing applied twice. */
    CHECK_ORIGIN,    /* What is read was written, by a request that wasn't refused. */
    CHECK_REVISION,  /* Every change has a revision, and no other change has it. */
    CHECK_ORDER,     /* Revisions follow real time, over all records. */
    CHECK_MONOTONIC, /* Local reads of a node never go back. */
    CHECK_SNAPSHOT,  /* A read shows what its revision holds; also one of an earlier state. */
    CHECK_CONVERGED, /* All nodes end with the same records. */
    CHECK_WATCH,     /* Watchers get each change once and in order, and end with the records. */
    CHECK_TRANSACTION, /* A transaction is applied whole, once and under one revision, or not at all. */
    CHECK_ANSWER,      /* No client is told of an error. */
    CHECK_COMPLETE, /* The checker could decide, and each value was written once. */
    CHECK_RULES
};

/* A write whose client gave up takes effect within this time, or never: the daemons give up
 * 30 s after they got it, and what they had begun by then is decided by the next election. Without
 * a bound every such write would have to be considered to the end of the history. */
#define CHECK_UNKNOWN_US INT64_C(60000000)

/* A watcher may be told to start again only if it is at least this many changes behind. The change
 * log has at least 4 MiB, and a change of ours takes less than 2 KiB of it. */
#define CHECK_LOG_CHANGES 2048

#define CHECK_TEXT_SIZE      1024
#define CHECK_VIOLATIONS_MAX 20 /* Kept of each rule; all are counted. */

struct check_violation {
    enum check_rule rule;
    char text[CHECK_TEXT_SIZE]; /* For people. */
};

/* How much the rules "watch" and "transaction" had to judge. */
enum check_count {
    COUNT_WRITES,         /* Acknowledged; each operation of a transaction counts. */
    COUNT_WATCHED_WRITES, /* Of those: compared with what a watcher got. */
    COUNT_WATCHED_READS,
    COUNT_CHANGES, /* Lines of all watchers. */
    COUNT_RESUMED, /* Streams that began after a revision. */
    COUNT_RESETS,
    COUNT_GONE,
    COUNT_APPLIED,         /* This and the following count transactions. */
    COUNT_APPLIED_UNKNOWN, /* Only a watcher saw that they were applied. */
    COUNT_REFUSED,
    COUNT_DRY_RUNS,
    COUNT_REPEATED,
    CHECK_COUNTS
};

struct check_report {
    struct check_violation violations[CHECK_RULES * CHECK_VIOLATIONS_MAX];
    size_t n_kept;
    size_t n_violations[CHECK_RULES];
    size_t counts[CHECK_COUNTS];
};

/* "record", "origin", ... */
const char *check_rule_name(enum check_rule rule);

/* Leaves in HISTORY, which is judged, the writes that may still take effect at NOW_US. What happens
 * from then on can be added and judged by itself if no record is there at that time. */
void check_begin_window(struct history *history, int64_t now_us);

/* True if all rules hold. RET_REPORT is big: not for a small stack. */
bool check_history(const struct history *history, struct check_report *ret_report);

/* One line a violation. */
void check_print(FILE *file, const struct check_report *report);

#endif
