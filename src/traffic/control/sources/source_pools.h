/* source_pools.h - which addresses of a traffic.source_pool this node holds, and which of them it
 * uses as the source of new connections. Runs on the loop.
 *
 * A pool's addresses move with their VIP, but never cause a move. On a link, the node that answers
 * for the VIP claims each pool address that no other machine has. Behind BGP only the holder offers
 * and uses them, as host routes, so that replies return to the node that did the SNAT. An address
 * is used once the backends have answered probes from it (source_probes.h). Until then, its share
 * of the connections gets the usual source, which traffic.source sets. */
#ifndef LBSTATE_TRAFFIC_SOURCE_POOLS_H
#define LBSTATE_TRAFFIC_SOURCE_POOLS_H

#include "traffic/control/bgp/offers.h"
#include "traffic/control/vip/vips.h"

struct source_pool_facts {
    const struct route *route; /* The route that contains the VIP. NULL: there is none. */
    enum offer_rank rank;      /* At which the node offers the VIP behind BGP. */
    bool is_pulled;            /* The node has taken the VIP because it is tied to another. */
    /* For each address of the pool, the reason why this node must not claim it. NULL: it may. */
    const char *bans[SOURCE_POOL_MAX];
};

/* The caller frees the result after the last source_pools_remove(). POOLS may be NULL. */
struct source_pools *source_pools_new(void);
void source_pools_free(struct source_pools *pools);

/* Claims or releases pool addresses to match the state and the health of VIP, which must be
 * up to date. Sets the findings `source_pool`. Calls vips_mark() if the plan must change. */
void source_pools_update(struct vip *vip, const struct source_pool_facts *facts);

/* Returns the pool addresses that VIP holds and uses; none after a change of its record, until the
 * next update. Needs VIP->health. */
struct source_pool_use source_pools_get_use(const struct vip *vip);

/* Releases all addresses of VIP's pool. Call it when this node stops answering for VIP. */
void source_pools_release(struct vip *vip);

/* Frees the pool's state before VIP is freed. Withdraws no claim on the link, and no BGP offer. */
void source_pools_remove(struct vip *vip);

/* Makes any pool release ADDRESS, which is about to get or lose a VIP. A VIP has precedence. */
void source_pools_give_up(struct vips *vips, const struct ip *address);

/* Returns the VIP whose pool has ADDRESS, or NULL. */
struct vip *source_pools_find_owner(const struct vips *vips, const struct ip *address);

/* Call it at startup if the previous daemon's rules use the pool ADDRESS for VIP's SNAT. */
void source_pools_adopt(struct vip *vip, const struct ip *address);

/* Keeps the previous run's BGP offer of ADDRESS. False: ADDRESS is in no pool of a BGP VIP. */
bool source_pools_adopt_offer(struct vips *vips, const struct ip *address);

/* After a restart, answers ARP again on ROUTE's link for the addresses of source_pools_adopt(). */
void source_pools_resume(struct vip *vip, const struct route *route);

/* Callbacks for link/. The first is called when another daemon has won a pool's ADDRESS, and the
 * second when this node announces VIP on the link. */
void source_pools_on_yielded(struct vips *vips, const struct ip *address);
void source_pools_on_announcing(struct vip *vip);

#endif
