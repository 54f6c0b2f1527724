#include "base/etag_list.h"
#include "base/log.h"
#include "http/body.h"
#include "http/capacity.h"
#include "http/channel.h"
#include "http/connection_state.h"
#include "http/response.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

/* Time that a client has after a refusal to finish sending, or the idle timeout if that is
 * shorter. */
#define LINGER_MS 2000

static void on_shut_down(uv_shutdown_t *shutdown, int status)
{
    struct http_connection *connection = shutdown->data;

    if (connection->phase == PHASE_LINGERING && (status != 0 || !connection->reading)) {
        http_connection_close(connection);
    }
}

/* Shuts down the server's side, and discards for a while what the client still sends. Closing a
 * Unix socket with unread bytes would make the client's next write fail, and many clients then
 * never read the answer. */
static void linger(struct http_connection *connection)
{
    unsigned idle_ms = http_connection_limits(connection)->idle_timeout_ms;

    connection->phase = PHASE_LINGERING;
    http_capacity_begin_turn(connection);
    http_capacity_count_memory(connection);
    connection->discarding = true;
    if (connection->discarded <= http_connection_limits(connection)->message_size) {
        http_connection_start_reading(connection);
    }
    if (connection->phase == PHASE_CLOSED) {
        return;
    }
    connection->shutdown.data = connection;
    if (uv_shutdown(&connection->shutdown, (uv_stream_t *)&connection->pipe, on_shut_down) != 0) {
        http_connection_close(connection);
        return;
    }
    http_connection_start_timer(connection, idle_ms < LINGER_MS ? idle_ms : LINGER_MS);
}

static void on_written(uv_write_t *write, int status)
{
    struct http_connection *connection = write->data;

    buffer_close(&connection->answer_head);
    http_body_release(connection);
    if (connection->phase == PHASE_CLOSED) {
        return;
    }
    if (status != 0) {
        http_connection_close(connection);
    } else if (connection->source != NULL) {
        connection->source->on_ready(connection->source);
    } else if (connection->keep_alive) {
        http_connection_read_request(connection);
    } else if (!connection->read_end &&
               (connection->discarding || http_connection_input_size(connection) > 0)) {
        linger(connection);
    } else {
        http_connection_close(connection);
    }
}

static void count_answer(struct http_connection *connection, unsigned status)
{
    http_server_count_answer(connection->server, &connection->request, status);
}

/* Writes the head and the body. One of them may be empty. */
static void write_buffers(struct http_connection *connection)
{
    const struct buffer *buffers[] = {&connection->answer_head, http_body_get(connection)};
    uv_buf_t parts[2];
    unsigned n_parts = 0;

    for (size_t i = 0; i < 2; i++) {
        if (buffers[i]->size > 0) {
            parts[n_parts++] = (uv_buf_t){.base = buffers[i]->data, .len = buffers[i]->size};
        }
    }
    connection->phase = PHASE_ANSWERING;
    connection->write.data = connection;
    if (uv_write(&connection->write, (uv_stream_t *)&connection->pipe, parts, n_parts,
                 on_written) != 0) {
        http_connection_close(connection);
        return;
    }
    connection->unsent = connection->pipe.write_queue_size;
    if (connection->unsent == 0) {
        http_body_release(connection); /* The kernel has it; on_written() follows later. */
    }
    http_capacity_begin_turn(connection);
    http_capacity_count_answer(connection);
    http_connection_start_timer(connection, http_connection_limits(connection)->idle_timeout_ms);
}

static void write_answer(struct http_connection *connection, unsigned status)
{
    count_answer(connection, status);
    write_buffers(connection);
}

static enum http_persistence persistence_of(const struct http_connection *connection)
{
    if (!connection->keep_alive) {
        return HTTP_CLOSE;
    }
    return connection->old ? HTTP_KEEP_ALIVE : HTTP_KEEP;
}

/* Applies If-Match and If-None-Match to a successful answer to a GET. *STATUS becomes 304 if the
 * client has the answer already (RFC 9110, 13.2.2). Returns false if If-Match excludes the answer;
 * the client has then got a 412. */
static bool apply_conditions(struct http_connection *connection, const struct http_header *headers,
                             size_t n_headers, unsigned *status)
{
    const char *if_match = http_header_get(&connection->request, "If-Match");
    const char *if_none_match = http_header_get(&connection->request, "If-None-Match");
    const char *etag = NULL;

    for (size_t i = 0; i < n_headers; i++) {
        etag = strcasecmp(headers[i].name, "Etag") == 0 ? headers[i].value : etag;
    }
    if (if_match != NULL && if_match[0] != '\0' && !etag_list_has(if_match, etag, false)) {
        http_answer_fail(connection, 412, "ETag doesn't match");
        return false;
    }
    if (if_none_match != NULL && etag_list_has(if_none_match, etag, true)) {
        *status = 304;
    }
    return true;
}

