#include "http/server.h"

#include "base/log.h"
#include "http/channel.h"
#include "http/connection.h"
#include "http/connection_state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void on_closed(uv_handle_t *handle)
{
    struct http_server *server = handle->data;
    void (*stopped)(void *) = server->stopped;
    void *stopped_data = server->stopped_data;

    server->n_handles--;
    if (server->n_handles > 0) {
        return;
    }
    free(server->path);
    free(server);
    if (stopped != NULL) {
        stopped(stopped_data);
    }
}

static void on_connection(uv_stream_t *listener, int status);

static void on_dropped(uv_handle_t *handle)
{
    struct http_server *server = handle->data;

    server->dropping = false;
    if (server->client_waits && !server->stopping) {
        server->client_waits = false;
        on_connection((uv_stream_t *)&server->listener, 0);
    }
    on_closed(handle);
}

/* Closes a client for which there is no memory. libuv takes no further clients until this one is
 * accepted, so it is accepted with memory that is reserved for that purpose; one client at a
 * time. */
static void drop_client(struct http_server *server)
{
    if (server->dropping) {
        server->client_waits = true;
        return;
    }
    server->dropping = true;
    server->n_handles++;
    uv_pipe_init(server->options.loop, &server->dropped, 0);
    server->dropped.data = server;
    uv_accept((uv_stream_t *)&server->listener, (uv_stream_t *)&server->dropped);
    uv_close((uv_handle_t *)&server->dropped, on_dropped);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct http_server *server = listener->data;
    struct error error = ERROR_INIT;

    if (status != 0) {
        error_errno(&error, ERROR_IO, -status, "Failed accepting a client");
    } else if (http_connection_accept(server, &error) == ERROR_NO_MEMORY) {
        drop_client(server);
    }
    if (error.code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "api", "Failed taking a client",
                  LOG_TEXT("error", error.message));
    }
}

int http_server_open(const struct http_server_options *options, struct http_server **ret_server,
                     struct error *error)
{
    struct http_server *server = calloc(1, sizeof *server);

    if (server == NULL) {
        return error_no_memory(error);
    }
    server->options = *options;
    server->options.path = NULL;
    server->options.group = NULL;
    queue_init(&server->connections);
    queue_init(&server->channels);
    queue_init(&server->shared_bodies);
    uv_pipe_init(options->loop, &server->listener, 0);
    uv_timer_init(options->loop, &server->drain_timer);
    server->listener.data = server;
    server->drain_timer.data = server;
    server->n_handles = 2;
    *ret_server = server;
    return ERROR_NONE;
}

int http_server_listen(const struct http_server_options *options, int fd,
                       struct http_server **ret_server, struct error *error)
{
    struct http_server *server;
    int rv = http_server_open(options, &server, error);

    if (rv != ERROR_NONE) {
        close(fd);
        return rv;
    }
    /* libuv uses pipes for all stream sockets. */
    rv = uv_pipe_open(&server->listener, fd);
    if (rv != 0) {
        close(fd);
    } else {
        rv = uv_listen((uv_stream_t *)&server->listener, SOMAXCONN, on_connection);
    }
    if (rv != 0) {
        /* on_closed() frees the server. */
        uv_close((uv_handle_t *)&server->listener, on_closed);
        uv_close((uv_handle_t *)&server->drain_timer, on_closed);
        return error_errno(error, ERROR_IO, -rv, "Failed listening for clients");
    }
    *ret_server = server;
    return ERROR_NONE;
}

int http_server_start(const struct http_server_options *options, struct http_server **ret_server,
                      struct error *error)
{
    struct http_socket_file file;
    char *path = strdup(options->path);
    int rv;
    int fd;

    if (path == NULL) {
        return error_no_memory(error);
    }
    rv = http_socket_listen(options->path, options->group, &fd, &file, error);
    if (rv != ERROR_NONE) {
        free(path);
        return rv;
    }
    rv = http_server_listen(options, fd, ret_server, error);
    if (rv != ERROR_NONE) {
        http_socket_remove(path, &file);
        free(path);
        return rv;
    }
    (*ret_server)->path = path;
    (*ret_server)->file = file;
    return ERROR_NONE;
}

int http_server_adopt(struct http_server *server, int fd, const struct http_peer *peer,
                      struct error *error)
{
    int rv;

    if (server->stopping) {
        close(fd);
        return ERROR_NONE;
    }
    rv = http_connection_adopt(server, fd, peer, error);
    if (rv == ERROR_NO_MEMORY) {
        close(fd);
    }
    return rv;
}

struct http_usage http_server_usage(const struct http_server *server, const char *fingerprint)
{
    struct http_usage usage = {0};

    for (struct queue *link = server->connections.next; link != &server->connections;
         link = link->next) {
        const struct http_connection *connection = http_connection_of_link(link);

        if (fingerprint == NULL || strcmp(connection->request.peer.fingerprint, fingerprint) == 0) {
            usage.connections++;
            usage.requests += connection->phase == PHASE_WORKING;
        }
    }
    return usage;
}

/* Closes the timer when the server stops and has no more connections. Until then the timer's open
 * handle delays STOPPED. */
static void close_if_drained(struct http_server *server)
{
    if (server->stopping && queue_empty(&server->connections) && queue_empty(&server->channels)) {
        uv_close((uv_handle_t *)&server->drain_timer, on_closed);
    }
}

void http_server_connection_gone(struct http_server *server)
{
    close_if_drained(server);
}

/* Calls ACT for each connection. ACT may close connections, but only close callbacks free them, so
 * the queue stays valid. */
static void for_each_connection(struct http_server *server, void (*act)(struct http_connection *))
{
    struct queue *link = server->connections.next;

    while (link != &server->connections) {
        struct http_connection *connection = http_connection_of_link(link);

        link = link->next;
        act(connection);
    }
}

static void on_drain_timeout(uv_timer_t *timer)
{
    for_each_connection(timer->data, http_connection_cut);
    http_channels_cut(timer->data);
}

void http_server_stop(struct http_server *server, unsigned drain_ms, void (*stopped)(void *data),
                      void *data)
{
    assert(!server->stopping);
    server->stopping = true;
    server->stopped = stopped;
    server->stopped_data = data;
    if (server->path != NULL) {
        http_socket_remove(server->path, &server->file);
    }
    uv_close((uv_handle_t *)&server->listener, on_closed);
    uv_timer_start(&server->drain_timer, on_drain_timeout, drain_ms, 0);
    for_each_connection(server, http_connection_stop);
    http_channels_stop(server);
    close_if_drained(server);
}

void http_server_count_answer(struct http_server *server, struct http_request *request,
                              unsigned status)
{
    if (request->is_routine) {
        request->is_routine = false;
        return;
    }
    server->metrics.requests++;
    if (status / 100 < 6) {
        server->metrics.responses[status / 100]++;
    }
}

void http_server_metrics(const struct http_server *server, struct http_metrics *ret_metrics)
{
    *ret_metrics = server->metrics;
    ret_metrics->connections = server->capacity.n_clients + server->capacity.n_members;
    ret_metrics->memory = server->capacity.memory;
}
