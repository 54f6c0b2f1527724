#include "test/simulation/failover/refusals.h"

#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/watch.h"

/* Only the leader tells a node that it was restored. */
static bool is_evacuated(const struct node *node)
{
    return store_head()->is_evacuated[node->index] ||
           (!store_is_answered(node) && lbtrafficd_is_evacuated(node));
}

static bool hears_newer_records(const struct node *node, const struct address *address)
{
    FOR_NODES(other) {
        if (process_is_awake(&other->lbtrafficd) && watch_revision(other) > watch_revision(node) &&
            wire_connects(wire_port(node, address->link), wire_port(other, address->link))) {
            return true;
        }
    }
    return false;
}

/* True: another node than NODE is connected to it, and would stand in. */
static bool hears_willing_node(const struct node *node, const struct address *address)
{
    FOR_NODES(other) {
        if (other != node && process_is_awake(&other->lbtrafficd) &&
            !store_head()->is_evacuated[other->index] && watch_revision(other) > 0 &&
            wire_connects(wire_port(node, address->link), wire_port(other, address->link))) {
            return true;
        }
    }
    return false;
}

static bool is_served_beyond_split(const struct address *address)
{
    const struct wire *wire = &wires[address->link];

    return wire->n_hosts == HOSTS_MAX &&
           facts_find_answerer(&wire->hosts[HOSTS_MAX - 1], address) != NULL;
}

static bool has_other_holder(const struct node *node, const struct address *address)
{
    const struct node *holder = world_find_node(store_record(address)->holder.member_id);

    return holder != NULL && holder != node && facts_attracts(holder, address) &&
           store_is_answered(holder);
}

/* Such a holder answers the pings for its other addresses. */
static bool is_unknown_to_holder(const struct state *known, const struct address *address)
{
    const struct node *holder = world_find_node(known->records[address->index].holder.member_id);

    return process_is_awake(&holder->lbtrafficd) && watch_revision(holder) > 0 &&
           store_at(watch_revision(holder))->records[address->index].holder.member_id != holder->id;
}

static bool has_serving_member(const struct address *address)
{
    bool has_any = false;

    FOR_NODES(node) {
        has_any |= process_is_awake(&node->lbtrafficd) && store_is_answered(node) &&
                   !store_head()->is_evacuated[node->index] &&
                   !wire_port(node, address->link)->is_unplugged;
    }
    return has_any;
}

/* True: a stand-in has TIED, and a split keeps it from HOLDER on the link of ADDRESS. */
static bool is_beyond_split(const struct address *tied, const struct address *address,
                            const struct node *holder)
{
    const struct node *other = facts_find_answerer(wire_router(tied->link), tied);

    return holder != NULL && other != NULL && other->id != store_record(tied)->holder.member_id &&
           wire_is_split(address->link) &&
           !wire_connects(wire_port(holder, address->link), wire_port(other, address->link));
}

const char *refusals_find(const struct node *node, const struct address *address,
                          const struct node *holder)
{
    const struct state *known;

    if (watch_revision(node) == 0) {
        return "refusal: the node has no records";
    }
    known = store_at(watch_revision(node));
    if (is_evacuated(node) &&
        (holder != NULL || hears_willing_node(node, address) ||
         (store_record(address)->holder.member_id == 0 && has_serving_member(address)))) {
        return "refusal: the node is evacuated, and another one answers";
    }
    if (holder == NULL && is_served_beyond_split(address)) {
        return "refusal: the link is split, and the holder's side has clients, too";
    }
    if (holder == NULL && store_is_answered(node) && facts_lacks_known_neighbours(address) &&
        has_other_holder(node, address)) {
        return "refusal: the link is split, and no neighbour is known there";
    }
    if (holder != NULL && facts_passes(holder, address) &&
        lbtrafficd_never_had_gateway(holder, address)) {
        return "refusal: the holder has had no default route since its start";
    }
    if (holder != NULL && facts_has_dead_port(address) && facts_passes(holder, address) &&
        !routes_connect_clients(holder, address->link)) {
        return "refusal: the holder has lost its gateway, and a port is down at each node";
    }
    if (holder != NULL && facts_has_dead_port(address) && is_evacuated(holder) &&
        !facts_reaches_backends(holder, address) && lbtrafficd_has_yielded(node, address)) {
        return "refusal: the stand-in is evacuated, and a port is down at each node";
    }
    if (!store_is_answered(node)) {
        if (known->records[address->index].holder.member_id == 0) {
            return "refusal: no leader, and the node knows no holder";
        }
        if (hears_newer_records(node, address)) {
            return "refusal: no leader, and another node has newer records";
        }
        if (is_unknown_to_holder(known, address)) {
            return "refusal: no leader, and the holder hasn't learnt of the address";
        }
        if (holder != NULL && watch_revision(holder) == 0 && kernel_serves(holder, address)) {
            return "refusal: no leader, and the holder has no records";
        }
        if (holder != NULL && lbtrafficd_answers_for(holder, address) &&
            store_is_answered(holder) && watch_revision(holder) > 0) {
            return "refusal: only the holder has a leader";
        }
        if (holder != NULL && facts_has_dead_port(address)) {
            return "refusal: no leader, and a port is down at each node";
        }
    }
    FOR_GROUP(tied, known, address) {
        if (!facts_can_serve(node, tied) ||
            (tied != address && holder != NULL && facts_has_dead_port(tied))) {
            return "refusal: the node can't serve a tied address";
        }
        if (!store_is_answered(node) && tied != address &&
            facts_has_missed_move(holder, known, tied)) {
            return "refusal: no leader, and a former holder has missed the move of a group";
        }
        if (!store_is_answered(node) && is_beyond_split(tied, address, holder)) {
            return "refusal: no leader, and a stand-in beyond a split has a tied address";
        }
    }
    return NULL;
}

