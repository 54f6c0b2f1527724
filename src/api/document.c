#include "api/document.h"

#include "api/response.h"
#include "api/sql_copy.h"
#include "base/clock.h"
#include "base/log.h"
#include "http/response.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* A document up to this size, in bytes, is kept in memory and answered like other requests. */
#define KEPT_SIZE_MAX ((size_t)8 * 1024 * 1024)

/* Interval at which the document checks whether it was canceled while the client doesn't read. */
#define LOOK_MS 100

/* A client that doesn't read the document is disconnected after the same time as for other answers. */
static const struct http_limits limits = HTTP_LIMITS_DEFAULT;

struct document_call {
    struct sql_copy copy;
    store_run run;
    struct store_document *document;
    size_t request_size;      /* Bytes of the struct that DOCUMENT begins. */
    struct response response; /* The text, unless it is too large. */
    size_t size;              /* Bytes of the whole document. */
};

/* A document that is being written to its client. */
struct stream {
    struct store_document *document; /* A copy of the call's. */
    store_run run;
    struct db_image *image;
    int fd;
    struct buffer head; /* The headers, and the beginning of the envelope. */
    bool is_head;       /* The request is a HEAD, which wants no body. */
    uint64_t read_us;   /* When the client last read; monotonic. */
};

static const char envelope_end[] = RESPONSE_END;

/* -- Writing, on a thread of the store ------------------------------------- */

static int await_client(const struct stream *stream, const struct db_context *context,
                        struct error *error)
{
    struct pollfd watched = {.fd = stream->fd, .events = POLLOUT};

    if (poll(&watched, 1, LOOK_MS) < 0 && errno != EINTR) {
        return error_errno(error, ERROR_IO, errno, "Failed waiting for the client");
    }
    if (clock_monotonic_us() - stream->read_us > limits.idle_timeout_ms * UINT64_C(1000)) {
        return error_set(error, ERROR_TIMEOUT, "The client doesn't read the response");
    }
    return db_context_check(context, error);
}

static int send_all(void *data, const struct db_context *context, const char *bytes, size_t size,
                    struct error *error)
{
    struct stream *stream = data;
    int rv = ERROR_NONE;

    stream->read_us = clock_monotonic_us();
    while (rv == ERROR_NONE && size > 0) {
        ssize_t n = send(stream->fd, bytes, size, MSG_NOSIGNAL | MSG_DONTWAIT);

        if (n >= 0) {
            bytes += n;
            size -= (size_t)n;
            stream->read_us = clock_monotonic_us();
        } else if (errno == EAGAIN || errno == EINTR) {
            rv = await_client(stream, context, error);
        } else {
            rv = error_errno(error, ERROR_IO, errno, "The client is gone");
        }
    }
    return rv;
}

static int run_stream(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct stream *stream = request->data;
    int rv = send_all(stream, tx->db->context, stream->head.data, stream->head.size, error);

    if (stream->is_head) {
        return rv;
    }
    if (rv == ERROR_NONE) {
        rv = stream->run(request, tx, error);
    }
    if (rv == ERROR_NONE) {
        rv = send_all(stream, tx->db->context, envelope_end, sizeof envelope_end - 1, error);
    }
    return rv;
}

/* Ends the stream. After an error the client notices that it got fewer bytes than announced. */
static void on_streamed(struct store_request *request)
{
    struct stream *stream = request->data;

    if (request->error.code != ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "api", "A response wasn't completed",
                  LOG_TEXT("request", request->name), LOG_TEXT("reason", request->error.message));
    }
    arena_close(&request->arena);
    db_image_unref(stream->image);
    buffer_close(&stream->head);
    close(stream->fd);
    free(stream->document);
    free(stream);
}

