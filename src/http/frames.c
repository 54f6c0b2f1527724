#include "http/frames.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#define READ_SIZE (64 * 1024)

/* An empty buffer keeps so much memory. With more unsent bytes, a side may wait for its reader. */
#define BUFFER_SIZE_USUAL ((size_t)256 * 1024)

/* In network byte order. */
struct header {
    uint32_t size;
    uint32_t slot;
};

static void fail(struct frames *frames, enum error_code code, const char *message)
{
    struct error error;

    error_set(&error, code, "%s", message);
    frames->side->ended(frames, &error);
    assert(frames->is_closed);
}

static void fail_uv(struct frames *frames, const char *what, int status)
{
    struct error error;

    error_errno(&error, ERROR_IO, -status, "%s", what);
    fail(frames, ERROR_IO, error.message);
}

static void drop_start(struct buffer *buffer, size_t size)
{
    buffer_consume(buffer, size);
    if (buffer->size == 0 && buffer->capacity > BUFFER_SIZE_USUAL) {
        buffer_close(buffer);
    }
}

/* -- Receiving ------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buf)
{
    struct frames *frames = handle->data;

    (void)suggested;
    ret_buf->base = buffer_reserve(&frames->in, READ_SIZE);
    ret_buf->len = ret_buf->base == NULL ? 0 : READ_SIZE;
}

/* These two return the number of bytes that they have used. */

static size_t take_expected(struct frames *frames, const char *data, size_t size)
{
    size_t n = strnlen(frames->expected, size);

    if (memcmp(data, frames->expected, n) != 0) {
        fail(frames, ERROR_PROTOCOL, "The member doesn't open a channel");
        return 0;
    }
    frames->expected += n;
    if (frames->expected[0] == '\0') {
        frames->side->opened(frames);
    }
    return n;
}

static size_t take_frame(struct frames *frames, const char *data, size_t size)
{
    struct header header;

    if (size < sizeof header) {
        return 0;
    }
    memcpy(&header, data, sizeof header);
    header = (struct header){.size = ntohl(header.size), .slot = ntohl(header.slot)};
    if (header.size > frames->side->size_max || header.slot >= CHANNEL_SLOTS) {
        fail(frames, ERROR_PROTOCOL, "The member sent an invalid frame");
        return 0;
    }
    if (size - sizeof header < header.size) {
        return 0;
    }
    frames->side->received(frames, header.slot, data + sizeof header, header.size);
    return sizeof header + header.size;
}

static void take_input(struct frames *frames)
{
    struct buffer *in = &frames->in;
    size_t used = 0;
    size_t n = 1;

    while (n > 0 && used < in->size && !frames->is_closed && !frames->is_finishing) {
        n = frames->expected[0] != '\0' ? take_expected(frames, in->data + used, in->size - used)
                                        : take_frame(frames, in->data + used, in->size - used);
        used += n;
    }
    if (used > 0) {
        drop_start(in, used);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct frames *frames = stream->data;

    (void)buf;
    if (n > 0) {
        frames->in.size += (size_t)n;
        take_input(frames);
    } else if (n == UV_EOF) {
        fail(frames, ERROR_IO, "The member closed the connection without an answer");
    } else if (n == UV_ENOBUFS) {
        fail(frames, ERROR_NO_MEMORY, "Out of memory");
    } else if (n < 0) {
        fail_uv(frames, "Failed receiving from the member", (int)n);
    }
}

static int update_reading(struct frames *frames)
{
    uv_stream_t *stream = (uv_stream_t *)&frames->pipe;
    bool must_wait = frames->side->waits_for_reader && frames->out.size > BUFFER_SIZE_USUAL;
    bool reads = !must_wait && !frames->is_finishing;

    if (reads == frames->is_reading) {
        return 0;
    }
    frames->is_reading = reads;
    return reads ? uv_read_start(stream, on_alloc, on_read) : uv_read_stop(stream);
}

/* -- Sending --------------------------------------------------------------- */

static void advance(struct frames *frames);

static void on_written(uv_write_t *write, int status)
{
    struct frames *frames = write->data;

    /* After a failure there may still be frames to read. The last read reports the end. */
    (void)status;
    drop_start(&frames->writing, frames->writing.size);
    if (!frames->is_closed) {
        advance(frames);
    }
}

static int start_write(struct frames *frames)
{
    const struct buffer empty = frames->writing;
    uv_buf_t part = {.base = frames->out.data, .len = frames->out.size};

    frames->writing = frames->out;
    frames->out = empty;
    frames->write.data = frames;
    return uv_write(&frames->write, (uv_stream_t *)&frames->pipe, &part, 1, on_written);
}

static void advance(struct frames *frames)
{
    int rv = frames->open_status;

    if (buffer_failed(&frames->out)) {
        fail(frames, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    if (rv == 0 && frames->writing.size == 0 && frames->out.size > 0) {
        rv = start_write(frames);
    }
    if (rv == 0) {
        rv = update_reading(frames);
    }
    if (rv != 0) {
        fail_uv(frames, "Failed using a connection to a member", rv);
    } else if (frames->is_finishing && frames->writing.size == 0) {
        fail(frames, ERROR_IO, "The connection has ended");
    }
}

static void on_next_turn(uv_idle_t *idle)
{
    uv_idle_stop(idle);
    advance(idle->data);
}

static void advance_soon(struct frames *frames)
{
    assert(!frames->is_closed);
    uv_idle_start(&frames->next_turn, on_next_turn);
}

struct buffer *frames_begin(struct frames *frames, unsigned slot)
{
    const struct header header = {.slot = htonl(slot)};

    assert(slot < CHANNEL_SLOTS);
    frames->frame_start = frames->out.size;
    buffer_append(&frames->out, &header, sizeof header);
    return &frames->out;
}

void frames_end(struct frames *frames)
{
    struct buffer *out = &frames->out;

    if (!buffer_failed(out)) {
        uint32_t size = htonl((uint32_t)(out->size - frames->frame_start - sizeof(struct header)));

        memcpy(out->data + frames->frame_start, &size, sizeof size);
    }
    advance_soon(frames);
}

/* -- Beginning and end ----------------------------------------------------- */

void frames_open(struct frames *frames, uv_loop_t *loop, int fd, const struct frames_side *side,
                 void *data)
{
    *frames = (struct frames){
        .data = data, .side = side, .expected = side->first_expected, .n_handles = 2};
    uv_pipe_init(loop, &frames->pipe, 0);
    uv_idle_init(loop, &frames->next_turn);
    frames->pipe.data = frames;
    frames->next_turn.data = frames;
    frames->open_status = uv_pipe_open(&frames->pipe, fd);
    if (frames->open_status != 0) {
        close(fd);
    }
    buffer_append_string(&frames->out, side->first_sent);
    advance_soon(frames);
}

void frames_finish(struct frames *frames)
{
    frames->is_finishing = true;
    advance_soon(frames);
}

static void on_closed(uv_handle_t *handle)
{
    struct frames *frames = handle->data;

    if (--frames->n_handles == 0) {
        buffer_close(&frames->in);
        buffer_close(&frames->out);
        buffer_close(&frames->writing);
        frames->side->closed(frames);
    }
}

void frames_close(struct frames *frames)
{
    if (!frames->is_closed) {
        frames->is_closed = true;
        uv_close((uv_handle_t *)&frames->pipe, on_closed);
        uv_close((uv_handle_t *)&frames->next_turn, on_closed);
    }
}
