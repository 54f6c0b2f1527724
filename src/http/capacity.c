#include "http/capacity.h"

#include "base/clock.h"
#include "base/log.h"
#include "http/connection.h"

#include <stdint.h>
#include <sys/resource.h>
#include <sys/socket.h>

/* Maximum number of refused clients that get time to read their answer (answer.c). */
#define REFUSED_MAX 256

/* Connections with less memory are neither closed nor refused for lack of memory. */
#define SMALL_MEMORY HTTP_READ_SIZE

#define NEVER UINT64_MAX

/* A resource that ran out. */
enum resource { NOTHING, CONNECTIONS, DESCRIPTORS, MEMORY };

void http_capacity_begin_turn(struct http_connection *connection)
{
    connection->still_since_us = clock_monotonic_us();
    connection->last_unsent = connection->pipe.write_queue_size;
}

/* Returns the time when the client of CONNECTION last sent or read something, or NEVER if the
 * connection doesn't wait for its client. */
static uint64_t still_since_us(struct http_connection *connection)
{
    switch (connection->phase) {
    case PHASE_READING:
    case PHASE_LINGERING:
        return connection->still_since_us;
    case PHASE_ANSWERING:
        if (connection->pipe.write_queue_size != connection->last_unsent) {
            http_capacity_begin_turn(connection);
        }
        return connection->last_unsent > 0 ? connection->still_since_us : NEVER;
    case PHASE_WORKING:
    case PHASE_CLOSED:
        break;
    }
    return NEVER;
}

static bool is_member(const struct http_connection *connection)
{
    const enum http_peer_kind kind = connection->request.peer.kind;

    return kind == HTTP_PEER_MEMBER || kind == HTTP_PEER_TOKEN;
}

static unsigned *count_of(struct http_connection *connection)
{
    struct http_capacity *capacity = &connection->server->capacity;

    return is_member(connection) ? &capacity->n_members : &capacity->n_clients;
}

static void give_way(struct http_connection *connection)
{
    connection->server->metrics.gave_way++;
    http_connection_close(connection);
}

/* Returns whether a request has arrived that the loop hasn't read yet. */
static bool has_unread_request(struct http_connection *connection)
{
    uv_os_fd_t fd;
    char byte;

    if (!connection->input_waits && uv_fileno((const uv_handle_t *)&connection->pipe, &fd) == 0) {
        connection->input_waits = recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
    }
    return connection->input_waits;
}

/* True: CONNECTION may be closed for NEWCOMER. Local clients never replace members, whose
 * connections the cluster needs. */
static bool may_replace(const struct http_connection *newcomer,
                        const struct http_connection *connection, enum resource resource)
{
    return connection != newcomer && connection->counted &&
           (resource == MEMORY || is_member(connection) == is_member(newcomer) ||
            (resource == DESCRIPTORS && is_member(newcomer)));
}

/* Returns the connection that has been idle the longest. The queue has the idle connections in the
 * order in which they became idle. */
static struct http_connection *find_idle(const struct http_connection *newcomer,
                                         enum resource resource)
{
    struct queue *all = &newcomer->server->connections;

    for (struct queue *link = all->next; link != all; link = link->next) {
        struct http_connection *connection = http_connection_of_link(link);

        if (connection->phase == PHASE_READING && !connection->begun &&
            may_replace(newcomer, connection, resource) && !has_unread_request(connection)) {
            return connection;
        }
    }
    return NULL;
}

/* Returns the connection whose client has neither sent nor read for the longest time; NULL if no
 * connection waits for its client. */
static struct http_connection *find_stalled(const struct http_connection *newcomer,
                                            enum resource resource, uint64_t *ret_since_us)
{
    struct queue *all = &newcomer->server->connections;
    size_t memory_min = resource == MEMORY ? SMALL_MEMORY : 0;
    struct http_connection *found = NULL;

    *ret_since_us = NEVER;
    for (struct queue *link = all->next; link != all; link = link->next) {
        struct http_connection *connection = http_connection_of_link(link);
        uint64_t since_us = still_since_us(connection);

        if (since_us < *ret_since_us &&
            (connection->memory >= memory_min || connection->shared_body != NULL) &&
            may_replace(newcomer, connection, resource)) {
            found = connection;
            *ret_since_us = since_us;
        }
    }
    return found;
}

static bool is_stalled(const struct http_server *server, uint64_t since_us)
{
    return since_us != NEVER &&
           clock_monotonic_us() - since_us >= (uint64_t)server->options.limits.stall_ms * 1000;
}

static unsigned count_all(const struct http_server *server)
{
    return server->capacity.n_clients + server->capacity.n_members;
}

/* Returns an upper bound of the number of free descriptors. The kernel assigns the lowest free
 * number, so only numbers above the newest one, FD, can be free. */
static size_t count_free_above(int fd)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return SIZE_MAX;
    }
    return limit.rlim_cur > (rlim_t)fd ? (size_t)(limit.rlim_cur - (rlim_t)fd) - 1 : 0;
}

static size_t count_free_descriptors(const struct http_connection *newcomer)
{
    uv_os_fd_t fd;

    return uv_fileno((const uv_handle_t *)&newcomer->pipe, &fd) == 0 ? count_free_above(fd)
                                                                     : SIZE_MAX;
}

bool http_capacity_can_give_away(const struct http_server *server, int fd)
{
    return count_free_above(fd) >= server->options.limits.reserved_descriptors;
}

/* Returns the resource that a new client lacks. N_FREE is an upper bound and may be large although
 * few descriptors are free. So ROOM keeps the number of connections at which descriptors ran
 * out. */
