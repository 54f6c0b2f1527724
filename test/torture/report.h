/* report.h - the numbers of a run, in sum over its windows. */
#ifndef LBSTATE_TEST_TORTURE_REPORT_H
#define LBSTATE_TEST_TORTURE_REPORT_H

#include "test/torture/check.h"
#include "test/torture/faults.h"
#include "test/torture/history.h"
#include "test/torture/options.h"

/* What a fault did to writes. */
struct report_pause {
    const char *name; /* Of the fault. */
    bool of_leader;
    bool with_down;
    int64_t longest_us; /* Without an acknowledged write, from the fault to the next one. */
};

struct report {
    size_t n_operations;
    int64_t duration_us;
    size_t counts[HISTORY_KINDS][HISTORY_OUTCOMES];
    size_t n_again;  /* Sent more than once. */
    size_t n_seen;   /* Writes of unknown outcome whose value was read later. */
    size_t n_unseen; /* Those whose value nobody read. */
    size_t checked[CHECK_COUNTS];
    struct report_pause *pauses;
    size_t n_pauses;
};

/* Takes a zeroed report. Adds what happened from START_US to END_US, and the N_SPANS faults of that
 * time. */
void report_add(struct report *report, const struct history *history, int64_t start_us,
                int64_t end_us, const struct faults_span *spans, size_t n_spans);

/* Adds what the checker counted in a window. */
void report_add_counts(struct report *report, const size_t counts[CHECK_COUNTS]);

void report_print(FILE *file, struct report *report);

/* False if a run had no operation, or no fault although OPTIONS ask for some; then it prints that.
 * N_REFUSED of its faults didn't take place, because the cluster refused them. */
bool report_has_steps(FILE *file, const struct report *report, const struct options *options,
                      unsigned n_refused);

/* False if a run with OPTIONS checked too little to prove anything; then it prints what lacks. */
bool report_is_enough(FILE *file, const struct report *report, const struct options *options);

void report_close(struct report *report);

#endif
