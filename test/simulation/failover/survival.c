#include "test/simulation/failover/survival.h"

#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/conntrack.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/polls.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/watch.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/flow_hints.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define FAULTS_MAX 64
#define CHECK_MS   100

#define COPIED_MS    (2000 - CHECK_MS) /* An older connection has its copies. */
#define CONTACT_MS   4000  /* TCP may take so long to repeat a request from before a repair. */
#define AFTERMATH_MS 15000 /* A fault still counts for this time after its end. */
#define LEFT_MS      7500  /* A former holder keeps its flows so long after a claim, */
#define KEPT_MS      13000 /* and so long if no node claims the address. */
#define PROBED_MS    11000 /* After a move, both ends of a silent connection have had a probe. */

/* From these times on, a rule must hold. */
#define TOLD_MS   20000
#define WARNED_MS 8000

static struct judge {
    struct fault {
        enum fault_weight weight;
        uint64_t end_ms;
    } faults[FAULTS_MAX];
    size_t n_faults;

    uint64_t check_ms;
    bool holds;
    uint64_t contact_ms[NODES_MAX]
                       [NODES_MAX]; /* When the first last had no contact with the second, */
    uint64_t silence_ms[NODES_MAX][NODES_MAX]; /* and when it last might have had an answer. */
    uint64_t apart_ms[LINKS_MAX][NODES_MAX]
                     [NODES_MAX]; /* When frames from the second to the first were last in doubt. */

    struct holding {
        const struct node *node; /* The only one that answers, or NULL. */
        const struct node *last; /* The last such node. */
        uint64_t since_ms;
        uint64_t reached_ms;  /* Since then NODE has served each host of the link. */
        unsigned copiers;     /* A bit for each node that has had the time to copy its flows. */
        int64_t assigned_id;  /* The holder in the store, */
        uint64_t assigned_ms; /* since this time. */
        uint64_t answered_ms; /* When some node last answered. */

        unsigned answerers;   /* A bit for each node that answered in the last tick, */
        unsigned late_takers; /* and for each of those that began during its shutdown. */

        /* For each node. */
        unsigned unheard[NODES_MAX];    /* The answerers that it must take for dead. */
        uint64_t began_ms[NODES_MAX];   /* When it last began to answer. */
        uint64_t until_ms[NODES_MAX];   /* When each has last answered. */
        uint64_t refused_ms[NODES_MAX]; /* When it last couldn't have served the address. */
    } holdings[ADDRESSES_MAX];
} judge;

static unsigned bit_of(const struct node *node)
{
    return 1U << node->index;
}

void survival_reset(void)
{
    judge = (struct judge){0};
}

size_t survival_begin_fault(enum fault_weight weight)
{
    assert(judge.n_faults < FAULTS_MAX);
    judge.faults[judge.n_faults] = (struct fault){weight, NEVER - AFTERMATH_MS};
    judge.check_ms = 0;
    return judge.n_faults++;
}

void survival_end_fault(size_t number)
{
    judge.faults[number].end_ms = world.now_ms;
}

/* The next run of the daemon doesn't know that the flow's probe is due. */
static void forget_probe(const struct node *node, struct connection *connection, uint64_t used_ms)
{
    const uint64_t began_ms = judge.holdings[connection->address->index].began_ms[node->index];

    if (connection->is_ending && connection->intact_ms <= began_ms && used_ms <= began_ms &&
        world.now_ms < began_ms + PROBED_MS) {
        connection->hanging_limit = "connections: not probed, because the daemon has restarted";
    }
}

void survival_note_exit(const struct node *node)
{
    conntrack_visit_established(node, forget_probe);
    QUEUE_FOR_EACH(struct connection, connection, &clients_watched, link) {
        connection->served_by &= ~bit_of(node);
        connection->copied_by &= ~bit_of(node);
        connection->dropped_by &= ~bit_of(node);
        connection->known_by &= ~bit_of(node);
    }
    judge.check_ms = 0;
}

/* Returns how many faults have counted at some time from SINCE_MS on. */
static unsigned count_faults(uint64_t since_ms)
{
    unsigned n = 0;

    for (size_t i = 0; i < judge.n_faults; i++) {
        if (judge.faults[i].end_ms + AFTERMATH_MS > since_ms) {
            n += judge.faults[i].weight == FAULT_DOUBLE ? 2 : 1;
        }
    }
    return n;
}

