#include "traffic/probes/streams.h"

#include "base/buffer.h"
#include "base/free_on_close.h"
#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/probes/wire.h"

#include <assert.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/param.h>

/* All backends answer from the listen address to the same few ports, so a stream is identified by
 * the high 16 bits of its sequence numbers. SENT_MAX and START_MASK keep those bits constant. */
#define NUMBER_SHIFT 16
#define SENT_MAX     0x8000U
#define START_MASK   (~(uint32_t)0xc000)

#define RECEIVED_MAX 65536 /* The most received bytes that are buffered for the reader. */

#define SILENCE_MS 3000 /* The wait for a backend's MAC address, as in the kernel's sockets. */

/* The first and longest waits before retrying a MAC lookup or a segment. Each wait doubles. */
#define RESOLVE_MS     2
#define RESOLVE_MAX_MS 128
#define REPEAT_MS      500
#define REPEAT_MAX_MS  4000

/* The addresses and ports of a connection. The struct has no padding, since it is a key. */
struct ends {
    struct ip listen;
    struct probe_target backend;
    uint32_t local_port;
};

struct stream {
    uv_timer_t timer;
    struct streams *streams;
    struct wire *wire;
    struct hash_entry in_numbers;
    struct hash_entry in_ends;
    struct queue in_port;
    uint32_t number;
    struct ends ends;
    struct ip source;
    uint32_t interface;
    struct mac mac;
    bool has_mac;
    void (*on_ready)(void *data);
    void *data;

    int result;
    bool has_ended; /* The backend has sent all its data. */
    bool is_reset;
    bool owes_ack; /* The handshake's last ACK is unsent. It goes with the first data, if any. */
    bool is_reminded;
    bool may_hurry; /* reset_former() may still repeat the SYN once, ahead of the timer. */
    uint64_t opened_ms;
    uint32_t wait_ms;
    uint32_t start;          /* The sequence number of the SYN. */
    uint32_t unacknowledged; /* The sequence number of the first byte of SENT. */
    uint32_t expected;       /* The backend's next sequence number. */
    struct buffer sent;
    struct buffer received;
};

void streams_take(struct streams *streams)
{
    if (streams->n_users++ == 0) {
        for (size_t i = 0; i < STREAMS_PORT_QUEUES; i++) {
            queue_init(&streams->by_port[i]);
        }
    }
}

void streams_release(struct streams *streams)
{
    if (--streams->n_users == 0) {
        assert(streams->by_number.n_entries == 0);
        wire_close(streams->wires[0]);
        wire_close(streams->wires[1]);
        route_lookup_close(streams->route_lookup);
        hash_table_close(&streams->by_number);
        hash_table_close(&streams->by_ends);
        *streams = (struct streams){.loop = streams->loop};
    }
}

struct hop streams_find_hop(struct streams *streams, const struct ip *address)
{
    struct error error;

    if (streams->route_lookup == NULL &&
        route_lookup_open(&streams->route_lookup, &error) != ERROR_NONE) {
        return (struct hop){.kind = HOP_UNKNOWN};
    }
    route_lookup_refresh(streams->route_lookup);
    return route_lookup_find(streams->route_lookup, address);
}

static uint32_t next_sequence(const struct stream *stream)
{
    return stream->unacknowledged + (uint32_t)stream->sent.size;
}

static void send_segment(struct stream *stream, uint8_t flags, uint32_t sequence, const char *data,
                         size_t size)
{
    const struct tcp_segment segment = {
        .from = {stream->source, stream->ends.local_port},
        .to = {stream->ends.listen, stream->ends.backend.port},
        .sequence = sequence,
        .acknowledged = (flags & TH_ACK) != 0 ? stream->expected : 0,
        .flags = flags,
        .data = data,
        .size = size,
        .hops = RULESET_PROBE_HOPS,
    };

    stream->owes_ack = false;
    wire_send(stream->wire, stream->interface, &stream->mac, &segment);
}

static void send_flags(struct stream *stream, uint8_t flags)
{
    send_segment(stream, flags, next_sequence(stream), NULL, 0);
}

