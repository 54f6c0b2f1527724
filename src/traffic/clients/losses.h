/* losses.h - what the samples of traces say about one port, and what those of connection tracking
 * say about its table. Pure functions. */
#ifndef LBSTATE_TRAFFIC_LOSSES_H
#define LBSTATE_TRAFFIC_LOSSES_H

#include "traffic/clients/trace.h"

/* After so many samples in a row in which all clients have failed, a loss is certain. */
#define LOSS_SAMPLES 3

/* So long after its last failure a port is believed to work again. */
#define LOSS_MEMORY_US UINT64_C(30000000)

enum loss_kind {
    LOSS_NONE,
    LOSS_UNROUTED, /* The node has no route to the clients. Their sources may be forged. */
    LOSS_REQUESTS, /* They arrive, and don't get to a target. */
    LOSS_ANSWERS,  /* They arrive, and don't leave. */
    LOSS_SILENCE,  /* No target answers. Only for TCP, because UDP needs no answer. */
    LOSS_REFUSAL,  /* The targets refuse, or can't be reached. */
};

/* A zeroed one has seen nothing. */
struct loss {
    enum loss_kind kind;
    unsigned n_samples; /* That have shown KIND, since a client was served. */
    unsigned n_quiet;   /* Samples of UDP without any answer, since the last of those. */
    uint64_t last_us;
    bool is_astray;  /* Clients have arrived on an interface that doesn't lead back to them. */
    bool has_served; /* A client was served. The owner clears it when the host changes. */
};

/* STAGES has a bit for each enum trace_stage that was reached since the last sample. Returns true if
 * the sample shows that the port works. */
bool loss_add_sample(struct loss *loss, uint8_t protocol, unsigned stages, uint64_t now_us);

/* True: enough samples have shown LOSS, and the last one is recent. */
bool loss_is_certain(const struct loss *loss, uint64_t now_us);

/* A client repeats its SYN within this time. */
#define UNROUTED_MEMORY_US UINT64_C(10000000)

/* The TCP clients of an address to which the node has no route. Unlike a loss, they count while other
 * clients are served. A zeroed one has seen none. */
struct unrouted_clients {
    unsigned n_samples;
    unsigned n_served; /* Samples in a row that show a way to them. Enough of those are final. */
    uint64_t last_us;
};

/* STAGES are those of one TCP port. */
void unrouted_clients_add_sample(struct unrouted_clients *unrouted, unsigned stages,
                                 uint64_t now_us);

bool unrouted_clients_is_certain(const struct unrouted_clients *unrouted, uint64_t now_us);

#define SUSPECTS_MAX 8

/* A target that fails its clients, while others of the port may serve theirs. */
struct suspect {
    struct ip target; /* Family 0: the entry is free. */
    uint8_t protocol;
    uint16_t port; /* The listen port. */
    struct loss loss;
};

/* Adds a sample of the stages from TRACE_PASSED on, for the port and target of KEY. It is ignored
 * while SUSPECTS are all in use. Returns true if the target's loss is certain, or was. */
bool suspects_add_sample(struct suspect suspects[SUSPECTS_MAX], const struct trace *key,
                         unsigned stages, uint64_t now_us);

#define KNOWN_PORTS_MAX 8

/* A port counts as closed once the target has served only other ports for so long. */
#define KNOWN_PORT_MEMORY_S (24 * 3600)

/* Another node's time for a port is news only if it is so much later. That exceeds any delay between
 * the nodes, so a time that comes back never renews itself. */
#define KNOWN_PORT_NEWS_S 60

struct known_port {
    uint8_t protocol; /* 0: the entry is free. */
    uint16_t number;
    int32_t served_s; /* When it has last served a client, by this node's monotonic clock. */
};

/* The ports at which a range or a default target has last served clients, through any node. Any other
 * may rightly be closed. A zeroed one is empty. */
struct known_ports {
    struct known_port ports[KNOWN_PORTS_MAX]; /* The free ones come last. */
    bool was_edited;
    int32_t edited_s; /* Only if WAS_EDITED. */
};

static inline bool known_ports_are_empty(const struct known_ports *known)
{
    return known->ports[0].protocol == 0;
}

/* Learns the port of KEY if STAGES show a served client. Returns true if it is known, or if none
 * is: then nothing speaks for the target. */
bool known_ports_update(struct known_ports *known, const struct trace *key, unsigned stages,
                        int32_t now_s);

/* True: that port has served a client, and doesn't count as closed since. */
bool known_ports_have(const struct known_ports *known, uint8_t protocol, uint16_t number);

/* Takes what another node knows of PORT. */
void known_ports_merge(struct known_ports *known, struct known_port port);

/* The record was edited, which may go with the end of a service. Each port that has served until now
 * counts as closed once another port serves, until it serves again itself. */
void known_ports_note_edit(struct known_ports *known, int32_t now_s);

/* The kernel's table of flows. The counters wrap. */
struct tracking_sample {
    long n_flows;
    long max_flows;
    uint32_t n_dropped; /* New flows that found no room. */
    uint32_t n_evicted; /* Unanswered flows that made room. */
};

/* A zeroed one has room. */
struct conntrack_pressure {
    bool is_full;

    /* Private. */
    struct tracking_sample last;
    unsigned n_samples;
};

/* True: the counters of SAMPLE matter. */
bool conntrack_pressure_is_near(const struct tracking_sample *sample);

/* The table is full when most new flows are dropped. During a flood of SYNs they replace each other
 * instead. It stays full until it has room again. */
void conntrack_pressure_add_sample(struct conntrack_pressure *conntrack_pressure,
                                   const struct tracking_sample *sample);

/* Keeps an address from moving in circles between nodes that notice a fault only as its holder. */
struct backoff {
    unsigned n_faults;
    uint64_t last_us;
};

void backoff_add_fault(struct backoff *backoff, uint64_t now_us);

/* Says whether a node may try again without a sign that the fault is gone. That takes ten minutes
 * after the first fault, and twice as long after each further one. HAS_CHANGED: something has
 * changed that may have ended the fault. That is enough after the first few faults. */
bool backoff_has_ended(const struct backoff *backoff, bool has_changed, uint64_t now_us);

#endif
