#include "traffic/net/uplinks.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/net/peerings.h"
#include "traffic/net/route_lookup.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INTERVAL_MS 1000

/* A BGP session counts as lost only after this, so a routing daemon's restart moves no address. */
#define RESTART_US (FAILOVER_STOPPING_MS * UINT64_C(1000))

/* A peer is remembered for longer than a routing daemon waits to reconnect: BIRD up to 5 min. */
#define PEER_MEMORY_US (600 * UINT64_C(1000000))

/* A client's packet from a router shows that the router has this node's routes of its family. But a
 * router may keep a lost session's routes for STALE_ROUTES_US. In that time, a packet makes the
 * family count as announced only for SHORT_PROOF_US. */
#define STALE_ROUTES_US (360 * UINT64_C(1000000))
#define SHORT_PROOF_US  (20 * UINT64_C(1000000))

static_assert(PEERINGS_MAX <= UPLINK_ROUTERS_MAX, "Each session may have a router");

/* The next hop to a BGP peer. It has no padding, so that routers can be compared as bytes. */
struct router {
    uint32_t interface;
    struct ip next_hop;
    struct ip peer;
};

struct peer {
    struct ip address; /* Its family is 0 if the entry is free. */
    uint64_t seen_us;
};

/* An interface that has had a BGP peer directly on its link. */
struct peered {
    char name[IF_NAMESIZE];
    uint64_t seen_us;
    bool is_lost;
};

struct family {
    struct router gateway;   /* The last default gateway. It is kept when the route disappears. */
    uint64_t lacks_after_us; /* When the family counts as without a session, unless one is seen. */
    bool lacks_peering;
    bool has_had_peering;
    /* A client's packet has proven that a router has this node's routes of the family, although the
     * family has no BGP session. The proof holds until this time. 0: there is no proof. */
    uint64_t proven_until_us;
};

struct uplinks {
    uv_timer_t timer;
    void (*on_changed)(void *data);
    void *data;
    const struct interfaces *interfaces;
    struct route_lookup *route_lookup;
    struct router routers[PEERINGS_MAX]; /* Sorted as bytes. */
    size_t n_routers;
    struct peered peered[PEERINGS_MAX];
    size_t n_peered;
    struct peer peers[PEERINGS_MAX]; /* Includes the peers that have no session now. */
    struct family families[2];
    bool have_listed; /* The kernel has ever listed the sessions. */
    bool have_frr;
};

static bool carries(const struct ip *peer, int family)
{
    return peer->family == family || ip_is_link_local6(peer);
}

/* Returns the interface of ROUTER, or NULL if it is gone or isn't Ethernet. */
static const struct interface *find_interface(const struct uplinks *uplinks,
                                              const struct router *router)
{
    const struct interface *interface = interfaces_get(uplinks->interfaces, (int)router->interface);

    return interface != NULL && interface_may_be_chosen(interface) ? interface : NULL;
}

static struct router find_router(struct uplinks *uplinks, const struct peering *peering)
{
    struct router router = {peering->interface, peering->peer, peering->peer};
    struct hop hop;

    if (ip_is_link_local6(&peering->peer)) {
        return router;
    }
    hop = route_lookup_find(uplinks->route_lookup, &peering->peer);
    /* Take the next hop from the route, unless the socket is bound to another Ethernet link. */
    if (hop.interface.index == peering->interface || find_interface(uplinks, &router) == NULL) {
        router.interface = hop.interface.index;
        router.next_hop = hop.gateway.family != 0 ? hop.gateway : peering->peer;
    }
    return router;
}

static bool is_on_link(const struct router *router)
{
    return ip_compare(&router->next_hop, &router->peer) == 0;
}

static size_t find_peered(const struct uplinks *uplinks, const char *name)
{
    size_t i = 0;

    while (i < uplinks->n_peered && strcmp(uplinks->peered[i].name, name) != 0) {
        i++;
    }
    return i;
}

static void note_peered(struct uplinks *uplinks, const struct router *router)
{
    const struct interface *interface = find_interface(uplinks, router);
    size_t i = interface == NULL ? PEERINGS_MAX : find_peered(uplinks, interface->name);

    if (i == uplinks->n_peered && i < PEERINGS_MAX && is_on_link(router)) {
        snprintf(uplinks->peered[uplinks->n_peered++].name, IF_NAMESIZE, "%s", interface->name);
    }
    if (i < uplinks->n_peered) {
        uplinks->peered[i].seen_us = clock_monotonic_us();
    }
}

