#include "test/simulation/failover/rules.h"

#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/reports.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/routes.h"
#include "rules/traffic/failover.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"

#include <sys/param.h>

/* From these times on, a rule must hold. A longer traffic.failover_ms adds to them. */
#define ONE_HOLDER_MS          4000
#define ONE_FLOATING_HOLDER_MS 8000
#define SERVED_MS              25000
#define QUICK_MS               1500
#define RECORDED_MS            20000
#define WITHDRAWN_MS           10000

#define OFFER_LIFETIME_MS 3000

/* Since the address has had this holder. */
#define KNOWN_MS            4000
#define KNOWN_AFTER_LOSS_MS 40000

#define HAND_OVER_MS 50 /* A later move may have two holders, or none, for this time. */

#define CALM_MS 3000

static struct judge {
    uint64_t changed_ms;
    bool expects_quick_failover;
    uint64_t bad_frames_ms[LINKS_MAX];
    bool holds; /* No rule is broken in the current check. */

    struct {
        uint64_t single_ms;           /* When it last had no second holder, */
        uint64_t served_ms;           /* and when it was last served or refused. */
        uint64_t known_ms[HOSTS_MAX]; /* When that host last had the right entry. */
        const struct node *answerer[HOSTS_MAX];
        uint64_t answered_ms[HOSTS_MAX]; /* Since then that host has had that one. */
        bool is_by_repair[HOSTS_MAX];  /* That one has answered before, out of the host's reach. */
        bool attracts[NODES_MAX];      /* In the current check, */
        bool has_attracted[NODES_MAX]; /* and in the last one. */
        const char *refusal;           /* The last one that was counted. */
    } addresses[ADDRESSES_MAX];
} judge;

void rules_reset(void)
{
    judge = (struct judge){.changed_ms = world.now_ms};
    moves_reset();
    reports_reset();
}

void rules_note_change(void)
{
    judge.changed_ms = world.now_ms;
    judge.expects_quick_failover = false;
}

void rules_note_bad_frames(unsigned link)
{
    judge.bad_frames_ms[link] = world.now_ms;
}

void rules_expect_quick_failover(void)
{
    judge.expects_quick_failover = true;
    world_count("plain faults in a calm cluster");
}

bool rules_are_calm(void)
{
    return world.now_ms >= judge.changed_ms + CALM_MS && moves_are_forbidden();
}

bool rules_have_waited(uint64_t ms)
{
    return world.now_ms >= judge.changed_ms + ms + world_extra_ms();
}

/* True: the rule is broken for good, because SINCE_MS is more than LIMIT_MS ago. */
static bool is_overdue(uint64_t since_ms, uint64_t limit_ms)
{
    judge.holds = false;
    return world.now_ms >= since_ms + limit_ms + world_extra_ms();
}

/* -- Who has an address ---------------------------------------------------- */

static bool attracts(const struct node *node, const struct address *address)
{
    return judge.addresses[address->index].attracts[node->index];
}

static bool is_reached(const struct node *node, const struct host *host)
{
    return wire_connects(wire_port(node, host->port.link), &host->port);
}

/* Returns the node that HOST should send the clients of ADDRESS to, or NULL. */
static const struct node *find_answerer(const struct host *host, const struct address *address)
{
    FOR_NODES(node) {
        if (attracts(node, address) && is_reached(node, host)) {
            return node;
        }
    }
    return NULL;
}

static void check_one_holder(const struct address *address)
{
    uint64_t *single_ms = &judge.addresses[address->index].single_ms;

    FOR_NODES(a) {
        for (const struct node *b = world.nodes; b < a && attracts(a, address); b++) {
            if (!attracts(b, address) ||
                !wire_connects(wire_port(a, address->link), wire_port(b, address->link))) {
                continue;
            }
            if (is_overdue(judge.changed_ms,
                           address->is_floating ? ONE_FLOATING_HOLDER_MS : ONE_HOLDER_MS) &&
                world.now_ms > *single_ms + HAND_OVER_MS) {
                world_fail("two holders: %s and %s answer for %s", b->name, a->name, address->text);
            }
            return;
        }
    }
    *single_ms = world.now_ms;
}

/* The nodes know of the gateway on the first link, and of backends. */
static bool lacks_known_neighbours(const struct address *address)
{
    bool lacks = address->link != 0;

    FOR_ADDRESSES(i) {
        lacks &= i->link != address->link || i->is_floating || !store_record(i)->exists;
    }
    return lacks;
}