static bool has_double_fault(const struct connection *connection)
{
    bool has = false;

    for (size_t i = 0; i < judge.n_faults; i++) {
        has |= judge.faults[i].weight == FAULT_DOUBLE &&
               judge.faults[i].end_ms + AFTERMATH_MS > connection->intact_ms;
    }
    return has;
}

/* True: since the connection was last intact, there were only orders, and at most one shutdown of a node
 * that has a partner. */
static bool is_planned(const struct connection *connection)
{
    bool are_shutdowns = world.n_nodes > 1;

    for (size_t i = 0; i < judge.n_faults; i++) {
        are_shutdowns &= judge.faults[i].weight == FAULT_PLANNED ||
                         judge.faults[i].end_ms + AFTERMATH_MS <= connection->intact_ms;
    }
    return count_faults(connection->intact_ms) <= (are_shutdowns ? 1U : 0U);
}

static bool can_move(const struct address *address)
{
    return !address->has_node_source && !address->has_no_copies;
}

/* -- Connections ----------------------------------------------------------- */

/* True: NODE must still take OTHER for dead, because no frame has come since their link failed. */
static bool is_unheard(const struct node *node, const struct node *other,
                       const struct address *address)
{
    const uint64_t heard_ms = wire_port(node, address->link)->heard_ms[other->index];

    return heard_ms <= judge.apart_ms[address->link][node->index][other->index] &&
           world.now_ms >= heard_ms + world_failover_ms(address->network);
}

/* True: CONNECTION is too young for a copy, and its address has gone from FORMER to a third node before
 * it came to NODE. A next holder waits only for the flows of the last one. */
static bool has_moved_twice(const struct connection *connection, const struct node *former,
                            const struct node *node)
{
    const uint64_t *began_ms = judge.holdings[connection->address->index].began_ms;
    bool has = false;

    FOR_NODES(third) {
        has |= third != node && began_ms[third->index] > began_ms[former->index] &&
               began_ms[node->index] < began_ms[third->index] + COPIED_MS;
    }
    return has && connection->intact_ms < connection->opened_ms + COPIED_MS;
}

/* Returns a node that has served CONNECTION, and that NODE hears and could ask. NULL: none. */
static const struct node *find_informant(const struct connection *connection,
                                         const struct node *node)
{
    const unsigned link = connection->address->link;

    FOR_NODES(other) {
        if ((connection->served_by & bit_of(other)) != 0 &&
            (other == node || (polls_have_contact(node, other) &&
                               wire_connects(wire_port(node, link), wire_port(other, link)) &&
                               !is_unheard(node, other, connection->address)))) {
            return other;
        }
    }
    return NULL;
}

/* True: NODE has rebooted before a takeover, and its shutdown has moved nothing, because each
 * partner is evacuated. */
static bool has_rebooted_alone(const struct connection *connection, const struct node *node)
{
    bool has = count_faults(connection->intact_ms) == 1 &&
               judge.holdings[connection->address->index].last == node &&
               (connection->known_by & bit_of(node)) == 0;

    FOR_NODES(other) {
        has &= other->only_votes || store_head()->is_evacuated[other->index] == (other != node);
    }
    return has;
}

void survival_judge_loss(const struct connection *connection, const struct node *node)
{
    const struct address *address = connection->address;
    const struct node *informant = find_informant(connection, node);

    TRACE("#%u to %s is lost at %s", connection->port, address->text, node->name);
    if (!can_move(address)) {
        world_count("connections: lost, because they can't move");
    } else if (connection->loss_limit != NULL) {
        world_count(connection->loss_limit);
    } else if (is_planned(connection) && !has_rebooted_alone(connection, node)) {
        world_fail("lost connection: a planned move of %s loses #%u at %s", address->text,
                   connection->port, node->name);
    } else if ((connection->copied_by & bit_of(node)) != 0 && !has_double_fault(connection)) {
        world_fail("lost connection: %s could have copied #%u to %s", node->name, connection->port,
                   address->text);
    } else if (count_faults(connection->intact_ms) > 1) {
        world_count("connections: lost in several faults");
    } else if (informant != NULL && informant != node &&
               has_moved_twice(connection, informant, node)) {
        world_count("connections: lost in two quick moves");
    } else if (informant != NULL) {
        world_fail("lost connection: %s could have fetched #%u to %s from %s", node->name,
                   connection->port, address->text, informant->name);
    } else {
        world_count("connections: lost, because the node couldn't know them");
    }
}

