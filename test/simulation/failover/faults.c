#include "test/simulation/failover/faults.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/store.h"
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
    /* Of a node. */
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

    /* Of a node's port. */
    UNPLUGGED,
    DEAD_PORT,
    DEAF_PORT,
    MUTE_PORT,

    /* Of a link. */
    SPLIT,
    SPLIT_FROM_FIRST,
    SPLIT_FROM_SECOND,
    FRAMES_LOST,
    FRAMES_LATE,
    FRAMES_REPEATED,

    /* Of no node. */
    FIRST_BACKEND_DOWN,
    SECOND_BACKEND_DOWN,
    N_KINDS
};

static const struct {
    const char *name;
    unsigned weight;
    bool is_burst; /* It has new effects all the time, so no rule is judged before its end. */
} kinds[N_KINDS] = {
    [POWER_OFF] = {"fault: power off", 8, false},
    [SHUTDOWN] = {"fault: shutdown", 3, false},
    [STALL] = {"fault: stalled machine", 3, false},
    [TRAFFIC_KILLED] = {"fault: lbtrafficd killed", 4, false},
    [TRAFFIC_STOPPED] = {"fault: lbtrafficd stopped", 5, false},
    [TRAFFIC_FROZEN] = {"fault: lbtrafficd frozen", 3, false},
    [TRAFFIC_EMPTIED] = {"fault: lbtrafficd killed, and its rules flushed", 2, false},
    [STORE_KILLED] = {"fault: lbstated killed", 4, false},
    [STORE_FROZEN] = {"fault: lbstated frozen", 1, false},
    [STORE_EMPTIED] = {"fault: lbstated without its state directory", 2, false},
    [STORE_CUT_OFF] = {"fault: lbstated cut off", 2, false},
    [STORE_CANNOT_CALL] = {"fault: lbstated can't call", 1, false},
    [STORE_CANNOT_BE_CALLED] = {"fault: lbstated can't be called", 1, false},
    [STORE_LOSES_ANSWERS] = {"fault: lbstated gets no answers", 1, false},
    [STORE_SLOW] = {"fault: lbstated slow", 1, true},
    [SERVICE_FAILS] = {"fault: own service fails", 3, false},
    [BACKENDS_FILTERED] = {"fault: backends unreachable", 2, false},
    [UNPLUGGED] = {"fault: cable pulled", 4, false},
    [DEAD_PORT] = {"fault: dead port", 4, false},
    [DEAF_PORT] = {"fault: port that only sends", 2, false},
    [MUTE_PORT] = {"fault: port that only receives", 2, false},
    [SPLIT] = {"fault: switches apart", 6, false},
    [SPLIT_FROM_FIRST] = {"fault: no frames from switch 0 to 1", 2, false},
    [SPLIT_FROM_SECOND] = {"fault: no frames from switch 1 to 0", 2, false},
    [FRAMES_LOST] = {"fault: lost frames", 3, true},
    [FRAMES_LATE] = {"fault: late frames", 2, true},
    [FRAMES_REPEATED] = {"fault: repeated frames", 2, true},
    [FIRST_BACKEND_DOWN] = {"fault: first backend down", 2, false},
    [SECOND_BACKEND_DOWN] = {"fault: second backend down", 2, false},
};

