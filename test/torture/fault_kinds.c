#include "test/torture/fault_kinds.h"

#include "test/torture/damage.h"
#include "test/torture/late.h"
#include "test/torture/query.h"
#include "test/torture/replacement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define STEP_MS        5
#define ACKNOWLEDGE_US (60 * INT64_C(1000000))
#define LAG_US         (600 * INT64_C(1000000)) /* To write what a node is to lack. */
#define LAG_STEP_MS    200
#define LAG_SLOW_MS    15000 /* What it lacks is sent over a slow link for so long. */
#define QUERY_MS_MIN   3000
#define QUERY_MS_MAX   6000
#define QUERY_DOWN_MS  500 /* It runs for so long when another node goes down. */

#define DAMAGE_FLAGS (FAULT_OF_DAMAGE | FAULT_OF_LEADER | FAULT_WITH_OTHERS)

void fault_wrong(struct faults *faults, const char *format, ...)
{
    va_list args;

    faults->n_wrong++;
    fputs("wrong: ", stdout);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

void fault_pass_time(int64_t ms, int64_t end_us)
{
    int64_t until_us = nodes_now_us() + ms * 1000;

    until_us = until_us < end_us ? until_us : end_us;
    while (nodes_now_us() < until_us) {
        nodes_pause_ms(STEP_MS);
    }
}

bool fault_wait_acknowledged(struct faults *faults)
{
    uint64_t before = atomic_load(&faults->plan->n_acknowledged);
    int64_t end_us = nodes_now_us() + ACKNOWLEDGE_US;

    while (atomic_load(&faults->plan->n_acknowledged) == before) {
        if (nodes_now_us() > end_us) {
            fault_wrong(faults, "no write is acknowledged for %d s, though enough nodes are well",
                        (int)(ACKNOWLEDGE_US / 1000000));
            return false;
        }
        nodes_pause_ms(STEP_MS);
    }
    return true;
}

/* Returns as nodes_kill(). */
static int take_down(struct faults *faults, unsigned k)
{
    char target[16];

    atomic_store(&faults->nodes->excused[k], true);
    snprintf(target, sizeof target, "%u", k);
    return nodes_kill(faults->nodes, "kill9", target);
}

/* contrib/kill knows the fault by its name. */
static int run_kill(struct faults *faults, const struct fault *fault,
                    const struct fault_order *order)
{
    int rv = order->down == 0 ? 0 : take_down(faults, order->down);

    return rv == 0 ? nodes_kill(faults->nodes, fault->name, order->targets) : rv;
}

static int run_kill_all(struct faults *faults, const struct fault *fault,
                        const struct fault_order *order)
{
    (void)fault;
    return nodes_kill(faults->nodes, "kill9", order->targets);
}

static int run_blackout(struct faults *faults, const struct fault *fault,
                        const struct fault_order *order)
{
    (void)fault;
    return nodes_kill(faults->nodes, "power", order->targets);
}

/* -- SQL that computes for long ----------------------------------------------- */

/* ACKNOWLEDGED: how many writes of clients were, while it ran. */
static void judge_query(struct faults *faults, const struct query *query, bool alone,
                        uint64_t acknowledged)
{
    if (!query->ended) {
        fault_wrong(faults, "SQL %u by node%u has no answer after %" PRId64 " ms; it had %d ms",
                    query->which, query->node, query->took_us / 1000, query->timeout_ms);
    }
    if (query->status >= 200 && query->status < 300 && query_is_endless(query->which)) {
        fault_wrong(faults, "SQL %u by node%u has status %d, though it never ends", query->which,
                    query->node, query->status);
    }
    if (alone && acknowledged == 0) {
        fault_wrong(faults,
                    "no write was acknowledged while SQL %u ran by node%u, for %" PRId64 " ms",
                    query->which, query->node, query->took_us / 1000);
    }
    if (!query_left_nothing(faults->nodes)) {
        fault_wrong(faults, "SQL %u by node%u, which never ends, has left rows, or nobody tells",
                    query->which, query->node);
    }
}

static int run_query(struct faults *faults, const struct fault *fault,
                     const struct fault_order *order)
{
    struct query query = {
        .nodes = faults->nodes,
        .node = order->target,
        .which = rng_below(&faults->rng, QUERY_TEXTS),
        .timeout_ms = QUERY_MS_MIN + (int)rng_below(&faults->rng, QUERY_MS_MAX - QUERY_MS_MIN),
    };
    uint64_t before = atomic_load(&faults->plan->n_acknowledged);
    int rv = 0;

    nodes_note(faults->nodes, fault->name, order->target, order->leader);
    if (query_start(&query) != 0) {
        return -1;
    }
    if (order->down != 0) {
        nodes_pause_ms(QUERY_DOWN_MS);
        rv = take_down(faults, order->down);
    }
    query_join(&query);
    judge_query(faults, &query, order->down == 0,
                atomic_load(&faults->plan->n_acknowledged) - before);
    return rv;
}

/* -- Members that go and come ------------------------------------------------- */

/* Returns the node to be replaced. */
static unsigned announce_replacement(struct faults *faults, const struct fault *fault,
                                     const struct fault_order *order)
{
    unsigned k = order->target;

    atomic_store(&faults->nodes->excused[k], true);
    nodes_note(faults->nodes, fault->name, k, order->leader);
    atomic_fetch_or(&faults->nodes->rewound, 1U << k);
    return k;
}

static int run_replace(struct faults *faults, const struct fault *fault,
                       const struct fault_order *order)
{
    return nodes_replace(faults->nodes, announce_replacement(faults, fault, order));
}

/* The victim is the leader half of the time, unless the leader is replaced. */
static int run_mixed(struct faults *faults, const struct fault *fault,
                     const struct fault_order *order)
{
    static const char *const names[] = {"power", "freeze", "oneway-out", "oneway-in"};
    const char *name = names[rng_below(&faults->rng, sizeof names / sizeof names[0])];
    unsigned n_nodes = faults->nodes->n_nodes;
    unsigned k = announce_replacement(faults, fault, order);
    unsigned victim = (k + rng_below(&faults->rng, n_nodes - 1)) % n_nodes + 1;

    if (rng_below(&faults->rng, 2) == 0 && order->leader != k) {
        victim = order->leader;
    }
    atomic_store(&faults->nodes->excused[victim], strcmp(name, "power") == 0);
    return replacement_run(faults, k, name, victim);
}

/* Waits until as many entries were written as a node is to lack. */
static void write_entries(struct faults *faults, const struct fault_order *order, unsigned k)
{
    uint64_t first = nodes_last_entry(faults->nodes);
    uint64_t last = first;
    int64_t end_us = nodes_now_us() + LAG_US;

    end_us = end_us < order->end_us ? end_us : order->end_us;
    while (last < first + faults->lag_entries && nodes_now_us() < end_us &&
           !atomic_load(&faults->ended)) {
        nodes_pause_ms(LAG_STEP_MS);
        last = nodes_last_entry(faults->nodes);
    }
    printf("node%u was off for %" PRIu64 " entries\n", k, last - first);
}

/* Restarts all nodes but K, one after the other: whoever leads then has read its log from the disk. */
static int restart_others(struct faults *faults, unsigned k)
{
    for (unsigned other = 1; other <= faults->nodes->n_nodes; other++) {
        char target[16];

        snprintf(target, sizeof target, "%u", other);
        if (other != k &&
            (nodes_kill(faults->nodes, "restart", target) != 0 ||
             nodes_wait_ready(faults->nodes, other) != 0 || !fault_wait_acknowledged(faults))) {
            return -1;
        }
    }
    return 0;
}

static unsigned choose_follower(const struct faults *faults, const struct fault_order *order)
{
    return order->target != order->leader ? order->target
                                          : order->target % faults->nodes->n_nodes + 1;
}

/* A member that was off for long comes back by a slow link, to a leader that was restarted
 * meanwhile. */
static int run_lag(struct faults *faults, const struct fault *fault,
                   const struct fault_order *order)
{
    unsigned k = choose_follower(faults, order);
    char target[16];
    int rv;

    nodes_note(faults->nodes, fault->name, k, order->leader);
    if (take_down(faults, k) != 0) {
        return -1;
    }
    write_entries(faults, order, k);
    /* Of three nodes only one is left for a moment. */
    for (unsigned other = 1; other <= faults->nodes->n_nodes; other++) {
        atomic_store(&faults->nodes->excused[other], true);
    }
    if (restart_others(faults, k) != 0) {
        return -1;
    }
    snprintf(target, sizeof target, "%u", k);
    rv = nodes_kill(faults->nodes, "delay", target);
    if ((rv != 0 && rv != NODES_CANNOT) || nodes_kill(faults->nodes, "start", target) != 0) {
        return -1;
    }
    fault_pass_time(LAG_SLOW_MS, INT64_MAX);
    return 0;
}

/* -- Late packets and names --------------------------------------------------- */

static int run_late(struct faults *faults, const struct fault *fault,
                    const struct fault_order *order)
{
    (void)fault;
    return late_run(faults, choose_follower(faults, order), order->leader);
}

/* No name resolves anywhere. The leader dies, so that the others need new links, and starts again,
 * so that it has no address in its memory. */
static int run_unresolve(struct faults *faults, const struct fault *fault,
                         const struct fault_order *order)
{
    char target[16];
    int rv = nodes_kill(faults->nodes, fault->name, "all");

    if (rv != 0) {
        return rv;
    }
    snprintf(target, sizeof target, "%u", order->leader);
    if (take_down(faults, order->leader) != 0 || !fault_wait_acknowledged(faults) ||
        nodes_kill(faults->nodes, "start", target) != 0) {
        return -1;
    }
    if (nodes_wait_ready(faults->nodes, order->leader) != 0 ||
        !client_wait_caught_up(faults->plan, CLIENT_CATCH_UP_MS)) {
        fault_wrong(faults, "node%u doesn't return while no name resolves", order->leader);
        return -1;
    }
    return 0;
}

const struct fault fault_kinds[FAULT_KINDS] = {
    {"kill9", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_TURNS_AWAY, run_kill},
    {"crash", FAULT_OF_LEADER | FAULT_TURNS_AWAY, run_kill},
    {"term", FAULT_OF_LEADER | FAULT_TURNS_AWAY, run_kill},
    {"restart", FAULT_OF_LEADER | FAULT_TURNS_AWAY, run_kill},
    {"stop", FAULT_OF_LEADER | FAULT_OF_MANY, run_kill},
    {"isolate", FAULT_OF_LEADER | FAULT_OF_MANY, run_kill},
    {"partition", FAULT_OF_LEADER | FAULT_OF_MANY, run_kill},
    {"delay", FAULT_OF_LEADER, run_kill},
    {"loss", FAULT_OF_LEADER, run_kill},
    {"fill", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_IS_LONG | FAULT_OF_DISK, run_kill},
    {"evacuate", FAULT_OF_LEADER | FAULT_WITH_DOWN | FAULT_OF_THREE, run_kill},
    {"query", FAULT_OF_LEADER | FAULT_WITH_DOWN, run_query},
    {"replace", FAULT_TURNS_AWAY | FAULT_OF_THREE, run_replace},
    {"lag", FAULT_TURNS_AWAY | FAULT_IS_RARE | FAULT_OF_THREE, run_lag},
    {"all9", FAULT_OF_ALL | FAULT_TURNS_AWAY, run_kill_all},
    {"power", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_TURNS_AWAY | FAULT_OF_DISK, run_kill},
    {"blackout", FAULT_OF_ALL | FAULT_TURNS_AWAY | FAULT_OF_DISK, run_blackout},
    {"freeze", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_IS_LONG | FAULT_OF_DISK, run_kill},
    {"oneway-out", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_IS_LONG, run_kill},
    {"oneway-in", FAULT_OF_LEADER | FAULT_OF_MANY | FAULT_IS_LONG, run_kill},
    {"mixed", FAULT_OF_THREE | FAULT_OF_DISK, run_mixed},
    {"late", FAULT_OF_THREE | FAULT_WITH_OTHERS, run_late},
    {"flip", DAMAGE_FLAGS, damage_flip},
    {"unresolve", FAULT_OF_THREE | FAULT_OF_NAMES, run_unresolve},
    {"memory", DAMAGE_FLAGS, damage_memory},
    {"delete", DAMAGE_FLAGS, damage_delete},
};
