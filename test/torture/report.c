#include "test/torture/report.h"

#include <stdlib.h>
#include <string.h>

static int compare_values(const void *a, const void *b)
{
    const struct operation *x = *(const struct operation *const *)a;
    const struct operation *y = *(const struct operation *const *)b;

    return (x->value > y->value) - (x->value < y->value);
}

/* The reads of HISTORY that found something, by value; to be freed. */
static const struct operation **list_reads(const struct history *history, size_t *ret_n)
{
    const struct operation **reads = calloc(history->n_operations + 1, sizeof *reads);
    size_t n = 0;

    if (reads == NULL) {
        abort();
    }
    for (size_t i = 0; i < history->n_operations; i++) {
        const struct operation *o = &history->operations[i];

        if (!history_is_write(o->kind) && o->outcome == HISTORY_OK) {
            reads[n++] = o;
        }
    }
    qsort(reads, n, sizeof *reads, compare_values);
    *ret_n = n;
    return reads;
}

static void add_operations(struct report *report, const struct history *history, int64_t start_us)
{
    size_t n_reads;
    const struct operation **reads = list_reads(history, &n_reads);

    for (size_t i = 0; i < history->n_operations; i++) {
        const struct operation *o = &history->operations[i];

        if (o->invoked_us < start_us) {
            continue; /* It counted in the window before. */
        }
        report->n_operations++;
        report->counts[o->kind][o->outcome]++;
        report->n_again += o->tries > 1;
        if (o->outcome == HISTORY_UNKNOWN && history_has_value(o->kind)) {
            bool seen = bsearch(&o, reads, n_reads, sizeof *reads, compare_values) != NULL;

            report->n_seen += seen;
            report->n_unseen += !seen;
        }
    }
    free(reads);
}

static int compare_times(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/* When writes were acknowledged, in order; to be freed. */
static int64_t *list_acknowledged(const struct history *history, size_t *ret_n)
{
    int64_t *times = calloc(history->n_operations + 1, sizeof *times);
    size_t n = 0;

    if (times == NULL) {
        abort();
    }
    for (size_t i = 0; i < history->n_operations; i++) {
        const struct operation *o = &history->operations[i];

        if (history_is_write(o->kind) && o->outcome == HISTORY_OK) {
            times[n++] = o->returned_us;
        }
    }
    qsort(times, n, sizeof *times, compare_times);
    *ret_n = n;
    return times;
}

/* The longest time within SPAN without one of TIMES, which are in order. */
static int64_t longest_pause(const struct faults_span *span, const int64_t *times, size_t n_times)
{
    int64_t last_us = span->begin_us;
    int64_t longest_us = 0;
    size_t low = 0;
    size_t high = n_times;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (times[middle] <= span->begin_us) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; last_us < span->end_us; low++) {
        int64_t next_us = low < n_times && times[low] < span->end_us ? times[low] : span->end_us;

        longest_us = next_us - last_us > longest_us ? next_us - last_us : longest_us;
        last_us = next_us;
    }
    return longest_us;
}

void report_add(struct report *report, const struct history *history, int64_t start_us,
                int64_t end_us, const struct faults_span *spans, size_t n_spans)
{
    size_t n_times;
    int64_t *times = list_acknowledged(history, &n_times);

    report->duration_us += end_us - start_us;
    add_operations(report, history, start_us);
    report->pauses =
        reallocarray(report->pauses, report->n_pauses + n_spans + 1, sizeof *report->pauses);
    if (report->pauses == NULL) {
        abort();
    }
    for (size_t i = 0; i < n_spans; i++) {
        report->pauses[report->n_pauses++] =
            (struct report_pause){.name = spans[i].name,
                                  .of_leader = spans[i].of_leader,
                                  .with_down = spans[i].with_down,
                                  .longest_us = longest_pause(&spans[i], times, n_times)};
    }
    free(times);
}

void report_add_counts(struct report *report, const size_t counts[CHECK_COUNTS])
{
    for (int i = 0; i < CHECK_COUNTS; i++) {
        report->checked[i] += counts[i];
    }
}

static void print_checked(FILE *file, const size_t n[CHECK_COUNTS])
{
    fprintf(file,
            "watchers: %zu changes; resumed %zu times; fell behind the log: %zu resets, %zu times "
            "410\n",
            n[COUNT_CHANGES], n[COUNT_RESUMED], n[COUNT_RESETS], n[COUNT_GONE]);
    fprintf(file, "compared with the watchers: %zu of %zu acknowledged writes, %zu reads\n",
            n[COUNT_WATCHED_WRITES], n[COUNT_WRITES], n[COUNT_WATCHED_READS]);
    fprintf(file,
            "transactions: %zu acknowledged, %zu of them repeated; %zu applied without a response; "
            "%zu refused; %zu dry runs\n",
            n[COUNT_APPLIED], n[COUNT_REPEATED], n[COUNT_APPLIED_UNKNOWN], n[COUNT_REFUSED],
            n[COUNT_DRY_RUNS]);
}