static int compare_routers(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct router));
}

/* This and the next five functions update UPLINKS, and return true after a change. */
static bool note_peer(struct uplinks *uplinks, const struct ip *address, uint64_t now_us)
{
    struct peer *oldest = &uplinks->peers[0];

    if (route_lookup_find(uplinks->route_lookup, address).kind == HOP_LOCAL) {
        return false;
    }
    for (struct peer *peer = uplinks->peers; peer < uplinks->peers + PEERINGS_MAX; peer++) {
        if (ip_compare(&peer->address, address) == 0) {
            peer->seen_us = now_us;
            return false;
        }
        oldest = peer->seen_us < oldest->seen_us ? peer : oldest;
    }
    *oldest = (struct peer){*address, now_us};
    return true;
}

static bool find_peers(struct uplinks *uplinks, const struct peerings *peerings)
{
    uint64_t now_us = clock_monotonic_us();
    bool has_changed = false;

    for (size_t i = 0; i < peerings->n; i++) {
        has_changed |= note_peer(uplinks, &peerings->all[i].peer, now_us);
    }
    for (size_t i = 0; i < peerings->n_called; i++) {
        has_changed |= note_peer(uplinks, &peerings->called[i], now_us);
    }
    for (struct peer *peer = uplinks->peers; peer < uplinks->peers + PEERINGS_MAX; peer++) {
        if (peer->address.family != 0 && now_us - peer->seen_us >= PEER_MEMORY_US) {
            *peer = (struct peer){0};
            has_changed = true;
        }
    }
    return has_changed;
}

static bool find_routers(struct uplinks *uplinks, const struct peerings *peerings)
{
    struct router routers[PEERINGS_MAX];
    size_t size = peerings->n * sizeof *routers;

    if (peerings->n == 0) {
        return false;
    }
    for (size_t i = 0; i < peerings->n; i++) {
        routers[i] = find_router(uplinks, &peerings->all[i]);
        note_peered(uplinks, &routers[i]);
    }
    qsort(routers, peerings->n, sizeof *routers, compare_routers);
    if (peerings->n == uplinks->n_routers && memcmp(routers, uplinks->routers, size) == 0) {
        return false;
    }
    memcpy(uplinks->routers, routers, size);
    uplinks->n_routers = peerings->n;
    return true;
}

static bool judge_peered(struct uplinks *uplinks)
{
    uint64_t now_us = clock_monotonic_us();
    bool has_changed = false;

    for (struct peered *i = uplinks->peered; i < uplinks->peered + uplinks->n_peered; i++) {
        bool was_lost = i->is_lost;

        i->is_lost = now_us >= i->seen_us + RESTART_US;
        has_changed |= i->is_lost != was_lost;
    }
    return has_changed;
}

static bool find_gateway(struct uplinks *uplinks, int family)
{
    const struct hop hop = route_lookup_find_default(uplinks->route_lookup, family);
    struct router *gateway = &uplinks->families[family == 6].gateway;
    const struct router before = *gateway;

    if (hop.kind == HOP_INTERFACE) {
        *gateway = (struct router){.interface = hop.interface.index, .next_hop = hop.gateway};
    }
    return compare_routers(gateway, &before) != 0;
}

/* Updates whether FAMILY lacks a BGP session. True: that changed. NULL PEERINGS: assume one. */
static bool judge_family(struct uplinks *uplinks, const struct peerings *peerings, int family)
{
    struct family *state = &uplinks->families[family == 6];
    uint64_t now_us = clock_monotonic_us();
    bool has_peering = peerings == NULL;
    bool lacked = state->lacks_peering;

    for (size_t i = 0; !has_peering && i < peerings->n; i++) {
        has_peering = carries(&peerings->all[i].peer, family);
    }
    if (has_peering) {
        state->lacks_after_us = now_us + RESTART_US;
        state->has_had_peering |= peerings != NULL;
        state->proven_until_us = 0;
    }
    state->lacks_peering = now_us >= state->lacks_after_us;
    return state->lacks_peering != lacked;
}

