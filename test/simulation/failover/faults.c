#include "test/simulation/failover/faults.h"

#include "test/simulation/failover/trials.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/survival.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"

#include <string.h>
#include <sys/param.h>

#define ACTIVE_MAX     12
#define BURST_MS_MAX   4000
#define BOOT_MS_MAX    600 /* Between the starts of the two daemons. */
#define RESTART_MS_MAX 1500
#define NOTICE_MS      (2 * PINGS_INTERVAL_MS) /* For a daemon's first frame after a repair. */

enum kind {
    POWER_OFF,
    SHUTDOWN,
    STALL,
    TRAFFIC_KILLED,
    TRAFFIC_STOPPED,
    TRAFFIC_FROZEN,
    TRAFFIC_EMPTIED,
    STORE_KILLED,
    STORE_FROZEN,
    STORE_EMPTIED,
    STORE_CUT_OFF,
    STORE_CANNOT_CALL,
    STORE_CANNOT_BE_CALLED,
    STORE_LOSES_ANSWERS,
    STORE_SLOW,
    SERVICE_FAILS,
    BACKENDS_FILTERED,
    UNPLUGGED,
    DEAD_PORT,
    DEAF_PORT,
    MUTE_PORT,
    SPLIT,
    SPLIT_FROM_FIRST,
    SPLIT_FROM_SECOND,
    FRAMES_LOST,
    FRAMES_LATE,
    FRAMES_REPEATED,
    FIRST_BACKEND_DOWN,
    SECOND_BACKEND_DOWN,
    BOND_LINK_DOWN,
    ROUTING_KILLED,
    ROUTING_FROZEN,
    BRIDGES_DELETED,
    BRIDGES_BLOCKED,
    SESSION_REFUSED,
    ROUTER_WITHOUT_BGP,
    SWITCH_OFF,
    PORT_FILTERED,
    STORES_KILLED,
    GATEWAY_IGNORES,
    DEFAULT_ROUTE_DELETED,
    GATEWAY_SILENT,
    N_KINDS,
};

/* What a fault is of. A bit says that it has a node, and one that it has a link. */
enum scope { OF_ALL, OF_NODE, OF_LINK, OF_PORT };

/* What the set-up must have. */
enum need { ANY, TWO_SWITCHES, BONDS, BGP, GATEWAYS };

