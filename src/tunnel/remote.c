#include "tunnel/internal.h"
#include "tunnel/round_trip.h"

#include "base/log.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

/* Connections with which the tunnel checks whether a member's process lives. */
#define CHECKS_MAX 2

static void begin(struct remote *remote, struct link *link)
{
    link->n_reached = remote->n_reached;
    connect_begin(link);
}

static void on_retry(uv_timer_t *timer)
{
    struct remote *remote = timer->data;
    struct queue *entry = queue_pop(&remote->waiting);

    if (entry != NULL) {
        remote->probe = queue_object(entry, struct link, waiting);
        begin(remote, remote->probe);
    }
}

void remote_init(struct tunnel *tunnel, struct remote *remote)
{
    remote->tunnel = tunnel;
    queue_init(&remote->waiting);
    uv_timer_init(&tunnel->loop, &remote->retry);
    remote->retry.data = remote;
}

void remote_close(struct remote *remote)
{
    uv_close((uv_handle_t *)&remote->retry, NULL);
}

static const char *address_of(const struct remote *remote)
{
    return remote->addresses[remote->current];
}

static void clear_failures(struct remote *remote)
{
    remote->failing = false;
    remote->retry_ms = 0;
    remote->probe = NULL;
    uv_timer_stop(&remote->retry);
    pthread_mutex_lock(&remote->tunnel->lock);
    remote->status.failure[0] = '\0';
    remote->status.refused = false;
    remote->status.port = TUNNEL_PORT_OPEN;
    remote->status.is_port_blocked = false;
    pthread_mutex_unlock(&remote->tunnel->lock);
}

static void connect_waiting(struct remote *remote)
{
    struct queue *entry;

    while ((entry = queue_pop(&remote->waiting)) != NULL) {
        struct link *link = queue_object(entry, struct link, waiting);

        if (flow_is_hung_up(link->plain_fd)) {
            link_close(link);
        } else if (!reuse_for(link)) {
            begin(remote, link);
        }
    }
}

/* Half to all of MS, chosen at random, so that members that lost each other don't retry at the
 * same time. */
static unsigned with_jitter(unsigned ms)
{
    uint16_t random = 0;

    /* Without random bytes the retries are only less well distributed. */
    (void)RAND_bytes((unsigned char *)&random, sizeof random);
    return ms / 2 + random % (ms / 2 + 1);
}

/* True: LINK tries to reach the member for a caller, and no link has reached it since. */
static bool is_connecting(const struct remote *remote, const struct link *link)
{
    return link->remote == remote && link->outgoing && link->n_checks == 0 &&
           link->state > LINK_WAITING && link->state < LINK_OPEN &&
           link->n_reached == remote->n_reached;
}

/* Each protocol has its own room, so that Raft doesn't wait for requests. */
static bool has_room(const struct remote *remote, enum tunnel_protocol protocol)
{
    const struct queue *links = &remote->tunnel->links;
    unsigned n = 0;

    if (remote->failing) {
        return remote->probe == NULL && !uv_is_active((const uv_handle_t *)&remote->retry);
    }
    for (struct queue *i = links->next; i != links; i = i->next) {
        const struct link *link = queue_object(i, struct link, queue);

        n += is_connecting(remote, link) && link->protocol == protocol;
    }
    return n < TUNNEL_CONNECTING_MAX;
}

/* Closes the unfinished links whose callers have given up, unless other callers can use them. The
 * oldest that connects stays, because its timeout shows that the member fails. */
static void drop_abandoned(struct remote *remote)
{
    struct queue *links = &remote->tunnel->links;
    bool has_oldest = false;

    for (struct queue *i = links->next; i != links;) {
        struct link *link = queue_object(i, struct link, queue);
        bool connects = is_connecting(remote, link);
        bool waits = link->remote == remote && link->state == LINK_WAITING;

        i = i->next;
        if ((waits || (connects && has_oldest && link != remote->probe)) &&
            flow_is_hung_up(link->plain_fd) && !reuse_is_possible(link)) {
            link_close(link);
        }
        has_oldest = has_oldest || connects;
    }
}

static size_t count_waiting(const struct remote *remote)
{
    size_t n = 0;

    for (const struct queue *i = remote->waiting.next; i != &remote->waiting; i = i->next) {
        n++;
    }
    return n;
}