/* Answers without the memory for the intended answer, which has STATUS. If the request may have
 * changed something, the client must not read that it failed. */
static void fail_without_memory(struct http_connection *connection, const char *method,
                                unsigned status)
{
    if (strcmp(method, "GET") == 0 || (status >= 400 && status != 500)) {
        http_answer_fail(connection, 503, "Out of memory");
    } else {
        log_event(LOG_LEVEL_WARNING, "api", "Out of memory for an answer",
                  LOG_INTEGER("status", status));
        http_answer_fail(connection, 500,
                         "The request was carried out, but there was no memory for the answer");
    }
}

/* Ends REQUEST and makes the head of its answer, whose *STATUS may change. False: nothing remains
 * to be done, because the client is gone or has got an error. */
static bool begin_answer(struct http_request *request, unsigned *status,
                         const struct http_header *headers, size_t n_headers, size_t body_size)
{
    struct http_connection *connection = request->connection;

    assert(connection != NULL && connection->working);
    http_connection_request_done(connection);
    if (connection->phase == PHASE_CLOSED) {
        arena_close(&request->arena);
        return false;
    }
    http_hangup_unwatch(&connection->hangup);
    if (*status == 200 && strcmp(request->method, "GET") == 0 &&
        !apply_conditions(connection, headers, n_headers, status)) {
        return false;
    }
    if (!http_response_head(&connection->answer_head, *status, headers, n_headers, body_size,
                            persistence_of(connection))) {
        log_event(LOG_LEVEL_ERROR, "api", "A header of an answer is malformed",
                  LOG_TEXT("method", request->method), LOG_TEXT("path", request->path));
        http_answer_fail(connection, 500, "The answer could not be made");
        return false;
    }
    return true;
}

static bool has_body(const struct http_request *request, unsigned status)
{
    return !request->is_head && !http_response_is_bodiless(status);
}

/* Frees REQUEST, in whose arena headers and body may lie, and sends the answer. */
static void end_answer(struct http_request *request, unsigned status)
{
    struct http_connection *connection = request->connection;

    if (buffer_failed(&connection->answer_head) || buffer_failed(http_body_get(connection))) {
        http_answer_end_source(connection);
        fail_without_memory(connection, request->method, status);
        return;
    }
    arena_close(&request->arena);
    write_answer(connection, status);
}

void http_respond(struct http_request *request, unsigned status, const struct http_header *headers,
                  size_t n_headers, const char *body, size_t body_size)
{
    if (request->channel != NULL) {
        http_channel_respond(request, status, headers, n_headers, body, body_size);
    } else if (body_size >= HTTP_BODY_LARGE && has_body(request, status)) {
        struct buffer copy = {0};

        buffer_append(&copy, body, body_size);
        http_respond_take(request, status, headers, n_headers, &copy);
    } else if (begin_answer(request, &status, headers, n_headers, body_size)) {
        if (has_body(request, status)) {
            buffer_append(&request->connection->answer_head, body, body_size);
        }
        end_answer(request, status);
    }
}

void http_respond_take(struct http_request *request, unsigned status,
                       const struct http_header *headers, size_t n_headers, struct buffer *body)
{
    struct buffer own = *body; /* BODY may lie in the request's arena. */

    buffer_init(body);
    if (request->channel != NULL) {
        /* Without its body, the member must not take the answer for a success or a refusal. */
        http_channel_respond(request, buffer_failed(&own) ? 500 : status, headers, n_headers,
                             own.data, buffer_failed(&own) ? 0 : own.size);
    } else if (begin_answer(request, &status, headers, n_headers, own.size)) {
        if (has_body(request, status) || buffer_failed(&own)) {
            http_body_take(request->connection, &own);
        }
        end_answer(request, status);
    }
    buffer_close(&own);
}

void http_respond_from(struct http_request *request, unsigned status,
                       const struct http_header *headers, size_t n_headers,
                       struct http_source *source)
{
    bool has_begun = begin_answer(request, &status, headers, n_headers, source->size);

    if (has_begun && has_body(request, status) && source->size > 0) {
        source->connection = request->connection;
        request->connection->source = source;
    } else {
        source->on_end(source);
    }
    if (has_begun) {
        end_answer(request, status);
    }
}

