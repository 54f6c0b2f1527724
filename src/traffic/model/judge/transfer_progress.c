#include "traffic/model/judge/transfer_progress.h"

#include "traffic/net/ip_packet.h"

#include <netinet/tcp.h>

#define HEADER_MIN 20

/* A side that ends the connection within this time hasn't waited for the other side. */
#define PAUSE_US UINT64_C(500000)

/* An open connection counts as served only at this age. Before, it may have got a small greeting,
 * and still lose the large reply that follows. */
#define SETTLED_US UINT64_C(2000000)

/* Any IPv6 path, and any usual IPv4 path, carries this many bytes in one packet. */
#define SMALL_SIZE 1200

#define USUAL_MTU 1500

/* Returns the offset of a sequence NUMBER in STREAM; 0 if before its start, as in a keepalive. */
static uint32_t get_offset(const struct transfer_stream *stream, uint32_t number)
{
    return number - stream->start < UINT32_C(1) << 30 ? number - stream->start : 0;
}

static bool is_pending(const struct transfer_stream *stream)
{
    return stream->n_sent > stream->n_acknowledged && !stream->is_paused;
}

static bool has_stalled(const struct transfer_stream *stream, uint64_t for_us, uint64_t now_us)
{
    return is_pending(stream) && now_us - stream->progress_us >= for_us;
}

/* Extends STREAM's sent data to the sequence number END. False if END is old or follows a FIN. */
static bool note_sent(struct transfer_stream *stream, uint32_t end, uint64_t now_us)
{
    if (stream->has_ended || get_offset(stream, end) <= stream->n_sent) {
        return false;
    }
    stream->progress_us = is_pending(stream) ? stream->progress_us : now_us;
    stream->n_sent = get_offset(stream, end);
    return true;
}

static void note_acknowledged(struct transfer_stream *stream,
                              const struct transfer_segment *segment, uint64_t now_us)
{
    uint32_t n_acknowledged = get_offset(stream, segment->acknowledgement);

    if (n_acknowledged > stream->n_acknowledged || stream->is_paused) {
        stream->progress_us = now_us;
    }
    if (n_acknowledged > stream->n_acknowledged) {
        stream->n_acknowledged = n_acknowledged;
    }
    if ((segment->flags & TH_RST) == 0) {
        stream->is_paused = segment->window == 0;
    }
}

/* True if the client has acknowledged data. With direct return this node can't see the server's
 * FIN, which is acknowledged like one byte, so it takes two bytes. */
static bool is_answered(const struct transfer_progress *transfer)
{
    return transfer->sees_server ? transfer->reply.n_sent > 0 && transfer->reply.n_acknowledged > 0
                                 : transfer->reply.n_acknowledged > 1;
}

/* Returns which side's data has been unacknowledged for FOR_US, or OUTCOME_OPEN if neither's. */
static enum outcome_kind find_loss(const struct transfer_progress *transfer, uint64_t for_us,
                                   uint64_t now_us)
{
    const struct transfer_stream *reply = &transfer->reply;

    if (has_stalled(reply, for_us, now_us)) {
        return reply->n_sent - reply->n_acknowledged > SMALL_SIZE ? OUTCOME_LARGE_REPLY_LOST
                                                                  : OUTCOME_REPLY_LOST;
    }
    return transfer->sees_server && has_stalled(&transfer->request, for_us, now_us)
               ? OUTCOME_REQUEST_LOST
               : OUTCOME_OPEN;
}

/* Returns the outcome after the client's FIN or RST. A FIN right after the request may only be a
 * half-close, and decides nothing. HAS_GAP says that this node has missed data of the client. */
static enum outcome_kind judge_client_end(const struct transfer_progress *transfer, bool is_reset,
                                          bool has_gap, uint64_t now_us)
{
    enum outcome_kind loss = find_loss(transfer, PAUSE_US, now_us);
    bool has_asked = transfer->request.n_sent > 0;

    if (loss != OUTCOME_OPEN) {
        return loss;
    }
    if (is_answered(transfer)) {
        return OUTCOME_SERVED;
    }
    if (transfer->request.has_ended) {
        return is_reset ? OUTCOME_UNCLEAR : OUTCOME_OPEN;
    }
    if (now_us - transfer->asked_us >= PAUSE_US) {
        return has_gap ? OUTCOME_REQUEST_LOST : has_asked ? OUTCOME_ABANDONED : OUTCOME_LEFT_SILENT;
    }
    return !has_asked ? OUTCOME_UNCLEAR : is_reset ? OUTCOME_RESET : OUTCOME_OPEN;
}