void remote_admit(struct remote *remote, struct link *link)
{
    if (!has_room(remote, link->protocol)) {
        drop_abandoned(remote);
    }
    link->remote = remote;
    snprintf(link->target, sizeof link->target, "%s", address_of(remote));
    if (reuse_for(link)) {
        return;
    }
    if (has_room(remote, link->protocol)) {
        if (remote->failing) {
            remote->probe = link;
        }
        begin(remote, link);
    } else if (link->protocol == TUNNEL_RAFT || count_waiting(remote) < TUNNEL_WAITING_MAX) {
        queue_push(&remote->waiting, &link->waiting);
    } else {
        atomic_fetch_add_explicit(&remote->tunnel->failures, 1, memory_order_relaxed);
        link_close(link);
    }
}

void remote_tick(struct remote *remote)
{
    struct link *first;

    if (!queue_empty(&remote->waiting)) {
        first = queue_object(remote->waiting.next, struct link, waiting);
        if (has_room(remote, first->protocol)) {
            queue_remove(&first->waiting);
            remote_admit(remote, first);
        }
    }
}

void remote_reached(struct remote *remote)
{
    if (remote->failing) {
        log_event(LOG_LEVEL_INFO, "tunnel", "Reached a member again",
                  LOG_INTEGER("member", remote->member_id),
                  LOG_TEXT("address", address_of(remote)));
    }
    remote->n_reached++;
    clear_failures(remote);
    connect_waiting(remote);
}

void remote_opened(struct remote *remote, const struct link *link)
{
    pthread_mutex_lock(&remote->tunnel->lock);
    remote->status.n_links++;
    pthread_mutex_unlock(&remote->tunnel->lock);
    remote->n_raft_links += link->protocol == TUNNEL_RAFT;
    remote_measure(remote, link->tcp->fd);
    if (link->outgoing) {
        remote_reached(remote);
    } else if (uv_is_active((uv_handle_t *)&remote->retry)) {
        /* The member has connected to this one, so it is alive: end the back-off. */
        uv_timer_start(&remote->retry, on_retry, 0, 0);
    }
}

/* The kernel of a frozen member still accepts connections. */
static enum tunnel_port judge_port(const struct link *failed)
{
    if (failed->connect_errno == ECONNREFUSED) {
        return TUNNEL_PORT_REFUSES;
    }
    if (failed->state == LINK_CONNECTING) {
        return TUNNEL_PORT_FILTERED;
    }
    return failed->has_met_stranger ? TUNNEL_PORT_FOREIGN : TUNNEL_PORT_OPEN;
}

void remote_failed(struct remote *remote, const struct link *link, const char *why, bool refused)
{
    const struct tunnel *tunnel = remote->tunnel;
    struct queue *entry;
    unsigned wait_ms;

    if (link->n_reached != remote->n_reached) {
        /* Another link has reached the member since this one began. */
        return;
    }
    if (link->connect_errno == ECONNREFUSED && remote->n_raft_links == 0 &&
        tunnel->on_gone != NULL) {
        tunnel->on_gone(remote->member_id, tunnel->gone_data);
    }
    pthread_mutex_lock(&remote->tunnel->lock);
    snprintf(remote->status.failure, sizeof remote->status.failure, "%s", why);
    remote->status.refused = refused;
    remote->status.port = judge_port(link);
    pthread_mutex_unlock(&remote->tunnel->lock);
    if (remote->failing && link != remote->probe) {
        /* Another link has failed before, and its back-off is running. */
        return;
    }
    if (!remote->failing) {
        log_event(LOG_LEVEL_WARNING, "tunnel", "Failed reaching a member",
                  LOG_INTEGER("member", remote->member_id), LOG_TEXT("reason", why));
    }
    wait_ms = 2 * remote->retry_ms;
    wait_ms = wait_ms < TUNNEL_RETRY_MIN_MS ? TUNNEL_RETRY_MIN_MS : wait_ms;
    wait_ms = wait_ms > TUNNEL_RETRY_MAX_MS ? TUNNEL_RETRY_MAX_MS : wait_ms;
    remote->failing = true;
    if (remote->addresses[1][0] != '\0') {
        remote->current = 1 - remote->current;
    }
    remote->retry_ms = wait_ms;
    remote->probe = NULL;
    uv_update_time(&remote->tunnel->loop);
    uv_timer_start(&remote->retry, on_retry, with_jitter(wait_ms), 0);
    while ((entry = queue_pop(&remote->waiting)) != NULL) {
        atomic_fetch_add_explicit(&remote->tunnel->failures, 1, memory_order_relaxed);
        link_close(queue_object(entry, struct link, waiting));
    }
}

