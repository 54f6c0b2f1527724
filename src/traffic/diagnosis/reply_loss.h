/* reply_loss.h - when the known clients of one port (kernel/replies.h) certainly get no more replies. Pure
 * functions. Times are of clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_REPLY_LOSS_H
#define LBSTATE_TRAFFIC_REPLY_LOSS_H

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

enum reply_state {
    REPLIES_ARRIVE,  /* Clients are served, or none comes. */
    REPLIES_MISSING, /* Attempts have failed, and no client is served. */
    REPLIES_LOST,    /* That has lasted, so it is a fault. */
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

#endif
