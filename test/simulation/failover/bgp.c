#include "test/simulation/failover/bgp.h"

#include "rules/traffic/traffic_body.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"
#include "traffic/net/peerings.h"

#include <string.h>

#define CONNECT_DELAY_MS 1000 /* After a start, or the end of a session. */
#define CONNECT_RETRY_MS 5000

/* One end may have given it up before the other notices. It carries both families. */
struct session {
    bool is_open_at_node;
    bool is_open_at_router;
    bool was_listed;
    uint64_t heard_ms;
    uint64_t connect_ms;
    enum offer_rank ranks[ADDRESSES_MAX]; /* At the router. */
};

struct bgp bgp;

static struct session sessions[LINKS_MAX][NODES_MAX];

void bgp_reset(void)
{
    memset(sessions, 0, sizeof sessions);
}

static bool runs(const struct node *node)
{
    return node->has_power && !node->only_votes && !bgp.is_killed[node->index];
}

static bool is_awake(const struct node *node)
{
    return runs(node) && !node->is_stalled && !bgp.is_frozen[node->index];
}

/* True: the kernel of NODE and the router can close a connection. */
static bool is_connected(const struct node *node, unsigned link)
{
    return node->has_power && !node->is_stalled && wire_resolves(node, wire_router(link));
}

bool bgp_can_talk(const struct node *node, unsigned link)
{
    return is_awake(node) && is_connected(node, link) && !bgp.is_refused[link][node->index];
}

bool bgp_has_session(const struct node *node, unsigned link)
{
    return sessions[link][node->index].is_open_at_router;
}

bool bgp_has_half_open_session(const struct node *node, unsigned link)
{
    return sessions[link][node->index].is_open_at_node && !bgp_has_session(node, link);
}

bool bgp_was_listed(const struct node *node, unsigned link)
{
    return sessions[link][node->index].was_listed;
}

void bgp_note_exit(const struct node *node)
{
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        sessions[link][node->index].was_listed = false;
    }
}

enum offer_rank bgp_get_rank(const struct node *node, unsigned link, const struct address *address)
{
    return sessions[link][node->index].ranks[address->index];
}

unsigned bgp_get_next_hops(unsigned link, const struct address *address)
{
    unsigned by_rank[OFFER_PREFERRED + 1] = {0};

    FOR_NODES(node) {
        by_rank[bgp_get_rank(node, link, address)] |= 1U << node->index;
    }
    return by_rank[OFFER_PREFERRED] != 0 ? by_rank[OFFER_PREFERRED] : by_rank[OFFER_STANDBY];
}

static void learn(struct session *session, const struct node *node, unsigned link)
{
    session->heard_ms = world.now_ms;
    FOR_ADDRESSES(address) {
        enum offer_rank rank =
            address->network == NETWORK_BGP ? exports_get_rank(node, address) : OFFER_NONE;

        if (rank != session->ranks[address->index]) {
            TRACE("the router on eth%u has %s from %s: %s", link, address->text, node->name,
                  offer_rank_name(rank));
        }
        session->ranks[address->index] = rank;
    }
}

static void close_ends(struct session *session, const struct node *node, unsigned link)
{
    bool has_expired = world.now_ms >= session->heard_ms + world.hold_ms;

    if (session->is_open_at_node &&
        (!runs(node) || wire_port(node, link)->is_unplugged || (has_expired && is_awake(node)) ||
         (!session->is_open_at_router && is_connected(node, link)))) {
        session->is_open_at_node = false;
        session->connect_ms = world.now_ms + CONNECT_DELAY_MS;
    }
    if (session->is_open_at_router && (has_expired || bgp.is_refused[link][node->index] ||
                                       (!session->is_open_at_node && is_connected(node, link)))) {
        TRACE("the router on eth%u has lost its session with %s", link, node->name);
        session->is_open_at_router = false;
        memset(session->ranks, 0, sizeof session->ranks);
    }
}

/* RFC 4271 shortens each pause by up to a quarter. */
static void connect_again(struct session *session, const struct node *node, unsigned link)
{
    if (!runs(node)) {
        session->connect_ms = world.now_ms + CONNECT_DELAY_MS;
    } else if (world.now_ms < session->connect_ms) {
        return;
    } else if (bgp_can_talk(node, link)) {
        TRACE("the router on eth%u has a session with %s", link, node->name);
        session->is_open_at_node = session->is_open_at_router = true;
        learn(session, node, link);
    } else {
        session->connect_ms = world.now_ms + CONNECT_RETRY_MS - random_below(CONNECT_RETRY_MS / 4);
    }
}

void bgp_tick(void)
{
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        FOR_NODES(node) {
            struct session *session = &sessions[link][node->index];

            session->was_listed &= watch_revision(node) > 0;
            if (session->is_open_at_node && session->is_open_at_router &&
                bgp_can_talk(node, link)) {
                learn(session, node, link);
            } else if (session->is_open_at_node || session->is_open_at_router) {
                close_ends(session, node, link);
            } else {
                connect_again(session, node, link);
            }
        }
    }
}

bool peerings_list(struct peerings *ret_peerings)
{
    ret_peerings->n = ret_peerings->n_called = 0;
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        for (int family = 4; family <= 6; family += 2) {
            const struct ip peer = world_ip((enum network_id)link, family, HOST_ROUTER);

            if (sessions[link][running->node->index].is_open_at_node) {
                sessions[link][running->node->index].was_listed = true;
                ret_peerings->all[ret_peerings->n++] = (struct peering){.peer = peer};
            } else if (runs(running->node)) {
                ret_peerings->called[ret_peerings->n_called++] = peer;
            }
        }
    }
    return true;
}

bool peerings_have_frr(void)
{
    return false;
}
