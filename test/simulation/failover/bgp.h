/* bgp.h - each node's routing daemon, its session with the router of each uplink, and the routes that those
 * learn. It takes the place of net/peerings.c. The timers are those of contrib/bgp/bird.conf. */
#ifndef LBSTATE_TEST_FAILOVER_BGP_H
#define LBSTATE_TEST_FAILOVER_BGP_H

#include "entity/traffic_body.h"
#include "test/simulation/failover/world.h"

/* Set by faults. */
struct bgp {
    bool is_killed[NODES_MAX]; /* That node's routing daemon. */
    bool is_frozen[NODES_MAX];
    bool is_refused[LINKS_MAX][NODES_MAX]; /* That router has no session with that node. */
};
extern struct bgp bgp;

void bgp_reset(void);

/* Begins and ends the sessions, and passes on the offers. Call it often. */
void bgp_tick(void);

/* True: nothing stands against a session of NODE on LINK. */
bool bgp_can_talk(const struct node *node, unsigned link);

bool bgp_has_session(const struct node *node, unsigned link);

/* True: only the router has ended it, so the kernel of NODE still has the connection. */
bool bgp_has_half_open_session(const struct node *node, unsigned link);

/* Returns what the router of LINK has learnt of ADDRESS from NODE. */
enum offer_rank bgp_get_rank(const struct node *node, unsigned link, const struct address *address);

/* Returns a bit for each node among which the router of LINK spreads the clients of ADDRESS. */
unsigned bgp_get_next_hops(unsigned link, const struct address *address);

static inline bool bgp_is_next_hop(const struct node *node, unsigned link,
                                   const struct address *address)
{
    return (bgp_get_next_hops(link, address) & 1U << node->index) != 0;
}

/* True: the lbtrafficd of NODE has seen a session on LINK since it has had its records. */
bool bgp_was_listed(const struct node *node, unsigned link);

/* The lbtrafficd of NODE has ended. The next one may have its records before the next tick. */
void bgp_note_exit(const struct node *node);

#endif