static const struct {
    const char *name;
    enum scope scope;
    enum need need;
    unsigned weight; /* Up to 8. */
    bool is_burst;   /* It has new effects all the time, so no rule is judged before its end. */
} kinds[N_KINDS] = {
    [POWER_OFF] = {"fault: power off", OF_NODE, ANY, 8, false},
    [SHUTDOWN] = {"fault: shutdown", OF_NODE, ANY, 3, false},
    [STALL] = {"fault: stalled machine", OF_NODE, ANY, 3, false},
    [TRAFFIC_KILLED] = {"fault: lbtrafficd killed", OF_NODE, ANY, 4, false},
    [TRAFFIC_STOPPED] = {"fault: lbtrafficd stopped", OF_NODE, ANY, 5, false},
    [TRAFFIC_FROZEN] = {"fault: lbtrafficd frozen", OF_NODE, ANY, 3, false},
    [TRAFFIC_EMPTIED] = {"fault: lbtrafficd killed, and its rules flushed", OF_NODE, ANY, 2, false},
    [STORE_KILLED] = {"fault: lbstated killed", OF_NODE, ANY, 4, false},
    [STORE_FROZEN] = {"fault: lbstated frozen", OF_NODE, ANY, 1, false},
    [STORE_EMPTIED] = {"fault: lbstated without its state directory", OF_NODE, ANY, 2, false},
    [STORE_CUT_OFF] = {"fault: lbstated cut off", OF_NODE, ANY, 2, false},
    [STORE_CANNOT_CALL] = {"fault: lbstated can't call", OF_NODE, ANY, 1, false},
    [STORE_CANNOT_BE_CALLED] = {"fault: lbstated can't be called", OF_NODE, ANY, 1, false},
    [STORE_LOSES_ANSWERS] = {"fault: lbstated gets no answers", OF_NODE, ANY, 1, false},
    [STORE_SLOW] = {"fault: lbstated slow", OF_NODE, ANY, 1, true},
    [SERVICE_FAILS] = {"fault: own service fails", OF_NODE, ANY, 3, false},
    [BACKENDS_FILTERED] = {"fault: backends unreachable", OF_NODE, ANY, 2, false},
    [UNPLUGGED] = {"fault: cable pulled", OF_PORT, ANY, 4, false},
    [DEAD_PORT] = {"fault: dead port", OF_PORT, ANY, 4, false},
    [DEAF_PORT] = {"fault: port that only sends", OF_PORT, ANY, 2, false},
    [MUTE_PORT] = {"fault: port that only receives", OF_PORT, ANY, 2, false},
    [SPLIT] = {"fault: switches apart", OF_LINK, TWO_SWITCHES, 6, false},
    [SPLIT_FROM_FIRST] = {"fault: no frames from switch 0 to 1", OF_LINK, TWO_SWITCHES, 2, false},
    [SPLIT_FROM_SECOND] = {"fault: no frames from switch 1 to 0", OF_LINK, TWO_SWITCHES, 2, false},
    [FRAMES_LOST] = {"fault: lost frames", OF_LINK, ANY, 3, true},
    [FRAMES_LATE] = {"fault: late frames", OF_LINK, ANY, 2, true},
    [FRAMES_REPEATED] = {"fault: repeated frames", OF_LINK, ANY, 2, true},
    [FIRST_BACKEND_DOWN] = {"fault: first backend down", OF_ALL, ANY, 2, false},
    [SECOND_BACKEND_DOWN] = {"fault: second backend down", OF_ALL, ANY, 2, false},
    [BOND_LINK_DOWN] = {"fault: dead link of a bond", OF_PORT, BONDS, 8, false},
    [ROUTING_KILLED] = {"fault: routing daemon killed", OF_NODE, BGP, 8, false},
    [ROUTING_FROZEN] = {"fault: routing daemon frozen", OF_NODE, BGP, 5, false},
    [BRIDGES_DELETED] = {"fault: bridges deleted", OF_NODE, BGP, 4, true},
    [BRIDGES_BLOCKED] = {"fault: bridges can't be made", OF_NODE, BGP, 4, false},
    [SESSION_REFUSED] = {"fault: router refuses a session", OF_PORT, BGP, 8, false},
    [ROUTER_WITHOUT_BGP] = {"fault: router ends all sessions", OF_LINK, BGP, 5, false},
    [SWITCH_OFF] = {"fault: no node has a carrier", OF_LINK, BGP, 5, false},
    [PORT_FILTERED] = {"fault: switches drop a listen port", OF_ALL, BGP, 8, false},
    [STORES_KILLED] = {"fault: each lbstated killed", OF_ALL, ANY, 0, false},
    [GATEWAY_IGNORES] = {"fault: gateway ignores a node", OF_PORT, GATEWAYS, 8, false},
    [DEFAULT_ROUTE_DELETED] = {"fault: default route deleted", OF_NODE, GATEWAYS, 8, false},
    [GATEWAY_SILENT] = {"fault: gateway ignores all nodes", OF_LINK, GATEWAYS, 8, false},
};

struct fault {
    enum kind kind;
    struct node *node; /* NULL: it is of no single node. */
    unsigned link;
    unsigned percent; /* Of the frames. */
    bool is_harmless;
    uint64_t end_ms;
    size_t number; /* For survival.h. */
};

static struct fault active[ACTIVE_MAX];
static size_t n_active;
static uint64_t traffic_start_ms[NODES_MAX]; /* The earliest time after a boot. */
static bool is_shutting_down[NODES_MAX];
static uint64_t noticed_ms[LINKS_MAX]; /* For the last change between the switches. */

/* NODE is NULL and LINK is 0 where they don't apply to KIND. */
static const struct fault *find(enum kind kind, const struct node *node, unsigned link)
{
    for (const struct fault *i = active; i < active + n_active; i++) {
        if (i->kind == kind && i->node == node && i->link == link) {
            return i;
        }
    }
    return NULL;
}

static bool has(enum kind kind, const struct node *node)
{
    return find(kind, node, 0) != NULL;
}