static bool is_overdue(const struct holding *holding)
{
    judge.holds = false;
    return rules_have_waited(TOLD_MS) && world.now_ms >= holding->reached_ms + TOLD_MS;
}

/* True: a daemon that is awake knows CONNECTION, and reaches both ends. A backend that sees a node's
 * address accepts a reset only from that node. */
static bool can_be_told(const struct connection *connection, enum side side)
{
    const struct node *holder = judge.holdings[connection->address->index].node;
    const unsigned knowers =
        connection->known_by | connection->dropped_by | (connection->copied_by & bit_of(holder));
    const struct node *only = side == SIDE_BACKEND ? connection->source : NULL;
    bool can = false;

    FOR_NODES(node) {
        can |= (knowers & bit_of(node)) != 0 && (only == NULL || only == node) &&
               process_is_awake(&node->lbtrafficd) &&
               facts_is_reached(node, connection->ends[SIDE_CLIENT].host) &&
               facts_is_reached(node, connection->ends[SIDE_BACKEND].host) &&
               !backends.is_filtered[node->index];
    }
    return can;
}

/* True: HOLDER has had no contact with a former holder of CONNECTION for as long as that has kept the
 * flow. That one has sent the flow to some node, so HOLDER may have it, and the backend gets no reset. */
static bool is_kept_from(const struct connection *connection, const struct node *holder)
{
    const unsigned knowers = connection->known_by | connection->copied_by | connection->dropped_by;
    const uint64_t began_ms = judge.holdings[connection->address->index].began_ms[holder->index];
    bool is_kept = false;

    FOR_NODES(former) {
        is_kept |= (connection->served_by & bit_of(former)) != 0 &&
                   judge.contact_ms[holder->index][former->index] >= began_ms + LEFT_MS;
    }
    return is_kept && connection->was_sent && can_move(connection->address) &&
           (knowers & bit_of(holder)) == 0;
}

/* True: another node than HOLDER has answered for the address since CONNECTION began. */
static bool has_met_other(const struct connection *connection, const struct node *holder)
{
    const struct holding *holding = &judge.holdings[connection->address->index];
    bool has = false;

    FOR_NODES(node) {
        has |= node != holder && holding->until_ms[node->index] >= connection->began_ms;
    }
    return has;
}

/* Returns why no daemon has to tell the end at SIDE, or NULL. */
static const char *excuse_hanging(const struct connection *connection, enum side side)
{
    const struct node *holder = judge.holdings[connection->address->index].node;

    if (connection->hanging_limit != NULL) {
        return connection->hanging_limit;
    }
    if (side == SIDE_BACKEND && is_kept_from(connection, holder)) {
        return "connections: hanging at the backend, because the holder has had no copy";
    }
    if (!can_move(connection->address) && conntrack_has_only_syn(holder, connection)) {
        return "connections: hanging, because the holder has seen only their SYN";
    }
    if (!connection->is_accepted && !conntrack_carries(holder, connection) &&
        connection->opened_ms >= connection->began_ms + FLOW_HINTS_KEPT_MS &&
        has_met_other(connection, holder)) {
        return "connections: hanging, because a slow handshake has met a move";
    }
    if (connection->was_unreachable) {
        return "connections: hanging, because an end was unreachable";
    }
    if (!is_planned(connection) && !can_be_told(connection, side)) {
        return "connections: hanging, because no daemon could tell them";
    }
    return count_faults(connection->intact_ms) > 1 ? "connections: hanging after several faults"
                                                   : NULL;
}

