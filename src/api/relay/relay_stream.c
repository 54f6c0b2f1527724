#include "api/relay/relay_stream.h"

#include "api/response.h"
#include "base/clock.h"
#include "base/log.h"
#include "http/peers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READ_SIZE ((size_t)64 * 1024)

/* The longest silence of the leader within a response. */
#define SILENCE_MS 60000

/* Outlives its call. Freed when both handles are closed. */
struct stream {
    struct api_call *call; /* NULL once it is answered; the HTTP server then has SOURCE. */
    struct http_source source;
    uv_pipe_t pipe;
    uv_timer_t timer;
    uv_write_t write;
    struct buffer request;
    struct buffer input; /* Received, and not yet passed on. */
    unsigned n_handles;
};

static void on_closed(uv_handle_t *handle)
{
    struct stream *s = handle->data;

    if (--s->n_handles == 0) {
        buffer_close(&s->request);
        buffer_close(&s->input);
        free(s);
    }
}

static void close_stream(struct stream *s)
{
    uv_close((uv_handle_t *)&s->pipe, on_closed);
    uv_close((uv_handle_t *)&s->timer, on_closed);
}

static void fail(struct stream *s, const char *reason)
{
    if (s->call != NULL) {
        s->call->http->on_gone = NULL;
        api_fail(s->call, ERROR_UNAVAILABLE, "The leader didn't answer: %s. Try again", reason);
        close_stream(s);
    } else {
        log_event(LOG_LEVEL_WARNING, "api", "A response of the leader broke off",
                  LOG_TEXT("reason", reason));
        http_source_fail(&s->source);
    }
}

static void on_timeout(uv_timer_t *timer)
{
    fail(timer->data, "it took too long");
}

static void on_gone(struct http_request *http)
{
    fail(((struct api_call *)http->data)->data, "the client is gone");
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct stream *s = handle->data;
    char *room = buffer_reserve(&s->input, READ_SIZE);

    (void)suggested;
    *buf = uv_buf_init(room, room == NULL ? 0 : READ_SIZE);
}

static void on_read(uv_stream_t *pipe, ssize_t n, const uv_buf_t *buf);

static void read_for(struct stream *s, uint64_t timeout_ms)
{
    int rv = uv_read_start((uv_stream_t *)&s->pipe, on_alloc, on_read);

    if (rv != 0) {
        fail(s, uv_strerror(rv));
    } else {
        uv_timer_start(&s->timer, on_timeout, timeout_ms, 0);
    }
}

static void stop_reading(struct stream *s)
{
    uv_read_stop((uv_stream_t *)&s->pipe);
    uv_timer_stop(&s->timer);
}

static void on_ready(struct http_source *source)
{
    struct stream *s = source->data;

    if (s->input.size == 0) {
        read_for(s, SILENCE_MS);
    } else if (s->input.size > source->size) {
        fail(s, "it sent more than it announced");
    } else {
        http_source_send(source, &s->input);
    }
}

static void on_end(struct http_source *source)
{
    close_stream(source->data);
}

/* Returns a copy of the header NAME of HEAD in ARENA; NULL: there is none, or no memory. */
static const char *find_header(const char *head, const char *name, struct arena *arena)
{
    const char *label = arena_printf(arena, "\r\n%s: ", name);
    const char *found = label == NULL ? NULL : strcasestr(head, label);

    if (found == NULL) {
        return NULL;
    }
    found += strlen(label);
    return arena_memdup(arena, found, strcspn(found, "\r"));
}