static void end_lbstated(struct node *node)
{
    lbstated_end(node);
    watch_note_end(node);
}

static void power_off(struct node *node)
{
    lbtrafficd_kill(node);
    end_lbstated(node);
    kernel_reset(node);
    node->has_power = is_shutting_down[node->index] = false;
}

static void apply_to_power(struct node *node)
{
    bool *shuts_down = &is_shutting_down[node->index];

    *shuts_down |= node->has_power && has(SHUTDOWN, node);
    if (node->has_power && (has(POWER_OFF, node) || (*shuts_down && lbtrafficd_has_exited(node)))) {
        power_off(node);
    } else if (*shuts_down) {
        lbtrafficd_leave(node);
    } else if (!node->has_power && !has(POWER_OFF, node) && !has(SHUTDOWN, node)) {
        node->has_power = true;
        traffic_start_ms[node->index] = world.now_ms + random_below(BOOT_MS_MAX);
    }
    node->is_stalled = node->has_power && has(STALL, node) && !*shuts_down;
}

static void apply_to_lbstated(struct node *node)
{
    struct member *member = &replicas.members[node->index];
    bool is_killed = has(STORE_KILLED, node) || has(STORES_KILLED, NULL);

    if (node->lbstated.runs && (is_killed || has(STORE_EMPTIED, node) != member->is_emptied)) {
        end_lbstated(node);
    }
    *member = (struct member){.is_emptied = has(STORE_EMPTIED, node),
                              .is_cut_off = has(STORE_CUT_OFF, node),
                              .cannot_call = has(STORE_CANNOT_CALL, node),
                              .cannot_be_called = has(STORE_CANNOT_BE_CALLED, node),
                              .loses_answers = has(STORE_LOSES_ANSWERS, node),
                              .is_slow = has(STORE_SLOW, node)};
    if (node->has_power && !node->lbstated.runs && !is_killed) {
        lbstated_start(node);
    }
    node->lbstated.is_frozen = node->lbstated.runs && has(STORE_FROZEN, node);
}

static bool should_start_lbtrafficd(const struct node *node)
{
    return node->has_power && !node->only_votes && !node->lbtrafficd.runs && !node->is_stalled &&
           !is_shutting_down[node->index] && !has(TRAFFIC_KILLED, node) &&
           !has(TRAFFIC_EMPTIED, node) && !has(TRAFFIC_STOPPED, node);
}

/* A daemon that is told to end is thawed, as systemd does. */
static void apply_to_lbtrafficd(struct node *node)
{
    if (has(TRAFFIC_KILLED, node) || has(TRAFFIC_EMPTIED, node)) {
        lbtrafficd_kill(node);
    } else if (has(TRAFFIC_STOPPED, node)) {
        lbtrafficd_stop(node);
    } else if (should_start_lbtrafficd(node) && world.now_ms >= traffic_start_ms[node->index]) {
        lbtrafficd_start(node);
    }
    if (has(TRAFFIC_EMPTIED, node)) {
        kernel_flush_rules(node);
    }
    node->lbtrafficd.is_frozen =
        node->lbtrafficd.runs && has(TRAFFIC_FROZEN, node) && !lbtrafficd_is_ending(node);
}

static unsigned percent_of(enum kind kind, unsigned link)
{
    const struct fault *fault = find(kind, NULL, link);

    return fault == NULL ? 0 : fault->percent;
}

static void apply_to_link(unsigned link)
{
    struct wire *wire = &wires[link];

    wire->is_cut_from[0] = find(SPLIT, NULL, link) || find(SPLIT_FROM_FIRST, NULL, link);
    wire->is_cut_from[1] = find(SPLIT, NULL, link) || find(SPLIT_FROM_SECOND, NULL, link);
    wire->lost_percent = percent_of(FRAMES_LOST, link);
    wire->late_percent = percent_of(FRAMES_LATE, link);
    wire->repeated_percent = percent_of(FRAMES_REPEATED, link);
    FOR_NODES(node) {
        struct port *port = wire_port(node, link);

        if (port->is_unplugged != (find(UNPLUGGED, node, link) || find(SWITCH_OFF, NULL, link))) {
            kernel_set_carrier(node, link, port->is_unplugged);
        }
        kernel_set_bond_fault(node, link, find(BOND_LINK_DOWN, node, link) != NULL);
        wire_router(link)->ignores[node->index] =
            find(GATEWAY_IGNORES, node, link) || find(GATEWAY_SILENT, NULL, link);
        bgp.is_refused[link][node->index] =
            find(SESSION_REFUSED, node, link) || find(ROUTER_WITHOUT_BGP, NULL, link);
        port->drops_received = find(DEAD_PORT, node, link) || find(DEAF_PORT, node, link);
        port->drops_sent = find(DEAD_PORT, node, link) || find(MUTE_PORT, node, link);
    }
}

