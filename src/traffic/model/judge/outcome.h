/* outcome.h - what has become of one sampled connection or UDP flow. An outcome alone is no fault;
 * judge.h decides that. Times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_OUTCOME_H
#define LBSTATE_TRAFFIC_OUTCOME_H

#include "rules/ip.h"

#include <stdbool.h>
#include <stdint.h>

/* A TCP connection has one outcome for each phase that it reaches. A UDP flow has no handshake. */
enum phase { PHASE_HANDSHAKE, PHASE_ANSWER, PHASES };

enum outcome_kind {
    OUTCOME_OPEN,    /* It is too early to tell. */
    OUTCOME_UNCLEAR, /* The connection shows nothing, as when a monitor only connects. */

    /* PHASE_HANDSHAKE. */
    OUTCOME_CONNECTED,
    OUTCOME_NOT_ACCEPTED, /* No SYN-ACK has left this node. */
    OUTCOME_REFUSED,      /* A reset or an ICMP error has left instead. Only the traces see that. */
    OUTCOME_UNFINISHED,   /* A SYN-ACK has left, but the client has sent neither ACK nor reset. */
    OUTCOME_PASSED_ON, /* Direct return: a backend has got the SYN; no ACK or reset has followed. */

    /* PHASE_ANSWER. */
    OUTCOME_SERVED, /* The client has acknowledged data of the server, or a UDP answer has left. */
    OUTCOME_NO_DATAGRAM,      /* No UDP answer has left this node. */
    OUTCOME_REPLY_LOST,       /* The server's data stays unacknowledged. */
    OUTCOME_LARGE_REPLY_LOST, /* The server's unacknowledged data is over 1,200 bytes. */
    OUTCOME_REQUEST_LOST,     /* The client's data stays unacknowledged. */
    OUTCOME_ABANDONED,        /* The client has waited for an answer, and left. */
    OUTCOME_CLOSED,           /* The server has ended the connection without data. */
    OUTCOME_RESET,            /* The client, or a firewall, reset it right after the request. */
    OUTCOME_LEFT_SILENT,      /* The client has waited and left, and neither side has sent data. */

    /* These two are provisional: a later outcome of the same connection replaces them. */
    OUTCOME_WAITING, /* The request has had no answer for TRANSFER_WAIT_US. */
    OUTCOME_SILENT,  /* Neither side has sent data for TRANSFER_WAIT_US. */
};

#define OUTCOME_KINDS (OUTCOME_SILENT + 1)

struct outcome {
    uint64_t begun_us; /* With CLIENT, identifies the connection. */
    enum outcome_kind kind;
    struct ip client;
    struct ip
        backend;    /* Its family is 0 if no backend got the client, and for a floating address. */
    bool is_routed; /* A router has lowered the TTL of the client's packets. */
    /* The kernel remembers that the client has finished a handshake at this port, or got a UDP
     * answer. It remembers more clients than port_history.h does. */
    bool is_known;
    /* The client has a TCP stack, unlike most scanners and floods: it has repeated its SYN, or
     * after the handshake has sent a SACK, FIN or RST. */
    bool is_live;
    bool may_be_banned;   /* This node's firewall may drop the client on purpose. */
    bool is_server_first; /* The server has sent data before the client. */
    bool has_large_reply; /* The client has acknowledged more than fits one usual packet. */
};

static inline enum phase outcome_get_phase(enum outcome_kind kind)
{
    return kind < OUTCOME_SERVED ? PHASE_HANDSHAKE : PHASE_ANSWER;
}

static inline bool outcome_is_success(enum outcome_kind kind)
{
    return kind == OUTCOME_CONNECTED || kind == OUTCOME_SERVED;
}

static inline bool outcome_is_wait(enum outcome_kind kind)
{
    return kind == OUTCOME_WAITING || kind == OUTCOME_SILENT;
}

#endif
