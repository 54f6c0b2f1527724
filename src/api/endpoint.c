#include "api/endpoint.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/queue.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct arrival {
    struct queue queue;
    int fd;
    uint64_t until_us; /* Monotonic. */
    struct http_peer peer;
    unsigned char certificate[]; /* Of PEER. */
};

struct endpoint {
    uv_async_t async;
    struct http_server *server; /* Used by the loop only. */
    pthread_mutex_t mutex;
    struct queue arrivals; /* Protected by the mutex, as is n_arrivals. */
    size_t n_arrivals;
    _Atomic uint64_t revoked_by; /* A member's id; 0: none. */
    void (*on_revoked)(void *data, uint64_t member_id);
    void *data;
};

static void describe_client(const struct tunnel_peer *from, struct arrival *arrival)
{
    static const char mapped[] = "::ffff:"; /* An IPv4 client of a socket on [::]. */
    struct http_peer *peer = &arrival->peer;
    char host[ADDRESS_HOST_SIZE] = "";
    char port[ADDRESS_PORT_SIZE];
    bool is_mapped;

    *peer = (struct http_peer){.kind = HTTP_PEER_REMOTE};
    is_mapped = address_split(from->address, host, port) &&
                strncmp(host, mapped, strlen(mapped)) == 0 && strchr(host, '.') != NULL;
    snprintf(peer->address, sizeof peer->address, "%.63s", host + (is_mapped ? strlen(mapped) : 0));
    if (from->certificate != NULL) {
        memcpy(arrival->certificate, from->certificate, from->certificate_size);
        peer->certificate = arrival->certificate;
        peer->certificate_size = from->certificate_size;
        snprintf(peer->fingerprint, sizeof peer->fingerprint, "%s", from->fingerprint);
    }
}

static void describe_member(const struct tunnel_peer *from, struct http_peer *peer)
{
    memset(peer, 0, sizeof *peer);
    peer->kind = from->member_id != 0 ? HTTP_PEER_MEMBER : HTTP_PEER_TOKEN;
    peer->member_id = from->member_id;
    snprintf(peer->name, sizeof peer->name, "%s", from->name);
    snprintf(peer->address, sizeof peer->address, "%.63s", from->address);
    memcpy(peer->pin, from->pin, sizeof peer->pin);
}

void endpoint_accept(int fd, const struct tunnel_peer *peer, void *data)
{
    struct endpoint *endpoint = data;
    struct arrival *arrival = malloc(sizeof *arrival + peer->certificate_size);
    bool full;

    if (arrival == NULL) {
        close(fd);
        return;
    }
    arrival->fd = fd;
    arrival->until_us = clock_monotonic_us() + ENDPOINT_WAITING_S_MAX * UINT64_C(1000000);
    if (peer->is_client) {
        describe_client(peer, arrival);
    } else {
        describe_member(peer, &arrival->peer);
    }
    pthread_mutex_lock(&endpoint->mutex);
    full = endpoint->n_arrivals >= ENDPOINT_WAITING_MAX;
    if (!full) {
        queue_push(&endpoint->arrivals, &arrival->queue);
        endpoint->n_arrivals++;
        uv_async_send(&endpoint->async);
    }
    pthread_mutex_unlock(&endpoint->mutex);
    if (full) {
        close(fd);
        free(arrival);
    }
}

void endpoint_revoked(uint64_t member_id, void *data)
{
    struct endpoint *endpoint = data;

    atomic_store(&endpoint->revoked_by, member_id);
    uv_async_send(&endpoint->async);
}

static struct arrival *next_arrival(struct endpoint *endpoint)
{
    struct queue *link;

    pthread_mutex_lock(&endpoint->mutex);
    link = queue_pop(&endpoint->arrivals);
    if (link != NULL) {
        endpoint->n_arrivals--;
    }
    pthread_mutex_unlock(&endpoint->mutex);
    return link == NULL ? NULL : queue_object(link, struct arrival, queue);
}

static void on_async(uv_async_t *async)
{
    struct endpoint *endpoint = async->data;
    struct arrival *arrival;
    uint64_t revoked_by = atomic_load(&endpoint->revoked_by);
    struct error error;

    if (revoked_by != 0 && endpoint->server != NULL) {
        endpoint->on_revoked(endpoint->data, revoked_by);
    }
    while ((arrival = next_arrival(endpoint)) != NULL) {
        if (endpoint->server == NULL || clock_monotonic_us() > arrival->until_us) {
            close(arrival->fd);
        } else if (http_server_adopt(endpoint->server, arrival->fd, &arrival->peer, &error) !=
                   ERROR_NONE) {
            log_event(LOG_LEVEL_WARNING, "api", "Can't serve a connection",
                      LOG_TEXT("address", arrival->peer.address),
                      LOG_TEXT("member", arrival->peer.name), LOG_TEXT("reason", error.message));
        }
        free(arrival);
    }
}

int endpoint_open(uv_loop_t *loop, void (*on_revoked)(void *data, uint64_t member_id), void *data,
                  struct endpoint **ret_endpoint, struct error *error)
{
    struct endpoint *endpoint = calloc(1, sizeof *endpoint);
    int rv;

    if (endpoint == NULL) {
        return error_no_memory(error);
    }
    rv = uv_async_init(loop, &endpoint->async, on_async);
    if (rv != 0) {
        free(endpoint);
        return error_set(error, ERROR_IO, "Failed watching the endpoint: %s", uv_strerror(rv));
    }
    endpoint->on_revoked = on_revoked;
    endpoint->data = data;
    endpoint->async.data = endpoint;
    /* The loop must end while this handle is open: the tunnel, which uses it, stops after the
     * loop. */
    uv_unref((uv_handle_t *)&endpoint->async);
    pthread_mutex_init(&endpoint->mutex, NULL);
    queue_init(&endpoint->arrivals);
    *ret_endpoint = endpoint;
    return ERROR_NONE;
}

void endpoint_set_server(struct endpoint *endpoint, struct http_server *server)
{
    endpoint->server = server;
    uv_async_send(&endpoint->async);
}

static void on_closed(uv_handle_t *handle)
{
    struct endpoint *endpoint = handle->data;

    pthread_mutex_destroy(&endpoint->mutex);
    free(endpoint);
}

void endpoint_close(struct endpoint *endpoint)
{
    endpoint->server = NULL;
    on_async(&endpoint->async);
    uv_close((uv_handle_t *)&endpoint->async, on_closed);
}