/* Brings the world in line with the active faults. */
static void apply(void)
{
    for (unsigned link = 0; link < world.n_links; link++) {
        apply_to_link(link);
    }
    trials_are_filtered = has(PORT_FILTERED, NULL);
    backends.is_down[0] = has(FIRST_BACKEND_DOWN, NULL);
    backends.is_down[1] = has(SECOND_BACKEND_DOWN, NULL);
    FOR_NODES(node) {
        backends.has_failed_service[node->index] = has(SERVICE_FAILS, node);
        backends.is_filtered[node->index] = has(BACKENDS_FILTERED, node);
        bgp.is_killed[node->index] = has(ROUTING_KILLED, node);
        bgp.is_frozen[node->index] = has(ROUTING_FROZEN, node);
        exports_block(node, has(BRIDGES_BLOCKED, node));
        routes_set_default(node, !has(DEFAULT_ROUTE_DELETED, node));
        apply_to_power(node);
        apply_to_lbstated(node);
        apply_to_lbtrafficd(node);
    }
}

/* Otherwise no daemon notices a cut between the switches. */
static bool has_daemons_at_both_switches(unsigned link)
{
    bool has[2] = {false, false};

    FOR_NODES(node) {
        const struct port *port = wire_port(node, link);

        has[port->at_switch] |= process_is_awake(&node->lbtrafficd) && !port->is_unplugged &&
                                !port->drops_received && !port->drops_sent;
    }
    return has[0] && has[1];
}

/* N_FAULTS is 1 when FAULT begins, and -1 when it ends. */
static void note(const struct fault *fault, int n_faults)
{
    bool has_link = (kinds[fault->kind].scope & OF_LINK) != 0;
    bool is_of_gateway = kinds[fault->kind].need == GATEWAYS;
    bool allows_moves = !is_of_gateway && !fault->is_harmless && fault->kind != BOND_LINK_DOWN &&
                        (kinds[fault->kind].scope != OF_ALL || fault->kind == STORES_KILLED);

    TRACE("== %s%s%s%s%s%s", n_faults > 0 ? "" : "end of ", fault->is_harmless ? "harmless " : "",
          kinds[fault->kind].name, fault->node == NULL ? "" : "; ",
          fault->node == NULL ? "" : fault->node->name,
          !has_link          ? ""
          : fault->link == 0 ? "; eth0"
                             : "; eth1");
    rules_note_change();
    if (fault->is_harmless && fault->node == NULL) {
        moves_note_shared_loss();
    }
    if (fault->kind >= FRAMES_LOST && fault->kind <= FRAMES_REPEATED) {
        rules_note_bad_frames(fault->link);
    } else if (fault->kind >= SPLIT && fault->kind < FRAMES_LOST) {
        noticed_ms[fault->link] = world.now_ms + NOTICE_MS;
    } else if (fault->kind == BRIDGES_DELETED && n_faults > 0) {
        exports_delete_bridges(fault->node);
    } else if (is_of_gateway) {
        moves_count_gateway_faults(n_faults);
    }
    FOR_NODES(node) {
        if (allows_moves && (fault->node == NULL || fault->node == node)) {
            moves_count_faults(node, n_faults);
        }
    }
    apply();
}