/* True: NODE has answered for ADDRESS before it could reach the host, or while frames were lost, and
 * nobody that it knows answers it. So it can't tell that its port works again. */
static bool misses_repair(const struct node *node, const struct address *address,
                          unsigned host_index)
{
    bool hears_one = watch_revision(node) > 0 && !lacks_known_neighbours(address) &&
                     routes_connect_clients(node, address->link);

    FOR_NODES(other) {
        hears_one |= other != node && process_is_awake(&other->lbtrafficd) &&
                     wire_connects(wire_port(node, address->link), wire_port(other, address->link));
    }
    return !hears_one && (judge.addresses[address->index].is_by_repair[host_index] ||
                          judge.bad_frames_ms[address->link] >
                              judge.addresses[address->index].answered_ms[host_index]);
}

static bool is_cut_from_a_host(const struct node *node, const struct address *address)
{
    const struct wire *wire = &wires[address->link];

    return !is_reached(node, &wire->hosts[0]) || !is_reached(node, &wire->hosts[wire->n_hosts - 1]);
}

static void check_known(const struct address *address, unsigned host_index)
{
    const struct host *host = &wires[address->link].hosts[host_index];
    const struct node *answerer = find_answerer(host, address);
    const struct node *entry = host->entries[address->index];
    uint64_t *since_ms = &judge.addresses[address->index].answered_ms[host_index];
    uint64_t *known_ms = &judge.addresses[address->index].known_ms[host_index];
    bool may_be_lost;

    if (answerer != judge.addresses[address->index].answerer[host_index]) {
        judge.addresses[address->index].answerer[host_index] = answerer;
        judge.addresses[address->index].is_by_repair[host_index] =
            answerer != NULL && judge.addresses[address->index].has_attracted[answerer->index];
        *since_ms = world.now_ms;
    }
    may_be_lost = world.now_ms < judge.bad_frames_ms[address->link] + KNOWN_AFTER_LOSS_MS;
    if (answerer == NULL || !lbtrafficd_answers_for(answerer, address) ||
        (entry != NULL && attracts(entry, address) && is_reached(entry, host))) {
        *known_ms = world.now_ms;
        return;
    }
    /* On a side of a split link where nobody answers, the node must assume that its port only sends. */
    if (is_cut_from_a_host(answerer, address) && misses_repair(answerer, address, host_index)) {
        return;
    }
    /* A node that can't hear the holder announces now and then. The holder must meet that at once. */
    if (world.now_ms >= MAX(*since_ms, judge.changed_ms) + KNOWN_MS + world_extra_ms() &&
        world.now_ms <= *known_ms + HAND_OVER_MS) {
        return;
    }
    if (!is_overdue(MAX(*since_ms, judge.changed_ms), KNOWN_MS) || may_be_lost) {
        return;
    }
    if (misses_repair(answerer, address, host_index) &&
        world.now_ms < MAX(*since_ms, judge.changed_ms) + KNOWN_AFTER_LOSS_MS) {
        return;
    }
    world_fail("unknown holder: %s answers for %s, but %s sends it to %s", answerer->name,
               address->text, host->name, entry == NULL ? "nobody" : entry->name);
}

/* -- Whether it is served -------------------------------------------------- */

static bool lacks_backends(const struct address *address)
{
    return backends.is_down[0] && (backends.is_down[1] || store_record(address)->has_wrong_backend);
}

bool rules_has_dead_port(const struct address *address)
{
    return address->is_checked && !address->is_floating &&
           (backends.is_down[0] || backends.is_down[1] || store_record(address)->has_wrong_backend);
}

/* True: the checks of ADDRESS find nothing wrong at NODE that would be better elsewhere. */
static bool passes(const struct node *node, const struct address *address)
{
    if (!address->is_checked) {
        return true;
    }
    if (address->is_floating) {
        return !backends.has_failed_service[node->index];
    }
    return backends_are_reached(node, address) || lacks_backends(address);
}

/* Behind BGP the backends may be on another link than the clients. */
static bool reaches_backends(const struct node *node, const struct address *address)
{
    return address->is_checked ? backends_are_reached(node, address)
                               : is_reached(node, &wires[address->link].hosts[1]);
}

