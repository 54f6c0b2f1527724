/* source_pools.h - which addresses of a traffic.source_pool this node holds, and which of them new
 * connections get. A part of vips.h.
 *
 * The addresses follow their VIP, and never move it. On a link, the node that answers for the VIP claims
 * each one that no other machine has. Behind BGP only the holder offers and uses them, each as a host
 * route, so that the replies come to the node that has translated. An address gets connections after the
 * backends have answered it (source_probes.h). Until then its share has the record's usual source. */
#ifndef LBSTATE_TRAFFIC_SOURCE_POOLS_H
#define LBSTATE_TRAFFIC_SOURCE_POOLS_H

#include "traffic/catalog/catalog.h"
#include "traffic/plan/plan.h"

struct vip;
struct vips;

struct source_pool_facts {
    const struct route *route; /* Of the VIP. NULL: it has none. */
    /* For each address of the pool, why this node must not take it. NULL: it may. */
    const char *bans[SOURCE_POOL_MAX];
};

/* Follows the state, the rank and the health of VIP, which must be up to date. If the rules must change,
 * it marks VIP. It sets the findings of the topic `source_pool`. */
void source_pools_update(struct vip *vip, const struct source_pool_facts *facts);

/* VIP has a health. Returns the result of the last update, if that had the same version of the record. */
struct source_pool_use source_pools_get_use(const struct vip *vip);

/* This node no longer answers for VIP. */
void source_pools_release(struct vip *vip);

/* For a VIP that is about to be freed. It tells neither the link nor the offers. */
void source_pools_forget(struct vip *vip);

/* ADDRESS is about to get or lose a VIP of its own, which comes before a pool's right to it. */
void source_pools_give_up(struct vips *vips, const struct ip *address);

/* Returns the VIP whose pool has ADDRESS, or NULL. */
struct vip *source_pools_find_owner(const struct vips *vips, const struct ip *address);

/* The rules of an earlier run give connections of VIP the source ADDRESS. */
void source_pools_adopt(struct vip *vip, const struct ip *address);

/* True: ADDRESS is such an address, and its offer of the earlier run stays. */
bool source_pools_adopt_offer(struct vips *vips, const struct ip *address);

/* Answers for the adopted addresses of VIP, on the link of ROUTE. */
void source_pools_resume(struct vip *vip, const struct route *route);

/* These two are for the link's callbacks. ADDRESS is that of a pool. */
void source_pools_on_yielded(struct vips *vips, const struct ip *address);
void source_pools_on_announcing(struct vip *vip);

#endif