/* Returns the outcome after the server's FIN or RST. Data just before a reset counts as served, as
 * no ACK can follow. A server may rightly end an idle connection, or one that the client ended. */
static enum outcome_kind judge_server_end(const struct transfer_progress *transfer, bool is_reset,
                                          uint64_t now_us)
{
    if (transfer->reply.n_sent > 0) {
        enum outcome_kind loss = find_loss(transfer, PAUSE_US, now_us);

        return !is_reset ? OUTCOME_OPEN : loss != OUTCOME_OPEN ? loss : OUTCOME_SERVED;
    }
    return transfer->request.has_ended ||
                   (transfer->request.n_sent == 0 && now_us - transfer->begun_us >= PAUSE_US)
               ? OUTCOME_UNCLEAR
               : OUTCOME_CLOSED;
}

/* True if SEGMENT acknowledges data that the rules haven't logged, as when a flowtable offloads. */
static bool acknowledges_unseen_data(const struct transfer_progress *transfer,
                                     const struct transfer_segment *segment)
{
    const struct transfer_stream *other =
        segment->is_from_client ? &transfer->reply : &transfer->request;

    return transfer->sees_server && (segment->flags & (TH_SYN | TH_ACK)) == TH_ACK &&
           get_offset(other, segment->acknowledgement) > other->n_seen + 1;
}

static enum outcome_kind add_from_client(struct transfer_progress *transfer,
                                         const struct transfer_segment *segment, uint64_t now_us)
{
    struct transfer_stream *request = &transfer->request;
    bool has_gap = get_offset(request, segment->sequence) > request->n_sent;
    enum outcome_kind outcome;

    if ((segment->flags & TH_SYN) != 0) { /* A new connection from the same port ends this one. */
        return is_answered(transfer) ? OUTCOME_SERVED : OUTCOME_UNCLEAR;
    }
    if ((segment->flags & TH_ACK) != 0) {
        note_acknowledged(&transfer->reply, segment, now_us);
        if (segment->sack_end != segment->acknowledgement) {
            transfer->has_sack = true;
            note_sent(&transfer->reply, segment->sack_end, now_us);
        }
    }
    transfer->is_server_first |= request->n_sent == 0 && is_answered(transfer);
    if (note_sent(request, segment->sequence + segment->size, now_us) && segment->size > 0) {
        transfer->asked_us = now_us;
    }
    if ((segment->flags & (TH_FIN | TH_RST)) == 0) {
        return OUTCOME_OPEN;
    }
    if (!transfer->sees_server && transfer->reply.n_acknowledged == 1) {
        return judge_server_end(transfer, false, now_us);
    }
    outcome = judge_client_end(transfer, (segment->flags & TH_RST) != 0, has_gap, now_us);
    request->has_ended = true;
    return outcome;
}

static enum outcome_kind add_from_server(struct transfer_progress *transfer,
                                         const struct transfer_segment *segment, uint64_t now_us)
{
    if ((segment->flags & TH_ACK) != 0) {
        note_acknowledged(&transfer->request, segment, now_us);
    }
    if ((segment->flags & TH_RST) == 0) {
        note_sent(&transfer->reply, segment->sequence + segment->size, now_us);
    }
    if ((segment->flags & (TH_FIN | TH_RST)) == 0) {
        return OUTCOME_OPEN;
    }
    transfer->reply.has_ended = true;
    return judge_server_end(transfer, (segment->flags & TH_RST) != 0, now_us);
}

void transfer_progress_begin(struct transfer_progress *transfer,
                             const struct transfer_segment *first, bool sees_server,
                             uint64_t now_us)
{
    *transfer = (struct transfer_progress){.begun_us = now_us,
                                           .sees_server = sees_server,
                                           .asked_us = now_us,
                                           .request.start = first->sequence,
                                           .reply.start = first->acknowledgement};
    transfer_progress_add(transfer, first, now_us);
}

