/* Warns if two processes use the key of one member, as after a machine was cloned.
 *
 * Each tunnel has a random instance name, and offers it in its handshakes. Links of one member with
 * different names don't prove a clone: after a power failure the old links look open until they time
 * out. The proof is a packet on the older link well after the newer one has opened. Idle links have
 * such packets, too, because of keep-alive. */
#include "tunnel/internal.h"

#include "base/clock.h"
#include "base/log.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

/* For packets that were under way when the older process ended. */
#define OVERLAP_MS 2000

#define WARNING_INTERVAL_MS 60000

/* A clone's links come and go. */
#define CLONED_US (15 * UINT64_C(1000000))

/* Returns the loop's time of the last packet from the peer; 0: the connection is closing. */
static uint64_t heard_at_ms(const struct link *link)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;

    if (getsockopt(link->tcp->fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
        info.tcpi_state != TCP_ESTABLISHED) {
        return 0;
    }
    return uv_now(&link->tunnel->loop) - (info.tcpi_last_ack_recv < info.tcpi_last_data_recv
                                              ? info.tcpi_last_ack_recv
                                              : info.tcpi_last_data_recv);
}

static void compare(const struct link *older, const struct link *newer)
{
    struct remote *remote = newer->remote;
    uint64_t now_ms = uv_now(&newer->tunnel->loop);

    if (strcmp(older->instance, newer->instance) == 0 ||
        heard_at_ms(older) < newer->opened_ms + OVERLAP_MS) {
        return;
    }
    pthread_mutex_lock(&newer->tunnel->lock);
    remote->status.cloned_until_us = clock_monotonic_us() + CLONED_US;
    pthread_mutex_unlock(&newer->tunnel->lock);
    if (now_ms < remote->next_clone_warning_ms) {
        return;
    }
    remote->next_clone_warning_ms = now_ms + WARNING_INTERVAL_MS;
    log_event(LOG_LEVEL_WARNING, "tunnel",
              "Two servers run as the same member, which can lose writes: one is a clone with a "
              "copy of its state directory. Stop the clone and move its state directory aside",
              LOG_TEXT("member", newer->peer.name), LOG_TEXT("first_from", older->peer.address),
              LOG_TEXT("second_from", newer->peer.address));
}

void clones_check(struct tunnel *tunnel)
{
    const struct link *oldest[MEMBERS_MAX] = {NULL};

    /* The links are in the order of their start. */
    for (struct queue *entry = tunnel->links.next; entry != &tunnel->links; entry = entry->next) {
        const struct link *link = queue_object(entry, struct link, queue);
        const struct link **first;

        if (link->state != LINK_OPEN || link->outgoing || link->remote == NULL) {
            continue;
        }
        first = &oldest[link->remote - tunnel->remotes];
        if (*first == NULL) {
            *first = link;
        } else {
            compare(*first, link);
        }
    }
}
