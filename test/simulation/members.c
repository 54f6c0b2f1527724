#include "test/simulation/members.h"

#include "cluster/roles.h"
#include "test/simulation/network.h"
#include "test/simulation/orders.h"

#include <string.h>

#define RETRY_MS        40
#define HEALED_WRITE_MS 100

static struct member {
    /* The member's record. */
    const char *failure_domain;
    bool is_evacuated;
    bool is_leaving;
    bool is_forced; /* It is removed whatever its role. */
    bool is_removed;

    /* Its daemon. */
    bool is_managing; /* on_manage() is scheduled, or an order runs. */
    bool is_writing;  /* on_write() is scheduled. */
} members[NODES_MAX];

static struct {
    struct roles_config config;
    unsigned write_ms_max;      /* Between writes; 0: the cluster is idle. */
    unsigned admin_ms_max;      /* Between the administrator's commands. */
    unsigned pause_ms_max;      /* Between the leader's orders. */
    unsigned misjudged_percent; /* What a leader knows about a member is outdated. */
    unsigned removal_percent;
    unsigned resize_percent;
} workload;

static void on_admin(struct node *node, void *data)
{
    struct member *member = &members[random_node()->slot];

    if (world.is_healed) {
        return;
    }
    if (random_percent(workload.removal_percent)) {
        member->is_leaving = true;
        member->is_forced = random_percent(30);
    } else if (random_percent(workload.resize_percent)) {
        workload.config.max_voters = RANDOM_OF(1, 3, 3, 5);
    } else {
        for (unsigned i = 0; i < world.n_nodes; i++) {
            members[i].is_evacuated = &members[i] == member;
        }
    }
    world_schedule(random_below(workload.admin_ms_max), node, on_admin, data);
}

void members_reset(void)
{
    static const char *const domains[] = {"a", "b", "c"};
    unsigned n_domains = RANDOM_OF(1, 1, 3);

    for (unsigned i = 0; i < world.n_nodes; i++) {
        members[i] = (struct member){.failure_domain = domains[random_below(n_domains)]};
    }
    workload.config.max_voters = RANDOM_OF(3, 3, 3, 5);
    workload.config.max_standbys = RANDOM_OF(0, 2, 2, 3);
    workload.write_ms_max = RANDOM_OF(0, 0, 60, 300, 1000);
    workload.admin_ms_max = RANDOM_OF(100, 400, 3000);
    workload.pause_ms_max = RANDOM_OF(2, 2, 50, 200);
    workload.misjudged_percent = RANDOM_OF(0, 30, 100);
    workload.removal_percent = RANDOM_OF(0, 0, 10);
    workload.resize_percent = RANDOM_OF(0, 0, 0, 30);
    world_schedule(random_below(workload.admin_ms_max), NULL, on_admin, NULL);
}

bool members_take_removed(const struct node *node)
{
    struct member *member = &members[node->slot];
    bool is_removed = member->is_removed;

    if (is_removed) {
        *member = (struct member){.failure_domain = member->failure_domain};
    }
    return is_removed;
}

/* Returns what LEADER believes about NODE. A link can fail or return after the quorum check. */
static struct roles_member judge(const struct node *leader, const struct node *node, enum role role)
{
    const struct member *member = &members[node->slot];
    bool answers = network_reaches(leader, node);

    if (!world.is_healed && random_percent(workload.misjudged_percent)) {
        answers = random_percent(90);
    }
    return (struct roles_member){
        .id = node->id,
        .role = (enum raft_role)role,
        .online = answers,
        .silent = !answers,
        .evacuated = member->is_evacuated,
        .leaving = member->is_leaving,
        .failure_domain = member->failure_domain,
    };
}

/* Sets kind, id and role of ORDER. False: there is nothing to do. */
static bool choose(const struct node *leader, struct order *order)
{
    struct roles_member known[NODES_MAX];
    struct roles_change change;
    size_t n_known = 0;

    for (unsigned i = 0; i < world.n_nodes; i++) {
        const struct node *node = &world.nodes[i];
        enum role role = orders_role_of(leader, node->id);
        bool joins = role == ROLE_NONE && !members[i].is_leaving;
        bool leaves = role != ROLE_NONE && node != leader && members[i].is_leaving &&
                      (role == ROLE_SPARE || members[i].is_forced);

        if (joins || leaves) {
            order->kind = joins ? ORDER_ADD : ORDER_REMOVE;
            order->id = node->id;
            return true;
        }
        if (role != ROLE_NONE) {
            known[n_known++] = judge(leader, node, role);
        }
    }
    change = roles_choose(known, n_known, leader->id, &workload.config);
    if (roles_need_answers(&change, known, n_known)) {
        roles_try_as_standby(known, n_known, &change);
    }
    order->kind = change.action == ROLES_TRANSFER ? ORDER_TRANSFER : ORDER_ASSIGN;
    order->id = change.id;
    order->role = (enum role)change.role;
    return change.action != ROLES_NOTHING;
}

static void on_manage(struct node *node, void *data);

static void on_done(struct node *node, const struct order *order, bool succeeded)
{
    const struct node *subject = world_find(order->id);

    if (succeeded && order->kind == ORDER_REMOVE && subject != NULL) {
        members[subject->slot].is_removed = true;
    }
    world_schedule(random_below(succeeded ? workload.pause_ms_max : RETRY_MS), node, on_manage,
                   NULL);
}

static void on_manage(struct node *node, void *data)
{
    struct order order = {.done = on_done};

    if (!orders_can_submit(node)) {
        members[node->slot].is_managing = false;
    } else if (choose(node, &order)) {
        orders_submit(node, &order);
    } else {
        world_schedule(RETRY_MS, node, on_manage, data);
    }
}

static void on_write(struct node *node, void *data)
{
    (void)data;
    members[node->slot].is_writing = false;
    for (unsigned n = RANDOM_OF(1, 1, 1, 3); n > 0 && orders_can_submit(node); n--) {
        orders_write(node);
    }
}

void members_start(struct node *node)
{
    members[node->slot].is_managing = false;
    members[node->slot].is_writing = false;
}

void members_watch(struct node *node)
{
    struct member *member = &members[node->slot];
    unsigned write_ms_max = world.is_healed ? HEALED_WRITE_MS : workload.write_ms_max;

    if (!orders_can_submit(node)) {
        return;
    }
    if (!member->is_managing) {
        member->is_managing = true;
        world_schedule(random_below(workload.pause_ms_max), node, on_manage, NULL);
    }
    if (!member->is_writing && write_ms_max > 0) {
        member->is_writing = true;
        world_schedule(random_below(write_ms_max), node, on_write, NULL);
    }
}
