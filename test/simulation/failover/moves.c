#include "test/simulation/failover/moves.h"

#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/store.h"

#define AFTER_FAULT_MS 20000 /* A node's addresses may still move. */
#define AFTER_ORDER_MS 12000

#define ARRIVED_MS 1000 /* After an order to move. */

#define SHORT_SILENCE_MS 5000 /* Of a gateway. It moves nothing. */
#define SHORT_REPAIR_MS  1000 /* It may lie between two probes, so it ends no silence. */
#define NOTICED_MS       6000 /* A node knows then that it has lost its gateway, and takes no address. */

static struct judge {
    uint64_t shared_loss_until_ms;
    int n_faults[NODES_MAX];
    uint64_t excused_until_ms[NODES_MAX];
    int n_gateway_faults;
    uint64_t gateway_changed_ms;
    uint64_t connected_ms[NODES_MAX]
                         [LINKS_MAX]; /* When it last reached the clients behind the router. */
    uint64_t silent_ms[NODES_MAX][LINKS_MAX]; /* When it last didn't. */
    uint64_t steady_ms[NODES_MAX][LINKS_MAX]; /* When it last had for SHORT_REPAIR_MS. */
    uint64_t lacked_ms[NODES_MAX][LINKS_MAX]; /* When it last hadn't for SHORT_SILENCE_MS. */

    struct {
        uint64_t ordered_until_ms;
        uint64_t moved_ms;  /* When an order has chosen KEEPER, until that has the address; or 0. */
        unsigned n_changes; /* Those of rules.h at that time. */
        const struct node *keeper; /* It must keep the address. NULL: any move is right. */
    } addresses[ADDRESSES_MAX];
} judge;

void moves_reset(void)
{
    judge = (struct judge){0};
}

void moves_count_faults(const struct node *node, int n)
{
    judge.n_faults[node->index] += n;
    judge.excused_until_ms[node->index] = world.now_ms + AFTER_FAULT_MS + world_extra_ms();
}

void moves_count_gateway_faults(int n)
{
    judge.n_gateway_faults += n;
    judge.gateway_changed_ms = world.now_ms;
}

static bool is_faulty(const struct node *node)
{
    return judge.n_faults[node->index] > 0 || world.now_ms < judge.excused_until_ms[node->index];
}

static bool has_faulty_node(void)
{
    bool has_any = false;

    FOR_NODES(node) {
        has_any |= is_faulty(node);
    }
    return has_any;
}

bool moves_know_faults(void)
{
    bool has_any = judge.n_gateway_faults > 0;

    FOR_NODES(node) {
        has_any |= judge.n_faults[node->index] > store_head()->is_evacuated[node->index];
    }
    return has_any;
}

bool moves_are_forbidden(void)
{
    return world.now_ms >= judge.shared_loss_until_ms && !has_faulty_node() &&
           judge.n_gateway_faults == 0 && world.now_ms >= judge.gateway_changed_ms + AFTER_FAULT_MS;
}

void moves_allow(const struct address *address)
{
    FOR_GROUP(i, store_head(), address) {
        judge.addresses[i->index].ordered_until_ms = world.now_ms + AFTER_ORDER_MS;
    }
}

void moves_note_order(const struct address *address, bool is_calm)
{
    FOR_GROUP(i, store_head(), address) {
        judge.addresses[i->index].keeper =
            is_calm ? world_find_node(store_record(i)->holder.member_id) : NULL;
        judge.addresses[i->index].moved_ms = is_calm ? world.now_ms : 0;
        judge.addresses[i->index].n_changes = rules_count_changes();
    }
}

void moves_note_shared_loss(void)
{
    judge.shared_loss_until_ms = world.now_ms + AFTER_ORDER_MS;
    FOR_ADDRESSES(address) {
        if (address->network != NETWORK_BGP) {
            moves_allow(address);
        }
    }
}

/* True: HOLDER has no leader and is a standby for a dead port, and a router still prefers a machine that is
 * switched off. */
static bool is_outranked_by_dead_node(const struct node *holder, const struct address *address)
{
    if (store_is_answered(holder) || !facts_has_dead_port(address)) {
        return false;
    }
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        FOR_NODES(node) {
            if (!node->has_power && bgp_get_rank(node, link, address) == OFFER_PREFERRED &&
                bgp_get_rank(holder, link, address) == OFFER_STANDBY) {
                return true;
            }
        }
    }
    return false;
}

/* True: a router has a session with HOLDER, but sends it no clients of ADDRESS. The fault of any node
 * may change who shares a whole route. */
static bool is_routed_away(const struct node *holder, const struct address *address)
{
    bool is_away = false;

    if (address->network != NETWORK_BGP || address->withdraws ||
        (world.has_whole_routes && has_faulty_node())) {
        return false;
    }
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        is_away |= bgp_has_session(holder, link) && !bgp_is_next_hop(holder, link, address);
    }
    return is_away;
}

static bool is_preferred(const struct address *address, int64_t member_id)
{
    bool is_named = false;

    FOR_GROUP(tied, store_head(), address) {
        const struct node *node = store_record(tied)->prefers;

        is_named |= node != NULL && node->id == member_id;
    }
    return is_named;
}

/* A group that a fault has left apart comes together when it can. Without a leader, the store still names
 * HOLDER for an address that it has yielded to a stand-in. */
