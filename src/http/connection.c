#include "http/connection.h"

#include "base/clock.h"
#include "base/log.h"
#include "http/body.h"
#include "http/capacity.h"
#include "http/channel.h"
#include "http/connection_state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf);
static void on_timeout(uv_timer_t *timer);

struct http_connection *http_connection_of_link(struct queue *link)
{
    return queue_object(link, struct http_connection, link);
}

/* -- Closing --------------------------------------------------------------- */

/* The last close callback frees the connection; nothing else does, so functions can't
 * lose it while they run. While the handler has the request, the timer's handle stays open, which
 * keeps the connection. */

static void on_closed(uv_handle_t *handle)
{
    struct http_connection *connection = handle->data;
    struct http_server *server = connection->server;

    connection->n_handles--;
    if (connection->n_handles > 0) {
        return;
    }
    assert(!connection->working);
    http_parser_close(&connection->parser);
    arena_close(&connection->request.arena);
    buffer_close(&connection->input);
    buffer_close(&connection->answer_head);
    queue_remove(&connection->link);
    free(connection);
    http_capacity_review(server);
    http_server_connection_gone(server);
}

void http_connection_close(struct http_connection *connection)
{
    if (connection->phase == PHASE_CLOSED) {
        return;
    }
    connection->phase = PHASE_CLOSED;
    http_answer_end_source(connection);
    uv_close((uv_handle_t *)&connection->pipe, on_closed);
    /* At once, because one turn of the loop can close hundreds of connections to make room. libuv
     * writes nothing after uv_close(). */
    http_body_release(connection);
    if (connection->hangup.is_open) {
        http_hangup_close(&connection->hangup, on_closed);
    }
    if (connection->working) {
        uv_timer_stop(&connection->timer);
    } else {
        http_capacity_release(connection);
        uv_close((uv_handle_t *)&connection->timer, on_closed);
    }
}

void http_connection_request_done(struct http_connection *connection)
{
    connection->working = false;
    if (connection->phase == PHASE_CLOSED) {
        http_capacity_release(connection);
        uv_close((uv_handle_t *)&connection->timer, on_closed);
    }
}

static void client_is_gone(struct http_connection *connection)
{
    struct http_request *request = &connection->request;

    http_connection_close(connection);
    if (connection->working && request->on_gone != NULL) {
        void (*on_gone)(struct http_request *) = request->on_gone;

        request->on_gone = NULL;
        on_gone(request);
    }
}

static void on_hangup(struct http_hangup *hangup)
{
    client_is_gone(hangup->poll.data);
}

static void watch_hangup(struct http_connection *connection)
{
    bool was_open = connection->hangup.is_open;

    http_hangup_watch(&connection->hangup, &connection->pipe, on_hangup);
    if (connection->hangup.is_open && !was_open) {
        connection->hangup.poll.data = connection;
        connection->n_handles++;
    }
}

/* -- Timeouts -------------------------------------------------------------- */

void http_connection_start_timer(struct http_connection *connection, unsigned timeout_ms)
{
    uv_timer_start(&connection->timer, on_timeout, timeout_ms, 0);
}

static void on_timeout(uv_timer_t *timer)
{
    struct http_connection *connection = timer->data;
    size_t unsent;

    switch (connection->phase) {
    case PHASE_READING:
        if (!connection->begun) {
            http_connection_close(connection);
        } else if (connection->parser.in_body) {
            http_answer_fail(connection, 408, "The request's body did not come in time");
        } else {
            http_answer_fail(connection, 408, "The request's header did not come in time");
        }
        break;
    case PHASE_ANSWERING:
        /* An answer may take any time as long as the client reads. If the queue is empty,
         * everything is written, and the callback follows. */
        unsent = connection->pipe.write_queue_size;
        if (unsent > 0 && unsent == connection->unsent) {
            http_connection_close(connection);
            break;
        }
        connection->unsent = unsent;
        http_connection_start_timer(connection,
                                    http_connection_limits(connection)->idle_timeout_ms);
        break;
    case PHASE_LINGERING:
        http_connection_close(connection);
        break;
    case PHASE_WORKING:
    case PHASE_CLOSED:
        assert(false);
        break;
    }
}

/* -- Reading --------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buf)
{
    const struct http_connection *connection = handle->data;
    size_t size = HTTP_READ_SIZE;

    (void)suggested;
    if (!connection->discarding) {
        size -= http_connection_input_size(connection);
    }
    ret_buf->base = connection->server->read_buffer;
    ret_buf->len = size;
}

void http_connection_start_reading(struct http_connection *connection)
{
    if (!connection->reading && !connection->read_end) {
        if (uv_read_start((uv_stream_t *)&connection->pipe, on_alloc, on_read) != 0) {
            http_connection_close(connection);
            return;
        }
        connection->reading = true;
    }
}

static void stop_reading(struct http_connection *connection)
{
    uv_read_stop((uv_stream_t *)&connection->pipe);
    connection->reading = false;
}

static void on_continue_written(uv_write_t *write, int status)
{
    /* The result is ignored: after a failure, writing the answer fails, too. */
    (void)write;
    (void)status;
}

