/* reply_loss.h - when the real clients of one port (clients/replies.h) certainly get no more replies. Pure
 * functions. Times are of clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_REPLY_LOSS_H
#define LBSTATE_TRAFFIC_REPLY_LOSS_H

#include "rules/ip.h"

#include <stdbool.h>
#include <stdint.h>

/* An attempt has failed once it has been open for so long. */
#define REPLY_LOSS_WAIT_MS 1000

/* A loss takes so many failed attempts, over at least so much time. One client that vanishes, or a short
 * gap as in a failover, causes fewer. */
#define REPLY_LOSS_ATTEMPTS 3
#define REPLY_LOSS_SPAN_US  UINT64_C(4000000)

/* So long after the last failed attempt, nothing speaks against the port any more. */
#define REPLY_LOSS_MEMORY_US UINT64_C(30000000)

/* So many failing clients are told apart. */
#define REPLY_LOSS_CLIENTS 8

/* A scanner opens fewer connections to one port. */
#define REPLY_LOSS_CONNECTIONS 4

enum reply_state {
    REPLIES_ARRIVE,  /* Clients are served, or none comes. */
    REPLIES_MISSING, /* Attempts have failed, and no client is served. */
    REPLIES_LOST,    /* That has lasted. */
};

/* A zeroed one has seen nothing. */
struct reply_loss {
    enum reply_state state;
    unsigned n_attempts;
    uint64_t first_us; /* When the first failed attempt began, */
    uint64_t last_us;  /* and the last one. */
};

struct reply_sample {
    uint64_t now_us;
    bool is_served;     /* A client with the same way back has been, within SERVED_MEMORY_MS. */
    uint64_t failed_us; /* When the newest failed attempt began. 0: there is none. */
};

/* Returns what follows from SAMPLE. Several samples may have the same attempt. */
struct reply_loss reply_loss_advance(struct reply_loss loss, const struct reply_sample *sample);

enum failure_kind {
    FAILURE_OF_STRANGER, /* The port hasn't served that client, so it may be a scanner. */
    FAILURE_OF_KNOWN,
    FAILURE_OF_IGNORED, /* The client is known, and no reply has left this node. */
};

struct client_failure {
    struct ip client;
    uint16_t client_port;
    enum failure_kind kind;
    uint64_t begun_us;
};

/* The last different clients whose attempts have failed. A zeroed one has none. Private. */
struct failing_clients {
    struct failing_client {
        struct client_failure last;
        uint16_t ports[REPLY_LOSS_CONNECTIONS];
        unsigned n_ports;
    } all[REPLY_LOSS_CLIENTS];
};

void failing_clients_add(struct failing_clients *clients, const struct client_failure *failure);

/* No client is in two of these. */
struct failing_counts {
    unsigned n_strangers;
    unsigned n_persistent; /* Strangers that have opened REPLY_LOSS_CONNECTIONS. */
    unsigned n_known;
    unsigned n_ignored;
};

/* Counts those that have failed within REPLY_LOSS_MEMORY_US. */
struct failing_counts failing_clients_count(const struct failing_clients *clients, uint64_t now_us);

/* Whom a loss concerns. */
struct reply_extent {
    struct failing_counts failing;
    unsigned n_served; /* At least so many clients with that way back were served within an hour. */
    unsigned n_served_any; /* The same with any way back. */
    unsigned n_known_any;  /* Known clients with any way back that fail, while none is served. */
    bool node_may_ban;     /* Its firewall treats the port's clients differently. */
    bool is_direct;        /* A ban on the backends looks like a lost reply. */
};

enum reply_verdict {
    REPLY_NO_FAULT,
    REPLY_FEW_CLIENTS_FAIL, /* They may be banned or scanners, and the others are idle or served. */
    REPLY_CLIENTS_FAIL,
};

/* For a loss in the state REPLIES_LOST. */
enum reply_verdict reply_loss_judge(const struct reply_extent *extent);

#endif
