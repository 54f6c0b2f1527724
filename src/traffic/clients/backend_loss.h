/* backend_loss.h - decides when one backend certainly fails clients that it has served before,
 * while the port's other backends work. Pure functions. Times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_BACKEND_LOSS_H
#define LBSTATE_TRAFFIC_BACKEND_LOSS_H

#include "rules/ip.h"

#include <stdbool.h>
#include <stdint.h>

/* A loss is certain after this many failed attempts in a row, over at least this time. The time is
 * longer than a backend's restart. It is also longer than SERVED_MEMORY_MS: if the port then still
 * counts as served, another backend must have served a client, and so works. */
#define BACKEND_LOSS_ATTEMPTS 6U
#define BACKEND_LOSS_SPAN_US  UINT64_C(10000000)

/* A loss is certain only once this many different clients have failed, because a backend may ban
 * some on purpose. If the port has served only two clients, two are enough. */
#define BACKEND_LOSS_CLIENTS 3U

/* Counts a port's recent failed attempts that were no fault, as when a server ignores requests. For
 * each, a backend must fail two more attempts before its loss is certain. Starts zeroed. */
struct usual_failures {
    unsigned n;
    uint64_t halved_us;
};

/* Halves the count of USUAL every two minutes. */
void usual_failures_age(struct usual_failures *usual, uint64_t now_us);

/* The failed attempts at a backend since it last served a client. Starts zeroed. */
struct backend_loss {
    bool is_certain;
    uint64_t first_us; /* When the first failed attempt began, or 0 without one. */
    uint64_t last_us;
    /* The failures to add to the port's usual_failures if the loss ends without being certain. */
    unsigned n_own;

    /* The members below cover only the failures of clients that the backend has served before. */
    unsigned n_attempts;
    uint64_t first_known_us;
    uint64_t last_known_us;
    struct ip clients[BACKEND_LOSS_CLIENTS];
    unsigned n_clients;
};

struct backend_failure {
    struct ip client;
    bool is_known; /* The backend has served this client before. */
    /* True: add this failure to the port's usual_failures if it proves harmless. A routed client's
     * failure goes into two losses (all clients, routed clients), so only one of them gets true. */
    bool is_own;
    uint64_t begun_us;
};

void backend_loss_add(struct backend_loss *loss, const struct backend_failure *failure);

/* The kernel's present data for one loss. For a loss of routed clients, only those are counted. */
struct backend_sample {
    uint64_t now_us;
    uint64_t served_us;  /* When the backend last served a client, or 0 if it never has. */
    bool is_port_served; /* Any backend of the port has served a client within SERVED_MEMORY_MS. */
    unsigned n_served;   /* The port has served at least this many clients within an hour. */
};

/* Resets LOSS if the backend serves again, its failures are old, or the whole port fails. Makes
 * LOSS certain once enough clients have failed for long enough. USUAL counts the port's harmless
 * failures: the more there are, the more attempts must fail. A reset may add LOSS's N_OWN to it. */
void backend_loss_advance(struct backend_loss *loss, struct usual_failures *usual,
                          const struct backend_sample *sample);

/* True if backend_loss_advance() will use the sample's N_SERVED. If not, it may be left 0. */
bool backend_loss_needs_count(const struct backend_loss *loss);

#endif