static bool can_announce(const struct node *node)
{
    bool can = false;

    for (unsigned link = 0; link < world.n_uplinks; link++) {
        can |= bgp_can_talk(node, link) && routes_connect_clients(node, link);
    }
    return can && !exports_are_blocked(node);
}

static bool can_serve(const struct node *node, const struct address *address)
{
    if (!process_is_awake(&node->lbtrafficd)) {
        return false;
    }
    /* Behind BGP, an address without any backend may be withdrawn. */
    return address->network == NETWORK_BGP
               ? can_announce(node) && reaches_backends(node, address) &&
                     !(address->is_checked && lacks_backends(address))
               : passes(node, address) && routes_connect_clients(node, address->link);
}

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
           find_answerer(&wire->hosts[HOSTS_MAX - 1], address) != NULL;
}

static bool has_other_holder(const struct node *node, const struct address *address)
{
    const struct node *holder = world_find_node(store_record(address)->holder.member_id);

    return holder != NULL && holder != node && attracts(holder, address) &&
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

/* True: NODE, which may be NULL, is the holder by its own records, but not by KNOWN. */
static bool has_missed_move(const struct node *node, const struct state *known,
                            const struct address *address)
{
    return node != NULL && watch_revision(node) > 0 &&
           known->records[address->index].holder.member_id != node->id &&
           store_at(watch_revision(node))->records[address->index].holder.member_id == node->id;
}

/* The deliberate refusals of the protocol. Returns why NODE, which could serve ADDRESS, doesn't take it
 * from HOLDER. That is NULL if no node answers the router. NULL: nothing stands against it. */
static const char *find_refusal(const struct node *node, const struct address *address,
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
    if (holder == NULL && store_is_answered(node) && lacks_known_neighbours(address) &&
        has_other_holder(node, address)) {
        return "refusal: the link is split, and no neighbour is known there";
    }
    if (holder != NULL && passes(holder, address) &&
        lbtrafficd_never_had_gateway(holder, address)) {
        return "refusal: the holder has had no default route since its start";
    }
    if (holder != NULL && rules_has_dead_port(address) && passes(holder, address) &&
        !routes_connect_clients(holder, address->link)) {
        return "refusal: the holder has lost its gateway, and a port is down at each node";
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
        if (holder != NULL && rules_has_dead_port(address)) {
            return "refusal: no leader, and a port is down at each node";
        }
    }
    FOR_GROUP(tied, known, address) {
        if (!can_serve(node, tied) ||
            (tied != address && holder != NULL && rules_has_dead_port(tied))) {
            return "refusal: the node can't serve a tied address";
        }
        if (!store_is_answered(node) && tied != address && has_missed_move(holder, known, tied)) {
            return "refusal: no leader, and a former holder has missed the move of a group";
        }
    }
    return NULL;
}

/* HOLDER answers the router, or is NULL. Each further node may add its turn. */
static uint64_t get_served_ms(const struct node *holder)
{
    return judge.expects_quick_failover && holder == NULL
               ? QUICK_MS + FAILOVER_TURN_MS * (uint64_t)(world.n_nodes - 2)
               : SERVED_MS;
}

static void count_refusal(const struct address *address, const char *refusal)
{
    if (refusal != NULL && refusal != judge.addresses[address->index].refusal) {
        TRACE("%s: %s", address->text, refusal);
        world_count(refusal);
        judge.addresses[address->index].refusal = refusal;
    }
}

static void check_served(const struct address *address)
{
    const struct node *holder = find_answerer(&wires[address->link].hosts[0], address);
    uint64_t *served_ms = &judge.addresses[address->index].served_ms;
    const char *refusal = NULL;

    if (holder != NULL && kernel_serves(holder, address) && passes(holder, address) &&
        routes_connect_clients(holder, address->link)) {
        *served_ms = world.now_ms;
        judge.addresses[address->index].refusal = NULL;
        return;
    }
    FOR_NODES(node) {
        if (!can_serve(node, address)) {
            continue;
        }
        refusal = find_refusal(node, address, holder);
        if (refusal == NULL) {
            if (is_overdue(judge.changed_ms, get_served_ms(holder)) &&
                world.now_ms > *served_ms + HAND_OVER_MS) {
                world_fail("not served: %s could serve %s, but %s%s", node->name, address->text,
                           holder == NULL ? "no node answers" : "its clients fail at ",
                           holder == NULL ? "" : holder->name);
            }
            return;
        }
    }
    *served_ms = world.now_ms;
    count_refusal(address, refusal);
}

/* True: NODE is on the links of the group of ADDRESS, and the protocol lets it take all of that. */
static bool may_take_group(const struct node *node, const struct address *address,
                           const struct node *from)
{
    bool may = watch_revision(node) == store_head()->revision;

    FOR_GROUP(tied, store_head(), address) {
        may = may && tied->network != NETWORK_BGP && can_serve(node, tied) &&
              find_refusal(node, tied, from) == NULL &&
              wire_connects(wire_port(node, tied->link), wire_port(from, tied->link));
    }
    return may;
}

static void check_together(const struct address *address)
{
    const struct node *node = find_answerer(wire_router(address->link), address);

    if (node == NULL || store_record(address)->with == NULL) {
        return;
    }
    FOR_GROUP(tied, store_head(), address) {
        const struct node *other = find_answerer(wire_router(tied->link), tied);

        if (other != NULL && other != node && may_take_group(node, address, other) &&
            may_take_group(other, address, node) && is_overdue(judge.changed_ms, SERVED_MS)) {
            world_fail("split group: %s has %s, and %s has %s", node->name, address->text,
                       other->name, tied->text);
        }
    }
}

/* -- Behind BGP ------------------------------------------------------------ */

static bool is_bgp(const struct address *address)
{
    unsigned hops = 0;

    for (unsigned link = 0; link < world.n_uplinks; link++) {
        hops |= bgp_get_next_hops(link, address);
    }
    return hops != 0;
}

/* Returns a node at which some of the clients that a router sends to it fail, or NULL. Only the
 * routers count with which PEER can have a session; all, if it is NULL. */
static const struct node *find_failing_hop(const struct address *address, const struct node *peer)
{
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        unsigned hops =
            peer == NULL || bgp_can_talk(peer, link) ? bgp_get_next_hops(link, address) : 0;

        FOR_NODES(node) {
            if ((hops & 1U << node->index) != 0 &&
                (!kernel_serves(node, address) || node->is_stalled ||
                 !routes_connect_clients(node, link) || !reaches_backends(node, address))) {
                return node;
            }
        }
    }
    return NULL;
}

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
           !reaches_backends(hop, address) &&
           count_heard(node, address->link) <= count_heard(hop, address->link);
}

