/* load_etcd.c - etcd's API v3: gRPC, which is protocol buffers in HTTP/2.
 *
 * Speaks just as much of HTTP/2 as one request at a time takes. Heads of answers are not read:
 * gRPC sends a message only with a success. */
#include "bench/load.h"
#include "bench/record.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define FRAME_HEAD   9
#define MESSAGE_HEAD 5         /* gRPC's: whether it is compressed, and its size. */
#define WINDOW       (1 << 30) /* Bytes that etcd may send before it is told to go on. */
#define ANSWER_START 80 /* Bytes that are kept of an answer: more than its first field has. */

enum frame_type {
    FRAME_DATA = 0,
    FRAME_HEADERS = 1,
    FRAME_RESET = 3,
    FRAME_SETTINGS = 4,
    FRAME_PING = 6,
    FRAME_GO_AWAY = 7,
    FRAME_WINDOW_UPDATE = 8,
};

enum {
    FLAG_END_STREAM = 1, /* Of DATA and HEADERS. */
    FLAG_ACK = 1,        /* Of SETTINGS and PING. */
    FLAG_END_HEADERS = 4,
};

struct state {
    uint32_t stream; /* Of the request that is under way; 0 before the first one. */
    size_t received; /* Since etcd was told to go on. */
    size_t answer_size;
    unsigned char answer[ANSWER_START];
};

static void write_u32(struct buffer *out, uint32_t value)
{
    const unsigned char bytes[] = {(unsigned char)(value >> 24), (unsigned char)(value >> 16),
                                   (unsigned char)(value >> 8), (unsigned char)value};

    buffer_append(out, bytes, sizeof bytes);
}

static uint32_t read_u32(const unsigned char *bytes)
{
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
}

static void write_frame_head(struct buffer *out, size_t size, enum frame_type type, int flags,
                             uint32_t stream)
{
    write_u32(out, (uint32_t)size << 8 | type);
    buffer_append_char(out, (char)flags);
    write_u32(out, stream);
}

static void write_window(struct buffer *out, size_t size)
{
    write_frame_head(out, 4, FRAME_WINDOW_UPDATE, 0, 0);
    write_u32(out, (uint32_t)size);
}

