#include "test/torture/checker.h"

#include <stdarg.h>
#include <stdlib.h>

void checker_violation(struct checker *c, enum check_rule rule, const char *format, ...)
{
    struct check_violation *v = &c->report->violations[c->report->n_kept];
    va_list args;

    if (c->report->n_violations[rule]++ >= CHECK_VIOLATIONS_MAX) {
        return;
    }
    c->report->n_kept++;
    v->rule = rule;
    va_start(args, format);
    vsnprintf(v->text, sizeof v->text, format, args);
    va_end(args);
}

struct view checker_view(const struct history *history,
                         bool (*belongs)(const struct operation *operation),
                         int (*compare)(const void *a, const void *b))
{
    struct view view = {.operations = calloc(history->n_operations + 1, sizeof *view.operations)};

    if (view.operations == NULL) {
        fprintf(stderr, "check: out of memory\n");
        abort();
    }
    for (size_t i = 0; i < history->n_operations; i++) {
        if (belongs(&history->operations[i])) {
            view.operations[view.n_operations++] = &history->operations[i];
        }
    }
    qsort(view.operations, view.n_operations, sizeof *view.operations, compare);
    return view;
}

bool checker_is_applied_write(const struct operation *o)
{
    return history_is_write(o->kind) && o->outcome == HISTORY_OK;
}

bool checker_is_read(const struct operation *o)
{
    return !history_is_write(o->kind) && o->outcome == HISTORY_OK;
}

int checker_compare_values(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->value > y->value) - (x->value < y->value);
}

const struct operation *checker_writer_of(const struct checker *c, uint64_t value)
{
    const struct operation wanted = {.value = value};
    const struct operation *key = &wanted;
    const struct operation **found = bsearch(&key, c->values.operations, c->values.n_operations,
                                             sizeof key, checker_compare_values);

    return found == NULL ? NULL : *found;
}

const struct operation *checker_last_write(const struct checker *c, unsigned key, int64_t revision)
{
    size_t low = 0;
    size_t high = c->revisions.n_operations;

    while (low < high) {
        size_t middle = (low + high) / 2;
        const struct operation *o = c->revisions.operations[middle];

        if (o->key < key || (o->key == key && o->revision <= revision)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low > 0 && c->revisions.operations[low - 1]->key == key
               ? c->revisions.operations[low - 1]
               : NULL;
}
