/* checker.h - what the files with the rules share. Others use check.h. */
#ifndef LBSTATE_TEST_TORTURE_CHECKER_H
#define LBSTATE_TEST_TORTURE_CHECKER_H

#include "test/torture/check.h"
#include "test/torture/timeline.h"

#define DESCRIPTION_SIZE 256

/* Pointers into a history, in an order of their own. */
struct view {
    const struct operation **operations;
    size_t n_operations;
};

struct checker {
    const struct history *history;
    struct view values;    /* Writes that have a value, by value. */
    struct view revisions; /* Applied writes, by key and revision. */
    struct view unknown_deletes;
    unsigned n_keys;
    struct timeline timeline;
    struct check_report *report;
};

void checker_violation(struct checker *c, enum check_rule rule, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The caller frees the view's operations. COMPARE gets pointers to pointers to operations. */
struct view checker_view(const struct history *history,
                         bool (*belongs)(const struct operation *operation),
                         int (*compare)(const void *a, const void *b));
int checker_compare_values(const void *a, const void *b);

/* Both are true only if the client got a success. */
bool checker_is_applied_write(const struct operation *operation);
bool checker_is_read(const struct operation *operation);

/* The write of VALUE, or NULL. */
const struct operation *checker_writer_of(const struct checker *c, uint64_t value);

/* The last applied write of KEY up to REVISION, or NULL. */
const struct operation *checker_last_write(const struct checker *c, unsigned key, int64_t revision);

/* Rule "watch". Fills the timeline. */
void check_watchers(struct checker *c);

/* Rule "transaction". Needs the filled timeline. */
void check_transactions(struct checker *c);

#endif
