#include "test/simulation/failover/half_dead.h"

#include "base/clock.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/clients.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/trials.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/vip/vips.h"
#include "traffic/model/judge/judge.h"
#include "traffic/model/judge/reaction_rules.h"

#include <netinet/in.h>
#include <sys/param.h>

#define SAMPLE_MS 100
#define N_CLIENTS 4
#define N_PENDING 25 /* The outcome of a handshake is known after 2.5 s. */

#define HEALED_MS  30000
#define FROZEN_MS  (3000 * DIVERSION_FIRST_S + HEALED_MS) /* Two diversions end within it. */
#define NOTICE_MS  5000  /* Failed handshakes have become known and judged by then. */
#define RESTART_MS 15000 /* Then traffic.prefer counts a restarted member as steady. */
#define VERDICT_MS (JUDGE_MEMORY_US / 1000 + 5000) /* After a repair, no verdict lasts longer. */

/* What the lbtrafficd of one node knows about one port of one address. */
struct watched {
    struct port_history history;
    struct outcome pending[N_PENDING];
    uint64_t excused_until_ms; /* The node may request a move until then. */
};

/* The diversions of the frozen backend of one address. */
struct frozen {
    struct watched watched; /* At the holder, which stays. */
    uint64_t changed_ms;    /* When the last diversion has begun or ended. */
    bool is_diverted;
    unsigned n_ended;
    uint64_t swapped_ms; /* Since then the first backend fails instead. 0: it doesn't yet. */
};

static struct {
    struct watched watched[NODES_MAX][ADDRESSES_MAX];
    uint64_t sample_ms;
    unsigned n_samples;
    bool loses_half[NODES_MAX];
    uint64_t excused_until_ms; /* A node may request a move until then. */

    /* While half_dead_run() counts the moves. */
    bool counts;
    int64_t holder_ids[ADDRESSES_MAX];
    unsigned n_moves[ADDRESSES_MAX];
} own;

static void forget(struct watched *watched)
{
    port_history_close(&watched->history);
    *watched = (struct watched){0};
}

static bool is_sampled(const struct address *address)
{
    return address->is_checked && !address->is_floating && address->network != NETWORK_BGP;
}

bool half_dead_has_shared_port(const struct address *address)
{
    return world.has_half_dead && is_sampled(address);
}

void half_dead_reset(void)
{
    for (size_t i = 0; i < NODES_MAX; i++) {
        for (size_t k = 0; k < ADDRESSES_MAX; k++) {
            forget(&own.watched[i][k]);
        }
        own.loses_half[i] = false;
    }
    own.sample_ms = own.excused_until_ms = own.n_samples = 0;
    own.counts = false;
}

/* OUTCOME_OPEN: no client reaches NODE. */
static enum outcome_kind try_client(const struct node *node, const struct address *address)
{
    const struct host *router = wire_router(address->link);

    if (router->entries[address->index] != node || !facts_is_reached(node, router) ||
        !kernel_serves(node, address) || trials_are_filtered) {
        return OUTCOME_OPEN;
    }
    if (!backends_are_reached(node, address) || backends.is_down[0] ||
        (own.loses_half[node->index] && random_percent(50))) {
        return OUTCOME_NOT_ACCEPTED;
    }
    return routes_connect_clients(node, address->link) ? OUTCOME_CONNECTED : OUTCOME_UNFINISHED;
}

static void take_sample(struct watched *watched, enum outcome_kind kind, struct ip backend)
{
    struct outcome *slot = &watched->pending[own.n_samples % N_PENDING];
    const uint64_t now_us = clock_monotonic_us();

    if (slot->kind != OUTCOME_OPEN) {
        port_history_add(&watched->history, slot, now_us);
    }
    *slot = (struct outcome){.begun_us = now_us,
                             .kind = kind,
                             .client = {4, {203, 0, 113, (uint8_t)(own.n_samples % N_CLIENTS)}},
                             .backend = backend,
                             .is_routed = true,
                             .is_live = true};
}

static void judge(struct watched *watched, struct vip *vip)
{
    const struct finding *finding = findings_get(vip->findings, FINDING_MOVE);
    struct verdict verdict;

    /* Such a node has no finding that explains its failing clients, unless another node is better. */
    if (vip_get_gateway(vip) != NULL && vip_get_gateway(vip)->state == GATEWAY_UNROUTED &&
        !findings_explain(vip->findings, OWNER_CLIENT_REPLIES)) {
        watched->excused_until_ms = world.now_ms + VERDICT_MS;
    }
    if (world.now_ms < watched->excused_until_ms) {
        moves_allow(world_find_address(&vip->address));
    }
    if (finding != NULL && finding->code == CODE_MOVE_REQUESTED &&
        world.now_ms >= MAX(own.excused_until_ms, watched->excused_until_ms)) {
        world_fail("needless request: %s wants %s to move for its clients", running->node->name,
                   IP_TEXT(&vip->address));
    }
    if (findings_explain(vip->findings, OWNER_CLIENT_REPLIES)) {
        port_history_forgive(&watched->history, PHASE_HANDSHAKE, clock_monotonic_us());
    }
    verdict = judge_port(&watched->history, PHASE_HANDSHAKE, clock_monotonic_us());
    if (verdict.level == VERDICT_FAULT) {
        world_count("verdicts that clients fail");
    }
    reactions_note_verdict(vip, IPPROTO_TCP, CLIENTS_PORT, &watched->history, &verdict);
}