static void begin(struct fault fault)
{
    bool is_first = fault.end_ms == NEVER && rules_are_calm();

    if (n_active < ACTIVE_MAX && find(fault.kind, fault.node, fault.link) == NULL) {
        world_count(!fault.is_harmless   ? kinds[fault.kind].name
                    : fault.node == NULL ? "harmless losses of a shared uplink"
                                         : "harmless restarts and stalls");
        fault.number = survival_begin_fault(
            fault.kind == SHUTDOWN                                         ? FAULT_PLANNED
            : fault.kind == TRAFFIC_EMPTIED || fault.kind == STORE_EMPTIED ? FAULT_DOUBLE
                                                                           : FAULT_SINGLE);
        active[n_active++] = fault;
        note(&fault, 1);
        if (is_first &&
            (fault.kind == POWER_OFF || fault.kind == STALL || fault.kind == UNPLUGGED ||
             fault.kind == TRAFFIC_KILLED || fault.kind == TRAFFIC_FROZEN)) {
            rules_expect_quick_failover();
        }
    }
}

static void end(size_t index)
{
    const struct fault fault = active[index];

    active[index] = active[--n_active];
    survival_end_fault(fault.number);
    note(&fault, -1);
}

static bool is_possible(enum kind kind)
{
    const bool is_met[] = {[ANY] = true,
                           [TWO_SWITCHES] = world.has_two_switches,
                           [BONDS] = world.has_bonds,
                           [BGP] = world.n_uplinks > 0,
                           [GATEWAYS] = world.has_gateway_faults};

    return kinds[kind].weight > 0 && is_met[kinds[kind].need];
}

/* A new kind at the end changes only the runs whose set-up allows it. */
static enum kind choose_kind(void)
{
    unsigned n_kinds = N_KINDS;

    if (world.has_gateway_faults && random_percent(40)) {
        return (enum kind)RANDOM_OF(GATEWAY_IGNORES, GATEWAY_IGNORES, DEFAULT_ROUTE_DELETED,
                                    GATEWAY_SILENT);
    }
    if (world.has_tied_links && random_percent(50)) {
        return UNPLUGGED;
    }
    if (world.has_one_group && random_percent(70)) {
        return (enum kind)RANDOM_OF(POWER_OFF, BACKENDS_FILTERED, BACKENDS_FILTERED, SERVICE_FAILS);
    }
    while (!is_possible((enum kind)(n_kinds - 1))) {
        n_kinds--;
    }
    for (;;) {
        enum kind kind = (enum kind)random_below(n_kinds);

        if (random_below(8) < kinds[kind].weight && is_possible(kind)) {
            return kind;
        }
    }
}

/* Faults of a node that has an address matter most. */
static struct node *choose_node(void)
{
    const struct address *address = &world.addresses[random_below(world.n_addresses)];
    struct node *chosen = &world.nodes[random_below(world.n_nodes)];

    if (random_percent(50)) {
        FOR_NODES(node) {
            bool has_it = address->network == NETWORK_BGP
                              ? node->id == store_record(address)->holder.member_id
                              : lbtrafficd_answers_for(node, address);

            chosen = has_it ? node : chosen;
        }
    }
    return chosen;
}

void faults_begin_one(void)
{
    struct fault fault = {.kind = choose_kind(), .end_ms = NEVER};

    if ((kinds[fault.kind].scope & OF_NODE) != 0) {
        fault.node = choose_node();
    }
    if ((kinds[fault.kind].scope & OF_LINK) != 0) {
        fault.link = random_below(kinds[fault.kind].need == BGP ? world.n_uplinks : world.n_links);
    }
    fault.percent = RANDOM_OF(5, 30, 60, 90);
    if (kinds[fault.kind].is_burst || random_percent(20)) {
        fault.end_ms = world.now_ms + 1 + random_below(BURST_MS_MAX);
    }
    begin(fault);
}

void faults_kill_stores(void)
{
    begin((struct fault){.kind = STORES_KILLED, .end_ms = NEVER});
}

void faults_unplug_without_stores(struct node *node)
{
    faults_kill_stores();
    begin((struct fault){.kind = UNPLUGGED, .node = node, .link = 1, .end_ms = NEVER});
}

