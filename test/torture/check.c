#include "test/torture/check.h"

#include "test/torture/check_record.h"
#include "test/torture/checker.h"
#include "test/torture/nodes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define STATES_SIZE 512

static const char *const rule_names[CHECK_RULES] = {
    [CHECK_RECORD] = "record",           [CHECK_ORIGIN] = "origin",
    [CHECK_REVISION] = "revision",       [CHECK_ORDER] = "order",
    [CHECK_MONOTONIC] = "monotonic",     [CHECK_SNAPSHOT] = "snapshot",
    [CHECK_CONVERGED] = "converged",     [CHECK_ANSWER] = "answer",
    [CHECK_COMPLETE] = "complete",       [CHECK_WATCH] = "watch",
    [CHECK_TRANSACTION] = "transaction",
};

const char *check_rule_name(enum check_rule rule)
{
    return rule_names[rule];
}

static bool writes_value(const struct operation *o)
{
    return history_has_value(o->kind);
}

static int compare_revisions(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->revision > y->revision) - (x->revision < y->revision);
}

static int compare_keys_and_revisions(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return x->key != y->key ? (x->key > y->key) - (x->key < y->key) : compare_revisions(a, b);
}

static int compare_invoked(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->invoked_us > y->invoked_us) - (x->invoked_us < y->invoked_us);
}

static int compare_returned(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->returned_us > y->returned_us) - (x->returned_us < y->returned_us);
}

/* -- Rules ------------------------------------------------------------------ */

static void check_values_once(struct checker *c)
{
    for (size_t i = 0; i < c->values.n_operations; i++) {
        const struct operation *o = c->values.operations[i];

        if (o->value == HISTORY_ABSENT || o->value == HISTORY_FOREIGN) {
            checker_violation(c, CHECK_COMPLETE,
                              "a write has a value that stands for something else");
        } else if (i > 0 && c->values.operations[i - 1]->value == o->value) {
            checker_violation(c, CHECK_COMPLETE, "two writes have the value %" PRIu64, o->value);
        }
    }
}

static void check_origin(struct checker *c)
{
    for (size_t i = 0; i < c->history->n_operations; i++) {
        const struct operation *o = &c->history->operations[i];
        const struct operation *writer;
        const char *wrong = NULL;
        char text[DESCRIPTION_SIZE];

        if (!checker_is_read(o) || o->value == HISTORY_ABSENT) {
            continue;
        }
        writer = checker_writer_of(c, o->value);
        if (writer == NULL) {
            wrong = "nobody wrote that";
        } else if (writer->key != o->key) {
            wrong = "it was written to another record";
        } else if (writer->outcome == HISTORY_REFUSED || writer->outcome == HISTORY_FAILED) {
            wrong = "its writer was told that it is not applied";
        } else if (writer->invoked_us > o->returned_us) {
            wrong = "it was written later";
        }
        if (wrong != NULL) {
            history_describe(o, text, sizeof text);
            checker_violation(c, CHECK_ORIGIN, "%s: %s", text, wrong);
        }
    }
}

static void check_revisions(struct checker *c)
{
    struct view all = checker_view(c->history, checker_is_applied_write, compare_revisions);
    char text[DESCRIPTION_SIZE];
    char other[DESCRIPTION_SIZE];

    for (size_t i = 0; i < all.n_operations; i++) {
        const struct operation *o = all.operations[i];

        if (o->revision <= 0) {
            history_describe(o, text, sizeof text);
            checker_violation(c, CHECK_REVISION, "%s: it was told no revision", text);
        } else if (i > 0 && all.operations[i - 1]->revision == o->revision &&
                   (o->transaction == 0 || o->transaction != all.operations[i - 1]->transaction)) {
            history_describe(o, text, sizeof text);
            history_describe(all.operations[i - 1], other, sizeof other);
            checker_violation(c, CHECK_REVISION, "%s, and %s: one revision for two changes", text,
                              other);
        }
    }
    free(all.operations);
}

static bool has_revision(const struct operation *o)
{
    return (checker_is_applied_write(o) || checker_is_read(o)) && o->revision > 0;
}

static void went_back(struct checker *c, enum check_rule rule, const struct operation *o,
                      const struct operation *before)
{
    char text[DESCRIPTION_SIZE];
    char other[DESCRIPTION_SIZE];

    history_describe(o, text, sizeof text);
    history_describe(before, other, sizeof other);
    checker_violation(c, rule, "%s: but before it was invoked, this had its answer: %s", text,
                      other);
}

/* Goes through invocations and keeps, of all that had returned before, the one with the
 * highest revision. */
