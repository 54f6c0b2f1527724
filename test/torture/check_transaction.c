/* check_transaction.c - rule "transaction".
 *
 * The operations of a transaction are also judged one by one: rule "record" checks their
 * preconditions. This rule checks that they happen together. */
#include "test/torture/checker.h"

#include <inttypes.h>
#include <stdlib.h>

static bool is_in_transaction(const struct operation *o)
{
    return o->transaction != 0;
}

static int compare_transactions(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->transaction > y->transaction) - (x->transaction < y->transaction);
}

static void wrong(struct checker *c, const struct operation *o, const char *reason,
                  int64_t revision)
{
    char text[DESCRIPTION_SIZE];

    history_describe(o, text, sizeof text);
    checker_violation(c, CHECK_TRANSACTION, "%s: %s %" PRId64, text, reason, revision);
}

/* The revision that the client of WRITE was told, or else the one under which watchers got it; 0: none. */
static int64_t revision_of(const struct checker *c, const struct operation *write)
{
    return write->outcome == HISTORY_OK ? write->revision
                                        : c->timeline.revisions[write - c->history->operations];
}

/* Watchers got all writes of TRANSACTION under REVISION, and nothing else. */
static void check_whole(struct checker *c, const struct view *transaction, int64_t revision)
{
    const uint64_t *before = timeline_get(&c->timeline, revision - 1);
    const uint64_t *after = timeline_get(&c->timeline, revision);
    uint64_t written = 0; /* A bit for each key. */

    for (size_t i = 0; i < transaction->n_operations; i++) {
        const struct operation *o = transaction->operations[i];

        if (history_is_write(o->kind) && o->outcome != HISTORY_FAILED) {
            written |= UINT64_C(1) << o->key;
            if (!timeline_agrees(&c->timeline, o, revision)) {
                wrong(c, o, "watchers didn't get this part under revision", revision);
            }
        }
    }
    for (unsigned key = 0; before != NULL && after != NULL && key < c->n_keys; key++) {
        if ((written >> key & 1) == 0 && before[key] != after[key]) {
            wrong(c, transaction->operations[0],
                  "a record outside the transaction changed under revision", revision);
        }
    }
}

static void check_transaction(struct checker *c, const struct view *transaction)
{
    const struct operation *first = transaction->operations[0];
    const struct operation *applied = NULL;
    size_t *counts = c->report->counts;
    bool refused = false;

    for (size_t i = 0; i < transaction->n_operations; i++) {
        const struct operation *o = transaction->operations[i];

        refused = refused || o->outcome == HISTORY_REFUSED;
        if (history_is_write(o->kind) && revision_of(c, o) != 0) {
            applied = o;
        }
    }
    counts[COUNT_REFUSED] += refused;
    counts[COUNT_DRY_RUNS] += first->dry_run && first->status != 0;
    if (applied == NULL) {
        return;
    }
    counts[applied->outcome == HISTORY_OK ? COUNT_APPLIED : COUNT_APPLIED_UNKNOWN]++;
    check_whole(c, transaction, revision_of(c, applied));
    if (applied->repeated_revision != 0) {
        counts[COUNT_REPEATED]++;
        if (applied->repeated_revision != applied->revision) {
            wrong(c, applied, "sent again with its key, it got revision",
                  applied->repeated_revision);
        }
    }
}

static bool is_from_transaction(const struct checker *c, uint64_t value)
{
    const struct operation *writer = checker_writer_of(c, value);

    return writer != NULL && is_in_transaction(writer);
}

static void check_read(struct checker *c, const struct operation *read)
{
    const struct operation *writer = checker_writer_of(c, read->value);
    const uint64_t *values = read->revision > 0 ? timeline_get(&c->timeline, read->revision) : NULL;

    if (writer != NULL && is_in_transaction(writer) &&
        (writer->outcome == HISTORY_REFUSED || writer->outcome == HISTORY_FAILED)) {
        wrong(c, read, "that is a trace of a refused transaction or a dry run:",
              (int64_t)writer->transaction);
    } else if (values != NULL && values[read->key] != read->value &&
               (is_from_transaction(c, read->value) || is_from_transaction(c, values[read->key]))) {
        wrong(c, read,
              "it lacks a part of a transaction, or has one that doesn't belong to revision",
              read->revision);
    }
}

void check_transactions(struct checker *c)
{
    struct view all = checker_view(c->history, is_in_transaction, compare_transactions);

    for (size_t i = 0; i < all.n_operations;) {
        struct view one = {.operations = &all.operations[i]};

        while (i < all.n_operations &&
               all.operations[i]->transaction == one.operations[0]->transaction) {
            one.n_operations++;
            i++;
        }
        check_transaction(c, &one);
    }
    free(all.operations);
    for (size_t i = 0; i < c->history->n_operations; i++) {
        if (checker_is_read(&c->history->operations[i])) {
            check_read(c, &c->history->operations[i]);
        }
    }
}