void faults_lose_records(void (*run_for)(unsigned ms))
{
    const unsigned index = random_below(world.n_nodes);
    const struct fault steps[] = {
        {.kind = STORE_KILLED, .node = &world.nodes[index], .end_ms = NEVER},
        {.kind = STALL, .node = &world.nodes[(index + 1) % world.n_nodes], .end_ms = BURST_MS_MAX},
        {.kind = TRAFFIC_STOPPED, .node = &world.nodes[index], .end_ms = RESTART_MS_MAX},
    };
    const unsigned n_steps = sizeof steps / sizeof steps[0];
    const unsigned backend_step = random_below(n_steps + 1);

    for (unsigned i = 0; i <= n_steps; i++) {
        if (i == backend_step) {
            begin((struct fault){.kind = FIRST_BACKEND_DOWN, .end_ms = NEVER});
            run_for(random_below(2 * BURST_MS_MAX));
        }
        if (i < n_steps) {
            struct fault fault = steps[i];

            if (fault.end_ms != NEVER) {
                fault.end_ms = world.now_ms + 1 + random_below((unsigned)fault.end_ms);
            }
            begin(fault);
            run_for(random_below(2 * BURST_MS_MAX));
        }
    }
}

static unsigned get_harmless_stall_ms(void)
{
    unsigned failover_ms = world.failover_ms;

    FOR_ADDRESSES(address) {
        failover_ms = MIN(failover_ms, world_failover_ms(address->network));
    }
    failover_ms = world.n_uplinks > 0 ? MIN(failover_ms, world.hold_ms) : failover_ms;
    return failover_ms - MIN(failover_ms / 2, 400);
}

void faults_begin_harmless(void)
{
    struct fault fault = {.kind = (enum kind)RANDOM_OF(TRAFFIC_STOPPED, STORE_KILLED, STALL),
                          .is_harmless = true};

    if (world.n_uplinks > 0 && random_percent(25)) {
        fault.kind = ROUTING_KILLED;
    } else if (world.n_uplinks == 1 && world.has_cluster_link && random_percent(50)) {
        fault.kind = (enum kind)RANDOM_OF(SWITCH_OFF, ROUTER_WITHOUT_BGP);
    }
    fault.node = kinds[fault.kind].scope == OF_NODE ? choose_node() : NULL;
    fault.end_ms = world.now_ms + 1 +
                   random_below(fault.kind == STALL ? get_harmless_stall_ms() : RESTART_MS_MAX);
    if (rules_are_calm()) {
        begin(fault);
    }
}

void faults_restart_lbtrafficd(struct node *node)
{
    begin((struct fault){.kind = TRAFFIC_STOPPED,
                         .node = node,
                         .is_harmless = true,
                         .end_ms = world.now_ms + 1 + random_below(RESTART_MS_MAX)});
}

bool faults_end_one(void)
{
    if (n_active == 0) {
        return false;
    }
    end(random_below((unsigned)n_active));
    return true;
}

unsigned faults_count(void)
{
    return (unsigned)n_active;
}

static bool awaits_daemon(const struct node *node)
{
    return should_start_lbtrafficd(node) || is_shutting_down[node->index] ||
           (lbtrafficd_is_ending(node) && !node->is_stalled) ||
           (!node->has_power && !has(POWER_OFF, node) && !has(SHUTDOWN, node));
}

bool faults_are_changing(void)
{
    bool are_changing = false;

    for (size_t i = 0; i < n_active; i++) {
        are_changing |= active[i].end_ms != NEVER;
    }
    FOR_NODES(node) {
        are_changing |= awaits_daemon(node);
    }
    return are_changing;
}

void faults_tick(void)
{
    for (size_t i = n_active; i-- > 0;) {
        if (active[i].end_ms <= world.now_ms) {
            end(i);
        }
    }
    for (unsigned link = 0; link < world.n_links; link++) {
        if (world.now_ms < noticed_ms[link] && !has_daemons_at_both_switches(link)) {
            rules_note_bad_frames(link);
        }
    }
    if (faults_are_changing()) {
        rules_note_change();
        apply();
    }
}

void faults_reset(void)
{
    n_active = 0;
    memset(noticed_ms, 0, sizeof noticed_ms);
    apply();
}

void faults_power_off(void)
{
    FOR_NODES(node) {
        power_off(node);
    }
}