static void greet(struct buffer *out)
{
    buffer_append_string(out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    write_frame_head(out, 6, FRAME_SETTINGS, 0, 0);
    buffer_append(out, "\0\4", 2); /* SETTINGS_INITIAL_WINDOW_SIZE, for each stream. */
    write_u32(out, WINDOW);
    write_window(out, WINDOW);
}

/* HPACK without compression; the numbers are those of its static table. */
static void write_head(struct buffer *out, uint32_t stream, const char *path)
{
    static const char start[] = "\x83"       /* :method POST */
                                "\x86"       /* :scheme http */
                                "\x01\x04"   /* :authority */
                                "etcd\x04";  /* :path */
    static const char end[] = "\x0f\x10\x10" /* content-type */
                              "application/grpc\x00\x02te\x08trailers";
    size_t path_size = strlen(path);

    write_frame_head(out, sizeof start - 1 + 1 + path_size + sizeof end - 1, FRAME_HEADERS,
                     FLAG_END_HEADERS, stream);
    buffer_append(out, start, sizeof start - 1);
    buffer_append_char(out, (char)path_size);
    buffer_append(out, path, path_size);
    buffer_append(out, end, sizeof end - 1);
}

static void write_message(struct buffer *out, uint32_t stream, const struct buffer *message)
{
    write_frame_head(out, MESSAGE_HEAD + message->size, FRAME_DATA, FLAG_END_STREAM, stream);
    buffer_append_char(out, 0);
    write_u32(out, (uint32_t)message->size);
    buffer_append(out, message->data, message->size);
}

static void write_varint(struct buffer *out, size_t value)
{
    for (; value >= 128; value >>= 7) {
        buffer_append_char(out, (char)(value | 128));
    }
    buffer_append_char(out, (char)value);
}

static void write_number(struct buffer *out, unsigned field, size_t value)
{
    write_varint(out, field << 3);
    write_varint(out, value);
}

static void write_bytes(struct buffer *out, unsigned field, const char *data, size_t size)
{
    write_varint(out, field << 3 | 2);
    write_varint(out, size);
    buffer_append(out, data, size);
}

/* Puts the record if there is none with its key, or if there is one. */
static void write_transaction(struct buffer *out, const char *key, const struct request *request)
{
    struct buffer record = {0};
    struct buffer compare = {0};
    struct buffer put = {0};
    struct buffer operation = {0};

    write_number(&compare, 1, request->operation == OPERATION_CREATE ? 0 : 1); /* EQUAL, GREATER */
    write_number(&compare, 2, 1);                                              /* CREATE */
    write_bytes(&compare, 3, key, strlen(key));
    write_number(&compare, 5, 0); /* create_revision */

    record_write(&record, request->number, request->version);
    write_bytes(&put, 1, key, strlen(key));
    write_bytes(&put, 2, record.data, record.size);
    write_bytes(&operation, 2, put.data, put.size); /* request_put */

    write_bytes(out, 1, compare.data, compare.size);
    write_bytes(out, 2, operation.data, operation.size); /* success */

    buffer_close(&operation);
    buffer_close(&put);
    buffer_close(&compare);
    buffer_close(&record);
}

static void write_range(struct buffer *out, const char *key, const struct request *request)
{
    if (request->operation == OPERATION_LIST) {
        const char *set = record_set(request->number);

        write_bytes(out, 1, set, strlen(set));
        write_bytes(out, 2, "basf", 4); /* The end: the first key behind those of "base". */
    } else {
        write_bytes(out, 1, key, strlen(key));
    }
    write_number(out, 7, request->operation == OPERATION_GET_LOCAL); /* serializable */
}

static void ask(struct connection *connection, const struct request *request)
{
    bool writes = request->operation == OPERATION_CREATE || request->operation == OPERATION_UPDATE;
    struct state *state = connection->state;
    struct buffer *out = &connection->out;
    struct buffer message = {0};
    char address[RECORD_ADDRESS_SIZE];
    char key[RECORD_ADDRESS_SIZE + 8];

    if (state->stream == 0) {
        greet(out);
        state->stream = 1;
    } else {
        state->stream += 2;
    }
    state->answer_size = 0;

    record_address(request->number, address);
    snprintf(key, sizeof key, "%s/%s", record_set(request->number), address);
    if (writes) {
        write_transaction(&message, key, request);
    } else {
        write_range(&message, key, request);
    }
    write_head(out, state->stream, writes ? "/etcdserverpb.KV/Txn" : "/etcdserverpb.KV/Range");
    write_message(out, state->stream, &message);
    buffer_close(&message);
}

static void take_data(struct connection *connection, const unsigned char *data, size_t size)
{
    struct state *state = connection->state;

    if (state->answer_size < ANSWER_START) {
        size_t room = ANSWER_START - state->answer_size;

        memcpy(state->answer + state->answer_size, data, size < room ? size : room);
    }
    state->answer_size += size;
    state->received += size;
    if (state->received >= WINDOW / 2) {
        write_window(&connection->out, state->received);
        state->received = 0;
    }
}

/* Each answer begins with a header, its field 1. Field 2 follows if the comparison held, or if
 * there are records. */
static bool is_good(const struct state *state, enum operation operation)
{
    const unsigned char *header = state->answer + MESSAGE_HEAD;
    size_t next = MESSAGE_HEAD + 2 + (size_t)header[1];

    return state->answer_size > MESSAGE_HEAD + 2 && header[0] == (1 << 3 | 2) &&
           next < ANSWER_START && next < state->answer_size && state->answer[next] >> 3 == 2 &&
           (operation != OPERATION_LIST || state->answer_size >= RECORD_LISTED * RECORD_SIZE_MIN);
}

/* Consumes the whole frames. Returns true if the stream has ended. */
static bool read_frames(struct connection *connection)
{
    struct state *state = connection->state;
    const unsigned char *frame = (const unsigned char *)connection->in.data;
    size_t left = connection->in.size;
    bool ended = false;

    while (!ended && left >= FRAME_HEAD) {
        size_t size = read_u32(frame) >> 8;
        enum frame_type type = frame[3];
        int flags = frame[4];
        uint32_t stream = read_u32(frame + 5);
        const unsigned char *payload = frame + FRAME_HEAD;

        if (left < FRAME_HEAD + size) {
            break;
        }
        if (type == FRAME_DATA) {
            take_data(connection, payload, size);
        } else if (type == FRAME_SETTINGS && (flags & FLAG_ACK) == 0) {
            write_frame_head(&connection->out, 0, FRAME_SETTINGS, FLAG_ACK, 0);
        } else if (type == FRAME_PING && (flags & FLAG_ACK) == 0) {
            write_frame_head(&connection->out, size, FRAME_PING, FLAG_ACK, 0);
            buffer_append(&connection->out, payload, size);
        }
        ended = type == FRAME_GO_AWAY ||
                (stream == state->stream &&
                 (type == FRAME_RESET || ((type == FRAME_DATA || type == FRAME_HEADERS) &&
                                          (flags & FLAG_END_STREAM) != 0)));
        frame += FRAME_HEAD + size;
        left -= FRAME_HEAD + size;
    }
    buffer_consume(&connection->in, connection->in.size - left);
    return ended;
}

static enum answer read_answer(struct connection *connection, const struct request *request,
                               char problem[PROBLEM_SIZE])
{
    const struct state *state = connection->state;

    if (!read_frames(connection)) {
        return ANSWER_PARTIAL;
    }
    if (!is_good(state, request->operation)) {
        snprintf(problem, PROBLEM_SIZE, "%s",
                 state->answer_size == 0 ? "etcd refused the request; its log may say why"
                                         : "etcd found no record, or one where none should be");
        return ANSWER_BAD;
    }
    return ANSWER_GOOD;
}

const struct protocol protocol_etcd = {
    .name = "etcd",
    .state_size = sizeof(struct state),
    .ask = ask,
    .read = read_answer,
};