static void count_moves(void)
{
    FOR_ADDRESSES(address) {
        const int64_t holder_id = store_record(address)->holder.member_id;

        own.n_moves[address->index] += holder_id != own.holder_ids[address->index];
        own.holder_ids[address->index] = holder_id;
        moves_allow(address);
    }
}

void half_dead_tick(void)
{
    struct process *caller = running;

    if (own.counts) {
        count_moves();
    }
    if (world.now_ms < own.sample_ms) {
        return;
    }
    own.sample_ms = world.now_ms + SAMPLE_MS;
    own.n_samples++;
    FOR_NODES(node) {
        running = &node->lbtrafficd;
        FOR_ADDRESSES(address) {
            struct watched *watched = &own.watched[node->index][address->index];

            if (!is_sampled(address)) {
                continue;
            }
            if (!lbtrafficd_answers_for(node, address)) {
                forget(watched);
                continue;
            }
            take_sample(watched, try_client(node, address),
                        world_ip((enum network_id)address->link, address->ip.family, HOST_BACKEND));
            if (own.n_samples % (1000 / SAMPLE_MS) == 0) {
                judge(watched, lbtrafficd_find_vip(node, address));
            }
        }
    }
    running = caller;
}

static void note_diversion(struct frozen *frozen, const struct address *address, bool is_diverted)
{
    const uint64_t passed_ms = world.now_ms - frozen->changed_ms;
    const uint64_t due_ms = (UINT64_C(1000) * DIVERSION_FIRST_S) << frozen->n_ended;

    if (single_is_used(address) && is_diverted) {
        world_fail("frozen backend: the single target of %s is diverted", address->text);
    } else if (!single_is_used(address) && !frozen->is_diverted && passed_ms > HEALED_MS) {
        world_fail("frozen backend: %s still sends it clients", address->text);
    } else if (frozen->is_diverted &&
               (is_diverted ? passed_ms > due_ms + 1000 : passed_ms < due_ms - 2000)) {
        world_fail("frozen backend: a diversion at %s has the wrong time", address->text);
    }
    if (is_diverted != frozen->is_diverted) {
        if (!is_diverted && ++frozen->n_ended == 2) {
            world_count("second diversions of a frozen backend");
        }
        frozen->is_diverted = is_diverted;
        frozen->changed_ms = world.now_ms;
    }
}

/* The second backend is repaired, and the first one fails. */
static void check_swap(const struct frozen *frozen, const struct address *address,
                       const struct plan *plan, const struct service_port *port)
{
    const uint64_t passed_ms = world.now_ms - frozen->swapped_ms;

    if (!plan_is_diverted(plan, &port->targets[1])) {
        if (!single_is_used(address) && passed_ms > HEALED_MS / 2 &&
            !plan_is_diverted(plan, &port->targets[0])) {
            world_fail("frozen backend: %s still sends clients to the first one", address->text);
        }
    } else if (passed_ms > NOTICE_MS) {
        world_fail("worse off: %s diverts the only backend that works", address->text);
    } else if (passed_ms == 0) {
        world_count("diverted backends that are repaired while the other one fails");
    }
}

/* Gives a client to a target of SINGLE_PORT, as the plan of VIP says, and judges that port. */
static void sample_frozen(struct frozen *frozen, const struct address *address, struct vip *vip)
{
    const struct service_port *port =
        service_find_port(vip->plan->service, IPPROTO_TCP, SINGLE_PORT);
    const struct service_port in_use = plan_port_in_use(vip->plan, port);
    const struct target *failing = &port->targets[frozen->swapped_ms == 0];
    const struct target *working = &port->targets[frozen->swapped_ms != 0];
    const struct target *target = &in_use.targets[random_below((unsigned)in_use.n_targets)];
    struct verdict verdict;

    if (!plan_gets_clients(vip->plan, target)) {
        target = target == failing ? working : failing;
    }
    take_sample(&frozen->watched, target == failing ? OUTCOME_NOT_ACCEPTED : OUTCOME_CONNECTED,
                target->address);
    if (frozen->swapped_ms == 0) {
        note_diversion(frozen, address, plan_is_diverted(vip->plan, failing));
    } else {
        check_swap(frozen, address, vip->plan, port);
    }
    if (own.n_samples % (1000 / SAMPLE_MS) == 0) {
        verdict = judge_port(&frozen->watched.history, PHASE_HANDSHAKE, clock_monotonic_us());
        if (plan_is_diverted(vip->plan, failing) && verdict.backend.family != 0) {
            port_history_forgive_backend(&frozen->watched.history, &verdict.backend);
            verdict = (struct verdict){.level = VERDICT_NONE};
        }
        reactions_note_verdict(vip, IPPROTO_TCP, SINGLE_PORT, &frozen->watched.history, &verdict);
    }
}