/* The node that answers can't carry CONNECTION, or one of its ends has closed. */
static void check_broken(struct connection *connection)
{
    const struct holding *holding = &judge.holdings[connection->address->index];
    const enum side side =
        connection->ends[SIDE_CLIENT].state == END_OPEN ? SIDE_CLIENT : SIDE_BACKEND;
    const char *excuse = excuse_hanging(connection, side);

    if (connection->ends[side].state != END_OPEN) {
        return;
    }
    if (excuse == NULL) {
        if (is_overdue(holding)) {
            world_fail("hanging connection: nobody tells the %s of #%u to %s",
                       side == SIDE_CLIENT ? "client" : "backend", connection->port,
                       connection->address->text);
        }
    } else if (world.now_ms >= MAX(holding->reached_ms, connection->intact_ms) + TOLD_MS) {
        if (!connection->is_ending) {
            survival_judge_loss(connection, holding->node);
        }
        world_count(excuse);
        clients_abandon(connection);
    }
}

/* True: a node has given the address up, and has kept the flow for a successor as long as it does. */
static bool has_waited_in_vain(const struct connection *connection)
{
    const struct holding *holding = &judge.holdings[connection->address->index];
    bool is_deleted = false;
    bool is_kept = false;

    if (world.now_ms < holding->answered_ms + KEPT_MS + world_extra_ms()) {
        return false;
    }
    FOR_NODES(node) {
        if ((connection->served_by & bit_of(node)) != 0) {
            const bool carries = conntrack_carries(node, connection);

            is_deleted |= !carries;
            is_kept |= carries && process_is_awake(&node->lbtrafficd);
        }
    }
    return is_deleted && !is_kept;
}

static void check_connection(struct connection *connection)
{
    const struct holding *holding = &judge.holdings[connection->address->index];
    struct end *ends = connection->ends;

    connection->served_by |= connection->known_by & holding->answerers;
    if (has_waited_in_vain(connection)) {
        connection->loss_limit = connection->hanging_limit =
            "connections: ended, because no node has taken the address in time";
    }
    /* A holder that is back from a reboot tells the others that it has no flows. */
    if (holding->node == NULL && holding->last != NULL && holding->last->lbtrafficd.runs &&
        (connection->known_by & bit_of(holding->last)) == 0 &&
        !conntrack_carries(holding->last, connection)) {
        connection->dropped_by |= connection->copied_by;
        connection->copied_by = 0;
    }
    if (holding->node == NULL || connection->opened_ms == 0) {
        return;
    }
    if (ends[SIDE_CLIENT].state != END_CLOSED && ends[SIDE_BACKEND].state != END_CLOSED &&
        conntrack_carries(holding->node, connection)) {
        connection->intact_ms = world.now_ms;
        if (!connection->is_ending && (connection->known_by & holding->late_takers) == 0) {
            connection->loss_limit = connection->hanging_limit = NULL;
        }
        connection->was_unreachable &= connection->is_ending || !connection->is_accepted;
        if (world.now_ms >= connection->opened_ms + COPIED_MS &&
            ends[SIDE_BACKEND].state == END_OPEN) {
            connection->copied_by |= holding->copiers;
        }
        return;
    }
    connection->dropped_by |= connection->copied_by & ~bit_of(holding->node);
    connection->copied_by &= bit_of(holding->node);
    if (holding->reached_ms < world.now_ms) {
        check_broken(connection);
    }
}

static void check_flow(const struct node *node, struct connection *connection, uint64_t used_ms)
{
    const struct holding *holding = &judge.holdings[connection->address->index];

    if (connection->is_abandoned || !queue_empty(&connection->link) ||
        holding->reached_ms == world.now_ms || connection->was_unreachable ||
        connection->hanging_limit != NULL ||
        (connection->opened_ms == 0 && connection->lacks_syn_ack) ||
        !facts_is_reached(node, connection->ends[SIDE_BACKEND].host) ||
        (count_faults(MIN(used_ms, connection->intact_ms)) > 1)) {
        return;
    }
    if (is_overdue(holding) && world.now_ms >= connection->intact_ms + TOLD_MS) {
        world_fail("stale flow: %s keeps that of #%u to %s", node->name, connection->port,
                   connection->address->text);
    }
}

/* -- Who has contact with whom --------------------------------------------- */

static void follow_contacts(void)
{
    FOR_NODES(node) {
        FOR_NODES(other) {
            if (!polls_have_contact(node, other) || watch_revision(node) == 0 ||
                watch_revision(other) == 0) {
                judge.contact_ms[node->index][other->index] = world.now_ms;
            }
            if (!process_is_awake(&node->lbtrafficd) ||
                (store_calls(node, other) && process_is_awake(&other->lbtrafficd))) {
                judge.silence_ms[node->index][other->index] = world.now_ms;
            }
        }
    }
}