const char *refusals_find_staged(const struct node *node, const struct address *address)
{
    if (!store_is_answered(node) && watch_record(node, address)->stage == STAGE_TRUE) {
        return "refusal: no leader, and the node has missed the take-over";
    }
    if ((!store_is_answered(node) || is_evacuated(node)) &&
        lbtrafficd_awaits_holder(node, address)) {
        return "refusal: the node hasn't heard the holder serve a staged address";
    }
    return NULL;
}

/* -- Behind BGP ------------------------------------------------------------ */

static unsigned count_heard(const struct node *node, unsigned link)
{
    unsigned n = 0;

    FOR_NODES(other) {
        n += other != node && process_is_awake(&other->lbtrafficd) && watch_revision(other) > 0 &&
             wire_connects(wire_port(node, link), wire_port(other, link));
    }
    return n;
}

/* HOP has lost its link to the backends of ADDRESS, which has no checks. */
static const char *find_unchecked_refusal(const struct node *node, const struct address *address,
                                          const struct node *hop)
{
    if (!store_is_answered(node) && store_is_answered(hop) &&
        store_record(address)->holder.member_id == hop->id &&
        exports_get_rank(hop, address) == OFFER_STANDBY) {
        return "refusal: only the holder has a leader, and it stays a standby";
    }
    if (wire_port(hop, address->link)->is_unplugged) {
        return NULL;
    }
    if (!store_is_answered(hop) && !world.has_whole_routes && watch_revision(hop) > 0 &&
        store_at(watch_revision(hop))->records[address->index].holder.member_id == hop->id &&
        exports_get_rank(hop, address) == OFFER_STANDBY) {
        return "refusal: no leader, and the holder of an address without checks stays a standby";
    }
    /* Only hellos tell, and those go to no backends on the usual uplink. */
    if (address->link == 0 || !store_is_answered(node) ||
        count_heard(node, address->link) <= count_heard(hop, address->link)) {
        return "refusal: no checks, and nothing shows which link to the backends is dead";
    }
    return NULL;
}

/* True: the leader takes NODE for cut off from the backends of ADDRESS, although HOP is. */
static bool seems_cut_off(const struct node *node, const struct address *address,
                          const struct node *hop)
{
    return !address->is_checked && address->link != 0 && wire_is_split(address->link) &&
           !facts_reaches_backends(hop, address) &&
           count_heard(node, address->link) <= count_heard(hop, address->link);
}

/* HOP can't withdraw ADDRESS alone. It keeps the whole route as a standby, for the other addresses. */
static const char *find_whole_refusal(const struct node *node, const struct address *address,
                                      const struct node *hop)
{
    if (!process_is_awake(&hop->lbtrafficd) || !facts_can_announce(hop) ||
        facts_reaches_backends(hop, address)) {
        return NULL;
    }
    if (facts_find_failing_hop(address, node) == NULL) {
        return "refusal: the node has no session with the router whose whole route fails";
    }
    FOR_ADDRESSES(other) {
        if (other->network != NETWORK_BGP || other->ip.family != address->ip.family ||
            !store_record(other)->exists) {
            continue;
        }
        if (!store_is_answered(node) && facts_has_dead_port(other)) {
            return "refusal: no leader, and a port of the whole route is down at each node";
        }
        if (other == address) {
            continue;
        }
        if (facts_can_serve(hop, other) && !facts_can_serve(node, other)) {
            return "refusal: the node can't serve another address of the whole route";
        }
        if (hop->id == store_record(other)->holder.member_id && !other->is_checked &&
            !facts_can_serve(node, other)) {
            return "refusal: the chosen node is the unfit holder of another address of the route";
        }
        if (seems_cut_off(node, other, hop)) {
            return "refusal: the node seems cut off from unchecked backends of the whole route";
        }
    }
    return NULL;
}

const char *refusals_find_routed(const struct node *node, const struct address *address,
                                 const struct node *hop)
{
    if (watch_revision(node) == 0) {
        return "refusal: the node has no records";
    }
    if (is_evacuated(node)) {
        return "refusal: the node is evacuated, and the address is behind BGP";
    }
    if (!store_at(watch_revision(node))->records[address->index].exists) {
        return "refusal: no leader, and the node hasn't learnt of the address";
    }
    if (hop != NULL && world.has_whole_routes) {
        const char *refusal = find_whole_refusal(node, address, hop);

        if (refusal != NULL) {
            return refusal;
        }
    }
    /* The holder goes on offering until the leader has moved the group. */
    FOR_GROUP(tied, store_head(), address) {
        if (hop == NULL || hop->id != store_record(address)->holder.member_id ||
            !facts_can_announce(hop) || tied == address) {
            continue;
        }
        if (!facts_can_serve(node, tied) || facts_has_dead_port(tied)) {
            return "refusal: the node can't serve a tied address";
        }
        if (tied->network == NETWORK_BGP && seems_cut_off(node, tied, hop)) {
            return "refusal: the node seems cut off from unchecked backends of a tied address";
        }
    }
    if (hop != NULL && facts_can_announce(hop) && !address->is_checked &&
        !facts_reaches_backends(hop, address)) {
        return find_unchecked_refusal(node, address, hop);
    }
    return NULL;
}
