/* losses.h - decides for host/host_path.h where in this host a port's connections stop (trace.h),
 * which ports are open, and whether conntrack is full. A *sample* is one reading. Pure. */
#ifndef LBSTATE_TRAFFIC_LOSSES_H
#define LBSTATE_TRAFFIC_LOSSES_H

#include "traffic/clients/trace.h"

/* A loss is certain after this many samples in a row in which all clients have failed. */
#define LOSS_SAMPLES 3

/* A port counts as working again this long after its last failure. */
#define LOSS_MEMORY_US UINT64_C(30000000)

enum loss_kind {
    LOSS_NONE,
    LOSS_UNROUTED, /* Only clients to which this node has no route come, and they fail. */
    LOSS_REQUESTS, /* Requests arrive, but don't reach a target. */
    LOSS_ANSWERS,  /* The target's answers arrive, but don't leave for the client. */
    LOSS_SILENCE,  /* No target answers. Only for TCP, because UDP needs no answer. */
    LOSS_REFUSAL,  /* The targets refuse, or can't be reached. */
};

/* How the new connections of one port or target fail, and for how long. Starts zeroed. */
struct loss {
    enum loss_kind kind;
    unsigned n_samples; /* The samples that have shown KIND since a client was last served. */
    unsigned n_quiet;   /* UDP samples in a row that had neither an answer nor an ICMP error. */
    uint64_t last_us;
    bool is_astray;  /* Clients have arrived on another interface than their route takes. */
    bool has_served; /* The port has served a client since the firewall last changed. */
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

#define SUSPECTS_MAX 8

/* A target that fails its clients, while the port's other targets may work. */
struct suspect {
    struct ip target; /* Its family is 0 if the entry is free. */
    uint8_t protocol;
    uint16_t port; /* The listen port. */
    struct loss loss;
};

/* Adds a sample to the entry of SUSPECTS for KEY's port and target, unless there is no room. STAGES
 * has the bit 1 << S for each enum trace_stage S, from TRACE_PASSED on, that the target's
 * connections have reached. True: the target's loss was certain before this sample, or is now. */
bool suspects_add_sample(struct suspect suspects[SUSPECTS_MAX], const struct trace *key,
                         unsigned stages, uint64_t now_us);

#define KNOWN_PORTS_MAX 8

/* A port counts as closed if another port has served a client this much later than it last did. */
#define KNOWN_PORT_MEMORY_S (24 * 3600)

/* Another node's SERVED_S for a port replaces this node's only if it is this much later. The nodes
 * send the times back and forth, and the delays on the way must not make an old time look new. */
#define KNOWN_PORT_NEWS_S 60

struct known_port {
    uint8_t protocol; /* 0 if the entry is free. */
    uint16_t number;
    int32_t served_s; /* When the port last served a client, by this node's monotonic clock. */
};

/* The ports known to be open: those at which a port range or a default target last served clients,
 * through any node. Any other port may be closed on purpose. Starts zeroed. */
struct known_ports {
    struct known_port ports[KNOWN_PORTS_MAX]; /* Free entries come last. */
    bool was_edited;
    int32_t edited_s; /* When the record was last edited, if WAS_EDITED. */
};

static inline bool known_ports_are_empty(const struct known_ports *known)
{
    return known->ports[0].protocol == 0;
}

/* Adds KEY's port to KNOWN if STAGES shows a served client. Returns true if failures at that port
 * are faults: if it is open, or if no port has ever served, which suggests a dead target. */
bool known_ports_update(struct known_ports *known, const struct trace *key, unsigned stages,
                        int32_t now_s);

/* True if the port has served a client, and doesn't count as closed since then. */
bool known_ports_have(const struct known_ports *known, uint8_t protocol, uint16_t number);

/* Merges PORT, which another node has reported, into KNOWN. */
void known_ports_merge(struct known_ports *known, struct known_port port);

/* Call after an edit of the record, which may have closed ports. From then on, as soon as any port
 * serves a client, the ports that haven't served one since the edit count as closed. */
void known_ports_note_edit(struct known_ports *known, int32_t now_s);

/* A sample of the conntrack table. The counters wrap. */
struct tracking_sample {
    long n_flows;
    long max_flows;
    uint32_t n_dropped; /* New flows that found no room. */
    uint32_t n_evicted; /* Unanswered flows that were evicted to make room. */
};

/* Whether the conntrack table is full. Starts zeroed. */
struct conntrack_pressure {
    bool is_full;

    /* Private. */
    struct tracking_sample last;
    unsigned n_samples;
};

/* True if the conntrack table is nearly full. If not, SAMPLE's two counters needn't be filled. */
bool conntrack_pressure_is_near(const struct tracking_sample *sample);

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
