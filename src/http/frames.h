/* frames.h - a channel: one connection between two members that carries many requests at a time.
 *
 * The client sends CHANNEL_REQUEST, and the server answers CHANNEL_GREETING. Then both send frames:
 * the size of the payload and a slot, each as 4 bytes with the most significant first, and the
 * payload. A payload is a whole HTTP/1.1 request, or the response to the request in that slot. An
 * empty one cancels the request. A slot is free again after the response, which a canceled request
 * gets, too. channel.c is the server's side, and peer_channel.c the client's.
 *
 * All frames of one turn of the loop are sent with one write, and so in few TLS records. */
#ifndef LBSTATE_HTTP_FRAMES_H
#define LBSTATE_HTTP_FRAMES_H

#include "base/buffer.h"
#include "base/error.h"

#include <uv.h>

#define CHANNEL_PROTOCOL "lbstate-channel/1"
#define CHANNEL_UPGRADE  "Connection: Upgrade\r\nUpgrade: " CHANNEL_PROTOCOL "\r\n\r\n"
#define CHANNEL_REQUEST  "OPTIONS /internal HTTP/1.1\r\nHost: lbstate\r\n" CHANNEL_UPGRADE
#define CHANNEL_GREETING "HTTP/1.1 101 Switching Protocols\r\n" CHANNEL_UPGRADE

#define CHANNEL_SLOTS            256
#define CHANNEL_REQUEST_SIZE_MAX (64 * 1024) /* Bytes of head and body. */

struct frames;

/* The callbacks may call every function below. None but CLOSED is called after frames_close(). */
struct frames_side {
    const char *first_sent;     /* Sent before the frames. */
    const char *first_expected; /* Received before the frames; may be "". */
    size_t size_max;            /* Of a payload that is received. */
    /* Receives nothing while much is unsent. Only one side may wait like this. */
    bool waits_for_reader;

    /* FIRST_EXPECTED has arrived. Not called if that is "". */
    void (*opened)(struct frames *frames);
    /* SLOT is below CHANNEL_SLOTS. PAYLOAD is valid during the call. */
    void (*received)(struct frames *frames, unsigned slot, const char *payload, size_t size);
    /* The connection is of no more use, and must be closed. ERROR_IO: it has ended, also after
     * frames_finish(). ERROR_PROTOCOL: the other side sent something else. ERROR_NO_MEMORY. */
    void (*ended)(struct frames *frames, const struct error *error);
    /* FRAMES may be freed. */
    void (*closed)(struct frames *frames);
};

struct frames {
    void *data; /* For the owner. */

    /* Private. */
    const struct frames_side *side;
    const char *expected; /* The part of FIRST_EXPECTED that hasn't arrived. */
    uv_pipe_t pipe;
    uv_idle_t next_turn;
    uv_write_t write;
    unsigned n_handles;
    struct buffer in;
    struct buffer out;     /* Waits for the next write. */
    struct buffer writing; /* Empty: no write is in progress. */
    size_t frame_start;    /* In OUT. */
    int open_status;       /* An error of libuv, which the next turn reports. */
    bool is_reading;
    bool is_finishing;
    bool is_closed;
};

/* Takes over the stream socket FD. SIDE is borrowed. A failure is reported later, by ENDED. */
void frames_open(struct frames *frames, uv_loop_t *loop, int fd, const struct frames_side *side,
                 void *data);

/* Begins a frame. The caller appends the payload to the returned buffer, and calls frames_end().
 * Neither calls a callback. */
struct buffer *frames_begin(struct frames *frames, unsigned slot);
void frames_end(struct frames *frames);

/* Receives no more, and calls ENDED when all frames are sent. */
void frames_finish(struct frames *frames);

/* Closes the socket at once. May be called again. */
void frames_close(struct frames *frames);

#endif
