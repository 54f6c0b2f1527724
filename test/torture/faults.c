#include "test/torture/faults.h"

#include "test/torture/fault_kinds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FAULT_MS_MIN 200 /* How long one lasts. */
#define FAULT_MS_MAX 4000
#define LONG_MS_MIN  5000
#define LONG_MS_MAX  15000
#define STEP_MS      20
#define SURVEY_US    (300 * INT64_C(1000000))
#define RARE_ONE_IN  4

int faults_init(struct faults *faults, struct client_plan *plan, const char *list)
{
    memset(faults, 0, sizeof *faults);
    faults->nodes = plan->nodes;
    faults->plan = plan;
    rng_init(&faults->rng, plan->seed, 0);
    if (strcmp(list, "none") == 0) {
        return 0;
    }
    while (*list != '\0') {
        size_t size = strcspn(list, ",");
        size_t i = 0;

        while (i < FAULT_KINDS && (strlen(fault_kinds[i].name) != size ||
                                   strncmp(fault_kinds[i].name, list, size) != 0)) {
            i++;
        }
        if (i == FAULT_KINDS) {
            fprintf(stderr, "faults: %.*s is none\n", (int)size, list);
            return -1;
        }
        faults->kinds |= 1U << i;
        list += size;
        list += *list == ',';
    }
    return 0;
}

bool faults_have(const struct faults *faults, unsigned flag)
{
    for (size_t i = 0; i < FAULT_KINDS; i++) {
        if ((faults->kinds & 1U << i) != 0 && (fault_kinds[i].flags & flag) != 0) {
            return true;
        }
    }
    return false;
}

/* Waits until somebody leads and N_VOTERS vote. */
static int wait_survey(struct faults *faults, unsigned n_voters, struct nodes_survey *ret_survey)
{
    int64_t end_us = nodes_now_us() + SURVEY_US;

    while (nodes_survey(faults->nodes, ret_survey) != 0 || ret_survey->n_voters < n_voters) {
        if (nodes_now_us() > end_us) {
            fault_wrong(faults,
                        "nothing is broken, but node%u leads (0: nobody), and %u vote, not %u",
                        ret_survey->leader, ret_survey->n_voters, n_voters);
            return -1;
        }
        nodes_pause_ms(STEP_MS);
    }
    return 0;
}

int faults_open(struct faults *faults)
{
    struct nodes_survey survey;

    for (size_t i = 0; i < FAULT_KINDS; i++) {
        if ((fault_kinds[i].flags & FAULT_OF_THREE) != 0 && faults->nodes->n_nodes < 3) {
            faults->kinds &= ~(1U << i);
        }
    }
    deaths_init(&faults->deaths, faults->nodes);
    if (wait_survey(faults, 1, &survey) != 0) {
        return -1;
    }
    faults->n_voters = survey.n_voters;
    return 0;
}

void faults_close(struct faults *faults)
{
    others_close(&faults->others);
    free(faults->spans);
    faults->spans = NULL;
    faults->n_spans = 0;
}

/* A minority: what a cluster survives. A cluster of two or less survives nothing, but
 * its clients can wait. */
static unsigned minority(const struct nodes *nodes)
{
    return nodes->n_nodes <= 2 ? 1 : (nodes->n_nodes - 1) / 2;
}

/* N different nodes, from FIRST on. */
static void choose_nodes(const struct faults *faults, unsigned first, unsigned n,
                         struct fault_order *order)
{
    size_t used = 0;

    order->target = first;
    for (unsigned i = 0; i < n; i++) {
        used += (size_t)snprintf(order->targets + used, sizeof order->targets - used, "%s%u",
                                 i == 0 ? "" : ",", (first - 1 + i) % faults->nodes->n_nodes + 1);
    }
}

/* The choice is the same for the same seed, but for who leads. */
static void choose_order(struct faults *faults, const struct fault *fault,
                         struct fault_order *order)
{
    unsigned n_nodes = faults->nodes->n_nodes;
    unsigned first = 1 + rng_below(&faults->rng, n_nodes);
    unsigned n_many = 1 + rng_below(&faults->rng, minority(faults->nodes));
    bool of_leader = rng_below(&faults->rng, 2) == 0;
    bool with_down = rng_below(&faults->rng, 2) == 0;
    unsigned distance = n_nodes < 3 ? 0 : 1 + rng_below(&faults->rng, n_nodes - 1);

    if ((fault->flags & FAULT_OF_ALL) != 0) {
        choose_nodes(faults, first, n_nodes, order);
    } else if ((fault->flags & FAULT_OF_LEADER) != 0 && (of_leader || faults->leader_kills > 0)) {
        choose_nodes(faults, order->leader, 1, order);
    } else {
        choose_nodes(faults, first, (fault->flags & FAULT_OF_MANY) != 0 ? n_many : 1, order);
    }
    if ((fault->flags & FAULT_WITH_DOWN) != 0 && with_down && distance > 0) {
        order->down = (order->target - 1 + distance) % n_nodes + 1;
    }
}

static bool is_target(const struct fault_order *order, unsigned k)
{
    return strchr(order->targets, (int)('0' + k)) != NULL;
}

/* The last span ends now. */
static void end_span(struct faults *faults)
{
    if (faults->n_spans > 0 && faults->spans[faults->n_spans - 1].end_us == 0) {
        faults->spans[faults->n_spans - 1].end_us = nodes_now_us();
    }
}

static struct faults_span *add_span(struct faults *faults)
{
    faults->spans = reallocarray(faults->spans, faults->n_spans + 1, sizeof *faults->spans);
    if (faults->spans == NULL) {
        abort();
    }
    return &faults->spans[faults->n_spans++];
}

