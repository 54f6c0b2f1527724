/* transfer_progress.h - what has become of one TCP connection after its handshake, by the headers of its first
 * segments. An outcome alone is no fault; transfer_history.h judges that. Pure functions. Times are of
 * clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_TRANSFER_PROGRESS_H
#define LBSTATE_TRAFFIC_TRANSFER_PROGRESS_H

#include "traffic/clients/transfer_segment.h"

/* Data is lost once it has waited so long for an acknowledgement. */
#define TRANSFER_LOSS_US UINT64_C(3000000)

/* A server may take so long for its answer. */
#define TRANSFER_WAIT_US UINT64_C(12000000)

enum transfer_outcome {
    TRANSFER_OPEN,    /* It is too early to tell. */
    TRANSFER_UNCLEAR, /* It speaks neither for nor against the server, as with a monitor. */
    TRANSFER_SERVED,  /* The client has acknowledged data of the server. */

    TRANSFER_REPLY_LOST,       /* The server's data stays unacknowledged, */
    TRANSFER_LARGE_REPLY_LOST, /* and is too much for one small packet. */
    TRANSFER_REQUEST_LOST,     /* The client's data stays unacknowledged. */
    TRANSFER_ABANDONED,        /* The client has waited for an answer, and left. */
    TRANSFER_CLOSED,           /* The server has ended the connection without data. */
    TRANSFER_RESET,       /* A reset from the client's side has followed the request at once. */
    TRANSFER_LEFT_SILENT, /* The client has waited and left, and neither side has sent data. */

    /* Only these two may still change. */
    TRANSFER_WAITING, /* The request has had no answer for TRANSFER_WAIT_US. */
    TRANSFER_SILENT,  /* Neither side has sent data for that time. */
};

#define TRANSFER_OUTCOMES (TRANSFER_SILENT + 1)

/* The data of one side. Private. */
struct transfer_stream {
    uint32_t start; /* The sequence number of its first byte. */
    uint32_t n_sent;
    uint32_t n_seen;         /* The sizes of its segments that have come by, with repetitions. */
    uint32_t n_acknowledged; /* A FIN counts as a byte. */
    bool has_ended;
    bool is_paused; /* The receiver's window is zero. */
    uint64_t
        progress_us; /* The last acknowledgement of new data, or the start of the wait for one. */
};

struct transfer_progress {
    /* Read-only. */
    uint64_t begun_us;
    bool is_server_first; /* The server has sent data before the client. */

    /* Private. */
    bool sees_server;
    bool has_sack; /* The client has named a gap in the reply. */
    unsigned n_segments;
    enum transfer_outcome outcome; /* TRANSFER_OPEN until a segment decides it. */
    uint64_t asked_us;             /* When the client last sent new data, or BEGUN_US. */
    struct transfer_stream request;
    struct transfer_stream reply;
};

/* FIRST has ended the handshake. Without SEES_SERVER only the client's segments follow, as under direct
 * return. */
void transfer_progress_begin(struct transfer_progress *transfer,
                             const struct transfer_segment *first, bool sees_server,
                             uint64_t now_us);

void transfer_progress_add(struct transfer_progress *transfer,
                           const struct transfer_segment *segment, uint64_t now_us);

enum transfer_outcome transfer_progress_judge(const struct transfer_progress *transfer,
                                              uint64_t now_us);

/* True: the client has acknowledged more than fits into one packet of the usual MTU. */
bool transfer_progress_has_large_reply(const struct transfer_progress *transfer);

/* True: the client has named a gap in the reply, or has ended the connection. A scanner without a TCP stack
 * does neither. */
bool transfer_progress_has_live_client(const struct transfer_progress *transfer);

#endif
