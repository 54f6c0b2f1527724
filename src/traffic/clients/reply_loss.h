/* reply_loss.h - decides when the real clients of one port (replies.h) certainly get no more
 * replies. Pure functions. Times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_REPLY_LOSS_H
#define LBSTATE_TRAFFIC_REPLY_LOSS_H

#include "rules/ip.h"

#include <stdbool.h>
#include <stdint.h>

/* An attempt has failed once it has been open for this long. */
#define REPLY_LOSS_WAIT_MS 1000

/* A loss is certain after this many failed attempts, over at least this time. One client that
 * vanishes, or a short gap as in a failover, causes fewer. */
#define REPLY_LOSS_ATTEMPTS 3
#define REPLY_LOSS_SPAN_US  UINT64_C(4000000)

/* A port counts as working again this long after its last failed attempt. */
#define REPLY_LOSS_MEMORY_US UINT64_C(30000000)

/* The most failing clients that are tracked for one port. */
#define REPLY_LOSS_CLIENTS 8

/* An unknown client with this many failed connections to one port doesn't count as a scanner. */
#define REPLY_LOSS_CONNECTIONS 4

enum reply_state {
    REPLIES_ARRIVE,  /* Clients are served, or none comes. */
    REPLIES_MISSING, /* Attempts have failed, and no client is served. */
    REPLIES_LOST,    /* The failures have lasted long enough to be certain. */
};

/* The failed attempts at a port since it last served a client. Starts zeroed. */
struct reply_loss {
    enum reply_state state;
    unsigned n_attempts;
    uint64_t first_us; /* When the first failed attempt began. */
    uint64_t last_us;  /* When the last failed attempt began. */
};

struct reply_sample {
    uint64_t now_us;
    bool is_served;     /* The port has just served a client; a routed one, for a loss of those. */
    uint64_t failed_us; /* When the newest failed attempt began, or 0 without one. */
};

/* Returns the state of LOSS after SAMPLE. An attempt that several samples show counts once. */
struct reply_loss reply_loss_advance(struct reply_loss loss, const struct reply_sample *sample);

enum failure_kind {
    FAILURE_OF_STRANGER, /* The port has never served the client, which may be a scanner. */
    FAILURE_OF_KNOWN,
    FAILURE_OF_IGNORED, /* The client is known, and no reply has left this node. */
};

struct client_failure {
    struct ip client;
    uint16_t client_port;
    enum failure_kind kind;
    uint64_t begun_us;
};

/* The most recent distinct clients with failed attempts. Starts zeroed. Members are private. */
struct failing_clients {
    struct failing_client {
        struct client_failure last;
        uint16_t ports[REPLY_LOSS_CONNECTIONS];
        unsigned n_ports;
    } all[REPLY_LOSS_CLIENTS];
};

void failing_clients_add(struct failing_clients *clients, const struct client_failure *failure);

/* Numbers of failing clients. Each client is in exactly one count. */
struct failing_counts {
    unsigned n_strangers;
    unsigned n_persistent; /* Unknown clients with REPLY_LOSS_CONNECTIONS failed connections. */
    unsigned n_known;
    unsigned n_ignored;
};

/* Counts the clients that have failed within REPLY_LOSS_MEMORY_US. */
struct failing_counts failing_clients_count(const struct failing_clients *clients, uint64_t now_us);

/* How many clients of a port fail, and how many were served: all clients, or the routed ones. */
struct reply_extent {
    struct failing_counts failing;
    unsigned n_served;     /* The clients served in the last hour; a lower bound. */
    unsigned n_served_any; /* The clients served in the last hour, routed or not; a lower bound. */
    unsigned n_known_any;  /* The number of known clients that fail, routed or not. */
    bool node_may_ban;     /* This node's firewall may drop some clients and admit others. */
    bool is_direct;        /* With direct return, a backend's ban looks like a lost reply. */
};

enum reply_verdict {
    REPLY_NO_FAULT,
    REPLY_FEW_CLIENTS_FAIL, /* Only a few clients fail, who may be banned or scanners. */
    REPLY_CLIENTS_FAIL,
};

/* Decides whether a loss in the state REPLIES_LOST affects enough clients to be a fault. */
enum reply_verdict reply_loss_judge(const struct reply_extent *extent);

#endif
