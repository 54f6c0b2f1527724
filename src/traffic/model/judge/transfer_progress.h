/* transfer_progress.h - derives the outcome of one TCP connection from the headers of its first
 * segments after the handshake. An outcome alone is no fault; judge.h decides that. Pure
 * functions. Times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_TRANSFER_PROGRESS_H
#define LBSTATE_TRAFFIC_TRANSFER_PROGRESS_H

#include "traffic/model/judge/outcome.h"

#include <stddef.h>

/* Data counts as lost once it has been unacknowledged for this long. */
#define TRANSFER_LOSS_US UINT64_C(3000000)

/* A connection without an answer for this long gets the outcome waiting or silent. */
#define TRANSFER_WAIT_US UINT64_C(12000000)

/* A connection's outcome is final after this many segments. The rules log at least as many. */
#define TRANSFER_SEGMENTS_MAX 48

struct transfer_segment {
    bool is_from_client;
    uint8_t flags; /* TH_FIN, TH_SYN and so on. */
    uint16_t window;
    uint32_t sequence;
    uint32_t acknowledgement;
    uint32_t size;     /* The bytes of payload. */
    uint32_t sack_end; /* The end of the first SACK block, or ACKNOWLEDGEMENT without one. */
};

/* Parses HEADER, the first SIZE bytes of a TCP segment of WHOLE_SIZE bytes. Sets all members but
 * IS_FROM_CLIENT. Returns false if the header is incomplete. */
bool transfer_segment_parse(const uint8_t *header, size_t size, size_t whole_size,
                            struct transfer_segment *ret_segment);

/* The data that one side of a connection sends. All members are private. */
struct transfer_stream {
    uint32_t start; /* The sequence number of the stream's first byte. */
    uint32_t n_sent;
    uint32_t n_seen;         /* The bytes in the logged segments, including retransmissions. */
    uint32_t n_acknowledged; /* The bytes that the receiver has acknowledged, plus 1 for a FIN. */
    bool has_ended;
    bool is_paused;       /* The receiver's window is zero. */
    uint64_t progress_us; /* Since when the sender has been waiting for its next ACK. */
};

struct transfer_progress {
    /* Read-only. */
    uint64_t begun_us;
    bool is_server_first; /* The server has sent data before the client. */

    /* Private. */
    bool sees_server;
    bool has_sack; /* The client has reported a gap in the reply by SACK. */
    unsigned n_segments;
    enum outcome_kind outcome; /* OUTCOME_OPEN until a segment decides the outcome. */
    uint64_t asked_us;         /* When the client last sent new data; at first BEGUN_US. */
    struct transfer_stream request;
    struct transfer_stream reply;
};

/* Starts TRANSFER with FIRST, the segment that ended the handshake. SEES_SERVER is false if only
 * the client's segments pass this node, as with direct return. */
void transfer_progress_begin(struct transfer_progress *transfer,
                             const struct transfer_segment *first, bool sees_server,
                             uint64_t now_us);

void transfer_progress_add(struct transfer_progress *transfer,
                           const struct transfer_segment *segment, uint64_t now_us);

enum outcome_kind transfer_progress_judge(const struct transfer_progress *transfer,
                                          uint64_t now_us);

/* True if the client has acknowledged more data than fits one packet of the usual MTU. */
bool transfer_progress_has_large_reply(const struct transfer_progress *transfer);

/* True if the client has sent a SACK, FIN or RST, which a scanner without a TCP stack doesn't. */
bool transfer_progress_has_live_client(const struct transfer_progress *transfer);

#endif
