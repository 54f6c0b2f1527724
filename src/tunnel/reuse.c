/* Gives the link of a caller that has given up to the next caller.
 *
 * Heartbeats and other short requests wait for a second or two. If a handshake takes longer, as
 * between members that lack processor time, each of them would begin another one, and none would be
 * answered. Raft's links need none of this, because the engine waits. */
#include "tunnel/internal.h"

#include "tunnel/round_trip.h"

#include <assert.h>
#include <string.h>

bool reuse_is_possible(const struct link *link)
{
    /* While packets are lost, a new connection finds the end of the outage first. */
    return link->outgoing && link->remote != NULL && link->protocol == TUNNEL_HTTP &&
           link->n_checks == 0 && link->state >= LINK_HANDSHAKE && link->state < LINK_OPEN &&
           flow_is_hung_up(link->plain_fd) && round_trip_count_repeats(link->tcp->fd) == 0;
}

/* False if what other links have found since makes a new link more promising than OLD. */
static bool is_current(const struct link *old)
{
    const struct remote *remote = old->remote;

    return old->state == LINK_UNUSED ? !remote->failing : old->n_reached == remote->n_reached;
}

/* Returns the most advanced link that can serve the caller of LINK. NULL: there is none. */
static struct link *find_old(const struct link *link)
{
    const struct queue *links = &link->tunnel->links;
    struct link *best = NULL;

    for (struct queue *i = links->next; i != links; i = i->next) {
        struct link *old = queue_object(i, struct link, queue);

        if (old->remote == link->remote && (best == NULL || old->state > best->state) &&
            strcmp(old->target, link->target) == 0 && is_current(old) && reuse_is_possible(old)) {
            best = old;
        }
    }
    return best;
}

bool reuse_for(struct link *link)
{
    struct link *old;
    int abandoned_fd;

    assert(link->state == LINK_WAITING && link->remote != NULL);
    old = link->protocol == TUNNEL_HTTP ? find_old(link) : NULL;
    if (old == NULL) {
        return false;
    }
    abandoned_fd = old->plain_fd;
    old->plain_fd = link->plain_fd;
    link->plain_fd = abandoned_fd;
    link_close(link);
    if (old->state == LINK_UNUSED && !flow_is_hung_up(old->plain_fd)) {
        link_open_outgoing(old);
    }
    return true;
}
