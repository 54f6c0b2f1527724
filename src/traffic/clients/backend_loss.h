/* backend_loss.h - when one backend certainly fails the clients that it has served, while other backends of
 * the port serve. Pure functions. Times are of clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_BACKEND_LOSS_H
#define LBSTATE_TRAFFIC_BACKEND_LOSS_H

#include "rules/ip.h"

#include <stdbool.h>
#include <stdint.h>

/* A loss takes so many failed attempts in a row, over at least so much time. A restart is shorter, and so is
 * the memory of served.h: a port that still counts as served has another backend that works. */
#define BACKEND_LOSS_ATTEMPTS 6U
#define BACKEND_LOSS_SPAN_US  UINT64_C(10000000)

/* So many clients must fail, because a backend may ban some. Two suffice if the port has no more. */
#define BACKEND_LOSS_CLIENTS 3U

/* The recent failures of a port that were no loss, as of a server that ignores some requests. Each makes a
 * loss take two more attempts. A zeroed one has none. */
struct usual_failures {
    unsigned n;
    uint64_t halved_us;
};

/* Halves the number every two minutes. */
void usual_failures_age(struct usual_failures *usual, uint64_t now_us);

/* The failed attempts at one backend since it has last served a client with one way back. A zeroed one has
 * none. */
struct backend_loss {
    bool is_certain;
    uint64_t first_us; /* When the first failed attempt began; 0: there is none. */
    uint64_t last_us;
    unsigned n_own; /* Those that no other loss has as its own. */

    /* Only of clients that the backend has served. */
    unsigned n_attempts;
    uint64_t first_known_us;
    uint64_t last_known_us;
    struct ip clients[BACKEND_LOSS_CLIENTS];
    unsigned n_clients;
};

struct backend_failure {
    struct ip client;
    bool is_known; /* This backend has served it. */
    bool is_own;   /* A failure may be in two losses, and must become usual only once. */
    uint64_t begun_us;
};

void backend_loss_add(struct backend_loss *loss, const struct backend_failure *failure);

/* All of it is about clients with the loss's way back. */
struct backend_sample {
    uint64_t now_us;
    uint64_t served_us;  /* When the backend has last served one. 0: that is unknown. */
    bool is_port_served; /* Any backend has, within SERVED_MEMORY_MS. */
    unsigned n_served;   /* The port has served at least so many within an hour. */
};

/* Ends LOSS, or makes it certain, or leaves it. USUAL is of its port. */
void backend_loss_advance(struct backend_loss *loss, struct usual_failures *usual,
                          const struct backend_sample *sample);

/* False: backend_loss_advance() won't use the sample's N_SERVED. */
bool backend_loss_needs_count(const struct backend_loss *loss);

#endif