void remote_forget(struct remote *remote, const struct link *link)
{
    if (link->state == LINK_OPEN) {
        pthread_mutex_lock(&remote->tunnel->lock);
        remote->status.n_links--;
        if (remote->status.n_links == 0) {
            remote->status.rtt_us = 0;
        }
        pthread_mutex_unlock(&remote->tunnel->lock);
    }
    if (link->state == LINK_OPEN && link->protocol == TUNNEL_RAFT && --remote->n_raft_links == 0 &&
        remote->tunnel->on_gone != NULL) {
        /* Not from here: the tunnel may be closing all links, or those of a removed member. */
        remote->needs_check = true;
        uv_async_send(&remote->tunnel->wake);
    }
    if (remote->probe == link) {
        remote->probe = NULL;
    }
}

/* Without the link, a fault is only noticed later. */
void remote_check(struct remote *remote, unsigned n_attempts)
{
    struct link *link;

    if (link_new(remote->tunnel, true, &link, &(struct error){0}) == ERROR_NONE) {
        link->protocol = TUNNEL_HTTP;
        link->member_id = remote->member_id;
        link->remote = remote;
        link->n_checks = n_attempts;
        snprintf(link->target, sizeof link->target, "%s", address_of(remote));
        link_start(link);
        begin(remote, link);
    }
}

void remote_check_all(struct tunnel *tunnel)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct remote *remote = &tunnel->remotes[i];

        if (remote->needs_check && remote->member_id != 0 && remote->n_raft_links == 0) {
            remote_check(remote, CHECKS_MAX);
        }
        remote->needs_check = false;
    }
}

void remote_measure(struct remote *remote, int fd)
{
    uint64_t rtt_us;

    if (round_trip_measure(fd, &rtt_us)) {
        pthread_mutex_lock(&remote->tunnel->lock);
        remote->status.rtt_us = rtt_us;
        pthread_mutex_unlock(&remote->tunnel->lock);
    }
}

/* Returns the remote of a member, or an unused one for id 0. NULL: there is none. */
static struct remote *slot_of(struct tunnel *tunnel, uint64_t member_id)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (tunnel->remotes[i].member_id == member_id) {
            return &tunnel->remotes[i];
        }
    }
    return NULL;
}

/* Makes an unfinished link to the remote ARG use the remote's new address. */
static void restart(struct link *link, const void *arg)
{
    const struct remote *remote = arg;

    if (link->outgoing && link->remote == remote && link->state < LINK_OPEN) {
        snprintf(link->target, sizeof link->target, "%s", address_of(remote));
        queue_remove(&link->waiting);
        link->n_reached = remote->n_reached;
        connect_restart(link);
    }
}

/* Sets the member and its addresses. Id 0: the remote becomes unused. */
static void assign(struct remote *remote, uint64_t member_id, const char *address,
                   const char *record_address)
{
    clear_failures(remote);
    snprintf(remote->addresses[0], sizeof remote->addresses[0], "%s", address);
    snprintf(remote->addresses[1], sizeof remote->addresses[1], "%s", record_address);
    remote->current = 0;
    pthread_mutex_lock(&remote->tunnel->lock);
    if (remote->member_id != member_id) {
        remote->member_id = member_id;
        remote->status = (struct tunnel_status){0};
    }
    pthread_mutex_unlock(&remote->tunnel->lock);
}

struct remote *remote_find(struct tunnel *tunnel, uint64_t member_id)
{
    struct remote *remote = slot_of(tunnel, member_id);
    const struct directory *directory;
    const struct directory_member *member;

    if (remote != NULL) {
        return remote;
    }
    /* The member directory may be newer than the last remote_sync(). */
    directory = directory_get(tunnel->directory);
    member = directory_by_id(directory, member_id);
    if (member != NULL) {
        remote = slot_of(tunnel, 0);
    }
    if (remote != NULL) {
        assign(remote, member->id, member->address, member->record_address);
    }
    directory_free(directory);
    return remote;
}

void remote_sync(struct tunnel *tunnel, const struct directory *directory)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct remote *remote = &tunnel->remotes[i];

        if (remote->member_id != 0 && directory_by_id(directory, remote->member_id) == NULL) {
            assert(queue_empty(&remote->waiting));
            assign(remote, 0, "", "");
        }
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        const struct directory_member *member = &directory->members[i];
        struct remote *remote = slot_of(tunnel, member->id);

        if (remote == NULL) {
            remote = slot_of(tunnel, 0);
            assert(remote != NULL);
            assign(remote, member->id, member->address, member->record_address);
        } else if (strcmp(remote->addresses[0], member->address) != 0) {
            assign(remote, member->id, member->address, member->record_address);
            link_for_each(tunnel, restart, remote);
        }
    }
}
