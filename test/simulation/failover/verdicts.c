#include "test/simulation/failover/verdicts.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/status.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/trials.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"

#include <stddef.h>

#define FAILURE_SHOWN_MS 20000
#define OUTAGE_ENDED_MS  35000 /* Clients may fail for 25 s, and their self-test somewhat longer. */

/* What the clients behind the routers get, of all addresses. */
struct outcome {
    bool are_served;
    bool are_out_of_sight; /* Some are served on a side of a split link of which no leader hears. */
    unsigned
        unreported; /* A bit for each address that is served by a node unknown to the leader. */
    const struct address *failing; /* One whose failure the status must show, or NULL. */
    const char *cause;             /* Of that failure. */
    const char *exception;         /* Why it needn't show another one, or NULL. */
};

/* True: some lbstated runs, but each has missed the creation of ADDRESS. */
static bool is_in_no_copy(const struct address *address)
{
    bool has_member = false;

    FOR_NODES(node) {
        if (!store_calls(node, node)) {
            continue;
        }
        if (store_at(replicas.copies[node->index])->records[address->index].exists) {
            return false;
        }
        has_member = true;
    }
    return has_member && !store_has_quorum();
}

/* True: some lbtrafficd has records, but none has learnt that ADDRESS has got a holder. */
static bool is_unknown_to_daemons(const struct address *address)
{
    bool has_daemon = false;

    FOR_NODES(node) {
        if (!process_is_awake(&node->lbtrafficd) || watch_revision(node) == 0) {
            continue;
        }
        if (watch_record(node, address)->exists &&
            watch_record(node, address)->holder.member_id != 0) {
            return false;
        }
        has_daemon = true;
    }
    return has_daemon && !store_has_quorum() && store_record(address)->holder.member_id != 0;
}

/* EXCEPTION is NULL if a node can know that the clients of ADDRESS fail. */
static void note_failure(struct outcome *outcome, const struct address *address, const char *cause,
                         const char *exception)
{
    outcome->are_served = false;
    if (exception == NULL && is_in_no_copy(address)) {
        exception = "unseen failure: no running lbstated has learnt of the address";
    }
    if (exception == NULL && is_unknown_to_daemons(address)) {
        exception = "unseen failure: no running lbtrafficd has learnt of the holder";
    }
    if (exception != NULL) {
        outcome->exception = exception;
    } else if (outcome->failing == NULL) {
        outcome->failing = address;
        outcome->cause = cause;
    }
}

static const char *unless_checked(const struct address *address)
{
    return address->is_checked ? NULL : "unseen failure: the address has no checks";
}

/* True: OTHER isn't NODE, has its records, and reaches the router of LINK. */
static bool is_partner(const struct node *other, const struct node *node, unsigned link)
{
    return other != node && process_is_awake(&other->lbtrafficd) && watch_revision(other) > 0 &&
           !store_head()->is_evacuated[other->index] && routes_connect_clients(other, link);
}

static bool is_own(const struct node *node, const struct address *address)
{
    return watch_record(node, address)->holder.member_id == node->id;
}

/* Behind BGP, only a session tells a node who the router is. */
static const char *excuse_dropped_port(const struct address *address, const struct node *node,
                                       unsigned link)
{
    const char *excuse = "unseen failure: no other node can run the self-test";

    FOR_NODES(other) {
        if (!is_partner(other, node, link) ||
            (address->network == NETWORK_BGP && !bgp_has_session(other, link))) {
            continue;
        }
        if (address->network == NETWORK_BGP && is_own(node, address) && is_own(other, address)) {
            excuse = "unseen failure: each node takes itself for the holder, and runs no self-test";
        } else if (watch_revision(other) < store_record(address)->revision) {
            excuse = "unseen failure: the nodes that could run the self-test lack an edit";
        } else if (!address->is_floating && !backends_are_reached(other, address)) {
            excuse = "unseen failure: the nodes that could run the self-test reach no backend";
        } else {
            return unless_checked(address);
        }
    }
    return excuse;
}

/* True: NODE stands in for a holder that it hears, but that can't hear it and has no lbstated. The
 * status takes that one for the node with the clients. */
static bool is_behind_deaf_holder(const struct address *address, const struct node *node)
{
    const struct node *holder = world_find_node(store_record(address)->holder.member_id);

    return holder != NULL && holder != node && lbtrafficd_answers_for(holder, address) &&
           !store_calls(holder, holder) && !lbtrafficd_has_reached_gateway(holder, address) &&
           wire_carries(wire_port(holder, address->link), wire_port(node, address->link)) &&
           !wire_carries(wire_port(node, address->link), wire_port(holder, address->link));
}