static bool write_head(struct stream *stream, size_t size, int64_t revision)
{
    struct buffer *head = &stream->head;
    struct response envelope;
    char text[24];
    const struct http_header headers[] = {{"Content-Type", "application/json"},
                                          {"Lbstate-Revision", text}};

    snprintf(text, sizeof text, "%" PRId64, revision);
    response_begin(&envelope);
    http_response_head(head, 200, headers, 2, envelope.body.size + size + sizeof envelope_end - 1,
                       HTTP_CLOSE);
    if (!stream->is_head) {
        buffer_append(head, envelope.body.data, envelope.body.size);
    }
    if (buffer_failed(&envelope.body)) {
        buffer_close(head);
        return false;
    }
    response_discard(&envelope);
    return !buffer_failed(head);
}

/* Takes the socket from the HTTP server, and writes the document to it on a thread of the store. */
static void stream(struct document_call *d, int64_t revision)
{
    struct store *store = d->copy.call.api->store;
    struct stream *stream = calloc(1, sizeof *stream);
    struct store_request *request;
    struct buffer input;
    struct error error;

    if (stream != NULL) {
        stream->document = malloc(d->request_size);
    }
    if (stream == NULL || stream->document == NULL) {
        error_no_memory(&error);
        goto refuse;
    }
    stream->is_head = d->copy.call.http->is_head;
    if (!write_head(stream, d->size, revision)) {
        error_no_memory(&error);
        goto refuse;
    }
    memcpy(stream->document, d->document, d->request_size);
    stream->document->take = send_all;
    stream->document->data = stream;
    stream->run = d->run;
    request = &stream->document->base;
    store_request_init(request);
    request->data = stream;
    request->kind = STORE_STREAM;
    request->name = d->copy.name;
    request->run = run_stream;
    request->done = on_streamed;
    stream->image = db_image_ref(d->copy.image);
    sql_copy_end(&d->copy);
    if (http_take_socket(d->copy.call.http, &stream->fd, &input, &error) != ERROR_NONE) {
        goto refuse;
    }
    buffer_close(&input);
    request->image = stream->image;
    store_submit(store, request);
    return;

refuse:
    sql_copy_end(&d->copy);
    if (stream != NULL) {
        db_image_unref(stream->image);
        buffer_close(&stream->head);
        free(stream->document);
        free(stream);
    }
    response_error(&d->copy.call, &error);
}

/* -- Measuring ------------------------------------------------------------- */

static int measure(void *data, const struct db_context *context, const char *bytes, size_t size,
                   struct error *error)
{
    struct document_call *d = data;

    (void)context;
    (void)error;
    d->size += size;
    if (d->size <= KEPT_SIZE_MAX) {
        buffer_append(&d->response.body, bytes, size);
    }
    return ERROR_NONE;
}

static int run_measure(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct document_call *d = ((struct store_document *)request)->data;
    int rv;

    response_begin(&d->response);
    rv = d->run(request, tx, error);
    if (rv != ERROR_NONE || d->size > KEPT_SIZE_MAX) {
        response_discard(&d->response);
    }
    return rv;
}

static void on_measured(struct sql_copy *copy, struct store_request *done)
{
    struct document_call *d = (struct document_call *)copy;
    struct response response = d->response; /* D is freed with the answer. */

    if (d->size > KEPT_SIZE_MAX) {
        stream(d, done->revision);
    } else {
        sql_copy_end(copy);
        response_send(&response, &copy->call, NULL, done->revision);
    }
}

static void on_ready(struct sql_copy *copy)
{
    struct document_call *d = (struct document_call *)copy;

    d->document->take = measure;
    d->document->data = d;
    /* The daemon's default would end each backup of a large database. The work is linear in its
     * size, and ends when the client leaves. */
    if (http_header_get(copy->call.http, "Lbstate-Timeout-Ms") == NULL) {
        copy->deadline_us = CLOCK_NEVER_US;
    }
    sql_copy_run(copy, &d->document->base, STORE_QUERY, run_measure, on_measured);
}

void document_send(struct api_call *call, const char *name, store_run run,
                   struct store_document *document, size_t size)
{
    struct document_call *d = api_alloc(call, sizeof *d);

    if (d != NULL) {
        *d = (struct document_call){.copy = {.name = name, .ready = on_ready, .is_large = true},
                                    .run = run,
                                    .document = document,
                                    .request_size = size};
        sql_copy_begin(&d->copy, call);
    }
}