static bool is_apart(const struct node *holder, const struct address *address)
{
    bool differs = false;

    FOR_GROUP(tied, store_head(), address) {
        differs |= store_record(tied)->holder.member_id != holder->id ||
                   lbtrafficd_has_yielded(holder, tied);
    }
    return differs;
}

static void note_gateways(void)
{
    FOR_NODES(node) {
        for (unsigned link = 0; link < world.n_links; link++) {
            if (routes_connect_clients(node, link)) {
                judge.connected_ms[node->index][link] = world.now_ms;
                if (world.now_ms >= judge.silent_ms[node->index][link] + SHORT_REPAIR_MS) {
                    judge.steady_ms[node->index][link] = world.now_ms;
                }
                continue;
            }
            judge.silent_ms[node->index][link] = world.now_ms;
            if (world.now_ms >= judge.steady_ms[node->index][link] + SHORT_SILENCE_MS) {
                judge.lacked_ms[node->index][link] = world.now_ms;
            }
        }
    }
}

/* True: KEEPER has lately lost a gateway of the group of ADDRESS, and TAKER, which may be NULL, hasn't. A
 * node with another fault may not know that yet, and one that has never had a gateway counts as fit. */
static bool is_better_off(const struct node *taker, const struct node *keeper,
                          const struct address *address)
{
    bool is_better = false;

    FOR_GROUP(tied, store_head(), address) {
        is_better |=
            world.now_ms < judge.lacked_ms[keeper->index][tied->link] + AFTER_FAULT_MS &&
            (taker == NULL || is_faulty(taker) || lbtrafficd_never_had_gateway(taker, tied) ||
             world.now_ms < judge.connected_ms[taker->index][tied->link] + NOTICED_MS);
    }
    return is_better;
}

/* Returns a node other than KEEPER that the store names for ADDRESS, or that answers for it; or NULL. */
static const struct node *find_taker(const struct node *keeper, const struct address *address)
{
    FOR_NODES(node) {
        if (node != keeper && (node->id == store_record(address)->holder.member_id ||
                               lbtrafficd_answers_for(node, address))) {
            return node;
        }
    }
    return NULL;
}

/* True: a former holder answers for ADDRESS, and no leader confirms HOLDER against it. */
static bool has_lost_to_former_holder(const struct node *holder, const struct address *address)
{
    return !store_is_answered(holder) && lbtrafficd_has_yielded(holder, address) &&
           facts_has_missed_move(find_taker(holder, address), store_head(), address);
}

static void check_kept(const struct address *address)
{
    const struct node **keeper = &judge.addresses[address->index].keeper;
    int64_t holder_id = store_record(address)->holder.member_id;
    const struct node *holder = world_find_node(holder_id);

    if (world.now_ms < judge.addresses[address->index].ordered_until_ms ||
        (*keeper != NULL &&
         (is_faulty(*keeper) || (holder != *keeper && is_preferred(address, holder_id))))) {
        *keeper = NULL;
    } else if (*keeper == NULL) {
        bool is_settled = holder != NULL && !is_faulty(holder) && node_attracts(holder, address) &&
                          kernel_serves(holder, address) && !is_apart(holder, address) &&
                          !is_routed_away(holder, address);

        *keeper = is_settled ? holder : NULL;
    } else if (world.has_gateway_faults &&
               (holder != *keeper || !kernel_serves(holder, address) ||
                !node_attracts(holder, address)) &&
               is_better_off(find_taker(*keeper, address), *keeper, address)) {
        *keeper = NULL;
    } else if (holder != *keeper) {
        world_fail("needless move: the leader has taken %s from %s", address->text,
                   (*keeper)->name);
    } else if (world.now_ms < judge.shared_loss_until_ms) {
        return;
    } else if (has_lost_to_former_holder(holder, address)) {
        world_count("moves back to a former holder that has missed its move");
        *keeper = NULL;
    } else if (!kernel_serves(holder, address)) {
        world_fail("needless move: %s has given up %s", holder->name, address->text);
    } else if (is_routed_away(holder, address) && is_outranked_by_dead_node(holder, address)) {
        world_count("moves to the last offer of a dead node");
        *keeper = NULL;
    } else if (is_routed_away(holder, address)) {
        world_fail("needless move: the router has turned %s away from %s", address->text,
                   holder->name);
    }
}

/* A further fault or order may delay the move. */
static void check_arrived(const struct address *address)
{
    const struct node **keeper = &judge.addresses[address->index].keeper;
    uint64_t *moved_ms = &judge.addresses[address->index].moved_ms;

    if (rules_count_changes() != judge.addresses[address->index].n_changes) {
        *keeper = NULL;
        *moved_ms = 0;
    } else if (world.now_ms >= *moved_ms + ARRIVED_MS) {
        *moved_ms = 0;
        world_count("calm moves on order");
        if (!node_attracts(*keeper, address) || !kernel_serves(*keeper, address)) {
            world_fail("wrong order: %s doesn't serve %s in time", (*keeper)->name, address->text);
        }
    }
}

void moves_check(void)
{
    if (world.has_gateway_faults) {
        note_gateways();
    }
    FOR_ADDRESSES(address) {
        if (judge.addresses[address->index].moved_ms != 0) {
            check_arrived(address);
        } else if (store_record(address)->exists) {
            check_kept(address);
        } else {
            judge.addresses[address->index].keeper = NULL;
        }
    }
}