struct fault {
    enum kind kind;
    struct node *node; /* NULL: it is of no single node. */
    unsigned link;
    unsigned percent; /* Of the frames. */
    bool is_harmless;
    uint64_t end_ms;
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
    if (node->has_power && (has(POWER_OFF, node) || (*shuts_down && !node->lbtrafficd.runs))) {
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

    if (node->lbstated.runs &&
        (has(STORE_KILLED, node) || has(STORE_EMPTIED, node) != member->is_emptied)) {
        end_lbstated(node);
    }
    *member = (struct member){.is_emptied = has(STORE_EMPTIED, node),
                              .is_cut_off = has(STORE_CUT_OFF, node),
                              .cannot_call = has(STORE_CANNOT_CALL, node),
                              .cannot_be_called = has(STORE_CANNOT_BE_CALLED, node),
                              .loses_answers = has(STORE_LOSES_ANSWERS, node),
                              .is_slow = has(STORE_SLOW, node)};
    if (node->has_power && !node->lbstated.runs && !has(STORE_KILLED, node)) {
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

        if (port->is_unplugged != (find(UNPLUGGED, node, link) != NULL)) {
            kernel_set_carrier(node, link, port->is_unplugged);
        }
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
    backends.is_down[0] = has(FIRST_BACKEND_DOWN, NULL);
    backends.is_down[1] = has(SECOND_BACKEND_DOWN, NULL);
    FOR_NODES(node) {
        backends.has_failed_service[node->index] = has(SERVICE_FAILS, node);
        backends.is_filtered[node->index] = has(BACKENDS_FILTERED, node);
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
    bool has_link = fault->kind >= UNPLUGGED && fault->kind < FIRST_BACKEND_DOWN;

    TRACE("== %s%s%s%s%s%s", n_faults > 0 ? "" : "end of ", fault->is_harmless ? "harmless " : "",
          kinds[fault->kind].name, fault->node == NULL ? "" : "; ",
          fault->node == NULL ? "" : fault->node->name,
          !has_link          ? ""
          : fault->link == 0 ? "; eth0"
                             : "; eth1");
    rules_note_change();
    if (fault->kind >= FRAMES_LOST && fault->kind <= FRAMES_REPEATED) {
        rules_note_bad_frames(fault->link);
    } else if (fault->kind >= SPLIT && fault->kind < FRAMES_LOST) {
        noticed_ms[fault->link] = world.now_ms + NOTICE_MS;
    }
    FOR_NODES(node) {
        if (!fault->is_harmless && fault->kind < FIRST_BACKEND_DOWN &&
            (fault->node == NULL || fault->node == node)) {
            rules_count_faults(node, n_faults);
        }
    }
    apply();
}

static void begin(struct fault fault)
{
    bool is_first = fault.end_ms == NEVER && rules_are_calm();

    if (n_active < ACTIVE_MAX && find(fault.kind, fault.node, fault.link) == NULL) {
        world_count(fault.is_harmless ? "harmless restarts and stalls" : kinds[fault.kind].name);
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
    note(&fault, -1);
}

static enum kind choose_kind(void)
{
    for (;;) {
        enum kind kind = (enum kind)random_below(N_KINDS);

        if (random_below(8) < kinds[kind].weight &&
            (world.has_two_switches || kind < SPLIT || kind > SPLIT_FROM_SECOND)) {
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
            chosen = lbtrafficd_answers_for(node, address) ? node : chosen;
        }
    }
    return chosen;
}

void faults_begin_one(void)
{
    struct fault fault = {.kind = choose_kind(), .end_ms = NEVER};

    if (fault.kind < SPLIT) {
        fault.node = choose_node();
    }
    if (fault.kind >= UNPLUGGED && fault.kind < FIRST_BACKEND_DOWN) {
        fault.link = random_below(world.n_links);
    }
    fault.percent = RANDOM_OF(5, 30, 60, 90);
    if (kinds[fault.kind].is_burst || random_percent(20)) {
        fault.end_ms = world.now_ms + 1 + random_below(BURST_MS_MAX);
    }
    begin(fault);
}

static unsigned get_harmless_stall_ms(void)
{
    unsigned failover_ms = world.failover_ms;

    FOR_ADDRESSES(address) {
        failover_ms = MIN(failover_ms, world_failover_ms(address->network));
    }
    return failover_ms - MIN(failover_ms / 2, 400);
}

void faults_begin_harmless(void)
{
    struct fault fault = {.kind = (enum kind)RANDOM_OF(TRAFFIC_STOPPED, STORE_KILLED, STALL),
                          .is_harmless = true};

    fault.node = choose_node();
    fault.end_ms = world.now_ms + 1 +
                   random_below(fault.kind == STALL ? get_harmless_stall_ms() : RESTART_MS_MAX);
    if (rules_are_calm()) {
        begin(fault);
    }
}

bool faults_end_one(void)
{
    if (n_active == 0) {
        return false;
    }
    end(random_below((unsigned)n_active));
    return true;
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
