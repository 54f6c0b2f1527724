#include "http/channel.h"

#include "base/clock.h"
#include "base/log.h"
#include "http/frames.h"
#include "http/parse.h"
#include "http/response.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct channel_request {
    struct http_request http; /* First, so that its address is that of the whole. */
    unsigned slot;
};

/* Freed when its connection is closed and the handler has answered all its requests. */
struct http_channel {
    struct queue link; /* In the server's CHANNELS. */
    struct http_server *server;
    struct http_peer peer;
    struct frames frames;
    enum { CHANNEL_OPEN, CHANNEL_CLOSING, CHANNEL_CLOSED } state;
    struct http_parser parser;
    struct channel_request *requests[CHANNEL_SLOTS]; /* NULL: the slot is free. */
    unsigned n_requests;
};

/* -- Ending ---------------------------------------------------------------- */

/* May free CHANNEL, but only after its close callback. */
static void end_if_idle(struct http_channel *channel)
{
    struct http_server *server = channel->server;

    if (channel->n_requests > 0) {
        return;
    }
    if (channel->state == CHANNEL_OPEN && server->stopping) {
        frames_finish(&channel->frames);
    } else if (channel->state == CHANNEL_CLOSED) {
        queue_remove(&channel->link);
        http_parser_close(&channel->parser);
        free(channel);
        http_server_connection_gone(server);
    }
}

static void cancel(struct channel_request *request)
{
    if (request != NULL && request->http.on_gone != NULL) {
        void (*on_gone)(struct http_request *) = request->http.on_gone;

        request->http.on_gone = NULL;
        on_gone(&request->http);
    }
}

static void cut(struct http_channel *channel)
{
    if (channel->state == CHANNEL_OPEN) {
        channel->state = CHANNEL_CLOSING;
        frames_close(&channel->frames);
        for (size_t i = 0; i < CHANNEL_SLOTS; i++) {
            cancel(channel->requests[i]);
        }
    }
}

static void on_ended(struct frames *frames, const struct error *error)
{
    struct http_channel *channel = frames->data;

    log_event(error->code == ERROR_IO ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARNING, "api",
              "Closed the channel of a member", LOG_TEXT("member", channel->peer.name),
              LOG_TEXT("reason", error->message));
    cut(channel);
}

static void on_closed(struct frames *frames)
{
    struct http_channel *channel = frames->data;

    channel->state = CHANNEL_CLOSED;
    end_if_idle(channel);
}

/* ACT may close a channel, but only a close callback lets an open one be freed. */
static void for_each_open(struct http_server *server, void (*act)(struct http_channel *channel))
{
    for (struct queue *link = server->channels.next; link != &server->channels; link = link->next) {
        struct http_channel *channel = queue_object(link, struct http_channel, link);

        if (channel->state == CHANNEL_OPEN) {
            act(channel);
        }
    }
}

void http_channels_stop(struct http_server *server)
{
    assert(server->stopping);
    for_each_open(server, end_if_idle);
}

void http_channels_cut(struct http_server *server)
{
    for_each_open(server, cut);
}

/* -- Responses ------------------------------------------------------------- */

static void send_response(struct http_channel *channel, unsigned slot, unsigned status,
                          const struct http_header *headers, size_t n_headers, const char *body,
                          size_t body_size)
{
    struct buffer *out = frames_begin(&channel->frames, slot);

    if (!http_response_head(out, status, headers, n_headers, body_size, HTTP_KEEP)) {
        log_event(LOG_LEVEL_ERROR, "api", "A header of an answer is malformed",
                  LOG_TEXT("member", channel->peer.name));
        http_response_head(out, 500, NULL, 0, 0, HTTP_KEEP);
    } else if (!http_response_is_bodiless(status)) {
        buffer_append(out, body, body_size);
    }
    frames_end(&channel->frames);
}

void http_channel_respond(struct http_request *http, unsigned status,
                          const struct http_header *headers, size_t n_headers, const char *body,
                          size_t body_size)
{
    struct channel_request *request = (struct channel_request *)http;
    struct http_channel *channel = http->channel;

    assert(channel->requests[request->slot] == request);
    if (channel->state == CHANNEL_OPEN) {
        send_response(channel, request->slot, status, headers, n_headers, body, body_size);
        http_server_count_answer(channel->server, http, status);
    }
    channel->requests[request->slot] = NULL;
    channel->n_requests--;
    arena_close(&http->arena);
    free(request);
    end_if_idle(channel);
}