/* Answers the call. The input begins with the HEAD_SIZE bytes of the leader's head. */
static void begin_response(struct stream *s, size_t head_size)
{
    static const char *const names[] = {"Content-Type", "Lbstate-Revision", "Retry-After"};
    static const char version[] = "HTTP/1.1 ";
    struct http_request *http = s->call->http;
    const char *head = arena_memdup(&http->arena, s->input.data, head_size);
    const char *length = head == NULL ? NULL : find_header(head, "Content-Length", &http->arena);
    struct http_header headers[sizeof names / sizeof names[0]];
    size_t n_headers = 0;

    if (length == NULL || strncmp(head, version, strlen(version)) != 0) {
        fail(s, "its response has no length");
        return;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        headers[n_headers] =
            (struct http_header){names[i], find_header(head, names[i], &http->arena)};
        n_headers += headers[n_headers].value != NULL;
    }
    buffer_consume(&s->input, head_size);
    s->source = (struct http_source){.data = s,
                                     .size = (size_t)strtoull(length, NULL, 10),
                                     .memory = READ_SIZE,
                                     .on_ready = on_ready,
                                     .on_end = on_end};
    s->call = NULL;
    http->on_gone = NULL;
    http_respond_from(http, (unsigned)strtoul(head + strlen(version), NULL, 10), headers, n_headers,
                      &s->source);
}

static void on_read(uv_stream_t *pipe, ssize_t n, const uv_buf_t *buf)
{
    static const char blank_line[] = "\r\n\r\n";
    struct stream *s = pipe->data;
    const char *end;

    (void)buf;
    if (n < 0) {
        fail(s, n == UV_EOF ? "it closed the connection" : uv_strerror((int)n));
    }
    if (n <= 0) {
        return;
    }
    s->input.size += (size_t)n;
    if (s->call == NULL) {
        stop_reading(s);
        on_ready(&s->source);
        return;
    }
    end = memmem(s->input.data, s->input.size, blank_line, strlen(blank_line));
    if (end != NULL) {
        stop_reading(s);
        begin_response(s, (size_t)(end - s->input.data) + strlen(blank_line));
    } else if (s->input.size > READ_SIZE) {
        fail(s, "its response has too long a header");
    }
}

/* After a failure the next read reports the end of the connection. */
static void on_written(uv_write_t *write, int status)
{
    (void)write;
    (void)status;
}

/* Takes FD. Returns an error of libuv. */
static int send_request(struct stream *s, int fd, uint64_t timeout_ms)
{
    uv_buf_t text;
    int rv = uv_pipe_open(&s->pipe, fd);

    if (rv != 0) {
        close(fd);
        return rv;
    }
    buffer_printf(&s->request,
                  "GET %s HTTP/1.1\r\nHost: lbstate\r\nConnection: close\r\n"
                  "Lbstate-Timeout-Ms: %" PRIu64 "\r\n\r\n",
                  s->call->http->target, timeout_ms);
    if (buffer_failed(&s->request)) {
        return UV_ENOMEM;
    }
    text = uv_buf_init(s->request.data, (unsigned)s->request.size);
    return uv_write(&s->write, (uv_stream_t *)&s->pipe, &text, 1, on_written);
}

void relay_stream(struct api_call *call, uint64_t leader_id, uint64_t deadline_us)
{
    const uint64_t now_us = clock_monotonic_us();
    const uint64_t left_ms = deadline_us > now_us ? (deadline_us - now_us) / 1000 : 0;
    struct stream *s = calloc(1, sizeof *s);
    struct error error;
    int fd;
    int rv;

    if (s == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    rv = peers_connect(call->api->peers, leader_id, &fd, &error);
    if (rv != ERROR_NONE) {
        free(s);
        response_error(call, &error);
        return;
    }
    s->call = call;
    s->n_handles = 2;
    uv_pipe_init(call->api->loop, &s->pipe, 0);
    uv_timer_init(call->api->loop, &s->timer);
    s->pipe.data = s;
    s->timer.data = s;
    call->data = s;
    call->http->data = call;
    call->http->on_gone = on_gone;
    rv = send_request(s, fd, left_ms > API_TIMEOUT_MS_MIN ? left_ms : API_TIMEOUT_MS_MIN);
    if (rv != 0) {
        fail(s, uv_strerror(rv));
    } else {
        read_for(s, left_ms);
    }
}