/* HOP can't withdraw ADDRESS alone. It keeps the whole route as a standby, for the other addresses. */
static const char *find_whole_refusal(const struct node *node, const struct address *address,
                                      const struct node *hop)
{
    if (!process_is_awake(&hop->lbtrafficd) || !can_announce(hop) ||
        reaches_backends(hop, address)) {
        return NULL;
    }
    if (find_failing_hop(address, node) == NULL) {
        return "refusal: the node has no session with the router whose whole route fails";
    }
    FOR_ADDRESSES(other) {
        if (other->network != NETWORK_BGP || other->ip.family != address->ip.family ||
            !store_record(other)->exists) {
            continue;
        }
        if (!store_is_answered(node) && rules_has_dead_port(other)) {
            return "refusal: no leader, and a port of the whole route is down at each node";
        }
        if (other == address) {
            continue;
        }
        if (can_serve(hop, other) && !can_serve(node, other)) {
            return "refusal: the node can't serve another address of the whole route";
        }
        if (seems_cut_off(node, other, hop)) {
            return "refusal: the node seems cut off from unchecked backends of the whole route";
        }
    }
    return NULL;
}

/* As find_refusal(). Clients fail at HOP. That is NULL if no router has a route. */
static const char *find_routed_refusal(const struct node *node, const struct address *address,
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
            !can_announce(hop) || tied == address) {
            continue;
        }
        if (!can_serve(node, tied) || rules_has_dead_port(tied)) {
            return "refusal: the node can't serve a tied address";
        }
        if (tied->network == NETWORK_BGP && seems_cut_off(node, tied, hop)) {
            return "refusal: the node seems cut off from unchecked backends of a tied address";
        }
    }
    if (hop != NULL && can_announce(hop) && !address->is_checked &&
        !reaches_backends(hop, address)) {
        return find_unchecked_refusal(node, address, hop);
    }
    return NULL;
}