/* Only the packets of clients would show that some are behind a gateway that NODE hasn't seen at work, or
 * that no rule routes its replies. */
static const char *excuse_gateway(const struct address *address, const struct node *node)
{
    bool lacks_route = address->link == 0 && !routes_have_default(node);
    bool has_better_node = false;

    FOR_NODES(other) {
        has_better_node |= is_partner(other, node, address->link);
    }
    if (lbtrafficd_answers_for(node, address) && !lbtrafficd_has_reached_gateway(node, address) &&
        (lacks_route || !has_better_node)) {
        return "unseen failure: no gateway has answered the node since its start";
    }
    if (is_behind_deaf_holder(address, node)) {
        return "unseen failure: the stand-in for a deaf holder has lost its gateway";
    }
    return lacks_route && !has_better_node ? "unseen failure: no node has a default route" : NULL;
}

/* The router of LINK sends clients of ADDRESS to NODE. */
static void try_node(struct outcome *outcome, const struct address *address,
                     const struct node *node, unsigned link)
{
    if (!node->has_power || node->is_stalled || !kernel_serves(node, address)) {
        note_failure(outcome, address, "they go to a node that doesn't serve it", NULL);
    } else if (!wire_connects(wire_port(node, link), &wire_router(link)->port)) {
        note_failure(outcome, address, "its node and the router are apart",
                     wire_is_split(link) || link != 0 ? excuse_gateway(address, node) : NULL);
    } else if (!routes_connect_clients(node, link)) {
        note_failure(outcome, address, "its node has lost its gateway",
                     excuse_gateway(address, node));
    } else if (address->is_floating) {
        if (backends.has_failed_service[node->index]) {
            note_failure(outcome, address, "its service fails", unless_checked(address));
        }
    } else if (!backends_are_reached(node, address)) {
        note_failure(outcome, address, "its node reaches no backend", unless_checked(address));
    } else if (backends.is_down[0] || backends.is_down[1] ||
               watch_record(node, address)->has_wrong_backend) {
        note_failure(outcome, address, "a port has no backend", unless_checked(address));
    }
    /* A node with old records still serves the port, but the status rightly judges the stored ones. */
    outcome->are_served &= !store_record(address)->has_wrong_backend;
    if (trials_are_filtered) {
        note_failure(outcome, address, "a port is dropped",
                     excuse_dropped_port(address, node, link));
    }
}

static bool is_out_of_sight(const struct node *node, unsigned link)
{
    bool is_out = true;

    FOR_NODES(other) {
        is_out &= !process_is_awake(&other->lbtrafficd) || !store_reaches_leader(other) ||
                  !wire_connects(wire_port(node, link), wire_port(other, link));
    }
    return is_out;
}

/* True: NODE has missed the move of ADDRESS, and a split keeps it from the holder. So no lease says
 * that it serves the address. */
static bool serves_unknown_to_holder(const struct node *node, const struct address *address)
{
    const struct node *holder = world_find_node(store_record(address)->holder.member_id);

    return holder != NULL && facts_has_missed_move(node, store_head(), address) &&
           wire_is_split(address->link) &&
           !wire_connects(wire_port(node, address->link), wire_port(holder, address->link));
}

static void try_link(struct outcome *outcome, const struct address *address)
{
    const struct node *node = wire_router(address->link)->entries[address->index];

    /* If the router's entry is useless, the cause is what keeps it from the node that answers. */
    FOR_NODES(other) {
        if ((node == NULL || !kernel_serves(node, address)) &&
            lbtrafficd_answers_for(other, address) &&
            !routes_connect_clients(other, address->link)) {
            node = other;
        }
    }
    if (node == NULL) {
        note_failure(outcome, address, "the router knows no node", NULL);
        return;
    }
    try_node(outcome, address, node, address->link);
    /* A real router forgets a node that no longer answers. */
    outcome->are_served &= lbtrafficd_answers_for(node, address);
    outcome->are_out_of_sight |=
        wire_is_split(address->link) && is_out_of_sight(node, address->link);
    /* Leases don't say who hears the holder of a stranded address. */
    if (is_out_of_sight(node, address->link) ||
        (!store_reaches_leader(node) &&
         (store_record(address)->holder.is_stranded || serves_unknown_to_holder(node, address)))) {
        outcome->unreported |= 1U << address->index;
    }
}

