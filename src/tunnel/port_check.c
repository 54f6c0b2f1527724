/* Finds a member's port that takes no new connections, although the member is linked to this one. A new
 * firewall keeps the open connections, so nothing else would show it before the next restart. */
#include "tunnel/internal.h"

#define INTERVAL_TICKS 10

/* By then the links of a dead machine have ended, and a restarted member has passed a check. */
#define CERTAIN_TICKS (TUNNEL_USER_TIMEOUT_MS / TUNNEL_TICK_MS + 1)

static bool is_running(const struct remote *remote)
{
    const struct queue *links = &remote->tunnel->links;

    for (struct queue *i = links->next; i != links; i = i->next) {
        const struct link *link = queue_object(i, struct link, queue);

        if (link->remote == remote && link->n_checks > 0) {
            return true;
        }
    }
    return false;
}

void port_check_tick(struct remote *remote)
{
    struct tunnel_status *status = &remote->status;
    const bool is_suspect = status->n_links > 0 && status->port != TUNNEL_PORT_OPEN;

    remote->n_suspect_ticks = is_suspect ? remote->n_suspect_ticks + 1 : 0;
    pthread_mutex_lock(&remote->tunnel->lock);
    status->is_port_blocked = remote->n_suspect_ticks >= CERTAIN_TICKS;
    pthread_mutex_unlock(&remote->tunnel->lock);
    if (status->n_links > 0 && (is_suspect || ++remote->n_unchecked_ticks >= INTERVAL_TICKS) &&
        !is_running(remote)) {
        remote->n_unchecked_ticks = 0;
        remote_check(remote, 1);
    }
}