static void send_data(struct stream *stream, size_t first)
{
    for (size_t at = first; at < stream->sent.size; at += TCP_SEGMENT_DATA_MAX) {
        send_segment(stream, TH_ACK | TH_PUSH, stream->unacknowledged + (uint32_t)at,
                     stream->sent.data + at, MIN(stream->sent.size - at, TCP_SEGMENT_DATA_MAX));
    }
}

static void on_timer(uv_timer_t *timer);

static void wait_again(struct stream *stream, uint32_t first_ms, uint32_t max_ms)
{
    stream->wait_ms = MIN(MAX(2 * stream->wait_ms, first_ms), max_ms);
    uv_timer_start(&stream->timer, on_timer, stream->is_reminded ? 0 : stream->wait_ms, 0);
}

/* Sends the SYN, or waits for the backend's MAC address, which is read anew as it may change. */
static void send_syn(struct stream *stream)
{
    if (route_lookup_find_neighbour(stream->streams->route_lookup, stream->interface,
                                    &stream->ends.backend.address, stream->mac.bytes)) {
        stream->has_mac = true;
        stream->may_hurry = true;
        send_segment(stream, TH_SYN, stream->start, NULL, 0);
        wait_again(stream, REPEAT_MS, REPEAT_MAX_MS);
    } else if (uv_now(stream->timer.loop) - stream->opened_ms >= SILENCE_MS) {
        stream->result = EHOSTUNREACH;
    } else {
        wait_again(stream, RESOLVE_MS, RESOLVE_MAX_MS);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct stream *stream = timer->data;
    bool has_news = stream->is_reminded;

    stream->is_reminded = false;
    if (stream->result == EINPROGRESS) {
        send_syn(stream);
        has_news = stream->result != EINPROGRESS;
    } else if (stream->sent.size > 0 && !stream->is_reset) {
        send_data(stream, has_news ? stream->sent.size : 0);
        wait_again(stream, REPEAT_MS, REPEAT_MAX_MS);
    }
    if (has_news) {
        stream->on_ready(stream->data);
    }
}

/* The next three functions return true if the owner's ON_READY must be called. */

static bool hear_handshake(struct stream *stream, const struct tcp_segment *segment)
{
    if ((segment->flags & TH_RST) != 0) {
        stream->result = ECONNREFUSED;
    } else if ((segment->flags & TH_SYN) != 0) {
        stream->result = 0;
        stream->expected = segment->sequence + 1;
        stream->owes_ack = true;
    }
    return stream->result != EINPROGRESS;
}

/* Accepts a reset only with the expected sequence number. A reset that has overtaken data gets an
 * ACK, which the backend answers with a reset that fits (RFC 9293, 3.10.7.4). */
static bool hear_reset(struct stream *stream, const struct tcp_segment *segment)
{
    stream->is_reset = segment->sequence == stream->expected;
    if (!stream->is_reset && segment->sequence - stream->expected < TCP_SEGMENT_WINDOW) {
        send_flags(stream, TH_ACK);
    }
    return stream->is_reset;
}

static bool hear_data(struct stream *stream, const struct tcp_segment *segment)
{
    uint32_t n_known = stream->expected - segment->sequence;
    uint32_t n_acknowledged = segment->acknowledged - stream->unacknowledged;
    bool is_last = (segment->flags & TH_FIN) != 0;
    bool is_taken = (segment->flags & TH_SYN) == 0 && !stream->has_ended &&
                    n_known < segment->size + is_last && stream->received.size < RECEIVED_MAX;

    if ((segment->flags & TH_RST) != 0) {
        return hear_reset(stream, segment);
    }
    if (n_acknowledged > 0 && n_acknowledged <= stream->sent.size) {
        buffer_consume(&stream->sent, n_acknowledged);
        stream->unacknowledged = segment->acknowledged;
    }
    if (is_taken) {
        xbuffer_append(&stream->received, segment->data + n_known, segment->size - n_known);
        stream->expected += (uint32_t)segment->size - n_known + is_last;
        stream->has_ended = is_last;
    }
    if (segment->size > 0 || (segment->flags & (TH_SYN | TH_FIN)) != 0) {
        send_flags(stream, TH_ACK);
    }
    return is_taken;
}

static struct stream *find_by_number(const struct streams *streams, uint32_t number)
{
    return hash_table_object(hash_table_find(&streams->by_number, &number, sizeof number),
                             struct stream, in_numbers);
}

static struct queue *queue_of_port(struct streams *streams, uint32_t local_port)
{
    return &streams->by_port[local_port % STREAMS_PORT_QUEUES];
}

/* True: SEGMENT has STREAM's addresses and ports. Streams to other backends may have them, too. */
static bool has_same_ends(const struct stream *stream, const struct tcp_segment *segment)
{
    return segment->to.port == stream->ends.local_port &&
           segment->from.port == stream->ends.backend.port &&
           ip_compare(&segment->from.address, &stream->ends.listen) == 0 &&
           ip_compare(&segment->to.address, &stream->source) == 0;
}

static bool belongs_to(const struct stream *stream, const struct tcp_segment *segment)
{
    return (segment->flags & TH_ACK) != 0 && has_same_ends(stream, segment) &&
           segment->acknowledged - (stream->start + 1) < next_sequence(stream) - stream->start;
}

/* The backend has answered STREAM's SYN with an ACK for an earlier connection from the same port.
 * Resets that connection, so that a new SYN is accepted (RFC 9293, 3.10.7.3). */
static void reset_former(struct stream *stream, const struct tcp_segment *segment)
{
    send_segment(stream, TH_RST, segment->acknowledged, NULL, 0);
    if (stream->may_hurry) {
        stream->may_hurry = false;
        send_segment(stream, TH_SYN, stream->start, NULL, 0);
    }
}

/* Handles a segment whose acknowledgement identifies no stream. The packet socket also gets
 * forwarded packets, so a segment without the addresses and ports of a stream gets no answer. */
static void hear_stray(struct streams *streams, const struct tcp_segment *segment)
{
    struct queue *all = queue_of_port(streams, segment->to.port);

    QUEUE_FOR_EACH(struct stream, stream, all, in_port) {
        if (!has_same_ends(stream, segment)) {
            continue;
        }
        if (stream->result == EINPROGRESS && stream->has_mac &&
            (segment->flags & (TH_ACK | TH_RST)) == TH_ACK) {
            reset_former(stream, segment);
        } else if (stream->result == 0 && !stream->is_reset && (segment->flags & TH_RST) != 0 &&
                   hear_reset(stream, segment)) {
            stream->on_ready(stream->data);
            return;
        }
    }
}

static void on_segment(void *data, const struct tcp_segment *segment)
{
    struct stream *stream = find_by_number(data, segment->acknowledged >> NUMBER_SHIFT);

    if (stream == NULL || !belongs_to(stream, segment)) {
        hear_stray(data, segment);
    } else if (stream->result == EINPROGRESS
                   ? hear_handshake(stream, segment)
                   : stream->result == 0 && !stream->is_reset && hear_data(stream, segment)) {
        stream->on_ready(stream->data);
    }
}

/* Chooses a free source port. False: all are in use. The choice is random, as a fixed order could
 * give a target the same port each time, and a firewall might take a probe for the previous one. */
static bool choose_port(struct stream *stream)
{
    for (unsigned i = 0; i < WIRE_PORTS; i++) {
        stream->ends.local_port = wire_get_port(stream->wire, (stream->start + i) % WIRE_PORTS);
        if (hash_table_find(&stream->streams->by_ends, &stream->ends, sizeof stream->ends) ==
            NULL) {
            return true;
        }
    }
    return false;
}

/* Chooses the first sequence number. False: none is free, or the system gives no random bytes. */
static bool choose_start(struct stream *stream)
{
    struct error error;

    if (stream->streams->by_number.n_entries > UINT16_MAX ||
        random_bytes(&stream->start, sizeof stream->start, &error) != ERROR_NONE) {
        return false;
    }
    stream->start &= START_MASK;
    while (find_by_number(stream->streams, stream->start >> NUMBER_SHIFT) != NULL) {
        stream->start += 1U << NUMBER_SHIFT;
    }
    stream->number = stream->start >> NUMBER_SHIFT;
    stream->unacknowledged = stream->start + 1;
    return true;
}

int stream_open(struct streams *streams, const struct stream_options *options,
                struct stream **ret_stream)
{
    int family = options->listen.family;
    struct wire **wire = &streams->wires[family == 6];
    int errno_value =
        *wire != NULL ? 0 : wire_open(streams->loop, family, on_segment, streams, wire);
    struct stream *stream;

    if (errno_value != 0) {
        return errno_value;
    }
    stream = xmalloc(sizeof *stream);
    *stream = (struct stream){.streams = streams,
                              .wire = *wire,
                              .ends = {.listen = options->listen, .backend = options->backend},
                              .source = options->hop.source,
                              .interface = options->hop.interface.index,
                              .on_ready = options->on_ready,
                              .data = options->data,
                              .result = EINPROGRESS,
                              .opened_ms = uv_now(streams->loop)};
    if (stream->source.family != family || !choose_start(stream) || !choose_port(stream)) {
        free(stream);
        return EADDRNOTAVAIL;
    }
    hash_table_add(&streams->by_number, &stream->in_numbers, &stream->number,
                   sizeof stream->number);
    hash_table_add(&streams->by_ends, &stream->in_ends, &stream->ends, sizeof stream->ends);
    queue_push(queue_of_port(streams, stream->ends.local_port), &stream->in_port);
    uv_timer_init(streams->loop, &stream->timer);
    stream->timer.data = stream;
    send_syn(stream);
    *ret_stream = stream;
    return 0;
}

/* A stream sends its reset also if its SYN seems lost, because the backend may have answered it. */
void stream_close(struct stream *stream)
{
    if (stream->result == 0 && !stream->owes_ack && !stream->has_ended && !stream->is_reset) {
        send_flags(stream, TH_FIN | TH_ACK);
        stream->unacknowledged++;
    }
    if (stream->has_mac && stream->result != ECONNREFUSED && !stream->is_reset) {
        send_flags(stream, TH_RST);
    }
    hash_table_remove(&stream->streams->by_number, &stream->in_numbers);
    hash_table_remove(&stream->streams->by_ends, &stream->in_ends);
    queue_remove(&stream->in_port);
    buffer_close(&stream->sent);
    buffer_close(&stream->received);
    uv_close((uv_handle_t *)&stream->timer, free_on_close);
}

int stream_get_result(const struct stream *stream)
{
    return stream->result;
}

static ssize_t fail(int errno_value)
{
    errno = errno_value;
    return -1;
}

ssize_t stream_send(struct stream *stream, const char *data, size_t size)
{
    size_t first = stream->sent.size;

    if (stream->is_reset) {
        return fail(ECONNRESET);
    }
    if (next_sequence(stream) - stream->start + size > SENT_MAX) {
        return fail(EMSGSIZE);
    }
    xbuffer_append(&stream->sent, data, size);
    send_data(stream, first);
    wait_again(stream, REPEAT_MS, REPEAT_MS);
    return (ssize_t)size;
}

ssize_t stream_receive(struct stream *stream, char *out, size_t size)
{
    size_t n = MIN(size, stream->received.size);

    if (stream->owes_ack) {
        send_flags(stream, TH_ACK);
    }
    if (n == 0) {
        return stream->has_ended ? 0 : fail(stream->is_reset ? ECONNRESET : EAGAIN);
    }
    memcpy(out, stream->received.data, n);
    buffer_consume(&stream->received, n);
    return (ssize_t)n;
}

void stream_remind(struct stream *stream)
{
    if (stream->received.size > 0 || stream->has_ended || stream->is_reset) {
        stream->is_reminded = true;
        uv_timer_start(&stream->timer, on_timer, 0, 0);
    }
}