void http_answer_end_source(struct http_connection *connection)
{
    struct http_source *source = connection->source;

    if (source != NULL) {
        connection->source = NULL;
        source->on_end(source);
    }
}

void http_source_send(struct http_source *source, struct buffer *part)
{
    struct http_connection *connection = source->connection;

    assert(connection->source == source && part->size > 0 && part->size <= source->size);
    source->size -= part->size;
    http_body_take(connection, part);
    if (source->size == 0) {
        http_answer_end_source(connection);
    }
    write_buffers(connection);
}

void http_source_fail(struct http_source *source)
{
    http_connection_close(source->connection);
}

/* libuv closes the pipe's own descriptor, so the caller gets a duplicate. */
int http_take_socket(struct http_request *request, int *ret_fd, struct buffer *ret_input,
                     struct error *error)
{
    struct http_connection *connection = request->connection;
    uv_os_fd_t fd;

    if (request->channel != NULL) {
        return error_set(error, ERROR_INVALID, "A stream needs a connection of its own");
    }
    assert(connection->working);
    if (connection->phase == PHASE_CLOSED ||
        uv_fileno((const uv_handle_t *)&connection->pipe, &fd) != 0) {
        return error_set(error, ERROR_CANCELED, "The client is gone");
    }
    fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed taking a client's socket");
    }
    if (!http_capacity_can_give_away(connection->server, fd)) {
        close(fd);
        return error_set(error, ERROR_UNAVAILABLE,
                         "Too many open files: there is no room for a stream");
    }
    buffer_consume(&connection->input, connection->input_used);
    connection->input_used = 0;
    *ret_input = connection->input;
    buffer_init(&connection->input);
    *ret_fd = fd;
    http_connection_request_done(connection);
    arena_close(&request->arena);
    count_answer(connection, 101);
    http_connection_close(connection);
    return ERROR_NONE;
}

/* Writes the head and the body of an answer that no handler made. */
static void write_failure(struct http_connection *connection, unsigned status, const char *message,
                          struct buffer *head, struct buffer *body)
{
    const struct http_server_options *options = &connection->server->options;
    const struct http_request *request = &connection->request;
    /* The path lies in the arena, which is empty once the request is answered. */
    const char *path = request->path != NULL && request->arena.size > 0 ? request->path : "";
    struct http_header headers[3] = {{"Content-Type", "text/plain"},
                                     {"X-Content-Type-Options", "nosniff"}};
    size_t n_headers = 2;

    log_event(LOG_LEVEL_DEBUG, "api", "Refused a request", LOG_INTEGER("status", status),
              LOG_TEXT("reason", message), LOG_INTEGER("pid", connection->request.peer.pid));
    if (status == 503) {
        headers[n_headers++] = (struct http_header){"Retry-After", "1"};
    }
    if (options->error_body != NULL) {
        headers[0].value = options->error_body(path, status, message, body);
    } else {
        buffer_printf(body, "%s\n", message);
    }
    http_response_head(head, status, headers, n_headers, body->size, HTTP_CLOSE);
}

void http_answer_fail(struct http_connection *connection, unsigned status, const char *message)
{
    buffer_reset(&connection->answer_head);
    http_body_release(connection);
    connection->keep_alive = false;
    connection->discarding = true;
    write_failure(connection, status, message, &connection->answer_head, &connection->answer_body);
    arena_close(&connection->request.arena);
    if (buffer_failed(&connection->answer_head) || buffer_failed(&connection->answer_body)) {
        http_connection_close(connection);
        return;
    }
    if (connection->request.is_head) {
        buffer_close(&connection->answer_body);
    }
    write_answer(connection, status);
}

/* First reads the bytes that the client has sent so far: if a Unix socket is closed with unread
 * bytes, the client may lose the answer. */
void http_answer_and_close(struct http_connection *connection, unsigned status, const char *message)
{
    struct buffer answer = {0};
    struct buffer body = {0};
    uv_os_fd_t fd;

    write_failure(connection, status, message, &answer, &body);
    buffer_append(&answer, body.data, body.size);
    if (!buffer_failed(&answer) && !buffer_failed(&body) &&
        uv_fileno((const uv_handle_t *)&connection->pipe, &fd) == 0) {
        ssize_t n = recv(fd, connection->server->read_buffer, HTTP_READ_SIZE, MSG_DONTWAIT);

        if (n != 0 && send(fd, answer.data, answer.size, MSG_DONTWAIT | MSG_NOSIGNAL) > 0) {
            count_answer(connection, status);
        }
    }
    buffer_close(&answer);
    buffer_close(&body);
    http_connection_close(connection);
}