/* NODE has kept the flow of a connection that has closed at a rival, of which it knows nothing. */
static void miss_rival(const struct node *node, struct connection *connection, uint64_t used_ms)
{
    const struct address *address = connection->address;
    const struct holding *holding = &judge.holdings[address->index];

    (void)used_ms;
    if (!connection->is_ending || (holding->answerers & bit_of(node)) == 0 ||
        !facts_attracts(node, address) ||
        wire_port(node, address->link)->contested_ms[address->index] >= holding->answered_ms) {
        return;
    }
    FOR_NODES(rival) {
        if ((holding->unheard[node->index] & bit_of(rival)) != 0 &&
            !facts_attracts(rival, address)) {
            connection->hanging_limit = "connections: closed at a rival that was never heard";
        }
    }
}

static void follow_frames(void)
{
    for (unsigned link = 0; link < world.n_links; link++) {
        const bool is_bad = wires[link].late_percent + wires[link].lost_percent > 0;

        FOR_NODES(node) {
            FOR_NODES(other) {
                if (is_bad || !wire_carries(wire_port(other, link), wire_port(node, link))) {
                    judge.apart_ms[link][node->index][other->index] = world.now_ms;
                }
            }
        }
    }
}

/* A node may answer for less than CHECK_MS, so this runs in each tick. */
static void follow_answerers(const struct address *address)
{
    struct holding *holding = &judge.holdings[address->index];
    unsigned answerers = 0;

    FOR_NODES(node) {
        answerers |= facts_attracts(node, address) ? bit_of(node) : 0;
    }
    FOR_NODES(node) {
        if ((answerers & holding->answerers & bit_of(node)) != 0 &&
            (holding->answerers & ~answerers) != 0) {
            conntrack_visit_established(node, miss_rival);
        }
        if ((answerers & ~holding->answerers & bit_of(node)) != 0) {
            holding->began_ms[node->index] = world.now_ms;
            holding->late_takers |= lbtrafficd_is_shutting_down(node) ? bit_of(node) : 0;
        }
        if ((answerers & bit_of(node)) != 0) {
            holding->until_ms[node->index] = world.now_ms;
        }
        holding->unheard[node->index] = 0;
        FOR_NODES(other) {
            if ((answerers & bit_of(other)) != 0 && is_unheard(node, other, address)) {
                holding->unheard[node->index] |= bit_of(other);
            }
        }
    }
    holding->answerers = answerers;
    QUEUE_FOR_EACH(struct connection, connection, &clients_watched, link) {
        if (connection->address == address && (connection->known_by & holding->late_takers) != 0) {
            connection->loss_limit = connection->hanging_limit =
                "connections: at a node that has taken the address during its shutdown";
        }
    }
    holding->late_takers &= answerers;
    holding->answered_ms = answerers != 0 ? world.now_ms : holding->answered_ms;
}

static bool has_had_contact(const struct node *node, const struct node *other, uint64_t for_ms)
{
    return world.now_ms >= judge.contact_ms[node->index][other->index] + for_ms;
}

static bool serves_all_hosts(const struct node *node, const struct address *address)
{
    const struct wire *wire = &wires[address->link];
    bool serves = kernel_serves(node, address) && !backends.is_filtered[node->index];

    for (unsigned i = 0; i < wire->n_hosts; i++) {
        serves &= wire->hosts[i].entries[address->index] == node &&
                  facts_is_reached(node, &wire->hosts[i]);
    }
    return serves;
}