/* No handler has seen the request. So a 503 has no Retry-After, and the member tries again. */
static void refuse(struct http_request *http, unsigned status, const char *message)
{
    const struct http_header type = {"Content-Type", "text/plain"};

    http_channel_respond(http, status, &type, 1, message, strlen(message));
}

/* -- Requests -------------------------------------------------------------- */

static void take_request(struct http_channel *channel, struct http_request *http,
                         const char *payload, size_t size)
{
    struct http_server *server = channel->server;
    struct http_parser *parser = &channel->parser;
    enum http_parse_result result = HTTP_PARSE_HEADER;
    size_t used = 0;

    while (result == HTTP_PARSE_HEADER && used < size) {
        size_t n = 0;

        result = http_parser_execute(parser, http, payload + used, size - used, &n);
        used += n;
    }
    if (result == HTTP_PARSE_FAILED) {
        refuse(http, parser->status, parser->message);
    } else if (result != HTTP_PARSE_DONE || used < size) {
        refuse(http, 400, "The frame isn't one whole request");
    } else if (strcmp(http->method, "GET") == 0 || strcmp(http->method, "HEAD") == 0) {
        refuse(http, 400, "A channel doesn't carry GET and HEAD");
    } else if (server->stopping) {
        refuse(http, 503, "The server is stopping");
    } else {
        http->received_us = clock_monotonic_us();
        server->options.handler(http, server->options.data);
    }
    http_parser_reset(parser);
}

static void on_frame(struct frames *frames, unsigned slot, const char *payload, size_t size)
{
    struct http_channel *channel = frames->data;
    struct channel_request *request = channel->requests[slot];
    struct error error;

    if (size == 0) {
        cancel(request); /* Its response may be on its way. */
        return;
    }
    if (request != NULL) {
        error_set(&error, ERROR_PROTOCOL, "The member used a slot that isn't free");
        on_ended(frames, &error);
        return;
    }
    request = calloc(1, sizeof *request);
    if (request == NULL) {
        send_response(channel, slot, 503, NULL, 0, NULL, 0);
        return;
    }
    request->slot = slot;
    request->http.peer = channel->peer;
    request->http.channel = channel;
    channel->requests[slot] = request;
    channel->n_requests++;
    take_request(channel, &request->http, payload, size);
}

/* -- Opening --------------------------------------------------------------- */

static const struct frames_side server_side = {
    .first_sent = CHANNEL_GREETING,
    .first_expected = "",
    .size_max = CHANNEL_REQUEST_SIZE_MAX,
    .waits_for_reader = true,
    .received = on_frame,
    .ended = on_ended,
    .closed = on_closed,
};

bool http_channel_is_requested(const struct http_request *request)
{
    const char *protocol =
        request->peer.kind == HTTP_PEER_MEMBER && strcmp(request->method, "OPTIONS") == 0
            ? http_header_get(request, "Upgrade")
            : NULL;

    return protocol != NULL && strcmp(protocol, CHANNEL_PROTOCOL) == 0;
}

/* A member has one channel at a time, so it has given up on the requests of an earlier one. This
 * only frees that channel early: a late attempt can also come to a leader that got no new channel,
 * or on a connection of its own. api/relay/ticket.h keeps those out. */
static void cut_earlier(struct http_server *server, uint64_t member_id)
{
    for (struct queue *link = server->channels.next; link != &server->channels; link = link->next) {
        struct http_channel *channel = queue_object(link, struct http_channel, link);

        if (channel->state == CHANNEL_OPEN && channel->peer.member_id == member_id) {
            cut(channel);
        }
    }
}

void http_channel_open(struct http_server *server, struct http_request *request)
{
    struct http_channel *channel = calloc(1, sizeof *channel);
    const struct http_peer peer = request->peer;
    struct buffer input;
    struct error error;
    int fd;

    request->is_routine = true;
    if (channel == NULL || http_take_socket(request, &fd, &input, &error) != ERROR_NONE) {
        free(channel);
        http_respond(request, 503, NULL, 0, NULL, 0); /* The member uses plain connections. */
        return;
    }
    cut_earlier(server, peer.member_id);
    channel->server = server;
    channel->peer = peer;
    http_parser_init(&channel->parser, &server->options.limits);
    queue_push(&server->channels, &channel->link);
    frames_open(&channel->frames, server->options.loop, fd, &server_side, channel);
    if (input.size > 0) {
        error_set(&error, ERROR_PROTOCOL, "The member didn't wait for the greeting");
        on_ended(&channel->frames, &error);
    }
    buffer_close(&input);
}
