/* losses.h - decides for host_path.h where this host loses a port's connections (trace.h), and
 * whether conntrack is full. What the backends do is for judge.h. A *sample* is one reading. Pure. */
#ifndef LBSTATE_TRAFFIC_LOSSES_H
#define LBSTATE_TRAFFIC_LOSSES_H

#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/samples/trace.h"

/* A loss is certain after this many samples in a row in which all clients have failed. */
#define LOSS_SAMPLES 3

/* A port counts as working again this long after its last failure. */
#define LOSS_MEMORY_US UINT64_C(30000000)

enum loss_kind {
    LOSS_NONE,
    LOSS_UNROUTED, /* Only clients to which this node has no route come, and they fail. */
    LOSS_REQUESTS, /* Requests arrive, but don't reach a target. */
    LOSS_ANSWERS,  /* The target's answers arrive, but don't leave for the client. */
};

/* How this host loses the new connections of one port or target, and for how long. Starts zeroed. */
struct loss {
    enum loss_kind kind;
    unsigned n_samples; /* The samples that have shown KIND since a client was last served. */
    unsigned n_quiet;   /* UDP samples in a row without an answer from a target. */
    uint64_t last_us;   /* Of the last sample with a failure, here or at the backends; or 0. */
    bool is_astray;     /* Clients have arrived on another interface than their route takes. */
    bool has_served;    /* The port has served a client since the firewall last changed. */
};

/* Adds one sample to LOSS. STAGES has a bit for each enum trace_stage that was reached since the
 * last sample. Returns true if the sample shows that the port works. */
bool loss_add_sample(struct loss *loss, uint8_t protocol, unsigned stages, uint64_t now_us);

/* True if LOSS has lasted for LOSS_SAMPLES samples, and its last sample is recent. */
bool loss_is_certain(const struct loss *loss, uint64_t now_us);

/* The count of failures in struct unrouted_clients restarts after this long without one. A real
 * client repeats its SYN within this time, so its failures add up. */
#define UNROUTED_MEMORY_US UINT64_C(10000000)

/* Counts the failures of an address's TCP clients to which this node has no route. Serving other
 * clients doesn't reset this count, as it would in struct loss. Starts zeroed. */
struct unrouted_clients {
    unsigned n_samples;
    /* The samples in a row in which clients without a route were served. At 2, policy routing
     * evidently reaches them, and no further failures are counted. */
    unsigned n_served;
    uint64_t last_us;
};

/* Adds a sample of one TCP port. STAGES has a bit for each enum trace_stage that was reached. */
void unrouted_clients_add_sample(struct unrouted_clients *unrouted, unsigned stages,
                                 uint64_t now_us);

bool unrouted_clients_is_certain(const struct unrouted_clients *unrouted, uint64_t now_us);

/* Whether the conntrack table is full. Starts zeroed. */
struct conntrack_pressure {
    bool is_full;

    /* Private. */
    struct tracking_sample last;
    unsigned n_samples;
};

/* Sets IS_FULL if the kernel refuses more new flows than it evicts old ones, in two samples in a
 * row. Evictions alone, as in a SYN flood, don't set it. Clears it once the table has room. */
void conntrack_pressure_add_sample(struct conntrack_pressure *conntrack_pressure,
                                   const struct tracking_sample *sample);

/* Delays a node's next turn as holder of an address, after a fault that shows only while it holds
 * the address. Otherwise the address would move back and forth between such nodes. */
struct backoff {
    unsigned n_faults;
    uint64_t last_us;
};

void backoff_add_fault(struct backoff *backoff, uint64_t now_us);

/* True if the node may try to hold the address again: ten minutes after its first fault, and twice
 * as long after each further one. HAS_CHANGED says that the host has changed in a way that may have
 * ended the fault. That ends the wait at once, but only for the first three faults. */
bool backoff_has_ended(const struct backoff *backoff, bool has_changed, uint64_t now_us);

#endif