static void check_order(struct checker *c)
{
    struct view invoked = checker_view(c->history, has_revision, compare_invoked);
    struct view returned = checker_view(c->history, has_revision, compare_returned);
    const struct operation *highest = NULL;
    size_t n_returned = 0;

    for (size_t i = 0; i < invoked.n_operations; i++) {
        const struct operation *o = invoked.operations[i];

        while (n_returned < returned.n_operations &&
               returned.operations[n_returned]->returned_us < o->invoked_us) {
            const struct operation *r = returned.operations[n_returned++];

            if (highest == NULL || r->revision > highest->revision) {
                highest = r;
            }
        }
        if (highest == NULL || o->kind == HISTORY_LOCAL || o->revision > highest->revision ||
            (o->revision == highest->revision && !history_is_write(o->kind))) {
            continue;
        }
        went_back(c, CHECK_ORDER, o, highest);
    }
    free(invoked.operations);
    free(returned.operations);
}

static bool is_local_read(const struct operation *o)
{
    return o->kind == HISTORY_LOCAL && has_revision(o);
}

/* As check_order(), for the local reads of each node. */
static void check_monotonic(struct checker *c)
{
    struct view invoked = checker_view(c->history, is_local_read, compare_invoked);
    struct view returned = checker_view(c->history, is_local_read, compare_returned);
    const struct operation *highest[NODES_MAX] = {NULL};
    size_t n_returned = 0;

    for (size_t i = 0; i < invoked.n_operations; i++) {
        const struct operation *o = invoked.operations[i];
        const struct operation *before;

        while (n_returned < returned.n_operations &&
               returned.operations[n_returned]->returned_us < o->invoked_us) {
            const struct operation *r = returned.operations[n_returned++];

            before = highest[r->node % NODES_MAX];
            if (before == NULL || r->revision > before->revision) {
                highest[r->node % NODES_MAX] = r;
            }
        }
        before = highest[o->node % NODES_MAX];
        if (before != NULL && o->revision < before->revision) {
            went_back(c, CHECK_MONOTONIC, o, before);
        }
    }
    free(invoked.operations);
    free(returned.operations);
}

/* Whether a write that nobody knows the outcome of may have taken effect behind LAST, which is
 * NULL if there was nothing. */
static bool may_follow(const struct operation *unknown, const struct operation *last)
{
    return last == NULL || unknown->returned_us + CHECK_UNKNOWN_US >= last->invoked_us;
}

static bool is_unknown_delete(const struct operation *o)
{
    return o->kind == HISTORY_DELETE && o->outcome == HISTORY_UNKNOWN;
}

/* True if an unknown delete may have taken effect between LAST and READ. Nobody was told its
 * revision, so all that were invoked before READ's end count. */
static bool unknown_delete_before(const struct checker *c, const struct operation *read,
                                  const struct operation *last)
{
    for (size_t i = 0; i < c->unknown_deletes.n_operations; i++) {
        const struct operation *o = c->unknown_deletes.operations[i];

        if (o->key == read->key && o->invoked_us <= read->returned_us && may_follow(o, last)) {
            return true;
        }
    }
    return false;
}

static void check_snapshot(struct checker *c, const struct operation *read)
{
    const struct operation *last = checker_last_write(c, read->key, read->revision);
    uint64_t due = last == NULL || last->kind == HISTORY_DELETE ? HISTORY_ABSENT : last->value;
    const struct operation *writer;
    char text[DESCRIPTION_SIZE];
    char other[DESCRIPTION_SIZE];

    if (read->value == due) {
        return;
    }
    if (read->value == HISTORY_ABSENT) {
        if (unknown_delete_before(c, read, last)) {
            return;
        }
    } else {
        writer = checker_writer_of(c, read->value);
        if (writer == NULL || (writer->outcome == HISTORY_UNKNOWN && may_follow(writer, last))) {
            return; /* An unknown origin is another rule's. */
        }
    }
    history_describe(read, text, sizeof text);
    if (last != NULL) {
        history_describe(last, other, sizeof other);
    } else {
        snprintf(other, sizeof other, "none, so it is absent");
    }
    checker_violation(c, CHECK_SNAPSHOT, "%s: the last change up to that revision is %s", text,
                      other);
}

static void check_snapshots(struct checker *c)
{
    for (size_t i = 0; i < c->history->n_operations; i++) {
        const struct operation *o = &c->history->operations[i];

        if (checker_is_read(o) && o->revision > 0) {
            check_snapshot(c, o);
        }
    }
}