static enum resource find_lack(const struct http_connection *newcomer, size_t n_free)
{
    const struct http_limits *limits = &newcomer->server->options.limits;
    struct http_capacity *capacity = &newcomer->server->capacity;
    unsigned n_all = count_all(newcomer->server);

    if (n_free < limits->reserved_descriptors && (capacity->room == 0 || n_all < capacity->room)) {
        capacity->room = n_all > 0 ? n_all : 1;
    }
    if (capacity->room != 0 && n_all >= capacity->room) {
        return DESCRIPTORS;
    }
    return (is_member(newcomer) ? capacity->n_members : capacity->n_clients) >= limits->connections
               ? CONNECTIONS
               : NOTHING;
}

static void log_full(struct http_server *server, enum resource lack)
{
    struct http_capacity *capacity = &server->capacity;

    if (!capacity->full) {
        capacity->full = true;
        capacity->full_at = count_all(server);
        log_event(LOG_LEVEL_WARNING, "api",
                  lack == DESCRIPTORS ? "Too many open files: closing idle clients for new ones"
                                      : "Too many connections: closing idle clients for new ones",
                  LOG_INTEGER("connections", capacity->full_at));
    }
}

void http_capacity_review(struct http_server *server)
{
    struct http_capacity *capacity = &server->capacity;
    unsigned n_all = count_all(server);

    if (capacity->full && !server->stopping && n_all <= capacity->full_at * 3 / 4) {
        capacity->full = false;
        capacity->room = 0;
        log_event(LOG_LEVEL_WARNING, "api", "There is room for new clients again",
                  LOG_INTEGER("connections", n_all),
                  LOG_INTEGER("closed_so_far", (int64_t)server->metrics.gave_way),
                  LOG_INTEGER("refused_so_far", (int64_t)server->metrics.refused));
    }
}

/* Closes one connection; returns false if none may be closed. */
static bool make_room_for_client(const struct http_connection *newcomer, enum resource lack)
{
    struct http_connection *connection = find_idle(newcomer, lack);
    uint64_t since_us;

    if (connection == NULL) {
        connection = find_stalled(newcomer, lack, &since_us);
        if (!is_stalled(newcomer->server, since_us)) {
            return false;
        }
    }
    give_way(connection);
    return true;
}

enum http_admission http_capacity_admit(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    struct http_capacity *capacity = &server->capacity;
    size_t n_free = count_free_descriptors(connection);
    enum resource lack = find_lack(connection, n_free);

    if (lack != NOTHING) {
        log_full(server, lack);
        if (!make_room_for_client(connection, lack)) {
            server->metrics.refused++;
            if (capacity->n_refused >= REFUSED_MAX ||
                n_free < server->options.limits.reserved_descriptors / 2) {
                return HTTP_REFUSED_AT_ONCE;
            }
            connection->refused = true;
            capacity->n_refused++;
            return HTTP_REFUSED;
        }
    }
    connection->counted = true;
    (*count_of(connection))++;
    return HTTP_ADMITTED;
}

void http_capacity_release(struct http_connection *connection)
{
    struct http_capacity *capacity = &connection->server->capacity;

    capacity->memory -= connection->memory;
    connection->memory = 0;
    if (connection->refused) {
        connection->refused = false;
        capacity->n_refused--;
    }
    if (connection->counted) {
        connection->counted = false;
        (*count_of(connection))--;
    }
}

static void log_memory(struct http_server *server, bool is_short)
{
    struct http_capacity *capacity = &server->capacity;

    if (capacity->short_of_memory != is_short) {
        capacity->short_of_memory = is_short;
        log_event(
            LOG_LEVEL_WARNING, "api",
            is_short
                ? "Unfinished requests and answers use too much memory: closing the slowest clients"
                : "Unfinished requests and answers use little memory again",
            LOG_INTEGER("bytes", (int64_t)capacity->memory),
            LOG_INTEGER("closed_so_far", (int64_t)server->metrics.gave_way));
    }
}

/* Closes connections until there is enough memory. Below the limit it closes only stalled clients,
 * not clients that read steadily. Returns false if the memory is in use by requests in handlers. */
static bool make_room_in_memory(const struct http_connection *newcomer)
{
    struct http_server *server = newcomer->server;
    size_t limit = server->options.limits.memory_size;

    while (server->capacity.memory > limit / 2) {
        uint64_t since_us;
        struct http_connection *connection = find_stalled(newcomer, MEMORY, &since_us);

        if (server->capacity.memory <= limit && !is_stalled(server, since_us)) {
            break;
        }
        if (connection == NULL) {
            return false;
        }
        log_memory(server, true);
        give_way(connection);
    }
    return true;
}

bool http_capacity_count_memory(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    size_t before = connection->memory;
    size_t size = connection->parser.text.capacity + connection->parser.body.capacity +
                  connection->input.capacity + connection->request.arena.size +
                  connection->answer_head.capacity + connection->answer_body.capacity +
                  (connection->source == NULL ? 0 : connection->source->memory);

    connection->memory = size;
    server->capacity.memory = server->capacity.memory - before + size;
    if (size > before && size >= SMALL_MEMORY) {
        return make_room_in_memory(connection);
    }
    if (server->capacity.memory <= server->options.limits.memory_size / 4) {
        log_memory(server, false);
    }
    return true;
}

void http_capacity_count_answer(struct http_connection *connection)
{
    http_capacity_count_memory(connection);
    if (connection->shared_body != NULL) {
        make_room_in_memory(connection);
    }
}