void half_dead_freeze_backend(void (*run_for)(unsigned ms))
{
    /* The swap may come before the third diversion, or during it. */
    const unsigned swap_ms = FROZEN_MS + SAMPLE_MS * random_below(HEALED_MS / SAMPLE_MS);
    struct frozen all[ADDRESSES_MAX] = {0};

    run_for(RESTART_MS);
    TRACE("== the second backend fails its clients");
    FOR_ADDRESSES(address) {
        all[address->index].changed_ms = world.now_ms;
    }
    for (unsigned ms = 0; ms < swap_ms + HEALED_MS && !world.has_failed; ms += SAMPLE_MS) {
        run_for(SAMPLE_MS);
        if (ms == swap_ms) {
            TRACE("== the first backend fails its clients instead");
            FOR_ADDRESSES(address) {
                all[address->index].swapped_ms = world.now_ms;
            }
        }
        FOR_NODES(node) {
            FOR_ADDRESSES(address) {
                struct process *caller = running;

                running = &node->lbtrafficd;
                if (is_sampled(address) && !facts_has_dead_port(address) &&
                    lbtrafficd_answers_for(node, address)) {
                    sample_frozen(&all[address->index], address,
                                  lbtrafficd_find_vip(node, address));
                }
                running = caller;
            }
        }
    }
    FOR_ADDRESSES(address) {
        forget(&all[address->index].watched);
    }
}

/* The least and the most moves of an address. */
struct expected {
    unsigned low;
    unsigned high;
};

static struct expected expect(const struct address *address)
{
    const struct node *holder = world_find_node(store_record(address)->holder.member_id);
    bool is_judged = false;
    bool must_stay = holder == NULL || !own.loses_half[holder->index];
    bool has_dead_port = false;
    unsigned n_daemons = 0;

    FOR_NODES(node) {
        n_daemons += !node->only_votes;
    }
    FOR_GROUP(tied, store_head(), address) {
        is_judged |= tied->is_checked;
        must_stay |= tied->is_floating || tied->network == NETWORK_BGP || tied->has_node_source ||
                     tied->has_no_copies || single_is_used(tied);
        has_dead_port |= facts_has_dead_port(tied);
    }
    if (!is_judged || must_stay || n_daemons < 2) {
        return (struct expected){0, 0};
    }
    /* No standby is fit for an address with a dead port. */
    return (struct expected){!has_dead_port, 1};
}

static void check_moves(const struct expected *expected)
{
    FOR_ADDRESSES(address) {
        const unsigned n = own.n_moves[address->index];

        if (n < expected[address->index].low || n > expected[address->index].high) {
            world_fail("half-dead node: %s has moved %u times", address->text, n);
        }
    }
}

static void prefer_holders(void)
{
    struct state state = *store_head();

    TRACE("== each address prefers its holder");
    FOR_ADDRESSES(address) {
        struct record *record = &state.records[address->index];

        if (record->exists) {
            record->prefers = world_find_node(record->holder.member_id);
            record->revision = state.revision + 1;
        }
    }
    store_commit(&state);
}

void half_dead_run(void (*run_for)(unsigned ms))
{
    const bool is_shared = random_percent(50);
    const bool prefers = random_percent(50);
    struct expected expected[ADDRESSES_MAX] = {{0, 0}};
    struct node *first_holder;

    run_for(RESTART_MS);
    first_holder = world_find_node(store_record(world.addresses)->holder.member_id);
    if (first_holder == NULL) {
        return;
    }
    if (prefers) {
        prefer_holders();
    }
    TRACE("== %s half of the connections", is_shared ? "all nodes lose" : "a holder loses");
    FOR_NODES(node) {
        own.loses_half[node->index] = is_shared || node == first_holder;
    }
    FOR_ADDRESSES(address) {
        if (store_record(address)->exists) {
            expected[address->index] = expect(address);
        }
        if (expected[address->index].low > 0) {
            world_count(is_shared ? "moves that can't help" : "moves from a half-dead node");
        }
        own.holder_ids[address->index] = store_record(address)->holder.member_id;
        own.n_moves[address->index] = 0;
    }
    own.counts = true;
    own.excused_until_ms = NEVER;
    for (unsigned ms = 0; ms < HEALED_MS; ms += SAMPLE_MS) {
        rules_note_change(); /* The move may come at any time. */
        run_for(SAMPLE_MS);
    }
    check_moves(expected);
    faults_restart_lbtrafficd(first_holder);
    run_for(RESTART_MS);
    faults_restart_lbtrafficd(world_find_node(store_record(world.addresses)->holder.member_id));
    run_for(HEALED_MS);
    if (prefers && random_percent(10)) {
        run_for((MOVE_MEMORY_MINUTES + 1) * 60000);
    }
    check_moves(expected);
    TRACE("== no node loses connections");
    rules_note_change();
    FOR_NODES(node) {
        own.loses_half[node->index] = false;
    }
    own.counts = false;
    own.excused_until_ms = world.now_ms + VERDICT_MS;
}