static void send_continue(struct http_connection *connection)
{
    static char text[] = "HTTP/1.1 100 Continue\r\n\r\n";
    uv_buf_t part = {.base = text, .len = sizeof text - 1};

    if (uv_write(&connection->write_continue, (uv_stream_t *)&connection->pipe, &part, 1,
                 on_continue_written) != 0) {
        http_connection_close(connection);
    }
}

static void hand_over(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    struct http_request *request = &connection->request;

    uv_timer_stop(&connection->timer);
    connection->phase = PHASE_WORKING;
    connection->working = true;
    connection->keep_alive = connection->parser.keep_alive;
    connection->old = connection->parser.head.minor == 0;
    http_parser_reset(&connection->parser);
    if (connection->read_end) {
        watch_hangup(connection);
    }
    request->is_head = strcmp(request->method, "HEAD") == 0;
    if (request->is_head) {
        request->method = "GET";
    }
    request->received_us = clock_monotonic_us();
    request->connection = connection;
    request->data = NULL;
    request->on_gone = NULL;
    if (http_channel_is_requested(request)) {
        http_channel_open(server, request);
        return;
    }
    server->options.handler(request, server->options.data);
    if (connection->working) {
        http_capacity_count_memory(connection); /* The handler may have allocated memory. */
    }
}

/* Counts the memory of the request, which has grown. If there is no room for it, refuses the
 * request. */
static void make_room(struct http_connection *connection)
{
    if (!http_capacity_count_memory(connection)) {
        http_answer_fail(connection, 503, "Too much memory is in use by other requests");
    }
}

/* Parses bytes until a request is complete; returns their number. The caller hands over a complete
 * request once INPUT has the bytes that follow it, because the handler may take them. */
static size_t parse(struct http_connection *connection, const char *data, size_t size,
                    bool *ret_complete)
{
    struct http_parser *parser = &connection->parser;
    size_t used = 0;

    *ret_complete = false;
    while (connection->phase == PHASE_READING && !*ret_complete && used < size) {
        size_t n = 0;

        if (!connection->begun) {
            connection->begun = true;
            http_capacity_begin_turn(connection);
            http_connection_start_timer(connection,
                                        http_connection_limits(connection)->header_timeout_ms);
        }
        switch (http_parser_execute(parser, &connection->request, data + used, size - used, &n)) {
        case HTTP_PARSE_MORE:
            make_room(connection);
            break;
        case HTTP_PARSE_HEADER:
            http_connection_start_timer(connection,
                                        http_connection_limits(connection)->body_timeout_ms);
            if (parser->expects_continue && used + n == size) {
                send_continue(connection);
            }
            break;
        case HTTP_PARSE_DONE:
            *ret_complete = true;
            break;
        case HTTP_PARSE_FAILED:
            http_answer_fail(connection, parser->status, parser->message);
            break;
        }
        used += n;
    }
    return used;
}

/* The client stopped sending before or within a request. */
static void end_of_requests(struct http_connection *connection)
{
    if (connection->begun) {
        http_answer_fail(connection, 400, "The request is incomplete");
    } else {
        http_connection_close(connection);
    }
}

void http_connection_read_request(struct http_connection *connection)
{
    bool complete = false;

    connection->phase = PHASE_READING;
    connection->begun = false;
    connection->request.is_head = false;
    connection->request.path = NULL;
    queue_remove(&connection->link);
    queue_push(&connection->server->connections, &connection->link);
    http_capacity_begin_turn(connection);
    http_connection_start_timer(connection, http_connection_limits(connection)->idle_timeout_ms);
    if (http_connection_input_size(connection) > 0) {
        connection->input_used += parse(connection, connection->input.data + connection->input_used,
                                        http_connection_input_size(connection), &complete);
    }
    if (http_connection_input_size(connection) == 0) {
        buffer_close(&connection->input);
        connection->input_used = 0;
    }
    if (complete) {
        hand_over(connection);
    }
    if (connection->phase == PHASE_CLOSED) {
        return;
    }
    http_capacity_count_memory(connection);
    http_connection_start_reading(connection);
    if (connection->phase == PHASE_READING && connection->read_end) {
        end_of_requests(connection);
    }
}

/* Keeps bytes for later. A client may send HTTP_READ_SIZE bytes ahead. */
static void keep_input(struct http_connection *connection, const char *data, size_t size)
{
    if (connection->input_used > 0) {
        buffer_consume(&connection->input, connection->input_used);
        connection->input_used = 0;
    }
    buffer_append(&connection->input, data, size);
    if (buffer_failed(&connection->input)) {
        client_is_gone(connection);
        return;
    }
    if (connection->input.size >= HTTP_READ_SIZE) {
        stop_reading(connection);
        if (connection->phase == PHASE_WORKING) {
            watch_hangup(connection);
        }
    }
}

