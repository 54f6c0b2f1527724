/* peer_channel.c - the client's side of a channel (frames.h). */
#include "http/frames.h"
#include "http/peers_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* An upper bound of the bytes that a head has beyond its method, target and fields. */
#define HEAD_FRAMING_SIZE 128

struct peer_channel {
    struct peer_member *member;
    struct frames frames;
    bool is_open;                                 /* The member has sent its greeting. */
    struct peer_request *requests[CHANNEL_SLOTS]; /* NULL: the slot is free, or was canceled. */
    bool is_busy[CHANNEL_SLOTS];                  /* The slot waits for a response. */
    unsigned n_busy;
    unsigned last_slot;
};

bool peer_channel_can_carry(const struct peer_request *request)
{
    size_t size = HEAD_FRAMING_SIZE + strlen(request->method) + strlen(request->target);

    for (size_t i = 0; i < request->n_headers; i++) {
        size += strlen(request->headers[i].name) + strlen(request->headers[i].value) + 4;
    }
    return size + request->body_size <= CHANNEL_REQUEST_SIZE_MAX &&
           strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0;
}

bool peer_channel_has_room(const struct peer_channel *channel)
{
    return channel->is_open && channel->n_busy < CHANNEL_SLOTS;
}

int peer_channel_send(struct peer_channel *channel, struct peer_request *request,
                      struct error *error)
{
    unsigned slot = channel->last_slot;
    struct buffer *out;
    int rv = peer_request_check(request, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    assert(peer_channel_has_room(channel));
    do {
        slot = (slot + 1) % CHANNEL_SLOTS;
    } while (channel->is_busy[slot]);
    channel->last_slot = slot;
    channel->is_busy[slot] = true;
    channel->n_busy++;
    channel->requests[slot] = request;
    request->channel = channel;
    request->slot = slot;
    request->sent = true;
    out = frames_begin(&channel->frames, slot);
    peer_request_write_head(request, out);
    buffer_append(out, request->body, request->body_size);
    frames_end(&channel->frames);
    return ERROR_NONE;
}

static void detach(struct peer_request *request)
{
    assert(request->channel->requests[request->slot] == request);
    request->channel->requests[request->slot] = NULL;
    request->channel = NULL;
}

void peer_channel_cancel(struct peer_request *request)
{
    frames_begin(&request->channel->frames, request->slot);
    frames_end(&request->channel->frames);
    detach(request);
}

static int read_response(struct peer_request *request, const char *payload, size_t size,
                         struct error *error)
{
    struct peer_response response = {0};
    size_t used = 0;
    int rv;

    peer_response_begin(&response, request);
    rv = peer_response_feed(&response, payload, size, &used, error);
    if (rv == ERROR_NONE && (!response.complete || used < size)) {
        rv = error_set(error, ERROR_PROTOCOL, "The frame isn't one whole answer");
    }
    peer_response_close(&response);
    return rv;
}

static void on_ended(struct frames *frames, const struct error *error)
{
    struct peer_channel *channel = frames->data;

    peers_channel_broken(channel->member, error,
                         !channel->is_open && error->code == ERROR_PROTOCOL);
}

static void on_frame(struct frames *frames, unsigned slot, const char *payload, size_t size)
{
    struct peer_channel *channel = frames->data;
    struct peer_request *request = channel->requests[slot];
    struct error error;
    int rv = ERROR_NONE;

    if (!channel->is_busy[slot]) {
        error_set(&error, ERROR_PROTOCOL, "The member sent unexpected data");
        on_ended(frames, &error);
        return;
    }
    channel->is_busy[slot] = false;
    channel->n_busy--;
    if (request != NULL) {
        detach(request);
        rv = read_response(request, payload, size, &error);
    }
    peers_channel_ready(channel->member, request, rv == ERROR_NONE ? NULL : &error);
}

static void on_opened(struct frames *frames)
{
    struct peer_channel *channel = frames->data;

    channel->is_open = true;
    peers_channel_ready(channel->member, NULL, NULL);
}

static void on_closed(struct frames *frames)
{
    struct peer_channel *channel = frames->data;
    struct peers *peers = channel->member->peers;

    free(channel);
    peers_handle_closed(peers);
}

static const struct frames_side client_side = {
    .first_sent = CHANNEL_REQUEST,
    .first_expected = CHANNEL_GREETING,
    .size_max = PEER_HEADER_SIZE_MAX + PEER_RESPONSE_SIZE_MAX,
    .opened = on_opened,
    .received = on_frame,
    .ended = on_ended,
    .closed = on_closed,
};

int peer_channel_open(struct peer_member *member, struct error *error)
{
    struct peers *peers = member->peers;
    struct peer_channel *channel = calloc(1, sizeof *channel);
    int rv;
    int fd;

    assert(member->channel == NULL);
    if (channel == NULL) {
        return error_no_memory(error);
    }
    rv = peers->options.connect(peers->options.data, member->id, &fd, error);
    if (rv != ERROR_NONE) {
        free(channel);
        return rv;
    }
    channel->member = member;
    frames_open(&channel->frames, peers->options.loop, fd, &client_side, channel);
    peers->n_handles++;
    member->channel = channel;
    return ERROR_NONE;
}

void peer_channel_close(struct peer_channel *channel)
{
    for (size_t i = 0; i < CHANNEL_SLOTS; i++) {
        if (channel->requests[i] != NULL) {
            detach(channel->requests[i]);
        }
    }
    channel->member->channel = NULL;
    frames_close(&channel->frames);
}
