#include "test/simulation/failover/rules.h"

#include "rules/traffic/failover.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/refusals.h"
#include "test/simulation/failover/reports.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/survival.h"
#include "test/simulation/failover/watch.h"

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

/* A holder without a leader asks a rival for its priority, and announces only after this time. */
#define CONTEST_MS 200

#define CALM_MS 3000

static struct judge {
    uint64_t changed_ms;
    unsigned n_changes;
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
        bool has_attracted[NODES_MAX]; /* In the last check. */
        const char *refusal;           /* The last one that was counted. */
    } addresses[ADDRESSES_MAX];
} judge;

void rules_reset(void)
{
    judge = (struct judge){.changed_ms = world.now_ms};
    moves_reset();
    reports_reset();
    survival_reset();
}

void rules_note_change(void)
{
    judge.changed_ms = world.now_ms;
    judge.n_changes++;
    judge.expects_quick_failover = false;
}

unsigned rules_count_changes(void)
{
    return judge.n_changes;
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

static void check_one_holder(const struct address *address)
{
    uint64_t *single_ms = &judge.addresses[address->index].single_ms;

    FOR_NODES(a) {
        for (const struct node *b = world.nodes; b < a && facts_attracts(a, address); b++) {
            if (!facts_attracts(b, address) ||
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

/* True: NODE has answered for ADDRESS before it could reach the host, or while frames were lost, and
 * nobody that it knows answers it. So it can't tell that its port works again. */
static bool misses_repair(const struct node *node, const struct address *address,
                          unsigned host_index)
{
    bool hears_one = watch_revision(node) > 0 && !facts_lacks_known_neighbours(address) &&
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

    return !facts_is_reached(node, &wire->hosts[0]) ||
           !facts_is_reached(node, &wire->hosts[wire->n_hosts - 1]);
}

static void check_known(const struct address *address, unsigned host_index)
{
    const struct host *host = &wires[address->link].hosts[host_index];
    const struct node *answerer = facts_find_answerer(host, address);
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
        (entry != NULL && facts_attracts(entry, address) && facts_is_reached(entry, host))) {
        *known_ms = world.now_ms;
        return;
    }
    /* On a side of a split link where nobody answers, the node must assume that its port only sends. */
    if (is_cut_from_a_host(answerer, address) && misses_repair(answerer, address, host_index)) {
        return;
    }
    /* A node that can't hear the holder announces now and then. The holder must meet that at once. */
    if (world.now_ms >= MAX(*since_ms, judge.changed_ms) + KNOWN_MS + world_extra_ms() &&
        world.now_ms <= *known_ms + HAND_OVER_MS + (store_is_answered(answerer) ? 0 : CONTEST_MS)) {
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

/* HOLDER answers the router, or is NULL. Each further node may add its turn. */
static uint64_t get_served_ms(const struct node *holder)
{
    const uint64_t probed_ms = staging_get_stage() == STAGE_YIELD ? 2 * FAILOVER_PROBE_GAP_MS : 0;

    return judge.expects_quick_failover && holder == NULL
               ? QUICK_MS + probed_ms + FAILOVER_TURN_MS * (uint64_t)(world.n_nodes - 2)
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
    const struct node *holder = facts_find_answerer(&wires[address->link].hosts[0], address);
    uint64_t *served_ms = &judge.addresses[address->index].served_ms;
    const char *refusal = NULL;

    if (holder != NULL && kernel_serves(holder, address) && facts_passes(holder, address) &&
        routes_connect_clients(holder, address->link)) {
        *served_ms = world.now_ms;
        judge.addresses[address->index].refusal = NULL;
        return;
    }
    FOR_NODES(node) {
        if (!facts_can_serve(node, address)) {
            continue;
        }
        refusal = refusals_find(node, address, holder);
        if (refusal == NULL && !judge.expects_quick_failover) {
            refusal = refusals_find_staged(node, address);
        }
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
        may = may && tied->network != NETWORK_BGP && facts_can_serve(node, tied) &&
              refusals_find(node, tied, from) == NULL &&
              (wire_connects(wire_port(node, tied->link), wire_port(from, tied->link)) ||
               wire_port(from, tied->link)->is_unplugged);
    }
    return may;
}

/* True: NODE is the holder of ADDRESS, and has no carrier on the link of a tied address. */
static bool has_lost_link(const struct node *node, const struct address *address)
{
    bool has = false;

    FOR_GROUP(tied, store_head(), address) {
        has |= wire_port(node, tied->link)->is_unplugged;
    }
    return has && store_record(address)->holder.member_id == node->id;
}

static void check_together(const struct address *address)
{
    const struct node *node = facts_find_answerer(wire_router(address->link), address);

    if (node == NULL || (staging_get_stage() == STAGE_YIELD && !store_is_answered(node))) {
        return;
    }
    FOR_GROUP(tied, store_head(), address) {
        const struct node *other = facts_find_answerer(wire_router(tied->link), tied);

        if (other != NULL && other != node && may_take_group(node, address, other) &&
            (may_take_group(other, address, node) || has_lost_link(other, tied)) &&
            is_overdue(judge.changed_ms, SERVED_MS)) {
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

/* After a plain fault the router must end the session, or the offer must expire. */
static uint64_t get_routed_ms(void)
{
    return judge.expects_quick_failover ? MAX(world.hold_ms, OFFER_LIFETIME_MS) + QUICK_MS
                                        : SERVED_MS + world.hold_ms;
}

static void check_routed(const struct address *address)
{
    const struct node *hop = facts_find_failing_hop(address, NULL);
    uint64_t *served_ms = &judge.addresses[address->index].served_ms;
    const char *refusal = NULL;

    if (hop == NULL && is_bgp(address)) {
        *served_ms = world.now_ms;
        judge.addresses[address->index].refusal = NULL;
        return;
    }
    FOR_NODES(node) {
        if (!facts_can_serve(node, address)) {
            continue;
        }
        refusal = refusals_find_routed(node, address, hop);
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
    return !store_record(address)->exists || (address->withdraws && facts_lacks_backends(address));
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
        return facts_find_answerer(wire_router(address->link), address);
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
    facts_refresh();
    FOR_ADDRESSES(address) {
        if (address->network == NETWORK_BGP) {
            check_withdrawn(address);
        }
        if (!store_record(address)->exists || staging_holds_back()) {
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
            judge.addresses[address->index].has_attracted[node->index] =
                facts_attracts(node, address);
        }
        (address->network == NETWORK_BGP ? check_routed : check_served)(address);
        check_recorded(address);
    }
    moves_check();
    judge.holds &= staging_check();
    judge.holds &= single_check();
    judge.holds &= survival_check();
    return reports_check(world.now_ms - judge.changed_ms) && judge.holds;
}