static void discard(struct http_connection *connection, size_t size)
{
    connection->discarded += size;
    if (connection->discarded <= http_connection_limits(connection)->message_size) {
        return;
    }
    if (connection->phase == PHASE_LINGERING) {
        http_connection_close(connection);
    } else {
        stop_reading(connection);
    }
}

static void on_bytes(struct http_connection *connection, const char *data, size_t size)
{
    bool complete = false;
    size_t used = 0;

    if (connection->phase == PHASE_READING) {
        used = parse(connection, data, size, &complete);
    }
    if (used < size && connection->phase != PHASE_CLOSED) {
        if (connection->discarding) {
            discard(connection, size - used);
        } else {
            keep_input(connection, data + used, size - used);
        }
    }
    if (complete && connection->phase == PHASE_READING) {
        hand_over(connection);
    }
}

static void on_end(struct http_connection *connection, bool hung_up)
{
    connection->reading = false;
    connection->read_end = true;
    if (hung_up || connection->phase == PHASE_LINGERING) {
        client_is_gone(connection);
    } else if (connection->phase == PHASE_READING) {
        end_of_requests(connection);
    } else if (connection->phase == PHASE_WORKING) {
        watch_hangup(connection);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct http_connection *connection = stream->data;

    connection->input_waits = false;
    if (n > 0) {
        on_bytes(connection, buf->base, (size_t)n);
    } else if (n < 0) {
        on_end(connection, n != UV_EOF || http_hangup_is(&connection->pipe));
    }
}

/* -- Beginning and end ----------------------------------------------------- */

/* The connection has no client yet. NULL: no memory. */
static struct http_connection *new_connection(struct http_server *server, size_t certificate_size)
{
    struct http_connection *connection = calloc(1, sizeof *connection + certificate_size);

    if (connection == NULL) {
        return NULL;
    }
    connection->server = server;
    queue_push(&server->connections, &connection->link);
    http_parser_init(&connection->parser, &server->options.limits);
    uv_pipe_init(server->options.loop, &connection->pipe, 0);
    uv_timer_init(server->options.loop, &connection->timer);
    connection->n_handles = 2;
    connection->pipe.data = connection;
    connection->timer.data = connection;
    return connection;
}

static void begin(struct http_connection *connection)
{
    static const char message[] = "Too many connections: all are in use by other requests";

    switch (http_capacity_admit(connection)) {
    case HTTP_ADMITTED:
        http_connection_read_request(connection);
        break;
    case HTTP_REFUSED:
        http_connection_read_request(connection);
        if (connection->phase == PHASE_READING) {
            http_answer_fail(connection, 503, message);
        }
        break;
    case HTTP_REFUSED_AT_ONCE:
        http_answer_and_close(connection, 503, message);
        break;
    }
}

int http_connection_accept(struct http_server *server, struct error *error)
{
    struct http_connection *connection = new_connection(server, 0);
    const struct http_peer *peer;
    int rv;

    if (connection == NULL) {
        return error_no_memory(error);
    }
    rv = uv_accept((uv_stream_t *)&server->listener, (uv_stream_t *)&connection->pipe);
    if (rv != 0) {
        rv = error_errno(error, ERROR_IO, -rv, "Failed accepting a client");
        goto err_after_init;
    }
    rv = http_socket_peer(&connection->pipe, &connection->request.peer, error);
    if (rv != ERROR_NONE) {
        goto err_after_init;
    }
    peer = &connection->request.peer;
    log_event(LOG_LEVEL_DEBUG, "api", "A client connected", LOG_INTEGER("pid", peer->pid),
              LOG_INTEGER("uid", peer->uid), LOG_INTEGER("gid", peer->gid));
    begin(connection);
    return ERROR_NONE;

err_after_init:
    http_connection_close(connection);
    return rv;
}

int http_connection_adopt(struct http_server *server, int fd, const struct http_peer *peer,
                          struct error *error)
{
    struct http_connection *connection = new_connection(server, peer->certificate_size);
    int rv;

    if (connection == NULL) {
        return error_no_memory(error);
    }
    rv = uv_pipe_open(&connection->pipe, fd);
    if (rv != 0) {
        close(fd);
        http_connection_close(connection);
        return error_errno(error, ERROR_IO, -rv, "Failed adopting a connection");
    }
    connection->request.peer = *peer;
    if (peer->certificate != NULL) {
        memcpy(connection->certificate, peer->certificate, peer->certificate_size);
        connection->request.peer.certificate = connection->certificate;
    }
    log_event(LOG_LEVEL_DEBUG, "api", "A client was handed over", LOG_TEXT("name", peer->name),
              LOG_TEXT("address", peer->address));
    begin(connection);
    return ERROR_NONE;
}

void http_connection_stop(struct http_connection *connection)
{
    if (connection->phase == PHASE_READING && connection->begun) {
        http_answer_fail(connection, 503, "The server is stopping");
    } else if (connection->phase == PHASE_READING) {
        http_connection_close(connection);
    } else {
        connection->keep_alive = false;
    }
}

void http_connection_cut(struct http_connection *connection)
{
    client_is_gone(connection);
}