static bool look(struct uplinks *uplinks)
{
    bool lacked_peering = uplinks_lack_peering(uplinks);
    bool had_frr = uplinks->have_frr;
    struct peerings peerings;
    bool is_known = peerings_list(&peerings);
    bool has_changed = is_known && !uplinks->have_listed;

    uplinks->have_listed |= is_known;
    route_lookup_refresh(uplinks->route_lookup);
    has_changed |= is_known && find_routers(uplinks, &peerings);
    has_changed |= is_known && find_peers(uplinks, &peerings);
    has_changed |= is_known && judge_peered(uplinks);
    for (int family = 4; family <= 6; family += 2) {
        has_changed |= find_gateway(uplinks, family);
        has_changed |= judge_family(uplinks, is_known ? &peerings : NULL, family);
    }
    uplinks->have_frr = !uplinks_lack_peering(uplinks) && peerings_have_frr();
    if (uplinks_lack_peering(uplinks) != lacked_peering) {
        log_event(lacked_peering ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, "traffic",
                  lacked_peering ? "A routing daemon has a BGP session"
                                 : "No routing daemon has a BGP session");
    }
    return has_changed || uplinks->have_frr != had_frr;
}

static void on_timer(uv_timer_t *timer)
{
    struct uplinks *uplinks = timer->data;

    if (look(uplinks)) {
        uplinks->on_changed(uplinks->data);
    }
}

int uplinks_open(uv_loop_t *loop, const struct interfaces *interfaces,
                 void (*on_changed)(void *data), void *data, struct uplinks **ret_uplinks,
                 struct error *error)
{
    struct uplinks *uplinks = xcalloc(1, sizeof *uplinks);

    if (route_lookup_open(&uplinks->route_lookup, error) != ERROR_NONE) {
        free(uplinks);
        return (int)error->code;
    }
    uplinks->interfaces = interfaces;
    uplinks->on_changed = on_changed;
    uplinks->data = data;
    uv_timer_init(loop, &uplinks->timer);
    uplinks->timer.data = uplinks;
    uv_timer_start(&uplinks->timer, on_timer, INTERVAL_MS, INTERVAL_MS);
    look(uplinks);
    *ret_uplinks = uplinks;
    return ERROR_NONE;
}

void uplinks_close(struct uplinks *uplinks)
{
    if (uplinks != NULL) {
        route_lookup_close(uplinks->route_lookup);
        uv_close((uv_handle_t *)&uplinks->timer, free_on_close);
    }
}

/* True: clients are expected through ROUTER. False: it possibly leads only to a route reflector. */
static bool brings_clients(const struct uplinks *uplinks, const struct router *router, int family,
                           const char *parent)
{
    const struct interface *interface = find_interface(uplinks, router);
    const struct ip *gateway = &uplinks->families[router->peer.family == 6].gateway.next_hop;
    const char *usual = parent[0] != '\0' ? parent : uplinks_guess_name(uplinks, family);

    if (interface == NULL) {
        return false;
    }
    if (usual[0] == '\0' || strcmp(interface->name, usual) == 0) {
        return true;
    }
    return is_on_link(router) &&
           (parent[0] == '\0' || find_peered(uplinks, parent) < uplinks->n_peered ||
            ip_is_link_local6(&router->peer) || ip_compare(&router->peer, gateway) == 0);
}

/* Writes the routers of FAMILY that have or had a session, and returns their number. */
static size_t select_routers(const struct uplinks *uplinks, int family, const char *parent,
                             const struct router *out[PEERINGS_MAX])
{
    size_t n = 0;

    for (int pass = 0; pass < 2 && n == 0; pass++) {
        for (size_t i = 0; i < uplinks->n_routers; i++) {
            const struct router *router = &uplinks->routers[i];

            if ((pass == 1 || carries(&router->peer, family)) &&
                brings_clients(uplinks, router, family, parent)) {
                out[n++] = router;
            }
        }
    }
    return n;
}

size_t uplinks_get_routers(const struct uplinks *uplinks, int family, const char *parent,
                           struct uplink_router out[UPLINK_ROUTERS_MAX])
{
    const struct router *routers[PEERINGS_MAX];
    size_t n_routers = select_routers(uplinks, family, parent, routers);
    size_t n = 0;

