/* The rules for leases, against histories that must pass or fail. */
#include "test/lib/cmocka_all.h"
#include "test/torture/check_leases.h"

#include <stdlib.h>
#include <string.h>

#define TICK_US    100000
#define TTL_TICKS  30
#define EVENTS_MAX 512

/* A row has a character for each half second; the ttl is six of them.
 *   a, b      the PUTs of two backends: c created, r renewed, ? unanswered
 *   looks     the backends that a look has found: a, b, 2 for both; ! for both with a new revision
 *   eras      the era */
static const struct example {
    const char *a;
    const char *b;
    const char *looks;
    const char *eras;
    const char *broken; /* The rule; NULL: none. */
} examples[] = {
    /* An abandoned backend goes after its ttl, and not before. */
    {" c r r r r r r r", " c r", "    2    2a", "", NULL},
    {" c r r r r r r r", " c r", "    2   a", "", "lease-early"},
    {" c r r r r r r r", " c r c", "", "", "lease-early"},
    /* It may stay only after an election, if the other one has paused, or if a PUT may be late. */
    {" c r r r r r r r r", " c", "             2", "", NULL},
    {" c r r r r r r r r", "   c", "               2", "1                1", "lease-late"},
    {" c r r r r r r r r", "   c", "               2", "1                2", NULL},
    {" c r r ? r r r r r", "   c", "               2", "1                1", NULL},
    {" c r r r r r r r r", "  ?c", "               2", "1                1", NULL},
    /* All fall silent, and return one after the other. */
    {" c r          r r", " c r           r r", "           2  2", "", NULL},
    {" c r", " c r", "           a", "", "lease-outage"},
    {" c r          r r", " c r           c r", "", "", "lease-outage"},
    {" c r          r r r", " c r", "                  a", "", NULL},
    /* Unanswered renewals may have reached the leader. They count only against a silent backend. */
    {" c r ? ? ? ? ? ?", " c r", "             a", "", NULL},
    {" c r ? ? ? ? ? ?", " c r ? ? ? ? ? ?", "             a", "", "lease-outage"},
    {" c r r r r r r r", " c r ? ? ? ? ? ?", "             a", "", NULL},
    /* Only a backend that has come back explains a revision. */
    {" c r r r r r r r", " c r r r r r r r", "          2 !", "", "lease-revision"},
    {" c r r r r r r r", " c r       c r r", "        2   !", "", NULL},
};

static char mark_at(const char *row, size_t column)
{
    return column < strlen(row) ? row[column] : ' ';
}

static void add(struct lease_history *history, int64_t tick, struct lease_event event)
{
    event.sent_us = tick * TICK_US;
    event.returned_us = event.sent_us + TICK_US / 2;
    history->events[history->n_events++] = event;
}

static void add_column(struct lease_history *history, const struct example *example, size_t column)
{
    static const char puts[] = "cr?"; /* In the order of enum lease_event_type. */
    const char marks[] = {mark_at(example->a, column), mark_at(example->b, column)};
    const char look = mark_at(example->looks, column);
    const char era = mark_at(example->eras, column);
    const unsigned present = (look != 'b' ? 1U : 0U) | (look != 'a' ? 2U : 0U);
    const int64_t tick = (int64_t)column * TTL_TICKS / 6;

    for (unsigned backend = 0; backend < 2; backend++) {
        if (marks[backend] != ' ') {
            add(history, tick + backend,
                (struct lease_event){
                    .type = (enum lease_event_type)(strchr(puts, marks[backend]) - puts),
                    .backend = backend});
        }
    }
    if (look != ' ') {
        add(history, tick + 2,
            (struct lease_event){.type = LEASE_LOOK, .present = present, .number = look == '!'});
    }
    if (era != ' ') {
        add(history, tick + 3, (struct lease_event){.type = LEASE_ERA, .number = era});
    }
}

static void each_example_gets_its_verdict(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        const struct example *example = &examples[i];
        struct lease_event events[EVENTS_MAX];
        struct lease_history history = {.ttl_us = (int64_t)TTL_TICKS * TICK_US, .events = events};
        struct lease_report report = {0};
        char *text = NULL;
        size_t size;
        FILE *file = open_memstream(&text, &size);

        for (size_t column = 0; column < EVENTS_MAX / 4; column++) {
            add_column(&history, example, column);
        }
        check_leases(&history, &report, file);
        fclose(file);
        if (example->broken == NULL ? report.n_violations != 0
                                    : report.n_violations != 1 || !strstr(text, example->broken)) {
            fail_msg("example %zu: %zu violations: %s", i, report.n_violations, text);
        }
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_example_gets_its_verdict)};

    return cmocka_run_group_tests_name("torture's rules for leases", tests, NULL, NULL);
}