static void print_operations(FILE *file, const struct report *report)
{
    fprintf(file, "%zu operations in %.1f s, %.0f a second\n", report->n_operations,
            (double)report->duration_us / 1e6,
            (double)report->n_operations * 1e6 / (double)report->duration_us);
    fprintf(file, "  %-8s", "");
    for (int outcome = 0; outcome < HISTORY_OUTCOMES; outcome++) {
        fprintf(file, "%10s", history_outcome_name((enum history_outcome)outcome));
    }
    fputc('\n', file);
    for (int kind = 0; kind < HISTORY_KINDS; kind++) {
        fprintf(file, "  %-8s", history_kind_name((enum history_kind)kind));
        for (int outcome = 0; outcome < HISTORY_OUTCOMES; outcome++) {
            fprintf(file, "%10zu", report->counts[kind][outcome]);
        }
        fputc('\n', file);
    }
    fprintf(file, "sent more than once: %zu; unknown writes: %zu were seen later, %zu never\n",
            report->n_again, report->n_seen, report->n_unseen);
}

/* Those that are told in one line are equal. */
static int compare_faults(const struct report_pause *x, const struct report_pause *y)
{
    int order = strcmp(x->name, y->name);

    if (order == 0) {
        order = (int)x->with_down - (int)y->with_down;
    }
    return order != 0 ? order : (int)x->of_leader - (int)y->of_leader;
}

static int compare_pauses(const void *a, const void *b)
{
    const struct report_pause *x = a;
    const struct report_pause *y = b;
    int order = compare_faults(x, y);

    return order != 0 ? order : compare_times(&x->longest_us, &y->longest_us);
}

/* The nearest rank: at least PERCENT of all are no longer. */
static double percentile_ms(const struct report_pause *sorted, size_t n, size_t percent)
{
    size_t rank = (n * percent + 99) / 100;

    return (double)sorted[rank == 0 ? 0 : rank - 1].longest_us / 1000;
}

static void print_pauses(FILE *file, struct report *report)
{
    size_t n;

    if (report->n_pauses == 0) {
        return;
    }
    qsort(report->pauses, report->n_pauses, sizeof *report->pauses, compare_pauses);
    fprintf(file, "%zu faults; the longest pause of writes at each, in ms:\n", report->n_pauses);
    fprintf(file, "  %-25s%6s%8s%8s%8s%8s\n", "", "times", "p50", "p90", "p99", "max");
    for (size_t i = 0; i < report->n_pauses; i += n) {
        const struct report_pause *first = &report->pauses[i];

        n = 1;
        while (i + n < report->n_pauses && compare_faults(&first[n], first) == 0) {
            n++;
        }
        fprintf(file, "  %-11s%-7s%-7s%6zu%8.0f%8.0f%8.0f%8.0f\n", first->name,
                first->of_leader ? "leader" : "", first->with_down ? "1 down" : "", n,
                percentile_ms(first, n, 50), percentile_ms(first, n, 90),
                percentile_ms(first, n, 99), percentile_ms(first, n, 100));
    }
}

void report_print(FILE *file, struct report *report)
{
    print_operations(file, report);
    print_checked(file, report->checked);
    print_pauses(file, report);
}

bool report_has_steps(FILE *file, const struct report *report, const struct options *o,
                      unsigned n_refused)
{
    bool wants_faults = o->leader_kills > 0 || strcmp(o->faults, "none") != 0;

    if (wants_faults && report->n_pauses <= n_refused) {
        fprintf(file, "wrong: the run had no fault; perhaps none of --faults fits the cluster\n");
        return false;
    }
    if (report->n_operations == 0) {
        fprintf(file, "wrong: the run had no operation\n");
        return false;
    }
    return true;
}

bool report_is_enough(FILE *file, const struct report *report, const struct options *o)
{
    const size_t *n = report->checked;
    size_t watched = o->watchers > 0 ? o->min_ops : 0;
    size_t transactions = o->transaction_percent > 0 ? o->min_ops / 1000 : 0;
    const struct {
        const char *what;
        size_t count;
        size_t min;
    } needs[] = {
        {"operations", report->n_operations, o->min_ops},
        {"changes at the watchers", n[COUNT_CHANGES], watched / 50},
        {"writes compared with the watchers", n[COUNT_WATCHED_WRITES],
         watched > 0 ? n[COUNT_WRITES] / 2 : 0},
        {"resumed streams", n[COUNT_RESUMED], o->watchers > 2 ? o->min_ops / 1000 : 0},
        {"acknowledged transactions", n[COUNT_APPLIED], transactions},
        {"refused transactions", n[COUNT_REFUSED], transactions},
        {"dry runs", n[COUNT_DRY_RUNS], transactions},
        {"repeated transactions", n[COUNT_REPEATED], o->keyed_percent > 0 ? transactions : 0},
    };
    bool is_enough = true;

    for (size_t i = 0; i < sizeof needs / sizeof *needs; i++) {
        if (needs[i].count < needs[i].min) {
            fprintf(file, "%zu %s are too few to prove anything: at least %zu\n", needs[i].count,
                    needs[i].what, needs[i].min);
            is_enough = false;
        }
    }
    return is_enough;
}

void report_close(struct report *report)
{
    free(report->pauses);
    memset(report, 0, sizeof *report);
}