    if (n_routers == 0) {
        routers[n_routers++] = &uplinks->families[family == 6].gateway;
    }
    for (size_t i = 0; i < n_routers; i++) {
        const struct interface *interface = find_interface(uplinks, routers[i]);

        if (interface == NULL || !interface->has_carrier || routers[i]->next_hop.family == 0) {
            continue;
        }
        out[n] = (struct uplink_router){
            routers[i]->interface, routers[i]->next_hop,
            interfaces_find_source(uplinks->interfaces, interface->index, family)};
        /* Several peers may be behind one router. Sorting has made such duplicates adjacent. */
        n +=
            out[n].source.family != 0 && (n == 0 || memcmp(&out[n - 1], &out[n], sizeof *out) != 0);
    }
    return n;
}

const char *uplinks_get_name(const struct uplinks *uplinks, int family, const char *parent,
                             size_t number)
{
    const struct router *routers[PEERINGS_MAX];

    return number < select_routers(uplinks, family, parent, routers)
               ? find_interface(uplinks, routers[number])->name
               : NULL;
}

const char *uplinks_guess_name(const struct uplinks *uplinks, int family)
{
    const struct interface *interface =
        interfaces_get(uplinks->interfaces, (int)uplinks->families[family == 6].gateway.interface);

    return interface != NULL ? interface->name : interfaces_name_only(uplinks->interfaces, family);
}

bool uplinks_lack_peering(const struct uplinks *uplinks)
{
    return uplinks->families[0].lacks_peering && uplinks->families[1].lacks_peering;
}

const char *uplinks_find_lost(const struct uplinks *uplinks)
{
    const char *lost = NULL;
    bool has_other = false;

    for (size_t i = 0; i < uplinks->n_peered; i++) {
        has_other |= !uplinks->peered[i].is_lost;
        lost = lost == NULL && uplinks->peered[i].is_lost ? uplinks->peered[i].name : lost;
    }
    return has_other ? lost : NULL;
}

enum offer_sessions uplinks_get_sessions(const struct uplinks *uplinks, int family)
{
    const struct family *state = &uplinks->families[family == 6];

    if (!state->lacks_peering) {
        return SESSIONS_OWN;
    }
    if (clock_monotonic_us() < state->proven_until_us) {
        return SESSIONS_PROVEN;
    }
    return state->has_had_peering ? SESSIONS_LOST : SESSIONS_OTHER;
}

bool uplinks_await_delivery(const struct uplinks *uplinks, int family)
{
    const struct family *state = &uplinks->families[family == 6];

    return state->lacks_peering && !uplinks_lack_peering(uplinks) &&
           state->proven_until_us != CLOCK_NEVER_US;
}

void uplinks_note_delivery(struct uplinks *uplinks, int family)
{
    struct family *state = &uplinks->families[family == 6];
    uint64_t now_us = clock_monotonic_us();
    bool may_be_stale = state->has_had_peering && now_us < state->lacks_after_us + STALE_ROUTES_US;

    if (uplinks_await_delivery(uplinks, family)) {
        state->proven_until_us = may_be_stale ? now_us + SHORT_PROOF_US : CLOCK_NEVER_US;
    }
}

const struct ip *uplinks_find_neighbour(const struct uplinks *uplinks,
                                        const struct ip_subnet *subnet)
{
    for (size_t i = 0; i < PEERINGS_MAX; i++) {
        const struct ip *peer = &uplinks->peers[i].address;

        if (peer->family != 0 && ip_subnet_contains(subnet, peer)) {
            return peer;
        }
    }
    for (size_t i = 0; i < uplinks->n_routers; i++) {
        const struct router *router = &uplinks->routers[i];

        if (router->interface == 0) {
            continue; /* The peer is this node, or has no route. */
        }
        if (ip_subnet_contains(subnet, &router->peer)) {
            return &router->peer;
        }
        if (ip_subnet_contains(subnet, &router->next_hop)) {
            return &router->next_hop;
        }
    }
    return NULL;
}

bool uplinks_know_sessions(const struct uplinks *uplinks)
{
    return uplinks->have_listed;
}

bool uplinks_have_frr(const struct uplinks *uplinks)
{
    return uplinks->have_frr;
}