static void follow_holder(const struct address *address)
{
    struct holding *holding = &judge.holdings[address->index];
    const struct node *holder = NULL;
    unsigned n_holders = 0;

    FOR_NODES(node) {
        holder = facts_attracts(node, address) ? node : holder;
        n_holders += facts_attracts(node, address);
    }
    holder = n_holders == 1 && store_record(address)->exists ? holder : NULL;
    if (holder != holding->node) {
        holding->node = holder;
        holding->since_ms = holding->reached_ms = world.now_ms;
    }
    if (holder == NULL || !serves_all_hosts(holder, address)) {
        holding->reached_ms = world.now_ms;
    }
    if (holder != NULL && holder != holding->last) {
        holding->last = holder;
        QUEUE_FOR_EACH(struct connection, connection, &clients_watched, link) {
            connection->copied_by &= connection->address == address ? bit_of(holder) : ~0U;
        }
    }
    holding->copiers = 0;
    FOR_NODES(node) {
        if (holder != NULL && world.now_ms >= holding->since_ms + COPIED_MS &&
            !address->has_no_copies && has_had_contact(node, holder, CONTACT_MS)) {
            holding->copiers |= node == holder ? 0 : bit_of(node);
        }
    }
}

/* -- The warning ----------------------------------------------------------- */

static bool warns(const struct lease *lease)
{
    for (size_t i = 0; i < lease->body.n_findings; i++) {
        if (strcmp(lease->body.findings[i].topic, finding_topic_name(FINDING_CONNECTIONS)) == 0) {
            return true;
        }
    }
    return false;
}

static void check_warning(const struct node *node, const struct lease *lease)
{
    bool may_be_late = !store_is_answered(node) || watch_revision(node) != store_head()->revision;
    const struct node *silent = NULL;

    FOR_ADDRESSES(address) {
        struct holding *holding = &judge.holdings[address->index];
        const struct node *holder = world_find_node(store_record(address)->holder.member_id);
        const struct vip *vip = lbtrafficd_find_vip(node, address);

        /* A node that couldn't take the address, as without a working link, needs no copies. */
        if (vip != NULL && vip->refusal != NULL) {
            holding->refused_ms[node->index] = world.now_ms;
        }
        may_be_late |= world.now_ms < holding->assigned_ms + WARNED_MS;
        if (holder == NULL || address->is_floating || address->has_no_copies) {
            continue;
        }
        if (address->network == NETWORK_BGP) {
            may_be_late |= !has_had_contact(node, holder, WARNED_MS);
        } else if (holder != holding->node || world.now_ms < holding->since_ms + WARNED_MS) {
            may_be_late = true;
        } else if (!has_had_contact(node, holder, WARNED_MS)) {
            may_be_late = true;
            if (world.now_ms >= judge.silence_ms[node->index][holder->index] + WARNED_MS &&
                holder != node && store_is_answered(node) &&
                world.now_ms >= holding->refused_ms[node->index] + WARNED_MS &&
                watch_revision(node) == store_head()->revision) {
                silent = holder;
            }
        }
    }
    if (warns(lease) ? may_be_late : silent == NULL) {
        return;
    }
    judge.holds = false;
    if (rules_have_waited(WARNED_MS) && silent != NULL) {
        world_fail("missing finding: %s doesn't report the late copies of %s", node->name,
                   silent->name);
    } else if (rules_have_waited(WARNED_MS)) {
        world_fail("false finding: %s reports late copies", node->name);
    }
}

bool survival_check(void)
{
    if (!world.has_connections) {
        return true;
    }
    follow_frames();
    FOR_ADDRESSES(address) {
        if (address->network != NETWORK_BGP && !address->is_floating) {
            follow_answerers(address);
        }
    }
    if (world.now_ms < judge.check_ms) {
        return judge.holds;
    }
    judge.check_ms = world.now_ms + CHECK_MS;
    judge.holds = true;
    follow_contacts();
    FOR_ADDRESSES(address) {
        struct holding *holding = &judge.holdings[address->index];

        if (holding->assigned_id != store_record(address)->holder.member_id) {
            holding->assigned_id = store_record(address)->holder.member_id;
            holding->assigned_ms = world.now_ms;
        }
        if (address->network != NETWORK_BGP && !address->is_floating) {
            follow_holder(address);
        }
    }
    QUEUE_FOR_EACH_SAFE(struct connection, connection, &clients_watched, link) {
        check_connection(connection);
    }
    FOR_NODES(node) {
        const struct lease *lease = leader_get_lease(node);

        if (process_is_awake(&node->lbtrafficd) && watch_revision(node) == store_head()->revision) {
            conntrack_visit_established(node, check_flow);
        }
        if (lease != NULL && process_is_awake(&node->lbtrafficd)) {
            check_warning(node, lease);
        }
    }
    return judge.holds;
}