/* The nodes serve again. Those that were broken may lack what was written meanwhile: until they have
 * it, a majority may need one that can't acknowledge, and the next fault would show that only. */
static int catch_up(struct faults *faults, const struct fault *fault,
                    const struct fault_order *order)
{
    if (client_wait_caught_up(faults->plan, CLIENT_CATCH_UP_MS)) {
        atomic_store(&faults->nodes->rewound, 0);
        return 0;
    }
    fault_wrong(faults, "%s of nodes %s: %d s later some node still lacks changes; restarting them",
                fault->name, order->targets, CLIENT_CATCH_UP_MS / 1000);
    if (nodes_kill(faults->nodes, "restart", order->targets) != 0 ||
        nodes_heal(faults->nodes) != 0 ||
        !client_wait_caught_up(faults->plan, CLIENT_CATCH_UP_MS)) {
        fault_wrong(faults, "a restart doesn't help");
        return -1;
    }
    return 0;
}

/* Mends what FAULT broke. */
static int mend(struct faults *faults, const struct fault *fault, const struct fault_order *order)
{
    struct nodes_survey survey;
    bool goes_on = faults->nodes->n_nodes > 2 && (fault->flags & FAULT_OF_ALL) == 0;

    /* A majority doesn't wait until the others are back. */
    if (goes_on && !fault_wait_acknowledged(faults)) {
        return -1;
    }
    if (nodes_heal(faults->nodes) != 0 || !fault_wait_acknowledged(faults) ||
        wait_survey(faults, faults->n_voters, &survey) != 0) {
        return -1;
    }
    return catch_up(faults, fault, order);
}

/* Leaves FAULT as it is for a while. */
static void let_last(struct faults *faults, const struct fault *fault, int64_t end_us)
{
    bool is_long = (fault->flags & FAULT_IS_LONG) != 0;
    unsigned min_ms = is_long ? LONG_MS_MIN : FAULT_MS_MIN;
    unsigned max_ms = is_long ? LONG_MS_MAX : FAULT_MS_MAX;

    fault_pass_time(min_ms + rng_below(&faults->rng, max_ms - min_ms), end_us);
}

/* One fault, from its choice until all is mended. */
static int break_and_mend(struct faults *faults, unsigned kind, int64_t end_us)
{
    const struct fault *fault = &fault_kinds[kind];
    struct fault_order order = {.end_us = end_us};
    struct nodes_survey survey;
    struct faults_span span = {.name = fault->name};
    int rv;

    if (wait_survey(faults, faults->n_voters, &survey) != 0) {
        return -1;
    }
    order.leader = survey.leader;
    choose_order(faults, fault, &order);
    for (unsigned k = 1; k <= faults->nodes->n_nodes; k++) {
        if ((fault->flags & FAULT_TURNS_AWAY) != 0 && is_target(&order, k)) {
            atomic_store(&faults->nodes->excused[k], true);
        }
    }
    span.with_down = order.down != 0;
    span.of_leader = is_target(&order, order.leader) || order.down == order.leader;
    end_span(faults);
    span.begin_us = nodes_now_us();
    rv = fault->run(faults, fault, &order);
    if (rv == NODES_CANNOT) {
        fprintf(stderr, "faults: going on without %s\n", fault->name);
        faults->kinds &= ~(1U << kind);
        faults->n_impossible++;
        return nodes_heal(faults->nodes) == 0 ? catch_up(faults, fault, &order) : -1;
    }
    faults->n_refused += rv == NODES_REFUSED;
    if (rv == 0 && faults->leader_kills == 0) {
        let_last(faults, fault, end_us);
    }
    rv = rv == -1 ? -1 : mend(faults, fault, &order);
    *add_span(faults) = span;
    deaths_look(&faults->deaths, stdout);
    return rv;
}

static unsigned choose_kind(struct faults *faults)
{
    for (;;) {
        unsigned kind = rng_below(&faults->rng, FAULT_KINDS);

        if ((faults->kinds & 1U << kind) != 0 &&
            ((fault_kinds[kind].flags & FAULT_IS_RARE) == 0 || faults->kinds == 1U << kind ||
             rng_below(&faults->rng, RARE_ONE_IN) == 0)) {
            return kind;
        }
    }
}

/* A run makes its first fault however slow the machine is, so no test has to repeat a short run. */
static bool owes_fault(const struct faults *faults)
{
    return faults->kinds != 0 && faults->n_spans == 0;
}

static bool is_over(const struct faults *faults, int64_t end_us, size_t n_operations)
{
    bool is_full =
        nodes_now_us() >= end_us || atomic_load(&faults->plan->n_operations) >= n_operations;

    return atomic_load(&faults->ended) || (is_full && !owes_fault(faults));
}

int faults_run(struct faults *faults, int64_t end_us, size_t n_operations)
{
    bool kills_leaders = faults->leader_kills > 0;
    int rv = 0;

    while (rv == 0 && !is_over(faults, end_us, n_operations) &&
           (!kills_leaders || faults->leader_kills > 0)) {
        if (kills_leaders) {
            rv = break_and_mend(faults, 0, end_us);
            faults->leader_kills--;
            continue;
        }
        fault_pass_time(rng_below(&faults->rng, faults->calm_ms), end_us);
        if (owes_fault(faults) || (faults->kinds != 0 && nodes_now_us() < end_us)) {
            rv = break_and_mend(faults, choose_kind(faults), end_us);
        }
    }
    rv = rv == 0 ? nodes_heal(faults->nodes) : -1;
    end_span(faults);
    return rv;
}
