#include "test/simulation/faults.h"

#include "test/simulation/disk.h"
#include "test/simulation/members.h"
#include "test/simulation/network.h"
#include "test/simulation/process.h"
#include "test/simulation/rules.h"

enum fault {
    FAULT_PARTITION,
    FAULT_ISOLATION,
    FAULT_ONE_WAY,
    FAULT_CRASH,
    FAULT_KILL,
    FAULT_WRONG_REPORT,
    FAULT_POWER,
    FAULT_STALL,
    N_FAULTS
};

static struct {
    unsigned weights[N_FAULTS];
    unsigned total_weight;
    unsigned interval_ms_max;
    unsigned duration_ms_max;
    unsigned provoked_percent;
} mix;

static uint64_t reconnect_ms; /* The end of the latest fault of the network. */

static void on_start(struct node *none, void *data)
{
    struct node *node = data;

    (void)none;
    if (node->process == NULL) {
        process_start(node);
        members_start(node);
        rules_check(node);
    }
}

static void crash(struct node *node)
{
    world.counts[COUNT_CRASHES] += node->process != NULL;
    process_crash(node);
    world_schedule(random_below(mix.duration_ms_max), NULL, on_start, node);
}

/* Tells some of the others that the process of GONE has ended. A report can overtake messages. */
static void report_gone(struct node *gone, unsigned percent, enum count count)
{
    for (unsigned i = 0; i < world.n_nodes; i++) {
        struct node *node = &world.nodes[i];

        if (node != gone && node->process != NULL && random_percent(percent)) {
            world.counts[count]++;
            process_report_gone(node, gone, random_below(5));
        }
    }
}

/* Unlike a machine that fails, a killed process is noticed by the nodes that reach it. */
static void kill_process(struct node *node)
{
    if (node->process != NULL && node->process->raft.state == RAFT_LEADER) {
        world.leader_gone_ms = world.now_ms;
    }
    crash(node);
    report_gone(node, 90, COUNT_GONE);
}

static void on_reconnect(struct node *none, void *data)
{
    (void)none;
    (void)data;
    if (world.now_ms == reconnect_ms) {
        network_connect_all();
    }
}

/* Replaces the previous fault of the network. GROUP has a bit for each slot. */
static void separate(unsigned group, bool is_one_way)
{
    network_connect_all();
    network_cut(group, ~group);
    if (!is_one_way) {
        network_cut(~group, group);
        world.counts[COUNT_PARTITIONS]++;
    }
    reconnect_ms = world.now_ms + random_below(mix.duration_ms_max);
    world_schedule(reconnect_ms - world.now_ms, NULL, on_reconnect, NULL);
}

/* Returns NODE and random other nodes, half of all. */
static unsigned choose_half(const struct node *node)
{
    unsigned group = 1U << node->slot;

    while ((unsigned)__builtin_popcount(group) < world.n_nodes / 2) {
        group |= 1U << random_node()->slot;
    }
    return group;
}

static void strike(struct node *node)
{
    unsigned draw = random_below(mix.total_weight);
    unsigned fault = 0;

    for (; draw >= mix.weights[fault]; fault++) {
        draw -= mix.weights[fault];
    }
    switch (fault) {
    case FAULT_PARTITION:
        separate(choose_half(node), false);
        break;
    case FAULT_ISOLATION:
        separate(1U << node->slot, false);
        break;
    case FAULT_ONE_WAY:
        separate(random_below(1U << world.n_nodes), true);
        break;
    case FAULT_CRASH:
        crash(node);
        break;
    case FAULT_KILL:
        kill_process(node);
        break;
    case FAULT_WRONG_REPORT:
        report_gone(node, 50, COUNT_WRONGLY_GONE);
        break;
    case FAULT_POWER:
        for (unsigned i = 0; i < world.n_nodes; i++) {
            crash(&world.nodes[i]);
        }
        break;
    default:
        TRACE(node, "has a stalled disk");
        world.counts[COUNT_STALLS]++;
        disk_stall(node, random_below(mix.duration_ms_max));
    }
}

static void on_interval(struct node *none, void *data)
{
    if (world.is_healed) {
        return;
    }
    /* A removed member has run on until now, and may have disturbed the others. */
    for (unsigned i = 0; i < world.n_nodes; i++) {
        if (members_take_removed(&world.nodes[i])) {
            process_replace(&world.nodes[i]);
            on_start(none, &world.nodes[i]);
        }
    }
    strike(random_node());
    world_schedule(random_below(mix.interval_ms_max), none, on_interval, data);
}

/* Each run leaves out some kinds, so that the others meet more often. */
void faults_reset(void)
{
    mix.weights[FAULT_PARTITION] = RANDOM_OF(1, 8, 8);
    mix.weights[FAULT_ISOLATION] = RANDOM_OF(0, 4, 8);
    mix.weights[FAULT_ONE_WAY] = RANDOM_OF(0, 0, 4);
    mix.weights[FAULT_CRASH] = RANDOM_OF(0, 1, 4, 4);
    mix.weights[FAULT_KILL] = RANDOM_OF(0, 1, 4, 4);
    mix.weights[FAULT_WRONG_REPORT] = RANDOM_OF(0, 0, 4);
    mix.weights[FAULT_POWER] = RANDOM_OF(0, 0, 0, 1);
    mix.weights[FAULT_STALL] = RANDOM_OF(0, 0, 4);
    mix.total_weight = 0;
    for (unsigned i = 0; i < N_FAULTS; i++) {
        mix.total_weight += mix.weights[i];
    }
    mix.interval_ms_max = RANDOM_OF(500, 2000, 4000);
    mix.duration_ms_max = RANDOM_OF(300, 1000, 1000);
    mix.provoked_percent = RANDOM_OF(10, 40, 70, 70);
    for (unsigned i = 0; i < world.n_nodes; i++) {
        on_start(NULL, &world.nodes[i]);
    }
    world_schedule(random_below(mix.interval_ms_max), NULL, on_interval, NULL);
}

void faults_provoke(struct node *node)
{
    while (!world.is_healed && random_percent(mix.provoked_percent)) {
        strike(node);
        if (random_percent(50)) {
            break;
        }
    }
}

void faults_heal(void)
{
    TRACE(NULL, "the faults end");
    world.is_healed = true;
    network_connect_all();
}