static void check_converged(struct checker *c)
{
    const struct operation **first = calloc(c->n_keys + 1, sizeof *first);

    if (first == NULL) {
        fprintf(stderr, "check: out of memory\n");
        abort();
    }
    for (size_t i = 0; i < c->history->n_operations; i++) {
        const struct operation *o = &c->history->operations[i];
        char text[DESCRIPTION_SIZE];
        char other[DESCRIPTION_SIZE];

        if (o->kind != HISTORY_FINAL) {
            continue;
        }
        if (o->outcome != HISTORY_OK) {
            history_describe(o, text, sizeof text);
            checker_violation(c, CHECK_CONVERGED, "%s: the node doesn't answer", text);
        } else if (first[o->key] == NULL) {
            first[o->key] = o;
        } else if (first[o->key]->value != o->value) {
            history_describe(o, text, sizeof text);
            history_describe(first[o->key], other, sizeof other);
            checker_violation(c, CHECK_CONVERGED, "%s, but %s", text, other);
        }
    }
    free(first);
}

static void check_answers(struct checker *c)
{
    for (size_t i = 0; i < c->history->n_operations; i++) {
        const struct operation *o = &c->history->operations[i];
        char text[DESCRIPTION_SIZE];

        if (o->error[0] != '\0') {
            history_describe(o, text, sizeof text);
            checker_violation(c, CHECK_ANSWER, "%s: %s", text, o->error);
        }
    }
}

static void check_records(struct checker *c)
{
    for (unsigned key = 0; key < c->n_keys; key++) {
        const struct operation *at = NULL;
        char states[STATES_SIZE] = "";
        char text[DESCRIPTION_SIZE];
        enum check_outcome verdict = check_record(c->history, key, &at, states, sizeof states);

        if (verdict == CHECK_HOLDS) {
            continue;
        }
        history_describe(at, text, sizeof text);
        if (verdict == CHECK_BROKEN) {
            checker_violation(
                c, CHECK_RECORD,
                "%s: there is no order of the operations that explains it; until then "
                "the record could be %s",
                text, states);
        } else {
            checker_violation(c, CHECK_COMPLETE, "%s: too many possibilities to decide", text);
        }
    }
}

void check_begin_window(struct history *history, int64_t now_us)
{
    size_t n = 0;

    for (size_t i = 0; i < history->n_operations; i++) {
        const struct operation *o = &history->operations[i];

        if (history_is_write(o->kind) && o->outcome == HISTORY_UNKNOWN &&
            o->returned_us + CHECK_UNKNOWN_US >= now_us) {
            history->operations[n++] = *o;
        }
    }
    history->n_operations = n;
    history->n_events = 0;
}

bool check_history(const struct history *history, struct check_report *ret_report)
{
    struct checker c = {.history = history, .report = ret_report};
    bool holds = true;

    memset(ret_report, 0, sizeof *ret_report);
    for (size_t i = 0; i < history->n_operations; i++) {
        c.n_keys = MAX(c.n_keys, history->operations[i].key + 1);
    }
    for (size_t i = 0; i < history->n_events; i++) {
        c.n_keys = MAX(c.n_keys, history->events[i].key + 1);
    }
    c.values = checker_view(history, writes_value, checker_compare_values);
    c.revisions = checker_view(history, checker_is_applied_write, compare_keys_and_revisions);
    c.unknown_deletes = checker_view(history, is_unknown_delete, compare_invoked);
    check_values_once(&c);
    check_origin(&c);
    check_revisions(&c);
    check_order(&c);
    check_monotonic(&c);
    check_snapshots(&c);
    check_converged(&c);
    check_answers(&c);
    check_records(&c);
    timeline_init(&c.timeline, history, c.n_keys);
    check_watchers(&c);
    check_transactions(&c);
    timeline_close(&c.timeline);
    free(c.values.operations);
    free(c.revisions.operations);
    free(c.unknown_deletes.operations);
    for (int rule = 0; rule < CHECK_RULES; rule++) {
        holds = holds && ret_report->n_violations[rule] == 0;
    }
    return holds;
}

void check_print(FILE *file, const struct check_report *report)
{
    for (int rule = 0; rule < CHECK_RULES; rule++) {
        if (report->n_violations[rule] == 0) {
            continue;
        }
        fprintf(file, "rule \"%s\" is broken %zu times\n", rule_names[rule],
                report->n_violations[rule]);
        for (size_t i = 0; i < report->n_kept; i++) {
            if (report->violations[i].rule == (enum check_rule)rule) {
                fprintf(file, "  %s\n", report->violations[i].text);
            }
        }
    }
}