/* After a plain fault the router must end the session, or the offer must expire. */
static uint64_t get_routed_ms(void)
{
    return judge.expects_quick_failover ? MAX(world.hold_ms, OFFER_LIFETIME_MS) + QUICK_MS
                                        : SERVED_MS + world.hold_ms;
}

static void check_routed(const struct address *address)
{
    const struct node *hop = find_failing_hop(address, NULL);
    uint64_t *served_ms = &judge.addresses[address->index].served_ms;
    const char *refusal = NULL;

    if (hop == NULL && is_bgp(address)) {
        *served_ms = world.now_ms;
        judge.addresses[address->index].refusal = NULL;
        return;
    }
    FOR_NODES(node) {
        if (!can_serve(node, address)) {
            continue;
        }
        refusal = find_routed_refusal(node, address, hop);
        if (refusal == NULL) {
            if (is_overdue(judge.changed_ms, get_routed_ms()) &&
                world.now_ms > *served_ms + HAND_OVER_MS) {
                world_fail("not served: %s could serve %s, but %s%s", node->name, address->text,
                           hop == NULL ? "no router has a route" : "its clients fail at ",
                           hop == NULL ? "" : hop->name);
            }
            return;
        }
    }
    *served_ms = world.now_ms;
    count_refusal(address, refusal);
}

/* True: a route to ADDRESS would keep its clients from another site. */
static bool is_unwanted(const struct address *address)
{
    return !store_record(address)->exists || (address->withdraws && lacks_backends(address));
}

static void check_withdrawn(const struct address *address)
{
    bool is_wanted = !is_unwanted(address);

    FOR_ADDRESSES(i) {
        is_wanted |= world.has_whole_routes && i->network == NETWORK_BGP &&
                     i->ip.family == address->ip.family && !is_unwanted(i);
    }
    FOR_NODES(node) {
        /* A node without a leader may have older records. */
        if (node->lbtrafficd.runs && (is_wanted || !store_is_answered(node))) {
            continue;
        }
        for (unsigned link = 0; link < world.n_uplinks; link++) {
            if (bgp_get_rank(node, link, address) != OFFER_NONE &&
                is_overdue(judge.changed_ms, WITHDRAWN_MS + world.hold_ms)) {
                world_fail("stale route: the router still has %s from %s", address->text,
                           node->name);
            }
        }
    }
}

/* -- The record ------------------------------------------------------------ */

/* NULL: there is none, or the nodes share the clients of a whole route. */
static const struct node *find_receiver(const struct address *address)
{
    if (address->network != NETWORK_BGP) {
        return find_answerer(wire_router(address->link), address);
    }
    FOR_NODES(node) {
        if (!world.has_whole_routes && node->id != store_record(address)->holder.member_id &&
            bgp_is_next_hop(node, 0, address)) {
            return node;
        }
    }
    return NULL;
}

static void check_recorded(const struct address *address)
{
    const struct node *answerer = moves_know_faults() ? NULL : find_receiver(address);

    if (answerer != NULL && !store_head()->is_evacuated[answerer->index] &&
        answerer->id != store_record(address)->holder.member_id &&
        is_overdue(judge.changed_ms, RECORDED_MS)) {
        world_fail("wrong record: %s answers for %s, but isn't its holder", answerer->name,
                   address->text);
    }
}

bool rules_check(void)
{
    judge.holds = true;
    FOR_ADDRESSES(address) {
        FOR_NODES(node) {
            judge.addresses[address->index].attracts[node->index] = node_attracts(node, address);
        }
    }
    FOR_ADDRESSES(address) {
        if (address->network == NETWORK_BGP) {
            check_withdrawn(address);
        }
        if (!store_record(address)->exists) {
            continue;
        }
        if (address->network != NETWORK_BGP) {
            check_one_holder(address);
            check_together(address);
            for (unsigned i = 0; i < wires[address->link].n_hosts; i++) {
                check_known(address, i);
            }
        }
        FOR_NODES(node) {
            judge.addresses[address->index].has_attracted[node->index] = attracts(node, address);
        }
        (address->network == NETWORK_BGP ? check_routed : check_served)(address);
        check_recorded(address);
    }
    moves_check();
    judge.holds &= single_check();
    return reports_check(world.now_ms - judge.changed_ms) && judge.holds;
}