void transfer_progress_add(struct transfer_progress *transfer,
                           const struct transfer_segment *segment, uint64_t now_us)
{
    if (transfer->outcome != OUTCOME_OPEN) {
        return;
    }
    if (acknowledges_unseen_data(transfer, segment)) {
        transfer->outcome = OUTCOME_UNCLEAR;
        return;
    }
    (segment->is_from_client ? &transfer->request : &transfer->reply)->n_seen += segment->size;
    transfer->outcome = segment->is_from_client ? add_from_client(transfer, segment, now_us)
                                                : add_from_server(transfer, segment, now_us);
    if (transfer->outcome == OUTCOME_OPEN && ++transfer->n_segments == TRANSFER_SEGMENTS_MAX) {
        transfer->outcome = is_answered(transfer) ? OUTCOME_SERVED : OUTCOME_UNCLEAR;
    }
}

enum outcome_kind transfer_progress_judge(const struct transfer_progress *transfer, uint64_t now_us)
{
    enum outcome_kind loss = find_loss(transfer, TRANSFER_LOSS_US, now_us);
    uint64_t age_us = now_us - transfer->begun_us;

    if (transfer->outcome != OUTCOME_OPEN) {
        return transfer->outcome;
    }
    if (loss != OUTCOME_OPEN) {
        return loss;
    }
    /* A download always has unacknowledged data, so it counts as served if ACKs keep coming. */
    if (is_answered(transfer)) {
        bool is_moving = !is_pending(&transfer->reply) ||
                         transfer->reply.progress_us - transfer->begun_us >= SETTLED_US;

        return age_us >= SETTLED_US && is_moving &&
                       find_loss(transfer, PAUSE_US, now_us) == OUTCOME_OPEN
                   ? OUTCOME_SERVED
                   : OUTCOME_OPEN;
    }
    if (!transfer->sees_server && transfer->reply.n_acknowledged == 1) {
        return age_us >= SETTLED_US ? OUTCOME_UNCLEAR : OUTCOME_OPEN;
    }
    /* The wait counts from the client's last data, because an upload may take any time. */
    if (now_us - transfer->asked_us < TRANSFER_WAIT_US) {
        return OUTCOME_OPEN;
    }
    return transfer->request.n_sent > 0 ? OUTCOME_WAITING : OUTCOME_SILENT;
}

bool transfer_progress_has_large_reply(const struct transfer_progress *transfer)
{
    return transfer->reply.n_acknowledged > USUAL_MTU;
}

bool transfer_progress_has_live_client(const struct transfer_progress *transfer)
{
    return transfer->has_sack || transfer->request.has_ended;
}

static uint32_t find_sack_end(const uint8_t *options, size_t size, uint32_t otherwise)
{
    size_t i = 0;

    while (i + 10 <= size && options[i] != TCPOPT_EOL) {
        if (options[i] == TCPOPT_SACK) {
            return ip_packet_get_32(options + i + 6);
        }
        i += options[i] == TCPOPT_NOP || options[i + 1] == 0 ? 1U : options[i + 1];
    }
    return otherwise;
}

bool transfer_segment_parse(const uint8_t *header, size_t size, size_t whole_size,
                            struct transfer_segment *ret_segment)
{
    size_t header_size = size < HEADER_MIN ? 0 : (size_t)(header[12] >> 4) * 4;

    if (header_size < HEADER_MIN || header_size > size || header_size > whole_size) {
        return false;
    }
    *ret_segment = (struct transfer_segment){
        .flags = header[13],
        .window = (uint16_t)ip_packet_get_16(header + 14),
        .sequence = ip_packet_get_32(header + 4),
        .acknowledgement = ip_packet_get_32(header + 8),
        .size = (uint32_t)(whole_size - header_size),
        .sack_end = find_sack_end(header + HEADER_MIN, header_size - HEADER_MIN,
                                  ip_packet_get_32(header + 8)),
    };
    return true;
}