/* True: the router of LINK has only standbys for ADDRESS, and the other router has a preferred node. */
static bool lacks_preferred_node(const struct address *address, unsigned link)
{
    bool is_here = false;
    bool is_there = false;

    FOR_NODES(node) {
        is_here |= bgp_get_rank(node, link, address) == OFFER_PREFERRED;
        is_there |=
            world.n_uplinks == 2 && bgp_get_rank(node, 1 - link, address) == OFFER_PREFERRED;
    }
    return is_there && !is_here;
}

static void try_hop(struct outcome *outcome, const struct address *address, const struct node *node,
                    unsigned link)
{
    const struct address *failing = outcome->failing;

    try_node(outcome, address, node, link);
    if (outcome->failing != failing && lacks_preferred_node(address, link) &&
        process_is_awake(&node->lbtrafficd) && !facts_reaches_backends(node, address)) {
        outcome->failing = NULL;
        world_count("unseen failure: one router has only standbys");
    }
    outcome->are_out_of_sight |= !store_reaches_leader(node) && wire_is_split(address->link) &&
                                 is_out_of_sight(node, address->link);
}

static void try_routes(struct outcome *outcome, const struct address *address)
{
    const char *exception = NULL;
    bool has_route = false;

    for (unsigned link = 0; link < world.n_uplinks; link++) {
        /* A router without a route may pass its clients to the other one, or drop them. */
        outcome->are_served &= bgp_get_next_hops(link, address) != 0;
        FOR_NODES(node) {
            if (bgp_is_next_hop(node, link, address)) {
                has_route = true;
                try_hop(outcome, address, node, link);
            } else if (bgp.is_frozen[node->index] && bgp_has_half_open_session(node, link)) {
                exception = "unseen failure: a frozen routing daemon keeps an ended session";
            }
        }
    }
    if (!has_route) {
        note_failure(outcome, address, "no router has a route", exception);
    }
}

static struct outcome try_clients(void)
{
    struct outcome outcome = {.are_served = true};

    FOR_ADDRESSES(address) {
        if (!store_record(address)->exists) {
            continue;
        }
        /* The status reports the failing checks of a staged address, too. */
        if (staging_holds_back()) {
            outcome.are_served &= faults_count() == 0 && !facts_has_dead_port(address);
            continue;
        }
        (address->network == NETWORK_BGP ? try_routes : try_link)(&outcome, address);
    }
    return outcome;
}

/* Each member that reaches the leader passes its status on. */
static bool check_failure_is_shown(const struct outcome *outcome)
{
    bool has_member = false;

    if (store_has_quorum() && status_of_leader().severity != PROBLEM_WARNING) {
        return true;
    }
    FOR_NODES(node) {
        has_member |= store_calls(node, node);
        if (store_calls(node, node) && !store_is_answered(node) &&
            status_of_own_view(node).severity != PROBLEM_WARNING) {
            return true;
        }
    }
    if (!has_member) {
        world_count("unseen failure: no lbstated runs");
        return true;
    }
    if (rules_have_waited(FAILURE_SHOWN_MS + world.hold_ms)) {
        world_fail("clean status: clients of %s fail, because %s", outcome->failing->text,
                   outcome->cause);
    }
    return false;
}

static bool check_no_outage_is_shown(const struct outcome *outcome)
{
    const struct verdict verdict = status_of_leader();

    if (verdict.severity == PROBLEM_ERROR && outcome->are_out_of_sight) {
        world_count("unseen service: the link is split, and no node of the router's side reports");
        return true;
    }
    if (verdict.failing != 0 && (verdict.failing & ~outcome->unreported) == 0) {
        world_count("unseen service: the node that serves sends no lease to the leader");
        return true;
    }
    if (verdict.severity == PROBLEM_ERROR && rules_have_waited(OUTAGE_ENDED_MS + world.hold_ms)) {
        world_fail("false outage: all clients are served, but the status has %s", verdict.code);
    }
    return verdict.severity != PROBLEM_ERROR;
}

bool verdicts_check(void)
{
    const struct outcome outcome = try_clients();

    if (outcome.failing != NULL) {
        world_count("statuses while clients fail");
        return check_failure_is_shown(&outcome);
    }
    if (outcome.exception != NULL) {
        world_count(outcome.exception);
    }
    if (outcome.are_served && store_has_quorum()) {
        world_count("statuses while all clients are served");
        return check_no_outage_is_shown(&outcome);
    }
    return true;
}
